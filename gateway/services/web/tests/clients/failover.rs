//! Three hosts, of which one is killed or hangs: orders and a book that a client keeps go on.

use crate::request::signed;
use crate::socket::{Socket, next, subscribe};
use crate::trading::{LIMIT, assert_all, place_until_answered, trade_during};
use crate::web::{Web, accounts, accounts_file};
use crate::workload::UNLIMITED;
use serde_json::Value;
use std::collections::BTreeMap;
use std::net::{TcpListener, TcpStream};
use std::time::Duration;
use testkit::rig::{Cluster, Setup, Transport, URING, real_timeouts};
use testkit::wait_until;

pub(crate) fn cluster_setup(transport: Transport) -> Setup {
    crate::load::setup(transport).set("limits.orders_max", 20_000)
}

/// A book as the API's manual says to keep it: levels by price, from changes and one whole book.
struct KeptBook {
    changes: Socket,
    bids: BTreeMap<String, String>,
    /// `u` of the last message.
    last: u64,
}

impl KeptBook {
    fn begin(web: &Web) -> Self {
        let changes = subscribe(web, "btcusd@depth@100ms");
        let whole = web.get("depth?symbol=BTCUSD&limit=5000");
        let last = whole["lastUpdateId"].as_u64().unwrap();
        Self { changes, bids: levels(&whole["bids"]).collect(), last }
    }

    /// Whether it is this whole book.
    fn is(&self, whole: &Value) -> bool {
        levels(&whole["bids"]).collect::<BTreeMap<_, _>>() == self.bids
    }

    /// Applies the next change.
    fn next(&mut self) {
        let change = next(&mut self.changes).unwrap();
        let [first, last] = ["U", "u"].map(|name| change[name].as_u64().unwrap());
        if last <= self.last {
            return; // It is in the whole book.
        }
        assert!(first <= self.last + 1, "a gap between {} and {first}", self.last);
        self.last = last;
        for (price, quantity) in levels(&change["b"]) {
            if quantity.bytes().all(|byte| matches!(byte, b'0' | b'.')) {
                self.bids.remove(&price);
            } else {
                self.bids.insert(price, quantity);
            }
        }
    }
}

fn levels(side: &Value) -> impl Iterator<Item = (String, String)> {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    side.as_array().unwrap().iter().map(move |level| (text(&level[0]), text(&level[1])))
}

#[test]
fn orders_and_a_kept_book_go_on_when_a_leader_is_killed() {
    let mut cluster = Cluster::start(cluster_setup(URING));
    let web = Web::beside_cluster(&cluster, &UNLIMITED);
    let (members, mut book) = (["CLIENT1", "CLIENT2"], None);
    let place = |member: &str, n| place_until_answered(&web.address, member, n);
    let counts = trade_during(members, place, |await_orders| {
        await_orders();
        book = Some(KeptBook::begin(&web));
        for _ in 0..2 {
            let leader = cluster.await_redundancy();
            cluster.hosts[leader].kill_9();
            await_orders();
            cluster.start_all();
        }
        await_orders();
    });
    members.iter().zip(counts).for_each(|(member, count)| assert_all(&web, member, count));
    let (mut book, whole) = (book.unwrap(), web.get("depth?symbol=BTCUSD&limit=5000"));
    while !book.is(&whole) {
        book.next();
    }
}

#[test]
fn orders_go_on_when_the_leader_hangs_without_closing_its_connections() {
    let mut cluster = Cluster::start(cluster_setup(URING));
    // The instance reads the log of the first host.
    cluster.await_redundancy();
    cluster.hand_over(Cluster::name(2));
    cluster.await_redundancy();
    let web = Web::beside_cluster(&cluster, &UNLIMITED);
    place_until_answered(&web.address, "CLIENT1", 0);
    cluster.hosts[2].pause();
    (1..20).for_each(|number| place_until_answered(&web.address, "CLIENT1", number));
    assert_all(&web, "CLIENT1", 20);
}

/// A wait for the hung host would outlast the order's `recvWindow`.
#[test]
fn no_order_fails_in_a_hand_over_while_the_next_host_of_the_list_hangs() {
    let mut cluster = Cluster::start(cluster_setup(URING));
    cluster.hand_over("a");
    cluster.await_redundancy();
    // The kernel accepts its connections, and nobody reads them.
    let hung = TcpListener::bind("127.0.0.1:0").unwrap();
    let with_hung_host = |key| {
        let mut hosts = cluster.each(key);
        hosts.insert(1, hung.local_addr().unwrap().to_string());
        hosts
    };
    let mut web = Web::beside_cluster(&cluster, &UNLIMITED);
    let file = accounts_file(&cluster["a"], "WEB1");
    accounts(&cluster["a"], "WEB1").set("venue.hosts", with_hung_host("fix.listen")).write(&file);
    web.respawn_from(&with_hung_host("log_stream.listen").join(","));
    web.await_ready();
    place_until_answered(&web.address, "CLIENT1", 0);

    cluster.hand_over("b");
    let order = format!("{LIMIT}&side=BUY&quantity=1&price=100&newClientOrderId=CLIENT1-1");
    let (status, response) =
        signed("POST", "CLIENT1", "order", &order).try_send(&web.address, "").unwrap();
    assert_eq!(status, 200, "{response}");
    (2..20).for_each(|number| place_until_answered(&web.address, "CLIENT1", number));
    assert_all(&web, "CLIENT1", 20);
}

#[test]
fn orders_go_on_when_the_leader_hangs_whose_log_the_instance_reads() {
    let mut cluster = Cluster::start(cluster_setup(URING).set("cluster.election_ms", 1500));
    cluster.hand_over("a");
    cluster.await_redundancy();
    let mut web = Web::beside_cluster(&cluster, &UNLIMITED);
    let (variable, no_slack) = real_timeouts();
    web.command.env(variable, no_slack);
    web.restart_with(&[]);
    place_until_answered(&web.address, "CLIENT1", 0);
    cluster["a"].pause();
    (1..20).for_each(|number| place_until_answered(&web.address, "CLIENT1", number));
    assert_all(&web, "CLIENT1", 20);
    assert!(web.log().contains("the venue is silent"), "{}", web.log());
}

/// A listener whose queue is full drops new connections silently, as a cut network does.
#[test]
#[ignore = "full tier: real timers"]
fn the_order_connection_ends_when_only_the_network_to_the_leader_fails() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let _context = runtime.enter();
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let listener = socket.listen(1).unwrap().into_std().unwrap();
    listener.set_nonblocking(false).unwrap();
    let address = listener.local_addr().unwrap();
    let (entry, _connection) = crate::postponed::connected_entry(&runtime, &listener);
    let fill = || TcpStream::connect_timeout(&address, Duration::from_millis(200)).ok();
    let _queued = Vec::from_iter(std::iter::from_fn(fill));

    let _order = crate::postponed::send_order(&runtime, &entry, "unheard");
    wait_until("the connection is given up", || !entry.is_ready());
}
