//! Converts the state when a log moves to newer rules.

use crate::log::Rules;
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::trades::NewestTrade;
use crate::state::tasks::Sweep;
use crate::state::work_limits::WorkLimits;
use sbe_schemas::header::Message;
use sbe_schemas::internal::Recap;
use sbe_schemas::journal as j;

impl Engine {
    /// Logs depend on the order of the steps, which is not that of the versions.
    pub(crate) fn convert_state(&mut self, before: Rules, sink: &mut Output<'_>) {
        let rules = self.rules;
        let begins = |condition: fn(Rules) -> bool| condition(rules) && !condition(before);
        if begins(Rules::groups_trailing_stops) {
            self.group_trailing_stops();
        }
        if begins(Rules::bounds_work) {
            self.venue.work = WorkLimits::of(&j::VenueDefine::ZERO);
            self.books.charge_pages_to_first_orders();
        }
        if begins(Rules::has_extensions) {
            self.note_details_of_open_orders();
        }
        if self.rules > before && (!before.has_extensions() || self.rules.announces_every_change())
        {
            self.announce_rules(sink);
        }
        if begins(Rules::derives_trading_state) {
            self.adopt_trading_state();
        }
        if begins(Rules::tracks_approvals) {
            self.admin.controls.approvals.begin_expiry(self.now);
            self.admin.controls.has_only_first_deposits = self.risk.money().assets_len() == 0;
        }
        if begins(Rules::keeps_recaps) {
            // A host that started from a snapshot has fewer recaps than one that replayed the log,
            // so all hosts begin without any.
            self.recaps.fill(Recap::EMPTY);
            self.instruments.iter_mut().for_each(|i| i.newest_trade = NewestTrade::NONE);
        }
        if begins(Rules::has_market_price) {
            self.adopt_market_prices();
        }
        if begins(Rules::separates_hub_firms) {
            self.adopt_hub_firms();
        }
        if begins(Rules::trails_remaining_trades) {
            self.trailing.adopt_beginnings(self.trade_id);
        }
        if begins(Rules::has_auction_collars) {
            self.adopt_collars();
        }
        if begins(Rules::ends_extensions) {
            self.adopt_auction_bounds(before);
        }
        if begins(Rules::confirms_receipt) {
            self.adopt_undelivered();
        }
        if begins(Rules::keeps_users_in_firms) {
            self.adopt_users_in_firms();
        }
        if begins(Rules::anchors_static_bands) {
            self.tasks_mut().sweep = Some(Sweep::Anchors(InstrumentIndex(0)));
        }
        if begins(Rules::announces_stalls) {
            self.adopt_dead_man_terms();
        }
        if begins(Rules::shares_halts) {
            self.adopt_shared_halts();
        }
        if begins(Rules::publishes_unmatched_surplus) {
            self.adopt_unmatched_surplus();
        }
    }
}
