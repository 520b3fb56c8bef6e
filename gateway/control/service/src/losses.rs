//! Lists for the operator what a restore has lost, and what it has left to decide.

use crate::partitions::restores::Adoption;
use config::planning::store::name_of;
use engine::Engine;
use engine::rules::partitions::handovers::unfit_positions;
use engine::state::partitions::funds::BalanceKey;
use engine::state::partitions::handovers::{holds, moved_instruments};
use engine::state::partitions::partition_of;
use engine::state::partitions::reconciliation::{
    corrections, last_trade_before_epoch, link_losses,
};
use sbe_schemas::Amount;

/// Lines of one kind. The last says how many are left out.
const LINES_MAX: usize = 1000;

/// One line for each fact, by the state of this partition. Empty without a new epoch.
pub(crate) fn describe(engine: &Engine) -> Vec<String> {
    let Some((own, _)) = partition_of(engine) else { return Vec::new() };
    let mut lines = Vec::new();
    lines.push(match last_trade_before_epoch(engine) {
        0 => "its log has no trade from before this epoch".to_owned(),
        last => format!("its last trade from before this epoch is {last}; any later one is lost"),
    });
    for loss in link_losses(engine) {
        let peer = loss.peer;
        for (loser, other, count) in
            [(own, peer, loss.lost_by_first), (peer, own, loss.lost_by_peer)]
        {
            if count != 0 {
                lines.push(format!(
                    "partition {loser} has lost at least {count} requests, reports or moves that partition {other} has from it"
                ));
            }
        }
    }
    let correction = |(key, amount): (&BalanceKey, &i128)| {
        let (account, asset) = names(engine, *key);
        format!(
            "a move of {account} was lost; its funds here are corrected by {} {asset}",
            Amount::from_mantissa(*amount)
        )
    };
    lines.extend(bounded(corrections(engine).iter().map(correction), "corrections"));
    lines.extend(bounded(debts(engine), "debts; see `show balances`"));
    lines.extend(bounded(halts(engine), "halted instruments"));
    if engine.open_orders() != 0 {
        let count = engine.open_orders();
        lines.push(format!(
            "{count} orders are open; if it was restored, some may have ended since"
        ));
    }
    lines
}

/// One line for each position that waits for a smaller lot.
pub(crate) fn describe_unfit_positions(engine: &Engine) -> Vec<String> {
    let accounts = engine.risk().accounts();
    let lines = moved_instruments(engine).flat_map(|instrument| {
        unfit_positions(engine, instrument).into_iter().map(move |(account, quantity)| {
            let symbol = name_of(&engine.instruments()[instrument].symbol);
            let firm = accounts.firm_of(account).number;
            let name = name_of(&accounts.get(account).name);
            format!(
                "the position of {firm}/{name} in {symbol} is not corrected by {quantity} yet; \
                 set a lot that divides all these corrections"
            )
        })
    });
    bounded(lines, "positions that are not corrected")
}

pub(crate) fn describe_adoption(adoption: &Adoption) -> Vec<String> {
    let adopted = |key| format!("{key} was lost, and is adopted from another partition");
    let reverted = |key| {
        format!("{key} was different in another partition; if a change was lost, make it again")
    };
    let mut lines = bounded(adoption.adopted.iter().map(adopted), "entities; see `audit`");
    lines.extend(bounded(adoption.reverted.iter().map(reverted), "entities that were different"));
    lines
}

/// A restored log can bring back a halt that was lifted.
fn halts(engine: &Engine) -> impl Iterator<Item = String> {
    let is_halted =
        |at: &usize| holds(engine, *at) && engine.admin().phase_facts(Some(*at)).is_halted;
    (0..engine.instruments().len()).filter(is_halted).map(|at| {
        let symbol = name_of(&engine.instruments()[at].symbol);
        format!("{symbol} stays halted; `resume {symbol}` lifts that")
    })
}

fn debts(engine: &Engine) -> impl Iterator<Item = String> {
    let risk = engine.risk();
    let funded =
        (0..risk.accounts().count()).filter(|account| risk.accounts().get(*account).funded);
    funded.flat_map(move |account| {
        let owed = risk.money().balances_of(account).filter(|(_, balance)| balance.available() < 0);
        owed.map(move |(asset, balance)| {
            let (account, asset) = names(engine, BalanceKey { account, asset });
            format!("{account} owes {} {asset}", Amount::from_mantissa(-balance.available()))
        })
    })
}

fn names(engine: &Engine, key: BalanceKey) -> (String, String) {
    let name = key.name(engine);
    (format!("{}/{}", name.firm, name_of(&name.account)), name_of(&name.asset_name))
}

pub(crate) fn bounded(mut lines: impl Iterator<Item = String>, subject: &str) -> Vec<String> {
    let mut first = Vec::from_iter(lines.by_ref().take(LINES_MAX));
    let rest = lines.count();
    if rest != 0 {
        first.push(format!("and {rest} further {subject}"));
    }
    first
}
