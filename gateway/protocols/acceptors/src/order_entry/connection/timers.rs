//! A connection's deadlines: for its logon, for our next heartbeat, and for the client's silence.
//!
//! Next: `order_entry/obligations.rs` reports to the log what is due.

use super::{Connection, State, Tick, WireProtocol};
use crate::limits::silence_ns;
use sbe_schemas::types::DueWhat;
use sbe_schemas::units::NS_PER_S;

/// A `Due` without effect is reported again after this time.
const DUE_AGAIN_NS: u64 = NS_PER_S;

/// The timers of a connection that is logged on.
#[derive(Debug)]
pub(super) struct Live {
    heartbeat_ns: u64,
    last_received: u64,
    last_sent: u64,
    heartbeat_due_at: u64,
    silence_due_at: u64,
}

impl Live {
    pub(super) fn on_received(&mut self, now: u64) {
        self.last_received = now;
        self.silence_due_at = now + silence_ns(self.heartbeat_ns);
    }
}

impl Connection {
    /// The log has accepted the Logon.
    pub fn on_logon_accepted(&mut self, now: u64, heartbeat_ns: u64) {
        if self.protocol == WireProtocol::Fix {
            self.shapes.get_or_insert_default().reset();
        }
        self.state = State::Live(Live {
            heartbeat_ns,
            last_received: now,
            last_sent: now,
            heartbeat_due_at: now + heartbeat_ns,
            silence_due_at: now + silence_ns(heartbeat_ns),
        });
    }

    /// A message was sent to the client.
    pub fn on_sent(&mut self, now: u64) {
        if let State::Live(live) = &mut self.state {
            live.last_sent = now;
            live.heartbeat_due_at = now + live.heartbeat_ns;
        }
    }

    /// Restarts the silence timer, because a delay of the venue is no silence of the client.
    pub fn on_stall(&mut self, now: u64) {
        if let State::Live(live) = &mut self.state {
            live.on_received(now);
        }
    }

    /// Actions that are due at `now`. A `Due` is repeated until it has had its effect.
    pub fn on_tick(&mut self, now: u64) -> Tick {
        match &mut self.state {
            State::AwaitLogon { deadline, .. } | State::Checking { deadline }
                if now >= *deadline =>
            {
                Tick::Close
            }
            State::Live(live) if now >= live.silence_due_at => {
                live.silence_due_at = now + silence_ns(live.heartbeat_ns);
                Tick::Due(DueWhat::Silence)
            }
            State::Live(live) if now >= live.heartbeat_due_at => {
                live.heartbeat_due_at = now + DUE_AGAIN_NS;
                Tick::Due(DueWhat::Heartbeat)
            }
            _ => Tick::Nothing,
        }
    }
}
