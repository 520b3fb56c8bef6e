//! Stage times with receive timestamps, and hot threads that never sleep.

use super::operator::operate;
use testkit::rig::{MIO, Setup, Transport, URING};
use testkit::{transport_tests, wait_until};

#[test]
fn no_stage_of_a_request_reads_zero() {
    let core = sys::threads::cpu::allowed_cores().unwrap()[0];
    // A pinned gateway uses the processor's counter.
    for setup in [Setup::on(URING), Setup::on(MIO).set("host.gateway_core", core)] {
        let venue = setup.set("host.receive_timestamps", "software").start();
        wait_until("the counter is calibrated", || {
            let tasks = std::fs::read_dir(format!("/proc/{}/task", venue.pid())).unwrap().flatten();
            let mut names = tasks.filter_map(|task| std::fs::read(task.path().join("comm")).ok());
            names.all(|name| name != b"calibration\n")
        });
        let mut client = venue.log_on("CLIENT1");
        for n in 0..20 {
            client.order(&format!("o{n}"), "1", "1", "10");
            client.expect("35=8 150=0");
        }
        let timings = &operate(&venue, "timings").0["timings"];
        for stage in ["receive", "to_engine", "commit_and_match", "write"] {
            let p50_ns = timings[stage]["p50_ns"].as_u64().unwrap();
            assert!(
                (100..testkit::WAIT_TIMEOUT.as_nanos() as u64).contains(&p50_ns),
                "{stage}: {timings}"
            );
        }
    }
}

transport_tests!(a_polling_venue_trades_never_sleeps_and_stops, MIO);
fn a_polling_venue_trades_never_sleeps_and_stops(on: Transport) {
    let mut venue = Setup::on(on).set("host.waiting", "poll").start();
    let mut client = venue.log_on("CLIENT1");
    client.order("o", "1", "1", "10");
    client.expect("35=8 150=0");
    let sleeps = || {
        let status = std::fs::read_to_string(format!("/proc/{}/status", venue.pid())).unwrap();
        status.lines().find(|line| line.starts_with("voluntary_ctxt")).unwrap().to_owned()
    };
    wait_until("the gateway stays awake", || {
        let before = sleeps();
        std::thread::sleep(std::time::Duration::from_millis(100));
        sleeps() == before
    });
    drop(client);
    venue.stop();
}
