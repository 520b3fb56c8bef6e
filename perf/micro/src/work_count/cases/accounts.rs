//! Cases of account requests, subscriptions and trade busts.
//!
//! They run after the matching cases, whose trades grow with the orders dimension.

use super::*;
use sbe_schemas::types::AccountPart;

pub(super) fn requests(rig: &mut Rig, Roles { maker, taker, book, .. }: Roles) {
    let trade_id = rig.event::<Fill>().trade_id;
    rig.case("last trade").operate(command!(TradeBust { trade_id: trade_id }));
    rig.expect::<oe::ExecutionReportTradeBust>(2);
    rig.enter(maker, sell(book, 1, MID));
    rig.case("positions").send(maker, request(AccountPart::Positions, maker));
    rig.expect::<oe::PositionReport>(1);
    rig.case("balances").send(maker, request(AccountPart::Balances, maker));
    rig.expect::<oe::BalanceReport>(2);
    rig.case("no trades").send(BROKER, request(AccountPart::Trades, BROKER));
    rig.expect::<oe::TradeReport>(1);
    rig.linear_in(Orders, "the last 16 384 trades are read, in slices");
    rig.case("many trades").send(taker, request(AccountPart::Trades, taker));
    rig.event::<oe::TradeReport>();
}

pub(super) fn subscriptions(rig: &mut Rig, Roles { maker, taker, book, .. }: Roles) {
    // These stay, so that the later cases run beside them.
    for n in 0..rig.size.of(Accounts) {
        rig.send(BROKER, request(AccountPart::PositionsSubscribe, FIRST_ACCOUNT + n));
    }
    rig.enter(maker, sell(book, 1, MID));
    rig.case("subscribe to positions").send(maker, request(AccountPart::PositionsSubscribe, maker));
    rig.expect::<oe::PositionReport>(1);
    rig.case("subscribe to balances").send(maker, request(AccountPart::BalancesSubscribe, maker));
    rig.expect::<oe::BalanceReport>(2);
    rig.case("trade with a subscriber").enter(taker, buy(book, 1, MID));
    rig.expect::<oe::PositionReport>(1).expect::<oe::BalanceReport>(2);
    rig.case("to a subscriber").operate(deposit(maker, ASSETS[0])).expect::<oe::BalanceReport>(1);
    rig.case("unsubscribe from positions");
    rig.send(maker, request(AccountPart::PositionsUnsubscribe, maker));
    rig.expect::<oe::PositionReport>(1);
    rig.case("unsubscribe from balances");
    rig.send(maker, request(AccountPart::BalancesUnsubscribe, maker));
    rig.expect::<oe::BalanceReport>(1);
}

fn request(part: AccountPart, account: u32) -> j::AccountRequest {
    command!(AccountRequest { request_id: text::<36>(0), account: text::<16>(account), part: part })
}
