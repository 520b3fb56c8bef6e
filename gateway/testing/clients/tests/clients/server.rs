//! The venue with constant ports, because QuickFIX reconnects to the port that it knows.

use std::path::PathBuf;
use testkit::{Venue, free_port};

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
}

impl Server {
    /// Starts the demo venue on free ports.
    pub fn start(way: Way) -> Self {
        let [port, market_data_port] = [free_port(), free_port()];
        let Way { transport, placement, durability } = way;
        let arguments =
            ["--transport", transport, "--placement", placement, "--durability", durability];
        let mut venue = Venue::new("quickfix", &arguments, |config| {
            // FIX order entry, binary order entry, market data over FIX.
            let parts: Vec<&str> = config.split("127.0.0.1:0").collect();
            let [fix, sbe, market_data, rest] = parts[..] else { panic!("three ports: {config}") };
            let ports = [port, 0, market_data_port].map(|port| format!("127.0.0.1:{port}"));
            [fix, &ports[0], sbe, &ports[1], market_data, &ports[2], rest].concat()
        });
        venue.launch();
        Self { directory: venue.directory().to_owned(), venue, port, market_data_port }
    }

    pub fn venue(&self) -> &Venue {
        &self.venue
    }

    pub fn kill_9(&mut self) {
        self.venue.kill_9();
    }

    /// Starts it again with the same data and ports.
    pub fn restart(&mut self) {
        self.venue.launch();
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
