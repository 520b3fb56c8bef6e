//! The causes for which a sender of datagrams cannot use AF_XDP.

use std::fmt;
use std::net::Ipv4Addr;

/// Why AF_XDP is not available. The caller falls back to sockets.
#[derive(Debug)]
pub enum XdpUnavailable {
    /// No interface of this host has the address.
    NoInterface(Ipv4Addr),
    /// The interface is loopback or not Ethernet, so it cannot send frames.
    NoEthernet(String),
    /// Packets exceed the MTU of the interface.
    Mtu {
        /// Longest IP packet of the interface.
        mtu: usize,
        /// Longest packet of the feed.
        needed: usize,
    },
    /// The kernel rejects a step.
    Kernel {
        /// The step.
        what: &'static str,
        /// The error.
        error: String,
    },
}

impl fmt::Display for XdpUnavailable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoInterface(address) => write!(f, "no interface that is up has {address}"),
            Self::NoEthernet(name) => write!(f, "{name} is not an Ethernet interface"),
            Self::Mtu { mtu, needed } => {
                write!(f, "packets have {needed} bytes, the MTU of the interface is {mtu}")
            }
            Self::Kernel { what: subject, error } => write!(f, "{subject}: {error}"),
        }
    }
}

impl std::error::Error for XdpUnavailable {}

pub(crate) fn kernel(subject: &'static str) -> impl Fn(&dyn fmt::Display) -> XdpUnavailable {
    move |error| XdpUnavailable::Kernel { what: subject, error: error.to_string() }
}
