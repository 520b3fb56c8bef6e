//! Collects the next transaction of a database while another thread commits the last one.

use crate::log::reading::Reading;
use crate::stores::sql::SqlStore;
use crate::stores::transaction::{Transaction, write};
use crate::stores::{Failure, Part};

/// Commits `last`, which ends where `reading` is. Returns the result, and what has been read
/// meanwhile. If either has failed, `reading` is ahead of the store.
pub(super) fn commit_and_collect(
    store: &mut SqlStore,
    last: &mut Transaction,
    reading: &mut Reading<'_>,
) -> (Result<(), Failure>, Result<Transaction, Failure>) {
    let end = reading.position();
    let mut next = Transaction::new(store, end.clone(), reading, false);
    let (committed, collected) = std::thread::scope(|scope| {
        let mut running = Some(scope.spawn(|| (last.commit_to(store, &end), store)));
        let mut finished = None;
        let mut collect = || {
            while !next.is_full() {
                // A part needs the connection.
                let send = |part: &Part<'_>, typed: Option<&_>| {
                    let (committed, store) = finished.get_or_insert_with(|| join(running.take()));
                    committed.clone().and_then(|()| write(*store, part, typed, None))
                };
                if !next.add(reading, send)? {
                    break;
                }
            }
            Ok(())
        };
        let collected = collect();
        (finished.unwrap_or_else(|| join(running)).0, collected)
    });
    (committed, collected.map(|()| next))
}

fn join<T>(thread: Option<std::thread::ScopedJoinHandle<'_, T>>) -> T {
    let result = thread.expect("it is joined once").join();
    result.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
