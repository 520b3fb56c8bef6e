//! Applies admin requests: operator commands with an id, an author and a stored result.
//!
//! Each step of a request yields one `AdminAnswer`, and the last one an `AdminFinished`. The steps of
//! a duplicate, and those after a failed one, are skipped. `log/admin_request.rs` has the encoding.
//!
//! Next: `validation.rs` (definitions), `ledger.rs` with `gate.rs`, `status.rs`, `terms.rs`,
//! `reversals.rs`, `approvals.rs`, `sessions.rs`, `cancel.rs`, `rename.rs`, `audit.rs`,
//! `preview.rs`.
//!
//! **Trading state.** Status, halts and the scheduled phase are separate facts, from which
//! `rules/market/halts.rs` derives each phase. The venue's block is cached in the sessions, so an
//! order reads one word.
//!
//! **Money.** Every ledger entry, reversal and first deposit passes `rules/admin/gate.rs`, which
//! the planner calls too. Old references are sorted 28-byte records in chunks without spare room
//! (`state/admin/old_references.rs`).

pub mod approvals;
pub(crate) mod audit;
pub mod cancel;
pub mod gate;
pub mod ledger;
mod preview;
pub mod rename;
pub mod reversals;
mod sessions;
mod status;
mod terms;
pub mod validation;

use crate::log::admin_request::{DATA_AT, next_entry};
use crate::log::event::{Addressed, CONTROL};
use crate::log::output::Output;
use crate::old_rules::commands::exists_under;
use crate::rules::session::inbound::Inbound;
use crate::state::admin::requests::{Open, Request};
use crate::state::engine::Engine;
use crate::state::partitions::debits::Wakening;
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean};
use validation::Validator;

impl Engine {
    /// Applies the commands that exist only for admin requests, and vets the other steps. `false`:
    /// the caller must apply the command.
    pub(crate) fn on_admin_command(&mut self, command: Inbound<'_>, sink: &mut Output<'_>) -> bool {
        self.context.begin_operator_command(command.conn());
        let result_so_far = self.open_admin_request().map(|open| open.result);
        let result = match (command.template, result_so_far) {
            (j::AdminRequest::TEMPLATE_ID, _) => {
                self.begin_admin_request(command.get(), sink);
                return true;
            }
            (j::AdminData::TEMPLATE_ID, _) => {
                self.stage_admin_data(command);
                return true;
            }
            (j::AdminCommit::TEMPLATE_ID, None) => AdminResult::Done,
            (_, None) => return false,
            (_, Some(AdminResult::Done)) if self.hold_debit(command, sink) => return true,
            (_, Some(AdminResult::Done)) => match self.apply_admin_step(command, sink) {
                Some(result) => result,
                None => return false,
            },
            (_, Some(_)) => AdminResult::Skipped,
        };
        self.send_admin_result(result, 0, sink);
        // A first deposit or a control that waits must not keep other changes from being stored.
        if result == AdminResult::Forbidden
            && (j::Transfer::read(command.bytes)
                .is_ok_and(|transfer| transfer.initial == Boolean::True.into())
                || command.template == j::ControlLoosen::TEMPLATE_ID)
            && let Some(open) = self.open_admin_request()
        {
            open.result = AdminResult::Done;
        }
        true
    }

    /// Applies a step that ends at once. `None`: the caller applies the command.
    pub(crate) fn apply_admin_step(
        &mut self,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> Option<AdminResult> {
        if let Err(error) = Validator::under(self, self.rules).check(command.bytes) {
            return Some(error.result());
        }
        let done = |result: Result<(), AdminResult>| result.err().unwrap_or(AdminResult::Done);
        Some(match command.template {
            j::AdminCommit::TEMPLATE_ID => self.commit_admin_data(command.get()),
            j::StatusSet::TEMPLATE_ID => {
                let set = command.get::<j::StatusSet>();
                let instrument =
                    fill_text(text(&set.name)).and_then(|name| self.find_instrument(&name));
                done(self.publishing_description_changes(instrument, sink, |engine| {
                    engine.on_status_set(set)
                }))
            }
            j::LedgerPost::TEMPLATE_ID => done(self.on_ledger_post(&command.read())),
            j::Transfer::TEMPLATE_ID => self.on_transfer(&command.read()),
            j::SessionControl::TEMPLATE_ID => done(self.on_session_control(command.get(), sink)),
            template if !exists_under(template, self.rules) => return None,
            j::AssetDefine::TEMPLATE_ID => self.on_asset_define(command.get()),
            j::InstrumentTerms::TEMPLATE_ID => {
                let instrument = self.find_instrument(&command.get::<j::InstrumentTerms>().symbol);
                done(self.publishing_description_changes(instrument, sink, |engine| {
                    engine.on_instrument_terms(command.get())
                }))
            }
            j::TickBandDefine::TEMPLATE_ID => {
                let instrument = self.find_instrument(&command.get::<j::TickBandDefine>().symbol);
                done(self.publishing_description_changes(instrument, sink, |engine| {
                    engine.on_tick_band(command.get())
                }))
            }
            j::PositionLimitDefine::TEMPLATE_ID => done(self.on_position_limit(command.get())),
            j::PositionAdjust::TEMPLATE_ID => done(self.on_position_adjust(command.get())),
            j::InstrumentRename::TEMPLATE_ID => {
                done(self.on_instrument_rename(command.get(), sink))
            }
            j::AssetControls::TEMPLATE_ID => done(self.on_asset_controls(command.get())),
            j::BustControls::TEMPLATE_ID => {
                let controls = command.get::<j::BustControls>();
                self.admin.controls.approves_busts =
                    controls.needs_approval == Boolean::True.into();
                AdminResult::Done
            }
            j::LedgerReverse::TEMPLATE_ID => {
                let cancelled = self.on_ledger_reverse(command.get(), sink);
                done(cancelled.map(|count| self.count_affected(count)))
            }
            j::ApprovalSet::TEMPLATE_ID => done(self.on_approval_set(command.get())),
            j::DailyLimitSet::TEMPLATE_ID => done(self.on_daily_limit(command.get())),
            j::ApprovalExpirySet::TEMPLATE_ID => done(self.on_approval_expiry(command.get())),
            j::ApprovalsExpire::TEMPLATE_ID => {
                self.expire_approvals();
                AdminResult::Done
            }
            j::ControlLoosen::TEMPLATE_ID => done(self.on_control_loosen(command.get())),
            j::BalanceSet::TEMPLATE_ID => done(self.on_balance_set(command.get())),
            j::InstrumentArchive::TEMPLATE_ID => {
                let instrument =
                    self.known_instrument(command.get::<j::InstrumentArchive>().instrument.get());
                done(self.publishing_description_changes(instrument.ok(), sink, |engine| {
                    engine.on_instrument_archive(command.get())
                }))
            }
            j::AssetRename::TEMPLATE_ID => done(
                self.risk.rename_asset(command.get()).map(|()| self.announce_instruments_again()),
            ),
            j::PartitionTransfer::TEMPLATE_ID => done(self.on_partition_transfer(command.get())),
            _ => return None,
        })
    }

    fn open_admin_request(&mut self) -> Option<&mut Open> {
        self.admin.requests.open.get_mut(&self.context.operator().admin_ticket())
    }

    fn current_admin_request(&mut self) -> Option<&mut Request> {
        let seq = self.open_admin_request()?.seq;
        self.admin.requests.by_seq.get_mut(&seq)
    }

    fn begin_admin_request(&mut self, begin: &j::AdminRequest, sink: &mut Output<'_>) {
        let ticket = self.context.operator().admin_ticket();
        let steps_left = begin.steps.get();
        assert!(ticket != 0 && steps_left != 0, "a request has a ticket and steps");
        let id = text(&begin.request_id);
        let digest = begin.digest.get();
        if self.rules.compacts_ledger() {
            self.admin.compact_ledger(self.now);
        }
        let requests = &mut self.admin.requests;
        requests.evict_expired(self.now);

        // A known id gets its first result. Only an interrupted request runs again.
        let first = requests
            .find(id)
            .filter(|first| first.digest != digest || first.result != AdminResult::Interrupted);
        if let Some(first) = first {
            let mut finished =
                j::AdminFinished { repeated: Boolean::True.into(), ..finished(first) };
            if first.digest != digest {
                finished.result = AdminResult::RequestIdReused.into();
                finished.affected = 0.into();
            }
            requests.open.insert(
                ticket,
                Open { seq: 0, steps_left, result: AdminResult::Skipped, data: Vec::new() },
            );
            return self.send_admin_finished(&finished, sink);
        }
        requests.open.insert(
            ticket,
            Open { seq: self.seq, steps_left, result: AdminResult::Done, data: Vec::new() },
        );
        requests.insert(Request {
            seq: self.seq,
            time: self.now,
            id: id.into(),
            author: text(&begin.author).into(),
            digest,
            result: AdminResult::InProgress,
            affected: 0,
            notes: Vec::new(),
            observed: Vec::new(),
        });
    }

    fn stage_admin_data(&mut self, command: Inbound<'_>) {
        let bytes = command.get::<j::AdminData>().bytes.get() as usize;
        if let Some(open) =
            self.open_admin_request().filter(|open| open.result == AdminResult::Done)
        {
            open.data.extend(&command.bytes[DATA_AT..][..bytes]);
        }
    }

    /// Writes the staged entries to the catalog. An entry without a key is a note of the request.
    fn commit_admin_data(&mut self, commit: &j::AdminCommit) -> AdminResult {
        let data = std::mem::take(
            &mut self.open_admin_request().expect("a step has an open admin request").data,
        );
        let mut rest = data.as_slice();
        while let Some((key, value)) = next_entry(&mut rest) {
            if !key.is_empty() {
                self.admin.catalog.put(key, value);
            } else if let Some(request) = self.current_admin_request() {
                request.notes.push(value.into());
            }
        }
        commit.result.known().unwrap_or(AdminResult::OutOfRange)
    }

    /// Counts orders that the current request cancels.
    pub(crate) fn count_affected(&mut self, orders: u32) {
        if let Some(request) = self.current_admin_request() {
            request.affected += orders;
        }
    }

    /// Reports the result of a step. `false`: the current command belongs to no request.
    pub(crate) fn finish_admin_step(
        &mut self,
        result: AdminResult,
        affected: u32,
        sink: &mut Output<'_>,
    ) -> bool {
        let Some(open) = self.open_admin_request() else { return false };
        debug_assert!(open.steps_left > 0, "a request is closed with its last step");
        open.steps_left -= 1;
        if open.result == AdminResult::Done {
            open.result = result;
        }
        let outcome = (open.steps_left == 0).then_some(open.result);
        self.emit_event(
            CONTROL,
            &j::AdminAnswer { result: result.into(), affected: affected.into() },
            sink,
        );
        if let Some(request) = self.current_admin_request() {
            request.affected += affected;
            if let Some(outcome) = outcome {
                request.result = outcome;
                let finished = finished(request);
                self.send_admin_finished(&finished, sink);
            }
        }
        if outcome.is_some() {
            self.admin.requests.open.remove(&self.context.operator().admin_ticket());
        }
        true
    }

    fn send_admin_finished(&mut self, finished: &j::AdminFinished, sink: &mut Output<'_>) {
        let mut head = CONTROL;
        head.address(self.context.operator());
        self.emit_event(head, finished, sink);
    }

    /// Marks the open request as interrupted when a new term begins. There is at most one, because
    /// a leader logs one request after another and the backlog has been finished. Waiting debits
    /// end in their turns.
    pub(crate) fn interrupt_admin_requests(&mut self, sink: &mut Output<'_>) {
        self.admin.revoked.clear();
        self.wake_debits(|_| true, Wakening::Expired);
        let debits = &self.partitions.debits.waiting;
        let others =
            self.admin.requests.open.extract_if(.., |ticket, _| !debits.contains_key(ticket));
        for (_, open) in Vec::from_iter(others) {
            if let Some(request) = self.admin.requests.by_seq.get_mut(&open.seq) {
                request.result = AdminResult::Interrupted;
                let finished = finished(request);
                self.emit_event(CONTROL, &finished, sink);
            }
        }
    }
}

fn finished(request: &Request) -> j::AdminFinished {
    j::AdminFinished {
        seq: request.seq.into(),
        affected: request.affected.into(),
        result: request.result.into(),
        repeated: Boolean::False.into(),
    }
}
