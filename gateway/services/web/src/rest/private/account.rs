//! A client's balances, fees and order count.

use super::PrivateRequest;
use super::balances::{BalancePart, Listed, Total, totals};
use super::terms::engine_of;
use crate::App;
use crate::json::{Decimal, Empty, Time, responses};
use crate::market::Exchange;
use crate::rest::error::ApiError;
use crate::rest::fields::requests;
use crate::rest::general::{self, Filter, RateLimit};
use crate::rest::market_data::SymbolRequest;
use engine::state::indices::SessionIndex;
use sbe_schemas::types::EntityStatus;
use std::sync::Arc;

requests! {
    struct AccountRequest {
        omits_zeros: Option<bool> = "omitZeroBalances",
    }
}

responses! {
    #[derive(Default)]
    struct Account {
        /// Always 0: see commissionRates
        maker_commission: u32,
        taker_commission: u32,
        buyer_commission: u32,
        seller_commission: u32,
        commission_rates: Rates,
        can_trade: bool,
        can_withdraw: bool,
        can_deposit: bool,
        brokered: bool,
        require_self_trade_prevention: bool,
        prevent_sor: bool,
        update_time: Time,
        account_type: &'static str,
        balances: Vec<Balance>,
        permissions: &'static [&'static str],
        uid: u32,
        /// Partitions that are down. Their balances are the last known ones
        #[serde(skip_serializing_if = "Vec::is_empty")]
        unavailable_partitions: Vec<u8>,
    }

    struct Balance {
        asset: String,
        free: Decimal,
        locked: Decimal,
        /// With several partitions: where it is at the moment. An order can use all of it
        #[serde(skip_serializing_if = "Vec::is_empty")]
        partitions: Vec<BalancePart>,
    }

    /// Fees as fractions of 1
    #[derive(Default)]
    struct Rates {
        maker: Decimal,
        taker: Decimal,
        buyer: Decimal,
        seller: Decimal,
    }

    #[derive(Default)]
    struct Discount {
        enabled_for_account: bool,
        enabled_for_symbol: bool,
        discount_asset: String,
        discount: Decimal,
    }

    #[derive(Default)]
    struct Commission {
        symbol: String,
        standard_commission: Rates,
        special_commission: Rates,
        tax_commission: Rates,
        discount: Discount,
    }

    /// Empty without computeCommissionRates
    struct TestResult {
        #[serde(flatten)]
        rates: Option<OrderRates>,
    }

    #[derive(Default)]
    struct OrderRates {
        standard_commission_for_order: Rates,
        special_commission_for_order: Rates,
        tax_commission_for_order: Rates,
        discount: Discount,
    }

    struct MyFilters {
        exchange_filters: Vec<Empty>,
        symbol_filters: Vec<Filter>,
        asset_filters: Vec<Empty>,
    }
}

/// The fees of an account, in general or in one instrument.
pub(super) fn rates(exchange: &Exchange, client: SessionIndex, market: Option<usize>) -> Rates {
    let instrument = market.map(|at| at as u32);
    let rates = exchange.account(client).map(|(engine, of)| engine.risk().rates(of, instrument));
    let ppm = rates.map_or([0; 2], |rates| [rates.maker_ppm, rates.taker_ppm]);
    let [maker, taker] = ppm.map(|ppm| Decimal::from(i64::from(ppm) * 100));
    Rates { maker, taker, ..Rates::default() }
}

pub(super) fn order_rates(exchange: &Exchange, client: SessionIndex, market: usize) -> OrderRates {
    let standard_commission_for_order = rates(exchange, client, Some(market));
    OrderRates { standard_commission_for_order, ..OrderRates::default() }
}

pub(super) fn can_trade(exchange: &Exchange, client: SessionIndex) -> bool {
    exchange
        .account(client)
        .is_none_or(|(engine, at)| engine.risk().status(at) == EntityStatus::Active)
}

pub(crate) async fn account(
    requested: &PrivateRequest<'_>,
    request: AccountRequest,
) -> Result<Account, ApiError> {
    let listed = if request.omits_zeros == Some(true) { Listed::NonZero } else { Listed::All };
    let shown = totals(requested, listed)?.into_iter().map(|Total { sum, parts }| Balance {
        asset: sum.asset,
        free: sum.free.into(),
        locked: sum.locked.into(),
        partitions: parts,
    });
    let is_down = |it: &&Arc<App>| it.has_siblings() && it.health.following().is_err();
    let down = requested.app.partitions().iter().filter(is_down).map(|it| it.number).collect();
    let time = requested.app.reached().map(|it| it.exchange().time()).max().unwrap_or(0);
    let exchange = requested.app.exchange();
    let client = requested.client;
    Ok(Account {
        commission_rates: rates(&exchange, client, None),
        can_trade: !requested.caller.read_only && can_trade(&exchange, client),
        update_time: Time(time),
        unavailable_partitions: down,
        account_type: "SPOT",
        balances: shown.collect(),
        permissions: &["SPOT"],
        uid: client.number(),
        ..Account::default()
    })
}

pub(crate) async fn commission(
    requested: &PrivateRequest<'_>,
    request: SymbolRequest,
) -> Result<Commission, ApiError> {
    let exchange = requested.app.exchange();
    let at = request.symbol.find(&exchange)?;
    Ok(Commission {
        symbol: exchange.markets()[at].name.clone(),
        standard_commission: rates(&exchange, requested.client, Some(at)),
        ..Commission::default()
    })
}

pub(crate) async fn filters(
    requested: &PrivateRequest<'_>,
    request: SymbolRequest,
) -> Result<MyFilters, ApiError> {
    let exchange = requested.app.exchange();
    let symbol_filters = general::filters(engine_of(&exchange)?, request.symbol.find(&exchange)?);
    Ok(MyFilters { exchange_filters: Vec::new(), symbol_filters, asset_filters: Vec::new() })
}

pub(crate) async fn order_count(
    request: &PrivateRequest<'_>,
    (): (),
) -> Result<Vec<RateLimit>, ApiError> {
    Ok(vec![RateLimit::orders(Some(request.trading.orders.used(request.caller.key.clone())))])
}
