//! Decides which partitions a command concerns, and stores those for all of them in the catalog.
//!
//! The catalog keeps the last of each such action. Each sets some state, so executing these in their
//! order gives the same result as executing all. The request that executes one also stores it, in
//! every partition, so an equal entry means that it is done.

use crate::ledger::account_id;
use admin::command::{Command, Resume};
use admin::reference::Phase;
use admin::request::{Action, MassAction, Scope, SetPhase};
use config::planning::store::{Names, document, name_of};
use engine::Engine;
use engine::log::admin_request::Change;
use engine::state::partitions::{partition_of_order, partition_of_trade};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Begins the catalog key of an action.
pub(super) const PREFIX: &[u8] = b"action/";

const ALL_INSTRUMENTS: &str = "*";

/// The partitions in which a command is executed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reach {
    /// It changes the catalog, which the others copy.
    Catalog,
    /// It is a [`SharedAction`].
    Venue,
    /// Each one that is up. A partition that starts later must not get it.
    Running,
    Only(u64),
    /// The one that gets it.
    Local,
}

pub(super) fn reach_of(command: &Command, names: &Names) -> Reach {
    let of_symbol = |symbol: &str| {
        let home = names.instruments.get(symbol).and_then(|number| names.foreign.get(number));
        home.map_or(Reach::Local, |home| Reach::Only((*home).into()))
    };
    match command {
        Command::Create(..) | Command::Set(..) | Command::Apply(_) | Command::Import(_) => {
            Reach::Catalog
        }
        Command::Phase(SetPhase { instrument, .. }) | Command::Resume(Resume { instrument }) => {
            if instrument == ALL_INSTRUMENTS {
                Reach::Venue
            } else {
                of_symbol(instrument)
            }
        }
        Command::MassAction(mass) => mass.instrument.as_deref().map_or(Reach::Venue, of_symbol),
        Command::Disconnect(_) => Reach::Venue,
        Command::Reopen(_) => Reach::Running,
        Command::Uncross(uncross) => of_symbol(&uncross.instrument),
        Command::Reference(set) => of_symbol(&set.instrument),
        Command::Position(set) => of_symbol(&set.instrument),
        Command::Bust(bust) => Reach::Only(partition_of_trade(bust.trade_id)),
        Command::CancelOrder(cancel) => Reach::Only(partition_of_order(cancel.order_id)),
        Command::Transfer(it) => {
            it.from_partition.map_or(Reach::Local, |it| Reach::Only(it.into()))
        }
        Command::Ledger(_)
        | Command::Deposit(_)
        | Command::Withdraw(_)
        | Command::Reverse(_)
        | Command::Sequence(_)
        | Command::Approve(_)
        | Command::Reject(_) => Reach::Local,
    }
}

/// An action for the whole venue, as the catalog stores it.
#[derive(Clone, Deserialize, Serialize)]
pub(crate) struct SharedAction {
    pub(super) id: String,
    pub(super) author: String,
    pub(super) command: Command,
    /// The schedule has moved on from the phase that it names. Not stored.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_outdated: bool,
    /// When partition 1 has executed it; 0: too long ago to know. Not stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) time_ns: Option<u64>,
}

impl SharedAction {
    pub(super) fn new(id: &str, author: &str, command: Command) -> Self {
        Self { id: id.into(), author: author.into(), command, is_outdated: false, time_ns: None }
    }

    /// In partition 1, for a delivery.
    pub(super) fn read(stored: &[u8], engine: &Engine) -> Self {
        let action = Self::parse(stored);
        let is_outdated = matches!(&action.command, Command::Phase(set) if set.phase != Phase::Halted
            && engine.admin().phase_facts(None).scheduled != Some(set.phase.known()));
        Self { is_outdated, time_ns: Some(Self::time_of(&action.id, engine)), ..action }
    }

    pub(super) fn parse(stored: &[u8]) -> Self {
        serde_json::from_slice(stored).expect("a leader wrote it")
    }

    /// The `time_ns` of the action with this id.
    pub(super) fn time_of(id: &str, engine: &Engine) -> u64 {
        engine.admin().requests.find(id.as_bytes()).map_or(0, |request| request.time)
    }

    pub(super) fn key(&self) -> Vec<u8> {
        [PREFIX, &document(&self.command)].concat()
    }

    pub(super) fn stored(&self) -> Vec<u8> {
        document(&Self { is_outdated: false, time_ns: None, ..self.clone() }).to_vec()
    }

    /// The step that stores it.
    pub(super) fn step(&self) -> Change {
        let mut step = Change::default();
        step.put(&self.key(), &self.stored());
        step
    }

    /// What a further partition executes. An outdated phase has still lifted the halt.
    pub(super) fn to_execute(&self) -> Command {
        match self.is_outdated {
            true => Command::Resume(Resume { instrument: ALL_INSTRUMENTS.into() }),
            false => self.command.clone(),
        }
    }
}

/// The commands that give a new partition the blocks and the market's phase of this one.
pub(super) fn in_force(engine: &Engine, has_schedule: bool) -> Vec<Command> {
    let accounts = engine.risk().accounts();
    let sessions = engine.sessions();
    let own = sessions.iter().filter(|it| it.blocks.is_switched_off());
    let users = sessions.iter().filter(|it| it.user_blocks.is_switched_off()).map(|it| it.user);
    let firms = accounts.firms().iter().filter(|it| it.party.blocks.is_switched_off());
    let blocked =
        (0..accounts.count()).filter(|at| accounts.get(*at).party.blocks.is_switched_off());
    let targets = (own.map(|it| (Scope::Session, Some(name_of(&it.comp_id)))))
        .chain(BTreeSet::from_iter(users).into_iter().map(|it| (Scope::User, Some(it.to_string()))))
        .chain(firms.map(|it| (Scope::Firm, Some(it.number.to_string()))))
        .chain(blocked.map(|at| (Scope::Account, Some(account_id(engine, at)))))
        .chain(engine.admin().is_venue_blocked().then_some((Scope::Everyone, None)));
    let block = |(scope, target)| {
        let action = Action::Block;
        Command::MassAction(MassAction { action, scope, target, instrument: None, side: None })
    };
    let market = engine.admin().phase_facts(None);
    let lasting = [Phase::Closed, Phase::PreOpen, Phase::OpeningAuction, Phase::ClosingAuction];
    let phase =
        lasting.into_iter().find(|it| !has_schedule && market.scheduled == Some(it.known()));
    let phases = phase.into_iter().chain(market.is_halted.then_some(Phase::Halted));
    let set = |phase| Command::Phase(SetPhase { instrument: ALL_INSTRUMENTS.into(), phase });
    targets.map(block).chain(phases.map(set)).collect()
}
