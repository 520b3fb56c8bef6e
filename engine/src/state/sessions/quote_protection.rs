//! Quote protection: how much the quotes of a session may trade in a given time (docs/rulebook.md
//! §1.4).

use crate::collections::hash::{mix, mix_i128};
use crate::snapshot::{Reader, SnapshotError, Writer};

/// Limit and sum of one session.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QuoteProtection {
    /// Largest sum of price × quantity, 10^-16; 0: no protection.
    pub notional_max: i128,
    /// Time in which it is added up, from the first trade.
    pub window_ns: u64,
    begun: u64,
    traded: i128,
    state: State,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum State {
    #[default]
    Quoting,
    /// The limit was exceeded, and the quotes are still to be cancelled.
    Exceeded,
    /// They were cancelled, and new ones are rejected.
    Pulled,
}

impl QuoteProtection {
    /// Sets the limit.
    pub(crate) fn define(&mut self, notional_max: i128, window_ns: u64) {
        self.notional_max = notional_max;
        self.window_ns = window_ns;
        if notional_max == 0 {
            self.state = State::Quoting;
        }
    }

    /// Adds a trade of a quote. `true`: with it the limit is exceeded.
    pub(crate) fn add(&mut self, now: u64, notional: i128) -> bool {
        if self.notional_max == 0 || self.state != State::Quoting {
            return false;
        }
        if now - self.begun >= self.window_ns {
            self.begun = now;
            self.traded = 0;
        }
        self.traded += notional;
        if self.traded > self.notional_max {
            self.state = State::Exceeded;
        }
        self.state == State::Exceeded
    }

    /// Whether the quotes are to be cancelled now. Returns `true` once.
    pub(crate) fn pulls(&mut self) -> bool {
        let pulls = self.state == State::Exceeded;
        if pulls {
            self.state = State::Pulled;
        }
        pulls
    }

    /// Whether new quotes are rejected.
    pub(crate) fn rejects(&self) -> bool {
        self.state != State::Quoting
    }

    /// The client has cancelled its quotes, and may quote again.
    pub(crate) fn reset(&mut self) {
        self.state = State::Quoting;
        self.traded = 0;
        self.begun = 0;
    }

    pub(crate) fn hash(&self, hash: u64) -> u64 {
        if *self == Self::default() {
            return hash; // As before there was a protection.
        }
        let hash = mix(mix(hash, self.window_ns), self.begun ^ (self.state as u64) << 62);
        mix_i128(mix_i128(hash, self.notional_max), self.traded)
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let Self { notional_max, window_ns, begun, traded, state } = *self;
        w.i128(notional_max);
        w.u64(window_ns);
        w.u64(begun);
        w.i128(traded);
        w.flag(state == State::Pulled);
    }

    pub(crate) fn load(r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let notional_max = r.i128()?;
        let window_ns = r.u64()?;
        let begun = r.u64()?;
        let traded = r.i128()?;
        let state = if r.flag()? { State::Pulled } else { State::Quoting };
        Ok(Self { notional_max, window_ns, begun, traded, state })
    }
}
