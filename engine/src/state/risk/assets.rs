//! Assets: their names, valuation rates, and totals over all accounts.
//!
//! Commands and the 8-byte fields of reports know an asset by its [code](asset_code).

use crate::collections::hash::{mix_bytes, mix_i128};
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::risk::units::DECIMAL_ONE;
use sbe_schemas::Amount;
use sbe_schemas::header::{fill_text, text};

/// Bytes of the longest asset name.
pub const NAME_BYTES_MAX: usize = 24;

/// A name of up to 8 bytes as it is; of a longer one, three bytes, `~` and four digits of its hash.
/// `None`: it is too long. Logs depend on this function.
pub fn asset_code(name: &[u8]) -> Option<[u8; 8]> {
    const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    fill_text(name).or_else(|| {
        let padded = fill_text::<NAME_BYTES_MAX>(name)?;
        let hash = crc32c::crc32c(&padded) as usize;
        let digit = |n: usize| DIGITS[hash >> (5 * n) & 31];
        Some([name[0], name[1], name[2], b'~', digit(0), digit(1), digit(2), digit(3)])
    })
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
        (asset.deposited, asset.fees) = (r.amount()?, r.amount()?);
        if is_sparse {
            (asset.name, asset.rate) = (r.text()?, r.i64()?);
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
}
