//! Prints the median round trip of an order on the demo venue, in nanoseconds. Each order is an
//! immediate-or-cancel bid that finds no seller.
//!
//! `cargo run --release --example round_trip -- [HOSTS [ORDERS]]`

use std::time::{Duration, Instant};
use venue_client::sbe_schemas::header::{Message, fill_text};
use venue_client::sbe_schemas::order_entry as oe;
use venue_client::sbe_schemas::types::{Decimal8Null, OrdType, Side, TimeInForce};
use venue_client::{Client, Event, Options, Secret};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const TIMEOUT: Duration = Duration::from_secs(10);

fn main() -> Result<()> {
    let hosts = std::env::args().nth(1).unwrap_or("127.0.0.1:9002".into());
    let orders: usize = std::env::args().nth(2).map_or(Ok(500), |count| count.parse())?;
    let mut client =
        Client::open(Options::new(&hosts, "BINARY1", Secret::Hmac(b"binary1".into())), TIMEOUT)?;
    let acme = client.instrument("ACME").ok_or("the venue has no ACME")?.info;
    let mut times = Vec::with_capacity(orders);
    for number in 0..orders {
        let cl_ord_id = format!("{}-{number}", client.memory().version_id);
        let started = Instant::now();
        client.send(oe::NewOrder {
            cl_ord_id: fill_text(cl_ord_id.as_bytes()).ok_or("the ClOrdID is too long")?,
            instrument: acme.instrument,
            side: Side::Buy.into(),
            ord_type: OrdType::Limit.into(),
            time_in_force: TimeInForce::ImmediateOrCancel.into(),
            price: Decimal8Null::new(Some(acme.tick_size.get())),
            order_qty: acme.lot_size,
            stop_px: Decimal8Null::NULL,
            display_qty: Decimal8Null::NULL,
            min_qty: Decimal8Null::NULL,
            ..Message::ZERO
        })?;
        expect::<oe::ExecutionReportNew>(&mut client)?;
        times.push(started.elapsed());
        expect::<oe::ExecutionReportCanceled>(&mut client)?;
    }
    times.sort_unstable();
    println!("{}", times.get(orders / 2).ok_or("no order was sent")?.as_nanos());
    Ok(client.log_out(TIMEOUT)?)
}

fn expect<M: Message>(client: &mut Client) -> Result<()> {
    match client.poll(TIMEOUT)? {
        Some(Event::Report(report)) if report.get::<M>().is_some() => Ok(()),
        Some(Event::Report(report)) => Err(format!("unexpected {:?}", report.typed()).into()),
        other => Err(format!("no {}: {other:?}", M::NAME).into()),
    }
}
