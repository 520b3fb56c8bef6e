//! What rules 10, 12 and 16 add to a snapshot and to the state hash (docs/wire/snapshot.md).

use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use crate::state::backlog::Work;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::saved_messages::{load_message, save_message};
use crate::state::tasks::{Listing, QuoteCancel};
use sbe_schemas::internal::Recap;
use sbe_schemas::journal::FormerSymbol;
use sbe_schemas::types::FixVersionCode;
use zerocopy::IntoBytes;

impl Engine {
    pub(crate) fn save_extensions(&self, w: &mut Writer<'_>) {
        self.sessions.iter().for_each(|session| w.u8(session.fix_version.0));
        self.details.save(&self.books, w);
        self.trade_subscriptions.save(w);
        for job in &self.backlog.jobs {
            match &job.work {
                Work::QuoteCancel(QuoteCancel { details, .. })
                | Work::Listing(Listing { details, .. }) => save_message(w, details.as_bytes()),
                Work::Account(response) => {
                    w.flag(response.is_of_firm);
                    save_message(w, response.details.as_bytes());
                }
                Work::Mass(mass) => w.u32(mass.account.map_or(0, |account| account + 1)),
                _ => {}
            }
        }
    }

    pub(crate) fn save_market_history(&self, w: &mut Writer<'_>) {
        for at in 0..self.instruments.len() {
            save_message(w, self.recap(at).unwrap_or(Recap::EMPTY).0.as_bytes());
        }
        w.count(self.former_symbols.len());
        self.former_symbols.iter().for_each(|former| save_message(w, former.as_bytes()));
    }

    pub(crate) fn load_market_history(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        for recap in &mut self.recaps {
            recap.0 = load_message(r)?;
        }
        for _ in 0..r.u32()? {
            let former: FormerSymbol = load_message(r)?;
            r.index(former.instrument.get().wrapping_sub(1), self.instruments.len())?;
            self.former_symbols.push(former);
        }
        Ok(())
    }

    pub(crate) fn save_customers(&self, w: &mut Writer<'_>) {
        self.sessions.iter().for_each(|session| w.flag(session.serves_customers));
        let names = self.ids.names_in(|session| self.sessions[session].serves_customers);
        names.into_iter().for_each(|entry| w.u32(self.ids.customer_of(entry)));
    }

    pub(crate) fn load_customers(
        &mut self,
        r: &mut Reader<'_>,
        counts: &Counts,
    ) -> Result<(), SnapshotError> {
        for at in (0..self.sessions.len() as u32).map(SessionIndex) {
            self.sessions[at].serves_customers = r.flag()?;
            if self.sessions[at].serves_customers {
                self.index_session(at, true);
            }
        }
        let names = self.ids.names_in(|session| self.sessions[session].serves_customers);
        for entry in names {
            self.ids.assign_customer(entry, r.index_below(counts.accounts)?);
        }
        Ok(())
    }

    pub(crate) fn load_extensions(
        &mut self,
        r: &mut Reader<'_>,
        counts: &Counts,
    ) -> Result<(), SnapshotError> {
        for session in &mut self.sessions {
            session.fix_version = FixVersionCode(r.u8()?);
        }
        self.details.load(&self.books, r)?;
        self.trade_subscriptions.load(r, counts)?;
        for job in &mut self.backlog.jobs {
            match &mut job.work {
                Work::QuoteCancel(QuoteCancel { details, .. })
                | Work::Listing(Listing { details, .. }) => *details = load_message(r)?,
                Work::Account(response) => {
                    response.is_of_firm = r.flag()?;
                    response.details = load_message(r)?
                }
                Work::Mass(mass) => mass.account = r.u32()?.checked_sub(1),
                _ => {}
            }
        }
        Ok(())
    }
}
