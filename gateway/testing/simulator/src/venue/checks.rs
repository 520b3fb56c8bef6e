//! Invariants that hold in every run: one function for each, applied to the recorded history.
//!
//! The numbers come from the list of invariants of a replicated venue; the missing ones need more
//! than one node. `planted.rs` tests each function with the fault that it must detect.

use crate::venue::client::{comp_id, width};
use crate::venue::history::{Batch, Got, History, Told, text};
use crate::venue::words;
use crate::venue::world::limits;
use codecs::directory::Directory;
use codecs::fix::decimal;
use codecs::fix::outbound::{self, Envelope};
use codecs::fix::versions::FixVersion;
use codecs::sbe;
use engine::{Engine, Event, Sink, Step};
use marketdata::{Assembled, EventAssembler};
use sbe_schemas::order_entry::NegotiateResponse;
use sbe_schemas::types::{EventFlags, EventKind};
use std::collections::{BTreeMap, BTreeSet};
use storage::derived::snapshots;

pub type Check = fn(&History, &Story) -> Result<(), String>;

/// All checks with their names.
pub const ALL: [(&str, Check); 8] = [
    ("I1 nothing acknowledged is missing", i1_nothing_acknowledged_is_missing),
    ("I2 no order is doubled or filled too far", i2_no_order_is_doubled_or_filled_too_far),
    ("I4 one feed sequence has one content, over all lives", i4_one_sequence_one_content),
    ("I5 what was published is committed", i5_what_was_published_is_committed),
    ("I7 numbers go on and keep their content", i7_numbers_go_on_and_keep_their_content),
    ("I8 genesis, snapshots and the living lead to one state", i8_every_way_leads_to_one_state),
    ("I10 what was bought was sold", i10_what_was_bought_was_sold),
    ("in the end every client knows everything", in_the_end_every_client_knows_everything),
];

/// Error of the first check that fails.
pub fn all(history: &History) -> Result<(), String> {
    let story = Story::of(history);
    ALL.iter().try_for_each(|(name, check)| {
        check(history, &story).map_err(|subject| format!("{name}: {subject}"))
    })
}

fn must(good: bool, subject: impl FnOnce() -> String) -> Result<(), String> {
    if good { Ok(()) } else { Err(subject()) }
}

/// Reports of a session by version and number: the first sent text, and whether it is a session
/// message.
type Reports = BTreeMap<(u64, u64), (String, bool)>;

/// What the committed batches of all lives lead to, replayed from the beginning.
pub struct Story {
    engine: Engine,
    /// Expected messages of each client.
    told: Vec<Reports>,
    /// Current version of each session. FIX: 0.
    newest: Vec<u64>,
    /// Reports that clients can no longer request, because they have negotiated a new version.
    given_up: Vec<Vec<Got>>,
    /// The feed, in order.
    feed: Vec<(u64, Vec<u8>)>,
    /// State hash and snapshot bytes at the batches after which a snapshot was written.
    saved: BTreeMap<u64, (u64, Vec<u8>)>,
}

impl Story {
    pub fn of(history: &History) -> Self {
        let (mut engine, mut events) = (Engine::new(limits()), Vec::new());
        let wanted: BTreeSet<u64> = history.snapshots.iter().map(|(seq, _)| *seq).collect();
        let mut saved = BTreeMap::new();
        for batch in first_content(history) {
            apply(&mut engine, batch, &mut events);
            if wanted.contains(&engine.seq()) {
                saved.insert(engine.seq(), (engine.state_hash(), save(&engine)));
            }
        }
        let (mut event_assembler, mut feed) = (EventAssembler::default(), Vec::new());
        for event in &events {
            event_assembler.on_event(event, |gathered| {
                if let Assembled::Message(told) = gathered {
                    feed.push((told.sequence, told.message.to_vec()));
                }
            });
        }
        let (told, newest) = told(&events, history.clients.len());
        let given_up = given_up(history, &told, &newest);
        Self { told, newest, given_up, feed, engine, saved }
    }
}

/// First copy of each batch, up to the first gap.
pub fn first_content(history: &History) -> impl Iterator<Item = &Batch> {
    let mut first = BTreeMap::new();
    for batch in history.batches.iter().chain(&history.read) {
        first.entry(batch.first_seq).or_insert(batch);
    }
    let mut next = 1;
    first.into_values().take_while(move |batch| {
        let carries_on = batch.first_seq == next;
        next = batch.end_seq;
        carries_on
    })
}

fn apply(engine: &mut Engine, batch: &Batch, sink: &mut impl Sink) {
    let batch = batch.read();
    engine.begin_batch(batch.header.first_seq.get(), batch.header.time.get());
    assert_eq!(engine.step(sink), Step::Done);
    for (seq, command) in (batch.header.first_seq.get()..).zip(batch.commands()) {
        assert_eq!(engine.apply(seq, command, sink), Step::Done);
    }
    engine.end_batch(batch.header.count.get(), sink);
}

fn save(engine: &Engine) -> Vec<u8> {
    let mut bytes = Vec::new();
    engine.save(&mut |piece| bytes.extend_from_slice(piece));
    bytes
}

/// First copies of all messages of every session, and the last versions of the sessions.
fn told(events: &[Event], clients: usize) -> (Vec<Reports>, Vec<u64>) {
    let mut directory = Directory::default();
    events.iter().for_each(|event| directory.learn(event));
    let mut told = vec![BTreeMap::new(); clients];
    let mut versions = vec![0; clients];
    for (at, event) in events.iter().enumerate() {
        let client = (event.head.session.get() as usize).wrapping_sub(1);
        if event.kind() == Some(EventKind::Report) && client >= clients {
            continue; // To somebody who means harm: nobody looks at what he is notified.
        }
        if let Some(response) = event.get::<NegotiateResponse>() {
            versions[client] = response.version_id.get();
        }
        if event.kind() == Some(EventKind::Report) {
            let admin = event.head.flags.has(EventFlags::ADMIN);
            let key = (versions[client], event.head.number.get());
            let details = event.has_details().then(|| &events[at - 1]);
            let before =
                told[client].insert(key, (as_told(event, details, client, &directory), admin));
            assert!(before.is_none(), "client {client}: {key:?} twice in one log");
        }
    }
    (told, versions)
}

/// Text of a report as its client first receives it.
fn as_told(event: &Event, details: Option<&Event>, client: usize, directory: &Directory) -> String {
    let mut buffer = [0; outbound::MESSAGE_BYTES_MAX];
    let Some(width) = width(client) else {
        let comp_id = comp_id(client);
        let envelope = Envelope {
            venue: b"VENUE",
            client: comp_id.as_bytes(),
            resent_at: None,
            log_ahead_ns: 0,
            venue_tags: true,
            garbled: None,
        };
        let bytes = outbound::message_in(
            FixVersion::Fix44,
            (event, details),
            &envelope,
            directory,
            &mut buffer,
        );
        return text(bytes.expect("it fits").expect("a report is a message"));
    };
    let length = sbe::outbound::report(event, width, &mut buffer).expect("it fits");
    words::of_report(&buffer[width.bytes()..length]).expect("a report").1
}

/// A client that negotiates a new version cannot request older reports any more.
fn given_up(history: &History, told: &[Reports], newest: &[u64]) -> Vec<Vec<Got>> {
    let of_client = |((client, told), newest): ((&Told, &Reports), &u64)| {
        let got: BTreeSet<_> = client.got.iter().map(Got::key).collect();
        let lost = told.iter().filter(|(key, _)| key.0 < *newest && !got.contains(key));
        let as_got = |(key, (text, _)): (&(u64, u64), &(String, bool))| {
            let ((version, number), text) = (*key, text.clone());
            Got { life: 0, version, number, text }
        };
        lost.map(as_got).collect()
    };
    history.clients.iter().zip(told).zip(newest).map(of_client).collect()
}

/// Every later life has all committed batches and continues after them.
pub fn the_log_goes_on(h: &History) -> Result<(), String> {
    let mut content: BTreeMap<u64, &Batch> = BTreeMap::new();
    let mut committed = 0;
    for (life, start) in (1..).zip(&h.starts) {
        must(start.to >= committed, || {
            format!("life {life} starts at {}, and {committed} had been committed", start.to)
        })?;
        for batches in [&h.batches, &h.read] {
            let mut next = start.from + 1;
            for batch in batches.iter().filter(|batch| batch.life == life) {
                let seq = batch.first_seq;
                must(seq == next, || format!("life {life} has {seq} after {}", next - 1))?;
                let first = content.entry(seq).or_insert(batch);
                must(first.bytes == batch.bytes, || {
                    format!("sequence {seq} of life {} is another in life {life}", first.life)
                })?;
                next = batch.end_seq;
                committed = committed.max(next - 1);
            }
        }
    }
    Ok(())
}

/// The log keeps its batches and contains every response that a client has received.
pub fn i1_nothing_acknowledged_is_missing(h: &History, story: &Story) -> Result<(), String> {
    the_log_goes_on(h)?;
    for (n, client) in h.clients.iter().enumerate() {
        for got in client.got.iter().filter(|got| !got.is_admin()) {
            must(story.told[n].contains_key(&got.key()), || {
                format!("client {n}: the log does not know of {}", got.text)
            })?;
        }
    }
    Ok(())
}

/// First copy of each report of a client by version and number, and those that it cannot request
/// any more.
fn reports<'a>(h: &'a History, story: &'a Story, n: usize) -> BTreeMap<(u64, u64), &'a Got> {
    let mut reports = BTreeMap::new();
    let all = h.clients[n].got.iter().chain(&story.given_up[n]);
    for got in all.filter(|got| matches!(got.field("35"), Some("8" | "r" | "MassActionReport"))) {
        reports.entry(got.key()).or_insert(got);
    }
    reports
}

fn quantity(got: &Got, tag: &str) -> i64 {
    let text = got.field(tag).unwrap_or_else(|| panic!("no {tag} in {}", got.text));
    decimal::parse(text.as_bytes()).unwrap_or_else(|_| panic!("{tag} in {}", got.text))
}

/// Each ClOrdID is accepted at most once, for an order, a replace or a mass action. ExecIDs are
/// unique. CumQty rises up to the quantity of the order. In the end each trade has two sides.
pub fn i2_no_order_is_doubled_or_filled_too_far(h: &History, story: &Story) -> Result<(), String> {
    let mut exec_ids = BTreeSet::new();
    let mut trades: BTreeMap<String, Vec<(String, i64)>> = BTreeMap::new();
    for n in 0..h.clients.len() {
        let mut accepted = BTreeSet::new();
        for got in reports(h, story, n).values() {
            let told = || format!("client {n}: {}", got.text);
            let (kind, id) = (got.field("150").unwrap_or("0"), got.field("17").unwrap_or("0"));
            must(id == "0" || exec_ids.insert(id.to_owned()), || {
                format!("ExecID twice: {}", told())
            })?;
            if matches!(kind, "0" | "5") {
                let name = got.field("11").unwrap_or("");
                must(accepted.insert(name), || format!("accepted twice: {}", told()))?;
            }
            if kind == "F" {
                must(quantity(got, "14") <= quantity(got, "38"), || {
                    format!("filled too far: {}", told())
                })?;
                must(quantity(got, "14") + quantity(got, "151") == quantity(got, "38"), || {
                    format!("filled and open are not the order: {}", told())
                })?;
                let side = got.field("54").unwrap_or("").to_owned();
                let trade = got.field("527").unwrap_or("").to_owned();
                trades.entry(trade).or_default().push((side, quantity(got, "32")));
            }
        }
    }
    for (trade, sides) in trades {
        let good = match &sides[..] {
            [a, b] => a.0 != b.0 && a.1 == b.1,
            sides => sides.len() == 1 && h.end.is_none(),
        };
        must(good, || format!("trade {trade} has the sides {sides:?}"))?;
    }
    Ok(())
}

/// In all lives. Within a life the sequence rises, and the log's own feed has no gap.
pub fn i4_one_sequence_one_content(h: &History, story: &Story) -> Result<(), String> {
    let mut content = BTreeMap::new();
    let mut before: Option<(usize, u64)> = None;
    for m in &h.feed {
        let first = content.entry(m.sequence).or_insert(m);
        must(first.bytes == m.bytes, || {
            format!("{} of life {} is another in life {}", m.sequence, first.life, m.life)
        })?;
        let good = before.is_none_or(|(life, last)| life != m.life || m.sequence == last + 1);
        must(good, || format!("life {}: {} after {before:?}", m.life, m.sequence))?;
        before = Some((m.life, m.sequence));
    }
    for (expected, (sequence, _)) in (1..).zip(&story.feed) {
        must(expected == *sequence, || format!("the feed has {sequence}, not {expected}"))?;
    }
    Ok(())
}

/// Every message that was sent for the first time, every feed message and the whole feed history
/// equal those of the log, byte for byte.
pub fn i5_what_was_published_is_committed(h: &History, story: &Story) -> Result<(), String> {
    for m in &h.feed {
        let printed = story.feed.get(m.sequence as usize - 1).map(|(_, bytes)| bytes);
        must(printed == Some(&m.bytes), || {
            format!("feed sequence {} of life {} is not what the log says", m.sequence, m.life)
        })?;
    }
    // `World::read_kept_feed` checks where the history may begin.
    let kept = h.kept_feed.len();
    let goes_to_the_end = story.feed.ends_with(&h.kept_feed) && (kept > 0 || story.feed.is_empty());
    must(h.end.is_none() || goes_to_the_end, || {
        format!("the feed's history has {kept} messages of {}", story.feed.len())
    })?;
    for (n, client) in h.clients.iter().enumerate() {
        for got in client.got.iter().filter(|got| !got.is_again()) {
            let printed = story.told[n].get(&got.key()).map(|(text, _)| text);
            must(printed == Some(&got.text), || {
                format!("client {n}, life {}: {}\n  the log says {printed:?}", got.life, got.text)
            })?;
        }
    }
    Ok(())
}

/// Numbers start at 1 in each version.
fn rise_by_one<'a>(keys: impl Iterator<Item = &'a (u64, u64)>) -> Result<(), String> {
    let mut before = (0, 0);
    for key in keys {
        let next = if key.0 == before.0 { before.1 + 1 } else { 1 };
        must(key.0 >= before.0 && key.1 == next, || format!("{key:?} after {before:?}"))?;
        before = *key;
    }
    Ok(())
}

/// New messages have rising numbers within a life, and a number always has the same content.
pub fn i7_numbers_go_on_and_keep_their_content(h: &History, story: &Story) -> Result<(), String> {
    for (n, client) in h.clients.iter().enumerate() {
        rise_by_one(story.told[n].keys()).map_err(|subject| format!("client {n}: {subject}"))?;
        rise_by_one(client.known.iter().filter(|(version, _)| *version > 0))
            .map_err(|subject| format!("client {n} has taken {subject}"))?;
        let mut last = (0, 0);
        let mut content: BTreeMap<(u64, u64), &Got> = BTreeMap::new();
        for got in &client.got {
            if !got.is_again() {
                must(got.key() > last, || format!("client {n}: after {last:?} came {}", got.text))?;
                last = got.key();
            }
            if got.is_admin() {
                continue;
            }
            let first = content.entry(got.key()).or_insert(got);
            must(first.body() == got.body(), || {
                format!("client {n}: {}\n  came before as {}", got.text, first.text)
            })?;
            // Also if the first copy never arrived.
            let printed = story.told[n].get(&got.key()).map(|(text, _)| text.clone());
            let printed = Got { text: printed.unwrap_or_default(), ..got.clone() };
            must(printed.body() == got.body(), || {
                format!("client {n}: {}\n  the log says {}", got.text, printed.text)
            })?;
        }
    }
    Ok(())
}

/// Snapshots of a run from which the log is replayed to its end.
const REPLAYED_MAX: usize = 3;

/// Replays from the beginning and from a snapshot, the engine and the shadow engine lead to the
/// same state. Every snapshot equals the state of a full replay, byte for byte.
pub fn i8_every_way_leads_to_one_state(h: &History, story: &Story) -> Result<(), String> {
    let step = h.snapshots.len().div_ceil(REPLAYED_MAX).max(1);
    for (n, (seq, bytes)) in h.snapshots.iter().enumerate() {
        let engine = snapshots::restore(limits(), bytes);
        let mut engine = engine.map_err(|error| format!("snapshot {seq}: {error}"))?;
        let genesis = story.saved.get(seq).map(|(hash, saved)| (*hash, saved));
        must(genesis == Some((engine.state_hash(), bytes)), || {
            format!("snapshot {seq} is not what genesis leads to")
        })?;
        if n % step > 0 {
            continue;
        }
        let behind = first_content(h).filter(|batch| batch.first_seq > *seq);
        behind.for_each(|batch| apply(&mut engine, batch, &mut engine::NoSink::default()));
        must(state(&engine) == state(&story.engine), || {
            format!("replay from snapshot {seq} leads to another state")
        })?;
    }
    let Some(end) = h.end else { return Ok(()) };
    must((end.seq, end.event_hash, end.state_hash) == state(&story.engine), || {
        "replay from genesis leads to another state than the living".into()
    })?;
    must(end.understudy_hash == end.state_hash, || "the shadow engine has another state".into())
}

fn state(engine: &Engine) -> (u64, u64, u64) {
    (engine.seq(), engine.event_hash(), engine.state_hash())
}

/// Sums over all clients, by symbol. Also no money appears or vanishes.
pub fn i10_what_was_bought_was_sold(h: &History, story: &Story) -> Result<(), String> {
    must(story.engine.risk().sums_to_zero(), || "the balances do not add up".into())?;
    if h.end.is_none() {
        return Ok(()); // Not everybody has heard everything.
    }
    let mut sums: BTreeMap<&str, i64> = BTreeMap::new();
    for n in 0..h.clients.len() {
        for got in reports(h, story, n).values().filter(|got| got.field("150") == Some("F")) {
            let sign = if got.field("54") == Some("1") { 1 } else { -1 };
            *sums.entry(got.field("55").unwrap_or("")).or_default() += sign * quantity(got, "32");
        }
    }
    for (symbol, sum) in sums {
        must(sum == 0, || format!("{symbol}: {sum} more bought than sold, in 10^-8"))?;
    }
    Ok(())
}

/// Clients have processed every numbered application message, in order. For versions that were
/// replaced this holds up to the last received one.
pub fn in_the_end_every_client_knows_everything(h: &History, story: &Story) -> Result<(), String> {
    if h.end.is_none() {
        return Ok(());
    }
    for (n, client) in h.clients.iter().enumerate() {
        let known: BTreeSet<_> = client.known.iter().copied().collect();
        for (key, (text, admin)) in &story.told[n] {
            must(*admin || key.0 < story.newest[n] || known.contains(key), || {
                format!("client {n} has never taken {text}")
            })?;
        }
    }
    Ok(())
}
