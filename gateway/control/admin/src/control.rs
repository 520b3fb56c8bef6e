//! Commands that need rules 15. They travel as [`Operation::Words`], because [`Command`] is public
//! and cannot gain a variant. Unlike other words, an admin key may send them.
//!
//! [`Command`]: crate::Command

use crate::entity::{Fields, fields_of};
use crate::request::Operation;
use crate::tables::Role;
use anyhow::{anyhow, ensure};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A command.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub enum Control {
    /// Lifts a halt.
    Resume(Resume),
}

/// Lifts a halt. Trading continues in the schedule's current phase.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Resume {
    /// Symbol, or `*` for the halt of the whole market.
    pub instrument: String,
}

impl Control {
    /// `None`: the line is another command. An error says how to write it.
    pub fn parse(line: &str) -> Option<anyhow::Result<Self>> {
        let words: Vec<&str> = line.split_whitespace().collect();
        Some(match words[..] {
            ["resume", symbol] => Ok(Self::Resume(Resume { instrument: symbol.into() })),
            ["resume", ..] => Err(anyhow!("write: resume SYMBOL|*")),
            _ => return None,
        })
    }

    /// The operation that sends it.
    ///
    /// # Errors
    /// A value is empty or has a space.
    pub fn operation(&self) -> anyhow::Result<Operation> {
        let arguments = match self {
            Self::Resume(resume) => resume.instrument.clone(),
        };
        let line = format!("{} {arguments}", self.name());
        let is_exact = Self::parse(&line).is_some_and(|read| read.is_ok_and(|read| read == *self));
        ensure!(is_exact, "a value is empty or has a space");
        Ok(Operation::Words(line))
    }

    /// Its name and arguments, for the audit trail.
    pub fn description(&self) -> (String, Fields) {
        (self.name().into(), fields_of(self))
    }

    const fn name(&self) -> &'static str {
        match self {
            Self::Resume(_) => "resume",
        }
    }

    /// Whether a key with this role may send it.
    pub fn is_permitted(&self, role: Role) -> bool {
        role == Role::Administrator
            || match self {
                Self::Resume(_) => role == Role::MarketOperations,
            }
    }
}
