//! The steps about the session itself: logon, logout, heartbeats, silence and restarts.

use crate::certify::client::Client;
use crate::certify::runner::Runner;
use crate::controls::Direction::{ToClient, ToVenue};
use crate::controls::{Control, Port};
use crate::proxy::faults::SessionFaults;
use crate::wire::{Kind, Message};
use anyhow::{Context, bail, ensure};
use std::time::{Duration, Instant};

/// Time for a client to read the venue's Logon, before it gets an order to send.
const LOGON_PAUSE: Duration = Duration::from_millis(50);
/// Half seconds of silence before a test request must have come.
const SILENT_STEPS_MAX: u32 = 4 * 3600;
/// The confirmation of a logout is held for this part of the timeout. Engines wait two seconds.
const LOGOUT_HOLD_DIVISOR: u32 = 30;
const LOGOUT_HOLD_MAX: Duration = Duration::from_secs(1);
/// A heartbeat may be late by this part of the timeout.
const HEARTBEAT_SLACK_DIVISOR: u32 = 5;
/// Heartbeat intervals of silence after which a client must have closed the connection.
const SILENT_INTERVALS_MAX: u32 = 3;

impl Runner<'_, '_> {
    pub(super) fn log_on(&mut self) -> anyhow::Result<()> {
        self.client.instruct("logon", "Log on, unless the client has done so.")?;
        let missing = match self.progress.comp_id {
            None => "the client has not logged on",
            Some(_) => "the client has not logged on again, as with a longer reconnect interval,",
        };
        self.wait(missing, |runner| Ok(runner.find(ToClient, Kind::Logon, |_| true)))?;
        let logon = self.transcript().after(0).last();
        self.progress.comp_id = logon.map(|entry| entry.session.clone());
        self.pause(LOGON_PAUSE)
    }

    pub(super) fn log_out(&mut self) -> anyhow::Result<()> {
        self.progress.conduct.may_leave = true;
        self.client.instruct("logout", "Log out.")?;
        self.expect(ToVenue, Kind::Logout, |_| true).map(drop)
    }

    /// The venue confirms the logout late, and the client must still be connected then.
    pub(super) fn log_out_slowly(&mut self) -> anyhow::Result<()> {
        // A slow client may still wait for a response, such as its list of instruments.
        self.faults()?.holds_at_logout = true;
        self.log_out()?;
        self.pause((self.timeout / LOGOUT_HOLD_DIVISOR).min(LOGOUT_HOLD_MAX))?;
        self.sandbox.settle()?;
        ensure!(
            self.find(ToVenue, Kind::Disconnect, |_| true).is_none(),
            "the client has closed the connection before the venue confirmed its logout"
        );
        self.faults()?.of(ToClient).is_held = false;
        self.expect(ToClient, Kind::Logout, |_| true).map(drop)
    }

    /// The venue logs out, and the client must confirm that.
    pub(super) fn log_client_out(&mut self) -> anyhow::Result<()> {
        self.progress.conduct.may_leave = true;
        self.faults()?.stays_open = true;
        self.sandbox.execute(Control::VenueLogout { session: self.progress.comp_id.clone() })?;
        self.wait("the client has not confirmed the logout", |runner| {
            Ok(runner.find(ToVenue, Kind::Logout, |_| true))
        })?;
        self.faults()?.stays_open = false;
        self.sandbox.settle()
    }

    /// Lets time pass until the venue asks whether the client is there, and waits for the response.
    pub(super) fn test_request(&mut self) -> anyhow::Result<()> {
        self.skip_messages()?;
        for _ in 0..SILENT_STEPS_MAX {
            self.sandbox.skip_silence()?;
            if let Some(request) = self.find(ToClient, Kind::TestRequest, |_| true) {
                self.progress.matched = [self.progress.matched[ToClient as usize]; 2];
                let is_response = |message: &Message| message.test_req_id == request.test_req_id;
                let missing = match request.test_req_id {
                    Some(_) => "no response to the test request, with its TestReqID,",
                    None => "no response to the test request",
                };
                let response = self
                    .wait(missing, |runner| Ok(runner.find(ToVenue, Kind::Heartbeat, is_response)));
                return response.map(drop);
            }
        }
        bail!("the venue has sent no test request; the heartbeat interval must be below an hour")
    }

    /// Waits in real time for a heartbeat at the interval of the client's Logon. Meanwhile the
    /// venue sends heartbeats and no test request.
    pub(super) fn await_heartbeat(&mut self) -> anyhow::Result<()> {
        let interval = self.heartbeat_interval()?;
        let time_max = interval.mul_f64(1.2) + self.timeout / HEARTBEAT_SLACK_DIVISOR;
        self.skip_messages()?;
        let begun = Instant::now();
        while begun.elapsed() < time_max {
            self.sandbox.skip_time(interval)?;
            self.pause((interval / 4).min(Duration::from_millis(500)))?;
            let mut later = self.transcript().after(self.progress.matched[ToVenue as usize]);
            if later.any(|entry| entry.direction == ToVenue) {
                return Ok(());
            }
        }
        bail!(
            "the client has sent no heartbeat within {time_max:.1?}, and its interval is {interval:?}"
        )
    }

    /// Withholds the venue's messages until the client gives up the connection. They are lost.
    pub(super) fn fall_silent(&mut self) -> anyhow::Result<()> {
        let silence_max = self.heartbeat_interval()? * SILENT_INTERVALS_MAX;
        self.skip_messages()?;
        self.progress.conduct.may_leave = true;
        self.faults()?.of(ToClient).is_held = true;
        let timeout = self.timeout;
        self.timeout = silence_max + timeout / HEARTBEAT_SLACK_DIVISOR;
        let closed = self.await_close("the client has not closed the silent connection");
        self.timeout = timeout;
        closed?;
        self.faults()?.of(ToClient).is_held = false;
        Ok(())
    }

    /// Ends the client without a logout, and starts it again. Delayed messages are lost.
    pub(super) fn restart_client(&mut self) -> anyhow::Result<()> {
        self.skip_messages()?;
        self.progress.conduct.may_leave = true;
        if let Client::Program(program) = self.client {
            program.kill();
            self.sandbox.settle()?;
            self.drop_connections();
        }
        match self.client {
            Client::Program(program) => program.start_again(),
            Client::Person(_) => {
                self.client
                    .instruct("", "Kill the client without a logout, and start it again.")?;
                self.await_close("the client has not closed the connection")
            }
        }
    }

    /// Waits until the client closes its connection or opens another one, and drops both.
    fn await_close(&mut self, missing: &str) -> anyhow::Result<()> {
        self.wait(missing, |runner| {
            let closed = runner.find(ToVenue, Kind::Disconnect, |_| true);
            Ok(closed.or_else(|| runner.find(ToVenue, Kind::Logon, |_| true)))
        })?;
        self.drop_connections();
        self.sandbox.settle()
    }

    fn drop_connections(&mut self) {
        if let Some(comp_id) = &self.progress.comp_id {
            self.sandbox.proxy.disconnect(comp_id, Port::OrderEntry);
        }
    }

    /// Of the client's last Logon.
    fn heartbeat_interval(&self) -> anyhow::Result<Duration> {
        let intervals = self.transcript().after(0).filter_map(|it| it.message.heartbeat_interval);
        intervals.last().context("no `logon` comes before")
    }

    /// No step matches the messages so far.
    pub(super) fn skip_messages(&mut self) -> anyhow::Result<()> {
        self.sandbox.settle()?;
        self.progress.matched = [self.transcript().after(0).last().map_or(0, |it| it.number); 2];
        Ok(())
    }

    pub(super) fn faults(&mut self) -> anyhow::Result<&mut SessionFaults> {
        let comp_id = self.progress.comp_id.as_ref().context("no `logon` comes before")?;
        Ok(self.sandbox.proxy.lane(Port::OrderEntry).faults(comp_id))
    }
}
