//! The venue with constant ports, because QuickFIX reconnects to the port that it knows.

use std::path::PathBuf;
use testkit::rig::{Config, Setup, Transport, XDP};
use testkit::{Venue, Veth, free_port};

pub struct Server {
    venue: Venue,
    /// Contains configuration, data, the venue's standard error, and the clients' stores.
    pub directory: PathBuf,
    pub port: u16,
    /// Port of market data.
    pub market_data_port: u16,
    /// Between venue and clients; `None`: they use loopback.
    pub veth: Option<Veth>,
}

impl Server {
    /// Starts the venue on free ports.
    pub fn start(setup: Setup) -> Self {
        let [port, market_data_port] = [free_port(), free_port()];
        let venue = with_ports(setup, "127.0.0.1", [port, market_data_port]).start();
        Self { directory: venue.directory().to_owned(), venue, port, market_data_port, veth: None }
    }

    /// Starts it with `--transport xdp`, and with the sessions CLIENTn renamed to XDPn.
    pub fn start_with_xdp(veth: Veth) -> Self {
        let [port, market_data_port] = [9001, 9003];
        let setup = (1..=8).fold(small(XDP), |setup, n| {
            setup.set(&format!("session[CLIENT{n}].comp_id"), format!("XDP{n}"))
        });
        let setup = setup.edit(Config::with_own_passwords).options("--first-host");
        let mut venue = with_ports(setup, Veth::SERVER, [port, market_data_port]).prepare();
        veth.on_server(|| venue.launch());
        let directory = venue.directory().to_owned();
        Self { directory, venue, port, market_data_port, veth: Some(veth) }
    }

    pub fn venue(&self) -> &Venue {
        &self.venue
    }

    pub fn configure(&mut self, change: impl FnOnce(Config) -> Config) {
        self.venue.configure(change);
    }

    pub fn kill_9(&mut self) {
        self.venue.kill_9();
    }

    /// Starts it again with the same data and ports.
    pub fn restart(&mut self) {
        match &self.veth {
            Some(veth) => veth.on_server(|| self.venue.launch()),
            None => self.venue.launch(),
        }
    }

    /// Sends SIGTERM.
    pub fn terminate(&self) {
        self.venue.signal("TERM");
    }

    /// Exit code.
    pub fn await_exit(&mut self) -> Option<i32> {
        self.venue.wait_for_exit()
    }
}

/// Sets the ports of FIX order entry and FIX market data.
fn with_ports(setup: Setup, host: &str, [orders, data]: [u16; 2]) -> Setup {
    let ports = [("fix.listen", orders), ("sbe.listen", 0), ("fix_market_data.listen", data)];
    ports.into_iter().fold(setup, |setup, (key, port)| setup.set(key, format!("{host}:{port}")))
}

/// The demo venue without fsync and with less preallocated memory, which starts faster.
pub fn small(on: Transport) -> Setup {
    Setup::on(on)
        .set("host.durability", "process")
        .set("limits.orders_max", 20_000)
        .set("limits.pages_max", 2048)
}

/// Runs `portcullis operate`. Returns its output, which is an error if the command has failed.
pub fn operate(venue: &Venue, command: &str) -> Result<String, String> {
    let ran = venue.run(&format!("operate --data data {command}"));
    let output = String::from_utf8([ran.stdout, ran.stderr].concat()).unwrap();
    if ran.status.success() { Ok(output) } else { Err(output) }
}
