//! The command `reopen`, the payouts that wait for it, and the warning that a recovery delays a
//! requested phase.

use crate::authors::KEY_PREFIX;
use crate::planned::{Planned, Rejection};
use crate::{Core, Handled};
use admin::Response;
use admin::command::Command;
use admin::request::LedgerEntry;
use config::planning::store::name_of;
use engine::Engine;
use engine::state::admin::approvals::Approvable;
use engine::state::partitions::partition_of;
use engine::state::partitions::reconciliation::{has_reconciled, unreconciled_peers};
use engine::state::recovery::{Causes, causes_of, has_reopening_call};
use sbe_schemas::Amount;
use sbe_schemas::types::AdminResult;

/// The causes that wait for a time or for the operator. The others protect the link.
const ENDED_BY_REOPEN: Causes = Causes::OPERATOR.with(Causes::OUTAGE).with(Causes::ISOLATED);

impl Core {
    /// A restored log may have lost a payout, which a payment system would now send again. Only the
    /// operator on the host, who books the lost ones, can pay out before `reopen`.
    pub(crate) async fn check_payout(&self, command: &Command, author: &str) -> Handled<()> {
        let approval = match command {
            _ if !author.starts_with(KEY_PREFIX) => return Ok(()),
            Command::Approve(it) => Some(it.approval),
            Command::Withdraw(_) => None,
            Command::Ledger(entry) if pays_out(entry) => None,
            _ => return Ok(()),
        };
        let must_wait = self.on_hot_engine(move |engine| {
            let is_payout = |id| {
                engine.admin().pending_approvals().get(&id).is_some_and(|it| is_payout(&it.command))
            };
            causes_of(engine).has(Causes::OPERATOR) && approval.is_none_or(is_payout)
        });
        if must_wait.await? {
            let error = "the venue pays nothing out until its operator has run `reopen`";
            return Err(Response::unavailable(error).into());
        }
        Ok(())
    }
}

/// A hold counts, since its payment can always be settled. That settlement has happened outside.
const fn pays_out(entry: &LedgerEntry) -> bool {
    entry.to.is_none() && entry.hold.is_none()
}

fn is_payout(command: &Approvable) -> bool {
    match command {
        // The settlement of a hold needs no approval.
        Approvable::Post(post) => post.to_firm.get() == 0,
        Approvable::Transfer(transfer) => transfer.exact_amount() < Amount::ZERO,
        _ => false,
    }
}

/// Why partition 1 takes no `reopen`, and no partition a command that moves money.
pub(crate) fn describe_reconciliation(engine: &Engine) -> Option<String> {
    let awaited = Vec::from_iter(unreconciled_peers(engine).map(|peer| peer.to_string()));
    causes_of(engine).has(Causes::RESTORE).then(|| {
        format!(
            "the new link epoch is not reconciled yet; it waits for partition {}",
            awaited.join(", ")
        )
    })
}

pub(crate) fn plan_reopen(engine: &Engine) -> Result<Planned, Rejection> {
    if let Some(reason) = describe_reconciliation(engine)
        && partition_of(engine).is_some_and(|(own, _)| own == 1)
    {
        return Err((AdminResult::NotActive, format!("{reason}; see `show links`")));
    }
    let causes = causes_of(engine);
    let remaining = causes.without(ENDED_BY_REOPEN);
    let mut planned = Planned::default();
    planned.step.push(&ENDED_BY_REOPEN.end());
    if causes == Causes::NONE {
        planned.warnings.push("trading was not in recovery".into());
    } else if remaining != Causes::NONE {
        let names = remaining.names().join(", ");
        planned.warnings.push(format!("the recovery ({names}) still waits for partition 1"));
    }
    if engine.admin().phase_facts(None).is_halted {
        planned.warnings.push("the market is halted; `resume '*'` lifts that".into());
    }
    if causes.has(Causes::OPERATOR) && has_reconciled(engine) {
        planned.warnings.extend(crate::losses::describe(engine));
    }
    // Until the epoch is reconciled, further parts of a position can arrive.
    if !causes.has(Causes::RESTORE) {
        planned.warnings.extend(crate::losses::describe_unfit_positions(engine));
    }
    Ok(planned)
}

/// `selected` is a symbol or `*`.
pub(crate) fn describe_delay(engine: &Engine, selected: &str) -> Option<String> {
    let causes = causes_of(engine);
    if causes != Causes::NONE {
        let names = causes.names().join(", ");
        return Some(format!("nothing trades until the recovery ({names}) ends; see `reopen`"));
    }
    let has_call = engine.instruments().iter().enumerate().any(|(index, instrument)| {
        has_reopening_call(engine, index)
            && (selected == "*" || selected == name_of(&instrument.symbol))
    });
    has_call.then(|| "a reopening call precedes the next trade; see `show instruments`".into())
}
