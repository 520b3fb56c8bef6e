//! FIX and SBE members send in a random order within one turn, and try to gain by other bytes. The
//! venue must execute their requests in the order in which they were complete.

use crate::seeds;
use codecs::sbe::frame::{Frame, Width, next};
use engine::log::simulated::Faults;
use net::stream::sim::{Delivery, SimClient, SimNet};
use sbe_client::{Key, Memory, Session, Wants};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Side, TimeInForce};
use simulator::venue::fake::Fake;
use simulator::venue::world::{World, random_cast};
use simulator::venue::{abuser, client, words};
use std::time::Duration;
use sys::split_mix::split_mix;
use testkit::fix::{Reader, Route, field};

/// FIX sessions beyond those of `client.rs`.
const FURTHER_MEMBERS: usize = 3;
/// Number of a binary client in `client.rs`. Those before it use FIX.
const BINARY_CLIENT: usize = 3;
const ROUNDS: u64 = 20;
/// More steps than any response needs.
const STEPS: usize = 40;

enum Protocol {
    Fix { route: Route, reader: Reader, sent: u64 },
    Sbe { session: Session },
}

struct Member {
    link: SimClient,
    protocol: Protocol,
    open_order: Option<u64>,
}

impl Member {
    fn log_on(world: &World<Fake>, comp_id: &str) -> Self {
        let net = world.net().unwrap();
        let is_binary = comp_id == client::comp_id(BINARY_CLIENT);
        let protocol = if is_binary {
            let key = Key::Hmac(client::key(BINARY_CLIENT));
            let width = sbe_client::Width::Narrow;
            let session = Session::new(comp_id, key, width, Wants::default(), Memory::default());
            Protocol::Sbe { session }
        } else {
            let route = Route::new(comp_id, "VENUE");
            Protocol::Fix { route, reader: Reader::default(), sent: 0 }
        };
        let link = net.connect(is_binary.into()).unwrap();
        let mut member = Self { link, protocol, open_order: None };
        let now = world.now();
        let logon = member.encode(now, "A", "98=0|108=60|554=secret|", |it, out| it.open(now, out));
        member.send(net, &logon);
        member
    }

    fn encode(
        &mut self,
        now: u64,
        msg_type: &str,
        fields: &str,
        binary: impl FnOnce(&mut Session, &mut Vec<u8>),
    ) -> Vec<u8> {
        match &mut self.protocol {
            Protocol::Fix { route, sent, .. } => {
                *sent += 1;
                route.message(msg_type, *sent, now, fields)
            }
            Protocol::Sbe { session } => {
                let mut out = Vec::new();
                binary(session, &mut out);
                out
            }
        }
    }

    fn heartbeat(&mut self, now: u64) -> Vec<u8> {
        self.encode(now, "0", "", |session, out| session.write_sequence(now, out))
    }

    fn order(&mut self, now: u64) -> Vec<u8> {
        self.open_order = Some(now);
        let order = crate::binary_session::order(now, TimeInForce::Day);
        let fields = format!("11=order{now}|55=ACME|54=1|60=NOW|38=1|40=2|44=10|");
        self.encode(now, "D", &fields, |session, out| _ = session.send(now, order, out))
    }

    fn cancel(&mut self, now: u64) -> Vec<u8> {
        let order = format!("order{}", self.open_order.take().unwrap());
        let cancel = oe::Cancel {
            cl_ord_id: fill_text(now.to_string().as_bytes()).unwrap(),
            orig_cl_ord_id: fill_text(order.as_bytes()).unwrap(),
            instrument: 1.into(),
            side: Side::Buy.into(),
            ..Message::ZERO
        };
        let fields = format!("11={now}|41={order}|55=ACME|54=1|60=NOW|38=1|");
        self.encode(now, "F", &fields, |session, out| _ = session.send(now, cancel, out))
    }

    fn send(&self, net: &SimNet, bytes: &[u8]) {
        net.advance(Duration::from_micros(1));
        assert_eq!(net.client_send(self.link, bytes), bytes.len());
    }

    /// The TransactTime of reports does not tell requests of one batch apart. Their ExecID does.
    fn read_exec_id(&mut self, world: &World<Fake>) -> Option<u64> {
        let net = world.net().unwrap();
        let received = net.client_recv(self.link);
        let mut reports = Vec::new();
        let mut out = Vec::new();
        match &mut self.protocol {
            Protocol::Fix { reader, .. } => {
                reader.push(&received);
                reports.extend(std::iter::from_fn(|| reader.message()).map(|it| it.0));
            }
            Protocol::Sbe { session } => {
                let mut rest = &received[..];
                while let Frame::Message { message, len } = next(rest, Width::Narrow, 65_535) {
                    reports.extend(words::of_report(message).map(|(_, text)| text));
                    session.on_bytes(world.now(), &rest[..len], &mut out).unwrap();
                    rest = &rest[len..];
                }
            }
        }
        self.send(net, &out);
        let exec_id = reports.iter().find_map(|report| field(report, "17"))?;
        exec_id.split('-').next()?.parse().ok()
    }
}

/// What happens in a round, besides one request of each member.
#[derive(Clone, Copy, PartialEq)]
enum Extra {
    Nothing,
    /// Before any request, members send a Heartbeat or the start of their order.
    EarlierBytes,
    /// After all requests, the members that have cancelled send a Heartbeat.
    LaterHeartbeats,
    ClockStep,
}

fn send_round(world: &World<Fake>, members: &mut [Member], extra: Extra, dice: &mut u64) {
    let net = world.net().unwrap();
    let now = world.now();
    let mut requests = Vec::new();
    for member in members.iter_mut().rev() {
        let is_early = extra == Extra::EarlierBytes && split_mix(dice) & 1 == 0;
        let cancels = member.open_order.is_some() && split_mix(dice) & 3 != 0;
        let splits = is_early && !cancels && split_mix(dice) & 1 == 0;
        if is_early && !splits {
            let heartbeat = member.heartbeat(now);
            member.send(net, &heartbeat);
        }
        let mut request = if cancels { member.cancel(now) } else { member.order(now) };
        if splits {
            member.send(net, request.drain(..5).as_slice());
        }
        requests.push(request);
    }
    for (member, request) in members.iter().zip(requests.iter().rev()) {
        member.send(net, request);
        if extra == Extra::ClockStep && split_mix(dice) & 7 == 0 {
            net.step_utc((split_mix(dice) % 2_000_000_000).cast_signed() - 1_000_000_000);
        }
    }
    if extra == Extra::LaterHeartbeats {
        for member in members.iter_mut().rev().filter(|member| member.open_order.is_none()) {
            let heartbeat = member.heartbeat(now);
            member.send(net, &heartbeat);
        }
    }
}

/// The number of rounds whose requests were executed out of order.
fn unfair_rounds(seed: u64, delivery: Delivery, extras: &[Extra]) -> usize {
    let faults = Faults { delay_turns_max: 2, ..Faults::default() };
    let mut world = World::of_cast(seed, random_cast(FURTHER_MEMBERS), Fake::new(seed, faults));
    world.step_on();
    world.net().unwrap().set_delivery(delivery);
    let mut members = Vec::new();
    let further = (0..FURTHER_MEMBERS).map(abuser::comp_id);
    for comp_id in (0..=BINARY_CLIENT).map(client::comp_id).chain(further) {
        let mut member = Member::log_on(&world, &comp_id);
        for _ in 0..2 {
            (0..STEPS).for_each(|_| world.step_on());
            member.read_exec_id(&world);
        }
        members.push(member);
    }
    let mut dice = seed;
    let mut unfair = 0;
    for (_, &extra) in (0..ROUNDS).zip(extras.iter().cycle()) {
        members.sort_by_cached_key(|_| split_mix(&mut dice));
        send_round(&world, &mut members, extra, &mut dice);
        (0..STEPS).for_each(|_| world.step_on());
        let exec_ids = members.iter_mut().map(|member| member.read_exec_id(&world).unwrap());
        unfair += usize::from(!Vec::from_iter(exec_ids).is_sorted());
    }
    unfair
}

#[test]
fn requests_are_executed_in_the_order_in_which_they_were_complete() {
    let extras = [Extra::Nothing, Extra::LaterHeartbeats, Extra::ClockStep, Extra::EarlierBytes];
    for seed in seeds(40) {
        assert_eq!(unfair_rounds(seed, Delivery::Timestamped, &extras), 0, "SIM_SEED={seed}");
        assert_eq!(unfair_rounds(seed, Delivery::Immediate, &extras[..3]), 0, "SIM_SEED={seed}");
    }
}

#[test]
fn without_timestamps_the_check_finds_that_earlier_bytes_buy_priority() {
    assert!(unfair_rounds(1, Delivery::Immediate, &[Extra::EarlierBytes]) > 0);
}
