//! `portcullis sandbox`: runs a sandbox until it is stopped, or sends a control to a running one.

use crate::controls::Control;
use crate::driver::Sandbox;
use crate::options::{Options, Service};
use crate::{directory, http};
use anyhow::Context;
use serde_json::json;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use std::io::{IsTerminal, Write};
use std::net::TcpListener;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Run a temporary venue for testing a trading client, or control a running one.
///
/// Without a command it starts a sandbox on free loopback ports, and prints them as one line of
/// JSON when it is ready. It accepts and funds any CompID or API key, with any password or key.
/// The commands are also HTTP requests: POST /COMMAND to the `control` address, with the arguments
/// as a JSON object. Docs: docs/test-your-client.md.
#[derive(Debug, clap::Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_value_name = "CONTROL")]
#[command(subcommand_help_heading = "Controls")]
pub struct SandboxArgs {
    #[command(subcommand)]
    command: Option<Control>,
    /// For a control: the `control` address of the sandbox [default: the only running one]
    #[arg(long, global = true, value_name = "ADDRESS", env = "PORTCULLIS_SANDBOX")]
    control: Option<String>,
    #[command(flatten)]
    options: Options,
}

/// Runs the command.
///
/// # Errors
/// The sandbox cannot start or has failed, or the control was refused.
pub fn run(args: SandboxArgs) -> anyhow::Result<ExitCode> {
    let Some(control) = args.command else { return serve(args.options) };
    let address = args.control.map_or_else(directory::only_sandbox, Ok)?;
    let result = http::call(&address, &control)?;
    writeln!(std::io::stdout(), "{result:#}")?;
    Ok(ExitCode::SUCCESS)
}

/// A flag that SIGINT, SIGTERM and SIGHUP set.
pub(crate) fn stop_on_signals() -> std::io::Result<Arc<AtomicBool>> {
    let stop = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGTERM, SIGHUP] {
        signal_hook::flag::register(signal, Arc::clone(&stop))?;
    }
    Ok(stop)
}

fn serve(options: Options) -> anyhow::Result<ExitCode> {
    if options.replay.verify {
        return crate::replay::verify(options, &*stop_on_signals()?);
    }
    let (stop, address) = (stop_on_signals()?, options.address(Service::Control));
    let listener =
        TcpListener::bind(address).with_context(|| format!("cannot listen on {address}"))?;
    let address = listener.local_addr()?;
    let mut sandbox = Sandbox::start(options, Some(address))?;
    let requests = http::serve(listener, sandbox.proxy.waker()?);
    sandbox.directory.announce(address)?;
    let mut ready = sandbox.addresses();
    ready["control"] = json!(format!("http://{address}"));
    writeln!(std::io::stdout(), "{ready}")?;
    if std::io::stdout().is_terminal() {
        eprintln!("The sandbox is ready; Ctrl-C stops it. Controls: portcullis sandbox --help");
    }
    while !stop.load(Ordering::Relaxed) {
        for (control, caller) in requests.try_iter() {
            if matches!(control, Control::Stop {}) {
                drop(sandbox);
                caller.respond(Ok(json!({})));
                return Ok(ExitCode::SUCCESS);
            }
            caller.respond(sandbox.execute(control));
        }
        sandbox.turn(Duration::MAX)?;
    }
    Ok(ExitCode::SUCCESS)
}
