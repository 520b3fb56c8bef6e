//! Sends orders and amendments within the venue's rate limit, which all keys of an instance share.
//!
//! At the limit, the keys that send the most get -1015, and the requests of other keys are sent
//! again. `accounts/rate_shares.rs` knows which keys those are.

use super::PrivateRequest;
use super::execution::Step;
use crate::accounts::entry::Request;
use crate::accounts::outcomes::Outcome;
use crate::accounts::rate_shares::HOLD;
use crate::rest::error::ApiError;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// The pause before a request is sent again doubles from the first to the last.
const PAUSE_MIN: Duration = Duration::from_millis(10);
const PAUSE_MAX: Duration = Duration::from_millis(320);

impl PrivateRequest<'_> {
    /// Fails if the caller's key must leave the rate to other keys.
    pub(super) fn check_rate_share(&self) -> Result<(), ApiError> {
        if self.trading.rate_shares().gives_way(self.key(), Instant::now()) {
            return Err(ApiError::over_shared_rate());
        }
        Ok(())
    }

    pub(super) async fn send_within_rate(
        &self,
        step: Step,
        request: Request,
    ) -> Result<Arc<Outcome>, ApiError> {
        // The cancel of a cancel-replace has been executed, so its new order never gives way.
        let is_replacement = step.number > 0;
        let is_limited = || self.trading.rate_shares().is_limited(Instant::now());
        let is_heavy = || self.trading.rate_shares().is_heavy(self.key(), Instant::now());
        let mut pause = PAUSE_MIN;
        loop {
            if !is_replacement {
                self.check_rate_share()?;
            }

            // The connection's next request must not overtake one that may be sent again.
            let keeps_turn = is_limited() && (is_replacement || !is_heavy());
            let attempt = Step { is_last: step.is_last && !keeps_turn, ..step };
            let sent_at = Instant::now();
            let outcome = self.send(attempt, request.clone()).await?;
            // Below the limit, the venue throttles only for a backlog.
            if !outcome.is_throttled() || !is_limited() {
                return Ok(outcome);
            }

            // A slow response has waited behind other requests, which need as long to drain.
            let round_trip = sent_at.elapsed().min(PAUSE_MAX);
            self.trading.rate_shares().hold_until(Instant::now() + round_trip);

            let gives_way = is_heavy() || self.turn.is_passed() || pause > PAUSE_MAX;
            pause = pause.min(PAUSE_MAX);
            let next_attempt = Instant::now() + pause;
            if gives_way && !is_replacement || next_attempt + HOLD >= self.validity.until.into_std()
            {
                return Err(ApiError::over_shared_rate());
            }
            // A key with many such requests becomes heavy, which bounds their number.
            if pause == PAUSE_MIN {
                self.trading.rate_shares().on_accepted(self.key(), Instant::now());
            }
            self.trading.rate_shares().hold_until(next_attempt + HOLD);
            sleep(pause).await;
            pause *= 2;
        }
    }
}
