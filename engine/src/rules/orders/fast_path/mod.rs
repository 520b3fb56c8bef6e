//! The fast path: new orders, cancels and replaces of plain orders, in sequence. Nearly every
//! command is one.
//!
//! A plain order is a limit, post-only or market order of any account of its session, with or
//! without Parties and balances. The fast path accepts only what the general path accepts, and
//! rejects nothing: on `false` nothing has changed, and `entry.rs` decides. Both use the same
//! records, and the same code for trades, reports and the feed. The `agree` tests play the same
//! commands with and without the fast path and compare every byte. Called by `rules/apply.rs`.

mod cancel;
mod new;
mod replace;
mod terms;

use crate::log::output::Output;
use crate::rules::prefetch::{Prepared, Request};
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use sbe_schemas::header::Message;
use sbe_schemas::types::{CommandFlags, CommandHead, Verdict};

impl Engine {
    /// Applies a request that is the next one of its session. `false`: it is anything else.
    #[inline(always)]
    pub(crate) fn apply_fast(&mut self, prepared: &Prepared<'_>, sink: &mut Output<'_>) -> bool {
        let Prepared { command, request, hashes } = prepared;
        match *request {
            Request::Other => return false,
            Request::New(new) => {
                let Some(at) = self.accept_next(&new.head) else { return false };
                if !self.enter_plain(at, new, hashes.name, sink) {
                    self.on_new_order(at, inbound(command, &new.head, new), sink);
                }
            }
            Request::Cancel(cancel) => {
                let Some(at) = self.accept_next(&cancel.head) else { return false };
                if !self.cancel_plain(at, cancel, *hashes, sink) {
                    self.on_cancel_order(at, inbound(command, &cancel.head, cancel), sink);
                }
            }
            Request::Replace(replace) => {
                let Some(at) = self.accept_next(&replace.head) else { return false };
                let m = inbound(command, &replace.head, replace);
                if !self.replace_plain(at, replace, &m, *hashes, sink) {
                    self.on_replace_order(at, m, sink);
                }
            }
        }
        true
    }

    /// Counts a request that has the expected number, comes from the bound connection of an
    /// ordinary session, and has no flags: what `on_numbered` and `act` do for it, and
    /// their counterparts for binary clients.
    #[inline(always)]
    fn accept_next(&mut self, head: &CommandHead) -> Option<SessionIndex> {
        let at = SessionIndex(head.session.get().wrapping_sub(1));
        let session = self.sessions.get_mut(at.place())?;
        let is_special = session.is_special() || self.backlog.is_active || !self.has_short_ways;
        let bound = session.bound.as_mut()?;
        if is_special
            || (head.flags, head.verdict) != (CommandFlags::EMPTY, Verdict::Fine.into())
            || head.msg_seq_num.get() != session.next_in
            || !bound.conn.has_sent(head)
        {
            return None;
        }
        bound.test_request = None;
        (session.next_in, session.last_in) = (session.next_in + 1, self.now);
        (self.received, self.requester, self.asked_for) = (head.received.get(), at.number(), 0);
        Some(at)
    }
}

#[inline(always)]
fn inbound<'a, M: Message>(bytes: &'a [u8], head: &'a CommandHead, _: &M) -> Inbound<'a> {
    Inbound { head, template: M::TEMPLATE_ID, bytes }
}
