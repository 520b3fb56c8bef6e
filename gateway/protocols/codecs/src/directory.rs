//! Directory of a gateway: symbols with their instruments, CompIDs with their sessions. The gateway
//! learns both from events of the engine and stores neither.

use crate::former_symbols::FormerSymbols;
use crate::symbol_index::SymbolIndex;
use crate::trading_day::TradingDay;
use engine::{Event, Rules};
use sbe_schemas::description::Description;
use sbe_schemas::header::Message;
use sbe_schemas::header::fill_text;
use sbe_schemas::journal::{RulesActive, SessionDefined, ThirdPartyDefined, ThirdPartyRouted};
use sbe_schemas::market_data::{self as md, InstrumentDefinition, InstrumentDescription, TickBand};
use std::collections::HashMap;

/// Symbol (55), NUL padded.
pub type Symbol = [u8; 16];
/// CompID, NUL padded.
pub type CompId = [u8; 24];

/// The directory of one partition.
#[derive(Debug, Default)]
pub struct Directory {
    symbols: Vec<Symbol>,
    instruments: SymbolIndex,
    pub(crate) former_symbols: FormerSymbols,
    comp_ids: Vec<CompId>,
    sessions: HashMap<CompId, u32>,
    /// CompID, SubID and LocationID.
    third_parties: Vec<[CompId; 3]>,
    currencies: BySymbol<String>,
    trading_day: TradingDay,
    specifications: Specifications,
    /// By instrument: the base asset of its specification, which saves a fill hashing the symbol.
    bases: Vec<String>,
    /// The same for its currency, and an order.
    quotes: Vec<String>,
    /// By instrument.
    descriptions: Vec<Description>,
    /// `None`: the newest.
    rules: Option<Rules>,
    revision: u64,
}

/// What the feed's definition of an instrument leaves out.
#[derive(Clone, Debug, Default)]
pub struct Specification {
    /// The asset in which quantities are.
    pub base: Option<String>,
    /// 0 is one of its prices.
    pub has_zero_price: bool,
    /// When it closes permanently; 0: never.
    pub expires_at: u64,
}

/// A copy shares its entries, so a change of one instrument costs the same with any number of them.
pub type BySymbol<T> = rpds::HashTrieMapSync<Vec<u8>, T, foldhash::fast::RandomState>;

/// Those of all instruments.
pub type Specifications = BySymbol<Specification>;

impl Directory {
    /// An empty directory, with the quote currencies of instruments by symbol.
    pub fn new(currencies: HashMap<Vec<u8>, String>, trading_day: TradingDay) -> Self {
        Self { currencies: currencies.into_iter().collect(), trading_day, ..Self::default() }
    }

    /// Replaces the quote currencies and the trading day. `changed`: only the currencies of these
    /// symbols differ.
    pub fn set_market(
        &mut self,
        currencies: BySymbol<String>,
        trading_day: TradingDay,
        changed: Option<&[Vec<u8>]>,
    ) {
        self.currencies = currencies;
        self.trading_day = trading_day;
        self.copy_changed_assets(changed);
    }

    /// Replaces the specifications. `changed`: only those of these symbols differ.
    pub fn set_specifications(
        &mut self,
        specifications: Specifications,
        changed: Option<&[Vec<u8>]>,
    ) {
        self.specifications = specifications;
        self.copy_changed_assets(changed);
    }

    fn copy_changed_assets(&mut self, changed: Option<&[Vec<u8>]>) {
        self.revision += 1;
        let Some(changed) = changed else {
            return (0..self.symbols.len() as u32).for_each(|it| self.copy_assets(it));
        };
        for symbol in changed.iter().filter_map(|symbol| fill_text(symbol)) {
            match self.instrument_of(symbol) {
                0 => {}
                instrument => self.copy_assets(instrument),
            }
        }
    }

    /// The quote currency of an instrument; empty: unknown.
    #[inline]
    pub(crate) fn quote(&self, instrument: u32) -> &[u8] {
        self.quotes.get(instrument as usize).map_or(&[], String::as_bytes)
    }

    /// The base asset of an instrument; empty: unknown.
    #[inline]
    pub(crate) fn base(&self, instrument: u32) -> &[u8] {
        self.bases.get(instrument as usize).map_or(&[], String::as_bytes)
    }

    fn copy_assets(&mut self, instrument: u32) {
        self.bases.resize_with(self.symbols.len(), String::new);
        let specification = self.specifications.get(name(&self.symbols, instrument));
        let base = specification.and_then(|it| it.base.as_deref()).unwrap_or_default();
        base.clone_into(&mut self.bases[instrument as usize]);
        self.quotes.resize_with(self.symbols.len(), String::new);
        let quote = self.currencies.get(name(&self.symbols, instrument));
        quote.map_or("", String::as_str).clone_into(&mut self.quotes[instrument as usize]);
    }

    /// Changes with the instruments, their terms, the trading day and the rules. What was derived
    /// from them is then outdated. Sessions and third parties do not count.
    #[inline]
    pub(crate) fn revision(&self) -> u64 {
        self.revision
    }

    pub(crate) fn specification(&self, symbol: &[u8]) -> Option<&Specification> {
        self.specifications.get(symbol)
    }

    /// Sets the rules that hold until the engine announces others.
    pub fn assume_rules(&mut self, rules: Rules) {
        self.rules = Some(rules);
        self.revision += 1;
    }

    /// The rules under which the engine applies commands. During a rolling upgrade they are older.
    pub fn rules(&self) -> Rules {
        self.rules.unwrap_or(Rules::NEWEST)
    }

    /// The instrument of each rename, oldest first. It only grows.
    #[inline]
    pub fn renamed(&self) -> &[u32] {
        &self.former_symbols.renamed
    }

    /// When trading days end.
    pub fn trading_day(&self) -> &TradingDay {
        &self.trading_day
    }

    /// Quote currency of an instrument; `None`: unknown.
    pub fn currency(&self, symbol: &[u8]) -> Option<&[u8]> {
        self.currencies.get(symbol).map(String::as_bytes)
    }

    /// Adds the instrument, session or third party of a definition; ignores other events.
    #[inline]
    pub fn learn(&mut self, event: &Event) {
        // Nearly all events are about orders in a book, and define nothing.
        let is_about_order = matches!(
            event.template(),
            (
                md::SCHEMA_ID,
                md::OrderAdd::TEMPLATE_ID
                    | md::OrderReduce::TEMPLATE_ID
                    | md::OrderDelete::TEMPLATE_ID
                    | md::OrderExecute::TEMPLATE_ID
            )
        );
        if !is_about_order {
            self.learn_definition(event);
        }
    }

    fn learn_definition(&mut self, event: &Event) {
        if let Some(defined) = event.get::<SessionDefined>() {
            let session = defined.session.get();
            put(&mut self.comp_ids, session, defined.comp_id);
            self.sessions.insert(defined.comp_id, session);
        } else if let Some(defined) = event.get::<ThirdPartyDefined>() {
            put(&mut self.third_parties, defined.number.get(), [defined.comp_id, [0; _], [0; _]]);
        } else if let Some(ThirdPartyRouted { number, route }) = event.get() {
            put(
                &mut self.third_parties,
                number.get(),
                [route.comp_id, route.sub_id, route.location_id],
            );
        } else if let Some(definition) = event.get::<InstrumentDefinition>() {
            let instrument = definition.instrument.get();
            let is_known = self.padded_symbol(instrument) == definition.symbol
                && self.instrument_of(definition.symbol) == instrument;
            self.revision += u64::from(!is_known);
            self.forget_symbol(instrument, definition.symbol);
            put(&mut self.symbols, instrument, definition.symbol);
            self.copy_assets(instrument);
            self.instruments.set(definition.symbol, instrument);
        } else if let Some(terms) = event.get::<InstrumentDescription>() {
            self.description_mut(terms.instrument.get()).set_terms(terms);
        } else if let Some(band) = event.get::<TickBand>() {
            self.description_mut(band.instrument.get()).set_band(band);
        } else if let Some(former) = event.get() {
            self.former_symbols.learn(former);
            self.revision += 1;
        } else if let Some(active) = event.get::<RulesActive>() {
            self.assume_rules(Rules::new(active.rules.get()));
        }
    }

    fn description_mut(&mut self, instrument: u32) -> &mut Description {
        let length = self.descriptions.len().max(instrument as usize + 1);
        self.descriptions.resize_with(length, Description::default);
        &mut self.descriptions[instrument as usize]
    }

    /// `None`: the active rules publish none.
    pub(crate) fn description(&self, instrument: u32) -> Option<&Description> {
        self.descriptions.get(instrument as usize).filter(|it| it.is_complete())
    }

    /// Removes the old symbol of a renamed instrument, unless another one has taken it.
    fn forget_symbol(&mut self, instrument: u32, new: Symbol) {
        let old = self.padded_symbol(instrument);
        if old != new && self.instrument_of(old) == instrument {
            self.instruments.set(old, 0);
        }
    }

    /// The instrument with this symbol (without padding); 0: none.
    #[inline]
    pub fn instrument(&self, symbol: &[u8]) -> u32 {
        if symbol.len() > size_of::<Symbol>() {
            return 0;
        }
        let text = symbol.iter().fold(0_u128, |text, byte| text << 8 | u128::from(*byte));
        let padding = size_of::<Symbol>() - symbol.len();
        self.instrument_of(text.checked_shl(8 * padding as u32).unwrap_or(0).to_be_bytes())
    }

    /// The same for a padded symbol.
    #[inline(always)]
    pub(crate) fn instrument_of(&self, symbol: Symbol) -> u32 {
        self.instruments.get(symbol)
    }

    /// The same for a request about existing orders, which may have a former symbol.
    #[inline(always)]
    pub(crate) fn instrument_of_order(&self, symbol: Symbol) -> u32 {
        match self.instruments.get(symbol) {
            0 => self.former_symbols.instrument(symbol),
            instrument => instrument,
        }
    }

    /// The symbol that an instrument had at this log sequence.
    pub(crate) fn symbol_at(&self, instrument: u32, seq: u64) -> &Symbol {
        let former =
            self.former_symbols.may_apply_to(seq).then(|| self.former_symbols.at(instrument, seq));
        former.flatten().unwrap_or(self.stored_symbol(instrument))
    }

    /// The symbol of an instrument; empty: unknown.
    pub fn symbol(&self, instrument: u32) -> &[u8] {
        name(&self.symbols, instrument)
    }

    /// The same, padded with NUL; zeros: unknown.
    pub(crate) fn padded_symbol(&self, instrument: u32) -> Symbol {
        *self.stored_symbol(instrument)
    }

    /// The same without a copy.
    #[inline(always)]
    pub(crate) fn stored_symbol(&self, instrument: u32) -> &Symbol {
        self.symbols.get(instrument as usize).unwrap_or(&[0; _])
    }

    /// The session with this CompID; `None`: none.
    pub fn session(&self, comp_id: &CompId) -> Option<u32> {
        self.sessions.get(comp_id).copied()
    }

    /// The CompID of a session; empty: unknown.
    pub fn comp_id(&self, session: u32) -> &[u8] {
        name(&self.comp_ids, session)
    }

    /// The CompID of a third party; empty: unknown.
    pub fn third_party(&self, number: u32) -> &[u8] {
        sbe_schemas::header::text(&self.route(number)[0])
    }

    /// The same with SubID and LocationID, padded with NUL.
    pub(crate) fn route(&self, number: u32) -> &[CompId; 3] {
        self.third_parties.get(number as usize).unwrap_or(&[[0; 24]; 3])
    }
}

/// Numbers are consecutive and begin at 1.
fn put<T: Copy + Default>(names: &mut Vec<T>, number: u32, value: T) {
    let at = number as usize;
    if names.len() <= at {
        names.resize(at + 1, T::default());
    }
    if let Some(place) = names.get_mut(at) {
        *place = value;
    }
}

fn name<const N: usize>(names: &[[u8; N]], number: u32) -> &[u8] {
    names.get(number as usize).map_or(&[], |name| sbe_schemas::header::text(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::header::{Message, fill_text};

    #[test]
    fn the_base_asset_follows_definitions_and_specifications_in_any_order() {
        let define = |directory: &mut Directory, instrument: u32, symbol: &[u8]| {
            let instrument = instrument.into();
            let symbol = fill_text(symbol).unwrap();
            directory.learn(&Event::of(&InstrumentDefinition {
                instrument,
                symbol,
                ..Message::ZERO
            }));
        };
        let specify = |directory: &mut Directory, bases: &[(&str, &str)]| {
            let all = bases.iter().map(|&(symbol, base)| {
                (
                    symbol.into(),
                    Specification { base: Some(base.into()), has_zero_price: false, expires_at: 0 },
                )
            });
            directory.set_specifications(all.collect(), None);
        };
        let d = &mut Directory::default();
        define(d, 1, b"A");
        specify(d, &[("A", "BTC"), ("B", "ETH")]);
        define(d, 2, b"B");
        assert_eq!([d.base(1), d.base(2), d.base(3)], [&b"BTC"[..], b"ETH", b""]);
        specify(d, &[("B", "SOL")]);
        assert_eq!([d.base(1), d.base(2)], [&b""[..], b"SOL"]);
    }

    #[test]
    fn an_old_symbol_is_unknown_unless_another_instrument_has_taken_it() {
        let mut directory = Directory::default();
        for (instrument, symbol) in [(1_u32, b"A"), (2, b"B"), (1, b"B"), (2, b"C")] {
            let instrument = instrument.into();
            let symbol = fill_text(symbol).unwrap();
            directory.learn(&Event::of(&InstrumentDefinition {
                instrument,
                symbol,
                ..Message::ZERO
            }));
        }
        assert_eq!([b"A", b"B", b"C"].map(|symbol| directory.instrument(symbol)), [0, 1, 2]);
    }

    #[test]
    fn instruments_that_share_a_bucket_are_all_found() {
        let mut directory = Directory::default();
        let numbers = 1..=3000_u32;
        for number in numbers.clone() {
            let instrument = number.into();
            let symbol = fill_text(format!("S{number}").as_bytes()).unwrap();
            directory.learn(&Event::of(&InstrumentDefinition {
                instrument,
                symbol,
                ..Message::ZERO
            }));
        }
        for number in numbers {
            assert_eq!(directory.instrument(format!("S{number}").as_bytes()), number);
            assert_eq!(directory.instrument(format!("T{number}").as_bytes()), 0);
        }
    }
}
