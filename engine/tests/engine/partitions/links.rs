//! The link: partition 1 relays each report of the others exactly once, whatever fails.

use super::venue::{
    DROP_COPIES, Planted, TRADERS, Venue, direct_venue, instrument, partition, session, unpacked,
};
use crate::common::commands::{cancel, order, slot_of};
use engine::Event;
use engine::log::command::{COMMAND_HEAD_BYTES, head};
use engine::log::event::RELAYED;
use engine::log::simulated::Faults;
use engine::log::{Tail, scan};
use engine::partition::carrier::LinkError;
use engine::rules::partitions::routing::LOG_ON_AT_FIRST;
use engine::state::recovery::{Causes, causes_of};
use sbe_schemas::header::Message;
use sbe_schemas::types::{BusinessRejectReason, Decimal8Null, EventFlags, EventKind, Side};
use sbe_schemas::{journal as j, order_entry as oe};
use std::collections::BTreeSet;

pub(super) const FAULTS: Faults = Faults { delay_turns_max: 6, refuse: 30, depose: 2 };

/// Maybe sends a request of a direct session.
fn trade(venue: &mut Venue, step: u64) {
    let (at, trader) = (venue.dice.below(3) as usize, 1 + venue.dice.below(TRADERS.into()) as u32);
    let Some(head) = venue.next(at, trader) else { return };
    let (instrument, side) = ((at as u32 + 1).into(), [Side::Buy, Side::Sell][step as usize % 2]);
    let (name, price) = (format!("o{step}"), (9 + venue.dice.below(3)).to_string());
    let new = j::NewOrder { instrument, ..order(head, &name, side, "3", &price) };
    let earlier = format!("o{}", step.saturating_sub(2 * venue.dice.below(9)));
    match venue.dice.below(8) {
        0 => venue.send(at, &j::CancelOrder { instrument, ..cancel(head, &name, &earlier, side) }),
        // Its FIX reports have details.
        1 => venue
            .send(at, &j::NewOrder { display_qty: Decimal8Null::new(Some(100_000_000)), ..new }),
        _ => venue.send(at, &new),
    }
}

fn play(seed: u64, planted: Option<Planted>) -> Venue {
    let mut venue =
        direct_venue(3, seed, if planted.is_some() { Faults::default() } else { FAULTS });
    let is_calm = planted.is_some();
    venue.hosts[0].planted = planted;
    for step in 0..2500 {
        trade(&mut venue, step);
        if !is_calm {
            venue.disturb();
        }
        venue.step();
    }
    venue.settle();
    venue
}

/// Session, time, message and details of a report for a routed session.
type Copy = (u32, u64, Vec<u8>, Vec<u8>);

fn copies(venue: &Venue, at: usize) -> Vec<Copy> {
    let events = venue.events(at);
    let is_copy = |event: &Event| {
        let is_routed =
            !venue.engine(1).sessions()[event.head.session.get() as usize - 1].has_message_store();
        // The others may respond to a gather, or be the same twice.
        let has_exec_id =
            (40..=43).contains(&event.template().1) && event.template().0 == oe::SCHEMA_ID;
        is_routed && has_exec_id && event.head.flags.has(RELAYED) == (at == 0)
    };
    let copy = |pair: &[Event]| {
        let details = if pair[1].has_details() { pair[0].message() } else { &[] };
        let event = &pair[1];
        (event.head.session.get(), event.transact_time(), event.message().into(), details.into())
    };
    events
        .windows(2)
        .filter(|pair| pair[1].kind() == Some(EventKind::Report) && is_copy(&pair[1]))
        .map(copy)
        .collect()
}

/// Returns the number of relayed reports.
pub(super) fn check_exactly_once(venue: &Venue) -> Result<usize, &'static str> {
    let relayed = copies(venue, 0);
    if BTreeSet::from_iter(&relayed).len() != relayed.len() {
        return Err("a duplicate");
    }
    let mut count = 0;
    for at in 1..venue.hosts.len() {
        let emitted = copies(venue, at);
        let known = BTreeSet::from_iter(&emitted);
        let arrived = Vec::from_iter(relayed.iter().filter(|copy| known.contains(copy)).cloned());
        if arrived.len() < emitted.len() {
            return Err("a loss");
        } else if arrived != emitted {
            return Err("another order");
        }
        count += emitted.len();
    }
    if count == relayed.len() { Ok(count) } else { Err("an invented report") }
}

#[test]
fn each_report_is_relayed_once_through_cuts_crashes_and_failovers() {
    let (mut relayed, mut timeouts) = (0, 0);
    for seed in 0..testkit::tier::cases(100) {
        let venue = play(seed, None);
        relayed += check_exactly_once(&venue).unwrap_or_else(|it| panic!("seed {seed}: {it}"));
        // Partition 1 may lose its lead between two of its definitions.
        let is_expected =
            |it: &LinkError| matches!(it, LinkError::Timeout | LinkError::FirstIsBehind);
        assert!(venue.errors.iter().all(is_expected), "seed {seed}: {:?}", venue.errors);
        timeouts += venue.errors.len();
    }
    assert!(relayed > 10_000 && timeouts > 10, "{relayed} reports, {timeouts} timeouts");
}

fn is_entry(command: &[u8], number: u32) -> bool {
    j::LinkReport::decode(command).is_ok_and(|(it, ..)| it.head.link_entry_number() == number)
}

#[test]
fn a_planted_duplicate_is_found() {
    let mut earlier = Vec::new();
    let repeat = move |command: &mut Vec<u8>| {
        if is_entry(command, 100) && earlier.is_empty() {
            earlier.clone_from(command);
        } else if is_entry(command, 101)
            && head(command).unwrap().gateway == head(&earlier).unwrap().gateway
        {
            command.clone_from(&earlier);
            command[24] += 1; // The number of the entry.
        }
    };
    assert_eq!(check_exactly_once(&play(1, Some(Box::new(repeat)))), Err("a duplicate"));
}

#[test]
fn a_planted_loss_is_found() {
    let lose = |command: &mut Vec<u8>| {
        if is_entry(command, 100) {
            command[2..4].copy_from_slice(&j::Heartbeat::TEMPLATE_ID.to_le_bytes());
            command[COMMAND_HEAD_BYTES..].fill(0);
        }
    };
    assert_eq!(check_exactly_once(&play(1, Some(Box::new(lose)))), Err("a loss"));
}

#[test]
fn a_second_copy_of_an_entry_has_no_effect() {
    let (sender, entries) = std::sync::mpsc::channel();
    let keep = move |command: &mut Vec<u8>| sender.send(command.clone()).unwrap();
    let mut venue = play(2, Some(Box::new(keep)));
    let before = check_exactly_once(&venue).unwrap();
    let again = entries.try_iter().filter(|command| j::LinkReport::decode(command).is_ok());
    venue.hosts[0].inputs.0.extend(again);
    assert_eq!(venue.hosts[0].inputs.0.len(), before);
    venue.settle();
    assert_eq!(check_exactly_once(&venue), Ok(before));
}

#[test]
fn a_log_that_was_set_back_is_rejected_until_the_next_epoch() {
    for set_back in [0, 1] {
        let mut venue = play(3, None);
        venue.is_cut[1] = true;
        venue.crash(set_back, 150);
        // After its wait for the link, partition 2 uses the lost numbers again, for other reports.
        venue.run(2100);
        for step in 3000..4500 {
            trade(&mut venue, step);
            venue.step();
        }
        venue.is_cut[1] = false;
        venue.run(2000);
        assert!(venue.errors.contains(&LinkError::SetBack) && !venue.links(1)[0].is_up);
        let waiting = venue.links(1)[0].queue_bytes;
        assert!(waiting > 0);

        for at in 0..3 {
            venue.send(at, &j::PartitionDefine { epoch: 2.into(), ..partition(at as u8 + 1, 3) });
            venue.run(100);
        }
        venue.settle();
        assert!(venue.links(1)[0].is_up && venue.links(1)[0].queue_bytes == 0);
        let (events, last) = (venue.events(0), copies(&venue, 1).pop().unwrap());
        let relayed = events.iter().find(|event| event.message() == last.2).unwrap();
        assert!(relayed.head.flags.has(EventFlags::POSS_RESEND));
    }
}

#[test]
fn other_definitions_are_rejected() {
    let other_firm = j::SessionDefine { firm: 9.into(), ..session(DROP_COPIES[0]) };
    for (command, expected) in [
        (slot_of(&other_firm), LinkError::Definitions),
        (slot_of(&instrument(4, 2)), LinkError::FirstIsBehind),
        (slot_of(&j::PartitionDefine { epoch: 2.into(), ..partition(2, 2) }), LinkError::Epoch),
    ] {
        let mut venue = direct_venue(2, 4, Faults::default());
        venue.hosts[1].admin.definitions.push(command.clone());
        venue.run(300);
        assert!(venue.errors.contains(&expected) && !venue.links(0)[0].is_up, "{expected:?}");
        let same =
            j::PartitionDefine::read(&command).map(|it| j::PartitionDefine { number: 1, ..it });
        venue.hosts[0].inputs.0.push_back(same.map_or(command, |it| slot_of(&it)));
        venue.run(300);
        assert!(venue.links(0)[0].is_up && venue.links(1)[0].is_up, "{expected:?}");
    }
}

#[test]
fn a_long_outage_first_rejects_orders_and_then_halts_the_partition() {
    let mut venue = direct_venue(2, 5, Faults::default());
    venue.hosts.iter_mut().for_each(|host| {
        host.admin.definitions.push(slot_of(&j::SessionDefine { firm: 7.into(), ..session(6) }))
    });
    venue.settle();
    venue.is_cut[1] = true;
    let send = |venue: &mut Venue, session, name: &str, side, qty| {
        let head = venue.next(1, session).unwrap();
        venue.send(1, &j::NewOrder { instrument: 2.into(), ..order(head, name, side, qty, "10") });
    };
    send(&mut venue, 1, "large", Side::Sell, "1000000");
    // Session 6 has no drop copy, so it can go on.
    for (round, expected) in [(0, 1 << 19), (1, 1 << 20)] {
        (0..2200).for_each(|n| send(&mut venue, 6, &format!("{round}-{n}"), Side::Buy, "1"));
        send(&mut venue, 2, &format!("late{round}"), Side::Sell, "1");
        venue.run(1500);
        let queued = venue.links(1)[0].queue_bytes;
        assert!((expected..expected + 100_000).contains(&queued), "{queued}");
    }
    let events = venue.events(1);
    let rejects = events.iter().filter_map(Event::get::<oe::BusinessReject>);
    assert_eq!(
        Vec::from_iter(rejects.map(|it| it.reason)),
        [BusinessRejectReason::LinkCongested.code(); 2]
    );
    assert_eq!(events.iter().filter_map(Event::get::<oe::ExecutionReportCanceled>).count(), 0);
    assert_eq!(causes_of(venue.engine(1)), Causes::QUEUE);

    venue.settle();
    assert_eq!(causes_of(venue.engine(1)), Causes::NONE);
    send(&mut venue, 2, "again", Side::Sell, "1");
    venue.settle();
    let events = venue.events(1);
    assert_eq!(events.iter().filter_map(Event::get::<oe::BusinessReject>).count(), 2);
    assert!(check_exactly_once(&venue).unwrap() > 4000);
}

#[test]
fn a_routed_session_logs_on_at_the_first_partition_only() {
    let mut venue = direct_venue(2, 6, Faults::default());
    venue.settle();
    [0, 1].into_iter().for_each(|at| _ = venue.next(at, DROP_COPIES[0]));
    venue.settle();
    let reasons = |at| {
        Vec::from_iter(
            venue.events(at).iter().filter_map(|it| Some(it.get::<j::LogoutSent>()?.reason)),
        )
    };
    assert_eq!([reasons(0), reasons(1)], [vec![], vec![LOG_ON_AT_FIRST]]);
    let is_bound = |at| venue.engine(at).sessions()[3].bound.is_some();
    assert_eq!([0, 1].map(is_bound), [true, false]);
}

#[test]
fn the_reports_of_a_frame_take_one_command_and_less_room() {
    let venue = play(4, None);
    let mut packed = Vec::new();
    scan(venue.hosts[0].partition.log().disk(), &mut Tail::genesis(1), |batch| {
        packed.extend(
            batch.commands().filter(|it| j::LinkReports::decode(it).is_ok()).map(<[u8]>::to_vec),
        );
    });
    let longest = packed.iter().max_by_key(|command| command.len()).unwrap();
    let entries = unpacked(longest);
    assert!(entries.len() >= 20 && 2 * longest.len() < entries.concat().len(), "{}", entries.len());
    assert!(check_exactly_once(&venue).is_ok());
}
