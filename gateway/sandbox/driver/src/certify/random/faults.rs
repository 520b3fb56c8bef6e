//! The events of the random case in which requests are rejected or the connection fails.

use crate::certify::random::trading::LIMIT_CENTS;
use crate::certify::random::{RandomCase, SYMBOL, price};
use crate::proxy::rejects::Damage;
use crate::wire::Protocol;
use sbe_schemas::types::{CxlRejReason, OrdRejReason};

/// A count for a control that lasts until it is set to 0.
pub(super) const ALL_MESSAGES: u32 = 1_000_000;
/// More than one SBE RetransmitRequest may ask for.
const LONG_GAP_REPORTS: i64 = 1100;

impl RandomCase<'_, '_, '_> {
    /// A fill overtakes a replace and a cancel: first in part, then so that they are too late.
    pub(super) fn race_requests(&mut self) -> anyhow::Result<()> {
        self.runner.progress.conduct.tolerates_rejects = true;
        for is_too_late in [false, true] {
            for is_cancel in [false, true] {
                let order = self.open_order()?;
                self.step("hold")?;
                if is_cancel {
                    self.cancel(&order)?;
                } else {
                    let limit = self.resting_price(order.sign);
                    self.replace(&order, -1, limit)?;
                }
                if is_too_late {
                    self.fill_rest(&order)?;
                } else {
                    self.fill_part(&order)?;
                }
                self.step("release")?;
                self.confirm()?;
            }
        }
        Ok(())
    }

    pub(super) fn reject_requests(&mut self) -> anyhow::Result<()> {
        let order = self.open_order()?;
        self.runner.progress.conduct.tolerates_rejects = true;
        // After another reason, such as an unknown order, a client may rightly drop its order.
        let [order_reason, cancel_reason] =
            [OrdRejReason::InsufficientBalance.code(), CxlRejReason::Halted.code()];
        self.step(&format!("reject --reason {order_reason}"))?;
        self.send_resting_order()?;
        self.fill_part(&order)?;

        self.step(&format!("cancel-reject --reason {cancel_reason}"))?;
        let limit = self.resting_price(order.sign);
        self.replace(&order, 5, limit)?;
        self.confirm()?;
        self.fill_part(&order)?;

        self.step(&format!("cancel-reject --reason {cancel_reason}"))?;
        self.cancel(&order)?;
        self.confirm()?;
        self.fill_part(&order)?;
        self.cancel(&order)
    }

    pub(super) fn damage_request(&mut self, damage: Damage) -> anyhow::Result<()> {
        let order = self.open_order()?;
        self.runner.progress.conduct.tolerates_rejects = true;
        self.runner.faults()?.rejects.damage = Some(damage);
        let limit = self.resting_price(order.sign);
        self.replace(&order, 5, limit)?;
        self.confirm()?;
        self.runner.faults()?.rejects.damage = Some(damage);
        self.send_resting_order()?;
        self.fill_part(&order)
    }

    /// After a scheduled reset, such a report can be the only one of its trade.
    pub(super) fn mark_poss_resend(&mut self) -> anyhow::Result<()> {
        if self.runner.protocol == Protocol::Sbe {
            return Ok(());
        }
        let order = self.open_order()?;
        self.runner.faults()?.marks_poss_resend = true;
        self.fill_part(&order)?;
        self.runner.faults()?.marks_poss_resend = false;
        Ok(())
    }

    pub(super) fn order_during_halt(&mut self) -> anyhow::Result<()> {
        let order = self.open_order()?;
        self.runner.progress.conduct.tolerates_rejects = true;
        self.step(&format!("halt {SYMBOL}"))?;
        self.send_resting_order()?;
        self.cancel(&order)?;
        self.step(&format!("resume {SYMBOL}"))
    }

    pub(super) fn disturb_reports(&mut self, control: &str) -> anyhow::Result<()> {
        // In SBE, a garbled message ends the connection, which is another event.
        if control == "garble" && self.runner.protocol == Protocol::Sbe {
            return Ok(());
        }
        let order = self.open_order()?;
        self.step(&format!("{control} {ALL_MESSAGES}"))?;
        for _ in 0..self.random.within(2..=5) {
            self.fill_part(&order)?;
        }
        self.step(&format!("venue-cancel --order {}", order.label))?;
        self.step(&format!("{control} 0"))
    }

    pub(super) fn vary_segments(&mut self) -> anyhow::Result<()> {
        let order = self.open_order()?;
        let bytes = self.random.within(30..=90);
        self.step(&format!("split {bytes}"))?;
        self.step("delay 1h")?;
        self.fill_part(&order)?;
        self.fill_part(&order)?;
        self.step("delay 0")?;
        self.confirm()?;
        self.step("split 0")
    }

    /// The client may send the lost orders again or skip them, but must know which it did.
    pub(super) fn lose_orders(&mut self) -> anyhow::Result<()> {
        let count = self.random.within(11..=16);
        self.runner.progress.conduct.allow_one_resend_request();
        self.step(&format!("gap {count} --direction to-venue"))?;
        let mut labels = Vec::new();
        for _ in 0..count {
            labels.push(self.send_resting_order()?.label);
        }
        // The second confirmation follows whatever the client has sent again.
        self.confirm()?;
        self.unconfirmed_orders = labels;
        self.confirm()?;
        self.runner.progress.conduct.allow_any_resend_requests();
        Ok(())
    }

    pub(super) fn lose_connection(&mut self) -> anyhow::Result<()> {
        let order = self.open_order()?;
        self.step(&format!("gap {ALL_MESSAGES}"))?;
        self.fill_part(&order)?;
        self.fill_part(&order)?;
        self.step("disconnect")?;
        self.step("gap 0")?;
        self.log_on_again()
    }

    pub(super) fn log_client_out(&mut self) -> anyhow::Result<()> {
        self.step("venue-logout")?;
        self.log_on_again()
    }

    pub(super) fn lose_many_reports(&mut self) -> anyhow::Result<()> {
        let sign = self.sign();
        let levels: Vec<_> = (0..LONG_GAP_REPORTS).map(|at| (at % LIMIT_CENTS, 1)).collect();
        self.place_quotes(sign, &levels)?;
        self.runner.progress.conduct.tolerates_rejects = true;
        self.step(&format!("gap {ALL_MESSAGES}"))?;
        let order =
            self.send_order(sign, LONG_GAP_REPORTS, &price(sign, LIMIT_CENTS).to_string())?;
        self.step("gap 0")?;
        self.clear_middle(&order)
    }
}
