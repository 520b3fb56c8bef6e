//! Estimates whether a host has the memory for a change. A logged change that it cannot allocate
//! would stop it at every start.
//!
//! The sizes are rounded up from the table in docs/memory.md.

use engine::Limits;
use serde::{Deserialize, Serialize};

/// The engine and its shadow.
const ENGINES: u64 = 2;

/// A trade that is kept for busts.
const TRADE_BYTES: u64 = 400;

/// The ClOrdID filter and tags of a session, which are resident for so many sessions.
const FILTER_BYTES: u128 = 24 << 10;
const SESSIONS_WITH_FILTER_MAX: u128 = 4096;

/// Memory of one engine, or what a host has left.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub struct Bytes {
    pub memory: u64,
    /// Includes sparse tables, of which little is ever touched.
    pub address_space: u64,
}

impl Bytes {
    pub fn of_tables(limits: &Limits) -> Self {
        let [sessions, instruments, orders, pages, accounts, assets] = [
            limits.sessions_max,
            limits.instruments_max,
            limits.orders_max,
            limits.pages_max,
            limits.accounts_max,
            limits.assets_max,
        ]
        .map(|size| size as u128);
        let memory = orders * 700
            + pages * 1100
            + instruments * 4096
            + accounts * 700
            + assets * 128
            + sessions * 4096
            + sessions.min(SESSIONS_WITH_FILTER_MAX) * FILTER_BYTES;
        let address_space = memory + sessions * u128::from(limits.finished_kept) * 144;
        let [memory, address_space] =
            [memory, address_space].map(|bytes| bytes.min(1 << 60) as u64);
        Self { memory, address_space }
    }

    /// Of a host's engines, once their tables are full.
    pub fn at_startup(config: &crate::Config) -> Self {
        let tables = Self::of_tables(&config.engine_limits(0));
        let trades = config.limits.trades_kept as u64 * TRADE_BYTES;
        let [memory, address_space] =
            [tables.memory, tables.address_space].map(|it| ENGINES * (it + trades));
        Self { memory, address_space }
    }

    pub fn available() -> Self {
        Self {
            memory: sys::memory::available_bytes(),
            address_space: sys::memory::address_space_left(),
        }
    }
}

/// What a change adds to one engine.
#[derive(Default)]
pub struct Growth {
    /// The tables before and after.
    tables: [Bytes; 2],
    /// Added room for trades.
    trades: u64,
}

impl Growth {
    pub fn set_limits(&mut self, before: &Limits, after: &Limits) {
        // A lower limit frees nothing.
        self.tables = [before, &after.covering(before)].map(Bytes::of_tables);
    }

    /// The number of kept trades changes.
    pub(crate) fn set_trades_kept(&mut self, before: u32, after: u32) {
        self.trades = if after > before { u64::from(after) * TRADE_BYTES } else { 0 };
    }

    pub fn is_none(&self) -> bool {
        self.trades == 0 && self.tables[0].memory == self.tables[1].memory
    }

    /// What a host lacks that has allocated `at_startup` for each engine, and has `available` left.
    pub fn shortage(&self, at_startup: Bytes, available: Bytes) -> Option<String> {
        let check = |name: &str, part: fn(Bytes) -> u64| {
            let before = part(self.tables[0]).max(part(at_startup));
            let after = part(self.tables[1]);
            // The old tables exist until they have been copied.
            let tables = if after > before { ENGINES * after - before } else { 0 };
            let needed = tables + ENGINES * self.trades;
            let left = part(available);
            (needed > left).then(|| {
                format!("needs {} MiB more {name}, and has {} MiB", needed >> 20, left >> 20)
            })
        };
        check("memory", |bytes| bytes.memory)
            .or_else(|| check("address space", |bytes| bytes.address_space))
    }
}
