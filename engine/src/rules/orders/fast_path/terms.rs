//! The checks of price and quantity that new orders and replaces share.

use crate::rules::orders::validation::{is_through_collar, post_only_price};
use crate::state::book::opposite;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::market::instrument::Instrument;
use crate::state::sessions::permissions::terms_of;
use crate::state::sessions::session::Session;
use crate::state::units::{Lots, TickPrice};
use sbe_schemas::types::{Conditions, OrdType, Phase, Side, TimeInForce};

/// Where and how a new or replaced order would enter its book.
#[derive(Clone, Copy)]
pub(super) struct Placement {
    pub(super) instrument: InstrumentIndex,
    pub(super) side: Side,
    pub(super) ord_type: OrdType,
    pub(super) time_in_force: TimeInForce,
    pub(super) conditions: Conditions,
    pub(super) price: TickPrice,
    pub(super) lots: Lots,
}

/// A limit price that is a whole number of ticks within the instrument's range.
#[inline(always)]
pub(super) fn limit_price(i: &Instrument, price: i64) -> Option<TickPrice> {
    let price = i.tick_price(price)?;
    if price.0 > i.ticks_max { None } else { Some(price) }
}

/// A quantity that the instrument accepts in continuous trading.
#[inline(always)]
pub(super) fn tradable_lots(i: &Instrument, qty: i64) -> Option<Lots> {
    if qty > i.quantity_max || i.phase != Phase::Continuous {
        return None;
    }
    i.whole_lots(qty)
}

/// Whether [`Engine::passes_special_checks`] has anything to check.
#[inline(always)]
pub(super) fn has_special_checks(s: &Session, i: &Instrument, conditions: Conditions) -> bool {
    (conditions != Conditions::EMPTY) | s.restricted.any() | i.has_price_rules()
}

impl Engine {
    /// Tick table, static band, minimum notional, collar, post-only and permissions. Any other
    /// condition fails.
    #[inline(never)]
    pub(super) fn passes_special_checks(&self, at: SessionIndex, order: &Placement) -> bool {
        let Placement { instrument, side, ord_type, time_in_force, conditions, price, lots } =
            *order;
        let i = &self.instruments[instrument];
        let best = || self.books.best_of(instrument.0, opposite(side));
        let has_valid_price = match ord_type {
            OrdType::Limit => {
                (!i.tick_table.is_set() || i.tick_table.check(i.wire_price(price)).is_ok())
                    && !i.is_outside_band(price.0)
                    && !self.is_too_small(instrument, price, lots, Lots::ZERO)
                    && (i.bands.collar_bps == 0
                        || !is_through_collar(i, side, Some(price.0), best()))
            }
            _ => !self.has_minimum(instrument),
        };
        let posts = || {
            conditions == Conditions::POST_ONLY
                && ord_type == OrdType::Limit
                && time_in_force != TimeInForce::ImmediateOrCancel
                && post_only_price(i, side, price.0, conditions, best()).is_some()
        };
        let terms = || terms_of(ord_type, time_in_force, conditions, false, false);
        has_valid_price
            && (conditions == Conditions::EMPTY || posts())
            && (!self.sessions[at].restricted.any()
                || self.permitted(at, instrument, terms()).is_ok())
    }
}
