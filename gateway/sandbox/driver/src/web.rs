//! The web gateway's process. It follows the venue's log, and sends orders through the proxy.

use crate::members::{DEMO, Members, WEB_SESSION};
use crate::venue::{MEMBER_SECRET, Venue};
use admin::Kind;
use anyhow::{Context, ensure};
use app::fetch::Service;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::Duration;

const PROGRAM: &str = "portcullis-web";
const PROBE_TIMEOUT: Duration = Duration::from_millis(100);

/// Addresses that the web gateway needs.
#[derive(Clone, Copy)]
pub(crate) struct Addresses {
    pub(crate) listen: SocketAddr,
    pub(crate) fix: SocketAddr,
    pub(crate) control: SocketAddr,
    /// Other hosts can connect, so the console does not offer its token.
    pub(crate) is_public: bool,
}

/// Dropping it ends the process.
pub(crate) struct Web {
    process: Child,
    output: BufReader<ChildStdout>,
    address: SocketAddr,
}

impl Web {
    pub(crate) fn start(
        venue: &Venue,
        members: &mut Members,
        addresses: Addresses,
        token: &str,
    ) -> anyhow::Result<Self> {
        members.add_demo(venue)?;
        let key = json!({"name": "console", "role": "administrator", "token": token});
        venue.command(admin::command::Command::Create(
            Kind::AdminKey,
            serde_json::from_value(key)?,
        ))?;
        let Addresses { listen, fix, control, is_public } = addresses;
        let beside = std::env::current_exe()?.with_file_name(PROGRAM);
        let accounts = format!(
            "[venue]\nhosts = [\"{fix}\"]\nsession = \"{WEB_SESSION}\"\n\
             password = \"text:{MEMBER_SECRET}\"\n[[key]]\nkey = \"{DEMO}\"\nsession = \"{DEMO}\"\n\
             secret = \"text:{MEMBER_SECRET}\"\ndemo = true\n"
        );
        let mut process = Command::new(if beside.exists() { beside } else { PROGRAM.into() })
            .args(["--listen", &listen.to_string(), "--sandbox", &control.to_string()])
            .args(["--connections-max", "10000"])
            .args(["--from", &venue.addresses.log_stream.to_string()])
            .args([
                "--secrets-key",
                "env:PORTCULLIS_LOG_KEY",
                "--accounts",
                "env:PORTCULLIS_ACCOUNTS",
            ])
            .args(["--demo-admin-token", token].iter().filter(|_| !is_public))
            .envs(is_public.then_some(("PORTCULLIS_SANDBOX_IS_PUBLIC", "1")))
            .env("PORTCULLIS_LOG_KEY", &venue.secret)
            .env("PORTCULLIS_ACCOUNTS", accounts)
            .process_group(0)
            .stdin(Stdio::piped()) // It ends when this is closed.
            .stdout(Stdio::piped())
            .spawn()
            .with_context(|| format!("--web needs {PROGRAM}, beside this program or in PATH"))?;
        let output = BufReader::new(process.stdout.take().expect("piped"));
        Ok(Self { process, output, address: listen })
    }

    /// Sets a fault, and waits until it applies. The other side is the web gateway's `sandbox/`.
    pub(crate) fn send(&mut self, fault: &Value) -> anyhow::Result<()> {
        let input = self.process.stdin.as_mut().expect("piped");
        let is_applied = input.write_all(format!("{fault}\n").as_bytes()).is_ok()
            && (&mut self.output).lines().map_while(Result::ok).any(|line| line == "applied");
        ensure!(is_applied, "{PROGRAM} has ended; its reason is on standard error");
        Ok(())
    }

    /// Whether it has caught up with the venue and takes orders.
    pub(crate) fn is_ready(&mut self) -> anyhow::Result<bool> {
        let is_running = self.process.try_wait()?.is_none();
        ensure!(is_running, "{PROGRAM} has ended; its reason is on standard error");
        Ok(Service { address: self.address, timeout: PROBE_TIMEOUT }.is_ready())
    }
}

impl Drop for Web {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
