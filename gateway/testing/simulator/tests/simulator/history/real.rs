//! On this host's disk: the same bytes as on the simulated one, and no allocation per message.

use crate::history::common::*;
use std::path::Path;
use storage::derived::feed_history::{History, HistoryReader, Limit, Settings};
use sys::RealDisk;
use sys::fs::sim_disk::SimDisk;
use testkit::allocations::during;
use testkit::scratch;

#[test]
fn a_message_costs_no_allocation() {
    let data = scratch("history");
    let mut history = History::open(RealDisk, &data, Settings::new(7, 1)).unwrap();
    history.begin_at(1).unwrap();
    let mut put = |up_to| {
        while history.next_seq() <= up_to {
            history.put(published(&market(1, history.next_seq())));
            if history.next_seq().is_multiple_of(100) {
                history.flush().unwrap();
            }
        }
    };
    assert!(during(|| put(99)) > 0, "the counter counts: a file is made");
    assert_eq!(during(|| put(100_000)), 0);
    let mut reader = HistoryReader::open(RealDisk, &data);
    let limit = Limit { messages: 1000, bytes: 1 << 20 };
    let (mut next, mut bytes) = (1, 0);
    next += reader.read(next, limit, |stored| bytes += stored.message.len()).unwrap();
    let read = || {
        while next < 99_001 {
            next += reader.read(next, limit, |stored| bytes += stored.message.len()).unwrap();
        }
    };
    // The index grows occasionally.
    assert!(during(read) < 10);
    assert!(next > 99_000 && bytes > 0);
    std::fs::remove_dir_all(&data).unwrap();
}

#[test]
fn this_hosts_disk_has_the_same_bytes_in_every_life() {
    let (data, seed) = (scratch("history"), 2);
    let sim = SimDisk::new(seed);
    let mut ideal = begun(&sim, settings(seed), 1).unwrap();
    (1..=3000).for_each(|seq| ideal.put(published(&market(seed, seq))));
    ideal.sync().unwrap();
    for (begin, up_to) in [(1, 2000), (1500, 2500), (1, 700), (701, 3000)] {
        let mut history = History::open(RealDisk, &data, settings(seed)).unwrap();
        history.begin_at(begin).unwrap();
        (begin..=up_to).for_each(|seq| history.put(published(&market(seed, seq))));
        history.sync().unwrap();
    }
    let mut names = 0;
    for entry in std::fs::read_dir(data.join("feed")).unwrap() {
        let path = entry.unwrap().path();
        let same = Path::new("data/feed").join(path.file_name().unwrap());
        assert!(sim.contents(&same) == Some(std::fs::read(&path).unwrap()), "{}", path.display());
        names += 1;
    }
    assert!(names > 4);
    let mut history = History::open(RealDisk, &data, settings(seed)).unwrap();
    history.begin_at(3001).unwrap();
    assert!(history.forget_before(3001).unwrap() > 2);
    assert!(history.first_seq() > 1);
    std::fs::remove_dir_all(&data).unwrap();
}
