//! Writes a fixed run of fields, such as those that every execution report has.
//!
//! [`Writer`](super::write::Writer) checks its room and looks up the tag for each field. Here the
//! room is checked once for the whole run, and the labels are constants.

use crate::fix::SOH;
use crate::fix::decimal::{NUMBER_BYTES, decimal_digits, uint_digits};
use crate::fix::write::{printable, text_length};

/// More than any run takes. As a power of two, masking an offset with it replaces a bounds check.
const RUN_BYTES: usize = 512;
/// Values are copied in whole blocks of at most this size; the next field overwrites the excess.
const BLOCK_BYTES: usize = 64;

/// The space that a run needs.
pub(super) type Room = [u8; RUN_BYTES + BLOCK_BYTES];

/// A run of fields in progress.
pub(super) struct Template<'a> {
    room: &'a mut Room,
    len: usize,
}

impl<'a> Template<'a> {
    pub(super) fn new(room: &'a mut Room) -> Self {
        Self { room, len: 0 }
    }

    /// Bytes written.
    pub(super) fn finish(self) -> usize {
        debug_assert!(self.len < RUN_BYTES);
        self.len
    }

    #[inline(always)]
    pub(super) fn uint<const TAG: u16>(&mut self, value: u64) {
        self.label::<TAG>();
        let length = self.block::<NUMBER_BYTES>().map_or(0, |out| uint_digits(out, value));
        self.end(length);
    }

    /// A decimal, given in units of 10⁻⁸.
    #[inline(always)]
    pub(super) fn decimal<const TAG: u16>(&mut self, units: i64) {
        self.label::<TAG>();
        let length = self.block::<NUMBER_BYTES>().map_or(0, |out| decimal_digits(out, units));
        self.end(length);
    }

    #[inline(always)]
    pub(super) fn char<const TAG: u16>(&mut self, value: u8) {
        self.label::<TAG>();
        self.put([printable(value)]);
        self.end(1);
    }

    /// Text that is padded with NUL. Without text, no field is written.
    #[inline(always)]
    pub(super) fn padded<const TAG: u16, const N: usize>(&mut self, value: &[u8; N]) {
        let length = text_length(value);
        if length != 0 {
            self.label::<TAG>();
            self.put(value.map(printable));
            self.end(length);
        }
    }

    #[inline(always)]
    fn label<const TAG: u16>(&mut self) {
        const { assert!(TAG < 1000) };
        let digit = |place: u16| b'0' + (TAG / place % 10) as u8;
        let (label, length) = match TAG {
            0..10 => ([digit(1), b'=', 0, 0], 2),
            10..100 => ([digit(10), digit(1), b'=', 0], 3),
            _ => ([digit(100), digit(10), digit(1), b'='], 4),
        };
        self.put(label);
        self.len += length;
    }

    #[inline(always)]
    fn end(&mut self, value_bytes: usize) {
        self.len += value_bytes;
        self.put([SOH]);
        self.len += 1;
    }

    #[inline(always)]
    fn put<const N: usize>(&mut self, bytes: [u8; N]) {
        if let Some(block) = self.block() {
            *block = bytes;
        }
    }

    /// Never `None`, which the compiler can prove.
    #[inline(always)]
    fn block<const N: usize>(&mut self) -> Option<&mut [u8; N]> {
        const { assert!(N <= BLOCK_BYTES) };
        self.room.get_mut(self.len % RUN_BYTES..)?.first_chunk_mut()
    }
}

#[cfg(test)]
mod tests {
    use crate::fix::write::Writer;

    #[test]
    fn a_template_writes_what_the_writer_does_in_a_buffer_of_any_size() {
        let name = *b"a\x01b\xFF\0\0\0\0";
        for (size, number) in (40..700).zip((0..64).map(|bits| u64::MAX >> bits).cycle()) {
            let (mut first, mut second) = (vec![0; size], vec![0; size]);
            let mut one_by_one = Writer::begin(&mut first, b"8");
            one_by_one.uint(6, number);
            one_by_one.decimal(44, number as i64);
            one_by_one.padded(1, &[0; 8]);
            one_by_one.padded(11, &name);
            one_by_one.char(150, 7);
            let mut at_once = Writer::begin(&mut second, b"8");
            at_once.template(|t| {
                t.uint::<6>(number);
                t.decimal::<44>(number as i64);
                t.padded::<1, 8>(&[0; 8]);
                t.padded::<11, 8>(&name);
                t.char::<150>(7);
            });
            assert_eq!(at_once.finish(), one_by_one.finish(), "{number} in {size} bytes");
        }
    }
}
