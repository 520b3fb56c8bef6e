//! Errors in the words and numbers of Binance Spot, so that clients recognise them.

use crate::accounts::outcomes::Rejection;
use crate::history::Unavailable;
use axum::http::StatusCode;
use codecs::fix::outbound::texts;
use engine::rules::partitions::funds::NOT_AT_HAND;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    BusinessRejectReason, BusinessRejectReasonCode, CxlRejReason, OrdRejReason,
};
use serde_json::{Value, json};

/// A rejected request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApiError {
    /// Status of the response.
    pub status: StatusCode,
    /// `code` of the response.
    pub code: i32,
    /// `msg` of the response.
    pub message: String,
    /// `data` of the response, if it has some.
    pub data: Option<Value>,
}

impl From<Unavailable> for ApiError {
    fn from(why: Unavailable) -> Self {
        let temporary = |cause: &str| Self {
            message: format!("History is not available at the moment: {cause}. Try again."),
            ..Self::not_ready()
        };
        match why {
            Unavailable::Unreachable => temporary("its database does not respond"),
            Unavailable::Loading => temporary("this server is still loading it"),
            Unavailable::Lagging => temporary("its database is behind the exchange"),
            Unavailable::NotStored { until } => Self::new(
                -2026,
                format!("This server has no such history up to {until}. Send a later startTime."),
            ),
        }
    }
}

impl From<Rejection> for ApiError {
    fn from(rejection: Rejection) -> Self {
        match rejection {
            Rejection::Gateway(number) => super::rejections::error_of(number),
            Rejection::Business(reject) => Self::business_rejected(&reject),
            Rejection::Session(reject) => {
                Self::rejected_with_text(texts::reject_text(reject.reason))
            }
            Rejection::Order(reason) => Self::rejected(reason),
            Rejection::Cancel(reason) => Self::not_canceled(reason),
        }
    }
}

impl ApiError {
    fn new(code: i32, message: impl Into<String>) -> Self {
        Self { status: StatusCode::BAD_REQUEST, code, message: message.into(), data: None }
    }

    /// The body of the response.
    pub fn body(&self) -> Value {
        let mut body = json!({"code": self.code, "msg": self.message});
        if let Some(data) = &self.data {
            body["data"] = data.clone();
        }
        body
    }

    /// Seconds until the rate limit that has rejected the request begins again.
    pub(crate) fn retry_after_s(&self) -> Option<i64> {
        if *self == Self::over_shared_rate() {
            return Some(1);
        }
        let seconds = super::limits::seconds_left();
        let seconds = if self.code == -1015 { (seconds - 1) % 10 + 1 } else { seconds };
        (self.status == StatusCode::TOO_MANY_REQUESTS).then_some(seconds)
    }

    /// More parameters than any endpoint has.
    pub(super) fn too_many_parameters() -> Self {
        Self::new(-1101, "Too many parameters sent for this endpoint.")
    }

    /// The instrument does not have the status in `symbolStatus`.
    pub(super) fn symbol_status() -> Self {
        Self::new(-1220, "The symbol's status does not match the requested symbolStatus.")
    }

    /// The key is valid, but its session does not exist at the venue.
    pub(crate) fn no_session() -> Self {
        let message =
            "The session of this API key does not exist or cannot trade. Contact the operator.";
        Self { message: message.into(), ..Self::wrong_key() }
    }

    /// An order is not in memory, and there are no records of those that ended up to this time.
    pub(super) fn no_such_order_since(time: i64) -> Self {
        let message =
            format!("Order does not exist, or is from before {time} and no longer stored.");
        Self { message, ..Self::no_such_order() }
    }

    /// The request is older than this process's memory of requests.
    pub(super) fn possibly_repeated() -> Self {
        let message = "This server has started after the request was signed, so its execution status \
                       is unknown. Query the order before you sign the request again.";
        Self { message: message.into(), ..Self::unknown_result() }
    }

    /// This process has not reached the venue yet.
    pub(crate) fn not_ready() -> Self {
        let message = "The exchange cannot be reached at the moment. Try again.";
        Self { status: StatusCode::SERVICE_UNAVAILABLE, ..Self::new(-1001, message) }
    }

    /// One partition of several is down, or has not been reached yet.
    pub(crate) fn partition_down(number: u8) -> Self {
        let message = format!("Partition {number} cannot be reached at the moment. Try again.");
        Self { message, ..Self::not_ready() }
    }

    pub(crate) fn transfer_failed(cause: &str) -> Self {
        Self::new(-5015, format!("Asset transfer failed: {cause}"))
    }

    pub(crate) fn transfer_uncovered() -> Self {
        Self::new(-5013, "Asset transfer failed: insufficient balance.")
    }

    /// Too many requests with this key, or from this address.
    pub fn too_many(limit: u32) -> Self {
        let message = format!(
            "Too much request weight used; current limit is {limit} request weight per 1 MINUTE. \
             Please use WebSocket Streams for live updates to avoid polling the API."
        );
        Self { status: StatusCode::TOO_MANY_REQUESTS, ..Self::new(-1003, message) }
    }

    /// No such endpoint here.
    pub fn unsupported(path: &str) -> Self {
        let message = format!("This operation is not supported: {path}");
        Self { status: StatusCode::NOT_FOUND, ..Self::new(-1020, message) }
    }

    /// A parameter is missing or cannot be read.
    pub fn missing(name: &str) -> Self {
        let subject = "was not sent, was empty/null, or malformed.";
        Self::new(-1102, format!("Mandatory parameter '{name}' {subject}"))
    }

    /// A parameter was sent twice.
    pub fn duplicate() -> Self {
        Self::new(-1101, "Duplicate values for a parameter detected.")
    }

    /// Parameters that this endpoint does not have.
    pub fn unread(read: usize, sent: usize) -> Self {
        let counts = format!("read '{read}' parameter(s) but was sent '{sent}'.");
        Self::new(-1104, format!("Not all sent parameters were read; {counts}"))
    }

    /// A parameter has an impossible value.
    pub(crate) fn illegal(name: &str, legal: &str) -> Self {
        let subject =
            format!("Illegal characters found in parameter '{name}'; legal range is '{legal}'.");
        Self::new(-1100, subject)
    }

    /// Parameters that exclude each other.
    pub(crate) fn combination() -> Self {
        Self::new(-1128, "Combination of optional parameters invalid.")
    }

    /// A value outside of its range.
    pub fn invalid(name: &str) -> Self {
        Self::new(-1130, format!("Data sent for parameter '{name}' is not valid."))
    }

    /// An unknown interval.
    pub fn interval() -> Self {
        Self::new(-1120, "Invalid interval.")
    }

    /// An unknown symbol.
    pub fn symbol() -> Self {
        Self::new(-1121, "Invalid symbol.")
    }

    /// A request of the WebSocket API that is not JSON.
    pub fn json() -> Self {
        Self::new(-1135, "Invalid JSON Request")
    }

    /// The `id` of a request of the WebSocket API is too long.
    pub(crate) fn long_id(bytes_max: usize) -> Self {
        Self::new(-1135, format!("Invalid JSON Request: 'id' is longer than {bytes_max} bytes."))
    }

    /// An unsigned request would change orders after a logon that only permits reading.
    pub(super) fn hmac_logon() -> Self {
        let message = "A logon with an HMAC key only permits queries and the user data stream. \
                       Sign this request, or log on with an Ed25519 key.";
        Self { message: message.into(), ..Self::wrong_key() }
    }

    /// This connection gets this user's data already.
    pub fn subscribed() -> Self {
        Self::new(-2035, "User Data Stream subscription already active.")
    }

    /// No API key was sent.
    pub(crate) fn no_key() -> Self {
        Self { status: StatusCode::UNAUTHORIZED, ..Self::new(-2014, "API-key format invalid.") }
    }

    /// The API key does not exist, or may not do this.
    pub(crate) fn wrong_key() -> Self {
        let message = "Invalid API-key, IP, or permissions for action.";
        Self { status: StatusCode::UNAUTHORIZED, ..Self::new(-2015, message) }
    }

    /// The signature is right, but the key has expired or is for other addresses.
    pub(crate) fn restricted_key(reason: &str) -> Self {
        let error = Self::wrong_key();
        Self { message: format!("{} {reason}", error.message), ..error }
    }

    /// The API key exists, but this instance cannot verify its signatures.
    pub(crate) fn unreadable_key(reason: &str) -> Self {
        let message =
            format!("This server cannot verify the API key: {reason}. Contact the operator.");
        Self { message, ..Self::not_ready() }
    }

    /// The signature is not that of the request.
    pub(crate) fn wrong_signature() -> Self {
        Self::new(-1022, "Signature for this request is not valid.")
    }

    /// `timestamp` is too old or too far ahead.
    pub(crate) fn wrong_time(is_ahead: bool) -> Self {
        Self::new(
            -1021,
            match is_ahead {
                true => "Timestamp for this request was 1000ms ahead of the server's time.",
                false => "Timestamp for this request is outside of the recvWindow.",
            },
        )
    }

    /// This process has no API keys.
    pub(crate) fn no_trading() -> Self {
        Self::new(-1020, "This operation is not supported: no API keys are configured here.")
    }

    /// This process cannot reach the venue's operating socket.
    pub(crate) fn no_operating() -> Self {
        let fix = "set venue.data in the file of API keys, on the host of the venue.";
        Self::new(-1020, format!("This operation is not supported: {fix}"))
    }

    /// Too many orders with this key.
    pub(crate) fn too_many_orders(limit: u32) -> Self {
        let message =
            format!("Too many new orders; current limit is {limit} orders per 10 SECOND.");
        Self { status: StatusCode::TOO_MANY_REQUESTS, ..Self::new(-1015, message) }
    }

    /// The session that carries the requests of all keys is at the venue's rate limit.
    pub(super) fn over_shared_rate() -> Self {
        let message = "Too many new orders; the rate limit that all keys of this server share is \
                       reached. The request was not executed and can be sent again.";
        Self { status: StatusCode::TOO_MANY_REQUESTS, ..Self::new(-1015, message) }
    }

    /// The request may have been executed or not.
    pub(crate) fn unknown_result() -> Self {
        let message = "Timeout waiting for response from backend server. Send status unknown; \
                       execution status unknown.";
        Self { status: StatusCode::GATEWAY_TIMEOUT, ..Self::new(-1007, message) }
    }

    /// A price or quantity with too many digits.
    pub fn precision() -> Self {
        Self::new(-1111, "Parameter has too much precision.")
    }

    /// An unknown side.
    pub fn side() -> Self {
        Self::new(-1117, "Invalid side.")
    }

    /// An unknown type of order.
    pub fn order_type() -> Self {
        Self::new(-1116, "Invalid orderType.")
    }

    /// An unknown time in force.
    pub fn time_in_force() -> Self {
        Self::new(-1115, "Invalid timeInForce.")
    }

    /// A parameter that this type of order does not have.
    pub(crate) fn not_needed(name: &str) -> Self {
        Self::new(-1106, format!("Parameter '{name}' sent when not required."))
    }

    /// The order breaks a rule of its instrument.
    pub fn filter(name: &str) -> Self {
        Self::new(-1013, format!("Filter failure: {name}"))
    }

    /// Times that are too far apart.
    pub(crate) fn day_at_most() -> Self {
        Self::new(-1127, "More than 24 hours between startTime and endTime.")
    }

    /// A query for an order that does not exist.
    pub(crate) fn no_such_order() -> Self {
        Self::new(-2013, "Order does not exist.")
    }

    /// A cancel of an order that is not open.
    pub fn unknown_order() -> Self {
        Self::new(-2011, "Unknown order sent.")
    }

    /// `cancelRestrictions` forbid the cancel.
    pub fn restricted() -> Self {
        Self::new(-2011, "Order was not canceled due to cancel restrictions.")
    }

    /// The venue has rejected a request before it looked at the order.
    pub(crate) fn rejected_with_text(why: &[u8]) -> Self {
        Self::new(-2010, String::from_utf8_lossy(why))
    }

    /// The venue has rejected a request as a whole. Throttled: it exceeded the rate limit, or too
    /// many requests are queued in the engine.
    pub fn business_rejected(reject: &oe::BusinessReject) -> Self {
        use BusinessRejectReason::{Delayed, PartitionDown};
        let reason = BusinessRejectReasonCode(reject.reason);
        if reason == NOT_AT_HAND {
            return Self::transfer_uncovered();
        }
        if matches!(reason.known(), Some(PartitionDown | Delayed)) {
            let message = "Part of the account is unavailable. The request was not executed.";
            return Self::new(-2010, message);
        }
        let mut error = Self::rejected_with_text(texts::business_rejected(
            reject.reason,
            reject.throttled != 0,
        ));
        if reject.throttled != 0 {
            error.message += ". The request was not executed and can be sent again.";
        }
        error
    }

    /// The client order id is taken.
    pub(crate) fn duplicate_order() -> Self {
        Self::new(-2010, "Duplicate order sent.")
    }

    /// The venue has rejected an order.
    pub fn rejected(reason: OrdRejReason) -> Self {
        use OrdRejReason as Why;
        match reason {
            Why::UnknownSymbol => Self::symbol(),
            Why::ExchangeClosed | Why::TooLateToEnter => Self::new(-2010, "Market is closed."),
            Why::Halted => Self::new(-2010, "Trading is halted for this symbol."),
            Why::DuplicateOrder => Self::duplicate_order(),
            Why::PostOnlyWouldTrade => Self::new(-2010, "Order would immediately match and take."),
            Why::StopPxReached => Self::new(-2010, "Stop price would trigger immediately."),
            Why::InsufficientBalance => {
                Self::new(-2010, "Account has insufficient balance for requested action.")
            }
            Why::BlockedSession | Why::BlockedUser | Why::BlockedAccount | Why::BlockedFirm => {
                Self::new(-2010, "This action is disabled on this account.")
            }
            Why::OrderExceedsLimit | Why::IncorrectQuantity => Self::filter("LOT_SIZE"),
            Why::InvalidPriceIncrement | Why::PriceAboveMax | Why::PriceBelowMin => {
                Self::filter("PRICE_FILTER")
            }
            Why::PriceOutsideBand | Why::PriceThroughCollar => Self::filter("PERCENT_PRICE"),
            Why::NotionalTooLarge | Why::NotionalTooSmall => Self::filter("NOTIONAL"),
            Why::TooManySlices => Self::filter("ICEBERG_PARTS"),
            reason => Self::rejected_with_text(texts::rejected(reason)),
        }
    }

    /// The venue has rejected a cancel.
    pub(crate) fn not_canceled(reason: CxlRejReason) -> Self {
        match reason {
            CxlRejReason::UnknownOrder | CxlRejReason::TooLateToCancel => Self::unknown_order(),
            reason => Self::new(-2011, String::from_utf8_lossy(texts::cancel_rejected(reason))),
        }
    }

    /// An order cannot be amended.
    pub(crate) fn not_amended(why: impl Into<String>) -> Self {
        Self::new(-2038, why)
    }

    /// A replace would lose its priority on this instrument.
    pub(super) fn amend_unsupported() -> Self {
        Self::not_amended("Order amend is not supported for this symbol.")
    }

    /// An amendment does not reduce the order.
    pub(super) fn amend_not_smaller() -> Self {
        Self::not_amended("newQty must be less than the order's quantity.")
    }

    /// `recvWindow` is too long.
    pub(super) fn recv_window() -> Self {
        Self::new(-1131, "recvWindow must be at most 60000.")
    }

    /// Nothing of a cancel-replace was done.
    pub fn of_replace(self, data: Value) -> Self {
        Self { data: Some(data), ..Self::new(-2022, "Order cancel-replace failed.") }
    }

    /// Half of a cancel-replace was done.
    pub(crate) fn half_replaced(data: Value) -> Self {
        let error = Self::new(-2021, "Order cancel-replace partially failed.");
        Self { status: StatusCode::CONFLICT, data: Some(data), ..error }
    }
}
