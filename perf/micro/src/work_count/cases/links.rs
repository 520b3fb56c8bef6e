//! The commands of partition 1 in a venue of two.

use super::*;
use crate::work_count::population::OPERATOR;
use sbe_schemas::Amount;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::types::{BalanceName, CommandHead};

/// The gateway in the head of an entry from partition 2.
const SECOND_PARTITION: u16 = 0xFFE2;

pub(super) fn entries(rig: &mut Rig, Roles { taker, empty, .. }: Roles) {
    let define =
        command!(PartitionDefine { epoch: 1_u32, queue_mib: 256_u32, number: 1_u8, count: 2_u8 });
    rig.case("first").operate(define).linear_in(Sessions, "each is routed or direct");
    rig.case("first")
        .operate(command!(LinkPeer { term: 1_u64, epoch: 1_u32, peer: 2_u8, rules: 17_u16 }))
        .linear_in(Accounts, "a new peer learns of all debts")
        .linear_in(Instruments, "a new peer learns of all halts");
    let up = command!(LinkState { number: 1_u64, epoch: 1_u32, peer: 2_u8, is_up: Boolean::True });
    rig.case("up").operate(up).linear_in(Sessions, "each can have a notice or a gather");
    rig.case("begun").operate(command!(LinkStall { is_stalled: Boolean::True }));
    rig.case("confirmation").operate(j::LinkState { number: 2.into(), ..up });
    let mut report = [0; 256];
    let length = Accepted::ZERO.encode(&mut report).expect("it fits");
    let fixed = command!(LinkReport { head: entry(1, taker), report_bytes: length as u8 });
    rig.case("relayed").send_slot(
        OPERATOR,
        j::LinkReport::NAME,
        followed_by(&fixed, &report[..length]),
    );
    rig.expect::<Accepted>(1);
    rig.case("out of sequence").operate(command!(LinkSession { head: entry(9, taker) }));

    let account = text::<16>(taker);
    let amount = Amount::ONE.wide();
    let asset = ASSETS[1];
    let reference = text::<128>(9);
    let asset_name = fill_text(&asset).expect("a code is shorter");
    let credit = command!(LinkCredit { head: entry(2, 0), to_account: account, to_firm: taker });
    rig.case("credited").operate(j::LinkCredit { reference, asset_name, amount, ..credit });
    let balance = BalanceName { firm: taker.into(), account, asset, asset_name, kind: 0 };
    rig.case("credited").operate(j::LinkFunds {
        balance,
        amount,
        ..command!(LinkFunds { head: entry(3, 0) })
    });
    rig.case("served").operate(j::LinkAsk {
        balance,
        wanted: amount,
        ..command!(LinkAsk { head: entry(4, 0), origin: 2_u8 })
    });
    rig.case("stored").operate(j::LinkVolume {
        firm: balance.firm,
        account,
        volume: amount,
        head: entry(5, 0),
    });
    let entries = [6, 7].map(|number| {
        followed_by(&j::LinkReport { head: entry(number, taker), ..fixed }, &report[..length])
    });
    let mut packed = Vec::new();
    engine::log::packed_reports::append_packed(&entries.concat(), &mut packed);
    rig.case("relayed").send_slot(OPERATOR, j::LinkReports::NAME, packed);
    rig.expect::<Accepted>(2);
    rig.case("out of sequence").operate(command!(LinkDebt { head: entry(9, 0) }));
    rig.case("reconciled").operate(command!(LinkEpoch { head: entry(8, 0) }));
    move_instrument(rig, empty, balance);
    rig.case("set").operate(command!(IsolationDefine {}));
    visit_and_fetch(rig, empty, balance);
    rig.case("passed on").operate(j::FundsRecall {
        balance,
        amount: Amount::MAX.wide(),
        ..Message::ZERO
    });
    rig.case("new")
        .operate(command!(ReferenceClaim { reference: text::<128>(987_654_321), partition: 2_u8 }));
    let head = CommandHead::for_admin_ticket(1);
    rig.operate(command!(AdminRequest { head: head, request_id: text::<64>(9), steps: 1 }));
    let transfer = command!(PartitionTransfer {
        head: head,
        from_firm: taker,
        to_firm: taker,
        to_partition: 2_u8
    });
    let from_account = account;
    let to_account = account;
    rig.case("queued").operate(j::PartitionTransfer {
        reference,
        asset,
        amount,
        from_account,
        to_account,
        ..transfer
    });
}

/// The entries of rules 18.
fn visit_and_fetch(rig: &mut Rig, instrument: u32, balance: BalanceName) {
    let census = command!(LinkCensus { head: entry(11, 0), origin: 2_u8, to_partition: 1_u8 });
    rig.case("visited").operate(j::LinkCensus { balance, ..census });
    let fetch = command!(LinkFetch { head: entry(12, 0), origin: 2_u8 });
    rig.case("served").operate(j::LinkFetch { balance, wanted: Amount::ONE.wide(), ..fetch });
    rig.case("kept").operate(j::LinkRefund { balance, head: entry(13, 0) });
    rig.case("stored").operate(command!(LinkHalt { head: entry(14, 0), instrument: instrument }));
    let recap = command!(LinkRecap { head: entry(15, 0), instrument: instrument });
    rig.case("stored").operate(j::LinkRecap { to_partition: 1, ..recap });
}

/// An instrument leaves, and returns with a position.
fn move_instrument(rig: &mut Rig, empty: u32, balance: BalanceName) {
    rig.operate(command!(PhaseSet { instrument: empty, phase: Phase::Closed }));
    rig.case("away").operate(command!(InstrumentMove { instrument: empty, partition: 2_u8 }));
    rig.linear_in(Accounts, "each can have a position");
    rig.linear_in(Instruments, "the partitions of all former symbols are derived again");
    rig.operate(command!(InstrumentMove { instrument: empty, partition: 1_u8 }));
    let end = command!(LinkHandover {
        head: entry(10, 0),
        instrument: empty,
        number: 2_u32,
        from_partition: 2_u8,
        to_partition: 1_u8
    });
    rig.case("stored").operate(j::LinkPosition {
        head: entry(9, 0),
        instrument: end.instrument,
        number: end.number,
        firm: balance.firm,
        account: balance.account,
        quantity: Amount::ONE.wide(),
        from_partition: end.from_partition,
        to_partition: end.to_partition,
    });
    rig.case("applied").operate(end).linear_in(Instruments, "all phases are derived again");
}

/// The head of an entry from partition 2.
fn entry(number: u32, session: u32) -> CommandHead {
    let mut head = CommandHead {
        gateway: SECOND_PARTITION.into(),
        session: session.into(),
        ..CommandHead::ZERO
    };
    head.set_link_entry_number(number);
    head
}

/// The slot of a `LinkReport` with its report.
fn followed_by(fixed: &j::LinkReport, report: &[u8]) -> Vec<u8> {
    let granule = engine::log::command::GRANULE_BYTES;
    let at = 8 + size_of::<j::LinkReport>();
    let mut slot = [&slot_of(fixed)[..at], report].concat();
    slot.resize(slot.len().next_multiple_of(granule), 0);
    let length = slot.len() as u16;
    slot[8..10].copy_from_slice(&length.to_le_bytes());
    slot
}
