//! Maker-checker: a large ledger entry or a bust waits until a second author approves it.
//!
//! The approving request repeats the command after its `ApprovalSet`. So it is checked again, and
//! readers of the log see it executed like any other.

use crate::state::admin::controls::{Approvable, AssetControls, Pending};
use crate::state::admin::subject::approval_note;
use crate::state::engine::Engine;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean};

/// The permission to execute a command. Pass it to [`Engine::consume_permit`] after success.
#[must_use]
pub(crate) struct Permit(Option<u64>);

impl Engine {
    pub(super) fn on_asset_controls(&mut self, m: &j::AssetControls) -> Result<(), AdminResult> {
        let asset = self.risk.money().find_asset(&m.asset).ok_or(AdminResult::UnknownAsset)?;
        let controls = AssetControls::of(m);
        if controls.approval_above.is_some_and(i128::is_negative) {
            return Err(AdminResult::OutOfRange);
        }
        self.admin.controls.assets.insert(asset, controls);
        Ok(())
    }

    pub(super) fn on_approval_set(&mut self, m: &j::ApprovalSet) -> Result<(), AdminResult> {
        let id = m.approval.get();
        let pending = self.admin.controls.pending.get(&id).ok_or(AdminResult::NotFound)?;
        if m.approves != Boolean::True.into() {
            self.admin.controls.remove(id);
            return Ok(());
        }
        let requester = pending.author.clone();
        let request = self.current_request().expect("it is a step");
        if is_same_author(&requester, &request.author) {
            return Err(AdminResult::Forbidden);
        }
        self.admin.controls.granted = (request.seq, id);
        Ok(())
    }

    /// Lets a command pass if it needs no approval or has one. Otherwise it becomes pending: its result
    /// is `Forbidden`, and a note of its request has its id.
    pub(crate) fn permit(
        &mut self,
        command: Approvable,
        needs_approval: bool,
    ) -> Result<Permit, AdminResult> {
        let request_seq = self.open_request().map(|open| open.seq);
        let controls = &self.admin.controls;
        let (granted_to, granted) = controls.granted;
        let approved = controls.pending.get(&granted).filter(|_| request_seq == Some(granted_to));
        if approved.is_some_and(|approved| approved.command.slot() == command.slot()) {
            return Ok(Permit(Some(granted)));
        }
        let known = controls.find(&command);
        if !needs_approval {
            return Ok(Permit(known));
        }
        let id = known.unwrap_or(self.seq);
        let mut pending =
            Pending { command, time: self.now, request_id: Box::default(), author: Box::default() };
        if let Some(request) = self.current_request() {
            request.notes.push(approval_note(id).into());
            (pending.request_id, pending.author) = (request.id[..].into(), request.author.clone());
        }
        if known.is_none() {
            self.admin.controls.add(id, pending);
        }
        Err(AdminResult::Forbidden)
    }

    /// The command has been executed, so it no longer waits.
    pub(crate) fn consume_permit(&mut self, permit: Permit) {
        if let Permit(Some(id)) = permit {
            self.admin.controls.remove(id);
        }
    }
}

/// Whether two authors are one key or user, on whichever hosts.
pub fn is_same_author(first: &[u8], second: &[u8]) -> bool {
    fn without_host(author: &[u8]) -> &[u8] {
        let host_at = author.iter().rposition(|byte| *byte == b'@');
        // The name of an admin key may contain `@`, and has no host.
        &author[..host_at.filter(|_| !author.starts_with(b"key:")).unwrap_or(author.len())]
    }
    without_host(first) == without_host(second)
}
