//! Accounts behind API keys: who may ask (`keys.rs`), how requests reach the venue (`entry.rs`),
//! which reports answer them (`requests.rs`), and what has become of them (`orders.rs`).

pub mod entry;
pub mod keys;
pub mod orders;
pub mod requests;

use engine::command::head;
use engine::log::BatchRef;
use engine::state::indices::SessionIndex;
use engine::{Engine, Event};
use entry::Logged;
use keys::{CompId, Keys};
use orders::{History, Order};
use requests::Requests;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::EventKind;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

/// A report to a session with a key, and its order right after it.
pub type Reported = (SessionIndex, Event, Order);

/// What the sessions with API keys have done.
#[derive(Default)]
pub struct Accounts {
    /// CompID of the session through which this process sends.
    sends_as: CompId,
    with_keys: HashSet<CompId>,
    sessions: HashMap<CompId, SessionIndex>,
    /// By the place of the session; `None`: there is no key for it.
    histories: Vec<Option<History>>,
    /// Number of the session through which this process sends; 0: the venue has none.
    sender: u32,
    requests: Requests,
    /// No client waits, so requests of that session are from an earlier process.
    pub(crate) skips_answers: bool,
}

/// What a batch means for accounts.
#[derive(Default)]
pub struct AccountNews {
    /// Reports to sessions with a key.
    pub reported: Vec<Reported>,
    /// Requests of this process.
    pub logged: Vec<Logged>,
    /// The instruments of the reported orders, by session index.
    pub changed: BTreeMap<u32, BTreeSet<usize>>,
}

impl Accounts {
    /// For these keys.
    pub fn new(keys: &Keys) -> Self {
        let sends_as = sbe_schemas::header::fill_text(keys.venue.session.as_bytes());
        let with_keys = keys.sessions().collect();
        Self { sends_as: sends_as.unwrap_or_default(), with_keys, ..Self::default() }
    }

    /// What a session has done; `None`: the venue does not know it.
    pub fn of(&self, session: &CompId, _: &Engine) -> Option<(SessionIndex, &History)> {
        let index = *self.sessions.get(session)?;
        Some((index, self.histories.get(index.place())?.as_ref()?))
    }

    /// Finds the sessions that the venue has defined since the last call.
    pub fn find_sessions(&mut self, engine: &Engine) {
        for at in self.histories.len()..engine.sessions().len() {
            let (index, session) = (SessionIndex(at as u32), &engine.sessions()[at]);
            self.sessions.entry(session.comp_id).or_insert(index);
            // A drop copy session hears of orders that are not its own.
            let has_key = self.with_keys.contains(&session.comp_id) && !session.is_drop_copy;
            self.histories.push(has_key.then(|| History::restored(engine, index)));
            if session.comp_id == self.sends_as && !text(&self.sends_as).is_empty() {
                self.sender = index.number();
            }
        }
    }

    /// Takes in a batch and the reports that it has caused, in order.
    pub fn take(&mut self, batch: &BatchRef<'_>, reports: &[Event], time: i64) -> AccountNews {
        let mut news = AccountNews::default();
        let mut reports = reports.iter().peekable();
        for (seq, command) in (batch.header.first_seq.get()..).zip(batch.commands()) {
            self.begin_command(seq, command);
            while let Some(report) = reports.next_if(|report| report.head.seq.get() <= seq) {
                self.on_event(report, time, &mut news);
            }
            self.end_command(&mut news);
        }
        news
    }

    /// The events of this command follow.
    pub(crate) fn begin_command(&mut self, seq: u64, command: &[u8]) {
        let is_own =
            self.sender != 0 && head(command).is_some_and(|head| head.session.get() == self.sender);
        if is_own && let Ok((test, ..)) = j::TestRequest::decode(command) {
            let id = String::from_utf8_lossy(text(&test.test_req_id)).into_owned();
            self.requests.logged.push(Logged::Mark(id));
        } else {
            self.requests.begin(seq, command, is_own && !self.skips_answers);
        }
    }

    /// Takes in a report or a control event.
    pub(crate) fn on_event(&mut self, event: &Event, time: i64, news: &mut AccountNews) {
        if event.kind() != Some(EventKind::Report) {
            return self.requests.on_control(event);
        }
        let session = SessionIndex(event.head.session.get() - 1);
        let history = self.histories.get_mut(session.place()).and_then(Option::as_mut);
        let mut order = history.and_then(|history| {
            let id = history.take(event, time)?;
            history.with_id_mut(id)
        });
        self.requests.on_report(event, order.as_deref_mut());
        if let Some(order) = order {
            news.changed.entry(session.0).or_default().insert(order.market);
            news.reported.push((session, *event, order.clone()));
        }
    }

    /// The command has no more events.
    pub(crate) fn end_command(&mut self, news: &mut AccountNews) {
        self.requests.end();
        news.logged.append(&mut self.requests.logged);
        for (client, list) in self.requests.lists.drain(..) {
            if let Some(Some(history)) = self.histories.get_mut(client as usize - 1) {
                history.add_list(list);
            }
        }
    }
}
