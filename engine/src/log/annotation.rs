//! Annotations: the regulatory FIX fields of an order, which the venue stores and returns
//! unchanged.
//!
//! Each field is one byte for its tag, from 128 on, followed by its printable text. A report has
//! room for one event of details, so there the annotation takes the bytes that the labels do not
//! use.

use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::journal::{AnnotatedDetails, Annotation, OrderDetails};
use sbe_schemas::types::{FieldFault, FieldFaultCode, Objection};
use std::mem::offset_of;
use zerocopy::IntoBytes;
use zerocopy::little_endian::U16;

/// The tags by their code. Logs contain the codes, so a new tag goes to the end.
pub const TAGS: [u16; 17] = [
    453, 448, 447, 452, 2376, 2593, 2594, 2595, 1724, 1815, 1816, 2404, 8015, 1028, 1031, 204, 582,
];

/// Rejects an order whose annotation does not fit. It names NoPartyIDs (453).
pub const TOO_LONG: Objection =
    Objection { tag: U16::new(TAGS[0]), fault: FieldFaultCode(FieldFault::TooLong.code()) };

/// Rejects a replace of an annotated order that has short codes, but no annotation of its own.
pub(crate) const UNQUALIFIED: Objection =
    Objection { tag: U16::new(2376), fault: FieldFaultCode(FieldFault::Missing.code()) };

/// It bounds the length of a report.
const FIELDS_MAX: usize = 40;
const FIRST_CODE: u8 = 128;
const LABELS_START: usize = offset_of!(OrderDetails, list_id);
const LABELS_END: usize = offset_of!(OrderDetails, amount);

// Beside three empty labels, the longest annotation fits.
const _: () = assert!(
    size_of::<OrderDetails>() - (LABELS_END - LABELS_START) + 3 + size_of::<Annotation>()
        == size_of::<AnnotatedDetails>()
);

/// `None`: the fields are too long or too many, or one is not in [`TAGS`].
pub fn encode<'a>(fields: impl Iterator<Item = (u16, &'a [u8])>) -> Option<Annotation> {
    let mut annotation = Annotation::ZERO;
    let mut rest = annotation.fields.as_mut_slice();
    for (count, (tag, value)) in fields.enumerate() {
        if count == FIELDS_MAX {
            return None;
        }
        let index = TAGS.iter().position(|known| *known == tag)?;
        put(&mut rest, &[FIRST_CODE + index as u8])?;
        put(&mut rest, value)?;
    }
    Some(annotation)
}

/// Whether a field gives an order its annotation. The other [`TAGS`] only accompany such a one.
pub fn is_of_mifid(tag: u16, value: &[u8]) -> bool {
    matches!(
        (tag, value),
        (1724 | 1815 | 1816 | 2376 | 2404 | 2593..=2595, _) | (452, b"122") | (447, b"N")
    )
}

/// The tags and values.
pub fn fields(annotation: &Annotation) -> impl Iterator<Item = (u16, &[u8])> {
    text(&annotation.fields).chunk_by(|_, next| *next < FIRST_CODE).filter_map(|field| {
        let (code, value) = field.split_first()?;
        Some((*TAGS.get(usize::from(code.checked_sub(FIRST_CODE)?))?, value))
    })
}

/// `None`: the labels and the annotation are too long together.
pub fn pack(details: &OrderDetails, annotation: &Annotation) -> Option<AnnotatedDetails> {
    let mut annotated = AnnotatedDetails::ZERO;
    let mut rest = annotated.packed.as_mut_slice();
    put(&mut rest, &details.as_bytes()[..LABELS_START])?;
    put(&mut rest, &details.as_bytes()[LABELS_END..])?;
    for label in [&details.list_id, &details.secondary_cl_ord_id, &details.link_id] {
        put(&mut rest, text(label))?;
        put(&mut rest, &[0])?;
    }
    put(&mut rest, text(&annotation.fields))?;
    Some(annotated)
}

/// The reverse of [`pack`].
pub fn unpack(annotated: &AnnotatedDetails) -> (OrderDetails, Annotation) {
    let mut details = OrderDetails::ZERO;
    let (before_labels, rest) = annotated.packed.split_at(LABELS_START);
    let (after_labels, rest) = rest.split_at(size_of::<OrderDetails>() - LABELS_END);
    details.as_mut_bytes()[..LABELS_START].copy_from_slice(before_labels);
    details.as_mut_bytes()[LABELS_END..].copy_from_slice(after_labels);
    let mut texts = rest.split(|byte| *byte == 0);
    for label in [&mut details.list_id, &mut details.secondary_cl_ord_id, &mut details.link_id] {
        *label = texts.next().and_then(fill_text).unwrap_or([0; _]);
    }
    let mut annotation = Annotation::ZERO;
    put(&mut annotation.fields.as_mut_slice(), texts.next().unwrap_or_default());
    (details, annotation)
}

fn put(rest: &mut &mut [u8], bytes: &[u8]) -> Option<()> {
    rest.split_off_mut(..bytes.len())?.copy_from_slice(bytes);
    Some(())
}
