//! What the API shows: the engine's state, and what its events have added up to.

pub mod candles;
pub(crate) mod holdings;
pub mod levels;
pub(crate) mod moves;
mod news;
pub mod trades;

use crate::accounts::customers;
use crate::accounts::keys::CompId;
use crate::accounts::orders::History;
use crate::accounts::outcomes::{Outcome, Tag};
use crate::accounts::{Accounts, Restored, Unseeded};
use crate::gap::Gap;
use crate::json::unpadded;
use admin::order_numbers::OrderNumbers;
use admin::web_names::{Names, may_name};
use candles::{Candles, Earlier};
use engine::log::BatchRef;
use engine::state::indices::SessionIndex;
use engine::state::orders::table::OrderId;
use engine::state::partitions::foreign_home;
use engine::{Engine, Event};
use holdings::Holdings;
use levels::{Levels, ShownOrders};
use marketdata::BookMessage;
use moves::Stays;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use sbe_schemas::market_data as md;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, EntityStatus, EventKind, Phase, Side};
use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, OnceLock};
use storage::log_stream::batches::Next;
use storage::log_stream::follower::{BatchCursor, Progress};
use tokio::task::block_in_place;
use trades::{Trade, Trades};

pub use news::News;

/// Events of a batch, about a millisecond of work, that the runtime's other tasks may wait for.
const SHORT_BATCH_EVENTS: usize = 1024;

/// One instrument.
pub struct Market {
    /// Its unique name in the API; see `names.rs`.
    pub name: String,
    /// Trades.
    pub trades: Trades,
    /// Candles.
    pub candles: Candles,
    /// The public book.
    pub levels: Levels,
}

impl Market {
    /// The last trade in this partition, which may be from before the start of the process.
    fn last_trade(&self) -> Option<Trade> {
        self.trades.last().copied().or_else(|| self.candles.last_before_start())
    }
}

/// How far the venue's clock may be behind this host's.
const CLOCK_SKEW_MS: i64 = 1000;

/// All instruments; see the top of this file.
#[derive(Default)]
pub struct Exchange {
    engine: Option<Engine>,
    accounts: Accounts,
    markets: Vec<Market>,
    names: Names,
    shown_orders: ShownOrders,
    /// Built by the first request after a change.
    holdings: OnceLock<Holdings>,
    /// Read from the catalog by the first request after a command.
    numbers: OnceLock<OrderNumbers>,
    /// Of the events that are being applied, by trade id.
    parties: foldhash::HashMap<u64, Parties>,
    /// The snapshot from which the state began; `None`: the beginning of the log.
    start: Option<Gap>,
    /// The trades before it must be read from records that have reached this sequence.
    unseeded: Option<u64>,
    /// Requests that were executed up to this time, by this host's clock, are not remembered.
    outcomes_from: i64,
    /// See [`Self::log_time`].
    reported_time: AtomicI64,
    /// Of the catalog, after the last admin request.
    catalog_version: u64,
    /// The other partitions that this instance follows.
    siblings: Vec<u8>,
    stays: Stays,
}

impl Exchange {
    /// Nothing yet; it will keep what these sessions do.
    pub fn new(accounts: Accounts) -> Self {
        Self { accounts, ..Self::default() }
    }

    pub(crate) fn beside(self, siblings: Vec<u8>, stays: Stays) -> Self {
        Self { siblings, stays, ..self }
    }

    /// The other partition of this instance that has an instrument.
    pub(crate) fn sibling_of(&self, at: usize) -> Option<u8> {
        foreign_home(self.engine()?, at).filter(|it| self.siblings.contains(it))
    }

    /// Applies what has come from the venue, and returns all its news at once.
    pub fn take(&mut self, next: Next<'_>) -> News {
        self.take_in_chunks(next, |_, _| {})
    }

    /// The same, but `on_chunk` may remove news after each chunk of events, to bound memory.
    pub(crate) fn take_in_chunks(
        &mut self,
        next: Next<'_>,
        on_chunk: impl FnMut(&Self, &mut News),
    ) -> News {
        match next {
            Next::Begin(mut engine) => {
                engine.emit_quote_changes();
                self.start = (engine.seq() > 0).then(|| Gap::until(&engine));
                self.unseeded = self.start.map(|gap| gap.seq);
                let latest = |gap: Gap| crate::market_now_ms().min(gap.time + CLOCK_SKEW_MS);
                self.outcomes_from = self.start.map_or(0, latest);
                self.accounts.begin(&engine, self.start);
                self.catalog_version = engine.admin().catalog.version();
                self.engine = Some(*engine);
                self.holdings.take();
                self.numbers.take();
                self.read_books();
                self.share_all_stays();
                self.follow_keys([]);
                News::default()
            }
            Next::Batch(batch) => self.apply(&batch, on_chunk),
        }
    }

    /// See [`Accounts::follow_keys`].
    pub(crate) fn follow_keys(&mut self, sessions: impl IntoIterator<Item = CompId>) {
        self.accounts.follow_keys(self.engine.as_ref(), sessions);
    }

    /// Whether a session is suspended or closed, or its firm or a customer's account is closed.
    pub(crate) fn is_disabled(&self, session: &CompId) -> bool {
        self.engine().is_some_and(|engine| match customers::named(session) {
            Some(account) => {
                engine.risk().status(account) == EntityStatus::Closed
                    || engine.customer_session(account).is_none_or(|at| !engine.is_enabled(at))
            }
            None => engine.find_session(session).is_some_and(|at| !engine.is_enabled(at)),
        })
    }

    /// Sets whether responses are collected for the requests of this process in the next batches.
    pub(crate) fn collect_responses(&mut self, collects: bool) {
        self.accounts.skips_responses = !collects;
    }

    fn apply(&mut self, batch: &BatchRef<'_>, mut on_chunk: impl FnMut(&Self, &mut News)) -> News {
        let mut news = News::default();
        let Some(engine) = &mut self.engine else { return news };
        let mut cursor = BatchCursor::begin(engine, batch);
        if !self.advance(&mut cursor, SHORT_BATCH_EVENTS, &mut news, &mut on_chunk) {
            // Another thread takes over this worker's tasks, such as those that write the streams.
            block_in_place(|| self.advance(&mut cursor, usize::MAX, &mut news, &mut on_chunk));
        }
        news.books.sort_unstable();
        news.books.dedup();
        news
    }

    /// Stops after `events_max`. Returns whether the batch is applied.
    fn advance(
        &mut self,
        cursor: &mut BatchCursor<'_>,
        events_max: usize,
        news: &mut News,
        on_chunk: &mut impl FnMut(&Self, &mut News),
    ) -> bool {
        let mut applied = 0;
        while applied < events_max {
            let engine = self.engine.as_mut().expect("a batch follows a state");
            let Some(progress) = cursor.advance(engine) else { return true };
            match progress {
                Progress::Begin(seq, command) => self.accounts.before_command(engine, seq, command),
                Progress::Events(events) => {
                    self.accounts.find_sessions(engine);
                    news.has_listings |= engine.instruments().len() > self.markets.len();
                    news.renamed.extend(self.add_markets());
                    self.on_events(events, news);
                    on_chunk(self, news);
                    applied += events.len();
                }
                Progress::End(_, command) => {
                    self.accounts.after_command(engine, command, &mut news.accounts);
                    self.numbers.take();
                    if self.holdings.get().is_some_and(|it| it.is_outdated_by(command, engine)) {
                        self.holdings.take();
                    }
                    if j::AdminCommit::decode(command).is_ok() {
                        let catalog = &engine.admin().catalog;
                        let since = std::mem::replace(&mut self.catalog_version, catalog.version());
                        news.has_definitions |=
                            catalog.changes_since(since).any(|it| describes_instruments(it.key()));
                    }
                    if let Ok((moved, ..)) = j::InstrumentMove::decode(command) {
                        news.has_listings = true;
                        let at = (moved.instrument.get() as usize).wrapping_sub(1);
                        news.departed.extend(foreign_home(engine, at).map(|_| at));
                    }
                    self.share_stay_after(command);
                    if let Some(concerned) = renamed_by(command, self.markets.len()) {
                        news.has_listings = true;
                        news.renamed.extend(self.follow_rename(concerned));
                    }
                }
            }
        }
        false
    }

    /// The engine's state; `None` until the venue was reached for the first time.
    pub fn engine(&self) -> Option<&Engine> {
        self.engine.as_ref()
    }

    /// Log sequence of the last command in this state.
    pub fn seq(&self) -> u64 {
        self.engine.as_ref().map_or(0, Engine::seq)
    }

    /// Time of the last batch, milliseconds since 1970.
    pub fn time(&self) -> i64 {
        self.engine.as_ref().map_or(0, |engine| (engine.now() / 1_000_000) as i64)
    }

    /// The state has every trade before this time, which also passes while the log is quiet.
    pub(crate) fn log_time(&self) -> i64 {
        self.time().max(self.reported_time.load(Ordering::Relaxed))
    }

    /// Takes the result of `Batches::log_time`.
    pub(crate) fn pass_time(&self, time_ns: u64) {
        self.reported_time.store((time_ns / 1_000_000) as i64, Ordering::Relaxed);
    }

    /// What a session with an API key has done; `None`: the venue does not know it.
    pub fn history(&self, session: &CompId) -> Option<(SessionIndex, &History)> {
        self.accounts.of(session, self.engine.as_ref()?)
    }

    /// The same by index. Empty if the session has no key.
    pub(crate) fn history_of(&self, client: SessionIndex) -> &History {
        self.accounts.history(client)
    }

    /// See [`Accounts::watch`].
    pub(crate) fn watch(&self, client: SessionIndex) {
        self.accounts.watch(client);
    }

    /// See [`Accounts::gap`].
    pub(crate) fn gap_of(&self, client: SessionIndex, evicted: Option<Gap>) -> Option<Gap> {
        self.accounts.gap(client, evicted)
    }

    /// What a signed request has done, on any instance.
    pub(crate) fn outcome(&self, tag: Tag) -> Option<Arc<Outcome>> {
        self.accounts.outcomes().get(tag)
    }

    /// The copy of a signed request that may send it, if one has claimed that.
    pub(crate) fn claimant(&self, tag: Tag) -> Option<u32> {
        self.accounts.outcomes().claimant(tag)
    }

    /// The time from which [`Self::outcome`] knows every request.
    pub(crate) fn outcomes_from(&self) -> i64 {
        self.outcomes_from
    }

    /// Whether [`Self::seed_markets`] or [`Self::seed_orders`] has something to complete.
    pub(crate) const fn needs_seed(&self) -> bool {
        self.unseeded.is_some() || self.accounts.has_unseeded()
    }

    /// `false`: no instrument's candles [are outdated](Candles::is_outdated).
    pub(crate) const fn may_have_unread_busts(&self) -> bool {
        self.unseeded.is_some()
    }

    /// The trades that [`Self::seed_markets`] needs, and the instruments that may have some.
    pub(crate) fn unseeded_markets(&self) -> Option<(Gap, Vec<usize>)> {
        let gap = Gap { seq: self.unseeded?, ..self.start? };
        Some((
            gap,
            (0..self.markets.len()).filter(|at| self.markets[*at].trades.gap.is_some()).collect(),
        ))
    }

    /// Adds the trades before the snapshot, as the records had them at `seq`.
    pub(crate) fn seed_markets(&mut self, seq: u64, mut earlier: HashMap<usize, Earlier>) {
        self.unseeded.take_if(|wanted| *wanted == seq);
        for (at, market) in self.markets.iter_mut().enumerate() {
            market.candles.seed(earlier.remove(&at));
            market.candles.has_unread_bust &= self.unseeded.is_some();
        }
        self.share_all_stays();
    }

    /// See [`Accounts::unseeded`].
    pub(crate) fn unseeded_orders(&self) -> Option<(u64, Vec<Unseeded>)> {
        self.accounts.unseeded()
    }

    /// See [`Accounts::seed`].
    pub(crate) fn seed_orders(&mut self, count: usize, found: Vec<Restored>) {
        self.accounts.seed(count, found);
    }

    /// The account of a session's orders, by its index.
    pub fn account(&self, session: SessionIndex) -> Option<(&Engine, u32)> {
        let engine = self.engine.as_ref()?;
        if let Some(account) = customers::account_of(session) {
            return Some((engine, account));
        }
        let its = engine.sessions().get(session.place())?;
        Some((engine, engine.risk().find_account(its.firm, &its.account)?))
    }

    /// The CompID by which a request names a session or customer.
    pub(crate) fn comp_id(&self, client: SessionIndex) -> Option<CompId> {
        match customers::account_of(client) {
            Some(account) => customers::comp_id_of(account),
            None => Some(self.engine()?.sessions().get(client.place())?.comp_id),
        }
    }

    /// `orderId` of an order; see [`OrderNumbers`].
    pub(crate) fn order_number(&self, id: OrderId) -> u64 {
        self.numbers().number(id)
    }

    /// The order that has this `orderId`.
    pub fn order_id(&self, number: i64) -> OrderId {
        self.numbers().id(number.unsigned_abs())
    }

    pub(crate) fn numbers(&self) -> OrderNumbers {
        *self.numbers.get_or_init(|| OrderNumbers::of(self.engine()))
    }

    pub(crate) fn holdings(&self) -> &Holdings {
        self.holdings.get_or_init(|| self.engine().map(Holdings::of).unwrap_or_default())
    }

    /// All instruments, in the order of the engine.
    pub fn markets(&self) -> &[Market] {
        &self.markets
    }

    /// Position of the instrument with this name.
    pub fn find(&self, name: &str) -> Option<usize> {
        self.names.find(name)
    }

    /// The same for a request about existing orders, which may have a name from before a rename.
    pub(crate) fn find_for_orders(&self, name: &str) -> Option<usize> {
        self.find(name).or_else(|| {
            let mut former = self.engine.as_ref()?.former_symbols().iter().rev();
            let former = former.find(|former| may_name(name, text(&former.symbol)))?;
            Some(former.instrument.get() as usize - 1)
        })
    }

    /// Books and last prices as the engine has them at the beginning.
    fn read_books(&mut self) {
        self.add_markets();
        let Some(engine) = &self.engine else { return };
        for (at, market) in self.markets.iter_mut().enumerate() {
            market.levels = Levels::of(engine, at, &mut self.shown_orders);
            let instrument = &engine.instruments()[at];
            if let Some(gap) = self.start
                && instrument.last != 0
            {
                market.trades.gap = Some(gap);
                market.candles = Candles::after(gap, instrument.price(instrument.last));
            }
        }
    }

    /// Adds the engine's new instruments. Returns those that had to be renamed for them.
    fn add_markets(&mut self) -> Vec<usize> {
        let mut renamed = Vec::new();
        let Some(engine) = &self.engine else { return renamed };
        for at in self.markets.len()..engine.instruments().len() {
            let symbol = text(&engine.instruments()[at].symbol);
            for earlier in self.names.add(symbol, &claim_of(engine, at)) {
                self.markets[earlier].name = self.announce_name(engine, earlier);
                renamed.push(earlier);
            }
            let name = self.announce_name(engine, at);
            let trades = Trades::default();
            let candles = Candles::default();
            // Nobody could enter an order before the events that follow.
            let levels = Levels::default();
            self.markets.push(Market { name, trades, candles, levels });
        }
        renamed
    }

    /// Names these instruments anew. Returns all whose name has changed.
    fn follow_rename(&mut self, concerned: Range<usize>) -> Vec<usize> {
        let Some(engine) = &self.engine else { return Vec::new() };
        let mut affected = BTreeSet::from_iter(concerned.clone());
        for at in concerned {
            let symbol = text(&engine.instruments()[at].symbol);
            affected.extend(self.names.set(at, symbol, &claim_of(engine, at)));
        }
        let is_renamed = |at: &usize| self.markets[*at].name != self.names.published(*at);
        let renamed: Vec<usize> = affected.into_iter().filter(is_renamed).collect();
        for &at in &renamed {
            self.markets[at].name = self.announce_name(engine, at);
        }
        renamed
    }

    /// The published name of an instrument. Logs a warning if that is not its short name.
    fn announce_name(&self, engine: &Engine, at: usize) -> String {
        let name = self.names.published(at);
        if !self.names.has_short_name(at) && !engine.admin().is_archived(at) {
            let symbol = String::from_utf8_lossy(text(&engine.instruments()[at].symbol));
            tracing::warn!("{symbol} has no unique short name and is published as {name}");
        }
        name.to_owned()
    }

    fn on_events(&mut self, events: &[Event], news: &mut News) {
        // The engine never pauses between the reports of a trade and its feed message.
        let mut parties = std::mem::take(&mut self.parties);
        for event in events {
            if let Some(fill) = event.get::<oe::ExecutionReportTrade>() {
                let known = parties.entry(fill.trade_id.get()).or_default();
                let is_buy = fill.side.known() == Some(Side::Buy);
                let owner = self.engine().and_then(|engine| customers::owner_of(event, engine));
                known.accounts[usize::from(!is_buy)] = owner.map(|(account, _)| account);
                if fill.aggressor == 1 {
                    known.is_taker_buyer |= is_buy;
                    known.taker = (fill.auction == 0).then(|| OrderId(fill.order_id.get()));
                }
            } else if let Some(bust) = event.get::<oe::ExecutionReportTradeBust>() {
                parties.entry(bust.trade_id.get()).or_default().is_taker_buyer |=
                    bust.aggressor == 1 && bust.side.known() == Some(Side::Buy);
            }
        }
        for event in events {
            match event.kind() {
                Some(EventKind::Market) => self.on_feed(event, &parties, news),
                _ => self.accounts.on_event(
                    event,
                    self.engine.as_ref(),
                    self.time(),
                    &mut news.accounts,
                ),
            }
        }
        parties.clear();
        self.parties = parties;
    }

    /// `parties`: by trade id.
    fn on_feed(
        &mut self,
        event: &Event,
        parties: &foldhash::HashMap<u64, Parties>,
        news: &mut News,
    ) {
        let bytes = event.message();
        let seq = event.head.seq.get();
        if let Some(message) = BookMessage::decode(bytes) {
            let at = message.instrument() as usize - 1;
            self.markets[at].levels.apply(&message, &mut self.shown_orders, |side, price| {
                if news.levels.last() != Some(&(at, side, price)) {
                    news.levels.push((at, side, price));
                }
            });
            if news.books.last() != Some(&at) {
                news.books.push(at);
            }
        }
        let parties_of = |id: u64| parties.get(&id).copied().unwrap_or_default();
        let trade = |id: u64, price: Decimal8, qty: Decimal8, time: i64| {
            let Parties { is_taker_buyer, taker, .. } = parties_of(id);
            Trade {
                id,
                seq,
                time,
                price: price.get(),
                qty: qty.get(),
                is_buyer_maker: !is_taker_buyer,
                taker,
            }
        };
        let (instrument, trade) = if let Ok((m, ..)) = md::OrderExecute::decode(bytes) {
            (m.instrument, trade(m.trade_id.get(), m.price, m.qty, self.time()))
        } else if let Ok((m, ..)) = md::Trade::decode(bytes) {
            (m.instrument, trade(m.trade_id.get(), m.price, m.qty, self.time()))
        } else if let Ok((m, ..)) = md::TradeBust::decode(bytes) {
            let time = (m.trade_time.get() / 1_000_000) as i64;
            let busted = trade(m.trade_id.get(), m.price, m.qty, time);
            let at = m.instrument.get() as usize - 1;
            news.busts.push((at, busted.id));
            return self.on_bust(at, &busted);
        } else {
            let status = event.get::<md::TradingStatus>();
            return news.statuses.extend(status.map(|m| m.instrument.get() as usize - 1));
        };
        let at = instrument.get() as usize - 1;
        let market = &mut self.markets[at];
        if market.trades.take(trade) {
            market.trades.add_parties(trade.id, parties_of(trade.id).accounts);
            market.candles.take(&trade);
            news.add_trade(at, trade);
        }
    }

    /// `busted.seq` is that of the bust.
    fn on_bust(&mut self, at: usize, busted: &Trade) {
        let market = &mut self.markets[at];
        let kept = market.trades.take_back(busted.id);
        if let Some(gap) = market.trades.gap.as_mut()
            && kept.is_none()
        {
            gap.seq = busted.seq;
        }
        let is_earlier = self.start.is_some_and(|start| busted.id <= start.trade_id);
        // High and low of the snapshot's second come from the records, with its later trades.
        if is_earlier || self.start.is_some_and(|start| busted.time / 1000 == start.time / 1000) {
            self.unseeded = Some(busted.seq);
            market.candles.has_unread_bust = true;
        }
        if !is_earlier {
            let busted = Trade { seq: busted.seq, ..kept.unwrap_or(*busted) };
            market.candles.bust(&busted, &market.trades);
        }
    }
}

/// Whether an entry of the catalog can change `exchangeInfo`.
fn describes_instruments(key: &[u8]) -> bool {
    use admin::Kind::{Asset, Instrument, Limits, Venue};
    admin::Key::from_catalog(key)
        .is_some_and(|key| matches!(key.kind, Instrument | Asset | Venue | Limits))
}

/// The instruments whose names a command may change, of so many.
fn renamed_by(command: &[u8], count: usize) -> Option<Range<usize>> {
    if j::AssetRename::decode(command).is_ok() {
        return Some(0..count);
    }
    let renamed = j::InstrumentRename::decode(command).map(|(it, ..)| it.instrument);
    let number =
        renamed.or_else(|_| j::InstrumentArchive::decode(command).map(|(it, ..)| it.instrument));
    let number = number.ok()?.get() as usize;
    (1..=count).contains(&number).then(|| number - 1..number)
}

/// `assets` of [`Names::add`]. An archived instrument claims no short name.
fn claim_of(engine: &Engine, at: usize) -> String {
    match assets_of(engine, at) {
        _ if engine.admin().is_archived(at) => String::new(),
        (_, quote) if quote.is_empty() => unpadded(&engine.instruments()[at].symbol),
        (base, quote) => base + &quote,
    }
}

/// What the reports of a trade have, and the feed lacks.
#[derive(Clone, Copy, Default)]
struct Parties {
    is_taker_buyer: bool,
    /// `None` in an auction.
    taker: Option<OrderId>,
    /// Of buyer and seller.
    accounts: [Option<u32>; 2],
}

/// Base and quote of an instrument; for one without assets the name of its position and "".
pub fn assets_of(engine: &Engine, at: usize) -> (String, String) {
    let money = engine.risk().instrument(at as u32);
    let of = |padded: &[u8]| String::from_utf8_lossy(text(padded)).into_owned();
    match money.base {
        [0, ..] => {
            let symbol = of(&engine.instruments()[at].symbol);
            let is_taken = engine.risk().money().find_named(symbol.as_bytes()).is_some();
            // The name of an asset has no space.
            (if is_taken { symbol + " position" } else { symbol }, String::new())
        }
        _ => {
            [&money.base, &money.quote].map(|code| of(engine.risk().money().name_for(code))).into()
        }
    }
}

/// The phase in the words of the API.
pub fn status_of(phase: Phase) -> &'static str {
    match phase {
        Phase::Continuous => "TRADING",
        Phase::PreOpen => "PRE_TRADING",
        Phase::OpeningAuction | Phase::VolatilityAuction | Phase::ClosingAuction => "AUCTION_MATCH",
        Phase::Halted => "HALT",
        Phase::Closed => "BREAK",
    }
}
