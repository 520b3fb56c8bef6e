//! `replay --check-message-stores`: compares the sessions' message stores with the reports that the log
//! leads to.
//!
//! The shadow engine writes message stores slightly later than the log, and a start writes them
//! again from the snapshot on. So messages that are not written yet are not an error. Errors are a
//! different message, a gap before existing messages, and a gap before a snapshot, which needs
//! them. Two generations of a session's sequence numbers are kept
//! (`storage/src/derived/message_store/mod.rs`).

use engine::{Engine, Event};
use sbe_schemas::journal::SequenceSkipped;
use sbe_schemas::types::EventKind;
use serde_json::json;
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::time::Duration;
use storage::derived::message_store::{
    Found, GENERATIONS_KEPT, MessageStoreId, MessageStores, Messages,
};
use sys::{Disk, RealDisk};
use zerocopy::{FromZeros, IntoBytes};

/// Files kept open. When there are more, all are closed and opened again as needed.
const OPEN_MAX: usize = 256;

/// A read can see a part of what a running venue is writing. So a message that seems damaged is read
/// again after this pause, at most so often in the whole check.
const REREAD_PAUSE: Duration = Duration::from_millis(10);
const REREADS_MAX: u32 = 300;

/// One message store, as far as it has been compared.
#[derive(Default)]
struct MessageStore {
    /// Earlier messages have expired.
    first_kept: u64,
    file: Option<Messages<<RealDisk as Disk>::File>>,
    /// The first missing message. Messages after it are not compared.
    missing_from: Option<u64>,
    missing: u64,
    last: u64,
}

/// The check; see the top of this file.
pub(super) struct MessageStoreCheck {
    stored: MessageStores,
    message_stores: BTreeMap<(u32, u32), MessageStore>,
    open: usize,
    rereads: u32,
    pub(super) messages: u64,
    pub(super) missing: u64,
    left_over: u64,
    /// Matching messages that an earlier program stored with more or fewer trailing fields.
    other_length: u64,
    /// Messages of generations that are no longer kept.
    forgotten: u64,
    /// Missing messages that a snapshot needs.
    behind: Vec<Message>,
    /// The first differing message of each message store.
    pub(super) different: Vec<Message>,
    error: Option<io::Error>,
    slot: Event,
}

/// Session, generation and number of a message.
pub(super) type Message = (u32, u32, u64);

/// The messages that a start from the state of `engine` needs, but that are missing. It needs the
/// last message of every session.
pub(in crate::cli) fn missing_behind(data: &Path, engine: &Engine) -> Vec<Message> {
    let lacking = MessageStores::new(data).lacking(engine).into_iter();
    lacking.map(|(id, number)| (id.session, id.generation, number)).collect()
}

impl MessageStoreCheck {
    /// Compares with the files under `data/sessions`. For `behind` see [`missing_behind`].
    pub(super) fn new(data: &Path, behind: Vec<Message>) -> Self {
        Self {
            stored: MessageStores::new(data),
            message_stores: BTreeMap::new(),
            open: 0,
            rereads: 0,
            messages: 0,
            missing: 0,
            left_over: 0,
            other_length: 0,
            forgotten: 0,
            behind,
            different: Vec::new(),
            error: None,
            slot: Event::new_zeroed(),
        }
    }

    /// Compares an event of the replay. `has_two_lengths`: see [`engine::Rules::has_two_lengths`].
    pub(super) fn on_event(&mut self, event: &Event, has_two_lengths: bool) {
        let is_stored = !event.head.flags.has(engine::log::event::UNSTORED);
        if event.kind() == Some(EventKind::Report) && is_stored && self.error.is_none() {
            self.error = self.compare(event, has_two_lengths).err();
        }
    }

    /// Whether all compared messages match the log.
    pub(super) fn agrees(&self) -> bool {
        self.different.is_empty() && self.behind.is_empty()
    }

    /// The messages of a message store from `number` on; `None`: the file does not exist.
    fn open(
        &mut self,
        session: u32,
        generation: u32,
        number: u64,
    ) -> io::Result<Option<Messages<<RealDisk as Disk>::File>>> {
        let messages = self.stored.messages(MessageStoreId { session, generation }, number)?;
        self.open += usize::from(messages.is_some());
        Ok(messages)
    }

    fn compare(&mut self, event: &Event, has_two_lengths: bool) -> io::Result<()> {
        let id = (event.head.session.get(), event.head.generation.get());
        let number = event.head.number.get();
        if self.open >= OPEN_MAX
            && self.message_stores.get(&id).is_none_or(|store| store.file.is_none())
        {
            self.message_stores.values_mut().for_each(|store| store.file = None);
            self.open = 0;
        }
        let begins_segment = event.get::<SequenceSkipped>().is_some();
        // A running venue may have created that segment since the session was listed.
        if begins_segment {
            self.stored.list_session(id.0)?;
        }
        self.stored.list_session_once(id.0)?;
        let store_id = MessageStoreId { session: id.0, generation: id.1 };
        let begins_segment =
            begins_segment || self.stored.locate(store_id, number)?.0.skipped_to == number;
        let wants_file = |store: &MessageStore| {
            (store.file.is_none() || begins_segment) && store.missing_from.is_none()
        };
        let file = match self.message_stores.get(&id).is_none_or(wants_file) {
            true => self.open(id.0, id.1, number)?,
            false => None,
        };
        let store = self.message_stores.entry(id).or_default();
        if let Some(file) = file {
            store.first_kept = file.first_kept()?;
            store.file = Some(file);
        }
        self.messages += 1;
        store.last = number;
        if number < store.first_kept {
            self.forgotten += 1;
            return Ok(());
        }
        if store.missing_from.is_some() {
            store.missing += 1;
            return Ok(());
        }
        let mut message = Event::new_zeroed();
        let found = loop {
            let Some(file) = &mut store.file else { break Found::Nothing };
            let found = file.read_at(number, &mut message)?;
            if found != Found::Damaged || self.rereads == REREADS_MAX {
                break found;
            }
            self.rereads += 1;
            std::thread::sleep(REREAD_PAUSE);
            let (session, generation) = id;
            store.file = self.stored.messages(MessageStoreId { session, generation }, number)?;
        };
        if found != Found::Message
            && let Some(file) = &store.file
        {
            // A running venue may have expired the message since the file was opened.
            store.first_kept = file.first_kept()?;
        }
        match found {
            _ if number < store.first_kept => self.forgotten += 1,
            Found::Nothing => {
                store.missing_from = Some(number);
                store.missing += 1;
            }
            Found::Message if message.as_bytes() == event.as_bytes() => {}
            Found::Message if has_two_lengths && message.equals_in_common_fields(event) => {
                self.other_length += 1;
            }
            Found::Message | Found::Damaged => {
                if !self
                    .different
                    .iter()
                    .any(|(session, generation, _)| (*session, *generation) == id)
                {
                    self.different.push((id.0, id.1, number));
                }
            }
        }
        Ok(())
    }

    /// Checks for messages after the last one. Called once, at the end.
    ///
    /// # Errors
    /// A file could not be read.
    pub(super) fn finish(&mut self) -> io::Result<()> {
        if let Some(error) = self.error.take() {
            return Err(error);
        }
        let mut newest = BTreeMap::new();
        for (session, generation) in self.message_stores.keys() {
            newest.insert(*session, *generation); // In ascending order: the last one remains.
        }
        for ((session, generation), store) in &mut self.message_stores {
            let is_old = generation + GENERATIONS_KEPT <= newest[session];
            if is_old && store.file.is_none() {
                self.forgotten += store.missing;
            } else {
                self.missing += store.missing;
            }
            let Some(file) = &mut store.file else { continue };
            if let Some(missing) = store.missing_from {
                // A running venue may have written the message since it was found missing.
                if file.has_more_behind()?
                    && file.read(&mut self.slot)? != Found::Message
                    && file.first_kept()? <= missing
                {
                    self.different.push((*session, *generation, missing));
                }
                continue;
            }
            while file.read(&mut self.slot)? == Found::Message {
                self.left_over += 1;
            }
        }
        Ok(())
    }

    /// Result as text, for a log that begins at `first_seq`.
    pub(super) fn text(&self, first_seq: u64) -> String {
        let agree = self.messages - self.missing - self.forgotten;
        let mut text = format!("{} of {} messages match", agree, self.messages);
        if self.missing > 0 {
            text +=
                "; the others are not written yet: the running venue or the next start writes them";
        }
        if self.other_length > 0 {
            text += &format!(
                "; an earlier program stored {} in another schema version",
                self.other_length
            );
        }
        if self.forgotten > 0 {
            text += &format!("; {} are no longer kept", self.forgotten);
        }
        if self.left_over > 0 {
            text += &format!(
                "; {} messages after the last one are newer than this log, or left over from a \
                 truncated one",
                self.left_over
            );
        }
        let help = match first_seq {
            1 => {
                "Stop the venue, delete DATA/sessions and DATA/snapshots, and start it: it \
                 rebuilds both"
            }
            _ => {
                "Restore DATA/sessions from a backup, or start without them: docs/troubleshooting.md"
            }
        };
        for (session, generation, number) in &self.behind {
            text += &format!(
                "\n  MISSING    session {session}, generation {generation}: message {number}, \
                 which the snapshot needs. {help}"
            );
        }
        for (session, generation, number) in &self.different {
            text += &format!(
                "\n  DIFFERENT  session {session}, generation {generation}: from message {number} \
                 on. {help}"
            );
        }
        text
    }

    pub(super) fn json(&self) -> serde_json::Value {
        let list = |messages: &[Message]| -> serde_json::Value {
            let each = messages.iter().map(|(session, generation, number)| {
                json!({ "session": session, "generation": generation, "number": number })
            });
            each.collect()
        };
        json!({
            "messages": self.messages, "missing": self.missing, "forgotten": self.forgotten,
            "leftOver": self.left_over, "behind": list(&self.behind), "different": list(&self.different),
            "otherLength": self.other_length,
        })
    }
}
