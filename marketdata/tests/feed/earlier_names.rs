//! Every public name that the crate ever had must stay usable, wherever its file has moved.
//!
//! Names are never removed from this list. If one disappears from the crate, this file stops
//! compiling.

#![allow(deprecated, unused_imports, reason = "naming them is the test")]

mod modules {
    use marketdata::arbiter::{Arbiter, Arrival, Fate};
    use marketdata::asking::{Ask, AskLimits, Way};
    use marketdata::book::{Book, BookError, BookMessage, Level, RestingOrder};
    use marketdata::daily::{Daily, Traded};
    use marketdata::feed_event::{FeedEvent, SnapshotUse, State, Statistics};
    use marketdata::gatherer::{Gathered, Gatherer, Told, ends_event};
    use marketdata::instrument::Instrument;
    use marketdata::packer::Packer;
    use marketdata::packet::{ENCODING, FRAME_BYTES, HEADER_BYTES, PACKET_BYTES_MAX};
    use marketdata::packet::{PACKET_VERSION, Packet, PacketBuffer, PacketError};
    use marketdata::recovery::{Collected, Collector};
    use marketdata::snapshot::SnapshotCycle;
    use marketdata::subscriber::{Line, Subscriber, SubscriberLimits};
    use marketdata::views::Views;
}

mod root {
    use marketdata::{Ask, AskLimits, Way};
    use marketdata::{Book, BookError, BookMessage, Level, RestingOrder};
    use marketdata::{FeedEvent, SnapshotUse, State, Statistics};
    use marketdata::{Gathered, Gatherer, Told};
    use marketdata::{Instrument, Line, Subscriber, SubscriberLimits};
}

/// Functions, checked by their type: if one is renamed or changed, this stops compiling.
#[test]
fn the_functions_of_the_names_are_there() {
    use engine::{Engine, Event};
    use marketdata::*;

    let _: fn(u64, AskLimits, usize) -> arbiter::Arbiter = arbiter::Arbiter::new;
    let _: fn(&arbiter::Arbiter) -> Option<u64> = arbiter::Arbiter::expected;
    let _: fn(&arbiter::Arbiter, &packet::Packet<'_>) -> bool = arbiter::Arbiter::began_anew;
    let _: fn(&mut arbiter::Arbiter, Way, bool) = arbiter::Arbiter::refused;
    let _: [AskLimits; 2] = [AskLimits::NOBODY, AskLimits::BOTH];

    let _: fn(&[u8]) -> Option<BookMessage> = BookMessage::decode;
    let _: fn(&BookMessage) -> u32 = BookMessage::instrument;
    let _: [fn(&BookMessage) -> u64; 2] = [BookMessage::rpt_seq, BookMessage::follows];
    let _: fn(&RestingOrder) -> u64 = RestingOrder::sum;
    let _: fn(u64) -> Book = Book::empty_at;
    let _: [fn(&Book) -> u64; 2] = [Book::rpt_seq, Book::checksum];
    let _: fn(&Book) -> usize = Book::orders;
    let _: fn(&mut Book, &BookMessage, usize) -> Result<(), BookError> = Book::apply;

    let _: fn(State) -> &'static str = State::name;
    let _: fn(&Instrument) -> State = Instrument::state;
    let _: fn(&Instrument) -> &Book = Instrument::book;

    let _: fn() -> Gatherer = Gatherer::default;
    let _: fn(&Gatherer) -> bool = Gatherer::is_empty;
    let _: fn(&[u8]) -> bool = gatherer::ends_event;
    let event = |event: &Event| Gatherer::default().on_event(event, |_: Gathered<'_>| ());
    let _: fn(&Event) = event;
    let _ = |gathered: Gathered<'_>| match gathered {
        Gathered::Message(Told { sequence, time, message }) => (sequence, time, message.len()),
        Gathered::BatchEnd => (0, 0, 0),
    };

    let _: fn(u16, u32) -> packer::Packer = packer::Packer::new;
    let _: fn(u16, u32) -> snapshot::SnapshotCycle = snapshot::SnapshotCycle::new;
    let _ = |cycle: &mut snapshot::SnapshotCycle, engine: &Engine| cycle.run(engine, |_| ());
    let _: fn(usize) -> recovery::Collector = recovery::Collector::new;

    let _: fn(SubscriberLimits) -> Subscriber = Subscriber::new;
    let _: fn(&mut Subscriber) -> Option<Ask> = Subscriber::take_ask;
    let _: fn(&Subscriber) -> Option<(u16, u32)> = Subscriber::channel;
    let _: fn(&mut Subscriber, Way) = Subscriber::cannot_ask;
    let _: fn(&Subscriber, u32) -> Option<&Instrument> = Subscriber::instrument;
    let _: fn(&Subscriber) -> bool = Subscriber::is_between_events;
    let _: fn(&Subscriber) -> &Statistics = Subscriber::statistics;
    let _: fn(&Subscriber) -> Option<u64> = Subscriber::next_sequence;

    let _: fn(SubscriberLimits, u64) -> views::Views = views::Views::new;
    let _: fn(&mut views::Views, Line, &[u8], u64) = views::Views::on_packet;
    let _: fn(&[u8]) -> Option<daily::Traded> = daily::Traded::in_message;
    let _: fn(&daily::Daily) -> Option<i64> = daily::Daily::vwap;
}
