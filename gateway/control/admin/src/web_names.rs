//! Gives each instrument a unique name in the web gateway's API.
//!
//! Clients of Binance expect a *short name*: the letters and digits of base and quote, or of the
//! symbol. Short names can collide (`MET$A` and `META`), so each instrument also owns its *escaped
//! symbol*, which cannot, and is published under that if another instrument has the stronger claim
//! to the short name. Names depend only on the instruments in the log, so all instances agree.
//! The planner refuses an edit by which a listed instrument would lose its name.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};

/// Why an instrument claims a name, weakest first. Of equal claims, the first one wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Claim {
    /// Its short name, after punctuation was removed or case changed.
    Normalised,
    /// Its short name: base and quote as they are spelled.
    Assets,
    /// Its escaped symbol.
    Symbol,
}

/// The names of all instruments. An instrument is identified by its position in the engine.
#[derive(Default)]
pub struct Names {
    /// Sorted, so the first one owns the name.
    claims: HashMap<String, Vec<(Reverse<Claim>, usize)>>,
    instruments: Vec<Candidates>,
}

#[derive(Default)]
struct Candidates {
    short: String,
    escaped: String,
}

impl Names {
    /// Adds the next instrument; `assets` is base and quote, or the symbol if it has none. Returns
    /// the earlier instruments that lose their short name to it.
    pub fn add(&mut self, symbol: &[u8], assets: &str) -> Vec<usize> {
        self.instruments.push(Candidates::default());
        self.set(self.instruments.len() - 1, symbol, assets)
    }

    /// Names an instrument anew. Returns the others that gain or lose a name by that.
    pub fn set(&mut self, at: usize, symbol: &[u8], assets: &str) -> Vec<usize> {
        let escaped = escape(symbol);
        let short = shorten(assets);
        let claim = if short == assets { Claim::Assets } else { Claim::Normalised };
        let old = std::mem::take(&mut self.instruments[at]);
        let concerned = [&old.escaped, &old.short, &escaped, &short];
        let owners_before = concerned.map(|name| self.find(name));
        self.withdraw(&old.escaped, at);
        self.withdraw(&old.short, at);
        self.claim(&escaped, at, Claim::Symbol);
        self.claim(&short, at, claim);
        let owners = owners_before.into_iter().zip(concerned.map(|name| self.find(name)));
        let changed = owners.filter(|(before, after)| before != after).flat_map(<[_; 2]>::from);
        let others = BTreeSet::from_iter(changed.flatten().filter(|other| *other != at));
        self.instruments[at] = Candidates { short, escaped };
        others.into_iter().collect()
    }

    /// The name of an instrument in responses and stream messages.
    pub fn published(&self, at: usize) -> &str {
        let Candidates { short, escaped } = &self.instruments[at];
        if self.has_short_name(at) { short } else { escaped }
    }

    /// Whether an instrument owns its short name.
    pub fn has_short_name(&self, at: usize) -> bool {
        self.find(&self.instruments[at].short) == Some(at)
    }

    /// The instrument that owns a name.
    pub fn find(&self, name: &str) -> Option<usize> {
        self.claims.get(name)?.first().map(|(_, at)| *at)
    }

    fn claim(&mut self, name: &str, at: usize, claim: Claim) {
        if !name.is_empty() {
            let claims = self.claims.entry(name.to_owned()).or_default();
            claims.push((Reverse(claim), at));
            claims.sort_unstable();
        }
    }

    fn withdraw(&mut self, name: &str, at: usize) {
        let Some(claims) = self.claims.get_mut(name) else { return };
        claims.retain(|(_, claimant)| *claimant != at);
        if claims.is_empty() {
            self.claims.remove(name);
        }
    }
}

/// Whether an instrument with this symbol can have had this name.
pub fn may_name(name: &str, symbol: &[u8]) -> bool {
    name == escape(symbol) || name == shorten(&String::from_utf8_lossy(symbol))
}

/// The short name for base and quote, or for a symbol.
pub fn shorten(assets: &str) -> String {
    assets.to_uppercase().chars().filter(char::is_ascii_alphanumeric).collect()
}

/// Whether a name may contain this byte. None of these needs encoding in a URL.
pub fn is_name_byte(byte: u8) -> bool {
    matches!(byte, b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_')
}

/// `MET$A` becomes `MET_24A`. Lower case is escaped too, because stream names ignore case.
pub fn escape(symbol: &[u8]) -> String {
    let mut name = String::new();
    for &byte in symbol {
        if is_name_byte(byte) && byte != b'_' {
            name.push(byte.into());
        } else {
            name += &format!("_{byte:02X}");
        }
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Symbol, assets and expected name of each instrument, in listing order.
    fn check(instruments: &[[&str; 3]]) {
        let mut names = Names::default();
        let mut published = Vec::<String>::new();
        for [symbol, assets, _] in instruments {
            for renamed in names.add(symbol.as_bytes(), assets) {
                published[renamed] = names.published(renamed).into();
            }
            published.push(names.published(published.len()).into());
        }
        for (at, [symbol, _, expected]) in instruments.iter().enumerate() {
            assert_eq!(published[at], *expected, "{instruments:?}");
            assert_eq!(names.find(expected), Some(at));
            assert_eq!(names.find(&escape(symbol.as_bytes())), Some(at));
        }
    }

    fn check_every_order(mut instruments: [[&str; 3]; 3]) {
        for step in 0..6 {
            instruments.swap(step % 2, step % 2 + 1);
            check(&instruments);
        }
    }

    #[test]
    fn an_unambiguous_short_name_is_published() {
        check(&[["BTC-USD", "BTCUSD", "BTCUSD"], ["BRK.B", "BRK.B", "BRKB"], ["a", "a", "A"]]);
    }

    #[test]
    fn an_exact_symbol_wins() {
        check_every_order([["A$B", "A$B", "A_24B"], ["Ab", "Ab", "A_62"], ["AB", "AB", "AB"]]);
        check_every_order([["A-B", "AB", "A-B"], ["A.B", "A.B", "A.B"], ["AB", "ABUSD", "ABUSD"]]);
    }

    #[test]
    fn exact_assets_win_over_normalised_ones() {
        check_every_order([["X", "A$USD", "X"], ["Y", "aUSD", "Y"], ["Z", "AUSD", "AUSD"]]);
    }

    #[test]
    fn the_first_of_equal_claims_wins() {
        check(&[["BTC-USD", "BTCUSD", "BTCUSD"], ["BTC/USD", "BTCUSD", "BTC_2FUSD"]]);
    }

    #[test]
    fn a_renamed_instrument_leaves_its_name_to_the_next_claim() {
        let mut names = Names::default();
        names.add(b"BTC-USD", "BTCUSD");
        names.add(b"BTC/USD", "BTCUSD");
        assert_eq!(names.set(0, b"BTC-USD~1", ""), [1]);
        assert_eq!([names.published(0), names.published(1)], ["BTC-USD_7E1", "BTCUSD"]);
        assert_eq!(names.find("BTC-USD"), None);
        assert_eq!(names.set(0, b"BTC-USD", "BTCUSD"), [1]);
        assert_eq!(names.published(1), "BTC_2FUSD");
    }

    #[test]
    fn an_escaped_symbol_collides_with_nothing() {
        check_every_order([["$", "$", "_24"], ["_24", "_24", "_5F24"], ["24", "24", "24"]]);
    }
}
