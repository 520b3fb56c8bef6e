//! The released functions that take the released configuration.

use super::config::Config;
use crate::server::monitoring::monitor::{Counted, Monitor};
use acceptors::back_pressure::Health;
use std::sync::Arc;
use storage::membership::Shared;

pub(crate) mod in_startup {
    use super::Config;
    use crate::server::startup::{Assignment, Launch, Start, run};
    use std::io::Write;

    #[deprecated(note = "use `run`")]
    pub fn serve(config: &Config, out: &mut impl Write) -> anyhow::Result<()> {
        serve_host(config, false, out)
    }

    #[deprecated(note = "use `run`")]
    pub fn serve_host(config: &Config, is_first: bool, out: &mut impl Write) -> anyhow::Result<()> {
        let configs = [config.to_working()];
        let threads = Assignment::of(&configs, 0, Launch::Separate)?;
        let start =
            Start { is_first, is_halted: false, is_restored: false, threads, simulated: None };
        run(&configs[0], start, out)
    }
}

pub(crate) mod in_open_feed {
    use super::Config;
    use crate::server::startup::open_feed::{OpenFeed, open_channels, open_follower_line};
    use feed::channels::OutLines;

    #[deprecated(note = "use `open_channels`")]
    pub fn open_feed(config: &Config) -> anyhow::Result<OpenFeed> {
        open_channels(&config.to_working())
    }

    #[deprecated(note = "use `open_follower_line`")]
    pub fn open_line_b(config: &Config) -> anyhow::Result<OutLines> {
        open_follower_line(&config.to_working())
    }
}

pub(crate) mod in_fix_market_data {
    use super::Config;
    use crate::server::startup::fix_market_data::{Opened, open_with};
    use acceptors::auth::auth_way;
    use feed::tap::TapIn;

    #[deprecated(note = "start the venue with `server::startup`")]
    pub fn open(config: &Config) -> anyhow::Result<Option<(Opened, [TapIn; 2])>> {
        let (auth, checker) = auth_way(config.secrets()?);
        open_with(&config.to_working(), auth, checker)
    }
}

impl Monitor {
    #[deprecated(note = "use `of_host`")]
    pub fn new(
        config: &Config,
        health: Arc<Health>,
        unsent: Counted,
        evicted: Counted,
        cluster: Option<Arc<Shared>>,
    ) -> Self {
        Self::of_host(&config.to_working(), health, unsent, evicted, cluster)
    }
}
