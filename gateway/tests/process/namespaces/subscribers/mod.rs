//! Every kind of subscriber joins after retention, loses packets, and goes through a failover, a
//! burst and a restart. Its book must then have the orders that the member's reports show as open,
//! and must never be live while it is old.

mod member;
mod network;
mod reader;

use crate::kill::venue::small;
use crate::namespaces::alone;
use codecs::fix::decimal;
use member::{Member, OpenOrder, Orders};
use network::{Network, VENUE};
use reader::{AGE_MAX, Arrivals, Pace, Reader};
use std::net::Ipv4Addr;
use std::process::Stdio;
use std::time::{Duration, Instant};
use testkit::rig::{Cluster, OwnedChild, URING, command};
use testkit::{Listener, Veth, is_live, program, wait_until};
use venue_client::FeedOptions;

const ROUTER: Ipv4Addr = Ipv4Addr::new(10, 80, 0, 2);
const REPLAY: &str = "10.80.0.1:9104,10.80.0.1:9105,10.80.0.1:9106";
const FROM_VENUE: &str = "10.81.0.2:20000";
const FROM_RELAY: &str = "10.81.0.2:20001";
const CROWD: usize = 24;
const NARROWING_INTERVAL: Duration = Duration::from_secs(15);

fn start_cluster() -> Cluster {
    let setup = small(URING)
        .set("host.snapshot_commands", 1000)
        .set("feed.interface", VENUE)
        .set("feed.ttl", 1)
        .set("feed.heartbeat_ms", 100)
        .set("feed.snapshot_ms", 200)
        .set("feed.unicast", [FROM_VENUE])
        .set("feed.unicast_leases_max", 4);
    let mut cluster = Cluster::new(setup);
    for (host, replay) in cluster.hosts.iter_mut().zip(REPLAY.split(',')) {
        host.configure(|config| config.set("feed.replay", replay));
    }
    cluster.settle();
    cluster
}

/// Restarts the cluster without the beginning of its feed history.
fn apply_retention(cluster: &mut Cluster) -> usize {
    wait_until("all have a snapshot", || cluster.hosts.iter().all(|host| host.has_snapshot()));
    cluster.hosts.iter_mut().for_each(|host| host.kill_9());
    cluster.hosts.iter().for_each(|host| host.delete_feed_history());
    let leader = cluster.settle();
    assert!(!cluster.hosts[leader].data().join(format!("feed/{:020}.hist", 1)).exists());
    leader
}

/// The orders of `listen` once it has a message that follows all orders.
fn orders_of(mut listener: Listener, cluster: &mut Cluster) -> Orders {
    wait_until("it has the last message", || {
        cluster.leading_host().operate_ok("phase ETH-USD halted");
        cluster.leading_host().operate_ok("phase ETH-USD continuous");
        listener.has(|line| line["type"] == "phase" && line["phase"] == "Halted")
    });
    listener.wait_until("that ACME is live", |lines| {
        let state = lines.iter().rfind(|it| it["type"] == "state" && it["symbol"] == "ACME");
        state.is_some_and(|line| is_live(line, "ACME"))
    });
    let lines = listener.finish();
    let orders = lines.iter().filter(|line| line["type"] == "order" && line["symbol"] == "ACME");
    let order = |line: &serde_json::Value| {
        let number = |key| decimal::parse(line[key].as_str().unwrap().as_bytes()).unwrap();
        let id = line["orderId"].to_string().trim_matches('"').parse().unwrap();
        (id, OpenOrder { price: number("price"), qty: number("qty") })
    };
    orders.map(order).collect()
}

fn start_relay(network: &Network, [a, b, snapshot]: &[String; 3]) -> OwnedChild {
    let mut relay = command(program());
    relay.args(["relay", "--a", a, "--b", b, "--snapshot", snapshot, "--unicast", FROM_RELAY]);
    relay.args(["--interface", &ROUTER.to_string()]).stdout(Stdio::null());
    OwnedChild(network.router.inside(|| relay.spawn().unwrap()))
}

/// The first is the one on the narrow line.
fn start_readers(network: &Network, groups: &[String; 3], arrivals: &Arrivals) -> Vec<Reader> {
    let with_replay = |mut options: FeedOptions| {
        options.replay = Some(REPLAY.into());
        options
    };
    let mut multicast = with_replay(FeedOptions::new(&groups[0], &groups[1], &groups[2]));
    multicast.interface = Some(ROUTER);
    let tcp = FeedOptions::over_tcp(REPLAY);
    let lease = FeedOptions::with_lease(REPLAY);
    let unicast = with_replay(FeedOptions::by_unicast(FROM_VENUE));
    let relayed = with_replay(FeedOptions::by_unicast(FROM_RELAY));
    let kinds = [
        ("narrow tcp", &network.narrow, &tcp, Pace::Polling),
        ("multicast", &network.router, &multicast, Pace::Polling),
        ("tcp", &network.far, &tcp, Pace::Polling),
        ("lease", &network.far, &lease, Pace::Polling),
        ("unicast", &network.far, &unicast, Pace::Polling),
        ("relay", &network.far, &relayed, Pace::Polling),
        ("distant tcp", &network.distant, &tcp, Pace::Polling),
        ("distant lease", &network.distant, &lease, Pace::Polling),
        ("distant tcp, once a second", &network.distant, &tcp, Pace::OnceASecond),
        ("distant lease, once a second", &network.distant, &lease, Pace::OnceASecond),
    ];
    let readers = kinds.map(|(name, host, options, pace)| {
        host.inside(|| Reader::start(name, options, pace, arrivals))
    });
    readers.into()
}

fn await_books(readers: &[Reader], open: &Orders, seed: u64) {
    assert!(open.len() > 100, "a snapshot has several full packets");
    for reader in readers {
        let subject = format!("seed {seed}: the book by {}", reader.name);
        wait_until(&format!("{subject} has the open orders"), || {
            reader.seen().book.as_ref() == Some(open)
        });
        let age = reader.seen().oldest_live_book;
        assert!(age <= AGE_MAX, "{subject} was live at the age of {age:?}");
    }
}

/// Trades faster than the narrow line can carry, until its subscriber is far behind.
fn overload_narrow_line(network: &Network, member: &mut Member, narrow: &Reader) {
    let mut kbit_per_s = 64;
    let mut limited_at = Instant::now();
    network.limit_narrow_line(kbit_per_s);
    wait_until("the narrow line is behind", || {
        // On a busy machine, the member trades more slowly than the first limit allows.
        if limited_at.elapsed() > NARROWING_INTERVAL && kbit_per_s > 8 {
            kbit_per_s /= 2;
            limited_at = Instant::now();
            network.limit_narrow_line(kbit_per_s);
        }
        member.trade(50);
        let seen = narrow.seen();
        seen.oldest_stale_book.max(seen.oldest_live_book) > AGE_MAX * 3 / 2
    });
    network.limit_narrow_line(10_000);
}

/// Subscribers that all reconnect at the same moment miss no trade.
fn restart_with_crowd(network: &Network, cluster: &mut Cluster, member: &mut Member, seed: u64) {
    let options = FeedOptions::over_tcp(REPLAY);
    let arrivals = Arrivals::default();
    let start = |n| Reader::start(&format!("tcp {n}"), &options, Pace::Polling, &arrivals);
    let crowd = network.far.inside(|| Vec::from_iter((0..CROWD).map(start)));
    await_books(&crowd, &member.open, seed);
    let trades_before = member.trades();
    cluster.hosts.iter_mut().filter(|host| host.is_running()).for_each(|host| host.kill_9());
    let leader = cluster.settle();
    member.client = cluster.hosts[leader].reconnect(&member.client);
    member.trade(200);
    await_books(&crowd, &member.open, seed);
    let trades = member.trades() - trades_before;
    assert!(trades > 0);
    for reader in &crowd {
        let seen = reader.seen();
        assert_eq!((seen.trades, seen.gaps), (trades, 0), "seed {seed}: {}", reader.name);
    }
}

fn run(network: &Network, seed: u64) {
    let mut cluster = start_cluster();
    let mut member = Member::new(cluster.log_on("CLIENT1"), seed);
    member.trade(1500);
    let leader = apply_retention(&mut cluster);
    member.client = cluster.hosts[leader].reconnect(&member.client);

    network.lose_packets(23 + 2 * member.below(10));
    let groups = [0, 1, 2].map(|line| cluster.hosts[0].group(line).to_string());
    let _relay = start_relay(network, &groups);
    let readers = start_readers(network, &groups, &Arrivals::default());
    let listeners = ["--tcp", "--lease"].map(|kind| {
        let arguments = ["listen", "--json", "--orders", "--replay", REPLAY, kind];
        (kind, network.far.inside(|| Listener::start(command(program()).args(arguments))))
    });
    member.trade(300);
    await_books(&readers, &member.open, seed);

    member.trade(100);
    let leader = cluster.fail_over();
    member.client = cluster.hosts[leader].reconnect(&member.client);
    member.trade(500);
    await_books(&readers, &member.open, seed);

    overload_narrow_line(network, &mut member, &readers[0]);
    await_books(&readers, &member.open, seed);

    network.end_loss();
    restart_with_crowd(network, &mut cluster, &mut member, seed);
    await_books(&readers, &member.open, seed);
    for (kind, listener) in listeners {
        assert_eq!(orders_of(listener, &mut cluster), member.open, "seed {seed}: listen {kind}");
    }
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn every_kind_of_subscriber_has_current_books_through_loss_a_failover_a_burst_and_a_restart() {
    let _alone = alone();
    let Some(_can_create_namespaces) = Veth::new() else { return };
    let seed = std::env::var("SEED").map_or(1, |seed| seed.parse().unwrap());
    let network = Network::new();
    network.venue.inside(|| run(&network, seed));
}
