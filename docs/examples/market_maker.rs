//! A market maker for ETH-USD in the demo: it joins the best prices of others with one lot.
//!
//! `cargo run --example market_maker -- [HOSTS LINE_A LINE_B SNAPSHOT [SYMBOL]]`

use signal_hook::consts::{SIGINT, SIGTERM};
use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use venue_client::sbe_schemas::header::Message;
use venue_client::sbe_schemas::order_entry as oe;
use venue_client::sbe_schemas::types::{Conditions, Decimal8, Decimal8Null, Side, SideCode};
use venue_client::{Client, Error, Event, Feed, FeedOptions, MassQuote, Options, Secret};
use venue_client::{TypedReport, wait_for_any};

type AnyError = Box<dyn std::error::Error>;

const DEMO: [&str; 4] =
    ["127.0.0.1:9002", "239.255.42.1:9101", "239.255.42.2:9102", "239.255.42.3:9103"];
const TIMEOUT: Duration = Duration::from_secs(60);
/// The pause before a quote that the venue has rejected or cancelled is sent again.
const RETRY: Duration = Duration::from_secs(1);
const POSITION_LOTS_MAX: i64 = 100;

fn main() -> Result<(), AnyError> {
    let argument = |index: usize| std::env::args().nth(index + 1).unwrap_or(DEMO[index].into());
    let mut groups = FeedOptions::new(&argument(1), &argument(2), &argument(3));
    groups.interface = Some([127, 0, 0, 1].into());
    let mut feed = Feed::open(&groups)?;
    let options = Options::new(&argument(0), "BINARY1", Secret::Hmac(b"binary1".into()));
    let mut client = Client::open(options, TIMEOUT)?;
    let usual_symbol = if std::env::args().len() == 1 { "ETH-USD" } else { "ACME" };
    let symbol = std::env::args().nth(5).unwrap_or(usual_symbol.into());
    let info = client.instrument(&symbol).ok_or("the venue has no such symbol")?.info;

    let is_stopped = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGTERM] {
        // A second signal ends the program at once.
        signal_hook::flag::register_conditional_shutdown(signal, 1, is_stopped.clone())?;
        signal_hook::flag::register(signal, is_stopped.clone())?;
    }
    let result = make_market(&mut client, &mut feed, &info, &is_stopped);
    // The logout waits for the cancel, and fails if a quote may have stayed.
    cancel_quotes(&mut client).and_then(|_| client.log_out(TIMEOUT))?;
    result
}

fn make_market(
    client: &mut Client,
    feed: &mut Feed,
    info: &oe::InstrumentInfo,
    is_stopped: &AtomicBool,
) -> Result<(), AnyError> {
    let mut position = recover(client, info)?;
    let mut wanted = [None, None];
    let mut quoted = None;
    let mut retry_at = None;
    while !is_stopped.load(Ordering::Relaxed) {
        wait_for_any([client, feed], RETRY / 4)?;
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
                    other => {
                        let is_cancelled = matches!(other, TypedReport::ExecutionReportCanceled(_));
                        if is_cancelled || report.reject_reason().is_some() {
                            retry_at.get_or_insert(Instant::now() + RETRY);
                        }
                        continue;
                    }
                },
                Event::ReportsLost { .. } => position = recover(client, info)?,
                _ => {}
            }
            writeln!(std::io::stdout(), "position {}", Decimal8::new(position))?;
            quoted = None; // A fill or a lost connection may have ended the quote.
        }
        if retry_at.take_if(|due| Instant::now() >= *due).is_some() {
            quoted = None;
        }
        // A book that is not live has no prices, which pulls the quote.
        while feed.poll(Duration::ZERO)?.is_some() {
            wanted = [Side::Buy, Side::Sell].map(|side| best_of_others(feed, info, side));
        }
        let lots = position / info.lot_size.get();
        let bid = if lots < POSITION_LOTS_MAX { wanted[0] } else { None };
        let offer = if lots > -POSITION_LOTS_MAX { wanted[1] } else { None };
        if quoted != Some([bid, offer]) && client.is_connected() {
            quote(client, info, [bid, offer])?;
            quoted = Some([bid, offer]);
        }
    }
    Ok(())
}

/// Pulls the quotes of an earlier run, and reads the position. It includes every fill so far.
fn recover(client: &mut Client, info: &oe::InstrumentInfo) -> Result<i64, AnyError> {
    cancel_quotes(client)?;
    let positions = client.positions(TIMEOUT)?;
    while client.try_poll()?.is_some() {}
    let row = positions.iter().find(|row| row.instrument == info.instrument);
    let position = row.map_or(0, |row| row.position.get());
    writeln!(std::io::stdout(), "position {}", Decimal8::new(position))?;
    Ok(position)
}

/// A level with a single lot may be this program's own.
fn best_of_others(feed: &Feed, info: &oe::InstrumentInfo, side: Side) -> Option<i64> {
    let mut levels = feed.book(info.instrument.get())?.levels(side);
    Some(levels.find(|level| level.qty > info.lot_size.get().into())?.price.get())
}

fn quote(
    client: &mut Client,
    info: &oe::InstrumentInfo,
    [bid, offer]: [Option<i64>; 2],
) -> Result<u64, Error> {
    let block = oe::MassQuote {
        quote_id: new_id().into(),
        conditions: Conditions::POST_ONLY,
        ..oe::MassQuote::ZERO
    };
    let entry = oe::MassQuoteQuotes {
        instrument: info.instrument,
        bid_price: Decimal8Null::new(bid),
        bid_qty: info.lot_size,
        offer_price: Decimal8Null::new(offer),
        offer_qty: info.lot_size,
    };
    client.send(MassQuote { block, quotes: &[entry] })
}

fn cancel_quotes(client: &mut Client) -> Result<u64, Error> {
    client.send(oe::QuoteCancel { quote_id: new_id().into(), ..Message::ZERO })
}

fn signed(side: SideCode, qty: Decimal8) -> i64 {
    if side == Side::Buy.into() { qty.get() } else { -qty.get() }
}

fn new_id() -> u64 {
    std::time::UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos() as u64
}
