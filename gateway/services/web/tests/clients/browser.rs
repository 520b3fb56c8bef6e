//! The trading page and the operator console in headless Chromium.
//!
//! The steps are in `scripts/browser_*.py`. A script prints a line when it needs something done to
//! a process, and waits for a line in response.

use crate::admin_rig::{
    Admin, SECRETS_KEY, TOKEN, assert_no_secret_in_logs, create_admin_key, venue, web,
};
use crate::failover::cluster_setup;
use crate::recorded::Recorded;
use crate::web::{Web, order, setup};
use crate::workload::UNLIMITED;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use testkit::rig::{Cluster, URING};
use testkit::{ShiftedClock, free_address, python, wait_until};

struct Browser {
    python: PathBuf,
    chromium: String,
}

impl Browser {
    /// `None`: this host lacks Playwright or Chromium, and the test has reported that.
    fn find() -> Option<Self> {
        let python = python(&["playwright"])?;
        // The shell has the same engine, and does not draw a browser's window around each page.
        let search = "command -v chromium-headless-shell || command -v chromium";
        let found = Command::new("sh").args(["-c", search]).output().unwrap();
        let chromium = String::from_utf8(found.stdout).unwrap().trim().to_owned();
        if chromium.is_empty() {
            testkit::tier::skip("there is no chromium");
            return None;
        }
        Some(Self { python, chromium })
    }

    /// Runs a script against the public and the admin address.
    fn run(&self, script: &str, addresses: [&str; 2], mut on_request: impl FnMut(&str)) {
        let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/clients/scripts");
        let mut command = Command::new(&self.python);
        command.arg(scripts.join(script)).args([&self.chromium, TOKEN]).args(addresses);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let mut responses = child.stdin.take().unwrap();
        for request in BufReader::new(child.stdout.take().unwrap()).lines() {
            on_request(&request.unwrap());
            writeln!(responses, "done").unwrap();
        }
        assert!(child.wait().unwrap().success(), "{script} failed");
    }
}

fn await_log(web: &Web, admin: &Admin) {
    let status = admin.data("status");
    wait_until("the gateway has followed the log", || {
        web.get("depth?symbol=ETHUSD")["lastUpdateId"].as_u64() >= status["sequence"].as_u64()
    });
}

#[test]
#[ignore = "full tier: Chromium"]
fn members_trade_amend_and_cancel_and_continue_after_a_lost_connection() {
    let Some(browser) = Browser::find() else { return };
    let venue = venue(URING);
    venue.operate_ok("set fees tiers=[{maker_ppm=200,taker_ppm=1000}]");
    let mut web = Web::start_with(&venue, "WEB1", &[]);
    let mut maker = venue.log_on("CLIENT3");
    order(&mut maker, "s1", 2, "1", "61000.25");
    order(&mut maker, "s2", 2, "2", "61000.75");
    let address = web.address.clone();
    browser.run("browser_trade.py", [&address; 2], |request| match request {
        "kill web" => web.kill_9(),
        "start web" => web.launch(),
        _ => panic!("{request}"),
    });
}

#[test]
#[ignore = "full tier: Chromium"]
fn an_operator_onboards_a_member_who_trades_and_names_with_markup_stay_text() {
    let Some(browser) = Browser::find() else { return };
    let (venue, console) = (venue(URING), free_address());
    let options = ["--secrets-key", SECRETS_KEY, "--admin-listen", &console];
    let web = Web::start_with(&venue, "WEB1", &options);
    venue.operate_ok("set session CLIENT2 message_log=true");
    let mut seller = venue.log_on("CLIENT2");
    order(&mut seller, "<u>order</u>", 2, "1", "50000");
    browser.run("browser_console.py", [&web.address, &console], |request| {
        assert_eq!(request, "await log");
        await_log(&web, &Admin { address: console.clone(), token: TOKEN });
    });
    assert_no_secret_in_logs(&venue, &web);
}

#[test]
#[ignore = "full tier: Chromium"]
fn both_pages_search_eleven_thousand_symbols() {
    let Some(browser) = Browser::find() else { return };
    let venue = venue(URING);
    let web = Web::start_with(&venue, "WEB1", &[]);
    let instrument =
        |n| json!({"symbol": format!("S{n:05}"), "tick": "0.01", "lot": "1", "quantity_max": "99"});
    let tables = json!({"instrument": (0..11_000).map(instrument).collect::<Value>()});
    let (admin, import) = (Admin::of(&web), format!("POST import {tables}"));
    wait_until("the import is done", || admin.send(Some("import"), &import).0 == 200);
    wait_until("all are listed", || web.get("ticker/price?symbol=S10999")["price"].is_string());
    browser.run("browser_search.py", [&web.address; 2], |request| panic!("{request}"));
}

#[test]
#[ignore = "full tier: Chromium"]
fn both_pages_continue_after_a_failover_and_show_the_loss_of_the_quorum() {
    let Some(browser) = Browser::find() else { return };
    // The last host must notice that it has no quorum.
    let mut cluster = Cluster::start(cluster_setup(URING).set("cluster.election_ms", 2000));
    let web = Web::beside_cluster(&cluster, &[]);
    create_admin_key(&cluster["a"]);
    browser.run("browser_failover.py", [&web.address; 2], |request| {
        match request.split_once(' ') {
            Some(("kill", name)) => cluster[name].kill_9(),
            Some(("await", "ready")) => web.await_ready(),
            _ => panic!("{request}"),
        }
    });
}

#[test]
#[ignore = "full tier: Chromium"]
fn support_follows_an_order_and_an_account_in_the_console() {
    let Some(browser) = Browser::find() else { return };
    let recorded = Recorded::beside(venue(URING), None);
    let web = Web::start_with(&recorded.venue, "WEB1", &["--records", &recorded.database]);
    browser.run("browser_support.py", [&web.address; 2], |request| panic!("{request}"));
}

#[test]
#[ignore = "full tier: Chromium"]
fn only_the_console_shows_partitions() {
    let Some(browser) = Browser::find() else { return };
    let (mut venues, web) = crate::partitions::start();
    browser.run("browser_partitions.py", [&web.address; 2], |request| {
        assert_eq!(request, "kill 2");
        venues[1].kill_9();
    });
}

#[test]
#[ignore = "full tier: Chromium"]
fn the_trader_learns_what_happens_to_each_order_and_the_ticket_agrees_with_the_venue() {
    let Some(browser) = Browser::find() else { return };
    let venue = venue(URING);
    let web = web(&venue, "WEB1");
    browser.run("browser_news.py", [&web.address; 2], |request| match request.split_once(' ') {
        Some(("await", "log")) => await_log(&web, &Admin::of(&web)),
        Some(("signal", name)) => web.signal(name),
        _ => panic!("{request}"),
    });
}

#[test]
#[ignore = "full tier: Chromium"]
fn the_console_shows_effective_state_and_real_outcomes() {
    let Some(browser) = Browser::find() else { return };
    let recorded = Recorded::beside(venue(URING), None);
    let options = [UNLIMITED, ["--records", &recorded.database], ["--secrets-key", SECRETS_KEY]];
    let web = Web::start_with(&recorded.venue, "WEB1", &options.concat());
    browser.run("browser_outcomes.py", [&web.address; 2], |request| panic!("{request}"));
}

#[test]
#[ignore = "full tier: Chromium"]
fn a_confirmation_is_executed_once_across_a_failover_with_the_default_timeouts() {
    let Some(browser) = Browser::find() else { return };
    let setup = cluster_setup(URING).real_timeouts().set("cluster.election_ms", 150);
    let mut cluster = Cluster::start(setup);
    let web = Web::beside_cluster(&cluster, &[]);
    create_admin_key(&cluster["a"]);
    let mut killed = Vec::new();
    browser.run("browser_confirmation.py", [&web.address; 2], |request| match request {
        "kill leader" => {
            let leader = cluster.elected_leader();
            cluster.hosts[leader].kill_9();
            killed.push(leader);
        }
        "start the others" => killed.iter().for_each(|host| cluster.hosts[*host].spawn()),
        _ => panic!("{request}"),
    });
}

#[test]
#[ignore = "full tier: Chromium"]
fn an_approval_expires_while_its_preview_is_open() {
    let Some(browser) = Browser::find() else { return };
    let mut venue = setup(URING).set("fix.sending_time_tolerance_s", 1_000_000).prepare();
    let Some(clock) = ShiftedClock::install(&mut venue) else { return };
    venue.launch();
    create_admin_key(&venue);
    let web = Web::start(&venue);
    browser.run("browser_expiry.py", [&web.address; 2], |request| {
        assert_eq!(request, "let two hours pass");
        // A running venue follows a stepped clock only slowly.
        venue.kill_9();
        clock.set_offset(2 * 3600);
        venue.launch();
        wait_until("it has expired", || venue.operate_ok("show approvals")["rows"] == json!([]));
    });
}

#[test]
#[ignore = "full tier: Chromium"]
fn an_export_joins_memory_and_the_records() {
    let Some(browser) = Browser::find() else { return };
    let recorded = Recorded::start(URING, None);
    let options = [UNLIMITED, ["--records", &recorded.database]].concat();
    let mut web = Web::start_with(&recorded.venue, "WEB1", &options);
    let address = web.address.clone();
    browser.run("browser_export.py", [&address; 2], |request| match request {
        "forget" => {
            web.kill_9();
            recorded.age(|| {});
            web.launch();
        }
        "await records" => recorded.catch_up_with(&web),
        _ => panic!("{request}"),
    });
}
