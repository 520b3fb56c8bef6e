//! Keeps a lease of the unicast feed (docs/wire/feed-replay.md).
//!
//! Every host is asked again and again, and only the leader responds. So a renewal, a restart and
//! a failover are one case.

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
    hosts_seen: u32,
    pub(super) due: Instant,
    /// The process that has requested the lease.
    opener_pid: u32,
}

struct Host {
    /// Of all requests to it. A host with several addresses may respond from another one.
    request_id: u32,
    token: u64,
    /// A new token is returned at once, but only once in an interval.
    may_repeat: bool,
    answer: Option<Answer>,
}

#[derive(Clone, Copy)]
struct Answer {
    is_granted: bool,
    at: Instant,
}

impl Lease {
    pub(super) fn new(socket: UdpSocket, names: Names, now: Instant) -> Self {
        let opener_pid = std::process::id();
        Self { socket, names, hosts: BTreeMap::new(), hosts_seen: 0, due: now, opener_pid }
    }

    /// Sends the requests that are due.
    pub(super) fn turn(&mut self, now: Instant) {
        if now < self.due {
            return;
        }
        self.due = now + REQUEST_INTERVAL;
        let endpoints = self.names.endpoints();
        self.hosts.retain(|address, _| endpoints.iter().any(|it| it.address == *address));
        for endpoint in endpoints {
            let host = self.hosts.entry(endpoint.address).or_insert_with(|| {
                self.hosts_seen += 1;
                Host { request_id: self.hosts_seen, token: 0, may_repeat: false, answer: None }
            });
            if host.answer.is_none_or(|answer| now >= answer.at + RENEWAL_INTERVAL) {
                host.may_repeat = true;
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
            if std::mem::take(&mut host.may_repeat) {
                host.request(&self.socket, *address, LEASE_SECONDS);
            }
            return;
        }
        let before = host.answer.replace(Answer { is_granted, at: now });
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
    fn request(&self, socket: &UdpSocket, address: SocketAddr, seconds: u16) {
        let request = md::LeaseRequest {
            request_id: self.request_id.into(),
            epoch: 0.into(),
            seconds: seconds.into(),
            token: self.token.into(),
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
