//! The built-in cases. Each file in `cases/` begins with what its failure means.

use crate::wire::Protocol;

/// The clients that a case is for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    Orders,
    FixOrders,
    MarketData,
    FixMarketData,
}

macro_rules! cases {
    ($($scope:ident: $($name:literal)*;)*) => {
        [$($((Scope::$scope, $name, include_str!(concat!("cases/", $name, ".txt"))),)*)*]
    };
}

const CASES: &[(Scope, &str, &str)] = &cases! {
    Orders: "logon" "heartbeat" "test-request" "logout" "venue-logout";
    Orders: "order-lifecycle" "order-reject" "cancel-reject" "cancel-race" "replace-race";
    Orders: "venue-cancel" "expiry" "bust";
    Orders: "split-packets" "merged-packets" "gap-recovery" "duplicate" "lost-order" "reconnect";
    FixOrders: "garbled" "gap-fill";
    Orders: "restart" "silence" "random";
    MarketData: "market-data" "market-data-gap";
    FixMarketData: "market-data-reconnect";
};

/// Name and text of the cases for order entry, or of those for market data.
pub(super) fn of(protocol: Protocol, is_market_data: bool) -> Vec<(String, String)> {
    let [both, fix] = match is_market_data {
        false => [Scope::Orders, Scope::FixOrders],
        true => [Scope::MarketData, Scope::FixMarketData],
    };
    let applies = |scope: Scope| scope == both || scope == fix && protocol == Protocol::Fix;
    let cases = CASES.iter().filter(|(scope, ..)| applies(*scope));
    cases.map(|(_, name, text)| ((*name).into(), (*text).into())).collect()
}

pub(super) fn text(name: &str) -> Option<&'static str> {
    CASES.iter().find(|(_, known, _)| *known == name).map(|(.., text)| *text)
}

pub(super) fn names() -> String {
    CASES.iter().map(|(_, name, _)| *name).collect::<Vec<_>>().join(", ")
}
