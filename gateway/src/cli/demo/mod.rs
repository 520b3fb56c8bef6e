//! `portcullis demo`: the demo venue with a simulated market, the web gateway and the recorder.
//!
//! `files.rs` writes their configuration, `services.rs` runs the last two, `ports.rs` finds their
//! ports, and `cluster.rs` is the demo of three hosts.

mod cluster;
mod files;
mod ports;
mod services;

use crate::server::supervisor::process::{
    POLL, Supervised, catch_stop, read_output, stop_all, this_program,
};
use anyhow::{Context, bail, ensure};
use files::{MARKET_KEY, Market, Place, VenueFile};
use services::Services;
use std::ffi::OsString;
use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, channel};
use sys::fs::file::DataDir;

const DATABASE: &str = "records.db";
/// The options that the venue does not get as they are: without a value, and with one.
const OWN_FLAGS: [&str; 2] = ["--quiet", "--cluster"];
const OWN_OPTIONS: [&str; 6] =
    ["--address", "--build", "--data", "--partitions", "--port-offset", "--records"];

/// The options that `demo` has beyond those of `serve`.
#[derive(Debug, clap::Args)]
pub struct DemoArgs {
    /// Run no simulated market.
    #[arg(long)]
    quiet: bool,
    /// Run only a cluster of three hosts on this machine, and restart a host that ends.
    #[arg(long, conflicts_with = "config")]
    cluster: bool,
    /// Listen on another loopback address, such as 127.0.0.2.
    #[arg(long, default_value = "127.0.0.1", conflicts_with_all = ["config", "print_config"])]
    address: Ipv4Addr,
    /// Add this number to all ports, if one is taken.
    #[arg(long, value_name = "NUMBER", default_value_t = 0, conflicts_with_all = ["config", "print_config"])]
    #[arg(value_parser = clap::value_parser!(u16).range(..=i64::from(ports::OFFSET_MAX)))]
    port_offset: u16,
    /// A shell command that builds the web gateway and the recorder while the venue runs.
    #[arg(long, hide = true)]
    build: Option<String>,
    /// The directory of the records, unless those of another venue are there.
    #[arg(long, hide = true)]
    records: Option<PathBuf>,
}

struct Demo<'a> {
    args: &'a DemoArgs,
    file: VenueFile,
    data: PathBuf,
    database: PathBuf,
    venue: Supervised,
    markets: Vec<Supervised>,
    services: Services,
}

/// Runs the demo until SIGTERM or SIGINT. The venue gets this program's other options.
///
/// # Errors
/// A port of the venue is taken, or the venue fails.
pub fn run(
    args: &DemoArgs,
    data: Option<&Path>,
    partitions: Option<u16>,
) -> anyhow::Result<ExitCode> {
    ensure!(
        args.address.is_loopback(),
        "the demo's passwords are public, so --address must be in 127.0.0.0/8"
    );
    sys::host::keep_files_at_least_private();
    let stop = catch_stop()?;
    let place = Place { address: args.address, port_offset: args.port_offset };
    if args.cluster {
        if partitions.is_some() {
            tracing::warn!("--cluster does not use --partitions");
        }
        let data = data.map_or_else(|| default_directory(1), Path::to_owned);
        cluster::run(place, &data.join("cluster"), &stop)?;
        return Ok(ExitCode::SUCCESS);
    }
    let data = data.map_or_else(|| default_directory(partitions.unwrap_or(1)), Path::to_owned);
    let partitions = partitions.unwrap_or_else(|| partitions_in(&data));
    check_unused(&data)?;
    ports::check(place, |place| Ok(vec![VenueFile::with_markets(place, partitions)?]))?;
    let mut file = VenueFile::with_markets(place, partitions)?;
    let path = data.join("demo.toml");
    file.limit_history(&path)?;
    file.write(&path)?;
    let database = choose_database(&data, args.records.as_deref())?;

    let mut process = spawn(serve(&path, &data).args(venue_options()).stdout(Stdio::piped()))?;
    let (sender, lines) = channel();
    read_output(&mut process, move |line| drop(sender.send(line)));
    let venue = Supervised::once("the venue", process);
    let mut demo = Demo {
        args,
        file,
        data,
        database,
        venue,
        markets: Vec::new(),
        services: Services::default(),
    };
    let result = demo.watch(&lines, &stop);
    let stopped = [stop_all(demo.markets), demo.services.stop(), stop_all(vec![demo.venue])];
    lines.iter().try_for_each(|line| writeln!(io::stdout(), "{line}"))?;
    result.and(stopped.into_iter().collect()).map(|()| ExitCode::SUCCESS)
}

/// For a configuration of the user's, the demo is `serve`: replaces this process with that.
pub fn become_serve() -> anyhow::Error {
    use std::os::unix::process::CommandExt;
    let error = this_program().arg("serve").args(options_without(&["--build", "--records"])).exec();
    anyhow::Error::new(error).context("cannot run `portcullis serve`")
}

impl Demo<'_> {
    fn watch(&mut self, lines: &Receiver<String>, stop: &AtomicBool) -> anyhow::Result<()> {
        while !stop.load(Ordering::Relaxed) {
            for line in lines.try_iter() {
                if line == "ready" && !self.venue.has_started {
                    self.on_ready()?;
                }
                writeln!(io::stdout(), "{line}")?;
            }
            match self.venue.take_exit(stop)? {
                Some(status) if status.success() => break,
                Some(status) => bail!("the venue has ended ({status})"),
                None => {}
            }
            if self.services.has_finished_build()? {
                self.start_services()?;
            }
            for other in self.markets.iter_mut().chain(&mut self.services.running) {
                if let Some(status) = other.take_exit(stop)? {
                    tracing::warn!("{} has ended ({status}); the venue continues", other.name);
                }
            }
            std::thread::sleep(POLL);
        }
        Ok(())
    }

    fn on_ready(&mut self) -> anyhow::Result<()> {
        self.venue.on_started();
        let first = &self.file.listeners[0];
        if !self.args.quiet {
            for partition in 1..=self.file.listeners.len() {
                let process = spawn(&mut simulate(partition, first.sbe.listen))?;
                self.markets.push(Supervised::once("a simulated market", process));
            }
        }
        writeln!(io::stdout(), "\nThe demo runs until Ctrl-C. Connect to:")?;
        // The examples use CLIENT1 and CLIENT2, whose numbers a new engine would not know.
        let logon = "as CLIENT3 with the password client3, TargetCompID PORTCULLIS";
        print_place("FIX", format_args!("{} {logon}", first.fix.listen))?;
        print_place(
            "",
            format_args!("FIX 4.4 with ResetOnLogon=Y; symbols BTC-USD, ETH-USD, ACME"),
        )?;
        print_place(
            "SBE",
            format_args!("{} as BINARY1 with the HMAC key binary1", first.sbe.listen),
        )?;
        print_place("FIX market data", format_args!("{}", first.fix_market_data.listen))?;
        let config = self.data.join("demo.toml");
        print_place(
            "feed",
            format_args!("{} listen --book --config {}", own_name(), config.display()),
        )?;
        print_place(
            "operator",
            format_args!("{} operate --data {} status", own_name(), self.data.display()),
        )?;
        match &self.args.build {
            Some(command) => self.services.build(command),
            None => self.start_services(),
        }
    }

    fn start_services(&mut self) -> anyhow::Result<()> {
        self.services.start(&self.file, &self.data, &self.database)
    }
}

/// A database that is older than the venue belongs to another one.
fn choose_database(data: &Path, records: Option<&Path>) -> anyhow::Result<PathBuf> {
    let own = data.join(DATABASE);
    let Some(requested) = records.map(|records| records.join(DATABASE)) else { return Ok(own) };
    let is_new_venue = !data.join("journal").exists();
    if is_new_venue && requested.exists() && !own.exists() {
        // An empty file is an empty database. It keeps the choice even if no recorder starts.
        sys::fs::file::write(&own, "")
            .with_context(|| format!("cannot write {}", own.display()))?;
    }
    Ok(if own.exists() { own } else { requested })
}

fn default_directory(partitions: u16) -> PathBuf {
    let data = Path::new("portcullis-data");
    if partitions > 1 && data.join("journal").exists() && partitions_in(data) == 1 {
        tracing::warn!(
            "ACME cannot move out of portcullis-data, so this venue uses --data portcullis-data-partitions"
        );
        return "portcullis-data-partitions".into();
    }
    data.into()
}

/// Those of an earlier run, or 1.
fn partitions_in(data: &Path) -> u16 {
    (2..)
        .take_while(|number| data.join(format!("partition-{number}/journal")).exists())
        .last()
        .unwrap_or(1)
}

/// The files of a demo that runs must not be replaced.
fn check_unused(data: &Path) -> anyhow::Result<()> {
    let is_locked = data.exists()
        && DataDir::lock(data).is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock);
    ensure!(!is_locked, "a venue runs in {}; stop it, or choose another --data", data.display());
    Ok(())
}

fn serve(file: &Path, data: &Path) -> Command {
    let mut command = this_program();
    command.arg("serve").arg(file).arg("--data").arg(data);
    command
}

fn operate(data: &Path) -> Command {
    let mut command = this_program();
    command.args(["operate", "--data"]).arg(data);
    command
}

fn simulate(partition: usize, sbe: SocketAddr) -> Command {
    let Market { maker, taker, coin } = Market::of(partition);
    let mut command = this_program();
    command.args(["simulate", "--maker", &maker, "--taker", &taker, "--key", MARKET_KEY]);
    command.args([format!("--sbe={sbe}"), format!("--seed={partition}")]);
    command.args(coin.map(|coin| format!("--price={coin}-USD={}", 100 * partition)));
    command
}

/// The process also ends if the demo is killed.
fn spawn(command: &mut Command) -> io::Result<Child> {
    sys::host::end_with_parent(command);
    command.stdin(Stdio::null()).spawn()
}

fn venue_options() -> Vec<OsString> {
    options_without(&OWN_OPTIONS)
}

/// The arguments after `demo`, without its flags and without these options and their values.
fn options_without(options: &[&str]) -> Vec<OsString> {
    let mut kept = Vec::new();
    let mut arguments = std::env::args_os().skip(2);
    while let Some(argument) = arguments.next() {
        let text = argument.to_string_lossy();
        let name = text.split('=').next().unwrap_or_default();
        if options.contains(&&*text) {
            arguments.next();
        } else if !options.contains(&name) && !OWN_FLAGS.contains(&name) {
            kept.push(argument);
        }
    }
    kept
}

/// This program, as the user has called it.
fn own_name() -> String {
    std::env::args_os().next().unwrap_or_default().to_string_lossy().into_owned()
}

fn print_place(name: &str, place: std::fmt::Arguments<'_>) -> io::Result<()> {
    writeln!(io::stdout(), "  {name:17}{place}")
}
