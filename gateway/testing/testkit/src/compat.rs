//! Items of earlier releases, which `rig/` has replaced.
#![allow(deprecated)]

use crate::{Venue, tier};

/// Both transports with every placement; see [`placed`].
#[deprecated(note = "name the transport in the test")]
pub const MATRIX: [(&str, &str); 4] =
    [("uring", "fused"), ("uring", "3 gateways"), ("mio", "fused"), ("mio", "split")];

/// [`MATRIX`] if `PORTCULLIS_FULL=1`; otherwise the name of the test picks one entry.
#[deprecated(note = "name the transport in the test")]
pub fn matrix() -> impl Iterator<Item = (&'static str, &'static str)> {
    let picked = std::thread::current().name().map_or(0, str::len) % MATRIX.len();
    MATRIX.into_iter().filter(move |entry| tier::is_full() || *entry == MATRIX[picked])
}

/// The arguments for a placement, or for several gateways.
#[deprecated(note = "set `host.placement` or `host.gateways`")]
pub fn placed(placement: &str) -> [&str; 2] {
    match placement.strip_suffix(" gateways") {
        Some(gateways) => ["--gateways", gateways],
        None => ["--placement", placement],
    }
}

/// Whether to run a step with the third-party `program`: only if `PORTCULLIS_FULL=1`.
#[deprecated(note = "make the step an ignored test, which calls `has_program`")]
pub fn runs_step_with(program: &str) -> bool {
    if !tier::is_full() {
        tier::report("full tier", &format_args!("the step with {program}"));
    }
    tier::is_full() && tier::has_program(program)
}

impl Venue {
    /// The demo venue, changed by `change` and started.
    #[deprecated(note = "a text replacement can miss silently")]
    pub fn start(transport: &str, placement: &str, change: impl Fn(String) -> String) -> Self {
        let [option, value] = placed(placement);
        let mut venue = Self::new("venue", &["--transport", transport, option, value], change);
        venue.launch();
        venue
    }

    /// The demo venue with free ports, changed by `change`, not started yet.
    #[deprecated(note = "a text replacement can miss silently")]
    pub fn new(name: &str, arguments: &[&str], change: impl Fn(String) -> String) -> Self {
        let venue = Self::in_new_directory(name, arguments.iter().map(|&a| a.into()).collect());
        let group = venue.group(0).ip().octets();
        let demo = crate::rig::DEMO
            .replace("127.0.0.1:9001", "127.0.0.1:0")
            .replace("127.0.0.1:9002", "127.0.0.1:0")
            .replace("127.0.0.1:9003", "127.0.0.1:0")
            .replace("239.255.42.", &format!("239.{}.{}.", group[1], group[2]))
            .replace("sending_time_tolerance_s = 120", "sending_time_tolerance_s = 3600");
        std::fs::write(venue.config_file(), change(demo)).unwrap();
        venue
    }

    /// Changes the file that the next start reads.
    #[deprecated(note = "a text replacement can miss silently")]
    pub fn reconfigure(&self, change: impl Fn(String) -> String) {
        let file = self.config_file();
        std::fs::write(&file, change(std::fs::read_to_string(&file).unwrap())).unwrap();
    }
}

pub(crate) mod in_root {
    use crate::WAIT_TIMEOUT;
    use std::time::Duration;

    #[deprecated(note = "use `WAIT_TIMEOUT`")]
    pub const PATIENCE: Duration = WAIT_TIMEOUT;
}
