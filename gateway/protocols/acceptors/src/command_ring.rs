//! The rings between gateways and partition: commands in, events out. Each gateway has its own ring
//! of commands, in granules of 64 bytes; all of them read one ring of events. The only gateway, on
//! the partition's thread, needs its ring just for what cannot go into the next batch (`intake.rs`).

use crate::back_pressure::GATEWAYS_MAX;
use crate::links::Links;
use crate::order_entry::step_times::EngineSteps;
use codecs::fix::inbound::shapes::SHAPED_BYTES_MAX;
use engine::log::command::{CommandBuffer, GRANULE_BYTES, head};
use engine::{Event, Inputs, Sink};
use feed::sending_thread::SendingBacklog;
use sbe_schemas::header::Message;
use sbe_schemas::{journal as j, market_data as md};
use sys::Doorbell;
use sys::threads::event_ring::EventWriter;

/// Granules in a ring. Bounds the work that one flooding client can put in front of others to a few
/// milliseconds.
const RING_GRANULES: usize = 4096;

/// Commands taken from one ring in a turn. Bounds how long the other rings wait.
pub(super) const RING_COMMANDS_MAX: usize = 170;

/// A granule is stored in halves, because the ring needs a `Default`, which longer arrays lack.
type Granule = [[u8; GRANULE_BYTES / 2]; 2];

/// The gateway's end of a ring.
pub struct CommandSender {
    ring: rtrb::Producer<Granule>,
    /// Set if the partition runs, and sleeps, on another thread.
    partition: Option<Doorbell>,
    offered: bool,
    /// Granules offered since the start.
    granules: u64,
}

impl CommandSender {
    /// Sets the doorbell of a partition that runs on another thread.
    pub fn wakes(&mut self, partition: Doorbell) {
        self.partition = Some(partition);
    }

    /// Bytes of the commands in the ring.
    #[inline]
    pub fn waiting_bytes(&self) -> usize {
        (RING_GRANULES - self.ring.slots()) * GRANULE_BYTES
    }

    /// Position in all that was ever offered: its end, and how far the partition has taken it.
    pub fn positions(&self) -> (u64, u64) {
        (self.granules, self.granules - (RING_GRANULES - self.ring.slots()) as u64)
    }

    /// Wakes the partition if it waits for the readers of its events.
    pub(crate) fn on_events_read(&self) {
        if let Some(partition) = &self.partition {
            partition.on_room();
        }
    }

    /// Wakes the partition if anything was offered since the last call.
    pub fn ring_bell(&mut self) {
        if std::mem::take(&mut self.offered)
            && let Some(partition) = &self.partition
        {
            partition.ring();
        }
    }
}

impl Ring for CommandSender {
    fn offer(&mut self, slot: &[u8]) -> bool {
        assert!(slot.len().is_multiple_of(GRANULE_BYTES), "slots are whole granules");
        let granules: &[Granule] = slot.as_chunks().0.as_chunks().0;
        match self.ring.write_chunk_uninit(granules.len()) {
            Ok(chunk) => {
                let filled = chunk.fill_from_iter(granules.iter().copied());
                assert_eq!(filled, granules.len(), "the chunk has room for the slot");
                self.offered = true;
                self.granules += granules.len() as u64;
                true
            }
            Err(_) => false,
        }
    }

    #[inline]
    fn offer_in_place(
        &mut self,
        bytes: usize,
        write: impl FnOnce(&mut [u8]) -> Option<()>,
    ) -> bool {
        let granules = bytes / GRANULE_BYTES;
        let Ok(mut chunk) = self.ring.write_chunk(granules) else { return false };
        let (room, []) = chunk.as_mut_slices() else {
            drop(chunk); // The command wraps around the end of the ring.
            return offer_copy(self, bytes, write);
        };
        if write(room.as_flattened_mut().as_flattened_mut()).is_none() {
            return false;
        }
        chunk.commit_all();
        self.offered = true;
        self.granules += granules as u64;
        true
    }
}

/// The partition's end of the event ring. It knows which gateways wait for something.
pub struct EventSender {
    ring: EventWriter<Event>,
    /// Doorbells of gateways with other threads than the partition, by number.
    gateways: Vec<Doorbell>,
    /// A bit for each gateway that has got an event since its bell was rung.
    addressed: u32,
    /// Of the publisher's thread, if there is one.
    pub publisher: Option<SendingBacklog>,
    /// Times a sample of the batches.
    pub steps: Option<EngineSteps>,
}

impl EventSender {
    /// `gateways`: those that run, and sleep, on other threads. The first one also gets what is for
    /// nobody in particular, because the feed and the operator's responses are on its thread.
    pub fn new(ring: EventWriter<Event>, gateways: Vec<Doorbell>) -> Self {
        Self { ring, gateways, addressed: 0, publisher: None, steps: None }
    }

    /// See [`EventWriter::rewind`]. Called between turns of the partition.
    #[inline]
    pub fn rewind(&mut self) {
        self.ring.rewind();
    }

    /// Wakes the gateways for which there is something. The others read it when they wake, or when
    /// the ring would be full without them.
    pub fn ring_bells(&mut self) {
        let is_half_full = self.ring.free() < self.ring.capacity() / 2;
        let addressed = std::mem::take(&mut self.addressed);
        for (index, gateway) in self.gateways.iter().enumerate() {
            if is_half_full || addressed & 1 << index != 0 {
                gateway.ring();
            }
        }
    }
}

impl Sink for EventSender {
    fn begin_timed_batch(&mut self, time: u64) {
        self.steps.iter_mut().for_each(|steps| steps.begin_batch(time));
    }

    fn end_timed_batch(&mut self, commands: u32) {
        self.steps.iter_mut().for_each(|steps| steps.end_batch(commands));
    }

    fn free(&mut self) -> usize {
        self.ring.free()
    }

    fn slot(&mut self) -> &mut Event {
        self.ring.slot()
    }

    fn publish(&mut self) {
        self.publish_slots(1);
    }

    fn free_slots(&mut self) -> &mut [Event] {
        self.ring.free_slots()
    }

    fn publish_slots(&mut self, count: usize) {
        if !self.gateways.is_empty() {
            for event in &self.ring.free_slots()[..count] {
                self.addressed |= match event.head.gateway.get() {
                    0 if is_for_all(event) => u32::MAX,
                    gateway if (1..=GATEWAYS_MAX).contains(&gateway.into()) => 1 << (gateway - 1),
                    _ => 1,
                };
            }
        }
        self.ring.publish_slots(count);
    }
}

/// Whether every gateway must have this event before it reads the next order.
fn is_for_all(event: &Event) -> bool {
    match event.template() {
        (md::SCHEMA_ID, template) => matches!(
            template,
            md::InstrumentDefinition::TEMPLATE_ID
                | md::InstrumentDescription::TEMPLATE_ID
                | md::TickBand::TEMPLATE_ID
        ),
        (j::SCHEMA_ID, template) => matches!(
            template,
            j::SessionDefined::TEMPLATE_ID
                | j::ThirdPartyDefined::TEMPLATE_ID
                | j::ThirdPartyRouted::TEMPLATE_ID
                | j::FormerSymbol::TEMPLATE_ID
                | j::Opened::TEMPLATE_ID
        ),
        _ => false,
    }
}

/// The partition's end of all command rings.
#[derive(Default)]
pub struct CommandReceivers {
    /// Older than the commands of the ring.
    next_batch: CommandBuffer,
    rings: Vec<rtrb::Consumer<Granule>>,
    first: usize,
    links: Option<Box<Links>>,
}

impl CommandReceivers {
    /// Adds a ring and returns the gateway's end.
    pub fn add(&mut self) -> CommandSender {
        let (producer, consumer) = rtrb::RingBuffer::new(RING_GRANULES);
        self.rings.push(consumer);
        CommandSender { ring: producer, partition: None, offered: false, granules: 0 }
    }

    /// For the gateway on this thread to decode into. `None`: there are further gateways, which must
    /// take turns with it, or the last batch still waits.
    #[inline]
    pub fn next_batch(&mut self) -> Option<&mut CommandBuffer> {
        (self.rings.len() == 1 && self.next_batch.is_empty()).then_some(&mut self.next_batch)
    }

    /// Whether any commands wait.
    #[inline]
    pub fn has_commands(&self) -> bool {
        !self.next_batch.is_empty()
            || self.rings.iter().any(|ring| !ring.is_empty())
            || self.links.as_deref().is_some_and(Links::has_commands)
    }

    /// The links to other partitions take their turn like a ring.
    pub fn add_links(&mut self, links: Links) {
        self.links = Some(Box::new(links));
    }

    /// `None`: the venue has one partition.
    #[inline]
    pub fn links(&mut self) -> Option<&mut Links> {
        self.links.as_deref_mut()
    }
}

impl Inputs for CommandReceivers {
    fn take(&mut self, batch: &mut CommandBuffer) -> usize {
        let mut taken =
            if self.next_batch.is_empty() { 0 } else { batch.take_from(&mut self.next_batch) };
        if !self.next_batch.is_empty() {
            return taken;
        }
        let share = RING_COMMANDS_MAX - taken;
        let has_links = self.links.as_deref().is_some_and(Links::has_commands);
        if !has_links && let [ring] = &mut self.rings[..] {
            return taken + if ring.is_empty() { 0 } else { take_commands(ring, batch, share) };
        }
        let rings = self.rings.len() + usize::from(self.links.is_some());
        for turn in 0..rings {
            if let Some(ring) = self.rings.get_mut((self.first + turn) % rings) {
                taken += take_commands(ring, batch, share);
            } else if let Some(links) = &mut self.links {
                taken += links.take(batch);
            }
        }
        self.first = (self.first + 1) % rings.max(1);
        taken
    }
}

/// Moves up to `share` whole commands from a ring to a batch. Returns their number.
fn take_commands(
    ring: &mut rtrb::Consumer<Granule>,
    batch: &mut CommandBuffer,
    share: usize,
) -> usize {
    for taken in 0..share {
        let Ok(first) = ring.peek() else { return taken };
        let length = head(first.as_flattened()).map_or(0, |head| usize::from(head.length.get()));
        let granules = length / GRANULE_BYTES;
        assert!(granules > 0, "a ring holds whole commands");
        if batch.free() < length {
            return taken;
        }
        let chunk = ring.read_chunk(granules).expect("a command is offered as a whole");
        let (before_wrap, after_wrap) = chunk.as_slices();
        assert!(batch.push_parts(
            before_wrap.as_flattened().as_flattened(),
            after_wrap.as_flattened().as_flattened()
        ));
        chunk.commit_all();
    }
    share
}

/// Accepts commands for the partition.
pub trait Ring {
    /// Offers one command. `false`: the ring is full; offer it again later.
    fn offer(&mut self, slot: &[u8]) -> bool;

    /// Offers the command of a recognized shape, which `write` puts into `bytes` bytes. `false`:
    /// the ring is full, or `write` has failed.
    fn offer_in_place(&mut self, bytes: usize, write: impl FnOnce(&mut [u8]) -> Option<()>) -> bool
    where
        Self: Sized,
    {
        offer_copy(self, bytes, write)
    }
}

#[inline(never)]
fn offer_copy(
    ring: &mut impl Ring,
    bytes: usize,
    write: impl FnOnce(&mut [u8]) -> Option<()>,
) -> bool {
    let slot = &mut [0; SHAPED_BYTES_MAX][..bytes];
    write(slot).is_some() && ring.offer(slot)
}
