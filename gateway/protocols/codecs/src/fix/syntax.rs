//! What is read of a body in any version, and the reasons to reject one.

/// Digits of the largest tag number, 65535.
const TAG_DIGITS_MAX: usize = 5;

/// Why a message is rejected: the values of SessionRejectReason (373) that the venue uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Reason {
    /// Not a tag number, or one that FIX 4.4 does not define.
    InvalidTagNumber = 0,
    /// A required field is missing.
    RequiredTagMissing = 1,
    /// A tag of FIX 4.4, but not of this message.
    TagNotDefinedForThisMessageType = 2,
    /// The tag is empty: `55=`.
    TagSpecifiedWithoutValue = 4,
    /// The value is not in FIX 4.4's list.
    ValueIsIncorrect = 5,
    /// The value does not have the format of its type.
    IncorrectDataFormat = 6,
    /// The MsgType does not exist in FIX 4.4.
    InvalidMsgType = 11,
    /// The tag occurs twice on one level.
    TagAppearsMoreThanOnce = 13,
    /// Fields of header, body and trailer are mixed.
    TagSpecifiedOutOfRequiredOrder = 14,
    /// An entry does not begin with its delimiter.
    RepeatingGroupFieldsOutOfOrder = 15,
    /// NumInGroup differs from the number of entries.
    IncorrectNumInGroupCount = 16,
    /// More than [`FIELDS_MAX`](crate::fix::fields::FIELDS_MAX) fields.
    Other = 99,
}

/// Content of a Reject (35=3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rejection {
    /// SessionRejectReason (373).
    pub reason: Reason,
    /// RefTagID (371) as written by the client; it need not be a valid tag.
    pub tag: Option<i32>,
}

/// The tag at the start of `bytes` and its number of digits: `11=…` is (11, 2). `None`: there is no
/// tag.
///
/// One to five digits without a leading zero, at most 65535, followed by `=`. A larger number is
/// not a tag; truncated to 16 bits, `65571=F` would replace `35=D`.
#[inline(always)]
pub(super) fn split_tag(bytes: &[u8]) -> Option<(u16, usize)> {
    // The usual case: one to three digits. The shortest field is `1=x|`.
    let digit = |byte: u8| u16::from(byte - b'0');
    match bytes.first_chunk().copied() {
        Some([a @ b'1'..=b'9', b @ b'0'..=b'9', b'=', _]) => {
            return Some((digit(a) * 10 + digit(b), 2));
        }
        Some([a @ b'1'..=b'9', b @ b'0'..=b'9', c @ b'0'..=b'9', b'=']) => {
            return Some((digit(a) * 100 + digit(b) * 10 + digit(c), 3));
        }
        Some([a @ b'1'..=b'9', b'=', ..]) => return Some((digit(a), 1)),
        _ => {}
    }
    let mut tag = 0_u32;
    for (digits, &byte) in bytes.iter().take(TAG_DIGITS_MAX + 1).enumerate() {
        match byte {
            b'0'..=b'9' => tag = tag * 10 + u32::from(byte - b'0'),
            b'=' if digits > 0 => return Some((u16::try_from(tag).ok()?, digits)),
            _ => return None,
        }
        if tag == 0 {
            return None; // A leading zero.
        }
    }
    None
}

/// MsgType (35), the first field of a body.
#[inline]
pub fn msg_type_of(body: &[u8]) -> &[u8] {
    let value = body.get(3..).unwrap_or(&[]);
    if let [one, crate::fix::SOH, ..] = value {
        return std::slice::from_ref(one);
    }
    value.get(..memchr::memchr(crate::fix::SOH, value).unwrap_or(value.len())).unwrap_or(&[])
}

/// Is it a session message, not an application message?
pub fn is_session_message(kind: &[u8]) -> bool {
    matches!(kind, [b'0'..=b'5' | b'A'])
}
