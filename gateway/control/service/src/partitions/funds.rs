//! Makes a command that moves money see the whole account, and the references of the whole venue.
//!
//! The debit of a funded account fetches its funds in the engine
//! (`engine/src/rules/partitions/debits.rs`).
//! Next: `references.rs`, and `recalls.rs` for the others.

use super::FIRST;
use super::messages::Forwarded;
use super::reads::invalid;
use super::recalls::{Needs, Turn};
use super::references::unknown_entry;
use super::survey::{Inquiry, ReferenceUse};
use crate::commands::Header;
use crate::recovery::describe_reconciliation;
use crate::{Catalog, Core, Handled};
use admin::Response;
use admin::command::Command;
use admin::request::LedgerEntry;
use engine::Engine;
use engine::log::admin_request::Change;
use engine::state::partitions::debits::debits_wait;
use engine::state::partitions::funds::{sharing_peers, unheard_peer};
use engine::state::partitions::links;
use sbe_schemas::types::AdminResult;

/// What becomes of a command.
pub(super) enum Prepared<'a> {
    /// This partition executes it.
    Here(Option<Turn<'a>>),
    /// That partition has its reference or its hold.
    Elsewhere(u8),
    Decided(Box<Response>),
}

/// What the other partitions have to do with a command, by the state of this one.
#[derive(Default)]
struct Concerns {
    /// Its entry, unless the reference is in use here.
    entry: Option<LedgerEntry>,
    needs: Needs,
    debits_wait: bool,
}

impl Concerns {
    /// The error says why the command must be sent again later.
    fn of(
        request: &Forwarded,
        own: u8,
        catalog: &Catalog,
        engine: &Engine,
    ) -> Result<Self, String> {
        if let Some(reason) = describe_reconciliation(engine) {
            return Err(reason);
        }
        // A request that is in progress may yet be interrupted.
        let first = engine.admin().requests.find(request.id.as_bytes());
        let has_result = first.is_some_and(|first| {
            !matches!(first.result, AdminResult::Interrupted | AdminResult::InProgress)
        });
        if has_result && !request.dry_run {
            return Ok(Self::default());
        }
        if matches!(request.command, Command::Ledger(_) | Command::Withdraw(_))
            && let Some(peer) = unheard_peer(engine)
        {
            return Err(format!("partition {peer} has not linked since the upgrade; start it"));
        }
        if sharing_peers(engine).next().is_none() {
            return Ok(Self::default());
        }
        Ok(Self {
            entry: unknown_entry(&request.command, own, &catalog.store.names, engine),
            needs: Needs::of(request, catalog, engine),
            debits_wait: debits_wait(engine),
        })
    }
}

/// Whether [`Core::prepare_funds`] must precede a command.
pub(super) const fn moves_money(command: &Command) -> bool {
    matches!(
        command,
        Command::Ledger(_)
            | Command::Withdraw(_)
            | Command::Transfer(_)
            | Command::Reverse(_)
            | Command::Bust(_)
            | Command::Approve(_)
    )
}

impl Core {
    pub(super) async fn prepare_funds(
        &self,
        request: &Forwarded,
        own: u8,
    ) -> Handled<Prepared<'_>> {
        let copy = request.clone();
        let concerns =
            self.on_engine(move |catalog, engine| Concerns::of(&copy, own, catalog, engine));
        let Concerns { entry, needs, mut debits_wait } =
            concerns.await?.map_err(Response::unavailable)?;

        // A further partition also learns here whether all others have the new rules.
        if entry.is_some() || own != FIRST && !needs.is_empty() {
            let is_reversal = matches!(request.command, Command::Reverse(_));
            let inquiry = Inquiry { entry: entry.clone(), ..Inquiry::default() };
            let survey = self.survey(own, inquiry, !request.dry_run && !is_reversal).await?;
            debits_wait &= survey.parts.iter().all(|part| part.debits_wait);
            if let Some(entry) = &entry
                && let Some((holder, used)) = survey.holder(entry, is_reversal, own)?
            {
                return match (used, is_reversal) {
                    _ if own == FIRST => Ok(Prepared::Elsewhere(holder)),
                    (ReferenceUse::Booked, false) => {
                        self.conclude(request, AdminResult::AlreadyBooked).await
                    }
                    (ReferenceUse::BookedOtherwise, false) => {
                        self.conclude(request, AdminResult::ReferenceReused).await
                    }
                    _ => Err(invalid(format!(
                        "it concerns partition {holder}. Send it without --partition"
                    ))),
                };
            }
        }
        if !request.dry_run {
            self.recall_for_reversal(&request.command).await?;
        }
        if needs.is_empty() || debits_wait && needs.are_funded() && !request.dry_run {
            return Ok(Prepared::Here(None));
        }
        self.recall_funds(request, own, needs).await
    }

    /// The response to a debit that the engine has neither covered nor refuted.
    pub(super) async fn explain_interruption(&self) -> Box<Response> {
        let down = self.on_engine(|_, engine| links(engine).find(|link| !link.is_up)).await;
        let error = match down.ok().flatten().map(|link| link.peer) {
            Some(peer) => {
                format!("partition {peer} is down, and the account may have funds or debts there")
            }
            None => "the funds have not arrived from the other partitions; try again".into(),
        };
        Response::unavailable(error).into()
    }

    /// Logs a request with the result that one engine for the whole venue would give it.
    pub(super) async fn conclude(
        &self,
        request: &Forwarded,
        result: AdminResult,
    ) -> Handled<Prepared<'_>> {
        if request.dry_run {
            return Ok(Prepared::Decided(Response::of(result).into()));
        }
        let (name, arguments) = request.command.description();
        let header =
            Header::new(&request.id, &request.author, name, arguments, &request.command.content())?;
        let response = self.log(header, vec![Change::rejection(result)]).await?;
        Ok(Prepared::Decided(response.into()))
    }
}
