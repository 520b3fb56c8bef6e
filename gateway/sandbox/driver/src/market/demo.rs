//! `portcullis simulate`: the simulated market as an ordinary client of a running venue.
//!
//! It needs two SBE sessions and has no other access. `portcullis demo` starts it.

use crate::market::{Behaviour, Logons, Market, PRICES, STEP_NS};
use crate::options::symbol_and_price;
use crate::values::Decimal;
use anyhow::ensure;
use sbe_client::Wants;
use sbe_schemas::types::CancelOnDisconnectType;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::time::Duration;
use sys::threads::clock::utc_now_ns;

const RETRY: Duration = Duration::from_secs(1);
/// Enough for candles of one second.
const TRADES_PER_MINUTE: f64 = 360.0;

/// Trade on a running venue with simulated makers and takers, over two SBE sessions.
#[derive(Debug, clap::Args)]
pub struct SimulateArgs {
    /// SBE address of the venue
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:9002")]
    sbe: SocketAddr,
    /// CompID of the makers
    #[arg(long, value_name = "COMPID")]
    maker: String,
    /// CompID of the takers
    #[arg(long, value_name = "COMPID")]
    taker: String,
    /// HMAC key of both sessions: env:NAME, file:PATH or text:KEY
    #[arg(long)]
    key: String,
    /// An instrument and its mean price; may be repeated [default: BTC-USD=60000 ETH-USD=3000]
    #[arg(long, value_name = "SYMBOL=PRICE", value_parser = symbol_and_price)]
    price: Vec<(String, Decimal)>,
    /// Seed of prices and orders
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

/// Trades until the process is stopped, and reconnects whenever the venue was away.
///
/// # Errors
/// The key cannot be read, or a CompID or an instrument is not valid.
pub fn run(args: &SimulateArgs) -> anyhow::Result<ExitCode> {
    let Some(key) = app::keys::key_at(&args.key, 1) else {
        anyhow::bail!("--key: write env:NAME, file:PATH or text:KEY, with a key at that location");
    };
    ensure!(args.maker.len().max(args.taker.len()) <= 24, "a CompID has at most 24 characters");
    let defaults = PRICES[..2].iter().map(|(symbol, price)| ((*symbol).to_owned(), *price));
    let prices = if args.price.is_empty() { defaults.collect() } else { args.price.clone() };
    let behaviour = Behaviour::default().with([None, None, Some(TRADES_PER_MINUTE)])?;
    let mut last_problem = String::new();
    loop {
        let logons = Logons {
            address: args.sbe,
            comp_ids: [&args.maker, &args.taker],
            key: &key,
            wants: Wants { cancel_on_disconnect: CancelOnDisconnectType::Both, ..Wants::default() },
            last_id: utc_now_ns(),
        };
        let problem = match Market::connect(&logons, behaviour, args.seed, utc_now_ns()) {
            Ok(mut market) => {
                prices.iter().try_for_each(|(symbol, price)| market.add(symbol, *price))?;
                trade(&mut market)
            }
            Err(error) => error,
        };
        if std::mem::replace(&mut last_problem, format!("{problem:#}")) != last_problem {
            tracing::info!("simulated market: {last_problem}; retrying");
        }
        std::thread::sleep(RETRY);
    }
}

fn trade(market: &mut Market) -> anyhow::Error {
    loop {
        if let Err(error) = market.step(utc_now_ns()) {
            return error;
        }
        std::thread::sleep(Duration::from_nanos(STEP_NS));
    }
}
