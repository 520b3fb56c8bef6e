//! The thread that owns the admin service. It sleeps until an input or a deadline, and passes each
//! output to a thread that may block.

use crate::server::operator::QuerySender;
use acceptors::links::Joining;
use admin::client;
use config::planning::store::Names;
use parking_lot::Mutex;
use service::{Catalog, Completion, Inbound, Leading, Link, Output, Reply, Service, Term, Ticket};
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, SyncSender};
use std::time::Duration;
use sys::tcp::encrypted::SharedKey;
use sys::threads::clock::monotonic_ns;
use sys::threads::pulse::Pulse;
use sys::threads::thread::spawn;
use sys::{Doorbell, Sleeper};

/// Bounds how late the thread notices that it must stop.
const SLEEP_MAX: Duration = Duration::from_millis(100);

pub(super) enum Input {
    Request(Inbound, SyncSender<Reply>),
    Completion(Completion),
    Term(Term),
    Lead(Leading),
}

/// The way to the thread.
#[derive(Clone)]
pub(super) struct Inbox(pub(super) Sender<Input>, pub(super) Doorbell);

impl Inbox {
    /// The input is dropped if the thread has stopped.
    pub(super) fn send(&self, input: Input) {
        let _ = self.0.send(input);
        self.1.ring();
    }

    fn complete(&self, completion: Completion) {
        self.send(Input::Completion(completion));
    }
}

pub(super) struct Driver {
    pub(super) inputs: Receiver<Input>,
    pub(super) inbox: Inbox,
    pub(super) sleeper: Sleeper,
    pub(super) catalog: Arc<Mutex<Catalog>>,
    pub(super) link: Link,
    pub(super) engine_bell: Doorbell,
    pub(super) shadow: QuerySender,
    /// The key of the other hosts' log streams.
    pub(super) peer_key: Option<SharedKey>,
    pub(super) has_drift: Arc<AtomicBool>,
    pub(super) joining: Arc<Joining>,
    pub(super) has_tried_copying: Arc<AtomicBool>,
    pub(super) names: Arc<Mutex<Arc<Names>>>,
}

impl Driver {
    pub(super) fn run(mut self, stop: &AtomicBool) {
        let mut service = Service::new(&mut self.catalog.lock());
        service.lengthen_timeouts(sys::timeouts::timeout_slack());
        let mut callers: HashMap<Ticket, SyncSender<Reply>> = HashMap::new();
        let pulse = Pulse::start();
        loop {
            pulse.beat();
            // Read before the turn, which then sees every response from before the stop.
            let is_stopping = stop.load(Ordering::Acquire);
            for input in self.inputs.try_iter() {
                match input {
                    Input::Request(inbound, caller) => {
                        callers.insert(service.submit(inbound), caller);
                    }
                    Input::Completion(completion) => service.complete(completion),
                    Input::Term(term) => service.begin_term(term),
                    Input::Lead(leading) => service.lead(leading),
                }
            }
            while let Some(response) = self.link.next_response() {
                service.on_response(response);
            }
            service.turn(monotonic_ns());
            if let Some(refusal) = service.refusal() {
                tracing::error!("{refusal}");
                std::process::exit(1);
            }
            self.has_drift.store(service.has_drift(), Ordering::Relaxed);
            self.joining.copied_catalog.store(service.copied_catalog(), Ordering::Release);
            self.joining
                .restrictions_version
                .store(service.restrictions_version(), Ordering::Release);
            self.joining.has_copied.store(service.has_copied(), Ordering::Release);
            self.has_tried_copying.store(service.has_tried_copying(), Ordering::Release);
            *self.names.lock() = service.names();
            while let Some(output) = service.next_output() {
                self.execute(output, &mut service, &mut callers);
            }
            let rest = Duration::from_nanos(service.due().saturating_sub(monotonic_ns()));
            if is_stopping {
                return;
            } else if !rest.is_zero() && self.sleeper.announce() {
                self.sleeper.wait(rest.min(SLEEP_MAX));
            }
        }
    }

    fn execute(
        &mut self,
        output: Output,
        service: &mut Service,
        callers: &mut HashMap<Ticket, SyncSender<Reply>>,
    ) {
        let inbox = self.inbox.clone();
        let catalog = Arc::clone(&self.catalog);
        match output {
            Output::Reply(ticket, reply) => {
                let caller = callers.remove(&ticket).expect("a request has one reply");
                let _ = caller.send(reply);
            }
            Output::Submit(submission) => {
                service.complete(self.link.send(submission));
                self.engine_bell.ring();
            }
            Output::Engine(job) => self.shadow.read(move |engine| {
                if monotonic_ns() < job.deadline {
                    inbox.complete(job.run(&mut catalog.lock(), engine));
                }
            }),
            Output::Catalog(job) => {
                self.shadow.run(move || inbox.complete(job.run(&mut catalog.lock())));
            }
            Output::Work(work) => _ = spawn("admin job", move || inbox.complete(work.run())),
            Output::Peer(call) => {
                let key = self.peer_key.clone().expect("clusters and partitions have a log stream");
                spawn("admin job", move || {
                    let response = client::call(&call.address, &key, call.message(), call.timeout);
                    inbox.complete(call.complete(response));
                });
            }
        }
    }
}
