//! An SBE client that passes certification, with the client library.
//!
//! `portcullis certify --protocol sbe -- cargo run -q --example certify_sbe`

use sbe_schemas::amount::Amount;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, Decimal8Null, OrdType, Side};
use std::collections::HashMap;
use std::error::Error;
use venue_client::{Client, Event, Memory, Options, Report, Secret};

use std::sync::mpsc::{TryRecvError, channel};
use std::time::Duration;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const POLL: Duration = Duration::from_millis(5);
const TIMEOUT: Duration = Duration::from_secs(30);

struct Order {
    /// What a cancel or replace must repeat.
    terms: oe::NewOrder,
    id: u64,
    filled: Decimal8,
    open: Decimal8,
}

#[derive(Default)]
struct Adapter {
    client: Option<Client>,
    /// Of the last logout.
    memory: Memory,
    /// By label, which is also the first ClOrdID.
    orders: HashMap<String, Order>,
}

fn main() -> Result<()> {
    let [host, port] = ["PORTCULLIS_HOST", "PORTCULLIS_PORT"].map(std::env::var);
    let address = format!("{}:{}", host?, port?);
    let (lines, instructions) = channel();
    std::thread::spawn(move || std::io::stdin().lines().try_for_each(|line| lines.send(line)));
    let mut adapter = Adapter::default();
    loop {
        adapter.receive()?;
        match instructions.try_recv() {
            Ok(line) => adapter.follow(&line?, &address)?,
            Err(TryRecvError::Empty) => {}
            Err(TryRecvError::Disconnected) => return Ok(()),
        }
    }
}

impl Adapter {
    fn follow(&mut self, instruction: &str, address: &str) -> Result<()> {
        let words: Vec<&str> = instruction.split_whitespace().collect();
        if words == ["logon"] {
            return self.log_on(address);
        }
        let client = self.client.as_mut().ok_or("not connected")?;
        let cl_ord_id = name(&format!("request-{}", client.memory().next_request))?;
        match words[..] {
            ["logout"] => client.log_out(TIMEOUT)?,
            [side @ ("buy" | "sell"), label, quantity, symbol, price] => {
                let terms = oe::NewOrder {
                    cl_ord_id: name(label)?,
                    instrument: client.instrument(symbol).ok_or("unknown symbol")?.info.instrument,
                    side: if side == "buy" { Side::Buy } else { Side::Sell }.into(),
                    ord_type: OrdType::Limit.into(),
                    price: Decimal8Null::new(Some(decimal(price)?.get())),
                    order_qty: decimal(quantity)?,
                    stop_px: Decimal8Null::new(None),
                    display_qty: Decimal8Null::new(None),
                    min_qty: Decimal8Null::new(None),
                    ..oe::NewOrder::ZERO
                };
                client.send(terms)?;
                let (filled, open) = (Decimal8::new(0), Decimal8::new(0));
                self.orders.insert(label.into(), Order { terms, id: 0, filled, open });
            }
            ["replace", label, quantity, price] => {
                let Order { terms, id, .. } = self.orders[label];
                client.send(oe::CancelReplace {
                    cl_ord_id,
                    order_id: id.into(),
                    instrument: terms.instrument,
                    side: terms.side,
                    ord_type: terms.ord_type,
                    price: Decimal8Null::new(Some(decimal(price)?.get())),
                    order_qty: decimal(quantity)?,
                    stop_px: terms.stop_px,
                    display_qty: terms.display_qty,
                    ..oe::CancelReplace::ZERO
                })?;
            }
            ["cancel", label] => {
                let Order { terms: oe::NewOrder { instrument, side, .. }, id, .. } =
                    self.orders[label];
                let order_id = id.into();
                client.send(oe::Cancel {
                    cl_ord_id,
                    order_id,
                    instrument,
                    side,
                    ..oe::Cancel::ZERO
                })?;
            }
            ["report", label] => {
                let Order { filled, open, .. } = self.orders[label];
                println!("report {label} filled={filled} open={open}");
            }
            _ => return Err(format!("unknown instruction: {instruction}").into()),
        }
        Ok(())
    }

    /// After a lost connection, the client logs on again by itself.
    fn log_on(&mut self, address: &str) -> Result<()> {
        if let Some(client) = &mut self.client {
            client.work_until(TIMEOUT, |client| Ok(client.is_connected()))?;
            return Ok(());
        }
        let mut options = Options::new(address, "MYFIRM", Secret::Hmac(b"any key".into()));
        options.memory = self.memory;
        self.client = Some(Client::open(options, TIMEOUT)?);
        Ok(())
    }

    /// Handles everything that has arrived.
    fn receive(&mut self) -> Result<()> {
        while let Some(client) = &mut self.client {
            match client.poll(POLL) {
                Ok(None) => return Ok(()),
                Ok(Some(Event::Report(report))) => self.on_report(&report),
                Ok(Some(_)) => {}
                Err(_) if client.is_logged_out()? => {
                    self.memory = client.memory();
                    self.client = None;
                }
                Err(error) => return Err(error.into()),
            }
        }
        std::thread::sleep(POLL);
        Ok(())
    }

    fn on_report(&mut self, report: &Report) {
        for order in self.orders.values_mut() {
            macro_rules! update {
                ($($report:ident: |$it:ident| $open:expr;)*) => { $(
                    let found = report.get::<oe::$report>();
                    if let Some($it) = found.filter(|it| it.order_id.get() == order.id) {
                        (order.filled, order.open) = ($it.cum_qty, $open);
                    }
                )* };
            }
            let accepted = report.get::<oe::ExecutionReportNew>();
            if let Some(it) = accepted.filter(|it| it.cl_ord_id == order.terms.cl_ord_id) {
                (order.id, order.open) = (it.order_id.get(), it.order_qty);
            }
            update! {
                ExecutionReportTrade: |it| it.leaves_qty;
                ExecutionReportTradeBust: |it| it.leaves_qty;
                ExecutionReportReplaced: |it| it.leaves_qty;
                ExecutionReportCanceled: |it| Decimal8::new(0);
                ExecutionReportExpired: |it| Decimal8::new(0);
            }
        }
    }
}

fn name(text: &str) -> Result<[u8; 36]> {
    Ok(fill_text(text.as_bytes()).ok_or("too long for a ClOrdID")?)
}

fn decimal(text: &str) -> Result<Decimal8> {
    Ok(Amount::parse(text.as_bytes()).ok().and_then(Amount::narrow).ok_or("not a decimal")?)
}
