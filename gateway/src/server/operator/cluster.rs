//! `portcullis operate cluster`: who takes part, who leads, how far each host is.

use serde_json::{Value, json};
use storage::membership::status::Asked;
use storage::membership::{Shared, Status};

/// Executes what follows the first word.
pub(crate) fn execute(words: &str, shared: Option<&Shared>) -> Value {
    let refused = |error: String| json!({"ok": false, "error": error});
    let Some(shared) = shared else {
        return refused("this venue runs on one host: its configuration has no [cluster]".into());
    };
    let status = shared.status();
    let words: Vec<&str> = words.split_whitespace().collect();
    let (asked, name) = match words[..] {
        [] => return json!({"ok": true, "cluster": told(&status)}),
        ["remove", name] => (Asked::Remove(name.into()), name),
        ["hand-over", name] => (Asked::HandOver(name.into()), name),
        _ => {
            let fix = "use `cluster`, `cluster remove NAME` or `cluster hand-over NAME`";
            return refused(format!("\"cluster {}\" is not a command: {fix}", words.join(" ")));
        }
    };
    if status.members.iter().all(|member| member.name != name) {
        return refused(format!("the cluster has no host {name}"));
    }
    if status.leader != status.id {
        let leader = name_of(&status, status.leader);
        return refused(format!("this host does not lead. Send the command to host {leader}"));
    }
    shared.ask(asked);
    json!({"ok": true, "result": "Done", "affected": 0})
}

fn name_of(status: &Status, id: u64) -> String {
    let member = status.members.iter().find(|member| member.id == id);
    member.map_or_else(|| "(none)".into(), |member| member.name.clone())
}

fn told(status: &Status) -> Value {
    let hosts = status.members.iter().zip(status.behind.iter().chain(std::iter::repeat(&None)));
    let hosts: Vec<Value> = hosts
        .map(|(member, behind)| {
            json!({
                "name": member.name, "address": member.address, "part": member.part,
                "leads": member.id == status.leader, "here": member.id == status.id,
                "batchesBehind": behind,
            })
        })
        .collect();
    json!({
        "leader": (status.leader != 0).then(|| name_of(status, status.leader)),
        "term": status.term, "committedBatches": status.committed, "hosts": hosts,
    })
}
