//! `listen --dbn`: writes orders and trades to a DBN file (Databento Binary Encoding, version 3).
//!
//! ```text
//! header, "mixed" schema             then records, each about one instrument
//! InstrumentDefinition               SymbolMappingMsg: number to symbol
//! OrderAdd                           A
//! OrderReduce                        M, the quantity that is left
//! OrderDelete                        C, all of it
//! OrderExecute                       T (aggressor's side), F (resting order), C of what has traded
//! Trade, or any without a book       T
//! BookClear                          R
//! a recovered book, or a new lot     R, and then A with F_SNAPSHOT for each of its orders
//! a new symbol                       R, the mapping, and then the same
//! ```
//! Prices count 10⁻⁹ and sizes count lots, because DBN has only integers. `ts_event` is the
//! engine's time, `ts_recv` the time of receipt, `sequence` that of the feed. The last record of an
//! event per instrument has F_LAST. Source: databento.com/docs, "Databento Binary Encoding" and
//! "MBO"; `gateway/tests/process/wire/dbn.rs` reads the files with Databento's library.

use crate::cli::listen::recording::append::Append;
use dbn::encode::dbn::MetadataEncoder;
use dbn::flags::{LAST, SNAPSHOT};
use dbn::{MboMsg, Metadata, RecordHeader, SType, SymbolMappingMsg};
use dbn::{UNDEF_PRICE, UNDEF_TIMESTAMP, rtype};
use marketdata::{
    BookMessage, FeedEvent, PublicTrade, RestingOrder, SnapshotUse, State, TradeReader,
    VenueSubscriber,
};
use sbe_schemas::market_data as md;
use sbe_schemas::types::{Decimal8, Side};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use sys::threads::clock::utc_now_ns;

/// Offset of the flags in an MBO record.
const FLAGS_AT: usize = std::mem::offset_of!(MboMsg, flags);
/// Publisher number of this venue. Databento assigns them; this venue has none.
const PUBLISHER: u16 = 1;
const CHANNEL: u8 = 1;

/// The file.
pub(in crate::cli::listen) struct Dbn {
    file: Append,
    instruments: BTreeMap<u32, Instrument>,
    /// Time of the current message.
    time: u64,
    sequence: u64,
    received: u64,
    /// By partition.
    trades: BTreeMap<u16, TradeReader>,
    /// Trades of instruments whose symbol and lot are not known yet.
    early_trades: BTreeMap<u32, Vec<EarlyTrade>>,
    /// Per instrument, the position in the buffer of the last record of the current event.
    last: Vec<(u32, usize)>,
    /// A size that DBN cannot express.
    too_large: Option<String>,
}

struct Instrument {
    symbol: [u8; 16],
    lot: Decimal8,
    /// The whole book must be written after this packet.
    rebuild: bool,
}

struct EarlyTrade {
    trade: PublicTrade,
    time: u64,
    sequence: u64,
}

/// Record of an order or a trade.
struct Mbo {
    instrument: u32,
    action: u8,
    side: u8,
    order_id: u64,
    price: Option<Decimal8>,
    qty: Decimal8,
    flags: u8,
}

impl Mbo {
    const fn clear(instrument: u32, flags: u8) -> Self {
        let qty = Decimal8::new(0);
        Self { instrument, action: b'R', side: b'N', order_id: 0, price: None, qty, flags }
    }
}

impl Dbn {
    /// Creates the file, replacing an existing one.
    ///
    /// # Errors
    /// An error of the file system.
    pub(in crate::cli::listen) fn create(path: &Path) -> io::Result<Self> {
        let now = utc_now_ns();
        let mut file = Append::create(path)?;
        // The schema is "mixed", and symbols follow in records as they become known.
        let metadata = Metadata::builder().version(3).dataset("PORTCULLIS").schema(None).start(now);
        let metadata = metadata.stype_in(None).stype_out(SType::InstrumentId).build();
        MetadataEncoder::new(&mut file.run).encode(&metadata).map_err(io::Error::other)?;
        let instruments = BTreeMap::new();
        let last = Vec::new();
        Ok(Self {
            file,
            instruments,
            time: 0,
            sequence: 0,
            received: now,
            trades: BTreeMap::new(),
            early_trades: BTreeMap::new(),
            last,
            too_large: None,
        })
    }

    /// Handles one event of a packet of this partition.
    pub(in crate::cli::listen) fn on_event(&mut self, partition: u16, event: &FeedEvent<'_>) {
        match *event {
            FeedEvent::Message { sequence, time, .. } => {
                self.sequence = sequence;
                self.time = time;
                self.received = utc_now_ns();
            }
            FeedEvent::EndOfEvent { .. } | FeedEvent::Gap { .. } => self.close_event(),
            FeedEvent::Defined { definition } => self.on_definition(definition),
            FeedEvent::Changed { instrument, message, before } => {
                self.on_change(instrument, message, before);
            }
            // A stale book is right up to its last message, and the next ones continue it.
            FeedEvent::State { instrument, state: State::Recovering }
            | FeedEvent::Snapshot {
                instrument,
                used: SnapshotUse::Adopted | SnapshotUse::Differs,
                ..
            } => {
                if let Some(known) = self.instruments.get_mut(&instrument) {
                    known.rebuild = true;
                }
            }
            FeedEvent::Reset { .. } => self.instruments.values_mut().for_each(|i| i.rebuild = true),
            _ => {}
        }
        if let Some(trade) = self.trades.entry(partition).or_default().on_event(event) {
            self.on_trade(trade);
        }
    }

    /// Called after all events of a packet.
    ///
    /// # Errors
    /// An error of the file system, or a size that does not fit: it is not cut.
    pub(in crate::cli::listen) fn end(&mut self, subscriber: &VenueSubscriber) -> io::Result<()> {
        let rebuild: Vec<u32> = self
            .instruments
            .iter_mut()
            .filter_map(|(number, known)| std::mem::take(&mut known.rebuild).then_some(*number))
            .collect();
        for number in rebuild {
            self.publish_book_change(number, subscriber);
        }
        if let Some(problem) = self.too_large.take() {
            return Err(io::Error::other(problem));
        }
        // The event can continue in the next packet, so its last record stays in the buffer: it may
        // still get F_LAST.
        let first_open = self.last.iter().map(|(_, at)| *at).min();
        let whole = first_open.unwrap_or(self.file.run.len());
        if self.file.flush_many(whole)? {
            self.last.iter_mut().for_each(|(_, at)| *at -= whole);
        }
        Ok(())
    }

    /// Writes everything to the kernel.
    ///
    /// # Errors
    /// An error of the file system, or trades of an instrument that the feed has not defined.
    pub(in crate::cli::listen) fn finish(mut self) -> io::Result<()> {
        self.close_event();
        self.file.flush()?;
        match self.early_trades.values().map(Vec::len).sum() {
            0_usize => Ok(()),
            count => Err(io::Error::other(format!(
                "it lacks {count} trades, because no snapshot has defined their instruments"
            ))),
        }
    }

    fn on_definition(&mut self, definition: &md::InstrumentDefinition) {
        let number = definition.instrument.get();
        let symbol = definition.symbol;
        let known = Instrument { symbol, lot: definition.lot_size, rebuild: true };
        let before = self.instruments.insert(number, known);
        let is_new = before.as_ref().is_none_or(|before| before.symbol != symbol);
        if is_new && before.is_some() {
            // A reader that keeps its books by symbol must not keep the orders under the former one.
            self.put(&Mbo::clear(number, 0));
        }
        if let (Some(known), Some(before)) = (self.instruments.get_mut(&number), before) {
            let has_new_lot = before.lot != known.lot;
            known.rebuild = before.rebuild || has_new_lot || is_new;
            if has_new_lot {
                let (symbol, lot) = (sbe_schemas::show::Text(&symbol), known.lot);
                eprintln!(
                    "portcullis: DBN sizes of {symbol} count lots of {lot} from here on, and its book is written again"
                );
            }
        }
        if !is_new {
            return;
        }
        self.close_event();
        let symbol = String::from_utf8_lossy(sbe_schemas::header::text(&symbol));
        let mut mapping = SymbolMappingMsg::new(
            number,
            self.event_time(),
            SType::InstrumentId,
            &number.to_string(),
            SType::RawSymbol,
            &symbol,
            UNDEF_TIMESTAMP,
            UNDEF_TIMESTAMP,
        )
        .expect("DBN allows longer symbols than the venue");
        mapping.hd.publisher_id = PUBLISHER;
        self.file.run.extend(mapping.as_ref());
        self.write_early_trades(number);
    }

    fn write_early_trades(&mut self, instrument: u32) {
        let current_time = self.time;
        let current_sequence = self.sequence;
        self.received = utc_now_ns();
        for early in self.early_trades.remove(&instrument).unwrap_or_default() {
            self.time = early.time;
            self.sequence = early.sequence;
            self.on_trade(early.trade);
            self.close_event();
        }
        self.time = current_time;
        self.sequence = current_sequence;
    }

    fn on_change(&mut self, instrument: u32, message: &BookMessage, before: Option<RestingOrder>) {
        if self.instruments.get(&instrument).is_none_or(|known| known.rebuild) {
            return;
        }
        let record = |action, side: Side, order_id, price, qty| {
            let side = letter(side);
            Mbo { instrument, action, side, order_id, price: Some(price), qty, flags: 0 }
        };
        let record = match (message, before) {
            (BookMessage::Add(m), _) => {
                let Some(side) = m.side.known() else { return };
                record(b'A', side, m.order_id.get(), m.price, m.qty)
            }
            (BookMessage::Clear(_), _) => Mbo::clear(instrument, 0),
            (BookMessage::Reduce(m), Some(o)) => record(b'M', o.side, o.order_id, o.price, m.qty),
            (BookMessage::Delete(_), Some(o)) => record(b'C', o.side, o.order_id, o.price, o.qty),
            (BookMessage::Execute(m), Some(o)) => {
                self.put(&record(b'F', o.side, o.order_id, m.price, m.qty));
                record(b'C', o.side, o.order_id, o.price, m.qty)
            }
            _ => return,
        };
        self.put(&record);
    }

    fn on_trade(&mut self, trade: PublicTrade) {
        let PublicTrade { instrument, qty, .. } = trade;
        if !self.instruments.contains_key(&instrument) {
            let early = EarlyTrade { trade, time: self.time, sequence: self.sequence };
            return self.early_trades.entry(instrument).or_default().push(early);
        }
        let side = trade.aggressor.map_or(b'N', letter);
        let price = Some(trade.price);
        self.put(&Mbo { instrument, action: b'T', side, order_id: 0, price, qty, flags: 0 });
    }

    /// Writes a clear record and all orders of a book. One that is recovering is only cleared.
    fn publish_book_change(&mut self, instrument: u32, subscriber: &VenueSubscriber) {
        self.close_event();
        self.received = utc_now_ns();
        let clear = Mbo::clear(instrument, SNAPSHOT);
        self.put(&clear);
        let report =
            subscriber.instrument(instrument).filter(|report| report.state() != State::Recovering);
        for order in report.into_iter().flat_map(|report| report.book().walk()) {
            let RestingOrder { order_id, side, price, qty, .. } = *order;
            let side = letter(side);
            let price = Some(price);
            self.put(&Mbo { action: b'A', side, order_id, price, qty, ..clear });
        }
        self.close_event();
    }

    fn put(&mut self, record: &Mbo) {
        let &Mbo { instrument, action, side, order_id, price, qty, flags } = record;
        let known = self.instruments.get(&instrument);
        let lots = qty.mantissa.get() / known.map_or(1, |known| known.lot.mantissa.get().max(1));
        let size = u32::try_from(lots).unwrap_or_else(|_| {
            let symbol = known.map_or_else(String::new, |known| {
                String::from_utf8_lossy(sbe_schemas::header::text(&known.symbol)).into_owned()
            });
            self.too_large.get_or_insert_with(|| {
                format!(
                    "{symbol}: {lots} lots do not fit into a DBN record, whose sizes have 32 bits. \
                     Use --record, which keeps every packet"
                )
            });
            u32::MAX
        });
        let time = self.event_time();
        let run = &mut self.file.run;
        match self.last.iter_mut().find(|(known, _)| *known == instrument) {
            Some((_, at)) => *at = run.len(),
            None => self.last.push((instrument, run.len())),
        }
        let price = price.and_then(|price| price.mantissa.get().checked_mul(10));
        let delay_ns = i128::from(self.received) - i128::from(time);
        let record = MboMsg {
            hd: RecordHeader::new::<MboMsg>(rtype::MBO, PUBLISHER, instrument, time),
            order_id,
            price: price.unwrap_or(UNDEF_PRICE),
            size,
            flags: flags.into(),
            channel_id: CHANNEL,
            action: action as _,
            side: side as _,
            ts_recv: self.received,
            // DBN defines this field as saturating.
            ts_in_delta: delay_ns.clamp(i32::MIN.into(), i32::MAX.into()) as i32,
            sequence: self.sequence as u32,
        };
        run.extend(record.as_ref());
    }

    /// Time of the message; that of its arrival before the first one, when books come from
    /// snapshots.
    fn event_time(&self) -> u64 {
        if self.time == 0 { self.received } else { self.time }
    }

    /// The last event is complete.
    fn close_event(&mut self) {
        for (_, at) in self.last.drain(..) {
            if let Some(flags) = self.file.run.get_mut(at + FLAGS_AT) {
                *flags |= LAST;
            }
        }
    }
}

fn letter(side: Side) -> u8 {
    if side == Side::Buy { b'B' } else { b'A' }
}
