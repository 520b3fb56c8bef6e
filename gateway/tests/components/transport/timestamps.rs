//! Receive timestamps, and the order of reads.

use super::bench::Bench;
use super::real::real_kinds;
use super::rigs::{Rig, timestamped};
use net::stream::timestamps::TimestampSource::{Hardware, Software};
use sys::threads::{clock, cpu};

#[test]
fn timestamps_change_neither_the_bytes_nor_their_end() {
    for kind in real_kinds() {
        super::a_mebibyte_goes_each_way_at_once(timestamped(kind));
        super::a_caller_that_does_not_consume_stops_its_client_and_nobody_else(timestamped(kind));
        super::the_end_is_told_after_every_byte_before_it(timestamped(kind));
        super::a_reset_is_told_and_the_bytes_before_it_stay(timestamped(kind));
        super::a_flushed_close_delivers_everything_even_with_bytes_unread(timestamped(kind));
    }
}

#[test]
fn a_hardware_timestamp_is_converted_from_tai_and_never_invented() {
    let control = |seconds: i64, ns: i64| {
        // Length, SOL_SOCKET with SCM_TIMESTAMPING, and three times.
        [64, 1 | 37 << 32, 100, 2_000, 0, 0, seconds, ns].map(i64::to_le_bytes).concat()
    };
    assert_eq!(Software.parse(&control(100, 500)), Some(100_000_002_000));
    assert_eq!(Hardware.parse(&control(100, 500)), Some(100_000_000_500));
    assert_eq!(Hardware.parse(&control(136, 999_999_000)), Some(99_999_999_000));
    assert_eq!(Hardware.parse(&control(0, 0)), None);
    assert_eq!(Software.parse(&[]), None);
}

#[test]
fn one_poll_reads_all_connections_in_the_order_in_which_they_became_ready() {
    // Loopback keeps the order of the packets of one core.
    cpu::pin(cpu::allowed_cores().unwrap()[0]).unwrap();
    for kind in real_kinds() {
        check_reads(Bench::with_events(timestamped(kind), super::limits(64), 256));
        check_reads(Bench::with_events(super::tls::over(kind), super::limits(64), 256));
    }
}

fn check_reads(mut bench: Bench<impl Rig>) {
    // More than newer kernels complete in one enter.
    const CLIENTS: usize = 50;
    let mut clients = Vec::from_iter((0..CLIENTS).map(|_| bench.connect()));
    for (client, conn) in &mut clients {
        bench.assert_echoes(client, *conn, b"after the handshake");
    }
    // The kernel begins to take timestamps a moment after the first socket asks for them.
    bench.until("timestamps", |bench| {
        let (client, conn) = &mut clients[0];
        bench.assert_echoes(client, *conn, b"again");
        bench.transport().take_arrival_ns(*conn).is_some()
    });
    bench.settle();
    bench.transport().record_reads(256);
    let mut expected = Vec::new();
    for number in (0..CLIENTS).map(|place| place * 7 % CLIENTS) {
        let (client, conn) = &mut clients[number];
        assert_eq!(bench.rig.send(client, b"first"), 5);
        expected.push(*conn);
    }
    let between_ns = clock::utc_now_ns();
    assert_eq!(bench.rig.send(&mut clients[0].0, b"again"), 5);

    // A connection that the caller has used gets no earlier place.
    bench.transport().consume(expected[9], 0);
    bench.transport().poll(&mut Vec::with_capacity(256));
    let mut reads = Vec::new();
    bench.transport().take_reads(&mut reads);
    assert_eq!(Vec::from_iter(reads.iter().map(|read| read.conn)), expected);
    assert_eq!([reads[0].bytes, reads[1].bytes], [10, 5]);
    let times = Vec::from_iter(reads.iter().map(|read| read.timestamp_ns.unwrap()));
    assert!(times[1..].is_sorted() && times[0] >= between_ns, "{times:?}");
}
