//! Keeps a lease of the unicast feed (docs/wire/feed-replay.md).
//!
//! Every host is asked again and again, and only the leader responds. So a renewal, a restart and
//! a failover are one case. Snapshots would fill the socket's buffer, so they are requested only
//! while they are wanted.

use crate::network::names::Names;
use crate::notices::Notices;
use marketdata::replay::ControlPacket;
use sbe_schemas::market_data as md;
use std::collections::BTreeMap;
use std::net::{SocketAddr, UdpSocket};
use std::time::{Duration, Instant};

/// A program may pause for this time. One that has crashed holds its place as long.
const LEASE_SECONDS: u16 = 30;
/// A host that has responded is asked again after this time, so a restart is noticed soon.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(1);
/// The other hosts are asked at this interval.
const REQUEST_INTERVAL: Duration = Duration::from_millis(200);

pub(super) struct Lease {
    /// The socket that gets the feed.
    socket: UdpSocket,
    names: Names,
    hosts: BTreeMap<SocketAddr, Host>,
    last_request_id: u32,
    pub(super) due: Instant,
    /// By source. Until one has said otherwise, they are wanted.
    wants_snapshots: BTreeMap<u16, bool>,
    /// How often a host has begun to send the lines or the snapshots.
    pub(super) starts: u64,
    /// The process that has requested the lease.
    opener_pid: u32,
}

struct Host {
    /// Of all requests with its token. A host with several addresses may respond from another one.
    request_id: u32,
    token: u64,
    /// A new token is returned at once, but only once in an interval.
    may_repeat: bool,
    /// Of the last request.
    requested_at: Instant,
    lines_only: bool,
    /// The next grant begins something that the last one did not cover.
    is_starting: bool,
    answer: Option<Answer>,
}

#[derive(Clone, Copy)]
struct Answer {
    is_granted: bool,
    /// The time of its request. The answer itself may have waited in the socket.
    at: Instant,
}

impl Lease {
    pub(super) fn new(socket: UdpSocket, names: Names, now: Instant) -> Self {
        let opener_pid = std::process::id();
        Self {
            socket,
            names,
            hosts: BTreeMap::new(),
            last_request_id: 0,
            due: now,
            wants_snapshots: BTreeMap::new(),
            starts: 0,
            opener_pid,
        }
    }

    pub(super) fn want_snapshots(&mut self, source: u16, are_wanted: bool, now: Instant) {
        if self.wants_snapshots.insert(source, are_wanted) != Some(are_wanted) {
            self.due = now;
        }
    }

    /// Whether no host has confirmed the lease as it is wanted, shortly before `moment` or later.
    pub(super) fn is_connecting(&self, moment: Instant) -> bool {
        let has_responded = |host: &Host| {
            let is_recent = host.answer.is_some_and(|it| it.at + RENEWAL_INTERVAL > moment);
            is_recent && !host.is_starting && host.lines_only == self.wants_lines_only()
        };
        !self.hosts.values().any(has_responded)
    }

    fn wants_lines_only(&self) -> bool {
        !self.wants_snapshots.is_empty() && self.wants_snapshots.values().all(|wanted| !wanted)
    }

    /// Sends the requests that are due.
    pub(super) fn turn(&mut self, now: Instant) {
        if now < self.due {
            return;
        }
        self.due = now + REQUEST_INTERVAL;
        let lines_only = self.wants_lines_only();
        let endpoints = self.names.endpoints();
        self.hosts.retain(|address, _| endpoints.iter().any(|it| it.address == *address));
        for endpoint in endpoints {
            let host = self.hosts.entry(endpoint.address).or_insert_with(|| {
                self.last_request_id += 1;
                Host::new(self.last_request_id, now)
            });
            let silence = host.answer.map_or(Duration::MAX, |answer| now - answer.at);
            let has_changed = std::mem::replace(&mut host.lines_only, lines_only) != lines_only;
            let has_expired = silence >= Duration::from_secs(LEASE_SECONDS.into());
            host.is_starting |= has_expired || has_changed && !lines_only;
            if silence >= RENEWAL_INTERVAL || has_changed || host.is_starting {
                host.may_repeat = true;
                host.requested_at = now;
                host.request(&self.socket, endpoint.address, LEASE_SECONDS);
            }
        }
    }

    pub(super) fn on_response(&mut self, lease: &md::Lease, now: Instant, notices: &mut Notices) {
        let mut hosts = self.hosts.iter_mut();
        let Some((address, host)) = hosts.find(|(_, it)| it.request_id == lease.request_id.get())
        else {
            return;
        };
        let is_granted = lease.seconds.get() > 0;
        let sent_token = std::mem::replace(&mut host.token, lease.token.get());
        if !is_granted && sent_token != host.token {
            // Further responses to requests without this token would look like a refusal.
            self.last_request_id += 1;
            host.request_id = self.last_request_id;
            host.is_starting = true;
            if std::mem::take(&mut host.may_repeat) {
                host.requested_at = now;
                host.request(&self.socket, *address, LEASE_SECONDS);
            }
            return;
        }
        let was_starting = std::mem::take(&mut host.is_starting);
        self.starts += u64::from(was_starting && is_granted);
        let before = host.answer.replace(Answer { is_granted, at: host.requested_at });
        if before.is_some_and(|before| before.is_granted == is_granted) {
            return;
        }
        if is_granted {
            notices.inform(format!("{address} has granted a lease"));
        } else {
            notices.warn(format!(
                "{address} has no free lease; raise the venue's feed.unicast_leases_max, or use TCP"
            ));
        }
    }
}

impl Host {
    fn new(request_id: u32, now: Instant) -> Self {
        Self {
            request_id,
            token: 0,
            may_repeat: false,
            requested_at: now,
            lines_only: false,
            is_starting: true,
            answer: None,
        }
    }

    fn request(&self, socket: &UdpSocket, address: SocketAddr, seconds: u16) {
        let request = md::LeaseRequest {
            request_id: self.request_id.into(),
            epoch: 0.into(),
            seconds: seconds.into(),
            token: self.token.into(),
            lines_only: self.lines_only.into(),
        };
        // A failure is a lost request, which is repeated.
        let _ = socket.send_to(ControlPacket::new(0).of(&request, 0), address);
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        // A forked child shares the socket, and must not end its parent's lease.
        if std::process::id() == self.opener_pid {
            for (address, host) in self.hosts.iter().filter(|(_, host)| host.token != 0) {
                host.request(&self.socket, *address, 0);
            }
        }
    }
}

#[test]
fn late_copies_of_a_new_token_are_no_refusal() {
    let venue = UdpSocket::bind("127.0.0.1:0").unwrap();
    let names = Names::resolve(&venue.local_addr().unwrap().to_string(), "lease").unwrap();
    let now = Instant::now();
    let mut lease = Lease::new(UdpSocket::bind("127.0.0.1:0").unwrap(), names, now);
    lease.turn(now);
    let mut notices = Notices::default();
    let response = |lease: &Lease| md::Lease {
        request_id: lease.hosts.values().next().unwrap().request_id.into(),
        token: 7.into(),
        ..sbe_schemas::header::Message::ZERO
    };
    let challenge = response(&lease);
    (0..3).for_each(|_| lease.on_response(&challenge, now, &mut notices));
    assert!(notices.take().is_none());
    lease.on_response(&response(&lease), now, &mut notices);
    assert!(notices.take().is_some(), "the request with the token is refused");
}
