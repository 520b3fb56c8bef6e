//! The wallet endpoints that clients call at startup. Deposits and withdrawals are not offered
//! here: the operator books them.

use super::PrivateRequest;
use super::account::{can_trade, rates};
use super::balances::{Listed, Total, totals};
use crate::App;
use crate::json::{Decimal, Empty, responses};
use crate::rest::error::ApiError;
use crate::rest::fields::{AnyFilter, Selection, requests};
use std::collections::BTreeMap;

requests! {
    struct AssetRequest {
        asset: Option<String> = "asset",
    }
}

responses! {
    struct SystemStatus {
        /// 0: normal; 1: maintenance
        status: u8,
        msg: &'static str,
    }

    struct AccountStatus {
        data: &'static str,
    }

    #[derive(Default)]
    struct Restrictions {
        ip_restrict: bool,
        /// Always 0
        create_time: u64,
        enable_reading: bool,
        enable_spot_and_margin_trading: bool,
        enable_withdrawals: bool,
        enable_internal_transfer: bool,
        enable_margin: bool,
        enable_futures: bool,
        enable_vanilla_options: bool,
        enable_portfolio_margin_trading: bool,
        permits_universal_transfer: bool,
        /// When the key expires, if it does
        #[serde(skip_serializing_if = "Option::is_none")]
        trading_authority_expiration_time: Option<i64>,
    }

    #[derive(Default)]
    struct AssetDetail {
        min_withdraw_amount: Decimal,
        deposit_status: bool,
        withdraw_fee: Decimal,
        withdraw_status: bool,
    }

    struct TradeFee {
        symbol: String,
        maker_commission: Decimal,
        taker_commission: Decimal,
    }

    #[derive(Default)]
    struct Coin {
        coin: String,
        name: String,
        free: Decimal,
        locked: Decimal,
        freeze: Decimal,
        withdrawing: Decimal,
        ipoing: Decimal,
        ipoable: Decimal,
        storage: Decimal,
        is_legal_money: bool,
        trading: bool,
        deposit_all_enable: bool,
        withdraw_all_enable: bool,
        network_list: Vec<Empty>,
    }
}

pub(crate) async fn system_status(app: &App, _: AnyFilter) -> Result<SystemStatus, ApiError> {
    let has_all = app.partitions().iter().all(|partition| partition.health.following().is_ok());
    let (status, msg) =
        if app.is_ready() && has_all { (0, "normal") } else { (1, "system_maintenance") };
    Ok(SystemStatus { status, msg })
}

pub(crate) async fn account_status(
    request: &PrivateRequest<'_>,
    (): (),
) -> Result<AccountStatus, ApiError> {
    let is_active = can_trade(&request.app.exchange(), request.client);
    Ok(AccountStatus { data: if is_active { "Normal" } else { "Suspended" } })
}

pub(crate) async fn restrictions(
    request: &PrivateRequest<'_>,
    (): (),
) -> Result<Restrictions, ApiError> {
    Ok(Restrictions {
        ip_restrict: request.caller.verified.restrictions.has_addresses(),
        enable_reading: true,
        enable_internal_transfer: !request.caller.read_only && request.app.has_siblings(),
        enable_spot_and_margin_trading: !request.caller.read_only,
        trading_authority_expiration_time: request.caller.expires_ms(),
        ..Default::default()
    })
}

pub(crate) async fn asset_details(
    requested: &PrivateRequest<'_>,
    request: AssetRequest,
) -> Result<BTreeMap<String, AssetDetail>, ApiError> {
    let exchange = requested.app.exchange();
    let holdings = exchange.holdings();
    let assets = match &request.asset {
        _ if exchange.account(requested.client).is_none() => Vec::new(),
        Some(wanted) => Vec::from_iter(holdings.place_of(wanted).map(|_| wanted.as_str())),
        None => holdings.names().collect(),
    };
    Ok(assets.into_iter().map(|asset| (asset.to_owned(), AssetDetail::default())).collect())
}

pub(crate) async fn trade_fees(
    request: &PrivateRequest<'_>,
    selection: Selection,
) -> Result<Vec<TradeFee>, ApiError> {
    let clients: BTreeMap<u8, _> =
        request.clients().map(|(it, client)| (it.number, client)).collect();
    let fees = selection.rows(request.app, |home, exchange, at| {
        let rates = rates(exchange, *clients.get(&home.number)?, Some(at));
        let symbol = exchange.markets()[at].name.clone();
        Some(TradeFee { symbol, maker_commission: rates.maker, taker_commission: rates.taker })
    })?;
    fees.into_iter().collect::<Option<_>>().ok_or_else(ApiError::not_ready)
}

pub(crate) async fn coins(request: &PrivateRequest<'_>, (): ()) -> Result<Vec<Coin>, ApiError> {
    let coin = |Total { sum, .. }| Coin {
        name: sum.asset.clone(),
        coin: sum.asset,
        free: sum.free.into(),
        locked: sum.locked.into(),
        trading: true,
        ..Coin::default()
    };
    Ok(totals(request, Listed::All)?.into_iter().map(coin).collect())
}
