//! Changes a session between routed and direct. Since rules 17.
//!
//! Partition 1 changes first, and only while the session is idle. The others never refuse, so the
//! definitions of a link cannot stay different. They follow with their copy of the catalog, or with
//! a routed request that overtakes it.

use crate::log::command::{Commands, head};
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::FIRST;
use crate::state::partitions::routed::Routed;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::Boolean;

/// Whether a session is logged on here, or has requests on their way to other partitions.
pub fn is_session_busy(engine: &Engine, session: SessionIndex) -> bool {
    let is_request = |entry: &[u8]| {
        head(entry).is_some_and(|head| head.session.get() == session.number())
            && j::LinkSession::decode(entry).is_err()
            && j::TestRequest::decode(entry).is_err()
    };
    let partitions = &engine.partitions;
    let mut entries = partitions.links.iter().flat_map(|link| Commands::new(link.entries()));
    engine.sessions[session].bound.is_some()
        || partitions.routed.get(session.place()).is_some_and(|routed| !routed.gathers.is_empty())
        || partitions.number == FIRST && entries.any(is_request)
}

impl Engine {
    /// Precedes the definition of a known session. `false`: it must not take effect.
    pub(crate) fn prepare_rerouting(
        &mut self,
        session: SessionIndex,
        define: &j::SessionDefine,
        sink: &mut Output<'_>,
    ) -> bool {
        let becomes_direct = define.is_direct == Boolean::True.into();
        if !self.rules.rebalances_partitions()
            || !self.partitions.are_defined()
            || self.sessions[session].is_direct == becomes_direct
        {
            return true;
        }
        if self.partitions.number == FIRST && is_session_busy(self, session) {
            return false;
        }
        self.reroute(session, becomes_direct, sink);
        true
    }

    /// A request from partition 1 shows that its session is routed by now.
    pub(super) fn follow_rerouting(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        if self.sessions[session].is_direct && self.rules.rebalances_partitions() {
            self.reroute(session, false, sink);
        }
    }

    fn reroute(&mut self, session: SessionIndex, is_direct: bool, sink: &mut Output<'_>) {
        let was_routed = self.partitions.routes(&self.sessions[session]);
        self.sessions[session].is_direct = is_direct;
        if self.partitions.routes(&self.sessions[session]) == was_routed {
            return;
        }
        if self.partitions.number != FIRST {
            self.restart_session(session, sink);
            self.sessions[session].grace_ends = None;
            self.sessions[session].dead_man.due = None;
            self.schedule_session_timers(session);
        }
        self.end_subscriptions(session);
        // The notice of a logon may have overtaken the change.
        if is_direct {
            self.partitions.routed[session.place()] = Routed::default();
        }
        self.find_remote(session);
    }
}
