//! Admission control: a connection that has not logged on keeps its place only until another one
//! needs it.

use acceptors::admission::PENDING_LOGONS_SPARE;
use socket2::{Domain, Socket, Type};
use std::collections::VecDeque;
use std::io::{ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use testkit::fix::{Route, now_ns};
use testkit::rig::{MIO, MIO_SPLIT, Setup, Transport, URING};
use testkit::{FixClient, Venue, WAIT_TIMEOUT, wait_until};

/// Connections of order entry, and the same number for market data.
const CONNECTIONS_MAX: usize = 4;
/// Connections that are opened at once and do not log on.
const PENDING: usize = 100;

fn venue(on: Transport) -> Venue {
    let setup = Setup::on(on).set("fix.connections_max", CONNECTIONS_MAX);
    setup.set("fix_market_data.connections_max", CONNECTIONS_MAX).start()
}

/// Connections that send nothing, to each of these addresses in turn.
fn connect_without_logon(addresses: &[&str]) -> Vec<TcpStream> {
    (0..PENDING).map(|n| TcpStream::connect(addresses[n % addresses.len()]).unwrap()).collect()
}

fn is_open(socket: &TcpStream) -> bool {
    socket.set_nonblocking(true).unwrap();
    matches!((&*socket).read(&mut [0]), Err(error) if error.kind() == ErrorKind::WouldBlock)
}

/// The venue closes connections until `wanted` of them are left. Call it again after a
/// response, which proves that no more are closed.
fn expect_open(pending: &[TcpStream], wanted: usize) {
    let count = || pending.iter().filter(|socket| is_open(socket)).count();
    wait_until("the others are closed", || count() <= wanted);
    assert_eq!(count(), wanted);
}

fn trade(a: &mut FixClient, b: &mut FixClient, round: &str) {
    a.order(&format!("a{round}"), "1", "1", "10");
    a.expect("35=8 150=0");
    b.order(&format!("b{round}"), "2", "1", "10");
    b.expect("35=8 150=0");
    b.expect("35=8 150=F");
    a.expect("35=8 150=F");
}

#[test]
fn connections_without_a_logon_keep_no_client_out() {
    // Each of several gateways would keep as many.
    for on in [URING, Transport { placement: "split", ..URING }, MIO, MIO_SPLIT] {
        let venue = venue(on);
        let mut pending = connect_without_logon(&[venue.address(), venue.sbe_address()]);
        // Connections still in the SBE listener's backlog would count as newer than the clients.
        expect_open(&pending, CONNECTIONS_MAX + usize::from(PENDING_LOGONS_SPARE));
        let mut a = venue.log_on("CLIENT1");
        let mut b = venue.log_on("CLIENT2");
        trade(&mut a, &mut b, "1");
        // The two clients connected last, so as many of the others stay as there is room for.
        let most = CONNECTIONS_MAX - 2 + usize::from(PENDING_LOGONS_SPARE);
        expect_open(&pending, most);
        // New connections take the places of the oldest ones, not those of logged-on clients.
        pending.extend(connect_without_logon(&[venue.sbe_address(), venue.address()]));
        expect_open(&pending, most);
        assert!(!pending[..PENDING].iter().any(is_open));
        trade(&mut a, &mut b, "2");
        expect_open(&pending, most);
    }
}

#[test]
fn connections_without_a_logon_keep_no_client_from_market_data() {
    let venue = venue(URING);
    let mut a = FixClient::connect(venue.market_data(), "CLIENT1");
    a.log_on_with("141=Y|");
    let pending = connect_without_logon(&[venue.market_data()]);
    let mut b = FixClient::connect(venue.market_data(), "CLIENT2");
    b.log_on_with("141=Y|");
    for peer in [&mut a, &mut b] {
        expect_open(&pending, CONNECTIONS_MAX - 2 + usize::from(PENDING_LOGONS_SPARE));
        peer.send("1", "112=x|");
        peer.expect_skipping("35=0 112=x");
    }
}

#[test]
fn a_client_that_is_logged_on_is_never_closed_for_another() {
    for on in [URING, MIO] {
        let venue = venue(on);
        let clients = ["CLIENT1", "CLIENT2", "CLIENT3", "CLIENT4"];
        let [mut a, mut b, _c, d] = clients.map(|name| venue.log_on(name));
        venue.connect("CLIENT5").expect_end();
        expect_open(&connect_without_logon(&[venue.address(), venue.sbe_address()]), 0);
        trade(&mut a, &mut b, "1");
        d.hang_up();
        // The place is free when the end of its session is in the log.
        let mut e = venue.connect("CLIENT5");
        wait_until("a place is free", || {
            e = venue.connect("CLIENT5");
            e.try_log_on()
        });
        assert_eq!(e.next_in, 2, "the Logon is the first message of its session");
        trade(&mut a, &mut e, "2");
    }
}

fn connect_from_elsewhere(address: SocketAddr) -> TcpStream {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    socket.bind(&SocketAddr::from(([127, 0, 0, 2], 0)).into()).unwrap();
    socket.connect(&address.into()).unwrap();
    socket.into()
}

/// Connects from its own address as fast as possible, and counts. It closes no connection, and
/// drops those that the venue has closed.
fn flood(address: SocketAddr, stop: &AtomicBool, count: &AtomicUsize) {
    let mut sockets = VecDeque::<TcpStream>::new();
    let deadline = Instant::now() + WAIT_TIMEOUT;
    while !stop.load(Ordering::Relaxed) && Instant::now() < deadline {
        if count.load(Ordering::Relaxed) >= 15_000 {
            return;
        }
        if sockets.len() > 6 * PENDING {
            match sockets.pop_front() {
                Some(oldest) if is_open(&oldest) => sockets.push_front(oldest),
                _ => continue,
            }
            std::thread::sleep(Duration::from_millis(1));
            continue;
        }
        sockets.push_back(connect_from_elsewhere(address));
        count.fetch_add(1, Ordering::Relaxed);
    }
}

#[test]
fn an_address_that_connects_without_end_loses_only_its_own_connections() {
    for on in [Transport { placement: "split", ..URING }, MIO_SPLIT] {
        let venue = venue(on);
        let (stop, count) = (AtomicBool::new(false), AtomicUsize::new(0));
        let address = venue.address().parse().unwrap();
        std::thread::scope(|scope| {
            let flood = scope.spawn(|| flood(address, &stop, &count));
            let reaches = |wanted: usize| {
                let is_so = || count.load(Ordering::Relaxed) > wanted || flood.is_finished();
                wait_until("enough connections for a flood", is_so);
            };
            reaches(2 * PENDING);
            // The last connection takes the last place.
            let clients = ["CLIENT1", "CLIENT2", "CLIENT3", "CLIENT4"];
            let [mut a, .., mut d] = clients.map(|name| venue.log_on(name));
            trade(&mut a, &mut d, "1");
            reaches(10 * PENDING);
            trade(&mut a, &mut d, "2");
            stop.store(true, Ordering::Relaxed);
            flood.join().unwrap();
        });
    }
}

/// A wrong password costs its sender the connection, once it has been checked.
#[test]
#[ignore = "full tier: a race with the password checks"]
fn guessing_passwords_delays_only_the_address_that_guesses() {
    const GUESSES: usize = 60;
    let slow_hash = "session[CLIENT2].password_hash";
    let venue =
        Setup::on(URING).set(slow_hash, testkit::rig::Config::demo().text(slow_hash)).start();
    let logon = Route::new("CLIENT2", "PORTCULLIS");
    let logon = logon.message("A", 1, now_ns(), "98=0|108=30|553=CLIENT2|554=guess|");
    let guess = |_| {
        let mut socket = connect_from_elsewhere(venue.address().parse().unwrap());
        socket.write_all(&logon).unwrap();
        socket
    };
    let guesses: Vec<TcpStream> = (0..GUESSES).map(guess).collect();
    let count = || guesses.iter().filter(|socket| is_open(socket)).count();
    let mut client = venue.log_on("CLIENT1");
    let waiting = count();
    assert!(waiting > GUESSES / 2, "{waiting} guesses wait behind the client");
    client.order("a", "1", "1", "10");
    client.expect("35=8 150=0");
    wait_until("all guesses are checked", || count() == 0);
}
