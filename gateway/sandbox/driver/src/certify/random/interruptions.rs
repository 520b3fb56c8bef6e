//! The events of the random case in which the connection breaks amid requests or a resend.

use crate::certify::random::faults::ALL_MESSAGES;
use crate::certify::random::{RandomCase, Sent};
use crate::certify::views::Question;
use crate::controls::Direction::{self, ToClient, ToVenue};
use std::time::{Duration, Instant};

/// A client that requests no resend is interrupted after this part of the timeout.
const RESEND_WAIT_DIVISOR: u32 = 10;
const SECOND_CLOSE_WAIT: Duration = Duration::from_millis(300);
const MISSED_FILLS: i64 = 3;

impl RandomCase<'_, '_, '_> {
    /// An order and a replace or cancel are under way, and they or their responses are lost.
    pub(super) fn interrupt_requests(&mut self, lost: Direction) -> anyhow::Result<()> {
        let changed = self.open_order()?;
        self.runner.progress.conduct.tolerates_rejects = true;
        self.runner.faults()?.of(ToClient).is_held = true;
        if lost == ToVenue {
            self.step(&format!("gap {ALL_MESSAGES} --direction to-venue"))?;
        }
        let new = self.send_resting_order()?;
        if self.random.within(0..=1) == 0 {
            self.cancel(&changed)?;
        } else {
            let limit = self.resting_price(changed.sign);
            self.replace(&changed, 5, limit)?;
        }
        self.fill_part(&new)?;
        self.fill_part(&changed)?;
        self.step("gap 0 --direction to-venue")?;
        self.break_connection()?;
        self.log_on_after_interruption(&changed)?;
        // The event's own confirmation follows whatever the client has sent again.
        self.confirm()?;
        self.unconfirmed_orders = vec![changed.label, new.label];
        Ok(())
    }

    /// The connection breaks again after some of the reports that the client has missed.
    pub(super) fn interrupt_resend(&mut self) -> anyhow::Result<()> {
        let order = self.open_order()?;
        self.runner.faults()?.of(ToClient).is_held = true;
        (0..MISSED_FILLS).try_for_each(|_| self.fill_part(&order))?;
        self.break_connection()?;
        let delivered = self.random.within(1..=MISSED_FILLS - 1);
        self.runner.faults()?.of(ToClient).holds_after = Some(delivered as u32);
        self.log_on_again()?;
        let deadline = Instant::now() + self.runner.timeout / RESEND_WAIT_DIVISOR;
        while !self.runner.faults()?.of(ToClient).is_held && Instant::now() < deadline {
            self.runner.pause(Duration::from_millis(5))?;
        }
        self.break_connection()?;
        self.log_on_after_interruption(&order)
    }

    /// A library may reconnect by itself, to finish a logon or a cancel. Its program may then close
    /// that connection, and open another one.
    fn log_on_after_interruption(&mut self, known: &Sent) -> anyhow::Result<()> {
        self.runner.progress.conduct.tolerates_disconnects = true;
        self.log_on_again()?;
        // A program that responds has also carried out the instruction to log on.
        self.runner.query(Question::order(&known.label), |_| Ok([None, None]))?;
        self.runner.pause(SECOND_CLOSE_WAIT)?;
        self.runner.skip_messages()?;
        let comp_id = self.runner.progress.comp_id.as_deref().unwrap_or_default();
        if !self.runner.sandbox.proxy.is_connected(comp_id) {
            self.log_on_again()?;
        }
        self.runner.check_conduct()?;
        self.runner.progress.conduct.tolerates_disconnects = false;
        Ok(())
    }

    /// Loses the messages that are held.
    fn break_connection(&mut self) -> anyhow::Result<()> {
        self.step("disconnect")?;
        let to_client = self.runner.faults()?.of(ToClient);
        to_client.is_held = false;
        to_client.holds_after = None;
        Ok(())
    }

    /// A client may cancel all its orders at logon, so the marker is not used again.
    pub(super) fn log_on_again(&mut self) -> anyhow::Result<()> {
        self.marker = None;
        self.step("logon")
    }
}
