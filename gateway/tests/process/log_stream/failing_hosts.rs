//! A standby's host is silent, slow, cut off or frozen, and closes no connection by itself.

use super::copy::{Copy, end_of_log};
use super::watched::{Standby, Watched, rest_orders};
use crate::kill::venue::small;
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use testkit::rig::problems::{await_cleared, await_raised};
use testkit::rig::{Cable, Cluster, LOG_KEY, URING};
use testkit::{Venue, program, scratch, wait_until};

/// A hundredth of what [`leave_behind`] needs to keep up.
const NARROW_BYTES_PER_S: u32 = 5000;

/// Gives c about a minute of log to receive, of which each batch takes a tenth of a second.
fn leave_behind(venue: &Watched) {
    venue.link_to_c.set_bytes_per_s(Some(NARROW_BYTES_PER_S));
    rest_orders(&mut venue.cluster["a"].log_on("CLIENT1"), "behind", 1000);
}

#[test]
#[ignore = "full tier: real timers"]
fn a_standby_leaves_a_silent_host_and_does_not_wait_for_another_one() {
    let venue = Watched::start();
    let [a, b, c] = venue.streams().map(Cable::to);
    let standby = Standby::start(&[&a.address, &b.address, &c.address], Command::new(program()));
    a.silence();
    b.silence();
    standby.await_command(venue.halt());
    assert_eq!(standby.followed_hosts(), [a.address.clone(), c.address.clone()]);
    assert!(standby.output().contains("the venue is silent"), "{}", standby.output());
}

#[test]
#[ignore = "full tier: real timers"]
fn a_backup_continues_on_another_host_if_its_own_goes_silent() {
    let venue = Watched::start();
    rest_orders(&mut venue.cluster["a"].log_on("CLIENT1"), "kept", 200);
    let seq = venue.halt();
    venue.await_current_followers();
    let [a, b, _] = venue.streams().map(Cable::to);
    for cable in [&a, &b] {
        cable.set_bytes_per_s(Some(NARROW_BYTES_PER_S));
    }
    let data = scratch("backup").join("data");
    let hosts = format!("{},{}", a.address, b.address);
    let backup = Copy::from_hosts(&hosts, &data, LOG_KEY, &["--once"]);
    backup.wait_for(": following");
    let is_on_a = backup.said().contains(&format!("{}: following", a.address));
    let [followed, other] = if is_on_a { [a, b] } else { [b, a] };
    followed.silence();
    other.set_bytes_per_s(None);
    assert!(backup.wait().contains("Trying the other hosts"));
    assert!(end_of_log(&data) >= seq);
}

#[test]
#[ignore = "full tier: trades for as long as real timers run"]
fn a_standby_leaves_a_host_that_advances_far_behind_and_the_leader_lists_that_host() {
    let venue = Watched::start();
    let [a, b, c] = venue.streams();
    let standby = venue.standby(&[c, a, b]);
    leave_behind(&venue);
    let seq = venue.halt();
    standby.await_command(seq);
    assert!(end_of_log(&venue.cluster["c"].data()) < seq, "c has caught up too soon");
    assert_eq!(standby.followed_hosts().len(), 2, "{}", standby.output());

    let problems = || venue.cluster["a"].problems();
    let problem = await_raised("HostIsBehind", problems);
    assert_eq!([&problem["subject"], &problem["severity"]], ["c", "warning"]);
    venue.link_to_c.set_bytes_per_s(None);
    await_cleared("HostIsBehind", problems);
}

#[test]
#[ignore = "full tier: trades for as long as real timers run"]
fn a_standby_leaves_a_host_whose_path_to_it_is_narrower_than_the_log() {
    let venue = Watched::start();
    let [a, b, c] = venue.streams();
    let path = Cable::to(c);
    let standby = venue.standby(&[&path.address, a, b]);
    path.set_bytes_per_s(Some(NARROW_BYTES_PER_S));
    rest_orders(&mut venue.cluster["a"].log_on("CLIENT1"), "behind", 1000);
    wait_until("it has moved", || standby.followed_hosts().len() > 1);
    standby.await_command(venue.halt());
}

#[test]
#[ignore = "full tier: real timers"]
fn a_standby_survives_a_host_that_goes_silent_within_a_snapshot() {
    let mut source = super::copy::venue("process", 500);
    source.launch();
    rest_orders(&mut source.log_on("CLIENT1"), "kept", 1000);
    wait_until("there is a snapshot", || source.has_snapshot());
    let path = Cable::to(source.log_stream());
    path.set_bytes_per_s(Some(NARROW_BYTES_PER_S));
    let data = scratch("standby").join("data");
    let hosts = format!("{},{}", path.address, source.log_stream());
    let standby = Copy::from_hosts(&hosts, &data, LOG_KEY, &[]);
    standby.wait_for("receiving a snapshot");
    path.silence();
    standby.wait_for("current at");
}

#[test]
#[ignore = "full tier: trades for as long as real timers run"]
fn behind_a_load_balancer_a_standby_connects_again_while_its_host_is_behind() {
    let venue = Watched::start();
    let [a, b, c] = venue.streams();
    let balancer = Cable::balancing(&[c, a, b]);
    let standby = venue.standby(&[&balancer.address]);
    leave_behind(&venue);
    let seq = venue.halt();
    standby.await_command(seq);
    assert!(end_of_log(&venue.cluster["c"].data()) < seq, "c has caught up too soon");
    assert!(standby.output().contains("this host lags"), "{}", standby.output());
}

#[test]
fn a_standby_leaves_a_host_that_is_cut_off_while_the_venue_is_quiet() {
    let venue = Watched::start();
    let [a, b, c] = venue.streams();
    let standby = venue.standby(&[c, a, b]);
    let seq = end_of_log(&venue.cluster["a"].data());
    venue.link_to_c.cut();
    wait_until("it has moved", || standby.followed_hosts().last().is_some_and(|host| host != c));
    assert_eq!(end_of_log(&venue.cluster["a"].data()), seq, "the venue was not quiet");
}

#[test]
fn a_host_that_only_lags_is_not_taken_for_another_log() {
    let venue = Watched::start();
    let [a, _, c] = venue.streams();
    venue.link_to_c.cut();
    let seq = venue.halt();
    let data = scratch("standby").join("data");
    Copy::from_hosts(a, &data, LOG_KEY, &["--once"]).wait();
    let standby = Copy::from_hosts(c, &data, LOG_KEY, &[]);
    standby.wait_for("this host lags: its log ends at");
    venue.link_to_c.mend();
    standby.wait_for("current at");
    assert!(end_of_log(&data) >= seq);
}

fn prepares_mapped_pages(host: &Venue) -> bool {
    let threads = std::fs::read_dir(format!("/proc/{}/task", host.pid())).unwrap().flatten();
    let mut names = threads.filter_map(|it| std::fs::read_to_string(it.path().join("comm")).ok());
    names.any(|name| name == "log pages\n")
}

#[test]
fn only_a_single_host_maps_its_log() {
    let single = small(URING).start();
    wait_until("the single host prepares pages", || prepares_mapped_pages(&single));
    let mut cluster = Cluster::start(small(URING));
    rest_orders(&mut cluster.log_on("CLIENT1"), "busy", 500);
    for host in &cluster.hosts {
        let mappings = std::fs::read_to_string(format!("/proc/{}/maps", host.pid())).unwrap();
        assert!(!mappings.contains("/journal/") && !prepares_mapped_pages(host), "{mappings}");
    }
}

/// A file system of its own. Dropped, it is thawed and unmounted.
struct Volume(PathBuf);

impl Volume {
    /// `None`: the test is skipped.
    fn mount(path: &Path) -> Option<Self> {
        let image = path.with_extension("img");
        std::fs::create_dir_all(path).unwrap();
        std::fs::File::create(&image).unwrap().set_len(256 << 20).unwrap();
        if !succeeds(Command::new("mkfs.ext4").arg("-q").arg(&image)) {
            testkit::tier::skip("no mkfs.ext4 (Debian package e2fsprogs)");
            return None;
        }
        if !succeeds(Command::new("mount").args(["-o", "loop"]).arg(&image).arg(path)) {
            testkit::tier::skip_for_kernel("cannot mount a loop device");
            return None;
        }
        std::fs::remove_dir(path.join("lost+found")).unwrap();
        Some(Self(path.into()))
    }

    fn freeze(&self) {
        assert!(succeeds(Command::new("fsfreeze").arg("--freeze").arg(&self.0)));
    }
}

impl Drop for Volume {
    fn drop(&mut self) {
        succeeds(Command::new("fsfreeze").arg("--unfreeze").arg(&self.0));
        succeeds(Command::new("umount").arg("--lazy").arg(&self.0));
    }
}

fn succeeds(command: &mut Command) -> bool {
    command.output().is_ok_and(|output| output.status.success())
}

#[test]
#[ignore = "full tier: needs root, and freezes a file system"]
fn a_replaced_leader_with_a_frozen_disk_closes_its_client_ports_and_its_log_stream() {
    for durability in ["disk", "process"] {
        let setup = small(URING)
            .set("host.durability", durability)
            .set("host.segment_kib", 1024)
            .set("host.stall_ms", 1000)
            .set("cluster.election_ms", 1500);
        let mut cluster = Cluster::new(setup);
        // It is thawed before the hosts are killed.
        let Some(volume) = Volume::mount(&cluster["a"].data()) else { return };
        cluster.settle();
        cluster.hand_over("a");
        let mut client = cluster["a"].log_on("CLIENT1");
        volume.freeze();
        client.order("frozen", "1", "1", "10");
        cluster.successor(0);
        client.read_until_end();
        let is_closed = || TcpStream::connect(cluster["a"].log_stream()).is_err();
        wait_until("the log stream is closed", is_closed);
    }
}
