//! The event ring as the engine's `Sink`. The orphan rule puts this here; nothing else in this
//! crate names the engine.

use super::event_ring::EventWriter;
use engine::{Event, Sink};

impl Sink for EventWriter<Event> {
    fn free(&mut self) -> usize {
        Self::free(self)
    }

    fn slot(&mut self) -> &mut Event {
        Self::slot(self)
    }

    fn publish(&mut self) {
        Self::publish(self);
    }

    fn free_slots(&mut self) -> &mut [Event] {
        Self::free_slots(self)
    }

    fn publish_slots(&mut self, count: usize) {
        Self::publish_slots(self, count);
    }
}
