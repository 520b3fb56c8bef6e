//! Describes a truncation to the operator: dropped commands, changed files and the next steps.

use crate::cli::journal::audit::Trail;
use crate::cli::journal::{Schema, grouped, time_text};
use engine::Engine;
use engine::log::BatchRef;
use engine::log::command::head;
use sbe_schemas::header::{Message, header, text};
use sbe_schemas::journal as j;
use std::collections::BTreeMap;
use std::io::{self, Write};
use storage::truncation::{FileChange, RETIRED_MEMBERS, Truncation};

/// Commands without a session that the operator never needs to repeat.
const ROUTINE: [u16; 26] = [
    j::LinkEpoch::TEMPLATE_ID,
    j::LinkPosition::TEMPLATE_ID,
    j::LinkHandover::TEMPLATE_ID,
    j::LinkVolume::TEMPLATE_ID,
    j::LinkReports::TEMPLATE_ID,
    j::FundsRecall::TEMPLATE_ID,
    j::LinkAsk::TEMPLATE_ID,
    j::LinkCensus::TEMPLATE_ID,
    j::LinkFetch::TEMPLATE_ID,
    j::LinkRefund::TEMPLATE_ID,
    j::LinkHalt::TEMPLATE_ID,
    j::LinkRecap::TEMPLATE_ID,
    j::LinkStall::TEMPLATE_ID,
    j::LinkDebt::TEMPLATE_ID,
    j::ReferenceClaim::TEMPLATE_ID,
    j::TimersHold::TEMPLATE_ID,
    j::IdsSkip::TEMPLATE_ID,
    j::RecoverySet::TEMPLATE_ID,
    j::LinkPeer::TEMPLATE_ID,
    j::AdminData::TEMPLATE_ID,
    j::AdminCommit::TEMPLATE_ID,
    j::Tick::TEMPLATE_ID,
    j::TermStarted::TEMPLATE_ID,
    j::TermReady::TEMPLATE_ID,
    j::LogoutAll::TEMPLATE_ID,
    j::SessionWindow::TEMPLATE_ID,
];

/// A summary of the dropped batches.
#[derive(Default)]
pub(super) struct Dropped {
    /// The log cannot be read after these batches.
    pub(super) ends_in_damage: bool,
    commands: u64,
    first_time: Option<u64>,
    last_time: u64,
    by_template: BTreeMap<u16, u64>,
    by_session: BTreeMap<u32, u64>,
    /// Transfers, operator commands and definitions, in full, each with the asset that it moves.
    administrative: Vec<(String, Option<[u8; 8]>)>,
    trail: Trail,
    /// The audit notes of admin requests.
    audit: Vec<String>,
}

impl Dropped {
    /// Takes a batch that stays: a request that begins in it may end in a dropped one.
    pub(super) fn keep(&mut self, batch: &BatchRef<'_>) {
        batch.commands().for_each(|command| _ = self.trail.follow(command));
    }

    pub(super) fn add(&mut self, batch: &BatchRef<'_>) {
        self.last_time = batch.header.time.get();
        self.first_time.get_or_insert(self.last_time);
        for (seq, command) in (batch.header.first_seq.get()..).zip(batch.commands()) {
            let template = header(command).map_or(0, |header| header.template_id.get());
            let session = head(command).map_or(0, |head| head.session.get());
            if let Some(notes) = self.trail.follow(command).and_then(|commit| commit.notes()) {
                self.audit.extend(notes.lines().iter().map(|line| format!("{seq} {line}")));
            }
            self.commands += 1;
            *self.by_template.entry(template).or_default() += 1;
            if session != 0 {
                *self.by_session.entry(session).or_default() += 1;
            } else if !ROUTINE.contains(&template) {
                let mut line = format!("{seq} ");
                let _ = j::describe(command, &mut line); // Writing to a string cannot fail.
                let asset = j::Transfer::read(command).map(|transfer| transfer.asset);
                let asset = asset.or_else(|_| j::LedgerPost::read(command).map(|post| post.asset));
                let asset = asset.or_else(|_| j::LedgerReverse::read(command).map(|it| it.asset));
                let asset = asset.or_else(|_| j::BalanceSet::read(command).map(|it| it.asset));
                let asset =
                    asset.or_else(|_| j::PartitionTransfer::read(command).map(|it| it.asset));
                self.administrative.push((line, asset.ok()));
            }
        }
    }
}

/// Prints the preview. `engine` has the state at the end of the truncated log.
pub(super) fn print(
    truncation: &Truncation,
    dropped: &Dropped,
    engine: &Engine,
    out: &mut impl Write,
) -> io::Result<()> {
    let first = truncation.last_seq() + 1;
    if dropped.ends_in_damage {
        let damaged = first + dropped.commands;
        writeln!(
            out,
            "Drops the damaged end of the log: all commands from sequence {damaged} on."
        )?;
        writeln!(out, "They cannot be listed. The records or a standby may have them.")?;
    }
    if dropped.commands > 0 {
        print_commands(first, dropped, engine, out)?;
    }
    writeln!(out, "\nFiles:")?;
    for (path, change) in &truncation.changes {
        let action = match change {
            FileChange::Remove => "remove",
            FileChange::ZeroFrom(_) | FileChange::Shorten { .. } => "shorten",
            FileChange::Replace(_) | FileChange::Create(_) => "write",
        };
        writeln!(out, "  {action:<8} {}", path.display())?;
    }
    print_next_steps(truncation, out)
}

fn print_commands(
    first: u64,
    dropped: &Dropped,
    engine: &Engine,
    out: &mut impl Write,
) -> io::Result<()> {
    let count = dropped.commands;
    writeln!(out, "Drops {} commands, sequence {first} to {}", grouped(count), first + count - 1)?;
    let [since, until] = [dropped.first_time.unwrap_or(0), dropped.last_time].map(time_text);
    writeln!(out, "  committed from {since} to {until} UTC\n\nBy type:")?;
    let schema = Schema::journal();
    for (template, count) in &dropped.by_template {
        writeln!(out, "  {:<24} {}", schema.name(*template).unwrap_or("unknown"), grouped(*count))?;
    }
    writeln!(out, "\nBy session, with the last retained sequence numbers:")?;
    for (session, count) in &dropped.by_session {
        let count = grouped(*count);
        let Some(s) = engine.sessions().get(*session as usize - 1) else {
            writeln!(out, "  session {session:<16} {count} (not defined in the retained log)")?;
            continue;
        };
        let name = String::from_utf8_lossy(text(&s.comp_id));
        writeln!(
            out,
            "  {name:<24} {count} (received {}, sent {})",
            s.next_in - 1,
            s.next_out - 1
        )?;
    }
    let lines = &dropped.administrative;
    writeln!(out, "\nDeposits, withdrawals, operator commands and definitions: {}", lines.len())?;
    for (line, asset) in lines {
        // The operator repeats it with the asset's name, and the log has only its code.
        let names = asset.as_ref().map(|code| (text(code), engine.risk().money().name_for(code)));
        match names.filter(|(code, name)| code != name) {
            Some((_, name)) => writeln!(out, "  {line} (asset {})", String::from_utf8_lossy(name))?,
            None => writeln!(out, "  {line}")?,
        }
    }
    writeln!(out, "\nAudit trail of the dropped admin requests, whose changes are undone:")?;
    dropped.audit.iter().try_for_each(|line| writeln!(out, "  {line}"))
}

/// Prints what the truncation leaves to the operator.
pub(super) fn print_next_steps(truncation: &Truncation, out: &mut impl Write) -> io::Result<()> {
    writeln!(
        out,
        "\nAfter the truncation (\"Poison commands\" in docs/troubleshooting.md):\n  \
         - Keep clients out until they reset their sequence numbers. Otherwise they can resend\n    \
         dropped requests or miss reports. They must reconcile their orders and trades.\n  \
         - Repeat the dropped deposits, withdrawals and operator commands that still apply.\n    \
         A key or password whose revocation is dropped works again until you repeat that.\n  \
         - Rebuild standbys and backups that are past sequence {}, and run `portcullis-records rewind`.",
        truncation.last_seq()
    )?;
    if truncation.changes.iter().any(|(path, _)| path.ends_with(RETIRED_MEMBERS)) {
        writeln!(
            out,
            "  - Start this host with --first-host, and the others with empty directories."
        )?;
    }
    Ok(())
}
