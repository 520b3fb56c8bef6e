//! Assets: their names, valuation rates, and totals over all accounts.
//!
//! Commands and the 8-byte fields of reports identify an asset by its code, which is unique and
//! never changes. A name of up to 8 bytes is its own code. A longer one gets the first free code of
//! a sequence that begins at its hash, so only the state can resolve it: `Money::find_named`.

use crate::collections::hash::{mix_bytes, mix_i128};
use crate::log::Rules;
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::risk::units::DECIMAL_ONE;
use sbe_schemas::Amount;
use sbe_schemas::header::{fill_text, text};

/// Bytes of the longest asset name.
pub const NAME_BYTES_MAX: usize = 24;

/// Codes of long names with the same first three bytes. A venue has far fewer assets.
const LONG_CODES: usize = 1 << 20;

/// The code that a new asset gets if no other has it. `None`: the name is too long.
///
/// Different long names can have the same result, so it does not identify an asset. Use
/// [`Money::find_named`](super::balances::Money::find_named) for that.
pub fn asset_code(name: &[u8]) -> Option<[u8; 8]> {
    candidate_codes(name).next()
}

/// The codes that a name can have, in the order in which they are tried. Those of a long name are
/// three bytes, `~`, and four digits that count up from its hash. Logs depend on this function.
pub(super) fn candidate_codes(name: &[u8]) -> impl Iterator<Item = [u8; 8]> {
    const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    let short = fill_text(name);
    let long = fill_text::<NAME_BYTES_MAX>(name).filter(|_| short.is_none());
    short.into_iter().chain(long.into_iter().flat_map(|padded| {
        let first = crc32c::crc32c(&padded) as usize % LONG_CODES;
        (first..first + LONG_CODES).map(move |number| {
            let digit = |n: usize| DIGITS[number >> (5 * n) & 31];
            [padded[0], padded[1], padded[2], b'~', digit(0), digit(1), digit(2), digit(3)]
        })
    }))
}

/// The code that a name has, or would get. `None`: other assets have all that it may take.
pub(crate) fn assign_code(
    name: &[u8],
    rules: Rules,
    is_of_another: impl Fn(&[u8; 8]) -> bool,
) -> Option<[u8; 8]> {
    let attempts = if rules.assigns_free_asset_codes() { LONG_CODES } else { 1 };
    candidate_codes(name).take(attempts).find(|code| !is_of_another(code))
}

#[derive(Clone, Copy)]
pub(super) struct Asset {
    pub(super) code: [u8; 8],
    pub(super) name: [u8; NAME_BYTES_MAX],
    /// Value of one unit in the valuation currency, 10^-8; 0: none.
    pub(super) rate: i64,
    /// Deposits minus withdrawals.
    pub(super) deposited: Amount,
    pub(super) fees: Amount,
}

impl Asset {
    pub(super) fn new(code: [u8; 8]) -> Self {
        let name = fill_text(text(&code)).expect("a code is shorter");
        Self { code, name, rate: 0, deposited: Amount::ZERO, fees: Amount::ZERO }
    }

    /// A notional in this asset, in the valuation currency; `None`: it has no rate. A value that
    /// saturates is above every limit and tier.
    pub(super) fn value(&self, notional: i128) -> Option<i128> {
        match i128::from(self.rate) {
            0 => None,
            DECIMAL_ONE => Some(notional),
            rate => Some((notional / DECIMAL_ONE).saturating_mul(rate)),
        }
    }

    /// The state hash of rules before 12.
    pub(super) fn hash(&self, hash: u64) -> u64 {
        let totals = [self.deposited, self.fees].map(Amount::mantissa);
        totals.into_iter().fold(mix_bytes(hash, &self.code), mix_i128)
    }

    pub(super) fn save(&self, is_sparse: bool, w: &mut Writer<'_>) {
        let Self { code, name, rate, deposited, fees } = self;
        w.bytes(code);
        w.amount(*deposited);
        w.amount(*fees);
        if is_sparse {
            w.bytes(name);
            w.i64(*rate);
        }
    }

    pub(super) fn load(is_sparse: bool, r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let mut asset = Self::new(r.text()?);
        asset.deposited = r.amount()?;
        asset.fees = r.amount()?;
        if is_sparse {
            asset.name = r.text()?;
            asset.rate = r.i64()?;
            r.check(asset.rate >= 0, "a negative rate")?;
        }
        Ok(asset)
    }
}

#[test]
fn a_long_name_has_a_stable_code() {
    assert_eq!(asset_code(b"BTC"), Some(*b"BTC\0\0\0\0\0"));
    assert_eq!(asset_code(b"1MBABYDOGE"), Some(*b"1MB~5X6E"));
    assert_eq!(asset_code(&[b'A'; 25]), None);
    let next = candidate_codes(b"1MBABYDOGE").nth(1);
    assert_eq!((next, candidate_codes(b"BTC").nth(1)), (Some(*b"1MB~6X6E"), None));
}
