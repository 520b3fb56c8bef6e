//! One host's admin service with a simulated driver: jobs take random times, in place of the
//! threads of `gateway/src/server/administration/`.

use super::AdminFault;
use super::files::{ROTATED, password, password_hash};
use acceptors::auth::{AuthClient, Checker, Credentials, Proof, Secret, auth_ways};
use acceptors::operator_responses::OperatorResponse;
use acceptors::reference::{Access, Reference};
use config::planning::memory::Bytes;
use config::planning::store::Store;
use config::{Config, ConfigError};
use engine::log::simulated::Dice;
use engine::partition::outages::OutagePolicy;
use engine::state::partitions::incarnation::Incarnation;
use engine::{Engine, Log, Partition};
use net::ConnId;
use sbe_schemas::header::fill_text;
use serde_json::Value;
use service::{
    AdminInputs, Catalog, Host, Inbound, Leading, Link, Loaded, Output, PeerCall, Reply, Service,
    Ticket, Work,
};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use storage::log_stream::consumers::ConsumerStatus;
use storage::membership::Shared;

/// Who waits for a reply.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Caller {
    /// With the number of the operation.
    Operator(u64),
    /// With the number of the call.
    Peer(u64),
}

/// What a node is made of.
#[derive(Clone)]
pub(crate) struct Setup {
    pub(crate) config: Config,
    pub(crate) cluster: Option<Arc<Shared>>,
    pub(crate) reference: Arc<Reference>,
    pub(crate) planted: Option<AdminFault>,
}

pub(crate) struct Node {
    setup: Setup,
    host: Arc<SimulatedHost>,
    service: Service,
    catalog: Catalog,
    link: Link,
    inputs: AdminInputs,
    dice: Dice,
    has_begun_term: bool,
    leads: bool,
    /// Jobs on the catalog run in order, the others do not.
    queries: VecDeque<Output>,
    work: Vec<Work>,
    callers: BTreeMap<Ticket, Caller>,
    pub(crate) replies: Vec<(Caller, Value)>,
    pub(crate) calls: Vec<PeerCall>,
    auth: Option<(AuthClient, Checker)>,
    /// No job on the catalog or the shadow engine runs.
    pub(crate) is_busy: bool,
    /// What other partitions learn of this process.
    pub(crate) incarnation: Incarnation,
    /// `serve --halted`.
    pub(crate) starts_halted: bool,
}

impl Node {
    /// Also returns the first gateway's end of the link. No other node may have this seed.
    pub(crate) fn new(setup: Setup, seed: u64) -> (Self, rtrb::Producer<OperatorResponse>) {
        let host = Arc::new(SimulatedHost {
            setup: setup.clone(),
            seed,
            ids: 0.into(),
            committed_seq: 0.into(),
            now: 0.into(),
        });
        let (loaded, reference) = (Loaded::from(&setup.config).unwrap(), setup.reference.clone());
        let mut catalog = Catalog::new(loaded, host.clone(), reference);
        let (link, inputs, responses) = Link::new();
        let node = Self {
            setup,
            host,
            service: Service::new(&mut catalog),
            catalog,
            link,
            inputs,
            dice: Dice(seed),
            has_begun_term: false,
            leads: false,
            queries: VecDeque::new(),
            work: Vec::new(),
            callers: BTreeMap::new(),
            replies: Vec::new(),
            calls: Vec::new(),
            auth: None,
            is_busy: false,
            incarnation: Incarnation::default(),
            starts_halted: false,
        };
        (node, responses)
    }

    /// The server restarts when it loses the lead. The simulators keep the partition, because
    /// that is harder on it, and replace the node.
    pub(crate) fn has_lost_lead(&self, partition: &Partition<impl Log>) -> bool {
        self.leads && !partition.is_live() || self.has_begun_term && partition.elected().is_some()
    }

    pub(crate) fn setup(&self) -> Setup {
        self.setup.clone()
    }

    pub(crate) fn leads(&self) -> bool {
        self.leads
    }

    /// The version of partition 1's catalog, once it has had all of it.
    pub(crate) fn copied_catalog(&self) -> Option<u64> {
        self.service.has_copied().then(|| self.service.copied_catalog())
    }

    pub(crate) fn restrictions_version(&self) -> u64 {
        self.service.restrictions_version()
    }

    pub(crate) fn store(&self) -> &Store {
        self.catalog.store()
    }

    pub(crate) fn submit(&mut self, caller: Caller, inbound: Result<Inbound, Reply>) {
        match inbound {
            Ok(inbound) => _ = self.callers.insert(self.service.submit(inbound), caller),
            Err(rejection) => self.replies.push((caller, rejection.into_json())),
        }
    }

    pub(crate) fn complete(&mut self, completion: service::Completion) {
        self.service.complete(completion);
    }

    /// The work of the engine's thread between two turns of the partition.
    pub(crate) fn serve_partition(
        &mut self,
        partition: &mut Partition<impl Log>,
        is_alone: bool,
        now: u64,
    ) -> Result<(), String> {
        self.host.committed_seq.store(partition.engine().seq(), Ordering::Relaxed);
        self.host.now.store(now, Ordering::Relaxed);
        if let Some(rules) = partition.elected() {
            partition.detect_outages(OutagePolicy {
                starts_halted: self.starts_halted,
                ..OutagePolicy::default()
            });
            let term = self.catalog.begin_term(partition, rules, is_alone, now);
            self.service.begin_term(term.map_err(|error| format!("{error:#}"))?);
            self.has_begun_term = true;
        }
        if partition.is_live() && !std::mem::replace(&mut self.leads, true) {
            self.service.lead(Leading { incarnation: self.incarnation, ..Leading::default() });
            if self.setup.planted == Some(AdminFault::StaleCredentials) {
                let secret =
                    Secret::Password { username: None, password_hash: password_hash(&password(0)) };
                let access = Access { secret, venue_tags: false, acts_for_others: false };
                self.setup.reference.set_access(rotated(), Some(access));
            }
        }
        self.inputs.pass_to(partition);
        Ok(())
    }

    /// A step of the service's thread and of its jobs.
    pub(crate) fn turn(&mut self, now: u64, shadow: &Engine) {
        while let Some(response) = self.link.next_response() {
            self.service.on_response(response);
        }
        while !self.work.is_empty() && self.dice.hits(700) {
            let at = self.dice.below(self.work.len() as u64) as usize;
            self.service.complete(self.work.swap_remove(at).run());
        }
        let sleeps = self.setup.planted == Some(AdminFault::FollowersSleep)
            && !self.leads
            && self.store().file_digest.is_some();
        while !self.queries.is_empty() && !sleeps && !self.is_busy && self.dice.hits(700) {
            let completion = match self.queries.pop_front() {
                Some(Output::Engine(job)) if now < job.deadline => {
                    job.run(&mut self.catalog, shadow)
                }
                Some(Output::Catalog(job)) => job.run(&mut self.catalog),
                _ => continue,
            };
            self.service.complete(completion);
        }
        self.service.turn(now);
        while let Some(output) = self.service.next_output() {
            match output {
                Output::Reply(ticket, reply) => {
                    let caller = self.callers.remove(&ticket).expect("a request has one reply");
                    self.replies.push((caller, reply.into_json()));
                }
                Output::Submit(submission) => self.service.complete(self.link.send(submission)),
                Output::Engine(_) | Output::Catalog(_) => self.queries.push_back(output),
                Output::Work(work) => self.work.push(work),
                Output::Peer(call) => self.calls.push(call),
            }
        }
    }

    /// Whether this host's gateways accept a password of the session whose password is replaced.
    pub(crate) fn accepts(&mut self, generation: u32) -> bool {
        let (client, checker) = self.auth.get_or_insert_with(|| {
            let (mut clients, checker) = auth_ways(Arc::clone(&self.setup.reference), 1);
            (clients.remove(0), checker)
        });
        let password = fill_text(password(generation).as_bytes()).unwrap();
        let proof = Proof::Password { username: [0; 32], password };
        let (conn, address) = (ConnId { slot: 0, generation }, [127, 0, 0, 1].into());
        assert!(client.request(conn, address, Credentials { comp_id: rotated(), proof }));
        assert!(checker.turn());
        client.next_result().expect("it is checked").is_right
    }
}

fn rotated() -> [u8; 24] {
    fill_text(ROTATED.as_bytes()).unwrap()
}

struct SimulatedHost {
    setup: Setup,
    seed: u64,
    ids: AtomicU64,
    committed_seq: AtomicU64,
    now: AtomicU64,
}

impl Host for SimulatedHost {
    fn cluster(&self) -> Option<&Shared> {
        self.setup.cluster.as_deref()
    }

    /// The node is replaced before its service could ask.
    fn has_lost_lead(&self) -> bool {
        false
    }

    fn wake_replica(&self) {}

    fn committed_seq(&self) -> u64 {
        self.committed_seq.load(Ordering::Relaxed)
    }

    fn utc_ns(&self) -> u64 {
        self.now.load(Ordering::Relaxed)
    }

    fn random_id(&self) -> String {
        format!("{:x}-{}", self.seed, self.ids.fetch_add(1, Ordering::Relaxed))
    }

    fn followers(&self) -> Vec<(String, u64)> {
        Vec::new()
    }

    fn available_memory(&self) -> Bytes {
        Bytes { memory: 1 << 40, address_space: 1 << 46 }
    }

    fn read_config(&self) -> Result<Config, ConfigError> {
        Ok(self.setup.config.clone())
    }

    fn unusable_addresses(&self) -> Vec<String> {
        Vec::new()
    }

    fn consumers(&self) -> io::Result<Vec<ConsumerStatus>> {
        Ok(Vec::new())
    }

    fn remove_consumer(&self, _: &str) -> io::Result<bool> {
        Ok(false)
    }

    fn set_log_level(&self, _: &str) -> anyhow::Result<()> {
        anyhow::bail!("a simulated host writes no log")
    }

    fn read_message_log(&self, _: &mut dyn FnMut(&str)) -> io::Result<()> {
        Ok(())
    }
}
