//! A venue with small log files, and `portcullis-records` beside it.

use crate::request::now_ms;
use crate::web::{Running, Web, setup};
use records::facts::Value;
use records::facts::tables::{Column, Kind, Merge, Table};
use records::history::History;
use storage::derived::snapshots::Snapshots;
use sys::RealDisk;
use testkit::rig::{LOG_KEY, Transport};
use testkit::{Venue, built, wait_until};

pub(crate) struct Recorded {
    /// Stops before the venue's directory is removed.
    recorder: Option<Running>,
    pub(crate) venue: Venue,
    /// For `--records`.
    pub(crate) database: String,
}

impl Recorded {
    /// With SQLite, unless there is the address of a PostgreSQL database.
    pub(crate) fn start(transport: Transport, postgres: Option<&str>) -> Self {
        let setup =
            setup(transport).set("host.snapshot_commands", 500).set("host.segment_kib", 256);
        Self::beside(setup.start(), postgres)
    }

    pub(crate) fn beside(venue: Venue, postgres: Option<&str>) -> Self {
        Self::with_tables(venue, postgres, "")
    }

    pub(crate) fn with_second_partition(one: Venue, two: &Venue) -> Self {
        Self::with_tables(
            one,
            None,
            &format!("[[partition]]\nnumber = 2\nhosts = [\"{}\"]", two.log_stream()),
        )
    }

    /// `more` follows the lines of the `[[store]]`.
    pub(crate) fn with_tables(venue: Venue, postgres: Option<&str>, more: &str) -> Self {
        let folder = venue.directory().join("records");
        let (log, here) = (venue.log_stream(), folder.display());
        let database = postgres.map_or(format!("{here}/records.db"), str::to_owned);
        let kind = if postgres.is_some() { "postgres" } else { "sqlite" };
        let config = format!(
            "data = \"{here}/data\"\n[venue]\nhosts = [\"{log}\"]\nkey = \"{LOG_KEY}\"\n\
             [[store]]\nname = \"a\"\n{kind} = \"{database}\"\n{more}"
        );
        std::fs::create_dir(&folder).unwrap();
        std::fs::write(folder.join("records.toml"), config).unwrap();
        let mut recorded = Self { recorder: None, venue, database };
        recorded.start_recorder();
        recorded.await_position(1);
        recorded
    }

    /// Waits until the database has all that this instance has. A query waits only briefly for it.
    pub(crate) fn catch_up_with(&self, web: &Web) {
        let seq = web.get("depth?symbol=BTCUSD")["lastUpdateId"].as_u64().unwrap();
        self.await_position(seq.into());
    }

    /// Waits until the database has this log sequence. Returns the one that it has.
    fn await_position(&self, seq: i128) -> i128 {
        static PROGRESS: Table = Table {
            name: "progress",
            columns: &[Column { name: "position", kind: Kind::Number, merge: Merge::Key }],
            by_day: false,
        };
        let (mut database, mut position) = (History::at(self.database.clone()), 0);
        wait_until("the recorder has caught up", || {
            if let Some(Value::Int(now)) =
                database.rows(&PROGRESS, "").ok().and_then(|mut rows| rows.pop()?.pop())
            {
                position = now;
            }
            position >= seq
        });
        position
    }

    pub(crate) fn start_recorder(&mut self) {
        let config = self.venue.directory().join("records/records.toml");
        let mut recorder = testkit::rig::command(built("records", "portcullis-records"));
        self.recorder = Some(Running(recorder.arg("run").arg(config).spawn().unwrap()));
    }

    pub(crate) fn stop_recorder(&mut self) {
        self.recorder = None;
    }

    /// Sends test requests until the first log file is gone, and a snapshot has everything so far.
    /// `keep_up` waits for followers, which must not lose their place in the log.
    pub(crate) fn age(&self, keep_up: impl Fn()) {
        let (first, mut client) =
            (self.venue.data().join("journal/000000000000.log"), self.venue.connect("CLIENT6"));
        client.log_on_with("141=Y|");
        let (start, begun_ms) = (self.await_position(1), now_ms());
        for sent in (0..).step_by(10) {
            if sent > 1500 && !first.exists() {
                let snapshot = self.await_snapshot_after(begun_ms);
                // A query waits only briefly for the recorder to reach that snapshot.
                self.await_position(snapshot.max(start + sent));
                return;
            }
            let requests: Vec<_> = (0..10).flat_map(|_| client.message("1", "112=a|")).collect();
            client.send_bytes(&requests);
            (0..10).for_each(|_| drop(client.expect_skipping("35=0 112=a")));
            if sent % 250 == 0 {
                self.await_position(start + sent);
                keep_up();
            }
        }
    }

    /// Waits for a snapshot later than `time_ms`, and returns its log sequence. Snapshots are
    /// written at low priority, so on a busy machine they lag far behind the log.
    fn await_snapshot_after(&self, time_ms: u64) -> i128 {
        let (snapshots, mut newest) = (Snapshots::on(RealDisk, &self.venue.data()), None);
        wait_until("a later snapshot", || {
            newest = snapshots.list().unwrap().first().and_then(|it| snapshots.position(it).ok());
            newest.is_some_and(|tail| tail.time / 1_000_000 > time_ms)
        });
        (newest.unwrap().next_seq - 1).into()
    }
}
