//! The checks that all SBE requests share: their version, their number and their text fields.

use super::{Expected, NO_FIELD, Violation};
use crate::directory::Directory;
use sbe_schemas::header::Message;
use sbe_schemas::types::{BusinessRejectReason, CommandHead, RequestHead, Verdict};
use std::borrow::Cow;

/// A venue that refuses orders still takes the requests that add no risk.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Effect {
    AddsRisk,
    AddsNoRisk,
}

/// Checks one request and can reject it.
pub(super) struct Check<'m> {
    pub(super) number: u64,
    pub(super) name: &'m [u8; 36],
}

impl<'m> Check<'m> {
    /// Reads the request number, and checks whether requests are accepted now.
    pub(super) fn begin(
        head: &mut CommandHead,
        request: RequestHead,
        name: &'m [u8; 36],
        expected: &Expected,
        effect: Effect,
    ) -> Result<Self, Violation> {
        head.msg_seq_num = request.msg_seq_num;
        let mut check = Self { number: request.msg_seq_num.get(), name };
        if check.number == 0 {
            return Err(Violation::Malformed);
        }
        if expected.throttled {
            return Err(check.bad(Verdict::Throttled, 0, NO_FIELD));
        }
        if effect == Effect::AddsRisk && expected.refuses_orders {
            return Err(check.business_reject(BusinessRejectReason::NotAvailable, NO_FIELD));
        }
        Ok(check)
    }

    fn bad(&mut self, verdict: Verdict, reason: u8, field: u16) -> Violation {
        Violation::Request { number: self.number, name: *self.name, verdict, reason, field }
    }

    pub(super) fn business_reject(
        &mut self,
        reason: BusinessRejectReason,
        field: u16,
    ) -> Violation {
        self.bad(Verdict::BusinessReject, reason as u8, field)
    }

    pub(super) fn require(&mut self, is_valid: bool, field: u16) -> Result<(), Violation> {
        if is_valid {
            return Ok(());
        }
        Err(self.business_reject(BusinessRejectReason::Other, field))
    }

    pub(super) fn name(&mut self, name: &[u8; 36], field: u16) -> Result<(), Violation> {
        self.require(is_text(name, 1), field)
    }

    /// The order of the request, by OrderID or by ClOrdID.
    pub(super) fn target(
        &mut self,
        name: &[u8; 36],
        field: u16,
        order_id: u64,
    ) -> Result<(), Violation> {
        self.require(is_text(name, usize::from(order_id == 0)), field)
    }
}

/// Number and symbol of an instrument; 0: it does not exist.
pub(super) fn symbol(directory: &Directory, instrument: u32) -> (u32, [u8; 16]) {
    let symbol = directory.padded_symbol(instrument);
    (if symbol == [0; 16] { 0 } else { instrument }, symbol)
}

/// Checks for at least `least` printable characters without spaces, followed only by NUL.
///
/// Always checks every byte, which takes only a few vector instructions.
#[inline]
pub(super) fn is_text<const N: usize>(field: &[u8; N], least: usize) -> bool {
    let bad = field.iter().fold(false, |bad, byte| bad | !matches!(byte, 0 | b'!'..=b'~'));
    let behind = field.get(1..).unwrap_or_default();
    let gap = field.iter().zip(behind).fold(false, |gap, (a, b)| gap | (*a == 0 && *b != 0));
    let long_enough = least.checked_sub(1).is_none_or(|last| field.get(last) != Some(&0));
    !bad && !gap && long_enough
}

#[inline]
pub(super) fn block<M: Message>(message: &[u8]) -> Result<Cow<'_, M>, Violation> {
    whole(message).ok_or(Violation::Malformed)
}

/// Decodes the message if it is of the schema. Ignores fields that a later version has appended, and
/// copies only the message of an earlier version that lacks some.
#[inline]
pub(super) fn whole<M: Message>(message: &[u8]) -> Option<Cow<'_, M>> {
    let has_grown = M::REQUIRED_BYTES < size_of::<M>();
    match M::decode(message) {
        Ok((m, header, rest)) => {
            (rest.is_empty() || header.version.get() > M::VERSION).then_some(Cow::Borrowed(m))
        }
        Err(_) if has_grown => {
            let (m, _, rest) = M::decode_owned(message).ok()?;
            rest.is_empty().then_some(Cow::Owned(m))
        }
        Err(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_printable_to_its_end_and_nothing_behind() {
        let field = |text: &[u8]| {
            let mut field = [0; 8];
            field[..text.len()].copy_from_slice(text);
            field
        };
        for good in [&b"a"[..], b"abc-!~", b"12345678"] {
            assert!(is_text(&field(good), 1), "{good:?}");
        }
        for bad in [&b"a b"[..], b" ", b"a\0b", b"\0a", b"a\x7f", b"\x80", b"a\n"] {
            assert!(!is_text(&field(bad), 0), "{bad:?}");
        }
        assert!(is_text(&field(b""), 0) && !is_text(&field(b""), 1));
    }

    /// No request has grown yet, so a feed message stands for one.
    #[test]
    fn a_message_of_an_earlier_version_has_zeros_in_its_appended_fields() {
        use sbe_schemas::market_data::LeaseRequest;
        let request = LeaseRequest { token: 7.into(), lines_only: 1, ..Message::ZERO };
        let mut bytes = [0; 27];
        request.encode(&mut bytes).unwrap();
        let mut read = |block_length: u8| {
            bytes[0] = block_length;
            whole::<LeaseRequest>(&bytes[..8 + usize::from(block_length)]).map(Cow::into_owned)
        };
        assert_eq!(read(19), Some(request));
        assert_eq!(read(18), Some(LeaseRequest { lines_only: 0, ..request }));
        assert_eq!(read(17), None);
    }
}
