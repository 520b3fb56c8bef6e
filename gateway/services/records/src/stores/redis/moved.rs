//! Joins the day of an instrument that has traded in several partitions.
//!
//! Each partition keeps its own trades in the key `day:INSTRUMENT:PARTITION`, and the ticker has
//! the sum of all.

use super::Redis;
use crate::facts::Row;
use crate::facts::tables::CANDLES;
use crate::stores::Failure;
use engine::Engine;
use engine::state::partitions::partition_of;
use serde_json::{Value, json};

/// The latest daily candle of an instrument in one partition.
#[derive(Clone)]
pub(super) struct Day {
    pub(super) candle: Row,
    /// The times of its first and last trade; 0: before the instrument's first move.
    pub(super) first_ns: u64,
    pub(super) last_ns: u64,
}

impl Day {
    /// From the content of a ticker, or of a partition's own key.
    pub(super) fn read(content: &Value) -> Option<Self> {
        let [first_ns, last_ns] =
            ["first_ns", "last_ns"].map(|name| content[name].as_u64().unwrap_or(0));
        Some(Self { candle: CANDLES.row(&content["day"])?, first_ns, last_ns })
    }

    pub(super) fn has_date_of(&self, other: &Self) -> bool {
        self.candle[..CANDLES.keys()] == other.candle[..CANDLES.keys()]
    }

    fn object(&self) -> Value {
        CANDLES.object(&self.candle)
    }
}

impl Redis {
    /// Without `partition`, the key of this one.
    pub(super) fn part_key(&self, engine: &Engine, partition: Option<u8>, number: u32) -> String {
        let own = partition_of(engine).map_or(1, |(own, _)| own);
        let prefix = self.venue_prefix.as_ref().unwrap_or(&self.prefix);
        format!("{prefix}day:{number}:{}", partition.unwrap_or(own))
    }

    /// The key of this partition's part, with its content.
    pub(super) fn own_part(
        &mut self,
        engine: &Engine,
        number: u32,
        from: u64,
    ) -> Result<(String, String), Failure> {
        let mut content = self.day(engine, number, from)?.as_ref().map_or(
            json!({}),
            |day| json!({"day": day.object(), "first_ns": day.first_ns, "last_ns": day.last_ns}),
        );
        content["seq"] = engine.seq().into();
        Ok((self.part_key(engine, None, number), content.to_string()))
    }

    /// The member `day` of the ticker.
    pub(super) fn joined_day(
        &mut self,
        engine: &Engine,
        number: u32,
        from: u64,
    ) -> Result<Value, Failure> {
        let mut parts = Vec::from_iter(self.day(engine, number, from)?.clone());
        if let Some((own, count)) = partition_of(engine).filter(|_| is_moved(engine, number)) {
            for partition in (1..=count).filter(|partition| *partition != own) {
                let content = self.read(&self.part_key(engine, Some(partition), number))?;
                parts.extend(Day::read(&content));
            }
        }
        Ok(join(parts).unwrap_or_default())
    }

    /// Whether another partition has written its part after this one has written the ticker.
    pub(super) fn lacks_part(&mut self, engine: &Engine, number: u32) -> Result<bool, Failure> {
        if !is_moved(engine, number) {
            return Ok(false);
        }
        let ticker = self.read(&self.key(engine, "ticker", number))?;
        Ok(ticker["day"] != self.joined_day(engine, number, engine.seq())?)
    }
}

pub(super) fn is_moved(engine: &Engine, number: u32) -> bool {
    engine::state::partitions::handovers::has_moved(engine, number as usize - 1)
}

/// The sum of the parts of the latest day.
fn join(mut parts: Vec<Day>) -> Option<Value> {
    parts.sort_by_key(|part| part.last_ns);
    let last = parts.pop()?;
    parts.retain(|part| part.has_date_of(&last));
    if parts.is_empty() {
        return Some(last.object());
    }

    parts.push(last.clone());
    parts.sort_by_key(|part| part.first_ns);
    let first = parts.remove(0);
    let mut sum = first.clone();
    parts.into_iter().for_each(|part| CANDLES.merge(&mut sum.candle, part.candle));
    // Ids give no order across partitions, and an instrument can return to an earlier one.
    let mut day = sum.object();
    for (name, part) in [("first_trade_id", &first), ("last_trade_id", &last), ("close", &last)] {
        day[name] = part.object()[name].take();
    }
    Some(day)
}
