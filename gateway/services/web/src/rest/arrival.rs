//! When a load balancer first received a request, which it may have sent to several instances.
//!
//! A 4xx says that a request has no effect, and never will have. Only the first copy can know that: an
//! earlier one may wait in an instance that hangs. Any client can send the header, since it only turns
//! errors into "unknown". docs/examples/haproxy.cfg sets it.

use super::error::ApiError;
use crate::now_ms;
use axum::http::{HeaderMap, StatusCode};
use std::ops::RangeInclusive;

const HEADER: &str = "x-received-ms";
/// A request that was held for longer may be a copy. It leaves room for clocks that differ.
const HELD_MS_MAX: i64 = 1000;
/// The codes of a request that no instance can parse.
const MALFORMED: RangeInclusive<i32> = -1106..=-1100;

/// The default is a request that has come directly.
#[derive(Clone, Copy, Default)]
pub(crate) struct Arrival {
    /// Milliseconds since 1970.
    first_ms: Option<i64>,
    may_be_copy: bool,
}

impl Arrival {
    pub(super) fn of(headers: &HeaderMap) -> Self {
        let first_ms: Option<i64> =
            headers.get(HEADER).and_then(|it| it.to_str().ok()?.parse().ok());
        let may_be_copy =
            first_ms.is_some_and(|first| now_ms().saturating_sub(first) > HELD_MS_MAX);
        Self { first_ms, may_be_copy }
    }

    /// Whether a copy may have arrived by this time.
    pub(super) fn was_by(self, time_ms: i64) -> bool {
        self.first_ms.is_some_and(|first| first <= time_ms)
    }

    /// What a request that changes something may be told of its failure.
    pub(super) fn qualify(self, error: ApiError) -> ApiError {
        match error.status {
            _ if !self.may_be_copy || MALFORMED.contains(&error.code) => error,
            // The load balancer tries another instance after this status.
            status @ StatusCode::SERVICE_UNAVAILABLE => {
                ApiError { status, ..ApiError::unknown_result() }
            }
            status if status.is_client_error() => ApiError::unknown_result(),
            _ => error,
        }
    }
}
