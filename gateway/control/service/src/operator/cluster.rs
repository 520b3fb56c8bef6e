//! `portcullis operate cluster`: the members as any host sees them, hand-overs and removals.
//!
//! A change responds when it has happened. `cluster/src/replica/requests.rs` decides whether it is safe.

use admin::Response;
use sbe_schemas::types::AdminResult;
use serde::Serialize;
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use storage::membership::internal::disk_of;
use storage::membership::status::{Asked, Unfit};
use storage::membership::{Member, Part, Shared, Status};

const CHANGE_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// Time for a response to reach its socket.
const SEND_TIME: Duration = Duration::from_millis(20);

/// A member as this host sees it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct MemberView {
    pub name: String,
    address: String,
    pub part: Part,
    leads: bool,
    here: bool,
    /// `leader`, `follower`, `no leader`, `not replicating` or `unreachable`.
    pub state: &'static str,
    /// As the leader last reported it; `None`: the member does not replicate.
    pub batches_behind: Option<u64>,
    pub unfit: Option<Unfit>,
    /// `None`: it is unreachable, or runs an earlier version.
    pub disk_low: Option<bool>,
    /// Its clock minus this host's.
    pub clock_offset_ms: Option<i64>,
    pub version: Option<String>,
    pub rules: Option<u16>,
}

/// All members, from this host's `status` and its latest probes.
pub fn members(shared: &Shared, status: &Status) -> Vec<MemberView> {
    let status_of = |id| if id == status.id { Some(status.clone()) } else { shared.peer(id) };
    let (leader, hellos) = (status_of(status.leader), shared.hellos());
    let view = |Member { id, name, address, part }: Member| {
        let (own, here) = (status_of(id), id == status.id);
        let lag = |leader: &Status| {
            *leader.members.iter().zip(&leader.behind).find(|(member, _)| member.id == id)?.1
        };
        let batches_behind = leader.as_ref().and_then(lag);
        let state = match (&own, batches_behind) {
            (None, None) => "unreachable",
            _ if id == status.leader => "leader",
            (_, Some(_)) => "follower",
            _ if leader.is_none() => "no leader",
            _ => "not replicating",
        };
        let hello = hellos.iter().chain(&status.hello).find(|hello| hello.id == id);
        let clock =
            own.as_ref().and_then(|_| shared.clocks().get(&id).map(|offset| offset.ns / 1_000_000));
        MemberView {
            name,
            address,
            part,
            leads: id == status.leader,
            here,
            state,
            batches_behind,
            unfit: own.and_then(|own| own.unfit),
            disk_low: disk_of(shared, status, id).map(|disk| disk.is_low),
            clock_offset_ms: if here { Some(0) } else { clock },
            version: hello.map(|hello| hello.version.clone()).filter(|version| !version.is_empty()),
            rules: hello.map(|hello| hello.rules),
        }
    };
    status.members.iter().cloned().map(view).collect()
}

/// Executes what follows the word `cluster`. `wake` wakes the replica's thread.
pub fn execute(words: &str, shared: Option<&Arc<Shared>>, wake: impl Fn()) -> Value {
    let rejected = |error: String| json!(Response::rejected(AdminResult::Invalid, error));
    let Some(shared) = shared else {
        return rejected("this venue runs on one host: its configuration has no [cluster]".into());
    };
    let status = shared.status();
    let words: Vec<&str> = words.split_whitespace().collect();
    let (asked, name) = match words[..] {
        [] => return json!({"ok": true, "cluster": overview(shared, &status)}),
        ["remove", name] => (Asked::Remove(name.into()), name),
        ["hand-over", name] => (Asked::HandOver(name.into()), name),
        _ => {
            let fix = "use `cluster`, `cluster remove NAME` or `cluster hand-over NAME`";
            return rejected(format!("\"cluster {}\" is not a command: {fix}", words.join(" ")));
        }
    };
    if status.members.iter().all(|member| member.name != name) {
        return rejected(format!("the cluster has no host {name}"));
    }
    shared.pending_responses.fetch_add(1, Ordering::AcqRel);
    let response = change(shared, &status, &asked, wake);
    let shared = Arc::clone(shared);
    sys::threads::thread::spawn("admin request", move || {
        std::thread::sleep(SEND_TIME);
        shared.pending_responses.fetch_sub(1, Ordering::AcqRel);
    });
    json!(response)
}

fn change(shared: &Shared, before: &Status, asked: &Asked, wake: impl Fn()) -> Response {
    let has_happened = |now: &Status| match asked {
        Asked::Remove(name) => {
            before.members.iter().any(|m| m.name == *name && now.removed.contains(&m.id))
        }
        Asked::HandOver(name) => now.member(now.leader).is_some_and(|leader| leader.name == *name),
    };
    if !has_happened(before) {
        shared.take_rejection(asked);
        shared.ask(asked.clone());
    }
    let since = Instant::now();
    while since.elapsed() < CHANGE_TIMEOUT {
        wake();
        let now = shared.status();
        if has_happened(&now) {
            return Response::of(AdminResult::Done);
        }
        if let Some(reason) = shared.take_rejection(asked) {
            return Response::rejected(AdminResult::Invalid, reason);
        }
        if let Some(other) = now.member(now.leader).filter(|leader| leader.id != now.id) {
            return Response::unknown(format!("host {} has become the leader", other.name));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Response::unknown("the change has not completed; check with `cluster`")
}

fn overview(shared: &Shared, status: &Status) -> Value {
    let log = status.hello.as_ref().and_then(|own| own.log);
    json!({
        "leader": status.member(status.leader).map(|leader| &leader.name),
        "term": status.term,
        "committedBatches": status.committed,
        "logId": log.map(|log| format!("{:016x}", log.id)),
        "timeline": log.map(|log| log.timeline),
        "sequence": status.chain.0,
        "checksum": format!("{:08x}", status.chain.1),
        "hosts": members(shared, status),
    })
}
