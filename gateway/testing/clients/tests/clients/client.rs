//! A QuickFIX initiator: the C++ engine with its file store and a data dictionary (the venue's own
//! or FIX 4.4), and a record of all messages on the wire and in the application.
//!
//! This file repairs nothing: sequence numbers, resends, reconnects and validation are QuickFIX's
//! own.

use crate::dictionaries::{ROOT, stock_of_quickfix};
use quickfix::{
    Application, ApplicationCallback, ConnectionHandler, FieldMap, FileMessageStoreFactory,
    FixSocketServerKind, Group, Initiator, LogCallback, LogFactory, Message, MsgFromAppError,
    MsgToAppError, SessionId, SessionSettings, send_to_target,
};
use std::path::{Path, PathBuf};
use std::sync::{Condvar, Mutex, MutexGuard};
use std::time::{Duration, Instant};

const WAIT_TIMEOUT: Duration = Duration::from_secs(60);
const VENUE: &str = "PORTCULLIS";
const MSG_TYPE: i32 = 35;
const SENDING_TIME: i32 = 52;
const TRANSACT_TIME: i32 = 60;
const USERNAME: i32 = 553;
const PASSWORD: i32 = 554;
const VENUE_TAGS: i32 = 5026;
/// Settings that QuickFIX users start with.
const SETTINGS: &str = include_str!("../../../../../docs/examples/quickfix-cpp.cfg");
/// Replaced by the time in TransactTime (60).
const NOW: &str = "NOW";

/// A message with `|` for SOH.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fix(pub String);

impl Fix {
    /// First value of `tag`.
    pub fn get(&self, tag: &str) -> Option<&str> {
        self.0.split('|').find_map(|field| field.strip_prefix(tag)?.strip_prefix('='))
    }

    /// First value of `tag`, or an empty text.
    pub fn text(&self, tag: &str) -> &str {
        self.get(tag).unwrap_or("")
    }

    /// MsgSeqNum (34).
    pub fn number(&self) -> u64 {
        self.text("34").parse().unwrap_or(0)
    }

    /// Does it have all of `fields`, such as `35=8|150=F`?
    pub fn has(&self, fields: &str) -> bool {
        fields.split('|').all(|field| self.0.contains(&format!("|{field}|")))
    }
}

/// Everything that has happened, in order.
#[derive(Default)]
pub struct History {
    /// Application messages that QuickFIX has accepted.
    pub delivered: Vec<Fix>,
    /// All received messages.
    pub wire_in: Vec<Fix>,
    /// All sent messages.
    pub wire_out: Vec<Fix>,
    /// Messages in both directions and QuickFIX's own events, for error reports.
    story: Vec<String>,
    /// Is QuickFIX logged on?
    pub is_logged_on: bool,
    /// Number of logons.
    pub logons: usize,
}

/// Callbacks of QuickFIX.
struct Record {
    password: String,
    /// Its Logon requests the venue's own tags.
    venue_tags: bool,
    history: Mutex<History>,
    changed: Condvar,
}

impl Record {
    fn lock(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
    }

    fn note(&self, note: impl FnOnce(&mut History)) {
        note(&mut self.lock());
        self.changed.notify_all();
    }
}

impl ApplicationCallback for Record {
    fn on_logon(&self, _: &SessionId) {
        self.note(|history| {
            history.is_logged_on = true;
            history.logons += 1;
        });
    }

    fn on_logout(&self, _: &SessionId) {
        self.note(|history| history.is_logged_on = false);
    }

    fn on_msg_to_admin(&self, message: &mut Message, session: &SessionId) {
        if message.with_header(|header| header.get_field(MSG_TYPE)).as_deref() == Some("A") {
            let username = session.get_sender_comp_id().unwrap_or_default();
            let _ = message.set_field(USERNAME, username);
            let _ = message.set_field(PASSWORD, self.password.clone());
            if self.venue_tags {
                let _ = message.set_field(VENUE_TAGS, "Y");
            }
        }
    }

    fn on_msg_to_app(&self, message: &mut Message, _: &SessionId) -> Result<(), MsgToAppError> {
        if message.get_field(TRANSACT_TIME).as_deref() == Some(NOW) {
            let now = message.with_header(|header| header.get_field(SENDING_TIME));
            let _ = message.set_field(TRANSACT_TIME, now.unwrap_or_default());
        }
        Ok(())
    }

    fn on_msg_from_app(&self, message: &Message, _: &SessionId) -> Result<(), MsgFromAppError> {
        let text = message.to_fix_string().unwrap_or_default();
        self.note(|history| history.delivered.push(readable(&text)));
        Ok(())
    }
}

impl LogCallback for Record {
    fn on_incoming(&self, _: Option<&SessionId>, message: &str) {
        let message = readable(message);
        self.note(|history| {
            history.story.push(format!("< {}", message.0));
            history.wire_in.push(message);
        });
    }

    fn on_outgoing(&self, _: Option<&SessionId>, message: &str) {
        let message = readable(message);
        self.note(|history| {
            history.story.push(format!("> {}", message.0));
            history.wire_out.push(message);
        });
    }

    fn on_event(&self, _: Option<&SessionId>, command_line: &str) {
        self.note(|history| history.story.push(format!("  {command_line}")));
    }
}

fn readable(message: &str) -> Fix {
    Fix(message.replace('\u{1}', "|"))
}

/// Dictionary against which QuickFIX checks every message of the venue.
#[derive(Clone, Copy)]
pub enum Dictionary {
    /// The published one that the settings file names for order entry.
    Venues,
    /// The same for market data.
    MarketData,
    /// All of FIX 4.4, for market data.
    Fix44OfMarketData,
    /// All of FIX 4.4, as QuickFIX has it, without the venue's own tags.
    Fix44,
}

pub struct Client {
    pub comp_id: String,
    /// A settings file of docs/examples, which decides the FIX version.
    pub example: &'static str,
    dictionary: Dictionary,
    directory: PathBuf,
    port: u16,
    record: &'static Record,
    engine: Option<Initiator<'static, Record, Record, FileMessageStoreFactory>>,
    /// Number of messages in `History::delivered` that the test has read.
    seen: usize,
}

impl Client {
    /// A client that is not connected yet. `directory` stores its numbers and messages.
    pub fn new(comp_id: &str, dictionary: Dictionary, directory: &Path, port: u16) -> Self {
        let record = Record {
            password: comp_id.to_lowercase(),
            venue_tags: matches!(dictionary, Dictionary::Venues | Dictionary::MarketData),
            history: Mutex::default(),
            changed: Condvar::new(),
        };
        Self {
            comp_id: comp_id.to_owned(),
            example: SETTINGS,
            dictionary,
            directory: directory.join(comp_id),
            port,
            // QuickFIX uses it from its own threads, so it lives as long as the process.
            record: Box::leak(Box::new(record)),
            engine: None,
            seen: 0,
        }
    }

    /// Connects and logs on, and reconnects every second until [`Self::stop`].
    pub fn start(&mut self) {
        std::fs::create_dir_all(&self.directory).unwrap();
        let file = self.directory.join("quickfix.cfg");
        std::fs::write(&file, self.settings()).unwrap();
        let settings = SessionSettings::try_from_path(&file).unwrap();
        let application = Box::leak(Box::new(Application::try_new(self.record).unwrap()));
        let store = Box::leak(Box::new(FileMessageStoreFactory::try_new(&settings).unwrap()));
        let log = Box::leak(Box::new(LogFactory::try_new(self.record).unwrap()));
        let kind = FixSocketServerKind::MultiThreaded;
        let mut engine = Initiator::try_new(&settings, application, store, log, kind).unwrap();
        engine.start().unwrap();
        self.engine = Some(engine);
    }

    fn session(&self) -> SessionId {
        let version = self.example.lines().find_map(|line| line.strip_prefix("BeginString="));
        SessionId::try_new(version.unwrap(), &self.comp_id, VENUE, "").unwrap()
    }

    /// The example, reduced to this client's session, with its port and paths.
    fn settings(&self) -> String {
        use Dictionary::{Fix44, Fix44OfMarketData, MarketData};
        let is_market_data = matches!(self.dictionary, MarketData | Fix44OfMarketData);
        let mut own = vec![
            ("ReconnectInterval", "1".to_owned()),
            ("FileStorePath", self.directory.display().to_string()),
            ("SenderCompID", self.comp_id.clone()),
            ("SocketConnectPort", self.port.to_string()),
        ];
        if matches!(self.dictionary, Fix44 | Fix44OfMarketData) {
            own.push(("DataDictionary", stock_of_quickfix("FIX-4.4")));
        }
        let example = self.example.replace("=docs/", &format!("={ROOT}/docs/"));
        let mut parts = example.split("[SESSION]\n");
        let default = parts.next().expect("a default section");
        let session = parts.nth(usize::from(is_market_data)).expect("a session each");
        let mut text = String::new();
        for line in format!("{default}[SESSION]\n{session}").lines() {
            let key = line.split('=').next().unwrap_or_default();
            match own.iter().find(|(name, _)| *name == key) {
                Some((_, value)) => text.push_str(&format!("{key}={value}\n")),
                None if key == "SessionQualifier" => {} // One session for each engine here.
                None => text.push_str(&format!("{line}\n")),
            }
        }
        text
    }

    /// Logs out and disconnects; the store stays.
    pub fn stop(&mut self) {
        self.engine = None;
        self.wait("its own logout", |history| (!history.is_logged_on).then_some(()));
    }

    pub fn log_on(&mut self) {
        let before = self.history(|history| history.logons);
        self.start();
        self.await_logon(before + 1);
    }

    /// Is it logged on, for at least the `logons`th time?
    pub fn await_logon(&self, logons: usize) {
        self.wait(&format!("logon {logons}"), |history| {
            (history.is_logged_on && history.logons >= logons).then_some(())
        });
    }

    /// Makes the stopped engine believe that it has missed the last `count` messages. Returns the
    /// number that it expects next.
    pub fn forget_messages(&self, count: u64) -> u64 {
        let file = self.directory.join(format!("FIX.4.4-{}-{VENUE}.seqnums", self.comp_id));
        let text = std::fs::read_to_string(&file).unwrap();
        let (sender, target) = text.trim().split_once(" : ").expect("two numbers");
        let target = target.parse::<u64>().unwrap() - count;
        std::fs::write(&file, format!("{sender} : {target:010}")).unwrap();
        target
    }

    /// Sends a message. While logged off it is stored, and resent when the venue requests it.
    pub fn send(&self, kind: &str, fields: &[(i32, &str)]) {
        let mut message = Message::new();
        message.with_header_mut(|header| header.set_field(MSG_TYPE, kind)).unwrap();
        for (tag, value) in fields {
            message.set_field(*tag, *value).unwrap();
        }
        send_to_target(message, &self.session()).unwrap();
    }

    /// MarketDataRequest for ACME: `kinds` are MDEntryTypes (269).
    pub fn ask_for_market_data(&self, fields: &[(i32, &str)], kinds: &[&str]) {
        let mut message = Message::new();
        message.with_header_mut(|header| header.set_field(MSG_TYPE, "V")).unwrap();
        for (tag, value) in fields {
            message.set_field(*tag, *value).unwrap();
        }
        for kind in kinds {
            let mut group = Group::try_new(267, 269).unwrap();
            group.set_field(269, *kind).unwrap();
            message.add_group(&group).unwrap();
        }
        let mut group = Group::try_new(146, 55).unwrap();
        group.set_field(55, "ACME").unwrap();
        message.add_group(&group).unwrap();
        send_to_target(message, &self.session()).unwrap();
    }

    /// NewOrderSingle: `terms` is like `buy 100 ACME @ 10.5 ioc`.
    pub fn order(&self, name: &str, terms: &str) {
        let command_line: Vec<&str> = terms.split(' ').collect();
        let (&[side, qty, symbol, "@", price], rest) = command_line.split_at(5) else {
            panic!("{terms}");
        };
        let time_in_force = if rest == ["ioc"] { "3" } else { "1" };
        let fields = [(11, name), (55, symbol), (54, code(side)), (60, NOW), (38, qty)];
        let more = [(40, "2"), (44, price), (59, time_in_force)];
        self.send("D", &[&fields[..], &more].concat());
    }

    /// OrderCancelRequest for `order`, on `book` (`buy ACME`).
    pub fn cancel(&self, name: &str, order: &str, book: &str) {
        let (side, symbol) = book.split_once(' ').expect("side and symbol");
        let fields = [(11, name), (41, order), (55, symbol), (54, code(side)), (60, NOW)];
        self.send("F", &fields);
    }

    /// OrderCancelReplaceRequest: `terms` describe the new order as in [`Self::order`].
    pub fn replace(&self, name: &str, order: &str, terms: &str) {
        let words: Vec<&str> = terms.split(' ').collect();
        let &[side, qty, symbol, "@", price] = &words[..] else { panic!("{terms}") };
        let fields = [(11, name), (41, order), (55, symbol), (54, code(side)), (60, NOW)];
        let more = [(38, qty), (40, "2"), (44, price), (59, "1")];
        self.send("G", &[&fields[..], &more].concat());
    }

    /// OrderStatusRequest.
    pub fn ask_status(&self, order: &str, book: &str) {
        let (side, symbol) = book.split_once(' ').expect("side and symbol");
        self.send("H", &[(11, order), (55, symbol), (54, code(side))]);
    }

    /// The next message that QuickFIX accepts must have all of `fields`.
    pub fn expect(&mut self, fields: &str) -> Fix {
        let at = self.seen;
        let message = self.wait(fields, |history| history.delivered.get(at).cloned());
        assert!(message.has(fields), "{}: {}\n  has not {fields}", self.comp_id, message.0);
        self.seen += 1;
        message
    }

    /// The test must have read all accepted messages.
    pub fn skip_delivered(&mut self) {
        self.seen = self.history(|history| history.delivered.len());
    }

    /// Reads the history.
    pub fn history<T>(&self, look: impl FnOnce(&History) -> T) -> T {
        look(&self.record.lock())
    }

    /// Waits until `find` finds something in the history. `subject` is part of the error if nothing
    /// comes.
    pub fn wait<T>(&self, subject: &str, mut find: impl FnMut(&History) -> Option<T>) -> T {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        let mut history = self.record.lock();
        loop {
            if let Some(found) = find(&history) {
                return found;
            }
            let left = deadline.saturating_duration_since(Instant::now());
            if left.is_zero() {
                let last = history.story.iter().rev().take(24).rev();
                let last = last.map(String::as_str).collect::<Vec<_>>().join("\n");
                drop(history);
                panic!("{}: waited in vain for {subject} after\n{last}", self.comp_id);
            }
            let waited = self.record.changed.wait_timeout(history, left);
            history = waited.unwrap_or_else(|poisoned| poisoned.into_inner()).0;
        }
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let story = self.history(|history| history.story.join("\n"));
            let _ = std::fs::write(self.directory.join("story.txt"), story);
        }
    }
}

/// Side (54).
fn code(side: &str) -> &'static str {
    match side {
        "buy" => "1",
        "sell" => "2",
        _ => panic!("{side} is no side"),
    }
}
