//! A ring of `Copy` values with one writer and several readers, each of which gets every event.
//!
//! Each reader has its own cursor and speed. The writer must not pass the slowest reader, so it
//! calls `free` before it creates events. Events are written and read in place: `peek` borrows the
//! slot, and `release` frees it. Both ends may be on the same thread or on different ones. The
//! readers are created with the ring; a dropped reader no longer blocks the writer.
//!
//! ```text
//!            released by all        published         being written
//!   ... | free                | a b c d e f g h         | i | free ...
//!                               ^slowest  ^faster         ^tail
//! ```
//! `gateway/testing/loom` checks it in every interleaving.

#[cfg(loom)]
use loom::{
    cell::UnsafeCell,
    sync::Arc,
    sync::atomic::{AtomicU64, Ordering},
};
#[cfg(not(loom))]
use std::{
    sync::Arc,
    sync::atomic::{AtomicU64, Ordering},
};

/// The standard cell with the interface of loom's.
#[cfg(not(loom))]
#[repr(transparent)]
struct UnsafeCell<T>(std::cell::UnsafeCell<T>);

#[cfg(not(loom))]
impl<T> UnsafeCell<T> {
    fn new(value: T) -> Self {
        Self(std::cell::UnsafeCell::new(value))
    }

    fn with<R>(&self, read: impl FnOnce(*const T) -> R) -> R {
        read(self.0.get())
    }

    fn with_mut<R>(&self, write: impl FnOnce(*mut T) -> R) -> R {
        write(self.0.get())
    }
}

/// Cursor of a dropped reader: larger than every real position.
const GONE: u64 = u64::MAX;

/// A position that only one side writes, on its own cache lines (two, because they are fetched in
/// pairs).
#[repr(align(128))]
struct Cursor(AtomicU64);

impl Cursor {
    fn new() -> Self {
        Self(AtomicU64::new(0))
    }
}

struct Shared<T> {
    slots: Box<[UnsafeCell<T>]>,
    /// Number of events published since the start.
    tail: Cursor,
    /// Event `n` is in slot `(n - origin) % slots`. It changes only while the ring is empty, and the
    /// next store of `tail` publishes it.
    origin: AtomicU64,
    /// Number of events released since the start, per reader.
    readers: Box<[Cursor]>,
}

// WHY: the cells are shared between the writer's thread and the readers'.
// SAFETY: a slot is written only while no reader may look at it (it is at or beyond `tail`, and
// every reader has released what was there), and read only between `tail`'s Release store and the
// reader's own Release of it. `T: Sync` because several readers look at one slot at once.
unsafe impl<T: Send + Sync> Sync for Shared<T> {}
// WHY, SAFETY: as above; moving the whole ring moves the values in it.
unsafe impl<T: Send + Sync> Send for Shared<T> {}

impl<T> Shared<T> {
    fn slot(&self, position: u64) -> &UnsafeCell<T> {
        // The number of slots is a power of two, so the masked index is in range.
        &self.slots[position as usize & (self.slots.len() - 1)]
    }
}

/// The writer's end.
pub struct EventWriter<T> {
    ring: Arc<Shared<T>>,
    /// Number of published events.
    written: u64,
    origin: u64,
    /// Position of the slowest reader when last checked. It may have advanced since.
    slowest: u64,
}

/// A reader's end.
pub struct EventReader<T> {
    ring: Arc<Shared<T>>,
    number: usize,
    released: u64,
    /// `tail` and `origin` when last checked.
    published: u64,
    origin: u64,
}

/// Creates a ring of `capacity` slots (a power of two) filled with `empty`, its writer, and
/// `readers` readers (at least one).
///
/// # Panics
/// If `capacity` is not a power of two, or without readers: the ring would never free a slot.
pub fn event_ring<T: Copy + Send + Sync>(
    capacity: usize,
    readers: usize,
    empty: T,
) -> (EventWriter<T>, Vec<EventReader<T>>) {
    assert!(capacity.is_power_of_two(), "the capacity of a ring is a power of two");
    assert!(readers > 0, "a ring needs a reader");
    let ring = Arc::new(Shared {
        slots: (0..capacity).map(|_| UnsafeCell::new(empty)).collect(),
        tail: Cursor::new(),
        origin: AtomicU64::new(0),
        readers: (0..readers).map(|_| Cursor::new()).collect(),
    });
    let reader = |number| EventReader {
        ring: Arc::clone(&ring),
        number,
        released: 0,
        published: 0,
        origin: 0,
    };
    let readers = (0..readers).map(reader).collect();
    (EventWriter { ring, written: 0, origin: 0, slowest: 0 }, readers)
}

impl<T: Copy> EventWriter<T> {
    /// Number of slots that may be written now. Checks every reader, so call it once for many
    /// events.
    pub fn free(&mut self) -> usize {
        let cursors = self.ring.readers.iter();
        // Acquire: the reader has finished with a slot before the writer reuses it.
        let slowest = cursors.map(|cursor| cursor.0.load(Ordering::Acquire)).min();
        self.slowest = slowest.unwrap_or(GONE).min(self.written);
        self.capacity() - (self.written - self.slowest) as usize
    }

    /// Continues at the first slot, if every reader has released every event. A thread that reads its
    /// own events then uses few slots, which stay in its cache. Slots that were written but not
    /// published are lost.
    #[inline]
    pub fn rewind(&mut self) {
        if self.origin != self.written && self.free() == self.capacity() {
            self.origin = self.written;
            self.ring.origin.store(self.origin, Ordering::Relaxed);
        }
    }

    /// The next slot, to be written in place. Readers see it after `publish`. Until then, every
    /// call returns the same slot.
    ///
    /// # Panics
    /// If the ring is full: the caller must check `free` first.
    #[inline]
    pub fn slot(&mut self) -> &mut T {
        let full = self.written - self.slowest == self.capacity() as u64;
        assert!(!full || self.free() > 0, "wrote to a full event ring");
        self.ring.slot(self.written - self.origin).with_mut(|slot| {
            // WHY: an event is made where it is read, not copied there.
            // SAFETY: every reader has released what was here (`slowest`, seen by Acquire), and
            // none looks here before `publish`, which cannot be called while this borrow lives. We
            // are the only writer.
            unsafe { &mut *slot }
        })
    }

    /// Publishes the slot that was written.
    #[inline]
    pub fn publish(&mut self) {
        self.publish_slots(1);
    }

    /// The free slots from the next one to the end of the ring, to be written in place.
    #[cfg(not(loom))]
    #[inline]
    pub fn free_slots(&mut self) -> &mut [T] {
        let free = self.free();
        let first = (self.written - self.origin) as usize & (self.capacity() - 1);
        let cells = &self.ring.slots[first..self.capacity().min(first + free)];
        // WHY: the engine writes a run of events without a call for each.
        // SAFETY: as in `slot`, for each of these slots. A cell has the layout of its value, and
        // its content may be changed through a shared reference.
        unsafe {
            std::slice::from_raw_parts_mut(cells.as_ptr().cast::<T>().cast_mut(), cells.len())
        }
    }

    /// Publishes the next `count` slots, which were written.
    #[inline]
    pub fn publish_slots(&mut self, count: usize) {
        assert!(
            self.written - self.slowest + count as u64 <= self.capacity() as u64,
            "published what was not written"
        );
        self.written += count as u64;
        self.ring.tail.0.store(self.written, Ordering::Release);
    }

    /// Writes one event and publishes it.
    ///
    /// # Panics
    /// If the ring is full: the caller must check `free` first.
    pub fn push(&mut self, event: &T) {
        *self.slot() = *event;
        self.publish();
    }

    /// Number of slots.
    pub fn capacity(&self) -> usize {
        self.ring.slots.len()
    }
}

impl<T: Copy> EventReader<T> {
    /// The oldest published event that is not released yet.
    pub fn peek(&mut self) -> Option<&T> {
        if self.released == self.published {
            self.published = self.ring.tail.0.load(Ordering::Acquire);
            if self.released == self.published {
                return None;
            }
            self.origin = self.ring.origin.load(Ordering::Relaxed);
        }
        Some(self.ring.slot(self.released - self.origin).with(|slot| {
            // WHY: the slot is read in place, while other readers may do the same.
            // SAFETY: written before the Release of `tail` that our Acquire has seen, and not
            // written again before our `release`, which cannot be called while this borrow lives.
            unsafe { &*slot }
        }))
    }

    /// Releases the event that `peek` returns.
    ///
    /// # Panics
    /// If there is none.
    pub fn release(&mut self) {
        assert!(self.released < self.published, "released an event that was never seen");
        self.released += 1;
        self.ring.readers[self.number].0.store(self.released, Ordering::Release);
    }

    /// Number of events published but not released.
    pub fn len(&self) -> usize {
        (self.ring.tail.0.load(Ordering::Acquire) - self.released) as usize
    }

    /// Whether `peek` would return nothing.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl<T> Drop for EventReader<T> {
    fn drop(&mut self) {
        self.ring.readers[self.number].0.store(GONE, Ordering::Release);
    }
}

#[cfg(all(test, not(loom)))]
mod tests {
    use super::*;

    #[test]
    fn a_ring_rewinds_only_when_every_reader_has_released_everything() {
        let (mut writer, mut readers) = event_ring(8, 2, 0);
        for event in 1..20 {
            writer.push(&event);
            for reader in &mut readers {
                writer.rewind();
                assert_eq!(writer.free_slots().len(), 7);
                assert_eq!(reader.peek(), Some(&event));
                reader.release();
            }
            writer.rewind();
            assert_eq!(writer.free_slots(), [event, 0, 0, 0, 0, 0, 0, 0]);
        }
    }

    #[test]
    fn free_slots_end_at_the_slowest_reader_and_at_the_end_of_the_ring() {
        let (mut writer, mut readers) = event_ring(8, 1, 0);
        let mut read = |count| -> Vec<u32> {
            let next = |_| readers[0].peek().copied().inspect(|_| readers[0].release());
            (0..count).filter_map(next).collect()
        };
        writer.free_slots().copy_from_slice(&[1, 2, 3, 4, 5, 6, 7, 8]);
        assert_eq!(read(1), [], "seen before published");
        writer.publish_slots(6);
        assert_eq!(read(3), [1, 2, 3]);
        assert_eq!(writer.free_slots(), [7, 8]);
        writer.publish_slots(2);
        writer.free_slots().copy_from_slice(&[9, 10, 11]);
        writer.publish_slots(3);
        assert_eq!(writer.free_slots(), []);
        assert_eq!(read(9), [4, 5, 6, 7, 8, 9, 10, 11]);
    }

    #[test]
    fn on_one_thread_the_slowest_reader_holds_the_writer_up() {
        let (mut writer, mut readers) = event_ring::<u64>(4, 2, 0);
        assert_eq!(writer.free(), 4);
        *writer.slot() = 0;
        assert!(readers[0].is_empty() && readers[0].peek().is_none(), "seen before published");
        writer.publish();
        for event in 1..4 {
            writer.push(&event);
        }
        assert_eq!((writer.free(), readers[1].len()), (0, 4));
        for expected in 0..4 {
            assert_eq!(readers[0].peek(), Some(&expected));
            readers[0].release();
        }
        assert_eq!(writer.free(), 0);
        assert_eq!(readers[1].peek(), Some(&0));
        readers[1].release();
        assert_eq!(writer.free(), 1);
    }

    #[test]
    fn a_reader_that_is_gone_holds_nobody_up() {
        let (mut writer, mut readers) = event_ring::<u64>(2, 2, 0);
        readers.pop();
        for event in 0..100 {
            assert!(writer.free() > 0);
            writer.push(&event);
            assert_eq!(readers[0].peek(), Some(&event));
            readers[0].release();
        }
        readers.pop();
        writer.push(&1);
        assert_eq!(writer.free(), 2);
    }

    #[test]
    #[should_panic(expected = "full event ring")]
    fn pushing_to_a_full_ring_is_a_bug() {
        let (mut writer, _readers) = event_ring::<u64>(2, 1, 0);
        (0..3).for_each(|event| writer.push(&event));
    }

    #[test]
    fn two_readers_on_their_own_threads_see_every_event_whole_and_in_order() {
        const EVENTS: u64 = 300_000;
        let (mut writer, readers) = event_ring::<[u64; 8]>(64, 2, [0; 8]);
        let threads: Vec<_> = readers
            .into_iter()
            .map(|mut reader| {
                std::thread::spawn(move || {
                    let mut next = 0;
                    while next < EVENTS {
                        match reader.peek() {
                            Some(event) => {
                                assert_eq!(*event, [next; 8]);
                                reader.release();
                                next += 1;
                            }
                            None => std::thread::yield_now(),
                        }
                    }
                })
            })
            .collect();
        let mut next = 0;
        while next < EVENTS {
            let room = (writer.free() as u64).min(EVENTS - next).min(7);
            (next..next + room).for_each(|event| writer.push(&[event; 8]));
            next += room;
            writer.rewind();
            if room == 0 {
                std::thread::yield_now();
            }
        }
        for thread in threads {
            thread.join().unwrap();
        }
    }
}

#[cfg(all(test, loom))]
mod loom_tests {
    use super::*;

    /// Reads and releases up to `looks` events, which must be complete and in order from `next` on.
    /// Returns the next one.
    fn read(reader: &mut EventReader<[u64; 2]>, mut next: u64, looks: usize) -> u64 {
        for _ in 0..looks {
            if let Some(event) = reader.peek() {
                assert_eq!(*event, [next; 2]);
                reader.release();
                next += 1;
            }
        }
        next
    }

    /// A writer that tries to push `tries` times, and one reader thread per entry of `looks`, in
    /// every interleaving. No thread waits for another, because loom cannot finish a spin loop.
    /// Afterwards the readers must find all remaining events, except the reader `drops`, which is
    /// dropped.
    fn explore(capacity: usize, tries: usize, looks: &'static [usize], drops: &'static [usize]) {
        loom::model(move || {
            let (mut writer, readers) = event_ring::<[u64; 2]>(capacity, looks.len(), [0; 2]);
            let start = |(mut reader, &looks): (EventReader<[u64; 2]>, &'static usize)| {
                loom::thread::spawn(move || {
                    let next = read(&mut reader, 0, looks);
                    (!drops.contains(&reader.number)).then_some((reader, next))
                })
            };
            let threads: Vec<_> = readers.into_iter().zip(looks).map(start).collect();
            let mut written = 0;
            for _ in 0..tries {
                if capacity > 1 {
                    writer.rewind();
                }
                if writer.free() > 0 {
                    writer.push(&[written; 2]);
                    written += 1;
                }
            }
            assert!(written >= tries.min(capacity) as u64, "a free ring refused an event");
            for thread in threads {
                if let Some((mut reader, next)) = thread.join().unwrap() {
                    assert_eq!(reader.len() as u64, written - next);
                    assert_eq!(read(&mut reader, next, tries), written);
                    assert!(reader.is_empty());
                }
            }
            assert_eq!(writer.free(), capacity);
        });
    }

    #[test]
    fn a_reader_sees_every_event_whole_while_the_ring_goes_round() {
        explore(2, 4, &[3], &[]);
    }

    #[test]
    fn two_readers_see_the_same_events_at_their_own_pace() {
        explore(1, 2, &[2, 1], &[]);
    }

    #[test]
    fn a_reader_that_leaves_frees_its_slots_and_spoils_none() {
        explore(1, 2, &[1, 1], &[1]);
    }
}
