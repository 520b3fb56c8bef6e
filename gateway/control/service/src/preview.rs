//! The dry run of a command that moves money, or sets a phase or a price. It makes the checks that
//! the engine will make.

use crate::ledger::account_id;
use admin::Response;
use admin::audit::decimal;
use config::planning::store::name_of;
use engine::Engine;
use engine::rules::admin::approvals::{Need, needs_approval};
use engine::rules::admin::ledger::{check_transfer, need_of};
use engine::rules::admin::reversals::check_reversal;
use engine::rules::market::trade_busts::check_bust;
use engine::rules::partitions::transfers::check_partition_transfer;
use engine::state::admin::ledger::Posting;
use engine::state::partitions::funds::sharing_peers;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;

pub(crate) const NEEDS_APPROVAL: &str = "it needs the approval of a second key";

/// `author` is `None` for an approval. Returns `None` for any other command.
pub(super) fn preview(engine: &Engine, author: Option<&str>, command: &[u8]) -> Option<Response> {
    let result = |error: Option<AdminResult>| Response::of(error.unwrap_or(AdminResult::Done));
    if let Ok(set) = j::PhaseSet::read(command) {
        return Some(result(engine.check_phase_set(&set).err()));
    } else if let Ok(set) = j::ReferencePriceSet::read(command) {
        return Some(result(engine.check_reference_price(&set).err()));
    }
    let mut warnings = Vec::new();
    let need = if let Ok(post) = j::LedgerPost::read(command) {
        engine.check_ledger_post(&post).map(|posting| {
            let settles = matches!(need_of(&posting), Need::Fixed(_));
            let is_paid = settles && posting.kind == sbe_schemas::types::LedgerKind::Withdrawal;
            warnings.extend(
                posting.from.filter(|_| is_paid).and_then(|at| debt(engine, &posting, at, 0)),
            );
            need_of(&posting)
        })
    } else if let Ok(reverse) = j::LedgerReverse::read(command) {
        check_reversal(engine, &reverse).map(|posting| {
            warnings.extend(posting.to.and_then(|at| debt(engine, &posting, at, posting.amount)));
            Need::Limits { asset: posting.asset, amount: posting.amount }
        })
    } else if let Ok(transfer) = j::PartitionTransfer::read(command) {
        check_partition_transfer(engine, &transfer)
            .map(|it| Need::Limits { asset: it.asset, amount: it.amount })
    } else if let Ok(transfer) = j::Transfer::read(command) {
        check_transfer(engine, &transfer)
    } else {
        check_bust(engine, &j::TradeBust::read(command).ok()?)
    };
    if author.zip(need.ok()).is_some_and(|(it, need)| needs_approval(engine, it.as_bytes(), need)) {
        warnings.push(NEEDS_APPROVAL.into());
    }
    Some(Response { warnings, ..result(need.err()) })
}

/// A warning if the available balance of an account is negative after this debit.
fn debt(engine: &Engine, posting: &Posting, account: u32, debit: i128) -> Option<String> {
    let money = engine.risk().money();
    let left = money.balance(account, posting.asset).available() - debit;
    let account = account_id(engine, account);
    let asset = name_of(&money.full_name(posting.asset));
    let scope =
        sharing_peers(engine).next().map_or("", |_| ", plus what it has in other partitions");
    (left < 0).then(|| format!("leaves {account} with {} {asset} available{scope}", decimal(left)))
}
