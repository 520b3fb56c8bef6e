//! The hosts and their paths.
//!
//! ```text
//! cluster ── router ──MTU 1400── far       the router sends no ICMP
//!              ├───round trip of 20 ms── distant, with small TCP windows
//!              └───a narrow line── narrow
//! ```

use std::process::{Command, Stdio};
use testkit::rig::OwnedChild;
use testkit::rig::hosts::Host;

pub(super) const VENUE: &str = "10.80.0.1";

pub(super) struct Network {
    pub(super) venue: Host,
    pub(super) router: Host,
    pub(super) far: Host,
    pub(super) distant: Host,
    pub(super) narrow: Host,
    _delay_line: OwnedChild,
}

impl Network {
    pub(super) fn new() -> Self {
        let [venue, router, far, line, distant, narrow] = [(); 6].map(|()| Host::create());
        venue.connect(&router, "near");
        router.connect(&far, "far");
        router.connect(&line, "line");
        line.connect(&distant, "distant");
        router.connect(&narrow, "narrow");
        venue.run("ip addr add 10.80.0.1/24 dev near; ip route add default via 10.80.0.2");
        router.run(
            "ip addr add 10.80.0.2/24 dev near; ip addr add 10.81.0.1/24 dev far
             ip addr add 10.82.0.1/24 dev line; ip addr add 10.83.0.1/24 dev narrow
             ip link set far mtu 1400; echo 1 > /proc/sys/net/ipv4/ip_forward
             nft 'table ip quiet { chain out { type filter hook output priority 0; ip protocol icmp drop; }; }'",
        );
        far.run(
            "ip addr add 10.81.0.2/24 dev far; ip link set far mtu 1400
             ip route add default via 10.81.0.1",
        );
        distant.run(
            "ip addr add 10.82.0.2/24 dev distant; ip route add default via 10.82.0.1
             echo 4096 16384 16384 > /proc/sys/net/ipv4/tcp_rmem",
        );
        narrow.run("ip addr add 10.83.0.2/24 dev narrow; ip route add default via 10.83.0.1");
        let mut command = Command::new("python3");
        command.args(["-c", include_str!("delay_line.py"), "line", "distant", "10"]);
        let delay_line = OwnedChild(line.inside(|| command.stdin(Stdio::piped()).spawn().unwrap()));
        Self { venue, router, far, distant, narrow, _delay_line: delay_line }
    }

    /// Drops one in `udp_period` datagrams from the venue, and a few TCP segments.
    pub(super) fn lose_packets(&self, udp_period: u64) {
        self.router.run(&format!(
            "nft 'table ip loss {{ chain in {{ type filter hook prerouting priority 0;
             ip saddr {VENUE} ip protocol udp numgen inc mod {udp_period} == 0 drop;
             ip saddr {VENUE} ip protocol tcp numgen inc mod 101 == 50 drop; }}; }}'"
        ));
    }

    pub(super) fn end_loss(&self) {
        self.router.run("nft delete table ip loss");
    }

    pub(super) fn limit_narrow_line(&self, kbit_per_s: u32) {
        self.router.run(&format!(
            "tc qdisc replace dev narrow root tbf rate {kbit_per_s}kbit burst 4k latency 200ms"
        ));
    }
}
