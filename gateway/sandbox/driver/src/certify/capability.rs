//! What an adapter can do beyond limit orders, replaces, cancels and `report`.
//!
//! An adapter lists its capabilities in a line `supports NAME…`. It gets no other instructions,
//! so one that was written for an earlier version keeps working.

use crate::wire::OrderKind;
use clap::ValueEnum;
use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Capability {
    Position,
    Restated,
    Restart,
    Silence,
    Fractions,
    Sizes,
    Order(OrderKind),
}

impl Capability {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        let orders = OrderKind::value_variants().iter().copied().map(Self::Order);
        let others = [
            Self::Position,
            Self::Restated,
            Self::Restart,
            Self::Silence,
            Self::Fractions,
            Self::Sizes,
        ];
        others.into_iter().chain(orders)
    }

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::all().find(|capability| capability.to_string().eq_ignore_ascii_case(name))
    }

    /// What an adapter must do to have it.
    const fn duty(self) -> &'static str {
        match self {
            Self::Position => {
                "respond to `position SYMBOL` with `position SYMBOL quantity=N cash=N`"
            }
            Self::Restated => "take an order's open quantity from a Restated report",
            Self::Restart => "keep its session and its orders in PORTCULLIS_STORE",
            Self::Silence => "close a connection that is silent for three heartbeat intervals",
            Self::Fractions => "trade BTC-USD too, whose quantities have decimals",
            Self::Sizes => "add `bid_size=N ask_size=N` to its response to `book`",
            Self::Order(_) => "send the order kind that follows the price in `buy` and `sell`",
        }
    }
}

impl fmt::Display for Capability {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Position => f.write_str("position"),
            Self::Restated => f.write_str("restated"),
            Self::Restart => f.write_str("restart"),
            Self::Silence => f.write_str("silence"),
            Self::Fractions => f.write_str("fractions"),
            Self::Sizes => f.write_str("sizes"),
            Self::Order(kind) => kind.fmt(f),
        }
    }
}

/// The error that ends a case without a verdict, with what the user must add.
#[derive(Debug)]
pub(super) struct NotRun(pub(super) String);

impl NotRun {
    pub(super) fn for_lack_of(missing: &[Capability]) -> Self {
        let mut duties: Vec<&str> = missing.iter().map(|capability| capability.duty()).collect();
        duties.dedup();
        let names: Vec<String> = missing.iter().map(ToString::to_string).collect();
        Self(format!(
            "the program must {}, and print `supports {}` when it starts",
            duties.join(", "),
            names.join(" ")
        ))
    }
}

impl fmt::Display for NotRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for NotRun {}
