//! Requests lost messages from the replay service of any host, by UDP or TCP
//! (docs/wire/feed-replay.md).

use super::sockets::receive;
use crate::network::names::Names;
use crate::network::tcp::Tcp;
use crate::waiting::{Poller, is_not_ready};
use marketdata::packet::PACKET_BYTES_MAX;
use marketdata::replay::{ResponseReader, is_reject, push_framed};
use marketdata::{GapRequest, Line, Way};
use std::collections::VecDeque;
use std::io::{self, Read, Write};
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
    stream: Tcp,
    frame: Vec<u8>,
    written: usize,
    response: ResponseReader,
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
        let mut frame = Vec::new();
        push_framed(&packet, &mut frame);
        self.begin_transfer(frame, usize::MAX)
    }

    /// A host that has not responded to the last request is passed over. Also returns their number.
    fn choose_host(&mut self, way: Way) -> io::Result<(SocketAddr, usize)> {
        let mut hosts = self.names.endpoints();
        hosts.retain(|host| host.address.is_ipv4() || way == Way::Tcp);
        self.host += usize::from(!std::mem::take(&mut self.has_responded));
        let position = self.host.checked_rem(hosts.len()).ok_or(io::ErrorKind::AddrNotAvailable)?;
        Ok((hosts[position].address, hosts.len()))
    }

    fn begin_transfer(&mut self, frame: Vec<u8>, untried: usize) -> io::Result<()> {
        self.transfer = None;
        let (host, hosts) = self.choose_host(Way::Tcp)?;
        let untried = untried.min(hosts) - 1;
        match Tcp::connect(host, &self.poller) {
            Ok(stream) => {
                self.transfer = Some(Transfer {
                    stream,
                    frame,
                    written: 0,
                    response: ResponseReader::default(),
                    started: Instant::now(),
                    untried,
                });
                self.read()
            }
            Err(_) if untried > 0 => self.begin_transfer(frame, untried),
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
        let result = transfer.advance(|packet| {
            self.has_responded |= !is_reject(packet);
            self.responses.push_back((Line::Tcp, packet.to_vec()));
        });
        let is_silent = !self.has_responded && transfer.started.elapsed() > NEXT_HOST_AFTER;
        match result {
            Ok(true) => {}
            Err(error) if !is_not_ready(&error) && transfer.untried == 0 => return Err(error),
            Err(error) if !is_not_ready(&error) || is_silent && transfer.untried > 0 => {
                self.has_responded = false;
                return self.begin_transfer(transfer.frame, transfer.untried);
            }
            _ => self.transfer = Some(transfer),
        }
        Ok(())
    }
}

impl Transfer {
    /// Returns whether the response has ended.
    fn advance(&mut self, on_packet: impl FnMut(&[u8])) -> io::Result<bool> {
        while self.written < self.frame.len() {
            self.written += self.stream.write(&self.frame[self.written..])?;
        }
        let mut buffer = [0; 16 * PACKET_BYTES_MAX];
        match self.stream.read(&mut buffer)? {
            0 => Err(io::Error::other("the venue has closed the connection")),
            length => self.response.on_bytes(&buffer[..length], on_packet),
        }
    }
}
