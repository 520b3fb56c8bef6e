//! A minimal binary client for measurements: the requests of `fix.rs`, sent with the client library.
//! Orders use the short form.

use super::speaker::{Identity, Incoming, Report, Speaker, State, THROTTLED};
use crate::report::stages::Stamps;
use crate::workload::mix::{Act, ActKind};
use anyhow::{Context, anyhow, bail};
use codecs::fix::decimal::{Printed, parse_uint};
use sbe_client::{self as client, Key, Memory, Wants, Width};
use sbe_schemas::header::{Message, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    CancelOnDisconnectType, Conditions, CxlRejReason, Decimal8, Decimal8Null, OrdStatus, OrdType,
    Side, TimeInForce,
};
use std::collections::HashMap;
use std::sync::Arc;
use sys::threads::clock::utc_now_ns;

const KEEPALIVE_MS: u32 = 30_000;

/// One session from its Negotiate to its Terminate.
pub(super) struct Client {
    session: client::Session,
    state: State,
    symbols: Arc<[String]>,
    /// Numbers of its instruments; empty until all are known.
    instruments: Vec<u32>,
    /// The part of the venue's list that has arrived.
    listed: HashMap<Vec<u8>, u32>,
    /// Of the orders that are to rest.
    conditions: Conditions,
    now: u64,
    /// The first ClOrdID, above those of any earlier run.
    run: u64,
}

impl Client {
    pub(super) fn new(identity: Identity) -> Self {
        let mut wants = Wants { keepalive_ms: KEEPALIVE_MS, ..Wants::default() };
        if identity.cancels_on_disconnect {
            wants.cancel_on_disconnect = CancelOnDisconnectType::Disconnect;
        }
        let key = Key::Hmac(identity.password);
        let name = &identity.session;
        Self {
            session: client::Session::new(name, key, Width::Narrow, wants, Memory::default()),
            state: State::LoggingOn,
            symbols: identity.symbols,
            instruments: Vec::new(),
            listed: HashMap::new(),
            conditions: if identity.is_post_only {
                Conditions::POST_ONLY
            } else {
                Conditions::EMPTY
            },
            now: 0,
            run: identity.started_ns,
        }
    }

    fn on_instrument(&mut self, info: &oe::InstrumentInfo) -> anyhow::Result<()> {
        self.listed.insert(text(&info.symbol).into(), info.instrument.get());
        if info.is_last.0 != 0 {
            let listed = std::mem::take(&mut self.listed);
            for symbol in self.symbols.iter() {
                let number = listed.get(symbol.as_bytes());
                self.instruments
                    .push(*number.with_context(|| format!("the venue has no {symbol}"))?);
            }
            self.state = State::Ready;
        }
        Ok(())
    }

    /// The number in a ClOrdID of this run.
    fn number_of(&self, id: &[u8]) -> Option<u64> {
        let id = text(id);
        parse_uint(id.strip_suffix(b"c").unwrap_or(id)).ok()?.checked_sub(self.run)
    }

    fn read_report(&self, report: &client::Report) -> Option<Report> {
        if let Some(new) = report.get::<oe::ExecutionReportNew>() {
            let head = &report.head;
            let stamps = Some(Stamps { received: head.received.get(), engine: head.time.get() });
            Some(Report::Accepted { number: self.number_of(&new.cl_ord_id)?, stamps })
        } else if let Some(canceled) = report.get::<oe::ExecutionReportCanceled>() {
            let number = self.number_of(&canceled.cl_ord_id)?;
            Some(match text(&canceled.cl_ord_id).ends_with(b"c") {
                true => Report::Changed { number },
                false => Report::Ended { number, reason: canceled.to_string() },
            })
        } else if let Some(fill) = report.get::<oe::ExecutionReportTrade>() {
            let number = self.number_of(&fill.cl_ord_id)?;
            let is_complete = fill.ord_status == OrdStatus::Filled.into();
            Some(Report::Filled { number, trade: Some(fill.trade_id.get()), is_complete })
        } else if let Some(replaced) = report.get::<oe::ExecutionReportReplaced>() {
            Some(Report::Changed { number: self.number_of(&replaced.cl_ord_id)? })
        } else {
            self.read_failure(report)
        }
    }

    fn read_failure(&self, report: &client::Report) -> Option<Report> {
        let rejected = |id: &[u8], reason, is_unknown| {
            Some(Report::Rejected { number: self.number_of(id), reason, is_unknown })
        };
        if let Some(it) = report.get::<oe::ExecutionReportRejected>() {
            rejected(&it.cl_ord_id, format!("{} {it}", report.name()), true)
        } else if let Some(it) = report.get::<oe::CancelReject>() {
            let unknown = [CxlRejReason::TooLateToCancel, CxlRejReason::UnknownOrder];
            rejected(&it.cl_ord_id, it.to_string(), unknown.map(Into::into).contains(&it.reason))
        } else if let Some(it) = report.get::<oe::BusinessReject>() {
            let reason = if it.throttled == 0 { it.to_string() } else { THROTTLED.into() };
            rejected(&it.ref_id, reason, false)
        } else {
            let it = report.get::<oe::ExecutionReportExpired>()?;
            Some(Report::Ended { number: self.number_of(&it.cl_ord_id)?, reason: it.to_string() })
        }
    }
}

impl Speaker for Client {
    fn log_on(&mut self, out: &mut Vec<u8>) -> anyhow::Result<()> {
        self.session.open(utc_now_ns(), out);
        Ok(())
    }

    fn state(&self) -> State {
        self.state
    }

    fn send(&mut self, act: Act, number: u64, order: u64, out: &mut Vec<u8>) -> anyhow::Result<()> {
        let instrument = self.instruments.get(act.instrument).copied().unwrap_or_default().into();
        let side = if act.is_buyer { Side::Buy } else { Side::Sell };
        let side = side.into();
        let price = Decimal8Null::new(Some(act.price));
        let order_qty = Decimal8::new(act.quantity);
        let time_in_force = match act.kind {
            ActKind::Immediate => TimeInForce::ImmediateOrCancel.into(),
            _ => TimeInForce::Day.into(),
        };
        match act.kind {
            ActKind::Day | ActKind::Immediate => {
                let new = oe::NewOrderShort {
                    cl_ord_id: (self.run + number).into(),
                    price,
                    order_qty,
                    instrument,
                    side,
                    time_in_force,
                    conditions: if act.kind.rests() { self.conditions } else { Conditions::EMPTY },
                    ..oe::NewOrderShort::ZERO
                };
                self.session.send(self.now, new, out);
            }
            ActKind::Replace => {
                let replace = oe::CancelReplace {
                    cl_ord_id: cl_ord_id(self.run + number, None),
                    orig_cl_ord_id: cl_ord_id(self.run + order, None),
                    price,
                    order_qty,
                    instrument,
                    side,
                    time_in_force,
                    ord_type: OrdType::Limit.into(),
                    stop_px: Decimal8Null::NULL,
                    display_qty: Decimal8Null::NULL,
                    ..oe::CancelReplace::ZERO
                };
                self.session.send(self.now, replace, out);
            }
            ActKind::Cancel => {
                let cancel = oe::Cancel {
                    cl_ord_id: cl_ord_id(self.run + number, Some(b'c')),
                    orig_cl_ord_id: cl_ord_id(self.run + order, None),
                    instrument,
                    side,
                    ..oe::Cancel::ZERO
                };
                self.session.send(self.now, cancel, out);
            }
        }
        Ok(())
    }

    fn read(&mut self, received: &[u8], out: &mut Vec<u8>) -> anyhow::Result<Option<Incoming>> {
        let (bytes, message) =
            self.session.on_bytes(self.now, received, out).map_err(|subject| anyhow!(subject))?;
        let mut report = None;
        match message {
            None if bytes == 0 => return Ok(None),
            None => {}
            Some(client::Received::Report(it)) => match it.get::<oe::InstrumentInfo>() {
                Some(info) => self.on_instrument(info)?,
                None => report = self.read_report(&it),
            },
            Some(client::Received::Established { .. }) => {
                self.session.send(self.now, oe::InstrumentListRequest::ZERO, out);
            }
            Some(client::Received::Terminated(_)) if self.state == State::LoggingOut => {
                self.state = State::Closed;
            }
            Some(other) => bail!("the venue has ended the session: {other:?}"),
        }
        Ok(Some(Incoming { bytes, report }))
    }

    fn read_clock(&mut self) {
        self.now = utc_now_ns();
    }

    fn keep_alive(&mut self, out: &mut Vec<u8>) -> anyhow::Result<()> {
        self.session.on_time(utc_now_ns(), out);
        Ok(())
    }

    fn log_out(&mut self, out: &mut Vec<u8>) -> anyhow::Result<()> {
        self.state = State::LoggingOut;
        self.session.terminate(utc_now_ns(), out);
        Ok(())
    }
}

fn cl_ord_id(number: u64, suffix: Option<u8>) -> [u8; 36] {
    let printed = Printed::uint(number);
    let digits = printed.as_bytes();
    let mut name = [0; 36];
    name[..digits.len()].copy_from_slice(digits);
    name[digits.len()] = suffix.unwrap_or(0);
    name
}
