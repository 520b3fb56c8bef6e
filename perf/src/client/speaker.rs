//! A protocol as the generator sees it. It turns bytes into bytes, and judges no report.

use crate::report::stages::Stamps;
use crate::workload::mix::Act;
use std::sync::Arc;

/// The parties of a session, and the terms of its orders.
#[derive(Clone, Debug, Default)]
pub(crate) struct Identity {
    /// SenderCompID (49) and Username (553), or the name of an SBE session.
    pub(crate) session: String,
    /// Password (554) or HMAC key.
    pub(crate) password: Vec<u8>,
    /// TargetCompID (56).
    pub(crate) venue: String,
    pub(crate) symbols: Arc<[String]>,
    /// Nanoseconds since 1970. They make ClOrdIDs that no earlier run has used.
    pub(crate) started_ns: u64,
    /// Of the orders that are to rest.
    pub(crate) is_post_only: bool,
    /// If the connection ends without a logout.
    pub(crate) cancels_on_disconnect: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    LoggingOn,
    Ready,
    LoggingOut,
    Closed,
}

/// What the server says about a request or an order of this run, by its number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Report {
    Accepted {
        number: u64,
        stamps: Option<Stamps>,
    },
    /// It confirms a replace or a cancel.
    Changed {
        number: u64,
    },
    Filled {
        number: u64,
        trade: Option<u64>,
        is_complete: bool,
    },
    /// The server has ended an order, and names no cancel.
    Ended {
        number: u64,
        reason: String,
    },
    /// `is_unknown`: the order that the request names is not open.
    Rejected {
        number: Option<u64>,
        reason: String,
        is_unknown: bool,
    },
}

/// A whole message.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Incoming {
    pub(crate) bytes: usize,
    /// `None`: it is of the session, a pending state, news, or about an order from before.
    pub(crate) report: Option<Report>,
}

/// Each method appends what has to be sent to `out`.
pub(crate) trait Speaker: Send {
    fn log_on(&mut self, out: &mut Vec<u8>) -> anyhow::Result<()>;

    fn state(&self) -> State;

    /// Writes the request with this `number`. A replace or cancel is for `order`.
    fn send(&mut self, act: Act, number: u64, order: u64, out: &mut Vec<u8>) -> anyhow::Result<()>;

    /// Reads the first message of `received`. `None`: it is not complete.
    ///
    /// # Errors
    /// The session cannot go on.
    fn read(&mut self, received: &[u8], out: &mut Vec<u8>) -> anyhow::Result<Option<Incoming>>;

    /// Sets the time of the next requests.
    fn read_clock(&mut self) {}

    /// Called every few seconds.
    fn keep_alive(&mut self, _out: &mut Vec<u8>) -> anyhow::Result<()> {
        Ok(())
    }

    fn log_out(&mut self, out: &mut Vec<u8>) -> anyhow::Result<()>;
}

/// What a server says when a session exceeds its rate.
pub(super) const THROTTLED: &str = "too many messages";
