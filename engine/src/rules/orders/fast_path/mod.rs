//! The fast path: new orders, cancels and replaces of plain orders, in sequence. Nearly every
//! command is one.
//!
//! A plain order is a limit, post-only or market order of any account of its session, with or
//! without Parties and balances. The fast path accepts only what the general path accepts, and
//! rejects nothing: on `None` nothing has changed, and `entry.rs` decides. It looks up session,
//! instrument and order once, and passes the references to the functions that both paths use for
//! books, risk, reports and the feed. The `agree` tests play the same commands with and without the
//! fast path and compare every byte. Called by `rules/apply.rs`.
//!
//! One flag in an order's record says whether it may be in a list, an expiry heap or another index
//! of special orders. Any change by the slow path sets it.
//!
//! An order takes the slow path if it has other attributes (iceberg, stop and so on) or a time in
//! force other than day, GTC or IOC, if it is a session's first for its account, or if it comes
//! from the web gateway for a customer. So do orders under a position limit by instrument, a
//! notional limit in a valuation currency or a balance subscription, and all requests during a
//! backlog.
//!
//! Routed requests take the fast path in both partitions (`routed.rs`): partition 1 checks the
//! sequence number and queues the request, and the instrument's partition admits it with the same
//! code as a direct one. Requests that have waited for their link take the slow path.

mod cancel;
mod new;
mod replace;
mod routed;
mod terms;

use crate::log::output::Output;
use crate::rules::prefetch::{Prepared, Request};
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::request_kind::RequestKind;
use crate::state::sessions::session::Session;
use sbe_schemas::header::Message;
use sbe_schemas::types::{CommandFlags, CommandHead, Verdict};

/// The values of `IS_ROUTED`. Partition 1 has checked and counted a request that comes from its
/// link, and the reports go back there.
const FROM_GATEWAY: bool = false;
const FROM_LINK: bool = true;

/// Advances the session for a request for which [`is_next_in_sequence`] holds, as the session rules
/// would. This is a macro because a method would borrow the whole engine.
macro_rules! count_request {
    ($engine:ident, $session:ident, $head:expr, $is_routed:expr) => {{
        if !$is_routed {
            if let Some(bound) = &mut $session.bound {
                bound.test_request = None;
            }
            $session.next_in += 1;
            $session.last_in = $engine.now;
        }
        $engine.context.begin_message(&$head);
    }};
}
use count_request;

impl Engine {
    /// Applies an order request that is next in its session's sequence. `false`: nothing has
    /// changed, and the general path must apply the command.
    #[inline(always)]
    pub(crate) fn apply_fast(&mut self, prepared: &Prepared<'_>, sink: &mut Output<'_>) -> bool {
        if self.backlog.is_active || !self.fast_path_enabled {
            return false;
        }
        let applied = match prepared.request {
            Request::New(new) => self.enter_plain::<FROM_GATEWAY>(new, prepared, sink),
            Request::Cancel(cancel) => self.cancel_plain::<FROM_GATEWAY>(cancel, prepared, sink),
            Request::Replace(replace) => {
                self.replace_plain::<FROM_GATEWAY>(replace, prepared, sink)
            }
            Request::Other => return false,
        };
        applied.is_some() || self.dispatch_in_sequence(prepared, sink).is_some()
    }

    /// Passes a request for an order that is not plain straight to its handler. Since every failed
    /// check leads to this cold call, the compiler assigns registers for an order that passes them.
    #[cold]
    #[inline(never)]
    fn dispatch_in_sequence(
        &mut self,
        prepared: &Prepared<'_>,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        if self.partitions.are_defined() {
            return self.apply_routed(prepared, sink);
        }
        let command = prepared.command;
        match prepared.request {
            Request::New(request) => {
                let session = self.accept_in_sequence(&request.head)?;
                self.on_new_order(session, inbound(command, &request.head, request), sink);
            }
            Request::Cancel(request) => {
                let session = self.accept_in_sequence(&request.head)?;
                self.on_cancel_order(session, inbound(command, &request.head, request), sink);
            }
            Request::Replace(request) => {
                let session = self.accept_in_sequence(&request.head)?;
                self.on_replace_order(session, inbound(command, &request.head, request), sink);
            }
            Request::Other => return None,
        }
        Some(())
    }

    fn accept_in_sequence(&mut self, head: &CommandHead) -> Option<SessionIndex> {
        let session_index = sender(head);
        let session = self
            .sessions
            .get_mut(session_index.place())
            .filter(|s| is_next_in_sequence::<FROM_GATEWAY>(s, head))?;
        count_request!(self, session, head, FROM_GATEWAY);
        Some(session_index)
    }
}

/// The session that has sent a command. The index is out of range if there is none.
#[inline(always)]
fn sender(head: &CommandHead) -> SessionIndex {
    SessionIndex(head.session.get().wrapping_sub(1))
}

/// Whether a request has the expected number, comes from the bound connection of an ordinary
/// session, and has no flags.
#[inline(always)]
fn is_next_in_sequence<const IS_ROUTED: bool>(session: &Session, head: &CommandHead) -> bool {
    let is_next = if IS_ROUTED {
        session.is_remote
    } else {
        session.bound.as_ref().is_some_and(|bound| bound.conn.has_sent(head))
            && head.msg_seq_num.get() == session.next_in
    };
    is_next
        && (head.flags, head.verdict) == (CommandFlags::EMPTY, Verdict::Fine.into())
        && !session.is_special()
}

#[inline(always)]
fn inbound<'a, M: Message>(bytes: &'a [u8], head: &'a CommandHead, _: &M) -> Inbound<'a> {
    Inbound {
        head,
        template: M::TEMPLATE_ID,
        kind: RequestKind::of_template(M::TEMPLATE_ID, bytes),
        bytes,
    }
}
