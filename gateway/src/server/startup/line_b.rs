//! Line B of the feed, sent by a host that follows the leader. The packets are those of line A,
//! because they are a function of the log.

use crate::server::startup::open_feed::open_follower_line;
use cluster::venue_log::VenueLog;
use config::Config;
use engine::{Log, Partition};
use feed::channels::OutLines;
use feed::publisher::Lines;
use marketdata::packer::Packer;
use net::stream::xdp::status::xdp_outage;
use problems::ProblemKind;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use storage::membership::Shared;

/// A leader with the same pacing has ended a packet long before this.
const HELD_NS_MAX: u64 = 1_000_000_000;

/// For so long after it has heard the leader, a follower may say that nothing is missing.
const LEADER_CONTACT_NS_MAX: u64 = 250_000_000;

const OPEN_RETRY_NS: u64 = 1_000_000_000;

/// The line; see the top of this file.
pub(super) struct LineB<'a> {
    config: &'a Config,
    /// `None` while the order interface, which the feed may share, has no address.
    line: Option<OutLines>,
    next_attempt: u64,
    elsewhere: Arc<AtomicBool>,
    channel: u16,
    epoch: u32,
    is_paced: bool,
    /// The end of the window that is held, and since when by this host's clock.
    held: (Option<u64>, u64),
    has_warned: bool,
    heartbeat_ns: u64,
    next_heartbeat: u64,
    /// `None` while another host sends the line.
    packer: Option<Packer>,
}

impl<'a> LineB<'a> {
    /// Opens the line. Nothing is sent yet.
    ///
    /// # Errors
    /// The group cannot be sent to.
    pub(super) fn open(config: &'a Config, channel: u16, shared: &Shared) -> anyhow::Result<Self> {
        // The others may need this host for their quorum.
        let is_down = xdp_outage().is_some();
        Ok(Self {
            config,
            line: (!is_down).then(|| open_follower_line(config)).transpose()?,
            next_attempt: 0,
            elsewhere: shared.line_b_elsewhere(),
            channel,
            epoch: config.feed.epoch,
            is_paced: config.feed.pacing_us != 0,
            held: (None, 0),
            has_warned: false,
            heartbeat_ns: config.feed.heartbeat_ms * 1_000_000,
            next_heartbeat: 0,
            packer: None,
        })
    }

    /// Sends what the partition has applied since the last turn, if this host sends the line.
    pub(super) fn turn(&mut self, partition: &mut Partition<VenueLog>, now: u64) {
        let held_until = partition.packet_held_until();
        if held_until != self.held.0 {
            self.held = (held_until, now);
        }
        let is_overdue = held_until.is_some() && now > self.held.1 + HELD_NS_MAX;
        let is_current = is_current(partition, now);
        let events = partition.recent_events_mut();
        if self.elsewhere.load(Ordering::Relaxed) {
            if self.packer.take().is_some() {
                events.stop_reading();
            }
            return;
        }
        if self.line.is_none() {
            self.open_late(now);
        }
        let Self {
            line: Some(line),
            packer,
            next_heartbeat,
            heartbeat_ns,
            channel,
            epoch,
            is_paced,
            has_warned,
            ..
        } = self
        else {
            return;
        };
        let packer = packer.get_or_insert_with(|| {
            // Others have sent these. The packer learns the next sequence from them.
            let mut packer = Packer::new(*channel, *epoch).paced(*is_paced);
            events.events().for_each(|event| packer.on_event(event, |_| {}));
            packer
        });
        events.read(|event| {
            packer.on_event(event, |packet| {
                line.send(packet);
                *next_heartbeat = now + *heartbeat_ns;
            });
        });
        if is_overdue {
            packer.release(|packet| {
                line.send(packet);
                if !std::mem::replace(has_warned, true) {
                    ProblemKind::SetupIsLimited.raise(
                        "feed.pacing_us",
                        "line B: the leader has not ended a packet for a second; check that \
                         feed.pacing_us is the same on all hosts",
                    );
                }
            });
        }
        if now >= *next_heartbeat
            && is_current
            && let Some(heartbeat) = packer.heartbeat(now)
        {
            line.send(heartbeat);
            *next_heartbeat = now + *heartbeat_ns;
        }
        line.flush();
    }

    fn open_late(&mut self, now: u64) {
        if now < self.next_attempt || xdp_outage().is_some() {
            return;
        }
        self.next_attempt = now + OPEN_RETRY_NS;
        match open_follower_line(self.config) {
            Ok(line) => self.line = Some(line),
            Err(error) => ProblemKind::SetupIsLimited.raise("feed.b", format!("{error:#}")),
        }
    }
}

/// Whether this host may send a heartbeat. It may lack the last commit of a leader that has failed,
/// until it has applied the start of the next term. A heartbeat behind line A's sequence, a second
/// later, would announce a new log.
fn is_current(partition: &Partition<VenueLog>, now: u64) -> bool {
    let log = partition.log();
    let hears_leader = log.leader_contact().is_some_and(|at| now <= at + LEADER_CONTACT_NS_MAX);
    hears_leader && log.replica().is_some_and(|it| partition.engine().term() >= it.term())
}
