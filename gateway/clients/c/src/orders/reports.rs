//! One flat structure for all reports, with the whole message for what it leaves out.

use crate::boundary::{PC_NO_PRICE, terminated};
use sbe_client::Report;
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{EventFlags, ReportHead, Side};
use std::ffi::c_char;
use venue_client::Event;
use zerocopy::IntoBytes;

/// What a `pc_report` is about.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum pc_report_kind {
    /// Any other report: decode `message`. It has a `reason` if it rejects a quote or a query.
    PC_REPORT_OTHER = 0,
    /// An order is accepted.
    PC_REPORT_NEW = 1,
    /// A fill.
    PC_REPORT_TRADE = 2,
    /// An order has new terms.
    PC_REPORT_REPLACED = 3,
    /// An order is cancelled, for `reason`.
    PC_REPORT_CANCELED = 4,
    /// An order's time is over.
    PC_REPORT_EXPIRED = 5,
    /// An order is rejected, for `reason`.
    PC_REPORT_REJECTED = 6,
    /// The venue has changed an order, for `reason`.
    PC_REPORT_RESTATED = 7,
    /// A fill is taken back.
    PC_REPORT_BUST = 8,
    /// The state of an order, on request.
    PC_REPORT_STATUS = 9,
    /// A cancel or replace is rejected, for `reason`.
    PC_REPORT_CANCEL_REJECTED = 10,
    /// The request `request` is rejected for `reason`. Only `PartlyExecuted` has had an effect.
    PC_REPORT_BUSINESS_REJECTED = 11,
    /// A mass cancel has ended `count` orders, unless it has a `reason`.
    PC_REPORT_MASS_ACTION = 12,
    /// `count` requests from `request` on were lost with a connection, and are never executed.
    PC_REPORT_NOT_APPLIED = 13,
    /// The connection is lost, for `reason`. Further polls search the leader.
    PC_REPORT_DISCONNECTED = 14,
    /// The session continues. Missed reports follow.
    PC_REPORT_RECONNECTED = 15,
    /// The venue no longer has `count` reports (0: some) from `number` on. Query the open orders
    /// and the positions.
    PC_REPORT_LOST = 16,
    /// A scheduled reset: all earlier reports are delivered, and the numbers begin at 1.
    PC_REPORT_RESET = 17,
}

/// A report. Fields that its kind lacks are 0 or empty.
#[repr(C)]
pub struct pc_report {
    /// What it is about.
    pub kind: pc_report_kind,
    /// The number of a `pc_instrument`; 0 in rejects, except those of quotes.
    pub instrument: u32,
    /// Its number in the session; 0 for news of the connection.
    pub number: u64,
    /// Nanoseconds since 1970 UTC.
    pub time: u64,
    /// OrderID.
    pub order_id: u64,
    /// ExecID.
    pub exec_id: u64,
    /// The same for both sides, and on the feed.
    pub trade_id: u64,
    /// The number of the request that it rejects.
    pub request: u64,
    /// Of orders or requests.
    pub count: u64,
    /// The order's limit, or `PC_NO_PRICE`.
    pub price: i64,
    /// The order's quantity.
    pub quantity: i64,
    /// Of this fill.
    pub last_price: i64,
    /// Of this fill.
    pub last_quantity: i64,
    /// Of the order so far.
    pub filled_quantity: i64,
    /// What is still open.
    pub open_quantity: i64,
    /// Of this fill; negative: a rebate.
    pub fee: i64,
    /// The fee is in the base asset, not in the quote asset.
    pub is_fee_in_base: bool,
    /// A `pc_side`.
    pub side: u8,
    /// The used bytes of `message`.
    pub message_bytes: u16,
    /// ClOrdID.
    pub cl_ord_id: [c_char; 37],
    /// The order's ClOrdID before this request.
    pub orig_cl_ord_id: [c_char; 37],
    /// The schema's name of the reason or cause.
    pub reason: [c_char; 48],
    /// The SBE message with its header, for codecs that are generated from the schema.
    pub message: [u8; 304],
    /// While it is the same, so are the results of `pc_session_symbol`.
    pub symbols_revision: u16,
}

impl pc_report {
    fn empty(kind: pc_report_kind) -> Self {
        Self {
            kind,
            instrument: 0,
            number: 0,
            time: 0,
            order_id: 0,
            exec_id: 0,
            trade_id: 0,
            request: 0,
            count: 0,
            price: PC_NO_PRICE,
            quantity: 0,
            last_price: 0,
            last_quantity: 0,
            filled_quantity: 0,
            open_quantity: 0,
            fee: 0,
            is_fee_in_base: false,
            side: 0,
            message_bytes: 0,
            symbols_revision: 0,
            cl_ord_id: [0; _],
            orig_cl_ord_id: [0; _],
            reason: [0; _],
            message: [0; _],
        }
    }

    pub(super) fn of(event: &Event) -> Self {
        use pc_report_kind as Kind;
        match *event {
            Event::Report(ref report) => Self::of_report(report),
            Event::Disconnected(ref cause) => Self {
                reason: terminated(cause.as_bytes()),
                ..Self::empty(Kind::PC_REPORT_DISCONNECTED)
            },
            Event::Reconnected => Self::empty(Kind::PC_REPORT_RECONNECTED),
            Event::ReportsLost { first, count } => {
                Self { number: first, count, ..Self::empty(Kind::PC_REPORT_LOST) }
            }
            Event::NotApplied(request) => {
                Self { request, count: 1, ..Self::empty(Kind::PC_REPORT_NOT_APPLIED) }
            }
            Event::Reset => Self::empty(Kind::PC_REPORT_RESET),
            _ => unreachable!("every event has a kind"),
        }
    }

    pub(super) fn of_report(report: &Report) -> Self {
        let mut flat = Self::empty(pc_report_kind::PC_REPORT_OTHER);
        flat.copy_message(report);
        flat.copy_fields(report);
        if let Some(reason) = report.reject_reason() {
            flat.reason = terminated(reason.as_bytes());
        }
        flat
    }

    fn copy_message(&mut self, report: &Report) {
        let block = (size_of::<ReportHead>() + report.fields().len()) as u16;
        let header = MessageHeader::new(block, report.template_id(), oe::SCHEMA_ID, oe::VERSION);
        for part in [header.as_bytes(), report.head.as_bytes(), report.fields()] {
            self.message[self.message_bytes.into()..][..part.len()].copy_from_slice(part);
            self.message_bytes += part.len() as u16;
        }
        self.number = report.head.msg_seq_num.get();
        self.time = report.head.time.get();
        self.is_fee_in_base = report.head.flags.has(EventFlags::FEE_IN_BASE);
    }

    fn copy_fields(&mut self, report: &Report) {
        macro_rules! copy {
            ($m:ident: $($message:ident => $kind:ident [$($part:ident)*] $({ $($field:ident: $value:expr),* })?)*) => {
                match report.template_id() {
                    $(oe::$message::TEMPLATE_ID => if let Some($m) = report.get::<oe::$message>() {
                        self.kind = pc_report_kind::$kind;
                        $(copy!($m $part);)*
                        $($(self.$field = $value;)*)?
                    })*
                    _ => {}
                }
            };
            ($m:ident name) => { self.cl_ord_id = terminated(&$m.cl_ord_id) };
            ($m:ident orig) => { self.orig_cl_ord_id = terminated(&$m.orig_cl_ord_id) };
            ($m:ident exec) => { self.exec_id = $m.exec_id.get() };
            ($m:ident id) => { self.order_id = $m.order_id.get() };
            ($m:ident instrument) => { self.instrument = $m.instrument.get() };
            ($m:ident filled) => { self.filled_quantity = $m.cum_qty.get() };
            ($m:ident open) => { self.open_quantity = $m.leaves_qty.get() };
            ($m:ident cause) => { self.reason = terminated($m.cause.known().map_or("Unknown", |it| it.schema_name()).as_bytes()) };
            ($m:ident terms) => {
                self.side = $m.side.0;
                self.quantity = $m.order_qty.get();
                self.price = $m.price.get().unwrap_or(PC_NO_PRICE)
            };
            ($m:ident fill) => {
                self.trade_id = $m.trade_id.get();
                self.fee = $m.fee.get();
                self.last_price = $m.last_px.get();
                self.last_quantity = $m.last_qty.get()
            };
        }
        copy! { m:
            ExecutionReportNew => PC_REPORT_NEW [name exec id instrument terms] { open_quantity: m.order_qty.get() }
            ExecutionReportTrade => PC_REPORT_TRADE [name exec id instrument terms filled open fill]
            ExecutionReportTradeBust => PC_REPORT_BUST [name exec id instrument terms filled open fill]
            ExecutionReportReplaced => PC_REPORT_REPLACED [name orig exec id instrument terms filled open]
            ExecutionReportCanceled => PC_REPORT_CANCELED [name orig exec id instrument terms filled cause]
            ExecutionReportExpired => PC_REPORT_EXPIRED [name exec id instrument terms filled cause]
            ExecutionReportRestated => PC_REPORT_RESTATED [name exec id instrument terms filled open cause]
            ExecutionReportStatus => PC_REPORT_STATUS [name id instrument terms filled open]
            ExecutionReportRejected => PC_REPORT_REJECTED [name exec terms]
            CancelReject => PC_REPORT_CANCEL_REJECTED [name orig id]
            MassActionReport => PC_REPORT_MASS_ACTION [name instrument] {
                count: m.affected.get().into()
            }
            QuoteAck => PC_REPORT_OTHER [instrument] { side: only_rejected_side(m).map_or(0, Side::code) }
            StatusUnknownOrder => PC_REPORT_OTHER [name]
            NotApplied => PC_REPORT_NOT_APPLIED [] { request: m.from_seq_no.get(), count: m.count.get() }
            BusinessReject => PC_REPORT_BUSINESS_REJECTED [] {
                request: m.ref_seq_num.get(),
                cl_ord_id: terminated(&m.ref_id)
            }
        }
    }
}

fn only_rejected_side(ack: &oe::QuoteAck) -> Option<Side> {
    match (ack.bid_reason, ack.offer_reason) {
        (1.., 0) => Some(Side::Buy),
        (0, 1..) => Some(Side::Sell),
        _ => None,
    }
}
