//! A consumer of three hosts, the first of which it follows, with a manual clock.

use super::*;

const REPORT_INTERVAL: Duration = Duration::from_millis(250);
const SECOND: Duration = Duration::from_secs(1);

const fn at(committed_seq: u64) -> Probe {
    Probe { committed_seq, has_leader: true, is_stalled: false }
}

/// What the consumer meets at one time.
#[derive(Clone)]
struct Scene {
    served_seq: u64,
    /// Of the last batch that is served.
    age: Duration,
    hosts: Vec<Response>,
}

impl Scene {
    /// The followed host's log ends at 10, and has done so for long.
    fn standing(hosts: &[Probe]) -> Self {
        let hosts = hosts.iter().copied().map(Response::Member).collect();
        Self { served_seq: 10, age: 60 * SECOND, hosts }
    }

    /// A command is committed each millisecond, and the followed host serves it after `lag`.
    fn busy(now: Duration, lag: Duration, host_count: usize) -> Self {
        let committed = Response::Member(at(now.as_millis() as u64));
        let served_seq = now.saturating_sub(lag).as_millis() as u64;
        Self { served_seq, age: lag, hosts: vec![committed; host_count] }
    }
}

struct Consumer {
    detector: Detector,
    now: Duration,
    probe_time: Duration,
    /// When they were begun, and what they will find.
    probes: Option<(Duration, Vec<Response>)>,
    probe_rounds: u32,
}

impl Consumer {
    fn of(host_count: usize) -> Self {
        let mut detector = Detector::new(host_count);
        detector.on_connected(0, 0);
        let probe_time = Duration::from_millis(1);
        Self { detector, now: 100 * SECOND, probe_time, probes: None, probe_rounds: 0 }
    }

    /// Takes reports until it must leave, but at most for `duration`. Returns the time until then.
    fn follow(
        &mut self,
        duration: Duration,
        scene: impl Fn(Duration) -> Scene,
    ) -> Option<Duration> {
        let began = self.now;
        while self.now < began + duration {
            self.now += REPORT_INTERVAL;
            self.take_report(scene(self.now));
            if self.detector.must_leave() {
                return Some(self.now - began);
            }
        }
        None
    }

    fn take_report(&mut self, scene: Scene) {
        let has_ended = |(asked_at, _): &mut (Duration, _)| *asked_at + self.probe_time <= self.now;
        if let Some((asked_at, responses)) = self.probes.take_if(has_ended) {
            for (host, response) in responses.into_iter().enumerate() {
                self.detector.on_response(host, response, asked_at, asked_at + self.probe_time);
            }
        }
        self.detector.on_report(scene.served_seq, scene.served_seq);
        assert!(self.detector.is_check_due(self.now));
        if self.detector.check(self.now, scene.age) == AfterCheck::ProbeHosts {
            self.probes.get_or_insert((self.now, scene.hosts));
            self.probe_rounds += 1;
        }
    }

    fn connect(&mut self, host: usize) {
        self.detector.on_connected(host, self.detector.own_seq);
    }

    fn verdict(&self) -> Verdict {
        self.detector.verdict()
    }
}

#[test]
fn a_host_whose_log_stands_is_left_after_a_second() {
    let mut consumer = Consumer::of(3);
    let left = consumer.follow(9 * SECOND, |_| Scene::standing(&[at(10), at(10), at(11)]));
    assert_eq!((left, consumer.verdict()), (Some(SECOND), Verdict::Behind));
    assert_eq!(consumer.detector.hosts_to_try(), [2, 1, 0]);
}

#[test]
fn a_host_that_advances_far_behind_is_left_after_a_second() {
    let mut consumer = Consumer::of(3);
    let left = consumer.follow(9 * SECOND, |now| Scene::busy(now, 5 * SECOND, 3));
    assert_eq!((left, consumer.verdict()), (Some(SECOND), Verdict::Behind));
}

#[test]
fn a_consumer_stays_behind_until_a_host_serves_what_is_due() {
    let mut consumer = Consumer::of(3);
    consumer.follow(9 * SECOND, |_| Scene::standing(&[at(10), at(20), at(20)])).unwrap();
    consumer.connect(1);
    assert!(!consumer.detector.must_leave());
    for (served_seq, verdict) in
        [(10, Verdict::Behind), (19, Verdict::Behind), (20, Verdict::Current)]
    {
        consumer.detector.on_report(served_seq, 10);
        assert_eq!(consumer.verdict(), verdict, "{served_seq}");
    }
}

#[test]
fn a_consumer_that_starts_again_forgets_what_was_due() {
    let mut consumer = Consumer::of(3);
    consumer.follow(9 * SECOND, |_| Scene::standing(&[at(10), at(20), at(20)])).unwrap();
    consumer.detector.on_connected(1, 5);
    assert_eq!(consumer.verdict(), Verdict::Current);
}

#[test]
fn a_host_that_cannot_serve_what_it_knows_is_behind_even_without_a_better_one() {
    let mut consumer = Consumer::of(2);
    let stalled = Probe { is_stalled: true, ..at(11) };
    let left = consumer.follow(9 * SECOND, |_| Scene::standing(&[at(11), stalled]));
    assert_eq!((left, consumer.verdict()), (None, Verdict::Behind));
}

#[test]
fn a_quiet_venue_moves_nobody_and_costs_a_probe_a_second() {
    let mut consumer = Consumer::of(3);
    let left = consumer.follow(60 * SECOND, |_| Scene::standing(&[at(10), at(10), at(9)]));
    assert_eq!((left, consumer.verdict(), consumer.probe_rounds), (None, Verdict::Current, 60));
}

#[test]
fn a_busy_venue_is_probed_only_for_its_first_proof_of_a_leader() {
    let mut consumer = Consumer::of(3);
    let left = consumer.follow(60 * SECOND, |now| Scene::busy(now, SECOND / 100, 3));
    assert_eq!((left, consumer.probe_rounds), (None, 1));
}

#[test]
fn a_wrong_clock_of_the_consumer_only_causes_probes() {
    let mut consumer = Consumer::of(3);
    let scene = |now| Scene { age: 30 * SECOND, ..Scene::busy(now, SECOND / 100, 3) };
    let left = consumer.follow(60 * SECOND, scene);
    assert_eq!((left, consumer.verdict(), consumer.probe_rounds), (None, Verdict::Current, 60));
}

#[test]
fn a_single_host_is_probed_once() {
    let mut consumer = Consumer::of(1);
    let scene = |_| Scene { hosts: vec![Response::Alone], ..Scene::standing(&[]) };
    assert_eq!((consumer.follow(60 * SECOND, scene), consumer.probe_rounds), (None, 1));
}

#[test]
fn a_lost_quorum_moves_nobody() {
    let mut consumer = Consumer::of(3);
    let leaderless = Probe { has_leader: false, ..at(10) };
    let left = consumer.follow(60 * SECOND, |_| Scene::standing(&[leaderless; 3]));
    assert_eq!((left, consumer.verdict()), (None, Verdict::Leaderless));
    consumer.follow(2 * SECOND, |_| Scene::standing(&[at(10); 3]));
    assert_eq!(consumer.verdict(), Verdict::Current);
}

#[test]
fn a_host_that_is_cut_off_from_a_quiet_cluster_is_left_but_not_for_an_election() {
    let mut consumer = Consumer::of(3);
    let cut_off = |_| Scene::standing(&[Probe { has_leader: false, ..at(10) }, at(10), at(10)]);
    assert_eq!(consumer.follow(2 * SECOND, cut_off), None);
    assert_eq!(consumer.follow(2 * SECOND, |_| Scene::standing(&[at(10); 3])), None);
    assert_eq!(consumer.follow(9 * SECOND, cut_off), Some(5 * SECOND / 2));
}

#[test]
fn a_consumer_that_catches_up_makes_no_checks() {
    let mut consumer = Consumer::of(3);
    consumer.detector.on_report(99, 11);
    assert!(!consumer.detector.is_check_due(consumer.now));
}

#[test]
fn a_pause_of_the_consumer_counts_as_one_check() {
    let mut consumer = Consumer::of(3);
    let old = |_| Scene::standing(&[at(10), at(11), at(11)]);
    consumer.follow(REPORT_INTERVAL, old);
    consumer.now += 6 * SECOND;
    consumer.follow(REPORT_INTERVAL, old);
    assert_eq!(consumer.verdict(), Verdict::Current);
    assert!(!consumer.detector.is_check_due(consumer.now + CHECK_INTERVAL / 2));
}

#[test]
fn a_long_path_gets_more_time() {
    // Three round trips with 150 ms each way.
    let mut consumer = Consumer { probe_time: Duration::from_millis(900), ..Consumer::of(3) };
    assert_eq!(consumer.follow(60 * SECOND, |now| Scene::busy(now, 3 * SECOND, 3)), None);
    assert!(consumer.follow(9 * SECOND, |now| Scene::busy(now, 9 * SECOND, 3)).is_some());
}

#[test]
fn a_consumer_does_not_circle_between_hosts_that_are_all_slow() {
    let mut consumer = Consumer::of(3);
    let slow = |now| Scene::busy(now, 5 * SECOND, 3);
    consumer.follow(9 * SECOND, slow).unwrap();
    consumer.connect(1);
    assert_eq!(consumer.follow(2 * MOVE_INTERVAL, slow), Some(MOVE_INTERVAL));
}

#[test]
fn a_host_whose_log_stands_is_left_also_just_after_a_move() {
    let mut consumer = Consumer::of(3);
    for host in [1, 2] {
        assert_eq!(consumer.follow(9 * SECOND, |_| Scene::standing(&[at(11); 3])), Some(SECOND));
        consumer.connect(host);
    }
}

#[test]
fn behind_a_single_address_a_consumer_connects_again_while_it_is_behind() {
    let mut consumer = Consumer::of(1);
    let slow = |now| Scene::busy(now, 5 * SECOND, 1);
    assert_eq!(consumer.follow(9 * SECOND, slow), Some(SECOND));
    consumer.connect(0);
    assert_eq!(consumer.follow(9 * SECOND, slow), Some(RECONNECT_INTERVAL));
    consumer.connect(0);
    assert_eq!(consumer.follow(9 * SECOND, |now| Scene::busy(now, Duration::ZERO, 1)), None);
}

#[test]
fn after_a_lost_connection_the_hosts_that_respond_come_first_in_the_operators_order() {
    let order = |responses: [Option<Response>; 4]| {
        let mut detector = Detector::new(4);
        detector.on_connected(0, 0);
        detector.begin_search();
        for (host, response) in responses.into_iter().enumerate() {
            response.inspect(|it| detector.on_response(host, *it, SECOND, SECOND));
        }
        detector.hosts_to_try()
    };
    let member = |probe| Some(Response::Member(probe));
    let [good, ahead] = [at(10), at(11)].map(member);
    let stalled = member(Probe { is_stalled: true, ..at(10) });
    let leaderless = member(Probe { has_leader: false, ..at(10) });
    assert_eq!(order([good, good, ahead, good]), [1, 2, 3, 0]);
    assert_eq!(order([None, None, good, Some(Response::Failed)]), [2, 3, 1, 0]);
    assert_eq!(order([good, None, stalled, leaderless]), [3, 2, 0, 1]);
}

#[test]
fn a_search_waits_for_a_host_that_restarts_rather_than_for_one_that_is_off() {
    let has_choice = |responses: [Response; 3]| {
        let mut detector = Detector::new(3);
        for (host, response) in responses.into_iter().enumerate() {
            detector.on_response(host, response, SECOND, SECOND);
        }
        detector.responses().has_choice_after(0)
    };
    let good = Response::Member(at(10));
    assert!(!has_choice([Response::Failed, Response::Failed, Response::Silent]));
    assert!(has_choice([Response::Failed, good, Response::Silent]));
    assert!(has_choice([good, Response::Failed, Response::Silent]));
    assert!(has_choice([Response::Failed; 3]), "the connection reports their errors");
}

#[test]
fn a_host_without_a_leader_proves_nothing() {
    let leaderless = Probe { has_leader: false, ..at(10) };
    let mut consumer = Consumer::of(1);
    // Neither its first report nor a recent batch shows that it has one.
    let recent = Scene { age: Duration::ZERO, ..Scene::standing(&[leaderless]) };
    for _ in 0..20 {
        consumer.follow(REPORT_INTERVAL, |_| recent.clone());
        assert!(!consumer.detector.is_proven_current());
    }
    consumer.follow(2 * SECOND, |_| Scene::standing(&[at(10)]));
    assert!(consumer.detector.is_proven_current());

    // A new connection keeps the proof, and the next probe ends it.
    consumer.connect(0);
    assert!(consumer.detector.is_proven_current());
    consumer.follow(SECOND, |_| Scene::standing(&[leaderless]));
    assert!(!consumer.detector.is_proven_current());

    // The first batch of a new leader restores it, without a probe.
    consumer.detector.on_report(11, 11);
    assert!(consumer.detector.is_proven_current());
}
