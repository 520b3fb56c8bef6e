//! Venues of two partitions, which a test starts and kills one by one. The second has ACME.
//!
//! Each process has a file of its own, in which the other partition's addresses are unused ones.

use super::{Cluster, LOG_KEY, Setup, http};
use crate::{Venue, free_address, wait_until};
use toml::{Table, Value};

/// Partition 1 without a cluster, not started yet.
pub fn first(setup: &Setup) -> Venue {
    let venue = of_partition(setup, 1).prepare();
    add_partition(&venue, None);
    venue
}

/// Partition 2, which links to these addresses. It is not started yet.
pub fn second(setup: &Setup, first_partition: &[String]) -> Venue {
    further(setup, 2, first_partition)
}

/// The same for any number.
pub fn further(setup: &Setup, number: u8, first_partition: &[String]) -> Venue {
    let venue = of_partition(setup, number).prepare();
    add_partition(&venue, Some(first_partition));
    venue
}

/// Both partitions as clusters, not started yet.
pub fn clusters(setup: &Setup) -> [Cluster; 2] {
    let [one, two] = [1, 2].map(|number| Cluster::new(of_partition(setup, number)));
    let hosts = one.each("log_stream.listen");
    one.hosts.iter().for_each(|host| add_partition(host, None));
    two.hosts.iter().for_each(|host| add_partition(host, Some(&hosts)));
    [one, two]
}

fn of_partition(setup: &Setup, number: u8) -> Setup {
    let mut setup = setup.clone().set("instrument[ACME].partition", 2);
    if setup.config().find("log_stream.key").is_none() {
        setup = setup.set("log_stream.key", LOG_KEY);
    }
    for key in ["fix.listen", "sbe.listen", "log_stream.listen", "host.ready"] {
        setup = setup.set(key, free_address());
    }
    if setup.config().find("fix_market_data.listen").is_some() {
        setup = setup.set("fix_market_data.listen", free_address());
    }
    setup.options(&format!("--only {number}"))
}

/// Appends `[[partition]]` tables. With `first_partition`, the last gets the venue's own addresses.
fn add_partition(venue: &Venue, first_partition: Option<&[String]>) {
    let (mut own, number) = (read(venue), venue.further_partition().unwrap_or(2));
    let mut all =
        Vec::from_iter((1..number).map(|other| with_unused_addresses(own.clone(), other)));
    first_partition
        .iter()
        .for_each(|hosts| set(&mut own, "log_stream", "first_partition", hosts.to_vec()));
    all.insert(if first_partition.is_some() { all.len() } else { 0 }, own);
    let mut file = all.remove(0);
    for (table, number) in all.iter_mut().zip(2..) {
        let names = ["host", "fix", "sbe", "fix_market_data", "feed", "log_stream", "cluster"];
        table.retain(|name, _| names.contains(&name));
        table["host"].as_table_mut().unwrap().remove("data");
        table.insert("number".into(), number.into());
    }
    file.insert("partition".into(), all.into());
    std::fs::write(venue.config_file(), file.to_string()).unwrap();
}

fn with_unused_addresses(mut file: Table, number: u8) -> Table {
    for table in ["fix", "sbe", "fix_market_data", "log_stream"] {
        set(&mut file, table, "listen", free_address().to_string());
    }
    set(&mut file, "host", "ready", free_address().to_string());
    for line in ["a", "b", "snapshot"] {
        let mut group: std::net::SocketAddr = file["feed"][line].as_str().unwrap().parse().unwrap();
        group.set_port(group.port() + 100 * u16::from(number));
        set(&mut file, "feed", line, group.to_string());
    }
    let hosts = file.get_mut("cluster").and_then(|cluster| cluster["hosts"].as_table_mut());
    hosts.into_iter().flatten().for_each(|(_, host)| *host = free_address().to_string().into());
    file
}

fn set(file: &mut Table, table: &str, key: &str, value: impl Into<Value>) {
    if let Some(table) = file.get_mut(table).and_then(Value::as_table_mut) {
        table.insert(key.into(), value.into());
    }
}

fn read(venue: &Venue) -> Table {
    std::fs::read_to_string(venue.config_file()).unwrap().parse().unwrap()
}

/// Starts partition 1 and then 2, and waits for their link.
pub fn start_both(setup: &Setup) -> [Venue; 2] {
    let mut one = first(setup);
    one.launch();
    let mut two = second(setup, &[one.log_stream().to_owned()]);
    two.launch();
    await_link(&one, true);
    [one, two]
}

/// A metric of this partition's link; `None`: it does not respond.
pub fn link_metric(venue: &Venue, name: &str) -> Option<f64> {
    let file = read(venue);
    let (host, peer) = match venue.further_partition().is_some() {
        true => (&file["partition"][0]["host"], 1),
        false => (&file["host"], 2),
    };
    let metrics = http::try_get(host["ready"].as_str()?, "/metrics").ok()?.body;
    let series = format!("portcullis_link_{name}{{peer=\"{peer}\"}} ");
    metrics.lines().find_map(|line| line.strip_prefix(&series)?.parse().ok())
}

/// Waits until this partition has logged that its link is up, or down.
pub fn await_link(venue: &Venue, is_up: bool) {
    wait_until("the link has changed", || venue.operate("show links")["rows"][0]["up"] == is_up);
}
