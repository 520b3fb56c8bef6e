//! A minimal binary client for measurements: the orders and cancels of `fix.rs`, sent with the
//! client library. Orders use the short form. A missing or unexpected report ends the run.

use crate::client::drive::{ClientProtocol, Received, Request};
use crate::report::stages::Stamps;
use crate::workload::mix::{Act, ActKind, Mix, STEPS};
use anyhow::{Context, anyhow, bail, ensure};
use codecs::fix::decimal::Printed;
use sbe_client::{self as client, Key, Memory, Report, Wants, Width};
use sbe_schemas::header::{Message, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, Decimal8Null, OrdType, Side, TimeInForce};
use std::collections::HashMap;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

/// The measuring loop is never silent for so long.
const KEEPALIVE_MS: u32 = 30_000;

/// One session from its Negotiate to its Terminate.
pub(crate) struct Client {
    session: client::Session,
    symbols: Arc<[String]>,
    /// Numbers of its instruments; empty until all are known.
    instruments: Vec<u32>,
    /// The part of the venue's list that has arrived.
    listed: HashMap<Vec<u8>, u32>,
    now: u64,
    mix: Mix,
    /// The first ClOrdID, above those of any earlier run.
    run: u64,
    terminated: bool,
    /// Timestamps of the last report that acknowledged an order.
    stamps: Option<Stamps>,
}

impl Client {
    /// A client before its connection. The time `started` makes ClOrdIDs that no earlier run has
    /// used. [`Mix::trades`] says what the numbers of requests mean.
    pub(crate) fn new(
        name: &str,
        key: &str,
        symbols: Arc<[String]>,
        mix: Mix,
        started: SystemTime,
    ) -> Self {
        let wants = Wants { keepalive_ms: KEEPALIVE_MS, ..Wants::default() };
        let key = Key::Hmac(key.as_bytes().to_vec());
        Self {
            session: client::Session::new(name, key, Width::Narrow, wants, Memory::default()),
            instruments: Vec::new(),
            listed: HashMap::new(),
            now: ns(started),
            symbols,
            mix,
            run: ns(started),
            terminated: false,
            stamps: None,
        }
    }

    /// The session is established and the instruments are known: orders may be sent.
    pub(crate) fn is_ready(&self) -> bool {
        self.session.is_established() && !self.instruments.is_empty()
    }

    /// The venue has confirmed its Terminate.
    pub(crate) fn is_terminated(&self) -> bool {
        self.terminated
    }

    /// Negotiates a new version of the session.
    pub(crate) fn open(&mut self, out: &mut Vec<u8>) {
        self.session.open(ns(SystemTime::now()), out);
    }

    /// Sends a Terminate.
    pub(crate) fn terminate(&mut self, out: &mut Vec<u8>) {
        self.session.terminate(ns(SystemTime::now()), out);
    }

    /// Sends a keep-alive message after a long silence.
    pub(crate) fn on_time(&mut self, out: &mut Vec<u8>) {
        self.session.on_time(ns(SystemTime::now()), out);
    }

    /// Writes the request with this `number`. A replace or cancel is for the order `previous`.
    pub(crate) fn send(&mut self, act: Act, number: u64, previous: u64, out: &mut Vec<u8>) {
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
                let order = oe::NewOrderShort {
                    cl_ord_id: (self.run + number).into(),
                    price,
                    order_qty,
                    instrument,
                    side,
                    time_in_force,
                    ..oe::NewOrderShort::ZERO
                };
                self.session.send(self.now, order, out);
            }
            ActKind::Replace => {
                let replace = oe::CancelReplace {
                    cl_ord_id: cl_ord_id(self.run + number, None),
                    orig_cl_ord_id: cl_ord_id(self.run + previous, None),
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
                    orig_cl_ord_id: cl_ord_id(self.run + previous, None),
                    instrument,
                    side,
                    ..oe::Cancel::ZERO
                };
                self.session.send(self.now, cancel, out);
            }
        }
    }

    /// Sets the time of the next requests and reports.
    pub(crate) fn read_clock(&mut self) {
        self.now = ns(SystemTime::now());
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
        }
        Ok(())
    }

    /// Handles a message of this length that the client library has received.
    fn on_received(
        &mut self,
        received: client::Received,
        bytes: usize,
        out: &mut Vec<u8>,
    ) -> anyhow::Result<Received> {
        match received {
            client::Received::Established { .. } => {
                let list = oe::InstrumentListRequest::ZERO;
                self.session.send(ns(SystemTime::now()), list, out);
                Ok(Received::Aside { bytes })
            }
            client::Received::Report(report) => self.on_report(&report, bytes),
            client::Received::Terminated(_) => {
                self.terminated = true;
                Ok(Received::Aside { bytes })
            }
            rejected => bail!("the venue rejects the session: {rejected:?}"),
        }
    }

    fn on_report(&mut self, report: &Report, bytes: usize) -> anyhow::Result<Received> {
        if let Some(info) = report.get::<oe::InstrumentInfo>() {
            self.on_instrument(info)?;
            return Ok(Received::Aside { bytes });
        }
        let trades = self.mix.trades();
        let trade = report.get::<oe::ExecutionReportTrade>().filter(|_| trades);
        let name = if let Some(trade) = trade {
            text(&trade.cl_ord_id)
        } else if let Some(new) = report.get::<oe::ExecutionReportNew>() {
            self.stamps = Some(Stamps {
                received: report.head.received.get(),
                engine: report.head.time.get(),
            });
            text(&new.cl_ord_id)
        } else if let Some(replaced) = report.get::<oe::ExecutionReportReplaced>() {
            text(&replaced.cl_ord_id)
        } else if let Some(canceled) = report.get::<oe::ExecutionReportCanceled>() {
            text(&canceled.cl_ord_id)
                .strip_suffix(b"c")
                .context("the venue has cancelled an order")?
        } else if let Some(rejected) = report.get::<oe::BusinessReject>() {
            ensure!(
                rejected.throttled == 0,
                "too many messages (fix: raise rate_soft and rate_hard in [fix] of the venue, or --depth 1)"
            );
            bail!("a request was rejected: {rejected}");
        } else {
            bail!("an unexpected report: {}", report.name());
        };
        let digits = std::str::from_utf8(name).ok().and_then(|digits| digits.parse::<u64>().ok());
        let number = digits.and_then(|number| number.checked_sub(self.run));
        let number = number.context("a report of a strange ClOrdID")?;
        if let Some(trade) = trade
            && self.mix.is_market()
        {
            return Ok(Received::Fill { number, trade: trade.trade_id.get(), bytes });
        }
        // A resting order is confirmed by its acknowledgement, an order that trades by its
        // execution.
        let responses = !trades || trade.is_some() == (number % 2 == 1);
        Ok(if responses { Received::Response { number, bytes } } else { Received::Aside { bytes } })
    }
}

impl ClientProtocol for Client {
    const STEPS: usize = STEPS;

    fn write_request(&mut self, request: &Request, out: &mut Vec<u8>) -> anyhow::Result<()> {
        let &Request { number, previous, round, step } = request;
        let act = self.mix.act(round, step, self.symbols.len());
        self.read_clock();
        self.send(act, number, previous, out);
        Ok(())
    }

    fn stamps(&self) -> Option<Stamps> {
        self.stamps
    }

    fn read_message(&mut self, received: &[u8], out: &mut Vec<u8>) -> anyhow::Result<Received> {
        if !self.is_ready() {
            self.read_clock();
        }
        let incoming =
            self.session.on_bytes(self.now, received, out).map_err(|subject| anyhow!(subject))?;
        Ok(match incoming {
            (0, None) => Received::Incomplete,
            (bytes, None) => Received::Aside { bytes },
            (bytes, Some(incoming)) => self.on_received(incoming, bytes, out)?,
        })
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

fn ns(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64)
}
