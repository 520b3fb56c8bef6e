//! Cases of reference data, and of the commands that begin and end a term.

use super::*;
use engine::log::RULES_VERSION;
use engine::state::recovery::Causes;

pub(super) fn instruments(rig: &mut Rig, Roles { maker, book, empty, .. }: Roles) {
    let coarser = |number| j::InstrumentDefine { tick_size: decimal(2), ..instrument(number) };
    rig.case("new").operate(instrument(book + 1)).expect::<md::InstrumentDefinition>(1);
    rig.enter_many(maker, |n| sell(book, 1, MID + 2 * n));
    let smaller = j::InstrumentDefine { quantity_max: decimal(1000), ..instrument(book) };
    rig.case("new limit").operate(smaller).expect::<md::InstrumentDefinition>(1);
    rig.case("new tick, empty book").operate(coarser(empty)).expect::<md::InstrumentDefinition>(1);
    rig.linear_in(Accounts, "every position in the instrument is converted");
    rig.linear_in(Orders, "any retained ClOrdID may be of the instrument");
    rig.case("new tick, resting orders").operate(coarser(book));
    rig.expect::<md::InstrumentDefinition>(1);
    rig.linear_in(Orders, "every order of the instrument is converted");
    rig.linear_in(Accounts, "every position in the instrument is converted");
}

pub(super) fn members(rig: &mut Rig, Roles { taker, binary, book, .. }: Roles) {
    for (name, member, announced) in [("new", binary + 1, 1), ("known", taker, 0)] {
        rig.case(name).operate(command!(FirmDefine { firm: member, open_orders_max: 1_000_000 }));
        let funded = command!(AccountDefine { funded: Boolean::True; ..account(member, member) });
        rig.case(name).operate(funded);
        rig.case(name).operate(session(member, member)).expect::<j::SessionDefined>(announced);
    }
    rig.case("deposit").operate(deposit(taker, ASSETS[1]));
    let copy = command!(SessionDefine { drop_copy: Boolean::True; ..session(binary + 2, taker) });
    rig.case("drop copy").operate(copy).expect::<j::SessionDefined>(1);
    let permissions = command!(PermissionsDefine {
        forbidden: sbe_schemas::types::OrderTerms::HIDDEN,
        all_instruments: Boolean::True,
    });
    rig.case("session").operate(j::PermissionsDefine { comp_id: text(taker), ..permissions });
    rig.case("firm").operate(command!(PermissionsDefine { firm: taker; ..permissions }));
    rig.case("with permissions and a drop copy").enter(taker, buy(book, 1, MID));
    rig.expect::<Accepted>(2);
}

pub(super) fn venue_settings(rig: &mut Rig, _: Roles) {
    rig.case("first tier").operate(command!(FeesDefine { maker_ppm: 100, taker_ppm: 200 }));
    rig.linear_in(Accounts, "every account gets a new fee tier");
    rig.case("unchanged").operate(venue());
    rig.case("fewer iceberg slices");
    rig.operate(command!(VenueDefine { iceberg_slices_max: 5; ..venue() }));
    rig.linear_in(Orders, "every order is checked against the new limit");
}

pub(super) fn terms(rig: &mut Rig, Roles { taker: fix_sessions, .. }: Roles) {
    let orders = rig.size.orders();
    rig.case("voter").operate(command!(HostChange { host: 1 }));
    rig.case("all sessions").operate(command!(LogoutAll {})).expect::<j::LogoutSent>(fix_sessions);
    rig.linear_in(Sessions, "it logs every session out");
    rig.case("second term").operate(command!(TermStarted { term: 2 }));
    rig.linear_in(Sessions, "it unbinds and announces every session");
    rig.linear_in(Instruments, "it announces every instrument");
    rig.linear_in(Accounts, "it ends the subscriptions to every account");
    rig.case("a second").operate(command!(RecoveryDefine { outage_ms: 1000_u32 }));
    rig.case("lost end").operate(command!(IdsSkip { timeline: 1_u32 }));
    rig.linear_in(Orders, "once after a restore, it finds the highest generation of all slots");
    for dimension in [Instruments, Sessions, Accounts] {
        rig.linear_in(dimension, "earlier cases have used an order's slot for each row");
    }
    rig.case("hold").operate(command!(TimersHold { is_held: Boolean::True }));
    rig.case("begin")
        .operate(Causes::OUTAGE.begin())
        .linear_in(Instruments, "it halts every instrument");
    rig.case("release")
        .operate(command!(TimersHold {}))
        .linear_in(Sessions, "each can have a cancel on disconnect");
    rig.case("end")
        .operate(Causes::OUTAGE.end())
        .linear_in(Instruments, "it reopens every instrument");
    rig.case("same rules").operate(command!(RulesBegin { rules: u32::from(RULES_VERSION) }));
    rig.case("second term").operate(command!(TermReady {})).expect::<j::Opened>(1);
    rig.case("Everyone, many orders").operate(mass_cancel(MassActionScope::Everyone, 0));
    // The background orders, each with its drop copy: no earlier case has ended them.
    mass::on_everyone(rig.expect::<Canceled>(2 * orders));
}
