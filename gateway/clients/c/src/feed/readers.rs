//! The calls for a program that reads books without their events, or has several readers.

use super::api::pc_feed;
use super::events::pc_feed_event;
use crate::boundary::{
    guarded, invalid, millis, pc_status, poll_timeout, required, slice_of, text_of,
};
use crate::notices::pc_notice;
use std::ffi::c_char;
use std::mem::MaybeUninit;
use venue_client::{Interest, ReaderId};

/// What a reader gets, besides the events that have no instrument.
#[repr(C)]
#[allow(dead_code, reason = "for the header")]
pub enum pc_interest {
    /// Every event.
    PC_INTEREST_EVENTS = 1,
    /// One `PC_FEED_BOOK` for each instrument whose book, phase or definition has changed.
    PC_INTEREST_BOOKS = 2,
    /// Trades and busts.
    PC_INTEREST_TRADES = 3,
}

/// Applies all that has arrived, and takes no event. After a pause it waits, for at most
/// `timeout_ms`, until the feed has caught up. `PC_NOTHING`: the books are still in the middle of a
/// change.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_work(feed: Option<&mut pc_feed>, timeout_ms: u32) -> pc_status {
    guarded(|| Ok(required(feed, "feed")?.feed.work(millis(timeout_ms))?))
}

/// `PC_NOTHING`: the books are in the middle of a change.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_is_whole(feed: Option<&pc_feed>) -> pc_status {
    guarded(|| Ok(required(feed, "feed")?.feed.is_whole()))
}

/// As `pc_feed_deadline_ms`, but it does not count events that wait to be polled.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_work_deadline_ms(feed: Option<&pc_feed>) -> i32 {
    feed.map_or(0, |feed| poll_timeout(feed.feed.next_work()))
}

/// The venue's time up to which the live books are current: nanoseconds since 1970 UTC.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_time(
    feed: Option<&pc_feed>,
    time: Option<&mut MaybeUninit<u64>>,
) -> pc_status {
    guarded(|| {
        required(time, "time")?.write(required(feed, "feed")?.feed.time());
        Ok(true)
    })
}

/// Adds a reader with a `pc_interest`, which gets its own events from now on: those of `count`
/// symbols, or with 0 of all. `symbols` may then be NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_feed_open_reader(
    feed: Option<&mut pc_feed>,
    interest: u8,
    symbols: *const *const c_char,
    count: usize,
    reader: Option<&mut MaybeUninit<u64>>,
) -> pc_status {
    guarded(|| {
        let reader = required(reader, "reader")?;
        let interest = match interest {
            1 => Interest::Events,
            2 => Interest::Books,
            3 => Interest::Trades,
            _ => return Err(invalid("interest is not a pc_interest")),
        };
        let mut texts = Vec::new();
        if count > 0 {
            // WHY: C passes an array as a pointer.
            // SAFETY: see `pc_status`.
            for symbol in unsafe { slice_of(symbols, count, "symbols") }? {
                // WHY: C passes text as a pointer.
                // SAFETY: see `pc_status`.
                texts.push(required(unsafe { text_of(*symbol, "symbol") }?, "symbol")?);
            }
        }
        reader.write(required(feed, "feed")?.feed.open_reader(interest, &texts).0);
        Ok(true)
    })
}

/// Drops a reader and its events.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_close_reader(feed: Option<&mut pc_feed>, reader: u64) -> pc_status {
    guarded(|| {
        required(feed, "feed")?.feed.close_reader(ReaderId(reader))?;
        Ok(true)
    })
}

/// As `pc_feed_poll` without waiting, for any reader. That of `pc_feed_poll` is 0.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_read(
    feed: Option<&mut pc_feed>,
    reader: u64,
    event: Option<&mut MaybeUninit<pc_feed_event>>,
) -> pc_status {
    guarded(|| {
        let feed = required(feed, "feed")?;
        let event = required(event, "event")?;
        let Some(next) = feed.feed.read(ReaderId(reader))? else { return Ok(false) };
        event.write(feed.deliver(&next));
        Ok(true)
    })
}

/// The first reader from `from` on that has an event.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_next_ready_reader(
    feed: Option<&pc_feed>,
    from: u64,
    reader: Option<&mut MaybeUninit<u64>>,
) -> pc_status {
    guarded(|| {
        let reader = required(reader, "reader")?;
        let ready = required(feed, "feed")?.feed.next_ready_reader(ReaderId(from));
        Ok(ready.map(|ready| reader.write(ready.0)).is_some())
    })
}

/// The next line for the program's log: a gap, a silence or a slow reader.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_next_notice(
    feed: Option<&mut pc_feed>,
    notice: Option<&mut MaybeUninit<pc_notice>>,
) -> pc_status {
    guarded(|| {
        let notice = required(notice, "notice")?;
        let next = required(feed, "feed")?.feed.take_notice();
        Ok(next.map(|next| notice.write(pc_notice::of(&next))).is_some())
    })
}
