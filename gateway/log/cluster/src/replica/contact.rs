//! When a follower has last heard its leader. If it is elected, that tells a failover from an outage.

/// A longer gap between two turns is a pause of this process. For as long after one, messages may be
/// as old as the pause.
pub const PAUSE_NS: u64 = 1_000_000_000;

#[derive(Default)]
pub struct LeaderContact {
    pub last: Option<u64>,
    last_turn: u64,
    fresh_from: u64,
}

impl LeaderContact {
    pub fn on_turn(&mut self, now: u64, hears_leader: bool) {
        if self.last.is_some() && now > self.last_turn + PAUSE_NS {
            self.fresh_from = now + PAUSE_NS;
        }
        self.last_turn = now;
        if hears_leader && now >= self.fresh_from {
            self.last = Some(now);
        }
    }
}
