//! The order terms that permissions can name.

use sbe_schemas::types::OrderTerms;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Defines order types, times in force or conditions, with their bits.
macro_rules! terms {
    ($(#[$doc:meta])* $name:ident: $($term:ident = $bit:ident),* $(,)?) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
        #[serde(rename_all = "kebab-case")]
        pub enum $name { $($term),* }

        impl $name {
            /// All values.
            pub const ALL: &[Self] = &[$(Self::$term),*];

            /// Its bit in [`OrderTerms`].
            pub fn bit(self) -> u32 {
                match self { $(Self::$term => OrderTerms::$bit.0.get()),* }
            }
        }
    };
}

terms! {
    /// OrdType (40).
    OrderType: Market = MARKET, Limit = LIMIT, Stop = STOP, StopLimit = STOP_LIMIT,
    MarketToLimit = MARKET_TO_LIMIT, MarketIfTouched = MARKET_IF_TOUCHED,
    LimitIfTouched = LIMIT_IF_TOUCHED,
}
terms! {
    /// TimeInForce (59).
    TimeInForce: Day = DAY, GoodTillCancel = GOOD_TILL_CANCEL, AtTheOpening = AT_THE_OPENING,
    ImmediateOrCancel = IMMEDIATE_OR_CANCEL, FillOrKill = FILL_OR_KILL,
    GoodTillDate = GOOD_TILL_DATE, AtTheClose = AT_THE_CLOSE,
}
terms! {
    /// ExecInst (18), MaxFloor (111), MinQty (110) and 5018.
    Condition: PostOnly = POST_ONLY, PostOnlySlide = POST_ONLY_SLIDE, AllOrNone = ALL_OR_NONE,
    Hidden = HIDDEN, Iceberg = ICEBERG, MinQty = MIN_QTY,
}
