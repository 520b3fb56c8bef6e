//! Decides whether an event has a template, and reads it.
//!
//! A template copies codes such as OrdType (40) unchanged. So it takes only those that every FIX
//! version has with the same meaning, and leaves the others to the translator.

use crate::fix::outbound::reports::{OrderEcho, echo_of};
use engine::Event;
use sbe_schemas::header::Message;
use sbe_schemas::journal::OrderDetails;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    CancelCauseCode, Conditions, Decimal8Null, Notation, OrdStatus, OrdType, PartyRoles,
    TimeInForce,
};
use zerocopy::little_endian::U64;

/// The values of a report. Codes are FIX characters.
pub(super) struct Report<'a> {
    pub(super) kind: Kind<'a>,
    pub(super) echo: OrderEcho<'a>,
    pub(super) details: Option<&'a OrderDetails>,
    pub(super) order_id: &'a U64,
    pub(super) exec_id: &'a U64,
    pub(super) cl_ord_id: &'a [u8; 36],
    pub(super) instrument: u32,
    pub(super) ord_status: u8,
    pub(super) side: u8,
    pub(super) ord_type: u8,
    pub(super) time_in_force: u8,
    pub(super) price: &'a Decimal8Null,
    pub(super) order_qty: i64,
    pub(super) leaves_qty: i64,
    pub(super) cum_qty: i64,
    pub(super) avg_px: i64,
}

/// The templates, with the values that only one of them has.
#[derive(Clone, Copy)]
pub(super) enum Kind<'a> {
    New {
        slides: bool,
    },
    Trade(&'a oe::ExecutionReportTrade),
    /// Cancelled or expired.
    Cancel {
        orig_cl_ord_id: &'a [u8; 36],
        cause: CancelCauseCode,
    },
    Replace {
        orig_cl_ord_id: &'a [u8; 36],
    },
}

impl<'a> Report<'a> {
    /// `None`: the event has no template.
    #[inline(always)]
    pub(super) fn of<const TEMPLATE_ID: u16>(
        event: &'a Event,
        details: Option<&'a Event>,
    ) -> Option<Self> {
        let details = match details {
            Some(details) => Some(details.get().filter(|details| are_usual(details))?),
            None => None,
        };
        macro_rules! report {
            ($m:ident, $kind:expr, $status:expr, $leaves_qty:expr, $cum_qty:expr, $avg_px:expr) => {
                Self {
                    kind: $kind,
                    echo: echo_of!($m),
                    details,
                    order_id: &$m.order_id,
                    exec_id: &$m.exec_id,
                    cl_ord_id: &$m.cl_ord_id,
                    instrument: $m.instrument.get(),
                    ord_status: $status,
                    side: $m.side.0,
                    ord_type: $m.ord_type.0,
                    time_in_force: $m.time_in_force.0,
                    price: &$m.price,
                    order_qty: $m.order_qty.get(),
                    leaves_qty: $leaves_qty,
                    cum_qty: $cum_qty,
                    avg_px: $avg_px,
                }
            };
        }
        macro_rules! open_order {
            ($m:ident, $kind:expr) => {{
                let status = $m.ord_status.known()?.code();
                report!($m, $kind, status, $m.leaves_qty.get(), $m.cum_qty.get(), $m.avg_px.get())
            }};
        }
        macro_rules! ended_order {
            ($message:ident) => {{
                let m: &oe::$message = event.get()?;
                let has_ended =
                    |status: &_| matches!(status, OrdStatus::Canceled | OrdStatus::Expired);
                let status = m.ord_status.known().filter(has_ended)?.code();
                let kind = Kind::Cancel { orig_cl_ord_id: &m.orig_cl_ord_id, cause: m.cause };
                report!(m, kind, status, 0, m.cum_qty.get(), m.avg_px.get())
            }};
        }
        // An order with further terms has details, except under early rules.
        let report = match TEMPLATE_ID {
            oe::ExecutionReportNew::TEMPLATE_ID => {
                let m: &oe::ExecutionReportNew = event.get()?;
                let is_plain = [m.stop_px, m.display_qty, m.min_qty].iter().all(is_absent)
                    && m.expire_time.get() == 0
                    && m.conditions == Conditions::EMPTY;
                require(is_plain || details.is_some() && !m.conditions.has(Conditions::BY_QUOTE))?;
                let kind = Kind::New { slides: m.conditions.has(Conditions::POST_ONLY_SLIDE) };
                report!(m, kind, OrdStatus::New.code(), m.order_qty.get(), 0, 0)
            }
            oe::ExecutionReportTrade::TEMPLATE_ID => {
                let m: &oe::ExecutionReportTrade = event.get()?;
                require(m.aggressor <= 1)?;
                open_order!(m, Kind::Trade(m))
            }
            oe::ExecutionReportReplaced::TEMPLATE_ID => {
                let m: &oe::ExecutionReportReplaced = event.get()?;
                require(details.is_some() || is_absent(&m.stop_px) && is_absent(&m.display_qty))?;
                open_order!(m, Kind::Replace { orig_cl_ord_id: &m.orig_cl_ord_id })
            }
            oe::ExecutionReportCanceled::TEMPLATE_ID => ended_order!(ExecutionReportCanceled),
            oe::ExecutionReportExpired::TEMPLATE_ID => ended_order!(ExecutionReportExpired),
            _ => return None,
        };
        report.with_fix_codes()
    }

    /// Replaces the codes of our schemas by FIX characters.
    #[inline(always)]
    fn with_fix_codes(self) -> Option<Self> {
        let Self { ord_type, time_in_force, ref echo, .. } = self;
        // The details have the side of a short sale.
        let side = match self.details {
            Some(x) if x.side != 0 => x.side,
            _ => self.side,
        };
        require((1..=9).contains(&side))?;
        require((OrdType::Market.code()..=OrdType::StopLimit.code()).contains(&ord_type))?;
        require(time_in_force < TimeInForce::AtTheClose.code())?;
        require(echo.capacity == 0 || echo.capacity.is_ascii_uppercase())?;
        require(!echo.parties.has(PartyRoles::CUSTOMER_ACCOUNT) || echo.account[0] != 0)?;
        let [side, ord_type, time_in_force] =
            [side, ord_type, time_in_force].map(|code| b'0' + code);
        Some(Self { side, ord_type, time_in_force, ..self })
    }
}

/// Whether the details are of anything but a trailing stop, with codes that every version has.
#[inline(always)]
fn are_usual(x: &OrderDetails) -> bool {
    !x.conditions.has(Conditions::TRAILING)
        && !x.notation.has(Notation::PEGGED)
        && !x.notation.has(Notation::TRAILING_INSTRUCTION)
        && matches!(x.working, 0 | b'Y' | b'N')
        && matches!(x.position_effect, 0 | b'O' | b'C')
        && matches!(x.id_source, 0 | b'1'..=b'9')
}

#[inline(always)]
fn is_absent(value: &Decimal8Null) -> bool {
    value.get().is_none()
}

#[inline(always)]
fn require(condition: bool) -> Option<()> {
    condition.then_some(())
}
