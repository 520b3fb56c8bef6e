//! The threads around the admin service, which is a state machine in the crate `service`.
//!
//! ```text
//! socket, log stream ─► parse ─► driver ─┬─► partition ─► first gateway ─► driver
//!   (a thread each)                      ├─► `queries` thread: the catalog and the shadow engine
//!                                        └─► a thread for each other job and each call of a peer
//! ```

mod driver;
mod host;
pub(crate) mod socket;

pub use config::planning::store::Names;
pub(crate) use host::ThisHost;
pub use service::AdminInputs;

use crate::server::operator::QuerySender;
use acceptors::links::Joining;
use acceptors::operator_responses::OperatorResponse;
use acceptors::order_entry::Gateway;
use acceptors::reference::Reference;
use admin::Response;
use admin::client::REQUEST_BYTES_MAX;
use anyhow::Context;
use driver::{Driver, Inbox, Input};
use engine::{Log, Partition, Rules};
use parking_lot::Mutex;
use serde_json::{Value, json};
use service::{Catalog, Inbound, Leading, Link, Loaded, Reply};
use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{channel, sync_channel};
use std::time::{Duration, Instant};
use storage::log_stream::read_keys::PeerRole;
use storage::membership::Shared;
use sys::threads::thread::spawn;
use sys::timeouts::with_slack;
use sys::{Doorbell, Sleeper};

const FIRST_COPY_TIMEOUT: Duration = Duration::from_secs(2);

/// This host leads, and its term has begun.
#[derive(Default)]
pub(crate) struct Elected {
    /// The instruments that were listed then.
    pub(crate) symbols: Vec<String>,
    pub(crate) auctions_wait_for_operator: Option<bool>,
}

/// The admin service of this host, for any thread.
#[derive(Clone)]
pub(crate) struct Admin {
    inbox: Inbox,
    /// The `queries` thread uses it, and the engine's thread when it is elected.
    catalog: Arc<Mutex<Catalog>>,
    cluster: Option<Arc<Shared>>,
    names: Arc<Mutex<Arc<Names>>>,
    pub(crate) reference: Arc<Reference>,
    /// This host's file has edits that are not in the log, or lacks a key.
    pub(crate) has_drift: Arc<AtomicBool>,
    pub(crate) joining: Arc<Joining>,
    /// This further partition has the reference data, or cannot reach partition 1.
    has_tried_copying: Arc<AtomicBool>,
}

/// The first gateway's end of the channel from the engine to the service.
pub(crate) struct Responses(rtrb::Producer<OperatorResponse>, Doorbell);

impl Responses {
    pub(crate) fn connect(self, gateway: &mut Gateway) {
        gateway.set_operator_responses(self.0);
        gateway.wake_for_responses(self.1);
    }
}

impl Admin {
    /// Starts the service's thread, which runs until `stop` is set.
    pub(crate) fn start(
        loaded: Loaded,
        host: ThisHost,
        shadow: QuerySender,
        stop: Arc<AtomicBool>,
    ) -> anyhow::Result<(Self, AdminInputs, Responses)> {
        let table = host.config.log_stream.as_ref();
        let peer_key = table.map(|table| host.config.log_stream_key(table)).transpose()?;
        let sleeper = Sleeper::new().context("cannot create a doorbell (eventfd)")?;
        let (sender, inputs) = channel();
        let (link, admin_inputs, responses) = Link::new();
        let responses = Responses(responses, sleeper.doorbell());
        let cluster = host.cluster.clone();
        let engine_bell = host.engine_bell.clone();
        let reference = Arc::<Reference>::default();
        let catalog = Catalog::new(loaded, Arc::new(host), Arc::clone(&reference));
        let admin = Self {
            inbox: Inbox(sender, sleeper.doorbell()),
            catalog: Arc::new(Mutex::new(catalog)),
            cluster,
            names: Arc::default(),
            reference,
            has_drift: Arc::default(),
            joining: Arc::default(),
            has_tried_copying: Arc::default(),
        };
        let Self { inbox, catalog, names, has_drift, joining, .. } = admin.clone();
        let driver = Driver {
            inputs,
            inbox,
            sleeper,
            catalog,
            link,
            engine_bell,
            shadow,
            peer_key,
            has_drift,
            joining,
            has_tried_copying: Arc::clone(&admin.has_tried_copying),
            names,
        };
        // Not joined: it writes nothing.
        let _ = spawn("admin", move || driver.run(&stop));
        Ok((admin, admin_inputs, responses))
    }

    /// Blocks until a further partition has the revocations that it missed while it was down, but
    /// not for a partition 1 that does not respond.
    pub(crate) fn await_first_copy(&self) {
        let deadline = Instant::now() + with_slack(FIRST_COPY_TIMEOUT);
        while !self.has_tried_copying.load(Ordering::Acquire) && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(2));
        }
    }

    /// See [`Catalog::begin_term`].
    pub(crate) fn begin_term(
        &self,
        partition: &mut Partition<impl Log>,
        rules: Rules,
        is_alone: bool,
        now: u64,
    ) -> anyhow::Result<Elected> {
        let mut term = self.catalog.lock().begin_term(partition, rules, is_alone, now)?;
        let symbols = std::mem::take(&mut term.symbols);
        let auctions_wait_for_operator = term.auctions_wait_for_operator;
        self.inbox.send(Input::Term(term));
        Ok(Elected { symbols, auctions_wait_for_operator })
    }

    /// From now on this host executes requests itself.
    pub(crate) fn lead(&self, leading: Leading) {
        self.inbox.send(Input::Lead(leading));
    }

    /// The CompID of the session with this number.
    pub(crate) fn comp_id(&self, session: u32) -> Option<String> {
        self.names.lock().comp_ids.get((session as usize).checked_sub(1)?).cloned()
    }

    /// The response to a line from the socket.
    pub(crate) fn on_line(&self, line: &str) -> Value {
        self.call(Inbound::from_line(line)).into_json()
    }

    /// The response to a message from a peer that has a key of the log stream.
    pub(crate) fn on_message(&self, role: PeerRole, message: &[u8]) -> Vec<u8> {
        let reply = self.call(Inbound::from_peer(role, message));
        let is_logged = reply.body.is_logged();
        let text = reply.into_json().to_string();
        socket::release_memory_after(message.len() + text.len());
        if text.len() <= REQUEST_BYTES_MAX {
            return text.into_bytes();
        }
        let error =
            "the response exceeds 16 MiB; set `limit`, or use `portcullis operate` on the leader";
        let json = if is_logged { json!(Response::unknown(error)) } else { socket::invalid(error) };
        json.to_string().into_bytes()
    }

    fn call(&self, inbound: Result<Inbound, Reply>) -> Reply {
        let inbound = match inbound {
            Ok(inbound) => inbound,
            Err(rejection) => return rejection,
        };
        let wait = || {
            let (caller, reply) = sync_channel(1);
            self.inbox.send(Input::Request(inbound.clone(), caller));
            reply.recv().unwrap_or_else(|_| Response::unknown("the venue is stopping").into())
        };
        delaying_restart(self.cluster.as_ref().filter(|_| inbound.changes_cluster()), wait)
    }
}

thread_local! {
    /// A request has a thread of its own, which ends once it has sent the response.
    static UNSENT: Cell<Option<Unsent>> = const { Cell::new(None) };
}

/// Delays the restart of a leader that hands over.
struct Unsent(Arc<Shared>);

impl Unsent {
    fn new(shared: &Arc<Shared>) -> Self {
        shared.pending_responses.fetch_add(1, Ordering::AcqRel);
        Self(Arc::clone(shared))
    }
}

impl Drop for Unsent {
    fn drop(&mut self) {
        self.0.pending_responses.fetch_sub(1, Ordering::AcqRel);
    }
}

/// A leader that hands over restarts, but not before this thread has sent the result of `respond`.
pub(crate) fn delaying_restart<T>(cluster: Option<&Arc<Shared>>, respond: impl FnOnce() -> T) -> T {
    UNSENT.set(cluster.map(Unsent::new));
    respond()
}
