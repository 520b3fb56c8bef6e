//! Debits that wait in the engine while their account trades, and while partitions fail.

use super::{assert_rejected, enter, placed, run_all};
use engine::state::partitions::debits::awaits_funds;
use engine::state::partitions::funds::booked;
use engine_rig::commands::{cancel, order};
use engine_rig::partitions::script::Script;
use sbe_schemas::header::fill_text;
use sbe_schemas::journal as j;
use sbe_schemas::types::Side;
use sbe_schemas::units::ONE;
use serde_json::Value;
use simulator::partitions::{Sent, USD, Venue};
use std::collections::BTreeMap;

/// Has at most one order, for 300 USD, which it moves from partition to partition.
#[derive(Default)]
struct Hopper {
    orders: u32,
    is_open: bool,
    /// The number that the venue gives its next report; 0: no request awaits one.
    awaited: u64,
}

impl Hopper {
    fn step(&mut self, venue: &mut Venue) {
        let next_out = venue.rig.engine(0).sessions()[0].next_out;
        if std::mem::replace(&mut self.awaited, next_out) == next_out {
            return;
        }
        let head = venue.rig.next(0, 1).unwrap();
        let instrument = (self.orders % 3 + 1).into();
        let id = self.orders.to_string();
        if self.is_open {
            let cancel = cancel(head, &format!("c{id}"), &id, Side::Buy);
            venue.rig.send(0, &j::CancelOrder { instrument, ..cancel });
            self.orders += 1;
        } else {
            venue
                .rig
                .send(0, &j::NewOrder { instrument, ..order(head, &id, Side::Buy, "3", "100") });
        }
        self.is_open = !self.is_open;
    }

    fn operate(&mut self, venue: &mut Venue, line: &str) -> Value {
        let sent = venue.send(line);
        loop {
            self.step(venue);
            venue.rig.step();
            if let Some(mut reply) = venue.reply_to(sent) {
                return reply["result"].take();
            }
        }
    }
}

/// The results of withdrawals of the 700 USD that are always free.
fn withdraw_beside_trading(seed: u64) -> BTreeMap<String, u32> {
    let mut venue = Venue::start(3, seed);
    enter(&mut venue, 1, "sell 1 ONE @ 900");
    let mut hopper = Hopper::default();
    let mut results = BTreeMap::new();
    for n in 0..30 {
        let withdrawal = |amount| {
            let partition = 1 + n % 3;
            format!(
                "--partition {partition} ledger withdrawal {amount} USD from=1/CLIENT1 reference=w{n}"
            )
        };
        if n % 4 == 0 {
            assert_eq!(hopper.operate(&mut venue, &withdrawal(USD + 1)), "InsufficientBalance");
        }
        let result = hopper.operate(&mut venue, &withdrawal(700));
        if result == "Done" {
            let deposit = format!("ledger deposit 700 USD to=1/CLIENT1 reference=d{n}");
            assert_eq!(hopper.operate(&mut venue, &deposit), "Done");
        }
        *results.entry(result.as_str().unwrap().into()).or_default() += 1;
    }
    assert!(hopper.orders > 30, "{}", hopper.orders);
    // An engine may be within a batch, which the replay would finish.
    venue.rig.settle();
    (0..3).for_each(|host| drop(venue.rig.events(host)));
    results
}

#[test]
fn a_member_who_trades_everywhere_withdraws_all_that_is_free() {
    for seed in crate::seeds(40) {
        assert_eq!(withdraw_beside_trading(seed), [("Done".into(), 30)].into(), "seed {seed}");
    }
}

/// A debit waits in partition 1 for the funds in partition 2, which is paused.
fn with_waiting(venue: &mut Venue, line: &str) -> Sent {
    let sent = venue.send(line);
    venue.wait_until("it waits", |venue| awaits_funds(venue.rig.engine(0), b"out"));
    venue.rig.hosts[1].paused_until = venue.rig.now + 500_000_000;
    sent
}

const WITHDRAWAL: &str = "--request-id w ledger withdrawal 800 USD from=1/CLIENT1 reference=out";

fn with_funds_in_second() -> Venue {
    let mut venue = Venue::start(2, 1);
    venue.operate_ok("ledger transfer 900 USD from=1/CLIENT1 to_partition=2 reference=placed");
    venue
}

#[test]
fn a_waiting_debit_outlasts_a_kill_and_is_booked_once() {
    let mut venue = with_funds_in_second();
    let first = with_waiting(&mut venue, WITHDRAWAL);
    let again = venue.send(WITHDRAWAL);
    let other_id = venue.send(&WITHDRAWAL.replace("id w", "id other"));
    venue.operate_ok("kill firm 1");
    let replies = [first, again, other_id].map(|sent| venue.await_reply(sent));
    assert!(replies.iter().all(|reply| reply["ok"] == true), "{replies:?}");
    assert_eq!(replies.map(|reply| reply["repeated"] == true), [false, true, true]);
    assert_eq!(placed(&mut venue), [0, 200]);
}

#[test]
fn a_debit_that_the_venue_cannot_cover_moves_nothing() {
    let mut venue = with_funds_in_second();
    assert_rejected(&mut venue, &WITHDRAWAL.replace("800", "1001"), "InsufficientBalance");
    assert_eq!(placed(&mut venue), [100, 900]);
}

#[test]
fn a_debit_that_meets_a_failure_can_be_sent_again() {
    for (host, result) in [(0, "Unknown"), (1, "Unavailable")] {
        let mut venue = with_funds_in_second();
        let sent = with_waiting(&mut venue, WITHDRAWAL);
        venue.rig.stop_for(host, 2_000_000_000);
        assert_eq!(venue.await_reply(sent)["result"], result);
        venue.rig.settle();
        assert_eq!(placed(&mut venue), [100, 900]);
        venue.operate_ok(WITHDRAWAL);
        assert_eq!(placed(&mut venue), [0, 200]);
    }
}

#[test]
fn an_approved_debit_does_not_run_once_it_is_rejected() {
    let mut venue = with_funds_in_second();
    run_all(&mut venue, &["set asset USD approval_above=500"]);
    let id = venue.operate(WITHDRAWAL)["data"]["approvals"][0].take();
    let approval = with_waiting(&mut venue, &format!("--as second approve {id}"));
    venue.operate_ok(&format!("reject {id}"));
    assert_eq!(venue.await_reply(approval)["result"], "NotFound");
    assert_eq!(placed(&mut venue).iter().sum::<i64>(), 1000);
}

/// Each entry is sent again until it has a result. 2/CLIENT2 has enough for all, whatever it trades.
#[test]
fn each_entry_is_booked_once_and_never_rejected_through_random_faults() {
    for seed in crate::seeds(60) {
        let mut venue = Venue::start(3, seed);
        venue.operate_ok("--partition 3 ledger deposit 90000 USD to=2/CLIENT2 reference=funds");
        let mut script = Script::new(seed);
        let mut unsent = Vec::from_iter((0..40).map(|n| {
            format!("--request-id w{n} ledger withdrawal 2000 USD from=2/CLIENT2 reference=w{n}")
        }));
        let mut open = Vec::new();
        venue.wait_until("all are booked", |venue| {
            if open.len() < 4 && script.dice.hits(30) {
                open.extend(unsent.pop().map(|line| (venue.send(&line), line)));
            }
            if script.dice.hits(50) {
                script.trade(&mut venue.rig);
            }
            if script.dice.hits(500) {
                venue.rig.disturb();
            }
            open.retain(|(sent, line)| {
                let Some(reply) = venue.reply_to(*sent) else { return true };
                assert_ne!(reply["outcome"], "rejected", "seed {seed}: {reply}");
                unsent.extend((reply["ok"] != true).then(|| line.clone()));
                false
            });
            open.is_empty() && unsent.is_empty()
        });
        venue.rig.settle();
        let mut owned = 0;
        for host in 0..3 {
            let engine = venue.rig.engine(host);
            let asset = engine.risk().money().find_asset(&fill_text(b"USD").unwrap()).unwrap();
            let accounts = 0..engine.risk().accounts().count();
            owned += accounts.map(|account| booked(engine, account, asset).total).sum::<i128>();
            drop(venue.rig.events(host));
        }
        assert_eq!(owned, i128::from(4 * USD + 10_000) * i128::from(ONE), "seed {seed}");
    }
}
