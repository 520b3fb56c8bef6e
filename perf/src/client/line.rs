//! A line: the bytes of one connection in both directions, over TLS or as they are.
//!
//! It never waits: what the network does not accept stays here. It knows no message format.

use super::network::{Arrival, Network};
use super::target::Server;
use anyhow::{Context, bail};
use rustls::ClientConnection;
use std::io::{ErrorKind, Read, Write};
use std::sync::Arc;

/// The room that [`Line::read`] should get.
pub(crate) const READ_BYTES: usize = 64 << 10;
/// With more unsent bytes than this, a line takes no further requests.
const UNSENT_BYTES_MAX: usize = 64 << 10;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Traffic {
    /// Without the overhead of TLS.
    pub(crate) bytes_in: u64,
    pub(crate) bytes_out: u64,
    /// How often the network accepted no more bytes.
    pub(crate) pushed_back: u64,
}

pub(crate) struct Line {
    number: usize,
    tls: Option<Box<ClientConnection>>,
    /// The caller removes what it has handled.
    pub(crate) received: Vec<u8>,
    /// The caller appends what the next [`Self::flush`] sends.
    pub(crate) out: Vec<u8>,
    unsent: Vec<u8>,
    pub(crate) traffic: Traffic,
}

impl Line {
    /// Tries each address of the server.
    pub(crate) fn connect(
        network: &mut dyn Network,
        number: usize,
        server: &Server,
    ) -> anyhow::Result<Self> {
        let mut result = Err(ErrorKind::AddrNotAvailable.into());
        for address in &server.addresses {
            result = result.or_else(|_| network.connect(number, *address));
        }
        result.map_err(|error| {
            anyhow::anyhow!(
                "no server at {}: {error}\n  fix: give its address with --connect, or start a venue \
                 with --start or `portcullis serve`",
                server.name
            )
        })?;
        let mut tls = None;
        if let Some((config, name)) = &server.tls {
            let session = ClientConnection::new(Arc::clone(config), name.clone())?;
            tls.insert(Box::new(session)).set_buffer_limit(None);
        }
        let traffic = Traffic::default();
        Ok(Self { number, tls, received: Vec::new(), out: Vec::new(), unsent: Vec::new(), traffic })
    }

    pub(super) fn has_room(&self) -> bool {
        self.out.len() + self.unsent.len() < UNSENT_BYTES_MAX
    }

    /// Sends as much as the network accepts.
    pub(crate) fn flush(&mut self, network: &mut dyn Network) -> anyhow::Result<()> {
        self.traffic.bytes_out += self.out.len() as u64;
        match &mut self.tls {
            Some(tls) => {
                tls.writer().write_all(&self.out)?;
                self.out.clear();
                while tls.wants_write() {
                    tls.write_tls(&mut self.unsent)?;
                }
            }
            None => self.unsent.append(&mut self.out),
        }
        while !self.unsent.is_empty() {
            match network.write(self.number, &self.unsent) {
                Ok(bytes) => drop(self.unsent.drain(..bytes)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    self.traffic.pushed_back += 1;
                    break;
                }
                Err(error) => return Err(error).context("the connection broke"),
            }
        }
        Ok(())
    }

    /// Reads once, through `buffer`. `None`: nothing has arrived. More may wait if it was filled.
    pub(crate) fn read(
        &mut self,
        network: &mut dyn Network,
        buffer: &mut [u8],
    ) -> anyhow::Result<Option<Arrival>> {
        let arrival = match network.read(self.number, buffer) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(None),
            Ok(Arrival { bytes: 0, .. }) => bail!("the server has closed the connection"),
            result => result.context("the connection broke")?,
        };
        let before = self.received.len();
        let mut bytes = &buffer[..arrival.bytes];
        match &mut self.tls {
            Some(tls) => {
                while tls.read_tls(&mut bytes)? > 0 {
                    let state = tls.process_new_packets().map_err(|error| {
                        anyhow::anyhow!("TLS: {error} (see --ca, --server-name and --client-cert)")
                    })?;
                    let plain = state.plaintext_bytes_to_read() as u64;
                    tls.reader().take(plain).read_to_end(&mut self.received)?;
                    if bytes.is_empty() {
                        break;
                    }
                }
            }
            None => self.received.extend_from_slice(bytes),
        }
        self.traffic.bytes_in += (self.received.len() - before) as u64;
        Ok(Some(arrival))
    }
}
