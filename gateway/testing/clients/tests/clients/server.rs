//! The venue with constant ports, because QuickFIX reconnects to the port that it knows.

use std::path::PathBuf;
use std::process::Command;
use testkit::{Venue, Veth, free_port, program};

/// Settings of a venue.
#[derive(Clone, Copy, Debug)]
pub struct Way {
    pub transport: &'static str,
    pub placement: &'static str,
    pub durability: &'static str,
}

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
    /// Starts the demo venue on free ports.
    pub fn start(way: Way) -> Self {
        let [port, market_data_port] = [free_port(), free_port()];
        let Way { transport, placement, durability } = way;
        let arguments =
            ["--transport", transport, "--placement", placement, "--durability", durability];
        let mut venue = Venue::new("quickfix", &arguments, |config| {
            with_ports(&config, [port, market_data_port])
        });
        venue.launch();
        Self { directory: venue.directory().to_owned(), venue, port, market_data_port, veth: None }
    }

    /// Starts it with `--transport xdp`, and with the sessions CLIENTn renamed to XDPn.
    pub fn start_with_xdp(veth: Veth) -> Self {
        let [port, market_data_port] = [9001, 9003];
        let arguments = ["--transport", "xdp", "--durability", "process"];
        let mut venue = Venue::new("quickfix", &arguments, |config| {
            with_ports(&config, [port, market_data_port])
                .replace("127.0.0.1:", &format!("{}:", Veth::SERVER))
                .replace("comp_id = \"CLIENT", "comp_id = \"XDP")
        });
        veth.on_server(|| venue.launch());
        let directory = venue.directory().to_owned();
        Self { directory, venue, port, market_data_port, veth: Some(veth) }
    }

    pub fn venue(&self) -> &Venue {
        &self.venue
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

/// The configuration with these ports for FIX order entry and FIX market data.
pub fn with_ports(config: &str, [orders, data]: [u16; 2]) -> String {
    let parts: Vec<&str> = config.split("127.0.0.1:0").collect();
    let [fix, sbe, market_data, rest] = parts[..] else { panic!("three ports: {config}") };
    let ports = [orders, 0, data].map(|port| format!("127.0.0.1:{port}"));
    [fix, &ports[0], sbe, &ports[1], market_data, &ports[2], rest].concat()
}

/// The configuration with less preallocated memory, which starts faster.
pub fn with_small_limits(config: &str) -> String {
    config
        .replace("orders_max = 262144", "orders_max = 4096")
        .replace("pages_max = 16384", "pages_max = 2048")
}

/// Runs `portcullis operate`. Returns its output, which is an error if the command has failed.
pub fn operate(venue: &Venue, command: &str) -> Result<String, String> {
    let mut operate = Command::new(program());
    operate.args(["operate", "--data"]).arg(venue.data()).args(command.split(' '));
    let ran = operate.output().unwrap();
    let output = String::from_utf8([ran.stdout, ran.stderr].concat()).unwrap();
    if ran.status.success() { Ok(output) } else { Err(output) }
}
