//! A copy of a message body with spare bytes after it, so that any value can be read 16 bytes at a
//! time: with SSE2 on x86-64, and with NEON on aarch64.
//!
//! Each reader accepts no more than the parsers in `values/` and the checks in `validate.rs`, and
//! calls those parsers for uncommon notations. Used by `inbound/shapes/`.

use crate::fix::SOH;
use crate::fix::decimal::{self, ONE, parse_uint};
use crate::fix::time::{is_timestamp, parse_timestamp};
use sbe_schemas::types::Decimal8Null;
use wide::u8x16;

/// Bytes of a vector.
pub(super) const LANES: usize = 16;
/// Follows the body, so that a comparison can tell where it ends.
pub(super) const END: u8 = 0;
/// Room for a body and its [`END`].
const ROOM_BYTES: usize = 1024;
/// Bytes that a reader may load from the start of a value.
const REACH_BYTES: usize = 48;
/// Enough for the compiler to see that a vector at any `u8` distance needs no bounds check.
const SPARE_BYTES: usize = 256 + REACH_BYTES;

const SECOND_NS: u64 = 1_000_000_000;
const MINUTE_NS: u64 = 60 * SECOND_NS;
/// `YYYYMMDD-HH:MM:`.
const MINUTE_BYTES: usize = 15;

/// By number of decimals: their bytes at the top of a word, and the units of the last one.
const FRACTIONS: [(u64, i64); 8] = [
    (0, 100_000_000),
    (!0 << 56, 10_000_000),
    (!0 << 48, 1_000_000),
    (!0 << 40, 100_000),
    (!0 << 32, 10_000),
    (!0 << 24, 1_000),
    (!0 << 16, 100),
    (!0 << 8, 10),
];

/// The bytes after the body are left from earlier messages; no result depends on them.
pub(super) struct Window([u8; ROOM_BYTES + SPARE_BYTES]);

/// Where a value is in the body.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Span {
    pub(super) start: u32,
    pub(super) len: u32,
}

impl Span {
    #[inline(always)]
    fn len(self) -> usize {
        self.len as usize
    }

    /// The remainder changes no offset within a body. It lets the compiler drop bounds checks.
    #[inline(always)]
    fn start(self) -> usize {
        self.start as usize % ROOM_BYTES
    }

    #[inline(always)]
    fn has_at_most(self, bytes: usize) -> bool {
        self.len().wrapping_sub(1) < bytes
    }
}

/// Collects the bytes of several texts that are not printable, for one test at the end.
#[derive(Default)]
pub(super) struct Unprintable(u8x16);

impl Unprintable {
    #[inline(always)]
    pub(super) fn is_empty(&self) -> bool {
        is_zero(self.0)
    }
}

/// The minute of the latest timestamp in a field. Others in that minute need no calendar.
#[derive(Clone, Copy, Debug)]
pub(super) struct Minute {
    text: u8x16,
    start_ns: u64,
}

impl Default for Minute {
    fn default() -> Self {
        Self { text: u8x16::new(*b"19700101-00:00:0"), start_ns: 0 }
    }
}

impl Window {
    pub(super) const EMPTY: Self = Self([0; _]);

    /// `None`: the body is too long.
    #[inline]
    pub(super) fn load(&mut self, body: &[u8]) -> Option<()> {
        let (room, after) = self.0.get_mut(..ROOM_BYTES)?.split_at_mut_checked(body.len())?;
        *after.first_mut()? = END;
        room.copy_from_slice(body);
        Some(())
    }

    /// The 16 bytes from `at` on; `None`: that is beyond any body.
    #[inline(always)]
    pub(super) fn vector(&self, at: usize) -> Option<u8x16> {
        (at < ROOM_BYTES).then(|| self.lanes(at, 0))
    }

    /// Number of bytes from `at` to the next SOH.
    #[inline(always)]
    pub(super) fn value_len(&self, at: usize) -> Option<usize> {
        let ends = positions(self.lanes(at, 0), SOH);
        if ends != 0 {
            return Some(ends.trailing_zeros() as usize);
        }
        let ends = positions(self.lanes(at, LANES), SOH);
        if ends != 0 {
            return Some(LANES + ends.trailing_zeros() as usize);
        }
        let ends = positions(self.lanes(at, 2 * LANES), SOH);
        if ends != 0 {
            return Some(2 * LANES + ends.trailing_zeros() as usize);
        }
        self.0.get(at..)?.iter().position(|byte| *byte == SOH)
    }

    #[inline(always)]
    pub(super) fn byte(&self, at: usize) -> u8 {
        self.0.get(at % ROOM_BYTES).copied().unwrap_or(END)
    }

    pub(super) fn value(&self, span: Span) -> &[u8] {
        self.0.get(span.start()..span.start() + span.len()).unwrap_or_default()
    }

    /// A printable text of any length.
    pub(super) fn text(&self, span: Span) -> Option<&[u8]> {
        let value = self.value(span);
        (!value.is_empty() && value.iter().all(|byte| matches!(byte, b' '..=b'~'))).then_some(value)
    }

    /// A text of 1 to 16 bytes, padded with NUL.
    #[inline(always)]
    pub(super) fn name(&self, span: Span, unprintable: &mut Unprintable) -> Option<[u8; LANES]> {
        if !span.has_at_most(LANES) {
            return None;
        }
        Some(self.padded(span, 0, unprintable))
    }

    /// Copies a text of 1 to 36 bytes into a zeroed field.
    #[inline(always)]
    pub(super) fn copy_id(
        &self,
        span: Span,
        field: &mut [u8; 36],
        unprintable: &mut Unprintable,
    ) -> Option<()> {
        if !span.has_at_most(field.len()) {
            return None;
        }
        *field.first_chunk_mut()? = self.padded(span, 0, unprintable);
        if span.len() > LANES {
            *field.get_mut(LANES..)?.first_chunk_mut()? = self.padded(span, LANES, unprintable);
            if span.len() > 2 * LANES {
                *field.last_chunk_mut()? = self.padded(span, 36 - LANES, unprintable);
            }
        }
        Some(())
    }

    /// As [`parse_uint`].
    #[inline(always)]
    pub(super) fn uint(&self, span: Span) -> Option<u64> {
        if span.has_at_most(8) {
            self.digits(span.start(), span.len())
        } else {
            self.long_uint(span)
        }
    }

    #[inline(never)]
    fn long_uint(&self, span: Span) -> Option<u64> {
        let at = span.start();
        match span.len() {
            len @ 9..=16 => {
                Some(self.digits(at, len - 8)? * 100_000_000 + self.digits(at + len - 8, 8)?)
            }
            _ => parse_uint(self.value(span)).ok(),
        }
    }

    /// A decimal that a command can hold, in units of 10⁻⁸.
    #[inline(always)]
    pub(super) fn decimal(&self, span: Span) -> Option<i64> {
        match self.short_decimal(span) {
            Some(units) => Some(units),
            None => self.long_decimal(span),
        }
    }

    /// No sign, at most 8 bytes, and a digit first.
    #[inline(always)]
    fn short_decimal(&self, span: Span) -> Option<i64> {
        let (at, len) = (span.start(), span.len());
        if !span.has_at_most(8) {
            return None;
        }
        let point = (positions(self.lanes(at, 0), b'.') | 1 << LANES).trailing_zeros() as usize;
        let text = self.word(at) << (64 - 8 * len);
        if point >= len {
            return Some(eight_digits(text)?.cast_signed() * ONE);
        }
        if point == 0 {
            return None;
        }
        // The digits before the point move up by one, in its place.
        let (after, scale) = *FRACTIONS.get((len - point - 1) % 8)?;
        Some(eight_digits(text & after | text << 8 & !after)?.cast_signed() * scale)
    }

    #[inline(never)]
    fn long_decimal(&self, span: Span) -> Option<i64> {
        self.two_part_decimal(span).or_else(|| self.any_decimal(span))
    }

    /// No sign, and 1 to 8 digits on each side of the point.
    #[inline(always)]
    fn two_part_decimal(&self, span: Span) -> Option<i64> {
        let at = span.start();
        let point = positions(self.lanes(at, 0), b'.').trailing_zeros() as usize;
        let decimals = span.len().wrapping_sub(point + 1);
        if !(1..=8).contains(&point) || !(1..=8).contains(&decimals) {
            return None;
        }
        let fraction = eight_digits(self.word(at + point + 1) & (u64::MAX >> (64 - 8 * decimals)))?;
        Some(self.digits(at, point)?.cast_signed() * ONE + fraction.cast_signed())
    }

    #[cold]
    fn any_decimal(&self, span: Span) -> Option<i64> {
        Decimal8Null::new(decimal::parse(self.value(span)).ok()).get()
    }

    /// Whether the value is a timestamp.
    #[inline(always)]
    pub(super) fn is_time(&self, span: Span, minute: &mut Minute) -> bool {
        self.is_in(span, minute)
            || self.enter_minute(span, minute).is_some()
            || is_timestamp(self.value(span))
    }

    /// Whether the value is a timestamp that differs from `now` by at most `tolerance_ns`.
    #[inline(always)]
    pub(super) fn is_time_near(
        &self,
        span: Span,
        minute: &mut Minute,
        now: u64,
        tolerance_ns: u64,
    ) -> bool {
        if self.is_in(span, minute) {
            if now.wrapping_sub(minute.start_ns) < MINUTE_NS && tolerance_ns >= MINUTE_NS {
                return true;
            }
            let [tens, ones, ..] = self.word(span.start() + MINUTE_BYTES).to_le_bytes();
            let second_ns = minute.start_ns + u64::from(tens * 10 + ones) * SECOND_NS;
            // The fraction matters only within a second of the limit.
            if second_ns.abs_diff(now).saturating_add(SECOND_NS) <= tolerance_ns {
                return true;
            }
        }
        self.enter_minute(span, minute).is_some_and(|time| time.abs_diff(now) <= tolerance_ns)
    }

    /// Whether the value is a timestamp in this minute, other than a leap second.
    #[inline(always)]
    fn is_in(&self, span: Span, minute: &Minute) -> bool {
        const LOWEST: u8x16 = u8x16::new(*b"00.0000000000000");
        const RANGE: u8x16 = u8x16::new([5, 9, 0, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9]);
        let (at, len) = (span.start(), span.len());
        if len > 27 || (1 << 17 | u32::MAX << 19) >> len & 1 == 0 {
            return false;
        }
        let other_minute = (self.lanes(at, 0) ^ minute.text) & first_lanes(MINUTE_BYTES, 0);
        let no_seconds = (self.lanes(at, MINUTE_BYTES) - LOWEST).saturating_sub(RANGE);
        is_zero(other_minute | (no_seconds & first_lanes(len, MINUTE_BYTES)))
    }

    /// Parses a timestamp in full, and remembers its minute.
    #[cold]
    fn enter_minute(&self, span: Span, minute: &mut Minute) -> Option<u64> {
        let time = parse_timestamp(self.value(span)).ok()?;
        // The last minute that nanoseconds can represent is incomplete.
        if time.checked_add(MINUTE_NS).is_some() {
            let text = self.lanes(span.start(), 0);
            *minute = Minute { text, start_ns: time - time % MINUTE_NS };
        }
        Some(time)
    }

    /// 16 bytes of a value from its `offset` on, with NUL after its end.
    #[inline(always)]
    fn padded(&self, span: Span, offset: usize, unprintable: &mut Unprintable) -> [u8; LANES] {
        let (bytes, kept) = (self.lanes(span.start(), offset), first_lanes(span.len(), offset));
        let beyond = (bytes - u8x16::splat(b' ')).saturating_sub(u8x16::splat(b'~' - b' '));
        unprintable.0 |= beyond & kept;
        (bytes & kept).to_array()
    }

    /// The value of 1 to 8 digits.
    #[inline(always)]
    fn digits(&self, at: usize, len: usize) -> Option<u64> {
        eight_digits(self.word(at) << (64 - 8 * len))
    }

    /// Eight bytes, the first in the lowest, with digits as their values.
    #[inline(always)]
    fn word(&self, at: usize) -> u64 {
        u64::from_le_bytes(chunk(&self.0, at)) ^ u64::from_le_bytes([b'0'; 8])
    }

    #[inline(always)]
    fn lanes(&self, at: usize, offset: usize) -> u8x16 {
        u8x16::new(chunk(&self.0, at + offset))
    }
}

#[inline(always)]
fn chunk<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
    bytes.get(at..).and_then(<[u8]>::first_chunk).copied().unwrap_or([0; N])
}

/// Selects the bytes that belong to a value of `len` bytes, in the vector at its `offset`.
#[inline(always)]
fn first_lanes(len: usize, offset: usize) -> u8x16 {
    static EDGE: [[u8; REACH_BYTES]; 2] = [[0xFF; REACH_BYTES], [0; REACH_BYTES]];
    u8x16::new(chunk(EDGE.as_flattened(), REACH_BYTES.saturating_sub(len) + offset))
}

/// One bit for each lane that has `byte`, the lowest for the first.
#[inline(always)]
fn positions(bytes: u8x16, byte: u8) -> u32 {
    bytes.simd_eq(u8x16::splat(byte)).to_bitmask()
}

#[inline(always)]
fn is_zero(bytes: u8x16) -> bool {
    bytes.simd_eq(u8x16::splat(0)).all()
}

/// The number with these digits, the first in the lowest byte; `None`: a byte exceeds 9. Each
/// multiplication joins neighbouring groups. Source: Lemire, "Quickly parsing eight digits".
#[inline(always)]
fn eight_digits(digits: u64) -> Option<u64> {
    const TOP: u64 = u64::from_le_bytes([0x80; 8]);
    if (digits.wrapping_add(u64::from_le_bytes([0x7F - 9; 8])) | digits) & TOP != 0 {
        return None;
    }
    let twos = (digits.wrapping_mul(1 + (10 << 8)) >> 8) & 0x00FF_00FF_00FF_00FF;
    let fours = (twos.wrapping_mul(1 + (100 << 16)) >> 16) & 0x0000_FFFF_0000_FFFF;
    Some(fours.wrapping_mul(1 + (10_000 << 32)) >> 32)
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::header::fill_text;

    /// Each prefix of the samples with each byte in each position, before digits and before points.
    fn for_each_variant(samples: &[&str], mut check: impl FnMut(&Window, Span, &[u8])) {
        let mut window = Window::EMPTY;
        for sample in samples.iter().map(|sample| sample.as_bytes()) {
            for (len, after) in (0..=sample.len()).flat_map(|len| [(len, b'7'), (len, b'.')]) {
                let mut body = [b"9=", &sample[..len], &[SOH], &[after; 20]].concat();
                let span = Span { start: 2, len: len as u32 };
                for (at, byte) in (0..len.max(1)).flat_map(|at| (0..=255).map(move |b| (at, b))) {
                    let original = std::mem::replace(&mut body[2 + at], byte);
                    window.load(&body).unwrap();
                    check(&window, span, &body[2..2 + len]);
                    body[2 + at] = original;
                }
            }
        }
    }

    #[test]
    fn numbers_are_those_of_the_general_parsers() {
        let samples = [
            "123456789012345678901",
            "1.234567891",
            "98765432.10987654",
            "1234.567",
            "1234567.",
            "-0.50",
        ];
        for_each_variant(&samples, |window, span, value| {
            assert_eq!(window.uint(span), parse_uint(value).ok(), "{value:?}");
            assert_eq!(window.decimal(span), decimal::parse(value).ok(), "{value:?}");
        });
    }

    #[test]
    fn texts_are_printable_and_fit_their_fields() {
        for_each_variant(&["abcdefghijklmnopqrstuvwxyz0123456789ABC"], |window, span, value| {
            let (text, mut id) = (window.text(span), [0; 36]);
            assert!(text.is_none_or(|text| text == value));
            let [mut of_name, mut of_id] = [(); 2].map(|()| Unprintable::default());
            let name = window.name(span, &mut of_name).filter(|_| of_name.is_empty());
            assert_eq!(name, text.and_then(fill_text), "{value:?}");
            let copied = window.copy_id(span, &mut id, &mut of_id).filter(|()| of_id.is_empty());
            assert_eq!(copied.map(|()| id), text.and_then(fill_text), "{value:?}");
        });
    }

    #[test]
    fn times_are_those_of_the_general_parser_whatever_came_before() {
        let samples = ["20261231-23:59:50.5000000001", "25540721-23:34:33.709551615"];
        let now = parse_timestamp(b"20261231-23:59:52.75").unwrap();
        let mut minutes = [Minute::default(); 2];
        for_each_variant(&samples, |window, span, value| {
            assert_eq!(window.is_time(span, &mut minutes[0]), is_timestamp(value), "{value:?}");
            for tolerance_ns in [0, 2_250_000_000, 3 * SECOND_NS, MINUTE_NS, u64::MAX] {
                let is_near = window.is_time_near(span, &mut minutes[1], now, tolerance_ns);
                let distance_ns = parse_timestamp(value).map(|time| time.abs_diff(now));
                assert_eq!(is_near, distance_ns.is_ok_and(|ns| ns <= tolerance_ns), "{value:?}");
            }
        });
    }
}
