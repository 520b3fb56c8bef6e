//! Deadlines of a client: messages that it must send again, and a sign of life. There are none
//! under rules 1.

use crate::collections::hash::mix;
use crate::log::event::Conn;
use crate::snapshot::{Reader, SnapshotError, Writer};

/// What the venue waits for; `rules/session/awaited.rs` acts when the time is over.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Awaited {
    /// Missing messages that the venue has requested.
    pub(crate) resend: Option<AwaitedResend>,
    /// Another connection wants to log on: until this time the client must send something.
    pub(crate) sign_of_life: Option<u64>,
    /// The confirmation of the Logout at the end of the session's hours.
    pub(crate) logout: Option<AwaitedLogout>,
    /// When the client is asked to confirm its reports. Since rules 18.
    pub(crate) probe: Option<u64>,
}

/// See [`Awaited::logout`]. Since rules 17.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AwaitedLogout {
    pub(crate) conn: Conn,
    pub(crate) due: u64,
    /// The delay of cancel on disconnect without a confirmation; `None`: the orders stay.
    pub(crate) grace_if_lost: Option<u64>,
}

/// See [`Awaited::resend`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AwaitedResend {
    /// The next check.
    pub(crate) due: u64,
    /// The expected MsgSeqNum at the last check.
    pub(crate) next_in: u64,
    /// The messages were requested a second time.
    pub(crate) is_requested_again: bool,
}

impl Awaited {
    /// The earliest deadline.
    pub(crate) fn due(&self) -> Option<u64> {
        [
            self.resend.map(|resend| resend.due),
            self.sign_of_life,
            self.probe,
            self.logout.map(|logout| logout.due),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    pub(crate) fn hash(&self, hash: u64) -> u64 {
        let Self { resend, sign_of_life, logout: _, probe: _ } = self;
        let hash = sign_of_life.map_or(hash, |time| mix(hash, time));
        resend.map_or(hash, |AwaitedResend { due, next_in, is_requested_again }| {
            mix(mix(hash, due), next_in << 1 | u64::from(is_requested_again))
        })
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let Self { resend, sign_of_life, logout: _, probe: _ } = *self;
        w.option(sign_of_life);
        w.flag(resend.is_some());
        if let Some(AwaitedResend { due, next_in, is_requested_again }) = resend {
            w.u64(due);
            w.u64(next_in);
            w.flag(is_requested_again);
        }
    }

    pub(crate) fn load(r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let sign_of_life = r.option()?;
        let resend = if r.flag()? {
            Some(AwaitedResend { due: r.u64()?, next_in: r.u64()?, is_requested_again: r.flag()? })
        } else {
            None
        };
        Ok(Self { resend, sign_of_life, logout: None, probe: None })
    }
}
