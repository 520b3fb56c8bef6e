//! The admin service: executes the requests of the `admin` crate. It runs on every host.
//!
//! [`Service`] is a state machine. It has no thread, clock, lock or file: whatever takes time is an
//! [`Output`] that its driver executes and completes. The drivers are
//! `gateway/src/server/administration/` and the simulators.
//!
//! ```text
//!            ┌─► queries, search, status ──────────────► catalog, shadow engine
//! request ─► routing ─► commands ─┬─► actions ───────┬─► link ─► log ─► catalog ─► publish
//!            └─► peers            └─► draft ─► plan ─┘
//!              (a follower)             ▲
//!                                       └─ file ◄─ reconcile
//! ```
//! Each request is an `async` function, which the compiler turns into its states. There is no
//! runtime: [`Service::turn`] polls them in order, so equal inputs give equal outputs (`io.rs`).
//!
//! With several partitions, a command passes `partitions/` first.
//!
//! Only the leader's service changes reference data, one request at a time. So a plan that it has
//! made from the shadow engine still holds when the engine applies it, except where trading
//! interferes; the engine validates each step again.
//!
//! Text and JSON are parsed and written on the caller's thread.
//!
//! | output | the server executes it on |
//! | --- | --- |
//! | Commands or a calendar for the partition | The engine's thread, through a ring; the result returns through the first gateway |
//! | A job on the host's copy of the catalog, with or without the shadow engine | `queries`, in order |
//! | Another job, or a call to a peer | `admin job` |
//! | A reply | The caller's thread |
//!
//! Work that grows with the venue or with a request never runs in a turn. Each catalog job returns
//! a small view, with names and admin keys, so a command is authenticated and encoded without
//! waiting for a plan.
//!
//! **Commands and results.** Every caller's input becomes an `AdminCommand`
//! (`gateway/control/admin/src/command.rs`), which has its role and its name in the audit trail. A
//! result is a `ResultCode`: an `AdminResult` of the log, or one that only the service gives, such
//! as `ApprovalPending`. HTTP statuses follow from it.
//!
//! **Fields.** Each field in `gateway/control/admin/src/reference/` ends with its properties:
//! for example the rules version that it needs, who may set it, and whether `apply` keeps it.
//!
//! **Catalog.** The engine holds each entity twice: compiled into its tables, and as JSON in a
//! key-value store that it never interprets. Names, time zones and credentials thus replicate and
//! snapshot with everything else, while the engine parses no JSON. A definition and its catalog
//! entry are in one batch.
//!
//! **Failover.** Followers keep credentials and calendars current from their own engine, so an
//! election loads and logs no reference data.
//!
//! **Revocation.** The leader withdraws a credential from its gateways before it logs the change.
//! The engine then logs the session out, and rejects logons that were received earlier, since their
//! check may have used the old credential. `revocations.rs` works without the shadow engine.
//!
//! **Reads.** In a cluster a read first commits an empty command, so a deposed leader cannot
//! respond with stale state.
//!
//! **Keys in files.** Existing deployments have no key that the recorder lacks, so the HMAC keys of
//! a host's file are logged only as fingerprints. A web gateway cannot write to the log on its own
//! authority, so its `--accounts` keys stay local, and catalog entries override them.
#![doc(hidden)]
#![forbid(unsafe_code)]

pub mod actions;
pub mod approvals;
mod auctions;
mod authors;
mod bounds;
mod catalog;
mod caveats;
mod changes;
mod commands;
pub mod controls;
pub mod credentials;
mod current_problems;
mod defaults;
mod effects;
mod exports;
mod host;
mod io;
mod last_administrator;
pub mod ledger;
mod link;
mod losses;
mod markets;
mod needle;
pub mod operator;
mod partitions;
mod peers;
pub mod planned;
mod positions;
mod preview;
mod publish;
mod queries;
mod reconcile;
mod recovery;
mod refusals;
mod reply;
mod request;
mod revocations;
mod routing;
mod search;
mod status;

pub use catalog::{Catalog, Loaded, Term};
pub use host::{Host, Leading};
pub use io::{CatalogJob, Completion, EngineJob, Output, PeerCall, Ticket, Work};
pub use link::{AdminInputs, Link, Submission};
pub use partitions::urgent::{Restriction, restriction_of};
pub use reply::{Body, Reply};
pub use request::Inbound;

use acceptors::operator_responses::OperatorResponse;
use admin::Response;
use bounds::RejectionBudgets;
use catalog::{Fixed, View};
use config::planning::store::Names;
use engine::{Engine, Rules};
use io::Io;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Waker};
use std::time::Duration;

/// Time for the shadow engine to catch up, and again for planning or reading.
const ENGINE_TIMEOUT: Duration = Duration::from_secs(20);
/// How long a response waits for the shadow engine if it only needs an explanation from it.
const EXPLANATION_TIME: Duration = Duration::from_secs(2);

/// Interval at which a read checks whether the shadow engine has caught up.
const CATCH_UP_INTERVAL: Duration = Duration::from_micros(200);

/// The error is the response.
type Handled<T> = Result<T, Box<Response>>;

/// The service of one host. Times are nanoseconds of a monotonic clock.
pub struct Service {
    core: Rc<Core>,
    /// The reconciler, the copier, the fetcher of restrictions, and the requests in the order of
    /// their arrival.
    tasks: Vec<Pin<Box<dyn Future<Output = ()>>>>,
    tickets: u64,
}

/// What the tasks share. No borrow of `state` lasts across an `await`.
struct Core {
    fixed: Arc<Fixed>,
    io: Io,
    state: RefCell<State>,
}

struct State {
    /// The newest one that a job has returned.
    view: View,
    /// Set once this host leads.
    leading: Option<Leading>,
    /// Reads must see at least this sequence.
    confirmed: u64,
    /// Requests that are being executed as leader.
    active: usize,
    /// Reloads that the log may have, but the catalog's file does not yet.
    reloads_under_way: usize,
    withheld: changes::Withheld,
    revocations: revocations::Revocations,
    exports: Vec<exports::OpenExport>,
    budgets: RejectionBudgets,
    has_drift: bool,
    /// The accounts for which a command gathers funds.
    debited_accounts: Vec<u32>,
    /// In partition 1: the others, by number.
    partitions: BTreeMap<u8, partitions::source::Peer>,
    copy: partitions::copier::CopyStatus,
    adoption: partitions::restores::Adoption,
    has_halted_for_restore: bool,
}

impl Service {
    /// The service whose jobs run on this catalog.
    pub fn new(catalog: &mut Catalog) -> Self {
        let state = State {
            view: catalog.view(),
            leading: None,
            confirmed: 0,
            active: 0,
            reloads_under_way: 0,
            debited_accounts: Vec::new(),
            withheld: changes::Withheld::default(),
            revocations: Default::default(),
            exports: Vec::new(),
            budgets: RejectionBudgets::default(),
            has_drift: false,
            partitions: BTreeMap::new(),
            copy: Default::default(),
            adoption: Default::default(),
            has_halted_for_restore: false,
        };
        let fixed = Arc::clone(&catalog.fixed);
        let core = Rc::new(Core { fixed, io: Io::default(), state: state.into() });
        let reconciler = Rc::clone(&core);
        let reconciler = Box::pin(async move { reconciler.reconcile().await });
        let copier = Rc::clone(&core);
        let copier = Box::pin(async move { copier.copy_catalog().await });
        let fetcher = Rc::clone(&core);
        let fetcher = Box::pin(async move { fetcher.fetch_urgent().await });
        Self { core, tasks: vec![reconciler, copier, fetcher], tickets: 0 }
    }

    /// Adds to every timeout, for the tests of real processes.
    pub fn lengthen_timeouts(&mut self, slack: Duration) {
        self.core.io.timeout_slack.set(slack);
    }

    /// Accepts a request. Exactly one [`Output::Reply`] has its ticket.
    pub fn submit(&mut self, inbound: Inbound) -> Ticket {
        self.tickets += 1;
        let core = Rc::clone(&self.core);
        let ticket = Ticket(self.tickets);
        self.tasks.push(Box::pin(async move {
            let reply = core.serve(inbound).await;
            core.io.emit(Output::Reply(ticket, reply));
        }));
        self.core.io.wake();
        ticket
    }

    /// Takes the result of an [`Output`].
    pub fn complete(&mut self, mut completion: Completion) {
        if let Some(view) = completion.view.take() {
            self.adopt(view);
        }
        self.core.io.complete(completion);
    }

    /// Takes the engine's result of a [`Submission`].
    pub fn on_response(&mut self, response: OperatorResponse) {
        self.core.io.on_response(response);
    }

    /// Takes the result of [`Catalog::begin_term`].
    pub fn begin_term(&mut self, term: Term) {
        self.adopt(term.view);
        self.core.confirm(term.ready_seq);
    }

    /// From now on this host executes requests itself.
    pub fn lead(&mut self, leading: Leading) {
        self.core.state.borrow_mut().leading = Some(leading);
        self.core.io.wake();
    }

    /// Advances every request as far as it can go without further input.
    pub fn turn(&mut self, now: u64) {
        let context = &mut Context::from_waker(Waker::noop());
        while self.core.io.begin_pass(now) {
            self.tasks.retain_mut(|task| task.as_mut().poll(context).is_pending());
        }
    }

    /// The next thing that the driver must do.
    pub fn next_output(&mut self) -> Option<Output> {
        self.core.io.next_output()
    }

    /// When the next turn is due, if no input comes first.
    pub fn due(&self) -> u64 {
        self.core.io.due()
    }

    /// This host's file has edits that are not in the log, or lacks a key.
    pub fn has_drift(&self) -> bool {
        self.core.state.borrow().has_drift
    }

    /// In a further partition: it has had all reference data of partition 1 since it began to lead.
    pub fn has_copied(&self) -> bool {
        self.core.state.borrow().copy.is_complete
    }

    /// In a further partition: the version of partition 1's catalog that it has.
    pub fn copied_catalog(&self) -> u64 {
        self.core.state.borrow().copy.version
    }

    /// In a further partition: the version of that catalog whose blocks, kills and halts it has.
    pub fn restrictions_version(&self) -> u64 {
        let copy = &self.core.state.borrow().copy;
        copy.urgent.complete_version(copy.version)
    }

    /// In a further partition: it has the reference data, or cannot reach partition 1.
    pub fn has_tried_copying(&self) -> bool {
        self.has_copied() || self.core.state.borrow().copy.has_failed
    }

    /// In a further partition: why it must end.
    pub fn refusal(&self) -> Option<String> {
        self.core.state.borrow().copy.refusal.clone()
    }

    pub fn names(&self) -> Arc<Names> {
        self.core.view().names
    }

    /// Views come from two threads, so an older one can arrive later.
    fn adopt(&mut self, view: View) {
        let known = &mut self.core.state.borrow_mut().view;
        if view.generation > known.generation {
            *known = view;
        }
    }
}

impl Core {
    fn view(&self) -> View {
        self.state.borrow().view.clone()
    }

    fn rules(&self) -> Rules {
        self.state.borrow().view.rules
    }

    fn confirm(&self, seq: u64) {
        let confirmed = &mut self.state.borrow_mut().confirmed;
        *confirmed = seq.max(*confirmed);
    }

    /// Runs `read` on the shadow engine, once it has everything that is committed now.
    async fn on_engine<T, F>(&self, mut read: F) -> Handled<T>
    where
        T: Send + 'static,
        F: FnOnce(&mut Catalog, &Engine) -> T + Send + 'static,
    {
        let needed = self.state.borrow().confirmed.max(self.fixed.host.committed_seq());
        let deadline = self.io.deadline(ENGINE_TIMEOUT);
        loop {
            let attempt = move |catalog: &mut Catalog, engine: &Engine| {
                if engine.seq() < needed {
                    return Err(read);
                }
                catalog.follow(engine);
                Ok(read(catalog, engine))
            };
            match self.io.on_engine(ENGINE_TIMEOUT, attempt).await {
                Some(Ok(result)) => return Ok(result),
                Some(Err(unused)) if self.io.now() <= deadline => read = unused,
                Some(Err(_)) => {
                    let cause =
                        "the venue is still catching up with its log: the shadow engine is behind";
                    return Err(awaits_shadow_engine(cause).into());
                }
                None => return Err(busy().into()),
            }
            self.io.pause(CATCH_UP_INTERVAL).await;
        }
    }
}

fn busy() -> Response {
    awaits_shadow_engine("the venue is busy")
}

fn awaits_shadow_engine(cause: &str) -> Response {
    let explanation = "this command waits for the shadow engine. `kill`, a halt, and `suspend` of a \
        session or key do not";
    Response {
        warnings: vec![explanation.into()],
        ..Response::unavailable(format!("{cause}; try again"))
    }
}
