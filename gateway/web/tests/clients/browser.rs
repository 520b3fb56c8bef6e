//! The page in headless Chromium.

use crate::web::{Web, order, venue};
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use testkit::python;
use testkit::wait_until;

/// The page after its scripts have run for a while; `None`: chromium is not installed.
fn in_browser(address: &str) -> Option<String> {
    let profile = testkit::scratch("browser");
    let mut browser = Command::new("chromium");
    browser.args(["--headless", "--disable-gpu", "--disable-quic", "--no-first-run"]);
    browser.args([
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
    ]);
    browser.arg(format!("--user-data-dir={}", profile.display()));
    // Chromium does not start as root with its sandbox.
    let is_root = Command::new("id").arg("-u").output().is_ok_and(|id| id.stdout == b"0\n");
    browser.args(is_root.then_some("--no-sandbox"));
    let output =
        browser.args(["--virtual-time-budget=10000", "--dump-dom", address]).output().ok()?;
    let _ = std::fs::remove_dir_all(profile);
    Some(String::from_utf8(output.stdout).unwrap())
}

#[test]
#[ignore = "full tier: Chromium"]
fn the_page_shows_book_and_trades() {
    let venue = venue();
    let web = Web::start(&venue);
    let (mut buyer, mut seller) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    order(&mut buyer, "b1", 1, "0.5", "50000");
    order(&mut seller, "s1", 2, "0.2", "50000");
    order(&mut seller, "s2", 2, "3", "50001.25");
    wait_until("the book is current", || web.get("depth?symbol=BTCUSD")["asks"][0].is_array());
    let address = format!("http://{}/", web.address);
    if in_browser(&address).is_none() {
        return testkit::tier::skip("there is no chromium");
    }
    let texts = ["live", "50,001.25", "3.00000", "0.30000", "0.20000", "spread 1.25", "ETHUSD"];
    // The browser's own clock ends its look, perhaps before all has arrived.
    wait_until("the page shows all of it", || {
        let page = in_browser(&address).unwrap();
        texts.iter().all(|text| page.contains(&format!(">{text}<")))
    });
}

#[test]
#[ignore = "full tier: Chromium"]
fn members_trade_on_the_page_and_go_on_after_a_lost_connection() {
    let Some(python) = python(&["playwright"]) else { return };
    let found = Command::new("sh").args(["-c", "command -v chromium"]).output().unwrap().stdout;
    let chromium = String::from_utf8(found).unwrap();
    if chromium.is_empty() {
        return testkit::tier::skip("there is no chromium");
    }
    let venue = venue();
    let mut web = Web::start(&venue);
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/clients/scripts/browser.py");
    let mut users = Command::new(python);
    users.arg(script).args([&web.address, chromium.trim()]).stdout(Stdio::piped());
    let mut users = users.spawn().unwrap();
    let mut line = String::new();
    BufReader::new(users.stdout.take().unwrap()).read_line(&mut line).unwrap();
    if line == "now\n" {
        web.kill_9();
        web.launch();
    }
    assert!(users.wait().unwrap().success());
}
