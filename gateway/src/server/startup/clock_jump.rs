//! Warns when a host starts with a clock far ahead of its log.
//!
//! A single host cannot tell a wrong clock from downtime, so this never stops or delays the start.

use engine::Engine;
use engine::state::book::slot::Slot;
use sbe_schemas::types::TimeInForce;
use sbe_schemas::units::NS_PER_HOUR;

/// Longer than a weekend with two holidays. Such a gap is reported even if no order expires.
const UNUSUAL_GAP_HOURS: u64 = 5 * 24;

/// Called after the replay, before the first batch with the time `now` is logged.
pub(super) fn warn(engine: &Engine, now: u64) {
    let hours = now.saturating_sub(engine.now()) / NS_PER_HOUR;
    if engine.sessions().is_empty() || hours == 0 {
        return;
    }
    let orders = orders_expired_at(engine, now);
    let from = engine.seq() + 1;
    if orders > 0 || hours >= UNUSUAL_GAP_HOURS {
        tracing::warn!(
            "the clock is {hours} h ahead of the last command in the log: {orders} of {} open \
             orders will expire. If the clock is wrong, stop the venue, correct the clock and run \
             `portcullis journal truncate DIR --from {from}`",
            engine.open_orders()
        );
    }
}

fn orders_expired_at(engine: &Engine, now: u64) -> usize {
    let books = engine.books();
    let has_day_ended = engine.day_ends() <= now;
    let open = (0..books.used_slots()).map(Slot).filter(|slot| books.lives(*slot));
    open.map(|slot| engine.order(slot))
        .filter(|order| {
            (1..=now).contains(&order.expire_time)
                || has_day_ended && order.time_in_force == TimeInForce::Day
        })
        .count()
}
