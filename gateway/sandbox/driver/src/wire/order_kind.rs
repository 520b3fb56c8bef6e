//! The ways in which an order differs from a plain limit order for the day.

use crate::wire::fix::Fields;
use clap::ValueEnum;
use sbe_schemas::types::{Conditions, OrdType, TimeInForce};
use std::fmt;

/// An order type, a time in force or a condition. An order can have several.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(crate) enum OrderKind {
    Market,
    MarketToLimit,
    Stop,
    IfTouched,
    Trailing,
    Ioc,
    Fok,
    Gtc,
    Gtd,
    AtOpen,
    PostOnly,
    AllOrNone,
    MinQty,
    Iceberg,
    Hidden,
}

impl OrderKind {
    /// Whether its word replaces the price in an instruction.
    pub(crate) const fn replaces_price(self) -> bool {
        matches!(self, Self::Market | Self::MarketToLimit)
    }

    /// Whether an instruction writes it as `NAME=VALUE`.
    pub(crate) const fn has_value(self) -> bool {
        matches!(
            self,
            Self::Stop
                | Self::IfTouched
                | Self::Trailing
                | Self::Gtd
                | Self::MinQty
                | Self::Iceberg
        )
    }

    pub(super) fn all_of_fix(order: &Fields) -> Vec<Self> {
        let text = |tag| order.get(tag).unwrap_or_default();
        let is_zero = |tag| text(tag).iter().all(|byte| matches!(byte, b'0' | b'.'));
        Self::all_where(|kind| match kind {
            Self::Market => text(40) == b"1",
            Self::MarketToLimit => text(40) == b"K",
            Self::Stop => matches!(text(40), b"3" | b"4"),
            Self::IfTouched => text(40) == b"J",
            Self::Trailing => !is_zero(211),
            Self::Ioc => text(59) == b"3",
            Self::Fok => text(59) == b"4",
            Self::Gtc => text(59) == b"1",
            Self::Gtd => text(59) == b"6",
            Self::AtOpen => text(59) == b"2",
            Self::PostOnly => text(18).contains(&b'6'),
            Self::AllOrNone => text(18).contains(&b'G'),
            Self::MinQty => !is_zero(110),
            Self::Iceberg => !is_zero(111),
            Self::Hidden => order.get(111).is_some() && is_zero(111),
        })
    }

    pub(super) fn all_of_sbe(order: &SbeTerms) -> Vec<Self> {
        let has_type = |ord_type| order.ord_type == Some(ord_type);
        let lasts = |time_in_force| order.time_in_force == Some(time_in_force);
        Self::all_where(|kind| match kind {
            Self::Market => has_type(OrdType::Market),
            Self::MarketToLimit => has_type(OrdType::MarketToLimit),
            Self::Stop => has_type(OrdType::Stop) || has_type(OrdType::StopLimit),
            Self::IfTouched => {
                has_type(OrdType::MarketIfTouched) || has_type(OrdType::LimitIfTouched)
            }
            Self::Trailing => order.conditions.has(Conditions::TRAILING),
            Self::Ioc => lasts(TimeInForce::ImmediateOrCancel),
            Self::Fok => lasts(TimeInForce::FillOrKill),
            Self::Gtc => lasts(TimeInForce::GoodTillCancel),
            Self::Gtd => lasts(TimeInForce::GoodTillDate),
            Self::AtOpen => lasts(TimeInForce::AtTheOpening),
            Self::PostOnly => order.conditions.has(Conditions::POST_ONLY),
            Self::AllOrNone => order.conditions.has(Conditions::ALL_OR_NONE),
            Self::MinQty => order.has_min_qty,
            Self::Iceberg => order.has_display_qty,
            Self::Hidden => order.conditions.has(Conditions::HIDDEN),
        })
    }

    fn all_where(is_included: impl Fn(Self) -> bool) -> Vec<Self> {
        Self::value_variants().iter().copied().filter(|kind| is_included(*kind)).collect()
    }
}

impl fmt::Display for OrderKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.to_possible_value().expect("no variant is skipped").get_name())
    }
}

/// The fields that decide the kind of a NewOrder or NewOrderShort.
pub(super) struct SbeTerms {
    pub(super) ord_type: Option<OrdType>,
    pub(super) time_in_force: Option<TimeInForce>,
    pub(super) conditions: Conditions,
    pub(super) has_min_qty: bool,
    pub(super) has_display_qty: bool,
}
