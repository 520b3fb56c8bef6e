//! The hot loop of a sandbox's venue, on a clock that the sandbox's driver sets through a pipe.
//!
//! `portcullis serve` never runs this. The other side is `gateway/sandbox/driver/src/venue/`.

use crate::server::threads::{EdgePart, EnginePart};
use acceptors::fix_market_data::FixFeed;
use engine::Engine;
use engine::state::book::slot::OrderId;
use engine::state::inspection::trades_of;
use feed::publisher::Lines;
use sandbox::venue::protocol::{Addresses, Clock, Queue, Request, Traded};
use sbe_schemas::header::{fill_text, text};
use sbe_schemas::types::Side;
use sbe_schemas::units::ONE;
use serde_json::json;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::io::{BufRead, Write};
use std::sync::mpsc::{Receiver, SyncSender, TryRecvError, TrySendError, sync_channel};
use std::time::{Duration, Instant};
use sys::Doorbell;

/// Longest sleep; bounds how late a timer is while the clock runs.
const SLEEP_MAX: Duration = Duration::from_millis(10);
/// Subscribers need heartbeats to join and to notice gaps, also while the clock stands still.
const FEED_HEARTBEAT: Duration = Duration::from_millis(500);
/// Turns without work after which the journal has woken its readers, too.
const QUIET_TURNS: u32 = 4;
/// A ring just before the loop sleeps is lost, so it is repeated at this interval.
const RING_INTERVAL: Duration = Duration::from_micros(100);
/// Timers that fire at their own time in one step of the clock. Further ones fire at its end.
const TIMERS_PER_STEP_MAX: usize = 2000;

/// Runs the venue until standard input ends.
pub(super) fn run<L: Lines>(
    edge: EdgePart<L>,
    engine: EnginePart,
    mut market_data: FixFeed,
    mut clock: Clock,
    addresses: Addresses,
) -> EnginePart {
    let mut venue = Venue { edge, engine, now: clock.now_ns() };
    let settings = read_settings(venue.edge.gateway.transport_mut().doorbell());
    let mut response = Some(json!(addresses));
    let mut heartbeat_sent = Instant::now();
    let mut is_market_data_held = false;
    loop {
        if response.take().is_some_and(|line| writeln!(std::io::stdout(), "{line}").is_err()) {
            return venue.engine;
        }
        if clock.runs_since_ns.is_none() && heartbeat_sent.elapsed() >= FEED_HEARTBEAT {
            heartbeat_sent = Instant::now();
            venue.edge.publisher.expire_heartbeat();
        }
        venue.catch_up(clock);
        if !is_market_data_held {
            publish(&mut market_data, venue.now);
        }
        match settings.try_recv() {
            Ok(None) => {}
            Ok(Some(Request::Trades { comp_id, cl_ord_ids })) => {
                response =
                    Some(json!(traded(venue.engine.partition.engine(), &comp_id, &cl_ord_ids)));
            }
            Ok(Some(Request::Instruction(instruction))) => {
                clock = instruction.clock;
                is_market_data_held = instruction.holds_market_data;
                if instruction.is_step {
                    venue.fire_timers(clock.time_ns);
                    venue.edge.gateway.on_clock_step();
                }
                venue.catch_up(clock);
                match instruction.is_step {
                    true => market_data.on_clock_step(venue.now),
                    false => publish(&mut market_data, venue.now),
                }
                let engine = venue.engine.partition.engine();
                let queue = instruction.order_id.and_then(|id| queue_ahead_of(engine, OrderId(id)));
                response = Some(json!(queue.unwrap_or_default()));
            }
            Err(TryRecvError::Empty) => venue.edge.gateway.transport_mut().wait(SLEEP_MAX),
            Err(TryRecvError::Disconnected) => return venue.engine,
        }
    }
}

/// Serves FIX market data until it has no work.
fn publish(market_data: &mut FixFeed, now: u64) {
    market_data.expire_intervals();
    while market_data.turn(now) + market_data.turn(now) > 0 {}
}

struct Venue<L> {
    edge: EdgePart<L>,
    engine: EnginePart,
    now: u64,
}

impl<L: Lines> Venue<L> {
    fn catch_up(&mut self, clock: Clock) {
        self.now = clock.now_ns().max(self.now);
        self.drain(self.now);
    }

    /// Moves the engine from timer to timer, so that auctions and expiries have their own times.
    /// The gateway's time stands meanwhile, or each of them would bring a heartbeat.
    fn fire_timers(&mut self, until: u64) {
        let gateway_now = self.now;
        for _ in 0..TIMERS_PER_STEP_MAX {
            let due = self.engine.partition.engine().next_due();
            if due >= until || due <= self.now {
                return;
            }
            self.now = due;
            self.drain(gateway_now);
        }
    }

    /// Runs turns until there is no work.
    fn drain(&mut self, gateway_now: u64) {
        let EdgePart { gateway, publisher } = &mut self.edge;
        let mut quiet_turns = 0;
        while quiet_turns < QUIET_TURNS || !self.engine.is_done() {
            let done = gateway.turn(gateway_now) + publisher.turn(self.now);
            quiet_turns = if done + self.engine.turn(self.now) == 0 { quiet_turns + 1 } else { 0 };
            if quiet_turns > QUIET_TURNS {
                gateway.transport_mut().wait(RING_INTERVAL); // For the journal's next segment.
            }
        }
    }
}

/// `None`: there is no such order.
fn queue_ahead_of(engine: &Engine, id: OrderId) -> Option<Queue> {
    let order = engine.order(engine.books().find(id)?);
    let at = order.instrument.0 as usize;
    let sign = if order.side == Side::Buy { 1 } else { -1 };
    let instrument = &engine.instruments()[at];
    let ahead = engine.resting(at).filter(|(other, _)| other.side == order.side);
    let mut queue = Queue::default();
    for (other, shown_lots) in ahead.take_while(|(other, _)| other.id != id) {
        let (sum, lots) = match (sign * other.ticks).cmp(&(sign * order.ticks)) {
            Ordering::Greater => (&mut queue.at_better_prices, other.lots - other.filled_lots),
            Ordering::Equal => (&mut queue.at_its_price, shown_lots),
            Ordering::Less => break,
        };
        *sum = sum.saturating_add(instrument.qty(lots));
    }
    Some(queue)
}

/// `None`: there is no such session.
fn traded(engine: &Engine, comp_id: &str, cl_ord_ids: &BTreeSet<String>) -> Option<Traded> {
    let session = engine.find_session(&fill_text(comp_id.as_bytes())?)?;
    let mut sums = Traded::default();
    for report in trades_of(engine, session) {
        if !cl_ord_ids.contains(&*String::from_utf8_lossy(text(&report.cl_ord_id))) {
            continue;
        }
        let quantity = report.last_qty.get();
        let bought = if report.side.known() == Some(Side::Buy) { quantity } else { -quantity };
        sums.quantity += quantity;
        sums.position += bought;
        sums.cash -=
            (i128::from(bought) * i128::from(report.last_px.get()) / i128::from(ONE)) as i64;
        sums.oldest_trade_id =
            sums.oldest_trade_id.into_iter().chain([report.trade_id.get()]).min();
    }
    Some(sums)
}

/// Each setting is followed by a `None`, which fits the channel only once the setting was taken.
fn read_settings(doorbell: Doorbell) -> Receiver<Option<Request>> {
    let (settings, received) = sync_channel(1);
    let send = move |settings: &SyncSender<_>, mut value| {
        while let Err(TrySendError::Full(returned)) = settings.try_send(value) {
            value = returned;
            doorbell.ring();
            std::thread::sleep(RING_INTERVAL);
        }
    };
    sys::threads::thread::spawn("clock", move || {
        for line in std::io::stdin().lock().lines().map_while(Result::ok) {
            send(&settings, Some(serde_json::from_str(&line).expect("the driver writes clocks")));
            send(&settings, None);
        }
    });
    received
}
