//! Shows that the auditor can fail: each guarantee is broken by the rules from before it was given.

use super::{Auditor, EXTENSIONS_MAX, Guarantee, ONE};
use crate::agree::{apply, limits};
use crate::oracle::commands::Generator;
use crate::oracle::setup::{AROUND, MORNING, free_firm};
use crate::oracle::{Command, Oracle};
use engine::Engine;
use engine::log::RULES_VERSION;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{BandAction, Decimal8};
use std::collections::BTreeSet;
use testkit::tier::cases;

#[test]
fn rules_16_break_the_guarantees_of_rules_17() {
    require_broken(
        16,
        &[
            Guarantee::TradeInRange,
            Guarantee::ExecutionWithinLimit,
            Guarantee::ReductionAccepted,
            Guarantee::CoveredOrderAccepted,
            Guarantee::BustedPriceHasNoEffect,
            Guarantee::StopSeesOnlyLaterTrades,
        ],
    );
}

#[test]
fn rules_17_break_the_guarantees_of_rules_18() {
    require_broken(
        17,
        &[
            Guarantee::CallEnds,
            Guarantee::ProtectionKept,
            Guarantee::ReservationWithinCollar,
            Guarantee::UseWithinLimit,
        ],
    );
}

#[test]
fn rules_21_break_the_guarantees_of_rules_22() {
    require_broken(21, &[Guarantee::TradeInRange, Guarantee::CoveredOrderAccepted]);
}

#[test]
fn the_newest_rules_break_none_of_them_in_the_same_runs() {
    for seed in 1..=cases(400) {
        assert_eq!(broken_guarantees(RULES_VERSION, seed), BTreeSet::new(), "seed {seed}");
    }
}

fn require_broken(rules: u16, guarantees: &[Guarantee]) {
    let mut missing = BTreeSet::from_iter(guarantees.iter().copied());
    for seed in 1..=400 {
        missing = &missing - &broken_guarantees(rules, seed);
        if missing.is_empty() {
            return;
        }
    }
    panic!("rules {rules} have not broken {missing:?}");
}

/// Plays random commands without a release, and then lets the venue run without any operator.
fn broken_guarantees(rules: u16, seed: u64) -> BTreeSet<Guarantee> {
    let (mut generator, definitions) = Generator::new(seed);
    let mut definitions = definitions.into_iter().map(|command| (MORNING, command));
    let mut engine = Engine::new(limits());
    let mut oracle = Oracle::new(limits().finished_kept as usize);
    let mut auditor = Auditor::default();
    let mut broken = BTreeSet::new();
    let mut play = |time, command: &Command| {
        // A firm that is at its limit shows every request that passes it.
        let is_amendment = matches!(command, Command::MassQuote(_) | Command::ReplaceOrder(_));
        let commands = if is_amendment && seed % 4 == 3 && engine.seq().is_multiple_of(2) {
            vec![
                Command::Firm(limit_at_current_use(&engine)),
                *command,
                Command::Firm(free_firm(1)),
            ]
        } else {
            vec![*command]
        };
        for command in commands {
            let outputs = apply(&mut engine, time, &command);
            broken.extend(auditor.audit(&command, &outputs, &engine));
        }
    };
    for _ in 0..1000 {
        let (time, mut command) = definitions.next().unwrap_or_else(|| generator.next(&oracle));
        // The generator avoids the orders that its oracle rejects.
        let mut unlimited = command;
        if let Command::Instrument(define) = &mut unlimited {
            define.notional_max = Decimal8::new(0);
        }
        oracle.apply(time, &unlimited);
        match &mut command {
            Command::RulesBegin(begin) => begin.rules = u32::from(rules).into(),
            Command::AuctionRelease(_) | Command::AuctionRules(_) | Command::AuctionFees(_) => {
                continue;
            }
            // Quotes with the same terms replace each other.
            Command::MassQuote(quote) if seed % 4 == 3 => {
                quote.block = j::MassQuote {
                    head: quote.block.head,
                    quote_id: quote.block.quote_id,
                    ..j::MassQuote::ZERO
                };
            }
            // Many market orders start an auction, whose range is wider than their protection.
            Command::Instrument(define) if seed % 4 == 1 => {
                define.band_action = BandAction::Auction.into();
                define.dynamic_band_bps = 20.into();
                define.protection_bps = 30.into();
                define.static_band_bps = 300.into();
            }
            Command::Instrument(define) if seed.is_multiple_of(2) => {
                let four_lots = i128::from(4 * AROUND * define.tick_size.get())
                    * i128::from(define.lot_size.get());
                define.notional_max = Decimal8::new((four_lots / ONE) as i64);
            }
            _ => {}
        }
        play(time, &command);
    }
    for extension in 1..=u64::from(EXTENSIONS_MAX) + 5 {
        play(oracle.now + extension * 2_000_000_000, &Command::Tick(j::Tick::ZERO));
    }
    broken
}

/// Leaves firm 1 no room.
fn limit_at_current_use(engine: &Engine) -> j::FirmDefine {
    let accounts = engine.risk().accounts();
    let used = accounts.firm(accounts.find_firm(1).unwrap()).party.open_notional;
    j::FirmDefine { open_notional_max: Decimal8::new((used / ONE + 1) as i64), ..free_firm(1) }
}
