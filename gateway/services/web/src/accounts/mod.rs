//! Accounts behind API keys: who is authorised (`keys.rs`), how requests reach the venue
//! (`entry/`), which reports respond to them (`requests.rs`), and what has become of them
//! (`reports.rs`, `orders.rs`). `keyring.rs` and `reload.rs` keep the keys current; `funds.rs`
//! follows the ledger; `customers.rs` has the accounts that have keys instead of a session;
//! `outcomes.rs` recognises a repeated request, with `notices.rs`; `diagnosis.rs` explains a
//! rejected logon; `rate_shares.rs` decides who gives way at the venue's rate limit.

pub(crate) mod customers;
pub(crate) mod diagnosis;
pub mod entry;
pub mod funds;
pub(crate) mod keyring;
pub mod keys;
pub(crate) mod notices;
pub mod orders;
pub(crate) mod outcomes;
pub(crate) mod rate_shares;
pub(crate) mod reload;
mod reports;
pub mod requests;
pub(crate) mod samples;

use crate::gap::Gap;
use customers::Customers;
use engine::log::BatchRef;
use engine::log::command::head;
use engine::state::indices::SessionIndex;
use engine::state::orders::table::OrderId;
use engine::{Engine, Event};
use entry::Logged;
use foldhash::{HashMap, HashSet};
use funds::{BalanceChange, Funds};
use keyring::Keyring;
use keys::{CompId, Keys};
use notices::Notice;
use orders::{History, List, Name, Order, Retention};
use outcomes::{Outcomes, Tag};
use requests::Requests;
use sbe_schemas::header::{Message, header, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::ListType;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

/// A report to a session with a key, and its order right after it.
pub type Reported = (SessionIndex, Event, Order);

/// An order from a snapshot, with its client and whether it is in a list.
pub(crate) type Unseeded = (SessionIndex, OrderId, bool);

/// An order that was open in a snapshot, as the records have it.
pub(crate) struct Restored {
    pub(crate) client: SessionIndex,
    pub(crate) order: Order,
    /// If it is in a list: all orders of that, oldest first.
    pub(crate) list: Vec<Order>,
    /// Type and name of the list, unless an earlier version has recorded it.
    pub(crate) terms: Option<(ListType, Name)>,
}

/// What the sessions with API keys have done.
#[derive(Default)]
pub struct Accounts {
    /// CompID of the session through which this process sends.
    sends_as: CompId,
    keyring: Option<Arc<Keyring>>,
    /// Sessions that have had a key. A history goes on while its key is being replaced.
    with_keys: HashSet<CompId>,
    funds: Funds,
    sessions: HashMap<CompId, SessionIndex>,
    /// By the place of the session; `None`: there is no key for it.
    histories: Vec<Option<History>>,
    /// By the place of the session: its reports while it had no history.
    missed: Vec<Option<Gap>>,
    customers: Customers,
    /// The accounts of customers that have had a key.
    keyed_customers: HashSet<u32>,
    /// By account: it has had a report.
    is_active: Vec<bool>,
    /// By the first order of a list that is being entered: the other keys of its account.
    list_viewers: HashMap<u64, Vec<SessionIndex>>,
    /// Restored orders that the records must complete.
    unseeded: Vec<Unseeded>,
    /// Log sequence at which the last of them was restored.
    unseeded_seq: u64,
    /// By sending session: the MsgSeqNum of its next message, and that message's tag.
    tags: HashMap<u32, (u64, Tag)>,
    /// Lists of which the current command has ended an order, and when.
    ending_lists: Vec<(SessionIndex, OrderId, i64)>,
    /// Log sequence of the last bust, which may have changed what is only in the records.
    bust_seq: u64,
    /// Number of the session through which this process sends; 0: the venue has none.
    sender: u32,
    requests: Requests,
    /// The clients whose user data stream has had a subscriber. Others have no news.
    watched: Mutex<HashSet<SessionIndex>>,
    /// No client waits, so requests of that session are from an earlier process.
    pub(crate) skips_responses: bool,
}

/// What a batch means for accounts.
#[derive(Default)]
pub struct AccountNews {
    /// Reports to the clients that are watched.
    pub reported: Vec<Reported>,
    /// Requests of this process.
    pub logged: Vec<Logged>,
    /// The venue has rejected one of them for the rate of the session.
    pub(crate) has_met_rate_limit: bool,
    /// The instruments of the reported orders, by session index.
    pub changed: BTreeMap<u32, BTreeSet<usize>>,
    /// Effects of ledger entries, in order.
    pub balances: Vec<BalanceChange>,
    /// Order lists that have begun or ended.
    pub(crate) lists: Vec<(SessionIndex, List)>,
}

impl Accounts {
    /// For these keys.
    pub fn new(keys: &Keys) -> Self {
        let sends_as = sbe_schemas::header::fill_text(keys.venue.session.as_bytes());
        let with_keys = keys.sessions().collect();
        Self { sends_as: sends_as.unwrap_or_default(), with_keys, ..Self::default() }
    }

    /// For keys that can change.
    pub(crate) fn with_keyring(keyring: &Arc<Keyring>, retention: Retention) -> Self {
        let mut accounts = Self::new(&keyring.file());
        accounts.keyring = Some(Arc::clone(keyring));
        accounts.customers.retention = retention;
        accounts
    }

    /// What a session has done; `None`: the venue does not know it.
    pub fn of(&self, session: &CompId, _: &Engine) -> Option<(SessionIndex, &History)> {
        if let Some(account) = customers::named(session) {
            let client = customers::client(account);
            return Some((client, self.history(client)));
        }
        let index = *self.sessions.get(session)?;
        Some((index, self.histories.get(index.place())?.as_ref()?))
    }

    /// From now on, the news have this client's reports.
    pub(crate) fn watch(&self, client: SessionIndex) {
        self.watched.lock().unwrap_or_else(PoisonError::into_inner).insert(client);
    }

    fn is_watched(&mut self, client: SessionIndex) -> bool {
        self.watched.get_mut().unwrap_or_else(PoisonError::into_inner).contains(&client)
    }

    /// Empty if the client has no key.
    pub(crate) fn history(&self, client: SessionIndex) -> &History {
        static NONE: LazyLock<History> = LazyLock::new(History::default);
        let history = match customers::account_of(client) {
            Some(account) => self.customers.history(account),
            None => self.histories.get(client.place()).and_then(Option::as_ref),
        };
        history.unwrap_or(&NONE)
    }

    fn history_mut(&mut self, client: SessionIndex) -> Option<&mut History> {
        match customers::account_of(client) {
            Some(account) => self.customers.history_mut(account),
            None => self.histories.get_mut(client.place())?.as_mut(),
        }
    }

    /// What a client's history has `evicted`, and what happened while none was kept.
    pub(crate) fn gap(&self, client: SessionIndex, evicted: Option<Gap>) -> Option<Gap> {
        let gap = match customers::account_of(client) {
            Some(account) => self.customers.missed(account),
            None => self.missed.get(client.place()).copied().flatten(),
        };
        Gap::union([gap, evicted]).map(|gap| Gap { seq: gap.seq.max(self.bust_seq), ..gap })
    }

    pub(crate) fn outcomes(&self) -> &Outcomes {
        &self.requests.outcomes
    }

    pub(crate) const fn has_unseeded(&self) -> bool {
        !self.unseeded.is_empty()
    }

    /// The restored orders that the records must complete, and the sequence that those need.
    pub(crate) fn unseeded(&self) -> Option<(u64, Vec<Unseeded>)> {
        (!self.unseeded.is_empty()).then(|| (self.unseeded_seq, self.unseeded.clone()))
    }

    /// Completes the first `count` of them.
    pub(crate) fn seed(&mut self, count: usize, found: Vec<Restored>) {
        self.unseeded = self.unseeded.split_off(count);
        for Restored { client, order, list, terms } in found {
            if let Some(history) = self.history_mut(client) {
                history.seed(&order, list, terms);
            }
        }
    }

    fn note_restored(&mut self, engine: &Engine, session: SessionIndex) {
        for (order, _) in engine.orders_of(session) {
            let client = match engine.sessions()[session.place()].serves_customers {
                true => customers::client(engine.account_of_order(order)),
                false => session,
            };
            if let Some(order) = self.history(client).with_id(order.id) {
                self.unseeded.push((client, order.id, order.list.is_some()));
                self.unseeded_seq = engine.seq();
            }
        }
    }

    /// Takes the first state. `start`: what came before it.
    pub(crate) fn begin(&mut self, engine: &Engine, start: Option<Gap>) {
        self.missed = vec![start; engine.sessions().len()];
        self.customers.start = start.map(|gap| (gap, engine.risk().accounts().count()));
        self.find_sessions(engine);
    }

    /// Finds the sessions that the venue has defined since the last call.
    pub(crate) fn find_sessions(&mut self, engine: &Engine) {
        for at in self.histories.len()..engine.sessions().len() {
            let index = SessionIndex(at as u32);
            let session = &engine.sessions()[at];
            self.sessions.entry(session.comp_id).or_insert(index);
            self.histories.push(None);
            self.missed.resize(engine.sessions().len(), None);
            self.update_session(engine, index);
            if session.serves_customers {
                self.customers.restore(engine, index);
                self.note_restored(engine, index);
            }
            if session.comp_id == self.sends_as && !text(&self.sends_as).is_empty() {
                self.sender = index.number();
            }
        }
    }

    /// Applies the catalog's key changes, and keeps histories for their sessions and for `more`.
    /// Only between commands.
    pub(crate) fn follow_keys(
        &mut self,
        engine: Option<&Engine>,
        more: impl IntoIterator<Item = CompId>,
    ) {
        let keyring = self.keyring.as_ref().zip(engine);
        let changed = keyring.map(|(keys, engine)| keys.follow(engine));
        for session in changed.into_iter().flatten().chain(more) {
            if let Some((engine, account)) = engine.zip(customers::named(&session)) {
                if self.keyed_customers.insert(account) {
                    let missed = self.join_account(engine, customers::client(account), account);
                    self.customers.add_missed(account, missed);
                }
            } else if self.with_keys.insert(session)
                && let Some((engine, index)) = engine.zip(self.sessions.get(&session))
            {
                self.update_session(engine, *index);
            }
        }
    }

    /// Follows a change of a session's definition or keys.
    fn update_session(&mut self, engine: &Engine, index: SessionIndex) {
        let session = &engine.sessions()[index.place()];
        // A drop copy session is notified of orders that are not its own.
        let has_key = self.with_keys.contains(&session.comp_id)
            && !session.is_drop_copy
            && !session.serves_customers;
        let history = &mut self.histories[index.place()];
        if has_key != history.is_some() {
            let retention = self.customers.retention;
            *history = has_key.then(|| History::restored(engine, index).with_retention(retention));
            self.note_restored(engine, index);
        }
        let account = engine.risk().find_account(session.firm, &session.account);
        let account = account.filter(|_| has_key);
        if self.funds.assign(index, account) != account {
            self.history_mut(index).into_iter().for_each(History::forget_others);
            let missed = account.and_then(|account| self.join_account(engine, index, account));
            self.missed[index.place()] = Gap::union([self.missed[index.place()], missed]);
        }
    }

    /// The engine applies this command next.
    pub(crate) fn before_command(&mut self, engine: &Engine, seq: u64, command: &[u8]) {
        self.funds.before_command(engine, command);
        let tag = self.tag_of(engine, command);
        match self.is_own(command).then(|| Notice::of(engine, self.sender, command)).flatten() {
            Some((Notice::Request, _)) => {}
            Some((notice, tag)) => self.requests.logged.push(Logged::Notice(notice, tag)),
            None => self.begin_command(seq, command, tag),
        }
    }

    /// The tag that preceded this command. Notes the command if it is a tag or a notice itself.
    fn tag_of(&mut self, engine: &Engine, command: &[u8]) -> Option<Tag> {
        let head = head(command)?;
        let sender = head.session.get();
        let number = head.msg_seq_num.get();
        let earlier = self.tags.remove(&sender);
        match Notice::of(engine, sender, command).filter(|(_, tag)| !tag.is_expired()) {
            Some((Notice::Request, tag)) => drop(self.tags.insert(sender, (number + 1, tag))),
            Some((notice, tag)) => self.requests.outcomes.on_notice(tag, notice),
            None => {}
        }
        // Only a session that acts for others can have verified a signature.
        let is_for_other = head.on_behalf_of() != 0 || j::FundsMove::decode(command).is_ok();
        earlier.filter(|(next, _)| *next == number && is_for_other).map(|(_, tag)| tag)
    }

    /// The engine has applied this command. An admin step may have been skipped, so its effects are
    /// read from the state.
    pub(crate) fn after_command(
        &mut self,
        engine: &Engine,
        command: &[u8],
        news: &mut AccountNews,
    ) {
        self.end_command(news);
        self.funds.after_command(engine, &mut news.balances);
        if let Ok(define) = j::SessionDefine::read(command)
            && let Some(index) = engine.find_session(&define.comp_id)
        {
            self.update_session(engine, index);
        }
        let Some(keyring) = &self.keyring else { return };
        match header(command).map(|header| header.template_id.get()) {
            Ok(j::AdminCommit::TEMPLATE_ID) => self.follow_keys(Some(engine), []),
            Ok(j::StatusSet::TEMPLATE_ID | j::SessionDefine::TEMPLATE_ID) => {
                keyring.signal_change()
            }
            _ => {}
        }
    }

    /// Takes in a batch and the reports to sessions that it has caused, in order.
    pub fn take(&mut self, batch: &BatchRef<'_>, reports: &[Event], time: i64) -> AccountNews {
        let mut news = AccountNews::default();
        let mut reports = reports.iter().peekable();
        for (seq, command) in (batch.header.first_seq.get()..).zip(batch.commands()) {
            self.begin_command(seq, command, None);
            while let Some(report) = reports.next_if(|report| report.head.seq.get() <= seq) {
                self.on_event(report, None, time, &mut news);
            }
            self.end_command(&mut news);
        }
        news
    }

    /// Whether a command is of the session through which this process sends.
    fn is_own(&self, command: &[u8]) -> bool {
        self.sender != 0 && head(command).is_some_and(|head| head.session.get() == self.sender)
    }

    /// The events of this command follow.
    fn begin_command(&mut self, seq: u64, command: &[u8], tag: Option<Tag>) {
        let is_own = self.is_own(command);
        if is_own && let Ok((test, ..)) = j::TestRequest::decode(command) {
            let id = String::from_utf8_lossy(text(&test.test_req_id)).into_owned();
            self.requests.logged.push(Logged::Mark(id));
        } else {
            self.requests.begin_tagged(seq, command, is_own && !self.skips_responses, tag);
        }
    }

    /// The command has no more events.
    fn end_command(&mut self, news: &mut AccountNews) {
        self.requests.end();
        news.logged.append(&mut self.requests.logged);
        news.has_met_rate_limit |= std::mem::take(&mut self.requests.has_met_rate_limit);
        for (client, list) in std::mem::take(&mut self.requests.lists) {
            let viewers = self.list_viewers.remove(&list.orders[0].0).into_iter().flatten();
            for client in viewers.chain([SessionIndex(client - 1)]) {
                let Some(history) = self.history_mut(client) else { continue };
                history.add_list(list.clone());
                // A postponed list may have ended during earlier commands.
                self.ending_lists.push((client, list.orders[0], list.entered));
                news.lists.push((client, list.clone()));
            }
        }
        for (client, first, time) in std::mem::take(&mut self.ending_lists) {
            let ended = self.history_mut(client).and_then(|history| history.end_list(first, time));
            news.lists.extend(ended.map(|list| (client, list)));
        }
    }
}
