//! Queries about the past: memory joined with the records, each row exactly once.
//!
//! ```text
//! log sequence  1 ───────────────── Gap::seq ─────────────────► now
//!               └─── the records ───┘└──────── memory ─────────┘
//! ```
//! Memory begins at the snapshot from which the process started, and later evicts its oldest rows.
//! Each series notes what it lacks as a [`Gap`]. A query copies its part of memory and the gap under
//! one lock, then reads the rest from the records (`past/`) once they have reached the
//! gap's sequence. What neither has is an error.
//!
//! `trades.rs`, `candles.rs`, `orders.rs` and `lists.rs` have the queries. `seed.rs` loads what
//! tickers, open candles and open orders need before the instance is ready. `moved.rs` joins the
//! partitions of an instrument.

pub(crate) mod candles;
pub(crate) mod lists;
pub(crate) mod moved;
pub(crate) mod orders;
pub(crate) mod past;
pub(crate) mod seed;
pub(crate) mod trades;

use crate::App;
use crate::gap::Gap;
pub(crate) use crate::gap::Page;
use past::Reader;

/// Why a query cannot be served completely.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unavailable {
    /// Nothing up to this time is stored.
    NotStored { until: i64 },
    /// The database does not respond. The log has the cause.
    Unreachable,
    /// This instance has not read it yet.
    Loading,
    /// The recorder has not written the gap yet.
    Lagging,
}

/// Reads rows of a gap from the records.
async fn read<T: Send + 'static>(
    app: &App,
    gap: Gap,
    query: impl FnOnce(&mut Reader) -> anyhow::Result<T> + Send + 'static,
) -> Result<T, Unavailable> {
    let past = app.past.as_ref().ok_or(Unavailable::NotStored { until: gap.time })?;
    past.read(gap.seq, query).await
}
