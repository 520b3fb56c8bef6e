//! The terms of a new order: their names in the API, their checks, and their FIX fields.

use super::PrivateRequest;
use crate::accounts::customers;
use crate::accounts::orders::Order;
use crate::decimal::text as decimal;
use crate::json::unpadded;
use crate::market::Exchange;
use crate::rest::error::ApiError;
use crate::rest::fields::{Price, Quantity, choices, requests};
use codecs::fix::inbound::TAG_SELF_TRADE;
use codecs::fix::tables::tag;
use engine::Engine;
use engine::state::market::instrument::Instrument;
use sbe_schemas::types::{self as venue, Conditions, OrdType, SelfTrade};
use std::ops::RangeInclusive;

pub(crate) const TRAILING_BPS: RangeInclusive<u64> = 1..=9999;

/// FIX fields after the header.
pub(super) type Fields = Vec<(u16, String)>;

choices! {
    enum Side { Buy = "BUY", Sell = "SELL" } else |_| ApiError::side();

    enum OrderType {
        Limit = "LIMIT",
        LimitMaker = "LIMIT_MAKER",
        Market = "MARKET",
        StopLoss = "STOP_LOSS",
        StopLossLimit = "STOP_LOSS_LIMIT",
        TakeProfit = "TAKE_PROFIT",
        TakeProfitLimit = "TAKE_PROFIT_LIMIT"
    } else |_| ApiError::order_type();

    enum TimeInForce { Gtc = "GTC", Ioc = "IOC", Fok = "FOK" } else |_| ApiError::time_in_force();

    enum SelfTradeMode {
        None = "NONE",
        ExpireTaker = "EXPIRE_TAKER",
        ExpireMaker = "EXPIRE_MAKER",
        ExpireBoth = "EXPIRE_BOTH",
        Decrement = "DECREMENT"
    } else ApiError::invalid;

    enum ResponseType { Ack = "ACK", Result = "RESULT", Full = "FULL" } else ApiError::invalid;
}

requests! {
    /// What an order alone and an order of a list have in common.
    #[derive(Clone, Copy)]
    struct Terms {
        kind: OrderType = "type",
        /// For LIMIT, STOP_LOSS_LIMIT and TAKE_PROFIT_LIMIT
        time_in_force: Option<TimeInForce> = "timeInForce",
        /// A multiple of the tick size
        price: Option<Price> = "price",
        /// The order waits until a trade reaches this price
        stop_price: Option<Price> = "stopPrice",
        /// Instead of the stop price of a stop-loss order: its distance in basis points
        trailing_delta: Option<u64> = "trailingDelta",
        /// Quantity that is shown at a time
        iceberg_qty: Option<Quantity> = "icebergQty",
    }

    #[derive(Default)]
    struct Strategy {
        /// Not stored
        _id: Option<u64> = "strategyId",
        /// Not stored
        _kind: Option<u64> = "strategyType",
    }
}

/// How much an order trades.
#[derive(Clone, Copy)]
pub(super) enum Size {
    Quantity(i64),
    /// Of the quote asset.
    Amount(i64),
}

impl From<venue::Side> for Side {
    fn from(side: venue::Side) -> Self {
        if side == venue::Side::Buy { Self::Buy } else { Self::Sell }
    }
}

impl OrderType {
    pub(crate) const ALL: [Self; 7] = {
        use OrderType::{
            Limit, LimitMaker, Market, StopLoss, StopLossLimit, TakeProfit, TakeProfitLimit,
        };
        [Limit, LimitMaker, Market, StopLoss, StopLossLimit, TakeProfit, TakeProfitLimit]
    };

    pub(crate) fn of(order: &Order) -> Self {
        match order.kind {
            OrdType::Limit if order.conditions.has(Conditions::POST_ONLY) => Self::LimitMaker,
            OrdType::Limit | OrdType::MarketToLimit => Self::Limit,
            OrdType::Market => Self::Market,
            OrdType::Stop => Self::StopLoss,
            OrdType::StopLimit => Self::StopLossLimit,
            OrdType::MarketIfTouched => Self::TakeProfit,
            OrdType::LimitIfTouched => Self::TakeProfitLimit,
        }
    }

    /// OrdType (40).
    pub(super) const fn fix(self) -> &'static str {
        match self {
            Self::Market => "1",
            Self::Limit | Self::LimitMaker => "2",
            Self::StopLoss => "3",
            Self::StopLossLimit => "4",
            Self::TakeProfit | Self::TakeProfitLimit => "J",
        }
    }

    pub(super) const fn has_price(self) -> bool {
        !matches!(self, Self::Market | Self::StopLoss | Self::TakeProfit)
    }

    pub(super) const fn has_stop(self) -> bool {
        !matches!(self, Self::Market | Self::Limit | Self::LimitMaker)
    }
}

impl SelfTradeMode {
    /// In the order of the venue's numbers, from 1.
    pub(crate) const ALL: [Self; 5] =
        [Self::None, Self::ExpireTaker, Self::ExpireMaker, Self::ExpireBoth, Self::Decrement];

    pub(crate) fn of(order: &Order) -> Option<Self> {
        Self::of_engine(order.self_trade?)
    }

    /// `None`: it stands for the mode of a session.
    pub(crate) fn of_engine(mode: SelfTrade) -> Option<Self> {
        Self::ALL.get((mode as usize).checked_sub(1)?).copied()
    }

    pub(super) fn field(self) -> (u16, String) {
        (TAG_SELF_TRADE, (self as u8 + 1).to_string())
    }
}

impl Terms {
    /// Checks an order and appends its fields, except ClOrdID and self-trade mode.
    pub(super) fn write(
        &self,
        request: &PrivateRequest<'_>,
        engine: &Engine,
        market: usize,
        side: Side,
        size: Size,
        to: &mut Fields,
    ) -> Result<(), ApiError> {
        let instrument = &engine.instruments()[market];
        let kind = self.kind;
        if let Some(account) = customers::account_of(request.client) {
            to.push((tag::ACCOUNT, unpadded(&engine.risk().accounts().get(account).name)));
        }
        to.push((tag::SYMBOL, unpadded(&instrument.symbol)));
        to.push((tag::SIDE, if side == Side::Buy { "1" } else { "2" }.to_owned()));
        to.push((tag::ORD_TYPE, kind.fix().to_owned()));
        if kind == OrderType::LimitMaker {
            to.push((tag::EXEC_INST, "6".to_owned()));
        }
        to.push(match size {
            Size::Quantity(qty) => (tag::ORDER_QTY, quantity(instrument, qty)?),
            Size::Amount(amount) => (tag::CASH_ORDER_QTY, decimal(amount)),
        });
        self.write_prices(instrument, to)?;
        let is_needed = kind.has_price() && kind != OrderType::LimitMaker;
        let time_in_force = match needed(self.time_in_force, is_needed, "timeInForce")? {
            Some(TimeInForce::Ioc) => "3",
            Some(TimeInForce::Fok) => "4",
            Some(TimeInForce::Gtc) | None => "1",
        };
        if kind != OrderType::Market {
            to.push((tag::TIME_IN_FORCE, time_in_force.to_owned()));
        }
        match (self.iceberg_qty, size) {
            (None, _) => {}
            (Some(Quantity(shown)), Size::Quantity(qty)) if kind.has_price() => {
                if shown > qty {
                    return Err(ApiError::invalid("icebergQty"));
                }
                if shown != 0 {
                    to.push((tag::MAX_FLOOR, quantity(instrument, shown)?));
                    if engine
                        .iceberg_slices_max()
                        .is_some_and(|max| qty > shown.saturating_mul(max.into()))
                    {
                        return Err(ApiError::filter("ICEBERG_PARTS"));
                    }
                }
            }
            (Some(_), _) => return Err(ApiError::not_needed("icebergQty")),
        }
        Ok(())
    }

    fn write_prices(&self, instrument: &Instrument, to: &mut Fields) -> Result<(), ApiError> {
        if let Some(bps) = self.trailing_delta {
            if !matches!(self.kind, OrderType::StopLoss | OrderType::StopLossLimit) {
                return Err(ApiError::not_needed("trailingDelta"));
            }
            if !TRAILING_BPS.contains(&bps) {
                return Err(ApiError::filter("TRAILING_DELTA"));
            }
            to.push((tag::PEG_OFFSET_VALUE, bps.to_string()));
            to.push((tag::PEG_OFFSET_TYPE, "1".to_owned()));
        }
        let has_stop = self.kind.has_stop() && self.trailing_delta.is_none();
        for (tag, sent) in [
            (tag::PRICE, needed(self.price, self.kind.has_price(), "price")?),
            (tag::STOP_PX, needed(self.stop_price, has_stop, "stopPrice")?),
        ] {
            let Some(Price(price)) = sent else { continue };
            let range = instrument.price(1)..=instrument.price(instrument.ticks_max);
            if !range.contains(&price) || price % instrument.tick_size != 0 {
                return Err(ApiError::filter("PRICE_FILTER"));
            }
            to.push((tag, decimal(price)));
        }
        Ok(())
    }
}

/// A parameter that must be sent if it is needed, and must not otherwise.
fn needed<T>(sent: Option<T>, is_needed: bool, name: &str) -> Result<Option<T>, ApiError> {
    match (sent, is_needed) {
        (None, true) => Err(ApiError::missing(name)),
        (Some(_), false) => Err(ApiError::not_needed(name)),
        (sent, _) => Ok(sent),
    }
}

/// A valid quantity as FIX text.
pub(super) fn quantity(instrument: &Instrument, qty: i64) -> Result<String, ApiError> {
    let is_valid = qty > 0 && qty % instrument.lot_size == 0 && qty <= instrument.quantity_max;
    is_valid.then(|| decimal(qty)).ok_or_else(|| ApiError::filter("LOT_SIZE"))
}

pub(super) fn engine_of(exchange: &Exchange) -> Result<&Engine, ApiError> {
    exchange.engine().ok_or_else(ApiError::not_ready)
}

/// The fields by which a cancel or replace with this ClOrdID names an order.
pub(super) fn referring_to(engine: &Engine, order: &Order, cl_ord_id: String) -> Fields {
    vec![
        (tag::CL_ORD_ID, cl_ord_id),
        (tag::ORIG_CL_ORD_ID, unpadded(&order.name)),
        (tag::ORDER_ID, order.id.0.to_string()),
        (tag::SYMBOL, unpadded(&engine.instruments()[order.market].symbol)),
        (tag::SIDE, (order.side as u8).to_string()),
    ]
}
