//! The network and the clocks of this host.

use super::names::Names;
use super::tcp::Tcp;
use super::tls::TlsConnector;
use super::{Endpoint, Network};
use crate::waiting::{Poller, nanos, wait_for_descriptors};
use crate::{Error, Options};
use std::io::{self, Read, Write};
use std::os::fd::AsFd;
use std::time::{Duration, Instant, UNIX_EPOCH};

/// What a [`Client`](crate::Client) runs on, outside of tests.
pub struct SystemNetwork {
    pub(crate) poller: Poller,
    names: Names,
    tls: Option<TlsConnector>,
    started: Instant,
    process_id: u32,
}

/// A connection with or without TLS.
pub trait ByteStream: Read + Write + Send {}

impl<T: Read + Write + Send> ByteStream for T {}

impl SystemNetwork {
    pub(crate) fn new(options: &Options) -> Result<Self, Error> {
        Ok(Self {
            poller: Poller::new()?,
            names: Names::parse(&options.hosts, "hosts")?,
            tls: options.tls.as_ref().map(TlsConnector::new).transpose()?,
            started: Instant::now(),
            process_id: std::process::id(),
        })
    }
}

impl Network for SystemNetwork {
    type Stream = Box<dyn ByteStream>;

    fn steady_ns(&self) -> u64 {
        nanos(self.started.elapsed())
    }

    fn utc_ns(&self) -> u64 {
        nanos(UNIX_EPOCH.elapsed().unwrap_or_default())
    }

    fn endpoints(&mut self) -> Vec<Endpoint> {
        self.names.endpoints()
    }

    fn unresolved(&self) -> Vec<String> {
        self.names.unresolved()
    }

    fn connect(&mut self, endpoint: Endpoint) -> io::Result<Self::Stream> {
        let tcp = Tcp::connect(endpoint.address, &self.poller)?;
        Ok(match &self.tls {
            Some(tls) => Box::new(tls.connect(self.names.name(endpoint.host), tcp)?),
            None => Box::new(tcp),
        })
    }

    fn has_closed_connection(&self) -> bool {
        self.poller.has_closed_socket()
    }

    /// A forked child would take its parent's reports.
    fn may_wait(&self) -> bool {
        std::process::id() == self.process_id
    }

    fn wait(&self, timeout: Duration) -> Result<(), Error> {
        wait_for_descriptors([self.poller.as_fd()], timeout)
    }
}
