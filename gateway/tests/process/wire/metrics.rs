//! `host.ready` tells load balancers and Prometheus about a running venue. `promtool` checks the format, and a
//! real Prometheus collects it, where they are installed.

use std::io::Write;
use std::process::{Command, Stdio};
use testkit::rig::{OwnedChild, Setup, URING, http};
use testkit::{Venue, free_address, scratch, wait_until};

fn value(metrics: &str, name: &str) -> f64 {
    let line = metrics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    line.unwrap_or_else(|| panic!("{name}: {metrics}")).parse().unwrap()
}

#[test]
fn a_venue_reports_its_health_and_counts() {
    trade_and_scrape();
}

#[test]
#[ignore = "full tier: Prometheus"]
fn promtool_and_prometheus_accept_the_metrics() {
    if !testkit::tier::has_program("promtool") {
        return;
    }
    let (venue, metrics) = trade_and_scrape();
    let mut tool = Command::new("promtool");
    let mut tool = tool.args(["check", "metrics"]).stdin(Stdio::piped()).spawn().unwrap();
    tool.stdin.take().unwrap().write_all(metrics.as_bytes()).unwrap();
    assert!(tool.wait().unwrap().success(), "{metrics}");
    prometheus_collects_it(&venue.config().text("host.ready"));
}

/// A venue with one open order, and its checked metrics.
fn trade_and_scrape() -> (Venue, String) {
    let ready = free_address();
    let venue = Setup::on(URING).set("host.ready", &ready).start();
    let response = http::get(&ready, "/ready");
    assert_eq!((response.status, response.body.as_str()), (200, "ready\n"));
    assert_eq!(http::get(&ready, "/live").body, "live\n");
    // The gateway forgets its shapes when the admin service has read the new log, which this awaits.
    venue.operate_ok("--dry-run set instrument ACME indicative_ms=500");
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    a.order("a1", "1", "10", "5");
    a.expect("35=8 150=0");
    b.order("b1", "2", "4", "5");
    b.expect("35=8 150=0");
    b.expect("35=8 150=F");
    a.order("a2", "1", "1.5", "5");
    a.expect("35=8 150=F");
    a.expect("35=8 150=8 11=a2");

    // The shadow engine counts, a moment later.
    let rejected = "portcullis_rejected_orders_total{reason=\"IncorrectQuantity\"}";
    wait_until("the reject is counted", || http::get(&ready, "/metrics").body.contains(rejected));
    // The second order of CLIENT1 has the shape of its first.
    let hits = "portcullis_fix_shape_hits_total";
    wait_until("the hit is counted", || value(&http::get(&ready, "/metrics").body, hits) == 1.0);
    // If the shadow engine responds late, a scrape has its earlier gauges or none.
    let mut metrics = String::new();
    wait_until("the gauges have the order", || {
        metrics = http::get(&ready, "/metrics").body;
        metrics.lines().any(|line| line == "portcullis_open_orders 1")
    });
    let of_stage = "portcullis_request_stage_seconds_count{stage=\"commit_and_match\"}";
    for (name, wanted) in [
        ("portcullis_ready", 1.0),
        ("portcullis_open_orders", 1.0),
        ("portcullis_sessions_connected", 2.0),
        (rejected, 1.0),
        ("portcullis_reports_total{kind=\"ExecutionReportTrade\"}", 2.0),
        ("portcullis_fix_shape_misses_total", 2.0),
        ("portcullis_disk_low", 0.0),
        ("portcullis_clients_behind", 0.0),
    ] {
        assert_eq!(value(&metrics, name), wanted, "{name}: {metrics}");
    }
    assert!(value(&metrics, of_stage) >= 4.0, "{metrics}");
    for name in ["resident_memory_bytes", "disk_free_bytes", "log_bytes_total"] {
        assert!(value(&metrics, &format!("portcullis_{name}")) > 1e3, "{metrics}");
    }
    (venue, metrics)
}

fn prometheus_collects_it(venue: &str) {
    let (directory, address) = (scratch("prometheus"), free_address());
    let config = format!(
        "global: {{ scrape_interval: 1s }}\n\
         scrape_configs: [{{ job_name: portcullis, static_configs: [{{ targets: ['{venue}'] }}] }}]\n"
    );
    let file = directory.join("prometheus.yml");
    std::fs::write(&file, config).unwrap();
    let mut command = Command::new("prometheus");
    command.arg(format!("--config.file={}", file.display()));
    command.arg(format!("--storage.tsdb.path={}", directory.join("data").display()));
    command.arg(format!("--web.listen-address={address}"));
    let process = OwnedChild(command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap());
    wait_until("Prometheus has the open orders", || {
        let response = http::try_get(&address, "/api/v1/query?query=portcullis_open_orders");
        response.is_ok_and(|response| response.body.contains(",\"1\"]"))
    });
    // Every question of the dashboard has a response, though it may be empty.
    let dashboard = include_str!("../../../../docs/examples/grafana.json");
    let dashboard: serde_json::Value = serde_json::from_str(dashboard).unwrap();
    let panels = dashboard["panels"].as_array().unwrap().iter();
    for target in panels.flat_map(|panel| panel["targets"].as_array().unwrap()) {
        let escaped = target["expr"].as_str().unwrap().bytes().map(|byte| format!("%{byte:02x}"));
        let path = format!("/api/v1/query?query={}", escaped.collect::<String>());
        let response = http::get(&address, &path);
        assert_eq!(response.status, 200, "{target}: {}", response.body);
    }
    drop(process);
    std::fs::remove_dir_all(directory).unwrap();
}
