//! `portcullis messages`: prints the FIX message log with the names of tags.

use acceptors::message_log::FILES;
use anyhow::{Context, ensure};
use codecs::fix::versions::tag_name;
use std::fs::File;
use std::io::{BufRead, BufReader, ErrorKind, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Print the raw FIX messages of sessions that have `message_log`.
#[derive(Clone, Debug, clap::Args)]
pub struct MessagesArgs {
    /// CompID of a session; default: all sessions.
    session: Option<String>,
    /// Data directory of the venue.
    #[arg(long, value_name = "DIR", default_value = "portcullis-data")]
    data: PathBuf,
    /// Keep printing new messages.
    #[arg(long, short)]
    follow: bool,
    /// Print tags without their names.
    #[arg(long)]
    raw: bool,
}

/// Runs the command.
///
/// # Errors
/// There is no message log, or it cannot be read.
pub fn run(args: &MessagesArgs) -> anyhow::Result<ExitCode> {
    super::end_with_reader();
    let (data, [older, path]) = (args.data.display(), FILES.map(|name| args.data.join(name)));
    ensure!(args.data.is_dir(), "{data}: no such directory\n  fix: name the venue's with --data");
    let (mut older, mut current, mut line) = (open(&older)?, open(&path)?, String::new());
    ensure!(
        args.follow || current.is_some() || older.is_some(),
        "{data}: no message has been logged on this host\n  fix: `portcullis operate set session \
         COMPID message_log=true`; in a cluster, read the log on the leader"
    );
    print(args, older.as_mut(), &mut String::new())?;
    loop {
        // Checked first, so that a replaced file is read to its end.
        let inode =
            current.as_ref().and_then(|file| file.get_ref().metadata().ok()).map(|of| of.ino());
        let is_replaced = path.metadata().is_ok_and(|now| Some(now.ino()) != inode);
        print(args, current.as_mut(), &mut line)?;
        if !args.follow {
            return Ok(ExitCode::SUCCESS);
        }
        if is_replaced {
            current = open(&path)?;
        } else {
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

fn open(path: &Path) -> anyhow::Result<Option<BufReader<File>>> {
    match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        file => Ok(Some(BufReader::new(file.with_context(|| path.display().to_string())?))),
    }
}

/// Prints all complete lines. An incomplete one stays in `line`.
fn print(
    args: &MessagesArgs,
    file: Option<&mut BufReader<File>>,
    line: &mut String,
) -> anyhow::Result<()> {
    let (Some(file), mut out) = (file, std::io::stdout().lock()) else { return Ok(()) };
    while file.read_line(line)? > 0 && line.ends_with('\n') {
        let words: Vec<&str> = line.splitn(5, ' ').collect();
        match words[..] {
            [_, session, ..]
                if session != "*" && args.session.as_ref().is_some_and(|only| only != session) => {}
            [time, session, port, direction, message] if !args.raw => {
                let fields: Vec<String> = message.split('|').map(with_name).collect();
                write!(out, "{time} {session} {port} {direction} {}", fields.join("|"))?;
            }
            _ => out.write_all(line.as_bytes())?,
        }
        line.clear();
    }
    Ok(())
}

fn with_name(field: &str) -> String {
    let named = field
        .split_once('=')
        .and_then(|(tag, value)| Some(format!("{}({tag})={value}", tag_name(tag.parse().ok()?)?)));
    named.unwrap_or_else(|| field.into())
}
