//! Maker-checker: a large ledger entry, a bust or a looser control waits until a second author
//! approves it.
//!
//! The approving request repeats the command after its `ApprovalSet`. So it is checked again, and
//! readers of the log see it executed like any other.

use crate::state::admin::approvals::{APPROVAL_HOURS_MAX, Approvable, Decision, Ending, Pending};
use crate::state::admin::controls::AssetControls;
use crate::state::admin::subject::{approval_note, decision_note};
use crate::state::engine::Engine;
use sbe_schemas::types::{AdminResult, Boolean};
use sbe_schemas::{Amount, journal as j};

/// Pending commands that one `ApprovalsExpire` ends.
const EXPIRIES_MAX: usize = 100;

/// The rule that decides whether a command needs an approval.
#[derive(Clone, Copy, Debug)]
pub enum Need {
    /// The venue's settings have decided.
    Fixed(bool),
    /// The limits of an asset, by index, for a positive amount.
    Limits {
        /// The asset.
        asset: u32,
        /// The amount.
        amount: i128,
    },
}

/// The permission to execute a command. Pass it to [`Engine::consume_permit`] after success.
#[must_use]
pub(crate) struct Permit {
    /// The id under which the command waits, and how its execution ends that.
    ends: Option<(u64, Ending)>,
    need: Need,
}

impl Permit {
    pub(crate) fn is_approval(&self) -> bool {
        matches!(self.ends, Some((_, Ending::Approved)))
    }
}

impl Engine {
    pub(super) fn on_asset_controls(
        &mut self,
        command: &j::AssetControls,
    ) -> Result<(), AdminResult> {
        let asset =
            self.risk.money().find_asset(&command.asset).ok_or(AdminResult::UnknownAsset)?;
        let controls = AssetControls::of(command);
        if controls.approval_above.is_some_and(i128::is_negative) {
            return Err(AdminResult::OutOfRange);
        }
        self.admin.controls.assets.insert(asset, controls);
        Ok(())
    }

    pub(super) fn on_daily_limit(&mut self, command: &j::DailyLimitSet) -> Result<(), AdminResult> {
        let asset =
            self.risk.money().find_asset(&command.asset).ok_or(AdminResult::UnknownAsset)?;
        let limits = &mut self.admin.controls.daily.limits;
        match Amount::from(command.amount).mantissa() {
            ..0 => return Err(AdminResult::OutOfRange),
            limit if command.is_limited == Boolean::True.into() => limits.insert(asset, limit),
            _ => limits.remove(&asset),
        };
        Ok(())
    }

    pub(super) fn on_approval_expiry(
        &mut self,
        command: &j::ApprovalExpirySet,
    ) -> Result<(), AdminResult> {
        let hours =
            Some(command.hours.get()).filter(|hours| (1..=APPROVAL_HOURS_MAX).contains(hours));
        self.admin.controls.approvals.hours = hours.ok_or(AdminResult::OutOfRange)?;
        Ok(())
    }

    pub(super) fn on_approval_set(&mut self, command: &j::ApprovalSet) -> Result<(), AdminResult> {
        let id = command.approval.get();
        self.expire_approval_if_due(id);
        let pending =
            self.admin.controls.approvals.pending.get(&id).ok_or(AdminResult::NotFound)?;
        if command.approves != Boolean::True.into() {
            self.end_pending_approval(id, Ending::Rejected);
            return Ok(());
        }
        let requester = pending.author.clone();
        let request = self.current_admin_request().expect("a step has an open admin request");
        if is_same_author(&requester, &request.author) {
            return Err(AdminResult::Forbidden);
        }
        self.admin.controls.approvals.granted = (request.seq, id);
        Ok(())
    }

    /// Requires an approval for a looser control. The leader plans the change itself with the
    /// approval.
    pub(super) fn on_control_loosen(
        &mut self,
        command: &j::ControlLoosen,
    ) -> Result<(), AdminResult> {
        command.control.known().ok_or(AdminResult::OutOfRange)?;
        let permit = self.request_permit(Approvable::Loosen(*command), Need::Fixed(true))?;
        self.consume_permit(permit);
        Ok(())
    }

    pub(super) fn expire_approvals(&mut self) {
        for _ in 0..EXPIRIES_MAX {
            let Some((_, id)) = self.admin.controls.approvals.next_expiry() else { return };
            self.expire_approval_if_due(id);
        }
    }

    fn expire_approval_if_due(&mut self, id: u64) {
        if self
            .admin
            .controls
            .approvals
            .pending
            .get(&id)
            .is_some_and(|approval| approval.expires <= self.now)
        {
            self.end_pending_approval(id, Ending::Expired);
        }
    }

    /// Lets a command pass if it needs no approval or has one. Otherwise it becomes pending: its
    /// result is `Forbidden`, and a note of its request has its id.
    pub(crate) fn request_permit(
        &mut self,
        command: Approvable,
        need: Need,
    ) -> Result<Permit, AdminResult> {
        // 1. This request may have approved the command.
        let request_seq = self.open_admin_request().map(|open| open.seq);
        let approvals = &self.admin.controls.approvals;
        let (granted_to, granted) = approvals.granted;
        let approved =
            if request_seq == Some(granted_to) { approvals.pending.get(&granted) } else { None };
        if approved.is_some_and(|approved| approved.command.slot() == command.slot()) {
            return Ok(Permit { ends: Some((granted, Ending::Approved)), need });
        }

        // 2. A command that needs no approval supersedes a pending copy of itself.
        if let Some(id) = approvals.find(&command) {
            self.expire_approval_if_due(id);
        }
        let known = self.admin.controls.approvals.find(&command);
        if !needs_approval(self, self.current_author(), need) {
            return Ok(Permit { ends: known.map(|id| (id, Ending::Superseded)), need });
        }

        // 3. Otherwise the command waits.
        let id = known.unwrap_or(self.seq);
        let time = self.now;
        let author = self.current_author().into();
        let expires = if self.rules.tracks_approvals() {
            self.admin.controls.approvals.deadline(time)
        } else {
            u64::MAX
        };
        let mut pending = Pending { command, time, request_id: Box::default(), author, expires };
        if let Some(request) = self.current_admin_request() {
            request.notes.push(approval_note(id).into());
            pending.request_id = request.id[..].into();
        }
        if known.is_none() {
            self.admin.controls.approvals.add(id, pending);
        }
        Err(AdminResult::Forbidden)
    }

    /// Ends the wait of an executed command. Without an approval, the command counts towards its
    /// author's daily sum.
    pub(crate) fn consume_permit(&mut self, permit: Permit) {
        if let Need::Limits { asset, amount } = permit.need
            && !permit.is_approval()
            && self.admin.controls.daily.limits.contains_key(&asset)
        {
            let author = without_host(self.current_author()).to_vec();
            self.admin.controls.daily.add(asset, &author, amount, self.now);
        }
        if let Some((id, ending)) = permit.ends {
            self.end_pending_approval(id, ending);
        }
    }

    fn end_pending_approval(&mut self, id: u64, ending: Ending) {
        let time = self.now;
        let author = self.current_author().into();
        let mut decision = Decision { ending, author, seq: self.seq, time };
        let is_tracked = self.rules.tracks_approvals();
        if is_tracked && let Some(request) = self.current_admin_request() {
            request.notes.push(decision_note(id, ending).into());
            decision.seq = request.seq;
        }
        self.admin.controls.approvals.end(id, is_tracked.then_some(decision));
    }

    /// The author of the current admin request; empty outside a request.
    fn current_author(&self) -> &[u8] {
        let requests = &self.admin.requests;
        let open = requests.open.get(&self.context.operator().admin_ticket());
        open.and_then(|open| requests.at(open.seq)).map_or(&[], |request| &request.author)
    }
}

/// Whether a command of this author would wait now.
pub fn needs_approval(engine: &Engine, author: &[u8], need: Need) -> bool {
    let controls = &engine.admin.controls;
    match need {
        Need::Fixed(is_needed) => is_needed,
        Need::Limits { asset, amount } => {
            controls.of_asset(asset).is_above_limit(amount)
                || controls.daily.exceeds(asset, without_host(author), amount, engine.now)
        }
    }
}

/// Whether two authors are one key or user, on whichever hosts.
pub fn is_same_author(first: &[u8], second: &[u8]) -> bool {
    without_host(first) == without_host(second)
}

fn without_host(author: &[u8]) -> &[u8] {
    // The name of an admin key may contain `@`, and has no host.
    if author.starts_with(b"key:") {
        return author;
    }
    let host_at = author.iter().rposition(|byte| *byte == b'@');
    &author[..host_at.unwrap_or(author.len())]
}
