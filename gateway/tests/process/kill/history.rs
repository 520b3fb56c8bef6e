//! Records of a run: what clients and subscribers have received over all lives of a venue, and what
//! its log contains.

use std::collections::{BTreeMap, BTreeSet};

/// All records of one run.
#[derive(Clone, Default)]
pub struct History {
    pub sessions: Vec<Session>,
    /// Messages of the feed as they arrived.
    pub feed: Vec<FeedMessage>,
    pub log: Log,
    pub replays: Vec<Replay>,
}

/// One FIX session over all its connections.
#[derive(Clone, Default)]
pub struct Session {
    /// Application messages that this client has sent, without resends (43=Y).
    pub sent: Vec<Sent>,
    /// All messages that it has received.
    pub got: Vec<Got>,
    pub logons: Vec<Logon>,
    pub resends: Vec<Resend>,
}

#[derive(Clone)]
pub struct Sent {
    pub life: usize,
    pub number: u64,
    /// ClOrdID (11).
    pub name: String,
}

/// A message of the venue, `|` between its fields.
#[derive(Clone)]
pub struct Got {
    pub life: usize,
    pub number: u64,
    pub text: String,
}

#[derive(Clone)]
pub struct Logon {
    pub life: usize,
    /// MsgSeqNum of our Logon and of the venue's response.
    pub ours: u64,
    pub theirs: u64,
    /// First of our messages that the venue requested again.
    pub asked_from: Option<u64>,
    /// Length of `got` at that time.
    pub got_before: usize,
}

/// A complete resend of everything from 1.
#[derive(Clone)]
pub struct Resend {
    pub life: usize,
    /// Highest number that it covers.
    pub last: u64,
    /// First and last position in `got`.
    pub begin: usize,
    pub end: usize,
}

#[derive(Clone)]
pub struct FeedMessage {
    pub life: usize,
    /// 0: A, 1: B.
    pub line: usize,
    pub sequence: u64,
    pub bytes: Vec<u8>,
}

/// Content of the log, read and replayed from its files.
#[derive(Clone, Default)]
pub struct Log {
    /// Session (from 0) and ClOrdID of each command.
    pub names: BTreeSet<(usize, String)>,
    /// Expected text of each report, by session (from 0) and number.
    pub reports: BTreeMap<(usize, u64), String>,
    /// Every message of the feed.
    pub feed: BTreeMap<u64, Vec<u8>>,
}

/// Result of `portcullis journal replay --check-message-stores`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replay {
    pub code: i32,
    pub state_hash: String,
    pub event_hash: String,
    pub outboxes_missing: u64,
    pub outboxes_different: u64,
}

impl Got {
    pub fn field(&self, tag: &str) -> Option<&str> {
        testkit::fix::field(&self.text, tag)
    }

    /// Is it a resend?
    pub fn is_again(&self) -> bool {
        self.field("43") == Some("Y")
    }

    /// Is it a session message, which is not resent?
    pub fn is_admin(&self) -> bool {
        matches!(self.field("35"), Some("A" | "0" | "1" | "2" | "4" | "5"))
    }
}

/// The message without the fields that a resend changes: length, checksum, 43, 52, 122.
pub fn body(text: &str) -> Vec<&str> {
    let changes = ["9=", "10=", "43=", "52=", "122="];
    text.split('|').filter(|field| !changes.iter().any(|tag| field.starts_with(tag))).collect()
}
