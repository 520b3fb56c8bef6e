//! An SBE session of the simulated market. It sends requests in batches and reads the reports.

use admin::reference::Phase;
use anyhow::{Context, bail};
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, Decimal8Null, Side, TimeInForce};
use std::net::SocketAddr;
use std::time::Duration;
use venue_client::{Client, Event, Options, Report, Request, Secret, Wants};

const TIMEOUT: Duration = Duration::from_secs(60);
const PHASES: [Phase; 7] = {
    use Phase::*;
    [Closed, PreOpen, OpeningAuction, Continuous, VolatilityAuction, ClosingAuction, Halted]
};

/// An instrument as the venue defines it, in units of 10^-8.
#[derive(Clone, Debug)]
pub(crate) struct Instrument {
    pub(crate) number: u32,
    pub(crate) symbol: String,
    pub(crate) tick: i64,
    pub(crate) lot: i64,
    pub(crate) quantity_max: i64,
    pub(crate) price_max: i64,
    pub(crate) phase: Option<Phase>,
}

/// A limit order, in units of 10^-8.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Order {
    pub(crate) instrument: u32,
    pub(crate) side: Side,
    pub(crate) price: i64,
    pub(crate) quantity: i64,
}

pub(crate) struct Trader {
    client: Client,
    last_id: u64,
}

impl Trader {
    /// Logs on. ClOrdIDs will be above `last_id`.
    pub(crate) fn connect(
        address: SocketAddr,
        comp_id: &str,
        key: &[u8],
        wants: Wants,
        last_id: u64,
    ) -> anyhow::Result<Self> {
        let mut options = Options::new(&address.to_string(), comp_id, Secret::Hmac(key.to_vec()));
        options.wants = wants;
        // The venue's clock may stand still, and a run must not depend on real time.
        options.response_timeout = Duration::MAX;
        options.lists_instruments = false;
        let client =
            Client::open(options, TIMEOUT).with_context(|| format!("{comp_id} cannot log on"))?;
        Ok(Self { client, last_id })
    }

    /// Queues an order, and returns its ClOrdID.
    pub(crate) fn enter(&mut self, order: Order, time_in_force: TimeInForce) -> u64 {
        let cl_ord_id = self.next_id();
        self.queue(oe::NewOrderShort {
            cl_ord_id: cl_ord_id.into(),
            price: Decimal8Null::new(Some(order.price)),
            order_qty: Decimal8::new(order.quantity),
            instrument: order.instrument.into(),
            side: order.side.into(),
            time_in_force: time_in_force.into(),
            ..oe::NewOrderShort::ZERO
        });
        cl_ord_id
    }

    /// Queues a cancel.
    pub(crate) fn cancel(&mut self, cl_ord_id: u64, order: Order) {
        let name = |id: u64| fill_text(id.to_string().as_bytes()).expect("at most 20 digits");
        let request = oe::Cancel {
            cl_ord_id: name(self.next_id()),
            orig_cl_ord_id: name(cl_ord_id),
            instrument: order.instrument.into(),
            side: order.side.into(),
            ..oe::Cancel::ZERO
        };
        self.queue(request);
    }

    /// Sends what is queued, and returns all reports up to now.
    pub(crate) fn flush(&mut self) -> anyhow::Result<Vec<Report>> {
        let mut reports = self.list(1)?;
        reports.pop();
        Ok(reports)
    }

    /// The venue's instruments. Call it when nothing is queued: other reports are dropped.
    pub(crate) fn instruments(&mut self) -> anyhow::Result<Vec<Instrument>> {
        let instrument = |info: &oe::InstrumentInfo| Instrument {
            number: info.instrument.get(),
            symbol: String::from_utf8_lossy(text(&info.symbol)).into_owned(),
            tick: info.tick_size.get(),
            lot: info.lot_size.get(),
            quantity_max: info.quantity_max.get(),
            price_max: info.price_max.get(),
            phase: PHASES.into_iter().find(|phase| Some(phase.known()) == info.phase.known()),
        };
        Ok(self.list(0)?.iter().filter_map(Report::get).map(instrument).collect())
    }

    /// Requests an instrument, or with 0 all. The response follows those to all earlier requests.
    fn list(&mut self, instrument: u32) -> anyhow::Result<Vec<Report>> {
        let request = oe::InstrumentListRequest::ZERO;
        self.queue(oe::InstrumentListRequest { instrument: instrument.into(), ..request });
        let mut reports = Vec::new();
        loop {
            let report = match self.receive()? {
                Event::Report(report) => report,
                other => bail!("the simulated market has lost its session: {other:?}"),
            };
            reports.push(report);
            if report.get::<oe::InstrumentInfo>().is_some_and(|info| info.is_last.0 != 0) {
                return Ok(reports);
            }
            if let Some(reject) = report.get::<oe::BusinessReject>() {
                bail!("the venue has rejected a request of the simulated market: {reject}");
            }
        }
    }

    /// A request fails only without a connection, which the next flush reports.
    fn queue(&mut self, request: impl Request) {
        let _ = self.client.queue(request);
    }

    fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    fn receive(&mut self) -> anyhow::Result<Event> {
        let received =
            self.client.poll(TIMEOUT).context("the simulated market has lost its connection")?;
        received.context("the venue does not respond to the simulated market")
    }
}
