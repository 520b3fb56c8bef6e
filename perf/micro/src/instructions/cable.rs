//! Two network namespaces with a veth pair between them. Needs root, `ip` and `ethtool`.

use anyhow::{Context, ensure};
use rustix::thread::move_into_link_name_space;
use std::fs::File;
use std::net::{SocketAddr, TcpStream};
use std::os::fd::AsFd;
use std::process::Command;
use std::time::Duration;

pub(super) const SERVER: [u8; 4] = [10, 79, 0, 1];

/// With checksum offload, veth leaves checksums incomplete.
const SETUP: &str = "
    ip netns add $0-server; ip netns add $0-client
    ip link add v0 netns $0-server type veth peer v0 netns $0-client
    ip -n $0-server addr add 10.79.0.1/24 dev v0; ip -n $0-client addr add 10.79.0.2/24 dev v0
    ip netns exec $0-client ethtool -K v0 tx off
    ip -n $0-server link set v0 up; ip -n $0-client link set v0 up; ip -n $0-server link set lo up";

pub(super) struct Cable {
    client: File,
}

impl Cable {
    /// Moves the calling thread to the server's side.
    pub(super) fn enter() -> anyhow::Result<Self> {
        let name = format!("portcullis-counts-{}", std::process::id());
        let run = |script| Command::new("sh").args(["-ec", script, &name]).output();
        let setup = run(SETUP)?;
        let [server, client] =
            ["server", "client"].map(|side| File::open(format!("/run/netns/{name}-{side}")));
        // The open files keep the namespaces.
        run("ip netns del $0-server; ip netns del $0-client")?;
        let errors = String::from_utf8_lossy(&setup.stderr);
        ensure!(setup.status.success(), "cannot create a veth pair: {errors}");
        move_into_link_name_space(server?.as_fd(), None)?;
        Ok(Self { client: client? })
    }

    /// Connects from the client's side, while `serve` is called.
    pub(super) fn connect(
        &self,
        to: SocketAddr,
        mut serve: impl FnMut(),
    ) -> anyhow::Result<TcpStream> {
        std::thread::scope(|scope| {
            let client = scope.spawn(|| {
                move_into_link_name_space(self.client.as_fd(), None)?;
                TcpStream::connect(to)
            });
            while !client.is_finished() {
                serve();
                // Valgrind runs one thread at a time, and does not switch in a call of io_uring.
                std::thread::sleep(Duration::from_millis(1));
            }
            Ok(client.join().ok().context("the client has failed")??)
        })
    }
}
