//! Encodes one FIX message into a buffer of the caller.
//!
//! ```text
//! begin   8=FIX.4.4|9=   |35=8|               three digits are reserved for BodyLength
//! fields  8=FIX.4.4|9=   |35=8|34=7|…|
//! finish  8=FIX.4.4|9=187|35=8|34=7|…|10=032|
//! ```
//! BodyLength is written without padding, because some parsers do not accept leading zeros. Nearly
//! all messages have a body of 100 to 999 bytes, for which the reserved room fits exactly.
//! Otherwise the body is moved once.
//!
//! A full buffer is remembered and reported once, by [`Writer::finish`], so callers need no check
//! per field. Only printable ASCII is written: [`Writer::text`] replaces everything else.

use crate::fix::SOH;
use crate::fix::decimal::{Printed, decimal_digits, uint_digits};
use crate::fix::frame::checksum;
use crate::fix::time::{Precision, Stamp};
use crate::fix::versions::{FixVersion, start_of};
use sbe_schemas::Amount;
use wide::u8x64;

/// Reserved digits of BodyLength.
const BODY_LENGTH_DIGITS: usize = 3;

/// Tags of up to three digits as they are written: `44=`.
#[expect(clippy::indexing_slicing, reason = "runs in the compiler")]
static LABELS: [[u8; 4]; 1000] = {
    let mut labels = [[0; 4]; 1000];
    let mut tag = 0;
    while tag < labels.len() {
        let [hundreds, tens, ones] = [tag / 100, tag / 10 % 10, tag % 10];
        let digits = [b'0' + hundreds as u8, b'0' + tens as u8, b'0' + ones as u8, b'='];
        let skipped = 3 - digits_of(tag);
        let mut at = skipped;
        while at < 4 {
            labels[tag][at - skipped] = digits[at];
            at += 1;
        }
        tag += 1;
    }
    labels
};

/// Of a tag below 1000.
const fn digits_of(tag: usize) -> usize {
    1 + (tag >= 10) as usize + (tag >= 100) as usize
}

#[inline(always)]
fn printable(byte: u8) -> u8 {
    if matches!(byte, b' '..=b'~') { byte } else { b'?' }
}

/// Bytes before the first NUL.
#[inline(always)]
fn text_length<const N: usize>(value: &[u8; N]) -> usize {
    const { assert!(N < 64) };
    let mut bytes = [0; 64];
    for (place, byte) in bytes.iter_mut().zip(value) {
        *place = *byte;
    }
    u8x64::new(bytes).simd_eq(u8x64::splat(0)).to_bitmask().trailing_zeros() as usize
}

/// The buffer is too small for the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Full;

/// Encodes one message.
#[derive(Debug)]
pub struct Writer<'a> {
    buffer: &'a mut [u8],
    len: usize,
    full: bool,
    /// Offset of the value of BodyLength.
    start: usize,
    /// The first timestamp written, with its format and offset: SendingTime (52) and TransactTime
    /// (60) are nearly always equal, so the second one is copied.
    stamp: Option<(u64, Precision, usize)>,
}

impl<'a> Writer<'a> {
    /// Begins a message at the start of `buffer`.
    pub fn begin(buffer: &'a mut [u8], msg_type: &[u8]) -> Self {
        Self::begin_in(FixVersion::Fix44, buffer, msg_type)
    }

    /// The same with the BeginString (8) of any version.
    #[inline(always)]
    pub(super) fn begin_in(version: FixVersion, buffer: &'a mut [u8], msg_type: &[u8]) -> Self {
        let mut writer =
            Self { buffer, len: 0, full: false, start: start_of(version).len(), stamp: None };
        writer.push(start_of(version));
        writer.push(b"000\x01");
        writer.text(crate::fix::tables::tag::MSG_TYPE, msg_type);
        writer
    }

    /// Writes fields without a message around them, for [`Self::append_fields`]. Returns their
    /// length.
    ///
    /// # Errors
    /// [`Full`]: there was no room.
    pub fn fields(buffer: &'a mut [u8], write: impl FnOnce(&mut Self)) -> Result<usize, Full> {
        let mut writer = Self { buffer, len: 0, full: false, start: 0, stamp: None };
        write(&mut writer);
        if writer.full { Err(Full) } else { Ok(writer.len) }
    }

    /// Appends what [`Self::fields`] has written.
    pub fn append_fields(&mut self, fields: &[u8]) {
        self.push(fields);
    }

    /// Writes text. Characters other than printable ASCII become `?`, so client data can neither
    /// end a field nor reach a terminal. FIX has no empty fields: without text, no field is
    /// written.
    pub fn text(&mut self, tag: u16, value: &[u8]) {
        if value.is_empty() {
            return;
        }
        self.push_tag(tag);
        let room = self.buffer.get_mut(self.len..).and_then(|rest| rest.get_mut(..value.len()));
        match room {
            Some(room) if !self.full => {
                for (place, byte) in room.iter_mut().zip(value) {
                    *place = printable(*byte);
                }
                self.len += value.len();
            }
            _ => self.full = true,
        }
        self.push_byte(SOH);
    }

    /// Writes text that is padded with NUL, as [`Self::text`] does.
    #[inline]
    pub fn padded<const N: usize>(&mut self, tag: u16, value: &[u8; N]) {
        let length = text_length(value);
        if length == 0 {
            return;
        }
        self.push_tag(tag);
        match self.buffer.get_mut(self.len..).and_then(<[u8]>::first_chunk_mut::<N>) {
            Some(room) if !self.full => {
                // All N at once; what follows overwrites what is too much.
                for (place, byte) in room.iter_mut().zip(value) {
                    *place = printable(*byte);
                }
                self.len += length;
            }
            _ => self.full = true,
        }
        self.push_byte(SOH);
    }

    /// Writes an unsigned number.
    pub fn uint(&mut self, tag: u16, value: u64) {
        self.push_tag(tag);
        self.push_block(|out| uint_digits(out, value));
        self.push_byte(SOH);
    }

    /// Writes a signed number.
    pub fn int(&mut self, tag: u16, value: i64) {
        self.push_tag(tag);
        if value < 0 {
            self.push_byte(b'-');
        }
        self.push_block(|out| uint_digits(out, value.unsigned_abs()));
        self.push_byte(SOH);
    }

    /// Writes a decimal, given in units of 10⁻⁸, in its shortest form.
    pub fn decimal(&mut self, tag: u16, units: i64) {
        self.push_tag(tag);
        self.push_block(|out| decimal_digits(out, units));
        self.push_byte(SOH);
    }

    /// Writes an amount of any size in its shortest form.
    pub fn amount(&mut self, tag: u16, amount: Amount) {
        use std::io::Write;
        let mut digits = std::io::Cursor::new([0; 48]);
        // 39 digits, a sign and a point always fit.
        let _ = write!(digits, "{amount}");
        self.text(tag, digits.get_ref().get(..digits.position() as usize).unwrap_or_default());
    }

    /// Writes one character.
    pub fn char(&mut self, tag: u16, value: u8) {
        self.push_tag(tag);
        self.push_byte(printable(value));
        self.push_byte(SOH);
    }

    /// Writes `Y` or `N`.
    pub fn bool(&mut self, tag: u16, value: bool) {
        self.char(tag, if value { b'Y' } else { b'N' });
    }

    /// Writes a UTCTimestamp, given in nanoseconds since 1970.
    pub fn timestamp(&mut self, tag: u16, time_ns: u64, precision: Precision) {
        self.push_tag(tag);
        match self.stamp {
            Some((time, digits, at)) if (time, digits) == (time_ns, precision) => {
                self.push_again(at, Stamp::bytes_of(precision));
            }
            _ => {
                self.stamp.get_or_insert((time_ns, precision, self.len));
                self.push(Stamp::new(time_ns, precision).as_bytes());
            }
        }
        self.push_byte(SOH);
    }

    /// Writes bytes unchanged, including SOH, after their length field. Without bytes, neither
    /// field is written.
    pub fn data(&mut self, length_tag: u16, data_tag: u16, value: &[u8]) {
        if !value.is_empty() {
            self.uint(length_tag, value.len() as u64);
            self.push_tag(data_tag);
            self.push(value);
            self.push_byte(SOH);
        }
    }

    /// Writes BodyLength and CheckSum, and returns the whole message from the start of the buffer.
    ///
    /// # Errors
    /// [`Full`]: there was no room, and the content of the buffer is not a message.
    #[inline]
    pub fn finish(mut self) -> Result<&'a [u8], Full> {
        self.seal();
        if self.full {
            return Err(Full);
        }
        self.buffer.get(..self.len).ok_or(Full)
    }

    fn seal(&mut self) {
        let body_bytes = self.len.saturating_sub(self.start + BODY_LENGTH_DIGITS + 1);
        self.write_body_length(body_bytes);
        let sum = checksum(self.buffer.get(..self.len).unwrap_or_default());
        let digit = |value: u8| b'0' + value % 10;
        self.push(&[b'1', b'0', b'=', digit(sum / 100), digit(sum / 10), digit(sum), SOH]);
    }

    fn write_body_length(&mut self, body_bytes: usize) {
        let printed = Printed::uint(body_bytes as u64);
        let digits = printed.as_bytes();
        // The part that may move begins at the SOH after the reserved digits.
        let from = self.start + BODY_LENGTH_DIGITS;
        let to = self.start + digits.len();
        let end = (self.len + to).saturating_sub(from);
        if self.full || end > self.buffer.len() {
            self.full = true;
            return;
        }
        if from != to {
            self.buffer.copy_within(from..self.len, to);
            self.len = end;
        }
        if let Some(places) = self.buffer.get_mut(self.start..to) {
            places.copy_from_slice(digits);
        }
    }

    /// Appends what `write` writes; it returns the length. Near the end of the buffer it writes to
    /// the stack.
    #[inline(always)]
    fn push_block<const N: usize>(&mut self, write: impl FnOnce(&mut [u8; N]) -> usize) {
        let mut spare = None;
        let in_place = self.buffer.get_mut(self.len..).and_then(<[u8]>::first_chunk_mut);
        let length = write(in_place.unwrap_or_else(|| spare.insert([0; N])));
        match &spare {
            Some(spare) => self.push(spare.get(..length).unwrap_or_default()),
            None => self.len += length,
        }
    }

    #[inline]
    fn push_tag(&mut self, tag: u16) {
        let room = self.buffer.get_mut(self.len..).and_then(|rest| rest.first_chunk_mut());
        match (LABELS.get(usize::from(tag)), room) {
            (Some(label), Some(room)) if !self.full => {
                *room = *label; // What follows overwrites what is left over.
                self.len += digits_of(usize::from(tag)) + 1;
            }
            _ => self.push_digits(tag),
        }
    }

    #[cold]
    fn push_digits(&mut self, tag: u16) {
        let digit = |place: u16| b'0' + (tag / place % 10) as u8;
        for place in [10_000, 1_000, 100, 10] {
            if tag >= place {
                self.push_byte(digit(place));
            }
        }
        self.push_byte(digit(1));
        self.push_byte(b'=');
    }

    #[inline]
    fn push_byte(&mut self, byte: u8) {
        match self.buffer.get_mut(self.len) {
            Some(slot) if !self.full => {
                *slot = byte;
                self.len += 1;
            }
            _ => self.full = true,
        }
    }

    /// Copies bytes that were written before at `at`.
    fn push_again(&mut self, at: usize, bytes: usize) {
        let end = self.len + bytes;
        if self.full || end > self.buffer.len() {
            self.full = true;
            return;
        }
        self.buffer.copy_within(at..at + bytes, self.len);
        self.len = end;
    }

    #[inline]
    fn push(&mut self, bytes: &[u8]) {
        let room = self.buffer.get_mut(self.len..).and_then(|rest| rest.get_mut(..bytes.len()));
        match room {
            Some(room) if !self.full => {
                room.copy_from_slice(bytes);
                self.len += bytes.len();
            }
            _ => self.full = true,
        }
    }
}
