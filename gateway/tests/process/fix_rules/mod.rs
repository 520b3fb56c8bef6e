//! The rules of docs/fix/sessions.md as scripts, played over the wire: one file for each rule.
//!
//! `session/`: sessions; `orders/`: orders and their reports; `abuse/`: hostile clients, with an
//! ordinary one beside them; `strict/`: limits, in a venue with low limits; `slow/`: clients that
//! do not read; `stop/`: a venue that stops; `hours/`: session hours, which need a simulated clock.
//!
//! `script.rs` explains the language, `cast.rs` the sessions, and `play.rs` plays a case.
//! `binary.rs` plays them against the real program, `simulated.rs` in the simulator.
//! `FIX_RULES=word` plays only files whose name contains the word.

mod binary;
mod cast;
mod message;
mod neighbour;
mod play;
mod player;
mod required;
mod script;
mod simulated;

use binary::{Binary, at_once, play_through};
use neighbour::Neighbour;
use play::Play;
use script::{Act, Case};
use simulated::Simulated;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use testkit::internal::{
    MIO, Setup, TRANSPORTS, Transport, URING, URING_GATEWAYS, transport_tests,
};
use testkit::tier;

fn fail_if_any(wrong: &[String], where_: &str) {
    assert!(wrong.is_empty(), "{where_}: {} went wrong\n{}", wrong.len(), wrong.join("\n\n"));
}

/// The cases of these directories that depend on time, or those that do not.
fn cases(directories: &[&str], is_timed: bool) -> Vec<Case> {
    let cases = directories.iter().flat_map(|directory| script::read(directory));
    cases.filter(|case| case.is_timed() == is_timed).collect()
}

transport_tests!(every_rule_holds, URING);
fn every_rule_holds(on: Transport) {
    let cases = cases(&["session", "orders"], false);
    let (wrong, _) = play_through(&Binary::start(Setup::on(on), &cases, 0), &cases);
    fail_if_any(&wrong, &format!("{on:?}"));
}

/// In the default tier, the simulator plays the rules of sessions and orders with a manual clock.
#[test]
#[ignore = "full tier: real timers"]
fn timed_rules_and_limits_hold_on_every_transport() {
    for on in TRANSPORTS {
        let at_midnight = Setup::on(on).set("venue.day_end", "00:00");
        play_timed(&at_midnight, &cases(&["session", "orders", "abuse"], true));
        let strict = Setup::on(on)
            .set("fix.logon_ms", 500)
            .set("fix.rate_soft", 5)
            .set("fix.rate_hard", 20)
            .set("fix.message_bytes_max", 1024);
        play_timed(&strict, &script::read("strict"));
        play_timed(&Setup::on(on).set("fix.slow_ms", 500), &script::read("slow"));
    }
}

/// A script's pause can be too short on a busy host, so a case has three attempts.
fn play_timed(setup: &Setup, cases: &[Case]) {
    let (mut cases, mut wrong) = (cases.to_vec(), Vec::new());
    for _ in 0..3 {
        (wrong, _) = play_through(&Binary::start(setup.clone(), &cases, 0), &cases);
        cases.retain(|case| wrong.iter().any(|error| error.starts_with(&case.name)));
        if wrong.is_empty() {
            return;
        }
    }
    fail_if_any(&wrong, &format!("{}, three times", setup.config().get("host")));
}

transport_tests!(orders_mean_the_same_when_the_venue_dies_after_any_line, URING);
/// Kills the process after each line, before or after the answers have arrived. The clients
/// reconnect, resend what the venue requests and request what they have missed. In the end each
/// client must have received the same messages as in a run without a kill.
fn orders_mean_the_same_when_the_venue_dies_after_any_line(on: Transport) {
    let cases: Vec<Case> = cases(&["orders"], false).into_iter().filter(Case::survives).collect();
    let calm = Binary::start(Setup::on(on), &cases, 0);
    let (wrong, stories) = play_through(&calm, &cases);
    fail_if_any(&wrong, "without a crash");
    drop(calm);
    // The transports together put a kill after every line, and one of them after all lines.
    let dies: fn(usize) -> bool = match on {
        URING => |line| line % 2 == 0,
        URING_GATEWAYS => |line| line % 2 == 1,
        MIO => |line| line % 3 == 0,
        _ => |_| true,
    };
    let mut host = Binary::start(Setup::on(on), &cases, 0);
    fail_if_any(&play_with_deaths(&mut host, &cases, &stories, dies), &format!("{on:?}"));
}

fn play_with_deaths(
    host: &mut Binary,
    cases: &[Case],
    stories: &[Vec<String>],
    dies: impl Fn(usize) -> bool,
) -> Vec<String> {
    let mut plays: Vec<_> = (0..).zip(cases).map(|(n, case)| Play::new(case, n, host)).collect();
    let lines_max = cases.iter().map(|case| case.lines.len()).max().unwrap_or(0);
    for line in 0..lines_max {
        let mut wrong = at_once(&mut plays, |play| play.step(host));
        if wrong.is_empty() && dies(line) {
            host.kill_and_restart();
            wrong = at_once(&mut plays, |play| play.recover(host));
        }
        if !wrong.is_empty() {
            return wrong;
        }
    }
    let mut wrong = at_once(&mut plays, |play| play.farewell(host));
    for (play, story) in plays.iter().zip(stories) {
        if play.story() != *story {
            let (seen, wanted) = (play.story().join("\n      "), story.join("\n      "));
            wrong.push(format!("{}\n      {seen}\n    is not\n      {wanted}", play.case.name));
        }
    }
    wrong
}

transport_tests!(abuse_gets_the_documented_answer_and_disturbs_no_neighbour, MIO);
fn abuse_gets_the_documented_answer_and_disturbs_no_neighbour(on: Transport) {
    let cases = cases(&["abuse"], false);
    let host = Binary::start(Setup::on(on), &cases, 1);
    let neighbour = Neighbour::start(host.venue.connect("N000"));
    let (wrong, _) = play_through(&host, &cases);
    neighbour.stop();
    fail_if_any(&wrong, &format!("{on:?}"));
}

/// Also when the client gets no answer.
#[test]
fn the_log_says_why_a_logon_is_refused() {
    let venue = Setup::on(URING).start();
    let logon = |password: &str, fields: &str| {
        let mut client = venue.connect("CLIENT2");
        client.send("A", &format!("553=CLIENT2|554={password}|{fields}"));
        client
    };
    let mut first = venue.connect("CLIENT1");
    first.log_on();
    venue.connect("CLIENT1").try_log_on();
    logon("wrong", "98=0|108=30|").expect_end();
    for comp_id in ["NOBODY", "BINARY1"] {
        let mut client = venue.connect(comp_id);
        client.send("A", "554=secret|98=0|108=30|");
        client.expect_end();
    }
    logon("client2", "98=1|108=30|").expect("35=5");
    logon("client2", "98=0|108=99999|").expect("35=5");
    let reasons = [
        "CLIENT1 from 127.0.0.1: the session is logged on elsewhere",
        "CLIENT2 from 127.0.0.1: unknown CompID or wrong secret",
        "NOBODY from 127.0.0.1: unknown CompID, or the session is suspended or closed",
        "BINARY1 from 127.0.0.1: a password, but the session has a signing key",
        "CLIENT2 from 127.0.0.1: Value is incorrect (out of range) for this tag (tag 98)",
        "CLIENT2 from 127.0.0.1: HeartBtInt is out of range",
    ];
    for reason in reasons {
        let line = format!("logon refused: {reason}\n");
        testkit::wait_until(&line, || venue.stderr().contains(&line));
    }
    assert_eq!(venue.stderr().matches("logon refused").count(), reasons.len());
}

transport_tests!(a_venue_that_stops_says_so, MIO_SPLIT);
/// Each case has its own venue, which is stopped by SIGTERM.
fn a_venue_that_stops_says_so(on: Transport) {
    for case in script::read("stop") {
        let cases = [case];
        let mut host = Binary::start(Setup::on(on), &cases, 0);
        let mut play = Play::new(&cases[0], 0, &host);
        let mut played = Ok(());
        while played.is_ok() && !play.is_over() {
            if play.wants_it_back() {
                host.restart();
            }
            played = play.step(&host);
        }
        let played = played.and_then(|()| play.farewell(&host));
        played.unwrap_or_else(|error| panic!("{on:?}: {error}"));
    }
}

/// Plays each case in the simulator: once as written, and once with a crash after every line if the
/// case allows that. After a crash at any point, all clients must find their sessions in order.
/// `scripts/soak` crashes all cases, other runs a tenth.
#[test]
fn every_rule_holds_in_the_simulator() {
    let directories = ["session", "orders", "hours"];
    let cases: Vec<Case> = directories.into_iter().flat_map(script::read).collect();
    let wrong = Mutex::new(Vec::new());
    let next = AtomicUsize::new(0);
    std::thread::scope(|scope| {
        for _ in 0..2 {
            scope.spawn(|| {
                loop {
                    let n = next.fetch_add(1, Ordering::Relaxed);
                    let Some(case) = cases.get(n) else { return };
                    if let Err(error) = simulate(n, case) {
                        wrong.lock().unwrap().push(error);
                    }
                }
            });
        }
    });
    fail_if_any(&wrong.into_inner().unwrap(), "the simulator");
}

fn simulate(n: usize, case: &Case) -> Result<(), String> {
    let host = Simulated::new(n, case);
    let mut play = Play::new(case, n, &host);
    play.run(&host)?;
    if !tier::is_full() && !n.is_multiple_of(10) {
        return Ok(());
    }
    if case.survives() {
        for later_ms in [0, 2000] {
            play_with_crashes(n, case, &play.story(), later_ms)
                .map_err(|error| format!("{error}\n    (crashes, {later_ms} ms each)"))?;
        }
    }
    let anew = case.lines.iter().any(|line| matches!(line.act, Act::BeginsAnew(_)));
    for line in (1..=case.lines.len()).filter(|_| !case.survives()) {
        if anew && case.lines[..line].iter().any(|line| matches!(line.act, Act::Waits(_))) {
            continue; // They have begun anew, and the client has not been told.
        }
        if case.lines[line - 1].text.contains("141=Y") {
            continue; // Nobody knows whether the numbers began again: a client has to ask its operator.
        }
        leave_at(n, case, line)
            .map_err(|error| format!("{error}\n    (a crash behind step {line})"))?;
    }
    Ok(())
}

fn play_with_crashes(n: usize, case: &Case, story: &[String], later_ms: u64) -> Result<(), String> {
    let host = Simulated::new(n, case);
    let mut play = Play::new(case, n, &host);
    while !play.is_over() {
        play.step(&host)?;
        host.crash(later_ms);
        play.recover(&host)?;
    }
    play.farewell(&host)?;
    if play.story() == *story {
        return Ok(());
    }
    let (seen, wanted) = (play.story().join("\n      "), story.join("\n      "));
    Err(format!("{}\n      {seen}\n    is not\n      {wanted}", case.name))
}

fn leave_at(n: usize, case: &Case, line: usize) -> Result<(), String> {
    let host = Simulated::new(n, case);
    let mut play = Play::new(case, n, &host);
    (0..line).try_for_each(|_| play.step(&host))?;
    host.crash(0);
    play.recover(&host)?;
    play.take_all(&host)?;
    play.farewell(&host)
}
