//! The venue's process, as the driver sees it: starts it, sets its clock and sends admin commands.
//!
//! Its other side is `gateway/src/server/sandbox_loop.rs`.

pub mod protocol;

use admin::request::{Caller, Paging, Query};
use admin::request::{Operation, Request};
use admin::response::{Outcome, Response, Table};
use anyhow::{Context, bail};
use argon2::{Argon2, Params, PasswordHasher};
use protocol::{Addresses, Clock, Instruction, Queue, Start};
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, SocketAddrV4};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

/// The hidden subcommand of `portcullis` that runs the venue.
pub const SUBCOMMAND: &str = "sandbox-venue";
/// Password and HMAC key of every member. The proxy puts it in place of the client's own.
pub(crate) const MEMBER_SECRET: &str = admin::secrets::SANDBOX_SECRET;
/// Its hash, with the cheapest parameters, so that a logon takes no noticeable time.
pub(crate) static PASSWORD_HASH: LazyLock<String> = LazyLock::new(|| {
    let cheapest = Params::new(Params::MIN_M_COST, 1, 1, None).expect("within the limits");
    let hash = Argon2::from(cheapest).hash_password(MEMBER_SECRET.as_bytes());
    hash.expect("the kernel gives a salt").to_string()
});
/// CompID of the venue.
pub(crate) const COMP_ID: &str = "PORTCULLIS";

/// The limits of `[fix]` in the demo venue of `portcullis serve`.
const STRICT_LIMITS: &str = "logon_ms = 10000\nsending_time_tolerance_s = 120\nrate_soft = 50000\n\
                             rate_hard = 100000\nslow_ms = 30000";
/// A manual clock refills no rate limit, and its time is not the client's.
const NO_LIMITS: &str = "logon_ms = 4000000000\nsending_time_tolerance_s = 4000000000\n\
                         rate_soft = 1000000000\nrate_hard = 1000000000\nslow_ms = 4000000000";

const ADMIN_TIMEOUT: Duration = Duration::from_secs(60);
const ADMIN_RETRY: Duration = Duration::from_millis(50);

/// What differs between the venues of sandboxes, and between those of one sandbox.
pub(crate) struct Settings<'a> {
    pub(crate) directory: &'a Path,
    /// Multicast groups of line A, line B and the snapshots.
    pub(crate) feed: [SocketAddrV4; 3],
    pub(crate) feed_replay: SocketAddr,
    pub(crate) epoch: u32,
    /// Commands between snapshots. The log is kept for two such intervals.
    pub(crate) snapshot_commands: u64,
    pub(crate) clock: Clock,
    /// It checks times and rates as `portcullis serve` does.
    pub(crate) has_limits: bool,
}

/// A running venue. Dropping it ends the process.
pub(crate) struct Venue {
    process: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    clock: Clock,
    /// As in [`Instruction`], from the next instruction on.
    pub(crate) holds_market_data: bool,
    pub(crate) addresses: Addresses,
    pub(crate) data: PathBuf,
    /// Key of its log stream and of its stored secrets.
    pub(crate) secret: String,
    /// Assets of unknown value, of which accounts get far more than of others.
    pub(crate) ample_assets: std::collections::BTreeSet<String>,
}

impl Venue {
    /// Starts a venue with an empty log.
    pub(crate) fn start(settings: &Settings<'_>) -> anyhow::Result<Self> {
        let data = settings.directory.join("data");
        if data.exists() {
            std::fs::remove_dir_all(&data).context("cannot delete the previous venue's data")?;
        }
        let secret = admin::secrets::random_id() + &admin::secrets::random_id();
        let config = config(settings, &data, &secret)?;
        let mut process = Command::new(std::env::current_exe()?)
            .arg(SUBCOMMAND)
            .process_group(0) // Ctrl-C is for the driver.
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .context("cannot start the venue's process")?;
        let mut input = process.stdin.take().expect("piped");
        let mut output = BufReader::new(process.stdout.take().expect("piped"));
        let start = Start { config, clock: settings.clock, directory: settings.directory.into() };
        let addresses = serde_json::from_str(&exchange(&mut input, &mut output, &start)?)?;
        Ok(Self {
            ample_assets: Default::default(),
            process,
            input,
            output,
            clock: settings.clock,
            holds_market_data: false,
            addresses,
            data,
            secret,
        })
    }

    pub(crate) fn stop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }

    pub(crate) fn is_running(&mut self) -> bool {
        matches!(self.process.try_wait(), Ok(None))
    }

    pub(crate) fn now_ns(&self) -> u64 {
        self.clock.now_ns()
    }

    /// Sets the clock, and waits until the venue has done what is due by then. The venue never
    /// goes back in time.
    pub(crate) fn set_clock(&mut self, clock: Clock) -> anyhow::Result<()> {
        self.send(Instruction { is_step: true, ..self.instruction(clock) }).map(drop)
    }

    /// The same, but the time counts towards the heartbeat timeouts of clients.
    pub(crate) fn pass_time(&mut self, clock: Clock) -> anyhow::Result<()> {
        self.send(self.instruction(clock)).map(drop)
    }

    pub(crate) fn queue_ahead_of(&mut self, order_id: u64) -> anyhow::Result<Queue> {
        self.send(Instruction { order_id: Some(order_id), ..self.instruction(self.clock) })
    }

    /// What a session has traded under these ClOrdIDs.
    pub(crate) fn traded(
        &mut self,
        comp_id: String,
        cl_ord_ids: BTreeSet<String>,
    ) -> anyhow::Result<protocol::Traded> {
        let request = protocol::Request::Trades { comp_id, cl_ord_ids };
        Ok(serde_json::from_str(&exchange(&mut self.input, &mut self.output, &request)?)?)
    }

    fn instruction(&self, clock: Clock) -> Instruction {
        Instruction {
            clock,
            is_step: false,
            order_id: None,
            holds_market_data: self.holds_market_data,
        }
    }

    fn send(&mut self, instruction: Instruction) -> anyhow::Result<Queue> {
        self.clock = instruction.clock;
        Ok(serde_json::from_str(&exchange(&mut self.input, &mut self.output, &instruction)?)?)
    }

    /// Waits until the venue has processed everything that was sent to it, and sent its reports.
    pub(crate) fn settle(&mut self) -> anyhow::Result<()> {
        self.pass_time(self.clock)
    }

    /// Sends an admin request. A rejection is an error.
    pub(crate) fn admin(&self, operation: Operation) -> anyhow::Result<Response> {
        match self.request(operation)? {
            response if response.outcome == Outcome::Done => Ok(response),
            response => bail!(response.error.unwrap_or(response.result)),
        }
    }

    /// The fields of an entity; `None`: there is none with this id.
    pub(crate) fn get(&self, kind: admin::Kind, id: &str) -> anyhow::Result<Option<Value>> {
        let response = self.request(Operation::Query(Query::Get(admin::Key::new(kind, id))))?;
        match response.outcome {
            Outcome::Done => Ok(response.data),
            Outcome::Rejected => Ok(None),
            _ => bail!(response.error.unwrap_or(response.result)),
        }
    }

    fn request(&self, operation: Operation) -> anyhow::Result<Response> {
        let request = Request::new(
            Some(admin::secrets::random_id()),
            Caller::Local("sandbox".into()),
            operation,
        );
        let deadline = Instant::now() + ADMIN_TIMEOUT;
        loop {
            let response = admin::client::send_local(&self.data, &request);
            let response: Response = serde_json::from_value(response)?;
            match response.outcome {
                // On a busy host. A retry with the same request id has no second effect.
                Outcome::Unavailable | Outcome::Unknown if Instant::now() < deadline => {
                    std::thread::sleep(ADMIN_RETRY);
                }
                _ => return Ok(response),
            }
        }
    }

    pub(crate) fn command(&self, command: admin::command::Command) -> anyhow::Result<Response> {
        self.admin(Operation::Command(command))
    }

    /// For a command of the sandbox's own, about which the user can do nothing.
    pub(crate) fn command_without_warnings(
        &self,
        command: admin::command::Command,
    ) -> anyhow::Result<Response> {
        app::operator::request(&self.data, "log-level error")?;
        let response = self.command(command);
        app::operator::request(&self.data, "log-level info")?;
        response
    }

    /// Lifts the halt of an instrument.
    pub(crate) fn resume(&self, symbol: &str) -> anyhow::Result<Response> {
        self.admin(Operation::Words(format!("resume {symbol}")))
    }

    /// All rows of `operate show WORDS`.
    pub(crate) fn show(&self, command_line: &str) -> anyhow::Result<Vec<admin::entity::Fields>> {
        let mut rows = Vec::new();
        let mut after = None;
        loop {
            let paging = Paging { after, limit: Some(admin::request::PAGE_MAX) };
            let response =
                self.admin(Operation::Query(Query::Show(command_line.into(), paging)))?;
            let table: Table = serde_json::from_value(response.data.unwrap_or_default())?;
            rows.extend(table.rows);
            after = table.next;
            if after.is_none() {
                return Ok(rows);
            }
        }
    }
}

impl Drop for Venue {
    fn drop(&mut self) {
        self.stop();
    }
}

fn config(settings: &Settings<'_>, data: &Path, secret: &str) -> anyhow::Result<String> {
    let data = data.to_str().context("TMPDIR is not UTF-8")?;
    let [a, b, snapshot] = settings.feed.map(|group| group.to_string());
    let values = [
        ("{a}", a),
        ("{b}", b),
        ("{snapshot}", snapshot),
        ("{replay}", settings.feed_replay.to_string()),
        ("{epoch}", settings.epoch.to_string()),
        ("{snapshot_commands}", settings.snapshot_commands.to_string()),
        ("{limits}", if settings.has_limits { STRICT_LIMITS } else { NO_LIMITS }.into()),
        ("{market_data_rate}", if settings.has_limits { "100" } else { "1000000" }.into()),
        ("{secret}", secret.into()),
        ("{member_secret}", MEMBER_SECRET.into()),
        ("{password_hash}", PASSWORD_HASH.clone()),
        ("{data}", toml::Value::from(data).to_string()),
    ];
    let template = include_str!("venue.toml").to_owned();
    Ok(values.iter().fold(template, |text, (name, value)| text.replace(name, value)))
}

fn exchange(
    input: &mut ChildStdin,
    output: &mut BufReader<ChildStdout>,
    message: &impl Serialize,
) -> anyhow::Result<String> {
    let request = serde_json::to_string(message)? + "\n";
    let mut response = String::new();
    match input.write_all(request.as_bytes()).and_then(|()| output.read_line(&mut response)) {
        Ok(1..) => Ok(response),
        _ => bail!("the venue's process has ended; its reason is on standard error"),
    }
}
