//! After a warm-up the order path allocates nothing: reading, journal, matching, reports and feed
//! packets.
//!
//! All parts of the venue run on one thread, and their allocations are counted, with both network
//! back ends.

use acceptors::auth::auth_way;
use acceptors::command_ring::CommandReceivers;
use acceptors::order_entry::{Gateway, Settings};
use codecs::trading_day::TradingDay;
use config::Config;
use engine::{Event, Partition};
use feed::publisher::{Lines, Publisher};
use marketdata::packer::Packer;
use net::multicast::burst::SocketSender;
use net::multicast::datagram::{DatagramRoute, DatagramTransport};
use net::{TransportKind, open};
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use storage::derived::shadow_engine::message_store_channel;
use storage::journal::{self, Durability, Journal};
use sys::RealDisk;
use sys::threads::clock;
use sys::threads::event_ring::event_ring;
use testkit::allocations::{self};
use testkit::{FixClient, scratch};
use zerocopy::FromZeros;

/// Over real sockets, to groups without members.
struct Nowhere(SocketSender);

impl Nowhere {
    fn open() -> Self {
        let groups = ["239.255.98.1:9101", "239.255.98.2:9102"];
        let route = DatagramRoute {
            groups: groups.map(|group| group.parse().unwrap()).to_vec(),
            interface: Ipv4Addr::LOCALHOST,
            ttl: 0,
            packet_bytes_max: 1472,
        };
        Self(SocketSender::open(&route).unwrap().in_bursts())
    }
}

impl Lines for Nowhere {
    fn send(&mut self, packet: &[u8]) {
        self.0.send(packet);
    }

    fn flush(&mut self) {
        self.0.flush();
    }
}

/// Runs a fused venue on its own thread. Returns its address and the switch for counting.
fn venue(kind: TransportKind, directory: PathBuf) -> (String, Arc<AtomicBool>, Arc<AtomicU64>) {
    let counted = Arc::new(AtomicU64::new(0));
    let counting = Arc::new(AtomicBool::new(false));
    let (give, take) = std::sync::mpsc::sync_channel(1);
    let (switch, result) = (Arc::clone(&counting), Arc::clone(&counted));
    std::thread::spawn(move || {
        let config = Config::demo();
        let limits = config.engine_limits(1);
        let settings = journal::Settings::new(1, Durability::Process);
        let mut journal = Journal::open(RealDisk, &directory, settings, None, None).unwrap();
        journal.allocate_segments_on_thread(false);
        let (mut transport, _) = open(kind, config.transport_limits()).unwrap();
        let address = transport.listen("127.0.0.1:0".parse().unwrap()).unwrap();
        let (auth, checker) = auth_way(config.secrets().expect("keys in the file"));
        let bell = transport.doorbell();
        std::thread::spawn(move || checker.run(&[bell]));
        let (message_store, _server) = message_store_channel(64);
        let (mut events, mut readers) = event_ring(16_384, 2, Event::new_zeroed());
        let (feed, own) = (readers.pop().unwrap(), readers.pop().unwrap());
        let mut rings = CommandReceivers::default();
        let commands = rings.add();
        let settings = Settings {
            listeners: config.listeners().into_iter().map(|(_, _, speaks)| speaks).collect(),
            venue_tags_for: vec![],
            acting: vec![],
            currencies: config.currencies(),
            trading_day: TradingDay::default(),
            venue: "PORTCULLIS".into(),
            number: 1,
            limits: config.connection_limits(),
            slow_ns: 30_000_000_000,
            per_address_max: u16::MAX,
        };
        let mut gateway = Gateway::new(settings, transport, 64, commands, own, message_store, auth);
        let mut publisher = Publisher::new(feed, Packer::new(1, 1), Nowhere::open(), 1_000_000_000);
        let mut partition = Partition::new(limits, journal);
        give.send(address.to_string()).unwrap();
        // Until the test drops its end.
        while Arc::strong_count(&switch) > 1 {
            let before = allocations::count();
            let now = clock::utc_now_ns();
            if partition.elected().is_some() {
                let definitions =
                    config.reference_data().unwrap().difference(partition.engine()).unwrap();
                partition.begin_term(
                    now,
                    engine::Commands::new(&definitions).map(<[u8]>::to_vec).collect(),
                );
            }
            gateway.receive(now, rings.next_batch());
            (0..2).for_each(|_| _ = partition.turn(now, &mut rings, &mut events));
            gateway.respond(now);
            publisher.turn(now);
            if switch.load(Ordering::Relaxed) {
                result.fetch_add(allocations::count() - before, Ordering::Relaxed);
            }
            // On a busy machine, a yield would cost a whole time slice.
            std::thread::sleep(std::time::Duration::from_micros(20));
        }
    });
    (take.recv().unwrap(), counting, counted)
}

/// Orders, trades, a cancel, a replace, a reject and session messages.
fn trade(a: &mut FixClient, b: &mut FixClient, round: u32) {
    let name = |subject: &str| format!("{subject}{round}");
    a.order(&name("a"), "1", "10", "10.5");
    a.expect("35=8 150=0");
    b.order(&name("b"), "2", "4", "10.5");
    b.expect("35=8 150=0");
    b.expect("35=8 150=F");
    a.expect("35=8 150=F");
    let (orig, new) = (name("a"), name("r"));
    a.send("G", &format!("11={new}|41={orig}|55=ACME|54=1|60=NOW|38=8|40=2|44=10.5|"));
    a.expect("35=8 150=5");
    a.send("F", &format!("11={}|41={new}|55=ACME|54=1|60=NOW|", name("c")));
    a.expect("35=8 150=4");
    a.send("D", "11=x|55=NOPE|54=1|60=NOW|38=1|40=2|44=1|");
    a.expect("35=8 150=8");
    a.send("1", "112=q|");
    a.expect("35=0 112=q");
    a.send("D", "55=ACME|");
    a.expect("35=3");
}

fn nothing_is_allocated(kind: TransportKind, name: &str) {
    let directory = scratch("no-alloc");
    let (address, counting, counted) = venue(kind, directory.clone());
    let (mut a, mut b) =
        (FixClient::connect(&address, "CLIENT1"), FixClient::connect(&address, "CLIENT2"));
    // Logons may allocate. This shows that the counter works.
    counting.store(true, Ordering::Relaxed);
    a.log_on();
    b.log_on();
    assert!(counted.load(Ordering::Relaxed) > 0);
    counting.store(false, Ordering::Relaxed);
    (0..300).for_each(|round| trade(&mut a, &mut b, round));
    counted.store(0, Ordering::Relaxed);
    counting.store(true, Ordering::Relaxed);
    (300..1300).for_each(|round| trade(&mut a, &mut b, round));
    counting.store(false, Ordering::Relaxed);
    let counted = counted.load(Ordering::Relaxed);
    assert_eq!(counted, 0, "{name}: allocations in 9000 messages after warm-up");
    let _ = std::fs::remove_dir_all(&directory);
}

#[test]
fn the_order_path_allocates_nothing_after_warm_up() {
    nothing_is_allocated(TransportKind::Mio, "mio");
    if net::stream::uring::probe().is_ok() {
        nothing_is_allocated(TransportKind::Uring, "uring");
    } else {
        testkit::tier::skip_for_kernel("io_uring is not available here");
    }
}
