//! What a test chooses before it starts a venue: transport, configuration and options.

use super::Config;
use crate::Venue;
use crate::fix_client::OWN_PASSWORD_PREFIX;
use argon2::{Argon2, Params, PasswordHasher};
use serde::Serialize;
use std::time::SystemTime;

/// A transport with a placement of threads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Transport {
    /// `host.transport`
    pub name: &'static str,
    /// `host.placement`
    pub placement: &'static str,
    /// `host.gateways`
    pub gateways: u8,
}

/// io_uring, with gateway and engine on one thread.
pub const URING: Transport = Transport { name: "uring", placement: "fused", gateways: 1 };
/// io_uring, with three gateway threads and an engine thread.
pub const URING_GATEWAYS: Transport = Transport { name: "uring", placement: "auto", gateways: 3 };
/// epoll, with gateway and engine on one thread.
pub const MIO: Transport = Transport { name: "mio", placement: "fused", gateways: 1 };
/// epoll, with the engine on a thread of its own.
pub const MIO_SPLIT: Transport = Transport { name: "mio", placement: "split", gateways: 1 };
/// AF_XDP, which needs a [`Veth`](crate::Veth).
pub const XDP: Transport = Transport { name: "xdp", placement: "fused", gateways: 1 };
/// The venue's own choice, for tests of that choice.
pub const AUTO: Transport = Transport { name: "auto", placement: "auto", gateways: 1 };
/// What [`transport_tests`](crate::transport_tests) covers.
pub const TRANSPORTS: [Transport; 4] = [URING, URING_GATEWAYS, MIO, MIO_SPLIT];

/// `transport_tests!(function, MIO)` makes a test of `function(Transport)` for each of
/// [`TRANSPORTS`]. The named one is in the standard tier. The landing gate adds one that differs in
/// both the system interface and the threads. The two in `further_transports` are slow checks.
#[macro_export]
macro_rules! transport_tests {
    ($test:ident, URING) => {
        $crate::transport_tests!(@ $test, uring URING; mio_split MIO_SPLIT;
            uring_gateways URING_GATEWAYS, mio MIO);
    };
    ($test:ident, URING_GATEWAYS) => {
        $crate::transport_tests!(@ $test, uring_gateways URING_GATEWAYS; mio MIO;
            uring URING, mio_split MIO_SPLIT);
    };
    ($test:ident, MIO) => {
        $crate::transport_tests!(@ $test, mio MIO; uring_gateways URING_GATEWAYS;
            uring URING, mio_split MIO_SPLIT);
    };
    ($test:ident, MIO_SPLIT) => {
        $crate::transport_tests!(@ $test, mio_split MIO_SPLIT; uring URING;
            uring_gateways URING_GATEWAYS, mio MIO);
    };
    (
        @ $test:ident, $name:ident $default:ident; $second_name:ident $second:ident;
        $($further_name:ident $further:ident),*
    ) => {
        mod $test {
            #[test]
            fn $name() {
                super::$test($crate::rig::$default);
            }

            #[test]
            #[ignore = "full tier: another transport"]
            fn $second_name() {
                super::$test($crate::rig::$second);
            }

            mod further_transports {
                $(
                    #[test]
                    #[ignore = "full tier: another transport"]
                    fn $further_name() {
                        super::super::$test($crate::rig::$further);
                    }
                )*
            }
        }
    };
}

/// The demo venue on ports that the kernel chooses, with long timeouts, less memory, small
/// log segments and cheap password hashes.
#[derive(Clone, Debug)]
pub struct Setup {
    config: Config,
    options: Vec<String>,
    has_real_timeouts: bool,
}

impl Setup {
    /// The demo venue on this transport.
    pub fn on(transport: Transport) -> Self {
        let mut config = Config::demo()
            .set("host.transport", transport.name)
            .set("host.placement", transport.placement)
            .set("host.gateways", transport.gateways)
            .set("host.segment_kib", 4096)
            .set("limits.orders_max", 20_000)
            .set("limits.pages_max", 4096)
            .set("venue.day_end", half_a_day_from_now())
            .set("venue.reopen_ms", 0);
        for table in ["fix", "sbe", "fix_market_data"] {
            config = config.set(&format!("{table}.listen"), "127.0.0.1:0");
        }
        let config = config.with_cheap_hashes("").with_long_timeouts();
        Self { config, options: Vec::new(), has_real_timeouts: false }
    }

    /// See [`Config::set`].
    #[must_use]
    #[track_caller]
    pub fn set(self, path: &str, value: impl Serialize) -> Self {
        Self { config: self.config.set(path, value), ..self }
    }

    /// See [`Config::remove`].
    #[must_use]
    #[track_caller]
    pub fn remove(self, path: &str) -> Self {
        Self { config: self.config.remove(path), ..self }
    }

    /// See [`Config::merge`].
    #[must_use]
    #[track_caller]
    pub fn merge(self, fragment: &str) -> Self {
        Self { config: self.config.merge(fragment), ..self }
    }

    /// Any other change of the configuration.
    #[must_use]
    pub fn edit(self, change: impl FnOnce(Config) -> Config) -> Self {
        Self { config: change(self.config), ..self }
    }

    /// Adds options of `portcullis serve`, separated by spaces.
    #[must_use]
    pub fn options(mut self, options: &str) -> Self {
        self.options.extend(options.split_whitespace().map(str::to_owned));
        self
    }

    /// For a test that waits until a timeout expires that is a constant of the program.
    #[must_use]
    pub fn real_timeouts(self) -> Self {
        Self { has_real_timeouts: true, ..self }
    }

    /// The configuration so far.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// A venue with a directory and multicast groups of its own, not started yet.
    pub fn prepare(&self) -> Venue {
        let mut venue = Venue::in_new_directory("venue", self.options.clone());
        let (mut config, demo) = (self.config.clone(), Config::demo());
        for (line, key) in ["feed.a", "feed.b", "feed.snapshot"].into_iter().enumerate() {
            if config.find(key) == demo.find(key) {
                config = config.set(key, venue.group(line).to_string());
            }
        }
        venue.set_config(&config);
        venue.environment.extend(self.has_real_timeouts.then(super::real_timeouts));
        venue
    }

    /// The same, started and ready.
    pub fn start(&self) -> Venue {
        let mut venue = self.prepare();
        venue.launch();
        venue
    }
}

impl Config {
    /// For clients beyond loopback, where the demo's passwords do not work.
    #[must_use]
    pub fn with_own_passwords(self) -> Self {
        self.with_cheap_hashes(OWN_PASSWORD_PREFIX)
    }

    /// Each password is the prefix and the CompID in lower case. A usual hash takes 40 ms to check.
    fn with_cheap_hashes(self, prefix: &str) -> Self {
        let argon = Argon2::from(Params::new(8, 1, 1, None).unwrap());
        let sessions = self.get("session").as_array().unwrap().clone();
        let with_password = sessions.iter().filter(|it| it.get("password_hash").is_some());
        with_password.map(|it| it["comp_id"].as_str().unwrap()).fold(self, |config, name| {
            let password = format!("{prefix}{}", name.to_lowercase());
            let hash = argon.hash_password_with_salt(password.as_bytes(), b"saltsalt");
            config.set(&format!("session[{name}].password_hash"), hash.unwrap().to_string())
        })
    }
}

/// A time of day in UTC that no test reaches, so that day orders do not expire.
fn half_a_day_from_now() -> String {
    let hours = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs() / 3600;
    format!("{:02}:00", (hours + 12) % 24)
}
