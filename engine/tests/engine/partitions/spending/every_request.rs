//! Sends every kind of request in every situation, for every kind of sender.
//!
//! The sender has a bid, which another member keeps trying to hit. A stranger on the same session or
//! in the same firm has a trade, and a lower bid with the same ListID.

use super::funded;
use crate::common;
use crate::common::commands::{cancel, list_entry, name, order, order_list, replace, slot_of};
use crate::partitions::transfers::text;
use crate::partitions::venue::{DROP_COPIES, Venue, boolean, routed_venue, session};
use engine::log::command::{FOR_CUSTOMER, GRANULE_BYTES, seal_slot};
use engine::log::simulated::Faults;
use engine::state::request_kind::RequestKind as Kind;
use engine_rig::partitions::script::{extended, mass_action, quote};
use engine_rig::reports::Output;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AccountPart, Acknowledge, CommandFlags, CommandHead, ListType, MassActionScope, MassActionType,
    RequestKind as FixForm, Side, TimeInForce,
};

const TAKER: u32 = 3;
const WEB_GATEWAY: u32 = DROP_COPIES[0];
const CUSTOMERS: u32 = 6;

const CANCELS: [Kind; 5] =
    [Kind::Cancel, Kind::ListCancel, Kind::QuoteCancel, Kind::MassCancel, Kind::Kill];
const OTHERS: [Kind; 13] = [
    Kind::NewOrder,
    Kind::OrderList,
    Kind::OrderBatch,
    Kind::Quote,
    Kind::Replace,
    Kind::Block,
    Kind::OrderStatus,
    Kind::ListStatus,
    Kind::MassStatus,
    Kind::InstrumentList,
    Kind::AccountQuery,
    Kind::TestRequest,
    Kind::Logout,
];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Situation {
    AtOnce,
    BehindJob,
    BehindFunds,
    Routed,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Sender {
    Session(u32),
    /// Behind session 1.
    HubFirm(&'static str),
    /// By the number of its account.
    Customer(u32),
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Variant {
    Plain,
    /// The bid is sent behind whatever waits.
    LateBid,
    /// The same, and the hub itself cancels its firm's bid.
    LateBidOfHub,
    /// An account query is for positions instead of trades.
    Positions,
}

#[derive(Clone, Copy, Debug)]
struct Case {
    kind: Kind,
    variant: Variant,
    situation: Situation,
    sender: Sender,
    stranger: Sender,
}

struct Run {
    venue: Venue,
    instrument: u32,
}

impl Run {
    /// Two partitions, whose slices have one step.
    fn new(situation: Situation) -> Self {
        let mut venue = funded(routed_venue(2, 7, Faults::default()));
        let customers = j::SessionDefine {
            comp_id: text("CUSTOMERS"),
            firm: 1.into(),
            customers: boolean(true),
            is_direct: boolean(true),
            ..Message::ZERO
        };
        for host in &mut venue.hosts {
            host.admin.definitions.push(slot_of(&customers));
            host.admin
                .definitions
                .push(slot_of(&j::VenueDefine { slice_steps: 1.into(), ..common::venue() }));
        }
        venue.settle();
        Self { venue, instrument: if situation == Situation::Routed { 2 } else { 1 } }
    }

    /// Returns the MsgSeqNum.
    fn send(&mut self, sender: Sender, command: impl FnOnce(CommandHead) -> Vec<u8>) -> u64 {
        let session = match sender {
            Sender::Session(session) => session,
            Sender::HubFirm(_) => 1,
            Sender::Customer(_) => WEB_GATEWAY,
        };
        let mut head = self.venue.next(0, session).unwrap();
        match sender {
            Sender::Session(_) => {}
            Sender::HubFirm(_) => head.flags = CommandFlags::ON_BEHALF_OF,
            Sender::Customer(account) => head.set_on_behalf_of(FOR_CUSTOMER + account),
        }
        let mut slot = command(head);
        if let Sender::HubFirm(comp_id) = sender {
            slot.extend([0; GRANULE_BYTES - 24]);
            slot.extend(text::<24>(comp_id));
            slot = sealed(slot);
        }
        self.venue.hosts[0].inputs.0.push_back(slot);
        head.msg_seq_num.get()
    }

    fn terms(&self, sender: Sender, id: &str, side: Side, qty: &str, price: &str) -> j::NewOrder {
        let account = match sender {
            Sender::Customer(account) => session(account).account,
            _ => [0; 16],
        };
        j::NewOrder {
            account,
            instrument: self.instrument.into(),
            ..order(CommandHead::ZERO, id, side, qty, price)
        }
    }

    fn enter(&mut self, sender: Sender, new: j::NewOrder) {
        self.send(sender, |head| slot_of(&j::NewOrder { head, ..new }));
    }

    fn bid_in_list(&mut self, sender: Sender, id: &str, price: &str) {
        let new = self.terms(sender, id, Side::Buy, "1", price);
        let details = j::OrderDetails { list_id: name("L"), ..Message::ZERO };
        self.send(sender, |head| extended(&j::NewOrder { head, ..new }, &details));
    }

    /// Enters the order that a cancel of this case ends.
    fn enter_bid(&mut self, case: Case) {
        let instrument = self.instrument;
        if case.kind == Kind::QuoteCancel && is_permitted(case) {
            self.send(case.sender, |head| quote(head, 9, &[instrument]));
        } else {
            self.bid_in_list(case.sender, "bid", "7");
        }
    }

    fn take_down_to(&mut self, price: &str) {
        let taker = Sender::Session(TAKER);
        let new = self.terms(taker, &self.venue.now.to_string(), Side::Sell, "3", price);
        self.enter(
            taker,
            j::NewOrder { time_in_force: TimeInForce::ImmediateOrCancel.into(), ..new },
        );
        self.venue.step();
    }

    /// Sends an order that has to wait. The next requests go into the same batch.
    fn obstruct(&mut self, Case { situation, sender, .. }: Case) {
        if situation == Situation::BehindJob {
            for number in 0..6 {
                self.enter(
                    sender,
                    self.terms(sender, &format!("offer{number}"), Side::Sell, "1", "20"),
                );
            }
            self.venue.settle();
            self.send(sender, |head| {
                let all =
                    mass_action(head, "job", MassActionType::Cancel, MassActionScope::Session);
                slot_of(&j::MassAction { instrument: 1.into(), side: Side::Sell.code(), ..all })
            });
        } else if situation == Situation::BehindFunds {
            // An order draws most of the account's funds to partition 2, which then falls silent.
            let owner = Sender::Session(1);
            let new = self.terms(owner, "draws", Side::Buy, "100", "1");
            self.enter(
                owner,
                j::NewOrder {
                    instrument: 2.into(),
                    time_in_force: TimeInForce::ImmediateOrCancel.into(),
                    ..new
                },
            );
            self.venue.settle();
            self.venue.is_cut[1] = true;
        }
        self.enter(sender, self.terms(sender, "first", Side::Buy, "60", "1"));
    }
}

fn sealed(mut slot: Vec<u8>) -> Vec<u8> {
    let written = slot.len();
    seal_slot(&mut slot, written);
    slot
}

/// The request with the name r1. `new` has its head, account and instrument.
fn request(case: Case, new: j::NewOrder) -> Vec<u8> {
    let j::NewOrder { head, account, instrument, cl_ord_id: id, .. } = new;
    let details =
        j::RequestDetails { request_id: id, acknowledge: Acknowledge::All.into(), ..Message::ZERO };
    let mass = |action| slot_of(&mass_action(head, "r1", action, MassActionScope::Session));
    let query = |part: AccountPart| j::AccountRequest {
        head,
        request_id: id,
        part: part.into(),
        ..Message::ZERO
    };
    let second = j::NewOrder { cl_ord_id: name("second"), ..new };
    match case.kind {
        Kind::NewOrder => slot_of(&new),
        Kind::OrderList => {
            let list = j::NewOrderList {
                head,
                account,
                instrument,
                list_id: id,
                list_type: ListType::OneTriggersOther.into(),
                ..j::NewOrderList::ZERO
            };
            order_list(
                &list,
                &[&new, &j::NewOrder { side: Side::Sell.into(), ..second }].map(list_entry),
            )
        }
        Kind::OrderBatch => {
            let mut slot =
                [slot_of(&j::OrderBatch { head }), slot_of(&second), slot_of(&new)].concat();
            slot[14] = GRANULE_BYTES as u8; // The extension offset.
            sealed(slot)
        }
        Kind::Quote => quote(head, 1, &[instrument.get()]),
        Kind::Replace => slot_of(&j::ReplaceOrder {
            instrument,
            ..replace(head, "r1", "bid", Side::Buy, "2", "7")
        }),
        Kind::Cancel => {
            slot_of(&j::CancelOrder { instrument, ..cancel(head, "r1", "bid", Side::Buy) })
        }
        Kind::ListCancel | Kind::ListStatus => slot_of(&j::ListRequest {
            head,
            list_id: name("L"),
            cancels: boolean(case.kind == Kind::ListCancel),
        }),
        Kind::QuoteCancel => {
            extended(&j::QuoteCancel { head, quote_id: 1.into(), ..Message::ZERO }, &details)
        }
        Kind::MassCancel => mass(MassActionType::Cancel),
        Kind::Kill => mass(MassActionType::Kill),
        Kind::Block => mass(MassActionType::Block),
        Kind::OrderStatus => slot_of(&j::OrderStatusRequest {
            head,
            cl_ord_id: name("bid"),
            ord_status_req_id: id,
            ..Message::ZERO
        }),
        Kind::MassStatus => {
            slot_of(&j::OrderMassStatusRequest { head, mass_status_req_id: id, ..Message::ZERO })
        }
        Kind::InstrumentList => extended(
            &j::InstrumentListRequest { head, request_id: 1.into(), ..Message::ZERO },
            &details,
        ),
        Kind::AccountQuery if case.variant == Variant::Positions => {
            slot_of(&query(AccountPart::PositionsSubscribe))
        }
        Kind::AccountQuery => extended(
            &j::AccountRequest { account, ..query(AccountPart::Trades) },
            &j::RequestDetails { kind: FixForm::Subscribe.into(), ..details },
        ),
        Kind::TestRequest => slot_of(&j::TestRequest { head, test_req_id: text("r1") }),
        Kind::Logout => slot_of(&j::Logout { head }),
        Kind::FinishedSending | Kind::NoRequest => unreachable!("no FIX request"),
    }
}

/// Whether the venue executes a cancel of this case.
fn is_permitted(case: Case) -> bool {
    !matches!((case.sender, case.kind), (Sender::Customer(_), Kind::ListCancel | Kind::QuoteCancel))
}

fn play(case: Case) -> Result<(), String> {
    let mut run = Run::new(case.situation);
    let is_late = matches!(case.variant, Variant::LateBid | Variant::LateBidOfHub);
    run.bid_in_list(case.stranger, "stranger-filled", "3");
    run.bid_in_list(case.stranger, "stranger-open", "2");
    run.venue.settle();
    run.take_down_to("3");
    run.venue.settle();
    if !is_late {
        run.enter_bid(case);
        run.venue.settle();
    }
    run.obstruct(case);
    let start = run.venue.engine(0).seq();
    if is_late {
        run.enter_bid(case);
    }

    let new = run.terms(case.sender, "r1", Side::Buy, "1", "1");
    let sender =
        if case.variant == Variant::LateBidOfHub { Sender::Session(1) } else { case.sender };
    let number = run.send(sender, |head| request(case, j::NewOrder { head, ..new }));
    for step in 0..60 {
        run.venue.is_cut[1] &= step < 30;
        run.take_down_to("7");
    }
    run.venue.settle();
    run.take_down_to("2");
    run.venue.settle();

    let events = run.venue.events(0);
    let events = &events[events.partition_point(|event| event.head.seq.get() <= start) - 1..];
    let has_waited = events.iter().any(|event| event.get::<j::Postponed>().is_some());
    assert!(
        has_waited || matches!(case.situation, Situation::AtOnce | Situation::Routed),
        "{case:?}"
    );
    let mut reports = Output::all(events);
    reports.retain(|report| {
        [1, 2, WEB_GATEWAY, CUSTOMERS].contains(&report.session)
            && matches!(report.get("copyOf"), "" | "0")
    });
    check(case, number, &reports).map_err(|fault| format!("{case:?}: {fault}\n{reports:#?}"))
}

fn check(case: Case, number: u64, reports: &[Output]) -> Result<(), &'static str> {
    let is_fill = |report: &Output| report.kind() == "ExecutionReportTrade";
    let (of_stranger, own): (Vec<_>, Vec<_>) =
        reports.iter().partition(|report| report.text.contains("stranger"));
    let [last_fill] = of_stranger[..] else { return Err("it sees the stranger's orders") };
    if !is_fill(last_fill) {
        return Err("it has ended the stranger's order");
    }

    let ends_response = |report: &Output| match report.kind() {
        "ListStatus" | "LogoutSent" => true,
        "BusinessReject" => report.get("refSeqNum") == number.to_string(),
        _ => report.ends().is_some_and(|name| name == "r1") && report.get("result") != "Changed",
    };
    if own.iter().filter(|report| ends_response(report)).count() != 1 {
        return Err("it has not exactly one response");
    }

    let mut routed = own.iter().filter(|report| {
        !["LogonAccepted", "HeartbeatSent", "LogoutSent"].contains(&report.kind())
    });
    let has_own_route = |report: &&Output| match case.sender {
        Sender::HubFirm(_) => ![0, last_fill.third_party].contains(&report.third_party),
        _ => report.third_party == 0,
    };
    if !routed.all(has_own_route) {
        return Err("a report has the wrong route");
    }

    let is_cancelled = CANCELS.contains(&case.kind) && is_permitted(case);
    match own.iter().any(|report| is_fill(report)) {
        true if is_cancelled => Err("the bid trades after its cancel"),
        false if !is_cancelled => Err("the bid does not trade"),
        _ => Ok(()),
    }
}

fn play_all(sender: Sender, stranger: Sender, situations: &[Situation]) {
    let mut requests =
        Vec::from_iter(CANCELS.iter().chain(&OTHERS).map(|kind| (*kind, Variant::Plain)));
    requests.extend(CANCELS.map(|kind| (kind, Variant::LateBid)));
    requests.push((Kind::AccountQuery, Variant::Positions));
    if matches!(sender, Sender::HubFirm(_)) {
        requests.push((Kind::Cancel, Variant::LateBidOfHub));
    }
    let mut faults = Vec::new();
    for &situation in situations {
        for &(kind, variant) in &requests {
            faults.extend(play(Case { kind, variant, situation, sender, stranger }).err());
        }
    }
    let titles = Vec::from_iter(faults.iter().flat_map(|fault| fault.lines().next()));
    assert!(faults.is_empty(), "{titles:#?}\n{}", faults[0]);
}

const SITUATIONS: [Situation; 4] =
    [Situation::AtOnce, Situation::BehindJob, Situation::BehindFunds, Situation::Routed];

#[test]
fn a_session_can_send_every_request_in_every_situation() {
    play_all(Sender::Session(1), Sender::Session(2), &SITUATIONS);
}

#[test]
fn a_firm_behind_a_hub_can_send_every_request_in_every_situation() {
    play_all(Sender::HubFirm("ONE"), Sender::HubFirm("TWO"), &SITUATIONS);
}

/// A web gateway connects to each partition, so nothing is routed.
#[test]
fn a_customer_gets_one_response_to_every_request_in_every_situation() {
    play_all(Sender::Customer(1), Sender::Customer(2), &SITUATIONS[..3]);
}

#[test]
fn a_cancel_that_reaches_the_stranger_is_found() {
    let case = Case {
        kind: Kind::MassCancel,
        variant: Variant::Plain,
        situation: Situation::AtOnce,
        sender: Sender::Session(1),
        stranger: Sender::HubFirm("TWO"),
    };
    assert!(play(case).unwrap_err().contains("it has ended the stranger's order"));
}

#[test]
fn the_hubs_cancel_of_a_waiting_replace_ends_the_order_of_that_firm() {
    let case = Case {
        kind: Kind::Cancel,
        variant: Variant::Plain,
        situation: Situation::BehindFunds,
        sender: Sender::HubFirm("ONE"),
        stranger: Sender::Session(1),
    };
    let mut run = Run::new(case.situation);
    run.bid_in_list(case.stranger, "x", "2");
    run.bid_in_list(case.sender, "x", "7");
    run.obstruct(case);
    run.send(case.sender, |head| slot_of(&replace(head, "r", "x", Side::Buy, "2", "7")));
    run.send(Sender::Session(1), |head| slot_of(&cancel(head, "c", "r", Side::Buy)));
    run.venue.run(40);
    let reports = Output::all(&run.venue.events(0));
    let response = reports.iter().find(|report| report.get("clOrdId") == "c").unwrap();
    assert_eq!([response.kind(), response.get("price")], ["ExecutionReportCanceled", "7"]);
}
