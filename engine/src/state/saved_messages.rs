//! Messages inside a snapshot.

use crate::snapshot::{Reader, SnapshotError, Writer};
use zerocopy::{FromBytes, IntoBytes};

/// Without trailing zeros, so that the bytes stay the same when the message gains fields.
pub(crate) fn save_message(w: &mut Writer<'_>, message: &[u8]) {
    let length = message.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    w.count(length);
    w.bytes(&message[..length]);
}

pub(crate) fn load_message<M: FromBytes + IntoBytes>(
    r: &mut Reader<'_>,
) -> Result<M, SnapshotError> {
    let mut message = M::new_zeroed();
    let length = r.u32()? as usize;
    r.known(message.as_mut_bytes().get_mut(..length))?.copy_from_slice(r.bytes(length)?);
    Ok(message)
}
