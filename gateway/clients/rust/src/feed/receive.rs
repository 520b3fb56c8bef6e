//! Applies the packets that have arrived, and hands their events to the readers.

use super::age::Age;
use super::events::MarketEvent;
use super::sockets::Input;
use super::work::LONG_PAUSE_NS;
use super::{Feed, SOURCE};
use crate::Error;
use crate::waiting::nanos;
use marketdata::{Line, Way};
use sbe_schemas::units::NS_PER_MS;
use std::time::Duration;

/// After such a pause, the packets in the sockets may be old, and the newest may be dropped.
const BACKLOG_AFTER_NS: u64 = 20 * NS_PER_MS;
/// A feed that never pauses must not keep the caller. So a call ends once it has taken this much
/// longer than the pause before it, in which the packets have collected.
const OVERTIME_NS: u64 = 5 * NS_PER_MS;
/// The check takes a step for each instrument.
const SNAPSHOT_CHECK_INTERVAL_NS: u64 = 100 * NS_PER_MS;

impl Feed {
    pub(super) fn receive(&mut self) -> Result<(), Error> {
        if self.sockets.is_offline() {
            return Ok(());
        }
        let begun_at = self.now_ns();
        let pause_ns = begun_at - self.received_at;
        if pause_ns >= BACKLOG_AFTER_NS {
            self.sockets.begin_backlog();
        }
        if pause_ns >= LONG_PAUSE_NS {
            self.begin_catch_up();
        }
        // A handshake stands still while the feed is not read, so that is no wait for the venue.
        if self.needs_handshake
            && let Some(deadline) = &mut self.start_deadline
        {
            *deadline += pause_ns.saturating_sub(LONG_PAUSE_NS);
        }
        let age_limit = self.age_limit();
        self.sockets.limit_age(age_limit);

        let mut now_ns = begun_at;
        while self.apply_input(now_ns).map_err(|error| Error::system("feed", error))? {
            self.publish_events(now_ns);
            self.request_missing();
            now_ns = self.now_ns();
            self.input_at = now_ns;
            if now_ns - begun_at > pause_ns + OVERTIME_NS && self.is_whole() {
                break;
            }
        }

        let backlog = self.sockets.end_backlog();
        let listen = &mut |event: marketdata::FeedEvent<'_>| self.events.on_event(event);
        if let Some(age) = backlog.age {
            // The age is by a clock that can jump.
            self.subscriber.backdate_last_packet(nanos(age).min(pause_ns));
        }
        if backlog.has_overflowed {
            self.overflows += 1;
            self.subscriber.on_overflow(listen);
            self.notices.warn("the socket buffer has overflowed; read the feed more often, or raise net.core.rmem_max");
        }
        // The books have ended at the gap, which may be as old as the pause.
        if pause_ns >= nanos(age_limit) && self.subscriber.has_gap() {
            self.subscriber.on_overflow(listen);
        }
        self.subscriber.on_tick(now_ns, listen);
        if let Some(age) = &mut self.age {
            let now = self.started + Duration::from_nanos(now_ns);
            age.check(age_limit, self.input_at >= begun_at, now);
            self.subscriber.set_behind(age.is_behind, listen);
        }
        self.start_deadline
            .take_if(|deadline| now_ns >= *deadline || self.subscriber.channel().is_some());
        self.publish_events(now_ns);
        self.request_missing();
        self.request_snapshots(now_ns);
        self.readers.release_overdue(now_ns);
        self.collect_notices(now_ns);
        self.received_at = now_ns;
        Ok(())
    }

    fn request_snapshots(&mut self, now_ns: u64) {
        if now_ns >= self.snapshot_check_due && self.subscriber.channel().is_some() {
            self.snapshot_check_due = now_ns + SNAPSHOT_CHECK_INTERVAL_NS;
            self.sockets.want_snapshots(SOURCE, self.subscriber.needs_snapshots());
        }
    }

    fn collect_notices(&mut self, now_ns: u64) {
        while let Some(notice) = self.sockets.take_notice() {
            self.notices.push(notice);
        }
        if let Some(obstacle) = self.diagnosis.check(&self.subscriber, now_ns) {
            self.notices.warn(obstacle.to_string());
        }
    }

    /// `false`: nothing has arrived.
    fn apply_input(&mut self, now_ns: u64) -> std::io::Result<bool> {
        let listen = &mut |event: marketdata::FeedEvent<'_>| self.events.on_event(event);
        match self.sockets.next_input()? {
            Some(Input::Packet(line, packet) | Input::Response(_, line, packet)) => {
                self.subscriber.on_packet(line, packet, now_ns, listen)
            }
            Some(Input::Position(heartbeat)) => {
                self.age.iter_mut().for_each(Age::begin_anew);
                self.subscriber.on_packet(Line::Tcp, heartbeat, now_ns, listen)
            }
            Some(Input::Interrupted) => {
                self.age.iter_mut().for_each(Age::begin_anew);
                self.subscriber.set_behind(true, listen);
            }
            Some(Input::Current(moment)) => {
                self.age.iter_mut().for_each(|age| age.on_current(moment))
            }
            Some(Input::TcpFailed(..)) => self.subscriber.on_unavailable(Way::Tcp),
            None => return Ok(false),
        }
        Ok(true)
    }

    fn request_missing(&mut self) {
        if let Some(gap) = self.subscriber.take_gap_request()
            && let Some((channel, epoch)) = self.subscriber.channel()
            && self.sockets.request(SOURCE, gap, channel, epoch).is_err()
        {
            self.subscriber.on_unavailable(gap.way);
        }
    }

    pub(super) fn publish_events(&mut self, now_ns: u64) {
        self.report_silence();
        let has_started = self.subscriber.channel().is_some();
        let is_late = self.is_late();
        for timed in self.events.fresh.drain(..) {
            self.readers.distribute(timed, &self.subscriber, now_ns);
            match timed.event {
                MarketEvent::Gap => {
                    self.snapshot_check_due = 0;
                    self.notices.warn("gap: messages are lost, and books recover from snapshots")
                }
                MarketEvent::Reset => {
                    self.snapshot_check_due = 0;
                    self.notices.warn("the venue has a new log, and all books begin anew")
                }
                MarketEvent::Silent if is_late => self.notices.warn(
                    "the feed is behind the venue, and no book is live until it has caught up; if \
                     that lasts, read it more often or with a timeout, or use a faster path",
                ),
                MarketEvent::Silent if has_started => {
                    self.notices.warn("the feed is silent, and no book is live")
                }
                MarketEvent::Silent => self
                    .notices
                    .warn(format!("the feed is silent since its start; {}", self.silence_advice)),
                MarketEvent::Resumed => self.notices.inform("the feed has resumed"),
                _ => {}
            }
        }
    }

    fn is_late(&self) -> bool {
        self.age.as_ref().is_some_and(|age| age.is_late)
    }

    fn report_silence(&mut self) {
        let lacks_snapshots = self.expects_snapshots && self.subscriber.lacks_snapshots();
        if lacks_snapshots && !self.lacks_snapshots {
            self.events.push(MarketEvent::NoSnapshot);
        }
        self.lacks_snapshots = lacks_snapshots;

        let has_never_started = !self.sockets.is_offline()
            && self.start_deadline.is_none()
            && self.subscriber.channel().is_none();
        let is_silent = self.subscriber.is_silent() || has_never_started || self.is_late();
        if is_silent != self.is_silent {
            self.events.push(if is_silent { MarketEvent::Silent } else { MarketEvent::Resumed });
        }
        self.is_silent = is_silent;
    }
}
