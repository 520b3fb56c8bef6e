//! The fields whose values vary within a shape.

use crate::fix::tables::tag;
use crate::fix::versions::{TAG_DISPLAY_QTY, TAG_TRIGGER_PRICE};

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
    Text,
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

    /// Its bit in a set of variables.
    pub(super) const fn bit(self) -> u32 {
        1 << self as u8
    }

    /// `None`: the value is constant. No repeating group of these messages has one of these tags.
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
            // A replace has these two in an extension whose length depends on their values.
            tag::MIN_QTY if msg_type != b'G' => Self::MinQty,
            tag::EXPIRE_TIME if msg_type != b'G' => Self::ExpireTime,
            tag::ON_BEHALF_OF_COMP_ID if acts_for_others => Self::OnBehalfOfCompId,
            tag::LAST_MSG_SEQ_NUM_PROCESSED => Self::LastMsgSeqNumProcessed,
            tag::TEXT => Self::Text,
            _ => return None,
        })
    }
}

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
