//! Executes a command in the partitions that it concerns, and reports which of them have it.

use super::FIRST;
use super::actions::{Reach, SharedAction, reach_of};
use super::confirmation::Awaited;
use super::differences::moves_instrument;
use super::funds::{Prepared, moves_money};
use super::messages::{Forwarded, Job};
use super::recalls::Turn;
use super::restrictions::record_restriction;
use crate::commands::{Lift, Sharing};
use crate::effects::{add_effects, effects_in};
use crate::reply::{Body, Relayed};
use crate::request::Parsed;
use crate::{Core, Handled};
use admin::command::Command;
use admin::partitions::PartitionOutcome;
use admin::reference::Role;
use admin::request::{LedgerKind, SetPosition};
use admin::{Outcome, Response};
use config::planning::revocation::revoked_by;
use sbe_schemas::types::AdminResult;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;

const REPEAT_INTERVAL: Duration = Duration::from_millis(50);

const SEND_TO_FIRST: &str = "partition 1 owns the reference data, and the others copy it. Send the command there, without --partition";

/// A command on its way through a venue with partitions.
struct VenueCommand<'a> {
    parsed: &'a Arc<Parsed>,
    command: &'a Command,
    author: String,
    role: Role,
}

impl VenueCommand<'_> {
    fn is_dry_run(&self) -> bool {
        self.parsed.request.dry_run
    }

    /// A copy for another partition or thread.
    fn forwarded(&self) -> Forwarded {
        Forwarded {
            id: self.parsed.request.id.clone(),
            dry_run: self.is_dry_run(),
            command: self.command.clone(),
            author: self.author.clone(),
            role: self.role,
        }
    }
}

/// Where a command is executed.
enum Route<'a> {
    /// In this partition, and then as far as it reaches. The lock keeps other commands from its
    /// funds.
    Here { reach: Reach, funds_lock: Option<Turn<'a>> },
    /// Another partition has executed it, or its result was clear without that.
    Answered(Body),
}

/// What this partition has made of a command.
struct Executed {
    response: Response,
    /// The further partitions copy it.
    action: Option<SharedAction>,
}

impl Core {
    pub(crate) async fn command_for_venue(
        &self,
        parsed: &Arc<Parsed>,
        author: String,
        role: Role,
        lift: Option<Lift>,
    ) -> Handled<Body> {
        let request = &parsed.request;
        let command = parsed.command().expect("it is a command");
        let call = VenueCommand { parsed, command, author, role };
        if revoked_by(command).is_some()
            && command.is_permitted(role)
            && !request.dry_run
            && self.partitions().is_none_or(|(own, _)| own == FIRST)
            && self.is_shadow_behind().await
            && let Some(response) = self.revoke_at_once(&request.id, &call.author, command).await?
        {
            let awaited = Awaited::of(call.forwarded(), &response, None);
            return Ok(self.with_copies(Body::Response(response), awaited, false).await);
        }
        let partitions = self.partitions().filter(|_| command.is_permitted(role));
        let Some((own, count)) = partitions else {
            let response = self.command(parsed, call.author, role, None).await?;
            // It may have added the first further partition.
            return Ok(self
                .with_copies(Body::Response(response), Awaited::default(), request.dry_run)
                .await);
        };
        match self.route_command(&call, own, count).await? {
            Route::Answered(body) => Ok(body),
            Route::Here { reach, funds_lock } => {
                let executed = self.execute_routed(&call, reach, own, lift).await?;
                drop(funds_lock);
                Ok(self.await_copies(&call, executed, reach, own).await)
            }
        }
    }

    async fn route_command(
        &self,
        call: &VenueCommand<'_>,
        own: u8,
        count: u8,
    ) -> Handled<Route<'_>> {
        let mut reach = match reach_of(call.command, &self.view().names) {
            Reach::Only(home) if home == u64::from(own) || !(1..=count.into()).contains(&home) => {
                Reach::Local
            }
            reach => reach,
        };
        let mut funds_lock = None;
        if reach == Reach::Local && moves_money(call.command) {
            match self.prepare_funds(&call.forwarded(), own).await? {
                Prepared::Here(lock) => funds_lock = lock,
                Prepared::Elsewhere(holder) => reach = Reach::Only(holder.into()),
                Prepared::Decided(response) => {
                    let response = self.with_cause(*response, call.command).await;
                    return Ok(Route::Answered(Body::Response(response)));
                }
            }
        }
        match reach {
            Reach::Only(home) if own == FIRST => {
                let job = Job::Execute(Box::new(call.forwarded()));
                Ok(Route::Answered(Body::Relayed(Relayed(self.run_job(home as u8, job).await?))))
            }
            Reach::Only(home) => {
                let error = format!(
                    "it concerns partition {home}. Send it to partition 1, without --partition"
                );
                Err(Response::rejected(AdminResult::Invalid, error).into())
            }
            Reach::Catalog if own != FIRST => Err(self.owned_by_first()),
            _ => Ok(Route::Here { reach, funds_lock }),
        }
    }

    async fn execute_routed(
        &self,
        call: &VenueCommand<'_>,
        reach: Reach,
        own: u8,
        lift: Option<Lift>,
    ) -> Handled<Executed> {
        let VenueCommand { parsed, command, ref author, role } = *call;
        let mut action = None;
        let mut step = None;
        if reach == Reach::Venue && own == FIRST {
            let shared = SharedAction::new(&parsed.request.id, author, command.clone());
            step = Some(shared.step());
            action = Some(shared);
        } else if reach == Reach::Venue {
            step = record_restriction(command, self.fixed.host.utc_ns());
        }
        let mut unmatched = Vec::new();
        if own == FIRST && reach == Reach::Running {
            unmatched = self.describe_unmatched_transfers().await?;
        }
        let sharing = Some(Sharing { step, lift });
        let mut response = self.command(parsed, author.clone(), role, sharing).await?;
        if moves_money(command) {
            // A copy of a waiting debit gets the result of the first.
            while response.logged_result() == Some(AdminResult::InProgress) {
                self.io.pause(REPEAT_INTERVAL).await;
                response = self.command(parsed, author.clone(), role, None).await?;
            }
            if response.logged_result() == Some(AdminResult::Interrupted) {
                return Err(self.explain_interruption().await);
            }
        }
        if response.ok {
            response.warnings.extend(unmatched);
        }
        Ok(Executed { response, action })
    }

    /// Completes the response with what the other partitions have made of the command.
    async fn await_copies(
        &self,
        call: &VenueCommand<'_>,
        Executed { mut response, action }: Executed,
        reach: Reach,
        own: u8,
    ) -> Body {
        let command = call.command;
        if own == FIRST && reach == Reach::Running && response.ok {
            return self.with_running_partitions(response, &call.forwarded()).await;
        }
        if own == FIRST && response.ok && moves_instrument(&response) {
            response.warnings.extend(self.describe_differences().await);
        }
        let approves_control =
            matches!(command, Command::Approve(_)) && !response.changes.is_empty();
        if let Some(action) = action.as_ref()
            && call.is_dry_run()
            && response.ok
        {
            self.preview_action_elsewhere(action, call.role, &mut response).await;
        }
        if own == FIRST && (reach != Reach::Local || approves_control) {
            let awaited = Awaited::of(call.forwarded(), &response, action.as_ref());
            return self.with_copies(Body::Response(response), awaited, call.is_dry_run()).await;
        }
        self.with_own_outcome(response, command, reach, own, call.is_dry_run()).await
    }

    /// Executes a command of partition 1 in the others too.
    async fn with_running_partitions(&self, mut response: Response, forwarded: &Forwarded) -> Body {
        response.warnings.extend(crate::losses::describe_adoption(&self.state.borrow().adoption));
        if !forwarded.dry_run {
            let adoption = &mut self.state.borrow_mut().adoption;
            adoption.adopted.clear();
            adoption.reverted.clear();
        }
        for warning in &mut response.warnings {
            *warning = format!("partition {FIRST}: {warning}");
        }
        let mut outcomes = vec![PartitionOutcome::new(FIRST, None)];
        for partition in self.further_partitions() {
            let theirs =
                match self.run_job(partition, Job::Execute(Box::new(forwarded.clone()))).await {
                    Ok(json) => Response::deserialize(json).unwrap_or_else(Response::unknown),
                    Err(failure) => *failure,
                };
            let warnings =
                theirs.warnings.iter().map(|warning| format!("partition {partition}: {warning}"));
            response.warnings.extend(warnings);
            if forwarded.dry_run {
                response.warnings.extend(theirs.error);
            } else {
                let reason =
                    theirs.error.map(|error| format!("{error}; send the command again later"));
                outcomes.push(PartitionOutcome::new(partition, reason));
            }
        }
        response.warnings.extend(self.describe_differences().await);
        let body = Body::Response(response);
        if forwarded.dry_run { body } else { body.with_outcomes(outcomes) }
    }

    pub(crate) fn owned_by_first(&self) -> Box<Response> {
        Response::rejected(AdminResult::Invalid, SEND_TO_FIRST).into()
    }

    /// Completes the response to a command that only this partition has executed.
    async fn with_own_outcome(
        &self,
        mut response: Response,
        command: &Command,
        reach: Reach,
        own: u8,
        is_dry_run: bool,
    ) -> Body {
        let is_for_all = matches!(command, Command::Position(SetPosition { instrument, .. }) if instrument == "*");
        if response.ok && (reach == Reach::Venue || is_for_all) {
            response.warnings.push(scope_warning(own));
        }
        // Fees and holds belong to a partition.
        let is_misplaced = matches!(command, Command::Ledger(entry) if entry.kind != LedgerKind::FeePayout && entry.hold.is_none());
        if response.ok && own != FIRST && is_misplaced {
            response
                .warnings
                .push(format!("it is booked in partition {own}; the ledger needs no --partition"));
        }
        if let Some(error) = response.error.as_mut()
            && own != FIRST
            && response.data.is_some()
        {
            *error += &format!(" (`operate --partition {own}`)");
        }
        if is_dry_run || !response.ok {
            return Body::Response(response);
        }
        let mut outcomes = vec![PartitionOutcome::new(own, None)];
        if let Command::Transfer(transfer) = command {
            outcomes.push(self.await_credit(transfer).await);
        }
        Body::Response(response).with_outcomes(outcomes)
    }

    async fn preview_action_elsewhere(
        &self,
        action: &SharedAction,
        role: Role,
        response: &mut Response,
    ) {
        for partition in self.further_partitions() {
            let SharedAction { id, author, command, .. } = action.clone();
            let job =
                Job::Execute(Box::new(Forwarded { id, dry_run: true, command, author, role }));
            let theirs = self.run_job(partition, job).await.ok();
            match theirs.and_then(|json| Response::deserialize(json).ok()) {
                Some(theirs) if theirs.outcome == Outcome::Done => {
                    response.affected += theirs.affected;
                    if matches!(action.command, Command::Phase(_)) {
                        add_effects(response, effects_in(&theirs));
                        let own_scope = scope_warning(partition);
                        let warnings = theirs.warnings.into_iter();
                        response.warnings.extend(warnings.filter(|it| *it != own_scope));
                    }
                }
                _ => response.warnings.push(format!(
                    "partition {partition} is down or busy, and did not get the request"
                )),
            }
        }
    }
}

fn scope_warning(partition: u8) -> String {
    format!("it applies to partition {partition} only")
}
