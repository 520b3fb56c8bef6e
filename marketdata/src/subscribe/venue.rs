//! Follows all channels of a venue with several partitions: one [`Subscriber`] for each.
//!
//! Partition *k* publishes on channels 2*k* − 1 and 2*k*. Instruments have the same numbers in all.
//! Sequences, epochs, gaps and resets belong to a partition.

use crate::feed_event::{FeedEvent, Statistics};
use crate::instrument::Instrument;
use crate::subscriber::{Line, Subscriber, SubscriberLimits};
use sbe_schemas::internal::PARTITIONS_MAX;
use sbe_schemas::types::PacketHeader;
use std::collections::BTreeMap;
use zerocopy::FromBytes;

/// Books of all instruments of a venue, from the packets of any of its groups in any order.
///
/// ```
/// use marketdata::{Line, SubscriberLimits, VenueSubscriber};
/// # let (packets, now): (Vec<(Line, Vec<u8>)>, u64) = (Vec::new(), 0);
/// let mut venue = VenueSubscriber::new(SubscriberLimits::growing());
/// for (line, packet) in packets {
///     venue.on_packet(line, &packet, now, &mut |partition, event| println!("{partition}: {event:?}"));
/// }
/// for (number, instrument) in venue.instruments() {
///     println!("{number} has {} orders", instrument.book().orders());
/// }
/// ```
pub struct VenueSubscriber {
    limits: SubscriberLimits,
    partitions: BTreeMap<u16, Subscriber>,
    /// Packets that name no channel of a partition.
    unreadable: u64,
    compares_orders: bool,
    watches_silence: bool,
}

impl VenueSubscriber {
    /// The limits apply to each partition.
    pub fn new(limits: SubscriberLimits) -> Self {
        Self {
            limits,
            partitions: BTreeMap::new(),
            unreadable: 0,
            compares_orders: false,
            watches_silence: false,
        }
    }

    /// See [`Subscriber::compare_snapshot_orders`].
    pub fn compare_snapshot_orders(&mut self) {
        self.compares_orders = true;
        self.partitions.values_mut().for_each(Subscriber::compare_snapshot_orders);
    }

    /// See [`Subscriber::watch_for_silence`]. Each partition has the default limit.
    pub fn watch_for_silence(&mut self) {
        self.watches_silence = true;
        self.partitions.values_mut().for_each(|subscriber| subscriber.watch_for_silence(None));
    }

    /// Passes a packet to the subscriber of its channel. `listen` also gets that partition's number.
    ///
    /// A response of a replay service may name no channel: give it to [`Self::partition_mut`].
    pub fn on_packet(
        &mut self,
        line: Line,
        bytes: &[u8],
        now: u64,
        listen: &mut impl FnMut(u16, FeedEvent<'_>),
    ) {
        let channel = PacketHeader::ref_from_prefix(bytes).map_or(0, |(it, _)| it.channel.get());
        let number = channel.div_ceil(2);
        if (1..=PARTITIONS_MAX.into()).contains(&number) {
            self.partition_mut(number).on_packet(line, bytes, now, &mut |it| listen(number, it));
        } else {
            self.unreadable += 1;
        }
    }

    /// See [`Subscriber::on_tick`].
    pub fn on_tick(&mut self, now: u64, listen: &mut impl FnMut(u16, FeedEvent<'_>)) {
        for (number, subscriber) in &mut self.partitions {
            subscriber.on_tick(now, &mut |event| listen(*number, event));
        }
    }

    /// The partitions so far, in the order of their numbers.
    pub fn partitions(&self) -> impl Iterator<Item = (u16, &Subscriber)> {
        self.partitions.iter().map(|(number, subscriber)| (*number, subscriber))
    }

    /// The subscriber of a partition, which is added if it is new. Each has its own requests for lost
    /// messages.
    pub fn partition_mut(&mut self, number: u16) -> &mut Subscriber {
        self.partitions.entry(number).or_insert_with(|| {
            let mut subscriber = Subscriber::new(self.limits);
            if self.compares_orders {
                subscriber.compare_snapshot_orders();
            }
            if self.watches_silence {
                subscriber.watch_for_silence(None);
            }
            subscriber
        })
    }

    /// The subscriber that has an instrument. Ask it whether its books are between two events.
    pub fn partition_of(&self, instrument: u32) -> Option<&Subscriber> {
        // After a gap, its former partition may not know that it has moved.
        let knowing = || self.partitions.values().filter(|it| it.instrument(instrument).is_some());
        let is_live = |it: &&Subscriber| {
            it.instrument(instrument).is_some_and(|it| it.state() == crate::State::Live)
        };
        knowing().find(is_live).or_else(|| knowing().next())
    }

    /// One instrument by its number.
    pub fn instrument(&self, number: u32) -> Option<&Instrument> {
        self.partition_of(number)?.instrument(number)
    }

    /// All known instruments, by partition and then by number.
    pub fn instruments(&self) -> impl Iterator<Item = (u32, &Instrument)> {
        self.partitions.values().flat_map(Subscriber::instruments)
    }

    /// The sums over all partitions.
    pub fn statistics(&self) -> Statistics {
        let own = Statistics { unreadable: self.unreadable, ..Statistics::default() };
        self.partitions.values().fold(own, |sum, it| sum.plus(it.statistics()))
    }
}
