//! Rules of binary sessions that depend on time or on full buffers. Both are simulated here, so the
//! speed of the host does not matter. The other rules are scripts in `tests/process/sbe/rules`.

use codecs::sbe::frame::{Frame, Width, next};
use codecs::sbe::outbound;
use engine::log::simulated::Faults;
use net::stream::sim::SimClient;
use sbe_client::{Key, Memory, Request, Session, Wants};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, Decimal8Null, OrdType, Side, TimeInForce};
use simulator::venue::client::{LISTENERS, comp_id, key, width};
use simulator::venue::fake::Fake;
use simulator::venue::words;
use simulator::venue::world::{World, random_cast};

/// Reports that are requested again.
const REPORTS: u64 = 900;
/// More steps than the venue needs to send everything in its buffers.
const STEPS: usize = 200;
/// Number of the binary client in `client.rs`.
const CLIENT: usize = 3;

struct Subject {
    link: SimClient,
    width: Width,
    session: Session,
    received: Vec<u8>,
}

impl Subject {
    fn log_on(world: &mut World<Fake>, wants: Wants) -> Self {
        let width = width(CLIENT).expect("a binary client");
        let listener = LISTENERS.iter().position(|other| *other == Some(width));
        let listener = listener.expect("the venue listens for it") as u8;
        world.step_on(); // Starts the process.
        let link = world.net().and_then(|net| net.connect(listener)).expect("a connection");
        let key = Key::Hmac(key(CLIENT));
        let width_of_client = sbe_client::Width::Narrow;
        let session =
            Session::new(&comp_id(CLIENT), key, width_of_client, wants, Memory::default());
        let mut client = Self { link, width, session, received: Vec::new() };
        let mut out = Vec::new();
        client.session.open(world.now(), &mut out);
        client.send(world, &out);
        for _ in 0..STEPS {
            world.step_on();
            client.read(world);
        }
        assert!(client.session.is_established());
        client
    }

    fn send(&self, world: &World<Fake>, bytes: &[u8]) {
        let net = world.net().expect("a process");
        assert_eq!(net.client_send(self.link, bytes), bytes.len(), "the venue reads");
    }

    fn request(&mut self, world: &World<Fake>, request: impl Request) {
        let mut out = Vec::new();
        self.session.send(world.now(), request, &mut out);
        self.send(world, &out);
    }

    /// Reads all messages that have arrived and responds to them like the client library.
    fn read(&mut self, world: &World<Fake>) -> Vec<Vec<u8>> {
        let mut out = Vec::new();
        let messages = self.receive(world, &mut out);
        self.send(world, &out);
        messages
    }

    fn receive(&mut self, world: &World<Fake>, out: &mut Vec<u8>) -> Vec<Vec<u8>> {
        self.received.extend(world.net().expect("a process").client_recv(self.link));
        let (mut messages, mut at) = (Vec::new(), 0);
        while let Frame::Message { message, len } = next(&self.received[at..], self.width, 65_535) {
            messages.push(message.to_vec());
            let frame = &self.received[at..at + len];
            self.session.on_bytes(world.now(), frame, out).expect("a message of the venue");
            at += len;
        }
        self.received.drain(..at);
        messages
    }
}

pub fn order(number: u64, time_in_force: TimeInForce) -> oe::NewOrder {
    oe::NewOrder {
        cl_ord_id: fill_text(format!("order{number}").as_bytes()).expect("short"),
        instrument: 1.into(),
        side: Side::Buy.into(),
        ord_type: OrdType::Limit.into(),
        time_in_force: time_in_force.into(),
        price: Decimal8Null::new(Some(1_000_000_000)),
        order_qty: Decimal8::new(100_000_000),
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
        min_qty: Decimal8Null::NULL,
        ..oe::NewOrder::ZERO
    }
}

/// The client stops reading while 900 reports are resent. Its window and the venue's send buffer
/// hold a quarter of them, so the venue must pause. Then a new report is caused, and the client
/// reads on.
#[test]
fn new_reports_come_between_the_pieces_of_a_long_retransmission() {
    let mut world = World::of_cast(1, random_cast(0), Fake::new(1, Faults::default()));
    let mut client = Subject::log_on(&mut world, Wants::default());
    // Two reports for each order: accepted, and cancelled because there are no offers.
    for number in 0..REPORTS / 2 {
        client.request(&world, order(number, TimeInForce::ImmediateOrCancel));
        world.step_on();
        client.read(&world);
    }
    for _ in 0..STEPS {
        world.step_on();
        client.read(&world);
    }
    assert_eq!(client.session.memory().next_report, REPORTS + 1);

    let request = oe::RetransmitRequest {
        timestamp: 7.into(),
        from_seq_no: 1.into(),
        count: (REPORTS as u32).into(),
    };
    let mut room = [0; 64];
    let length = outbound::session(&request, client.width, &mut room).expect("it fits");
    client.send(&world, &room[..length]);
    (0..STEPS).for_each(|_| world.step_on());
    client.request(&world, order(REPORTS, TimeInForce::Day));
    (0..STEPS).for_each(|_| world.step_on());

    // Now the client reads pieces, each announced and followed by a Sequence, and the new report.
    let (mut resent, mut pieces, mut new_after) = (0, 0, None);
    let (mut left, mut idle) = (0, 0);
    while idle < STEPS {
        world.step_on();
        let messages = client.read(&world);
        idle = if messages.is_empty() { idle + 1 } else { 0 };
        for message in messages {
            if let Ok((piece, ..)) = oe::Retransmission::decode(&message) {
                assert_eq!((left, piece.next_seq_no.get()), (0, resent + 1));
                (left, pieces) = (piece.count.get(), pieces + 1);
            } else if let Ok((sequence, ..)) = oe::Sequence::decode(&message) {
                let next = REPORTS + 1 + u64::from(new_after.is_some());
                assert_eq!((left, sequence.next_seq_no.get()), (0, next));
            } else {
                let (head, _) = words::of_report(&message).expect("nothing else is sent");
                let number = head.msg_seq_num.get();
                if left > 0 {
                    (resent, left) = (resent + 1, left - 1);
                    assert_eq!(number, resent);
                } else {
                    assert_eq!((number, new_after), (REPORTS + 1, None));
                    new_after = Some(resent);
                }
            }
        }
    }
    assert_eq!(resent, REPORTS);
    assert!(pieces > 10, "{pieces} pieces");
    let new_after = new_after.expect("the new report came");
    assert!((1..REPORTS).contains(&new_after), "it came after {new_after} of the others");
}

/// If each side sends something in every keepalive interval, neither is told that it is late.
#[test]
fn a_client_that_sends_in_time_never_lapses_and_a_silent_one_does_once() {
    let mut world = World::of_cast(1, random_cast(0), Fake::new(1, Faults::default()));
    let wants = Wants { keepalive_ms: 1000, ..Wants::default() };
    let mut client = Subject::log_on(&mut world, wants);
    let mut sequences = |ms: u64, sends: bool| -> Vec<bool> {
        let mut lapsed = Vec::new();
        for _ in 0..ms {
            world.step_on();
            let mut out = Vec::new();
            client.session.on_time(world.now(), &mut out);
            let messages = client.receive(&world, &mut out);
            if sends {
                client.send(&world, &out);
            }
            for message in messages {
                let sequence = oe::Sequence::decode(&message).map(|(sequence, ..)| *sequence);
                lapsed.extend(sequence.map(|sequence| sequence.lapsed.0 != 0));
            }
        }
        lapsed
    };
    let in_time = sequences(10_000, true);
    assert!(in_time.len() >= 9 && !in_time.contains(&true), "{in_time:?}");
    let silent = sequences(1900, false);
    assert_eq!(silent.iter().filter(|lapsed| **lapsed).count(), 1, "{silent:?}");
}
