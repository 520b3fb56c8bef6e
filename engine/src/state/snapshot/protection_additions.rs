//! Saves what rules 19 and 20 add to take orders out of the market: timers, stalls and refused
//! names.

use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use crate::state::partitions::link::StalledLog;

impl Engine {
    pub(crate) fn save_protection_additions(&self, w: &mut Writer<'_>) {
        for session in &self.sessions {
            w.u64(session.last_probe_response);
            if self.rules.separates_all_responses() {
                w.u64(session.open_test_req_id);
            }
        }
        for link in &self.partitions.links {
            w.u8(link.stall.map_or(0, |log| log as u8));
        }
        for routed in &self.partitions.routed {
            w.option(routed.dead_man_ms.map(u64::from));
        }
        self.refused_names.save(w);
    }

    pub(super) fn load_protection_additions(
        &mut self,
        r: &mut Reader<'_>,
    ) -> Result<(), SnapshotError> {
        for session in &mut self.sessions {
            session.last_probe_response = r.u64()?;
            if self.rules.separates_all_responses() {
                session.open_test_req_id = r.u64()?;
            }
        }
        for link in &mut self.partitions.links {
            let code = r.u8()?;
            link.stall =
                [StalledLog::Own, StalledLog::OfPeer].into_iter().find(|log| *log as u8 == code);
            r.check(code == 0 || link.stall.is_some(), "an unknown stall")?;
        }
        for routed in &mut self.partitions.routed {
            routed.dead_man_ms = r.option()?.map(|ms| ms as u32);
        }
        self.refused_names.load(r)
    }
}
