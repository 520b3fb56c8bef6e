//! Reference data and credentials: the tables of the TOML file, and the objects of the admin API.
//!
//! `gateway/control/config/src/reference_data.rs` checks them and turns them into commands.
//! The comments of the keys are the reference: `scripts/tools/configuration-reference` copies them.

mod keys;
mod settings;
mod terms;
mod tick_table;

pub use keys::{AdminKey, ApiKey, Role};
pub use settings::{Fees, Hours, LimitsTable, Reset, Schedule, Venue};
pub use terms::{Condition, OrderType, TimeInForce};
pub use tick_table::tick_bands;

use crate::properties::Property::*;
use crate::properties::table;
use sbe_schemas::types;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Lifecycle state of reference data (docs/administration.md).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    #[default]
    Active,
    Suspended,
    Closed,
}

impl Status {
    /// The engine's value.
    pub const fn known(self) -> types::EntityStatus {
        match self {
            Self::Active => types::EntityStatus::Active,
            Self::Suspended => types::EntityStatus::Suspended,
            Self::Closed => types::EntityStatus::Closed,
        }
    }
}

table! {
    /// `[[asset]]`. The assets of an instrument are created with it.
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Asset {
        /// Name of the asset.
        ///
        /// Range: 1 to 24 printable characters.
        pub name: String = [Assets],
        /// Value of one unit for fee tiers and notional limits.
        ///
        /// Type: a decimal.
        /// Default: none.
        /// Range: above 0.
        /// See docs/markets.md#rates-and-limits.
        pub rate: Option<String> = [Decimal],
        /// Deposits are rejected.
        ///
        /// Default: false.
        /// See docs/ledger.md#stop-deposits-or-withdrawals.
        pub deposits_stopped: Option<bool> = [AssetControl],
        /// Withdrawals and new holds are rejected.
        ///
        /// Default: false.
        pub withdrawals_stopped: Option<bool> = [AssetControl],
        /// Ledger entries above this amount need the approval of a second key.
        ///
        /// Type: a decimal.
        /// Default: none.
        /// Range: 0 or more.
        /// See docs/approvals.md.
        pub approval_above: Option<String> = [Decimal, AssetControl, Approval],
        /// Ledger entries that take one key's entries of 24 hours above this sum need the approval of a
        /// second key.
        ///
        /// Type: a decimal.
        /// Default: none.
        /// Range: 0 or more.
        pub approval_daily: Option<String> = [Decimal, Approval],
        /// Lifecycle state.
        ///
        /// Default: `active`.
        /// See docs/administration.md#entities.
        pub status: Option<Status>,
    }
}

table! {
    /// `[[instrument]]`
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Instrument {
        /// Symbol (55).
        ///
        /// Range: 1 to 16 printable characters.
        pub symbol: String = [Symbols],
        /// Price step.
        ///
        /// Type: a decimal.
        /// Range: above 0.
        pub tick: String = [Decimal],
        /// Coarser steps at higher prices.
        ///
        /// Default: none.
        /// Range: `us-equities`, `mifid2-1` to `mifid2-6`, or pairs.
        /// See docs/markets.md#tick-tables.
        pub tick_table: Option<String>,
        /// Quantity step.
        ///
        /// Type: a decimal.
        /// Range: above 0.
        pub lot: String = [Decimal],
        /// Largest OrderQty (38).
        ///
        /// Type: a decimal.
        /// Range: a lot or more.
        pub quantity_max: String = [Decimal],
        /// Highest price.
        ///
        /// Type: a decimal.
        /// Default: 2^24 ticks; 2^40 with a tick table.
        /// Range: at most 2^48 ticks.
        pub price_max: Option<String> = [Decimal],
        /// Lowest price; for spreads 0 or negative.
        ///
        /// Type: a decimal.
        /// Default: one tick.
        /// Range: a multiple of `tick`. 0 or below only without `base`, tick table, bands, collar and
        /// protection.
        pub price_min: Option<String> = [Decimal, Term],
        /// Largest price × quantity of an order, without its sign.
        ///
        /// Type: a decimal.
        /// Default: no limit.
        pub notional_max: Option<String> = [Decimal],
        /// Smallest price × quantity of a new or replaced order, without its sign. It excludes the
        /// price 0.
        ///
        /// Type: a decimal.
        /// Default: no limit.
        /// Range: at most `notional_max`.
        /// See docs/rulebook.md#7-risk-fees-and-permissions.
        pub notional_min: Option<String> = [Decimal],
        /// The traded asset. Without `base` and `quote`, positions are counted and balances are not.
        ///
        /// Default: none.
        /// Range: up to 24 characters.
        pub base: Option<String> = [Assets],
        /// The asset in which the price is paid.
        ///
        /// Default: none.
        /// Range: up to 24 characters; set together with `base`, and different from it.
        pub quote: Option<String> = [Assets],
        /// Selects its fee tiers.
        ///
        /// Default: none.
        /// Range: 1 to 16 printable characters.
        /// See docs/markets.md#fees.
        pub fee_group: Option<String> = [Term, OutsideDefinition],
        /// Asset in which fees are charged. With `received`, buyers pay in the base asset.
        ///
        /// Default: `quote`.
        pub fee_asset: Option<FeeAsset> = [Term, OutsideDefinition],
        /// Limit of each account's position.
        ///
        /// Type: a decimal.
        /// Default: no limit.
        /// See docs/markets.md#rates-and-limits.
        pub position_max: Option<String> = [Decimal, Operational, Term, OutsideDefinition],
        /// First market price, and first centre of the static band. Without it, that is the first trade.
        ///
        /// Type: a decimal.
        /// Default: none.
        /// Range: a multiple of `tick` other than 0.
        pub reference_price: Option<String> = [Decimal, OutsideDefinition],
        /// Band around the reference price, in 1/100 %.
        ///
        /// Default: 0 (none).
        #[serde(default)]
        pub static_band_bps: u32,
        /// Band around the market price.
        ///
        /// Default: 0 (none).
        #[serde(default)]
        pub dynamic_band_bps: u32,
        /// How far a limit may be through the opposite price.
        ///
        /// Default: 0 (any distance).
        #[serde(default)]
        pub collar_bps: u32,
        /// How far a market order or a triggered stop trades through the best opposite price; without a
        /// static band, also the first price range of auctions.
        ///
        /// Default: 0 (10 %, and no range).
        /// See docs/rulebook.md#1-orders and docs/rulebook.md#43-the-uncross.
        #[serde(default)]
        pub protection_bps: u32,
        /// Length of a volatility auction, and of an extension.
        ///
        /// Default: 30000, also for 0.
        #[serde(default = "volatility_auction_ms")]
        pub volatility_auction_ms: u32,
        /// Interval of indicative auction prices.
        ///
        /// Default: 0 (none).
        /// Range: 0, or 100 and more.
        #[serde(default)]
        pub indicative_ms: u32,
        /// How orders at one price share a trade: the oldest first, or by size.
        ///
        /// Default: `price-time`.
        #[serde(default)]
        pub allocation: Allocation,
        /// Pro-rata: first share of the oldest order.
        ///
        /// Default: 0.
        /// Range: 0 to 100.
        #[serde(default)]
        pub top_order_percent: u16,
        /// Pro-rata: smaller shares count as nothing.
        ///
        /// Default: 0.
        #[serde(default)]
        pub minimum_lots: u32,
        /// When a trade would leave a band: hold a volatility `auction`, or `reject` the order.
        ///
        /// Default: `auction`.
        /// See docs/rulebook.md#5-price-bands.
        #[serde(default)]
        pub band_action: BandAction,
        /// Every replace moves the order to the back of its price.
        ///
        /// Default: false.
        #[serde(default)]
        pub replace_loses_place: bool,
        /// What an iceberg trades on arrival comes out of its shown part, as at CME.
        ///
        /// Default: false.
        /// See docs/rulebook.md#2-the-book-and-trades.
        pub iceberg_counts_fills: Option<bool>,
        /// The partition in which it trades. Only a move changes it.
        ///
        /// Default: 1.
        /// See docs/partitions.md and docs/partitions.md#move-an-instrument.
        pub partition: Option<u8>,
        /// Phase of a new instrument; with `continuous` it joins the market in the schedule's phase.
        ///
        /// Default: `continuous`.
        /// See docs/administration.md#halts-and-blocks.
        #[serde(default)]
        pub phase: Phase = [OutsideDefinition],
        /// When it closes permanently.
        ///
        /// Default: never.
        /// Example: `"2027-03-19T16:00:00Z"`, or with an offset.
        /// See docs/administration.md#expiry.
        pub expires_at: Option<String> = [OutsideDefinition],
        /// Names under which permissions and the schedule can list several instruments.
        ///
        /// Default: none.
        #[serde(default)]
        pub groups: Vec<String> = [OutsideDefinition],
        /// Frees the symbol and capacity of a closed instrument permanently. Set it without other
        /// changes.
        ///
        /// Default: false.
        /// See docs/administration.md#archive-an-instrument.
        pub archived: Option<bool> = [OutsideDefinition],
        /// Lifecycle state.
        ///
        /// Default: `active`.
        /// See docs/administration.md#entities.
        pub status: Option<Status> = [OutsideDefinition],
    }
}

/// Asset in which fees are charged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FeeAsset {
    /// The quote asset, for both sides.
    Quote,
    /// The base asset for the buyer, and the quote asset for the seller.
    Received,
}

/// How orders at one price share a trade.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Allocation {
    /// Price-time: the oldest order first.
    #[default]
    PriceTime,
    /// In proportion to their size.
    ProRata,
}

/// Action when a trade would be outside a price band.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum BandAction {
    /// Reject or cancel the order.
    Reject,
    /// Start a volatility auction.
    #[default]
    Auction,
}

/// The default length of a volatility auction.
pub const fn volatility_auction_ms() -> u32 {
    30_000
}

/// Phase of an instrument (docs/rulebook.md §4).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    Closed,
    PreOpen,
    OpeningAuction,
    #[default]
    Continuous,
    VolatilityAuction,
    ClosingAuction,
    Halted,
}

impl Phase {
    /// The phase with this value of the engine.
    pub const fn of(known: types::Phase) -> Self {
        match known {
            types::Phase::Closed => Self::Closed,
            types::Phase::PreOpen => Self::PreOpen,
            types::Phase::OpeningAuction => Self::OpeningAuction,
            types::Phase::Continuous => Self::Continuous,
            types::Phase::VolatilityAuction => Self::VolatilityAuction,
            types::Phase::ClosingAuction => Self::ClosingAuction,
            types::Phase::Halted => Self::Halted,
        }
    }

    /// The engine's value.
    pub const fn known(self) -> types::Phase {
        match self {
            Self::Closed => types::Phase::Closed,
            Self::PreOpen => types::Phase::PreOpen,
            Self::OpeningAuction => types::Phase::OpeningAuction,
            Self::Continuous => types::Phase::Continuous,
            Self::VolatilityAuction => types::Phase::VolatilityAuction,
            Self::ClosingAuction => types::Phase::ClosingAuction,
            Self::Halted => types::Phase::Halted,
        }
    }
}

table! {
    /// `[[session]]`
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Session {
        /// SenderCompID (49) of the client.
        ///
        /// Range: 1 to 24 printable characters.
        pub comp_id: String,
        /// Username (553) that the client must send.
        ///
        /// Default: the CompID, or none.
        pub username: Option<String> = [Grant, OutsideDefinition],
        /// Order entry protocol of the session.
        ///
        /// Default: `fix`.
        #[serde(default)]
        pub protocol: SessionProtocol = [Grant],
        /// FIX: Argon2 hash of the password (554), from `portcullis hash-password`, or its location
        /// other than `text:`. A FIX session needs it or `ed25519_key`.
        ///
        /// Default: none.
        /// See docs/configuration.md#secrets.
        pub password_hash: Option<String> = [Grant, OutsideDefinition],
        /// SBE: the signing key. Files and the CLI give its location.
        ///
        /// Default: none.
        /// Range: 7 bytes or more. SBE must have it or `ed25519_key`.
        /// See docs/configuration.md#secrets.
        pub hmac_key: Option<String> = [Grant, OutsideDefinition],
        /// Public key for signatures; a FIX session has it instead of a password.
        ///
        /// Default: none.
        /// Range: 64 hexadecimal digits.
        /// See docs/fix/connect.md#log-on-with-a-key.
        pub ed25519_key: Option<String> = [Grant, OutsideDefinition],
        /// Account of orders that name none.
        ///
        /// Default: in a host's file without assets, an implicit account.
        /// See docs/administration.md#accounts-of-sessions.
        pub account: Option<String> = [Grant, SessionAccount],
        /// User number; a firm's sessions of one user share mass cancels, blocks and self-trade
        /// prevention.
        ///
        /// Default: 0 (none).
        #[serde(default)]
        pub user: u32,
        /// Number of its firm.
        ///
        /// Default: 0 (a firm of its own).
        #[serde(default)]
        pub firm: u32 = [Grant, SessionAccount],
        /// The action when an order meets one of the same owner, unless the order names its own.
        ///
        /// Default: `allow`, or `cancel-oldest` for customers.
        /// See docs/rulebook.md#6-self-trade-prevention.
        #[serde(default)]
        pub self_trade: SelfTrade,
        /// Who counts as the same owner.
        ///
        /// Default: `account`.
        #[serde(default)]
        pub self_trade_scope: SelfTradeScope,
        /// Enters no orders and gets copies of all reports of its firm. A firm has at most one.
        ///
        /// Default: false.
        #[serde(default)]
        pub drop_copy: bool = [Grant, Routing, SessionAccount],
        /// FIX: enters orders only for other sessions, any of them. It excludes `firm` and `drop_copy`.
        ///
        /// Default: false.
        /// See docs/fix/sessions.md#orders-for-other-sessions.
        #[serde(default)]
        pub acts_for_others: bool = [Grant, Routing, SessionAccount],
        /// Carries the orders of its firm's customers. The venue creates such a session itself. Its
        /// `comp_id` is `CUSTOMERS-FIRM`, and it has no credential.
        ///
        /// Default: false.
        /// See docs/markets.md#customers.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub customers: bool,
        /// With partitions: logs on at any of them, and covers only that one. Otherwise it is routed.
        ///
        /// Default: false.
        /// See docs/partitions.md#sessions.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub direct: bool,
        /// Cancel open orders when the connection ends.
        ///
        /// Default: false.
        #[serde(default)]
        pub cancel_on_disconnect: bool,
        /// Time to reconnect before `cancel_on_disconnect` acts.
        ///
        /// Default: 0.
        #[serde(default)]
        pub grace_ms: u32,
        /// Keep the orders after an orderly Logout. It needs `cancel_on_disconnect`.
        ///
        /// Default: false.
        /// See docs/fix/sessions.md#log-out.
        #[serde(default)]
        pub keep_on_logout: bool,
        /// Cancel on disconnect spares good-till-cancel and good-till-date orders, also if the client
        /// has requested it.
        ///
        /// Default: false.
        pub keep_good_till: Option<bool>,
        /// FIX: messages always carry the venue's own tags; without it when the Logon requests them.
        ///
        /// Default: false.
        /// See docs/fix/connect.md#the-venues-own-tags.
        #[serde(default)]
        pub venue_tags: bool,
        /// FIX: record its raw messages in the message log.
        ///
        /// Default: false.
        /// See docs/fix/sessions.md#message-log.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub message_log: bool,
        /// Its quotes are cancelled when they trade more than this, price × quantity, within
        /// `quote_protection_ms`.
        ///
        /// Type: a decimal.
        /// Default: no limit.
        /// See docs/rulebook.md#14-quotes.
        pub quote_protection_notional: Option<String> = [Decimal, QuoteProtection, OutsideDefinition],
        /// Window of `quote_protection_notional`, from the first trade.
        ///
        /// Default: 1000.
        #[serde(default = "one_second_ms")]
        pub quote_protection_ms: u32 = [QuoteProtection, OutsideDefinition],
        /// Name of its `[[hours]]`, or `always`.
        ///
        /// Default: `venue.hours`.
        pub hours: Option<String>,
        /// Permitted symbols.
        ///
        /// Default: all, unless `instrument_groups` is set.
        pub instruments: Option<Vec<String>> = [Permission, OutsideDefinition, Symbols],
        /// Permitted groups of instruments, in addition to `instruments`.
        ///
        /// Default: all, unless `instruments` is set.
        /// Range: names from `groups`.
        pub instrument_groups: Option<Vec<String>> = [Permission, OutsideDefinition],
        /// Permitted order types.
        ///
        /// Default: all.
        pub order_types: Option<Vec<OrderType>> = [Permission, OutsideDefinition],
        /// Permitted times in force.
        ///
        /// Default: all.
        pub times_in_force: Option<Vec<TimeInForce>> = [Permission, OutsideDefinition],
        /// Permitted conditions.
        ///
        /// Default: all.
        pub conditions: Option<Vec<Condition>> = [Permission, OutsideDefinition],
        /// Lifecycle state.
        ///
        /// Default: `active`.
        /// See docs/administration.md#entities.
        pub status: Option<Status> = [OutsideDefinition],
    }
}

/// CompID of the session that carries the orders of a firm's customers.
pub fn customer_session(firm: u32) -> String {
    format!("CUSTOMERS-{firm}")
}

const fn one_second_ms() -> u32 {
    1000
}

/// Protocol of a session.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SessionProtocol {
    /// FIX 4.4.
    #[default]
    Fix,
    /// SBE with a FIXP session.
    Sbe,
}

/// Action when an order would trade with one of the same owner (docs/rulebook.md §6).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SelfTrade {
    #[default]
    Allow,
    CancelNewest,
    CancelOldest,
    CancelBoth,
    Decrement,
}

/// Scope of self-trade prevention.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SelfTradeScope {
    #[default]
    Account,
    User,
    Firm,
}

table! {
    /// `[[firm]]`
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Firm {
        /// Number that sessions and accounts name.
        ///
        /// Range: 1 to 2147483647.
        pub number: u32,
        /// Name for operators; clients never see it.
        ///
        /// Default: none.
        /// Range: 1 to 128 characters of any script, without control characters.
        pub display_name: Option<String>,
        /// Largest number of open orders of all its accounts.
        ///
        /// Default: 0 (no limit).
        #[serde(default)]
        pub open_orders_max: u32 = [Operational],
        /// Largest sum of price × open quantity over all its accounts.
        ///
        /// Type: a decimal.
        /// Default: no limit.
        pub open_notional_max: Option<String> = [Decimal, Operational],
        /// Largest long or short position in one instrument, open orders included.
        ///
        /// Type: a decimal.
        /// Default: no limit.
        pub position_max: Option<String> = [Decimal, Operational],
        /// Position limits by symbol, which replace `position_max` in these instruments.
        ///
        /// Default: none.
        /// Example: `{ BTC-USD = "5" }`.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        pub position_limits: BTreeMap<String, String> = [Decimal, Operational, Symbols],
        /// Permitted symbols.
        ///
        /// Default: all, unless `instrument_groups` is set.
        pub instruments: Option<Vec<String>> = [Permission, Symbols],
        /// Permitted groups of instruments, in addition to `instruments`.
        ///
        /// Default: all, unless `instruments` is set.
        /// Range: names from `groups`.
        pub instrument_groups: Option<Vec<String>> = [Permission],
        /// Permitted order types.
        ///
        /// Default: all.
        pub order_types: Option<Vec<OrderType>> = [Permission],
        /// Permitted times in force.
        ///
        /// Default: all.
        pub times_in_force: Option<Vec<TimeInForce>> = [Permission],
        /// Permitted conditions.
        ///
        /// Default: all.
        pub conditions: Option<Vec<Condition>> = [Permission],
        /// Lifecycle state.
        ///
        /// Default: `active`.
        /// See docs/administration.md#entities.
        pub status: Option<Status>,
    }
}

table! {
    /// `[[account]]`
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Account {
        /// Account (1).
        ///
        /// Range: 1 to 16 printable characters.
        pub name: String,
        /// Number of its firm.
        pub firm: u32,
        /// Name for operators; clients never see it.
        ///
        /// Default: none.
        /// Range: 1 to 128 characters of any script, without control characters.
        pub display_name: Option<String>,
        /// Largest number of its open orders.
        ///
        /// Default: 0 (no limit).
        #[serde(default)]
        pub open_orders_max: u32 = [Operational],
        /// Largest sum of price × open quantity of its orders.
        ///
        /// Type: a decimal.
        /// Default: no limit.
        pub open_notional_max: Option<String> = [Decimal, Operational],
        /// Largest long or short position in one instrument, open orders included.
        ///
        /// Type: a decimal.
        /// Default: no limit.
        pub position_max: Option<String> = [Decimal, Operational],
        /// Position limits by symbol, which replace `position_max` in these instruments.
        ///
        /// Default: none.
        /// Example: `{ BTC-USD = "5" }`.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        pub position_limits: BTreeMap<String, String> = [Decimal, Operational, Symbols],
        /// Selects its fee tiers.
        ///
        /// Default: none.
        /// Range: `plan` of a tier.
        /// See docs/markets.md#fees.
        pub fee_plan: Option<String>,
        /// Every session of its firm can use it; otherwise it is private.
        ///
        /// Default: true in a host's file; commands set false.
        /// See docs/markets.md#customers.
        pub shared: Option<bool>,
        /// Reject orders that the balance does not cover.
        ///
        /// Default: true.
        pub funded: Option<bool>,
        /// First balance by asset: `{ USD = "1000" }`.
        ///
        /// Type: decimals by asset.
        /// Default: none.
        /// Range: assets of an instrument.
        #[serde(default)]
        pub deposit: BTreeMap<String, String> = [Decimal, Assets],
        /// Lifecycle state.
        ///
        /// Default: `active`.
        /// See docs/administration.md#entities.
        pub status: Option<Status>,
    }
}

table! {
    /// `[[fee_tier]]`: the first tier applies to every account, the others need volume.
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct FeeTier {
        /// Applies to the accounts with this `fee_plan`.
        ///
        /// Default: all other accounts.
        /// Range: 1 to 16 printable characters.
        pub plan: Option<String>,
        /// Applies to the instruments with this `fee_group`.
        ///
        /// Default: all other instruments.
        /// Range: 1 to 16 printable characters.
        pub fee_group: Option<String>,
        /// Price × quantity traded in 30 days, valued at the assets' rates.
        ///
        /// Type: a decimal.
        /// Default: none.
        /// Range: not in the first tier; rises from tier to tier.
        pub volume_min: Option<String> = [Decimal],
        /// Fee of the resting order, in millionths of price × quantity; negative: a rebate.
        ///
        /// Range: -100000 to 100000.
        pub maker_ppm: i32,
        /// Fee of the arriving order, in millionths of price × quantity.
        ///
        /// Range: -100000 to 100000.
        pub taker_ppm: i32,
    }
}

table! {
    /// `[[schedule]]`: a line of the timetable.
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct ScheduleLine {
        /// Time of day in `time_zone`.
        ///
        /// Range: `HH:MM`.
        pub time: String,
        /// Name in the IANA time zone database.
        ///
        /// Default: UTC, unless the venue has another zone; then it is required.
        /// Example: `America/New_York`.
        pub time_zone: Option<String>,
        /// Days of the week on which it acts. On `venue.holidays` a close acts, and an opening is postponed.
        ///
        /// Default: every day, or only `dates`.
        pub days: Option<Vec<Weekday>>,
        /// Dates on which it acts, holidays or not.
        ///
        /// Default: none.
        /// Example: `["2026-11-27"]`.
        #[serde(default)]
        pub dates: Vec<String>,
        /// Phase that begins at that time.
        ///
        /// See docs/rulebook.md#4-phases-and-auctions.
        pub phase: Phase,
        /// Symbol.
        ///
        /// Default: all instruments.
        pub instrument: Option<String> = [Symbols],
        /// Instead of `instrument`: those that have this name in `groups` when the line acts.
        ///
        /// Default: none.
        pub group: Option<String>,
    }
}

/// A day of the week.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Weekday {
    Monday,
    Tuesday,
    Wednesday,
    Thursday,
    Friday,
    Saturday,
    Sunday,
}

impl Weekday {
    /// For the calendar.
    pub const fn known(self) -> jiff::civil::Weekday {
        match self {
            Self::Monday => jiff::civil::Weekday::Monday,
            Self::Tuesday => jiff::civil::Weekday::Tuesday,
            Self::Wednesday => jiff::civil::Weekday::Wednesday,
            Self::Thursday => jiff::civil::Weekday::Thursday,
            Self::Friday => jiff::civil::Weekday::Friday,
            Self::Saturday => jiff::civil::Weekday::Saturday,
            Self::Sunday => jiff::civil::Weekday::Sunday,
        }
    }
}
