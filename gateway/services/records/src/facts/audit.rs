//! The audit trail of admin requests. The log's notes contain no credential.

use crate::facts::Changes;
use crate::facts::tables::{Audit, AuditChange};
use admin::audit::AuditEntry;
use engine::state::admin::requests::Request;
use serde::Serialize;

/// A request that has its result.
pub(crate) fn request(to: &mut Changes, request: &Request) {
    let entry = AuditEntry::of(request).expect("a leader wrote the notes");
    let seq = entry.sequence;
    to.push(Audit {
        seq,
        time_ns: request.time,
        request_id: entry.request_id,
        author: entry.author,
        command: entry.command,
        arguments: json(entry.arguments),
        result: entry.result,
        affected: entry.affected,
        problems: json(entry.problems),
    });
    let entities = entry.changes.into_iter().map(|change| AuditChange {
        kind: change.key.kind.name().into(),
        name: change.key.id,
        value_before: change.before.map(json),
        value_after: json(change.after),
        effects: Some(json(change.effects)),
        ..AuditChange::default()
    });
    let values = entry.values.into_iter().map(|value| AuditChange {
        kind: "value".into(),
        effects: Some(value.subject()).filter(|subject| !subject.is_empty()).map(json),
        name: value.name,
        value_before: Some(json(value.before)),
        value_after: json(value.after),
        ..AuditChange::default()
    });
    let approvals = entry.approvals.into_iter().map(|id| AuditChange {
        kind: "approval".into(),
        name: id.to_string(),
        value_after: json("pending"),
        ..AuditChange::default()
    });
    let decisions = entry.decisions.into_iter().map(|decided| AuditChange {
        kind: "approval".into(),
        name: decided.approval.to_string(),
        value_before: Some(json("pending")),
        value_after: json(decided.state),
        ..AuditChange::default()
    });
    for (entry, change) in (1..).zip(entities.chain(values).chain(approvals).chain(decisions)) {
        to.push(AuditChange { seq, entry, ..change });
    }
}

fn json(value: impl Serialize) -> String {
    serde_json::json!(value).to_string()
}
