//! Requests lost messages from the replay service of any host, by UDP or TCP
//! (docs/wire/feed-replay.md).

use super::connection::{Progress, ReplayConnection};
use super::sockets::receive;
use crate::network::names::Names;
use crate::waiting::Poller;
use marketdata::packet::PACKET_BYTES_MAX;
use marketdata::replay::is_reject;
use marketdata::{GapRequest, Line, Way};
use std::collections::VecDeque;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::time::{Duration, Instant};

/// After this time without a response by TCP, the next host is tried.
const NEXT_HOST_AFTER: Duration = Duration::from_millis(300);

pub(super) struct Replay {
    names: Names,
    poller: Poller,
    /// Counts the changes of the host that gets requests.
    host: usize,
    has_responded: bool,
    requests: u32,
    socket: UdpSocket,
    transfer: Option<Transfer>,
    pub(super) responses: VecDeque<(Line, Vec<u8>)>,
}

/// A request by TCP.
struct Transfer {
    connection: ReplayConnection,
    request: Vec<u8>,
    started: Instant,
    /// Hosts that have not got this request.
    untried: usize,
}

impl Replay {
    pub(super) fn open(names: Names, poller: &Poller) -> io::Result<Self> {
        let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
        socket.set_nonblocking(true)?;
        poller.add(&socket)?;
        Ok(Self {
            names,
            poller: poller.clone(),
            host: 0,
            has_responded: true,
            requests: 0,
            socket,
            transfer: None,
            responses: VecDeque::new(),
        })
    }

    pub(super) fn request(&mut self, gap: GapRequest, channel: u16, epoch: u32) -> io::Result<()> {
        self.requests += 1;
        let packet = gap.to_packet(self.requests, channel, epoch);
        if gap.way == Way::Udp {
            let (host, _) = self.choose_host(Way::Udp)?;
            // Only that host's datagrams arrive. A failure is a lost request, which is repeated.
            let _ = self.socket.connect(host).and_then(|()| self.socket.send(&packet));
            return Ok(());
        }
        self.begin_transfer(packet, usize::MAX)
    }

    /// A host that has not responded to the last request is passed over. Also returns their number.
    fn choose_host(&mut self, way: Way) -> io::Result<(SocketAddr, usize)> {
        let mut hosts = self.names.endpoints();
        hosts.retain(|host| host.address.is_ipv4() || way == Way::Tcp);
        self.host += usize::from(!std::mem::take(&mut self.has_responded));
        let position = self.host.checked_rem(hosts.len()).ok_or(io::ErrorKind::AddrNotAvailable)?;
        Ok((hosts[position].address, hosts.len()))
    }

    fn begin_transfer(&mut self, request: Vec<u8>, untried: usize) -> io::Result<()> {
        self.transfer = None;
        let (host, hosts) = self.choose_host(Way::Tcp)?;
        let untried = untried.min(hosts) - 1;
        match ReplayConnection::open(host, &self.poller, &request) {
            Ok(connection) => {
                let started = Instant::now();
                self.transfer = Some(Transfer { connection, request, started, untried });
                Ok(())
            }
            Err(_) if untried > 0 => self.begin_transfer(request, untried),
            Err(error) => Err(error),
        }
    }

    /// Moves what has arrived to `responses`. An error: no host serves the request by TCP.
    pub(super) fn read(&mut self) -> io::Result<()> {
        let mut buffer = [0; PACKET_BYTES_MAX + 1];
        while let Ok(Some(packet)) = receive(&self.socket, &mut buffer) {
            self.has_responded |= !is_reject(packet);
            self.responses.push_back((Line::Udp, packet.to_vec()));
        }
        let Some(mut transfer) = self.transfer.take() else { return Ok(()) };
        let result = transfer.connection.step(|packet| {
            self.has_responded |= !is_reject(packet);
            self.responses.push_back((Line::Tcp, packet.to_vec()));
        });
        let is_silent = !self.has_responded && transfer.started.elapsed() > NEXT_HOST_AFTER;
        match result {
            Ok(Progress::Ended) => Ok(()),
            Ok(_) if !is_silent || transfer.untried == 0 => {
                self.transfer = Some(transfer);
                Ok(())
            }
            Err(error) if transfer.untried == 0 => Err(error),
            Ok(_) | Err(_) => {
                self.has_responded = false;
                self.begin_transfer(transfer.request, transfer.untried)
            }
        }
    }
}
