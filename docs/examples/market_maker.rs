//! A market maker for ACME on the demo venue: it joins the best prices of others with one lot.
//!
//! `cargo run --example market_maker -- [HOSTS LINE_A LINE_B SNAPSHOT]`

use std::time::Duration;
use venue_client::sbe_schemas::header::Message;
use venue_client::sbe_schemas::order_entry as oe;
use venue_client::sbe_schemas::types::{Conditions, Decimal8, Decimal8Null, Side, SideCode};
use venue_client::{Client, Error, Event, Feed, FeedOptions, MassQuote, Options, Secret};
use venue_client::{TypedReport, wait_for_any};

const DEMO: [&str; 4] =
    ["127.0.0.1:9002", "239.255.42.1:9101", "239.255.42.2:9102", "239.255.42.3:9103"];
const TIMEOUT: Duration = Duration::from_secs(60);
const POSITION_LOTS_MAX: i64 = 100;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let argument = |index: usize| std::env::args().nth(index + 1).unwrap_or(DEMO[index].into());
    let mut groups = FeedOptions::new(&argument(1), &argument(2), &argument(3));
    groups.interface = Some([127, 0, 0, 1].into());
    let mut feed = Feed::open(&groups)?;
    let options = Options::new(&argument(0), "BINARY1", Secret::Hmac(b"binary1".into()));
    let mut client = Client::open(options, TIMEOUT)?;
    let acme = client.instrument("ACME").ok_or("the venue has no ACME")?.info;
    let mut position = recover(&mut client, &acme)?;
    let mut wanted = [None, None];
    let mut quoted = None;
    loop {
        wait_for_any([&client, &feed], TIMEOUT)?;
        while let Some(event) = client.try_poll()? {
            match event {
                Event::Report(report) => match report.typed() {
                    TypedReport::ExecutionReportTrade(fill) => {
                        position += signed(fill.side, fill.last_qty)
                    }
                    TypedReport::ExecutionReportTradeBust(bust) => {
                        position -= signed(bust.side, bust.last_qty)
                    }
                    TypedReport::NotApplied(_) | TypedReport::ExecutionReportExpired(_) => {}
                    _ => continue,
                },
                Event::ReportsLost { .. } => position = recover(&mut client, &acme)?,
                _ => {}
            }
            println!("position {}", Decimal8::new(position));
            quoted = None; // A fill or a lost connection may have ended the quote.
        }
        // A book that is not live has no prices, which pulls the quote.
        while feed.poll(Duration::ZERO)?.is_some() {
            wanted = [Side::Buy, Side::Sell].map(|side| best_of_others(&feed, &acme, side));
        }
        let lots = position / acme.lot_size.get();
        let bid = if lots < POSITION_LOTS_MAX { wanted[0] } else { None };
        let offer = if lots > -POSITION_LOTS_MAX { wanted[1] } else { None };
        if quoted != Some([bid, offer]) && client.is_connected() {
            quote(&mut client, &acme, [bid, offer])?;
            quoted = Some([bid, offer]);
        }
    }
}

/// Pulls the quotes of an earlier run, and reads the position. It includes every fill so far.
fn recover(client: &mut Client, acme: &oe::InstrumentInfo) -> Result<i64, Error> {
    client.send(oe::QuoteCancel { quote_id: new_id().into(), ..Message::ZERO })?;
    let positions = client.positions(TIMEOUT)?;
    while client.try_poll()?.is_some() {}
    let row = positions.iter().find(|row| row.instrument == acme.instrument);
    let position = row.map_or(0, |row| row.position.get());
    println!("position {}", Decimal8::new(position));
    Ok(position)
}

/// A level with a single lot may be this program's own.
fn best_of_others(feed: &Feed, acme: &oe::InstrumentInfo, side: Side) -> Option<i64> {
    let mut levels = feed.book(acme.instrument.get())?.levels(side);
    Some(levels.find(|level| level.qty > acme.lot_size.get().into())?.price.get())
}

fn quote(
    client: &mut Client,
    acme: &oe::InstrumentInfo,
    [bid, offer]: [Option<i64>; 2],
) -> Result<u64, Error> {
    let block = oe::MassQuote {
        quote_id: new_id().into(),
        conditions: Conditions::POST_ONLY,
        ..oe::MassQuote::ZERO
    };
    let entry = oe::MassQuoteQuotes {
        instrument: acme.instrument,
        bid_price: Decimal8Null::new(bid),
        bid_qty: acme.lot_size,
        offer_price: Decimal8Null::new(offer),
        offer_qty: acme.lot_size,
    };
    client.send(MassQuote { block, quotes: &[entry] })
}

fn signed(side: SideCode, qty: Decimal8) -> i64 {
    if side == Side::Buy.into() { qty.get() } else { -qty.get() }
}

fn new_id() -> u64 {
    std::time::UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos() as u64
}
