//! Sends traces of some orders to an OpenTelemetry collector: OTLP over HTTP, as JSON.
//!
//! An order is a trace, whose id is made of its OrderID (37). Each report is a span, and the parts of the
//! venue that it has passed are spans below it. The gateway only fills a ring
//! (`acceptors/src/order_entry/traces.rs`). While the collector does not respond, traces are lost.

use acceptors::order_entry::stage_times::STAGES;
use acceptors::order_entry::traces::TracedReport;
use app::post::HttpPost;
use problems::ProblemKind;
use sbe_schemas::order_entry as oe;
use serde_json::{Value, json};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use sys::timeouts::with_slack;

/// Interval at which reports are collected and sent.
const SEND_EVERY: Duration = Duration::from_millis(200);
/// Reports in one request.
const REPORTS_MAX: usize = 1000;
/// Longest wait for the CompID of a new session.
const NAME_TIMEOUT: Duration = Duration::from_secs(5);

/// `SPAN_KIND_INTERNAL` and `SPAN_KIND_SERVER` of OTLP.
const INTERNAL: u8 = 1;
const SERVER: u8 = 2;

/// The thread that sends.
pub(crate) struct TraceSender {
    pub(crate) reports: rtrb::Consumer<TracedReport>,
    pub(crate) collector: HttpPost,
    /// The log that the orders belong to: epoch of its feed, and partition.
    pub(crate) log: (u32, u32),
    /// The CompID of a session, by its number.
    pub(crate) comp_id: Box<dyn Fn(u32) -> Option<String> + Send>,
}

impl TraceSender {
    /// Sends until `stop` is set and everything is sent.
    pub(crate) fn run(mut self, stop: &AtomicBool) {
        loop {
            let is_last = stop.load(Ordering::Acquire);
            let reports: Vec<TracedReport> =
                std::iter::from_fn(|| self.reports.pop().ok()).take(REPORTS_MAX).collect();
            self.await_names(&reports, stop);
            if !reports.is_empty() {
                self.send(&reports);
            }
            match (reports.len() == REPORTS_MAX, is_last) {
                (true, _) => {}
                (false, true) => return,
                (false, false) => std::thread::sleep(SEND_EVERY),
            }
        }
    }

    fn send(&self, reports: &[TracedReport]) {
        match self.collector.send(&self.request(reports).to_string()) {
            Ok(_) => ProblemKind::TracesLost.clear(""),
            Err(error) => ProblemKind::TracesLost.raise_briefly("", format!(
                "traces: {}: {error}. Traces are lost until it responds. Check that a collector \
                 receives OTLP over HTTP there",
                self.collector
            )),
        }
    }

    /// CompIDs come from the shadow engine, which may not have reached a new session yet.
    fn await_names(&self, reports: &[TracedReport], stop: &AtomicBool) {
        let Some(newest) = reports.iter().map(|report| report.session).max() else { return };
        let deadline = Instant::now() + with_slack(NAME_TIMEOUT);
        while (self.comp_id)(newest).is_none()
            && Instant::now() < deadline
            && !stop.load(Ordering::Acquire)
        {
            std::thread::sleep(SEND_EVERY);
        }
    }

    fn request(&self, reports: &[TracedReport]) -> Value {
        let spans: Vec<Value> = reports.iter().flat_map(|report| self.spans(report)).collect();
        let version = env!("CARGO_PKG_VERSION");
        json!({"resourceSpans": [{
            "resource": {"attributes": [text("service.name", "portcullis")]},
            "scopeSpans": [{"scope": {"name": "portcullis", "version": version}, "spans": spans}],
        }]})
    }

    /// The report, then its stages.
    fn spans(&self, report: &TracedReport) -> Vec<Value> {
        let trace = format!("{:08x}{:08x}{:016x}", self.log.0, self.log.1, report.order_id);
        // Unique within the trace: session, number of the report, and place in this list.
        let id = |place: u64| {
            let report = u64::from(report.session) << 42 | report.number << 2 | place;
            format!("{report:016x}")
        };
        let span = |place: u64, name: &str, kind: u8, [from, to]: [u64; 2]| {
            json!({
                "traceId": trace, "spanId": id(place), "name": name, "kind": kind,
                "startTimeUnixNano": from.to_string(), "endTimeUnixNano": to.max(from).to_string(),
            })
        };
        let times = report.times;
        let mut whole =
            span(0, oe::name(report.template).unwrap_or("report"), SERVER, [times[0], times[3]]);
        let session = (self.comp_id)(report.session);
        whole["attributes"] = json!([
            text("order.id", &report.order_id.to_string()),
            text("session", &session.unwrap_or_default()),
            text("message.number", &report.number.to_string()),
        ]);
        let stages = (1..).zip(STAGES).zip(times.windows(2)).map(|((place, name), times)| {
            let mut stage = span(place, name, INTERNAL, [times[0], times[1]]);
            stage["parentSpanId"] = id(0).into();
            stage
        });
        std::iter::once(whole).chain(stages).collect()
    }
}

fn text(key: &str, value: &str) -> Value {
    json!({"key": key, "value": {"stringValue": value}})
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Read;
    use std::net::TcpListener;

    #[test]
    fn a_report_waits_for_the_name_of_a_new_session() {
        let collector = TcpListener::bind("127.0.0.1:0").unwrap();
        let (mut gateway, reports) = rtrb::RingBuffer::new(1);
        let report =
            TracedReport { order_id: 1, session: 7, template: 0, number: 2, times: [1; 4] };
        gateway.push(report).unwrap();
        let lookups = std::cell::Cell::new(0);
        let sender = TraceSender {
            reports,
            collector: HttpPost::to(format!("http://{}", collector.local_addr().unwrap())),
            log: (1, 1),
            comp_id: Box::new(move |_| {
                (lookups.replace(lookups.get() + 1) >= 2).then(|| "NEWCOMER".into())
            }),
        };
        let stop = AtomicBool::new(false);
        let request = std::thread::scope(|scope| {
            scope.spawn(|| sender.run(&stop));
            let mut socket = collector.accept().unwrap().0;
            let mut request = Vec::new();
            stop.store(true, Ordering::Release);
            while !request.ends_with(b"]}]}]}") {
                let mut byte = [0];
                socket.read_exact(&mut byte).unwrap();
                request.extend(byte);
            }
            String::from_utf8(request).unwrap()
        });
        assert!(request.contains("NEWCOMER"), "{request}");
    }
}
