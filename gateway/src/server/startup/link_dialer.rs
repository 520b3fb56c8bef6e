//! The threads that connect a further partition to the leader of partition 1, again and again: one for
//! its link, and one for its feed.

use acceptors::fix_market_data::Packets;
use acceptors::fix_market_data::forward::Forwarder;
use acceptors::links::{Joining, LinkEntrance};
use acceptors::reference::Reference;
use config::Config;
use engine::partition::carrier::LinkError;
use engine::partition::frame::VERSION;
use feed::channels::OutLines;
use feed::tap::tap;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use storage::log_stream::entrance::Connection;
use storage::log_stream::messages::{FEED, LINK};
use sys::tcp::encrypted::{SharedKey, connect};
use sys::threads::clock::SteadyClock;
use sys::threads::thread::spawn;
use sys::timeouts::with_slack;

const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);
/// Pause after each round of the hosts.
const RETRY: Duration = Duration::from_millis(50);
/// The same for a feed that partition 1 has not taken for a while: it may have no FIX market data.
const SLOW_RETRY: Duration = Duration::from_secs(1);
const COPY_INTERVAL: Duration = Duration::from_millis(2);
/// A start or a failover of partition 1 may take this long without a warning.
const WARNING_DELAY: Duration = Duration::from_secs(5);
/// Packets that may wait for the thread of the feed.
const TAP_PACKETS: usize = 4096;

/// The way to partition 1. Its threads are not joined, because they write nothing.
#[derive(Clone)]
pub(super) struct Dialer {
    hosts: Vec<String>,
    key: SharedKey,
    number: u8,
    stop: Arc<AtomicBool>,
}

impl Dialer {
    /// `None` in partition 1.
    ///
    /// # Errors
    /// The key is missing.
    pub(super) fn of(config: &Config, stop: &Arc<AtomicBool>) -> anyhow::Result<Option<Self>> {
        let Some(table) = config.log_stream.as_ref().filter(|_| config.is_further_partition())
        else {
            return Ok(None);
        };
        let key = config.log_stream_key(table)?;
        let hosts = table.first_partition.clone();
        Ok(Some(Self { hosts, key, number: config.venue.partition as u8, stop: Arc::clone(stop) }))
    }

    pub(super) fn spawn_link(self, entrance: LinkEntrance, joining: Arc<Joining>) {
        let _ = spawn("to partition 1", move || {
            // So what has waited in the link finds its accounts, and meets the kill switches.
            self.wait_for(&joining.has_copied);
            self.keep_connected(LINK, |connection| {
                entrance.enter(1, connection)?.wait();
                Ok(())
            });
        });
    }

    /// Taps both channels.
    pub(super) fn spawn_feed(
        self,
        config: &Config,
        reference: &Arc<Reference>,
        joining: Arc<Joining>,
        lines: [&mut OutLines; 2],
    ) {
        let [incremental, snapshots] = lines.map(|lines| {
            let (tap_in, tap_out) = tap(TAP_PACKETS);
            lines.taps.push(tap_in);
            tap_out
        });
        let packets = Packets { incremental, snapshots };
        let mut forwarder = Forwarder::new(packets, &config.host.data, Arc::clone(reference));
        let _ = spawn("feed to 1", move || {
            let mut clock = SteadyClock::default();
            // A copy of this partition gets no link, so it cannot replace the real one's feed.
            self.wait_for(&joining.has_linked);
            self.keep_connected(FEED, |connection| {
                let ended = forwarder.serve(connection, &self.stop, || clock.now_ns());
                ended
                    .inspect_err(|error| tracing::debug!("feed to partition 1: {error}"))
                    .or(Ok(()))
            });
        });
    }

    fn wait_for(&self, condition: &AtomicBool) {
        while !condition.load(Ordering::Acquire) && !self.stop.load(Ordering::Acquire) {
            std::thread::sleep(COPY_INTERVAL);
        }
    }

    /// `serve` returns when its connection has ended.
    fn keep_connected(&self, kind: u8, mut serve: impl FnMut(Connection) -> io::Result<()>) {
        let mut warning_due = Some(Instant::now() + WARNING_DELAY);
        while !self.stop.load(Ordering::Acquire) {
            for host in &self.hosts {
                match self.connect(host, kind).and_then(&mut serve) {
                    Ok(()) => warning_due = Some(Instant::now() + WARNING_DELAY),
                    Err(error) => {
                        if warning_due.take_if(|due| Instant::now() >= *due).is_some()
                            && kind == LINK
                        {
                            tracing::warn!(
                                "link to partition 1: cannot connect to {host}: {error}"
                            );
                        }
                    }
                }
            }
            std::thread::sleep(if kind == FEED && warning_due.is_none() {
                SLOW_RETRY
            } else {
                RETRY
            });
        }
    }

    fn connect(&self, host: &str, kind: u8) -> io::Result<Connection> {
        let (mut sender, mut receiver) = connect(host, &self.key, with_slack(CONNECT_TIMEOUT))?;
        sender.put(&[&[kind, self.number, VERSION]])?;
        sender.flush()?;
        match receiver.receive(with_slack(CONNECT_TIMEOUT)) {
            Ok(Some(&[FEED] | &[LINK, VERSION])) => Ok((sender, receiver)),
            Ok(Some(&[LINK, ..])) => Err(io::Error::other(LinkError::OldRelease.to_string())),
            Ok(_) => Err(ErrorKind::TimedOut.into()),
            Err(_) => Err(io::Error::other("it does not lead")),
        }
    }
}
