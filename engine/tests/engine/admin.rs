//! Admin requests: retries, interruptions, retention, and the ledger against a simple model.

use crate::common::commands::{conn, head, logon};
use crate::common::{Rig, limits, session};
use crate::oracle::random::Random;
use engine::log::admin_request::{Change, RUN_BYTES_MAX, encode};
use engine::state::admin::requests::RETENTION_NS;
use engine::{Commands, Engine};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AdminResult as R, Boolean, CommandHead, Decimal8, EntityKind, LedgerKind, SessionAction,
};
use std::collections::BTreeMap;
use testkit::tier::cases;

#[test]
fn a_request_id_is_executed_once_for_the_retention_period() {
    let mut rig = venue();
    let deposit = [step(&j::Transfer {
        firm: 1.into(),
        account: text("ACCOUNT1"),
        asset: text("EUR"),
        amount: Decimal8::new(5),
        ..Message::ZERO
    })];
    assert_eq!(request(&mut rig, "a", 1, &deposit), (R::Done, false));
    rig.send(&j::TermStarted { term: 2.into(), ..Message::ZERO });
    rig.now += RETENTION_NS;
    assert_eq!(request(&mut rig, "a", 1, &deposit), (R::Done, true));
    assert_eq!(request(&mut rig, "a", 2, &deposit), (R::RequestIdReused, true));
    assert_eq!(balance(&rig, 0), (5, 0));
    rig.now += 1;
    assert_eq!(request(&mut rig, "a", 1, &deposit), (R::Done, false));
    assert_eq!(rig.engine.admin().requests.after(0).count(), 1);
    rig.check_replay();
}

#[test]
fn a_failed_step_stores_nothing_and_skips_the_rest() {
    let mut rig = venue();
    let mut shrinks = step(&j::VenueDefine { sessions_max: 1.into(), ..crate::common::venue() });
    shrinks.put(b"limits", b"small");
    let steps = [shrinks, step(&j::FirmDefine { firm: 9.into(), ..Message::ZERO })];
    assert_eq!(request(&mut rig, "a", 1, &steps), (R::InUse, false));
    assert_eq!(request(&mut rig, "a", 1, &steps), (R::InUse, true));
    assert_eq!(rig.engine.limits().sessions_max, limits().sessions_max);
    assert_eq!(rig.engine.admin().catalog.version(), 0);
    assert_eq!(rig.engine.risk().accounts().find_firm(9), None);
}

#[test]
fn a_failover_after_any_run_leaves_catalog_and_engine_in_agreement() {
    let firms = 11..=14_u8;
    let value = |firm: u8| vec![firm; RUN_BYTES_MAX / 3 * usize::from(firm - 10)];
    let define = |firm: u8| {
        let mut step = step(&j::FirmDefine { firm: u32::from(firm).into(), ..Message::ZERO });
        step.put(&[firm], &value(firm));
        step
    };
    let steps: Vec<Change> = firms.clone().map(define).collect();
    let all = runs("a", 1, &steps);
    assert!(all.len() > 3 && all.iter().all(|run| run.len() <= RUN_BYTES_MAX));
    for logged in 1..all.len() {
        let mut rig = venue();
        send(&mut rig, &all[..logged]);
        let events = rig.send(&j::TermStarted { term: 2.into(), ..Message::ZERO });
        assert_eq!(
            events.iter().find_map(|event| event.get::<j::AdminFinished>()).unwrap().result,
            R::Interrupted.into()
        );
        for firm in firms.clone() {
            let is_defined = rig.engine.risk().accounts().find_firm(firm.into()).is_some();
            assert_eq!(rig.engine.admin().catalog.get(&[firm]).is_some(), is_defined);
        }
        assert_eq!(request(&mut rig, "a", 1, &steps), (R::Done, false));
        let stored =
            rig.engine.admin().catalog.changes_since(0).map(|entry| entry.value().to_vec());
        assert!(stored.eq(firms.clone().map(value)));
        rig.check_replay();
    }
}

#[test]
fn a_logon_that_was_received_before_a_revocation_is_rejected() {
    let mut rig = venue();
    let revoke = j::SessionControl {
        comp_id: text("CLIENT1"),
        action: SessionAction::Revoke.into(),
        ..Message::ZERO
    };
    request(&mut rig, "a", 1, &[step(&revoke)]);
    for (received, is_accepted) in [(rig.now - 1, false), (rig.now + 1, true)] {
        rig.now += 1;
        rig.send(&logon(CommandHead { received: received.into(), ..head(1, conn(1, 1), 1) }, 30));
        assert_eq!(rig.engine.sessions()[0].bound.is_some(), is_accepted);
    }
}

#[test]
fn random_ledger_entries_agree_with_a_model() {
    let mut results = BTreeMap::<u8, u32>::new();
    for seed in 1..=cases(40) {
        let (mut rig, mut random, mut model) = (venue(), Random(seed), Model::default());
        let mut sent: Vec<Entry> = Vec::new();
        for n in 0..200 {
            let entry =
                if n % 5 == 4 { random.pick(&sent) } else { model.random_entry(&mut random) };
            sent.push(entry);
            let (result, _) = request(&mut rig, &n.to_string(), 1, &[step(&entry.command())]);
            assert_eq!(result, model.book(entry), "seed {seed}: {entry:?}");
            assert_eq!(
                [balance(&rig, 0), balance(&rig, 1)],
                [model.balance(0), model.balance(1)],
                "seed {seed}"
            );
            assert!(rig.engine.risk().sums_to_zero());
            *results.entry(result.code()).or_default() += 1;
        }
        rig.check_replay();
    }
    assert_eq!(results.len(), 5, "{results:?}");
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Entry {
    reference: u64,
    kind: LedgerKind,
    amount: i128,
    from: Option<usize>,
    to: Option<usize>,
    hold: Option<u64>,
}

impl Entry {
    fn command(&self) -> j::LedgerPost {
        let firm = |at: Option<usize>| at.map_or(0, |at| at as u32 + 1);
        let account = |at| text(&format!("ACCOUNT{}", firm(at)));
        j::LedgerPost {
            reference: text(&self.reference.to_string()),
            hold: self.hold.map_or([0; 128], |hold| text(&hold.to_string())),
            asset: text("EUR"),
            amount: Decimal8::new(self.amount as i64),
            kind: self.kind.into(),
            from_firm: firm(self.from).into(),
            from_account: account(self.from),
            to_firm: firm(self.to).into(),
            to_account: account(self.to),
            ..Message::ZERO
        }
    }
}

/// Everything follows from the list of booked entries.
#[derive(Default)]
struct Model(Vec<Entry>);

impl Model {
    fn random_entry(&self, random: &mut Random) -> Entry {
        use LedgerKind::{Deposit, Hold, Release, Transfer, Withdrawal};
        let holds: Vec<u64> =
            self.0.iter().filter(|e| e.kind == Hold).map(|e| e.reference).chain([0]).collect();
        let (a, hold) = (random.pick(&[0, 1]), Some(random.pick(&holds)));
        let maybe = random.pick(&[None, hold]);
        let (kind, from, to, hold) = random.pick(&[
            (Deposit, None, Some(a), None),
            (Withdrawal, Some(a), None, maybe),
            (Transfer, Some(a), Some(1 - a), maybe),
            (Hold, Some(a), None, None),
            (Release, Some(a), None, hold),
        ]);
        Entry {
            reference: random.next() % 500,
            kind,
            amount: random.pick(&[1, 2, 5, 50, i64::MAX.into()]),
            from,
            to,
            hold,
        }
    }

    fn sum(&self, counts: impl Fn(&Entry) -> bool) -> i128 {
        self.0.iter().filter(|e| counts(e)).map(|e| e.amount).sum()
    }

    /// Total and held.
    fn balance(&self, account: usize) -> (i128, i128) {
        let of = |counts: fn(&Entry) -> bool| self.sum(|e| e.from == Some(account) && counts(e));
        let paid = of(|e| matches!(e.kind, LedgerKind::Withdrawal | LedgerKind::Transfer));
        (
            self.sum(|e| e.to == Some(account)) - paid,
            of(|e| e.kind == LedgerKind::Hold) - of(|e| e.hold.is_some()),
        )
    }

    fn book(&mut self, entry: Entry) -> R {
        if let Some(first) = self.0.iter().find(|e| e.reference == entry.reference) {
            return if *first == entry { R::AlreadyBooked } else { R::ReferenceReused };
        }
        let held = self.sum(|e| {
            Some(e.reference) == entry.hold && e.kind == LedgerKind::Hold && e.from == entry.from
        });
        let available = match (entry.hold, entry.from) {
            (Some(_), _) if held == 0 => return R::UnknownHold,
            (Some(_), _) => held - self.sum(|e| e.hold == entry.hold),
            (None, Some(from)) => self.balance(from).0 - self.balance(from).1,
            (None, None) => entry.amount,
        };
        if entry.amount > available {
            return R::InsufficientBalance;
        }
        self.0.push(entry);
        R::Done
    }
}

/// Two firms with an account each, and the asset EUR.
fn venue() -> Rig {
    let mut rig = Rig::new(
        limits(),
        &[1, 2].map(|n| j::SessionDefine { firm: n.into(), ..session(n, false, 0) }),
    );
    let asset = j::StatusSet { name: text("EUR"), kind: EntityKind::Asset.into(), ..Message::ZERO };
    assert_eq!(request(&mut rig, "setup", 1, &[step(&asset)]), (R::Done, false));
    rig
}

fn balance(rig: &Rig, account: u32) -> (i128, i128) {
    let balance = rig.engine.risk().balance(account, &text("EUR")).unwrap();
    (balance.total, balance.reserved)
}

pub(crate) fn step<M: Message>(command: &M) -> Change {
    let mut step = Change::default();
    step.push(command);
    step
}

fn runs(id: &str, digest: u64, steps: &[Change]) -> Vec<Vec<u8>> {
    let request = j::AdminRequest { request_id: text(id), digest: digest.into(), ..Message::ZERO };
    encode(CommandHead::for_admin_ticket(1), Some(&request), steps)
}

/// The result, and whether it is that of an earlier request.
pub(crate) fn request(rig: &mut Rig, id: &str, digest: u64, steps: &[Change]) -> (R, bool) {
    let [finished] = send(rig, &runs(id, digest, steps))[..] else {
        panic!("a request has one result")
    };
    (finished.result.known().unwrap(), finished.repeated == Boolean::True.into())
}

/// Restores the engine from a snapshot after every command.
fn send(rig: &mut Rig, runs: &[Vec<u8>]) -> Vec<j::AdminFinished> {
    let mut finished = Vec::new();
    for slot in Commands::new(&runs.concat()) {
        finished
            .extend(rig.send_slot(slot).iter().filter_map(|event| event.get::<j::AdminFinished>()));
        let mut snapshot = Vec::new();
        rig.engine.save(&mut |piece| snapshot.extend(piece));
        rig.engine = Engine::restore(limits(), &snapshot).unwrap();
    }
    finished
}

fn text<const N: usize>(text: &str) -> [u8; N] {
    fill_text(text.as_bytes()).unwrap()
}
