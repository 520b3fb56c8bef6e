//! Books a ledger reference once in the venue: finds the partition that has it, or its hold.

use super::FIRST;
use super::survey::{ReferenceUse, Survey, use_of_reference};
use crate::{Handled, actions};
use admin::command::Command;
use admin::request::LedgerEntry;
use config::planning::store::Names;
use engine::Engine;

/// The entry of a command, unless its reference is in use here.
pub(super) fn unknown_entry(
    command: &Command,
    own: u8,
    names: &Names,
    engine: &Engine,
) -> Option<LedgerEntry> {
    let (Command::Ledger(entry) | Command::Reverse(entry)) = command else { return None };
    actions::ledger_post(entry, names).ok()?;
    let used = use_of_reference(engine, names, entry, own);
    used.is_none_or(|used| holder_of(used, own) != own).then(|| entry.clone())
}

const fn holder_of(used: ReferenceUse, reporter: u8) -> u8 {
    match used {
        ReferenceUse::ReservedFor(partition) => partition,
        ReferenceUse::Booked | ReferenceUse::BookedOtherwise => reporter,
    }
}

impl Survey {
    /// The other partition that must execute an entry, and why.
    pub(super) fn holder(
        &self,
        entry: &LedgerEntry,
        is_reversal: bool,
        own: u8,
    ) -> Handled<Option<(u8, ReferenceUse)>> {
        let mut uses = self
            .parts
            .iter()
            .filter_map(|part| Some((holder_of(part.reference?, part.partition), part.reference?)));
        let of_hold = self
            .parts
            .iter()
            .rfind(|part| part.has_hold)
            .map(|part| (part.partition, ReferenceUse::ReservedFor(part.partition)));
        let holder = uses.next().or(of_hold);
        let has_first = self.parts.iter().any(|part| part.partition == FIRST);
        if holder.is_none() && (is_reversal || entry.hold.is_some() || !has_first) {
            self.require_all("the reference may be booked there")?;
        }
        Ok(holder.filter(|(partition, _)| *partition != own))
    }
}
