//! Every kind of subscriber joins after retention, loses packets and goes through a failover. In
//! the end its book has the orders that the member's reports show as open.
//!
//! ```text
//! cluster ──1500── router ──1400── subscribers by TCP, lease, unicast and relay
//!                  with the relay and a multicast subscriber; it sends no ICMP
//! ```

use crate::kill::venue::small;
use crate::namespaces::alone;
use codecs::fix::decimal;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::process::Stdio;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;
use testkit::rig::hosts::Host;
use testkit::rig::{Cluster, OwnedChild, URING, command};
use testkit::{FixClient, Listener, Veth, is_live, program, wait_until};
use venue_client::{Feed, FeedOptions};

const VENUE: &str = "10.80.0.1";
const ROUTER: Ipv4Addr = Ipv4Addr::new(10, 80, 0, 2);
const REPLAY: &str = "10.80.0.1:9104,10.80.0.1:9105,10.80.0.1:9106";
const FROM_VENUE: &str = "10.81.0.2:20000";
const FROM_RELAY: &str = "10.81.0.2:20001";
const ACME: u32 = 3;

/// By OrderID.
type Orders = BTreeMap<u64, OpenOrder>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct OpenOrder {
    price: i64,
    qty: i64,
}

struct Network {
    venue: Host,
    router: Host,
    far: Host,
}

impl Network {
    fn new() -> Self {
        let [venue, router, far] = [(); 3].map(|()| Host::create());
        venue.connect(&router, "near");
        router.connect(&far, "far");
        venue.run("ip addr add 10.80.0.1/24 dev near; ip route add default via 10.80.0.2");
        router.run(
            "ip addr add 10.80.0.2/24 dev near; ip addr add 10.81.0.1/24 dev far
             ip link set far mtu 1400; echo 1 > /proc/sys/net/ipv4/ip_forward
             nft 'table ip quiet { chain out { type filter hook output priority 0; ip protocol icmp drop; }; }'",
        );
        far.run(
            "ip addr add 10.81.0.2/24 dev far; ip link set far mtu 1400
             ip route add default via 10.81.0.1",
        );
        Self { venue, router, far }
    }

    /// Drops one in `udp_period` datagrams from the venue, and a few TCP segments.
    fn lose_packets(&self, udp_period: u64) {
        self.router.run(&format!(
            "nft 'table ip loss {{ chain in {{ type filter hook prerouting priority 0;
             ip saddr {VENUE} ip protocol udp numgen inc mod {udp_period} == 0 drop;
             ip saddr {VENUE} ip protocol tcp numgen inc mod 101 == 50 drop; }}; }}'"
        ));
    }
}

/// A client that trades with itself at random.
struct Member {
    client: FixClient,
    random: u64,
    requests: u64,
    open: Orders,
    cl_ord_ids: BTreeMap<u64, [String; 2]>,
}

impl Member {
    fn below(&mut self, bound: u64) -> u64 {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.random >> 33) % bound
    }

    fn trade(&mut self, requests: u64) {
        for _ in 0..requests / 10 {
            (0..10).for_each(|_| self.send_request());
            self.client.send("1", "112=done|");
            for report in self.client.collect_until("35=0 112=done") {
                self.on_report(&report);
            }
        }
    }

    fn send_request(&mut self) {
        self.requests += 1;
        let name = format!("r{}", self.requests);
        if self.below(5) == 0 && !self.cl_ord_ids.is_empty() {
            let position = self.below(self.cl_ord_ids.len() as u64) as usize;
            let [original, side] = self.cl_ord_ids.values().nth(position).unwrap();
            return self
                .client
                .send("F", &format!("11={name}|41={original}|55=ACME|54={side}|60=NOW|"));
        }
        let side = 1 + self.below(2);
        let cents = 950 + 40 * side + self.below(50);
        let qty = 1 + self.below(9);
        let price = format!("{}.{:02}", cents / 100, cents % 100);
        self.client.order(&name, &side.to_string(), &qty.to_string(), &price);
    }

    fn on_report(&mut self, report: &testkit::fix::Message) {
        if report.kind() != "8" {
            return;
        }
        let number = |tag| decimal::parse(report.get(tag).unwrap().as_bytes()).unwrap();
        let id = report.number("37");
        if number("151") == 0 {
            self.open.remove(&id);
            self.cl_ord_ids.remove(&id);
        } else {
            self.open.insert(id, OpenOrder { price: number("44"), qty: number("151") });
            self.cl_ord_ids.insert(id, ["11", "54"].map(|tag| report.get(tag).unwrap().into()));
        }
    }
}

/// Follows a feed in the calling thread's namespace, until the returned book is dropped.
fn subscribe(options: &FeedOptions) -> Arc<Mutex<Option<Orders>>> {
    let mut feed = Feed::open(options).unwrap();
    let book = Arc::default();
    let shared: Weak<Mutex<Option<Orders>>> = Arc::downgrade(&book);
    std::thread::spawn(move || {
        while let Some(shared) = shared.upgrade() {
            while feed.poll(Duration::from_millis(20)).unwrap().is_some() {}
            let orders = |book: &marketdata::Book| {
                let open = |it: &marketdata::RestingOrder| OpenOrder {
                    price: it.price.get(),
                    qty: it.qty.get(),
                };
                book.walk().map(|order| (order.order_id, open(order))).collect()
            };
            *shared.lock().unwrap() = feed.book(ACME).map(orders);
        }
    });
    book
}

fn start_cluster() -> Cluster {
    let setup = small(URING)
        .set("host.snapshot_commands", 1000)
        .set("feed.interface", VENUE)
        .set("feed.ttl", 1)
        .set("feed.heartbeat_ms", 100)
        .set("feed.snapshot_ms", 200)
        .set("feed.unicast", [FROM_VENUE])
        .set("feed.unicast_leases_max", 2);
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

fn run(network: &Network, seed: u64) {
    let mut cluster = start_cluster();
    let client = cluster.log_on("CLIENT1");
    let mut member = Member {
        client,
        random: seed,
        requests: 0,
        open: Orders::new(),
        cl_ord_ids: BTreeMap::new(),
    };
    member.trade(1500);
    let leader = apply_retention(&mut cluster);
    member.client = cluster.hosts[leader].reconnect(&member.client);

    network.lose_packets(23 + 2 * member.below(10));
    let [a, b, snapshot] = [0, 1, 2].map(|line| cluster.hosts[0].group(line).to_string());
    let mut relay = command(program());
    relay.args(["relay", "--a", &a, "--b", &b, "--snapshot", &snapshot, "--unicast", FROM_RELAY]);
    relay.args(["--interface", &ROUTER.to_string()]).stdout(Stdio::null());
    let _relay = OwnedChild(network.router.inside(|| relay.spawn().unwrap()));
    let mut multicast = FeedOptions::new(&a, &b, &snapshot);
    multicast.interface = Some(ROUTER);
    let kinds = [
        ("multicast", &network.router, multicast),
        ("tcp", &network.far, FeedOptions::over_tcp(REPLAY)),
        ("lease", &network.far, FeedOptions::with_lease(REPLAY)),
        ("unicast", &network.far, FeedOptions::by_unicast(FROM_VENUE)),
        ("relay", &network.far, FeedOptions::by_unicast(FROM_RELAY)),
    ];
    let books = kinds.map(|(kind, host, mut options)| {
        options.replay = Some(REPLAY.into());
        (kind, host.inside(|| subscribe(&options)))
    });
    let listeners = ["--tcp", "--lease"].map(|kind| {
        let arguments = ["listen", "--json", "--orders", "--replay", REPLAY, kind];
        (kind, network.far.inside(|| Listener::start(command(program()).args(arguments))))
    });
    let await_books = |open: &Orders| {
        assert!(open.len() > 100, "a snapshot has several full packets");
        for (kind, book) in &books {
            let subject = format!("seed {seed}: the book by {kind} has the open orders");
            wait_until(&subject, || book.lock().unwrap().as_ref() == Some(open));
        }
    };
    member.trade(300);
    await_books(&member.open);

    member.trade(100);
    let leader = cluster.fail_over();
    member.client = cluster.hosts[leader].reconnect(&member.client);
    member.trade(500);
    await_books(&member.open);
    network.router.run("nft delete table ip loss");
    for (kind, listener) in listeners {
        assert_eq!(orders_of(listener, &mut cluster), member.open, "seed {seed}: listen {kind}");
    }
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn every_kind_of_subscriber_has_the_members_orders_after_retention_loss_and_a_failover() {
    let _alone = alone();
    let Some(_can_create_namespaces) = Veth::new() else { return };
    let seed = std::env::var("SEED").map_or(1, |seed| seed.parse().unwrap());
    let network = Network::new();
    network.venue.inside(|| run(&network, seed));
}
