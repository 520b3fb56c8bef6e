//! Scripts of short trading days without an operator.
//!
//! A seed chooses the bands, the limits, and the parts of the day: an open after an overnight gap,
//! continuous trading, an outage, and a close or an open night before the next
//! morning. The script does not depend on any
//! event, so every rules version gets the same commands. Client 1 has the limits, client 2 is a hub,
//! and client 3 has session hours.

use crate::oracle::random::Random;
use sbe_schemas::types::Side;

/// Longer than any call that ends by itself.
pub(super) const UNTIL_CALL_ENDS: &str = "wait 45m";

const CLIENTS: i64 = 4;
/// The price of the evening before, in ticks of 0.01.
const LAST_CLOSE: i64 = 10_000;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Period {
    Opening,
    Continuous,
    Closing,
}

struct Day {
    random: Random,
    script: Vec<String>,
    /// The price around which members enter their orders.
    fair_price: i64,
    /// Limit orders that a later line can amend.
    orders: Vec<LimitOrder>,
    /// The last offer of client 1's quote.
    quoted_offer: Option<String>,
    /// Minutes after midnight, rounded down.
    minute: u64,
}

#[derive(Clone)]
struct LimitOrder {
    sender: String,
    name: String,
    lots: i64,
    price: i64,
}

pub(super) fn script_of_day(seed: u64) -> Vec<String> {
    let mut day = Day {
        random: Random(seed),
        script: vec![format!("venue sessions={CLIENTS} feed")],
        fair_price: LAST_CLOSE,
        orders: Vec::new(),
        quoted_offer: None,
        minute: 9 * 60,
    };
    day.set_up(!seed.is_multiple_of(20));
    if day.random.chance(500) {
        day.open();
    }
    day.trade(Period::Continuous);
    if day.random.chance(100) {
        day.fail();
        day.trade(Period::Continuous);
    }
    if day.random.chance(500) {
        day.close();
        if day.random.chance(250) {
            day.begin_next_morning();
        }
    } else if day.random.chance(400) {
        day.trade_through_night();
    }
    day.script
}

impl Day {
    fn set_up(&mut self, has_reference: bool) {
        let random = &mut self.random;
        let instrument = format!(
            "instrument ACME static={} dynamic={} protection={} collar={} action={} \
             volatility={} indicative={} base=ACM quote=USD",
            random.pick(&[0, 0, 1000, 2000]),
            random.pick(&[0, 200, 500]),
            random.pick(&[0, 0, 300, 500]),
            random.pick(&[0, 0, 0, 1000]),
            random.pick(&["reject", "auction"]),
            random.pick(&["30s", "60s"]),
            random.pick(&["0s", "20s"]),
        );
        self.add(instrument);
        if has_reference {
            self.add("operator: reference ACME 100");
        }
        self.add("s3: buy L0 1 @ 100");
        self.add("s4: sell L0 1 @ 100");
        self.add("operator: hours 3 08:00 17:30");
        if self.random.chance(600) {
            let limit = self.random.pick(&[3000, 6000, 100_000]);
            self.add(format!("operator: firm 1 notional={limit}"));
        }
        if self.random.chance(300) {
            self.add("operator: account 1/ACCOUNT1 funded");
            self.add("operator: deposit 8000 USD to 1/ACCOUNT1");
            self.add("operator: deposit 80 ACM to 1/ACCOUNT1");
        }
    }

    fn open(&mut self) {
        self.begin_phase("closed", self.minute + 1);
        let call = self.random.pick(&["opening", "opening", "preopen"]);
        self.begin_phase(call, self.minute + 1);
        self.move_price(&[0, 0, 0, 0, 10, 10, 10, 20, 60, 120, 250]);
        self.trade(Period::Opening);
        self.end_call("continuous", self.minute + 2);
    }

    /// The close may be just before the end of the day, or at it.
    fn close(&mut self) {
        self.begin_phase("closing", 16 * 60 + 40);
        self.move_price(&[0, 0, 0, 0, 0, 10, 10, 60]);
        self.trade(Period::Closing);
        let minute = self.random.pick(&[50, 50, 59, 60]);
        self.end_call("closed", 16 * 60 + minute);
    }

    fn begin_next_morning(&mut self) {
        self.add("wait 15h");
        self.minute -= 9 * 60;
        self.add("s3: logon anew");
        self.open();
    }

    fn trade_through_night(&mut self) {
        self.move_price(&[0, 60, 90]);
        self.enter_at(Side::Buy, 500, self.fair_price, " ioc");
        self.enter_at(Side::Sell, 5, self.fair_price, " gtc");
        self.enter_at(Side::Buy, 5, self.fair_price, "");
        self.add("wait 23h");
        self.add("s3: logon anew");
        self.move_price(&[0, 30, 90]);
        self.trade(Period::Continuous);
    }

    /// An outage, which the leader ends with a recovery.
    fn fail(&mut self) {
        self.add("~ 2m");
        self.minute += 2;
        self.add("restart");
        self.add("operator: recover");
        for client in 1..=CLIENTS {
            self.add(format!("s{client}: logon"));
        }
        self.cancel();
        self.add("operator: reopen");
        self.wait_until_call_ends();
    }

    fn trade(&mut self, period: Period) {
        for side in Side::ALL {
            if self.random.chance(850) {
                self.add_liquidity(side);
            }
        }
        for _ in 0..self.random.between(2, 9) {
            let side = self.random.pick(&Side::ALL);
            match self.random.between(0, 99) {
                0..25 => self.enter_limit_order(side, period),
                25..45 => self.enter_market_order(side, period),
                45..52 => self.enter_stop(side),
                52..70 => self.quote(),
                70..78 => self.replace(),
                78..82 => self.cancel(),
                82..90 => self.add_liquidity(side),
                90..94 => self.enter_stub(side),
                94 => self.cross_far_away(),
                _ => self.move_price(&[10, 30, 60, 120]),
            }
        }
        if period == Period::Continuous {
            self.wait_until_call_ends();
        }
    }

    /// Moves the fair price up or down by one of these thousandths.
    fn move_price(&mut self, steps: &[i64]) {
        let step = self.random.pick(steps) * self.random.pick(&[1, -1]);
        self.fair_price += self.fair_price * step / 1000;
    }

    fn add_liquidity(&mut self, side: Side) {
        let behind = self.random.pick(&[5, 20, 50, 150, 400]);
        let lots = self.random.pick(&[10, 30, 100, 200]);
        let terms = self.random.pick(&["", "", "", " gtc", " show=5", " hidden"]);
        self.enter_at(side, lots, self.price_through(side, -behind), terms);
    }

    fn enter_limit_order(&mut self, side: Side, period: Period) {
        let through = self.random.pick(&[0, 20, 50, 150, 400]);
        let terms = match period {
            Period::Opening => self.random.pick(&["", "", " open", " gtc"]),
            Period::Continuous => self.random.pick(&["", "", " ioc", " fok", " close"]),
            Period::Closing => self.random.pick(&["", " close", " close", " gtc"]),
        };
        let lots = self.random.between(1, 40);
        self.enter_at(side, lots, self.price_through(side, through), terms);
    }

    /// An order that is never meant to trade.
    fn enter_stub(&mut self, side: Side) {
        self.enter_at(side, 1000, if side == Side::Buy { 1 } else { 10 * LAST_CLOSE }, " gtc");
    }

    /// Two mistaken orders that match.
    fn cross_far_away(&mut self) {
        let price = self.random.pick(&[LAST_CLOSE / 10, LAST_CLOSE * 10]);
        let lots = self.random.pick(&[1, 1, 500]);
        for side in Side::ALL {
            self.enter_at(side, lots, price, "");
        }
    }

    fn enter_at(&mut self, side: Side, lots: i64, price: i64, terms: &str) {
        let order = LimitOrder { sender: self.sender(), name: self.name('L'), lots, price };
        let LimitOrder { sender, name, .. } = &order;
        self.add(format!("{sender} {} {name} {lots} @ {}{terms}", verb(side), decimal(price)));
        self.orders.push(order);
    }

    fn enter_market_order(&mut self, side: Side, period: Period) {
        let terms = match period {
            Period::Opening => self.random.pick(&["", " open"]),
            Period::Continuous => self.random.pick(&["", "", " close"]),
            Period::Closing => self.random.pick(&["", " close"]),
        };
        let lots = self.random.pick(&[1, 5, 10, 20, 20, 150]);
        let sender = self.sender();
        self.add(format!("{sender} {} {} {lots} market{terms}", verb(side), self.name('M')));
    }

    fn enter_stop(&mut self, side: Side) {
        let distance = self.random.pick(&[30, 100, 300]);
        let trigger = if self.random.chance(300) {
            format!("trail={}", decimal(distance))
        } else {
            format!("stop={}", decimal(self.price_through(side, distance)))
        };
        let lots = self.random.pick(&[5, 20, 150]);
        let sender = self.sender();
        self.add(format!("{sender} {} {} {lots} {trigger}", verb(side), self.name('S')));
    }

    /// A market maker often changes one side only.
    fn quote(&mut self) {
        let [bid, offer] = Side::ALL.map(|side| {
            let behind = self.random.pick(&[10, 50]);
            let lots = self.random.pick(&[5, 10, 25]);
            format!("{lots}@{}", decimal(self.price_through(side, -behind)))
        });
        let offer = match self.quoted_offer.take() {
            Some(earlier) if self.random.chance(600) => earlier,
            _ => offer,
        };
        self.add(format!("s1: quote {} {bid}/{offer}", self.script.len()));
        self.quoted_offer = Some(offer);
    }

    fn replace(&mut self) {
        let Some(LimitOrder { sender, name, lots, price }) = self.take_order() else { return };
        let lots = (lots + self.random.pick(&[0, 0, -5, 5])).max(1);
        let price = (price + self.random.pick(&[0, -30, 30, 300])).max(1);
        let new_name = self.name('L');
        self.add(format!("{sender} replace {name} as {new_name} {lots} @ {}", decimal(price)));
        self.orders.push(LimitOrder { sender, name: new_name, lots, price });
    }

    fn cancel(&mut self) {
        if let Some(LimitOrder { sender, name, .. }) = self.take_order() {
            self.add(format!("{sender} cancel {name} as {}", self.name('C')));
        }
    }

    fn take_order(&mut self) -> Option<LimitOrder> {
        let last = self.orders.len().checked_sub(1)?;
        Some(self.orders.remove(self.random.between(0, last as i64) as usize))
    }

    /// Lets the schedule begin a phase, and waits for it.
    fn begin_phase(&mut self, phase: &str, minute: u64) {
        let time = format!("{:02}:{:02}", minute / 60, minute % 60);
        self.add(format!("operator: schedule 0 once at {time} {phase} of ACME"));
        self.add(format!("wait {}m", minute - self.minute));
        self.minute = minute;
    }

    fn end_call(&mut self, next_phase: &str, minute: u64) {
        self.begin_phase(next_phase, minute);
        self.wait_until_call_ends();
    }

    fn wait_until_call_ends(&mut self) {
        self.add(UNTIL_CALL_ENDS);
        self.minute += 45;
    }

    fn sender(&mut self) -> String {
        match self.random.between(1, CLIENTS) {
            2 => format!("s2: for {}", self.random.pick(&["FUND", "BANK"])),
            client => format!("s{client}:"),
        }
    }

    fn name(&self, kind: char) -> String {
        format!("{kind}{}", self.script.len())
    }

    /// A buyer's price above the fair one, or a seller's below it.
    fn price_through(&self, side: Side, ticks: i64) -> i64 {
        if side == Side::Buy { self.fair_price + ticks } else { self.fair_price - ticks }
    }

    fn add(&mut self, line: impl Into<String>) {
        self.script.push(line.into());
    }
}

pub(crate) const fn verb(side: Side) -> &'static str {
    match side {
        Side::Buy => "buy",
        Side::Sell => "sell",
    }
}

pub(crate) fn decimal(ticks: i64) -> String {
    format!("{}.{:02}", ticks / 100, ticks % 100)
}
