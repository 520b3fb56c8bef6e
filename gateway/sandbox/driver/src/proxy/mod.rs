//! The proxy between clients and the venue. It owns the public ports, so they outlast a reset.
//!
//! `link.rs` is one connection, `pipe.rs` one direction of it, `faults.rs` and `rejects.rs` what
//! the controls have set, and `transcript.rs` what has passed. `keep_alive.rs` stands in for the
//! venue's timer while its clock is stopped, and `lenient/` adapts requests.

pub(crate) mod faults;
mod keep_alive;
mod lenient;
mod link;
mod pipe;
pub(crate) mod rejects;
pub(crate) mod transcript;

use crate::controls::{Direction, Port};
use crate::market::Market;
use crate::members::Members;
use crate::options::{ClockMode, Options, Service};
use crate::venue::Venue;
use crate::wire::Message;
use anyhow::Context;
use faults::SessionFaults;
use lenient::Leniency;
use link::{Link, Shared};
use mio::net::{TcpListener, TcpStream};
use mio::{Events, Interest, Poll, Token, Waker};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Duration;
use transcript::Transcript;

/// Events only end a wait. A turn then tries every socket, as there are few.
const ANY: Token = Token(0);
const SERVICES: [Service; 3] = [Service::Fix, Service::Sbe, Service::FixMarketData];

/// What belongs to the connections of one service. A CompID can use both.
#[derive(Default)]
pub(crate) struct Lane {
    /// By CompID.
    faults: BTreeMap<String, SessionFaults>,
    pub(crate) transcript: Transcript,
}

impl Lane {
    pub(crate) fn faults(&mut self, comp_id: &str) -> &mut SessionFaults {
        self.faults.entry(comp_id.into()).or_default()
    }
}

pub(crate) struct Proxy {
    poll: Poll,
    /// In the order of [`SERVICES`].
    listeners: Vec<(TcpListener, SocketAddr)>,
    links: Vec<Link>,
    /// By [`Port`]: order entry and FIX market data.
    pub(crate) lanes: [Lane; 2],
    /// The times in messages to the venue are checked, against the host's clock.
    checks_times: bool,
    /// The TargetCompID must be the venue's.
    is_strict: bool,
    /// Gives FIX messages to clients the host's time as SendingTime.
    pub(crate) corrects_sending_time: bool,
    has_manual_clock: bool,
    pub(crate) leniency: Leniency,
}

impl Proxy {
    pub(crate) fn open(options: &Options) -> anyhow::Result<Self> {
        let poll = Poll::new()?;
        let mut listeners = Vec::new();
        for address in SERVICES.map(|service| options.address(service)) {
            let mut listener = TcpListener::bind(address)
                .with_context(|| format!("cannot listen on {address}"))?;
            poll.registry().register(&mut listener, ANY, Interest::READABLE)?;
            let address = listener.local_addr()?;
            listeners.push((listener, address));
        }
        let (links, lanes, corrects_sending_time) = Default::default();
        Ok(Self {
            poll,
            listeners,
            links,
            lanes,
            checks_times: options.has_limits,
            is_strict: options.strict,
            corrects_sending_time,
            has_manual_clock: options.clock == ClockMode::Manual,
            leniency: Leniency::new(options),
        })
    }

    pub(crate) fn address(&self, service: Service) -> SocketAddr {
        self.listeners[service as usize].1
    }

    /// Ends [`Self::wait`] from another thread. There can be only one.
    pub(crate) fn waker(&self) -> io::Result<Waker> {
        Waker::new(self.poll.registry(), ANY)
    }

    /// Closes all connections, and forgets faults and messages.
    pub(crate) fn reset(&mut self) {
        (self.links, self.lanes) = Default::default();
        self.leniency.reset();
    }

    pub(crate) fn lane(&mut self, port: Port) -> &mut Lane {
        &mut self.lanes[port as usize]
    }

    pub(crate) fn is_connected(&self, comp_id: &str) -> bool {
        self.links.iter().any(|link| link.session == comp_id)
    }

    /// Whether the venue has a logon to which it has not responded yet.
    pub(crate) fn has_pending_logon(&self) -> bool {
        self.links.iter().any(|link| link.awaits_logon)
    }

    /// Closes the connections of a session, and returns their number.
    pub(crate) fn disconnect(&mut self, comp_id: &str, port: Port) -> usize {
        let links = self.links.extract_if(.., |link| link.session == comp_id && link.port == port);
        links.map(|link| link.close(&mut self.lanes[port as usize].transcript)).count()
    }

    /// The messages of clients that are delayed or held.
    pub(crate) fn waiting_for_venue(&self) -> impl Iterator<Item = Message> {
        self.links.iter().flat_map(|link| {
            link.pipes[Direction::ToVenue as usize].waiting().map(|frame| link.protocol.read(frame))
        })
    }

    /// Accepts connections and moves their messages. `false`: there was nothing to do.
    pub(crate) fn turn(
        &mut self,
        venue: &mut Venue,
        members: &mut Members,
        market: &mut Market,
    ) -> anyhow::Result<bool> {
        let mut has_worked = false;
        for service in SERVICES {
            while let Ok((client, _)) = self.listeners[service as usize].0.accept() {
                has_worked = true;
                if let Err(error) = self.connect(service, client, venue) {
                    tracing::warn!("sandbox: cannot connect a client to the venue: {error}");
                }
            }
        }
        let Self { checks_times, is_strict, corrects_sending_time, has_manual_clock, .. } = *self;
        for link in &mut self.links {
            let lane = &mut self.lanes[link.port as usize];
            let venue = &mut *venue;
            let members = &mut *members;
            let mut shared = Shared {
                venue,
                members,
                market: &mut *market,
                leniency: &mut self.leniency,
                lane,
                checks_times,
                is_strict,
                corrects_sending_time,
                has_manual_clock,
            };
            has_worked |= link.turn(&mut shared)?;
        }
        for link in self.links.extract_if(.., |link| link.is_finished) {
            let lane = &mut self.lanes[link.port as usize];
            link.close(&mut lane.transcript);
        }
        Ok(has_worked)
    }

    fn connect(&mut self, service: Service, mut client: TcpStream, to: &Venue) -> io::Result<()> {
        let venue = std::net::TcpStream::connect(match service {
            Service::Sbe => to.addresses.sbe,
            Service::FixMarketData => to.addresses.fix_market_data,
            _ => to.addresses.fix,
        })?;
        venue.set_nonblocking(true)?;
        let mut venue = TcpStream::from_std(venue);
        for stream in [&mut client, &mut venue] {
            stream.set_nodelay(true)?;
            self.poll.registry().register(stream, ANY, Interest::READABLE | Interest::WRITABLE)?;
        }
        self.links.push(Link::new(service, client, venue));
        Ok(())
    }

    /// Sleeps until there is work, at most for `timeout`. Call it after a turn without work.
    pub(crate) fn wait(&mut self, mut timeout: Duration) -> io::Result<()> {
        for link in &self.links {
            for direction in [Direction::ToClient, Direction::ToVenue] {
                let delay = link.delay(direction, &mut self.lanes[link.port as usize]);
                let pipe = &link.pipes[direction as usize];
                let due_in = [delay.and_then(|delay| pipe.due_in(delay)), pipe.piece_due_in()];
                timeout = due_in.into_iter().flatten().fold(timeout, Duration::min);
            }
        }
        match self.poll.poll(&mut Events::with_capacity(64), Some(timeout)) {
            Err(error) if error.kind() == ErrorKind::Interrupted => Ok(()),
            result => result,
        }
    }
}
