//! Reports as text, and what of them must be equal in venues of different partitions.

use engine::Event;
use sbe_schemas::types::{EventFlags, EventKind};
use sbe_schemas::{header, journal, market_data, order_entry};
use std::collections::BTreeMap;

/// Differ between venues, or depend on the order of partitions.
const IGNORED: [&str; 8] =
    ["partition", "orderId", "bidOrderId", "offerOrderId", "execId", "tradeId", "time", "isLast"];

/// A report as text, followed by its details.
#[derive(Clone, Debug, PartialEq)]
pub struct Output {
    pub session: u32,
    pub text: String,
    pub third_party: u32,
    /// The status of one order.
    is_single: bool,
}

impl Output {
    pub fn all(events: &[Event]) -> Vec<Self> {
        let reports = events.windows(2).filter(|pair| pair[1].kind() == Some(EventKind::Report));
        let reported = |pair: &[Event]| {
            let mut text = describe(pair[1].message());
            if pair[1].has_details() {
                assert!(pair[0].is_details() && pair[0].head.number == pair[1].head.number);
                text = format!("{text} {}", describe(pair[0].message()));
            }
            let is_single = pair[1].head.flags.has(EventFlags::SINGLE_STATUS);
            Self {
                session: pair[1].head.session.get(),
                text: text.replace('\n', ""),
                third_party: pair[1].third_party(),
                is_single,
            }
        };
        reports.map(reported).collect()
    }

    pub fn kind(&self) -> &str {
        self.text.split(' ').next().unwrap()
    }

    /// The first field with this name; empty if there is none.
    pub fn get(&self, field: &str) -> &str {
        let mut values =
            self.text.split(' ').filter_map(|word| word.strip_prefix(field)?.strip_prefix('='));
        values.next().unwrap_or("")
    }

    /// The name of the request whose response it ends.
    pub fn ends(&self) -> Option<String> {
        let is_last = matches!(self.get("isLast"), "1" | "True");
        let (prefix, field) = match self.kind() {
            "ExecutionReportNew" | "ExecutionReportRejected" | "ExecutionReportReplaced" => {
                ("", "clOrdId")
            }
            "CancelReject" | "MassActionReport" => ("", "clOrdId"),
            "ExecutionReportCanceled"
                if self.get("cause") == "Client" && !self.get("origClOrdId").is_empty() =>
            {
                ("", "clOrdId")
            }
            "ExecutionReportStatus" if is_last || self.is_single => ("", "massStatusReqId"),
            "StatusUnknownOrder" => ("", "massStatusReqId"),
            "PositionReport" | "TradeReport" if is_last => ("", "requestId"),
            "InstrumentInfo" if is_last => ("r", "requestId"),
            "QuoteAck" => ("r", "quoteId"),
            "HeartbeatSent" => ("", "testReqId"),
            _ => return None,
        };
        Some(format!("{prefix}{}", self.get(field)))
    }
}

/// By session and instrument.
pub fn comparable(reported: &[Output]) -> BTreeMap<(u32, &str), Vec<String>> {
    let mut streams = BTreeMap::<_, Vec<_>>::new();
    for report in reported.iter().filter(|it| it.kind() != "ListStatus") {
        let is_compared = |word: &&str| !IGNORED.contains(&word.split('=').next().unwrap());
        let words = Vec::from_iter(report.text.split(' ').filter(is_compared));
        streams
            .entry((report.session, report.get("instrument")))
            .or_default()
            .push(words.join(" "));
    }
    // Rejects do not say from which partition they are.
    streams.iter_mut().filter(|((_, at), _)| at.is_empty()).for_each(|(_, reports)| reports.sort());
    // The orders of a list come by partition.
    let lists = reported.iter().filter(|it| it.kind() == "ListStatus");
    for list in lists.clone() {
        let summary = ["total", "part", "open"].map(|field| list.get(field)).join(" ");
        streams.entry((list.session, "lists")).or_default().push(summary);
    }
    let orders = lists.flat_map(|list| list.text.split("=(clOrdId=").skip(1));
    let orders = streams
        .entry((0, "listed"))
        .or_insert(orders.map(|it| it.split(')').next().unwrap().into()).collect());
    orders.sort();
    streams
}

/// Any message as a line.
pub fn describe(message: &[u8]) -> String {
    let describe = match header::header(message).unwrap().schema_id.get() {
        journal::SCHEMA_ID => journal::describe,
        order_entry::SCHEMA_ID => order_entry::describe,
        _ => market_data::describe,
    };
    let mut line = String::new();
    describe(message, &mut line).unwrap();
    line + "\n"
}
