//! The closed request types, and their conversions.

use crate::entity::{Fields, Key, Kind};
use crate::reference::Role;
use crate::request::{
    Bust, Caller, Disconnect, Funds, LedgerEntry, MassAction, Query, SetPhase, SetPosition,
    SetReferencePrice, SetSequence,
};
use crate::{command, envelope};
use anyhow::bail;
use serde::{Deserialize, Serialize};

#[derive(Clone, Deserialize, Serialize)]
#[deprecated(note = "use `envelope::Request`")]
pub struct Request {
    pub id: String,
    pub is_id_given: bool,
    pub caller: Caller,
    pub dry_run: bool,
    pub operation: Operation,
}

impl Request {
    pub fn new(id: Option<String>, caller: Caller, operation: Operation) -> Self {
        Self {
            is_id_given: id.is_some(),
            id: id.unwrap_or_else(crate::secrets::random_id),
            caller,
            dry_run: false,
            operation,
        }
    }

    pub fn is_command(&self) -> bool {
        envelope::Request::from(self.clone()).is_command()
    }
}

#[derive(Clone, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
#[deprecated(note = "use `envelope::Operation`")]
pub enum Operation {
    Command(Command),
    Query(Query),
    Words(String),
}

#[derive(Clone, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
#[deprecated(note = "use `command::Command`")]
pub enum Command {
    Create(Kind, Fields),
    Set(Key, Fields),
    Apply(Fields),
    Import(Fields),
    Position(SetPosition),
    Ledger(LedgerEntry),
    Deposit(Funds),
    Withdraw(Funds),
    Phase(SetPhase),
    Reference(SetReferencePrice),
    MassAction(MassAction),
    Bust(Bust),
    Disconnect(Disconnect),
    Sequence(SetSequence),
}

impl Command {
    pub fn is_permitted(&self, role: Role) -> bool {
        role == self.role() || role == Role::Administrator
    }

    pub fn role(&self) -> Role {
        command::Command::from(self.clone()).role()
    }
}

impl From<Command> for command::Command {
    fn from(command: Command) -> Self {
        match command {
            Command::Create(kind, fields) => Self::Create(kind, fields),
            Command::Set(key, fields) => Self::Set(key, fields),
            Command::Apply(tables) => Self::Apply(tables),
            Command::Import(tables) => Self::Import(tables),
            Command::Position(it) => Self::Position(it),
            Command::Ledger(it) => Self::Ledger(it),
            Command::Deposit(it) => Self::Deposit(it),
            Command::Withdraw(it) => Self::Withdraw(it),
            Command::Phase(it) => Self::Phase(it),
            Command::Reference(it) => Self::Reference(it),
            Command::MassAction(it) => Self::MassAction(it),
            Command::Bust(it) => Self::Bust(it),
            Command::Disconnect(it) => Self::Disconnect(it),
            Command::Sequence(it) => Self::Sequence(it),
        }
    }
}

impl From<Request> for envelope::Request {
    fn from(Request { id, is_id_given, caller, dry_run, operation }: Request) -> Self {
        Self { id, is_id_given, caller, dry_run, operation: operation.into() }
    }
}

impl From<Operation> for envelope::Operation {
    fn from(operation: Operation) -> Self {
        match operation {
            Operation::Command(command) => Self::Command(command.into()),
            Operation::Query(query) => Self::Query(query),
            Operation::Words(line) => Self::Words(line),
        }
    }
}

impl TryFrom<command::Command> for Command {
    type Error = anyhow::Error;

    fn try_from(command: command::Command) -> anyhow::Result<Self> {
        use command::Command as Current;
        Ok(match command {
            Current::Create(kind, fields) => Self::Create(kind, fields),
            Current::Set(key, fields) => Self::Set(key, fields),
            Current::Apply(tables) => Self::Apply(tables),
            Current::Import(tables) => Self::Import(tables),
            Current::Position(it) => Self::Position(it),
            Current::Ledger(it) => Self::Ledger(it),
            Current::Deposit(it) => Self::Deposit(it),
            Current::Withdraw(it) => Self::Withdraw(it),
            Current::Phase(it) => Self::Phase(it),
            Current::Reference(it) => Self::Reference(it),
            Current::MassAction(it) => Self::MassAction(it),
            Current::Bust(it) => Self::Bust(it),
            Current::Disconnect(it) => Self::Disconnect(it),
            Current::Sequence(it) => Self::Sequence(it),
            other => bail!("`{}` needs `admin::command::Command`", other.name()),
        })
    }
}

impl TryFrom<envelope::Operation> for Operation {
    type Error = anyhow::Error;

    fn try_from(operation: envelope::Operation) -> anyhow::Result<Self> {
        Ok(match operation {
            envelope::Operation::Command(command) => Self::Command(command.try_into()?),
            envelope::Operation::Query(query) => Self::Query(query),
            envelope::Operation::Words(line) => Self::Words(line),
            _ => bail!("the operation needs `admin::envelope::Operation`"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::words::later_command;
    use serde_json::json;

    #[test]
    fn a_later_command_arrives_typed_and_reaches_an_earlier_host_as_its_line() {
        for line in [
            "cancel order 7",
            "resume *",
            "uncross ACME 120",
            "reopen",
            "approve 5",
            "reject 5",
            "reverse transfer 1.5 USD from=1/A hold=h reference=r to=1/B",
        ] {
            let command = later_command(line).unwrap().unwrap();
            let operation = envelope::Operation::Command(command.clone());
            let mut wire =
                json!(envelope::Request::new(None, Caller::Local("a".into()), operation));
            let earlier = Request::deserialize(&wire).unwrap().operation;
            assert!(matches!(earlier, Operation::Words(words) if words == line), "{line}");
            wire["operation"]["words"] = "not read".into();
            let typed = envelope::Request::deserialize(&wire).unwrap().operation;
            assert!(matches!(typed, envelope::Operation::Command(it) if it == command), "{line}");
        }
    }

    #[test]
    fn a_retry_has_the_digest_of_earlier_versions() {
        let content = |command: command::Command| json!(command.content()).to_string();
        assert_eq!(content(later_command("approve 5").unwrap().unwrap()), r#"{"approval":5}"#);
        let bust = crate::words::market_command("bust 5").unwrap();
        assert_eq!(content(bust.clone().into()), json!(bust).to_string());
    }
}
