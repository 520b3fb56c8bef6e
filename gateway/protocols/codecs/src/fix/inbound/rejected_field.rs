//! Tells a proxy in advance for which field the venue would reject an order, cancel or replace.

use super::{Request, Violation, msg_type_of};
use crate::command_slot::Slot;
use crate::directory::Directory;
use crate::fix::dictionary;
use crate::fix::fields::{Fields, Scanner};
use crate::fix::frame::{self, Frame};
use crate::fix::validate::check;
use crate::fix::versions::version_of;
use engine::log::command::extensions;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;

/// The tag of the first such field, and those that cannot stay without it: its repeating group, or
/// its length. The field may be a missing one. `None`: there is none, whatever the venue's state.
pub fn rejected_tags(message: &[u8]) -> Option<Vec<u16>> {
    let version = version_of(message)?;
    let Frame::Message { body, .. } = frame::next_of(version, message, message.len()) else {
        return None;
    };
    let mut scanner = Scanner::new();
    let fields = scanner.scan_in(version, body);
    let tag = first_rejected(fields, msg_type_of(body))?;

    let mut tags = vec![tag];
    tags.extend(dictionary::field(tag).map(|field| field.pair).filter(|pair| *pair != 0));
    let placed = Vec::from_iter(fields.iter());
    let mut outermost = placed.chunk_by(|_, next| next.depth > 0);
    let group = outermost.find(|group| group.iter().any(|field| field.tag == tag));
    tags.extend(group.unwrap_or_default().iter().map(|field| field.tag));
    Some(tags)
}

fn first_rejected(fields: Fields<'_>, kind: &[u8]) -> Option<u16> {
    let directory = Directory::default();
    let request = Request { fields, kind, head: &j::Heartbeat::ZERO.head, directory: &directory };
    let mut slot = Slot::EMPTY;
    match check(&fields).map_err(Violation::from).and_then(|()| request.translate(&mut slot)) {
        Err(violation) => violation.tag?.try_into().ok(),
        Ok(()) => {
            let details = extensions::<j::OrderDetails>(slot.bytes());
            details.map(|details| details.objection.tag.get()).find(|tag| *tag != 0)
        }
    }
}
