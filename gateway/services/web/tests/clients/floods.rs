//! Idle connections without a key flood every listener of a venue, its recorder and its web gateway.

use crate::web::{Running, Web, setup};
use std::net::TcpStream;
use testkit::rig::{LOG_KEY, MIO, command, http, output};
use testkit::{built, free_address, program, wait_until};

/// Below one flood. It is what this venue demands at its start.
const FILES_MAX: usize = 544;
const FLOOD: usize = 600;
/// Threads that may have begun for other reasons. Root is exempt from a limit on them.
const THREADS_ADDED_MAX: usize = 16;
const ORDER: &str = "symbol=BTCUSD&side=BUY&type=LIMIT_MAKER&quantity=1&price=9";

fn threads_of(pid: u32) -> usize {
    std::fs::read_dir(format!("/proc/{pid}/task")).unwrap().count()
}

fn limit_files(pid: u32) {
    let options = [format!("--pid={pid}"), format!("--nofile={FILES_MAX}")];
    assert!(command("prlimit").args(options).status().unwrap().success());
}

#[test]
fn members_trade_and_consumers_get_in_while_every_listener_is_flooded() {
    if !testkit::tier::has_program("openssl") {
        return;
    }
    sys::host::raise_open_files(16 * FLOOD as u64).unwrap();
    let [health, status, admin] = [(); 3].map(|()| free_address());
    let setup = setup(MIO).set("host.ready", &health).set("host.segment_kib", 128);
    let mut venue = setup.set("feed.replay", free_address()).prepare();
    let certificate =
        "req -x509 -newkey ed25519 -nodes -subj /CN=venue -keyout key -out certificate";
    let mut openssl = command("openssl");
    openssl.args(certificate.split(' ')).current_dir(venue.directory());
    assert!(output(&mut openssl).status.success());
    let tls = [(); 3].map(|()| free_address());
    let [certificate, key] = ["certificate", "key"].map(|name| venue.directory().join(name));
    venue.configure(|file| {
        let file = file.set("tls.certificate", certificate).set("tls.key", key);
        file.set("tls.fix", &tls[0]).set("tls.sbe", &tls[1]).set("tls.fix_market_data", &tls[2])
    });
    venue.launch();

    let records = format!(
        "data = 'copy'\nlisten = '{status}'\nvenue = {{ hosts = ['{}'], key = '{LOG_KEY}' }}\n\
         [[store]]\nname = 'a'\nsqlite = 'records.db'",
        venue.log_stream()
    );
    std::fs::write(venue.directory().join("records.toml"), records).unwrap();
    let mut recorder = command(built("records", "portcullis-records"));
    recorder.args(["run", "records.toml"]).current_dir(venue.directory());
    let recorder = Running(recorder.spawn().unwrap());
    let is_ready =
        |address: &str| http::try_get(address, "/ready").is_ok_and(|it| it.status == 200);
    wait_until("the recorder is ready", || is_ready(&status));
    let options = ["--connections-max", "300", "--admin-listen", &admin];
    let web = Web::start_with(&venue, "WEB1", &options);
    let mut earlier = venue.log_on("CLIENT3");
    let pids = [venue.pid(), recorder.0.id(), web.pid()];
    pids.into_iter().for_each(limit_files);
    let threads = pids.map(threads_of);

    let of_clients = [venue.address(), venue.sbe_address(), venue.market_data(), venue.replay()];
    let others = [venue.log_stream(), &health, &status, &admin, &web.address];
    let listeners = of_clients.into_iter().chain(tls.iter().map(String::as_str)).chain(others);
    let mut idle = Vec::new();
    for address in listeners {
        idle.extend((0..FLOOD).map(|_| TcpStream::connect(address).unwrap()));
        for (pid, before) in pids.into_iter().zip(threads) {
            assert!(threads_of(pid) <= before + THREADS_ADDED_MAX, "{address}");
        }
    }

    // The orders fill several segments, each of which needs files.
    for number in 0..600 {
        earlier.order(&format!("o{number}"), "1", "1", "5");
        earlier.expect_skipping("35=8 150=0");
    }
    drop(venue.log_on("CLIENT4"));
    assert_eq!(web.request("POST", "CLIENT1", "order", ORDER).0, 200);
    let mut follow = command(program());
    follow.args(["follow", "--once", "--from", venue.log_stream(), "--key", LOG_KEY]);
    let backup = output(follow.arg("--data").arg(venue.directory().join("backup")));
    assert!(backup.status.success(), "{}", String::from_utf8_lossy(&backup.stderr));
    wait_until("both respond", || is_ready(&health) && is_ready(&status));
    assert!(!venue.stderr().contains("Too many open files"));
}
