//! `portcullis operate`: sends an admin request to any host of a venue and prints the response.

mod export;
mod help;
mod import;
mod input;
mod parts;
pub(super) mod print;
mod vocabulary;

use crate::cli::end_with_reader;
use admin::request::{Operation, Relay, Request};
use admin::{Caller, Response};
use config::partitions::{PARTITIONS_MAX, directory_of};
pub use help::is_command;
use input::Input;
use sbe_schemas::types::AdminResult;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::process::ExitCode;

/// The command may have been executed.
const EXIT_UNKNOWN: u8 = 3;

/// Administer a running venue: reference data, funds, trading phases, status, cluster.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = help::TEXT)]
pub struct OperateArgs {
    /// Data directory of any running host of the venue.
    #[arg(long, value_name = "DIR", default_value = "portcullis-data")]
    pub(crate) data: PathBuf,
    /// Send the command to this partition only. `all` reads the whole venue, as `show` and `export`
    /// do by default.
    #[arg(long, value_name = "NUMBER|all")]
    pub(crate) partition: Option<Partitions>,
    /// Print the response as JSON.
    #[arg(long)]
    pub(crate) json: bool,
    /// Validate the command and show its effects, but change nothing.
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Execute the command at most once within 30 days under this ID [default: a random one].
    #[arg(long, value_name = "ID")]
    pub(crate) request_id: Option<String>,
    /// Operator command and its arguments; see below.
    #[arg(required = true, value_name = "COMMAND", allow_negative_numbers = true)]
    pub(crate) words: Vec<String>,
}

/// The value of `--partition`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Partitions {
    One(u16),
    /// One whose directory is elsewhere. Partition 1 passes the request on.
    Remote(u8),
    All,
}

impl std::str::FromStr for Partitions {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.parse() {
            Ok(number) if (1..=PARTITIONS_MAX).contains(&number) => Ok(Self::One(number)),
            _ if text.eq_ignore_ascii_case("all") => Ok(Self::All),
            _ => Err(format!("expected 1 to {PARTITIONS_MAX}, or all")),
        }
    }
}

impl OperateArgs {
    /// The request for the help of its command.
    #[must_use]
    pub fn for_help(mut self) -> Self {
        let command = self.words.iter().flat_map(|words| words.split_whitespace()).next();
        self.words = ["help"].into_iter().chain(command).map(str::to_owned).collect();
        self
    }

    /// The operation for the partitions that the caller has named.
    fn address(&self, operation: Operation) -> Operation {
        match self.partition {
            Some(Partitions::One(1)) if operation.covers_venue_by_default() => {
                Relay { partition: 1, operation }.wrap()
            }
            None | Some(Partitions::One(_)) => operation,
            Some(Partitions::Remote(partition)) => Relay { partition, operation }.wrap(),
            Some(Partitions::All) => Operation::Venue(operation.into()),
        }
    }

    /// The same with the directory whose socket gets the request.
    fn routed(&self) -> Self {
        let Some(Partitions::One(number)) = self.partition else { return self.clone() };
        let data = directory_of(&self.data, number);
        if number == 1 || data.is_dir() {
            Self { data, ..self.clone() }
        } else {
            Self { partition: Some(Partitions::Remote(number as u8)), ..self.clone() }
        }
    }
}

/// Sends the command and prints the result.
///
/// # Errors
/// The response cannot be printed.
pub fn run(args: &OperateArgs) -> anyhow::Result<ExitCode> {
    let args = &args.routed();
    let arguments: Vec<&str> = match &args.words[..] {
        [line] => line.split_whitespace().collect(),
        arguments => arguments.iter().map(String::as_str).collect(),
    };
    if let ["help", command @ ..] = &arguments[..] {
        end_with_reader();
        return help::run(command.first().copied());
    }
    if let ["fields", kind] = arguments[..] {
        let kind = admin::words::kind(kind)?;
        end_with_reader();
        if args.json {
            println!("{}", json!(Response::data(kind.properties())))
        } else {
            print::fields(kind)
        }
        return Ok(ExitCode::SUCCESS);
    }
    let changes_files = matches!(arguments[..], ["import" | "apply", ..]);
    anyhow::ensure!(
        !changes_files || args.partition != Some(Partitions::All),
        "--partition all is for reads; leave it out"
    );
    anyhow::ensure!(
        !changes_files || !matches!(args.partition, Some(Partitions::Remote(_))),
        "partition 1 owns the reference data; leave out --partition"
    );
    if let ["import", arguments @ ..] = &arguments[..] {
        end_with_reader();
        return Ok(import::run(args, arguments));
    }
    let invalid = |error: anyhow::Error| {
        fail(args, &json!(Response::rejected(AdminResult::Invalid, format!("{error:#}"))))
    };
    if let ["export", arguments @ ..] = &arguments[..] {
        return Ok(export::run(args, arguments).unwrap_or_else(invalid));
    }
    let operation = match input::read(&arguments) {
        Ok(Input::Operation(operation)) => operation,
        Ok(Input::LargeFile(text)) => return Ok(parts::apply(args, &text).unwrap_or_else(invalid)),
        Err(error) => return Ok(invalid(error)),
    };
    let request = Request {
        dry_run: args.dry_run,
        ..Request::new(args.request_id.clone(), caller(), args.address(operation.clone()))
    };
    let mut response = admin::client::send_local(&args.data, &request);
    end_with_reader();
    if response["ok"] != true {
        // Only the leader has a status, but any host has the problems.
        if print::is_status(&operation)
            && response["error"].as_str().is_some_and(|error| error.contains("does not lead"))
        {
            let problems = super::venue_problems::read(&args.data);
            if args.json {
                response["current_problems"] = json!(problems);
            } else {
                super::venue_problems::print(&problems);
            }
        }
        let code = fail(args, &response);
        if !args.json {
            advise(arguments.first().unwrap_or(&""), &response);
        }
        return Ok(code);
    }
    if args.json {
        println!("{response}")
    } else {
        print::response(&operation, &response)?
    }
    // Whoever writes `all` expects `missing`.
    if args.partition.is_none() && response["missing"].is_array() {
        eprintln!(
            "portcullis: this is not the whole venue. To read a part, name it with --partition"
        );
        return Ok(ExitCode::FAILURE);
    }
    Ok(ExitCode::SUCCESS)
}

/// The venue decides what a command is, since it may be of a later release.
fn advise(first_word: &str, response: &Value) {
    let error = response["error"].as_str().unwrap_or_default();
    if error.contains("is not a command") || !is_command(first_word) {
        eprint!("{}", help::advice(first_word).unwrap_or_default());
    }
}

fn caller() -> Caller {
    let user = ["SUDO_USER", "USER", "LOGNAME"].iter().find_map(|name| std::env::var(name).ok());
    Caller::Local(format!("user:{}", user.unwrap_or_else(|| sys::host::user_id().to_string())))
}

fn fail(args: &OperateArgs, response: &Value) -> ExitCode {
    let text = |name: &str| response[name].as_str();
    let is_of_engine =
        text("error").is_none() || response["sequence"].is_u64() && response["problems"].is_null();
    // A retry that does not get through says nothing about the first attempt.
    let is_failed_retry = text("outcome") == Some("unavailable") && args.request_id.is_some();
    let is_unknown = is_failed_retry || text("outcome") == Some("unknown");
    if args.json {
        println!("{response}");
    } else if is_of_engine && !is_unknown {
        println!("{}", vocabulary::rejection(text("result").unwrap_or_default()));
    }
    if !args.json {
        print::warnings(response);
    }
    if let Some(error) = text("error")
        && (!args.json || text("outcome") != Some("rejected"))
    {
        eprintln!("portcullis: {error}");
    }
    if let Some(id) = text("request_id")
        && is_unknown
    {
        eprintln!("To retry safely, run the same command on any host with: --request-id {id}");
    }
    if is_unknown { ExitCode::from(EXIT_UNKNOWN) } else { ExitCode::FAILURE }
}
