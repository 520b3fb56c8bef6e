//! `portcullis operate cluster`: the members as any host sees them, hand-overs and removals.
//!
//! A change responds when it has happened. `cluster/src/replica/requests.rs` decides whether it is
//! safe.

use admin::Response;
use sbe_schemas::types::AdminResult;
use serde::Serialize;
use std::time::Duration;
use storage::membership::disk_of;
use storage::membership::status::{MembershipRequest, Unfit};
use storage::membership::{Member, Part, Shared, Status};

pub(crate) const CHANGE_TIMEOUT: Duration = Duration::from_secs(15);
/// Interval at which a change's outcome is checked.
pub const POLL_INTERVAL: Duration = Duration::from_millis(1);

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
    /// `None`: it is unreachable.
    pub disk_low: Option<bool>,
    /// Its clock minus this host's.
    pub clock_offset_ms: Option<i64>,
    /// How wrong that measurement may be.
    #[serde(skip)]
    pub clock_error_ms: u64,
    pub version: Option<String>,
    pub rules: Option<u16>,
}

/// All members, from this host's `status` and its latest probes.
pub fn members(shared: &Shared, status: &Status) -> Vec<MemberView> {
    let status_of = |id| if id == status.id { Some(status.clone()) } else { shared.peer(id) };
    let leader = status_of(status.leader);
    let hellos = shared.hellos();
    let view = |Member { id, name, address, part }: Member| {
        let own = status_of(id);
        let here = id == status.id;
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
        let clock = own.as_ref().and_then(|_| shared.clocks().get(&id).copied());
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
            clock_offset_ms: if here { Some(0) } else { clock.map(|it| it.ns / 1_000_000) },
            clock_error_ms: clock.map_or(0, |it| it.error_ns / 1_000_000),
            version: hello.map(|hello| hello.version.clone()).filter(|version| !version.is_empty()),
            rules: hello.map(|hello| hello.rules),
        }
    };
    status.members.iter().cloned().map(view).collect()
}

/// What follows the word `cluster`.
pub enum ClusterCommand {
    Overview,
    Change(MembershipRequest),
    Invalid(String),
}

impl ClusterCommand {
    pub fn parse(arguments: &[&str]) -> Self {
        match *arguments {
            [] => Self::Overview,
            ["remove", name] => Self::Change(MembershipRequest::Remove(name.into())),
            ["hand-over", name] => Self::Change(MembershipRequest::HandOver(name.into())),
            _ => {
                let fix = "use `cluster`, `cluster remove NAME` or `cluster hand-over NAME`";
                Self::Invalid(format!(
                    "\"cluster {}\" is not a command: {fix}",
                    arguments.join(" ")
                ))
            }
        }
    }
}

pub enum Begun<'a> {
    Rejected(Box<Response>),
    Overview(Box<Overview>),
    Pending(Box<PendingChange<'a>>),
}

/// Executes a command, or passes it to the replica.
pub fn begin<'a>(command: &'a ClusterCommand, shared: Option<&'a Shared>) -> Begun<'a> {
    let rejected =
        |error: &str| Begun::Rejected(Response::rejected(AdminResult::Invalid, error).into());
    let Some(shared) = shared else {
        return rejected("this venue runs on one host: its configuration has no [cluster]");
    };
    let request = match command {
        ClusterCommand::Overview => return Begun::Overview(Overview::of(shared).into()),
        ClusterCommand::Invalid(error) => return rejected(error),
        ClusterCommand::Change(request) => request,
    };
    let (MembershipRequest::Remove(name) | MembershipRequest::HandOver(name)) = request;
    let change = PendingChange { shared, request, before: shared.status() };
    if change.before.members.iter().all(|member| member.name != *name) {
        return rejected(&format!("the cluster has no host {name}"));
    }
    if !change.has_happened(&change.before) {
        shared.take_rejection(request);
        shared.request(request.clone());
    }
    Begun::Pending(change.into())
}

/// A change that was requested from the replica.
pub struct PendingChange<'a> {
    shared: &'a Shared,
    request: &'a MembershipRequest,
    before: Status,
}

impl PendingChange<'_> {
    /// `None`: it is still under way.
    pub fn outcome(&self) -> Option<Response> {
        let now = self.shared.status();
        if self.has_happened(&now) {
            return Some(Response::of(AdminResult::Done));
        }
        if let Some(reason) = self.shared.take_rejection(self.request) {
            return Some(Response::rejected(AdminResult::Invalid, reason));
        }
        let other = now.member(now.leader).filter(|leader| leader.id != now.id)?;
        Some(Response::unknown(format!("host {} has become the leader", other.name)))
    }

    fn has_happened(&self, now: &Status) -> bool {
        match self.request {
            MembershipRequest::Remove(name) => {
                self.before.members.iter().any(|m| m.name == *name && now.removed.contains(&m.id))
            }
            MembershipRequest::HandOver(name) => {
                now.member(now.leader).is_some_and(|leader| leader.name == *name)
            }
        }
    }
}

/// The response to a change that has no outcome after [`CHANGE_TIMEOUT`].
pub(crate) fn timed_out() -> Response {
    Response::unknown("the change has not completed; check with `cluster`")
}

/// The cluster as this host sees it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Overview {
    leader: Option<String>,
    term: u64,
    committed_batches: u64,
    log_id: Option<String>,
    timeline: Option<u64>,
    sequence: u64,
    checksum: String,
    hosts: Vec<MemberView>,
}

impl Overview {
    pub(crate) fn of(shared: &Shared) -> Self {
        let status = shared.status();
        let log = status.hello.as_ref().and_then(|own| own.log);
        Self {
            leader: status.member(status.leader).map(|leader| leader.name.clone()),
            term: status.term,
            committed_batches: status.committed,
            log_id: log.map(|log| format!("{:016x}", log.id)),
            timeline: log.map(|log| log.timeline.into()),
            sequence: status.chain.0,
            checksum: format!("{:08x}", status.chain.1),
            hosts: members(shared, &status),
        }
    }
}
