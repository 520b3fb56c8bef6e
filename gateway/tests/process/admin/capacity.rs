//! Every host reports its capacities and its disk, and a low disk hands over only to a better one.

use super::*;
use testkit::rig::{Cluster, MIO, http};
use testkit::wait_until;

/// More than any disk has.
const HUGE_RESERVE_MIB: i64 = 1_000_000_000;

fn metric(host: &Venue, series: &str) -> Option<f64> {
    let metrics = http::get(&host.config().text("host.ready"), "/metrics").body;
    let prefix = format!("portcullis_{series} ");
    metrics.lines().find_map(|line| line.strip_prefix(&prefix)?.parse().ok())
}

fn capacity(host: &Venue, name: &str) -> [Option<f64>; 2] {
    ["used", "limit"]
        .map(|subject| metric(host, &format!("capacity_{subject}{{capacity=\"{name}\"}}")))
}

#[test]
fn every_host_exports_use_and_limit_of_each_capacity() {
    let mut cluster = Cluster::new(small(MIO));
    let leader = cluster.settle();
    let leader = &cluster.hosts[leader];
    done(leader, "set limits accounts_max=1237 pages_max=99");
    done(leader, &format!("create {WIDGET}"));
    let mut client = leader.log_on("CLIENT3");
    assert!(["1", "1", "50"].iter().all(|price| bids(&mut client, "WIDGET", price)));
    let (limits, rows) = (get(leader, "limits"), |table| {
        done(leader, &format!("show {table}"))["rows"].as_array().unwrap().len()
    });
    let expected = [
        ("accounts", rows("accounts"), "accounts_max"),
        ("sessions", rows("sessions"), "sessions_max"),
        ("instruments", rows("instruments"), "instruments_max"),
        ("assets", rows("fees"), "assets_max"),
        ("orders", 3, "orders_max"),
        ("price_pages", 2, "pages_max"),
        ("trailing_stops", 0, "trailing_stops_max"),
    ];
    let manual = include_str!("../../../../docs/monitoring.md");
    for host in &cluster.hosts {
        for (name, used, limit) in expected {
            let wanted = [Some(used as f64), limits[limit].as_f64()];
            wait_until(name, || capacity(host, name) == wanted);
        }
        let [used, limit] = capacity(host, "disk_bytes");
        assert!(used.is_some() && used < limit && metric(host, "disk_low") == Some(0.0));
        let metrics = http::get(&host.config().text("host.ready"), "/metrics").body;
        let names =
            metrics.lines().filter_map(|line| line.strip_prefix("portcullis_capacity_used"));
        for name in names.map(|labels| labels.split('"').nth(1).unwrap()) {
            assert!(manual.contains(&format!("`{name}`")), "{name} is not in the manual");
        }
    }
}

#[test]
fn a_leader_with_a_low_disk_waits_for_a_host_with_room() {
    let mut cluster = Cluster::new(small(MIO).set("host.disk_reserve_mib", HUGE_RESERVE_MIB));
    let first = cluster.settle();
    let view = |host: &Venue| done(host, "cluster")["cluster"].take();
    let are_low = |host: &Venue| {
        view(host)["hosts"].as_array().unwrap().iter().all(|member| member["diskLow"] == true)
    };
    wait_until("every host knows of all disks", || cluster.hosts.iter().all(are_low));
    assert!(cluster.hosts.iter().all(|host| metric(host, "disk_low") == Some(1.0)));
    let term = view(&cluster.hosts[first])["term"].as_u64().unwrap();

    // Of two followers that are equally current, the other one is listed first.
    let better = if first == 2 { 1 } else { 2 };
    cluster.hosts[better].kill_9();
    cluster.hosts[better].configure(|config| config.set("host.disk_reserve_mib", 0));
    cluster.start_all();
    assert_eq!(cluster.successor(first), better);
    assert_eq!(view(&cluster.hosts[better])["term"], term + 1);
}
