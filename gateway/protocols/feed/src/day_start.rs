//! Finds the first message of a trading day in the feed's history. The statistics of the views and
//! of FIX market data both begin there, and neither has any for a day that is not whole.

use storage::derived::feed_history::{HistoryError, HistoryReader, Limit};
use sys::Disk;

/// The sequence of the first message from `began` on; that of the next message if there is none yet.
///
/// # Errors
/// [`HistoryError::Missing`]: retention has deleted messages that may belong to the day.
pub fn find_day_start<D: Disk>(
    reader: &mut HistoryReader<D>,
    began: u64,
) -> Result<u64, HistoryError> {
    let oldest = reader.first_seq()?.unwrap_or(1);
    let mut is_before =
        |seq| Ok::<_, HistoryError>(time_of(reader, seq)?.is_some_and(|it| it < began));
    if !is_before(oldest)? {
        return if oldest == 1 {
            Ok(1)
        } else {
            Err(HistoryError::Missing { from: 1, to: oldest - 1 })
        };
    }
    let mut last_before = oldest;
    for step in (0..40).rev().map(|bit| 1 << bit) {
        if is_before(last_before + step)? {
            last_before += step;
        }
    }
    Ok(last_before + 1)
}

/// `None`: the history does not have the message yet.
pub(crate) fn time_of<D: Disk>(
    reader: &mut HistoryReader<D>,
    seq: u64,
) -> Result<Option<u64>, HistoryError> {
    let mut time = None;
    let limit = Limit { messages: 1, bytes: Limit::BYTES_MIN };
    reader.read(seq, limit, |stored| time = Some(stored.time))?;
    Ok(time)
}
