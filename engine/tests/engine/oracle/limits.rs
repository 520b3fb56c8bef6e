//! §11: the limit of fills, and the reserve of order slots and trailing stops.

use super::Oracle;
use super::order::{Class, Order, opposite};
use super::venue::ceil;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Allocation, OrdRejReason as No, SelfTrade};

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Limits {
    pub(super) fills_max: i64,
    trailing_max: usize,
    /// `None`: more than any test enters.
    orders_max: Option<usize>,
    reserve_percent: usize,
}

impl Oracle {
    pub(super) fn define_limits(&mut self, d: &j::VenueDefine) {
        self.venue = Some(*d);
        let some = |value: u32| (value != 0).then_some(value as usize);
        self.limits = Limits {
            fills_max: some(d.fills_max.get()).unwrap_or(10_000) as i64,
            trailing_max: some(d.trailing_stops_max.get()).unwrap_or(100_000),
            orders_max: some(d.orders_max.get()).or(self.limits.orders_max),
            reserve_percent: d.reserve_percent.get() as usize,
        };
    }

    pub(super) fn check_slots(&self, account: usize, count: usize) -> Result<(), No> {
        self.limits
            .orders_max
            .map_or(Ok(()), |size| self.check_table(size, account, count, |_| true))
    }

    pub(super) fn check_trailing_room(&self, account: usize) -> Result<(), No> {
        self.check_table(self.limits.trailing_max, account, 1, |order| order.distance.is_some())
    }

    fn check_table(
        &self,
        size: usize,
        account: usize,
        count: usize,
        uses: fn(&&Order) -> bool,
    ) -> Result<(), No> {
        let used = self.orders.values().filter(uses);
        let held = used.clone().filter(|order| order.account == account).count();
        match size.saturating_sub(used.count() + count - 1) {
            0 => Err(No::CapacityReached),
            free if free <= size * self.limits.reserve_percent / 100 && held >= free => {
                Err(No::CapacityReserved)
            }
            _ => Ok(()),
        }
    }

    /// Whether the book has the order's minimum, but only in too many pieces.
    pub(super) fn needs_too_many_fills(
        &self,
        slot: u32,
        minimum: i64,
        anchor: Option<i64>,
    ) -> bool {
        let order = self.order(slot);
        let (i, mode) = (&self.instruments[order.instrument], self.self_trade_mode(order));
        let is_own = |maker: &Order| mode != SelfTrade::Allow && self.is_own(order, maker);
        let makers = self
            .queue(order.instrument, opposite(order.side))
            .into_iter()
            .map(|slot| self.order(slot));
        let (whole, mut book): (Vec<&Order>, Vec<&Order>) = makers
            .filter(|maker| order.takes(maker.limit))
            .partition(|maker| maker.class() == Class::AllOrNone);
        book.retain(|maker| i.takes_trade(maker.limit, anchor));
        let is_small = minimum <= self.limits.fills_max && mode != SelfTrade::CancelOldest;
        if is_small || book.iter().map(|maker| maker.open()).sum::<i64>() < minimum {
            return false;
        }
        let of_others = |makers: &[&Order]| {
            makers.iter().filter(|maker| !is_own(maker)).map(|maker| maker.open()).sum::<i64>()
        };
        let mut fills = (1..=whole.len())
            .filter(|count| of_others(&whole[..*count]) <= order.open())
            .count() as i64;
        let mut traded = 0;
        for queue in book.chunk_by(|a, b| (a.limit, a.class()) == (b.limit, b.class())) {
            let (q, l) =
                (order.open() - traded, queue.iter().map(|maker| maker.open()).sum::<i64>());
            if i.allocation == Allocation::ProRata && queue[0].class() == Class::Shown && q < l {
                fills += queue
                    .iter()
                    .filter(|maker| maker.part * q / l >= i.minimum_lots.max(1))
                    .count() as i64;
            }
            let mut rest = minimum - traded;
            for maker in queue {
                fills += 1;
                rest -= if is_own(maker) { 0 } else { maker.part };
                if rest <= 0 || is_own(maker) && mode != SelfTrade::CancelOldest {
                    return fills > self.limits.fills_max;
                }
            }
            for maker in queue.iter().filter(|maker| !is_own(maker)) {
                fills += ceil((maker.open() - maker.part).min(rest), maker.display.unwrap_or(1));
            }
            traded += of_others(queue);
            if traded >= minimum {
                break;
            }
        }
        fills > self.limits.fills_max
    }
}
