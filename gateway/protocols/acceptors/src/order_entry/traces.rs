//! Traces of some orders: when each of their reports has passed the parts of the venue.
//!
//! The gateway writes a few words into a ring, and a cold thread sends them on. If the ring is full, a
//! trace is lost.

use engine::Event;
use sbe_schemas::order_entry as oe;

/// Reports that wait for the cold thread.
const WAITING_MAX: usize = 8192;
/// Traced reports of one turn.
const TURN_MAX: usize = 256;

/// One report of a traced order.
#[derive(Clone, Copy, Debug)]
pub struct TracedReport {
    /// OrderID (37).
    pub order_id: u64,
    /// Number of the session.
    pub session: u32,
    /// The report's template in the SBE schema.
    pub template: u16,
    /// MsgSeqNum (34), or the number of the binary report.
    pub number: u64,
    /// When the request came, was in a batch, got its response, and the response was given to the
    /// kernel: nanoseconds, UTC.
    pub times: [u64; 4],
}

/// The gateway's end.
pub struct Tracer {
    one_in: u64,
    reports: rtrb::Producer<TracedReport>,
    /// The reports of this turn, which the kernel does not have yet.
    of_turn: Vec<TracedReport>,
}

impl Tracer {
    /// Traces one of so many orders.
    pub fn new(one_in: u32) -> (Self, rtrb::Consumer<TracedReport>) {
        let (reports, waiting) = rtrb::RingBuffer::new(WAITING_MAX);
        let of_turn = Vec::with_capacity(TURN_MAX);
        (Self { one_in: u64::from(one_in.max(1)), reports, of_turn }, waiting)
    }

    /// A report is about to be written.
    pub fn on_report(&mut self, event: &Event, begun: u64) {
        let Some(order_id) = order_of(event).filter(|id| self.is_sampled(*id)) else { return };
        if self.of_turn.len() < TURN_MAX {
            self.of_turn.push(TracedReport {
                order_id,
                session: event.head.session.get(),
                template: event.template().1,
                number: event.head.number.get(),
                times: [event.head.received.get(), event.head.time.get(), begun, begun],
            });
        }
    }

    /// Whether an order is sampled. The id is hashed, because its last bits are a slot in a table,
    /// and would select the same slots again and again.
    fn is_sampled(&self, order_id: u64) -> bool {
        (order_id.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32).is_multiple_of(self.one_in)
    }

    /// The kernel has got everything by `written`. All times are `log_ahead_ns` ahead of UTC.
    pub(crate) fn end_turn(&mut self, written: u64, log_ahead_ns: i64) {
        for mut report in self.of_turn.drain(..) {
            report.times[3] = written;
            report.times =
                report.times.map(|time| time.saturating_add_signed(log_ahead_ns.saturating_neg()));
            let _ = self.reports.push(report);
        }
    }
}

/// The order that a report is about; `None`: it is about no order, or one that was rejected.
fn order_of(event: &Event) -> Option<u64> {
    let id = event
        .get::<oe::ExecutionReportNew>()
        .map(|report| report.order_id)
        .or_else(|| event.get::<oe::ExecutionReportTrade>().map(|report| report.order_id))
        .or_else(|| event.get::<oe::ExecutionReportCanceled>().map(|report| report.order_id))
        .or_else(|| event.get::<oe::ExecutionReportReplaced>().map(|report| report.order_id))
        .or_else(|| event.get::<oe::ExecutionReportExpired>().map(|report| report.order_id))
        .or_else(|| event.get::<oe::ExecutionReportRestated>().map(|report| report.order_id));
    id.map(|id| id.get())
}
