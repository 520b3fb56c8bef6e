//! A server and a client network namespace, joined by a veth pair that suits AF_XDP.
//!
//! A namespace belongs to a thread, and its sockets, threads and child processes inherit it. So
//! ordinary test code runs on either side. Needs root, `ip`, `ethtool` and `nft`.

use crate::{tier, wait_until};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use std::fs::File;
use std::os::fd::AsFd;
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};

/// While this exists, the thread that created it is in the client's namespace.
pub struct Veth {
    server: File,
    client: File,
    original: File,
}

impl Veth {
    /// Address of `v0` in the server's namespace.
    pub const SERVER: &str = "10.79.0.1";
    /// Address of `v0` in the client's namespace.
    pub const CLIENT: &str = "10.79.0.2";

    /// A pair with two queues. `None`: this host does not allow it, and the skip is reported.
    pub fn new() -> Option<Self> {
        let protocols = std::fs::read_to_string("/proc/net/protocols").unwrap_or_default();
        if !protocols.contains("\nXDP ") {
            tier::skip_for_kernel("no AF_XDP");
            return None;
        }
        Self::create().inspect_err(|error| tier::skip_for_error(error)).ok()
    }

    fn create() -> Result<Self, String> {
        static PAIRS: AtomicU32 = AtomicU32::new(0);
        let (pid, number) = (std::process::id(), PAIRS.fetch_add(1, Ordering::Relaxed));
        let names = ["server", "client"].map(|side| format!("pc-{side}-{pid}-{number}"));
        let [server, client] = &names;
        let queues = "numtxqueues 2 numrxqueues 2";
        let created = shell(&format!(
            "ip netns add {server}; ip netns add {client}
             ip link add v0 netns {server} {queues} type veth peer v0 netns {client} {queues}"
        ));
        // The open files keep the namespaces, so a killed test leaves nothing behind.
        let files = names.each_ref().map(|name| File::open(format!("/run/netns/{name}")));
        created.and(shell(&format!("ip netns del {server}; ip netns del {client}")))?;
        let [server, client] = files.map(Result::unwrap);
        let original = File::open("/proc/thread-self/ns/net").unwrap();
        let veth = Self { server, client, original };
        // With checksum offload, veth leaves checksums incomplete.
        let set_up = |address| {
            shell(&format!(
                "ip addr add {address}/24 dev v0; ethtool -K v0 tx off
                 ip link set v0 up; ip link set lo up"
            ))
        };
        veth.on_server(|| set_up(Self::SERVER))?;
        set_up(Self::CLIENT)?;
        // A lost ARP request would add a second to the client's first round-trip estimate.
        let is_up = || shell("ip link show v0").unwrap().contains("state UP");
        wait_until("the link is up", || veth.on_server(is_up) && is_up());
        Ok(veth)
    }

    /// Runs `work` in the server's namespace.
    pub fn on_server<T>(&self, work: impl FnOnce() -> T) -> T {
        enter(&self.server);
        let result = work();
        enter(&self.client);
        result
    }

    /// A counter of the server's kernel in `/proc/net/snmp`, such as `("Udp", "OutDatagrams")`.
    pub fn server_counter(&self, protocol: &str, name: &str) -> u64 {
        let text = self.on_server(|| std::fs::read_to_string("/proc/thread-self/net/snmp"));
        let (text, prefix) = (text.unwrap(), format!("{protocol}: "));
        let mut rows = text.lines().filter_map(|line| Some(line.strip_prefix(&prefix)?.split(' ')));
        let mut counters = rows.next().unwrap().zip(rows.next().unwrap());
        counters.find(|(key, _)| *key == name).unwrap().1.parse().unwrap()
    }

    /// TCP segments that the server's kernel has received or sent.
    pub fn kernel_segments(&self) -> u64 {
        self.server_counter("Tcp", "InSegs") + self.server_counter("Tcp", "OutSegs")
    }

    /// Loses one in `period` TCP segments in each direction.
    pub fn lose_segments(&self, period: u32) {
        let some = format!("ip protocol tcp numgen inc mod {period} == 5 counter");
        // The sender's TCP would be notified of a drop, so its segments go to an unused address.
        shell(&format!(
            "nft 'table ip loss {{
                chain in {{ type filter hook input priority 0; {some} drop; }}
                chain out {{
                    type filter hook postrouting priority 0; {some} ip daddr set 10.79.0.9
                }}
             }}'"
        ))
        .unwrap();
    }

    /// Segments lost on the way to the client, and to the server.
    pub fn lost_segments(&self) -> [u64; 2] {
        ["in", "out"].map(|chain| {
            let rules = shell(&format!("nft list chain ip loss {chain}")).unwrap();
            rules.split(' ').skip_while(|word| *word != "packets").nth(1).unwrap().parse().unwrap()
        })
    }
}

impl Drop for Veth {
    fn drop(&mut self) {
        enter(&self.original);
    }
}

pub(crate) fn enter(namespace: &File) {
    move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Network)).unwrap();
}

pub(crate) fn shell(script: &str) -> Result<String, String> {
    let output = Command::new("sh").args(["-ec", script]).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}
