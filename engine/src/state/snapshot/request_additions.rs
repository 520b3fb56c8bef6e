//! Saves what waiting requests, subscriptions and sessions have gained with rules 18.

use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::quotes::{HubFirm, PulledQuotes};
use crate::state::sessions::unconfirmed::Unconfirmed;

impl Engine {
    /// The third party of each subscription: those to accounts, then those to trades.
    pub(crate) fn subscribed_third_parties(&self) -> impl Iterator<Item = u32> {
        let to_accounts = self.subscriptions.all().into_iter().map(|it| it.third_party);
        to_accounts.chain(self.trade_subscriptions.all().iter().map(|it| it.third_party))
    }

    pub(crate) fn save_request_additions(&self, w: &mut Writer<'_>) {
        for queued in self.backlog.requests.up_to(u64::MAX) {
            w.flag(queued.is_list_cancelled);
        }
        for third_party in self.subscribed_third_parties() {
            w.u32(third_party);
        }
        w.count(self.quotes.pulled.len());
        for (of, pulled) in &self.quotes.pulled {
            for word in [of.session.0, of.firm, pulled.sides, pulled.third_party] {
                w.u32(word);
            }
        }
        for session in &self.sessions {
            session.unconfirmed.save(w);
            w.option(session.awaited.probe);
        }
    }

    pub(super) fn load_request_additions(
        &mut self,
        r: &mut Reader<'_>,
    ) -> Result<(), SnapshotError> {
        // A queue that was just loaded has no holes.
        for position in 0..self.backlog.requests.up_to(u64::MAX).count() {
            if r.flag()? {
                self.backlog.requests.mark_list_cancelled(position);
            }
        }
        let third_party_end = (self.third_parties.names().len() as u32 + 1).into();
        for mut subscription in self.subscriptions.all() {
            subscription.third_party = r.index_below(third_party_end)?;
            self.subscriptions.add(subscription);
        }
        for third_party in self.trade_subscriptions.third_parties_mut() {
            *third_party = r.index_below(third_party_end)?;
        }
        for _ in 0..r.u32()? {
            let of =
                HubFirm { session: SessionIndex(r.u32()?), firm: r.index_below(third_party_end)? };
            let pulled =
                PulledQuotes { sides: r.u32()?, third_party: r.index_below(third_party_end)? };
            self.quotes.pulled.insert(of, pulled);
        }
        for session in &mut self.sessions {
            *session.unconfirmed = Unconfirmed::load(r, self.third_parties.names().len())?;
            session.awaited.probe = r.option()?;
        }
        Ok(())
    }
}
