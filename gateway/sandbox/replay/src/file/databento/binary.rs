//! Reads Databento Binary Encoding, versions 1 to 3. The `dbn` crate decodes it.
//!
//! Records are framed here, because the crate's own reader takes a truncated record for the end of
//! the file, and does not know offsets.

use super::{Body, Facts, Message, level};
use crate::file::input::Input;
use crate::file::row::{Depth, Row};
use crate::file::symbols::Symbols;
use crate::record::{Omission, Side};
use anyhow::{Context, bail, ensure};
use dbn::decode::dbn::fsm::{DbnFsm, ProcessResult};
use dbn::{BidAskPair, MboMsg, Mbp1Msg, Mbp10Msg, TradeMsg};
use dbn::{Schema, TsSymbolMap, UNDEF_TIMESTAMP, VersionUpgradePolicy, rtype};
use rustc_hash::FxHashMap;
use sbe_schemas::units::NS_PER_DAY;

/// Magic, version and length of the metadata.
const PRELUDE_BYTES: usize = 8;
const METADATA_BYTES_MAX: usize = 256 << 20;
const HEADER_BYTES: usize = 16;

pub(in crate::file) struct Reader {
    pub(in crate::file) facts: Facts,
    /// The schema has price levels or trades, and no orders.
    has_levels: bool,
    decoder: DbnFsm,
    names: TsSymbolMap,
    /// By publisher and instrument id, which is valid for one UTC day.
    instruments: FxHashMap<(u16, u32), Option<usize>>,
    day: u64,
}

impl Reader {
    pub(in crate::file) fn new(input: &mut Input) -> anyhow::Result<Self> {
        let prelude = input.need(PRELUDE_BYTES, "the DBN header")?;
        let version = prelude[3];
        ensure!((1..=3).contains(&version), "DBN version {version} is not supported, only 1 to 3");
        let length = u32::from_le_bytes([prelude[4], prelude[5], prelude[6], prelude[7]]) as usize;
        ensure!(length <= METADATA_BYTES_MAX, "the DBN metadata claims to have {length} bytes");
        // Its upgrade panics on a record that is too short, and changes none that a replay reads.
        let mut decoder = DbnFsm::builder().upgrade_policy(VersionUpgradePolicy::AsIs).build()?;
        decoder.write_all(input.need(PRELUDE_BYTES + length, "the DBN metadata")?);
        let metadata = match decoder.process() {
            ProcessResult::Metadata(metadata) => metadata,
            ProcessResult::Err(error) => return Err(error.into()),
            _ => bail!("the DBN metadata is incomplete"),
        };
        let has_levels = match metadata.schema {
            // A recording of a live session has no schema.
            None | Some(Schema::Mbo) => false,
            Some(Schema::Mbp1 | Schema::Mbp10 | Schema::Tbbo | Schema::Trades) => true,
            Some(schema) => bail!(
                "the DBN schema is {schema}; a replay needs mbo, mbp-1, mbp-10, tbbo or trades"
            ),
        };
        let names = metadata.symbol_map().context("the DBN symbol mappings")?;
        input.consume(PRELUDE_BYTES + length);
        let facts = Facts { is_cme: metadata.dataset == "GLBX.MDP3", ..Facts::default() };
        Ok(Self { facts, has_levels, decoder, names, instruments: FxHashMap::default(), day: 0 })
    }

    pub(in crate::file) fn read(
        &mut self,
        input: &mut Input,
        symbols: &mut Symbols,
    ) -> anyhow::Result<Option<Row>> {
        let Some(words) = input.peek(1)?.first() else { return Ok(None) };
        let length = usize::from(*words) * 4;
        ensure!(length >= HEADER_BYTES, "a DBN record of {length} bytes is shorter than a header");
        // Any other length would misalign the records after it.
        ensure!(length % 8 == 0, "a DBN record has {length} bytes, which is no multiple of 8");
        self.decoder.write_all(input.need(length, "the last record")?);
        match self.decoder.process() {
            ProcessResult::Record(()) => {}
            ProcessResult::Err(error) => return Err(error.into()),
            _ => bail!("the DBN record is incomplete"),
        }
        let decoded = self.decoder.last_record().context("the DBN record is incomplete")?;
        macro_rules! read {
            ($record:ty, |$m:ident| $body:expr) => {{
                let $m = decoded.try_get::<$record>()?;
                // In a snapshot `ts_event` is the order's age.
                let event_ns = $m.hd.ts_event;
                let time_ns = if $m.ts_recv == UNDEF_TIMESTAMP { event_ns } else { $m.ts_recv };
                let action = $m.action as u8;
                let side = $m.side as u8;
                let price = $m.price;
                let size = $m.size;
                let flags = $m.flags;
                let body = $body;
                Some(Message { time_ns, event_ns, action, side, price, size, flags, body })
            }};
        }
        let header = decoded.header();
        let message = match (header.rtype, self.has_levels) {
            (rtype::MBO, false) => read!(MboMsg, |m| Body::Order(m.order_id)),
            (rtype::MBP_0, true) => read!(TradeMsg, |m| Body::Trade),
            (rtype::MBP_1, true) => read!(Mbp1Msg, |m| depth(&m.levels)?),
            (rtype::MBP_10, true) => read!(Mbp10Msg, |m| depth(&m.levels)?),
            (rtype::SYMBOL_MAPPING, _) => {
                let least = size_of::<dbn::v1::SymbolMappingMsg>();
                ensure!(length >= least, "a DBN symbol mapping has only {length} bytes");
                self.names.on_record(decoded)?;
                self.instruments.clear();
                None
            }
            _ => None,
        };
        let row = match message {
            None => Row::omitted(Omission::OtherRecord),
            Some(message) => match self.instrument(
                header.publisher_id,
                header.instrument_id,
                message.time_ns,
                symbols,
            )? {
                None => Row::omitted(Omission::OtherSymbol),
                Some(instrument) => self.facts.row(message, instrument)?,
            },
        };
        input.consume(length);
        Ok(Some(row))
    }

    fn instrument(
        &mut self,
        publisher: u16,
        id: u32,
        time_ns: u64,
        symbols: &mut Symbols,
    ) -> anyhow::Result<Option<usize>> {
        ensure!(i64::try_from(time_ns).is_ok(), "the record has no timestamp");
        if std::mem::replace(&mut self.day, time_ns / NS_PER_DAY) != self.day {
            self.instruments.clear();
        }
        if let Some(known) = self.instruments.get(&(publisher, id)) {
            return Ok(*known);
        }
        let name = self.names.get_for_ts(time_ns, id).cloned().unwrap_or_else(|| id.to_string());
        let index = symbols.select(&name, publisher)?;
        self.instruments.insert((publisher, id), index);
        Ok(index)
    }
}

fn depth(pairs: &[BidAskPair]) -> anyhow::Result<Body> {
    let mut depth = Depth::new(pairs.len());
    for it in pairs {
        let sides = [(Side::Buy, it.bid_px, it.bid_sz), (Side::Sell, it.ask_px, it.ask_sz)];
        for (side, price, size) in sides {
            level(price, size)?.map_or(Ok(()), |(price, qty)| depth.push(side, price, qty))?;
        }
    }
    Ok(Body::Levels(depth))
}
