//! Finds ports beside those of other programs.

use super::files::{Listeners, Place, VenueFile};
use anyhow::{Context, bail};
use std::io::ErrorKind;
use std::net::SocketAddr;

pub(super) const OFFSET_MAX: u16 = 50_000;
const OFFSET_STEP: usize = 1000;
/// Tried for a service, from its usual port on.
const PORTS_TRIED: u16 = 100;

/// Clients know the venue's ports, so it does not move by itself. The error has an offset that
/// works.
pub(super) fn check(
    place: Place,
    files_at: impl Fn(Place) -> anyhow::Result<Vec<VenueFile>>,
) -> anyhow::Result<()> {
    let Some(taken) = first_taken(&files_at(place)?) else { return Ok(()) };
    let (port, ip) = (taken.port(), taken.ip());
    let problem =
        format!("port {port} of {ip} is taken; stop the program that has it (`ss -ltnp`)");
    for port_offset in (0..=OFFSET_MAX).step_by(OFFSET_STEP) {
        if first_taken(&files_at(Place { port_offset, ..place })?).is_none() {
            bail!("{problem}, or use --port-offset {port_offset}");
        }
    }
    bail!(problem)
}

/// The address for a service: its usual port, or the next free one.
pub(super) fn free_from(place: Place, usual_port: u16) -> anyhow::Result<SocketAddr> {
    let first = usual_port + place.port_offset;
    let mut addresses = (first..first + PORTS_TRIED).map(|port| (place.address, port).into());
    let free = addresses.find(|address| !is_taken(*address));
    free.with_context(|| {
        format!("{PORTS_TRIED} ports from {first} on are taken; use --port-offset")
    })
}

fn first_taken(files: &[VenueFile]) -> Option<SocketAddr> {
    let listeners = files.iter().flat_map(|file| &file.listeners);
    listeners.flat_map(Listeners::addresses).find(|address| is_taken(*address))
}

/// The program that listens reports any other error.
fn is_taken(address: SocketAddr) -> bool {
    sys::tcp::free_address(address).is_err_and(|error| error.kind() == ErrorKind::AddrInUse)
}
