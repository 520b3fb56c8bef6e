//! The outputs of the service, and how a request waits for their results or for a time.
//!
//! Every wait is [`Io::until`]: a condition that each pass of a turn checks again. Requests are
//! few, so there are no wakers. Nothing that grows with the venue or with a request may run in a
//! turn, because a kill switch would wait for it; it runs in a job.

use crate::catalog::{Catalog, View};
use crate::link::Submission;
use crate::reply::Reply;
use crate::request::PeerMessage;
use acceptors::operator_responses::OperatorResponse;
use admin::client::Failure;
use engine::Engine;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;

pub(crate) const NEVER: u64 = u64::MAX;

type Erased = Box<dyn Any + Send>;
type OnCatalog = Box<dyn FnOnce(&mut Catalog) -> Erased + Send>;
type OnEngine = Box<dyn FnOnce(&mut Catalog, &Engine) -> Erased + Send>;

/// Identifies a request in its [`Output::Reply`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ticket(pub(crate) u64);

/// What the driver must do. All but a reply yield a [`Completion`], in any order.
#[expect(clippy::large_enum_variant, reason = "few exist at a time")]
pub enum Output {
    Reply(Ticket, Reply),
    /// For [`Link::send`](crate::Link::send), in the order of the outputs.
    Submit(Submission),
    Engine(EngineJob),
    Catalog(CatalogJob),
    Work(Work),
    Peer(PeerCall),
}

/// For [`Service::complete`](crate::Service::complete).
pub struct Completion {
    call: u64,
    value: Erased,
    pub(crate) view: Option<View>,
}

impl Completion {
    pub(crate) fn new(call: u64, value: impl Any + Send) -> Self {
        Self { call, value: Box::new(value), view: None }
    }
}

/// A job that needs the catalog and the shadow engine.
pub struct EngineJob {
    call: u64,
    /// Nobody waits for it after this time, so the driver may drop it.
    pub deadline: u64,
    job: OnEngine,
}

impl EngineJob {
    pub fn run(self, catalog: &mut Catalog, engine: &Engine) -> Completion {
        let value = (self.job)(catalog, engine);
        Completion { call: self.call, value, view: Some(catalog.view()) }
    }
}

/// A job that needs only the catalog.
pub struct CatalogJob {
    call: u64,
    job: OnCatalog,
}

impl CatalogJob {
    pub fn run(self, catalog: &mut Catalog) -> Completion {
        let value = (self.job)(catalog);
        Completion { call: self.call, value, view: Some(catalog.view()) }
    }
}

/// A job that computes or blocks, such as hashing passwords or reading a file. It must not wait
/// for other jobs.
pub struct Work {
    call: u64,
    job: Box<dyn FnOnce() -> Erased + Send>,
}

impl Work {
    pub fn run(self) -> Completion {
        Completion { call: self.call, value: (self.job)(), view: None }
    }
}

/// One round trip to the log stream port of another host.
pub struct PeerCall {
    call: u64,
    pub address: String,
    pub timeout: Duration,
    message: PeerMessage,
    decode: fn(Result<Value, Failure>, &str) -> Erased,
}

impl PeerCall {
    /// As JSON, the input of the peer's [`Inbound::from_peer`](crate::Inbound::from_peer).
    pub fn message(&self) -> &impl Serialize {
        &self.message
    }

    pub fn complete(self, response: Result<Value, Failure>) -> Completion {
        Completion { call: self.call, value: (self.decode)(response, &self.address), view: None }
    }
}

fn decode<T: DeserializeOwned + Send + 'static>(
    response: Result<Value, Failure>,
    address: &str,
) -> Erased {
    let malformed = |error| Failure::NoResponse(format!("no response from {address}: {error}"));
    Box::new(response.and_then(|json| serde_json::from_value::<T>(json).map_err(malformed)))
}

#[derive(Default)]
pub(crate) struct Io {
    now: Cell<u64>,
    /// The earliest deadline of the last pass; 0: something has happened since it began.
    due: Cell<u64>,
    calls: Cell<u64>,
    outputs: RefCell<VecDeque<Output>>,
    /// What is awaited, by call and by the ticket of a submission.
    results: RefCell<BTreeMap<u64, Option<Erased>>>,
    responses: RefCell<BTreeMap<u32, Option<OperatorResponse>>>,
    /// Changes of reference data, from their plan to their response.
    changes: Queue,
    /// The same and revocations, while they are being logged.
    logging: Queue,
    /// The urgent actions of partition 1, while a further partition executes them.
    restricting: Queue,
    /// See [`Service::lengthen_timeouts`](crate::Service::lengthen_timeouts).
    pub(crate) timeout_slack: Cell<Duration>,
}

/// Tasks that take turns.
#[derive(Default)]
struct Queue {
    joined: Cell<u64>,
    ended: Cell<u64>,
}

/// The turn of one task.
pub(crate) struct Exclusive<'a> {
    io: &'a Io,
    queue: &'a Queue,
}

impl Drop for Exclusive<'_> {
    fn drop(&mut self) {
        self.queue.ended.update(|ended| ended + 1);
        self.io.wake();
    }
}

impl Io {
    /// Whether a task may be able to continue.
    pub(crate) fn begin_pass(&self, now: u64) -> bool {
        self.now.set(now.max(self.now.get()));
        let is_due = self.due.get() <= self.now.get();
        if is_due {
            self.due.set(NEVER);
        }
        is_due
    }

    pub(crate) fn wake(&self) {
        self.due.set(0);
    }

    pub(crate) fn due(&self) -> u64 {
        self.due.get()
    }

    pub(crate) fn now(&self) -> u64 {
        self.now.get()
    }

    pub(crate) fn after(&self, time: Duration) -> u64 {
        self.now() + time.as_nanos() as u64
    }

    /// The time at which something that begins now has failed.
    pub(crate) fn deadline(&self, timeout: Duration) -> u64 {
        self.after(timeout + self.timeout_slack.get())
    }

    pub(crate) fn emit(&self, output: Output) {
        self.outputs.borrow_mut().push_back(output);
    }

    pub(crate) fn next_output(&self) -> Option<Output> {
        self.outputs.borrow_mut().pop_front()
    }

    /// A result that comes after its timeout is dropped.
    pub(crate) fn complete(&self, Completion { call, value, .. }: Completion) {
        self.results.borrow_mut().entry(call).and_modify(|place| *place = Some(value));
        self.wake();
    }

    pub(crate) fn on_response(&self, response: OperatorResponse) {
        self.responses
            .borrow_mut()
            .entry(response.ticket)
            .and_modify(|place| *place = Some(response));
        self.wake();
    }

    /// Waits until `check` has a value. `None`: the deadline came first.
    pub(crate) async fn until<T>(
        &self,
        deadline: u64,
        mut check: impl FnMut() -> Option<T>,
    ) -> Option<T> {
        poll_fn(|_| match check() {
            None if self.now() < deadline => {
                self.due.set(self.due.get().min(deadline));
                Poll::Pending
            }
            found => Poll::Ready(found),
        })
        .await
    }

    pub(crate) async fn pause(&self, time: Duration) {
        self.until(self.after(time), || None::<()>).await;
    }

    /// Waits for the changes of reference data that have queued before.
    pub(crate) async fn exclusive(&self) -> Exclusive<'_> {
        self.take_turn(&self.changes).await
    }

    /// Waits only for a change that is being logged, and so never for the shadow engine.
    pub(crate) async fn turn_to_log_change(&self) -> Exclusive<'_> {
        self.take_turn(&self.logging).await
    }

    /// Waits only for an urgent action that is being executed.
    pub(crate) async fn turn_to_restrict(&self) -> Exclusive<'_> {
        self.take_turn(&self.restricting).await
    }

    async fn take_turn<'a>(&'a self, queue: &'a Queue) -> Exclusive<'a> {
        let place = queue.joined.replace(queue.joined.get() + 1);
        self.until(NEVER, || (queue.ended.get() == place).then_some(())).await;
        Exclusive { io: self, queue }
    }

    pub(crate) async fn call<T: Any>(
        &self,
        deadline: u64,
        output: impl FnOnce(u64) -> Output,
    ) -> Option<T> {
        let call = self.next_number();
        self.results.borrow_mut().insert(call, None);
        self.emit(output(call));
        let value = self.until(deadline, || self.results.borrow_mut().get_mut(&call)?.take()).await;
        self.results.borrow_mut().remove(&call);
        Some(*value?.downcast().expect("a job and its caller agree on the type"))
    }

    /// Runs `submit`, and waits for the engine's response with this ticket.
    pub(crate) async fn await_response<E>(
        &self,
        ticket: u32,
        deadline: u64,
        submit: impl Future<Output = Result<(), E>>,
    ) -> Result<Option<OperatorResponse>, E> {
        self.responses.borrow_mut().insert(ticket, None);
        let response = match submit.await {
            Ok(()) => Ok(self.until(deadline, || self.responses.borrow()[&ticket]).await),
            Err(error) => Err(error),
        };
        self.responses.borrow_mut().remove(&ticket);
        response
    }

    /// A number that no earlier call has returned.
    pub(crate) fn next_number(&self) -> u64 {
        self.calls.replace(self.calls.get() + 1)
    }

    /// Runs `job` on the shadow engine as it is. `None`: it has timed out.
    pub(crate) async fn on_engine<T: Send + 'static>(
        &self,
        timeout: Duration,
        job: impl FnOnce(&mut Catalog, &Engine) -> T + Send + 'static,
    ) -> Option<T> {
        self.on_engine_until(self.deadline(timeout), job).await
    }

    pub(crate) async fn on_engine_until<T: Send + 'static>(
        &self,
        deadline: u64,
        job: impl FnOnce(&mut Catalog, &Engine) -> T + Send + 'static,
    ) -> Option<T> {
        let job: OnEngine = Box::new(|catalog, engine| Box::new(job(catalog, engine)));
        self.call(deadline, |call| Output::Engine(EngineJob { call, deadline, job })).await
    }

    pub(crate) async fn on_catalog<T: Send + 'static>(
        &self,
        job: impl FnOnce(&mut Catalog) -> T + Send + 'static,
    ) -> T {
        let job: OnCatalog = Box::new(|catalog| Box::new(job(catalog)));
        let result = self.call(NEVER, |call| Output::Catalog(CatalogJob { call, job })).await;
        result.expect("it has no deadline")
    }

    pub(crate) async fn work<T: Send + 'static>(
        &self,
        job: impl FnOnce() -> T + Send + 'static,
    ) -> T {
        let job = Box::new(|| Box::new(job()) as Erased);
        self.call(NEVER, |call| Output::Work(Work { call, job })).await.expect("it has no deadline")
    }

    /// The same, but a light job runs in this turn.
    pub(crate) async fn work_if<T: Send + 'static>(
        &self,
        is_heavy: bool,
        job: impl FnOnce() -> T + Send + 'static,
    ) -> T {
        if is_heavy { self.work(job).await } else { job() }
    }

    /// The driver enforces the timeout.
    pub(crate) async fn call_peer<T: DeserializeOwned + Send + 'static>(
        &self,
        address: &str,
        message: PeerMessage,
        timeout: Duration,
    ) -> Result<T, Failure> {
        self.call_peer_until(NEVER, address, message, timeout).await.expect("it has no deadline")
    }

    /// For a read that can do without the peer. The timeout includes the time to connect.
    pub(crate) async fn ask_peer<T: DeserializeOwned + Send + 'static>(
        &self,
        address: &str,
        message: PeerMessage,
        timeout: Duration,
    ) -> Option<T> {
        self.call_peer_until(self.deadline(timeout), address, message, timeout).await?.ok()
    }

    async fn call_peer_until<T: DeserializeOwned + Send + 'static>(
        &self,
        deadline: u64,
        address: &str,
        message: PeerMessage,
        timeout: Duration,
    ) -> Option<Result<T, Failure>> {
        let address = address.into();
        let decode = decode::<T>;
        let timeout = timeout + self.timeout_slack.get();
        let output = |call| Output::Peer(PeerCall { call, address, timeout, message, decode });
        self.call(deadline, output).await
    }
}
