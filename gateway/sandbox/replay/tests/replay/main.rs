//! Tests of the readers and of the translation into requests. The replay into a real venue is
//! tested with the sandbox, in `gateway/tests/process`.

mod containers;
mod files;
mod names;
mod properties;
mod reading;
mod tables;
mod translation;

use market_replay::file::MarketFile;
use market_replay::record::Record;
use std::io::Cursor;

const NAME: &str = "AAPL_2012-06-21_34200000_57600000_message_10.csv";

fn open(bytes: impl AsRef<[u8]>, symbols: &[&str]) -> anyhow::Result<MarketFile> {
    let symbols: Vec<String> = symbols.iter().map(ToString::to_string).collect();
    MarketFile::of_stream(Cursor::new(bytes.as_ref().to_vec()), NAME, &symbols)
}

/// All records, or the error as a user sees it.
fn records(file: anyhow::Result<MarketFile>) -> Result<Vec<Record>, String> {
    let all = file.and_then(|mut file| std::iter::from_fn(|| file.read().transpose()).collect());
    all.map_err(|error| format!("{error:#}"))
}
