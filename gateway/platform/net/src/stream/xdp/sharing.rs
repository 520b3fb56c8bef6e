//! Lends the send rings of the order interface to the feed, because a queue takes only one socket.

use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;

use super::fence::{self, Fence};
use crate::af_xdp::lane::Lane;
use crate::multicast::interfaces::Interface;

/// The number of send queues, if order entry bypasses the kernel on the interface with this address.
pub fn send_queues(address: Ipv4Addr) -> Option<u32> {
    let interface = Interface::with(address).ok()?;
    stack_on(&interface)?;
    lanes_of(&interface).ok()
}

/// `None`: order entry does not use this interface.
pub(crate) fn lane(interface: &Interface, queue: u32) -> io::Result<Option<Lane>> {
    let Some(fence) = stack_on(interface) else { return Ok(None) };
    let lanes = lanes_of(interface)?;
    if queue >= lanes {
        return Err(io::Error::other(format!("{} has only {lanes}", interface.name)));
    }
    Ok(Some(fence.link().lane(queue)))
}

/// A card may have more receive queues than send queues, and Linux then accepts frames that it
/// never transmits.
fn lanes_of(interface: &Interface) -> io::Result<u32> {
    let queues = interface.queues()?;
    Ok(queues.send.min(queues.receive))
}

fn stack_on(interface: &Interface) -> Option<Arc<Fence>> {
    let is_there =
        |fence: &Arc<Fence>| Interface::with(fence.address).is_ok_and(|own| own == *interface);
    fence::all().into_iter().find(is_there)
}
