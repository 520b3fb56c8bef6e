//! The tables as they were released. A conversion from the working ones drops later keys.

use super::freeze::convert_each;
use crate::freeze;
use crate::reference::{self, is_default_trades_kept};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::Serialize;
use std::borrow::Cow;
use std::collections::BTreeMap;

pub use crate::reference::{
    Allocation, BandAction, Condition, FeeAsset, OrderType, Phase, Reset, Role, SelfTrade,
    SelfTradeScope, SessionProtocol, Status, TimeInForce, Weekday, customer_session, tick_bands,
};

freeze! {
    #[derive(Serialize)]
    struct Asset = reference::Asset {
        name: String,
        rate: Option<String>,
        deposits_stopped: Option<bool>,
        withdrawals_stopped: Option<bool>,
        approval_above: Option<String>,
        approval_daily: Option<String>,
        status: Option<Status>,
    }
    #[derive(Serialize)]
    struct Instrument = reference::Instrument {
        symbol: String,
        tick: String,
        tick_table: Option<String>,
        lot: String,
        quantity_max: String,
        price_max: Option<String>,
        price_min: Option<String>,
        notional_max: Option<String>,
        notional_min: Option<String>,
        base: Option<String>,
        quote: Option<String>,
        fee_group: Option<String>,
        fee_asset: Option<FeeAsset>,
        position_max: Option<String>,
        reference_price: Option<String>,
        static_band_bps: u32,
        dynamic_band_bps: u32,
        collar_bps: u32,
        protection_bps: u32,
        volatility_auction_ms: u32,
        indicative_ms: u32,
        allocation: Allocation,
        top_order_percent: u16,
        minimum_lots: u32,
        band_action: BandAction,
        replace_loses_place: bool,
        iceberg_counts_fills: Option<bool>,
        partition: Option<u8>,
        phase: Phase,
        expires_at: Option<String>,
        groups: Vec<String>,
        archived: Option<bool>,
        status: Option<Status>,
    }
    #[derive(Serialize)]
    struct Session = reference::Session {
        comp_id: String,
        username: Option<String>,
        protocol: SessionProtocol,
        password_hash: Option<String>,
        hmac_key: Option<String>,
        ed25519_key: Option<String>,
        account: Option<String>,
        user: u32,
        firm: u32,
        self_trade: SelfTrade,
        self_trade_scope: SelfTradeScope,
        drop_copy: bool,
        acts_for_others: bool,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        customers: bool,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        direct: bool,
        cancel_on_disconnect: bool,
        grace_ms: u32,
        keep_on_logout: bool,
        keep_good_till: Option<bool>,
        venue_tags: bool,
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        message_log: bool,
        quote_protection_notional: Option<String>,
        quote_protection_ms: u32,
        hours: Option<String>,
        instruments: Option<Vec<String>>,
        instrument_groups: Option<Vec<String>>,
        order_types: Option<Vec<OrderType>>,
        times_in_force: Option<Vec<TimeInForce>>,
        conditions: Option<Vec<Condition>>,
        status: Option<Status>,
    }
    #[derive(Serialize)]
    struct Firm = reference::Firm {
        number: u32,
        display_name: Option<String>,
        open_orders_max: u32,
        open_notional_max: Option<String>,
        position_max: Option<String>,
        #[serde(skip_serializing_if = "BTreeMap::is_empty")]
        position_limits: BTreeMap<String, String>,
        instruments: Option<Vec<String>>,
        instrument_groups: Option<Vec<String>>,
        order_types: Option<Vec<OrderType>>,
        times_in_force: Option<Vec<TimeInForce>>,
        conditions: Option<Vec<Condition>>,
        status: Option<Status>,
    }
    #[derive(Serialize)]
    struct Account = reference::Account {
        name: String,
        firm: u32,
        display_name: Option<String>,
        open_orders_max: u32,
        open_notional_max: Option<String>,
        position_max: Option<String>,
        #[serde(skip_serializing_if = "BTreeMap::is_empty")]
        position_limits: BTreeMap<String, String>,
        fee_plan: Option<String>,
        shared: Option<bool>,
        funded: Option<bool>,
        deposit: BTreeMap<String, String>,
        status: Option<Status>,
    }
    #[derive(Serialize)]
    struct FeeTier = reference::FeeTier {
        plan: Option<String>,
        fee_group: Option<String>,
        volume_min: Option<String>,
        maker_ppm: i32,
        taker_ppm: i32,
    }
    #[derive(Serialize)]
    struct ScheduleLine = reference::ScheduleLine {
        time: String,
        time_zone: Option<String>,
        days: Option<Vec<Weekday>>,
        dates: Vec<String>,
        phase: Phase,
        instrument: Option<String>,
        group: Option<String>,
    }
    #[derive(Serialize)]
    struct Venue = reference::Venue {
        #[serde(skip_serializing)]
        comp_id: String,
        #[serde(skip_serializing)]
        partition: u32,
        day_end: String,
        time_zone: Option<String>,
        heartbeat_min_s: u32,
        heartbeat_max_s: u32,
        dead_man_min_ms: u32,
        dead_man_max_ms: u32,
        hours: Option<String>,
        holidays: Vec<String>,
        bust_approval: Option<bool>,
        approval_hours: Option<u32>,
        partitions: Option<u8>,
        link_epoch: Option<u32>,
        outage_ms: Option<u32>,
        reopen_ms: Option<u32>,
    }
    #[derive(Serialize)]
    struct LimitsTable = reference::LimitsTable {
        sessions_max: u32,
        instruments_max: u32,
        orders_max: u32,
        pages_max: u32,
        accounts_max: u32,
        assets_max: u32,
        iceberg_slices_max: u32,
        fills_max: u32,
        trailing_stops_max: u32,
        reserve_percent: u32,
        slice_steps: u32,
        #[serde(skip_serializing_if = "is_default_trades_kept")]
        trades_kept: u32,
        link_queue_mib: Option<u32>,
        #[serde(skip_serializing)]
        event_slots: usize,
    }
    #[derive(Serialize)]
    struct Hours = reference::Hours {
        name: String,
        days: Vec<Weekday>,
        start: String,
        end: String,
        time_zone: String,
        reset: Reset,
    }
    #[derive(Serialize)]
    struct Fees = reference::Fees {
        tiers: Vec<FeeTier> = convert_each,
    }
    #[derive(Serialize)]
    struct Schedule = reference::Schedule {
        lines: Vec<ScheduleLine> = convert_each,
    }
    #[derive(Serialize)]
    struct ApiKey = reference::ApiKey {
        key: String,
        account: Option<String>,
        session: Option<String>,
        secret: Option<String>,
        ed25519_key: Option<String>,
        read_only: bool,
        #[serde(skip_serializing_if = "Option::is_none")]
        addresses: Option<Vec<String>>,
        #[serde(skip_serializing_if = "Option::is_none")]
        expires_at: Option<String>,
        status: Option<Status>,
    }
    #[derive(Serialize)]
    struct AdminKey = reference::AdminKey {
        name: String,
        role: Role,
        token: Option<String>,
        status: Option<Status>,
    }
}

impl Default for LimitsTable {
    fn default() -> Self {
        reference::LimitsTable::default().into()
    }
}

macro_rules! share_schemas {
    ($($name:ident),*) => {$(
        impl JsonSchema for $name {
            fn schema_name() -> Cow<'static, str> {
                reference::$name::schema_name()
            }

            fn json_schema(generator: &mut SchemaGenerator) -> Schema {
                reference::$name::json_schema(generator)
            }
        }
    )*};
}

share_schemas!(
    Asset,
    Instrument,
    Session,
    Firm,
    Account,
    FeeTier,
    ScheduleLine,
    Venue,
    LimitsTable,
    Hours,
    Fees,
    Schedule,
    ApiKey,
    AdminKey
);
