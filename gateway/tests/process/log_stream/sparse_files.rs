//! A full copy of message stores with holes, for a receiver that knows holes and one that does not.

use super::copy::{Copy, KEY, venue};
use std::os::unix::fs::FileExt;
use std::time::Duration;
use sys::tcp::encrypted::{SharedKey, connect};
use testkit::{Venue, WAIT_TIMEOUT, scratch, wait_until};

const HOLE_BYTES: u64 = 8 << 20;
const STORE: &str = "sessions/9999/0.out";

/// The bytes in all pieces up to the snapshot.
fn bytes_sent(venue: &Venue, request: &str) -> u64 {
    let key = SharedKey::new(KEY.as_bytes());
    let (mut sender, mut receiver) =
        connect(venue.log_stream(), &key, Duration::from_secs(60)).unwrap();
    sender.put(&[&[1], request.as_bytes()]).unwrap();
    sender.flush().unwrap();
    let mut bytes = 0;
    loop {
        match receiver.receive(WAIT_TIMEOUT).unwrap().unwrap() {
            [3, head @ ..] if String::from_utf8_lossy(head).contains("snapshots/") => return bytes,
            [4, piece @ ..] => bytes += piece.len() as u64,
            [2 | 3, ..] => {}
            [15, ..] => assert!(request.contains("holes")),
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn holes_are_skipped_for_a_receiver_that_asks_for_it() {
    let mut venue = venue("process", 20);
    venue.launch();
    let snapshots = storage::derived::snapshots::Snapshots::on(sys::RealDisk, &venue.data());
    wait_until("there is a snapshot", || !snapshots.list().unwrap().is_empty());
    let path = venue.data().join(STORE);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    let file = std::fs::File::create(&path).unwrap();
    file.write_all_at(&[1; 70_000], HOLE_BYTES + 5).unwrap();
    file.write_all_at(&[2; 3], 2 * HOLE_BYTES).unwrap();
    file.set_len(3 * HOLE_BYTES).unwrap();

    let request = r#"{"version":1,"start":"newest","files":true}"#;
    assert!(bytes_sent(&venue, request) > 3 * HOLE_BYTES);
    assert!(bytes_sent(&venue, &request.replace('}', r#","holes":true}"#)) < HOLE_BYTES);
    let copy = scratch("sparse").join("data");
    Copy::start(&venue, &copy, &["--once"]).wait();
    assert!(std::fs::read(copy.join(STORE)).unwrap() == std::fs::read(path).unwrap());
}
