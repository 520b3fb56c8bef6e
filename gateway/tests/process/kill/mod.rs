//! Kills the real program again and again under load. Clients may notice only lost connections.
//!
//! `client.rs` trades over FIX and `listener.rs` receives the feed; both record in `history.rs`.
//! `story.rs` reads the log, and `checks.rs` compares. Each check is tested with a planted fault.
//!
//! `cluster.rs` does the same to the leaders of three hosts. `slices.rs` interrupts a mass cancel.
//! `teardown.rs` checks the process that frees a killed host's memory. `copying.rs` kills a writer
//! within a copy into the mapped log.
//!
//! A failure prints its seed and keeps the data. `KILL_SEED=n` sets the first seed, `KILL_RUNS=n`
//! the number of runs, `KILL_KILLS=n` the kills in each. The seed determines the configuration and
//! the actions; their exact time depends on the host.

mod checks;
mod client;
mod cluster;
mod copying;
mod full;
mod history;
mod listener;
mod slices;
mod story;
mod teardown;
pub mod venue;

use client::Client;
use engine::log::simulated::Dice;
use gateway::cli::journal::JournalFiles;
use history::History;
use listener::Listener;
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use testkit::{Venue, WAIT_TIMEOUT};
use venue::VARIANTS;

const CLIENTS: usize = 4;

fn setting(name: &str, default: u64) -> u64 {
    match std::env::var(name) {
        Ok(text) => text.parse().unwrap_or_else(|_| panic!("{name}={text} is no number")),
        Err(_) => default,
    }
}

/// Seeds 1 and 2 are epoll, split, and io_uring, fused: see [`VARIANTS`].
#[test]
fn whatever_is_killed_when_nobody_outside_notices() {
    kill_repeatedly(1, 2);
}

#[test]
#[ignore = "full tier: the other transports and durabilities"]
fn whatever_is_killed_in_the_other_variants() {
    kill_repeatedly(3, 6);
}

fn kill_repeatedly(first: u64, runs: u64) {
    let (first, runs) = (setting("KILL_SEED", first), setting("KILL_RUNS", runs));
    let kills = setting("KILL_KILLS", 2);
    let mut all = Seen::default();
    for seed in first..first + runs {
        let mut run = Run::new(seed);
        let reported = format!("KILL_SEED={seed} KILL_RUNS=1 KILL_KILLS={kills}");
        println!("{reported}: {:?}", run.options);
        match catch_unwind(AssertUnwindSafe(|| run.play(kills))) {
            Ok(seen) => all.add(&seen),
            Err(panic) => {
                run.venue.keep();
                eprintln!(
                    "failed: {reported} cargo test -p gateway --test process -- whatever_is_killed_when"
                );
                eprintln!("its data: {}", run.venue.directory().display());
                std::panic::resume_unwind(panic);
            }
        }
    }
    println!("all: {all:?}");
    all.assert_coverage();
}

/// A planted fault in a real venue: the end of the log is overwritten after it was acknowledged.
#[test]
fn a_venue_that_forgets_what_it_has_answered_is_noticed() {
    let mut run = Run::new(2);
    let listener = Listener::new(&run.venue);
    run.venue.launch();
    run.connect();
    while run.requests() < 300 {
        run.turn(true);
    }
    run.turn_until("everything is answered", Client::is_quiet);
    run.venue.kill_9();
    run.clients.iter_mut().for_each(Client::drain);

    let (mut files, mut places) = (JournalFiles::open(&run.venue.data()).unwrap(), Vec::new());
    let prefix = run.clients[0].comp_id.trim_end_matches(char::is_numeric).as_bytes().to_vec();
    while let Some((place, batch)) = files.next_batch().unwrap() {
        // With a ClOrdID, so that heartbeats after the last response do not count.
        if batch.bytes.windows(prefix.len()).any(|bytes| *bytes == prefix) {
            places.push(place);
        }
    }
    let lost = places[places.len() - 5];
    let segment = File::options().write(true).open(&files.segments()[lost.segment]).unwrap();
    segment.write_all_at(&vec![0; files.offset() - lost.at], lost.at as u64).unwrap();

    run.life = 1;
    listener.life.store(1, Ordering::Relaxed);
    run.live_and_stop();
    let history = run.history(listener.finish());
    let failed = checks::ALL.iter().filter(|(_, check)| check(&history).is_err());
    let failed: Vec<_> = failed.map(|(name, _)| name.split(' ').next().unwrap()).collect();
    for check in ["I1", "I5", "I7"] {
        assert!(failed.contains(&check), "{check} has seen nothing; {failed:?} did");
    }
}

struct Run {
    dice: Dice,
    options: venue::Options,
    venue: Venue,
    clients: Vec<Client>,
    life: usize,
}

impl Run {
    fn new(seed: u64) -> Self {
        Self::with(seed, VARIANTS[(seed % VARIANTS.len() as u64) as usize])
    }

    fn with(seed: u64, options: venue::Options) -> Self {
        let clients = (0..CLIENTS).map(|n| Client::new(n, seed << 8 | n as u64)).collect();
        let venue = venue::venue(options);
        Self { dice: Dice(seed), options, venue, clients, life: 0 }
    }

    fn play(&mut self, kills: u64) -> Seen {
        let listener = Listener::new(&self.venue);
        for _ in 0..kills {
            listener.life.store(self.life, Ordering::Relaxed);
            self.live_and_be_killed();
            self.life += 1;
            if self.dice.below(3) == 0 {
                let (code, lines) = self.venue.journal_json("verify", &[]);
                assert_eq!(code, 0, "the journal of a killed venue: {lines:?}");
            }
        }
        listener.life.store(self.life, Ordering::Relaxed);
        self.live_and_lose_requests();
        self.life += 1;
        listener.life.store(self.life, Ordering::Relaxed);
        self.live_and_stop();
        self.check(&self.history(listener.finish()))
    }

    /// A life that ends in `kill -9`: during the start, during logons, or under load. Some have
    /// pauses.
    fn live_and_be_killed(&mut self) {
        self.venue.spawn();
        let moment = self.dice.below(10);
        if moment == 0 && self.life > 0 {
            std::thread::sleep(Duration::from_millis(self.dice.below(80)));
            return self.venue.kill_9();
        }
        assert!(self.venue.await_ready(), "life {}: {}", self.life, self.venue.stderr());
        self.connect();
        let requests = match moment {
            1 => self.dice.below(8), // Before, while or after they are let in.
            _ => 50 + self.dice.below(1500),
        };
        let pause = if self.dice.below(4) == 0 { self.dice.below(requests) } else { u64::MAX };
        let (begun, mut paused) = (Instant::now(), false);
        while self.requests() < requests && begun.elapsed() < WAIT_TIMEOUT {
            if self.requests() >= pause && !paused {
                paused = true;
                self.pause();
            }
            self.turn(true);
        }
        if moment < 5 {
            self.venue.signal("STOP"); // In the middle of whatever it does.
        }
        // Messages sent now may be lost, applied, or applied without a response.
        self.clients.iter_mut().for_each(Client::trade);
        std::thread::sleep(Duration::from_micros(self.dice.below(1500)));
        self.venue.kill_9();
        self.clients.iter_mut().for_each(Client::drain);
    }

    /// A life that causes every situation of [`Seen`], whatever the timing of the others was.
    fn live_and_lose_requests(&mut self) {
        self.venue.launch();
        self.connect();
        self.turn_until("everybody trades", Client::is_trading);
        while self.requests() < 300 {
            self.turn(true);
        }
        self.turn_until("everything is answered", Client::is_quiet);
        self.venue.pause();
        self.clients.iter_mut().for_each(Client::order);
        self.venue.kill_9();
        self.clients.iter_mut().for_each(Client::drain);
    }

    /// Stops the process with SIGSTOP for a while; clients go on sending.
    fn pause(&mut self) {
        self.venue.signal("STOP");
        let end = Instant::now() + Duration::from_millis(20 + self.dice.below(150));
        while Instant::now() < end {
            self.turn(true);
        }
        self.venue.signal("CONT");
    }

    /// The last life: all open requests get their response, then the venue stops in the ordinary
    /// way.
    fn live_and_stop(&mut self) {
        self.venue.launch();
        self.connect();
        self.turn_until("everybody trades", |client| client.is_trading());
        while self.requests() < 200 {
            self.turn(true);
        }
        self.turn_until("everything is answered", |client| client.is_quiet());
        self.venue.signal("TERM");
        self.clients.iter_mut().for_each(Client::read);
        self.clients.iter_mut().for_each(Client::log_out);
        assert_eq!(self.venue.wait_for_exit(), Some(0), "{}", self.venue.stderr());
        self.clients.iter_mut().for_each(Client::drain);
    }

    fn connect(&mut self) {
        let (life, address) = (self.life, self.venue.address().to_owned());
        self.clients.iter_mut().for_each(|client| client.connect(life, &address));
    }

    /// Number of requests sent in this life.
    fn requests(&self) -> u64 {
        self.clients.iter().map(|client| client.sent_in_life).sum()
    }

    fn turn(&mut self, trade: bool) {
        if let Some(status) = self.venue.has_ended() {
            panic!(
                "life {}: the venue ended by itself, {status}: {}",
                self.life,
                self.venue.stderr()
            );
        }
        for client in &mut self.clients {
            client.read();
            if trade {
                client.trade();
            }
        }
        std::thread::sleep(Duration::from_micros(200)); // The venue wants the core, too.
    }

    fn turn_until(&mut self, subject: &str, is_so: impl Fn(&Client) -> bool) {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        while !self.clients.iter().all(&is_so) {
            assert!(Instant::now() < deadline, "life {}: not yet: {subject}", self.life);
            self.turn(false);
        }
    }

    /// Returns what was received, and what the log of the stopped venue contains.
    fn history(&self, feed: Vec<history::FeedMessage>) -> History {
        let comp_ids: Vec<_> = self.clients.iter().map(|client| client.comp_id.clone()).collect();
        let log = story::log(&self.venue, &comp_ids);
        let sessions = self.clients.iter().map(|client| client.record.clone()).collect();
        let replays = (0..2).map(|_| story::replay(&self.venue)).collect();
        History { sessions, feed, log, replays }
    }

    fn check(&self, history: &History) -> Seen {
        for client in &self.clients {
            assert!(client.rejects.is_empty(), "{}: {:?}", client.comp_id, client.rejects);
        }
        let seen = Seen::of(history);
        println!("  {} lives, {seen:?}", self.life + 1);
        for (name, check) in checks::ALL {
            check(history).unwrap_or_else(|why| panic!("{name}: {why}"));
        }
        seen
    }
}

/// How often the interesting situations have occurred.
#[derive(Debug, Default)]
struct Seen {
    messages: usize,
    fills: usize,
    feed: usize,
    /// A client has received everything again.
    resends: usize,
    /// The venue had missed messages and requested them.
    asked: usize,
    /// Orders of an earlier life, sent again: known to the venue, and new to it.
    known: usize,
    new: usize,
}

impl Seen {
    fn of(history: &History) -> Self {
        let mut seen = Self { feed: history.feed.len(), ..Self::default() };
        for session in &history.sessions {
            seen.messages += session.got.len();
            seen.resends += session.resends.len();
            seen.asked += session.logons.iter().filter(|logon| logon.asked_from.is_some()).count();
            for got in session.got.iter().filter(|got| !got.is_again()) {
                seen.fills += usize::from(got.field("150") == Some("F"));
                seen.known += usize::from(got.field("97") == Some("Y"));
            }
            let first_life =
                |name: &str| session.sent.iter().find(|s| s.name == name).map(|s| s.life);
            for got in session.got.iter().filter(|got| !got.is_again()) {
                let accepted = got.field("150") == Some("0");
                let before = got.field("11").and_then(first_life) < Some(got.life);
                seen.new += usize::from(accepted && before);
            }
        }
        seen
    }

    fn assert_coverage(&self) {
        let counts = [self.fills, self.feed, self.resends, self.asked, self.known, self.new];
        assert!(!counts.contains(&0), "too little has happened: {self:?}");
    }

    fn add(&mut self, other: &Self) {
        self.messages += other.messages;
        self.fills += other.fills;
        self.feed += other.feed;
        self.resends += other.resends;
        self.asked += other.asked;
        self.known += other.known;
        self.new += other.new;
    }
}
