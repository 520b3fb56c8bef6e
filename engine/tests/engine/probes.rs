//! The dead-man timer of a client whose FIX engine only responds to the venue's TestRequests.

use crate::common::commands::{conn, head, logon, slot_of};
use crate::play::{Play, Setup};
use engine::log::command::seal_slot;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::CommandFlags;

/// HeartBtInt is 30 s. Returns the fills of a bid that is hit once a second for 40 s.
fn fills_with(venue: &str, dead_man: &str, respond_with: fn(u64) -> u64) -> usize {
    let mut play = Play::new(&Setup::venue(venue));
    play.act("operator: hours 1 08:00 17:30");
    play.act("disconnect");
    play.act(&format!("logon dead={dead_man}"));
    play.act("buy A 100 @ 100");
    let mut fills = 0;
    let mut probe_id = 0;
    for second in 0..40 {
        let events = play.act(&format!("s2: sell S{second} 1 @ 100 ioc"));
        fills += events.iter().filter(|event| event.starts_with("trade")).count();
        play.act("wait 1s");
        if let Some(probe) = play.events.iter().find_map(|it| it.get::<j::TestRequestSent>()) {
            probe_id = probe.test_req_id.get();
        }
        respond(&mut play, respond_with(probe_id));
        assert_eq!(play.rig.engine.sessions()[0].last_received_ns(), play.rig.engine.now());
    }
    play.rig.check_replay();
    fills
}

/// The same while a standby tries to log on every second. `setup` precedes the client's Logon.
fn fills_beside_standby(venue: &str, setup: &[&str], dead_man: &str, id_error: u64) -> usize {
    let mut play = Play::new(&Setup::venue(venue));
    setup.iter().for_each(|line| drop(play.act(line)));
    play.act("disconnect");
    play.act(&format!("logon dead={dead_man}"));
    play.act("buy A 100 @ 100");
    let mut fills = 0;
    for second in 0..40 {
        let events = play.act(&format!("s2: sell S{second} 1 @ 100 ioc"));
        fills += events.iter().filter(|event| event.starts_with("trade")).count();
        play.act("wait 1s");
        let mut events = play.events.clone();
        events.extend(play.rig.send(&logon(head(1, conn(9, second), 1), 30)));
        play.rig.check_replay();
        for request in events.iter().filter_map(|it| it.get::<j::TestRequestSent>()) {
            respond(&mut play, request.test_req_id.get() + id_error);
        }
    }
    fills
}

fn respond(play: &mut Play, test_req_id: u64) {
    let mut head = play.next_head(0, CommandFlags::EMPTY);
    let offset = slot_of(&j::Heartbeat { head }).len();
    head.set_extension_offset(offset as u16);
    let mut slot = slot_of(&j::Heartbeat { head });
    slot.resize(2 * offset, 0);
    let request = j::TestRequestSent { test_req_id: test_req_id.into() };
    let length = request.encode(&mut slot[offset..]).unwrap();
    seal_slot(&mut slot, offset + length);
    play.rig.send_slot(&slot);
}

#[test]
fn responses_do_not_restart_a_timer_that_is_shorter_than_the_heartbeat_interval() {
    assert_eq!(fills_with("", "3s", |id| id), 3);
    assert_eq!(fills_with("rules=18", "3s", |id| id), 40);
}

#[test]
fn responses_restart_a_timer_that_heartbeats_would_restart() {
    assert_eq!(fills_with("", "30s", |id| id), 40);
}

#[test]
fn a_heartbeat_with_another_test_req_id_restarts_any_timer() {
    assert_eq!(fills_with("", "3s", |id| id + 1), 40);
}

#[test]
fn the_logons_of_a_standby_do_not_keep_the_orders_of_a_hung_client() {
    assert_eq!(fills_beside_standby("", &[], "3s", 0), 3);
    assert_eq!(fills_beside_standby("rules=19", &[], "3s", 0), 40);
    assert_eq!(fills_beside_standby("rules=19", &["operator: upgrade"], "3s", 0), 3);
    // A probe and the check for a sign of life are unanswered together.
    assert_eq!(fills_beside_standby("", &["operator: hours 1 08:00 17:30"], "3s", 0), 3);
}

#[test]
fn beside_a_standby_other_heartbeats_and_long_timers_work_as_before() {
    assert_eq!(fills_beside_standby("", &[], "3s", 1000), 40);
    assert_eq!(fills_beside_standby("", &[], "30s", 0), 40);
}
