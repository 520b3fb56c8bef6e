//! Seals and opens the records of an encrypted connection, without I/O. `encrypted.rs` has the
//! handshake and the format.

use super::encrypted::MESSAGE_BYTES_MAX;
use snow::StatelessTransportState;
use std::io::{self, ErrorKind};
use std::sync::Arc;

pub(super) const RECORD_HEAD_BYTES: usize = 3;
/// Length of the authentication tag that follows each ciphertext.
pub(super) const TAG_BYTES: usize = 16;
/// By this much a record is longer than its content.
pub const RECORD_OVERHEAD_BYTES: usize = RECORD_HEAD_BYTES + TAG_BYTES;

/// One direction of a connection.
pub struct RecordCipher {
    cipher: Arc<StatelessTransportState>,
    /// Records so far; each has its own nonce.
    records: u64,
}

/// A record that was opened.
pub struct Opened {
    /// Its length on the wire.
    pub bytes: usize,
    /// It ends a message.
    pub is_last: bool,
}

impl RecordCipher {
    pub(super) fn new(cipher: Arc<StatelessTransportState>) -> Self {
        Self { cipher, records: 0 }
    }

    /// Writes the next record. `record` is [`RECORD_OVERHEAD_BYTES`] longer than `content`.
    ///
    /// # Errors
    /// The content is too long for one record.
    pub fn seal(&mut self, content: &[u8], is_last: bool, record: &mut [u8]) -> io::Result<()> {
        let (head, sealed) = record.split_at_mut(RECORD_HEAD_BYTES);
        head[..2].copy_from_slice(&(sealed.len() as u16).to_le_bytes());
        head[2] = is_last.into();
        self.cipher
            .write_message_with_additional_data(self.records, &head[2..], content, sealed)
            .map_err(io::Error::other)?;
        self.records += 1;
        Ok(())
    }

    /// Appends the content of the first record of `received` to `message`. `None`: that record is
    /// incomplete.
    ///
    /// # Errors
    /// Somebody has changed what was sent.
    pub fn open(&mut self, received: &[u8], message: &mut Vec<u8>) -> io::Result<Option<Opened>> {
        let Some((&[low, high, last], rest)) = received.split_first_chunk() else {
            return Ok(None);
        };
        let length = usize::from(u16::from_le_bytes([low, high]));
        let Some(sealed) = rest.get(..length) else { return Ok(None) };
        let damaged = |subject: &str| io::Error::new(ErrorKind::InvalidData, subject.to_owned());
        let start = message.len();
        if length < TAG_BYTES || start + length > MESSAGE_BYTES_MAX {
            return Err(damaged("a record has an impossible length"));
        }
        message.resize(start + length, 0);
        let opened = self
            .cipher
            .read_message_with_additional_data(self.records, &[last], sealed, &mut message[start..])
            .map_err(|_| damaged("what the peer sent was changed on the way"))?;
        message.truncate(start + opened);
        self.records += 1;
        Ok(Some(Opened { bytes: RECORD_HEAD_BYTES + length, is_last: last == 1 }))
    }
}
