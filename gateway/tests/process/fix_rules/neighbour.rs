//! A healthy client beside hostile ones: whatever they do, the venue responds to it.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;
use testkit::FixClient;

/// It orders, cancels and waits for each response until `stop`.
pub struct Neighbour {
    stop: &'static AtomicBool,
    thread: JoinHandle<()>,
}

impl Neighbour {
    /// `peer` is connected.
    pub fn start(mut peer: FixClient) -> Self {
        let stop: &'static AtomicBool = Box::leak(Box::default());
        let thread = std::thread::spawn(move || {
            peer.send("A", "98=0|108=30|554=secret|");
            peer.expect("35=A");
            for n in 0.. {
                peer.send("D", &format!("11=n{n}|55=NEXT|54=1|60=NOW|38=1|40=2|44=1|"));
                peer.expect(&format!("35=8 150=0 11=n{n}"));
                peer.send("F", &format!("11=c{n}|41=n{n}|55=NEXT|54=1|60=NOW|"));
                peer.expect(&format!("35=8 150=4 41=n{n}"));
                if stop.load(Ordering::Relaxed) {
                    break;
                }
                std::thread::sleep(Duration::from_millis(2));
            }
        });
        Self { stop, thread }
    }

    /// Fails unless every request had its response.
    pub fn stop(self) {
        self.stop.store(true, Ordering::Relaxed);
        self.thread.join().expect("the neighbour was answered");
    }
}
