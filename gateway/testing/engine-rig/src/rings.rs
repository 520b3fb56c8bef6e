//! Stand-ins for the command ring and the event ring.

use engine::{CommandBuffer, Event, Inputs, SINK_FREE_MIN, Sink};
use std::collections::VecDeque;

/// A ring of commands that holds any number of them.
#[derive(Default)]
pub struct Queue(pub VecDeque<Vec<u8>>);

impl Inputs for Queue {
    fn take(&mut self, batch: &mut CommandBuffer) -> usize {
        let mut taken = 0;
        while taken < 64
            && let Some(slot) = self.0.front()
            && batch.push_slot(slot)
        {
            self.0.pop_front();
            taken += 1;
        }
        taken
    }
}

/// The smallest possible sink: 64 slots. The test empties it between turns.
#[derive(Default)]
pub struct Narrow {
    pub events: Vec<Event>,
}

const _: () = assert!(SINK_FREE_MIN == 64);

impl Narrow {
    pub fn new() -> Self {
        Self { events: Vec::with_capacity(SINK_FREE_MIN) }
    }
}

impl Sink for Narrow {
    fn free(&mut self) -> usize {
        SINK_FREE_MIN - self.events.len()
    }

    fn slot(&mut self) -> &mut Event {
        assert!(self.free() > 0, "written without room");
        self.events.slot()
    }

    fn publish(&mut self) {}
}
