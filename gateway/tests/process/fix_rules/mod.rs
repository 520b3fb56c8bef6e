//! The rules of docs/fix/sessions.md as scripts, played over the wire: one file for each rule.
//!
//! `session/`: sessions; `orders/`: orders and their reports; `abuse/`: hostile clients, with an
//! ordinary one beside them; `strict/`: limits, in a venue with low limits; `slow/`: clients that
//! do not read; `stop/`: a venue that stops; `hours/`: session hours, which need a simulated clock.
//!
//! `script.rs` explains the language, `cast.rs` the sessions, and `play.rs` plays a case.
//! `binary.rs` plays them against the real program, and the simulator's tests share the player.
//! `FIX_RULES=word` plays only files whose name contains the word.

mod binary;
mod neighbour;

use binary::{Binary, at_once, play_through};
use neighbour::Neighbour;
use testkit::fix_rules::play::Play;
use testkit::fix_rules::script;
use testkit::fix_rules::script::Case;
use testkit::rig::{MIO, Setup, TRANSPORTS, Transport, URING, URING_GATEWAYS};
use testkit::transport_tests;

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

/// In the standard tier, the simulator plays the rules of sessions and orders with a manual clock.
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
/// Kills the process after each line, before or after the responses have arrived. The clients
/// reconnect, resend what the venue requests and request what they have missed. In the end each
/// client must have received the same messages as in a run without a kill.
fn orders_mean_the_same_when_the_venue_dies_after_any_line(on: Transport) {
    let cases: Vec<Case> = cases(&["orders"], false).into_iter().filter(Case::survives).collect();
    let calm = Binary::start(Setup::on(on), &cases, 0);
    let (wrong, stories) = play_through(&calm, &cases);
    fail_if_any(&wrong, "without a crash");
    drop(calm);
    // The transports together put one kill after every line. The first has two in a row.
    let remainders: &[usize] = match on {
        URING => &[0, 1],
        URING_GATEWAYS => &[2],
        MIO => &[3],
        _ => &[4],
    };
    let dies = |line| remainders.contains(&(line % 5));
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

/// Also when the client gets no response.
#[test]
fn the_log_says_why_a_logon_is_rejected() {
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
        // A case in which no client sends a Logout waits until the venue gives up.
        let has_response = case.lines.iter().any(|line| line.text.ends_with("> 5"));
        let setup = if has_response { Setup::on(on) } else { Setup::on(on).real_timeouts() };
        let cases = [case];
        let mut host = Binary::start(setup, &cases, 0);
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
