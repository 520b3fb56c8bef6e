//! The options that `load` and `latency` share: the server, its sessions, and the orders' terms.

use super::Protocol;
use super::speaker::Identity;
use super::venue::{SESSION, StartArgs, Venue};
use crate::workload::mix::{ONE, Prices};
use anyhow::{Context, anyhow, bail, ensure};
use app::redaction::shown_place;
use clap::Args;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use serde_json::{Value, json};
use std::net::{SocketAddr, ToSocketAddrs};
use std::path::PathBuf;
use std::sync::Arc;
use sys::threads::clock::utc_now_ns;
use venue_client::TlsOptions;

const PLACES: [&str; 4] = ["env:", "file:", "credential:", "text:"];

/// No option here conflicts with `--start` in clap, which would then waive `requires = "start"`.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Server")]
pub(crate) struct TargetArgs {
    /// A running server. Default: the demo venue's port for the protocol.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) connect: Option<String>,
    /// Order entry protocol.
    #[arg(long, value_enum, default_value_t = Protocol::Fix)]
    pub(crate) protocol: Protocol,
    /// The sessions: SenderCompID (49), or the name over SBE. Default: the demo venue's.
    #[arg(long, value_name = "NAME,…", value_delimiter = ',')]
    pub(crate) session: Vec<String>,
    /// Where the password (554) or HMAC key is: file:PATH, env:NAME or text:SECRET. {session} in it
    /// stands for the session's name. Default: that name in lower case.
    #[arg(long, value_name = "LOCATION")]
    password: Option<String>,
    /// TargetCompID (56). Default: PORTCULLIS.
    #[arg(long, value_name = "NAME", alias = "venue")]
    comp_id: Option<String>,
    /// Connect over TLS.
    #[arg(long)]
    pub(crate) tls: bool,
    /// The certificates to trust, as PEM. Default: the system's.
    #[arg(long, value_name = "FILE", requires = "tls")]
    ca: Option<PathBuf>,
    /// The name in the server's certificate. Default: the host of --connect.
    #[arg(long, value_name = "NAME", requires = "tls", hide_short_help = true)]
    server_name: Option<String>,
    /// A client certificate, as PEM.
    #[arg(long, value_name = "FILE", requires_all = ["tls", "client_key"], hide_short_help = true)]
    client_cert: Option<PathBuf>,
    /// Its key.
    #[arg(long, value_name = "FILE", requires = "client_cert", hide_short_help = true)]
    client_key: Option<PathBuf>,
    /// The venue's `host.ready`, to report its stages.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) metrics: Option<String>,
    /// Bypass this host's kernel with AF_XDP. Needs root, an Ethernet interface and a core to spin on.
    #[arg(long, hide_short_help = true)]
    pub(crate) bypass: bool,
    /// The instruments. Default: the demo venue's.
    #[arg(
        long,
        value_name = "SYMBOL,…",
        value_delimiter = ',',
        alias = "symbol",
        help_heading = "Orders"
    )]
    pub(crate) symbols: Option<Vec<String>>,
    /// The market's price. Orders rest 5 % from it, and mixes that trade do so at it. Default: bids
    /// from 100, offers from 200, and trades at 150.
    #[arg(long, value_parser = decimal, help_heading = "Orders")]
    price: Option<i64>,
    /// The step between prices. Default: 0.01.
    #[arg(long, value_parser = decimal, help_heading = "Orders")]
    tick: Option<i64>,
    /// Of each order. Default: 1.
    #[arg(long, value_parser = decimal, help_heading = "Orders")]
    pub(crate) quantity: Option<i64>,
    /// For a server that rejects ExecInst (18) = 6. The orders can then trade with its members'.
    #[arg(long, hide_short_help = true, help_heading = "Orders")]
    without_post_only: bool,
}

fn decimal(text: &str) -> Result<i64, String> {
    let amount = text.parse::<sbe_schemas::Amount>().ok();
    let units = amount.and_then(|amount| i64::try_from(amount.mantissa()).ok());
    let range = 1..=1_000_000_000 * ONE;
    units
        .filter(|units| range.contains(units))
        .ok_or("not a number from 0.00000001 to 1000000000".into())
}

/// Where a fleet connects.
#[derive(Clone)]
pub(crate) struct Server {
    /// As the user has given it.
    pub(crate) name: String,
    pub(crate) addresses: Vec<SocketAddr>,
    pub(super) tls: Option<(Arc<ClientConfig>, ServerName<'static>)>,
    pub(crate) is_bypassed: bool,
    /// It was not started for this run, and has to be left as it was.
    pub(crate) is_running: bool,
}

impl Server {
    /// One that this program has started.
    pub(crate) fn own(address: SocketAddr) -> Self {
        let name = address.to_string();
        Self { name, addresses: vec![address], tls: None, is_bypassed: false, is_running: false }
    }

    pub(crate) fn transport(&self) -> &'static str {
        match (self.tls.is_some(), self.is_bypassed) {
            (false, false) => "TCP",
            (true, false) => "TLS",
            (false, true) => "TCP on AF_XDP",
            (true, true) => "TLS on AF_XDP",
        }
    }

    pub(crate) fn is_local(&self) -> bool {
        self.addresses.iter().all(|address| address.ip().is_loopback())
    }

    pub(crate) fn described(&self) -> String {
        if self.is_running { self.name.clone() } else { "a temporary venue".into() }
    }
}

impl TargetArgs {
    /// Rejects the options that would have no effect.
    pub(crate) fn check(&self, start: &StartArgs) -> anyhow::Result<()> {
        let of_running = [
            ("connect", self.connect.is_some()),
            ("session", !self.session.is_empty()),
            ("password", self.password.is_some()),
            ("comp-id", self.comp_id.is_some()),
            ("ca", self.ca.is_some()),
            ("server-name", self.server_name.is_some()),
            ("client-cert", self.client_cert.is_some()),
            ("metrics", self.metrics.is_some()),
            ("without-post-only", self.without_post_only),
        ];
        if let Some((option, _)) = of_running.iter().find(|(_, is_given)| start.start && *is_given)
        {
            bail!("--{option} is for a running server, and cannot be used with --start");
        }
        let is_fix = self.protocol == Protocol::Fix;
        ensure!(is_fix || self.comp_id.is_none(), "--comp-id needs --protocol fix");
        self.prices().map(drop)
    }

    pub(crate) fn prices(&self) -> anyhow::Result<Prices> {
        let usual = Prices { quantity: self.quantity.unwrap_or(ONE), ..Prices::USUAL };
        match (self.price, self.tick) {
            (None, None) => Ok(usual),
            (price, tick) => {
                usual.around(price.unwrap_or(usual.middle), tick.unwrap_or(usual.tick))
            }
        }
    }

    /// The started venue, or else the running server.
    pub(crate) fn server(&self, started: Option<&Venue>) -> anyhow::Result<Server> {
        let Some(venue) = started else {
            let demo =
                format!("127.0.0.1:{}", if self.protocol == Protocol::Fix { 9001 } else { 9002 });
            return self.server_at(self.connect.as_ref().unwrap_or(&demo));
        };
        let own = Self { ca: Some(venue.certificate()), ..self.clone() };
        let server = own.server_at(&venue.address(self.protocol).to_string())?;
        Ok(Server { is_running: false, ..server })
    }

    /// A port of the running server.
    pub(crate) fn server_at(&self, name: &str) -> anyhow::Result<Server> {
        let addresses = name.to_socket_addrs().map_err(|error| {
            anyhow!(
                "cannot resolve {name}: {error}\n  fix: write HOST:PORT, as in venue.example:9011"
            )
        })?;
        let addresses = addresses.filter(|address| address.is_ipv4() || !self.bypass).collect();
        let host = name.rsplit_once(':').map_or(name, |(host, _)| host.trim_matches(['[', ']']));
        let tls = self.tls.then(|| self.tls_for(host)).transpose()?;
        Ok(Server { name: name.into(), addresses, tls, is_bypassed: self.bypass, is_running: true })
    }

    fn tls_for(&self, host: &str) -> anyhow::Result<(Arc<ClientConfig>, ServerName<'static>)> {
        let mut options = TlsOptions::default();
        options.ca_file.clone_from(&self.ca);
        options.identity = self.client_cert.clone().zip(self.client_key.clone());
        let name = self.server_name.as_deref().unwrap_or(host);
        let parsed = ServerName::try_from(name.to_owned());
        Ok((options.client_config()?, parsed.with_context(|| format!("{name} is no host name"))?))
    }

    /// The sessions of `--session`, or else `count` that are numbered after a prefix.
    pub(crate) fn names(&self, server: &Server, prefix: Option<&str>, count: usize) -> Vec<String> {
        let usual = match self.protocol {
            _ if !server.is_running => SESSION,
            Protocol::Fix => "CLIENT",
            Protocol::Sbe => "BINARY",
        };
        let numbered = (1..=count).map(|number| format!("{}{number}", prefix.unwrap_or(usual)));
        if self.session.is_empty() { numbered.collect() } else { self.session.clone() }
    }

    pub(crate) fn identity(
        &self,
        server: &Server,
        session: String,
        symbols: &Arc<[String]>,
    ) -> anyhow::Result<Identity> {
        Ok(Identity {
            password: self.password_of(&session)?,
            session,
            venue: self.comp_id.as_deref().unwrap_or("PORTCULLIS").into(),
            symbols: Arc::clone(symbols),
            started_ns: utc_now_ns(),
            is_post_only: server.is_running && !self.without_post_only,
            cancels_on_disconnect: server.is_running,
        })
    }

    fn password_of(&self, session: &str) -> anyhow::Result<Vec<u8>> {
        let Some(given) = &self.password else { return Ok(session.to_lowercase().into()) };
        if !PLACES.iter().any(|place| given.starts_with(place)) {
            return Ok(given.clone().into());
        }
        let place = given.replace("{session}", session);
        let secret = app::keys::key_at(&place, 1);
        secret.with_context(|| format!("--password: there is no secret at {}", shown_place(&place)))
    }

    /// For a result. It has no secret.
    pub(crate) fn json(&self, server: &Server) -> Value {
        json!({
            "address": server.described(),
            "transport": server.transport(),
            "comp_id": self.comp_id,
            "post_only": server.is_running && !self.without_post_only,
        })
    }
}
