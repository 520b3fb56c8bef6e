//! The options of a [`Client`](crate::Client).

use crate::{Error, TlsOptions};
use sbe_client::{Key, Memory, Session, Wants, Width};
use std::time::Duration;

/// The key with which a session signs its logons.
#[derive(Clone)]
#[non_exhaustive]
pub enum Secret {
    /// A key that the venue has too.
    Hmac(Vec<u8>),
    /// A private key.
    Ed25519([u8; 32]),
}

/// Begin with [`Options::new`].
#[derive(Clone)]
#[non_exhaustive]
pub struct Options {
    /// `HOST:PORT` of each host of the venue, separated by commas.
    pub hosts: String,
    /// The session's CompID.
    pub comp_id: String,
    /// Its key.
    pub secret: Secret,
    /// From [`Client::memory`](crate::Client::memory). The default begins a new version.
    pub memory: Memory,
    /// Keep-alive, cancel on disconnect and the dead-man timer.
    pub wants: Wants,
    /// `Wide` for a venue with `sbe.wide_frames`.
    pub width: Width,
    /// `None`: plain TCP.
    pub tls: Option<TlsOptions>,
    /// After this much silence with a request open, the client asks the hosts who leads. That has
    /// no effect on the session. Default: 250 ms.
    pub response_timeout: Duration,
    /// After a reconnect, younger requests that the venue lacks are sent again. Cancels and queries
    /// are at any age. Default: 5 s.
    pub repeat_within: Duration,
    /// Whether the client reads the instruments after its first logon and each reset. Default: true.
    pub lists_instruments: bool,
    /// After `ReportsLost`, the venue's stand-in for each lost report is an event too: a
    /// `NotApplied` with a count of 0. Default: false.
    pub delivers_stand_ins: bool,
}

impl Options {
    /// The defaults for a session.
    pub fn new(hosts: &str, comp_id: &str, secret: Secret) -> Self {
        Self {
            hosts: hosts.into(),
            comp_id: comp_id.into(),
            secret,
            memory: Memory::default(),
            wants: Wants::default(),
            width: Width::Narrow,
            tls: None,
            response_timeout: Duration::from_millis(250),
            repeat_within: Duration::from_secs(5),
            lists_instruments: true,
            delivers_stand_ins: false,
        }
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        if self.comp_id.len() > 24 {
            return Err(Error::invalid("comp_id has more than 24 characters"));
        }
        if self.response_timeout.is_zero() {
            return Err(Error::invalid("the response timeout is 0"));
        }
        Ok(())
    }

    pub(super) fn session(&self, memory: Memory) -> Session {
        let key = match &self.secret {
            Secret::Hmac(key) => Key::Hmac(key.clone()),
            Secret::Ed25519(seed) => {
                Key::Ed25519(ed25519_dalek::SigningKey::from_bytes(seed).into())
            }
        };
        Session::new(&self.comp_id, key, self.width, self.wants, memory)
    }
}
