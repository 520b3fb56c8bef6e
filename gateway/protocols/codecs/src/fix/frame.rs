//! Framing: finds the end of a message in a stream of bytes, and checks that it is intact.
//!
//! ```text
//!  8=FIX.4.4|9=65|35=D|…|52=20260102-09:30:00.000|10=128|        | is SOH (0x01)
//!  ^ start        ^ body, 65 bytes                ^ end
//!                 └──── counted by BodyLength ──┘
//!  └──────────── added by CheckSum ──────────────┘
//! ```
//! [`next`] reads only the first message and keeps no state. So the same bytes lead to the same
//! frames, however reads have divided them. FIX 4.4 vol. 2, "Message format" and "Garbled message".
//!
//! # Resynchronisation
//!
//! A garbled message is dropped without a response; both sides notice the gap in the sequence.
//! - CheckSum is wrong or MsgType is not the third field: the whole frame is skipped.
//! - There is no `|10=ddd|` at the place given by BodyLength: the message ends with the first
//!   `|10=…|` after that. Everything that a wrong BodyLength covers is garbled as well, as in
//!   QuickFIX. So bytes sent as part of one message can never be taken for another message.
//! - It does not begin with `8=FIX…|9=digits|`: bytes are skipped up to the next `8=FIX…|9=` after
//!   an SOH. A possible beginning is kept, and so are the bytes that show that the next one is
//!   inside a field; about thirteen bytes in total.
//! - The message would exceed the limit: the stream is [`Frame::Lost`]. The caller also adds up
//!   `skip` of consecutive garbled frames, and closes the connection beyond the same limit.

use crate::fix::SOH;
use crate::fix::decimal::three_digits;
use crate::fix::versions::{FixVersion, start_of};
use wide::u8x16;

/// Beginning of messages of any FIX version.
const FAMILY: &[u8] = b"8=FIX";
/// Longest known BeginString: `FIXT.1.1`.
const BEGIN_STRING_BYTES_MAX: usize = 8;
/// `10=ddd|`.
const TRAILER_BYTES: usize = 7;
/// Digits of BodyLength, including leading zeros. Ten digits have room for any `u32` and cannot
/// overflow.
const BODY_LENGTH_DIGITS_MAX: usize = 10;
/// The checksum adds this many bytes at once. Fewer need a slower loop.
const SUM_STEP_BYTES: usize = 64;

/// Result of reading a frame from the stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Frame<'a> {
    /// The message is not complete. The result cannot change before there are `bytes_needed` bytes.
    Incomplete {
        /// Total number of bytes, more than there are now.
        bytes_needed: usize,
    },
    /// A complete message with correct lengths and checksum.
    Message {
        /// From `35=` to the SOH before `10=`.
        body: &'a [u8],
        /// Length of the whole message, to be consumed from the stream.
        len: usize,
    },
    /// A complete message with the BeginString (8) of another version. Consume `len` bytes.
    OtherVersion {
        /// Length of the whole message.
        len: usize,
    },
    /// Not a message: consume `skip` bytes (at least one), and send no response.
    Garbled {
        /// Number of bytes to the next possible beginning of a message.
        skip: usize,
        /// For the Logout and the server log.
        why: Garbled,
    },
    /// The message exceeds the limit. The next one cannot be found: close the connection.
    Lost {
        /// Value of BodyLength (9), in bytes.
        body_bytes: u64,
    },
}

/// Why bytes are not a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Garbled {
    /// They do not begin with `8=FIX…|9=`.
    Start,
    /// BodyLength is empty, too long, or has other characters than digits.
    BodyLength,
    /// There is no `|10=ddd|` at the place given by BodyLength.
    Trailer,
    /// The third field is not MsgType (35).
    MsgType,
    /// CheckSum (10) is not the sum of the bytes before it.
    CheckSum,
}

impl Garbled {
    /// The fault in words.
    pub const fn text(self) -> &'static str {
        match self {
            Self::Start => "no BeginString (8)",
            Self::BodyLength | Self::Trailer => "wrong BodyLength (9)",
            Self::MsgType => "35 is not third",
            Self::CheckSum => "wrong CheckSum (10)",
        }
    }
}

/// Reads the first frame of `bytes`. `message_bytes_max` is the longest allowed message.
///
/// Repeated calls are cheap: of an incomplete message, only the beginning and the length are read.
pub fn next(bytes: &[u8], message_bytes_max: usize) -> Frame<'_> {
    next_of(FixVersion::Fix44, bytes, message_bytes_max)
}

/// [`next`] on a connection of any version. A FIX 4.4 message can then be `OtherVersion`.
pub fn next_of(version: FixVersion, bytes: &[u8], message_bytes_max: usize) -> Frame<'_> {
    // One arm for each version, so that the compiler works with constant offsets.
    let usual = match version {
        FixVersion::Fix44 => usual_message(FixVersion::Fix44, bytes),
        FixVersion::Fix42 => usual_message(FixVersion::Fix42, bytes),
        FixVersion::Fix50Sp2 => usual_message(FixVersion::Fix50Sp2, bytes),
    };
    match usual {
        Some((body, len)) if len <= message_bytes_max => Frame::Message { body, len },
        _ => read_any_frame(version, bytes, message_bytes_max),
    }
}

/// Fast path: the body and length of an intact message whose BodyLength has three digits.
#[inline(always)]
fn usual_message(version: FixVersion, bytes: &[u8]) -> Option<(&[u8], usize)> {
    // One test of the length serves all reads of the beginning.
    let head = bytes.first_chunk::<SUM_STEP_BYTES>()?;
    let start_len = prefix_len_of_version(version, head)?;
    let body_start = start_len + b"000\x01".len();
    let body_end = body_start + usual_body_length(head.get(start_len - 1..)?.first_chunk()?)?;
    let message = bytes.get(..body_end + TRAILER_BYTES)?;
    let summed = message.get(..body_end).filter(|summed| summed.len() >= SUM_STEP_BYTES)?;
    let body = summed.get(body_start..)?;
    (*message.last_chunk()? == trailer(checksum(summed))).then_some((body, message.len()))
}

/// The number in `=ddd|35=`.
#[inline(always)]
fn usual_body_length(bytes: &[u8; 8]) -> Option<usize> {
    // A difference above its limit, 9 or 0, carries into the top bit of its byte.
    const CARRIES: u64 = u64::from_le_bytes([0x7F; 8]) - 0x0909_0900;
    let differences = u64::from_le_bytes(*bytes) ^ u64::from_le_bytes(*b"=000\x0135=");
    if (differences.wrapping_add(CARRIES) | differences) & u64::from_le_bytes([0x80; 8]) != 0 {
        return None;
    }
    let [_, hundreds, tens, ones, ..] = differences.to_le_bytes();
    Some(usize::from(hundreds) * 100 + usize::from(tens) * 10 + usize::from(ones))
}

/// `|10=ddd|`, with the SOH that ends the body.
#[inline(always)]
pub(super) fn trailer(checksum: u8) -> [u8; 8] {
    let digits = u64::from(three_digits(checksum.into())) << 32;
    (u64::from_le_bytes(*b"\x0110=\0\0\0\x01") | digits).to_le_bytes()
}

#[inline(never)]
fn read_any_frame(version: FixVersion, bytes: &[u8], message_bytes_max: usize) -> Frame<'_> {
    // BeginString (8) and BodyLength (9) give the end of the message.
    let own_start = prefix_len_of_version(version, bytes);
    let start_len =
        match own_start.map_or_else(|| prefix_len_of_any_version(bytes), |len| Ok(Some(len))) {
            Ok(Some(len)) => len,
            Ok(None) => return Frame::Incomplete { bytes_needed: bytes.len() + 1 },
            Err(()) => return resynchronise(bytes, Garbled::Start),
        };
    let after_start = bytes.get(start_len..).unwrap_or_default();
    let (body_bytes, digits) = match body_length(after_start) {
        Ok(Some(found)) => found,
        Ok(None) => return Frame::Incomplete { bytes_needed: bytes.len() + 1 },
        Err(()) => return resynchronise(bytes, Garbled::BodyLength),
    };
    let body_start = start_len + digits + 1;
    let len = body_bytes.saturating_add((body_start + TRAILER_BYTES) as u64);
    if len > message_bytes_max as u64 {
        return Frame::Lost { body_bytes };
    }
    let len = len as usize;

    // CheckSum (10) must be there, and must match.
    let Some((summed, trailer)) =
        bytes.get(..len).and_then(|message| message.split_last_chunk::<TRAILER_BYTES>())
    else {
        return Frame::Incomplete { bytes_needed: len };
    };
    let (Some(sum), Some(&SOH)) = (checksum_field(trailer), summed.last()) else {
        return end_of_garbled(bytes, summed.len() - 1, message_bytes_max, body_bytes);
    };
    let body = summed.get(body_start..).unwrap_or_default();
    if !body.starts_with(b"35=") {
        return Frame::Garbled { skip: len, why: Garbled::MsgType };
    }
    if sum != u16::from(checksum(summed)) {
        return Frame::Garbled { skip: len, why: Garbled::CheckSum };
    }
    if own_start.is_some() { Frame::Message { body, len } } else { Frame::OtherVersion { len } }
}

/// The sum of all bytes modulo 256, as for CheckSum (10).
#[inline(always)]
pub fn checksum(bytes: &[u8]) -> u8 {
    const EDGE: &[u8] = [[0; SUM_STEP_BYTES], [0xFF; SUM_STEP_BYTES]].as_flattened();
    fn vectors(step: &[u8; SUM_STEP_BYTES]) -> impl Iterator<Item = u8x16> {
        step.as_chunks().0.iter().copied().map(u8x16::new)
    }
    let (steps, rest) = bytes.as_chunks::<SUM_STEP_BYTES>();
    // The last step overlaps the one before it; the mask keeps only the rest.
    let mask = EDGE.get(rest.len()..).and_then(<[u8]>::first_chunk);
    let (Some(last), Some(mask)) = (bytes.last_chunk(), mask) else {
        return bytes.iter().fold(0, |sum: u8, &byte| sum.wrapping_add(byte));
    };
    let mut sums = u8x16::splat(0);
    for (bytes, kept) in vectors(last).zip(vectors(mask)) {
        sums += bytes & kept;
    }
    for step in steps {
        sums = vectors(step).fold(sums, |sums, bytes| sums + bytes);
    }
    sums.reduce_add()
}

/// Length of `8=FIX…|9=`, if `bytes` begin with that of this version.
#[inline(always)]
fn prefix_len_of_version(version: FixVersion, bytes: &[u8]) -> Option<usize> {
    // One arm for each version, so that the compiler compares with constants.
    match version {
        FixVersion::Fix44 => match_prefix::<12>(bytes, const { start_of(FixVersion::Fix44) }),
        FixVersion::Fix42 => match_prefix::<12>(bytes, const { start_of(FixVersion::Fix42) }),
        FixVersion::Fix50Sp2 => match_prefix::<13>(bytes, const { start_of(FixVersion::Fix50Sp2) }),
    }
}

#[inline(always)]
fn match_prefix<const N: usize>(bytes: &[u8], start: &[u8]) -> Option<usize> {
    // Two overlapping words take fewer instructions than one comparison of an odd length.
    let bytes = bytes.first_chunk::<N>()?;
    let ends = |text: &[u8]| (text.first_chunk::<8>().copied(), text.last_chunk::<8>().copied());
    (ends(bytes) == ends(start)).then_some(N)
}

/// Length of `8=FIX…|9=`; `None`: there are too few bytes to decide.
#[cold]
fn prefix_len_of_any_version(bytes: &[u8]) -> Result<Option<usize>, ()> {
    let (family, rest) = bytes.split_at_checked(FAMILY.len()).unwrap_or((bytes, &[]));
    if !FAMILY.starts_with(family) {
        return Err(());
    }
    let version_max = BEGIN_STRING_BYTES_MAX + 2 - FAMILY.len();
    match rest.iter().position(|byte| !matches!(byte, b'.' | b'0'..=b'9' | b'A'..=b'Z')) {
        Some(at) if at <= version_max => match rest.get(at..).unwrap_or_default() {
            [SOH, b'9', b'=', ..] => Ok(Some(FAMILY.len() + at + 3)),
            [SOH] | [SOH, b'9'] => Ok(None),
            _ => Err(()),
        },
        None if rest.len() <= version_max => Ok(None),
        _ => Err(()),
    }
}

/// End of a message with a wrong BodyLength: after the first `|10=…|` from `from` on.
#[cold]
fn end_of_garbled(
    bytes: &[u8],
    from: usize,
    message_bytes_max: usize,
    body_bytes: u64,
) -> Frame<'_> {
    let rest = bytes.get(from..).unwrap_or_default();
    let end = memchr::memmem::find(rest, b"\x0110=")
        .and_then(|at| Some(at + 4 + memchr::memchr(SOH, rest.get(at + 4..)?)? + 1));
    match end {
        Some(end) => Frame::Garbled { skip: from + end, why: Garbled::Trailer },
        None if bytes.len() >= message_bytes_max => Frame::Lost { body_bytes },
        None => Frame::Incomplete { bytes_needed: bytes.len() + 1 },
    }
}

/// Whether `bytes` can be the beginning of a message of any FIX version.
///
/// Other versions count as well. A read that ends in `8=FIX.4.` keeps these bytes, and the next
/// call could find a message of another version. Without this rule, one call with all bytes would
/// not find it.
fn could_start_message(bytes: &[u8]) -> bool {
    prefix_len_of_any_version(bytes).is_ok()
}

/// BodyLength and its number of digits; `None`: its SOH has not arrived yet.
fn body_length(bytes: &[u8]) -> Result<Option<(u64, usize)>, ()> {
    let mut length = 0_u64;
    for (digits, &byte) in bytes.iter().enumerate() {
        match byte {
            b'0'..=b'9' if digits < BODY_LENGTH_DIGITS_MAX => {
                length = length * 10 + u64::from(byte - b'0');
            }
            SOH if digits > 0 => return Ok(Some((length, digits))),
            _ => return Err(()),
        }
    }
    Ok(None)
}

/// The value in `10=ddd|`.
fn checksum_field(trailer: &[u8; TRAILER_BYTES]) -> Option<u16> {
    let digit = |byte: u8| byte.is_ascii_digit().then(|| u16::from(byte - b'0'));
    let &[b'1', b'0', b'=', hundreds, tens, ones, SOH] = trailer else { return None };
    Some(digit(hundreds)? * 100 + digit(tens)? * 10 + digit(ones)?)
}

/// Skips to the next possible beginning of a message; see the top of this file.
#[cold]
fn resynchronise(bytes: &[u8], why: Garbled) -> Frame<'_> {
    let starts = memchr::memchr_iter(SOH, bytes).map(|soh| soh + 1);
    let agreeing = |&at: &usize| bytes.get(at..).is_some_and(could_start_message);
    let skip = starts.into_iter().find(agreeing).unwrap_or_else(|| offset_inside_field(bytes));
    match skip {
        0 => Frame::Incomplete { bytes_needed: bytes.len() + 1 },
        skip => Frame::Garbled { skip, why },
    }
}

/// Offset of the shortest end of `bytes` that cannot be taken for the beginning of a message.
///
/// Otherwise, after a read that ends in the middle of `58=x8=FIX.4.4|`, the next one would begin
/// with what looks like a message, and the frames would depend on how reads divide the bytes.
fn offset_inside_field(bytes: &[u8]) -> usize {
    (0..bytes.len())
        .rev()
        .find(|&at| bytes.get(at..).is_some_and(|end| !could_start_message(end)))
        .unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fast_path_frames_as_the_general_one_whichever_byte_is_changed() {
        for version in FixVersion::ALL {
            let body = format!("101\x0135=D\x0158={}\x01", "x".repeat(92));
            let mut message = [start_of(version), body.as_bytes()].concat();
            message.extend(format!("10={:03}\x01", checksum(&message)).bytes());
            let len = message.len();
            assert!(usual_message(version, &message).is_some());
            for (at, byte) in (0..len).flat_map(|at| (0..=255).map(move |byte| (at, byte))) {
                let mut bytes = message.clone();
                // Another byte makes up for it in the checksum.
                bytes[60] = bytes[60].wrapping_add(bytes[at]).wrapping_sub(byte);
                bytes[60] = if at >= len - TRAILER_BYTES { message[60] } else { bytes[60] };
                bytes[at] = byte;
                for (bytes, max) in [(&bytes[..], len), (&bytes, len - 1), (&bytes[..at], len)] {
                    assert_eq!(next_of(version, bytes, max), read_any_frame(version, bytes, max));
                }
            }
        }
    }

    #[test]
    fn the_checksum_adds_each_byte_once() {
        let bytes: Vec<u8> = (0..300_u32).map(|at| (at * at + 1) as u8).collect();
        for len in 0..bytes.len() {
            let sum: u32 = bytes[..len].iter().map(|byte| u32::from(*byte)).sum();
            assert_eq!(checksum(&bytes[..len]), sum as u8, "{len}");
        }
    }
}
