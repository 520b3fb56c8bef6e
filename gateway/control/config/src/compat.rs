//! Keeps the deprecated `Host::plans_gateways` working for programs that start a venue themselves.
#![allow(deprecated, reason = "this is the adapter")]

use crate::{Config, ConfigFile, GatewayCount, Host};

pub(crate) fn fill_plans_gateways(host: &mut Host, text: &str) {
    host.plans_gateways = host.dedicated && GatewayCount::of(text) == GatewayCount::Open;
}

/// What the deprecated field says.
pub fn gateway_count(host: &Host) -> GatewayCount {
    if host.plans_gateways { GatewayCount::Open } else { GatewayCount::Set }
}

impl ConfigFile {
    /// For a configuration whose text is not known.
    pub fn without_text(config: Config) -> Self {
        let gateways = gateway_count(&config.host);
        let (options, feed, stated) = Default::default();
        Self { config, gateways, options, feed, timestamps: None, stated }
    }
}
