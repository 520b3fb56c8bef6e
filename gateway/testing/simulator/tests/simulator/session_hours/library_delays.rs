//! The client library with slow readers, delays and throttling: its cancels end their orders, its
//! timers end none, and its books are current.

use super::config;
use super::hosts::{Delay, HOSTS, Hosts};
use super::members::KEY;
use engine::log::simulated::{Dice, Faults};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    CancelOnDisconnectType, Decimal8, Decimal8Null, MassActionScope, MassActionType, OrdType, Side,
};
use sbe_schemas::units::{NS_PER_MS, ONE};
use simulator::venue::fake::Fake;
use simulator::venue::world::World;
use std::collections::BTreeMap;
use std::time::Duration;
use venue_client::marketdata::Line;
use venue_client::{
    Client, ErrorKind, Event, Feed, FeedOptions, Interest, Options, Query, ReaderId, Secret,
};

type ClOrdId = [u8; 36];

/// Above the instrument's limit.
const REJECTED_PRICE: i64 = 101;

struct Run {
    world: World<Fake>,
    hosts: Hosts,
    client: Client<Hosts>,
    feed: Feed,
    books: ReaderId,
    /// The orders in the book that the program has read last.
    seen_orders: usize,
    /// The program reads one event and one book in this time.
    pause_ms: u64,
    steps: u64,
    events: Vec<Event>,
    /// The OrigClOrdID of each cancel and replace.
    named_orders: BTreeMap<ClOrdId, ClOrdId>,
    ids: u64,
}

impl Run {
    fn new(seed: u64, rate_soft: u32, edit: impl FnOnce(&mut Options)) -> Self {
        let mut config = config(true);
        config.fix.rate_soft = rate_soft;
        let mut world = World::of_config(seed, config, Fake::new(seed, Faults::default()));
        world.take_packets();
        let hosts = Hosts::default();
        hosts.0.borrow_mut().now = world.now();
        let mut options = Options::new("", "M2", Secret::Hmac(KEY.into()));
        edit(&mut options);
        let client = Client::on_network(hosts.clone(), options).unwrap();
        let mut feed = Feed::open(&FeedOptions::default()).unwrap();
        let books = feed.open_reader(Interest::Books, &["I0"]);
        let mut run = Self {
            world,
            hosts,
            client,
            feed,
            books,
            seen_orders: 0,
            pause_ms: 1,
            steps: 0,
            events: Vec::new(),
            named_orders: BTreeMap::new(),
            ids: 0,
        };
        run.until(1000, |run| run.client.is_ready().unwrap());
        run
    }

    fn step(&mut self) {
        self.world.step_on();
        self.hosts.0.borrow_mut().now = self.world.now();
        self.hosts.0.borrow_mut().net = self.world.net().cloned();
        for packet in self.world.take_packets() {
            self.feed.put_packet(Some((Line::A, &packet)), self.world.now()).unwrap();
        }
        self.steps += 1;
        if !self.steps.is_multiple_of(self.pause_ms) {
            return;
        }
        if self.feed.read(self.books).unwrap().is_some() {
            self.seen_orders = self.feed.book(1).map_or(0, |book| book.orders());
        }
        let Ok(Some(event)) = self.client.try_poll() else { return };
        if let Event::Report(report) = &event
            && let Some(reject) = report.get::<oe::CancelReject>()
        {
            assert_eq!(reject.orig_cl_ord_id, self.named_orders[&reject.cl_ord_id]);
        }
        self.events.push(event);
    }

    fn pass(&mut self, ms: u64) {
        (0..ms).for_each(|_| self.step());
    }

    #[track_caller]
    fn until(&mut self, ms: u64, mut is_done: impl FnMut(&mut Self) -> bool) {
        let has_come = (0..ms).any(|_| {
            self.step();
            is_done(self)
        });
        assert!(has_come, "{}", self.client.timeout_error("result"));
    }

    fn next_id(&mut self) -> ClOrdId {
        self.ids += 1;
        fill_text(self.ids.to_string().as_bytes()).unwrap()
    }

    fn order(&mut self) -> ClOrdId {
        let cl_ord_id = self.next_id();
        let order = oe::NewOrderShort {
            cl_ord_id: self.ids.into(),
            instrument: 1.into(),
            side: Side::Buy.into(),
            price: Decimal8Null::new(Some(50 * ONE)),
            order_qty: Decimal8::new(ONE),
            ..Message::ZERO
        };
        self.client.send(order).unwrap();
        cl_ord_id
    }

    fn replace(&mut self, orig_cl_ord_id: ClOrdId, price: i64) -> ClOrdId {
        let cl_ord_id = self.next_id();
        self.named_orders.insert(cl_ord_id, orig_cl_ord_id);
        let replace = oe::CancelReplace {
            cl_ord_id,
            orig_cl_ord_id,
            instrument: 1.into(),
            side: Side::Buy.into(),
            ord_type: OrdType::Limit.into(),
            price: Decimal8Null::new(Some(price * ONE)),
            order_qty: Decimal8::new(ONE),
            stop_px: Decimal8Null::new(None),
            display_qty: Decimal8Null::new(None),
            ..Message::ZERO
        };
        self.client.send(replace).unwrap();
        cl_ord_id
    }

    fn cancel(&mut self, orig_cl_ord_id: ClOrdId) {
        let cl_ord_id = self.next_id();
        self.named_orders.insert(cl_ord_id, orig_cl_ord_id);
        let cancel = oe::Cancel {
            cl_ord_id,
            orig_cl_ord_id,
            instrument: 1.into(),
            side: Side::Buy.into(),
            ..Message::ZERO
        };
        self.client.send(cancel).unwrap();
    }

    fn mass_cancel(&mut self) {
        let cancel = oe::MassAction {
            cl_ord_id: self.next_id(),
            action: MassActionType::Cancel.into(),
            scope: MassActionScope::Session.into(),
            ..Message::ZERO
        };
        self.client.send(cancel).unwrap();
    }

    fn delay(&mut self, ms: u64, delays_new_connections: bool, holds_requests: bool) {
        let mut hosts = self.hosts.0.borrow_mut();
        let last_connection = if delays_new_connections { u64::MAX } else { hosts.connections };
        hosts.delay = Delay {
            until: hosts.now + ms * NS_PER_MS,
            last_connection,
            holds_requests,
            passes_reports: false,
        };
    }

    fn throttle_cancels(&mut self, ms: u64) {
        self.hosts.0.borrow_mut().throttles_cancels_until = self.world.now() + ms * NS_PER_MS;
    }

    fn freeze_leader(&mut self) {
        self.world.crash();
        let mut hosts = self.hosts.0.borrow_mut();
        hosts.frozen = Some(hosts.leader);
        hosts.leader = (hosts.leader + 1) % HOSTS;
        hosts.life += 1;
        hosts.net = None;
    }

    fn open_prices(&mut self) -> Vec<i64> {
        let query = self.client.begin_query(Query::OpenOrders(0)).unwrap();
        let mut rows = None;
        self.until(10_000, |run| {
            rows = run.client.take_rows(query).unwrap();
            rows.is_some()
        });
        let prices = rows
            .unwrap()
            .into_iter()
            .map(|row| row.get::<oe::ExecutionReportStatus>().unwrap().price);
        prices.map(|price| price.get().unwrap() / ONE).collect()
    }

    fn was_disconnected(&self) -> bool {
        self.events.iter().any(|event| matches!(event, Event::Disconnected(_)))
    }
}

fn cancel_on_disconnect(options: &mut Options) {
    options.wants.cancel_on_disconnect = CancelOnDisconnectType::Disconnect;
}

#[test]
fn each_cancel_ends_its_order_whatever_became_of_the_replaces() {
    for seed in crate::seeds(60) {
        println!("seed {seed}");
        let mut dice = Dice(seed);
        let rate_soft = if dice.hits(500) { 30 } else { 10_000 };
        let mut run =
            Run::new(seed, rate_soft, |options| options.repeat_within = Duration::from_millis(100));
        run.order();
        run.until(100, |run| run.seen_orders == 1);
        run.pause_ms = 1 + dice.below(20);
        let mut orders = Vec::from_iter((0..10).map(|_| run.order()));
        while !orders.is_empty() {
            let index = dice.below(orders.len() as u64) as usize;
            match dice.below(20) {
                0 if run.world.net().is_some() => run.freeze_leader(),
                1 => run.delay(dice.below(3000), dice.hits(500), dice.hits(500)),
                2 => run.throttle_cancels(dice.below(1500)),
                3 | 4 => run.pass(dice.below(500)),
                5..8 => run.cancel(orders.swap_remove(index)),
                _ if run.client.is_connected() => {
                    for _ in 0..if dice.hits(100) { 70 } else { 1 } {
                        let price = if dice.hits(400) { REJECTED_PRICE } else { 60 };
                        orders[index] = run.replace(orders[index], price);
                    }
                }
                _ => run.pass(20),
            }
        }
        run.until(30_000, |run| run.client.are_cancels_done().unwrap());
        run.pass(1000); // The query must not be throttled.
        assert_eq!(run.open_prices(), [50]);
        assert_eq!(run.seen_orders, 1);
    }
}

#[test]
fn a_replace_follows_a_rejected_one_before_and_after_its_reject() {
    for pause_ms in [0, 50] {
        let mut run = Run::new(1, 1000, |_| {});
        let order = run.order();
        let order = run.replace(order, REJECTED_PRICE);
        run.pass(pause_ms);
        run.replace(order, 60);
        assert_eq!(run.open_prices(), [60]);
    }
}

#[test]
fn a_new_order_may_take_the_cl_ord_id_of_a_rejected_replace() {
    let mut run = Run::new(1, 1000, |_| {});
    let first = run.order();
    let first = run.replace(first, 60);
    run.replace(first, REJECTED_PRICE);
    run.ids -= 1;
    let second = run.order();
    run.pass(50);
    run.cancel(second);
    assert_eq!(run.open_prices(), [60]);
}

#[test]
fn a_delay_ends_no_order() {
    for seed in crate::seeds(24) {
        println!("seed {seed}");
        let mut run = Run::new(seed, 1000, cancel_on_disconnect);
        let order = run.order();
        run.order();
        run.pass(50);
        let ms = 500 + Dice(seed).below(8000);
        run.delay(ms, seed & 1 == 0, seed & 2 == 0);
        run.cancel(order);
        run.order();
        run.pass(ms + 2500);
        assert_eq!(run.open_prices(), [50, 50]);
        assert!(!run.was_disconnected());
    }
}

#[test]
fn a_connection_that_stays_silent_is_replaced_without_a_disconnect() {
    let mut run = Run::new(1, 1000, cancel_on_disconnect);
    run.order();
    for passes_reports in [false, true] {
        let order = run.order();
        run.pass(50);
        run.delay(1_000_000, false, true);
        run.hosts.0.borrow_mut().delay.passes_reports = passes_reports;
        run.cancel(order);
        run.until(2200, |run| run.client.are_cancels_done().unwrap());
    }
    assert_eq!(run.open_prices(), [50]);
    assert!(!run.was_disconnected());
}

#[test]
fn the_dead_man_timer_spares_a_reader_that_is_far_behind() {
    let mut run = Run::new(1, 1000, |options| options.wants.dead_man_ms = 600);
    run.pause_ms = 200;
    (0..20).for_each(|_| _ = run.order());
    run.pass(6000);
    assert_eq!(run.open_prices().len(), 20);
}

#[test]
fn a_logout_waits_for_a_throttled_cancel_or_fails() {
    for (throttled_ms, expected, orders) in
        [(1000, Ok(true), 0), (9000, Err(ErrorKind::Disconnected), 1)]
    {
        let mut run = Run::new(1, 1000, |_| {});
        run.order();
        run.throttle_cancels(throttled_ms);
        run.mass_cancel();
        run.client.begin_logout();
        run.pass(3200);
        assert_eq!(run.client.is_logged_out().map_err(|error| error.kind()), expected);
        assert_eq!(run.seen_orders, orders);
    }
}

#[test]
fn a_mass_cancel_is_not_repeated_over_a_newer_order() {
    let mut run = Run::new(1, 1000, |_| {});
    run.pause_ms = u64::MAX;
    run.throttle_cancels(10);
    run.mass_cancel();
    run.order();
    run.until(500, |run| {
        run.client.turn();
        run.client.are_cancels_done().is_err_and(|error| error.kind() == ErrorKind::Rejected)
    });
    run.pause_ms = 1;
    assert_eq!(run.open_prices(), [50]);
    assert!(run.client.are_cancels_done().is_err(), "its reject has promised a repeat");
    run.mass_cancel();
    run.until(100, |run| run.client.are_cancels_done() == Ok(true));
}
