//! What a copy checks before it accepts data: the log's identity, and the snapshot.

use super::copy::{Copy, KEY, venue};
use crate::tools::truncate::{assert_has, preview, rest_orders, run, stop};
use std::path::Path;
use storage::derived::snapshots::Snapshots;
use storage::identity::Identity;
use storage::log_stream::StartAt;
use storage::log_stream::copy::{is_unfinished, receive_files};
use storage::log_stream::subscription::{Source, Subscription};
use sys::RealDisk;
use sys::tcp::encrypted::{EncryptedListener, SharedKey};
use testkit::{WAIT_TIMEOUT, wait_until};

pub fn log_of(data: &Path) -> Identity {
    Identity::read(&RealDisk, data).unwrap().unwrap()
}

#[test]
fn a_copy_follows_only_its_own_log_into_later_timelines() {
    let mut venue = venue("process", 0);
    let [data, behind, ahead] = ["data", "behind", "ahead"].map(|n| venue.directory().join(n));
    venue.launch();
    let log = log_of(&data);
    Copy::start(&venue, &behind, &["--once"]).wait();
    assert_eq!(log_of(&behind), log);
    for (other, fix) in
        [(Identity { id: 2, ..log }, "came from"), (log.next_timeline(), "follow the host")]
    {
        other.write(&RealDisk, &behind).unwrap();
        assert_has(&Copy::start(&venue, &behind, &["--once"]).failure(), fix);
    }
    std::fs::remove_file(behind.join("journal/log.id")).unwrap();
    Copy::start(&venue, &behind, &["--once"]).wait();
    assert_eq!(log_of(&behind), log, "a copy of an earlier version adopts it");

    rest_orders(&mut venue.log_on("CLIENT1"), "dropped", 3);
    Copy::start(&venue, &ahead, &["--once"]).wait();
    stop(&mut venue);
    let from = super::end_of_log(&behind) + 1;
    run(&data, from, &["--confirm", &preview(&data, from).1]).unwrap();
    venue.launch();
    assert_has(&Copy::start(&venue, &ahead, &["--once"]).failure(), "has dropped commands");
    Copy::start(&venue, &behind, &["--once"]).wait();
    assert_eq!([log_of(&behind), log_of(&ahead)], [log.next_timeline(), log]);
}

#[test]
fn a_damaged_snapshot_is_neither_sent_nor_accepted() {
    let mut venue = venue("process", 100);
    venue.launch();
    let mut client = venue.log_on("CLIENT1");
    rest_orders(&mut client, "kept", 100);
    let snapshots = |data: &Path| Snapshots::on(RealDisk, data).list().unwrap();
    wait_until("there is a snapshot", || !snapshots(&venue.data()).is_empty());
    // No later snapshot may take the place of the damaged one.
    venue.kill_9();
    venue.configure(|config| config.set("host.snapshot_commands", 100_000));
    venue.launch();
    let key = SharedKey::new(KEY.as_bytes());
    let subscribe = |host: String| {
        let source = Source { hosts: vec![host], key: key.clone() };
        Subscription::open(&source, StartAt::Newest, true).unwrap()
    };
    let mut begin = serde_json::json!(subscribe(venue.log_stream().into()).begin());
    let path = &snapshots(&venue.data())[0];
    let mut damaged = std::fs::read(path).unwrap();
    let size = damaged.len();
    damaged[size / 2] ^= 1;
    std::fs::write(path, &damaged).unwrap();
    Copy::start(&venue, &venue.directory().join("standby"), &["--once"]).wait();
    wait_until("it is logged", || venue.stderr().contains("snapshot skipped"));

    // A venue of an earlier version sends it, and no identity.
    begin.as_object_mut().unwrap().remove("log");
    let file = serde_json::json!({"path": "snapshots/1.snap", "bytes": size, "size": size});
    let (listener, address) = EncryptedListener::open("127.0.0.1:0".parse().unwrap()).unwrap();
    let data = venue.directory().join("refused");
    std::fs::create_dir(&data).unwrap();
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let (mut sender, mut receiver) =
                listener.accept(WAIT_TIMEOUT).unwrap().0.prove(&key).unwrap();
            receiver.receive(WAIT_TIMEOUT).unwrap();
            sender.put(&[&[2], begin.to_string().as_bytes()]).unwrap();
            sender.put(&[&[3], file.to_string().as_bytes()]).unwrap();
            sender.put(&[&[4], &damaged]).unwrap();
            sender.flush().unwrap();
        });
        let error = receive_files(&data, &mut subscribe(address.to_string())).unwrap_err();
        assert_has(&error.to_string(), "cannot be used");
    });
    assert!(is_unfinished(&data).unwrap() && snapshots(&data).is_empty());
}
