//! Every fill reaches its owner over days with session hours and scheduled resets.
//!
//! Members stay away, hang up or fall silent, and the venue crashes. A session without hours sells to
//! their resting bids at any time.

mod hosts;
mod library;
mod library_delays;
mod members;
mod previous_version;
mod receipts;

use config::Config;
use engine::log::simulated::{Dice, Faults};
use members::{Member, Style};
use sbe_schemas::units::{NS_PER_DAY, NS_PER_S};
use simulator::venue::fake::Fake;
use simulator::venue::world::World;
use std::collections::BTreeSet;
use std::fmt::Write;
use testkit::fix_rules::cast::password_hash;

const BUYERS: [Style; 3] = [Style::Fix, Style::FixWithResetFlag, Style::Binary];
const DAYS: u64 = 5;

/// The hours end 100 s after the simulator's start. The next ones may follow at once.
fn config(is_gapless: bool) -> Config {
    let start = if is_gapless { "22:15" } else { "22:13" };
    let mut text = format!(
        "[[hours]]\nname = 'day'\nstart = '{start}'\nend = '22:15'\ntime_zone = 'UTC'\nreset = 'daily'\n\
         days = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday']\n"
    );
    for number in 0..=BUYERS.len() {
        writeln!(text, "[[instrument]]\nsymbol = 'I{number}'\ntick = '1'\nlot = '1'").unwrap();
        writeln!(text, "quantity_max = '10000'\nprice_max = '100'").unwrap();
        writeln!(text, "[[session]]\ncomp_id = 'M{number}'").unwrap();
        if BUYERS.get(number) == Some(&Style::Binary) {
            writeln!(text, "protocol = 'sbe'\nhmac_key = 'text:{}'", members::KEY).unwrap();
        } else {
            writeln!(text, "password_hash = '{}'", password_hash()).unwrap();
        }
        if number < BUYERS.len() {
            text += "hours = 'day'\n";
        }
    }
    let tables = ["instrument", "firm", "account", "session"];
    let empty = tables.into_iter().fold(testkit::rig::Config::demo(), testkit::rig::Config::remove);
    Config::parse(&empty.merge(&text).set("venue.reopen_ms", 0).to_string(), "hours").unwrap()
}

struct Run {
    world: World<Fake>,
    dice: Dice,
    buyers: [Member; BUYERS.len()],
    /// The fills that the seller has seen, by buyer.
    sold: [u64; BUYERS.len()],
    first_close: u64,
    is_gapless: bool,
    is_planted: bool,
}

impl Run {
    /// Each buyer has a resting bid.
    fn start(seed: u64, is_planted: bool) -> Self {
        let is_gapless = seed.is_multiple_of(2);
        let world = World::of_config(seed, config(is_gapless), Fake::new(seed, Faults::default()));
        let start = world.now();
        let mut run = Self {
            world,
            dice: Dice(seed),
            buyers: std::array::from_fn(|number| Member::new(number, BUYERS[number])),
            sold: [0; _],
            first_close: start + 100 * NS_PER_S,
            is_gapless,
            is_planted,
        };
        for number in 0..BUYERS.len() {
            run.log_on(number);
            run.buyers[number].order(&run.world, number, 1, 10_000);
            run.settle();
        }
        run
    }

    fn settle(&mut self) {
        for _ in 0..25 {
            self.world.step_on();
            self.buyers.iter_mut().for_each(|buyer| buyer.read(&self.world));
        }
    }

    fn log_on(&mut self, number: usize) {
        // The windows that have ended, and the time since the last one.
        let elapsed = self.world.now() + NS_PER_DAY - self.first_close;
        let since_close = elapsed % NS_PER_DAY;
        let is_open = self.is_gapless || since_close > NS_PER_DAY - 110 * NS_PER_S;
        if !is_open || since_close > NS_PER_DAY - NS_PER_S {
            return;
        }
        self.buyers[number].hang_up(&self.world);
        self.settle();
        let known = self.buyers[number].fills.len();
        let is_new_window = self.buyers[number].log_on(&mut self.world, elapsed / NS_PER_DAY);
        self.settle();
        if is_new_window && BUYERS[number] == Style::FixWithResetFlag && self.dice.hits(300) {
            // Its first attempt fails before it has read anything.
            self.buyers[number].fills.truncate(known);
            self.buyers[number].window = None;
            self.log_on(number);
        }
        if self.is_planted && is_new_window {
            self.buyers[number].fills.truncate(known);
        }
    }

    fn sell_to(&mut self, number: usize) {
        let mut seller = Member::new(BUYERS.len(), Style::FixWithResetFlag);
        seller.log_on(&mut self.world, 0);
        seller.order(&self.world, number, 2, 1);
        self.settle();
        seller.read(&self.world);
        assert_eq!(seller.fills.len(), 1);
        self.sold[number] += 1;
        seller.hang_up(&self.world);
    }

    fn act(&mut self) {
        let number = self.dice.below(BUYERS.len() as u64) as usize;
        match self.dice.below(25) {
            0 => self.world.crash(),
            1 | 2 => self.buyers[number].hang_up(&self.world),
            3..=5 => self.buyers[number].is_silent = true,
            6..=12 => {
                self.buyers[number].is_hasty = self.dice.hits(300);
                self.log_on(number);
                self.buyers[number].is_hasty = false;
            }
            _ => self.sell_to(number),
        }
        self.settle();
        self.buyers.iter_mut().for_each(|buyer| buyer.heartbeat(&self.world));
        self.settle();
        self.world.pass(self.dice.below(15) * NS_PER_S);
        self.settle();
    }
}

/// `is_planted`: what the venue carries into a new sequence is lost.
fn play(seed: u64, is_planted: bool) -> Result<(), String> {
    let mut run = Run::start(seed, is_planted);
    let start = run.first_close - 100 * NS_PER_S;
    for day in 1..=DAYS {
        (0..20).for_each(|_| run.act());
        run.world.pass(start + day * NS_PER_DAY - run.world.now());
        run.settle();
    }
    for number in 0..BUYERS.len() {
        run.log_on(number);
        let mut seen = BTreeSet::new();
        for fill in &run.buyers[number].fills {
            if !seen.insert(fill.cum_qty) && !fill.is_poss_resend {
                return Err(format!(
                    "buyer {number} got fill {} twice without notice",
                    fill.cum_qty
                ));
            }
        }
        if let Some(lost) = (1..=run.sold[number]).find(|cum_qty| !seen.contains(cum_qty)) {
            return Err(format!("buyer {number} lacks fill {lost}"));
        }
    }
    Ok(())
}

#[test]
fn every_fill_reaches_its_owner() {
    for seed in crate::seeds(100) {
        assert_eq!(play(seed, false), Ok(()), "seed {seed}");
    }
}

#[test]
fn a_lost_carry_is_found() {
    assert!(play(1, true).unwrap_err().contains("lacks"));
}
