//! The exchange itself: its time, its instruments and their rules.

use super::ORDERS_MAX;
use super::body::{Body, MaybeKept};
use super::error::ApiError;
use super::fields::{AnyFilter, Selection, requests, trading_status};
use super::kept::{Facts, Reading, Variant};
use super::private::terms::{OrderType, SelfTradeMode, TRAILING_BPS};
use crate::App;
use crate::json::{Decimal, Empty, Time, TimeUnit, responses, unpadded};
use crate::market::{Exchange, assets_of};
use axum::Json;
use engine::Engine;
use engine::rules::description::{description, tick_bands};
use sbe_schemas::header::text;
use sbe_schemas::market_data as md;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

requests! {
    struct InfoRequest {
        selection: Selection = "",
        /// All instruments have the permission SPOT
        permissions: Option<String> = "permissions",
        show_permission_sets: Option<bool> = "showPermissionSets",
    }
}

responses! {
    struct ServerTime {
        server_time: Time,
    }

    #[derive(PartialEq)]
    struct TickBand {
        from_price: Decimal,
        /// The step up to the next band
        tick_size: Decimal,
    }

    struct RateLimit {
        rate_limit_type: &'static str,
        interval: &'static str,
        interval_num: u32,
        limit: u32,
        /// What the client has used
        #[serde(skip_serializing_if = "Option::is_none")]
        count: Option<u32>,
    }

    struct ExchangeInfo {
        timezone: &'static str,
        server_time: Time,
        rate_limits: [RateLimit; 2],
        exchange_filters: Vec<Filter>,
        symbols: Vec<SymbolInfo>,
    }

    #[derive(PartialEq)]
    struct SymbolInfo {
        symbol: String,
        status: &'static str,
        /// When it closes permanently, milliseconds since 1970
        #[serde(skip_serializing_if = "Option::is_none")]
        expiry_time: Option<u64>,
        /// ACTIVE, SUSPENDED, DELISTED or EXPIRED, whatever its phase
        #[serde(skip_serializing_if = "Option::is_none")]
        listing_status: Option<String>,
        /// Where it trades, if the venue has several
        #[serde(skip_serializing_if = "Option::is_none")]
        partition: Option<u8>,
        /// Present if a buyer pays its fee in the base asset
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        fee_in_received_asset: bool,
        /// Coarser steps than that of PRICE_FILTER, by ascending price
        #[serde(skip_serializing_if = "Vec::is_empty")]
        tick_bands: Vec<TickBand>,
        base_asset: String,
        base_asset_precision: u8,
        /// Empty if the instrument has no assets
        quote_asset: String,
        quote_precision: u8,
        quote_asset_precision: u8,
        base_commission_precision: u8,
        quote_commission_precision: u8,
        order_types: &'static [OrderType],
        iceberg_allowed: bool,
        oco_allowed: bool,
        oto_allowed: bool,
        opo_allowed: bool,
        quote_order_qty_market_allowed: bool,
        allow_trailing_stop: bool,
        cancel_replace_allowed: bool,
        amend_allowed: bool,
        peg_instructions_allowed: bool,
        is_spot_trading_allowed: bool,
        is_margin_trading_allowed: bool,
        filters: Vec<Filter>,
        permissions: &'static [&'static str],
        permission_sets: &'static [[&'static str; 1]],
        default_self_trade_prevention_mode: SelfTradeMode,
        allowed_self_trade_prevention_modes: &'static [SelfTradeMode],
    }
}

/// A rule for the orders of an instrument.
#[derive(Clone, PartialEq, Serialize, JsonSchema)]
#[serde(tag = "filterType", rename_all = "SCREAMING_SNAKE_CASE", rename_all_fields = "camelCase")]
pub(crate) enum Filter {
    #[serde(rename = "PRICE_FILTER")]
    Price {
        min_price: Decimal,
        max_price: Decimal,
        tick_size: Decimal,
    },
    LotSize {
        min_qty: Decimal,
        max_qty: Decimal,
        step_size: Decimal,
    },
    Notional {
        min_notional: Decimal,
        apply_min_to_market: bool,
        max_notional: Decimal,
        apply_max_to_market: bool,
        avg_price_mins: u32,
    },
    IcebergParts {
        limit: u32,
    },
    TrailingDelta {
        min_trailing_above_delta: u64,
        max_trailing_above_delta: u64,
        min_trailing_below_delta: u64,
        max_trailing_below_delta: u64,
    },
}

impl RateLimit {
    pub(crate) const fn weight(limit: u32, count: Option<u32>) -> Self {
        Self {
            rate_limit_type: "REQUEST_WEIGHT",
            interval: "MINUTE",
            interval_num: 1,
            limit,
            count,
        }
    }

    pub(crate) const fn orders(count: Option<u32>) -> Self {
        Self {
            rate_limit_type: "ORDERS",
            interval: "SECOND",
            interval_num: 10,
            limit: ORDERS_MAX,
            count,
        }
    }
}

pub(super) async fn ping(_: &App, (): ()) -> Result<Empty, ApiError> {
    Ok(Empty {})
}

pub(super) async fn time(_: &App, (): ()) -> Result<ServerTime, ApiError> {
    Ok(ServerTime { server_time: Time::now() })
}

impl Facts for SymbolInfo {
    type Row = Self;
    const END: &'static str = "]}";

    fn row(&self, _: &str, _: Time) -> Self {
        self.clone()
    }
}

pub(super) async fn exchange_info(
    app: &App,
    request: InfoRequest,
    unit: TimeUnit,
) -> Result<MaybeKept<ExchangeInfo>, ApiError> {
    let is_spot = request.permissions.is_none_or(|wanted| wanted.contains("SPOT"));
    let shows_sets = request.show_permission_sets != Some(false);
    let self_trade = app.exchange().engine().map_or(SelfTradeMode::None, mode_of_customers);
    let describe = |home: &App, exchange: &Exchange, at| {
        let engine = exchange.engine().expect("it has defined the instrument");
        symbol(home, exchange, engine, at, shows_sets, self_trade)
    };
    let info_with = |symbols| ExchangeInfo {
        timezone: "UTC",
        server_time: Time::now(),
        rate_limits: [RateLimit::weight(app.weight_max, None), RateLimit::orders(None)],
        exchange_filters: Vec::new(),
        symbols,
    };
    let selection = &request.selection;
    if !is_spot {
        // An unknown symbol is still an error.
        selection.rows(app, |_, _, _| ())?;
        return Ok(info_with(Vec::new()).into());
    }
    let Some(variant) = Variant::of(selection, unit, !shows_sets) else {
        return Ok(info_with(selection.rows(app, describe)?).into());
    };
    let symbols = app.kept.symbols.current(app, selection, variant, |home, exchange, at| {
        Reading { facts: describe(home, exchange, at), close_time: None }
    })?;
    let empty = unit.encode(&info_with(Vec::new()));
    let before_symbols = empty.strip_suffix("[]}").expect("the symbols are its last field");
    Ok(MaybeKept::Kept(Body::ending_with(before_symbols.into(), symbols)))
}

/// The self-trade mode that all customers have unless an order names one. Without such a mode, a
/// client can rely on none.
fn mode_of_customers(engine: &Engine) -> SelfTradeMode {
    let sessions = engine.sessions().iter().filter(|session| session.serves_customers);
    let mut modes = sessions.map(|session| session.self_trade);
    let common = modes.next().filter(|first| modes.all(|mode| mode == *first));
    common.and_then(SelfTradeMode::of_engine).unwrap_or(SelfTradeMode::None)
}

pub(super) fn filters(engine: &Engine, at: usize) -> Vec<Filter> {
    let instrument = &engine.instruments()[at];
    let notional_max = engine.risk().instrument(at as u32).notional_max;
    let mut filters = Vec::with_capacity(5);
    filters.extend([
        Filter::Price {
            min_price: instrument.price_min().into(),
            max_price: instrument.price(instrument.ticks_max).into(),
            tick_size: instrument.tick_size.into(),
        },
        Filter::LotSize {
            min_qty: instrument.lot_size.into(),
            max_qty: instrument.quantity_max.into(),
            step_size: instrument.lot_size.into(),
        },
        Filter::Notional {
            min_notional: instrument.notional_min.into(),
            apply_min_to_market: instrument.notional_min != 0,
            max_notional: if notional_max == 0 { i64::MAX } else { notional_max }.into(),
            apply_max_to_market: true,
            avg_price_mins: 0,
        },
    ]);
    filters.extend(engine.iceberg_slices_max().map(|limit| Filter::IcebergParts { limit }));
    let (min, max) = TRAILING_BPS.into_inner();
    filters.push(Filter::TrailingDelta {
        min_trailing_above_delta: min,
        max_trailing_above_delta: max,
        min_trailing_below_delta: min,
        max_trailing_below_delta: max,
    });
    filters
}

fn symbol(
    home: &App,
    exchange: &Exchange,
    engine: &Engine,
    at: usize,
    shows_sets: bool,
    self_trade: SelfTradeMode,
) -> SymbolInfo {
    let instrument = &engine.instruments()[at];
    let terms = description(engine, at);
    let (base_asset, quote_asset) = match terms.filter(|it| !text(&it.base_name).is_empty()) {
        Some(terms) => (unpadded(&terms.base_name), unpadded(&terms.quote_name)),
        None => assets_of(engine, at),
    };
    let band = |it: md::TickBand| TickBand {
        from_price: it.from_price.get().into(),
        tick_size: it.tick_size.get().into(),
    };
    SymbolInfo {
        listing_status: terms.and_then(|it| Some(it.status.known()?.schema_name().to_uppercase())),
        partition: terms.map(|it| it.partition).filter(|it| *it != 0),
        fee_in_received_asset: engine.risk().charges_received(at as u32),
        tick_bands: tick_bands(engine, at).map(band).collect(),
        symbol: exchange.markets()[at].name.clone(),
        status: trading_status(home, instrument.phase),
        expiry_time: engine.admin().expiry_time(at).map(|ns| ns / 1_000_000),
        base_asset,
        base_asset_precision: 8,
        quote_asset,
        quote_precision: 8,
        quote_asset_precision: 8,
        base_commission_precision: 8,
        quote_commission_precision: 8,
        order_types: &OrderType::ALL,
        iceberg_allowed: true,
        oco_allowed: true,
        oto_allowed: true,
        opo_allowed: false,
        quote_order_qty_market_allowed: true,
        allow_trailing_stop: true,
        cancel_replace_allowed: true,
        amend_allowed: !instrument.replace_loses_place,
        peg_instructions_allowed: false,
        is_spot_trading_allowed: true,
        is_margin_trading_allowed: false,
        filters: filters(engine, at),
        permissions: &[],
        permission_sets: if shows_sets { &[["SPOT"]] } else { &[] },
        default_self_trade_prevention_mode: self_trade,
        allowed_self_trade_prevention_modes: &SelfTradeMode::ALL,
    }
}

/// A list of things that this venue does not have, about which clients ask.
pub(super) async fn nothing<C>(_: &C, _: AnyFilter) -> Result<Vec<Empty>, ApiError> {
    Ok(Vec::new())
}

/// `GET exchangeInfo` of futures.
pub(crate) async fn no_futures() -> Json<Value> {
    Json(json!({"symbols": []}))
}
