//! An SBE session that fails over as a latency-sensitive firm does.
//!
//! Only the leader accepts connections, so the session polls the other hosts and never waits for its
//! old connection to fail. It resumes with a signed Establish, which needs no password hash.

use crate::client::venue::SESSION;
use crate::workload::mix::{ONE, Prices};
use anyhow::{Context, bail, ensure};
use sbe_client::{Driver, Key, Memory, Received, Session, Wants, Width};
use sbe_schemas::header::{Message, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, Decimal8Null, Side, TimeInForce};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

const RETRY_INTERVAL: Duration = Duration::from_millis(1);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(30);
const SYMBOL: &str = "ACME";

/// The host that has acknowledged an order, and when each step was complete.
pub(super) struct Acknowledged {
    pub(super) host: usize,
    pub(super) connected: Instant,
    pub(super) established: Instant,
    pub(super) at: Instant,
}

pub(super) struct Trader {
    addresses: Vec<SocketAddr>,
    memory: Memory,
    connection: Option<(usize, Driver)>,
    instrument: Option<u32>,
    /// Number of the last request, which the venue corrects at each Establish.
    last_request: u64,
    last_cl_ord_id: u64,
}

impl Trader {
    pub(super) fn new(addresses: Vec<SocketAddr>) -> Self {
        let memory = Memory::default();
        Self {
            addresses,
            memory,
            connection: None,
            instrument: None,
            last_request: 0,
            last_cl_ord_id: 0,
        }
    }

    /// Tries these hosts in turn until one acknowledges a new order.
    pub(super) fn order_at(&mut self, hosts: &[usize]) -> anyhow::Result<Acknowledged> {
        let began = Instant::now();
        loop {
            let mut errors = Vec::new();
            for &host in hosts {
                match self.try_host(host) {
                    Ok(order) => return Ok(order),
                    Err(error) => errors.push(format!("{}: {error:#}", self.addresses[host])),
                }
            }
            let is_in_time = began.elapsed() < FAILOVER_TIMEOUT;
            ensure!(is_in_time, "no host acknowledges an order: {}", errors.join("; "));
            std::thread::sleep(RETRY_INTERVAL);
        }
    }

    fn try_host(&mut self, host: usize) -> anyhow::Result<Acknowledged> {
        let mut driver = match self.connection.take_if(|(connected, _)| *connected == host) {
            Some((_, driver)) => driver,
            None => Driver::connect(self.addresses[host], self.session())?,
        };
        let connected = Instant::now();
        if !driver.session().is_established() {
            self.last_request = match self.receive(&mut driver)? {
                Received::Established { last_taken } => last_taken,
                other => bail!("the session was rejected: {other:?}"),
            };
        }
        let established = Instant::now();
        self.place_order(&mut driver)?;
        let at = Instant::now();
        // The order's cancellation, so that the next host has nothing to retransmit.
        self.receive(&mut driver)?;
        self.connection = Some((host, driver));
        Ok(Acknowledged { host, connected, established, at })
    }

    fn session(&self) -> Session {
        let name = format!("{SESSION}1");
        let key = Key::Hmac(name.to_lowercase().into_bytes());
        Session::new(&name, key, Width::Narrow, Wants::default(), self.memory)
    }

    /// Sends an order that leaves the order book empty, and waits for its acknowledgement.
    fn place_order(&mut self, driver: &mut Driver) -> anyhow::Result<()> {
        let instrument = self.instrument.map_or_else(|| self.look_up_instrument(driver), Ok)?;
        self.last_cl_ord_id += 1;
        self.last_request += 1;
        let order = oe::NewOrderShort {
            cl_ord_id: self.last_cl_ord_id.into(),
            price: Decimal8Null::new(Some(Prices::USUAL.bid)),
            order_qty: Decimal8::new(ONE),
            instrument: instrument.into(),
            side: Side::Buy.into(),
            time_in_force: TimeInForce::ImmediateOrCancel.into(),
            ..oe::NewOrderShort::ZERO
        };
        driver.repeat(self.last_request, order)?;
        loop {
            if let Received::Report(report) = self.receive(driver)?
                && let Some(new) = report.get::<oe::ExecutionReportNew>()
                && text(&new.cl_ord_id) == self.last_cl_ord_id.to_string().as_bytes()
            {
                return Ok(());
            }
        }
    }

    fn look_up_instrument(&mut self, driver: &mut Driver) -> anyhow::Result<u32> {
        self.last_request += 1;
        driver.repeat(self.last_request, oe::InstrumentListRequest::ZERO)?;
        loop {
            if let Received::Report(report) = self.receive(driver)?
                && let Some(info) = report.get::<oe::InstrumentInfo>()
                && text(&info.symbol) == SYMBOL.as_bytes()
            {
                return Ok(*self.instrument.insert(info.instrument.get()));
            }
        }
    }

    fn receive(&mut self, driver: &mut Driver) -> anyhow::Result<Received> {
        let received = driver.receive(RESPONSE_TIMEOUT);
        self.memory = driver.session().memory();
        received?.context("the expected response did not arrive")
    }
}
