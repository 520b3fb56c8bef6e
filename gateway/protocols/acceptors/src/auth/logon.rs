//! The proof of identity in a Logon (A): a password, or an Ed25519 signature in the form that
//! clients of Binance use.
//!
//! RawData (96) has the signature in base64. Signed are MsgType, SenderCompID, TargetCompID, MsgSeqNum
//! and SendingTime, with SOH between them.

use crate::auth::{Proof, SIGNED_BYTES_MAX};
use base64ct::{Base64, Encoding};
use codecs::fix::fields::Fields;
use codecs::fix::tables::tag;
use codecs::fix::versions::FixVersion;
use sbe_schemas::header::fill_text;

/// The proof in a Logon; a password takes precedence. `None`: a field is too long, or RawData (96)
/// is no signature.
pub(crate) fn proof_of(logon: &Fields<'_>) -> Option<Proof> {
    let value = |tag| logon.get(tag).unwrap_or(&[]);
    match (logon.get(tag::PASSWORD), logon.get(tag::RAW_DATA)) {
        // FIX 4.2 has no Username (553) and Password (554).
        (None, Some(data)) if logon.version() == FixVersion::Fix42 => {
            signed(logon, data).or_else(|| {
                let username = logon.get(tag::USERNAME).unwrap_or(value(tag::SENDER_COMP_ID));
                Some(Proof::Password { username: fill_text(username)?, password: fill_text(data)? })
            })
        }
        (None, Some(signature)) => signed(logon, signature),
        (password, _) => {
            let username = fill_text::<32>(value(tag::USERNAME))?;
            Some(Proof::Password { username, password: fill_text(password.unwrap_or(&[]))? })
        }
    }
}

fn signed(logon: &Fields<'_>, in_base64: &[u8]) -> Option<Proof> {
    let mut signature = [0; 64];
    let length = Base64::decode(in_base64, &mut signature).ok()?.len();
    let tags = [tag::SENDER_COMP_ID, tag::TARGET_COMP_ID, tag::MSG_SEQ_NUM, tag::SENDING_TIME];
    let mut bytes = [0; SIGNED_BYTES_MAX];
    let mut count = 1;
    *bytes.first_mut()? = b'A';
    for tag in tags {
        let value = logon.get(tag)?;
        let end = count + 1 + value.len();
        let (soh, rest) = bytes.get_mut(count..end)?.split_first_mut()?;
        *soh = 1;
        rest.copy_from_slice(value);
        count = end;
    }
    (length == signature.len()).then_some(Proof::Signature { signed: (bytes, count), signature })
}
