//! The oracle: a second implementation of docs/rulebook.md, written to be compared with the text
//! and not to be fast. It uses lists, linear searches and full recomputation, and nothing of
//! `engine/src` except the layout of events ([`Output::of`]).
//!
//! [`Oracle::apply`] takes the time and one [`Command`] and returns the events. Read with the
//! rulebook: `entry.rs` (§1.1), `arrive.rs` (§1.2, pro-rata of §2, bands of §5, §6), `replace.rs`
//! (§1.3 and cancels), `quotes.rs` (§1.4), `lists.rs` (§1.5), `book.rs` (queues of §2), `stops.rs`
//! (§3), `phases.rs`, `auction_price.rs` and `uncross.rs` (§4), `risk.rs` and `permissions.rs` (§7),
//! `mass.rs` and `time.rs` (§8), `limits.rs` (§11). It has no slices: `slices.rs` of the tests
//! compares a sliced engine with it.
//! `venue.rs` has the definitions and the price rules of §1 and §5, `order.rs` the order and its
//! reports, `names.rs` the ClOrdIDs, `state.rs` the state that is compared after each command.
//!
//! `commands.rs` and `requests.rs` draw random commands for the venue of `setup.rs`, with the random
//! numbers of `random.rs`. The tests of the oracle itself are in `scripts.rs`.
//!
//! Every command comes from a logged-on session with the right sequence number. The oracle has no
//! session layer except [`Command::Logon`], [`Command::Disconnected`] and the cancels after the
//! grace period.

pub(crate) mod arrive;
mod auction_price;
pub(crate) mod book;
pub(crate) mod call;
pub(crate) mod command;
pub(crate) mod commands;
pub(crate) mod entry;
mod limits;
pub(crate) mod lists;
pub(crate) mod mass;
pub(crate) mod names;
pub(crate) mod order;
pub(crate) mod output;
pub(crate) mod permissions;
pub(crate) mod phases;
pub(crate) mod quotes;
pub(crate) mod random;
pub(crate) mod replace;
pub(crate) mod requests;
pub(crate) mod risk;
mod scripts;
pub(crate) mod setup;
pub(crate) mod shifted;
pub(crate) mod state;
pub(crate) mod stops;
pub(crate) mod time;
pub(crate) mod uncross;
pub(crate) mod venue;

pub(crate) use command::Command;
use mass::Block;
use names::Finished;
use order::Order;
pub(crate) use output::Output;
use permissions::{Holder, Permitted};
use risk::{Account, Firm, Tier};
use sbe_schemas::types::{AdminResult, SelfTrade, SelfTradeScope};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use time::Line;
use venue::Instrument;

/// A client session, as far as it matters for orders.
#[derive(Clone, Debug)]
pub(crate) struct Session {
    pub(crate) comp_id: [u8; 24],
    pub(crate) account: [u8; 16],
    pub(crate) user: u32,
    pub(crate) firm: u32,
    pub(crate) grace_ns: u64,
    /// The venue cancels its orders after a disconnect.
    pub(crate) cancels: bool,
    /// The client requested cancel on disconnect at its last logon.
    pub(crate) cancels_this_time: bool,
    /// Time without messages after which its orders are cancelled; 0: never.
    pub(crate) silence_ns: u64,
    /// Time of its last message. `None`: its orders have been cancelled for its silence.
    pub(crate) heard: Option<u64>,
    pub(crate) bound: bool,
    pub(crate) grace_ends: Option<u64>,
    pub(crate) self_trade: SelfTrade,
    pub(crate) scope: SelfTradeScope,
    /// ClOrdIDs of its finished orders, oldest first.
    pub(crate) finished: VecDeque<Finished>,
    /// What its quotes may trade (10^-16; 0: everything), and in which time.
    pub(crate) protection: (i128, u64),
    /// When the first trade of this time was, and the sum since then.
    pub(crate) quoted: (u64, i128),
    /// `Some(true)`: its quotes are to be cancelled; `Some(false)`: they were.
    pub(crate) pulled: Option<bool>,
}

/// The whole exchange.
#[derive(Clone, Debug, Default)]
pub(crate) struct Oracle {
    /// Time of the batch.
    pub(crate) now: u64,
    pub(crate) day_end_ns: u64,
    /// Most slices of an iceberg.
    slices_max: i64,
    /// The last definition of the venue.
    pub(crate) venue: Option<sbe_schemas::journal::VenueDefine>,
    limits: limits::Limits,
    /// Fills of the arriving order or of the uncross so far.
    fills: i64,
    /// Open lots of the arriving order when it has traded its minimum.
    optional: i64,
    /// When the day ends next.
    pub(crate) day_ends: Option<u64>,
    pub(crate) waits_for_operator: bool,
    pub(crate) withholds_auction_rebates: bool,
    pub(crate) instruments: Vec<Instrument>,
    pub(crate) sessions: Vec<Session>,
    pub(crate) firms: BTreeMap<u32, Firm>,
    pub(crate) accounts: Vec<Account>,
    /// Names of assets, in the order in which instruments named them.
    pub(crate) assets: Vec<[u8; 8]>,
    /// Fees that the venue has received, by asset.
    pub(crate) fees: BTreeMap<usize, i128>,
    /// Deposits less withdrawals, by asset.
    pub(crate) deposited: BTreeMap<usize, i128>,
    pub(crate) tiers: BTreeMap<u32, Tier>,
    pub(crate) lines: BTreeMap<u32, Line>,
    pub(crate) blocks: Vec<Block>,
    /// What the operator has halted: instruments, and as `None` the market.
    pub(crate) halts: BTreeSet<Option<usize>>,
    pub(crate) permitted: BTreeMap<Holder, Permitted>,
    /// Every open order, by the low half of its OrderID.
    pub(crate) orders: BTreeMap<u32, Order>,
    /// Every order that has ended, by its OrderID.
    pub(crate) ended: BTreeMap<u64, Order>,
    /// Books that the current mass cancel has published as empty.
    pub(crate) cleared: BTreeSet<usize>,
    /// Trades that have not been busted: price, quantity and both sides.
    pub(crate) trades: BTreeMap<u64, ((i64, i64), Vec<risk::TradedSide>)>,
    /// OrderID of the last bid and offer of each session and instrument (number), open or not.
    pub(crate) quotes: BTreeMap<(usize, u32, u8), u64>,
    /// Generation of each slot, and the free slots: the last one freed is used next.
    generations: Vec<u32>,
    free: Vec<u32>,
    /// Session and account of §8, in the order in which each pair was first used.
    pub(crate) pairs: Vec<(usize, usize)>,
    /// ClOrdIDs of ended orders that a session keeps.
    finished_kept: usize,
    /// Ends of a day so far.
    day: u64,
    exec_id: u64,
    pub(crate) trade_id: u64,
    /// Exits that enter after the current command, by OrderID.
    pub(crate) exits: VecDeque<u64>,
    /// Counts places in queues: the later place has the larger number.
    ages: u64,
    outputs: Vec<Output>,
}

impl Oracle {
    /// An exchange without definitions. Each session will keep this many finished ClOrdIDs.
    pub(crate) fn new(finished_kept: usize) -> Self {
        Self { finished_kept, ..Self::default() }
    }

    /// Does what is due by `time`, then applies the command, then does what became due at once.
    pub(crate) fn apply(&mut self, time: u64, command: &Command) -> Vec<Output> {
        assert!(time >= self.now);
        self.now = time;
        self.fire_due();
        self.execute(command);
        (0..self.instruments.len()).for_each(|at| self.remove_beyond_band(at));
        self.pull_quotes();
        self.look_at_quotes();
        self.enter_exits();
        self.fire_due();
        std::mem::take(&mut self.outputs)
    }

    fn execute(&mut self, command: &Command) {
        let now = self.now;
        if let Some(s) = command.session().and_then(|at| self.sessions.get_mut(at)) {
            s.heard = Some(now);
        }
        match command {
            Command::Venue(d) => self.define_venue(d),
            Command::Instrument(d) => self.define_instrument(d),
            Command::Firm(d) => self.define_firm(d),
            Command::Account(d) => self.define_account(d),
            Command::Session(d) => self.define_session(d),
            Command::Schedule(d) => self.define_line(d),
            Command::Permissions(d) => self.define_permissions(d),
            Command::Protection(d) => self.define_protection(d),
            Command::DayEnd(d) => self.set_day_end(d),
            Command::Fees(d) => self.define_tier(d),
            Command::PhaseSet(c) => self.on_phase_set(c),
            Command::ReferencePriceSet(c) => self.on_reference_price_set(c),
            Command::AuctionRelease(c) => self.on_auction_release(c),
            Command::AuctionRules(d) => self.define_auction_rules(d),
            Command::AuctionFees(d) => self.define_auction_fees(d),
            Command::Transfer(c) => self.on_transfer(c),
            Command::TradeBust(c) => self.on_trade_bust(c),
            Command::NewOrder(c) => self.on_new_order(c),
            Command::NewOrderList(c) => self.on_new_order_list(c),
            Command::CancelOrder(c) => self.on_cancel_order(c),
            Command::ReplaceOrder(c) => self.on_replace_order(c),
            Command::OrderStatus(c) => self.on_order_status(c),
            Command::MassAction(c) => self.on_mass_action(c),
            Command::MassQuote(c) => self.on_mass_quote(c),
            Command::QuoteCancel(c) => self.on_quote_cancel(c),
            Command::Logon(c) => self.on_logon(c),
            Command::Disconnected(c) => self.on_disconnected(c),
            Command::TermStarted(_) => (0..self.sessions.len()).for_each(|at| self.unbind(at)),
            // The naive exchange knows the newest rules only.
            Command::RulesBegin(_) | Command::TermReady(_) | Command::Tick(_) => {}
        }
    }

    fn emit(&mut self, reported: Output) {
        self.outputs.push(reported);
    }

    fn respond(&mut self, result: AdminResult, affected: u32) {
        self.emit(Output::AdminAnswer { result, affected });
    }

    fn next_exec_id(&mut self) -> u64 {
        self.exec_id += 1;
        self.exec_id
    }

    fn next_trade_id(&mut self) -> u64 {
        self.trade_id += 1;
        self.trade_id
    }

    fn next_age(&mut self) -> u64 {
        self.ages += 1;
        self.ages
    }
}
