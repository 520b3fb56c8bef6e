//! Resolves the names of hosts. The system's resolver blocks, so each lookup has a short-lived
//! thread. A host that is given by its address needs none.

use super::Endpoint;
use crate::Error;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

/// Shortest time between two lookups of a name.
const LOOKUP_INTERVAL: Duration = Duration::from_millis(500);

pub(crate) struct Names(Vec<Host>);

struct Host {
    /// `HOST:PORT`.
    text: String,
    /// A failed lookup keeps the last ones, so that an outage of DNS prevents no reconnect.
    addresses: Vec<SocketAddr>,
    failure: Option<String>,
    /// `None`: the text is an address.
    next_lookup: Option<Instant>,
    lookup: Option<Receiver<io::Result<Vec<SocketAddr>>>>,
}

impl Names {
    /// `hosts` are separated by commas. `option` names them in an error.
    pub(crate) fn parse(hosts: &str, option: &str) -> Result<Self, Error> {
        let parse_host = |text: &str| {
            let has_port = text.rsplit_once(':').is_some_and(|(name, port)| {
                !name.is_empty() && !name.contains(['/', ' ', ';']) && port.parse::<u16>().is_ok()
            });
            if !has_port {
                return Err(Error::invalid(format_args!("{option}: {text:?} is not HOST:PORT")));
            }
            let addresses = Vec::from_iter(text.parse().ok());
            let next_lookup = addresses.is_empty().then(Instant::now);
            Ok(Host { text: text.into(), addresses, failure: None, next_lookup, lookup: None })
        };
        hosts.split(',').map(str::trim).map(parse_host).collect::<Result<_, _>>().map(Self)
    }

    /// As [`Self::parse`], and waits for the first address.
    pub(crate) fn resolve(hosts: &str, option: &str) -> Result<Self, Error> {
        let mut names = Self::parse(hosts, option)?;
        while names.endpoints().is_empty() {
            if names.0.iter().all(|host| host.failure.is_some()) {
                let causes = names.unresolved().join("; ");
                return Err(Error::invalid(format_args!("{option}: {causes}")));
            }
            std::thread::sleep(Duration::from_millis(1));
        }
        Ok(names)
    }

    /// The host without its port.
    pub(crate) fn name(&self, host: usize) -> &str {
        let (name, _) = self.0[host].text.rsplit_once(':').expect("every host has a port");
        name.trim_matches(['[', ']'])
    }

    pub(crate) fn endpoints(&mut self) -> Vec<Endpoint> {
        let mut endpoints: Vec<Endpoint> = Vec::new();
        for (position, host) in self.0.iter_mut().enumerate() {
            host.refresh();
            for &address in &host.addresses {
                if endpoints.iter().all(|known| known.address != address) {
                    endpoints.push(Endpoint { host: position, address });
                }
            }
        }
        endpoints
    }

    pub(crate) fn unresolved(&self) -> Vec<String> {
        let hosts = self.0.iter().filter(|host| host.addresses.is_empty());
        hosts
            .map(|host| {
                format!(
                    "{}: {}",
                    host.text,
                    host.failure.as_deref().unwrap_or("the name server has not responded")
                )
            })
            .collect()
    }
}

impl Host {
    fn refresh(&mut self) {
        if let Some(lookup) = &self.lookup {
            match lookup.try_recv() {
                Ok(Ok(addresses)) if addresses.is_empty() => {
                    self.failure = Some("no address".into())
                }
                Ok(Ok(addresses)) => self.addresses = addresses,
                Ok(Err(error)) => self.failure = Some(error.to_string()),
                Err(_) => return,
            }
            self.lookup = None;
        } else if self.next_lookup.is_some_and(|due| Instant::now() >= due) {
            self.next_lookup = Some(Instant::now() + LOOKUP_INTERVAL);
            let (result, lookup) = channel();
            let text = self.text.clone();
            let resolve = move || result.send(text.to_socket_addrs().map(Vec::from_iter));
            match std::thread::Builder::new().name("name lookup".into()).spawn(resolve) {
                Ok(_) => self.lookup = Some(lookup),
                Err(error) => self.failure = Some(format!("no thread for the lookup: {error}")),
            }
        }
    }
}
