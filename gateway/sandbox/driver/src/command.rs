//! `portcullis sandbox`: runs a sandbox until it is stopped, or sends a control to a running one.

use crate::controls::Control;
use crate::driver::Sandbox;
use crate::options::{DEFAULT_SEED, Options, Service};
use crate::{access, directory, http};
use anyhow::{Context, ensure};
use app::http::Listener;
use serde_json::json;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use std::io::{IsTerminal, Write};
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
#[command(subcommand_value_name = "CONTROL")]
#[command(subcommand_help_heading = "Controls")]
pub struct SandboxArgs {
    #[command(subcommand)]
    command: Option<Control>,
    /// For a control: the `control` address of the sandbox [default: the only running one]
    #[arg(long, global = true, value_name = "ADDRESS", env = "PORTCULLIS_SANDBOX")]
    control: Option<String>,
    /// The secret with which other users and hosts can send controls [default: a random one]
    #[arg(long, global = true, env = "PORTCULLIS_SANDBOX_TOKEN", hide_env_values = true)]
    token: Option<String>,
    #[command(flatten)]
    options: Options,
}

/// Runs the command.
///
/// # Errors
/// The sandbox cannot start or has failed, or the control was rejected.
pub fn run(args: SandboxArgs) -> anyhow::Result<ExitCode> {
    // As a value parser, this would make the error quote the token.
    args.token.as_deref().map(access::check_token).transpose()?;
    let Some(control) = args.command else { return serve(args.options, args.token) };
    ensure!(
        args.options == Options { seed: DEFAULT_SEED, ..Options::default() },
        "a control takes only --control and --token; the other options start a sandbox"
    );
    let address = args.control.map_or_else(directory::only_sandbox, Ok)?;
    let result = http::call(&address, args.token.as_deref(), &control)?;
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

fn serve(options: Options, token: Option<String>) -> anyhow::Result<ExitCode> {
    if options.replay.verify {
        return crate::replay::verify(options, &*stop_on_signals()?);
    }
    let stop = stop_on_signals()?;
    let address = options.address(Service::Control);
    let listener =
        Listener::open(address).with_context(|| format!("cannot listen on {address}"))?;
    let address = listener.address;
    let mut sandbox = Sandbox::start(options, Some(address))?;
    let token = token.unwrap_or_else(admin::secrets::random_id);
    let (server, requests) = http::serve(listener, token.clone(), sandbox.proxy.waker()?)?;
    sandbox.directory.announce(address)?;
    let mut ready = sandbox.addresses();
    ready["control"] = json!(format!("http://{address}"));
    ready["token"] = json!(token);
    writeln!(std::io::stdout(), "{ready}")?;
    if std::io::stdout().is_terminal() {
        eprintln!("The sandbox is ready; Ctrl-C stops it. Controls: portcullis sandbox --help");
    }
    while !stop.load(Ordering::Relaxed) {
        for (control, id) in requests.try_iter() {
            if matches!(control, Control::Stop {}) {
                drop(sandbox);
                server.respond(id, http::response(Ok(json!({}))));
                return Ok(ExitCode::SUCCESS);
            }
            server.respond(id, http::response(sandbox.execute(control)));
        }
        sandbox.turn(Duration::MAX)?;
    }
    Ok(ExitCode::SUCCESS)
}
