//! The operator service for programs that assemble a venue around [`engine::Partition::new`]. The
//! server uses the crate `service` instead.

pub use crate::server::administration::Names;
use crate::server::administration::{delaying_restart, socket};
use crate::server::monitoring::log::set_level;
use crate::server::operator::{OPERATOR, OperatorResponse, QuerySender};
use ::config::Config;
use acceptors::auth::SecretsSender;
use acceptors::back_pressure::Health;
use acceptors::command_ring::{CommandSender, Ring};
use acceptors::order_entry::stage_times::StageReader;
use admin::Response;
use anyhow::ensure;
use app::operator::{COMMAND_TIMEOUT, POLL_INTERVAL};
use codecs::command_slot::Slot;
use engine::log::admin_request::encode;
use sbe_schemas::types::{AdminResult, CommandHead};
use serde_json::{Value, json};
use service::actions;
use service::operator::cluster::{self, Begun, ClusterCommand};
use service::operator::host::{self, HealthRow, HostReply};
use service::operator::show;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Instant;
use storage::membership::Shared;
use sys::local::LocalListener;

/// Serves plain operator commands through a command ring.
#[deprecated(note = "start the venue with `server::startup`, which serves all admin commands")]
pub struct Operator {
    listener: LocalListener,
    config: Config,
    names: Names,
    commands: CommandSender,
    answers: rtrb::Consumer<OperatorResponse>,
    stages: StageReader,
    /// Health of the host.
    pub health: Arc<Health>,
    /// The threads that check secrets.
    pub secrets: Vec<SecretsSender>,
    /// The cluster of this host.
    pub cluster: Option<Arc<Shared>>,
    asker: QuerySender,
    ticket: u32,
}

impl Operator {
    /// Listens on the socket in the data directory.
    ///
    /// # Errors
    /// The socket cannot be created there.
    pub fn open(
        (data, config): (&Path, &super::config::Config),
        names: Names,
        commands: CommandSender,
        answers: rtrb::Consumer<OperatorResponse>,
        stages: StageReader,
        asker: QuerySender,
    ) -> anyhow::Result<Self> {
        let config = config.to_working();
        let names = names.with_assets(config.fixed_asset_codes()?);
        let listener = socket::listen(data)?;
        let (health, secrets, cluster, ticket) = Default::default();
        Ok(Self {
            listener,
            config,
            names,
            commands,
            answers,
            stages,
            health,
            secrets,
            cluster,
            asker,
            ticket,
        })
    }

    /// Serves until `stop` is set.
    pub fn run(mut self, stop: &AtomicBool) {
        while !stop.load(Ordering::Acquire) {
            self.listener.wait(POLL_INTERVAL);
            let Some(mut stream) = self.listener.accept(COMMAND_TIMEOUT) else { continue };
            let result =
                stream.read_line().map_err(Into::into).and_then(|line| self.execute(line.trim()));
            let response =
                result.unwrap_or_else(|error| json!({"ok": false, "error": error.to_string()}));
            let _ = stream.write_line(&response.to_string());
        }
    }

    fn execute(&mut self, line: &str) -> anyhow::Result<Value> {
        Ok(match line.split_once(' ').unwrap_or((line, "")) {
            ("cluster", arguments) => cluster_command(arguments, self.cluster.as_ref()),
            ("status", "") => HealthRow::of(&self.health).table(),
            ("timings", "") => {
                HostReply::Timings { stages: self.stages.json(), conditions: None }.into_json()
            }
            ("log-level", level) => host::done(set_level(level)).into_json(),
            ("show", arguments) => {
                let of =
                    admin::state_table::StateTable::parse(arguments).map_err(anyhow::Error::msg)?;
                let table = self.asker.with(COMMAND_TIMEOUT, move |e| {
                    show::table(&of, e, show::Cursor::default(), show::ROWS_MAX)
                })?;
                let mut table = serde_json::json!(table.map_err(anyhow::Error::msg)?);
                table["ok"] = true.into();
                table
            }
            ("reload-secrets", "") => {
                let secrets = self.config.read_again()?.secrets()?;
                ensure!(
                    self.secrets.iter().all(|thread| thread.replace(secrets.clone())),
                    "the venue is busy"
                );
                json!(Response::of(AdminResult::Done))
            }
            ("add-instruments", "") => self.add_instruments()?,
            _ => json!(self.act(line)?),
        })
    }

    fn add_instruments(&mut self) -> anyhow::Result<Value> {
        let config = self.config.read_again()?;
        let wanted = config.reference_data()?;
        let new = self.asker.with(COMMAND_TIMEOUT, move |engine| wanted.new_instruments(engine))?;
        let new = new.map_err(|refused| self.config.rejection_error(&refused))?;
        new.iter().try_for_each(|define| self.offer(Slot::of(define).bytes()))?;
        let since = Instant::now();
        let last = new.last().map(|define| define.symbol);
        while self.asker.with(COMMAND_TIMEOUT, move |e| {
            last.is_some_and(|last| e.find_instrument(&last).is_none())
        })? {
            ensure!(since.elapsed() < COMMAND_TIMEOUT, "no response from the engine");
        }
        let names = self.asker.with(COMMAND_TIMEOUT, Names::of)?;
        self.names = names.with_assets(config.fixed_asset_codes()?);
        Ok(
            json!({"ok": true, "added": new.iter().map(|define| show::name(&define.symbol)).collect::<Value>()}),
        )
    }

    fn act(&mut self, line: &str) -> anyhow::Result<Response> {
        let step = actions::encode(&admin::words::parse_market_command(line)?, &self.names)?;
        self.ticket += 1;
        let head =
            CommandHead { gateway: OPERATOR.into(), ..CommandHead::for_admin_ticket(self.ticket) };
        self.offer(&encode(head, None, &[step]).concat())?;
        let since = Instant::now();
        while since.elapsed() < COMMAND_TIMEOUT {
            match self.answers.pop() {
                Ok(answer) if answer.ticket == self.ticket => {
                    return Ok(Response {
                        affected: answer.affected,
                        ..Response::of(answer.result)
                    });
                }
                _ => std::thread::sleep(POLL_INTERVAL / 100),
            }
        }
        Ok(Response::unknown("no response from the engine"))
    }

    fn offer(&mut self, slot: &[u8]) -> anyhow::Result<()> {
        ensure!(self.commands.offer(slot), "the engine accepts no commands now; try again");
        self.commands.ring_bell();
        Ok(())
    }
}

fn cluster_command(arguments: &str, shared: Option<&Arc<Shared>>) -> Value {
    let command = ClusterCommand::parse(&arguments.split_whitespace().collect::<Vec<_>>());
    delaying_restart(shared.filter(|_| matches!(command, ClusterCommand::Change(_))), || {
        let change = match cluster::begin(&command, shared.map(Arc::as_ref)) {
            Begun::Rejected(response) => return json!(response),
            Begun::Overview(overview) => return HostReply::Cluster(*overview).into_json(),
            Begun::Pending(change) => change,
        };
        let since = Instant::now();
        while since.elapsed() < cluster::CHANGE_TIMEOUT {
            if let Some(response) = change.outcome() {
                return json!(response);
            }
            std::thread::sleep(cluster::POLL_INTERVAL);
        }
        json!(cluster::timed_out())
    })
}

/// Serves the `cluster` commands on a follower, until it is dropped.
#[deprecated(note = "start the venue with `server::startup`, which serves all admin commands")]
pub struct FollowerDesk(Arc<AtomicBool>, Option<JoinHandle<()>>);

impl FollowerDesk {
    /// Listens on the socket in the data directory.
    ///
    /// # Errors
    /// The socket cannot be created there.
    pub fn open(data: &Path, shared: Arc<Shared>) -> anyhow::Result<Self> {
        let listener = socket::listen(data)?;
        let stop = Arc::<AtomicBool>::default();
        let respond = move |line: &str| match line.trim().strip_prefix("cluster") {
            Some(arguments) => cluster_command(arguments, Some(&shared)),
            None => json!({"ok": false, "error": "this host does not lead"}),
        };
        Ok(Self(
            Arc::clone(&stop),
            Some(sys::threads::thread::spawn("operator", move || {
                socket::serve(&listener, &stop, respond)
            })),
        ))
    }
}

impl Drop for FollowerDesk {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Release);
        let _ = self.1.take().map(JoinHandle::join);
    }
}
