//! Reads Nasdaq TotalView-ITCH 5.0 as Nasdaq stores it: each message after a two-byte length.
//!
//! ```text
//!  0      2     3        5          7           13
//!  length type  locate   tracking   timestamp   fields…        big-endian
//! ```
//! Some tools write a length of 0; the type then gives it. Source: Nasdaq TotalView-ITCH 5.0.

use super::input::Input;
use super::name;
use super::row::{Content, Row};
use super::symbols::Symbols;
use crate::record::{Action, Detail, Omission, Price, Print, Shown, Side, Status};
use anyhow::{bail, ensure};
use sbe_schemas::units::NS_PER_DAY;

const PREFIX_BYTES: usize = 2;
/// Type, stock locate, tracking number and timestamp.
const HEADER_BYTES: usize = 11;

/// What is known of a stock locate code.
#[derive(Clone, Copy)]
enum Stock {
    Unknown,
    Other,
    Selected(usize),
}

pub(super) struct Reader {
    midnight_ns: u64,
    stocks: Vec<Stock>,
}

/// Whether a file with these first bytes is ITCH 5.0. Earlier versions have other lengths.
pub(super) fn matches(head: &[u8]) -> bool {
    let [0, length, kind, ..] = *head else { return false };
    length_of(kind).is_some_and(|known| length == 0 || usize::from(length) == known)
}

impl Reader {
    pub(super) fn new(name: &str) -> anyhow::Result<Self> {
        Ok(Self { midnight_ns: name::midnight_ns(name)?, stocks: Vec::new() })
    }

    pub(super) fn read(
        &mut self,
        input: &mut Input,
        symbols: &mut Symbols,
    ) -> anyhow::Result<Option<Row>> {
        // A length of 0 without a message marks the end of a session.
        if matches!(input.peek(PREFIX_BYTES + 1)?, [] | [0, 0]) {
            return Ok(None);
        }
        let head = input.need(PREFIX_BYTES + 1, "the start of the last message")?;
        let given = number(head, 0, PREFIX_BYTES) as usize;
        let kind = head[PREFIX_BYTES];
        let length = match length_of(kind) {
            Some(known) if given == 0 || given == known => known,
            Some(known) => {
                bail!("ITCH 5.0 message '{}' has {known} bytes, not {given}", kind as char)
            }
            // Nasdaq adds message types within a version.
            None if kind.is_ascii_alphabetic() && (HEADER_BYTES..256).contains(&given) => given,
            None => bail!("'{}' is not an ITCH 5.0 message type", kind.escape_ascii()),
        };
        let message = &input.need(PREFIX_BYTES + length, "the last message")?[PREFIX_BYTES..];
        let record = self.convert(message, symbols)?;
        input.consume(PREFIX_BYTES + length);
        Ok(Some(record))
    }

    fn convert(&mut self, m: &[u8], symbols: &mut Symbols) -> anyhow::Result<Row> {
        let locate = number(m, 1, 2) as usize;
        self.stocks.resize(self.stocks.len().max(locate + 1), Stock::Unknown);
        let stock = &mut self.stocks[locate];
        let symbol_at = match m[0] {
            b'R' | b'H' | b'h' => Some(11),
            b'A' | b'F' | b'P' => Some(24),
            b'Q' => Some(19),
            b'E' | b'C' | b'X' | b'D' | b'U' | b'B' => None,
            _ => return Ok(Row::omitted(Omission::OtherRecord)),
        };
        if let Some(at) = symbol_at
            && (m[0] == b'R' || matches!(stock, Stock::Unknown))
        {
            let symbol = String::from_utf8_lossy(m[at..at + 8].trim_ascii_end());
            *stock = symbols.select(&symbol, 0)?.map_or(Stock::Other, Stock::Selected);
        }
        let instrument = match *stock {
            Stock::Selected(instrument) => instrument,
            Stock::Other => return Ok(Row::omitted(Omission::OtherSymbol)),
            Stock::Unknown => return Ok(Row::omitted(Omission::UnknownOrder)),
        };
        let time_ns = number(m, 5, 6);
        ensure!(
            time_ns < NS_PER_DAY,
            "the timestamp is {time_ns} ns after midnight, more than a day"
        );
        Ok(Row::at(self.midnight_ns + time_ns, instrument, Content::Order(action(m)?, detail(m))))
    }
}

fn action(m: &[u8]) -> anyhow::Result<Action> {
    let id = || number(m, 11, 8);
    let qty = |at| number(m, at, 4);
    // ITCH prices have four decimals.
    let price = |at| number(m, at, 4) as Price * 10_000;
    Ok(match m[0] {
        b'A' | b'F' => {
            let side = match m[19] {
                b'B' => Side::Buy,
                b'S' => Side::Sell,
                other => bail!("'{}' is not an ITCH side", other.escape_ascii()),
            };
            Action::Add { id: id(), shown: Shown { side, price: price(32), qty: qty(20) } }
        }
        b'E' => Action::Execute { id: id(), price: None, qty: qty(19), is_cross: false },
        // An execution that is not printable is part of a cross trade.
        b'C' => {
            let is_cross = m[31] == b'N';
            Action::Execute { id: id(), price: Some(price(32)), qty: qty(19), is_cross }
        }
        b'X' => Action::Reduce { id: id(), qty: qty(19) },
        b'D' => Action::Delete { id: id() },
        b'U' => {
            Action::Replace { id: id(), new_id: number(m, 19, 8), price: price(31), qty: qty(27) }
        }
        b'H' => Action::Status(match m[19] {
            b'H' | b'P' => Status::Halted,
            b'Q' => Status::Quoting,
            b'T' => Status::Trading,
            other => bail!("'{}' is not an ITCH trading state", other.escape_ascii()),
        }),
        b'P' => Action::Omit(Omission::HiddenTrade),
        b'Q' => Action::Omit(Omission::CrossTrade),
        b'B' => Action::Omit(Omission::BrokenTrade),
        _ => Action::Omit(Omission::OtherRecord),
    })
}

fn detail(m: &[u8]) -> Option<Detail> {
    match m[0] {
        // Its side is always 'B'.
        b'P' => {
            let price = number(m, 32, 4) as Price * 10_000;
            let qty = number(m, 20, 4);
            Some(Detail::Print(Print { aggressor: None, price, qty }))
        }
        b'Q' => Some(Detail::Cross(number(m, 11, 8))),
        _ => None,
    }
}

/// Bytes of a message of this type.
const fn length_of(kind: u8) -> Option<usize> {
    Some(match kind {
        b'S' | b'W' => 12,
        b'D' | b'B' => 19,
        b'Y' | b'N' => 20,
        b'h' => 21,
        b'X' => 23,
        b'H' => 25,
        b'L' => 26,
        b'K' => 28,
        b'E' => 31,
        b'V' | b'J' | b'U' => 35,
        b'A' | b'C' => 36,
        b'R' => 39,
        b'F' | b'Q' => 40,
        b'P' => 44,
        b'O' => 48,
        b'I' => 50,
        _ => return None,
    })
}

fn number(bytes: &[u8], at: usize, length: usize) -> u64 {
    bytes[at..at + length].iter().fold(0, |number, byte| number << 8 | u64::from(*byte))
}
