//! Saves what the state of partitions has gained with rules 18.

use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use crate::state::recovery::IsolationRule;

impl Engine {
    pub(crate) fn save_partition_additions(&self, w: &mut Writer<'_>) {
        w.flag(self.recovery.isolation == IsolationRule::Always);
        if self.rules.protects_routed_orders() {
            w.flag(self.recovery.isolation == IsolationRule::RoutedOrders);
        }
        self.save_fetches(w);
        self.save_debits(w);
        self.save_waiting_additions(w);
        self.partitions.handovers.custodies.values().for_each(|custody| w.u64(custody.arrival));
    }

    pub(crate) fn load_partition_additions(
        &mut self,
        r: &mut Reader<'_>,
    ) -> Result<(), SnapshotError> {
        self.recovery.isolation = IsolationRule::of_key(Some(r.flag()?));
        if self.rules.protects_routed_orders() && r.flag()? {
            self.recovery.isolation = IsolationRule::RoutedOrders;
        }
        self.load_fetches(r)?;
        self.load_debits(r)?;
        self.load_waiting_additions(r)?;
        for custody in self.partitions.handovers.custodies.values_mut() {
            custody.arrival = r.u64()?;
        }
        self.partitions.find_due();
        Ok(())
    }
}
