//! `portcullis journal` and `portcullis snapshot` on the files of a real venue: complete, in use,
//! truncated and damaged.
//!
//! `tools/begins_later.rs` tests logs whose first segments were reused, and snapshots.

mod background_writes;
mod begins_later;
mod holes;
mod lost_end;
mod recover;
mod small;
mod snapshot_interval;
pub mod truncate;
mod truncate_crash;

use crate::kill::venue;
use engine::log::simulated::Dice;
use std::fs::OpenOptions;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;
use testkit::{Venue, WAIT_TIMEOUT, program};
use venue::{Options, VARIANTS, venue};

const PROCESS: Options = VARIANTS[1];

/// A venue that has traded and stopped in the ordinary way, so its message stores are complete.
fn traded() -> Venue {
    traded_with(PROCESS, 20)
}

fn traded_with(options: Options, orders: u32) -> Venue {
    let mut venue = venue(options);
    venue.launch();
    let mut a = venue.log_on("CLIENT1");
    for n in 0..orders {
        a.order(&format!("a{n}"), if n % 2 == 0 { "1" } else { "2" }, "5", "10.25");
        a.expect_skipping(&format!("35=8 150=0 11=a{n}"));
        if n == orders / 2 {
            // A read waits for the shadow engine, which writes fewer snapshots while it lags.
            venue.operate_ok("get venue");
        }
    }
    // A ClOrdID with every printable byte, and a decimal with all places.
    a.send("D", "11=\"q\\u\"{=}~|55=BTC-USD|54=1|60=NOW|38=0.00001|40=2|44=12345.67|59=1|18=6|");
    a.expect_skipping("35=8 150=0 11=\"q\\u\"{=}~");
    drop(a);
    // The stop then has a batch of its own at the end of the log.
    testkit::wait_until("the disconnect is logged", || {
        venue.operate("show sessions")["rows"][0]["connected"] == false
    });
    venue.stop();
    venue
}

fn first_segment(venue: &Venue) -> PathBuf {
    let mut paths: Vec<PathBuf> = std::fs::read_dir(venue.data().join("journal"))
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|e| e == "log"))
        .collect();
    paths.sort();
    paths.remove(0)
}

fn flip(venue: &Venue, at: u64) {
    let file = OpenOptions::new().read(true).write(true).open(first_segment(venue)).unwrap();
    let mut byte = [0];
    file.read_exact_at(&mut byte, at).unwrap();
    file.write_all_at(&[byte[0] ^ 0x10], at).unwrap();
}

/// `portcullis snapshot WHAT DIR --json`
fn snapshot_json(subject: &str, dir: &Path) -> (i32, serde_json::Value) {
    let mut command = Command::new(program());
    let output = command.args(["snapshot", subject]).arg(dir).arg("--json").output().unwrap();
    let printed = serde_json::from_slice(&output.stdout).unwrap_or_default();
    (output.status.code().unwrap(), printed)
}

/// End of the last batch.
fn end(venue: &Venue) -> u64 {
    venue.journal_json("verify", &[]).1[0]["end"]["at"].as_u64().unwrap()
}

#[test]
fn verify_dump_stats_and_replay_tell_one_story() {
    let mut venue = traded();
    let (code, lines) = venue.journal_json("verify", &[]);
    let verified = &lines[0];
    assert_eq!((code, &verified["ok"]), (0, &true.into()), "{verified}");
    let commands = verified["commands"].as_u64().unwrap();
    assert_eq!(verified["firstSeq"], 1);
    assert_eq!(verified["lastSeq"], commands);
    assert_eq!(verified["end"]["kind"], "clean");

    let (code, lines) = venue.journal_json("dump", &[]);
    assert_eq!((code, lines.len() as u64), (0, commands));
    for (seq, line) in (1_u64..).zip(&lines) {
        assert_eq!(line["seq"], seq);
    }
    assert_eq!(lines[0]["message"], "TermStarted");
    let order = lines.iter().rfind(|line| line["message"] == "NewOrder").unwrap();
    let fields = &order["fields"];
    assert_eq!(fields["clOrdId"], "\"q\\u\"{=}~");
    assert_eq!((&fields["price"], &fields["orderQty"]), (&"12345.67".into(), &"0.00001".into()));
    assert_eq!(
        (&fields["side"], &fields["timeInForce"]),
        (&"Buy".into(), &"GoodTillCancel".into())
    );
    assert_eq!(fields["conditions"], serde_json::json!(["PostOnly"]));
    assert_eq!(
        (&fields["stopPx"], &fields["head"]["session"]),
        (&serde_json::Value::Null, &1.into())
    );
    let text =
        String::from_utf8(venue.journal("dump", &["--from", "3", "--to", "4"]).stdout).unwrap();
    let begins: Vec<_> = text.lines().map(|line| line.split(' ').next().unwrap()).collect();
    assert_eq!(begins, ["3", "4"], "{text}");

    let (code, stats) = venue.journal_json("stats", &[]);
    let stats = &stats[0];
    assert_eq!((code, &stats["commands"]), (0, &commands.into()));
    assert_eq!(stats["messages"]["NewOrder"]["commands"], 21);
    assert_eq!(stats["batches"], verified["batches"]);
    let padding = stats["bytes"]["padding"].as_u64().unwrap();
    assert!(padding < 512 * stats["batches"].as_u64().unwrap(), "less than a sector each: {stats}");

    let runs: Vec<_> = (0..2)
        .map(|_| venue.journal_json("replay", &["--check-message-stores", "--every", "5"]))
        .collect();
    let hashes = |(code, lines): &(i32, Vec<serde_json::Value>)| {
        let last = lines.last().unwrap();
        assert_eq!((*code, &last["commands"]), (0, &commands.into()), "{last}");
        assert_eq!(last["outboxes"]["different"], serde_json::json!([]));
        assert!(last["outboxes"]["messages"].as_u64().unwrap() > 20);
        lines
            .iter()
            .map(|line| (line["stateHash"].clone(), line["eventHash"].clone()))
            .collect::<Vec<_>>()
    };
    assert_eq!(hashes(&runs[0]), hashes(&runs[1]));
    assert!(runs[0].1.len() > 3, "every fifth batch and the end");
    venue.configure(|config| config.set("host.lock_memory", true));
    venue.spawn();
    if venue.await_ready() {
        let status = std::fs::read_to_string(format!("/proc/{}/status", venue.pid())).unwrap();
        let locked_kib = status.lines().find_map(|line| line.strip_prefix("VmLck:")).unwrap();
        let locked_kib = locked_kib.trim_end_matches("kB").trim().parse::<u64>().unwrap();
        assert!(locked_kib > 10_000, "{status}");
    } else {
        let printed = venue.stderr();
        assert!(
            printed.contains("host.lock_memory") && printed.contains("LimitMEMLOCK"),
            "{printed}"
        );
    }
}

#[test]
#[ignore = "full tier: races a writer"]
fn beside_a_running_venue_a_journal_is_never_called_damaged() {
    let mut venue = venue(Options { snapshot_commands: 2000, ..PROCESS });
    venue.launch();
    let mut a = venue.log_on("CLIENT1");
    let mut orders = Vec::new();
    for n in 0..20_000 {
        orders.extend(a.message("D", &format!("11=a{n}|55=ACME|54=1|60=NOW|38=1|40=2|44=1|59=3|")));
    }
    orders.extend(a.message("1", "112=all|"));
    let (writer, reader) = (a.write_in_background(orders), a.read_in_background("all"));
    let (mut last, deadline) = (0, Instant::now() + WAIT_TIMEOUT);
    while !reader.is_finished() {
        let (code, lines) = venue.journal_json("verify", &[]);
        assert_eq!(code, 0, "{}", lines[0]);
        let seq = lines[0]["lastSeq"].as_u64().unwrap();
        assert!(seq >= last, "what was read is there the next time");
        last = seq;
        let replay = venue.journal("replay", &["--check-message-stores"]);
        assert_eq!(replay.status.code(), Some(0), "{replay:?}");
        let (code, reported) = snapshot_json("verify", &venue.data());
        assert_eq!(code, 0, "{reported}");
        assert!(Instant::now() < deadline);
    }
    writer.join().unwrap().unwrap();
    reader.join().unwrap();
    venue.signal("TERM");
    assert_eq!(venue.wait_for_exit(), Some(0));
    let (code, lines) = venue.journal_json("replay", &["--check-message-stores"]);
    assert_eq!((code, &lines[0]["outboxes"]["missing"]), (0, &0.into()), "{}", lines[0]);
    assert!(lines[0]["seq"].as_u64().unwrap() > 20_000);
}

/// As if the venue had crashed before it recorded one.
fn forget_synced_position(venue: &Venue) {
    std::fs::remove_file(venue.data().join("log.synced")).unwrap();
}

#[test]
fn a_torn_end_is_no_damage_and_rot_is() {
    let venue = traded();
    let commands = venue.journal_json("verify", &[]).1[0]["commands"].as_u64().unwrap();
    // The last batch is truncated: the log is shorter and valid.
    let last = end(&venue) - 512;
    flip(&venue, last + 100);
    assert_eq!(venue.journal_json("verify", &[]).0, 1, "the stop has synced that batch");
    forget_synced_position(&venue);
    let (code, lines) = venue.journal_json("verify", &[]);
    assert_eq!((code, &lines[0]["end"]["kind"]), (0, &"torn".into()), "{}", lines[0]);
    assert_eq!(lines[0]["commands"], commands - 1);
    assert_eq!(lines[0]["end"]["at"], last);
    flip(&venue, last + 100);
    // A batch in the middle is damaged: every tool names file, offset and sequence.
    flip(&venue, last - 512 + 100);
    let (code, lines) = venue.journal_json("verify", &[]);
    assert_eq!((code, &lines[0]["end"]["kind"]), (1, &"rot".into()), "{}", lines[0]);
    assert_eq!(lines[0]["end"]["at"], last - 512);
    assert_eq!(lines[0]["end"]["seq"], commands - 1);
    assert!(lines[0]["end"]["file"].as_str().unwrap().ends_with(".log"));
    for subject in ["dump", "stats", "replay"] {
        assert_eq!(venue.journal(subject, &[]).status.code(), Some(1), "{subject}");
    }
    let printed = String::from_utf8(venue.journal("verify", &[]).stdout).unwrap();
    assert!(printed.contains("DAMAGED") && printed.contains("troubleshooting.md"), "{printed}");
    flip(&venue, last - 512 + 100);
    // The first batch is damaged: nothing can be read.
    flip(&venue, 100);
    let (code, lines) = venue.journal_json("verify", &[]);
    assert_eq!((code, &lines[0]["end"]["seq"]), (1, &1.into()), "{}", lines[0]);
}

/// For a damaged byte anywhere, the tool and the venue's own recovery agree.
#[test]
fn what_verify_calls_damaged_a_start_rejects_and_nothing_else() {
    let mut venue = traded();
    let (segment, used) = (first_segment(&venue), end(&venue));
    let whole = std::fs::read(&segment).unwrap();
    let (mut dice, mut verdicts) = (Dice(1), [0, 0, 0]);
    let synced = std::fs::read(venue.data().join("log.synced")).unwrap();
    for n in 0..24 {
        // In a header, among commands or in the padding, and often in the last batch.
        let block = if n % 4 == 0 { used / 512 - 1 } else { dice.below(used / 512) };
        let at = 512 * block + [dice.below(64), 64 + dice.below(100), dice.below(512)][n % 3];
        flip(&venue, at);
        std::fs::write(venue.data().join("log.synced"), &synced).unwrap();
        if n < 16 {
            forget_synced_position(&venue);
        }
        let (code, lines) = venue.journal_json("verify", &[]);
        let (printed, torn) = (&lines[0], lines[0]["end"]["kind"] == "torn");
        venue.spawn();
        let started = venue.await_ready();
        verdicts[if started { usize::from(torn) } else { 2 }] += 1;
        assert_eq!(started, code == 0, "byte {at}: {printed}; the start: {}", venue.stderr());
        if !started {
            let place = format!("byte {}", printed["end"]["at"]);
            let same = printed["end"]["kind"] != "rot" || venue.stderr().contains(&place);
            assert!(same, "byte {at}: {printed}; the start: {}", venue.stderr());
        }
        venue.kill_9();
        std::fs::write(&segment, &whole).unwrap();
    }
    assert!(verdicts.iter().all(|count| *count > 0), "fine, torn, refused: {verdicts:?}");
}

#[test]
fn a_changed_message_store_is_found_and_one_that_is_behind_is_not_called_wrong() {
    let venue = traded();
    let path = venue.data().join("sessions/1/1.out");
    let whole = std::fs::read(&path).unwrap();
    let check = || venue.journal_json("replay", &["--check-message-stores"]);
    let message_stores = |lines: &[serde_json::Value]| lines[0]["outboxes"].clone();

    std::fs::write(&path, &whole[..whole.len() / 4]).unwrap();
    let (code, lines) = check();
    assert_eq!((code, message_stores(&lines)["missing"].as_u64().unwrap() > 10), (0, true));

    let middle = whole.len() / 2;
    let (mut hole, mut changed) = (whole.clone(), whole.clone());
    hole[middle..middle + 100].fill(0);
    changed[middle] ^= 1;
    for harmed in [hole, changed] {
        std::fs::write(&path, harmed).unwrap();
        let (code, lines) = check();
        let number = message_stores(&lines)["different"][0]["number"].as_u64();
        assert!(code == 1 && number.is_some_and(|number| number > 5), "{}", lines[0]);
    }
}

#[test]
fn wrong_usage_is_told_apart_from_damage() {
    let empty = venue(PROCESS);
    std::fs::create_dir_all(empty.data()).unwrap();
    for subject in ["verify", "dump", "stats", "replay"] {
        let output = empty.journal(subject, &[]);
        assert_eq!(output.status.code(), Some(2), "{subject}");
        assert!(String::from_utf8_lossy(&output.stderr).contains("no journal"), "{output:?}");
        assert_eq!(empty.journal(subject, &["--nonsense"]).status.code(), Some(2), "{subject}");
    }
    std::fs::write(empty.data().join("file"), "").unwrap();
    for (arguments, problem) in [
        ("data/file", "data/file is not a directory"),
        ("data --from 50 --to 40", "--from 50 is above --to 40"),
    ] {
        let output = empty.run(&format!("journal dump {arguments}"));
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains(problem), "{output:?}");
    }
    for subject in ["list", "verify"] {
        assert_eq!(snapshot_json(subject, &empty.data()).0, 2, "{subject}");
        assert_eq!(snapshot_json(subject, &empty.data().join("nothing")).0, 2, "{subject}");
    }
}
