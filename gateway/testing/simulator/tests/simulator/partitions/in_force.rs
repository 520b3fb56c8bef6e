//! A restriction that was acknowledged is in force on every path.

use super::cut;
use admin::command::Command;
use engine_rig::commands::order;
use engine_rig::reports::Output;
use sbe_schemas::journal as j;
use sbe_schemas::types::Side;
use serde_json::{Value, json};
use simulator::partitions::{DIRECT, Venue};

const MS: u64 = 1_000_000;
/// The session that `venue` creates for a web gateway.
const WEB: u32 = DIRECT + 1;

/// Whether a restriction waits for shadow engines.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Speed {
    AtOnce,
    InOrder,
}

use Speed::{AtOnce, InOrder};

/// For each kind of command, the lines that stop the orders of member N in TWO.
const RESTRICTIONS: &[(&str, &[(&str, Speed)])] = &[
    ("create", &[]),
    (
        "set",
        &[
            ("suspend session CLIENTN", AtOnce),
            ("close session CLIENTN", AtOnce),
            ("suspend firm N", InOrder),
            ("suspend account N/CLIENTN", InOrder),
            ("suspend instrument TWO", InOrder),
            ("close instrument TWO", InOrder),
        ],
    ),
    // A file's changes are planned and copied like those of `set`.
    ("apply", &[]),
    ("import", &[]),
    ("position", &[]),
    ("ledger", &[]),
    ("deposit", &[]),
    ("withdraw", &[]),
    (
        "phase",
        &[
            ("phase TWO halted", AtOnce),
            ("phase * halted", AtOnce),
            ("phase TWO closed", InOrder),
            ("phase * closed", InOrder),
        ],
    ),
    ("reference", &[]),
    (
        "mass-action",
        &[
            ("block session CLIENTN", AtOnce),
            ("block account N/CLIENTN", AtOnce),
            ("block firm N", AtOnce),
            ("block everyone", AtOnce),
            ("kill session CLIENTN", AtOnce),
            ("kill account N/CLIENTN", AtOnce),
            ("kill firm N", AtOnce),
            ("kill everyone", AtOnce),
            ("--partition 2-via-1 kill firm N", AtOnce),
        ],
    ),
    ("bust", &[]),
    ("disconnect", &[]),
    ("sequence", &[]),
    ("cancel-order", &[]),
    ("resume", &[]),
    ("reverse", &[]),
    ("approve", &[]),
    ("reject", &[]),
    ("transfer", &[]),
    ("uncross", &[]),
    ("reopen", &[]),
];

/// How an order reaches partition 2.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Path {
    Routed,
    Direct,
    Web,
}

impl Path {
    const fn member(self) -> u32 {
        match self {
            Self::Routed | Self::Web => 1,
            Self::Direct => DIRECT,
        }
    }

    fn send_order(self, venue: &mut Venue, id: &str) {
        let (host, session) = match self {
            Self::Routed => (0, 1),
            Self::Direct => (1, DIRECT),
            Self::Web => (1, WEB),
        };
        let mut head = venue.rig.next(host, session).unwrap();
        if self == Self::Web {
            head.set_on_behalf_of(self.member());
        }
        let new = j::NewOrder { instrument: 2.into(), ..order(head, id, Side::Buy, "1", "1") };
        venue.rig.send(host, &new);
    }
}

/// How many orders with this ClOrdID prefix partition 2 has accepted.
fn accepted(venue: &mut Venue, prefix: &str) -> usize {
    venue.rig.run(100);
    let reports = [0, 1].map(|host| Output::all(&venue.rig.events(host)));
    let is_entry = |report: &&Output| {
        report.kind() == "ExecutionReportNew" && report.get("clOrdId").starts_with(prefix)
    };
    let mut names =
        Vec::from_iter(reports.iter().flatten().filter(is_entry).map(|it| it.get("clOrdId")));
    names.sort_unstable();
    names.dedup();
    names.len()
}

/// Two partitions. The member has funds in the second, where an order has entered by this path.
fn venue(path: Path) -> Venue {
    let mut venue = Venue::start(2, 1);
    let member = path.member();
    venue.operate_ok("create session WEB acts_for_others=true password=a-password");
    venue.operate_ok(&format!(
        "ledger transfer 900 USD from={member}/CLIENT{member} to_partition=2 reference=a"
    ));
    path.send_order(&mut venue, "before");
    assert_eq!(accepted(&mut venue, "before"), 1, "{path:?}");
    venue
}

/// Each restricting line on each path, with a request id.
fn cases() -> impl Iterator<Item = (Path, String, Speed)> {
    let lines = RESTRICTIONS.iter().flat_map(|(_, lines)| lines.iter());
    lines.flat_map(|&(line, speed)| {
        [Path::Routed, Path::Direct, Path::Web].map(|path| {
            let member = path.member();
            let line = line.replace("CLIENTN", &format!("CLIENT{member}"));
            let line = line.replace(" N", &format!(" {member}"));
            (path, format!("--request-id restriction {line}"), speed)
        })
    })
}

#[test]
fn every_kind_of_command_is_classified() {
    // The error names the variants of the type.
    let Err(error) = serde_json::from_value::<Command>(json!({"none": null})) else { panic!() };
    let kinds = Vec::from_iter(RESTRICTIONS.iter().map(|(kind, _)| format!("`{kind}`")));
    assert!(error.to_string().ends_with(&format!("one of {}", kinds.join(", "))), "{error}");
}

#[test]
fn no_order_enters_after_done_while_a_shadow_engine_is_held() {
    for (path, line, speed) in cases() {
        for held in [0, 1] {
            let case = format!("{line}, {path:?}, shadow engine {} held", held + 1);
            let mut venue = venue(path);
            venue.rig.hosts[held].admin.is_shadow_held = true;
            let sent_at = venue.rig.now;
            let response = venue.operate(&line);
            assert!(!response.to_string().contains("is down"), "{case}: {response}");
            if speed == AtOnce {
                assert_eq!(response["ok"], true, "{case}: {response}");
                assert!(venue.rig.now - sent_at < 500 * MS, "{case}");
            } else if response["ok"] == false {
                venue.rig.hosts[held].admin.is_shadow_held = false;
                let retry = venue.operate(&line);
                assert_eq!(retry["ok"], true, "{case}: {response}, then {retry}");
            }
            path.send_order(&mut venue, "after");
            assert_eq!(accepted(&mut venue, "after"), 0, "{case}: {response}");
        }
    }
}

#[test]
fn a_link_that_returns_carries_no_order_that_a_restriction_forbids() {
    for (path, line, _) in cases() {
        let case = format!("{line}, {path:?}");
        let mut venue = venue(path);
        cut(&mut venue, 1);
        let response = venue.operate(&line);
        if response["ok"] == false {
            // A command for partition 2 alone is not executed.
            assert!(response.to_string().contains("partition 2 is down"), "{case}: {response}");
            continue;
        }

        // The link returns long before the administration's connection does.
        venue.rig.hosts[1].admin.are_calls_cut = true;
        venue.rig.is_cut[1] = false;
        for step in 0..100 {
            venue.rig.hosts[1].admin.are_calls_cut = step < 70;
            if path == Path::Routed {
                path.send_order(&mut venue, &format!("after{step}"));
            }
            venue.rig.run(10);
        }
        venue.rig.settle();
        path.send_order(&mut venue, "after");
        assert_eq!(accepted(&mut venue, "after"), 0, "{case}");
    }
}

fn open_orders(venue: &Venue) -> usize {
    venue.rig.engine(1).open_orders()
}

#[test]
fn the_copy_of_a_cancel_does_not_hit_newer_orders() {
    let mut venue = venue(Path::Direct);
    venue.rig.hosts[1].admin.is_shadow_held = true;
    assert_eq!(venue.operate_ok("cancel firm 4")["affected"], Value::from(1));
    Path::Direct.send_order(&mut venue, "newer");
    venue.rig.run(100);
    venue.rig.hosts[1].admin.is_shadow_held = false;
    venue.operate_ok("create firm 10");
    assert_eq!(open_orders(&venue), 1);
}

#[test]
fn the_last_of_a_restriction_and_its_lift_holds_whichever_arrives_first() {
    for (set, lift) in [("kill firm 4", "unblock firm 4"), ("phase * halted", "resume *")] {
        for (lines, is_restricted) in [(&[set, lift][..], false), (&[set, lift, set], true)] {
            let mut venue = venue(Path::Direct);
            venue.rig.hosts[1].admin.is_shadow_held = true;
            for line in lines {
                venue.send(line);
                venue.rig.run(50);
            }
            venue.rig.hosts[1].admin.is_shadow_held = false;
            for step in 0..20 {
                Path::Direct.send_order(&mut venue, &format!("meanwhile{step}"));
                venue.rig.run(2);
            }
            venue.operate_ok("create firm 10");
            Path::Direct.send_order(&mut venue, "after");
            assert_eq!(accepted(&mut venue, "after"), usize::from(!is_restricted), "{lines:?}");
            assert!(!is_restricted || accepted(&mut venue, "meanwhile") == 0, "{lines:?}");
        }
    }
}

#[test]
fn a_cancel_passes_a_returning_link_that_still_lacks_the_restrictions() {
    let mut venue = venue(Path::Routed);
    cut(&mut venue, 1);
    venue.operate_ok("block firm 2");
    venue.rig.hosts[1].admin.are_calls_cut = true;
    venue.rig.is_cut[1] = false;
    let returned_at = venue.rig.now;
    venue.wait_until("the link is up", |venue| venue.rig.links(0)[0].is_up);
    assert!(venue.rig.now - returned_at < 500 * MS);
    let head = venue.rig.next(0, 1).unwrap();
    let cancel = engine_rig::commands::cancel(head, "c", "before", Side::Buy);
    venue.rig.send(0, &j::CancelOrder { instrument: 2.into(), ..cancel });
    venue.rig.run(100);
    assert_eq!(open_orders(&venue), 0);
}

#[test]
fn an_order_is_routed_as_soon_as_its_instrument_is_listed() {
    let mut venue = venue(Path::Routed);
    for number in 4..=8_u32 {
        let sent = venue.send(&format!(
            "create instrument NEW{number} tick=1 lot=1 quantity_max=9 partition=2"
        ));
        // Traffic delays the link's confirmations.
        while venue.reply_to(sent).is_none() {
            let id = venue.rig.now.to_string();
            Path::Routed.send_order(&mut venue, &id);
            venue.rig.step();
        }
        let head = venue.rig.next(0, 1).unwrap();
        let new = order(head, &format!("first{number}"), Side::Buy, "1", "1");
        venue.rig.send(0, &j::NewOrder { instrument: number.into(), ..new });
    }
    assert_eq!(accepted(&mut venue, "first"), 5);
}

#[test]
fn an_older_command_that_waits_for_a_shadow_engine_undoes_no_restriction() {
    for (older, restriction) in [
        ("resume TWO", "phase TWO halted"),
        ("phase TWO continuous", "phase TWO halted"),
        ("set session CLIENT1 instruments=ONE,TWO", "suspend session CLIENT1"),
    ] {
        let mut venue = venue(Path::Web);
        let is_change = older.starts_with("set");
        let version = |venue: &Venue| venue.rig.engine(0).admin().catalog.version();
        let before = version(&venue);
        venue.send(older);
        // Partition 2 tries a change first, and must then get its copy.
        venue.wait_until("it is on its way", |venue| !is_change || version(venue) != before);
        venue.rig.hosts[1].admin.is_shadow_held = true;
        venue.rig.run(400);
        venue.operate_ok(restriction);

        // Without partition 1's shadow engine, no further copy repairs it.
        venue.rig.hosts[0].admin.is_shadow_held = true;
        venue.rig.hosts[1].admin.is_shadow_held = false;
        venue.rig.run(400);
        Path::Web.send_order(&mut venue, "after");
        assert_eq!(accepted(&mut venue, "after"), 0, "{older}");
        venue.rig.hosts[0].admin.is_shadow_held = false;
        venue.operate_ok("create firm 10");
        Path::Web.send_order(&mut venue, "after-all");
        assert_eq!(accepted(&mut venue, "after"), 0, "{older}");
    }
}

#[test]
fn a_kill_waits_for_no_shadow_engine_after_a_restore_of_the_first_partition() {
    let mut venue = venue(Path::Direct);
    let backup = venue.rig.back_up(0);
    for _ in 0..20 {
        super::run_all(&mut venue, &["block firm 2", "unblock firm 2"]);
    }
    venue.restore(0, backup);
    super::restores::reconcile(&mut venue);
    venue.operate_ok("reopen");
    venue.rig.hosts[1].admin.is_shadow_held = true;
    assert_eq!(open_orders(&venue), 1);
    venue.operate_ok("kill firm 4");
    assert_eq!(open_orders(&venue), 0);
}

#[test]
fn a_suspended_session_does_not_keep_other_members_off_a_returning_link() {
    let mut venue = venue(Path::Routed);
    venue.rig.hosts[1].admin.is_shadow_held = true;
    venue.operate_ok("suspend session CLIENT2");
    cut(&mut venue, 1);
    venue.rig.settle();
    Path::Routed.send_order(&mut venue, "after");
    assert_eq!(accepted(&mut venue, "after"), 1);
}
