//! The ways in which a venue runs that is killed, stopped and started again on the same data.

use testkit::{Venue, placed};

/// Settings of a venue.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    pub durability: &'static str,
    pub transport: &'static str,
    pub placement: &'static str,
    /// Commands between two snapshots; 0: none.
    pub snapshot_commands: u64,
}

const fn options(
    durability: &'static str,
    transport: &'static str,
    placement: &'static str,
    snapshot_commands: u64,
) -> Options {
    Options { durability, transport, placement, snapshot_commands }
}

/// Every combination of durability, transport and placement.
pub const MATRIX: [Options; 8] = [
    options("disk", "uring", "fused", 40),
    options("process", "mio", "split", 0),
    options("process", "uring", "fused", 0),
    options("disk", "mio", "3 gateways", 40),
    options("disk", "uring", "split", 40),
    options("process", "mio", "fused", 0),
    options("disk", "mio", "fused", 0),
    options("process", "uring", "split", 40),
];

/// The demo venue with less memory, not started yet. It accepts orders even if the disk is nearly
/// full.
pub fn venue(name: &str, options: Options) -> Venue {
    let Options { durability, transport, placement, snapshot_commands } = options;
    let [option, value] = placed(placement);
    let arguments = ["--durability", durability, "--transport", transport, option, value];
    Venue::new(name, &arguments, |config| {
        let snapshots = format!("snapshot_commands = {snapshot_commands}");
        config
            .replace("orders_max = 262144", "orders_max = 20000")
            .replace("pages_max = 16384", "pages_max = 4096")
            .replace("snapshot_commands = 1000000", &snapshots)
            .replace("disk_reserve_mib = 256", "disk_reserve_mib = 0")
    })
}
