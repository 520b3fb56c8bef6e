//! The fields whose values vary within a shape.

use crate::fix::dictionary::treatment::{HARMLESS, HARMLESS_IN_CANCEL};
use crate::fix::dictionary::{self, Kind, Part, TagSet, Values};
use crate::fix::inbound::OWN_TAGS;
use crate::fix::inbound::attributes::BINANCE_TAGS;
use crate::fix::tables::tag;
use crate::fix::validate::USER_DEFINED;
use crate::fix::versions::{TAG_DISPLAY_QTY, TAG_TRIGGER_PRICE};
use engine::log::annotation;

/// FIX 4.2 has tags that 4.4 lacks. Each is ignored or rejected, whatever its value.
const FIX_42_TAG_MAX: u16 = 446;

/// Fields of the header and of groups that change nothing.
const NOTES: [u16; 6] = [
    tag::SENDER_SUB_ID,
    tag::SENDER_LOCATION_ID,
    tag::TARGET_SUB_ID,
    tag::TARGET_LOCATION_ID,
    tag::SECURITY_ALT_ID,
    tag::PARTY_SUB_ID,
];

/// A field with a value of any length. Side (54) and TimeInForce (59) vary too, as single digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Variable {
    MsgSeqNum,
    SendingTime,
    TransactTime,
    ClOrdId,
    OrigClOrdId,
    OrderId,
    Account,
    Symbol,
    OrderQty,
    Price,
    StopPx,
    MaxFloor,
    MinQty,
    CashOrderQty,
    ExpireTime,
    OnBehalfOfCompId,
    LastMsgSeqNumProcessed,
    ExpireDate,
    Currency,
    SecurityId,
    ListId,
    SecondaryClOrdId,
    ClOrdLinkId,
    OnBehalfOfSubId,
    OnBehalfOfLocationId,
    OrderCapacity,
    PositionEffect,
    /// This and the next two can occur several times in a message.
    PartyId,
    /// Any text, which changes nothing.
    IgnoredText,
    /// Any valid number, date or time, which changes nothing.
    IgnoredValue,
    /// No value, but more constant bytes.
    Nothing,
    /// No value, but the end of the pattern.
    End,
}

impl Variable {
    const COUNT: usize = Self::End as usize + 1;
    pub(super) const DECIMALS: [Self; 6] = [
        Self::OrderQty,
        Self::Price,
        Self::StopPx,
        Self::MaxFloor,
        Self::MinQty,
        Self::CashOrderQty,
    ];

    /// In the order of their fields in `OrderDetails`.
    pub(super) const LABELS: [Self; 3] = [Self::ListId, Self::SecondaryClOrdId, Self::ClOrdLinkId];

    /// From the end of a slot.
    pub(super) const ROUTE: [Self; 3] =
        [Self::OnBehalfOfCompId, Self::OnBehalfOfLocationId, Self::OnBehalfOfSubId];

    /// Its bit in a set of variables.
    pub(super) const fn bit(self) -> u32 {
        1 << self as u8
    }

    /// The variable of a tag. `None`: its value is constant within a shape.
    pub(super) fn of(msg_type: u8, tag: u16, acts_for_others: bool) -> Option<Self> {
        Some(match tag {
            tag::MSG_SEQ_NUM => Self::MsgSeqNum,
            tag::SENDING_TIME => Self::SendingTime,
            tag::TRANSACT_TIME => Self::TransactTime,
            tag::CL_ORD_ID => Self::ClOrdId,
            tag::ORIG_CL_ORD_ID => Self::OrigClOrdId,
            tag::ORDER_ID => Self::OrderId,
            tag::ACCOUNT => Self::Account,
            tag::SYMBOL => Self::Symbol,
            tag::ORDER_QTY => Self::OrderQty,
            tag::PRICE => Self::Price,
            tag::STOP_PX | TAG_TRIGGER_PRICE => Self::StopPx,
            tag::MAX_FLOOR | TAG_DISPLAY_QTY => Self::MaxFloor,
            tag::CASH_ORDER_QTY => Self::CashOrderQty,
            tag::MIN_QTY => Self::MinQty,
            tag::EXPIRE_TIME => Self::ExpireTime,
            tag::SECURITY_ID => Self::SecurityId,
            tag::PARTY_ID => Self::PartyId,
            tag::ON_BEHALF_OF_COMP_ID => Self::OnBehalfOfCompId,
            tag::ON_BEHALF_OF_SUB_ID if !acts_for_others => Self::OnBehalfOfSubId,
            tag::ON_BEHALF_OF_LOCATION_ID if !acts_for_others => Self::OnBehalfOfLocationId,
            tag::LAST_MSG_SEQ_NUM_PROCESSED => Self::LastMsgSeqNumProcessed,
            tag::ORDER_CAPACITY | tag::POSITION_EFFECT if msg_type == b'F' => Self::IgnoredValue,
            _ if msg_type == b'F' => return Self::ignored(tag, &HARMLESS_IN_CANCEL),
            _ if annotation::TAGS.contains(&tag) => return None,
            tag::ORDER_CAPACITY => Self::OrderCapacity,
            tag::POSITION_EFFECT => Self::PositionEffect,
            tag::EXPIRE_DATE => Self::ExpireDate,
            tag::CURRENCY => Self::Currency,
            tag::LIST_ID => Self::ListId,
            tag::SECONDARY_CL_ORD_ID => Self::SecondaryClOrdId,
            tag::CL_ORD_LINK_ID => Self::ClOrdLinkId,
            _ => return Self::ignored(tag, &HARMLESS),
        })
    }

    /// A field that the general decoder only validates. One with a list of values stays constant.
    fn ignored(tag: u16, harmless: &TagSet) -> Option<Self> {
        let Some(field) = dictionary::field(tag) else {
            let is_tolerated = USER_DEFINED.contains(&tag) || tag <= FIX_42_TAG_MAX;
            let is_read = OWN_TAGS.contains(&tag) || BINANCE_TAGS.contains(&tag);
            return (is_tolerated && !is_read).then_some(Self::IgnoredText);
        };
        let is_in_body = dictionary::class(tag).part() == Part::Body;
        let is_ignored = NOTES.contains(&tag) || is_in_body && harmless.contains(tag);
        match (field.kind, field.values) {
            _ if !is_ignored => None,
            (Kind::Text, Values::Any) => Some(Self::IgnoredText),
            (
                Kind::Int | Kind::Float | Kind::UtcTimestamp | Kind::Date | Kind::MonthYear,
                Values::Any,
            ) => Some(Self::IgnoredValue),
            _ => None,
        }
    }
}

const _: () = assert!(Variable::COUNT <= u32::BITS as usize);

/// One `T` for each variable.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ByVariable<T>([T; Variable::COUNT]);

#[expect(clippy::indexing_slicing, reason = "there is an entry for each variant")]
impl<T: Copy> ByVariable<T> {
    #[inline(always)]
    pub(super) fn of(&self, variable: Variable) -> T {
        self.0[variable as usize]
    }

    #[inline(always)]
    pub(super) fn set(&mut self, variable: Variable, value: T) {
        self.0[variable as usize] = value;
    }
}
