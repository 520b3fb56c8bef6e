//! Frames and reports as bytes.
//!
//! A frame is a length (itself included), 0xEB50 and one SBE message, all little-endian. A report
//! is a message whose block begins with a [`ReportHead`]. The structs of `sbe_schemas` contain only
//! the part after that head.

use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::ReportHead;
use zerocopy::FromBytes;

/// SBE 1.0, little-endian. Source: FIX SOFH, "Encoding type".
pub const ENCODING: u16 = 0xEB50;
/// Bytes of a report that are kept after its head; all known reports are shorter. If a later
/// version is longer, the rest is cut off.
const BODY_BYTES_MAX: usize = 256;
/// Longest frame that a client accepts.
const FRAME_BYTES_MAX: usize = 65_535;

/// Size of the length field of a frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Width {
    /// u16.
    #[default]
    Narrow,
    /// u32.
    Wide,
}

impl Width {
    const fn bytes(self) -> usize {
        match self {
            Self::Narrow => 4,
            Self::Wide => 6,
        }
    }
}

/// Appends a frame with `message` to `out`.
pub(crate) fn append<M: Message>(message: &M, width: Width, out: &mut Vec<u8>) {
    let bytes = size_of::<MessageHeader>() + usize::from(M::BLOCK_LENGTH);
    append_with(bytes, width, out, |out| message.encode(out));
}

/// Appends a frame with a message of this length, which `write` writes.
pub(crate) fn append_with(
    bytes: usize,
    width: Width,
    out: &mut Vec<u8>,
    write: impl FnOnce(&mut [u8]) -> Option<usize>,
) {
    let length = width.bytes() + bytes;
    match width {
        Width::Narrow => out.extend((length as u16).to_le_bytes()),
        Width::Wide => out.extend((length as u32).to_le_bytes()),
    }
    out.extend(ENCODING.to_le_bytes());
    let at = out.len();
    out.resize(at + bytes, 0);
    let written = write(&mut out[at..]);
    assert_eq!(written, Some(bytes), "room for the whole message was made");
}

/// The message in the first frame, and the length of the frame. `Ok(None)`: it is not complete yet.
///
/// # Errors
/// The bytes are no frame. The connection cannot be used any more.
pub(crate) fn first(bytes: &[u8], width: Width) -> Result<Option<(&[u8], usize)>, String> {
    let (length, encoding) = match (width, bytes) {
        (Width::Narrow, [a, b, c, d, ..]) => {
            (usize::from(u16::from_le_bytes([*a, *b])), u16::from_le_bytes([*c, *d]))
        }
        (Width::Wide, [a, b, c, d, e, f, ..]) => {
            (u32::from_le_bytes([*a, *b, *c, *d]) as usize, u16::from_le_bytes([*e, *f]))
        }
        _ => return Ok(None),
    };
    let least = width.bytes() + size_of::<MessageHeader>();
    if encoding != ENCODING || length < least || length > FRAME_BYTES_MAX {
        return Err(format!("no frame: length {length}, encoding {encoding:#x}"));
    }
    Ok(bytes.get(width.bytes()..length).map(|message| (message, length)))
}

/// A report as received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Report {
    /// Its number, the request that caused it, and its time.
    pub head: ReportHead,
    template: u16,
    body: [u8; BODY_BYTES_MAX],
}

impl Report {
    /// Reads `message` (SBE header first) as a report. `None`: it is not one.
    pub(crate) fn read(message: &[u8]) -> Option<Self> {
        let (header, block) = MessageHeader::ref_from_prefix(message).ok()?;
        let template = header.template_id.get();
        let is_report = header.schema_id.get() == oe::SCHEMA_ID
            && template >= oe::ExecutionReportNew::TEMPLATE_ID;
        let block = block.get(..usize::from(header.block_length.get()))?;
        let (head, body) = ReportHead::read_from_prefix(block).ok()?;
        let bytes = body.len().min(BODY_BYTES_MAX);
        let mut kept = [0; BODY_BYTES_MAX];
        kept.get_mut(..bytes)?.copy_from_slice(body.get(..bytes)?);
        is_report.then_some(Self { head, template, body: kept })
    }

    /// Template id of its message in the schema.
    pub fn template_id(&self) -> u16 {
        self.template
    }

    /// Its name in the schema; "?" if only a later version has it.
    pub fn name(&self) -> &'static str {
        oe::name(self.template).unwrap_or("?")
    }

    /// The bytes of its block after the head, padded with zeros.
    pub fn fields(&self) -> &[u8] {
        &self.body
    }

    /// Its fields as message `M`. Fields that an older venue does not send are zero. `None`: it is
    /// another message.
    pub fn get<M: Message>(&self) -> Option<&M> {
        let is_it = self.template == M::TEMPLATE_ID && M::SCHEMA_ID == oe::SCHEMA_ID;
        M::ref_from_prefix(&self.body).ok().map(|(message, _)| message).filter(|_| is_it)
    }

    /// The same, for changing them.
    #[doc(hidden)]
    pub fn get_mut<M: Message>(&mut self) -> Option<&mut M> {
        self.get::<M>()?;
        M::mut_from_prefix(&mut self.body).ok().map(|(message, _)| message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::types::Boolean;

    /// The first version of InstrumentInfo had no assets.
    #[test]
    fn a_report_of_an_earlier_version_says_nothing_of_what_came_later() {
        let info = oe::InstrumentInfo {
            instrument: 3.into(),
            is_last: Boolean::True.into(),
            base: *b"BTC\0\0\0\0\0",
            ..oe::InstrumentInfo::ZERO
        };
        let mut stored = vec![0; 8 + size_of_val(&info)];
        info.encode(&mut stored).expect("room for all of it");
        let head = size_of::<ReportHead>();
        let mut whole = stored[..8].to_vec();
        whole.resize(8 + head, 0);
        whole.extend(&stored[8..]);
        let block_length = (whole.len() - 8) as u16;
        whole[..2].copy_from_slice(&block_length.to_le_bytes());
        assert_eq!(Report::read(&whole).expect("a report").get(), Some(&info));
        whole.truncate(whole.len() - 99);
        whole[..2].copy_from_slice(&(block_length - 99).to_le_bytes());
        whole[6] = 0;
        let read = Report::read(&whole).expect("a report");
        assert_eq!(read.get(), Some(&oe::InstrumentInfo { base: [0; 8], ..info }));
    }
}
