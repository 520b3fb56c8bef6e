//! Old references, reversals and approvals, as the engine itself enforces them.

use crate::common::commands::slot_of;
use crate::common::{limits, newest_rules, session, venue};
use engine::log::admin_request::{Change, encode};
use engine::state::admin::references::{old_booking, open_holds};
use engine::state::admin::requests::RETENTION_NS;
use engine::{Commands, Engine, Event, Step};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::types::{
    AdminResult as R, Boolean, CommandHead, Decimal8, EntityKind, LedgerKind,
};
use sbe_schemas::{Amount, journal as j};
use testkit::allocations::live_bytes;

#[test]
fn an_old_reference_takes_at_most_32_bytes_and_is_never_booked_again() {
    let (mut venue, count) = (Venue::new(newest_rules()), testkit::tier::cases(100_000) as i64);
    let reference = |n: i64| format!("0x{n:064x}");
    let mut book = |numbers: std::ops::Range<i64>| {
        for n in numbers {
            // So a hundred entries and requests are recent at any time.
            venue.now += RETENTION_NS / 100;
            assert_eq!(venue.request("a", &deposit(&reference(n), 1)), R::Done);
        }
        live_bytes()
    };
    let (before, after) = (book(0..1000), book(1000..1000 + count));
    let bytes = (after - before) as f64 / count as f64;
    println!("{bytes:.1} bytes for each of {count} old references");
    assert!((28.0..=32.0).contains(&bytes), "{bytes}");

    venue.restore();
    for reference in (0..count).step_by(97).map(reference) {
        assert!(venue.engine.admin().ledger.get(reference.as_bytes()).is_none());
        assert!(old_booking(venue.engine.admin(), reference.as_bytes()).is_some());
        assert_eq!(venue.request("a", &deposit(&reference, 1)), R::AlreadyBooked);
        assert_eq!(venue.request("a", &deposit(&reference, 2)), R::ReferenceReused);
    }
    assert_eq!(venue.balance(), i128::from(1000 + count));
}

#[test]
fn entries_of_earlier_rules_become_old_but_an_open_hold_does_not() {
    let mut venue = Venue::new(j::RulesBegin { rules: 14.into(), ..newest_rules() });
    let (first, hold) = (deposit("first", 9), debit(LedgerKind::Hold, "hold", "", 4));
    assert_eq!([venue.request("a", &first), venue.request("a", &hold)], [R::Done; 2]);
    venue.now += RETENTION_NS + 1;
    assert_eq!(venue.request("a", &first), R::AlreadyBooked);
    assert!(venue.engine.admin().ledger.get(b"first").is_some());
    venue.restore();
    venue.send(&slot_of(&newest_rules()));
    assert_eq!(venue.request("a", &first), R::AlreadyBooked);
    assert!(venue.engine.admin().ledger.get(b"first").is_none());
    assert_eq!(open_holds(venue.engine.admin(), Some(0), 0).count(), 1);

    assert_eq!(venue.request("a", &debit(LedgerKind::Withdrawal, "paid", "hold", 4)), R::Done);
    assert_eq!(open_holds(venue.engine.admin(), None, 0).count(), 0);
    assert_eq!(venue.request("a", &hold), R::AlreadyBooked);
    assert!(old_booking(venue.engine.admin(), b"hold").is_some());

    assert_eq!(venue.request("a", &reversal("first", 8)), R::ReferenceReused);
    assert_eq!(venue.request("a", &reversal("other", 9)), R::NotFound);
    assert_eq!(venue.request("a", &reversal("first", 9)), R::Done);
    venue.restore();
    assert_eq!(venue.request("a", &reversal("first", 9)), R::AlreadyBooked);
    assert_eq!(venue.request("a", &first), R::AlreadyBooked);
    assert_eq!(venue.balance(), -4);
    assert!(venue.engine.risk().sums_to_zero());
}

#[test]
fn a_payout_and_a_chargeback_leave_the_same_debt_in_either_order() {
    let payout = debit(LedgerKind::Withdrawal, "paid", "hold", 200);
    for (rules, is_payout_first) in [(16_u32, true), (16, false), (15, false)] {
        let mut venue = Venue::new(j::RulesBegin { rules: rules.into(), ..newest_rules() });
        assert_eq!(venue.request("a", &deposit("card", 200)), R::Done);
        assert_eq!(venue.request("a", &debit(LedgerKind::Hold, "hold", "", 200)), R::Done);
        if is_payout_first {
            assert_eq!(venue.request("a", &payout), R::Done);
        }
        assert_eq!(venue.request("a", &reversal("card", 200)), R::Done);
        let results = [debit(LedgerKind::Withdrawal, "more", "", 1), payout];
        let results = results.map(|entry| venue.request("a", &entry));
        let expected = match (rules, is_payout_first) {
            (15, _) => ([R::InsufficientBalance; 2], 0),
            (_, true) => ([R::InDebt, R::AlreadyBooked], -200),
            _ => ([R::InDebt, R::Done], -200),
        };
        assert_eq!((results, venue.balance()), expected);
    }
}

#[test]
fn an_approval_permits_only_its_own_command_once_and_not_to_its_author() {
    let mut venue = Venue::new(newest_rules());
    let controls = j::AssetControls {
        asset: text("EUR"),
        approval_above: Amount::from_mantissa(5).wide(),
        needs_approval: Boolean::True.into(),
        ..Message::ZERO
    };
    assert_eq!(venue.request("key:a", &controls), R::Done);
    assert_eq!(venue.request("key:a", &deposit("small", 5)), R::Done);
    let large = deposit("large", 6);
    for _ in 0..2 {
        assert_eq!(venue.request("user:ann@a", &large), R::Forbidden);
    }
    venue.restore();
    let [id] = venue.engine.admin().pending_approvals().keys().copied().collect::<Vec<_>>()[..]
    else {
        panic!("a repeat waits under the same id")
    };
    let approve = |venue: &mut Venue, author, command: &j::LedgerPost| {
        let mut step = Change::default();
        step.push(&j::ApprovalSet {
            approval: id.into(),
            approves: Boolean::True.into(),
            ..Message::ZERO
        });
        step.push(command);
        venue.log(author, step)
    };
    assert_eq!(approve(&mut venue, "user:ann@b", &large), R::Forbidden);
    assert_eq!(approve(&mut venue, "key:b", &deposit("large", 7)), R::Forbidden);
    assert_eq!(venue.request("key:b", &large), R::Forbidden);
    assert_eq!(venue.balance(), 5);
    assert_eq!(approve(&mut venue, "key:b", &large), R::Done);
    assert_eq!(approve(&mut venue, "key:b", &large), R::NotFound);
    assert_eq!(venue.balance(), 11);
}

/// One account, and the asset EUR. It keeps no log, so that its memory is the engine's.
struct Venue {
    engine: Engine,
    now: u64,
}

impl Venue {
    fn new(rules: j::RulesBegin) -> Self {
        let mut it = Self { engine: Engine::new(limits()), now: 1 };
        let member = j::SessionDefine { firm: 1.into(), ..session(1, false, 0) };
        it.send(&[slot_of(&rules), slot_of(&venue()), slot_of(&member)].concat());
        let eur =
            j::StatusSet { name: text("EUR"), kind: EntityKind::Asset.into(), ..Message::ZERO };
        assert_eq!(it.request("a", &eur), R::Done);
        it
    }

    fn request<M: Message>(&mut self, author: &str, command: &M) -> R {
        let mut step = Change::default();
        step.push(command);
        self.log(author, step)
    }

    fn log(&mut self, author: &str, step: Change) -> R {
        let request_id = text(&format!("{:09}", self.engine.seq()));
        let request = j::AdminRequest { request_id, author: text(author), ..Message::ZERO };
        let head = CommandHead::for_admin_ticket(1);
        let events = self.send(&encode(head, Some(&request), &[step]).concat());
        events.iter().find_map(|it| it.get::<j::AdminFinished>()).unwrap().result.known().unwrap()
    }

    fn send(&mut self, slots: &[u8]) -> Vec<Event> {
        let mut events = Vec::new();
        for slot in Commands::new(slots) {
            let seq = self.engine.seq() + 1;
            self.engine.begin_batch(seq, self.now);
            assert_eq!(self.engine.step(&mut events), Step::Done);
            assert_eq!(self.engine.apply(seq, slot, &mut events), Step::Done);
            self.engine.end_batch(1, &mut events);
        }
        events
    }

    fn restore(&mut self) {
        let mut snapshot = Vec::new();
        self.engine.save(&mut |piece| snapshot.extend(piece));
        self.engine = Engine::restore(limits(), &snapshot).unwrap();
    }

    fn balance(&self) -> i128 {
        self.engine.risk().balance(0, &text("EUR")).unwrap().total
    }
}

fn deposit(reference: &str, amount: i64) -> j::LedgerPost {
    j::LedgerPost {
        reference: text(reference),
        asset: text("EUR"),
        amount: Decimal8::new(amount),
        kind: LedgerKind::Deposit.into(),
        to_firm: 1.into(),
        to_account: text("ACCOUNT1"),
        ..Message::ZERO
    }
}

fn debit(kind: LedgerKind, reference: &str, hold: &str, amount: i64) -> j::LedgerPost {
    j::LedgerPost {
        kind: kind.into(),
        hold: text(hold),
        from_firm: 1.into(),
        from_account: text("ACCOUNT1"),
        to_firm: 0.into(),
        ..deposit(reference, amount)
    }
}

/// Of a deposit.
fn reversal(reference: &str, amount: i64) -> j::LedgerReverse {
    let j::LedgerPost { reference, asset, kind, to_firm, to_account, .. } = deposit(reference, 0);
    let amount = Amount::from_mantissa(amount.into()).wide();
    j::LedgerReverse { reference, asset, amount, kind, to_firm, to_account, ..Message::ZERO }
}

fn text<const N: usize>(text: &str) -> [u8; N] {
    fill_text(text.as_bytes()).unwrap()
}
