//! The client library gets each fill exactly once and each cancel through, while leaders freeze or
//! die, connections break, its program restarts, and the numbers are reset every day.

use super::hosts::{HOSTS, Hosts};
use super::members::{KEY, Member, Style};
use super::{BUYERS, config};
use engine::log::simulated::{Dice, Faults};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, Decimal8Null, Side, TimeInForce};
use sbe_schemas::units::{NS_PER_DAY, NS_PER_S, ONE};
use simulator::venue::fake::Fake;
use simulator::venue::world::World;
use std::collections::BTreeSet;
use venue_client::{Client, Event, Memory, Options, Query, Secret, TypedReport};

/// The number of the binary member, and of the instrument in which it buys.
const MEMBER: usize = 2;

struct Run {
    world: World<Fake>,
    dice: Dice,
    hosts: Hosts,
    client: Client<Hosts>,
    /// As the program has stored it.
    memory: Memory,
    /// The cumulative quantity of each fill.
    fills: Vec<i64>,
    sold: i64,
    open: BTreeSet<u64>,
    cancelling: BTreeSet<u64>,
    resets: u64,
    ids: u64,
}

fn start(hosts: &Hosts, memory: Memory) -> Client<Hosts> {
    let mut options = Options::new("", &format!("M{MEMBER}"), Secret::Hmac(KEY.into()));
    options.memory = memory;
    Client::on_network(hosts.clone(), options).unwrap()
}

impl Run {
    fn new(seed: u64) -> Self {
        let world = World::of_config(
            seed,
            config(seed.is_multiple_of(2)),
            Fake::new(seed, Faults::default()),
        );
        let hosts = Hosts::default();
        hosts.0.borrow_mut().now = world.now();
        let client = start(&hosts, Memory::default());
        let mut run = Self {
            world,
            dice: Dice(seed),
            hosts,
            client,
            memory: Memory::default(),
            fills: Vec::new(),
            sold: 0,
            open: BTreeSet::new(),
            cancelling: BTreeSet::new(),
            resets: 0,
            ids: 0,
        };
        run.until("a logon", 1000, |run| run.client.is_ready().unwrap());
        run.order(MEMBER);
        run.until("a bid", 100, |run| run.open.pop_first().is_some());
        run
    }

    /// One millisecond, in which the program handles at most one event.
    fn step(&mut self) {
        self.world.step_on();
        self.hosts.0.borrow_mut().now = self.world.now();
        self.hosts.0.borrow_mut().net = self.world.net().cloned();
        self.client.turn();
        let Some(event) = self.client.try_poll().unwrap() else { return };
        self.memory = self.client.memory();
        match event {
            Event::Report(report) => match report.typed() {
                TypedReport::ExecutionReportTrade(fill) => {
                    self.fills.push(fill.cum_qty.get() / ONE)
                }
                TypedReport::ExecutionReportNew(new) => {
                    assert!(self.open.insert(new.order_id.get()))
                }
                TypedReport::ExecutionReportCanceled(ended) => {
                    assert!(self.cancelling.remove(&ended.order_id.get()))
                }
                TypedReport::NotApplied(_) => {}
                other => panic!("{other:?}"),
            },
            Event::Reset => self.resets += 1,
            Event::ReportsLost { .. } => panic!("reports are lost"),
            _ => {}
        }
    }

    fn until(&mut self, awaited: &str, ms: u32, mut is_done: impl FnMut(&mut Self) -> bool) {
        let has_come = (0..ms).any(|_| {
            self.step();
            is_done(self)
        });
        assert!(has_come, "no {awaited} in {ms} ms: {}", self.client.timeout_error("response"));
    }

    fn order(&mut self, instrument: usize) {
        let Some(listed) = self.client.instrument(&format!("I{instrument}")) else { return };
        self.ids += 1;
        let order = oe::NewOrderShort {
            cl_ord_id: self.ids.into(),
            instrument: listed.info.instrument,
            side: Side::Buy.into(),
            time_in_force: TimeInForce::GoodTillCancel.into(),
            price: Decimal8Null::new(Some(100 * ONE)),
            order_qty: Decimal8::new(10_000 * ONE),
            ..Message::ZERO
        };
        assert_eq!(self.client.is_connected(), self.client.send(order).is_ok());
    }

    fn cancel(&mut self) {
        let Some(instrument) = self.client.instrument("I0").map(|listed| listed.info.instrument)
        else {
            return;
        };
        let Some(order_id) = self.open.pop_first() else { return };
        let cl_ord_id = fill_text(format!("c{order_id}").as_bytes()).unwrap();
        self.client
            .send(oe::Cancel {
                cl_ord_id,
                order_id: order_id.into(),
                instrument,
                side: Side::Buy.into(),
                ..Message::ZERO
            })
            .unwrap();
        self.cancelling.insert(order_id);
    }

    fn sell(&mut self) {
        (0..25).for_each(|_| self.world.step_on());
        let mut seller = Member::new(BUYERS.len(), Style::FixWithResetFlag);
        seller.log_on(&mut self.world, 0);
        seller.order(&self.world, MEMBER, 2, 1);
        (0..25).for_each(|_| self.world.step_on());
        seller.read(&self.world);
        assert_eq!(seller.fills.len(), 1);
        seller.hang_up(&self.world);
        self.sold += 1;
    }

    fn fail_over(&mut self, is_frozen: bool) {
        if self.world.net().is_some() {
            self.world.crash();
        }
        let mut hosts = self.hosts.0.borrow_mut();
        hosts.frozen = is_frozen.then_some(hosts.leader);
        hosts.leader = (hosts.leader + 1 + self.dice.below(2) as usize) % HOSTS;
        hosts.life += 1;
        hosts.net = None;
        hosts.last_connection = None;
    }

    fn act(&mut self) {
        match self.dice.below(14) {
            0 => self.fail_over(false),
            1 => self.fail_over(true),
            2 => {
                let connection = self.hosts.0.borrow().last_connection;
                if let Some((net, connection)) = self.world.net().zip(connection) {
                    net.cut(connection);
                }
            }
            // Requests do not survive their program.
            3 | 4 if self.cancelling.is_empty() => self.client = start(&self.hosts, self.memory),
            5..8 => self.order(0),
            8 | 9 => self.cancel(),
            _ => self.sell(),
        }
        let ms_max = if self.dice.hits(200) { 400 } else { 12 };
        (0..self.dice.below(ms_max)).for_each(|_| self.step());
    }

    /// Returns the number of open orders.
    fn settle(&mut self) -> usize {
        self.until("a logon", 5000, |run| run.client.is_ready().unwrap());
        let query = self.client.begin_query(Query::OpenOrders(0)).unwrap();
        let mut rows = None;
        self.until("rows", 5000, |run| {
            rows = run.client.take_rows(query).unwrap();
            rows.is_some()
        });
        self.until("last event", 1000, |run| !run.client.has_events());
        rows.unwrap().len()
    }
}

#[test]
fn each_fill_arrives_once_and_each_cancel_takes_effect() {
    for seed in crate::seeds(200) {
        println!("seed {seed}");
        let mut run = Run::new(seed);
        let start = run.world.now();
        for day in 1..=3 {
            (0..15).for_each(|_| run.act());
            run.world.pass(100 * NS_PER_S);
            (0..8).for_each(|_| run.act());
            run.world.pass(start + day * NS_PER_DAY - run.world.now());
        }
        assert_eq!(run.settle(), run.open.len() + 1);
        assert_eq!(run.fills, Vec::from_iter(1..=run.sold));
        assert!(run.cancelling.is_empty() && run.resets > 0);
    }
}

#[test]
fn a_cancel_leaves_a_frozen_leader_after_the_response_timeout() {
    for seed in 0..4 {
        let mut run = Run::new(seed);
        run.order(0);
        run.settle();
        run.fail_over(true);
        run.cancel();
        assert_eq!(run.cancelling.len(), 1);
        run.until("cancel", 350, |run| run.cancelling.is_empty());
    }
}
