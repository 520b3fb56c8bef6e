//! The demo venue on three hosts, each with constant ports.

use crate::server::{operate, with_ports, with_small_limits};
use std::net::TcpStream;
use testkit::{FixClient, Venue, free_address, free_port, wait_until};

const NAMES: [&str; 3] = ["a", "b", "c"];

pub struct Cluster {
    pub hosts: [Venue; 3],
    /// Of order entry and of market data, for each host.
    pub ports: [[u16; 2]; 3],
}

impl Cluster {
    /// Returns when every host is a voter, so that the cluster tolerates a failure.
    pub fn start() -> Self {
        let ports = NAMES.map(|_| [free_port(), free_port()]);
        let streams = NAMES.map(|_| free_address());
        let members = [0, 1, 2].map(|n| format!("{} = '{}'", NAMES[n], streams[n])).join(", ");
        let hosts = [0, 1, 2].map(|n| {
            let mut arguments = vec!["--durability", "process", "--host", NAMES[n]];
            arguments.extend((n == 0).then_some("--first-host"));
            // The long timeouts prevent elections on a busy machine. A crash starts one at once.
            let mut host = Venue::new("quickfix-cluster", &arguments, |config| {
                let config = config.replace("stall_ms = 1000", "stall_ms = 10000");
                format!(
                    "{}\n[log_stream]\nlisten = '{}'\nkey = 'text:the key of the tests'\n\
                     [cluster]\nname = 'a'\nhosts = {{ {members} }}\nelection_ms = 1000\n",
                    with_ports(&with_small_limits(&config), ports[n]),
                    streams[n]
                )
            });
            host.spawn();
            host
        });
        wait_until("three current voters", || {
            std::thread::sleep(std::time::Duration::from_millis(100));
            let status = operate(&hosts[0], "cluster").unwrap_or_default();
            let is_ready = |line: &&str| line.contains(" voter ") && line.contains(" current ");
            status.lines().filter(is_ready).count() == NAMES.len()
        });
        Self { hosts, ports }
    }

    /// Waits for a leader, the only host that accepts connections, and returns its index.
    pub fn leader(&self) -> usize {
        let mut leader = None;
        wait_until("a leader", || {
            // With io_uring, a listening socket outlives its process for a moment.
            let mut running = (0..NAMES.len()).filter(|n| self.hosts[*n].is_running());
            leader = running.find(|n| TcpStream::connect(("127.0.0.1", self.ports[*n][0])).is_ok());
            leader.is_some()
        });
        leader.unwrap()
    }

    /// A new order entry session with the leader.
    pub fn log_on(&self, comp_id: &str) -> FixClient {
        let [port, _] = self.ports[self.leader()];
        let mut client = FixClient::connect(&format!("127.0.0.1:{port}"), comp_id);
        client.log_on();
        client
    }
}
