//! What `host.transport = "xdp"` requires of the other keys.

use crate::{Config, ConfigError, ReceiveTimestamps, Transport};

impl Config {
    /// Also called at startup, because options override the file. It does not look at interfaces: a
    /// follower may get its address only with the leadership.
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
        for (key, address, _) in self.listeners() {
            let ip = address.ip();
            let is_usable = ip.is_ipv4() && !ip.is_loopback() && !ip.is_unspecified();
            if !is_usable || ip != self.fix.listen.ip() {
                let fix = "give all order entry listeners the same IPv4 address of an Ethernet \
                           interface";
                return Err(self.error(key, format!("transport xdp cannot listen on {ip}"), fix));
            }
        }
        Ok(())
    }
}
