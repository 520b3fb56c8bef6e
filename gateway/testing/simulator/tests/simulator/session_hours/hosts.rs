//! The client library's network: three addresses, of which one leads to the simulated venue.

use net::stream::sim::{SimClient, SimNet};
use sbe_schemas::header::{Message, MessageHeader, header};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::ReportHead;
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
    /// Counts the connections.
    pub connections: u64,
    pub delay: Delay,
    /// Before this time cancels are throttled, as they are before rules 18.
    pub throttles_cancels_until: u64,
}

/// Holds back bytes until a time, and loses none.
#[derive(Clone, Copy, Default)]
pub struct Delay {
    pub until: u64,
    /// Later connections are not delayed.
    pub last_connection: u64,
    pub holds_requests: bool,
    pub passes_reports: bool,
}

#[derive(Clone, Default)]
pub struct Hosts(pub Rc<RefCell<State>>);

pub struct Stream {
    hosts: Hosts,
    host: usize,
    life: usize,
    peer: Option<(SimNet, SimClient)>,
    number: u64,
    /// From the venue: the beginning of a frame, and whole frames.
    arriving: Vec<u8>,
    received: VecDeque<u8>,
    unsent: Vec<u8>,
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
        state.connections += 1;
        Ok(Stream {
            hosts: self.clone(),
            host,
            life: state.life,
            peer,
            number: state.connections,
            arriving: Vec::new(),
            received: VecDeque::new(),
            unsent: Vec::new(),
        })
    }
}

impl Stream {
    fn delay(&self) -> Option<Delay> {
        let State { delay, now, .. } = *self.hosts.0.borrow();
        (now < delay.until && self.number <= delay.last_connection).then_some(delay)
    }

    fn send(&mut self, net: &SimNet, client: SimClient) {
        if !self.unsent.is_empty() && !self.delay().is_some_and(|delay| delay.holds_requests) {
            let sent = net.client_send(client, &self.unsent);
            self.unsent.drain(..sent);
        }
    }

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
        self.send(&net, client);
        if self.delay().is_some_and(|delay| !delay.passes_reports) {
            return Err(ErrorKind::WouldBlock.into());
        }
        self.arriving.extend(net.client_recv(client));
        let whole = edit_each(
            &mut self.arriving,
            size_of::<ReportHead>(),
            |reject: &mut oe::BusinessReject| {
                reject.throttled |= u8::from(reject.ref_field.get() != 0);
            },
        );
        self.received.extend(self.arriving.drain(..whole));
        if self.received.is_empty() && net.client_ended(client).is_none() {
            return Err(ErrorKind::WouldBlock.into());
        }
        self.received.read(buffer)
    }
}

impl Write for Stream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let Some((net, client)) = self.live_peer()? else { return Ok(bytes.len()) };
        let mut frames = bytes.to_vec();
        let State { now, throttles_cancels_until, .. } = *self.hosts.0.borrow();
        if now < throttles_cancels_until {
            // The venue rejects the field, and `read` makes that reject a throttled one.
            edit_each(&mut frames, 0, |cancel: &mut oe::Cancel| cancel.cl_ord_id = [0; _]);
            edit_each(&mut frames, 0, |cancel: &mut oe::MassAction| cancel.cl_ord_id = [0; _]);
        }
        self.unsent.extend(frames);
        self.send(&net, client);
        Ok(bytes.len())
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

/// Edits the messages of one type, whose fields begin after `head_bytes`. Returns the length of the
/// whole frames.
fn edit_each<M: Message>(bytes: &mut [u8], head_bytes: usize, edit: impl Fn(&mut M)) -> usize {
    let mut start = 0;
    while let Some(length) =
        bytes[start..].first_chunk().map(|length| usize::from(u16::from_le_bytes(*length)))
        && let Some(message) = bytes.get_mut(start + 4..start + length)
    {
        if header(message).unwrap().template_id.get() == M::TEMPLATE_ID {
            edit(
                M::mut_from_prefix(&mut message[size_of::<MessageHeader>() + head_bytes..])
                    .unwrap()
                    .0,
            );
        }
        start += length;
    }
    start
}
