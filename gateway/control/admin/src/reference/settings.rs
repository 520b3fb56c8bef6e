//! Settings of the whole venue. Fields that are not serialised belong to the host's file alone.

use super::{FeeTier, ScheduleLine, Weekday};
use crate::properties::Property::*;
use crate::properties::table;
use engine::Limits;
use engine::state::market::trades::TRADES_KEPT;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

table! {
    /// `[venue]`
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Venue {
        /// CompID of the venue: TargetCompID (56) of clients.
        ///
        /// Range: 1 to 24 printable characters.
        #[serde(skip_serializing)]
        #[schemars(skip)]
        pub comp_id: String,
        /// Number of the market segment that this process runs; 1 in a file with `[[partition]]`
        /// tables.
        ///
        /// Default: 1.
        #[serde(skip_serializing)]
        #[schemars(skip)]
        #[serde(default = "partition")]
        pub partition: u32,
        /// When day orders expire.
        ///
        /// Range: `HH:MM` in `time_zone`.
        pub day_end: String,
        /// Name in the IANA time zone database.
        ///
        /// Default: UTC.
        /// Example: `America/New_York`.
        pub time_zone: Option<String>,
        /// Smallest HeartBtInt (108) accepted; a public venue would use 5.
        ///
        /// Default: 1.
        /// Range: 1 to `heartbeat_max_s`.
        #[serde(default = "heartbeat_min_s")]
        pub heartbeat_min_s: u32,
        /// Largest HeartBtInt (108) accepted.
        ///
        /// Default: 3600.
        /// Range: up to 86400.
        #[serde(default = "heartbeat_max_s")]
        pub heartbeat_max_s: u32,
        /// Shortest dead-man timer (5023) accepted.
        ///
        /// Default: 500.
        /// Range: 100 to `dead_man_max_ms`.
        #[serde(default = "dead_man_min_ms")]
        pub dead_man_min_ms: u32,
        /// Longest dead-man timer accepted; 0: no client may have one.
        ///
        /// Default: 600000.
        #[serde(default = "dead_man_max_ms")]
        pub dead_man_max_ms: u32,
        /// Name of the `[[hours]]` of sessions without their own.
        ///
        /// Default: always open.
        pub hours: Option<String>,
        /// Dates on which `[[schedule]]` lines with `days` open nothing before midnight.
        ///
        /// Default: none.
        /// Example: `["2026-12-25"]`.
        #[serde(default)]
        pub holidays: Vec<String> = [Operational],
        /// A bust needs the approval of a second key.
        ///
        /// Default: false.
        /// See docs/approvals.md.
        pub bust_approval: Option<bool> = [Approval],
        /// How long a command waits for its approval.
        ///
        /// Default: 168.
        /// Range: 1 to 720.
        pub approval_hours: Option<u32> = [Approval],
        /// Number of partitions. It follows from the `[[partition]]` tables, or is raised by a command.
        /// It cannot fall.
        ///
        /// Default: 1, or the number of `[[partition]]` tables.
        /// See docs/partitions.md and docs/partitions.md#add-a-partition.
        pub partitions: Option<u8> = [Links],
        /// A higher value resets the links between partitions.
        ///
        /// Default: 1.
        /// Range: 1 to 4096.
        /// See docs/outages.md#after-a-restore.
        pub link_epoch: Option<u32> = [Links],
        /// Downtime from which a partition with open orders resumes with a recovery.
        ///
        /// Default: 5000.
        /// Range: 100 to 86400000.
        /// See docs/outages.md#recovery.
        pub outage_ms: Option<u32>,
        /// Time for cancels in the recovery after an outage, while orders are open. It also sets the
        /// length of a reopening call, which with 0 is 30 s.
        ///
        /// Default: 30000.
        /// Range: up to 86400000.
        /// See docs/rulebook.md#42-recovery.
        pub reopen_ms: Option<u32>,
        /// An auction outside its price range lasts until the operator releases it. Otherwise its
        /// extensions widen the range.
        ///
        /// Default: false.
        /// See docs/administration.md#extended-auctions.
        pub auctions_wait_for_operator: Option<bool>,
        /// An uncross pays rebates, to both sides, also if they are the same member. Otherwise a
        /// negative `maker_ppm` counts as 0 there.
        ///
        /// Default: false.
        /// See docs/markets.md#fees.
        pub auction_rebates: Option<bool>,
        /// After `outage_ms` without partition 1, a further partition takes only cancels, even if a
        /// direct session is connected. With `false`, such sessions trade on, also against the
        /// orders of routed members.
        ///
        /// Default: only if a routed session has open orders there.
        /// See docs/outages.md#partition-1-is-down.
        pub halt_without_first_partition: Option<bool>,
    }
}

fn partition() -> u32 {
    1
}

fn heartbeat_min_s() -> u32 {
    1
}

fn heartbeat_max_s() -> u32 {
    3600
}

fn dead_man_min_ms() -> u32 {
    500
}

fn dead_man_max_ms() -> u32 {
    600_000
}

table! {
    /// `[limits]`
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields, default)]
    pub struct LimitsTable {
        /// Client sessions.
        ///
        /// Default: 64.
        /// Range: 1 to 65536.
        pub sessions_max: u32,
        /// Instruments.
        ///
        /// Default: 64.
        /// Range: 1 to 65536.
        pub instruments_max: u32,
        /// Open orders.
        ///
        /// Default: 262144.
        /// Range: 1 to 100000000.
        pub orders_max: u32,
        /// Groups of 64 neighbouring prices in use, over all books.
        ///
        /// Default: 16384.
        /// Range: 1 to 10000000.
        pub pages_max: u32,
        /// Accounts, those that sessions create included.
        ///
        /// Default: 256.
        /// Range: 1 to 20000000.
        pub accounts_max: u32,
        /// Assets in which accounts have balances.
        ///
        /// Default: 32.
        /// Range: 1 to 131072.
        pub assets_max: u32,
        /// Slices of one iceberg order: open quantity divided by displayed quantity, rounded up. Each
        /// slice is a separate trade. Lowering it cancels resting icebergs above the new limit. It
        /// reserves no memory.
        ///
        /// Default: 10000.
        /// Range: 1 to 1000000000.
        pub iceberg_slices_max: u32,
        /// Fills of one order on arrival. All other orders wait meanwhile.
        ///
        /// Default: 10000.
        /// Range: 1 to 10000000.
        /// See docs/rulebook.md#11-limits-on-work.
        pub fills_max: u32,
        /// Open trailing stops. Lowering it cancels none.
        ///
        /// Default: 100000.
        /// Range: 1 to 100000000.
        pub trailing_stops_max: u32,
        /// Share of `orders_max`, `pages_max` and `trailing_stops_max` that one account cannot take
        /// from the others.
        ///
        /// Default: 10.
        /// Range: 0 to 50.
        pub reserve_percent: u32,
        /// Steps of long work, about one per order, before other requests get their turn. Each slice is
        /// one commit: fewer steps shorten their wait, more steps finish the work sooner.
        ///
        /// Default: 512.
        /// Range: 1 to 1000000.
        pub slice_steps: u32,
        /// Newest trades of the venue, which can be busted and requested by members. Set it to those of
        /// a busy day.
        ///
        /// Default: 16384.
        /// Range: 1 to 10000000.
        #[serde(skip_serializing_if = "is_default_trades_kept")]
        pub trades_kept: u32,
        /// Reports that a partition keeps for partition 1.
        ///
        /// Default: 256.
        /// Range: 1 to 2048.
        /// See docs/outages.md#link-queues.
        pub link_queue_mib: Option<u32> = [Links],
        /// Size of the ring between engine and gateways; more than the processor's cache holds is
        /// slower.
        ///
        /// Default: 2048.
        /// Range: a power of two, 64 to 16777216.
        #[serde(skip_serializing)]
        #[schemars(skip)]
        pub event_slots: usize,
    }
}

impl Default for LimitsTable {
    fn default() -> Self {
        let limits = Limits::default();
        Self {
            sessions_max: limits.sessions_max as u32,
            instruments_max: limits.instruments_max as u32,
            orders_max: limits.orders_max as u32,
            pages_max: limits.pages_max as u32,
            accounts_max: limits.accounts_max as u32,
            assets_max: limits.assets_max as u32,
            iceberg_slices_max: engine::limits::ICEBERG_SLICES_DEFAULT,
            fills_max: engine::limits::FILLS_DEFAULT,
            trailing_stops_max: engine::limits::TRAILING_STOPS_DEFAULT,
            reserve_percent: 10,
            slice_steps: engine::limits::SLICE_STEPS_DEFAULT,
            trades_kept: TRADES_KEPT as u32,
            link_queue_mib: None,
            event_slots: 2048,
        }
    }
}

/// Files of earlier versions keep their digest.
pub(crate) fn is_default_trades_kept(count: &u32) -> bool {
    *count as usize == TRADES_KEPT
}

table! {
    /// `[[hours]]`
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Hours {
        /// Name that `hours` of a session or of `[venue]` refers to.
        ///
        /// Range: not `always`.
        pub name: String,
        /// Days on which a window begins; the first one begins the week. No day may be repeated.
        pub days: Vec<Weekday>,
        /// Beginning of the window.
        ///
        /// Range: `HH:MM` or `HH:MM:SS` in the time zone.
        pub start: String,
        /// End of the window. Before `start`: on the next day; equal: around the clock.
        ///
        /// Range: `HH:MM` or `HH:MM:SS` in the time zone.
        pub end: String,
        /// Name in the IANA time zone database.
        ///
        /// Example: `America/New_York`.
        pub time_zone: String,
        /// When sequence numbers begin at 1 again: `daily` with every window, `weekly` with the first
        /// of `days`. Undelivered reports are carried over.
        ///
        /// Default: `never`.
        /// See docs/fix/sessions.md#reports-across-a-scheduled-reset.
        #[serde(default)]
        pub reset: Reset,
    }
}

/// When sequence numbers restart at 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reset {
    /// Never; they continue.
    #[default]
    Never,
    /// At the start of every window.
    Daily,
    /// At the start of the window on the first of `days`.
    Weekly,
}

table! {
    /// The fee schedule.
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Fees {
        /// The `[[fee_tier]]` tables, by rising volume.
        #[serde(default)]
        pub tiers: Vec<FeeTier>,
    }
}

table! {
    /// The timetable of trading phases.
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct Schedule {
        /// The `[[schedule]]` tables.
        #[serde(default)]
        pub lines: Vec<ScheduleLine>,
    }
}
