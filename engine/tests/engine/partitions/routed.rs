//! One session trades in all partitions as it would in one, and gets one response to each request.

use super::links::{FAULTS, check_exactly_once};
use super::venue::{TRADERS, Venue, routed_venue};
use crate::common;
use crate::common::commands::slot_of;
use engine::log::command::head;
use engine::log::simulated::Faults;
use engine::log::{Tail, scan};
use engine_rig::partitions::script::{Script, name_of};
use engine_rig::reports::{Output, comparable};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use std::collections::BTreeMap;

fn play(count: u8, seed: u64, slice_steps: u32) -> Vec<Output> {
    let (mut venue, mut script) = (routed_venue(count, seed, Faults::default()), Script::new(seed));
    let limits = j::VenueDefine { slice_steps: slice_steps.into(), ..common::venue() };
    venue.hosts.iter_mut().for_each(|host| host.admin.definitions.push(slot_of(&limits)));
    // In most runs one partition has no rows.
    script.instruments.retain(|instrument| u64::from(*instrument) != seed % 4);
    venue.settle();
    for _ in 0..40 {
        (0..script.dice.below(16)).for_each(|_| script.trade(&mut venue).unwrap());
        // A query also sees what other sessions do meanwhile.
        venue.settle();
        script.ask_venue(&mut venue).unwrap();
        venue.settle();
    }
    Output::all(&venue.events(0))
}

/// Each response to a query has one last message, and that is its last.
fn check_last_rows(reported: &[Output]) {
    let mut responses = BTreeMap::<_, Vec<_>>::new();
    for row in reported {
        let request = [row.get("massStatusReqId"), row.get("requestId")].concat();
        if !request.is_empty() && row.kind() != "QuoteAck" {
            responses.entry(request).or_default().push(row.ends().is_some());
        }
    }
    for (request, ends) in responses {
        assert_eq!(ends.iter().position(|it| *it), Some(ends.len() - 1), "{request}");
    }
}

#[test]
fn three_partitions_report_the_same_as_one() {
    let mut kinds = BTreeMap::<String, usize>::new();
    for seed in 0..testkit::tier::cases(160) {
        let slice_steps = if seed % 8 < 4 { 0 } else { 1 };
        let [one, three] = [1, 3].map(|count| play(count, seed, slice_steps));
        check_last_rows(&three);
        let [expected, found] = [&one, &three].map(|reported| comparable(reported));
        assert!(expected.keys().eq(found.keys()), "seed {seed}");
        for (key, reports) in expected {
            reports
                .iter()
                .zip(&found[&key])
                .for_each(|(a, b)| assert_eq!(a, b, "seed {seed}: {key:?}"));
            assert_eq!(reports.len(), found[&key].len(), "seed {seed}: {key:?}");
        }
        three.iter().for_each(|report| *kinds.entry(report.kind().into()).or_default() += 1);
    }
    for kind in [
        "PositionReport",
        "TradeReport",
        "ListStatus",
        "InstrumentInfo",
        "MassActionReport",
        "QuoteAck",
    ] {
        assert!(kinds[kind] > 30, "{kinds:?}");
    }
}

/// Counts the logged requests that have exactly one response, and names one that has not.
pub(super) fn check_responses(venue: &Venue) -> Result<usize, String> {
    let (mut responses, mut by_number) = (BTreeMap::new(), BTreeMap::new());
    let (mut test_requests, mut commands) = (Vec::new(), BTreeMap::new());
    scan(venue.hosts[0].partition.log().disk(), &mut Tail::genesis(1), |batch| {
        for command in batch.commands() {
            let (Some(name), Some(head)) = (name_of(command), head(command)) else { continue };
            responses.insert(name.clone(), 0);
            commands.insert(name.clone(), crate::fixtures::describe(command));
            test_requests.extend(j::TestRequest::read(command).map(|_| name.clone()));
            let key = (head.session.get(), head.msg_seq_num.to_string());
            by_number.entry(key).or_insert_with(Vec::new).push(name);
        }
    });
    let reported = Output::all(&venue.events(0));
    for report in reported.iter().filter(|it| it.session <= TRADERS) {
        report.ends().into_iter().for_each(|name| *responses.entry(name).or_default() += 1);
    }
    // Numbers start again after each logon, so a reject is for one of several requests.
    let mut rejects = Vec::from_iter(reported.iter().filter(|it| it.kind() == "BusinessReject"));
    let has_own_id = |it: &Output| matches!(it.get("refMsgType"), "D" | "F" | "G" | "q");
    rejects.sort_by_key(|reject| !has_own_id(reject));
    for reject in rejects {
        if !matches!(reject.get("refMsgType"), "K" | "M") {
            let names = &by_number[&(reject.session, reject.get("refSeqNum").to_owned())];
            let is_meant = |name: &&String| match has_own_id(reject) {
                false => responses[*name] == 0 && !test_requests.contains(name),
                true => *name == reject.get("refId"),
            };
            let name = names.iter().find(is_meant).unwrap_or(&names[0]);
            *responses.get_mut(name).unwrap() += 1;
        }
    }
    // A TestRequest is void when its connection has ended.
    let is_void = |name: &String| test_requests.contains(name);
    let wrong =
        responses.iter().find(|(name, count)| **count > 1 || **count == 0 && !is_void(name));
    wrong.map_or(Ok(responses.len()), |(name, count)| {
        Err(format!("{} has {count} responses", commands[name]))
    })
}

fn play_with_faults(seed: u64) -> Venue {
    let (mut venue, mut script) = (routed_venue(3, seed, FAULTS), Script::new(seed));
    let limits = j::VenueDefine { slice_steps: (seed as u32 % 2).into(), ..common::venue() };
    venue.hosts.iter_mut().for_each(|host| host.admin.definitions.push(slot_of(&limits)));
    for _ in 0..2500 {
        match script.dice.hits(80) {
            true => script.ask_venue(&mut venue),
            false => script.trade(&mut venue),
        };
        venue.disturb();
        venue.step();
    }
    venue.settle();
    venue
}

#[test]
fn each_request_has_one_response_through_cuts_crashes_and_failovers() {
    let (mut requests, mut causes) = (0, BTreeMap::<String, usize>::new());
    for seed in 0..testkit::tier::cases(100) {
        let mut venue = play_with_faults(seed);
        requests += check_responses(&venue).unwrap_or_else(|it| panic!("seed {seed}: {it}"));
        check_exactly_once(&venue).unwrap_or_else(|it| panic!("seed {seed}: {it}"));
        let output = Output::all(&venue.events(0));
        let rejects = output.iter().filter(|it| it.kind() == "BusinessReject");
        rejects.for_each(|it| *causes.entry(it.get("reason").into()).or_default() += 1);

        // Session 2 cancels on disconnect.
        venue.crash(0, 0);
        venue.settle();
        venue.run(200);
        venue.settle();
        for at in 0..3 {
            assert_eq!(venue.open_orders(at, 2), 0, "seed {seed}");
        }
    }
    assert!(
        requests > 10_000 && causes["103"] > 100 && causes["106"] > 0,
        "{requests}: {causes:?}"
    );
}

#[test]
fn a_planted_loss_of_a_request_is_found() {
    let (mut venue, mut script) = (routed_venue(3, 1, Faults::default()), Script::new(1));
    let mut orders = 0;
    venue.hosts[1].planted = Some(Box::new(move |command| {
        orders += u32::from(j::NewOrder::read(command).is_ok());
        if orders == 10 && j::NewOrder::read(command).is_ok() {
            command[2..4].copy_from_slice(&j::Heartbeat::TEMPLATE_ID.to_le_bytes());
        }
    }));
    venue.settle();
    (0..200).for_each(|_| script.trade(&mut venue).unwrap());
    venue.settle();
    assert!(check_responses(&venue).unwrap_err().ends_with("has 0 responses"));
}
