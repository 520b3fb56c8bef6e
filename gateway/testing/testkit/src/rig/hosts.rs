//! Hosts as network namespaces, from which a test builds a network. Needs root, `ip` and `ethtool`.

use crate::veth::{enter, shell};
use std::fs::File;
use std::os::fd::AsRawFd;
use std::sync::atomic::{AtomicU32, Ordering};

/// A namespace without a route to anything else.
pub struct Host(File);

impl Host {
    /// # Panics
    /// If this host does not allow it; [`crate::Veth::new`] tells.
    pub fn create() -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let name = format!("pc-{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        shell(&format!("ip netns add {name}; ip -n {name} link set lo up")).unwrap();
        let file = File::open(format!("/run/netns/{name}")).unwrap();
        shell(&format!("ip netns del {name}")).unwrap();
        Self(file)
    }

    /// That of the calling thread.
    pub fn current() -> Self {
        Self(File::open("/proc/thread-self/ns/net").unwrap())
    }

    /// Runs `work` on this host.
    pub fn inside<T>(&self, work: impl FnOnce() -> T) -> T {
        let before = Self::current();
        enter(&self.0);
        let result = work();
        enter(&before.0);
        result
    }

    /// Runs a shell script on this host, and returns its output.
    pub fn run(&self, script: &str) -> String {
        self.inside(|| shell(script)).unwrap_or_else(|error| panic!("{script}: {error}"))
    }

    /// Joins two hosts with an interface of this name on each.
    pub fn connect(&self, other: &Self, name: &str) {
        let peer = format!("/proc/{}/fd/{}", std::process::id(), other.0.as_raw_fd());
        self.run(&format!("ip link add {name} type veth peer {name} netns {peer}"));
        for host in [self, other] {
            host.run(&format!("ethtool -K {name} tx off; ip link set {name} up"));
        }
        let is_up = |host: &Self| host.run(&format!("ip link show {name}")).contains("state UP");
        crate::wait_until("the link is up", || is_up(self) && is_up(other));
    }
}
