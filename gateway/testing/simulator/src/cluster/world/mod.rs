//! Hosts, network and clients in steps of a millisecond.

mod admin;
mod followed_host;
mod incidents;

pub use followed_host::{ConsumerPlan, HostFault};
pub use incidents::Incident;

use self::admin::Administration;
use crate::administration::operator::Operator;
use crate::administration::{AdminFault, Summary};
use crate::cluster::consumer::{Consumer, Seen, Served};
use crate::cluster::host::{Begin, Journals, Life, copy, data};
use crate::cluster::network::{Faults, Network};
use crate::cluster::truth::Truth;
use crate::stop::caught;
use cluster::Arrived;
use engine::log::RULES_VERSION;
use engine::log::simulated::Dice;
use raft::eraftpb::{Message, MessageType};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use storage::journal::{Durability, JournalReaders};
use storage::membership::StoredVote;
use storage::membership::members::Hello;
use sys::Disk;
use sys::fs::sim_disk::{Fault, Lie, SimDisk};

const HOSTS: usize = 3;
const START_NS: u64 = 1_700_000_000_000_000_000;
const MS: u64 = 1_000_000;
/// Steps between two of the consumer.
const CONSUMER_STEPS: u64 = 25;
/// The larger parts of an import need several batches, so that a failover can interrupt them.
const PART_ACCOUNTS_MAX: u64 = 160;

/// Messages of a host that has found its own data damaged.
const DAMAGE: [&str; 5] = [
    "had been acknowledged and is damaged",
    "cannot be read back",
    "written in journal version",
    "the log begins here",
    "at which this host joined the cluster",
];

/// A fault in the product or in what it relies on, which the checks must find.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Planted {
    /// A host forgets for whom it has voted when its process ends.
    ForgetsVote,
    /// A leader takes a batch for confirmed by a host that never gets it.
    ConfirmsEarly,
    /// What the disks report as written is gone after a power failure.
    DisksLie,
    /// A leader takes all hosts for upgraded.
    ForgetsOldPrograms,
    /// With durability `process`, a host takes part after a power failure as if nothing had
    /// happened.
    ForgetsPower,
    /// Hosts do not compare their clocks.
    IgnoresClocks,
}

/// What happens in a run. Chances are per step, out of 100 000.
#[derive(Clone, Copy, Debug)]
pub struct Plan {
    pub steps: u64,
    pub durability: Durability,
    pub network: Faults,
    /// Some ways between hosts are cut for a while, in one or both directions.
    pub cut: u64,
    /// A process dies: killed, by an error of its disk, or (with `disk`) without power.
    pub crash: u64,
    /// Once in the run, a host loses its disk and begins with an empty one. With durability
    /// `process` it may lose power instead, and forget what it has confirmed.
    pub loses_disk: bool,
    /// Once in the run, a bit of a log flips.
    pub damage: bool,
    /// A process does not run for a while.
    pub pause: u64,
    /// A write to a disk takes fewer steps than this.
    pub write_steps: u64,
    /// Largest difference between two clocks, milliseconds.
    pub clocks_apart: u64,
    /// One host begins the cluster. The others join at once and are silent for a while after that,
    /// before there is any trading.
    pub begun_by_one: bool,
    /// The hosts begin with an older program and get the new one, one after the other.
    pub upgrade: bool,
    pub incident: Option<Incident>,
    pub planted: Option<Planted>,
}

impl Plan {
    pub const QUIET: Self = Self {
        steps: 2000,
        durability: Durability::Disk,
        network: Faults { lose: 0, repeat: 0, delay_max: 0 },
        cut: 0,
        crash: 0,
        pause: 0,
        write_steps: 2,
        loses_disk: false,
        damage: false,
        clocks_apart: 0,
        begun_by_one: false,
        upgrade: false,
        incident: None,
        planted: None,
    };

    pub fn random(seed: u64, durability: Durability) -> Self {
        let dice = &mut Dice(seed ^ 0xC1);
        Self {
            steps: 4000,
            durability,
            network: Faults {
                lose: dice.below(3) * 30,
                repeat: dice.below(2) * 50,
                delay_max: dice.below(12),
            },
            cut: dice.below(3) * 100,
            crash: dice.below(3) * 60,
            pause: dice.below(2) * 60,
            write_steps: if seed.is_multiple_of(7) { 400 } else { 2 },
            loses_disk: seed.is_multiple_of(3),
            damage: seed % 3 == 1,
            clocks_apart: dice.below(2) * 3_000,
            begun_by_one: false,
            upgrade: seed % 5 < 2,
            incident: (seed % 4 == 3).then_some(Incident::HandOvers),
            planted: None,
        }
    }
}

/// What has happened.
#[derive(Clone, Copy, Debug, Default)]
pub struct Ended {
    pub answered: u64,
    pub leaders: u64,
    pub crashes: u64,
    pub cuts: u64,
    /// Batches that a host has read from another one's journal.
    pub caught_up: u64,
    /// Hosts that have begun again with a copy of another one's data.
    pub copied: u64,
    pub replaced: u64,
    pub without_power: u64,
    pub damaged: u64,
    pub upgraded: u64,
}

impl std::ops::AddAssign for Ended {
    fn add_assign(&mut self, other: Self) {
        self.answered += other.answered;
        self.leaders += other.leaders;
        self.crashes += other.crashes;
        self.cuts += other.cuts;
        self.caught_up += other.caught_up;
        self.copied += other.copied;
        self.replaced += other.replaced;
        self.without_power += other.without_power;
        self.damaged += other.damaged;
        self.upgraded += other.upgraded;
    }
}

struct Host {
    disk: SimDisk,
    life: Option<Life>,
    /// It runs again at this time.
    resumes: u64,
    clock_ahead: u64,
    /// It starts with a copy of another host's data.
    needs_copy: bool,
    /// Number of its data directory.
    id: u64,
    /// The newest rules that its program knows.
    rules: u16,
    has_lost_power: bool,
}

pub struct World {
    seed: u64,
    plan: Plan,
    dice: Dice,
    now: u64,
    hosts: Vec<Host>,
    journals: Journals,
    used: Arc<AtomicU64>,
    network: Network,
    /// When the current cuts are healed.
    heals: u64,
    truth: Truth,
    /// Clients send commands.
    trading: bool,
    answers: Vec<(u32, u64)>,
    ended: Ended,
    incident: incidents::Course,
    followed_host: followed_host::FollowedHost,
    consumer: Consumer,
}

impl World {
    pub fn new(seed: u64, plan: Plan) -> Self {
        let mut dice = Dice(seed);
        let host = |n: usize| Host {
            disk: SimDisk::new(seed << 2 | n as u64),
            life: None,
            resumes: 0,
            has_lost_power: false,
            needs_copy: plan.begun_by_one && n > 0,
            id: n as u64 + 1,
            rules: if plan.upgrade { RULES_VERSION - 1 } else { RULES_VERSION },
            clock_ahead: dice.below(plan.clocks_apart + 1) * MS,
        };
        let hosts: Vec<Host> = (0..HOSTS).map(host).collect();
        if plan.planted == Some(Planted::DisksLie) {
            hosts.iter().for_each(|host| host.disk.lie(Lie::Sync));
        }
        Self {
            seed,
            plan,
            dice,
            now: 0,
            hosts,
            journals: Arc::new(std::sync::Mutex::new((0..HOSTS).map(|_| None).collect())),
            used: Arc::default(),
            network: Network::new(plan.network),
            heals: 0,
            truth: Truth::default(),
            trading: true,
            answers: Vec::new(),
            ended: Ended::default(),
            incident: incidents::Course::default(),
            consumer: Consumer::new(seed, HOSTS, ConsumerPlan::QUIET.probe_steps),
            followed_host: followed_host::FollowedHost::default(),
        }
    }

    pub fn run(mut self) -> Result<Ended, String> {
        self.play(&mut Administration::new(self.seed, None))
    }

    /// The same. Returns how often the consumer has left a host that ran.
    pub fn count_consumer_moves(mut self) -> Result<u64, String> {
        self.play(&mut Administration::new(self.seed, None))?;
        Ok(self.consumer.moves)
    }

    /// The same while an operator administers the venue.
    pub fn run_with_operator(mut self, planted: Option<AdminFault>) -> Result<Summary, String> {
        let operator = Operator::new(self.seed, PART_ACCOUNTS_MAX, planted);
        let mut admin = Administration::new(self.seed, Some(operator));
        self.play(&mut admin)?;
        Ok(admin.operator.expect("it was given").summary)
    }

    fn play(&mut self, admin: &mut Administration) -> Result<Ended, String> {
        for _ in 0..self.plan.steps {
            self.misfortune();
            self.continue_incident()?;
            self.continue_fault_of_followed_host()?;
            self.trading = !self.plan.begun_by_one || self.now > 800;
            if self.plan.incident.is_some_and(Incident::needs_light_trading) {
                self.trading = self.now.is_multiple_of(20);
            }
            self.step(admin)?;
            // Three times in the second half.
            if self.now > self.plan.steps / 2 && self.now.is_multiple_of(self.plan.steps / 8) {
                self.upgrade(self.now as usize % HOSTS);
            }
            if self.plan.loses_disk && self.now == self.plan.steps / 2 {
                let n = self.dice.below(HOSTS as u64) as usize;
                if self.plan.durability == Durability::Process && self.dice.hits(500) {
                    self.lose_power(n)?;
                } else {
                    self.lose_disk(n);
                }
            }
        }
        for n in 0..HOSTS {
            self.upgrade(n); // Who was away until now.
        }
        self.settle(admin)?;
        self.check()?;
        self.check_administration(admin)?;
        self.ended.answered = self.truth.answered;
        self.ended.leaders = self.truth.leaders();
        self.ended.caught_up = self.used.load(Ordering::Relaxed);
        Ok(self.ended)
    }

    /// The host starts again with the new program.
    fn upgrade(&mut self, n: usize) {
        if self.hosts[n].rules < RULES_VERSION {
            self.end_life(n);
            self.hosts[n].rules = RULES_VERSION;
            self.ended.upgraded += 1;
        }
    }

    fn misfortune(&mut self) {
        let (dice, plan) = (&mut self.dice, &self.plan);
        let mut happens = |chance| dice.below(100_000) < chance;
        let (cut, crash, pause) = (happens(plan.cut), happens(plan.crash), happens(plan.pause));
        if cut {
            let (one, both) = (1 + dice.below(3), dice.hits(700));
            for other in (1..=HOSTS as u64).filter(|other| *other != one) {
                if dice.hits(800) {
                    self.network.cuts.push((one, other));
                    if both {
                        self.network.cuts.push((other, one));
                    }
                }
            }
            self.heals = self.now + dice.below(1500);
            self.ended.cuts += 1;
        }
        if self.now >= self.heals {
            self.network.cuts.clear();
        }
        let who = self.dice.below(HOSTS as u64) as usize;
        if pause {
            self.hosts[who].resumes = self.now + self.dice.below(600);
        }
        if crash {
            let disk = &self.hosts[who].disk;
            let at = disk.operations() + self.dice.below(20);
            match self.dice.below(7) {
                0 => disk.plan(Fault::Write, at),
                1 => disk.plan(Fault::Sync, at),
                2 => disk.plan(Fault::Crash, at),
                3 => disk.set_space(self.dice.below(40) * 4096),
                // Once: with two of three disks lost, the exchange is lost.
                4 | 5 if self.plan.damage && self.ended.damaged == 0 => self.flip(who),
                _ => self.end_life(who),
            }
        }
    }

    /// Ends a life and flips a bit of what is on the device.
    fn flip(&mut self, n: usize) {
        self.end_life(n);
        if self.plan.durability != Durability::Disk {
            return;
        }
        let disk = &self.hosts[n].disk;
        disk.crash();
        let files = disk.list(&data().join("journal"), ".log").unwrap_or_default();
        let Some(file) = files.get(self.dice.below(files.len() as u64) as usize) else { return };
        let bytes = disk.contents(file).map_or(0, |bytes| bytes.len() as u64);
        if bytes == 0 {
            return;
        }
        disk.flip(file, self.dice.below(bytes), self.dice.below(8) as u8);
        self.ended.damaged += 1;
    }

    /// Its vote and what it has confirmed are gone, so it must not count as the same host.
    fn lose_disk(&mut self, n: usize) {
        self.end_life(n);
        let host = &mut self.hosts[n];
        (host.disk, host.needs_copy, host.id) = (SimDisk::new(self.now), true, host.id + 10);
        self.ended.replaced += 1;
    }

    /// What it has confirmed with durability `process` may be gone.
    fn lose_power(&mut self, n: usize) -> Result<(), String> {
        self.end_life(n);
        self.hosts[n].disk.crash();
        let opened = StoredVote::open(&self.hosts[n].disk, &data());
        let Some(mut vote) = opened.map_err(|error| error.to_string())? else {
            self.lose_disk(n);
            return Ok(());
        };
        vote.state.boot = "the one before".into();
        if self.plan.planted != Some(Planted::ForgetsPower) {
            let host = &mut self.hosts[n];
            host.id += 10;
            let begun = vote.begin_life("this one", true, host.id);
            assert!(begun.is_ok_and(|has_lost_power| has_lost_power));
        }
        self.hosts[n].disk.kill(); // Closes the file.
        self.hosts[n].has_lost_power = true;
        self.ended.without_power += 1;
        Ok(())
    }

    fn end_life(&mut self, host: usize) {
        self.ended.crashes += 1;
        self.journals.lock().unwrap()[host] = None;
        // Its connections end. The others may learn of it, or not.
        let id = self.hosts[host].id;
        for other in self.hosts.iter_mut().filter_map(|host| host.life.as_mut()) {
            if self.dice.hits(700) {
                let _ = other.to_replica.push(Arrived::End(id));
            }
        }
        let h = &mut self.hosts[host];
        (h.life, h.resumes) = (None, self.now + self.dice.below(400));
        h.disk.forget_plans();
        h.disk.set_space(u64::MAX); // Somebody has made room.
        if self.plan.durability == Durability::Disk && self.dice.hits(600) {
            h.disk.crash();
        } else {
            h.disk.kill();
        }
        if self.plan.planted == Some(Planted::ForgetsVote) {
            let _ = h.disk.remove(&data().join("cluster.vote"));
        }
    }

    fn step(&mut self, admin: &mut Administration) -> Result<(), String> {
        self.now += 1;
        self.administer(admin, self.now <= self.plan.steps);
        while let Some(message) = self.network.receive(self.now) {
            if self.plan.planted == Some(Planted::ConfirmsEarly)
                && let Some(response) = confirm(&message).filter(|_| self.dice.hits(300))
            {
                self.network.send(self.now, response, &mut self.dice);
                continue;
            }
            let host = self.hosts.iter_mut().find(|host| host.id == message.to);
            if let Some(life) = host.and_then(|host| host.life.as_mut()) {
                let _ = life.to_replica.push(Arrived::Message(message));
            }
        }
        for n in 0..HOSTS {
            if self.hosts[n].resumes > self.now {
                continue;
            }
            let mut turned = Ok(());
            let printed = caught(|| {
                turned = self.turn(n, admin);
                Ok(())
            });
            // `turn` reports what must not happen; a process may end in other ways.
            turned?;
            if let Err(printed) = printed {
                let ends = ["(planned)", "has died", "no storage space"];
                let may_be_damaged = self.plan.damage || self.ended.without_power > 0;
                if may_be_damaged && DAMAGE.iter().any(|words| printed.contains(words)) {
                    // The operator gives it an empty data directory.
                    self.lose_disk(n);
                } else if ends.iter().any(|words| printed.contains(words)) {
                    self.end_life(n);
                } else {
                    return Err(format!("host {} stops: {printed}", n + 1));
                }
            }
        }
        self.step_consumer()
    }

    fn step_consumer(&mut self) -> Result<(), String> {
        if !self.now.is_multiple_of(CONSUMER_STEPS) {
            return Ok(());
        }
        let journals = self.journals.lock().unwrap();
        let see = |(host, journal): (&Host, &Option<JournalReaders<SimDisk>>)| {
            let Some((life, journal)) = host.life.as_ref().zip(journal.as_ref()) else {
                return Seen::Down;
            };
            if host.resumes > self.now {
                return Seen::Paused;
            }
            let seq = journal.committed_seq() - 1;
            Seen::Running(Served { seq, probe: (&life.shared.status()).into() })
        };
        let hosts = Vec::from_iter(self.hosts.iter().zip(&*journals).map(see));
        self.consumer.step(self.now, &hosts)
    }

    /// One turn of a host. A panic is the end of its process.
    fn turn(&mut self, n: usize, admin: &mut Administration) -> Result<(), String> {
        let (id, now) = (self.hosts[n].id, START_NS + self.now * MS + self.hosts[n].clock_ahead);
        let runs = self.hosts[n].life.is_some();
        assert!(!(runs && self.hosts[n].disk.is_dead()), "the process has died");
        if !runs {
            let mut joins = None;
            if self.hosts[n].needs_copy {
                let others = self.hosts.iter().enumerate().filter(|(other, _)| *other != n);
                let runs = others.filter_map(|(_, h)| Some((h, h.life.as_ref()?.shared.status())));
                // Who has the most.
                let Some((other, status)) = runs.max_by_key(|(_, status)| status.committed) else {
                    return Ok(());
                };
                joins = Some(status);
                copy(&other.disk, &self.hosts[n].disk).unwrap_or_else(|error| panic!("{error}"));
                self.hosts[n].needs_copy = false;
                self.ended.copied += 1;
                if self.plan.begun_by_one {
                    self.hosts[n].resumes = self.now + 400;
                }
            }
            let (disk, durability) = (&self.hosts[n].disk, self.plan.durability);
            let (journals, used) = (&self.journals, &self.used);
            let hosts = if self.plan.begun_by_one { 1 } else { HOSTS };
            let Host { rules, has_lost_power, .. } = self.hosts[n];
            let begin =
                Begin { host: n, id, hosts, disk, durability, journals, used, joins, rules };
            let begun =
                Life::administered(&begin, admin.operator.is_some(), has_lost_power.then_some(0));
            self.hosts[n].life = Some(begun.unwrap_or_else(|error| panic!("{error}")));
            self.hosts[n].has_lost_power = false;
            self.start_service(n, admin);
        }
        // It is connected to all of the others.
        let (name, known) = (format!("host{}", n + 1), self.hosts[n].rules);
        let forgets = self.plan.planted == Some(Planted::ForgetsOldPrograms);
        let rules = if forgets { RULES_VERSION } else { known };
        let address = admin::address(n);
        let hello = Hello { id, name, address, rules, ..Hello::default() };
        let lives = self.hosts.iter().filter_map(|host| host.life.as_ref());
        lives.for_each(|life| life.shared.hello(hello.clone()));
        self.share_clock(n);
        let life = self.hosts[n].life.as_mut().expect("it has begun");
        let has_account = life.partition.engine().risk().accounts().count() > 0;
        if life.partition.is_live() && has_account && self.trading {
            for _ in 0..self.dice.below(4) {
                life.offers.0.push(self.truth.send(self.now));
            }
        } else {
            life.offers.0.clear();
        }
        let turned = life.turn(now, self.plan.write_steps, &mut self.dice);
        let has_answered = !life.answers.given.is_empty();
        for (ticket, seq) in life.answers.given.drain(..) {
            self.truth.answer(self.now, id, ticket, seq)?;
            admin.on_client_answer(ticket)?;
            self.answers.push((ticket, seq));
        }
        let replica = life.partition.log();
        if replica.leads() {
            self.truth.leads(id, replica.term())?;
        }
        while let Ok(message) = life.from_replica.pop() {
            self.network.send(self.now, message, &mut self.dice);
        }
        // After a response always: a host that starts again may begin at a later snapshot, and
        // nobody would see what was answered.
        if self.dice.hits(300) || has_answered {
            let truth = &mut self.truth;
            let mut wrong = None;
            let read = life.read(|batch| {
                let rules = batch.header.rules_version.get();
                wrong = truth.read(id, batch).err();
                if batch.header.time.get() > START_NS + incidents::SKEW_NS / 2 {
                    wrong = Some("the log has the time of a wrong clock".into());
                }
                if rules > known {
                    wrong = Some(format!("host {id} knows rules {known}, and reads {rules}"));
                }
                wrong.clone().map_or(Ok(()), Err)
            });
            wrong.map_or(Ok(()), Err)?;
            read.unwrap_or_else(|error| panic!("{error}"));
        }
        let needs_snapshot = life.partition.log().needs_snapshot();
        turned.unwrap_or_else(|error| panic!("{error}"));
        if let Some(fault) = life.partition.log().fault() {
            return self.on_fault(n, fault);
        }
        if needs_snapshot {
            self.hosts[n].needs_copy = true;
            panic!("it starts again with a copy (planned)");
        }
        self.turn_service(n, now, admin)
    }

    /// Ends all faults and waits until every host has everything.
    fn settle(&mut self, admin: &mut Administration) -> Result<(), String> {
        self.network.faults = Faults::default();
        self.network.cuts.clear();
        self.network.narrow_link = None;
        for host in &mut self.hosts {
            host.disk.forget_plans();
            host.resumes = 0;
        }
        let responded = self.truth.answered;
        self.trading = true;
        for _ in 0..20_000 {
            self.step(admin)?;
            // A command must succeed before they all come to rest.
            self.trading &= self.truth.answered == responded;
            if self.trading || !admin.is_done() {
                continue;
            }
            let states: Vec<_> =
                self.hosts.iter().filter_map(|host| Some(host.life.as_ref()?.states())).collect();
            let same = states.len() == HOSTS && states.iter().flatten().all(|s| *s == states[0][0]);
            let life = self.hosts[0].life.as_ref();
            let newest =
                life.map(|life| life.partition.engine().rules()) == Some(RULES_VERSION.into());
            if same && newest {
                return Ok(());
            }
        }
        let printed = |host: &Host| {
            let life = host.life.as_ref()?;
            Some((life.states(), life.partition.log().describe()))
        };
        let hosts: Vec<_> = self.hosts.iter().map(printed).collect();
        let pending = admin.operator.as_ref().map(Operator::describe);
        Err(format!("the hosts never agree: {hosts:#?}, pending: {pending:?}"))
    }

    fn check(&mut self) -> Result<(), String> {
        for (n, host) in self.hosts.iter_mut().enumerate() {
            let life = host.life.as_mut().expect("it has settled");
            life.read(|batch| self.truth.read(n as u64 + 1, batch))?;
        }
        self.truth.check_order()?;
        let lost = self.answers.iter().find(|(ticket, seq)| !self.truth.has(*ticket, *seq));
        lost.map_or(Ok(()), |(ticket, seq)| {
            Err(format!("command {ticket} was answered at sequence {seq} and is lost"))
        })
    }
}

/// The response of a host that has written these entries.
fn confirm(message: &Message) -> Option<Message> {
    let last = message.get_entries().last()?.index;
    let mut response = Message::default();
    response.set_msg_type(MessageType::MsgAppendResponse);
    (response.from, response.to, response.term) = (message.to, message.from, message.term);
    response.index = last;
    Some(response)
}
