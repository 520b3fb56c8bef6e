//! What `host.transport = "xdp"` requires of the other keys.

use crate::{Config, ConfigError, ReceiveTimestamps, Transport};
use std::net::{Ipv4Addr, SocketAddr};

impl Config {
    /// The address at which order entry bypasses the kernel: that of the first listener that can.
    pub fn bypass_address(&self) -> Option<Ipv4Addr> {
        let mut listeners = self.listeners().into_iter();
        let first = listeners.find_map(|(_, address, _)| net::bypass_address(address.ip()));
        first.filter(|_| self.host.transport == Transport::Xdp)
    }

    /// Whether a listener of order entry at this address does.
    pub fn bypasses_kernel(&self, listener: SocketAddr) -> bool {
        self.bypass_address().is_some_and(|address| address == listener.ip())
    }

    /// Also called at startup, because options override the file. It does not look at interfaces.
    pub fn check_xdp(&self) -> Result<(), ConfigError> {
        if self.host.transport != Transport::Xdp {
            return Ok(());
        }
        if self.host.gateway_count() > 1 {
            let fix = "use one gateway, or another transport";
            return Err(self.error("host.gateways", "transport xdp supports one gateway", fix));
        }
        if self.host.receive_timestamps.is_some_and(|source| source != ReceiveTimestamps::Off) {
            let fix = "remove it, or use the transport uring or mio";
            return Err(self.error("host.receive_timestamps", "transport xdp has none", fix));
        }
        if self.bypass_address().is_none() {
            let problem = format!("transport xdp cannot listen on {}", self.fix.listen.ip());
            let fix = "give an order entry listener the IPv4 address of an Ethernet interface";
            return Err(self.error("fix.listen", problem, fix));
        }
        Ok(())
    }
}
