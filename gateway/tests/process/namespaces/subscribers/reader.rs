//! Programs that follow a feed on threads of their own, and the check of their books' age.

use super::member::{OpenOrder, Orders};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};
use venue_client::{Feed, FeedOptions, MarketEvent};

const ACME: u32 = 3;
const STALE_AFTER: Duration = Duration::from_secs(1);
/// A busy machine delays packets too, which no source counts.
pub(super) const AGE_MAX: Duration = Duration::from_millis(2500);

#[derive(Clone, Copy)]
pub(super) enum Pace {
    Polling,
    OnceASecond,
}

/// When any subscriber first had all messages below a sequence.
#[derive(Clone, Default)]
pub(super) struct Arrivals(Arc<Mutex<BTreeMap<u64, Instant>>>);

impl Arrivals {
    /// Notes a subscriber's next sequence. Returns how long that message had existed at `moment`.
    fn age_at(&self, next: u64, moment: Instant) -> Duration {
        let mut arrivals = self.0.lock();
        if arrivals.last_key_value().is_none_or(|(newest, _)| *newest < next) {
            arrivals.insert(next, Instant::now());
        }
        arrivals.range(next + 1..).next().map_or(Duration::ZERO, |(_, arrived)| moment - *arrived)
    }
}

/// What a program has seen.
#[derive(Clone, Default)]
pub(super) struct Seen {
    /// `None`: the book is not live.
    pub(super) book: Option<Orders>,
    pub(super) trades: usize,
    pub(super) gaps: usize,
    pub(super) oldest_live_book: Duration,
    /// The same for books that were not live.
    pub(super) oldest_stale_book: Duration,
}

/// Follows a feed in the namespace in which it was started, until it is dropped.
pub(super) struct Reader {
    pub(super) name: String,
    seen: Arc<Mutex<Seen>>,
}

impl Reader {
    pub(super) fn start(name: &str, options: &FeedOptions, pace: Pace, all: &Arrivals) -> Self {
        let mut feed = Feed::open(options).unwrap();
        feed.set_stale_after(STALE_AFTER);
        let seen = Arc::<Mutex<Seen>>::default();
        let shared = Arc::downgrade(&seen);
        let arrivals = all.clone();
        let label = name.to_owned();
        std::thread::spawn(move || {
            while let Some(seen) = shared.upgrade() {
                read(&mut feed, pace, &arrivals, &seen);
                while let Some(notice) = feed.take_notice() {
                    println!("{label}: {}", notice.text);
                }
            }
        });
        Self { name: name.into(), seen }
    }

    pub(super) fn seen(&self) -> Seen {
        self.seen.lock().clone()
    }
}

fn read(feed: &mut Feed, pace: Pace, arrivals: &Arrivals, seen: &Mutex<Seen>) {
    let mut events = Vec::new();
    match pace {
        Pace::Polling => events.extend(feed.poll(Duration::from_millis(100)).unwrap()),
        Pace::OnceASecond => std::thread::sleep(Duration::from_secs(1)),
    }
    let called = Instant::now();
    feed.work(Duration::from_secs(3)).unwrap();
    events.extend(std::iter::from_fn(|| feed.poll(Duration::ZERO).unwrap()));
    let is_whole = feed.is_whole();
    let next = feed.subscriber().next_sequence();
    let age = next.map_or(Duration::ZERO, |next| arrivals.age_at(next, called));

    let mut seen = seen.lock();
    seen.trades += events.iter().filter(|event| matches!(event, MarketEvent::Trade(_))).count();
    seen.gaps += events.iter().filter(|event| **event == MarketEvent::Gap).count();
    match feed.book(ACME) {
        Some(_) if !is_whole => {}
        Some(book) => {
            seen.oldest_live_book = seen.oldest_live_book.max(age);
            seen.book = Some(orders_of(book));
        }
        None => {
            seen.oldest_stale_book = seen.oldest_stale_book.max(age);
            seen.book = None;
        }
    }
}

fn orders_of(book: &marketdata::Book) -> Orders {
    let open =
        |it: &marketdata::RestingOrder| OpenOrder { price: it.price.get(), qty: it.qty.get() };
    book.walk().map(|order| (order.order_id, open(order))).collect()
}
