//! `portcullis operate cluster`: who takes part, who leads, how far each host is.
//!
//! A host that does not lead answers these commands, too, and no others.

use crate::server::operator::{COMMAND_TIMEOUT, POLL_INTERVAL, SOCKET};
use anyhow::Context;
use serde_json::{Value, json};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use storage::membership::status::Asked;
use storage::membership::{Shared, Status};
use sys::local::LocalListener;
use sys::threads::thread;

/// First word of these commands.
pub(crate) const CLUSTER: &str = "cluster";

/// Executes what follows the first word.
pub(super) fn execute(words: &str, shared: Option<&Shared>) -> Value {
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

/// The operator's socket of a host that does not lead. Dropped, it ends.
pub struct FollowerDesk {
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl FollowerDesk {
    /// Listens on the socket in the data directory.
    ///
    /// # Errors
    /// The socket cannot be created there.
    pub fn open(data: &Path, shared: Arc<Shared>) -> anyhow::Result<Self> {
        let path = data.join(SOCKET);
        let listener = LocalListener::open(&path)
            .with_context(|| format!("{}: cannot listen for the operator", path.display()))?;
        let stop = Arc::new(AtomicBool::new(false));
        let until = Arc::clone(&stop);
        let thread = thread::spawn("operator", move || {
            while !until.load(Ordering::Acquire) {
                let Some(mut stream) = listener.accept(COMMAND_TIMEOUT) else {
                    std::thread::sleep(POLL_INTERVAL);
                    continue;
                };
                let Ok(line) = stream.read_line() else { continue };
                let answer = match line.trim().strip_prefix(CLUSTER) {
                    Some(words) => execute(words, Some(&shared)),
                    None => {
                        let status = shared.status();
                        let leader = name_of(&status, status.leader);
                        let error =
                            format!("this host does not lead. Send the command to host {leader}");
                        json!({"ok": false, "error": error})
                    }
                };
                let _ = stream.write_line(&answer.to_string());
            }
        });
        Ok(Self { stop, thread: Some(thread) })
    }
}

impl Drop for FollowerDesk {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Release);
        let _ = self.thread.take().map(JoinHandle::join);
    }
}
