//! The memory of FIX connections' learned shapes, while no connection has it.
//!
//! The memory is allocated with the gateway, which makes it resident (`sys/src/populate.rs`). So
//! neither a logon nor a first order takes a page fault on the hot thread.

use codecs::fix::inbound::shapes::Shapes;

/// More than the connections whose buffers are resident; about 4 MiB. Each further connection
/// allocates at its logon, and leaves the memory here.
const RESIDENT_MAX: usize = 256;

/// A stack, so that the memory that was used last is used again first.
pub(super) struct SpareShapes(Vec<Box<Shapes>>);

impl SpareShapes {
    /// For at most this many logged-on FIX connections.
    pub(super) fn new(connections_max: usize) -> Self {
        let mut spare = Vec::with_capacity(connections_max);
        spare.resize_with(connections_max.min(RESIDENT_MAX), Box::default);
        Self(spare)
    }

    pub(super) fn take(&mut self) -> Option<Box<Shapes>> {
        self.0.pop()
    }

    pub(super) fn put(&mut self, shapes: Box<Shapes>) {
        self.0.push(shapes);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::ConnectionLimits;
    use crate::order_entry::connection::{Connection, WireProtocol};
    use codecs::sbe::frame::Width;
    use sbe_schemas::types::CommandHead;

    const LIMITS: ConnectionLimits = ConnectionLimits {
        logon_ns: 1,
        message_bytes_max: 1024,
        sending_time_tolerance_ns: 1,
        timestamp_tolerance_ns: 1,
        rate_soft: 1,
        rate_hard: 1,
    };

    fn log_on(protocol: WireProtocol, spare: &mut SpareShapes) -> Connection {
        let mut connection = Connection::new(0, protocol, CommandHead::ZERO, &LIMITS);
        connection.borrow_shapes(spare);
        connection.on_logon_accepted(0, 1_000_000_000);
        connection
    }

    #[test]
    fn fix_connections_borrow_memory_and_return_it_with_any_that_they_had_to_allocate() {
        let spare = &mut SpareShapes::new(RESIDENT_MAX + 1);
        log_on(WireProtocol::Sbe(Width::Wide), spare).return_shapes(spare);
        assert_eq!(spare.0.len(), RESIDENT_MAX);
        let all: Vec<_> = (0..=RESIDENT_MAX).map(|_| log_on(WireProtocol::Fix, spare)).collect();
        assert!(spare.0.is_empty());
        for mut connection in all {
            connection.return_shapes(spare);
        }
        assert_eq!(spare.0.len(), RESIDENT_MAX + 1);
    }
}
