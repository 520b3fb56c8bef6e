//! Raw bytes as lines of printable text: one for each message, or for what lies between two.

use codecs::fix::SOH;
use codecs::fix::frame::{Frame, next};
use std::fmt::Write as _;

/// Password and NewPassword; then the data fields RawData, SecureData and their encrypted forms.
const SECRETS: [&[u8]; 6] = [b"554=", b"925=", b"96=", b"91=", b"1402=", b"1404="];

/// The pieces of `bytes`, each with whether it is an intact message.
pub fn split(mut bytes: &[u8]) -> impl Iterator<Item = (&[u8], bool)> {
    let length_at = |bytes: &[u8]| match next(bytes, usize::MAX) {
        Frame::Message { len, .. } | Frame::OtherVersion { len } => Ok(len),
        Frame::Garbled { skip, .. } => Err(skip),
        Frame::Incomplete { .. } | Frame::Lost { .. } => Err(bytes.len()),
    };
    std::iter::from_fn(move || {
        let mut garbled = 0;
        while garbled < bytes.len() {
            match length_at(&bytes[garbled..]) {
                Ok(length) if garbled == 0 => return Some((bytes.split_off(..length)?, true)),
                Ok(_) => break,
                Err(skip) => garbled += skip,
            }
        }
        Some((bytes.split_off(..garbled).filter(|piece| !piece.is_empty())?, false))
    })
}

/// The first value of a tag such as `49=`, also in garbled bytes.
pub(super) fn value_of<'a>(bytes: &'a [u8], tag: &[u8]) -> Option<&'a [u8]> {
    let find = |delimiter: u8| {
        bytes.split(|byte| *byte == delimiter).find_map(|field| field.strip_prefix(tag))
    };
    find(SOH).or_else(|| find(b'|'))
}

/// Prints the bytes of one connection. A garbled message can be cut anywhere, also within a secret
/// or its tag, so this has state.
#[derive(Default)]
pub struct Printer {
    recent: [u8; 6],
    is_masking: bool,
    /// The values of this field and the one before, read as the length of a data field.
    lengths: [u16; 2],
    /// Bytes of a secret data field that are still to come. They may include SOH.
    data_left: u16,
}

impl Printer {
    /// SOH becomes `|`, a secret `***`, and `|`, `\` and all that is not printable `\xNN`.
    pub fn print(&mut self, bytes: &[u8], out: &mut String) {
        for &byte in bytes {
            self.is_masking &= byte != SOH || self.data_left > 0;
            self.data_left = self.data_left.saturating_sub(1);
            match byte {
                _ if self.is_masking => continue,
                SOH => out.push('|'),
                b' '..=b'~' if !b"|\\".contains(&byte) => out.push(byte.into()),
                _ => _ = write!(out, "\\x{byte:02x}"),
            }
            let [this, before] = self.lengths;
            self.lengths = match byte {
                SOH => [0, this],
                b'0'..=b'9' => {
                    [this.saturating_mul(10).saturating_add((byte - b'0').into()), before]
                }
                _ => [0, before],
            };
            self.recent.copy_within(1.., 0);
            self.recent[5] = byte;
            // A delimiter may be missing, but 296= and 391= are other tags.
            let ends_with = |tag: &&[u8]| {
                self.recent.strip_suffix(*tag).is_some_and(|before| {
                    tag.len() > 3 || !before.last().is_some_and(u8::is_ascii_digit)
                })
            };
            if byte == b'='
                && let Some(secret) = SECRETS.iter().position(ends_with)
            {
                self.data_left = if secret < 2 { 0 } else { before };
                self.is_masking = true;
                out.push_str("***");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_masked_wherever_the_bytes_are_cut() {
        let bytes = b"553=a1554=se|cret\x0196=key\x01296=2\x0158=a|b\n\x01x|925=new|10=1";
        for cut in 0..bytes.len() {
            let mut printer = Printer::default();
            let mut out = String::new();
            printer.print(&bytes[..cut], &mut out);
            printer.print(&bytes[cut..], &mut out);
            assert_eq!(out, r"553=a1554=***|96=***|296=2|58=a\x7cb\x0a|x\x7c925=***");
        }
    }
}
