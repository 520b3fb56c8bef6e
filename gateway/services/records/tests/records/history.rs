//! A store accepts only the log that it holds, and only one writer.

use crate::books::Books;
use crate::recorder::{Members, Recorder, from_fixture, last_command, venue, venue_of_partition};
use testkit::rig::MIO;

#[test]
fn a_store_rejects_a_second_writer_another_log_and_another_partition() {
    let own = venue(MIO);
    let mut first = Recorder::new(&own, "sqlite = \"records.db\"");
    Members::of(&own).trade("a");
    first.start();
    first.await_current(&own);
    let store = format!("sqlite = \"{}/records.db\"", first.directory.display());
    let mut second = Recorder::new(&own, &store);
    second.start();
    second.await_trouble("another recorder writes to it");
    drop(second);
    first.stop();
    for (partition, trouble) in [(1, "it holds log"), (2, "it holds partition 1")] {
        let other = venue_of_partition(MIO, partition);
        let mut members = Members::of(&other);
        (0..3).for_each(|n| members.trade(&format!("n{n}-")));
        let mut recorder = Recorder::new(&other, &store);
        recorder.start();
        recorder.await_trouble(trouble);
        recorder.stop();
        assert!(recorder.run("rewind records.toml").unwrap_err().contains(trouble));
    }
    assert_eq!(Books::sqlite(&first, "records.db").rows("SELECT COUNT(*) FROM trades"), ["1"]);
}

#[test]
fn a_database_of_e73eab6_rejects_another_log_although_it_has_no_id() {
    let (_, old) = from_fixture(MIO, "records-e73eab6", "sqlite", "sqlite = \"records.db\"");
    let (other, books) = (venue(MIO), Books::sqlite(&old, "records.db"));
    let position: u64 = books.rows("SELECT position FROM progress")[0].parse().unwrap();
    let mut members = Members::of(&other);
    (0..position).for_each(|_| members.ask());
    assert!(last_command(&other.data()) > position);
    let mut recorder =
        Recorder::new(&other, &format!("sqlite = \"{}/records.db\"", old.directory.display()));
    recorder.start();
    recorder.await_trouble("is not the venue's");
    assert_eq!(books.rows("SELECT position FROM progress"), [position.to_string()]);
}
