//! What the members do, and what they expect of it.

use super::{Market, Progress};
use crate::comparison::days::{decimal, verb};
use engine::state::book::{Kind, opposite};
use engine::state::market::instrument::Instrument;
use sbe_schemas::types::{Phase, Side};

pub(super) const COUNT: usize = 4;
const MAKER: &str = "s1:";
const TRADER: &str = "s2:";
const INVESTOR: &str = "s3:";
const BYSTANDER: &str = "s4:";

impl Market {
    /// The maker quotes around the fair price, within the narrowest protection.
    pub(super) fn quote_anew(&mut self) {
        self.act(&format!("{MAKER} mass {} cancel session", self.name('C')));
        for side in Side::ALL {
            let lots = self.random.pick(&[20, 100, 1000]);
            self.enter(MAKER, 'Q', side, lots, self.price_behind(side, 5), "");
        }
    }

    /// The maker goes away, from one side or from both.
    pub(super) fn thin_out(&mut self) {
        let sides = self.random.pick(&["", " buys", " sells"]);
        self.act(&format!("{MAKER} mass {} cancel session{sides}", self.name('C')));
    }

    pub(super) fn leave_stop(&mut self) {
        let side = self.random.pick(&Side::ALL);
        let distance = self.random.pick(&[10, 50, 150]);
        let beyond = decimal(self.price_behind(opposite(side), distance));
        let trigger = match self.random.between(0, 5) {
            0 => format!("touched={}", decimal(self.price_behind(side, distance))),
            1 => format!("trail={}", decimal(self.fair_price * distance / 1000)),
            2 => format!("@ {beyond} stop={beyond}"),
            _ => format!("stop={beyond}"),
        };
        let lots = self.random.pick(&[5, 10, 150]);
        self.act(&format!("{INVESTOR} {} {} {lots} {trigger} gtc", verb(side), self.name('S')));
    }

    /// The market may pass it while nobody trades.
    pub(super) fn leave_limit_order(&mut self) {
        let side = self.random.pick(&Side::ALL);
        self.enter(INVESTOR, 'L', side, 10, self.price_behind(side, 10), " gtc");
    }

    /// A bid at one cent, or an offer at the highest price.
    pub(super) fn leave_lone_order(&mut self) {
        let side = self.random.pick(&Side::ALL);
        let price = if side == Side::Buy { 1 } else { self.instrument().ticks_max };
        self.enter(BYSTANDER, 'X', side, 1000, price, " gtc");
    }

    pub(super) fn join_call(&mut self) {
        if self.random.chance(800) {
            self.quote_anew();
        }
        if self.random.chance(200) {
            self.leave_lone_order();
        }
        if self.random.chance(500) && self.has_sign_of_price() {
            let side = self.random.pick(&Side::ALL);
            let lots = self.random.pick(&[10, 200]);
            self.act(&format!("{TRADER} {} {} {lots} market", verb(side), self.name('M')));
        }
    }

    pub(super) fn trade_at_market(&mut self) {
        if !self.has_sign_of_price() {
            return;
        }
        let side = self.random.pick(&Side::ALL);
        let is_due_to_trade = self.is_quoted_tightly() && !self.has_stated_limits();
        let name = self.name('M');
        let lots = self.random.pick(&[1, 10, 200]);
        self.act(&format!("{TRADER} {} {name} {lots} market", verb(side)));
        self.wait_for_auction();
        if is_due_to_trade {
            self.judge(Progress::MarketOrderTrades, self.traded.contains(&name));
        }
    }

    /// Two members offer each other the fair price. One of them may trade with a better order.
    pub(super) fn meet(&mut self) {
        let (price, guarantee) = match (self.has_stated_limits(), self.last_close) {
            (false, _) => (self.fair_price, Progress::MembersMeet),
            (true, Some(close)) if self.may_meet_near(close) => {
                (self.price_in_band(close), Progress::MembersMeetWithinBand)
            }
            (true, _) => return drop(self.enter_both_sides(self.fair_price)),
        };
        let names = self.enter_both_sides(price);
        self.wait_for_auction();
        self.judge(guarantee, names.iter().any(|name| self.traded.contains(name)));
    }

    fn enter_both_sides(&mut self, price: i64) -> [String; 2] {
        let first = self.random.pick(&Side::ALL);
        [(TRADER, first), (BYSTANDER, opposite(first))]
            .map(|(member, side)| self.enter(member, 'L', side, 2, price, ""))
    }

    /// Whether only a static band around yesterday's close limits the prices. An auction that trades
    /// moves the band.
    fn may_meet_near(&self, close: i64) -> bool {
        let is_first_trade_of_day = self.instrument().last == close;
        self.listing.dynamic_bps == 0 && (is_first_trade_of_day || !self.listing.has_auctions)
    }

    /// As near to the fair price as the band permits.
    fn price_in_band(&self, centre: i64) -> i64 {
        let distance = centre * self.listing.static_bps / 10_000;
        self.fair_price.clamp(centre - distance, centre + distance)
    }

    /// Whether the venue has chosen that its bands may stop trading.
    fn has_stated_limits(&self) -> bool {
        self.listing.states_reject && self.listing.static_bps + self.listing.dynamic_bps != 0
    }

    /// Whether the maker's bid and offer are the best ones, with more than a stray quantity.
    fn is_quoted_tightly(&self) -> bool {
        let engine = &self.play.rig.engine;
        let is_quoted = |side| {
            engine.books().first(0, Kind::Shown, side).is_some_and(|slot| {
                let order = engine.order(slot);
                order.ticks == self.price_behind(side, 5) && order.open_lots() > 2
            })
        };
        self.instrument().phase == Phase::Continuous && Side::ALL.into_iter().all(is_quoted)
    }

    /// Whether there is a trade or a quote that a lone order is far from.
    fn has_sign_of_price(&self) -> bool {
        let engine = &self.play.rig.engine;
        let orders = Side::ALL.into_iter().flat_map(|it| engine.books().walk(0, Kind::Shown, it));
        let mut prices = orders.map(|slot| engine.order(slot).ticks);
        let lone_prices = [1, self.instrument().ticks_max];
        self.instrument().market_price() != 0 || prices.any(|price| !lone_prices.contains(&price))
    }

    fn enter(
        &mut self,
        member: &str,
        kind: char,
        side: Side,
        lots: i64,
        price: i64,
        terms: &str,
    ) -> String {
        let name = self.name(kind);
        self.act(&format!("{member} {} {name} {lots} @ {}{terms}", verb(side), decimal(price)));
        name
    }

    /// A bid so many thousandths below the fair price, or an offer above it.
    fn price_behind(&self, side: Side, thousandths: i64) -> i64 {
        let distance = self.fair_price * thousandths / 1000;
        if side == Side::Buy { self.fair_price - distance } else { self.fair_price + distance }
    }

    fn name(&self, kind: char) -> String {
        format!("{kind}{}", self.story.len())
    }

    fn instrument(&self) -> &Instrument {
        &self.play.rig.engine.instruments()[0]
    }
}
