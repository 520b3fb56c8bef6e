//! Whatever a learned shape accepts has exactly the general decoder's command.
//!
//! The input of [`shapes`] is text. Its first byte chooses the FIX version, and whether the client
//! acts for others. Each following line is one [`Session::step`].

use super::{CLIENT, NOW_NS, TOLERANCE_NS, VENUE};
use codecs::command_slot::Slot;
use codecs::directory::{Directory, Specification};
use codecs::fix::SOH;
use codecs::fix::fields::Scanner;
use codecs::fix::inbound::shapes::{Shapes, can_have_shape};
use codecs::fix::inbound::{Expected, command, msg_type_of};
use codecs::fix::versions::FixVersion;
use codecs::trading_day::TradingDay;
use engine::{Event, Rules};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::market_data::InstrumentDefinition;
use sbe_schemas::types::{CommandHead, Verdict};

/// The instruments at the start, numbered from 1.
pub const SYMBOLS: [&str; 4] = ["ACME", "BTC-USD", "X", "SIXTEEN-LETTERS-"];
/// The sessions at the start, numbered from 1.
pub const SESSIONS: [&str; 3] = [CLIENT, "B", "TWENTY-FOUR-LETTERS-LONG"];

/// Runs the input of a fuzzer.
pub fn shapes(data: &[u8]) {
    let Some((&first, lines)) = data.split_first() else { return };
    let mut session = Session::new(FixVersion::ALL[usize::from(first % 3)], first / 3 % 2 == 1);
    for line in lines.split(|byte| *byte == b'\n') {
        session.step(line);
    }
}

/// The directory at the start.
pub fn directory() -> Directory {
    let mut directory = Directory::default();
    for (number, symbol) in (1..).zip(SYMBOLS) {
        define_instrument(&mut directory, number, symbol.as_bytes());
    }
    for (number, comp_id) in (1..).zip(SESSIONS) {
        define_session(&mut directory, number, comp_id.as_bytes());
    }
    set_market(&mut directory, 0);
    set_specifications(&mut directory, 0);
    directory
}

fn define_instrument(directory: &mut Directory, number: u32, symbol: &[u8]) {
    let (instrument, Some(symbol)) = (number.into(), fill_text(symbol)) else { return };
    directory.learn(&Event::of(&InstrumentDefinition { instrument, symbol, ..Message::ZERO }));
}

fn define_session(directory: &mut Directory, number: u32, comp_id: &[u8]) {
    let (session, Some(comp_id)) = (number.into(), fill_text(comp_id)) else { return };
    directory.learn(&Event::of(&j::SessionDefined { session, comp_id, ..Message::ZERO }));
}

/// One of two sets of currencies and trading days.
fn set_market(directory: &mut Directory, variant: usize) {
    let currencies = SYMBOLS.iter().zip(["USD", "EUR"].iter().cycle().skip(variant));
    let currencies = currencies.map(|(symbol, quote)| (symbol.as_bytes().into(), (*quote).into()));
    let end = ["00:00", "17:00"][variant].parse().expect("a time");
    let day = TradingDay::new(end, jiff::tz::TimeZone::UTC);
    directory.set_market(currencies.collect(), day, None);
}

/// One of two instruments has a base asset, and 0 among its prices.
fn set_specifications(directory: &mut Directory, variant: usize) {
    let special = Specification { base: Some("BTC".into()), has_zero_price: true, expires_at: 0 };
    directory
        .set_specifications([(SYMBOLS[1 - variant].into(), special)].into_iter().collect(), None);
}

/// A logged-on client whose messages go through both decoders.
pub struct Session {
    version: FixVersion,
    /// What the general decoder checks against.
    pub expected: Expected<'static>,
    /// The general decoder's directory.
    pub directory: Directory,
    /// A planted fault: the shapes go on with these.
    pub outdated: Option<(Expected<'static>, Directory)>,
    shapes: Shapes,
    scanner: Scanner,
    last: Vec<u8>,
    /// Messages that a shape has decoded.
    pub hits: usize,
}

impl Session {
    /// A client without shapes.
    pub fn new(version: FixVersion, acts_for_others: bool) -> Self {
        let expected = Expected {
            client: CLIENT.as_bytes(),
            venue: VENUE.as_bytes(),
            now: NOW_NS,
            sending_time_tolerance_ns: TOLERANCE_NS,
            throttled: false,
            refuses_orders: false,
            acts_for_others,
        };
        let (directory, shapes, scanner) = (directory(), Shapes::default(), Scanner::new());
        let (outdated, last) = (None, Vec::new());
        Self { version, expected, directory, outdated, shapes, scanner, last, hits: 0 }
    }

    /// Runs a line. Its first byte says what happens, and the rest with what.
    pub fn step(&mut self, line: &[u8]) {
        let Some((&action, rest)) = line.split_first() else { return };
        let (expected, directory) = (&mut self.expected, &mut self.directory);
        let number = rest.first().map_or(0, |byte| u32::from(byte % 16));
        let name = rest.get(1..).unwrap_or_default();
        match action {
            // A body, with `|` for SOH.
            b'm' => {
                self.last =
                    rest.iter().map(|&byte| if byte == b'|' { SOH } else { byte }).collect();
                self.send(&self.last.clone());
            }
            // The last such body, with another value in one field: `e44=5`.
            b'e' => {
                let label = rest.split_inclusive(|byte| *byte == b'=').next().unwrap_or_default();
                let fields = self.last.split(|byte| *byte == SOH);
                let edited =
                    fields.map(|field| if field.starts_with(label) { rest } else { field });
                self.send(&edited.collect::<Vec<_>>().join(&SOH));
            }
            b'+' => expected.now += 7_654_321_000 * u64::from(number),
            b'~' => expected.sending_time_tolerance_ns = TOLERANCE_NS >> number,
            b't' => expected.throttled ^= true,
            b'd' => expected.refuses_orders ^= true,
            b'r' => {
                let rules = if number % 2 == 0 { Rules::NEWEST } else { Rules::OLDEST_SERVED };
                let rules = rules.version().into();
                directory.learn(&Event::of(&j::RulesActive { rules }));
            }
            b'i' => define_instrument(directory, number + 1, name),
            b's' => define_session(directory, number + 1, name),
            b'c' => set_market(directory, number as usize % 2),
            b'z' => set_specifications(directory, number as usize % 2),
            _ => {}
        }
    }

    /// Decodes a body as a connection does. Returns whether a shape has accepted it.
    pub fn send(&mut self, body: &[u8]) -> bool {
        let Self { expected, directory, shapes, scanner, .. } = self;
        if !can_have_shape(body) || !body.ends_with(&[SOH]) {
            return false; // A connection would not compare it.
        }
        let head = CommandHead {
            verdict: Verdict::Fine.into(),
            session: 1.into(),
            gateway: 2.into(),
            slot: 3.into(),
            conn_generation: 4.into(),
            received: (expected.now + self.hits as u64).into(),
            ..CommandHead::ZERO
        };
        let (mut slot, fields) = (Slot::EMPTY, scanner.scan_in(self.version, body));
        command(&fields, msg_type_of(body), head, expected, directory, &mut slot);

        let outdated = self.outdated.as_ref().map(|(expected, directory)| (expected, directory));
        let (expected, directory) = outdated.unwrap_or((expected, directory));
        let decoded = shapes.recognize(scanner, body, expected, directory).and_then(|known| {
            let mut out = vec![0xAA; known.command_bytes()];
            known.write(head.received.get(), directory, &mut out).map(|()| out)
        });
        match &decoded {
            Some(decoded) => {
                let (version, body) = (self.version, body.escape_ascii());
                assert!(slot.is_fine(), "accepted in {version:?}: {body}");
                assert_eq!(decoded, slot.bytes(), "{version:?}: {body}");
                shapes.on_hit();
                self.hits += 1;
            }
            None => shapes.on_miss(scanner, body, expected, directory, &slot),
        }
        decoded.is_some()
    }
}
