//! The audit trail of admin requests. The log's notes contain no credential.

use crate::facts::tables::{AUDIT, AUDIT_CHANGES};
use crate::facts::{Changes, Value};
use admin::audit::AuditEntry;
use engine::state::admin::requests::Request;
use serde::Serialize;

/// A request that has its result.
pub(crate) fn request(to: &mut Changes, request: &Request) {
    let entry = AuditEntry::of(request).expect("a leader wrote the notes");
    let AuditEntry {
        sequence,
        request_id,
        author,
        command,
        arguments,
        result,
        affected,
        problems,
        ..
    } = entry;
    to.add(
        &AUDIT,
        vec![
            sequence.into(),
            request.time.into(),
            request_id.into(),
            author.into(),
            command.into(),
            json(arguments),
            result.into(),
            affected.into(),
            json(problems),
        ],
    );
    let entities = entry.changes.into_iter().map(|change| {
        [
            change.key.kind.name().to_owned().into(),
            change.key.id.into(),
            change.before.map_or(Value::Null, json),
            json(change.after),
            json(change.effects),
        ]
    });
    let values = entry.values.into_iter().map(|value| {
        [
            "value".to_owned().into(),
            value.name.into(),
            json(value.before),
            json(value.after),
            Value::Null,
        ]
    });
    for (number, cells) in (1_u64..).zip(entities.chain(values)) {
        to.add(&AUDIT_CHANGES, [sequence.into(), number.into()].into_iter().chain(cells).collect());
    }
}

fn json(value: impl Serialize) -> Value {
    serde_json::json!(value).to_string().into()
}
