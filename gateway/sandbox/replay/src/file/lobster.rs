//! Reads a LOBSTER message file: one symbol, one day, one event a line.
//!
//! ```text
//! 34200.004241176,1,16113575,18,5853300,1       seconds, type, order id, size, price × 10^4, side
//! ```
//! It accepts a byte order mark, CRLF, a header row, quotes, blank lines and a seventh column (the
//! market participant). Source: the ReadMe of LOBSTER's sample files.

use super::input::Input;
use super::symbols::Symbols;
use super::{name, nasdaq_record, omitted};
use crate::record::{Action, Omission, Record, Shown, Side, Status};
use anyhow::{Context, bail, ensure};
use std::str::FromStr;

const BYTE_ORDER_MARK: &[u8] = b"\xEF\xBB\xBF";
const LINE_BYTES_MAX: usize = 256;
const SECOND_NS: u64 = 1_000_000_000;
/// The symbol of a file whose name has none, unless one is requested.
const DEFAULT_SYMBOL: &str = "LOBSTER";

pub(super) struct Reader {
    midnight_ns: u64,
    /// `None`: another symbol was requested.
    instrument: Option<usize>,
    /// Lines consumed.
    lines: u64,
}

/// Whether a file with these first bytes has a message in its first line, or after a header.
pub(super) fn matches(head: &[u8]) -> bool {
    let head = head.strip_prefix(BYTE_ORDER_MARK).unwrap_or(head).trim_ascii_start();
    head.split(|byte| *byte == b'\n').take(2).any(|line| parse(line).is_ok())
}

impl Reader {
    pub(super) fn new(
        input: &mut Input,
        name: &str,
        symbols: &mut Symbols,
    ) -> anyhow::Result<Self> {
        if input.peek(BYTE_ORDER_MARK.len())? == BYTE_ORDER_MARK {
            input.consume(BYTE_ORDER_MARK.len());
        }
        let symbol = name::symbol(name).map(str::to_owned).or_else(|| symbols.only_wanted());
        let instrument = symbols.select(symbol.as_deref().unwrap_or(DEFAULT_SYMBOL), 0)?;
        Ok(Self { midnight_ns: name::midnight_ns(name)?, instrument, lines: 0 })
    }

    pub(super) fn read(&mut self, input: &mut Input) -> anyhow::Result<Option<Record>> {
        loop {
            let (bytes, number) = (input.peek(LINE_BYTES_MAX)?, self.lines + 1);
            let end = bytes.iter().position(|byte| *byte == b'\n');
            ensure!(end.is_some() || bytes.len() < LINE_BYTES_MAX, "line {number} is too long");
            let length = end.map_or(bytes.len(), |end| end + 1);
            if length == 0 {
                return Ok(None);
            }
            let line = bytes[..length].trim_ascii();
            let first = line.iter().find(|byte| byte.is_ascii_alphanumeric());
            let is_header = number == 1 && first.is_some_and(u8::is_ascii_alphabetic);
            let cause = || match end {
                Some(_) => format!("line {number}"),
                None => format!("the file is truncated in line {number}"),
            };
            let message = (!line.is_empty() && !is_header).then(|| parse(line).with_context(cause));
            let message = message.transpose()?;
            input.consume(length);
            self.lines = number;
            if let Some((time_ns, action)) = message {
                return Ok(Some(match self.instrument {
                    Some(index) => nasdaq_record(self.midnight_ns + time_ns, index, action),
                    None => omitted(Omission::OtherSymbol),
                }));
            }
        }
    }
}

/// Nanoseconds after midnight, and what happened.
fn parse(line: &[u8]) -> anyhow::Result<(u64, Action)> {
    let line = str::from_utf8(line).context("it is not text")?;
    let cells: Vec<&str> = line.split(',').map(|cell| cell.trim().trim_matches('"')).collect();
    let ([time, kind, id, qty, price, side] | [time, kind, id, qty, price, side, _]) = cells[..]
    else {
        bail!("it has {} columns, and a LOBSTER message has 6", cells.len());
    };
    let time_ns = nanoseconds(time).with_context(|| format!("\"{time}\" is not a time of day"))?;
    let (price, side): (i64, i8) = (cell(price, "price")?, cell(side, "direction")?);
    let order = || -> anyhow::Result<(u64, Shown)> {
        let side = match side {
            1 => Side::Buy,
            -1 => Side::Sell,
            _ => bail!("the direction is {side}, not 1 or -1"),
        };
        let price = price.checked_mul(10_000).context("the price is out of range")?;
        Ok((cell(id, "order id")?, Shown { side, price, qty: cell::<u32>(qty, "size")?.into() }))
    };
    let action = match (kind, price) {
        ("1", _) => order().map(|(id, shown)| Action::Add { id, shown })?,
        ("2", _) => order().map(|(id, shown)| Action::Reduce { id, qty: shown.qty })?,
        ("3", _) => order().map(|(id, _)| Action::Delete { id })?,
        ("4", _) => {
            let (id, Shown { price, qty, .. }) = order()?;
            Action::Execute { id, price: Some(price), qty, is_cross: false }
        }
        ("5", _) => Action::Omit(Omission::HiddenTrade),
        ("6", _) => Action::Omit(Omission::CrossTrade),
        ("7", -1) => Action::Status(Status::Halted),
        ("7", 0) => Action::Status(Status::Quoting),
        ("7", 1) => Action::Status(Status::Trading),
        ("7", _) => bail!("a trading halt has the price -1, 0 or 1, not {price}"),
        _ => bail!("the event type is \"{kind}\", not 1 to 7"),
    };
    Ok((time_ns, action))
}

fn cell<T: FromStr>(text: &str, what: &str) -> anyhow::Result<T> {
    text.parse().ok().with_context(|| format!("\"{text}\" is not a valid {what}"))
}

/// Decimal seconds. Digits after the ninth decimal are artefacts of floating point.
fn nanoseconds(text: &str) -> Option<u64> {
    let (seconds, fraction) = text.split_once('.').unwrap_or((text, ""));
    let seconds = seconds.parse::<u64>().ok().filter(|seconds| *seconds < 86_400)?;
    let digits = fraction.bytes().chain(std::iter::repeat(b'0')).take(9);
    fraction.bytes().all(|digit| digit.is_ascii_digit()).then(|| {
        seconds * SECOND_NS + digits.fold(0, |sum, digit| sum * 10 + u64::from(digit - b'0'))
    })
}
