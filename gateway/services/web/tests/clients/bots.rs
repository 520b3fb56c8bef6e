//! Whole trading bots, unmodified, behind the manual's load balancer, on a venue whose first log
//! file is gone; and schemathesis.

use crate::proxies::haproxy;
use crate::recorded::Recorded;
use crate::web::{Web, order};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::Duration;
use testkit::rig::URING;

fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/clients").join(name)
}

fn install(kind: &str, folder: &str) -> Option<PathBuf> {
    let installed = testkit::install(&[kind, path(folder).to_str().unwrap()]);
    installed
        .inspect_err(|_| testkit::tier::skip(format!("{folder} cannot be installed: {kind}")))
        .ok()
}

#[track_caller]
fn assert_success(output: &Output) {
    let [text, errors] =
        [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    assert!(output.status.success(), "{text}\n{errors}");
}

#[test]
#[ignore = "full tier: third-party clients"]
fn nautilus_trader_freqtrade_and_xchange_trade_behind_the_proxy() {
    let (python, jars) = (install("python-3.12", "bots"), install("maven", "bots/xchange"));
    let recorded = Recorded::start(URING, None);
    let venue = &recorded.venue;
    let [mut first, mut maker, mut third] =
        ["CLIENT1", "CLIENT2", "CLIENT3"].map(|name| venue.log_on(name));
    order(&mut first, "old", 1, "0.01", "49000");
    order(&mut maker, "old", 2, "0.01", "49000");
    order(&mut third, "over-fix", 1, "0.01", "30000");
    order(&mut maker, "bid", 1, "10", "49990");
    order(&mut maker, "ask", 2, "100", "50010");
    recorded.age(|| {});
    let options = ["--records", &recorded.database];
    let webs = ["WEB1", "WEB2"].map(|session| Web::behind_proxy(venue, session, &options));
    let Some((_haproxy, address)) = haproxy(venue, webs.each_ref(), None) else { return };

    let mut bots = Vec::new();
    for script in ["bots/with_nautilus.py", "bots/with_freqtrade.py"] {
        bots.extend(python.iter().map(|environment| {
            let mut command = Command::new(environment.join("bin/python"));
            command.arg(path(script)).arg(&address).arg(venue.directory());
            command
        }));
    }
    bots.extend(jars.iter().map(|jars| {
        let mut command = Command::new("java");
        command.args(["-ea:Trade", "-XX:TieredStopAtLevel=1", "-cp"]).arg(jars.join("*"));
        command.arg(path("bots/xchange/Trade.java")).arg(&address);
        command
    }));
    let outputs = std::thread::scope(|scope| {
        let run = scope.spawn(|| {
            bots.iter_mut()
                .map(|bot| bot.current_dir(venue.directory()).output().unwrap())
                .collect::<Vec<_>>()
        });
        let mut taker = venue.log_on("CLIENT7");
        for n in (0..).take_while(|_| !run.is_finished()) {
            order(&mut taker, &format!("t{n}"), 1, "0.001", "50010");
            std::thread::sleep(Duration::from_millis(100)); // The pace of the market.
        }
        run.join().unwrap()
    });
    outputs.iter().for_each(assert_success);
}

#[test]
#[ignore = "full tier: schemathesis"]
fn responses_conform_to_the_openapi_document() {
    let Some(python) = testkit::python(&["schemathesis"]) else { return };
    let (venues, web) = crate::partitions::start();
    let mut command = Command::new(python);
    command.arg(path("scripts/openapi.py")).arg(&web.address);
    assert_success(&command.current_dir(venues[0].directory()).output().unwrap());
}
