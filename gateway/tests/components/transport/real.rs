//! What only the real back ends have: other threads, system calls, and memory the kernel writes to.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use net::{Close, NetEvent, StreamTransport, TransportKind};
use sys::tcp::encrypted::{EncryptedListener, SharedKey, connect};
use sys::tcp::inbox::Inbox;

use testkit::WAIT_TIMEOUT;

use crate::transport::bench::Bench;
use crate::transport::{limits, queue_until_stuck, rigs, send_until_stuck};

/// The back ends that other threads and real time exist for.
pub(super) fn real_kinds() -> impl Iterator<Item = TransportKind> {
    let uring = rigs::uring_available().then_some(TransportKind::Uring);
    uring.into_iter().chain([TransportKind::Mio])
}

/// A signal may end a wait early, but a descriptor that stays ready ends all of them at once.
fn assert_sleeps(transport: &mut dyn StreamTransport, kind: TransportKind) {
    const SLEEP: Duration = Duration::from_millis(50);
    let started = Instant::now();
    let has_slept = (0..10).any(|_| {
        transport.wait(SLEEP);
        started.elapsed() >= SLEEP
    });
    assert!(has_slept, "{kind:?} did not sleep");
}

#[test]
fn a_ring_from_another_thread_wakes_a_wait_again_and_again() {
    for kind in real_kinds() {
        let (mut transport, _) = net::open(kind, limits(8)).unwrap();
        transport.listen("127.0.0.1:0".parse().unwrap()).unwrap();
        for _ in 0..20 {
            let (bell, rang) = (transport.doorbell(), Arc::new(AtomicBool::new(false)));
            let theirs = Arc::clone(&rang);
            let ringer = std::thread::spawn(move || {
                std::thread::sleep(Duration::from_millis(10));
                theirs.store(true, Ordering::Release);
                bell.ring();
            });
            let started = Instant::now();
            let mut events = Vec::with_capacity(4);
            // A wait may end early for no reason; only the ring can end the last of them.
            while !rang.load(Ordering::Acquire) {
                transport.wait(WAIT_TIMEOUT);
                assert_eq!(transport.poll(&mut events), 0);
            }
            assert!(started.elapsed() < WAIT_TIMEOUT, "{kind:?} slept through");
            ringer.join().unwrap();
        }
        assert_sleeps(&mut *transport, kind);
    }
}

/// Messages of another host arrive at an [`Inbox`], which the waiting thread reads itself.
#[test]
fn an_inbox_ends_the_wait_of_its_thread() {
    let key = SharedKey::new(b"a key for this test");
    for kind in real_kinds() {
        let (mut transport, _) = net::open(kind, limits(8)).unwrap();
        transport.listen("127.0.0.1:0".parse().unwrap()).unwrap();
        let mut inbox = Inbox::new(&transport.doorbell()).unwrap();
        let (listener, address) = EncryptedListener::open("127.0.0.1:0".parse().unwrap()).unwrap();
        let its_key = key.clone();
        let peer = std::thread::spawn(move || {
            let (mut sender, _receiver) =
                connect(&address.to_string(), &its_key, WAIT_TIMEOUT).unwrap();
            for number in 0..20u8 {
                std::thread::sleep(Duration::from_millis(5));
                sender.put(&[&[number]]).unwrap();
                sender.flush().unwrap();
            }
        });
        let (unproven, _) = listener.accept(WAIT_TIMEOUT).unwrap();
        let (_sender, receiver) = unproven.prove(&key).unwrap();
        inbox.add(7, receiver).unwrap();
        let (mut arrived, mut has_ended) = (Vec::new(), false);
        let (started, mut events) = (Instant::now(), Vec::with_capacity(4));
        while !has_ended {
            transport.wait(WAIT_TIMEOUT);
            assert_eq!(transport.poll(&mut events), 0);
            inbox.read(|from, message| match message {
                Ok(message) => arrived.extend([(from, message.to_vec())]),
                Err(_) => has_ended = true,
            });
        }
        assert!(started.elapsed() < WAIT_TIMEOUT, "{kind:?} slept through");
        assert_eq!(arrived, (0..20).map(|number| (7, vec![number])).collect::<Vec<_>>());
        peer.join().unwrap();
        // Although `_sender` still has the socket, its end wakes nobody again.
        assert_sleeps(&mut *transport, kind);
    }
}

#[test]
fn a_transport_opened_here_serves_on_the_thread_it_is_moved_to() {
    for kind in real_kinds() {
        let (mut transport, _) = net::open(kind, limits(8)).unwrap();
        let address = transport.listen("127.0.0.1:0".parse().unwrap()).unwrap();
        let server = std::thread::spawn(move || {
            let mut events = Vec::with_capacity(4);
            loop {
                transport.poll(&mut events);
                for event in &events {
                    if let NetEvent::Readable { conn } = *event {
                        let bytes = transport.received(conn).len();
                        let room = transport.reserve(conn, bytes).unwrap();
                        room.fill(b'!');
                        transport.commit(conn, bytes);
                        transport.consume(conn, bytes);
                        transport.close(conn, Close::Flushed);
                    }
                }
                if transport.stats().bytes_out > 0 {
                    return;
                }
                transport.wait(Duration::from_secs(1));
            }
        });
        let mut client = std::net::TcpStream::connect(address).unwrap();
        client.set_read_timeout(Some(WAIT_TIMEOUT)).unwrap();
        std::io::Write::write_all(&mut client, b"hi").unwrap();
        let mut response = [0; 2];
        std::io::Read::read_exact(&mut client, &mut response).unwrap();
        assert_eq!(&response, b"!!");
        server.join().unwrap();
    }
}

#[test]
fn polling_an_idle_ring_makes_no_system_call() {
    if !rigs::uring_available() {
        return;
    }
    let mut bench = Bench::new(rigs::uring, limits(8));
    let (mut client, conn) = bench.connect();
    bench.assert_echoes(&mut client, conn, b"armed");
    bench.settle();
    let before = bench.transport().stats().enters;
    let mut events = Vec::with_capacity(4);
    for _ in 0..10_000 {
        assert_eq!(bench.transport().poll(&mut events), 0);
        bench.transport().flush();
    }
    assert_eq!(bench.transport().stats().enters, before);
}

#[test]
#[ignore = "full tier: real timers"]
fn a_transport_dropped_in_full_flight_hangs_up_and_frees_its_memory() {
    for kind in real_kinds() {
        let open = match kind {
            TransportKind::Uring => rigs::uring,
            _ => rigs::mio,
        };
        let drop_one = || {
            let mut bench = Bench::new(open, limits(8));
            let (client, conn) = bench.connect();
            let (mut stalled, _stalled_conn) = bench.connect();
            send_until_stuck(&mut bench, &mut stalled, 20);
            queue_until_stuck(&mut bench, conn, 21);
            let started = Instant::now();
            drop(bench);
            (client, started.elapsed())
        };
        // After a second the transport gives up and leaks the memory of what has not ended. On a
        // busy host that may happen once; if operations never end by themselves it happens every
        // time.
        let mut drops = (0..10).map(|_| drop_one());
        let ended = drops.find(|(_, took)| *took < Duration::from_millis(900));
        let (mut client, _) = ended.unwrap_or_else(|| panic!("{kind:?}: operations never end"));
        client.set_nonblocking(false).unwrap();
        client.set_read_timeout(Some(WAIT_TIMEOUT)).unwrap();
        // All that the kernel had taken, then the end of the stream or a reset, but an end.
        let end = std::io::copy(&mut client, &mut std::io::sink());
        assert!(!end.is_err_and(|error| error.kind() == std::io::ErrorKind::WouldBlock));
    }
}
