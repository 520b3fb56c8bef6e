//! Cases of mass actions, mass status and quotes.

use super::*;
use MassActionScope::{Account, Everyone, Firm, Session, User};
use sbe_schemas::types::{MassActionType, Side};

const MEMBER_SCOPES: [MassActionScope; 4] = [Session, User, Account, Firm];

pub(super) fn empty_scopes(rig: &mut Rig, Roles { maker, taker, empty, .. }: Roles) {
    for (name, member, instrument) in [
        ("empty instrument", taker, empty),
        ("only orders of others", maker, BACKGROUND),
        ("no orders", maker, 0),
        ("broker, empty instrument", BROKER, empty),
    ] {
        for scope in MEMBER_SCOPES {
            rig.case(&format!("{scope:?}, {name}")).send(member, mass_cancel(scope, instrument));
            rig.expect::<oe::MassActionReport>(1).expect::<Canceled>(0);
        }
        rig.case(name).send(member, status(instrument)).expect::<oe::StatusUnknownOrder>(1);
    }
    let sells = j::MassAction { side: Side::Sell.code(), ..mass_cancel(Session, BACKGROUND) };
    rig.case("Session, empty side").send(taker, sells).expect::<oe::MassActionReport>(1);
    rig.linear_in(Orders, "both sides of the scope are in one list, read in slices");
    rig.case("Everyone, empty instrument")
        .operate(mass_cancel(Everyone, empty))
        .expect::<sbe_schemas::journal::AdminAnswer>(1);
}

pub(super) fn full_scopes(rig: &mut Rig, Roles { maker, book, .. }: Roles) {
    let orders = rig.size.orders();
    rig.enter_many(maker, |n| sell(book, 1, MID + n));
    rig.case("many orders").send(maker, status(0)).expect::<oe::ExecutionReportStatus>(orders);
    rig.case("Firm, many orders").send(maker, mass_cancel(Firm, 0)).expect::<Canceled>(orders);
}

pub(super) fn scattered_orders(rig: &mut Rig, Roles { maker, book, .. }: Roles) {
    let [instruments, sessions, accounts] =
        [Instruments, Sessions, Accounts].map(|d| rig.size.of(d));
    for instrument in 1..=instruments {
        rig.enter(BROKER, buy(instrument, 1, 1));
    }
    for session in 1..=sessions {
        rig.enter(session, buy(book, 1, 1));
    }
    for n in 0..accounts {
        rig.enter(BROKER, j::NewOrder { account: text(FIRST_ACCOUNT + n), ..buy(book, 1, 1) });
    }
    rig.case("Session, beside many owners").send(maker, mass_cancel(Session, book));
    rig.expect::<oe::MassActionReport>(1);
    rig.case("scattered orders").send(BROKER, status(0));
    rig.expect::<oe::ExecutionReportStatus>(instruments + 1 + accounts);
    rig.case("Firm, scattered orders").send(BROKER, mass_cancel(Firm, 0));
    rig.expect::<Canceled>(instruments + sessions + accounts);
}

pub(super) fn blocks(rig: &mut Rig, Roles { maker, book, .. }: Roles) {
    let action = |action: MassActionType, scope| {
        command!(MassAction {
            action: action, target: maker, firm: maker, account: text::<16>(maker);
            ..mass_cancel(scope, 0)
        })
    };
    for scope in MEMBER_SCOPES {
        rig.enter(maker, sell(book, 1, MID));
        rig.case(&format!("{scope:?}, kill")).operate(action(MassActionType::Kill, scope));
        rig.expect::<Canceled>(1);
        rig.case(&format!("{scope:?}, unblock")).operate(action(MassActionType::Unblock, scope));
    }
    on_everyone(rig.case("Everyone, block").operate(action(MassActionType::Block, Everyone)));
    on_everyone(rig.case("Everyone, unblock").operate(action(MassActionType::Unblock, Everyone)));
}

pub(super) fn quotes(rig: &mut Rig, Roles { maker, taker, book, .. }: Roles) {
    let quote = |rig: &mut Rig, quote_id: u64, instrument: u32, spread: u32| {
        let block = command!(MassQuote { quote_id: quote_id });
        let entries = [j::MassQuoteQuotes {
            instrument: instrument.into(),
            bid_price: optional(MID - spread),
            bid_qty: decimal(2),
            offer_price: optional(MID + spread),
            offer_qty: decimal(2),
        }];
        let slot = slot_with_group(|slot| {
            let encoder = j::MassQuoteEncoder::new(slot).block(&block);
            encoder.quotes(&entries, |out, entry| out.block(entry)).finish().expect("it fits")
        });
        rig.send_slot(taker, "MassQuote", slot).expect::<md::OrderAdd>(2);
    };
    let cancel = |instrument: u32| command!(QuoteCancel { quote_id: 9, instrument: instrument });
    quote(rig.case("new"), 1, book, 1);
    quote(rig.case("replaces"), 2, book, 2);
    rig.case("one instrument").send(taker, cancel(book)).expect::<md::OrderDelete>(2);
    for instrument in 1..=book {
        quote(rig, 3, instrument, 2);
    }
    rig.case("all, many quotes").send(taker, cancel(0)).expect::<md::OrderDelete>(2 * book);
    quote(rig, 4, book, 1);
    rig.case("all, one quote").send(taker, cancel(0)).expect::<md::OrderDelete>(2);

    rig.case("known session").operate(command!(QuoteProtectionDefine {
        comp_id: text::<24>(taker),
        notional_max: decimal(1),
        window_ms: 1000,
    }));
    quote(rig, 5, book, 1);
    rig.case("trips quote protection").enter(maker, buy(book, 1, MID + 1));
    rig.expect::<md::OrderDelete>(2);
}

/// Checks and declares an operator action on everyone.
pub(super) fn on_everyone(rig: &mut Rig) {
    rig.expect::<j::AdminAnswer>(1);
    rig.linear_in(Sessions, "it applies to every session");
    rig.linear_in(Accounts, "it applies to every account");
}

fn status(instrument: u32) -> j::OrderMassStatusRequest {
    command!(OrderMassStatusRequest { mass_status_req_id: text::<36>(0), instrument: instrument })
}
