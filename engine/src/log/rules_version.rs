//! Maps rules versions to named conditions. No other file compares a rules version with a number.
//!
//! A log replays under the rules it was written under, byte for byte. So every change to an event,
//! a hash or a snapshot needs a condition here, under a new version: a version that has been
//! released never changes. `engine/tests/fixtures/README.md` lists the steps.

use crate::log::event::Event;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;

/// The newest rules that this program knows. An engine applies commands under the rules of its log,
/// which [`RulesBegin`](sbe_schemas::journal::RulesBegin) changes.
pub const RULES_VERSION: u16 = 23;

/// What to do about a peer that knows only rules before [`Rules::OLDEST_SERVED`].
pub const FIX_FOR_OLD_PEER: &str = "upgrade to 0.8.0 first, or stop all hosts and upgrade them";

/// A rules version. Newer rules compare greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rules(u32);

impl Rules {
    /// The rules of a log before its first `RulesBegin`.
    pub const FIRST: Self = Self(1);
    /// A venue serves only under these rules or later ones. Earlier ones only replay.
    pub const OLDEST_SERVED: Self = Self(22);
    /// The rules of [`RULES_VERSION`].
    pub const NEWEST: Self = Self(RULES_VERSION as u32);

    /// The rules with this version number, which this program may not know.
    pub fn new(version: impl Into<u32>) -> Self {
        Self(version.into())
    }

    /// The version number.
    pub const fn version(self) -> u32 {
        self.0
    }

    /// Whether a venue may serve under these rules.
    pub const fn are_served(self) -> bool {
        self.0 >= Self::OLDEST_SERVED.0
    }

    /// Whether only a newer program can apply these rules.
    pub const fn needs_newer_program(self) -> bool {
        self.0 > Self::NEWEST.0
    }

    /// Whether earlier programs disagree on the length of this event under these rules.
    ///
    /// Two messages grew without a new rules version. The log does not say which program applied a
    /// command, so message stores and the event hash of a snapshot may reflect either length.
    pub fn has_two_lengths(self, event: &Event) -> bool {
        match event.template() {
            // Most programs of rules 6 added `priceMin`, even when they replayed older rules.
            (oe::SCHEMA_ID, oe::InstrumentInfo::TEMPLATE_ID) => self.0 <= 6,
            // The first programs of rules 4 did not report the order's terms yet.
            (oe::SCHEMA_ID, oe::ExecutionReportStatus::TEMPLATE_ID) => self.0 == 4,
            _ => false,
        }
    }
}

/// Defines a method for each `condition: first version in which it holds`.
macro_rules! conditions {
    ($($(#[$doc:meta])* $name:ident: $since:literal,)*) => {
        impl Rules {$(
            $(#[$doc])*
            #[doc = concat!("\n\nSince rules ", $since, ".")]
            #[inline(always)]
            pub const fn $name(self) -> bool {
                const { assert!($since <= RULES_VERSION) };
                self.0 >= $since
            }
        )*}
    };
}

conditions! {
    /// The state hash includes the rules version.
    hashes_rules_version: 2,
    /// An order is also found by the ClOrdIDs it had before a replace.
    finds_earlier_cl_ord_ids: 2,
    /// A PossResend request is rejected if its ClOrdID may have been evicted.
    rejects_unverifiable_resends: 2,
    /// A ClOrdID can be used again on the next trading day.
    frees_cl_ord_ids_daily: 2,
    /// A status request by OrderID alone gets the order's ClOrdID.
    reports_cl_ord_id_in_status: 2,
    /// A client must fill a gap in time, and respond when a second connection logs on.
    has_session_timeouts: 2,
    /// An authenticated Logon with an invalid field gets a Logout.
    answers_invalid_logons: 2,
    /// An SBE client can read the reports of its previous session version.
    keeps_previous_fixp_version: 2,
    /// Snapshots include session timeouts, previous FIXP versions and third parties.
    saves_extended_sessions: 2,

    /// The event hash covers the content of every sixteenth event instead of all.
    samples_event_hash: 3,

    /// A drop copy session can send requests for other sessions.
    has_delegated_requests: 4,
    /// Clients can request positions and balances.
    has_account_requests: 4,
    /// ExecutionReportStatus has the fields from `stopPx` on.
    reports_terms_in_status: 4,
    /// A stop order that would trigger on arrival is rejected.
    rejects_triggered_stops: 4,
    /// Market-if-touched and limit-if-touched orders exist.
    has_if_touched_orders: 4,
    /// Amounts are rounded down to 10^-8, so tick × lot need not be a multiple of it.
    rounds_settlement: 4,
    /// Risk checks value a market buy at the worst price it can reach in the book.
    checks_market_buys_against_book: 4,
    /// Fill-or-kill and MinQty count the quantity ahead of the taker's own order.
    counts_liquidity_before_own_order: 4,
    /// Unblocking everyone also unblocks users, accounts and firms.
    unblocks_all_scopes: 4,
    /// A line of the timetable can name a single instant.
    has_one_time_schedule: 4,
    /// Orders expire before a phase change that is due at the same instant.
    expires_before_phase_changes: 4,

    /// Order lists exist. Snapshots include them and the trailing stops.
    has_order_lists: 5,
    /// Trailing stops and market orders by amount exist.
    has_trailing_and_amount_orders: 5,
    /// Quotes that trade too much within a time window are cancelled.
    has_quote_protection: 5,
    /// Clients can request the trades of the day.
    has_trade_requests: 5,
    /// The trading day can end by a local clock.
    has_local_day_end: 5,
    /// A market buy is covered even if an all-or-none order rests below the price band.
    covers_all_or_none_below_band: 5,

    /// The best opposite price can trigger a stop. Such stops have their own ladders.
    has_stops_by_quote: 6,
    /// A trade bust reduces the filled quantity of both orders.
    busts_reduce_filled_qty: 6,
    /// Clients can subscribe to positions and balances.
    has_account_subscriptions: 6,
    /// Tick size, lot size and price range of an instrument can change.
    allows_tick_and_lot_changes: 6,
    /// An instrument can have prices of zero and below.
    has_negative_prices: 6,
    /// InstrumentInfo has `priceMin`.
    reports_price_min: 6,

    /// The number of slices of an iceberg order is limited.
    limits_iceberg_slices: 7,

    /// Long work runs in slices, fills are limited, and shared tables have a reserve.
    bounds_work: 8,
    /// Trailing stops follow the market as a group, and trigger after other stops of equal StopPx.
    groups_trailing_stops: 8,
    /// An instrument can have a minimum notional.
    has_minimum_notional: 8,

    /// Admin requests, the catalog, the ledger and lifecycle states exist.
    has_admin_requests: 9,

    /// Commands have extensions, and FIX reports have details. Batches and list requests exist.
    has_extensions: 10,
    /// A finished order is found by its OrderID, and an open one by a rejected replace's ClOrdID.
    finds_finished_order_ids: 10,
    /// A replace can change the time in force, and turn a limit order into a market order.
    replaces_time_in_force: 10,
    /// An order by amount is not filled if the book cannot take the amount.
    cancels_unspent_amounts: 10,

    /// A batch is padded to a sector of 512 bytes instead of a page of 4 KiB.
    pads_batches_to_sectors: 11,
    /// The report of a replace shows an active order of a one-cancels-other pair as working.
    reports_replaced_pairs_as_working: 11,
    /// The fast path takes orders in an instrument with a collar.
    has_fast_path_with_collars: 11,

    /// Snapshots and the state hash have only the balances, positions and volumes in use.
    has_sparse_accounts: 12,
    /// Customer sessions and private accounts exist, and an account in debt cannot withdraw.
    has_customers: 12,
    /// Reports and ledger entries have wide amounts and full asset names.
    has_wide_amounts: 12,
    /// Tick tables and 2^48 prices exist. Open lots are limited per book, not per order.
    has_tick_tables: 12,
    /// Valuation rates, fee plans, and position limits by instrument exist.
    values_assets: 12,
    /// The number of kept trades is a setting, and an incomplete list of trades says so.
    sets_trades_kept: 12,

    /// The feed has AuctionTotals for quantities that exceed 64 bits.
    publishes_auction_totals: 13,
    /// An instrument can take an iceberg's fills on arrival out of its shown part.
    has_iceberg_fill_option: 13,

    /// A long asset name whose first code is taken gets the next free one.
    assigns_free_asset_codes: 14,

    /// The venue's block, halts and the scheduled phase are separate facts, and phases follow from them.
    derives_trading_state: 15,
    /// The schedule has 256 lines, and a line can name a group. Instruments can expire.
    schedules_groups: 15,
    /// The operator can cancel a single order.
    has_operator_cancel: 15,
    /// An instrument can change its symbol.
    renames_instruments: 15,
    /// First deposits, and transfers outside a request, pass the checks of the ledger.
    checks_every_transfer: 15,
    /// The audit trail names the account and asset or instrument of a value, and has those of busts.
    names_audit_subjects: 15,
    /// Deposits and withdrawals can be stopped, entries reversed, and commands wait for an approval.
    controls_money: 15,
    /// An old ledger entry is kept only as hashes of its reference and content.
    compacts_ledger: 15,
    /// The fast path takes orders with Parties or for another account.
    has_fast_path_for_all_accounts: 15,

    /// Under a used SBE sequence number, only the listed queries are executed.
    repeats_only_queries: 16,
    /// A client may request a range any number of times. The gateway paces the resends.
    allows_repeated_resends: 16,
    /// The resend after a Logon with tag 789 includes the number of the venue's Logon.
    fills_gap_over_logon: 16,
    /// An order without a price gets its limit when it becomes active, and trades first in an uncross.
    sets_limits_on_activation: 16,
    /// Both paths count a market buy at the reachable price that is farthest from 0.
    shares_market_buy_check: 16,
    /// The checks of a quote's bid ignore the offer that the same entry replaces.
    ignores_replaced_offer: 16,
    /// An order and an iceberg's slice must be worth 10^-8, and a trade pays at least that.
    pays_for_every_trade: 16,
    /// The state has each instrument's last trade and auction prices, for the snapshot channel.
    keeps_recaps: 16,
    /// A rename restates open orders, and the former symbol still names them.
    keeps_former_symbols: 16,
    /// A third party has SubID and LocationID, and a session reset releases the unused ones.
    routes_third_parties: 16,
    /// A venue can have several partitions, joined by links.
    has_partitions: 16,
    /// The feed has InstrumentDescription and TickBand.
    describes_instruments: 16,
    /// A BusinessMessageReject has the type and the id of every FIX request.
    names_rejected_requests: 16,
    /// A hold can be settled into a debt, and funds that are held or reserved cover no debt.
    settles_uncovered_holds: 16,
    /// Approvals expire and have a history, and cover daily sums and the loosening of controls.
    tracks_approvals: 16,
    /// Instruments can be archived and report their expiry, assets renamed, and balances rebuilt.
    completes_lifecycle: 16,
    /// Web gateways share their decisions as `WebNotice`, and not in TestReqIDs.
    has_web_notices: 16,
    /// The gateways are notified of every change of the rules, and not only of that to rules 10.
    announces_every_change: 16,
    /// `reference` and busts change the market price, and a stop sees only trades after its entry.
    has_market_price: 17,
    /// Limits count a seller at the market, and pass a replace that lowers the exposure.
    counts_orders_at_market: 17,
    /// An auction trades within a price range, at whose edge its market orders rest unseen.
    has_auction_ranges: 17,
    /// Orders at the open and at the close expire at the end of the day.
    ends_auction_orders_with_day: 17,
    /// An outage or a full link queue halts trading, and an order that has waited is rejected.
    has_recovery: 17,
    /// The log records the process at the other end of each link.
    fences_links: 17,
    /// A resend waits for its partition, and a former symbol reaches its former holder.
    routes_doubtful_requests: 17,
    /// A scheduled reset carries undelivered reports, and a confirmed Logout is an orderly one.
    carries_reports: 17,
    /// Each OnBehalfOfCompID has its own ClOrdIDs, quotes and mass requests.
    separates_hub_firms: 17,
    /// Orders keep their regulatory fields, and a FIX quote may reuse its QuoteID.
    has_annotations: 17,
    /// A resend that cannot have run is executed, and a reject says what may be forgotten.
    admits_forgetting: 17,
    /// An account has one balance, one set of debts and one ledger in all partitions.
    shares_funds: 17,
    /// Partition 1 logs consecutive reports of a link as one command.
    packs_link_reports: 17,
    /// Routed requests take the fast path in both partitions.
    has_fast_path_for_links: 17,
    /// A new link epoch halts the venue, reconciles its funds, and skips trade ids.
    reconciles_epochs: 17,
    /// A session can change between routed and direct, and an instrument its partition.
    rebalances_partitions: 17,

    /// No quote or replace raises the open notional above its limit.
    keeps_use_within_limits: 18,
    /// A QuoteID that is used again names the newer order, also after both have ended.
    names_newest_quote: 18,
    /// The end of a halt publishes an AuctionResult only if something trades.
    keeps_result_over_halts: 18,
    /// After a bust, a trailing stop follows the trades that remain.
    trails_remaining_trades: 18,
    /// In a call, a market order has an edge wherever there is a market price, and keeps its protection.
    has_market_edges: 18,
    /// Extensions widen an auction and end by themselves, unless the venue waits for its operator.
    ends_extensions: 18,
    /// A log that may have lost its end skips ExecIDs and trade ids.
    skips_lost_ids: 18,
    /// A list cancel takes effect on arrival, and a hub's cancel finds its firms' waiting orders.
    cancels_ahead_of_waits: 18,
    /// Every response and subscription has the route of its request, and only its firm's trades.
    routes_every_response: 18,
    /// A hub's firm is known in its member's other sessions, in resends, drop copies and notices.
    follows_hub_firms: 18,
    /// A scheduled reset repeats only the reports that no Logout or TestRequest has confirmed.
    confirms_receipt: 18,
    /// No routed order enters while partition 1 is in recovery, and its absence can halt the others.
    shares_recovery: 18,
    /// The debit of a funded account waits in the engine for the funds of other partitions.
    lets_debits_wait: 18,
    /// A reduction overtakes requests that wait for funds, and a waiting quote removes its old sides.
    reduces_on_arrival: 18,
    /// A spare follows its asker's use, and a rejected request returns what it has fetched.
    bounds_fetches: 18,
    /// A market buy for an auction fetches up to its value at its edge.
    fetches_up_to_edge: 18,
    /// Every partition knows the halt of an instrument, so neither a move nor a restore lifts it.
    shares_halts: 18,
    /// A moved instrument keeps its recap and its trades, and a resend for it does not enter as new.
    moves_history: 18,
    /// An SBE client can ask who leads, and replace its own connection, without a disconnect.
    allows_leader_search: 18,
    /// The response to a probe restarts a dead-man timer only if heartbeats would do so too.
    separates_probe_responses: 19,
    /// A partition whose log stalls tells its peer, which does not take that for a disconnect.
    announces_stalls: 19,
    /// The ClOrdID of a replace that gets a business reject still names its order.
    names_refused_replaces: 19,
    /// A reduction follows the rejects of the replaces that it supersedes.
    rejects_superseded_first: 19,
    /// A quote that waits for funds reduces a side at the same price in its place.
    reduces_quotes_in_place: 19,
    /// In a call, market orders trade by age, within a collar that follows the limit orders.
    has_auction_collars: 19,
    /// After a loss of commands, OrderIDs are skipped too.
    skips_lost_order_ids: 19,

    /// The response to any TestRequest restarts a dead-man timer only if heartbeats would.
    separates_all_responses: 20,
    /// A call in which nothing can trade publishes the surplus of its market orders.
    publishes_unmatched_surplus: 20,

    /// A setting says whether an uncross pays rebates.
    lets_auctions_withhold_rebates: 21,
    /// A waiting request asks again for a resource that it had enough of when the last ask ended.
    renews_spent_resources: 21,

    /// A member's mass action, block and self-trade prevention for a user stay within its firm.
    keeps_users_in_firms: 22,
    /// A debt cancels the orders of its account that reserve the asset.
    cancels_uncovered_orders: 22,
    /// Without partition 1, a partition with routed orders halts, and times its own reopening.
    protects_routed_orders: 22,
    /// Continuous trading has a default protection, and bounds market orders by the market price.
    protects_every_market_order: 22,
    /// A static band without a reference price takes the market price, at the latest the first trade.
    anchors_static_bands: 22,
    /// An order without a price that a band stops has that as its cause, whatever its limit.
    names_band_as_cause: 22,
    /// A line of the schedule that ends a call acts before an end of day at the same time.
    uncrosses_before_day_end: 22,
    /// A PhaseUpdate that replaces the phase of all instruments also does so for later ones.
    updates_market_phase: 22,
    /// A cancel can be restricted to an order that has not traded, or to one that has.
    checks_cancel_restrictions: 22,
    /// A list of trades is incomplete if its period begins before the trading day.
    admits_earlier_days: 22,
    /// A mass status request of a drop copy session covers its firm.
    lists_orders_of_firm: 22,

    /// A triggered stop trades as a market order would, and its rest stays in the book.
    rests_triggered_stops: 23,
    /// The bounds of an order without a price follow the quotes, also before the first price.
    bounds_orders_by_quotes: 23,
    /// An order that its protection or its bound stops has that as its cause.
    names_protection_as_cause: 23,
    /// A static band that rejects follows the market price daily, and no order rests beyond it.
    moves_price_limits: 23,
    /// A close that a recovery has hidden is not held after the end of its day.
    drops_missed_closes: 23,
    /// A PhaseUpdate can name only the instruments that are listed later.
    updates_phase_of_listings: 23,
    /// `funded` can change while orders are open, and a funded account without a name is never
    /// covered.
    funds_open_orders: 23,
}
