//! Reads the ledger and plans reversals. Each is a function of the engine's state.

use super::actions::{LEDGER_KINDS, account, ledger_post, result_of};
use crate::planned::{Planned, Rejection};
use crate::preview::preview;
use admin::audit::{decimal, timestamp};
use admin::entity::fields_of;
use admin::request::{LedgerEntry, LedgerKind};
use admin::response::Booking;
use admin::response::Table;
use admin::{Fields, Response};
use anyhow::Context;
use config::planning::store::{Names, name_of};
use engine::Engine;
use engine::state::admin::ledger::Posting;
use engine::state::admin::references::{old_booking, open_holds, reversal};
use engine::state::partitions::transfers::{destination_of, in_transit, return_booking};
use sbe_schemas::header::text;
use sbe_schemas::journal as j;
use sbe_schemas::types::Boolean;
use sbe_schemas::types::{self, AdminResult};
use serde_json::json;

const HOLD_COLUMNS: [&str; 7] =
    ["sequence", "time", "reference", "account", "asset", "amount", "held"];

/// `None`: the reference was never booked.
pub(super) fn record(engine: &Engine, reference: &str) -> Option<Booking> {
    let admin = engine.admin();
    let key = reference.as_bytes();
    let booked = admin.ledger.get(key);
    let is_hold = booked.is_some_and(|booked| booked.posting.kind == types::LedgerKind::Hold);
    let to_partition = booked.and_then(|booked| destination_of(&booked.posting));
    Some(Booking {
        to_partition,
        state: to_partition.map(|peer| TransferState::of(engine, peer, key).name().into()),
        sequence: booked.map(|booked| booked.seq).or_else(|| old_booking(admin, key))?,
        entry: booked.map(|booked| entry(engine, reference, &booked.posting)),
        held: booked.filter(|_| is_hold).map(|booked| decimal(booked.held)),
        time: booked.map(|booked| timestamp(booked.time)),
        reversal_sequence: reversal(admin, key),
    })
}

fn entry(engine: &Engine, reference: &str, posting: &Posting) -> LedgerEntry {
    LedgerEntry {
        reference: reference.into(),
        kind: kind_of(posting.kind),
        asset: name_of(&engine.risk().money().full_name(posting.asset)),
        amount: decimal(posting.amount),
        from: posting.from.map(|at| account_id(engine, at)),
        to: posting.to.map(|at| account_id(engine, at)),
        hold: (!posting.hold.is_empty() && destination_of(posting).is_none())
            .then(|| name_of(&posting.hold)),
    }
}

pub(super) fn kind_of(kind: types::LedgerKind) -> LedgerKind {
    LEDGER_KINDS.into_iter().find(|(_, known)| *known == kind).expect("all are listed").0
}

pub(super) fn account_id(engine: &Engine, at: u32) -> String {
    let accounts = engine.risk().accounts();
    format!("{}/{}", accounts.firm_of(at).number, name_of(&accounts.get(at).name))
}

pub(super) fn plan_reversal(
    entry: &LedgerEntry,
    author: &str,
    names: &Names,
    engine: &Engine,
) -> Result<Planned, Rejection> {
    let booked = engine.admin().ledger.get(entry.reference.as_bytes());
    if let Some(partition) = booked.and_then(|booked| destination_of(&booked.posting)) {
        let fix = format!("transfer them back with from_partition={partition} and a new reference");
        return Err((AdminResult::Invalid, format!("the funds have left this partition; {fix}")));
    }
    let reverse =
        reversal_of(entry, names).map_err(|error| (result_of(&error), error.to_string()))?;
    let mut planned = Planned::default();
    let preview = preview(engine, Some(author), planned.step.push(&reverse));
    let preview = preview.expect("a reversal has a dry run");
    planned.warnings = match preview.logged_result().expect("it is the engine's") {
        AdminResult::Done => preview.warnings,
        AdminResult::AlreadyBooked => vec!["it is reversed already".into()],
        result => return Err(reversal_rejection(result)),
    };
    Ok(planned)
}

pub(crate) fn reversal_of(entry: &LedgerEntry, names: &Names) -> anyhow::Result<j::LedgerReverse> {
    let post = ledger_post(entry, names)?;
    Ok(j::LedgerReverse {
        head: post.head,
        reference: post.reference,
        hold: post.hold,
        asset: post.asset,
        amount: post.exact_amount().wide(),
        from_account: post.from_account,
        to_account: post.to_account,
        from_firm: post.from_firm,
        to_firm: post.to_firm,
        kind: post.kind,
    })
}

fn reversal_rejection(result: AdminResult) -> Rejection {
    let reason = match result {
        AdminResult::NotFound => "this reference is not booked",
        AdminResult::ReferenceReused => {
            "this reference was booked with other content; repeat its entry"
        }
        AdminResult::Invalid => "a hold or release moves no money; use `ledger release` or `hold`",
        AdminResult::NotActive => "it would credit a closed account or asset; activate that first",
        _ => return (result, Response::of(result).error.unwrap_or_default()),
    };
    (result, reason.into())
}

/// `show holds [FIRM/NAME]`: at most `limit` open holds that were booked after this sequence.
///
/// # Errors
/// The filter is not an account.
pub fn holds(
    engine: &Engine,
    filter: Option<&str>,
    after: u64,
    limit: usize,
) -> anyhow::Result<Table> {
    let only = match filter {
        None => None,
        Some(id) => {
            let (firm, name) = account(id)?;
            let at = engine.risk().find_account(firm.get(), &name);
            Some(at.with_context(|| format!("there is no account {id}"))?)
        }
    };
    let rows = open_holds(engine.admin(), only, after).map(|(reference, hold)| {
        let LedgerEntry { reference, from, asset, amount, .. } =
            entry(engine, &name_of(reference), &hold.posting);
        let row = json!({
            "sequence": hold.seq, "time": timestamp(hold.time), "reference": reference,
            "account": from, "asset": asset, "amount": amount, "held": decimal(hold.held),
        });
        (hold.seq, fields_of(&row))
    });
    Ok(page(engine, &HOLD_COLUMNS, rows, limit))
}

/// Where the funds of a booked transfer are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum TransferState {
    InTransit,
    Credited,
    Returned,
}

impl TransferState {
    pub(crate) fn of(engine: &Engine, peer: u8, reference: &[u8]) -> Self {
        let is_it = |credit: &j::LinkCredit| {
            text(&credit.reference) == reference && credit.is_return != Boolean::True.into()
        };
        if return_booking(engine, peer, reference).is_some() {
            Self::Returned
        } else if in_transit(engine).any(|(.., credit)| is_it(credit)) {
            Self::InTransit
        } else {
            Self::Credited
        }
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::InTransit => "in-transit",
            Self::Credited => "credited",
            Self::Returned => "returned",
        }
    }
}

/// A page of rows in the order of their sequences. The last one is the cursor, so no row shifts.
pub(super) fn page(
    engine: &Engine,
    columns: &[&str],
    mut rows: impl Iterator<Item = (u64, Fields)>,
    limit: usize,
) -> Table {
    let (sequences, page): (Vec<u64>, Vec<Fields>) = rows.by_ref().take(limit).unzip();
    let next = rows.next().and(sequences.last()).map(u64::to_string);
    let columns = columns.iter().map(|name| (*name).into()).collect();
    Table { columns, rows: page, more: next.is_some(), next, sequence: engine.seq() }
}
