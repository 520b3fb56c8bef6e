//! The days of the market: its listing, hours, holidays, outages, and the moves of its price.

use super::{Listing, Market, members};
use sbe_schemas::types::Phase;
use sbe_schemas::units::{NS_PER_DAY, NS_PER_S};

const NS_PER_MINUTE: u64 = 60 * NS_PER_S;

/// Changes of the fair price, in thousandths of it.
const OVERNIGHT_MOVES: [i64; 12] =
    [1000, 1000, 1000, 1000, 1010, 990, 1060, 940, 1250, 800, 3000, 333];
const INTRADAY_MOVES: [i64; 12] =
    [1005, 995, 1005, 995, 1020, 980, 1040, 960, 1250, 800, 3000, 333];

impl Market {
    pub(super) fn list(&mut self, band_action: &str) {
        let Listing { static_bps, dynamic_bps, protection_bps, .. } = self.listing;
        self.act(&format!(
            "instrument ACME static={static_bps} dynamic={dynamic_bps} protection={protection_bps} \
             action={band_action} volatility=30s"
        ));
        self.act("operator: phase ACME closed");
        if self.listing.has_reference {
            self.act("operator: reference ACME 100");
        }
    }

    /// From 09:00 to 09:00. The trading day ends at 17:00.
    pub(super) fn live_through_day(&mut self) {
        let is_holiday = self.random.chance(100);
        if !is_holiday {
            self.move_price(&OVERNIGHT_MOVES);
            self.open();
            while self.minute() < 14 * 60 {
                self.trade_for_a_while();
            }
            self.close();
        }
        self.wait_until(33 * 60);
        let last = self.play.rig.engine.instruments()[0].last;
        self.last_close = (last != 0).then_some(last);
    }

    fn open(&mut self) {
        if self.listing.has_auctions {
            self.begin_phase("opening", 9 * 60 + 1);
            self.join_call();
        }
        self.begin_phase("continuous", 9 * 60 + 5);
        self.wait_for_auction();
    }

    fn close(&mut self) {
        if self.listing.has_auctions {
            self.begin_phase("closing", 16 * 60 + 40);
            self.join_call();
        }
        let minute = self.random.pick(&[50, 60]);
        self.begin_phase("closed", 16 * 60 + minute);
    }

    fn trade_for_a_while(&mut self) {
        match self.random.between(0, 99) {
            0..25 => {
                self.move_price(&INTRADAY_MOVES);
                self.quote_anew();
            }
            25..35 => self.quote_anew(),
            35..42 => self.thin_out(),
            42..57 => self.leave_stop(),
            57..62 => self.leave_limit_order(),
            62..67 => self.leave_lone_order(),
            67..82 => self.trade_at_market(),
            82..98 => self.meet(),
            _ => self.suffer_outage(),
        }
        self.wait_for_auction();
        self.act("wait 20m");
    }

    /// The leader begins and ends the recovery by itself.
    fn suffer_outage(&mut self) {
        self.act("~ 30m");
        self.act("restart");
        self.act("operator: recover");
        for member in 1..=members::COUNT {
            self.act(&format!("s{member}: logon"));
        }
        self.act("operator: reopen");
    }

    /// The fair price stays far from the lone orders.
    fn move_price(&mut self, moves: &[i64]) {
        let moved = self.fair_price * self.random.pick(moves) / 1000;
        if (1000..=50_000).contains(&moved) {
            self.fair_price = moved;
        }
    }

    /// A call that does not end within its 60 extensions is left to the members' next trial.
    pub(super) fn wait_for_auction(&mut self) {
        for _ in 0..=60 {
            if self.play.rig.engine.instruments()[0].phase != Phase::Continuous {
                self.act("wait 30s");
            }
        }
    }

    fn begin_phase(&mut self, phase: &str, minute: u64) {
        let time = format!("{:02}:{:02}", minute / 60, minute % 60);
        self.act(&format!("operator: schedule 0 once at {time} {phase} of ACME"));
        self.wait_until(minute);
    }

    /// Counts from today's midnight.
    fn wait_until(&mut self, minute: u64) {
        let wait_ns = minute * NS_PER_MINUTE - self.play.rig.now % NS_PER_DAY;
        self.act(&format!("wait {}s", wait_ns.div_ceil(NS_PER_S)));
    }

    fn minute(&self) -> u64 {
        self.play.rig.now % NS_PER_DAY / NS_PER_MINUTE
    }
}
