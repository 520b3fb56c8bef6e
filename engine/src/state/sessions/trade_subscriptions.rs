//! Subscriptions to trade capture reports. They end with the connection.

use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::ClOrdId;
use crate::state::saved_messages::{load_message, save_message};
use crate::state::sessions::subscriptions::ALL_MAX;
use sbe_schemas::journal::RequestDetails;
use zerocopy::IntoBytes;

/// Subscriptions of one firm: all are served in the step of a trade.
const OF_FIRM_MAX: usize = 16;

#[derive(Clone, Copy)]
pub(crate) struct TradeSubscription {
    pub(crate) firm: u32,
    pub(crate) session: SessionIndex,
    /// `None`: all accounts of the firm.
    pub(crate) account: Option<u32>,
    /// Its name and filters.
    pub(crate) request: RequestDetails,
    /// The route of the request, since rules 18.
    pub(crate) third_party: u32,
}

/// By firm, then oldest first.
pub(crate) struct TradeSubscriptions(Vec<TradeSubscription>);

impl TradeSubscriptions {
    pub(crate) fn new() -> Self {
        Self(Vec::with_capacity(ALL_MAX))
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn of_firm(&self, firm: u32) -> &[TradeSubscription] {
        &self.0
            [self.0.partition_point(|s| s.firm < firm)..self.0.partition_point(|s| s.firm <= firm)]
    }

    /// `false`: there are too many.
    pub(crate) fn add(&mut self, new: TradeSubscription) -> bool {
        let has_room = self.0.len() < ALL_MAX && self.of_firm(new.firm).len() < OF_FIRM_MAX;
        if has_room {
            self.0.insert(self.0.partition_point(|s| s.firm <= new.firm), new);
        }
        has_room
    }

    /// Ends the subscriptions with this name whose third party passes. `false`: there are none.
    pub(crate) fn remove(
        &mut self,
        session: SessionIndex,
        name: &ClOrdId,
        is_own: impl Fn(u32) -> bool,
    ) -> bool {
        let before = self.0.len();
        self.0.retain(|s| {
            s.session != session || s.request.request_id != *name || !is_own(s.third_party)
        });
        self.0.len() < before
    }

    pub(crate) fn all(&self) -> &[TradeSubscription] {
        &self.0
    }

    pub(crate) fn third_parties_mut(&mut self) -> impl Iterator<Item = &mut u32> {
        self.0.iter_mut().map(|subscription| &mut subscription.third_party)
    }

    pub(crate) fn remove_all_of(&mut self, session: SessionIndex) {
        self.0.retain(|s| s.session != session);
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        w.count(self.0.len());
        for TradeSubscription { firm, session, account, request, third_party: _ } in &self.0 {
            [*firm, session.0, account.map_or(0, |account| account + 1)]
                .into_iter()
                .for_each(|word| w.u32(word));
            save_message(w, request.as_bytes());
        }
    }

    pub(crate) fn load(
        &mut self,
        r: &mut Reader<'_>,
        counts: &Counts,
    ) -> Result<(), SnapshotError> {
        for _ in 0..r.u32()? {
            let firm = r.u32()?;
            let session = SessionIndex(r.index_below(counts.sessions)?);
            let fits = self.add(TradeSubscription {
                firm,
                session,
                account: r.u32()?.checked_sub(1),
                request: load_message(r)?,
                third_party: 0,
            });
            r.check(fits, "too many subscriptions")?;
        }
        Ok(())
    }
}
