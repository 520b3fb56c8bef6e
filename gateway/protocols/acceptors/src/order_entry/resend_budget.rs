//! Bounds what a connection's resends cost the thread that reads all sessions' message stores.
//!
//! The cost is one read for each piece, however few messages it has. A connection may read its
//! whole history a few times at full speed. Further pieces are delayed, never rejected.

use storage::derived::shadow_engine::PIECE_MESSAGES;

/// How often the whole history can be resent without a delay.
const FREE_HISTORIES: u64 = 4;
/// The time that each further piece costs: 200 pieces a second.
const PIECE_NS: u64 = 5_000_000;
/// Unused time that can be spent at once.
const BURST_NS: u64 = 1_000_000_000;

#[derive(Default)]
pub(super) struct ResendBudget {
    free_pieces_used: u64,
    paid_until: u64,
}

impl ResendBudget {
    /// Pays for one piece of a session with this many messages. `false`: it must wait.
    pub(super) fn try_spend(&mut self, now: u64, messages: u64) -> bool {
        if self.free_pieces_used < messages / PIECE_MESSAGES as u64 * FREE_HISTORIES {
            self.free_pieces_used += 1;
            return true;
        }
        let due = self.paid_until.max(now.saturating_sub(BURST_NS)) + PIECE_NS;
        if due <= now {
            self.paid_until = due;
        }
        due <= now
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_storm_gets_four_histories_and_then_200_pieces_a_second() {
        let mut budget = ResendBudget::default();
        let mut taken = |now| (0..10_000).filter(|_| budget.try_spend(now, 6400)).count();
        let start = 100 * BURST_NS;
        assert_eq!(taken(start), 4 * 100 + 200);
        assert_eq!(taken(start + BURST_NS / 10), 20);
        assert_eq!(taken(start + 60 * BURST_NS), 200, "idle time is not saved up");
    }
}
