//! Rejects that a control has requested, with any reason.
//!
//! The venue makes the reject itself, so that sequence numbers, resends and the order's state are
//! real: the session is blocked for a new order, and a cancel gets the wrong side. The proxy then
//! writes the requested reason into the response.

use crate::wire::{Kind, Message};
use anyhow::Context;
use codecs::fix::outbound::texts;
use sbe_schemas::types::{CxlRejReason, OrdRejReason};
use std::collections::VecDeque;

/// Responses whose resends get the same reason.
const RESPONSES_KEPT: usize = 1000;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Reason {
    Order(OrdRejReason),
    Cancel(CxlRejReason),
}

impl Reason {
    pub(crate) fn of_order(name: &str) -> anyhow::Result<Self> {
        find(name, OrdRejReason::ALL.map(|it| (it.schema_name(), Self::Order(it))))
    }

    pub(crate) fn of_cancel(name: &str) -> anyhow::Result<Self> {
        find(name, CxlRejReason::ALL.map(|it| (it.schema_name(), Self::Cancel(it))))
    }

    pub(crate) const fn code(self) -> u8 {
        match self {
            Self::Order(reason) => reason.code(),
            Self::Cancel(reason) => reason.code(),
        }
    }

    pub(crate) fn text(self) -> &'static [u8] {
        match self {
            Self::Order(reason) => texts::rejected(reason),
            Self::Cancel(reason) => texts::cancel_rejected(reason),
        }
    }

    const fn response(self) -> Kind {
        match self {
            Self::Order(_) => Kind::Rejected,
            Self::Cancel(_) => Kind::CancelReject,
        }
    }
}

/// By its name in the SBE schema in any case, with or without hyphens, or by its number there.
fn find<const N: usize>(name: &str, all: [(&str, Reason); N]) -> anyhow::Result<Reason> {
    let plain = name.replace(['-', '_', ' '], "");
    let is_it = |(known, reason): &&(&str, Reason)| {
        known.eq_ignore_ascii_case(&plain) || name.parse() == Ok(reason.code())
    };
    let names = || all.map(|(name, _)| name).join(", ");
    let found = all.iter().find(is_it).map(|(_, reason)| *reason);
    found.with_context(|| format!("`{name}` is not one of {}", names()))
}

/// The level at which the venue rejects a damaged message. SBE has only one.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Damage {
    /// FIX: Reject (3).
    SessionLevel,
    /// FIX: BusinessMessageReject (j).
    BusinessLevel,
}

/// A request that the venue is made to reject.
#[derive(Debug)]
struct Forced {
    cl_ord_id: Option<String>,
    reason: Reason,
    /// Of its response, once that has come.
    seq: Option<u64>,
}

#[derive(Debug, Default)]
pub(crate) struct Rejects {
    /// How many new orders are still to be rejected, and how many cancels and replaces.
    due: [Option<(u32, Reason)>; 2],
    forced: VecDeque<Forced>,
    /// Of the next order or replace.
    pub(crate) damage: Option<Damage>,
}

impl Rejects {
    pub(crate) fn set(&mut self, count: u32, reason: Reason) {
        self.due[usize::from(reason.response() == Kind::CancelReject)] = Some((count, reason));
    }

    /// Whether this request is to be rejected.
    pub(super) fn take(&mut self, request: &Message) -> bool {
        let due = match request.kind {
            Kind::NewOrder => &mut self.due[0],
            Kind::Cancel | Kind::Replace => &mut self.due[1],
            _ => return false,
        };
        let Some((count @ 1.., reason)) = due else { return false };
        *count -= 1;
        let cl_ord_id = request.cl_ord_id.clone();
        let reason = *reason;
        self.forced.push_back(Forced { cl_ord_id, reason, seq: None });
        if self.forced.len() > RESPONSES_KEPT {
            self.forced.pop_front();
        }
        true
    }

    /// The reason that this message must have, if it is such a reject or its resend.
    pub(super) fn reason_of(&mut self, response: &Message) -> Option<Reason> {
        let forced = self.forced.iter_mut().find(|it| {
            (it.reason.response(), &it.cl_ord_id) == (response.kind, &response.cl_ord_id)
                && (it.seq.is_none() || it.seq == response.seq)
        })?;
        forced.seq = response.seq;
        Some(forced.reason)
    }
}
