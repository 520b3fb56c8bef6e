//! Clients from the registries, with another address and nothing else.

use crate::web::{Web, order, venue};
use std::path::Path;
use std::process::{Command, Output};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use testkit::python;
use testkit::rig::URING;

#[test]
#[ignore = "full tier: third-party clients"]
fn clients_from_the_registries_need_only_another_address() {
    let pythons = [
        (python(&["ccxt", "python-binance"]), "market_data.py"),
        (python(&["ccxt", "python-binance"]), "orders.py"),
        (python(&["binance-connector", "binance-sdk-spot"]), "connectors.py"),
    ];
    let venue = venue(URING);
    let web = Web::start_with(&venue, "WEB1", &[]);
    let (mut buyer, mut seller) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    let stop = Arc::new(AtomicBool::new(false));
    let stopped = Arc::clone(&stop);
    // Somebody trades all the time.
    let trading = std::thread::spawn(move || {
        for n in 0.. {
            if stopped.load(Ordering::Relaxed) {
                return;
            }
            let price = format!("{}", 50_000 + n % 7);
            order(&mut buyer, &format!("b{n}"), 1, "0.01", &format!("{}", 49_990 - n % 11));
            order(&mut seller, &format!("s{n}"), 2, "0.02", &price);
            order(&mut buyer, &format!("t{n}"), 1, "0.01", &price);
            std::thread::sleep(Duration::from_millis(50));
        }
    });
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/clients/scripts");
    let of_python = pythons.map(|(python, script)| {
        let script = scripts.join(script);
        python.map(|python| {
            // `-B`: nothing is written beside the scripts.
            Command::new(python).arg(script).arg(&web.address).output().unwrap()
        })
    });
    let of_node = node(&scripts, &web.address);
    stop.store(true, Ordering::Relaxed);
    trading.join().unwrap();
    for output in of_python.into_iter().flatten().chain(of_node) {
        let (text, errors) = (String::from_utf8(output.stdout).unwrap(), output.stderr);
        assert!(output.status.success(), "{text}\n{}", String::from_utf8_lossy(&errors));
        println!("{text}");
    }
}

/// The same in JavaScript; `None`: this host has no npm, or it cannot install ccxt.
fn node(scripts: &Path, address: &str) -> Option<Output> {
    let Ok(folder) = testkit::install(&["npm", scripts.to_str().unwrap()]) else {
        testkit::tier::skip("there is no npm, or it cannot install ccxt");
        return None;
    };
    // A script finds packages beside it.
    std::fs::copy(scripts.join("orders.mjs"), folder.join("orders.mjs")).unwrap();
    Some(Command::new("node").arg(folder.join("orders.mjs")).arg(address).output().unwrap())
}
