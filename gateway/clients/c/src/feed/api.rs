//! The C functions of the feed handler.

use super::events::{pc_feed_details, pc_feed_event};
use crate::boundary::{
    PC_NO_PRICE, guarded, invalid, millis, pc_status, poll_timeout, required, slice_of, terminated,
    text_of,
};
use crate::instrument::pc_instrument;
use crate::instrument::pc_symbol;
use marketdata::{Book, Instrument, Line, State};
use sbe_schemas::types::{Side, SideCode};
use std::ffi::c_char;
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, AsRawFd};
use venue_client::{Feed, FeedOptions, MarketEvent, Waitable};

/// The books of one partition's feed.
pub struct pc_feed {
    pub(super) feed: Feed,
    /// Of the last event.
    details: pc_feed_details,
}

impl pc_feed {
    fn boxed(feed: Feed) -> *mut Self {
        Box::into_raw(Box::new(Self { feed, details: pc_feed_details::default() }))
    }

    pub(super) fn deliver(&mut self, event: &MarketEvent) -> pc_feed_event {
        self.details = pc_feed_details::of(event);
        pc_feed_event::of(event, self.feed.event_time())
    }
}

/// Addresses are `HOST:PORT`, and NULL leaves one out. Without any line, call `pc_feed_put_packet`.
#[repr(C)]
pub struct pc_feed_options {
    /// The group of line A.
    pub line_a: *const c_char,
    /// The group of line B.
    pub line_b: *const c_char,
    /// The group of the snapshots, from which books begin and recover.
    pub snapshot: *const c_char,
    /// The IPv4 address of the interface that gets the feed; NULL: the kernel chooses.
    pub interface: *const c_char,
    /// The replay service of each host, separated by commas.
    pub replay: *const c_char,
}

/// A feed without multicast. Set `tcp`, or `lease` or `unicast`. Addresses are `HOST:PORT`, several
/// are separated by commas, and NULL leaves one out.
#[repr(C)]
pub struct pc_feed_direct_options {
    /// Receives the feed over TCP from the replay service of any of these hosts.
    pub tcp: *const c_char,
    /// Receives the feed by unicast, with a lease from the replay service of any of these hosts.
    pub lease: *const c_char,
    /// The local address to which the venue or a relay sends. With `lease`, by default a free port.
    pub unicast: *const c_char,
    /// The replay service of each host. By default that of `lease`; `tcp` needs none.
    pub replay: *const c_char,
}

/// Values of `line`.
#[repr(C)]
#[allow(dead_code, missing_docs, reason = "for the header")]
pub enum pc_line {
    PC_LINE_A = 0,
    PC_LINE_B = 1,
    PC_LINE_SNAPSHOT = 2,
}

const LINES: [Line; 3] = [Line::A, Line::B, Line::Snapshot];

/// The state of a book.
#[repr(C)]
pub struct pc_book {
    /// It is complete and current. Do not use it otherwise.
    pub is_live: bool,
    /// The trading phase, as the schema names it; empty: not known yet.
    pub phase: [c_char; 23],
    /// Counts the book's messages.
    pub rpt_seq: u64,
    /// As the venue computes it.
    pub checksum: u64,
    /// On both sides.
    pub orders: u64,
}

/// All orders at one price.
#[repr(C)]
pub struct pc_level {
    /// The price.
    pub price: i64,
    /// Their sum is `quantity_high` times 2^63, plus this.
    pub quantity: i64,
    /// Almost always 0.
    pub quantity_high: u32,
    /// Their number.
    pub orders: u32,
}

/// An order in a book.
#[repr(C)]
pub struct pc_book_order {
    /// OrderID.
    pub order_id: u64,
    /// Its price.
    pub price: i64,
    /// What it shows.
    pub quantity: i64,
}

/// Counts since the feed was opened.
#[repr(C)]
pub struct pc_feed_statistics {
    /// Messages that were applied, each once.
    pub messages: u64,
    /// Those among them from the replay service.
    pub messages_replayed: u64,
    /// Messages that no line and no replay had.
    pub messages_lost: u64,
    /// Checksums that matched a book.
    pub checksums_verified: u64,
    /// Checksums that did not; the book then recovers.
    pub checksums_failed: u64,
    /// Packets that are malformed, or of another channel.
    pub unreadable: u64,
}

/// Joins the groups. Unless it succeeds, `*feed` is NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_feed_open(
    options: Option<&pc_feed_options>,
    feed: Option<&mut MaybeUninit<*mut pc_feed>>,
) -> pc_status {
    guarded(|| {
        let feed = required(feed, "feed")?.write(std::ptr::null_mut());
        let options = required(options, "options")?;
        // WHY: C passes text as a pointer.
        // SAFETY: see `pc_status`.
        let text = |text, name| unsafe { text_of(text, name) };
        let interface = text(options.interface, "interface")?.map(str::parse).transpose();
        let mut converted = FeedOptions::default();
        converted.interface = interface.map_err(|_| invalid("interface is not an IPv4 address"))?;
        converted.line_a = text(options.line_a, "line_a")?.map(Into::into);
        converted.line_b = text(options.line_b, "line_b")?.map(Into::into);
        converted.snapshot = text(options.snapshot, "snapshot")?.map(Into::into);
        converted.replay = text(options.replay, "replay")?.map(Into::into);
        *feed = pc_feed::boxed(Feed::open(&converted)?);
        Ok(true)
    })
}

/// Opens a feed without multicast. It connects, renews its lease and follows a failover while it is
/// polled. Unless it succeeds, `*feed` is NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_feed_open_direct(
    options: Option<&pc_feed_direct_options>,
    feed: Option<&mut MaybeUninit<*mut pc_feed>>,
) -> pc_status {
    guarded(|| {
        let feed = required(feed, "feed")?.write(std::ptr::null_mut());
        let options = required(options, "options")?;
        // WHY: C passes text as a pointer.
        // SAFETY: see `pc_status`.
        let text = |text, name| unsafe { text_of(text, name) };
        let mut converted = FeedOptions::default();
        converted.tcp = text(options.tcp, "tcp")?.map(Into::into);
        converted.lease = text(options.lease, "lease")?.map(Into::into);
        converted.unicast = text(options.unicast, "unicast")?.map(Into::into);
        converted.replay = text(options.replay, "replay")?.map(Into::into);
        if converted.tcp.is_none() && converted.lease.is_none() && converted.unicast.is_none() {
            return Err(invalid("set tcp, lease or unicast"));
        }
        *feed = pc_feed::boxed(Feed::open(&converted)?);
        Ok(true)
    })
}

/// Frees a feed; NULL is allowed.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_close(feed: Option<Box<pc_feed>>) {
    guarded(move || Ok(feed.map(drop).is_some()));
}

/// Waits for the next event; with 0 it does not block. The books have all that has arrived, so they
/// may be ahead of the event. After `PC_NOTHING`, a book may be in the middle of a change.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_poll(
    feed: Option<&mut pc_feed>,
    timeout_ms: u32,
    event: Option<&mut MaybeUninit<pc_feed_event>>,
) -> pc_status {
    guarded(|| {
        let feed = required(feed, "feed")?;
        let event = required(event, "event")?;
        let Some(next) = feed.feed.poll(millis(timeout_ms))? else { return Ok(false) };
        event.write(feed.deliver(&next));
        Ok(true)
    })
}

/// Passes a packet of a `pc_line` to a feed without sockets; then poll its events. `now_ns` is any
/// steady clock, by which a missing packet is given up after 20 ms. A NULL packet only passes the time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_feed_put_packet(
    feed: Option<&mut pc_feed>,
    line: u8,
    packet: *const u8,
    bytes: usize,
    now_ns: u64,
) -> pc_status {
    guarded(|| {
        let feed = required(feed, "feed")?;

        let line = *LINES.get(usize::from(line)).ok_or_else(|| invalid("line is not a pc_line"))?;
        // WHY: C passes an array as a pointer.
        // SAFETY: see `pc_status`.
        let packet = (!packet.is_null()).then(|| unsafe { slice_of(packet, bytes, "packet") });
        feed.feed.put_packet(packet.transpose()?.map(|packet| (line, packet)), now_ns)?;
        Ok(true)
    })
}

fn described(instrument: &Instrument) -> Option<pc_instrument> {
    let description = instrument.description().copied().unwrap_or_default();
    Some(pc_instrument::of_feed(instrument.definition()?, &description))
}

/// The instrument with this symbol, once the feed has defined it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_feed_instrument(
    feed: Option<&pc_feed>,
    symbol: *const c_char,
    instrument: Option<&mut MaybeUninit<pc_instrument>>,
) -> pc_status {
    guarded(|| {
        // WHY: C passes text as a pointer.
        // SAFETY: see `pc_status`.
        let symbol = required(unsafe { text_of(symbol, "symbol") }?, "symbol")?.as_bytes();
        let mut all = required(feed, "feed")?.feed.subscriber().instruments().map(|it| it.1);
        let found = all.find(|it| {
            it.definition().is_some_and(|it| sbe_schemas::header::text(&it.symbol) == symbol)
        });
        let instrument = required(instrument, "instrument")?;
        Ok(found.and_then(described).map(|found| instrument.write(found)).is_some())
    })
}

/// The first instrument whose number is above `after`. Begin with 0.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_next_instrument(
    feed: Option<&pc_feed>,
    after: u32,
    instrument: Option<&mut MaybeUninit<pc_instrument>>,
) -> pc_status {
    guarded(|| {
        let subscriber = required(feed, "feed")?.feed.subscriber();
        let next = after.checked_add(1).and_then(|next| described(subscriber.instrument(next)?));
        let mut later = subscriber.instruments().filter(|it| it.0 > after);
        let found = next.or_else(|| later.find_map(|it| described(it.1)));
        let instrument = required(instrument, "instrument")?;
        Ok(found.map(|found| instrument.write(found)).is_some())
    })
}

/// The last symbol that the feed has given an instrument, even if that has left it since.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_symbol(
    feed: Option<&pc_feed>,
    instrument: u32,
    symbol: Option<&mut MaybeUninit<pc_symbol>>,
) -> pc_status {
    guarded(|| {
        let found = required(feed, "feed")?.feed.symbol_of(instrument);
        let symbol = required(symbol, "symbol")?;
        Ok(found.map(|found| symbol.write(pc_symbol::of(found))).is_some())
    })
}

/// The state of an instrument's book.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_book(
    feed: Option<&pc_feed>,
    instrument: u32,
    book: Option<&mut MaybeUninit<pc_book>>,
) -> pc_status {
    guarded(|| {
        let feed = required(feed, "feed")?;
        let book = required(book, "book")?;
        let Some(it) = feed.feed.subscriber().instrument(instrument) else { return Ok(false) };
        book.write(pc_book {
            is_live: it.state() == State::Live,
            phase: terminated(it.phase().map_or("", |phase| phase.schema_name()).as_bytes()),
            rpt_seq: it.book().rpt_seq(),
            checksum: it.book().checksum(),
            orders: it.book().orders() as u64,
        });
        Ok(true)
    })
}

/// # Safety
/// `to` is NULL or has room for `*count` items.
unsafe fn copy_side<'a, T, I: Iterator<Item = T>>(
    feed: Option<&'a pc_feed>,
    instrument: u32,
    side: u8,
    to: *mut T,
    count: Option<&mut usize>,
    items: impl FnOnce(&'a Book, Side) -> I,
) -> pc_status {
    guarded(|| {
        let count = required(count, "count")?;
        let to = required(std::ptr::NonNull::new(to), "the array")?;
        let side = SideCode(side).known().ok_or_else(|| invalid("side is not a pc_side"))?;
        let found = required(feed, "feed")?.feed.subscriber().instrument(instrument);
        let room = std::mem::take(count);
        let Some(found) = found.filter(|it| it.state() == State::Live) else { return Ok(false) };
        for item in items(found.book(), side).take(room) {
            // WHY: C passes an array as a pointer.
            // SAFETY: it has `room` items.
            unsafe { to.add(*count).write(item) };
            *count += 1;
        }
        Ok(true)
    })
}

/// The best levels of a side. `*count` is the room in `levels`, and becomes the number that is
/// written. `PC_NOTHING`: the book is not live.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_feed_levels(
    feed: Option<&pc_feed>,
    instrument: u32,
    side: u8,
    levels: *mut pc_level,
    count: Option<&mut usize>,
) -> pc_status {
    let level = |it: marketdata::Level| pc_level {
        price: it.price.get(),
        quantity: it.qty as i64 & i64::MAX,
        quantity_high: (it.qty >> 63) as u32,
        orders: it.orders,
    };
    // WHY: as in `copy_side`.
    // SAFETY: see above.
    unsafe {
        copy_side(feed, instrument, side, levels, count, |it, side| it.levels(side).map(level))
    }
}

/// The same for orders, by priority.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pc_feed_orders(
    feed: Option<&pc_feed>,
    instrument: u32,
    side: u8,
    orders: *mut pc_book_order,
    count: Option<&mut usize>,
) -> pc_status {
    let order = |it: &marketdata::RestingOrder| pc_book_order {
        order_id: it.order_id,
        price: it.price.get(),
        quantity: it.qty.get(),
    };
    // WHY: as in `copy_side`.
    // SAFETY: see above.
    unsafe { copy_side(feed, instrument, side, orders, count, |it, side| it.side(side).map(order)) }
}

/// What the feed has received and lost.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_get_statistics(
    feed: Option<&pc_feed>,
    statistics: Option<&mut MaybeUninit<pc_feed_statistics>>,
) -> pc_status {
    guarded(|| {
        let counts = required(feed, "feed")?.feed.subscriber().statistics();
        required(statistics, "statistics")?.write(pc_feed_statistics {
            messages: counts.messages,
            messages_replayed: counts.messages_replayed,
            messages_lost: counts.messages_lost,
            checksums_verified: counts.checksums_verified,
            checksums_failed: counts.checksums_failed,
            unreadable: counts.unreadable,
        });
        Ok(true)
    })
}

/// The further fields of the event that the last poll has returned.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_event_details(
    feed: Option<&pc_feed>,
    details: Option<&mut MaybeUninit<pc_feed_details>>,
) -> pc_status {
    guarded(|| {
        required(details, "details")?.write(required(feed, "feed")?.details);
        Ok(true)
    })
}

/// The price bands of an instrument; `PC_NO_PRICE`: there is no such band.
#[repr(C)]
pub struct pc_bands {
    /// The lowest price that trades now.
    pub low: i64,
    /// The highest.
    pub high: i64,
    /// The lower end of the static band.
    pub static_low: i64,
    /// Its upper end.
    pub static_high: i64,
}

/// `PC_NOTHING`: the feed has sent none for this instrument.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_bands(
    feed: Option<&pc_feed>,
    instrument: u32,
    bands: Option<&mut MaybeUninit<pc_bands>>,
) -> pc_status {
    guarded(|| {
        let bands = required(bands, "bands")?;
        let instrument = required(feed, "feed")?.feed.subscriber().instrument(instrument);
        let Some(known) = instrument.and_then(Instrument::bands) else { return Ok(false) };
        let price = |price: sbe_schemas::types::Decimal8Null| price.get().unwrap_or(PC_NO_PRICE);
        bands.write(pc_bands {
            low: price(known.low),
            high: price(known.high),
            static_low: price(known.static_low),
            static_high: price(known.static_high),
        });
        Ok(true)
    })
}

/// Sets the silence after which no book is live. By default that is three heartbeats and at least
/// 3 s, and never for a feed without sockets.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_set_stale_after(
    feed: Option<&mut pc_feed>,
    silence_ms: u32,
) -> pc_status {
    guarded(|| {
        if silence_ms == 0 {
            return Err(invalid("the silence is 0"));
        }
        required(feed, "feed")?.feed.set_stale_after(millis(silence_ms));
        Ok(true)
    })
}

/// As `pc_session_fd`.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_fd(feed: Option<&pc_feed>) -> i32 {
    feed.map_or(-1, |feed| feed.feed.as_fd().as_raw_fd())
}

/// The longest wait for that descriptor before the next poll, in milliseconds.
#[unsafe(no_mangle)]
pub extern "C" fn pc_feed_deadline_ms(feed: Option<&pc_feed>) -> i32 {
    feed.map_or(0, |feed| poll_timeout(feed.feed.next_deadline()))
}
