//! Ids and feed positions after a log has gone back. The guests' tests cut real power.

use super::truncate::{assert_has, epoch, preview, rest_orders, run, stop};
use crate::log_stream::copy::{Copy, end_of_log, venue};
use std::process::Command;
use testkit::Venue;

const WARNING: &str = "may be lost";

/// What members have seen of one trade.
#[derive(Debug)]
struct Seen {
    trade_id: u64,
    first_exec_id: u64,
    last_exec_id: u64,
    feed_epoch: u32,
}

impl Seen {
    #[track_caller]
    fn assert_repeats_nothing_of(&self, lost: &Self) {
        let has_new_ids = self.trade_id > lost.trade_id && self.first_exec_id > lost.last_exec_id;
        assert!(has_new_ids && self.feed_epoch > lost.feed_epoch, "{self:?} after {lost:?}");
    }

    #[track_caller]
    fn assert_continues(&self, last: &Self) {
        assert_eq!([self.trade_id, self.first_exec_id], [last.trade_id + 1, last.last_exec_id + 1]);
        assert_eq!(self.feed_epoch, last.feed_epoch);
    }
}

fn trade(venue: &Venue, name: &str) -> Seen {
    let [mut buyer, mut seller] = ["CLIENT1", "CLIENT2"].map(|name| venue.connect(name));
    buyer.log_on_with("141=Y|");
    seller.log_on_with("141=Y|");
    buyer.order(name, "1", "1", "10");
    let first_exec_id = buyer.expect_skipping(&format!("150=0 11={name}")).number("17");
    seller.order(name, "2", "1", "10");
    let [bought, sold] =
        [buyer, seller].map(|mut it| it.expect_skipping(&format!("150=F 11={name}")));
    let last_exec_id = bought.number("17").max(sold.number("17"));
    Seen { trade_id: bought.number("527"), first_exec_id, last_exec_id, feed_epoch: epoch(venue) }
}

#[track_caller]
fn reopen(halted: &Venue) {
    assert_eq!(halted.operate_ok("status")["rows"][0]["recovery"], "operator");
    halted.operate_ok("reopen");
}

pub(super) fn shell(venue: &Venue, script: &str) {
    let status = Command::new("sh").args(["-ec", script]).current_dir(venue.directory()).status();
    assert!(status.unwrap().success());
}

/// Leaves the data directory as it was before one more trade.
fn lose_trade(venue: &mut Venue) -> Seen {
    venue.kill_9();
    shell(venue, "cp -a data earlier");
    venue.launch();
    let lost = trade(venue, "lost");
    venue.kill_9();
    shell(venue, "rm -r data; mv earlier data");
    lost
}

pub(super) fn reboot(venue: &Venue) {
    shell(venue, "cd data/journal; if [ -e unsynced.boot ]; then echo earlier >unsynced.boot; fi");
}

#[test]
fn after_a_power_loss_the_venue_warns_and_reopens_with_new_ids_and_its_feed_history() {
    let mut venue = venue("process", 20);
    venue.launch();
    rest_orders(&mut venue.log_on("CLIENT3"), "kept", 50);
    let snapshots = || std::fs::read_dir(venue.data().join("snapshots")).into_iter().flatten();
    let is_snapshot = |file: std::fs::DirEntry| file.path().extension().unwrap() == "snap";
    testkit::wait_until("there is a snapshot", || snapshots().flatten().any(is_snapshot));
    for name in ["first", "second"] {
        let lost = lose_trade(&mut venue);
        reboot(&venue);
        venue.launch();
        venue.await_log(WARNING);
        assert!(!venue.log().contains("feed history starts again"), "{}", venue.log());
        trade(&venue, name).assert_repeats_nothing_of(&lost);
    }
    venue.listen(&[]).wait_until_live("ACME");
    stop(&mut venue);
    assert_eq!(venue.journal_json("replay", &["--check-message-stores"]).0, 0);
}

#[test]
fn a_kill_a_clean_reboot_and_a_power_loss_with_disk_change_nothing() {
    let mut venue = venue("process", 0);
    venue.launch();
    let first = trade(&venue, "a");
    venue.kill_9();
    venue.launch();
    let second = trade(&venue, "b");
    second.assert_continues(&first);
    stop(&mut venue);
    reboot(&venue);
    venue.launch_with("--durability=disk");
    venue.kill_9();
    reboot(&venue);
    venue.launch();
    trade(&venue, "c").assert_continues(&second);
    assert!(!venue.log().contains(WARNING));
}

#[test]
fn a_promoted_copy_skips_ids_once_without_an_option() {
    let [mut primary, mut standby] = [0; 2].map(|_| venue("disk", 0));
    primary.launch();
    Copy::start(&primary, &standby.data(), &["--once"]).wait();
    let lost = trade(&primary, "lost");
    primary.kill_9();
    standby.launch();
    standby.await_log(WARNING);
    reopen(&standby);
    let new = trade(&standby, "new");
    new.assert_repeats_nothing_of(&lost);
    standby.kill_9();
    standby.launch();
    trade(&standby, "next").assert_continues(&new);
}

#[test]
fn a_declared_restore_skips_ids_once() {
    let mut venue = venue("disk", 0);
    venue.launch();
    let lost = lose_trade(&mut venue);
    venue.launch_with("--restored");
    reopen(&venue);
    let new = trade(&venue, "new");
    new.assert_repeats_nothing_of(&lost);
    venue.kill_9();
    venue.launch();
    trade(&venue, "next").assert_continues(&new);
}

#[test]
fn a_truncation_skips_ids_also_if_it_drops_an_earlier_skip() {
    let mut venue = venue("disk", 0);
    venue.launch();
    stop(&mut venue);
    let from = end_of_log(&venue.data()) + 1;
    venue.launch();
    let mut lost = trade(&venue, "a");
    for _ in 0..2 {
        stop(&mut venue);
        run(&venue.data(), from, &["--confirm", &preview(&venue.data(), from).1]).unwrap();
        venue.launch();
        reopen(&venue);
        let new = trade(&venue, "a");
        new.assert_repeats_nothing_of(&lost);
        lost = new;
    }
}

#[test]
fn a_fixed_feed_epoch_gets_a_warning_and_does_not_prevent_the_start() {
    let mut venue = venue("process", 0);
    venue.configure(|config| config.set("feed.epoch", 7));
    let checked = venue.run("check venue.toml");
    assert_has(&String::from_utf8(checked.stderr).unwrap(), "feed.epoch is fixed");
    venue.launch();
    let lost = trade(&venue, "a");
    venue.kill_9();
    // Even the first batch can be lost.
    shell(&venue, "rm -rf data/journal/*.log data/sessions");
    reboot(&venue);
    venue.launch();
    venue.await_log("feed.epoch is fixed");
    let new = trade(&venue, "a");
    assert!(new.trade_id > lost.trade_id && new.feed_epoch == 7, "{new:?}");
}
