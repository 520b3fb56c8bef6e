//! The demo's recorder and web gateway. The venue also runs if one of them cannot.

use super::files::{READ_KEY, SECRETS_KEY, VenueFile};
use super::{operate, ports, print_place, spawn};
use crate::server::supervisor::process::{POLL, Supervised, stop_all};
use anyhow::Context;
use app::fetch::Service;
use rustix::process::{Pid, Signal, kill_process_group};
use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command};
use std::time::{Duration, Instant};
use sys::timeouts::with_slack;

const ADMIN_TOKEN: &str = "only-for-the-operator-of-this-demo";
const RECORDER_PORT: u16 = 9007;
const RECORDER_TIMEOUT: Duration = Duration::from_secs(3);
const WEB_PORT: u16 = 8080;

#[derive(Default)]
pub(super) struct Services {
    /// It leads a process group, so that its compilers end with it.
    build: Option<Child>,
    pub(super) running: Vec<Supervised>,
}

impl Services {
    pub(super) fn build(&mut self, command: &str) -> anyhow::Result<()> {
        print_place("web and records", format_args!("they start as soon as they are built"))?;
        self.build = Some(spawn(Command::new("sh").args(["-c", command]).process_group(0))?);
        Ok(())
    }

    /// True once, when the build has succeeded.
    pub(super) fn has_finished_build(&mut self) -> anyhow::Result<bool> {
        let Some(build) = &mut self.build else { return Ok(false) };
        let Some(status) = build.try_wait()? else { return Ok(false) };
        self.build = None;
        if !status.success() {
            tracing::warn!(
                "the build has failed ({status}); the demo runs without web and records"
            );
        }
        Ok(status.success())
    }

    pub(super) fn start(
        &mut self,
        file: &VenueFile,
        data: &Path,
        database: &Path,
    ) -> anyhow::Result<()> {
        let mut records = None;
        match self.start_recorder(file, database) {
            Ok(()) => records = Some(database),
            Err(error) => print_place("records", format_args!("not running: {error:#}"))?,
        }
        if let Err(error) = self.start_web(file, data, records) {
            print_place("web", format_args!("not running: {error:#}"))?;
        }
        Ok(())
    }

    pub(super) fn stop(mut self) -> anyhow::Result<()> {
        if let Some(build) = self.build {
            let _ = kill_process_group(Pid::from_child(&build), Signal::TERM); // It may have ended.
            self.running.push(Supervised::once("the build", build));
        }
        stop_all(self.running)
    }

    fn start_recorder(&mut self, file: &VenueFile, database: &Path) -> anyhow::Result<()> {
        let listen = ports::free_from(file.place, RECORDER_PORT)?;
        let path = database.with_file_name("records.toml");
        let keep_days = file.write_recorder(&path, listen, database)?;
        self.run("portcullis-records", |command| command.arg("run").arg(&path))?;
        await_tables(listen);
        print_place("records", format_args!("the SQLite database {}", database.display()))?;
        if let Some(days) = keep_days {
            print_place(
                "",
                format_args!("older rows expire: keep_days = {days} in {}", path.display()),
            )?;
        }
        Ok(())
    }

    fn start_web(
        &mut self,
        file: &VenueFile,
        data: &Path,
        records: Option<&Path>,
    ) -> anyhow::Result<()> {
        let listen = ports::free_from(file.place, WEB_PORT)?;
        let accounts = data.join("web-accounts.toml");
        file.write_web_accounts(&accounts, data)?;
        create_admin_key(data)?;
        self.run("portcullis-web", |command| {
            command.arg(format!("--listen={listen}")).arg("--accounts").arg(accounts);
            command.arg(format!("--from={}", file.listeners[0].log_stream.listen));
            for (number, further) in (2..).zip(&file.listeners[1..]) {
                command.arg(format!("--partition={number}={}", further.log_stream.listen));
            }
            if let Some(database) = records {
                command.arg("--records").arg(database);
            }
            command.args([
                "--key",
                READ_KEY,
                "--secrets-key",
                SECRETS_KEY,
                "--demo-admin-token",
                ADMIN_TOKEN,
            ])
        })?;
        Ok(print_place(
            "web",
            format_args!("http://{listen}, with the operator console at /operator"),
        )?)
    }

    fn run(
        &mut self,
        program: &str,
        configure: impl FnOnce(&mut Command) -> &mut Command,
    ) -> anyhow::Result<()> {
        let beside = std::env::current_exe()?.with_file_name(program);
        let mut command = Command::new(if beside.exists() { beside } else { program.into() });
        let process = spawn(configure(&mut command)).with_context(|| {
            format!("install {program} beside this program or in PATH (from source: `cargo build`)")
        })?;
        self.running.push(Supervised::once(program, process));
        Ok(())
    }
}

/// Waits until the recorder has created its tables, since the web gateway warns if they are missing.
fn await_tables(recorder: SocketAddr) {
    let deadline = Instant::now() + with_slack(RECORDER_TIMEOUT);
    let service = Service { address: recorder, timeout: RECORDER_TIMEOUT };
    while !service.is_ready() && Instant::now() < deadline {
        std::thread::sleep(POLL);
    }
}

fn create_admin_key(data: &Path) -> anyhow::Result<()> {
    if operate(data).args(["get", "admin-key", "demo"]).output()?.status.success() {
        return Ok(());
    }
    let token = format!("token=text:{ADMIN_TOKEN}");
    let created = operate(data)
        .args(["create", "admin-key", "demo", "role=administrator", &token])
        .output()?;
    if !created.status.success() {
        tracing::warn!(
            "the operator console has no admin key: {}",
            String::from_utf8_lossy(&created.stderr)
        );
    }
    Ok(())
}
