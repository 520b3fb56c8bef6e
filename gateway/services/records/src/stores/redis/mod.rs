//! Redis or Valkey: the state of the market as JSON, and a message for each change.
//!
//! `portcullis:book:SYMBOL` and `portcullis:ticker:SYMBOL` are keys, and channels of the same
//! content. It is a cache: when it has lost its position, the writer replays the day and then
//! writes all keys. A bust causes the same, because the day's high, low and close cannot be taken
//! back otherwise.

mod moved;
mod nodes;
mod server;

use crate::config::{StoreTable, secret};
use crate::facts::table::{Record, Table, decimal};
use crate::facts::tables::{BUSTS, Bust, CANDLES, FILLS, Fill};
use crate::facts::{Changes, Value, Wants, text_of};
use crate::log::lock;
use crate::position::Position;
use crate::stores::lost::Lost;
use crate::stores::{Connect, End, Failure, Findings, Jump, Part, Store};
use admin::Key;
use engine::Engine;
use engine::state::book::Kind;
use engine::state::market::instrument::Instrument;
use engine::state::partitions::{foreign_home, partition_of};
use moved::{Day, is_moved};
use nodes::KnownNodes;
use sbe_schemas::types::Side;
use serde_json::json;
use server::Server;
use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex};

/// Price levels of a side.
const LEVELS: usize = 20;
const DAY_SECONDS: u64 = 86_400;
const SUBJECTS: [&str; 2] = ["book", "ticker"];
/// Instruments whose keys one inspection looks for.
const INSPECTED: usize = 256;
static TABLES: [&Table; 2] = [&FILLS, &BUSTS];

/// See the top of this file.
pub struct Redis {
    server: Server,
    prefix: String,
    /// That of partition 1, under which a further partition repeats its books and tickers.
    venue_prefix: Option<String>,
    /// The latest daily candle of each instrument that was looked at.
    days: HashMap<u32, Option<Day>>,
    /// Trades that are left out of them. The set outlives the connection.
    busted: Arc<Mutex<BTreeSet<u64>>>,
    /// A busted trade may be in a candle.
    is_stale: bool,
    /// The next write has the keys of all instruments.
    writes_all: bool,
    /// Index of the instrument that is inspected next.
    inspected: usize,
    /// Old symbols up to this version of the catalog have no keys.
    catalog_version: u64,
}

fn venue_prefix(prefix: &str, partition: u8) -> Option<String> {
    let rest = prefix.strip_suffix(&format!("p{partition}:"))?.strip_suffix([':', '_'])?;
    (partition > 1).then(|| format!("{rest}:"))
}

pub(crate) fn connector(config: StoreTable) -> Connect {
    let busted = Arc::<Mutex<BTreeSet<u64>>>::default();
    let mut nodes = KnownNodes::default();
    Box::new(move |_| {
        let namespace = config.namespace.as_ref().map(|name| format!("{name}:"));
        let prefix = format!("portcullis:{}", namespace.unwrap_or_default());
        let url = secret(config.redis.as_deref().unwrap_or_default())?;
        let node = nodes.reach(&url, config.timeout())?;
        Ok(Box::new(Redis {
            server: Server::connect(node, &prefix, config.timeout())?,
            venue_prefix: None,
            prefix,
            days: HashMap::new(),
            busted: Arc::clone(&busted),
            is_stale: false,
            writes_all: true,
            inspected: 0,
            catalog_version: 0,
        }))
    })
}

/// The best public levels: price and quantity.
fn levels(engine: &Engine, at: u32, i: &Instrument, side: Side) -> Vec<[String; 2]> {
    // During a sliced mass cancel, orders remain in a book that has been published as empty.
    if engine.book(at as usize).is_none_or(|book| book.orders == 0) {
        return Vec::new();
    }
    let mut levels: Vec<(i64, i64)> = Vec::new();
    for slot in engine.books().walk(at, Kind::Shown, side) {
        let ticks = engine.order(slot).ticks;
        let lots = engine.books().shown_lots(slot);
        let is_full = levels.len() == LEVELS;
        match levels.last_mut() {
            Some((last, sum)) if *last == ticks => *sum += lots,
            _ if is_full => break,
            _ => levels.push((ticks, lots)),
        }
    }
    let level = |(ticks, lots)| [decimal(i.price(ticks)), i.amount(lots).to_string()];
    levels.into_iter().map(level).collect()
}

impl Redis {
    /// Adds trades to the candles of the day. The keys are those of command `from`.
    fn add_trades(&mut self, changes: &Changes, engine: &Engine, from: u64) -> Result<(), Failure> {
        for bust in changes.records::<Bust>() {
            self.is_stale |= lock(&self.busted).insert(bust.trade_id);
        }
        for fill in changes.records::<Fill>().filter(|fill| fill.side == Side::Buy.schema_name()) {
            if lock(&self.busted).contains(&fill.trade_id) {
                continue;
            }
            let candle = fill.candle(DAY_SECONDS).into_row();
            let new = Day { candle, first_ns: fill.time_ns, last_ns: fill.time_ns };
            match self.day(engine, fill.instrument, from)? {
                // Another day begins anew.
                Some(day) if day.has_date_of(&new) => {
                    CANDLES.merge(&mut day.candle, new.candle);
                    day.last_ns = new.last_ns;
                }
                day => *day = Some(new),
            }
        }
        Ok(())
    }

    /// An instrument's candle, at first as an earlier connection has written it.
    fn day(
        &mut self,
        engine: &Engine,
        number: u32,
        from: u64,
    ) -> Result<&mut Option<Day>, Failure> {
        if from > 0 && !self.days.contains_key(&number) {
            let key = if is_moved(engine, number) {
                self.part_key(engine, None, number)
            } else {
                self.key(engine, "ticker", number)
            };
            let ticker = self.read(&key)?;
            // It was evicted, or a write to a cluster was interrupted.
            let is_missing =
                ticker.is_null() && engine.instruments()[number as usize - 1].last != 0;
            self.is_stale |= is_missing || ticker["seq"].as_u64() > Some(from);
            // Another instrument may have had this symbol.
            let is_own = |day: &Day| day.candle[0] == Value::from(number);
            self.days.insert(number, Day::read(&ticker).filter(is_own));
        }
        Ok(self.days.entry(number).or_default())
    }

    /// The content of a key; null if it has none.
    fn read(&mut self, key: &str) -> Result<serde_json::Value, Failure> {
        let content = self.server.get(key)?.and_then(|json| serde_json::from_str(&json).ok());
        Ok(content.unwrap_or_default())
    }

    /// The keys of an instrument with their content.
    fn keys(
        &mut self,
        engine: &Engine,
        number: u32,
        from: u64,
    ) -> Result<Vec<(String, String)>, Failure> {
        let i = &engine.instruments()[number as usize - 1];
        let [bids, asks] = [Side::Buy, Side::Sell].map(|side| levels(engine, number - 1, i, side));
        let symbol = text_of(&i.symbol);
        let seq = engine.seq();
        let time = engine.now();
        let day = self.joined_day(engine, number, from)?;
        let ticker = json!({
            "symbol": symbol, "seq": seq, "time_ns": time, "phase": i.phase.schema_name(),
            "bid": bids.first(), "ask": asks.first(),
            "last": (i.last != 0).then(|| decimal(i.price(i.last))),
            "day": day,
        });
        let book =
            json!({"symbol": symbol, "seq": seq, "time_ns": time, "bids": bids, "asks": asks});
        let contents = [book.to_string(), ticker.to_string()].into_iter().cycle();
        Ok(self.keys_of_symbol(&symbol).into_iter().zip(contents).collect())
    }

    /// Those of its book and its ticker, for each prefix.
    fn keys_of_symbol(&self, symbol: &str) -> Vec<String> {
        let prefixes = [&self.prefix].into_iter().chain(&self.venue_prefix);
        prefixes
            .flat_map(|prefix| SUBJECTS.map(|subject| format!("{prefix}{subject}:{symbol}")))
            .collect()
    }

    fn key(&self, engine: &Engine, subject: &str, number: u32) -> String {
        format!(
            "{}{subject}:{}",
            self.prefix,
            text_of(&engine.instruments()[number as usize - 1].symbol)
        )
    }

    /// Deletes the keys of symbols that no instrument has any more.
    fn delete_renamed(&mut self, engine: &Engine) -> Result<(), Failure> {
        let catalog = &engine.admin().catalog;
        let removed =
            catalog.changes_since(self.catalog_version).filter(|it| it.value().is_empty());
        for Key { id, .. } in removed.filter_map(|entry| Key::from_catalog(entry.key())) {
            self.keys_of_symbol(&id).iter().try_for_each(|key| self.server.delete(key))?;
        }
        self.catalog_version = catalog.version();
        Ok(())
    }

    /// A partition that is a venue of its own keeps to its namespace.
    fn follow_partitions(&mut self, engine: &Engine) {
        self.venue_prefix =
            partition_of(engine).and_then(|(own, _)| venue_prefix(&self.prefix, own));
    }

    fn refill_if_stale(&mut self) -> Result<(), Failure> {
        if self.is_stale { self.server.forget_position().and(Err(Failure::Refill)) } else { Ok(()) }
    }
}

impl Store for Redis {
    fn wants(&self) -> Wants {
        Wants { tables: Some(&TABLES), ..Wants::default() }
    }

    fn position(&mut self) -> Result<Position, Failure> {
        let (Some(seq), history) = self.server.position()? else { return Ok(Position::default()) };
        let history = history.map(|json| serde_json::from_str(&json)).transpose()?;
        Ok(Position { seq, ..history.unwrap_or_default() })
    }

    fn write(&mut self, part: &Part<'_>, end: Option<&End>) -> Result<(), Failure> {
        let engine = part.engine;
        let from = part.from.seq;
        self.follow_partitions(engine);
        self.add_trades(part.changes, engine, from)?;
        let Some(End { position, .. }) = end else { return Ok(()) };
        let numbers = match std::mem::take(&mut self.writes_all) {
            true => (1..=engine.instruments().len() as u32).collect(),
            false => part.changes.instruments.clone(),
        };
        let mut keys = Vec::new();
        let mut parts = Vec::new();
        for number in numbers {
            if is_moved(engine, number) {
                parts.push(self.own_part(engine, number, from)?);
            }
            if foreign_home(engine, number as usize - 1).is_none() {
                keys.extend(self.keys(engine, number, from)?);
            } else if self.venue_prefix.is_some() {
                // Release 0.2.0 has shown it as closed.
                let outdated = SUBJECTS.map(|subject| self.key(engine, subject, number));
                outdated.iter().try_for_each(|key| self.server.delete(key))?;
            }
        }
        self.refill_if_stale()?;
        self.delete_renamed(engine)?;
        parts.iter().try_for_each(|(key, content)| self.server.set(key, content))?;
        self.server.write(&keys, from, position.seq, &serde_json::to_string(position)?)
    }

    /// Writes keys again that were deleted or evicted.
    fn inspect(&mut self, engine: &Engine) -> Result<Findings, Failure> {
        self.follow_partitions(engine);
        let count = engine.instruments().len();
        for _ in 0..count.min(INSPECTED) {
            self.inspected = self.inspected % count + 1;
            let number = self.inspected as u32;
            if foreign_home(engine, self.inspected - 1).is_some() {
                continue;
            }
            let mut are_present = true;
            for key in
                self.keys_of_symbol(&text_of(&engine.instruments()[self.inspected - 1].symbol))
            {
                are_present &= self.server.exists(&key)?;
            }
            if !are_present || self.lacks_part(engine, number)? {
                let keys = self.keys(engine, number, engine.seq())?;
                self.refill_if_stale()?;
                keys.iter().try_for_each(|key| self.server.publish(key))?;
            }
        }
        Ok(Findings::default())
    }

    fn lost_after(&mut self, _: &Engine) -> Result<Lost, Failure> {
        Ok(Lost::default())
    }

    fn rewind(&mut self, _: &Jump<'_>, _: &Lost) -> Result<(), Failure> {
        self.server.forget_position()
    }

    fn skip_gap(&mut self, _: &Jump<'_>) -> Result<(), Failure> {
        self.server.forget_position()
    }
}
