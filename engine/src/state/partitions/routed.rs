//! What a partition knows of a routed session, besides the session itself.

use super::PARTITIONS_MAX;
use super::gather::{GATHERS_MAX, Gather};
use crate::snapshot::{Reader, SnapshotError, Writer};
use sbe_schemas::types::{CancelCause, CancelCauseCode};
use std::collections::VecDeque;

/// What partition 1 has yet to tell another about a session.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Notice {
    /// A connection has ended.
    pub(crate) has_ended: bool,
    /// A timer has cancelled its orders.
    pub(crate) cancel: Option<CancelCause>,
}

#[derive(Default)]
pub(crate) struct Routed {
    /// In partition 1, oldest first.
    pub(crate) gathers: VecDeque<Gather>,
    pub(crate) last_gather: u16,
    /// In partition 1, by position of the link.
    pub(crate) notices: [Option<Notice>; PARTITIONS_MAX as usize - 1],
    /// In the others: the client is logged on at partition 1.
    pub(crate) is_connected: bool,
    /// In the others: its orders are cancelled this long after the link has gone down.
    pub(crate) cancel_after_ms: Option<u32>,
    /// The same during a stall of partition 1, which is no disconnect.
    pub(crate) dead_man_ms: Option<u32>,
}

impl Routed {
    pub(crate) fn position_of(&self, number: u16) -> Option<usize> {
        self.gathers.iter().position(|gather| gather.number == number)
    }

    /// A number that no gather of the session has.
    pub(crate) fn next_gather(&mut self) -> u16 {
        loop {
            self.last_gather = self.last_gather.checked_add(1).unwrap_or(1);
            if self.position_of(self.last_gather).is_none() {
                return self.last_gather;
            }
        }
    }

    pub(super) fn save(&self, w: &mut Writer<'_>, links: usize) {
        let Self { gathers, last_gather, notices, is_connected, cancel_after_ms, dead_man_ms: _ } =
            self;
        w.flag(*is_connected);
        w.option(cancel_after_ms.map(u64::from));
        for notice in &notices[..links] {
            let Notice { has_ended, cancel } = notice.unwrap_or_default();
            [notice.is_some(), has_ended].into_iter().for_each(|flag| w.flag(flag));
            w.u8(cancel.map_or(0, CancelCause::code));
        }
        w.u32((*last_gather).into());
        w.count(gathers.len());
        gathers.iter().for_each(|gather| gather.save(w));
    }

    pub(super) fn load(r: &mut Reader<'_>, links: usize) -> Result<Self, SnapshotError> {
        let is_connected = r.flag()?;
        let cancel_after_ms = r.option()?.map(|ms| ms as u32);
        let mut routed = Self { is_connected, cancel_after_ms, ..Self::default() };
        for notice in &mut routed.notices[..links] {
            let is_due = r.flag()?;
            let has_ended = r.flag()?;
            let cancel = cause_of(r.u8()?);
            *notice = is_due.then_some(Notice { has_ended, cancel });
        }
        routed.last_gather = r.u32()? as u16;
        let count = r.u32()? as usize;
        r.check(count <= 2 * GATHERS_MAX, "too many requests for all partitions")?;
        routed.gathers = (0..count).map(|_| Gather::load(r)).collect::<Result<_, _>>()?;
        Ok(routed)
    }
}

/// A [`CancelCause`] of a timer; 0: none.
pub(crate) fn cause_of(code: u8) -> Option<CancelCause> {
    CancelCauseCode(code).known().filter(|_| code != 0)
}
