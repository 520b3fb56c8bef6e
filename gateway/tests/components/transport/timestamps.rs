//! Receive timestamps.

use super::real::real_kinds;
use super::rigs::timestamped;
use net::stream::timestamps::TimestampSource::{Hardware, Software};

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
