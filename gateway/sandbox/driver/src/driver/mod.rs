//! A sandbox: the venue, the proxy, the feed and the market, and the turn that runs them.
//!
//! `start.rs` sets up a new venue, `controls.rs`, `faults.rs` and `fill.rs` execute controls, and
//! `time.rs` moves the clock.

mod controls;
mod faults;
pub(crate) mod fill;
mod start;
mod time;

use crate::directory::Directory;
use crate::feed::Feed;
use crate::market::{Market, STEP_NS};
use crate::members::Members;
use crate::options::{ClockMode, Options, Service};
use crate::proxy::Proxy;
use crate::replay::Replay;
use crate::values::format_time;
use crate::venue::{COMP_ID, Venue};
use crate::web::{self, Web};
use anyhow::ensure;
use serde_json::{Value, json};
use std::time::{Duration, Instant};
use sys::tcp::reserved_port::ReservedPort;

/// Longest sleep, which bounds how late a signal or the end of the venue is noticed.
const SLEEP_MAX: Duration = Duration::from_millis(50);
const LOGON_TIMEOUT: Duration = Duration::from_secs(30);
/// Turns of the proxy before a control proceeds, even though a client keeps sending.
const SETTLE_TURNS_MAX: usize = 200;

pub(crate) struct Sandbox {
    options: Options,
    pub(crate) proxy: Proxy,
    feed: Feed,
    web: Option<Web>,
    web_addresses: Option<web::Addresses>,
    /// For the operator console and the admin API.
    admin_token: String,
    pub(crate) market: Market,
    pub(crate) replay: Option<Replay>,
    members: Members,
    pub(crate) venue: Venue,
    /// Counts the venues, from 1.
    epoch: u32,
    _reserved_ports: Vec<ReservedPort>,
    /// Last, so that the processes have ended before it is deleted.
    pub(crate) directory: Directory,
}

impl Sandbox {
    /// Moves messages and the market. If there is nothing to do, sleeps for at most `timeout`.
    pub(crate) fn turn(&mut self, timeout: Duration) -> anyhow::Result<()> {
        ensure!(self.venue.is_running(), "the venue has ended; its reason is on standard error");
        let now_ns = self.venue.now_ns();
        let mut timeout = timeout.min(SLEEP_MAX);
        if self.options.clock == ClockMode::Real {
            if now_ns >= self.market.stepped_ns + STEP_NS {
                self.market.step(now_ns)?;
            }
            timeout = timeout.min(Duration::from_nanos(self.market.stepped_ns + STEP_NS - now_ns));
        }
        if let Some(replay) = &mut self.replay {
            timeout = timeout.min(replay.turn(&mut self.venue)?);
        }
        if !self.turn_proxy()? {
            self.proxy.wait(timeout)?;
        }
        Ok(())
    }

    /// Waits until the venue has processed what clients have sent, and has sent its reports.
    pub(crate) fn settle(&mut self) -> anyhow::Result<()> {
        // The venue checks a logon on another thread, and reads nothing behind it until then.
        let deadline = Instant::now() + LOGON_TIMEOUT;
        self.turn_proxy()?;
        while self.proxy.has_pending_logon() && Instant::now() < deadline {
            self.proxy.wait(Duration::from_millis(1))?;
            self.turn_proxy()?;
        }
        for _ in 0..SETTLE_TURNS_MAX {
            self.venue.settle()?;
            if !self.turn_proxy()? {
                break;
            }
        }
        Ok(())
    }

    fn turn_proxy(&mut self) -> anyhow::Result<bool> {
        self.proxy.turn(&mut self.venue, &mut self.members, &mut self.market)
    }

    /// What a client needs to connect.
    pub(crate) fn addresses(&self) -> Value {
        let [a, b, snapshot] = self.feed.public;
        json!({
            "fix": self.proxy.address(Service::Fix),
            "sbe": self.proxy.address(Service::Sbe),
            "fix_market_data": self.proxy.address(Service::FixMarketData),
            "feed": {
                "a": a, "b": b, "snapshot": snapshot, "replay": self.venue.addresses.feed_replay,
                "interface": "127.0.0.1",
            },
            "web": self.web_addresses.map(|addresses| format!("http://{}", addresses.listen)),
            "admin_token": self.web.as_ref().map(|_| &self.admin_token),
            "comp_id": COMP_ID,
            "data": self.venue.data,
            "pid": std::process::id(),
        })
    }

    fn status(&self) -> Value {
        let session = |(name, member): (&String, &crate::members::Member)| {
            let is_connected = self.proxy.is_connected(&member.comp_id);
            let comp_id = &member.comp_id;
            let account = &member.account;
            let protocol = member.access;
            let status = json!({
                "comp_id": comp_id, "account": account, "protocol": protocol,
                "connected": is_connected,
            });
            (name.clone(), status)
        };
        let mut status = self.addresses();
        status["time"] = json!(format_time(self.venue.now_ns()));
        status["replay"] = json!(self.replay.as_ref().map(|replay| replay.status(&self.venue)));
        status["markets"] = self.market.status();
        status["sessions"] = Value::Object(self.members.iter().map(session).collect());
        status
    }
}
