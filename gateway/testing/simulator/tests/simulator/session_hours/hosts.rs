//! The client library's network: three addresses, of which one leads to the simulated venue.

use net::stream::sim::{SimClient, SimNet};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::io::{self, ErrorKind, Read, Write};
use std::rc::Rc;
use venue_client::internal::{Endpoint, Network};

pub const HOSTS: usize = 3;

#[derive(Default)]
pub struct State {
    pub now: u64,
    pub net: Option<SimNet>,
    /// Counts the venue's processes.
    pub life: usize,
    pub leader: usize,
    /// It accepts connections, and keeps its old ones open, but sends nothing.
    pub frozen: Option<usize>,
    pub last_connection: Option<SimClient>,
}

#[derive(Clone, Default)]
pub struct Hosts(pub Rc<RefCell<State>>);

pub struct Stream {
    hosts: Hosts,
    host: usize,
    life: usize,
    peer: Option<(SimNet, SimClient)>,
    received: VecDeque<u8>,
}

impl Network for Hosts {
    type Stream = Stream;

    fn steady_ns(&self) -> u64 {
        self.0.borrow().now
    }

    fn utc_ns(&self) -> u64 {
        self.0.borrow().now
    }

    fn endpoints(&mut self) -> Vec<Endpoint> {
        (0..HOSTS)
            .map(|host| Endpoint { host, address: ([127, 0, 0, 1 + host as u8], 9002).into() })
            .collect()
    }

    fn unresolved(&self) -> Vec<String> {
        Vec::new()
    }

    fn connect(&mut self, Endpoint { host, .. }: Endpoint) -> io::Result<Stream> {
        let mut state = self.0.borrow_mut();
        let mut peer = None;
        if host == state.leader
            && let Some(net) = state.net.clone()
        {
            state.last_connection = net.connect(1);
            peer = state.last_connection.map(|client| (net, client));
        }
        Ok(Stream { hosts: self.clone(), host, life: state.life, peer, received: VecDeque::new() })
    }
}

impl Stream {
    /// `None`: the host is frozen.
    fn live_peer(&self) -> io::Result<Option<(SimNet, SimClient)>> {
        let state = self.hosts.0.borrow();
        match &self.peer {
            _ if state.frozen == Some(self.host) => Ok(None),
            Some(peer) if state.life == self.life => Ok(Some(peer.clone())),
            _ => Err(ErrorKind::ConnectionReset.into()),
        }
    }
}

impl Read for Stream {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let (net, client) = self.live_peer()?.ok_or(ErrorKind::WouldBlock)?;
        self.received.extend(net.client_recv(client));
        if self.received.is_empty() && net.client_ended(client).is_none() {
            return Err(ErrorKind::WouldBlock.into());
        }
        self.received.read(buffer)
    }
}

impl Write for Stream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self.live_peer()?.map_or(bytes.len(), |(net, client)| net.client_send(client, bytes))
        {
            0 => Err(ErrorKind::WouldBlock.into()),
            sent => Ok(sent),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        if let Some((net, client)) = &self.peer {
            net.client_close(*client);
        }
    }
}
