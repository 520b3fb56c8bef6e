//! The replay's SBE session. It pipelines requests in batches, and gives reports to the verifier.
//!
//! A batch ends with a *marker*: a status request for an order that does not exist. The venue
//! responds to it after all reports of the batch. A bounded number of batches is in flight, so
//! neither side's socket buffer fills up.

use super::venue::Venue;
use super::verifier::Verifier;
use crate::history::Expected;
use admin::command::Command;
use admin::request::Operation;
use anyhow::{Context, bail};
use sbe_client::{Driver, Key, Memory, Received, Report, Request, Session, Wants, Width};
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::Side;
use serde_json::json;
use std::collections::HashMap;
use std::time::Duration;

/// Name of the replay's session and of its account.
const COMP_ID: &str = "SANDBOX-REPLAY";
/// The highest firm number, which members are the least likely to have.
const FIRM: i32 = i32::MAX;
const MARKER: &[u8] = b"marker";
const BATCH_REQUESTS_MAX: u64 = 128;
const BATCHES_IN_FLIGHT_MAX: u64 = 3;
const TIMEOUT: Duration = Duration::from_secs(60);

pub(super) struct Link {
    pub(super) verifier: Verifier,
    /// Requests sent, without markers.
    pub(super) requests: u64,
    /// Its clock stands still: only the logon checks the time.
    driver: Driver,
    /// Requests since the last marker; `None`: no report is expected after that marker.
    batch: Option<u64>,
    markers_sent: u64,
    markers_returned: u64,
    instruments: HashMap<String, u32>,
}

impl Link {
    /// Creates the session, with a firm, an unfunded account and a random key, and logs on.
    /// `unit` is the mantissa of a quantity of 1 in the requests.
    pub(super) fn open(venue: &mut dyn Venue, unit: i64) -> anyhow::Result<Self> {
        let key = admin::secrets::random_id();
        let tables = json!({
            "firm": [{"number": FIRM}],
            "account": [{"firm": FIRM, "name": COMP_ID, "funded": false}],
            "session": [{
                "comp_id": COMP_ID, "firm": FIRM, "account": COMP_ID,
                "protocol": "sbe", "hmac_key": key,
            }],
        });
        venue.execute(Operation::Command(Command::Import(serde_json::from_value(tables)?)))?;
        let settings = admin::Query::Get(admin::Key::new(admin::Kind::Venue, ""));
        let settings = venue.execute(Operation::Query(settings))?.data.unwrap_or_default();
        // It sends nothing while the replay is paused.
        let keepalive_s = settings["heartbeat_max_s"].as_u64().context("no heartbeat_max_s")?;
        let wants = Wants { keepalive_ms: (keepalive_s * 1000).try_into()?, ..Wants::default() };
        let key = Key::Hmac(key.into_bytes());
        let session = Session::new(COMP_ID, key, Width::Narrow, wants, Memory::default());
        let mut link = Self {
            verifier: Verifier::new(unit),
            requests: 0,
            driver: Driver::connect_at(venue.sbe_address(), session, venue.now_ns())?,
            batch: None,
            markers_sent: 0,
            markers_returned: 0,
            instruments: HashMap::new(),
        };
        while !link.driver.session().is_established() {
            link.receive()?;
        }
        Ok(link)
    }

    /// Adds a request to the current batch.
    pub(super) fn send(&mut self, request: impl Request) -> anyhow::Result<()> {
        // A batch ends before a request, so that a request and its expected fills stay together.
        if self.batch == Some(BATCH_REQUESTS_MAX) {
            self.end_batch(BATCHES_IN_FLIGHT_MAX)?;
        }
        self.driver.queue(request);
        *self.batch.get_or_insert(0) += 1;
        self.requests += 1;
        Ok(())
    }

    /// The current batch must cause this fill.
    pub(super) fn expect(&mut self, expected: Expected) {
        self.expect_reports();
        self.verifier.expect(self.markers_sent + 1, expected);
    }

    /// Something other than a request may cause reports, and the next [`Self::sync`] reads them.
    pub(super) fn expect_reports(&mut self) {
        self.batch.get_or_insert(0);
    }

    /// Waits for the reports of all requests.
    pub(super) fn sync(&mut self) -> anyhow::Result<()> {
        if self.batch.is_some() { self.end_batch(0) } else { Ok(()) }
    }

    /// The number of each instrument, by symbol.
    pub(super) fn instrument_numbers(&mut self) -> anyhow::Result<&HashMap<String, u32>> {
        self.driver.queue(oe::InstrumentListRequest::ZERO);
        self.end_batch(0)?;
        Ok(&self.instruments)
    }

    fn end_batch(&mut self, in_flight_max: u64) -> anyhow::Result<()> {
        let marker = oe::OrderStatusRequest {
            cl_ord_id: fill_text(MARKER).expect("a short name"),
            instrument: 1.into(),
            side: Side::Buy.into(),
            ..Message::ZERO
        };
        self.driver.send(marker).context("cannot send to the venue")?;
        self.batch = None;
        self.markers_sent += 1;
        while self.markers_sent - self.markers_returned > in_flight_max {
            self.receive()?;
        }
        Ok(())
    }

    /// Handles the next message.
    fn receive(&mut self) -> anyhow::Result<()> {
        match self.driver.receive(TIMEOUT).context("cannot receive from the venue")? {
            Some(Received::Report(report)) => self.on_report(&report),
            Some(Received::Established { .. }) => Ok(()),
            Some(other) => bail!("the replay's session has ended: {other:?}"),
            None => bail!("the venue does not respond"),
        }
    }

    fn on_report(&mut self, report: &Report) -> anyhow::Result<()> {
        let unknown = report.get::<oe::StatusUnknownOrder>();
        if unknown.is_some_and(|status| text(&status.cl_ord_id) == MARKER) {
            self.markers_returned += 1;
            self.verifier.settle(self.markers_returned);
        } else if let Some(info) = report.get::<oe::InstrumentInfo>() {
            let symbol = String::from_utf8_lossy(text(&info.symbol)).into_owned();
            self.instruments.insert(symbol, info.instrument.get());
        } else if let Some(reject) = report.get::<oe::BusinessReject>() {
            bail!("the venue does not take the replay's requests: {reject}");
        } else {
            self.verifier.on_report(report);
        }
        Ok(())
    }
}
