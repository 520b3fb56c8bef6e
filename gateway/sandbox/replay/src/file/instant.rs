//! Orders the rows of a CSV file that have the same time, and finds the snapshots among them.
//!
//! An exchange gives a trade and the quote that it causes the same time. If the quote were played
//! first, the level would be cancelled, and the trade would reach the orders behind it.

use super::row::{Content, Row, Snapshot};
use rustc_hash::FxHashMap;

/// Puts trades first, and gives the first row of each snapshot all of its prices. A snapshot is a
/// run of such rows of one instrument.
pub(super) fn arrange(rows: &mut [Row]) {
    rows.sort_by_key(|row| !row.is_trade());
    // By instrument: the first row of its unfinished snapshot.
    let mut first_rows: FxHashMap<Option<usize>, usize> = FxHashMap::default();
    for at in 0..rows.len() {
        let instrument = rows[at].instrument;
        let Content::Level { side, price, snapshot: snapshot @ Some(_), .. } =
            &mut rows[at].content
        else {
            first_rows.remove(&instrument);
            continue;
        };
        let level = (*side, *price);
        *snapshot = None;
        let first = *first_rows.entry(instrument).or_insert(at);
        if let Content::Level { snapshot, .. } = &mut rows[first].content {
            snapshot.get_or_insert_with(Snapshot::default).insert(level.0, level.1);
        }
    }
}
