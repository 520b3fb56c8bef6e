//! Executes the commands whose steps depend on the state. [`plan`] decides what one does.

use crate::caveats::describe_halted;
use crate::commands::Header;
use crate::planned::{Planned, Rejection};
use crate::{Core, Handled, approvals, ledger};
use admin::command::Command;
use admin::reference::Role;
use admin::{Problem, Response};
use config::Config;
use config::planning::phases::{Scheduled, phase_after};
use config::planning::store::Store;
use engine::Engine;
use engine::rules::admin::cancel::order_to_cancel;
use engine::state::book::slot::OrderId;
use engine::state::inspection::has_expired;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, EntityStatus, Phase};

/// # Errors
/// It is not permitted or not valid.
pub fn plan(
    command: &Command,
    author: &str,
    role: Role,
    store: &Store,
    engine: &Engine,
    host: &Config,
) -> Result<Planned, Rejection> {
    match command {
        Command::CancelOrder(cancel) => Ok(plan_cancel(cancel.order_id, engine)),
        Command::Uncross(uncross) => crate::auctions::plan_uncross(uncross, store, engine),
        Command::Reopen(_) => crate::recovery::plan_reopen(engine),
        Command::Resume(resume) => plan_resume(&resume.instrument, store, engine, host),
        Command::Reverse(entry) => ledger::plan_reversal(entry, author, &store.names, engine),
        Command::Approve(it) => approvals::plan(it.approval, Some(author), role, store, engine),
        Command::Reject(it) => approvals::plan(it.approval, None, role, store, engine),
        _ => unreachable!("it is no control"),
    }
}

impl Core {
    pub(crate) async fn control(
        &self,
        header: Header,
        dry_run: bool,
        command: Command,
        role: Role,
    ) -> Handled<Response> {
        let requested = command.clone();
        let author = header.author();
        let planned = self.on_engine(move |catalog, engine| {
            plan(&requested, &author, role, &catalog.store, engine, &catalog.fixed.config)
        });
        match planned.await? {
            Ok(planned @ Planned { edit: Some(_), .. }) => {
                self.change(header, dry_run, |catalog, _| planned.into_draft(&catalog.store)).await
            }
            Ok(Planned { warnings, preview, .. }) if dry_run => {
                let preview = preview.unwrap_or_else(|| Response::of(AdminResult::Done));
                Ok(Response { warnings, ..explain(&command, preview) })
            }
            Ok(Planned { step, mut warnings, .. }) => {
                let response = explain(&command, self.log(header, vec![step]).await?);
                match response.logged_result() {
                    Some(AdminResult::Forbidden) => self.with_details(response).await,
                    _ if response.repeated || !response.ok => Ok(response),
                    _ => {
                        if let Command::Resume(resume) = &command {
                            warnings.extend(self.phase_warnings(&resume.instrument).await);
                        }
                        Ok(Response { warnings, ..response })
                    }
                }
            }
            Err((result, error)) if dry_run => Ok(Response::rejected(result, error)),
            Err((result, error)) => {
                self.reject(header, result, vec![Problem::new(command.name(), error, "")]).await
            }
        }
    }
}

/// Replaces the general explanation of a rejection, if this command has a more exact one.
fn explain(command: &Command, response: Response) -> Response {
    let error = match (command, response.logged_result()) {
        (Command::CancelOrder(_), Some(AdminResult::NotActive)) => {
            "the order was filled or cancelled, or expired"
        }
        (Command::CancelOrder(_), Some(AdminResult::NotFound)) => "no order has had this OrderID",
        (Command::Uncross(_), Some(AdminResult::NotActive)) => {
            "the instrument has no extended auction"
        }
        (Command::Uncross(_), Some(AdminResult::OutOfRange)) => {
            "the price is off the tick, or the auction would trade beyond it; see `show instruments`"
        }
        _ => return response,
    };
    Response { error: Some(error.into()), ..response }
}

fn plan_resume(
    symbol: &str,
    store: &Store,
    engine: &Engine,
    host: &Config,
) -> Result<Planned, Rejection> {
    let only = Some(symbol).filter(|symbol| *symbol != "*");
    let number = only.map_or(Some(0), |symbol| store.names.instruments.get(symbol).copied());
    let unknown = || (AdminResult::UnknownInstrument, format!("there is no instrument {symbol}"));
    let number = number.ok_or_else(unknown)?;
    if number != 0 && has_expired(engine, number as usize - 1) {
        return Err((AdminResult::NotActive, format!("{symbol} has expired")));
    }
    let settings = store.settings(host);
    let only = only.and_then(|symbol| store.instruments.get(symbol));
    let scheduled = Scheduled::at(&settings, store.listed_instruments(), engine, engine.now());
    let phase = scheduled.phase(only).unwrap_or(Phase::Continuous);
    let update = j::PhaseUpdate {
        instrument: number.into(),
        phase: phase.into(),
        lifts_halt: Boolean::True.into(),
        ..Message::ZERO
    };
    let stays_halted = |at: &usize| match engine.admin().instruments.get(*at as u32) {
        _ if has_expired(engine, *at) => false,
        EntityStatus::Active => phase_after(engine, *at, &update) == Phase::Halted,
        status => status == EntityStatus::Suspended,
    };
    let all = engine.instruments();
    let chosen = if number == 0 { 0..all.len() } else { number as usize - 1..number as usize };
    let halted: Vec<usize> = chosen.filter(stays_halted).collect();
    let mut planned = Planned::default();
    planned.step.push(&update);
    planned.warnings.extend(describe_halted(engine, &halted));
    Ok(planned)
}

/// It is always logged: this engine may lag behind the one that has just accepted the order.
fn plan_cancel(order_id: u64, engine: &Engine) -> Planned {
    let preview = match order_to_cancel(engine, OrderId(order_id)) {
        Ok(_) => Response { affected: 1, ..Response::of(AdminResult::Done) },
        Err(result) => Response::of(result),
    };
    let mut planned = Planned { preview: Some(preview), ..Planned::default() };
    planned.step.push(&j::OperatorCancel { order_id: order_id.into(), ..Message::ZERO });
    planned
}
