//! The ways in which a venue runs that is killed, stopped and started again on the same data.

use testkit::Venue;
use testkit::rig::{MIO, MIO_SPLIT, Setup, Transport, URING, URING_GATEWAYS};

/// Settings of a venue.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    pub durability: &'static str,
    pub transport: Transport,
    /// Commands between two snapshots; 0: none.
    pub snapshot_commands: u64,
}

const fn options(
    durability: &'static str,
    transport: Transport,
    snapshot_commands: u64,
) -> Options {
    Options { durability, transport, snapshot_commands }
}

/// Every combination of durability, transport and placement.
pub const VARIANTS: [Options; 8] = [
    options("disk", URING, 40),
    options("process", MIO_SPLIT, 0),
    options("process", URING, 0),
    options("disk", Transport { name: "mio", ..URING_GATEWAYS }, 40),
    options("disk", Transport { name: "uring", ..MIO_SPLIT }, 40),
    options("process", MIO, 0),
    options("disk", MIO, 0),
    options("process", Transport { name: "uring", ..MIO_SPLIT }, 40),
];

/// The demo venue without fsync. It accepts orders even if the disk is nearly full.
pub fn small(on: Transport) -> Setup {
    Setup::on(on).set("host.durability", "process").set("host.disk_reserve_mib", 0)
}

/// The same with these options, not started yet.
pub fn venue(options: Options) -> Venue {
    let setup = small(options.transport).set("host.durability", options.durability);
    setup.set("host.snapshot_commands", options.snapshot_commands).prepare()
}
