//! Reads the log's files: ClOrdIDs from `journal dump`, reports and feed from a replay.

use crate::kill::history::{Log, Replay};
use codecs::directory::Directory;
use codecs::fix::outbound::{self, Envelope};
use codecs::fix::versions::FixVersion;
use config::Config;
use engine::{Engine, Event, Step};
use gateway::cli::journal::JournalFiles;
use marketdata::{Assembled, EventAssembler};
use sbe_schemas::types::EventKind;
use std::path::Path;
use testkit::Venue;

/// Reads the log of a stopped venue; `comp_ids` are those of sessions 1 and up.
pub fn log(venue: &Venue, comp_ids: &[String]) -> Log {
    let mut log = Log::default();
    let (_, lines) = venue.journal_json("dump", &[]);
    for line in &lines {
        let fields = &line["fields"];
        let session = fields["head"]["session"].as_u64().unwrap();
        if let (Some(name), 1..) = (fields["clOrdId"].as_str(), session) {
            log.names.insert((session as usize - 1, name.to_owned()));
        }
    }
    let events = events(venue);
    let mut directory = Directory::default();
    events.iter().for_each(|event| directory.learn(event));
    let mut event_assembler = EventAssembler::default();
    for (at, event) in events.iter().enumerate() {
        event_assembler.on_event(event, |gathered| {
            if let Assembled::Message(reported) = gathered {
                log.feed.insert(reported.sequence, reported.message.to_vec());
            }
        });
        let (number, session) = (event.head.number.get(), event.head.session.get() as usize);
        match event.kind() {
            Some(EventKind::Report) if session <= comp_ids.len() => {
                let client = comp_ids[session - 1].as_bytes();
                let envelope = Envelope {
                    venue: b"PORTCULLIS",
                    client,
                    resent_at: None,
                    log_ahead_ns: 0,
                    venue_tags: true,
                    garbled: None,
                };
                let mut buffer = [0; outbound::MESSAGE_BYTES_MAX];
                let report = (event, event.has_details().then(|| &events[at - 1]));
                let bytes = outbound::message_in(
                    FixVersion::Fix44,
                    report,
                    &envelope,
                    &directory,
                    &mut buffer,
                );
                let text = String::from_utf8_lossy(bytes.unwrap().unwrap()).replace('\u{1}', "|");
                log.reports.insert((session - 1, number), text);
            }
            _ => {}
        }
    }
    log
}

fn events(venue: &Venue) -> Vec<Event> {
    let config = Config::read(&venue.directory().join("venue.toml"), None).unwrap();
    let mut engine = Engine::new(config.engine_limits(7));
    let mut events = Vec::new();
    let mut files = JournalFiles::open(&venue.data()).unwrap();
    while let Some((_, batch)) = files.next_batch().unwrap() {
        let first = batch.header.first_seq.get();
        engine.begin_batch(first, batch.header.time.get());
        assert_eq!(engine.step(&mut events), Step::Done);
        for (seq, command) in (first..).zip(batch.commands()) {
            assert_eq!(engine.apply(seq, command, &mut events), Step::Done);
        }
        engine.end_batch(batch.header.count.get(), &mut events);
    }
    events
}

/// Runs `journal replay --check-message-stores`: from the beginning if the log still has it, which
/// compares the state with every snapshot, and from each snapshot. Returns one result. If the
/// replays differ, its code is 1 and it has all outputs.
pub fn replay(venue: &Venue) -> Replay {
    let mut replay = replay_with(venue, &["--check-message-stores"]);
    let is_snapshot = |path: &Path| path.extension().is_some_and(|extension| extension == "snap");
    let mut files = std::fs::read_dir(venue.data().join("snapshots")).into_iter().flatten();
    // The directory may exist before the first snapshot.
    if files.any(|entry| is_snapshot(&entry.unwrap().path())) {
        for from in ["oldest", "newest"] {
            replay.merge(&replay_with(venue, &["--check-message-stores", "--from-snapshot", from]));
        }
    }
    replay
}

fn replay_with(venue: &Venue, arguments: &[&str]) -> Replay {
    let (code, lines) = venue.journal_json("replay", arguments);
    let last = lines.last().expect("it says something");
    let message_stores = &last["outboxes"];
    let count = |of: &str| message_stores[of].as_array().unwrap().len() as u64;
    Replay {
        code,
        state_hash: last["stateHash"].as_str().unwrap().to_owned(),
        event_hash: last["eventHash"].as_str().unwrap().to_owned(),
        outboxes_missing: message_stores["missing"].as_u64().unwrap(),
        outboxes_different: count("different") + count("behind"),
    }
}

impl Replay {
    fn merge(&mut self, other: &Self) {
        for (mine, theirs) in
            [(&mut self.state_hash, &other.state_hash), (&mut self.event_hash, &other.event_hash)]
        {
            if mine != theirs {
                *mine = format!("{mine} / {theirs}");
                self.code = self.code.max(1);
            }
        }
        self.code = self.code.max(other.code);
        self.outboxes_missing = self.outboxes_missing.max(other.outboxes_missing);
        self.outboxes_different += other.outboxes_different;
    }
}
