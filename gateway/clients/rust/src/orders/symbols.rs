//! The current symbol of each instrument, and the reports that wait for theirs.
//!
//! The venue announces renames. A report about an instrument that is newer than the last list makes
//! the client list the instruments again, and is held until that has ended.

use super::queries::ListedInstrument;
use sbe_client::{Report, TypedReport};
use sbe_schemas::order_entry as oe;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(super) struct Symbols {
    /// Also has the instruments that are no longer listed.
    by_number: BTreeMap<u32, [u8; 16]>,
    /// A list can come from a partition that does not have these renames yet.
    renamed: BTreeSet<u32>,
    /// Rises with each change.
    pub(super) revision: u64,
    /// Unknown instruments, which the running list may be too old for.
    unknown: BTreeSet<u32>,
    /// Unknown instruments, for which the running list is the last attempt.
    requested: BTreeSet<u32>,
}

impl Symbols {
    pub(super) fn get(&self, instrument: u32) -> Option<&[u8; 16]> {
        self.by_number.get(&instrument)
    }

    pub(super) fn on_rename(&mut self, renamed: &oe::InstrumentRenamed) {
        self.renamed.insert(renamed.instrument.get());
        self.set(renamed.instrument.get(), renamed.symbol);
    }

    /// Each connection gets all renames again, and a restored venue may have fewer.
    pub(super) fn on_connected(&mut self) {
        self.renamed.clear();
    }

    pub(super) fn on_list(&mut self, instruments: &BTreeMap<u32, ListedInstrument>) {
        for (number, listed) in instruments {
            if !self.renamed.contains(number) {
                self.set(*number, listed.info.symbol);
            }
        }
    }

    pub(super) fn on_report(&mut self, report: &Report) {
        if let Some(number) = instrument_of(report)
            && !self.by_number.contains_key(&number)
            && !self.requested.contains(&number)
        {
            self.unknown.insert(number);
        }
    }

    pub(super) fn needs_list(&self) -> bool {
        !self.unknown.is_empty()
    }

    pub(super) fn on_list_begun(&mut self) {
        self.requested.append(&mut self.unknown);
    }

    pub(super) fn on_list_ended(&mut self) {
        self.requested.clear();
    }

    pub(super) fn is_waiting(&self) -> bool {
        !self.unknown.is_empty() || !self.requested.is_empty()
    }

    pub(super) fn holds(&self, report: &Report) -> bool {
        let is_awaited =
            |number| self.unknown.contains(&number) || self.requested.contains(&number);
        self.is_waiting() && instrument_of(report).is_some_and(is_awaited)
    }

    fn set(&mut self, number: u32, symbol: [u8; 16]) {
        let before = self.by_number.insert(number, symbol);
        self.revision += u64::from(before != Some(symbol));
        self.unknown.remove(&number);
        self.requested.remove(&number);
    }
}

/// Only of reports whose instrument exists. Others can repeat a wrong number of their request.
fn instrument_of(report: &Report) -> Option<u32> {
    let instrument = match report.typed() {
        TypedReport::ExecutionReportNew(it) => it.instrument,
        TypedReport::ExecutionReportTrade(it) => it.instrument,
        TypedReport::ExecutionReportTradeBust(it) => it.instrument,
        TypedReport::ExecutionReportReplaced(it) => it.instrument,
        TypedReport::ExecutionReportCanceled(it) => it.instrument,
        TypedReport::ExecutionReportExpired(it) => it.instrument,
        TypedReport::ExecutionReportRestated(it) => it.instrument,
        TypedReport::ExecutionReportStatus(it) => it.instrument,
        TypedReport::PositionReport(it) => it.instrument,
        TypedReport::TradeReport(it) => it.instrument,
        _ => return None,
    };
    Some(instrument.get()).filter(|number| *number != 0)
}
