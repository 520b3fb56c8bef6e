//! The demo of a cluster: three hosts, which are restarted as a service manager would.

use super::files::{CLUSTER_HOSTS, Place, VenueFile};
use super::{check_unused, own_name, ports, serve, venue_options};
use crate::cli::operate::print::cluster_table;
use crate::server::supervisor::FIRST_START_OPTIONS;
use crate::server::supervisor::process::{POLL, Supervised, stop_all};
use admin::Fields;
use anyhow::Context;
use std::ffi::OsString;
use std::io::{self, Write};
use std::path::Path;
use std::process::Child;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Long enough for another host to take over.
const RESTART_DELAY: Duration = Duration::from_secs(1);

pub(super) fn run(place: Place, directory: &Path, stop: &AtomicBool) -> anyhow::Result<()> {
    CLUSTER_HOSTS.iter().try_for_each(|name| check_unused(&directory.join(name)))?;
    let files_at = |place| -> anyhow::Result<Vec<_>> {
        (0..CLUSTER_HOSTS.len() as u16).map(|at| VenueFile::of_host(place, at)).collect()
    };
    ports::check(place, files_at)?;
    let mut fix_addresses = Vec::new();
    for (file, name) in files_at(place)?.iter().zip(CLUSTER_HOSTS) {
        file.write(&directory.join(name).with_extension("toml"))?;
        fix_addresses.push(file.listeners[0].fix.listen.to_string());
    }
    let mut hosts =
        CLUSTER_HOSTS.map(|name| Supervised::new(format!("host {name}"), RESTART_DELAY));
    let result = watch(&mut hosts, directory, &fix_addresses, stop);
    // The user may just have killed a host, and the last one stops without a quorum.
    hosts.iter_mut().for_each(|host| host.has_started = false);
    result
        .and(stop_all(hosts.into()))
        .with_context(|| format!("the logs are in {}", directory.display()))
}

fn watch(
    hosts: &mut [Supervised],
    directory: &Path,
    fix_addresses: &[String],
    stop: &AtomicBool,
) -> anyhow::Result<()> {
    let mut options = venue_options();
    options.retain(|option| option != "--first-host");
    let mut is_ready = false;
    while !stop.load(Ordering::Relaxed) {
        for (host, name) in hosts.iter_mut().zip(CLUSTER_HOSTS) {
            if is_ready {
                host.on_started();
            }
            host.keep_running(stop, || spawn_host(directory, name, &options))?;
        }
        if !is_ready
            && let Some(cluster) = whole_cluster(&directory.join(CLUSTER_HOSTS[0]))
            && let Some(leader) = cluster["leader"].as_str()
        {
            is_ready = true;
            options.retain(|option| !FIRST_START_OPTIONS.iter().any(|it| option == it));
            // The table and the steps come from one response, so they name the same leader.
            io::stdout().write_all(cluster_table(&cluster).as_bytes())?;
            print_next_steps(directory, fix_addresses, leader)?;
        }
        std::thread::sleep(5 * POLL);
    }
    Ok(())
}

fn spawn_host(directory: &Path, name: &str, options: &[OsString]) -> io::Result<Child> {
    let data = directory.join(name);
    let log = sys::fs::file::open_to_append(&data.with_extension("log"))?;
    let mut command = serve(&data.with_extension("toml"), &data);
    command.args(options).args((name == CLUSTER_HOSTS[0]).then_some("--first-host"));
    // A deposed leader restarts its program, which must follow the demo again.
    command.arg(format!("--supervisor={}", std::process::id()));
    let process = command.stdout(log.try_clone()?).stderr(log).spawn()?;
    sys::fs::file::write(&data.with_extension("pid"), &format!("{}\n", process.id()))?;
    Ok(process)
}

/// The cluster as this host sees it. `None`: not all hosts vote yet.
fn whole_cluster(data: &Path) -> Option<Fields> {
    let response = app::operator::request(data, "cluster").unwrap_or_default();
    let cluster = response["cluster"].as_object()?;
    let hosts = cluster["hosts"].as_array().into_iter().flatten();
    let is_whole = hosts.filter(|host| host["part"] == "voter").count() == CLUSTER_HOSTS.len();
    is_whole.then(|| cluster.clone())
}

fn print_next_steps(directory: &Path, fix_addresses: &[String], leader: &str) -> io::Result<()> {
    let directory = directory.display();
    let program = own_name();
    let named = fix_addresses
        .iter()
        .zip(CLUSTER_HOSTS)
        .map(|(address, name)| format!("{address} ({name})"));
    let fix = Vec::from_iter(named).join(", ");
    let addresses = fix_addresses.join(" ");
    let survivor = CLUSTER_HOSTS[usize::from(leader == CLUSTER_HOSTS[0])];
    writeln!(
        io::stdout(),
        "
Three hosts are ready. The leader accepts orders: FIX on {fix}.
In another terminal:

  python3 docs/examples/keep_trading.py {addresses}    # a client that knows all three
  kill -9 $(cat {directory}/{leader}.pid)    # the cluster fails over, and {leader} rejoins
  {program} operate --data {directory}/{survivor} cluster

Logs are in {directory}. Ctrl-C stops all."
    )
}
