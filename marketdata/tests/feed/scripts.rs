//! Single cases: how a subscriber reacts to one certain fault.

use crate::venue::{CHANNEL, EPOCH, LOT, MS, Venue};
use marketdata::packet::{PACKET_BYTES_MAX, Packet, PacketBuffer};
use marketdata::{FeedEvent, Line, SnapshotUse, State, Subscriber, SubscriberLimits};
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{BandPrices, PacketFlags, Phase, Side};

/// A subscriber, and its important events as text.
struct Observer {
    subscriber: Subscriber,
    events: Vec<String>,
    now: u64,
}

impl Observer {
    fn new(limits: SubscriberLimits) -> Self {
        Self { subscriber: Subscriber::new(limits), events: Vec::new(), now: 0 }
    }

    fn receive<'a>(&mut self, line: Line, packets: impl IntoIterator<Item = &'a Vec<u8>>) {
        for packet in packets {
            self.now += 1;
            let reported = &mut self.events;
            self.subscriber.on_packet(line, packet, self.now, &mut |e| reported.extend(name(&e)));
        }
    }

    fn wait(&mut self, ns: u64) {
        self.now += ns;
        let reported = &mut self.events;
        self.subscriber.on_tick(self.now, &mut |e| reported.extend(name(&e)));
    }

    fn events(&mut self) -> Vec<String> {
        std::mem::take(&mut self.events)
    }

    fn state(&self) -> Option<State> {
        self.subscriber.instrument(1).map(|instrument| instrument.state())
    }
}

fn name(event: &FeedEvent<'_>) -> Option<String> {
    Some(match event {
        FeedEvent::Message { .. } | FeedEvent::Changed { .. } | FeedEvent::Defined { .. } => {
            return None;
        }
        FeedEvent::Checksum { verified: true, .. } | FeedEvent::EndOfEvent { .. } => return None,
        FeedEvent::State { state, .. } => state.name().to_string(),
        FeedEvent::Gap { from, to } => format!("lost {from}..{to}"),
        FeedEvent::Snapshot { used, .. } => format!("{used:?}"),
        FeedEvent::Reset { epoch } => format!("reset to {epoch}"),
        FeedEvent::Checksum { rpt_seq, .. } => format!("checksum at {rpt_seq} differs"),
        FeedEvent::Refused { error, .. } => format!("refused: {error:?}"),
        FeedEvent::Phase { status } => format!("{} ({})", status.phase, status.reason),
        FeedEvent::Summary { summary: s } => {
            let (qty, price, side, trades) = (s.qty, s.price, s.aggressor.0, s.trades);
            format!("{qty} @ {price} by {side} in {trades}")
        }
        // Bands of the first instrument change with each trade; a separate test checks them.
        FeedEvent::Bands { .. } => return None,
        FeedEvent::Trade { trade } => {
            let side = trade.aggressor;
            format!("trade {} @ {} by {side}", trade.qty, trade.price)
        }
        FeedEvent::Indicative { indicative: i } => {
            format!(
                "indicative {} @ {}, {} left of {}",
                i.qty, i.price, i.imbalance_qty, i.imbalance_side
            )
        }
        FeedEvent::AuctionResult { result } => format!("auction {} @ {}", result.qty, result.price),
        other => format!("{other:?}"),
    })
}

/// A venue with one instrument, and the packet with its definition (message 1).
fn venue() -> (Venue, Vec<Vec<u8>>) {
    let mut venue = Venue::new(1, 5);
    let first = venue.commit();
    (venue, first)
}

/// One more order, alone in its batch: one message, one packet.
fn one(venue: &mut Venue) -> Vec<Vec<u8>> {
    venue.order(1, Side::Buy, 500, 1);
    venue.commit()
}

#[test]
fn an_auction_is_told_from_its_phase_to_its_result() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    venue.phase(1, Phase::OpeningAuction);
    observer.receive(Line::A, &venue.commit());
    assert_eq!(
        observer.events(),
        ["live", "OpeningAuction (Operator)", "indicative 0 @ -, 0 left of 0"]
    );
    venue.order(1, Side::Buy, 505, 5);
    venue.order(1, Side::Sell, 495, 2);
    observer.receive(Line::A, &venue.commit());
    venue.now += 5 * MS;
    observer.receive(Line::A, &venue.commit_nothing());
    assert_eq!(observer.events(), ["indicative 2 @ 5.05, 3 left of 1"], "the book is crossed");
    venue.phase(1, Phase::Continuous);
    observer.receive(Line::A, &venue.commit());
    assert_eq!(observer.events(), ["auction 2 @ 5.05", "Continuous (Operator)"]);
    venue.assert_followed_by(&observer.subscriber);
}

#[test]
fn hidden_orders_and_reserves_are_seen_only_in_their_trades() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    venue.iceberg(Side::Sell, 500, 5, 2);
    venue.hidden(Side::Sell, 500, 3);
    observer.receive(Line::A, &venue.commit());
    assert_eq!(venue.resting(1).len(), 1, "the hidden one is not shown");
    venue.order(1, Side::Buy, 500, 7);
    observer.receive(Line::A, &venue.commit());
    // The iceberg trades 2, 2 and 1; each new part goes to the back. Shown orders trade before
    // hidden ones.
    assert_eq!(observer.events(), ["live", "7 @ 5 by 1 in 4", "trade 2 @ 5 by 1"]);
    assert_eq!(venue.resting(1), []);
    venue.assert_followed_by(&observer.subscriber);
}

#[test]
fn a_snapshot_of_before_does_not_bring_an_old_phase_back() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    let old = venue.snapshot();
    venue.phase(1, Phase::Halted);
    observer.receive(Line::A, &venue.commit());
    observer.receive(Line::Snapshot, &old);
    assert_eq!(observer.events(), ["live", "Halted (Operator)", "Verified"]);
    venue.assert_followed_by(&observer.subscriber);
    venue.phase(1, Phase::PreOpen);
    venue.commit(); // Lost; the snapshot contains it.
    observer.receive(Line::Snapshot, &venue.snapshot());
    venue.assert_followed_by(&observer.subscriber);
}

#[test]
fn a_late_packet_is_waited_for_and_then_given_up() {
    let (mut venue, first) = venue();
    let (second, third, fourth) = (one(&mut venue), one(&mut venue), one(&mut venue));
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    observer.receive(Line::A, &third);
    observer.receive(Line::B, &second);
    assert_eq!(observer.events(), ["live"], "the other line filled the hole");
    assert_eq!(observer.subscriber.next_sequence(), Some(4));
    observer.receive(Line::A, &one(&mut venue)); // Message 5; 4 is missing.
    observer.wait(10 * MS);
    assert_eq!(observer.events(), [""; 0]);
    observer.wait(10 * MS);
    assert_eq!(observer.events(), ["lost 4..5", "stale", "recovering"]);
    observer.receive(Line::B, &fourth);
    assert_eq!(observer.events(), [""; 0], "too late");
    observer.receive(Line::Snapshot, &venue.snapshot());
    assert_eq!(observer.events(), ["Adopted", "live"]);
    venue.assert_followed_by(&observer.subscriber);
}

#[test]
fn a_heartbeat_shows_that_the_last_packet_is_lost() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    observer.receive(Line::A, &one(&mut venue));
    one(&mut venue);
    observer.wait(100 * MS);
    assert_eq!(observer.events(), ["live"], "nothing says that there was more");
    observer.receive(Line::A, [&venue.heartbeat()]);
    observer.wait(20 * MS);
    assert_eq!(observer.events(), ["lost 3..4", "stale"]);
    observer.receive(Line::Snapshot, &venue.snapshot());
    assert_eq!(observer.events(), ["Adopted", "live"]);
    venue.assert_followed_by(&observer.subscriber);
}

#[test]
fn a_loss_that_was_not_about_a_book_leaves_it_stale_only_until_its_next_message() {
    let mut venue = Venue::new(2, 5);
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &venue.commit());
    observer.receive(Line::A, &one(&mut venue));
    venue.order(2, Side::Sell, 600, 1);
    venue.commit(); // An order of the other instrument; lost.
    observer.receive(Line::A, [&venue.heartbeat()]);
    observer.wait(20 * MS);
    observer.receive(Line::A, &one(&mut venue));
    assert_eq!(observer.events(), ["live", "live", "lost 4..5", "stale", "stale", "live"]);
}

#[test]
fn a_snapshot_that_ends_before_the_hole_does_not_bring_a_book_back() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    let old = venue.snapshot();
    one(&mut venue); // Lost.
    observer.receive(Line::A, &one(&mut venue));
    observer.wait(20 * MS);
    observer.receive(Line::Snapshot, &old);
    assert_eq!(observer.events(), ["live", "lost 2..3", "stale", "recovering", "Unused"]);
    assert_eq!(observer.state(), Some(State::Recovering));
}

#[test]
fn messages_kept_while_recovering_go_on_top_of_the_snapshot() {
    let (mut venue, _) = venue();
    one(&mut venue);
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, [&venue.heartbeat()]); // Joins late: from message 3 on.
    let snapshot = venue.snapshot();
    observer.receive(Line::A, &one(&mut venue));
    observer.receive(Line::A, &one(&mut venue));
    observer.receive(Line::Snapshot, &snapshot);
    assert_eq!(observer.events(), ["recovering", "Adopted", "live"]);
    venue.assert_followed_by(&observer.subscriber);
    observer.receive(Line::Snapshot, &venue.snapshot());
    observer.receive(Line::Snapshot, &snapshot);
    assert_eq!(observer.events(), ["Verified", "Unused"], "a live book is only compared");
}

#[test]
fn a_snapshot_with_a_packet_missing_is_thrown_away() {
    let (mut venue, _) = venue();
    for _ in 0..200 {
        one(&mut venue);
    }
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, [&venue.heartbeat()]);
    let mut cut = venue.snapshot();
    assert!(cut.len() > 3);
    cut.remove(2);
    observer.receive(Line::Snapshot, &cut);
    assert_eq!(observer.subscriber.statistics().snapshots_cut, 1);
    assert_eq!(observer.state(), Some(State::Stale));
    let whole = venue.snapshot();
    observer.receive(Line::Snapshot, whole.iter().flat_map(|packet| [packet, packet]));
    assert_eq!(observer.state(), Some(State::Live), "a packet that comes twice does no harm");
    venue.assert_followed_by(&observer.subscriber);
}

/// A quantity changed on the way: only the checksum can detect this.
#[test]
fn a_wrong_quantity_is_found_by_the_checksum_and_put_right_by_a_snapshot() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    let mut before = Vec::new();
    for at in 1..=64 {
        before = venue.snapshot();
        let mut packets = one(&mut venue);
        if at == 40 {
            let place = packets[0].len() - 8; // The quantity is the last field of OrderAdd.
            packets[0][place..].copy_from_slice(&(2 * LOT).to_le_bytes());
        }
        observer.receive(Line::A, &packets);
    }
    assert_eq!(observer.events(), ["live", "checksum at 64 differs", "recovering"]);
    observer.receive(Line::Snapshot, &before);
    assert_eq!(observer.events(), ["Unused"], "what came after it has not been kept");
    observer.receive(Line::Snapshot, &venue.snapshot());
    assert_eq!(observer.events(), ["Adopted", "live"]);
    venue.assert_followed_by(&observer.subscriber);
    assert_eq!(observer.subscriber.statistics().checksums_failed, 1);
}

#[test]
fn a_snapshot_of_the_same_moment_finds_a_wrong_book_too() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    let mut packets = one(&mut venue);
    let place = packets[0].len() - 8;
    packets[0][place..].copy_from_slice(&(2 * LOT).to_le_bytes());
    observer.receive(Line::A, &packets);
    observer.receive(Line::Snapshot, &venue.snapshot());
    assert_eq!(observer.events(), ["live", &format!("{:?}", SnapshotUse::Differs)]);
    venue.assert_followed_by(&observer.subscriber);
}

/// Both channels of a book of 5000 orders of one lot, of which the incremental one misstates the
/// last by `error`.
fn large_book(error: i64, cycles: u64) -> (Vec<Vec<u8>>, Vec<Vec<u8>>) {
    use sbe_schemas::types::Decimal8;
    const ORDERS: u64 = 5000;
    fn push(packets: &mut Vec<Vec<u8>>, flags: PacketFlags, message: &impl Message) {
        let mut bytes = [0; 256];
        let length = message.encode(&mut bytes).expect("the message fits");
        let mut packet = PacketBuffer::new(CHANNEL, EPOCH, flags);
        packet.push(&bytes[..length], packets.len() as u64 + 1, 0);
        packets.push(packet.finish().to_vec());
    }
    let instrument = 1.into();
    let side = Side::Buy.into();
    let mut lines = Vec::new();
    let mut orders = Vec::new();
    let mut book = marketdata::Book::empty_at(ORDERS);
    for id in 1..=ORDERS {
        let order_id = id.into();
        let qty = Decimal8::new(if id == ORDERS { LOT + error } else { LOT });
        let add =
            md::OrderAdd { instrument, side, rpt_seq: order_id, order_id, qty, ..Message::ZERO };
        push(&mut lines, PacketFlags::EMPTY, &add);
        let qty = Decimal8::new(LOT);
        let order = md::SnapshotOrder {
            instrument,
            side,
            order_id,
            qty,
            priority: order_id,
            ..Message::ZERO
        };
        book.put(&order).expect("the book has room");
        orders.push(order);
    }
    let count = (ORDERS as u32).into();
    let rpt_seq = ORDERS.into();
    let checksum = book.checksum().into();
    let begin = md::SnapshotBegin {
        instrument,
        orders: count,
        rpt_seq,
        sequence: rpt_seq,
        ..Message::ZERO
    };
    let end = md::SnapshotEnd { instrument, orders: count, rpt_seq, checksum, ..Message::ZERO };
    let mut snapshots = Vec::new();
    for _ in 0..cycles {
        push(&mut snapshots, PacketFlags::SNAPSHOT, &begin);
        orders.iter().for_each(|order| push(&mut snapshots, PacketFlags::SNAPSHOT, order));
        push(&mut snapshots, PacketFlags::SNAPSHOT, &end);
    }
    (lines, snapshots)
}

#[test]
fn a_large_live_book_is_checked_by_its_checksum_and_repaired_by_the_next_cycle() {
    let events = |error, compares_orders| {
        let (lines, snapshots) = large_book(error, 2);
        let mut observer = Observer::new(SubscriberLimits::default());
        if compares_orders {
            observer.subscriber.compare_snapshot_orders();
        }
        observer.receive(Line::A, &lines);
        observer.receive(Line::Snapshot, &snapshots);
        observer.events().join(", ")
    };
    assert_eq!(events(0, false), "live, Verified, Verified");
    assert_eq!(events(1, false), "live, checksum at 5000 differs, recovering, Adopted, live");
    assert_eq!(events(1, true), "live, Differs, Verified");
}

#[test]
fn a_snapshot_that_does_not_add_up_is_not_used() {
    let (mut venue, _) = venue();
    one(&mut venue);
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, [&venue.heartbeat()]);
    let mut packets = venue.snapshot();
    let place = packets[0].len() - 6; // In the checksum of SnapshotEnd: 8 + cycle 4 + last 1.
    packets[0][place] ^= 1;
    observer.receive(Line::Snapshot, &packets);
    assert_eq!(observer.subscriber.statistics().checksums_failed, 1);
    assert_eq!(observer.state(), Some(State::Stale));
}

#[test]
fn an_impossible_message_is_rejected_and_the_book_recovered() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    observer.receive(Line::A, &one(&mut venue));
    let delete = md::OrderDelete {
        instrument: 1.into(),
        side: Side::Buy.into(),
        rpt_seq: 2.into(),
        order_id: 999.into(),
        ..md::OrderDelete::ZERO
    };
    let lie = packet_of(EPOCH, 3, venue.now, &delete);
    observer.receive(Line::A, [&lie]);
    assert_eq!(observer.events(), ["live", "refused: UnknownOrder", "recovering"]);
    one(&mut venue); // Message 3, the correct one.
    observer.receive(Line::Snapshot, &venue.snapshot());
    assert_eq!(observer.events(), ["Adopted", "live"]);
    venue.assert_followed_by(&observer.subscriber);
}

fn packet_of<M: Message>(epoch: u32, sequence: u64, time: u64, message: &M) -> Vec<u8> {
    let mut bytes = [0; PACKET_BYTES_MAX];
    let length = message.encode(&mut bytes).expect("short");
    let mut packet = PacketBuffer::new(CHANNEL, epoch, PacketFlags::EMPTY);
    packet.push(&bytes[..length], sequence, time);
    packet.finish().to_vec()
}

#[test]
fn a_later_epoch_begins_anew_and_an_earlier_one_is_ignored() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    observer.receive(Line::A, &one(&mut venue));
    let definition =
        md::InstrumentDefinition { instrument: 7.into(), ..md::InstrumentDefinition::ZERO };
    observer.receive(Line::A, [&packet_of(EPOCH + 1, 1, venue.now, &definition)]);
    assert_eq!(observer.events(), ["live", "reset to 2", "live"]);
    let known: Vec<u32> = observer.subscriber.instruments().map(|(number, _)| number).collect();
    assert_eq!(known, [7]);
    observer.receive(Line::B, &one(&mut venue));
    assert_eq!(observer.subscriber.statistics().outdated, 1);
    assert_eq!(observer.subscriber.next_sequence(), Some(2));
}

#[test]
fn a_venue_that_lost_its_log_is_followed_from_its_new_beginning() {
    let (mut old, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    for _ in 0..10 {
        observer.receive(Line::A, &one(&mut old));
    }
    let mut new = Venue::new(1, 6);
    new.now = old.now + 2_000 * MS;
    observer.receive(Line::A, &new.commit());
    observer.receive(Line::A, &one(&mut new));
    assert_eq!(observer.events(), ["live", "reset to 1", "live"]);
    new.assert_followed_by(&observer.subscriber);
}

#[test]
fn a_restarted_venue_goes_on_where_it_was_and_tells_its_instruments_again() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    observer.receive(Line::A, &one(&mut venue));
    venue.restart();
    let again = venue.commit();
    let packet = Packet::parse(&again[0]).expect("our own");
    assert_eq!(packet.header.sequence.get(), 3, "the sequence goes on");
    let first = packet.messages().next().expect("one");
    assert!(md::InstrumentDefinition::decode(first).is_ok());
    observer.receive(Line::A, &again);
    observer.receive(Line::A, &one(&mut venue));
    assert_eq!(observer.events(), ["live"]);
    venue.assert_followed_by(&observer.subscriber);
}

#[test]
fn packets_of_another_channel_or_group_are_not_ours() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    let mut other = one(&mut venue);
    other[0][2] ^= 1; // Channel.
    observer.receive(Line::A, &other);
    observer.receive(Line::Snapshot, &one(&mut venue));
    observer.receive(Line::A, [&vec![1, 2, 3]]);
    assert_eq!(observer.subscriber.statistics().unreadable, 3);
    assert_eq!(observer.subscriber.next_sequence(), Some(2));
}

#[test]
fn snapshots_count_on_any_socket_and_are_needed_until_a_whole_cycle_has_passed() {
    for line in [Line::A, Line::B, Line::Tcp, Line::Snapshot] {
        let (mut venue, _) = venue();
        one(&mut venue);
        let mut observer = Observer::new(SubscriberLimits::default());
        observer.receive(Line::A, &one(&mut venue));
        for _ in 0..2 {
            assert!(observer.subscriber.needs_snapshots());
            observer.receive(line, &venue.snapshot());
            venue.assert_followed_by(&observer.subscriber);
        }
        assert!(!observer.subscriber.needs_snapshots());
        let statistics = observer.subscriber.statistics();
        assert_eq!((statistics.packets_snapshot, statistics.unreadable), (2, 0));
    }
}

#[test]
fn what_was_kept_makes_room_again_when_it_turns_out_useless() {
    let (mut venue, _) = venue();
    let limits = SubscriberLimits { waiting_max: 6, ..SubscriberLimits::default() };
    let mut observer = Observer::new(limits);
    for _ in 0..5 {
        one(&mut venue); // Lost. The messages kept after the earlier gap are now useless.
        for _ in 0..4 {
            observer.receive(Line::A, &one(&mut venue));
        }
        observer.wait(20 * MS);
    }
    let snapshot = venue.snapshot();
    for _ in 0..2 {
        observer.receive(Line::A, &one(&mut venue));
    }
    observer.events();
    observer.receive(Line::Snapshot, &snapshot);
    assert_eq!(observer.events(), ["Adopted", "live"]);
    venue.assert_followed_by(&observer.subscriber);
}

#[test]
fn a_hole_that_only_rpt_seq_shows_needs_a_snapshot_from_after_it() {
    let (mut venue, first) = venue();
    let mut observer = Observer::new(SubscriberLimits::default());
    observer.receive(Line::A, &first);
    observer.receive(Line::A, &one(&mut venue));
    let before = venue.snapshot();
    one(&mut venue); // Never sent; the next message takes its sequence number.
    let mut shifted = one(&mut venue);
    shifted[0][16..24].copy_from_slice(&3_u64.to_le_bytes());
    observer.receive(Line::A, &shifted);
    observer.receive(Line::Snapshot, &before);
    assert_eq!(observer.events(), ["live", "recovering", "Unused"]);
    observer.receive(Line::Snapshot, &venue.snapshot());
    assert_eq!(observer.events(), ["Adopted", "live"]);
    venue.assert_followed_by(&observer.subscriber);
}

#[test]
fn a_message_that_lies_about_its_rpt_seq_does_harm_only_until_the_next_snapshot() {
    for lie in [0, 1 << 60, u64::MAX] {
        let (mut venue, first) = venue();
        let mut observer = Observer::new(SubscriberLimits::default());
        observer.receive(Line::A, &first);
        observer.receive(Line::A, &one(&mut venue));
        let add = md::OrderAdd { instrument: 1.into(), rpt_seq: lie.into(), ..md::OrderAdd::ZERO };
        observer.receive(Line::A, [&packet_of(EPOCH, 3, venue.now, &add)]);
        one(&mut venue); // The message that really had number 3.
        observer.receive(Line::Snapshot, &venue.snapshot());
        assert_eq!(observer.events(), ["live", "recovering", "Adopted", "live"], "rptSeq {lie}");
        venue.assert_followed_by(&observer.subscriber);
    }
}

#[test]
fn what_was_kept_does_not_go_beyond_the_bound_of_orders_either() {
    let (mut venue, _) = venue();
    one(&mut venue);
    let mut observer =
        Observer::new(SubscriberLimits { orders_max: 3, ..SubscriberLimits::default() });
    observer.receive(Line::A, [&venue.heartbeat()]);
    let snapshot = venue.snapshot();
    for _ in 0..4 {
        observer.receive(Line::A, &one(&mut venue));
    }
    observer.receive(Line::Snapshot, &snapshot);
    assert_eq!(observer.events(), ["recovering", "Adopted", "live", "refused: Full", "recovering"]);
}

#[test]
fn every_bound_holds_and_what_lies_beyond_is_recovered_later() {
    let (mut venue, _) = venue();
    one(&mut venue);
    let limits = SubscriberLimits {
        instruments_max: 1,
        orders_max: 40,
        waiting_max: 4,
        held_bytes_max: 1_000,
        late_ns: u64::MAX,
        ask: marketdata::GapRequestLimits::NOBODY,
    };
    let mut observer = Observer::new(limits);
    observer.receive(Line::A, [&venue.heartbeat()]);
    let early = venue.snapshot();
    for _ in 0..10 {
        observer.receive(Line::A, &one(&mut venue));
    }
    observer.receive(Line::Snapshot, &early);
    assert_eq!(observer.events(), ["recovering", "Unused"], "no room to keep all since then");
    observer.receive(Line::Snapshot, &venue.snapshot());
    assert_eq!(observer.events(), ["Adopted", "live"]);
    one(&mut venue); // Lost, and `late_ns` never ends.
    for _ in 0..15 {
        observer.receive(Line::A, &one(&mut venue));
    }
    assert_eq!(observer.events(), ["lost 13..14", "stale", "recovering"], "too much was held");
    observer.receive(Line::Snapshot, &venue.snapshot());
    assert_eq!(observer.events(), ["Adopted", "live"]);
    for _ in 0..20 {
        observer.receive(Line::A, &one(&mut venue));
    }
    assert_eq!(observer.events(), ["refused: Full", "recovering"]);
    let stranger = md::OrderAdd { instrument: 2.into(), ..md::OrderAdd::ZERO };
    observer.receive(Line::A, [&packet_of(EPOCH, venue.engine.feed_seq(), venue.now, &stranger)]);
    assert_eq!(observer.subscriber.statistics().instruments_ignored, 1);
}

#[test]
fn bands_are_told_when_they_move_and_to_who_joins_late_by_snapshot() {
    let (mut venue, first) = venue();
    let mut reported = Vec::new();
    let mut subscriber = Subscriber::new(SubscriberLimits::default());
    let mut receive = |subscriber: &mut Subscriber, line: Line, packets: &[Vec<u8>]| {
        for packet in packets {
            subscriber.on_packet(line, packet, 0, &mut |event| {
                if let FeedEvent::Bands { told: m } = event {
                    let BandPrices { low, high, static_low, static_high } = m.bands;
                    reported
                        .push([low, high, static_low, static_high].map(|price| price.to_string()));
                }
            });
        }
        std::mem::take(&mut reported)
    };
    receive(&mut subscriber, Line::A, &first);
    let none = subscriber.instrument(1).expect("defined").bands().expect("told");
    assert_eq!(none.low.get().or(none.static_low.get()), None, "nothing to be around of");
    venue.order(1, Side::Sell, 1_000, 3);
    venue.order(1, Side::Buy, 1_000, 2);
    let around =
        |reported: &[[String; 4]]| reported.iter().map(|t| t.join(" ")).collect::<Vec<_>>();
    let moved = receive(&mut subscriber, Line::A, &venue.commit());
    assert_eq!(around(&moved), ["2 18 - -"], "80 percent of the last trade, 10");
    venue.order(1, Side::Buy, 1_000, 1);
    assert_eq!(receive(&mut subscriber, Line::A, &venue.commit()), [[""; 4]; 0], "the same price");
    venue.phase(1, Phase::OpeningAuction);
    venue.order(1, Side::Buy, 2_000, 5);
    venue.order(1, Side::Sell, 2_000, 5);
    venue.phase(1, Phase::Continuous);
    let moved = receive(&mut subscriber, Line::A, &venue.commit());
    assert_eq!(around(&moved), ["4 36 2 38"], "the uncross is a trade, and the reference");
    venue.order(1, Side::Sell, 1_000, 2);
    venue.order(1, Side::Buy, 1_000, 1);
    let packets = venue.commit();
    let snapshot = venue.snapshot();
    let mut late = Subscriber::new(SubscriberLimits::default());
    let heartbeat = venue.heartbeat();
    receive(&mut late, Line::A, &[heartbeat]);
    receive(&mut late, Line::Snapshot, &snapshot);
    venue.assert_followed_by(&late);
    let moved = receive(&mut subscriber, Line::A, &packets);
    assert_eq!(around(&moved), ["2 18 2 38"], "within both");
    receive(&mut subscriber, Line::Snapshot, &snapshot);
    venue.assert_followed_by(&subscriber);
}

#[test]
fn only_a_subscriber_that_needs_snapshots_says_that_it_gets_none() {
    let (mut venue, first) = venue();
    let [mut early, mut late] = [(); 2].map(|()| Observer::new(SubscriberLimits::default()));
    early.receive(Line::A, &first);
    for second in 0..8 {
        for observer in [&mut early, &mut late] {
            observer.receive(Line::A, [&venue.heartbeat()]);
            observer.wait(1000 * MS);
        }
        assert!(!early.subscriber.lacks_snapshots());
        assert_eq!(late.subscriber.lacks_snapshots(), second >= 5);
    }
    late.receive(Line::Snapshot, &venue.snapshot());
    assert!(!late.subscriber.lacks_snapshots());
}
