//! All sessions in a snapshot and in the state hash.

use crate::log::event::Conn;
use crate::snapshot::{Counts, Marks, Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::Entry;
use crate::state::sessions::awaited::{Awaited, AwaitedLogout};
use crate::state::sessions::quote_protection::QuoteProtection;
use crate::state::sessions::session::{EarlierVersion, Session};
use crate::state::sessions::subscriptions::Subscriptions;
use crate::state::sessions::third_parties::ThirdParties;
use crate::state::sessions::undelivered::Undelivered;

impl Engine {
    /// Adds all sessions to a state hash.
    pub(crate) fn hash_sessions(&self, mut hash: u64) -> u64 {
        for (session, at) in self.sessions.iter().zip(0..) {
            hash = session.hash(hash);
            hash = self.reorder_buffer.hash(&session.parked, hash);
            hash = self.ids.hash_row(SessionIndex(at), &session.finished, hash);
        }
        hash = self.permissions.hash(hash);
        self.third_parties.hash(hash)
    }

    /// Writes the parking capacity, then every session with its parked commands.
    pub(crate) fn save_sessions(&self, w: &mut Writer<'_>) {
        self.reorder_buffer.save_free(w);
        w.count(self.sessions.len());
        for session in &self.sessions {
            session.save(w);
            self.reorder_buffer.save_list(&session.parked, w);
        }
        self.permissions.save(w);
        if self.rules.saves_extended_sessions() {
            for session in &self.sessions {
                session.awaited.save(w);
                session.earlier.save(w);
            }
            self.third_parties.save(self.rules, w);
        }
        if self.rules.has_quote_protection() {
            self.sessions.iter().for_each(|session| session.quote_protection.save(w));
        }
        if self.rules.has_account_subscriptions() {
            self.subscriptions.save(w);
        }
    }

    /// Writes undelivered reports, awaited Logouts, the firms behind hubs, and annotations.
    pub(crate) fn save_session_additions(&self, w: &mut Writer<'_>) {
        for session in &self.sessions {
            w.flag(session.keeps_good_till);
            session.undelivered.save(w);
            w.flag(session.awaited.logout.is_some());
            if let Some(AwaitedLogout { conn, due, grace_if_lost }) = session.awaited.logout {
                conn.save(w);
                w.u64(due);
                w.option(grace_if_lost);
            }
        }
        for entry in self.cl_ord_ids_of_hubs() {
            w.u32(self.ids.hub_firm_of(entry));
        }
        self.details.save_annotations(w);
    }

    pub(crate) fn load_session_additions(
        &mut self,
        r: &mut Reader<'_>,
    ) -> Result<(), SnapshotError> {
        let third_parties = self.third_parties.names().len();
        for session in &mut self.sessions {
            session.keeps_good_till = r.flag()?;
            session.undelivered = Undelivered::load(r, third_parties)?;
            if r.flag()? {
                session.awaited.logout = Some(AwaitedLogout {
                    conn: Conn::load(r)?,
                    due: r.u64()?,
                    grace_if_lost: r.option()?,
                });
            }
        }
        for entry in self.cl_ord_ids_of_hubs() {
            let firm = r.u32()?;
            self.ids.assign_hub_firm(entry, r.index(firm, third_parties + 1)?);
        }
        self.details.load_annotations(r)
    }

    fn cl_ord_ids_of_hubs(&self) -> Vec<Entry> {
        if self.third_parties.names().is_empty() {
            return Vec::new();
        }
        self.ids.names_in(|session| self.third_parties.count_of(session) != 0)
    }

    /// Restores the sessions of a snapshot into an engine that has none.
    pub(crate) fn load_sessions(
        &mut self,
        r: &mut Reader<'_>,
        counts: &Counts,
    ) -> Result<(), SnapshotError> {
        let mut seen = Marks::new(self.limits.parked_max);
        self.reorder_buffer.load_free(r, &mut seen)?;
        for _ in 0..r.same_count(counts.sessions)? {
            let mut session = Session::load(r, counts)?;
            session.parked = self.reorder_buffer.load_list(r, &mut seen)?;
            self.sessions.push(session);
        }
        let sessions = (0..self.sessions.len() as u32).map(SessionIndex);
        for at in sessions.clone() {
            self.index_session(at, true);
        }
        // A drop copy may come before the sessions that it covers.
        for at in sessions {
            self.link_drop_copy(at);
        }
        self.load_permissions(r)?;
        if self.rules.saves_extended_sessions() {
            for session in &mut self.sessions {
                session.awaited = Awaited::load(r)?;
                session.earlier = EarlierVersion::load(r)?;
            }
            // The first snapshots of rules 2 have none.
            if !r.is_empty() {
                self.third_parties = ThirdParties::load(self.rules, r, counts)?;
            }
        }
        if self.rules.has_quote_protection() {
            for session in &mut self.sessions {
                session.quote_protection = QuoteProtection::load(r)?;
            }
        }
        if self.rules.has_account_subscriptions() {
            self.subscriptions = Subscriptions::load(r, counts)?;
            for subscription in self.subscriptions.all() {
                self.risk.set_watched(subscription.account, true);
            }
        }
        r.check(seen.is_full(), "a place that is neither free nor used")
    }
}
