//! Skips the ExecIDs, trade ids and OrderIDs that a lost end of the log may have used.
//!
//! Clients drop a report whose id they know. A skip follows a new link epoch
//! (`partitions/epochs.rs`), and a start on a log that may have gone back (`IdsSkip`).

use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use crate::state::market::trades::ID_BITS;
use crate::state::partitions::EPOCH_MAX;
use crate::state::recovery::PossibleLoss;
use sbe_schemas::journal as j;
use sbe_schemas::units::NS_PER_S;

/// An epoch skips more ids than a log can have lost. All skips take half of a partition's.
const EPOCH_ID_BITS: u32 = ID_BITS - 1 - EPOCH_MAX.ilog2();

/// Two restores of one backup can use the same epoch, so the ids also follow the log's time: by
/// this many a second, for 34 years from 2026. That takes another quarter of a partition's ids.
const IDS_PER_SECOND: u64 = 1 << 17;
const ID_SECONDS_MAX: u64 = (1 << (ID_BITS - 2)) / IDS_PER_SECOND;
const ID_ORIGIN_SECONDS: u64 = 1_767_225_600;

/// For a lost end that has used ids faster than [`IDS_PER_SECOND`], or a clock that has gone back.
const MARGIN_IDS: u64 = 1 << 32;

/// Catalog key of the venue's first `orders_max`.
pub const FIRST_ORDERS_MAX: &str = "first-orders-max";

/// `None`: there was none under rules 19 or later.
pub fn possible_loss(engine: &Engine) -> Option<PossibleLoss> {
    engine.possible_loss
}

/// The `orders_max` with which the venue began.
pub fn first_orders_max(engine: &Engine) -> u64 {
    // Logs of earlier rules have no such entry.
    let entry = engine.admin().catalog.get(FIRST_ORDERS_MAX.as_bytes());
    let first = entry.and_then(|entry| str::from_utf8(entry.value()).ok()?.parse().ok());
    first.unwrap_or(engine.limits().orders_max as u64).max(1)
}

impl Engine {
    pub(crate) fn on_ids_skip(&mut self, skip: &j::IdsSkip) {
        self.counters.exec_id += self.ids_to_skip_for_loss(self.counters.exec_id, skip);
        self.skip_trade_ids(self.ids_to_skip_for_loss(self.trade_id, skip));
        let resumed_at = skip.resumes_at.get().max(self.now);
        self.skip_order_ids(resumed_at - self.now);
        if self.rules.skips_lost_order_ids() {
            self.possible_loss = Some(PossibleLoss { resumed_at, seq: self.seq() });
        }
    }

    pub(crate) fn skip_order_ids(&mut self, outage_ns: u64) {
        if self.rules.skips_lost_order_ids() {
            self.books.skip_generations(first_orders_max(self) as u32, outage_ns);
        }
    }

    pub(crate) fn save_skips(&self, w: &mut Writer<'_>) {
        self.books.save_floors(w);
        w.option(self.possible_loss.map(|loss| loss.resumed_at));
        self.possible_loss.iter().for_each(|loss| w.u64(loss.seq));
    }

    pub(crate) fn load_skips(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        self.books.load_floors(r)?;
        if let Some(resumed_at) = r.option()? {
            self.possible_loss = Some(PossibleLoss { resumed_at, seq: r.u64()? });
        }
        Ok(())
    }

    /// The lost end may have had skips too. So the next id is that of the time plus whole margins:
    /// those by which the log was ahead of its time, and one for each timeline.
    fn ids_to_skip_for_loss(&self, last_id: u64, skip: &j::IdsSkip) -> u64 {
        let used = last_id % (1 << ID_BITS);
        let ahead = used.saturating_sub(ids_until(self.now)).next_multiple_of(MARGIN_IDS);
        let of_time = ids_until(skip.resumes_at.get().max(self.now));
        let margin = MARGIN_IDS * u64::from(skip.timeline.get());
        // No number of skips reaches the ids of the next partition.
        let half_of_rest = ((1 << ID_BITS) - used) / 2;
        margin.saturating_add(of_time + ahead - used).min(half_of_rest)
    }

    pub(crate) fn ids_to_skip_for_epochs(&self, last_id: u64, epochs: u32) -> u64 {
        let for_epochs = u64::from(epochs) << EPOCH_ID_BITS;
        if !self.rules.reconciles_epochs() {
            return for_epochs;
        }
        let first_id = (u64::from(self.partitions.number - 1) << ID_BITS)
            + (u64::from(self.partitions.epoch - 1) << EPOCH_ID_BITS)
            + ids_until(self.now);
        for_epochs.max(first_id.saturating_sub(last_id))
    }

    pub(crate) fn skip_trade_ids(&mut self, count: u64) {
        self.trades.skip(self.trade_id, count);
        self.trade_id += count;
        // The budget of steps includes the trade id, so it moves too.
        let progress = &mut self.backlog.progress;
        progress.deadline = progress.deadline.saturating_add(count);
    }
}

fn ids_until(time: u64) -> u64 {
    let seconds = (time / NS_PER_S).saturating_sub(ID_ORIGIN_SECONDS);
    seconds.min(ID_SECONDS_MAX) * IDS_PER_SECOND
}
