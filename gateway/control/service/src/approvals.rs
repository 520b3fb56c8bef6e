//! Lists the commands that wait for a second key, and plans a decision about one.
//!
//! The engine keeps them, and checks the author again (`engine/src/rules/admin/approvals.rs`).

use crate::authors::KEY_PREFIX;
use crate::ledger::{kind_of, page};
use crate::planned::{Planned, Rejection};
use crate::preview::preview;
use admin::audit::{Note, timestamp};
use admin::entity::{fields_of, status_of};
use admin::reference::{Role, Status};
use admin::response::Table;
use admin::result_code::ResultCode;
use admin::{Fields, Key, Kind, Response};
use config::planning::plan::loosened;
use config::planning::store::{Store, document, name_of};
use engine::Engine;
use engine::log::admin_request::Change;
use engine::rules::admin::approvals::is_same_author;
use engine::state::admin::approvals::{Approvable, Decision, Ending, Pending};
use engine::state::admin::requests::Request;
use engine::state::admin::subject::approval_in;
use sbe_schemas::header::Message;
use sbe_schemas::types::{AdminResult, Boolean};
use sbe_schemas::{Amount, journal as j};
use serde_json::{Value, json};
use std::ops::Bound::{Excluded, Unbounded};
use zerocopy::little_endian::U32;

#[rustfmt::skip]
const COLUMNS: [&str; 17] = [
    "approval", "time", "author", "requestId", "command", "kind", "amount", "asset", "from", "to",
    "hold", "reference", "trade", "state", "expires", "decidedBy", "decidedAt",
];

/// Ids in a response. The audit entry has all.
const IDS_MAX: usize = 1000;

/// `show approvals [decided]`: at most `limit` commands after this id, or 0 for the first. Decided
/// ones come newest first.
pub fn table(engine: &Engine, is_decided: bool, after: u64, limit: usize) -> Table {
    let row = |id: u64, pending: &Pending, decision: Option<&Decision>| {
        let mut row = describe(engine, id, pending);
        row.extend(fields_of(&json!({
            "state": decision.map_or("pending", |it| it.ending.name()),
            "expires": (pending.expires != u64::MAX).then(|| timestamp(pending.expires)),
            "decidedBy": decision.map(|it| name_of(&it.author)),
            "decidedAt": decision.map(|it| timestamp(it.time)),
        })));
        COLUMNS.into_iter().for_each(|name| _ = row.entry(name).or_insert(Value::Null));
        (id, row)
    };
    let admin = engine.admin();
    let ids = (Excluded(after), Unbounded);
    if is_decided {
        let older = admin.decided_approvals().range(..if after == 0 { u64::MAX } else { after });
        let rows = older.rev().map(|(id, (it, end))| row(*id, it, Some(end)));
        return page(engine, &COLUMNS, rows, limit);
    }
    page(
        engine,
        &COLUMNS,
        admin.pending_approvals().range(ids).map(|(id, it)| row(*id, it, None)),
        limit,
    )
}

/// Approves a command, or without an `approver` rejects it. Its own author may do that, too.
pub(super) fn plan(
    id: u64,
    approver: Option<&str>,
    role: Role,
    store: &Store,
    engine: &Engine,
) -> Result<Planned, Rejection> {
    let not_found = || match engine.admin().decided_approvals().get(&id) {
        Some((_, decision)) => format!("it no longer waits: {}", ended(decision)),
        None => "no command with this id waits for an approval".into(),
    };
    let waiting = engine.admin().pending_approvals().get(&id);
    let waiting = waiting.ok_or_else(|| (AdminResult::NotFound, not_found()))?;
    let needed = match waiting.command {
        Approvable::Bust(_) => Role::MarketOperations,
        Approvable::Loosen(_) => Role::Administrator,
        _ => Role::Treasury,
    };
    if role != needed && role != Role::Administrator {
        let reason = format!("this command needs the role {}", json!(needed));
        return Err((AdminResult::Forbidden, reason));
    }
    let (name, approves) =
        if approver.is_some() { ("approve", Boolean::True) } else { ("reject", Boolean::False) };
    let mut planned = Planned::default();
    let step = &mut planned.step;
    step.push(&j::ApprovalSet { approval: id.into(), approves: approves.into(), ..Message::ZERO });
    // The id says nothing once the first request has left the audit trail.
    step.note(&document(&Note::Command(name.into(), describe(engine, id, waiting))));
    let Some(approver) = approver else { return Ok(planned) };
    check_authors(waiting, approver, store)?;
    let slot = match &waiting.command {
        Approvable::Post(post) => step.push(post),
        Approvable::Reverse(reverse) => step.push(reverse),
        Approvable::Transfer(transfer) => step.push(transfer),
        Approvable::Send(transfer) => step.push(transfer),
        Approvable::Bust(bust) => step.push(bust),
        Approvable::Loosen(loosen) => {
            let asset = name_of(engine.risk().money().name_for(&loosen.asset));
            let (key, fields) = loosened(loosen, &asset);
            let mut last = Change::default();
            last.push(loosen);
            return Ok(Planned { edit: Some((key, fields, last)), ..planned });
        }
    };
    let preview = preview(engine, None, slot).expect("it can wait, so it has a dry run");
    let warnings = if preview.ok { preview.warnings.clone() } else { Vec::new() };
    Ok(Planned { preview: Some(preview), warnings, ..planned })
}

fn check_authors(waiting: &Pending, approver: &str, store: &Store) -> Result<(), Rejection> {
    if is_same_author(&waiting.author, approver.as_bytes()) {
        return Err((
            AdminResult::Forbidden,
            "its author cannot approve it; use another key".into(),
        ));
    }
    let author = name_of(&waiting.author);
    let key =
        author.strip_prefix(KEY_PREFIX).and_then(|it| store.get(&Key::new(Kind::AdminKey, it)));
    if key.is_some_and(|key| status_of(&key) != Status::Active) {
        let fix = "reject it, and send it again with an active key if it is right";
        return Err((AdminResult::NotActive, format!("its author {author} is revoked; {fix}")));
    }
    Ok(())
}

/// The state of a command that has begun to wait.
pub(super) enum State {
    Pending,
    Decided(Decision),
    /// It was decided under rules without a history.
    Gone,
}

impl State {
    pub(super) fn name(&self) -> Option<&'static str> {
        match self {
            Self::Pending => Some("pending"),
            Self::Decided(decision) => Some(decision.ending.name()),
            Self::Gone => None,
        }
    }
}

/// The state of the first approval for which a request began to wait.
pub(super) fn state_of(engine: &Engine, request: &Request) -> Option<State> {
    request.notes.iter().find_map(|note| approval_in(note)).map(|id| state(engine, id))
}

fn state(engine: &Engine, id: u64) -> State {
    match engine.admin().decided_approvals().get(&id) {
        Some((_, decision)) => State::Decided(decision.clone()),
        None if engine.admin().pending_approvals().contains_key(&id) => State::Pending,
        None => State::Gone,
    }
}

/// The response of a request whose steps have begun to wait under these ids, as it is true now.
/// `first` is the state of the first.
pub(super) fn named_in(response: Response, ids: &[u64], first: Option<State>) -> Response {
    let Some(state) = first else { return response };
    let id = ids[0];
    let data = Some(json!({"approvals": ids[..ids.len().min(IDS_MAX)]}));
    let response = Response { data, ..response };
    // Otherwise the request has continued without these steps.
    if response.logged_result() != Some(AdminResult::Forbidden) {
        return response;
    }
    let (code, error) = match state {
        State::Pending => (
            ResultCode::ApprovalPending,
            format!("nothing is executed yet; a second key must send `approve {id}`"),
        ),
        State::Gone => (
            ResultCode::Unknown,
            format!("approval {id} was decided before the upgrade; `audit` shows how"),
        ),
        State::Decided(decision) => match decision.ending {
            Ending::Approved | Ending::Superseded => {
                let sequence = Some(decision.seq);
                let warnings = vec![ended(&decision)];
                let response = Response { sequence, warnings, repeated: true, ..response };
                return response.with_code(ResultCode::Logged(AdminResult::Done), None);
            }
            Ending::Rejected => (ResultCode::ApprovalRejected, ended(&decision)),
            Ending::Expired => (ResultCode::ApprovalExpired, ended(&decision)),
        },
    };
    response.with_code(code, Some(error))
}

fn ended(Decision { ending, author, time, .. }: &Decision) -> String {
    let author = name_of(author);
    let time = timestamp(*time);
    match ending {
        Ending::Approved => format!("{author} approved it at {time}"),
        Ending::Rejected => format!("{author} rejected it at {time}, and it was not executed"),
        Ending::Expired => format!("it expired at {time}, and was not executed"),
        Ending::Superseded => format!("{author} executed the same command at {time}"),
    }
}

fn describe(engine: &Engine, id: u64, pending: &Pending) -> Fields {
    let asset = |code: &[u8; 8]| name_of(engine.risk().money().name_for(code));
    let account = |firm: U32, name: &[u8]| (firm != 0).then(|| format!("{firm}/{}", name_of(name)));
    // Both messages have these fields.
    macro_rules! entry {
        ($command:literal, $m:ident, $amount:expr) => {
            json!({
                "command": $command,
                "kind": $m.kind.known().map(kind_of),
                "amount": $amount.to_string(),
                "asset": asset(&$m.asset),
                "from": account($m.from_firm, &$m.from_account),
                "to": account($m.to_firm, &$m.to_account),
                "hold": ($m.hold[0] != 0).then(|| name_of(&$m.hold)),
                "reference": name_of(&$m.reference),
            })
        };
    }
    let mut row = match &pending.command {
        Approvable::Post(m) => entry!("ledger", m, m.exact_amount()),
        Approvable::Reverse(m) => entry!("reverse", m, Amount::from(m.amount)),
        Approvable::Transfer(m) => {
            let mantissa = m.exact_amount().mantissa();
            let (command, side) = match mantissa {
                _ if m.initial == Boolean::True.into() => ("first-deposit", "to"),
                ..0 => ("withdraw", "from"),
                _ => ("deposit", "to"),
            };
            json!({
                "command": command,
                "amount": Amount::from_mantissa(mantissa.saturating_abs()).to_string(),
                "asset": asset(&m.asset),
                side: account(m.firm, &m.account),
            })
        }
        Approvable::Send(m) => json!({
            "command": "transfer",
            "kind": format!("to partition {}", m.to_partition),
            "amount": Amount::from(m.amount).to_string(),
            "asset": asset(&m.asset),
            "from": account(m.from_firm, &m.from_account),
            "to": account(m.to_firm, &m.to_account),
            "reference": name_of(&m.reference),
        }),
        Approvable::Bust(m) => json!({"command": "bust", "trade": m.trade_id.get()}),
        Approvable::Loosen(m) => {
            let (key, fields) = loosened(m, &asset(&m.asset));
            let (field, value) = fields.into_iter().next().expect("it sets one field");
            let asset = (!key.id.is_empty()).then_some(key.id);
            json!({"command": "loosen", "kind": field, "amount": value, "asset": asset})
        }
    };
    row["approval"] = id.into();
    row["time"] = timestamp(pending.time).into();
    row["author"] = name_of(&pending.author).into();
    row["requestId"] = name_of(&pending.request_id).into();
    fields_of(&row)
}
