//! What a part tells its gather, and the adapter between that and the messages of a link.
//!
//! Links and snapshots hold only the messages that clients get. So an outcome without a message of
//! its own borrows one, and only this file knows which.

use crate::log::event::Event;
use crate::log::output::Output;
use crate::rules::account_queries::no_rows;
use crate::rules::orders::forgotten::ORDER_FORGOTTEN;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::gather::Response;
use crate::state::request_kind::{Class, RequestKind};
use crate::state::sessions::subscriptions::Part;
use sbe_schemas::header::Message;
use sbe_schemas::types::{
    AccountResult, AccountResultCode, Boolean, BooleanCode, EventFlags, FieldFault, MassRejReason,
};
use sbe_schemas::{journal as j, order_entry as oe};

/// What one message of a part means.
pub(super) enum PartOutcome {
    Row,
    LastRow,
    End(Ending),
    /// The number of rows that the part will have.
    Count(u32),
    Listed(j::ListStatus),
    /// No response to the request.
    Other,
}

/// How a part has ended, if not with a row. The later ones are more important.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Ending {
    /// For example, the part's partition does not know the account.
    Unknown,
    Empty,
    Forgotten,
    Done,
    /// `Incomplete` and `Failed` are sent even if other parts have rows.
    Incomplete,
    Failed,
    /// The part has cancelled or replaced the order, and has sent its report.
    Amended,
}

/// The outcomes that no client sees.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Signal {
    /// Read as [`Ending::Amended`].
    Amended,
    /// Read as [`PartOutcome::Count`].
    Count(u32),
    /// Partition 1 adds the part's balances to its own rows. Read as the least important ending.
    BalancesAbsorbed,
}

impl Signal {
    pub(super) fn encode(self) -> Event {
        match self {
            Self::Amended => Event::of(&j::HeartbeatSent::ZERO),
            Self::Count(rows) => {
                Event::of(&j::RequestDetails { total: rows.into(), ..Message::ZERO })
            }
            Self::BalancesAbsorbed => {
                no_rows(&j::AccountRequest::ZERO, Part::Balances, AccountResult::UnknownAccount)
            }
        }
    }
}

impl Engine {
    /// Ends the current part without a message for the client.
    pub(super) fn signal_gather(
        &mut self,
        session: SessionIndex,
        signal: Signal,
        sink: &mut Output<'_>,
    ) {
        let flags = if signal == Signal::Amended { EventFlags::ADMIN } else { EventFlags::EMPTY };
        self.reply(self.requester_in(session), &signal.encode(), flags, sink);
    }
}

impl PartOutcome {
    /// Reads a message that a part of a request of this kind has sent.
    pub(super) fn read(kind: RequestKind, response: &Response) -> Self {
        Self::read_row(kind, &response.report)
            .or_else(|| Ending::read(kind, response).map(Self::End))
            .unwrap_or(Self::Other)
    }

    /// The messages of which a response can have several.
    fn read_row(kind: RequestKind, report: &Event) -> Option<Self> {
        Some(if let Some(row) = report.read::<oe::PositionReport>() {
            Self::of_account(row.result, row.is_last)
        } else if let Some(row) = report.read::<oe::BalanceReport>() {
            Self::of_account(row.result, row.is_last)
        } else if let Some(row) = report.read::<oe::TradeReport>() {
            Self::of_account(row.result, row.is_last)
        } else if let Some(status) = report.read::<oe::ExecutionReportStatus>() {
            match status.is_last {
                _ if kind == RequestKind::OrderStatus || kind.is(Class::Amendment) => {
                    Self::End(Ending::Done)
                }
                0 => Self::Row,
                _ => Self::LastRow,
            }
        } else if let Some(info) = report.read::<oe::InstrumentInfo>() {
            if info.instrument.get() == 0 {
                Self::End(Ending::Empty)
            } else {
                Self::row(info.is_last)
            }
        } else if let Some(status) = report.read::<j::ListStatus>() {
            match status.objection.fault.known() {
                _ if status.objection.tag.get() == 0 => Self::Listed(status),
                Some(FieldFault::Unknown) => Self::End(Ending::Unknown),
                _ => Self::End(Ending::Failed),
            }
        } else {
            Self::Count(report.read::<j::RequestDetails>()?.total.get())
        })
    }

    fn of_account(result: AccountResultCode, is_last: BooleanCode) -> Self {
        match result.known() {
            Some(AccountResult::Found) => Self::row(is_last),
            Some(AccountResult::Changed) => Self::Other,
            Some(AccountResult::UnknownAccount) => Self::End(Ending::Unknown),
            Some(AccountResult::Nothing) => Self::End(Ending::Empty),
            Some(AccountResult::Unsubscribed) => Self::End(Ending::Done),
            Some(AccountResult::Incomplete) => Self::End(Ending::Incomplete),
            Some(AccountResult::TooManySubscriptions) | None => Self::End(Ending::Failed),
        }
    }

    fn row(is_last: BooleanCode) -> Self {
        if is_last == Boolean::True.into() { Self::LastRow } else { Self::Row }
    }
}

impl Ending {
    /// The messages that are a whole response.
    fn read(kind: RequestKind, response: &Response) -> Option<Self> {
        let report = &response.report;
        Some(if report.read::<oe::StatusUnknownOrder>().is_some() {
            // Details say that the account is unknown, or that the order may be forgotten.
            match response.details.as_ref().and_then(Event::read::<j::RequestDetails>) {
                Some(details) if details.objection == ORDER_FORGOTTEN => Self::Forgotten,
                Some(_) => Self::Unknown,
                None => Self::Empty,
            }
        } else if let Some(action) = report.read::<oe::MassActionReport>() {
            match action.reason.known() {
                Some(MassRejReason::None) => Self::Done,
                Some(MassRejReason::UnknownTarget) => Self::Unknown,
                _ => Self::Failed,
            }
        } else if let Some(ack) = report.read::<oe::QuoteAck>() {
            if ack.bid_reason == 0 { Self::Done } else { Self::Failed }
        } else if report.read::<j::HeartbeatSent>().is_some() {
            if kind.is(Class::Amendment) { Self::Amended } else { Self::Empty }
        } else if let Some(reject) = report.read::<oe::CancelReject>()
            && kind.is(Class::Amendment)
        {
            if reject.order_id.get() == 0 { Self::Unknown } else { Self::Empty }
        } else if report.read::<oe::BusinessReject>().is_some() {
            Self::Failed
        } else {
            return None;
        })
    }
}
