//! A copy of a message body with spare bytes after it, so that any value can be read 16 bytes at a
//! time. Used by `inbound/shapes/`.
//!
//! A reader takes the value that begins at an offset, and returns its length. It may stop at a byte
//! that it does not accept, so the result counts only if the caller finds SOH after that length.
//! It then equals that of the parsers in `values/`. Most readers take only the usual notations.

use crate::fix::SOH;
use crate::fix::decimal::{self, ONE, POWERS_OF_TEN};
use crate::fix::time::parse_timestamp;
use crate::fix::vectors::{LANES, Ranges};
use sbe_schemas::types::Decimal8Null;
use sbe_schemas::units::{NS_PER_MINUTE, NS_PER_S};
use wide::u8x16;

/// Follows the body twice, so that a comparison can tell where it ends. No reader accepts it.
pub(super) const END: u8 = 0;
/// Room for a body and both [`END`].
const ROOM_BYTES: usize = 1024;
/// Enough for the compiler to see that a value at any `u8` distance needs no bounds check.
const SPARE_BYTES: usize = 256 + 3 * LANES;
/// Longest ClOrdID.
const ID_BYTES: usize = 36;

/// `YYYYMMDD-HH:MM:`.
const MINUTE_BYTES: usize = 15;

/// By number of digits: selects their values at the start of a word.
const FIRST_DIGITS: [u64; 9] = {
    const fn first(digits: u32) -> u64 {
        0x0F0F_0F0F_0F0F_0F0F >> (64 - 8 * digits)
    }
    [0, first(1), first(2), first(3), first(4), first(5), first(6), first(7), first(8)]
};

/// The bytes after the body are left from earlier messages; no result depends on them.
pub(super) struct Window {
    bytes: [u8; ROOM_BYTES + SPARE_BYTES],
    // With constants instead of these fields, the compiler doubles the instructions of each test.
    digit: Ranges,
    printable: Ranges,
}

/// Changes no offset within a body or its [`END`], but lets the compiler drop bounds checks.
#[inline(always)]
pub(super) fn within_room(at: usize) -> usize {
    at % ROOM_BYTES
}

/// A text of at most 36 bytes, padded with NUL to whole vectors.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Id([[u8; LANES]; 3]);

impl Id {
    pub(super) const EMPTY: Self = Self([[0; LANES]; 3]);

    #[inline(always)]
    pub(super) fn padded(&self) -> &[u8] {
        self.0.as_flattened()
    }

    #[inline(always)]
    pub(super) fn get(&self) -> [u8; ID_BYTES] {
        chunk(self.0.as_flattened(), 0)
    }
}

/// The minute of the latest timestamp in a field. Others in that minute need no calendar.
#[derive(Clone, Copy, Debug)]
pub(super) struct Minute {
    /// Its text, and the first digit of any second but a leap second.
    text: Ranges,
    start_ns: u64,
    end_ns: u64,
}

impl Minute {
    fn new(text: [u8; LANES], start_ns: u64) -> Self {
        let mut lowest = text;
        let mut highest = text;
        lowest[MINUTE_BYTES] = b'0';
        highest[MINUTE_BYTES] = b'5';
        Self { text: Ranges::new(lowest, highest), start_ns, end_ns: start_ns + NS_PER_MINUTE }
    }

    /// A quick test that all of it differs from `now` by at most `tolerance_ns`.
    #[inline(always)]
    pub(super) fn is_near(&self, now: u64, tolerance_ns: u64) -> bool {
        // A sum that wraps around only makes the test stricter.
        now <= self.start_ns.wrapping_add(tolerance_ns)
            && self.end_ns <= now.wrapping_add(tolerance_ns)
    }

    /// Parses a timestamp in full, and becomes its minute.
    pub(super) fn enter(&mut self, text: &[u8]) -> Option<u64> {
        let time = parse_timestamp(text).ok()?;
        // The last minute that nanoseconds can represent is incomplete.
        if time.checked_add(NS_PER_MINUTE).is_some() {
            *self = Self::new(*text.first_chunk()?, time - time % NS_PER_MINUTE);
        }
        Some(time)
    }
}

impl Default for Minute {
    fn default() -> Self {
        Self::new(*b"19700101-00:00:0", 0)
    }
}

impl Window {
    pub(super) const EMPTY: Self =
        Self { bytes: [0; _], digit: Ranges::DIGITS, printable: Ranges::PRINTABLE };

    /// `None`: the body is too long.
    #[inline]
    pub(super) fn load(&mut self, body: &[u8]) -> Option<()> {
        let (room, after) = self.bytes.get_mut(..ROOM_BYTES)?.split_at_mut_checked(body.len())?;
        *after.first_chunk_mut()? = [END; 2];
        room.copy_from_slice(body);
        Some(())
    }

    /// Whether a value that ends before this offset is complete.
    #[inline(always)]
    pub(super) fn is_end(&self, at: usize) -> bool {
        self.byte(at) == SOH
    }

    /// The tag of the value at this offset.
    pub(super) fn tag_before(&self, at: usize) -> Option<u16> {
        let before = self.bytes.get(..at)?;
        let label = before.rsplit(|byte| *byte == SOH).next()?;
        Some(crate::fix::syntax::split_tag(label)?.0)
    }

    /// A printable text of any length but 0.
    pub(super) fn text(&self, at: usize) -> Option<&[u8]> {
        let mut len = 0;
        loop {
            let printable = self.printable.prefix(self.lanes(at + len), LANES);
            len += printable;
            if printable < LANES {
                break;
            }
        }
        self.bytes.get(at..at + len).filter(|text| !text.is_empty())
    }

    /// A printable text of 1 to 16 bytes, padded with NUL.
    #[inline(always)]
    pub(super) fn name(&self, at: usize) -> Option<([u8; LANES], usize)> {
        let len = self.printable.prefix(self.lanes(at), LANES);
        (len != 0).then(|| (self.padded(at, len, 0), len))
    }

    /// A printable text of 1 to 36 bytes.
    #[inline(always)]
    pub(super) fn id(&self, at: usize) -> Option<(Id, usize)> {
        let unprintable = |offset| self.printable.outside(self.lanes(at + offset));
        let (len, last) = match unprintable(0) | unprintable(LANES) << LANES {
            0 => {
                let rest = self.printable.prefix(self.lanes(at + 2 * LANES), ID_BYTES % LANES);
                (2 * LANES + rest, self.padded(at + 2 * LANES, rest, 0))
            }
            ends => (ends.trailing_zeros() as usize, [0; LANES]),
        };
        (len != 0).then(|| (Id([self.padded(at, len, 0), self.padded(at, len, LANES), last]), len))
    }

    /// An integer of 1 to 15 digits.
    #[inline(always)]
    pub(super) fn uint(&self, at: usize) -> Option<(u64, usize)> {
        match self.digit.prefix(self.lanes(at), LANES) {
            len @ 1..=8 => Some((self.digits(at, len), len)),
            len @ 9..LANES => {
                let first = self.digits(at, len - 8);
                let last = self.digits(at + len - 8, 8);
                Some((first * 100_000_000 + last, len))
            }
            _ => None,
        }
    }

    /// Any decimal that a command can hold, in units of 10⁻⁸.
    pub(super) fn decimal(&self, at: usize) -> Option<(i64, usize)> {
        self.short_decimal(at).or_else(|| self.two_part_decimal(at)).or_else(|| {
            let text = self.text(at)?;
            Some((Decimal8Null::new(decimal::parse(text).ok()).get()?, text.len()))
        })
    }

    /// The same without sign, of at most 8 digits, and with a digit first.
    #[inline(always)]
    pub(super) fn short_decimal(&self, at: usize) -> Option<(i64, usize)> {
        let others = self.digit.outside(self.lanes(at)) | u32::MAX << LANES;
        let point = others.trailing_zeros() as usize;
        if !(1..=8).contains(&point) {
            return None;
        }
        let whole = self.word(at);
        let before = *FIRST_DIGITS.get(point)?;
        let (digits, len) = if self.byte(at + point) == b'.' {
            let len = (others & (others - 1)).trailing_zeros() as usize;
            // The decimals move down by one byte, in the place of the point.
            let decimals = self.word(at + 1);
            ((whole & before | decimals & !before) & FIRST_DIGITS.get(len.wrapping_sub(1))?, len)
        } else {
            (whole & before, point)
        };
        // Filled up with zeros, these are the eight decimals of the value divided by 10^`point`.
        Some(((eight_digits(digits) * POWERS_OF_TEN.get(point)?).cast_signed(), len))
    }

    /// No sign, and 1 to 8 digits on each side of the point.
    fn two_part_decimal(&self, at: usize) -> Option<(i64, usize)> {
        let point = self.digit.prefix(self.lanes(at), LANES);
        if !(1..=8).contains(&point) || self.byte(at + point) != b'.' {
            return None;
        }
        let after = at + point + 1;
        let decimals @ 1..=8 = self.digit.prefix(self.lanes(after), LANES) else { return None };
        let fraction = eight_digits(self.word(after) & FIRST_DIGITS.get(decimals)?);
        let units = self.digits(at, point).cast_signed() * ONE + fraction.cast_signed();
        Some((units, point + 1 + decimals))
    }

    /// As [`Self::time_in`], if it surely differs from `now` by at most `tolerance_ns`.
    pub(super) fn time_near(
        &self,
        at: usize,
        minute: &Minute,
        now: u64,
        tolerance_ns: u64,
    ) -> Option<usize> {
        let len = self.time_in(at, minute)?;
        let [tens, ones, ..] = (self.word(at + MINUTE_BYTES) & FIRST_DIGITS[2]).to_le_bytes();
        let second_ns = minute.start_ns + u64::from(tens * 10 + ones) * NS_PER_S;
        // The fraction matters only within a second of the limit.
        (second_ns.abs_diff(now).saturating_add(NS_PER_S) <= tolerance_ns).then_some(len)
    }

    /// The length of a timestamp in this minute, other than a leap second.
    #[inline(always)]
    pub(super) fn time_in(&self, at: usize, minute: &Minute) -> Option<usize> {
        const REST: Ranges = Ranges::new(*b"0.00000000000000", *b"9.99999999999999");
        let rest = REST.prefix(self.lanes(at + LANES), b"S.nnnnnnnnn".len());
        // It needs the second's last digit, and a point needs a decimal.
        (minute.text.outside(self.lanes(at)) == 0 && !matches!(rest, 0 | 2)).then_some(LANES + rest)
    }

    /// 16 bytes of a value of `len` bytes, from its `offset` on, with NUL after its end.
    #[inline(always)]
    fn padded(&self, at: usize, len: usize, offset: usize) -> [u8; LANES] {
        const EDGE_AT: usize = 3 * LANES;
        static EDGE: [[u8; EDGE_AT]; 2] = [[0xFF; EDGE_AT], [0; EDGE_AT]];
        let kept = chunk(EDGE.as_flattened(), EDGE_AT.saturating_sub(len) + offset);
        (self.lanes(at + offset) & u8x16::new(kept)).to_array()
    }

    /// The value of 1 to 8 digits.
    #[inline(always)]
    fn digits(&self, at: usize, len: usize) -> u64 {
        eight_digits((self.word(at) & FIRST_DIGITS[8]) << (64 - 8 * len))
    }

    /// Eight bytes, the first in the lowest.
    #[inline(always)]
    fn word(&self, at: usize) -> u64 {
        u64::from_le_bytes(chunk(&self.bytes, at))
    }

    #[inline(always)]
    pub(super) fn byte(&self, at: usize) -> u8 {
        self.bytes.get(at).copied().unwrap_or(END)
    }

    #[inline(always)]
    pub(super) fn lanes(&self, at: usize) -> u8x16 {
        u8x16::new(chunk(&self.bytes, at))
    }
}

#[inline(always)]
fn chunk<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
    bytes.get(at..).and_then(<[u8]>::first_chunk).copied().unwrap_or([0; N])
}

/// The number with these digits, the first in the lowest byte. Each multiplication joins
/// neighbouring groups. Source: Lemire, "Quickly parsing eight digits".
#[inline(always)]
fn eight_digits(digits: u64) -> u64 {
    let twos = (digits.wrapping_mul(1 + (10 << 8)) >> 8) & 0x00FF_00FF_00FF_00FF;
    let fours = twos.wrapping_mul(1 + (100 << 16));
    u64::from(fours as u32 >> 16) * 10_000 + (fours >> 48)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fix::decimal::parse_uint;
    use sbe_schemas::header::fill_text;

    const AT: usize = 2;

    /// Each prefix of the samples with each byte in each position, before digits and before points.
    fn for_each_variant(samples: &[&str], mut check: impl FnMut(&Window, &[u8])) {
        let mut window = Window::EMPTY;
        for sample in samples.iter().map(|sample| sample.as_bytes()) {
            for (len, after) in (0..=sample.len()).flat_map(|len| [(len, b'7'), (len, b'.')]) {
                let mut body = [b"9=", &sample[..len], &[SOH], &[after; 20], &[SOH]].concat();
                for (at, byte) in (0..len.max(1)).flat_map(|at| (0..=255).map(move |b| (at, b))) {
                    let original = std::mem::replace(&mut body[AT + at], byte);
                    window.load(&body).unwrap();
                    check(&window, body[AT..].split(|byte| *byte == SOH).next().unwrap());
                    body[AT + at] = original;
                }
            }
        }
    }

    /// What a reader has found, if SOH follows it. That must be the first SOH.
    fn complete<T>(window: &Window, value: &[u8], read: Option<(T, usize)>) -> Option<T> {
        let (found, len) = read.filter(|(_, len)| window.is_end(AT + len))?;
        assert_eq!(len, value.len(), "{value:?}");
        Some(found)
    }

    #[test]
    fn numbers_are_those_of_the_general_parsers() {
        let samples = [
            "123456789012345678901",
            "1.234567891",
            "98765432.109876540",
            "1234.567",
            "1234567.",
            "-0.50",
        ];
        for_each_variant(&samples, |window, value| {
            let uint = complete(window, value, window.uint(AT));
            assert_eq!(uint, parse_uint(value).ok().filter(|_| value.len() < LANES), "{value:?}");
            let units = complete(window, value, window.decimal(AT));
            assert_eq!(units, decimal::parse(value).ok(), "{value:?}");
        });
    }

    #[test]
    fn texts_are_printable_and_fit_their_fields() {
        for_each_variant(&["abcdefghijklmnopqrstuvwxyz0123456789ABC"], |window, value| {
            let text = complete(window, value, window.text(AT).map(|text| (text, text.len())));
            let is_text = !value.is_empty() && value.iter().all(|byte| matches!(byte, b' '..=b'~'));
            assert_eq!(text, is_text.then_some(value));
            let name = complete(window, value, window.name(AT));
            assert_eq!(name, text.and_then(fill_text), "{value:?}");
            let id = complete(window, value, window.id(AT)).map(|id| id.get());
            assert_eq!(id, text.and_then(fill_text), "{value:?}");
        });
    }

    #[test]
    fn times_are_those_of_the_general_parser_whatever_came_before() {
        let samples = ["20261231-23:59:50.5000000001", "25540721-23:34:33.709551615"];
        let now = parse_timestamp(b"20261231-23:59:52.75").unwrap();
        let mut minute = Minute::default();
        let mut in_minute = 0;
        let mut near = 0;
        for_each_variant(&samples, |window, value| {
            let is_complete =
                |len: Option<usize>| complete(window, value, len.map(|len| ((), len))).is_some();
            let time = parse_timestamp(value).ok();
            let is_in = is_complete(window.time_in(AT, &minute));
            let is_leap = value.get(MINUTE_BYTES) == Some(&b'6');
            let start_ns = time.filter(|_| !is_leap).map(|time| time - time % NS_PER_MINUTE);
            assert_eq!(is_in, start_ns == Some(minute.start_ns), "{value:?}");
            for tolerance_ns in [0, 2_250_000_000, 3 * NS_PER_S, NS_PER_MINUTE, u64::MAX] {
                let is_near = is_complete(window.time_near(AT, &minute, now, tolerance_ns))
                    || is_in && minute.is_near(now, tolerance_ns);
                let margin_ns = time.and_then(|time| tolerance_ns.checked_sub(time.abs_diff(now)));
                assert!(!is_near || margin_ns.is_some(), "{value:?}");
                assert!(is_near || !is_in || margin_ns < Some(2 * NS_PER_S), "{value:?}");
                near += usize::from(is_near);
            }
            in_minute += usize::from(is_in);
            assert_eq!(minute.enter(value), time);
        });
        assert!(in_minute > 1000 && near > 1000);
    }
}
