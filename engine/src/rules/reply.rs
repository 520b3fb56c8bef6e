//! Sends the responses to requests, with their route. Those of a part go to its gather.
//!
//! The reports about the life of an order have the order's route instead (`orders/reports.rs`).

use super::emit::Recipient;
use crate::log::Rules;
use crate::log::event::{DETAILS, Event};
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::EventFlags;
use std::mem::offset_of;

/// A response that ends before one of its fields under earlier rules.
struct Shortening {
    template: u16,
    has_field: fn(Rules) -> bool,
    field_at: usize,
    /// The version of the order entry schema that it has without the field.
    version: u16,
}

macro_rules! shortenings {
    ($($message:ident.$field:ident: $rule:ident, $version:expr;)*) => {
        &[$(Shortening {
            template: oe::$message::TEMPLATE_ID,
            has_field: Rules::$rule,
            field_at: offset_of!(oe::$message, $field),
            version: $version,
        }),*]
    };
}

/// The first row that fits applies.
const SHORTENINGS: &[Shortening] = shortenings! {
    ExecutionReportStatus.stop_px: reports_terms_in_status, oe::VERSION;
    InstrumentInfo.price_min: reports_price_min, oe::VERSION;
    InstrumentInfo.base_name: has_wide_amounts, 4;
    InstrumentInfo.expires_at: completes_lifecycle, 8;
    PositionReport.wide_position: has_wide_amounts, 2;
    BalanceReport.wide_balance: has_wide_amounts, 2;
    BalanceReport.partition: has_partitions, 8;
};

impl Engine {
    /// Whom the responses to this session's current request go to.
    pub(crate) fn requester_in(&self, session: SessionIndex) -> Recipient {
        Recipient { session, third_party: self.context.third_party() }
    }

    /// [`Self::reply`] with the route of the current request.
    pub(crate) fn reply_to_request<M: Message>(
        &mut self,
        session: SessionIndex,
        message: &M,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        self.reply(self.requester_in(session), &Event::of(message), flags, sink);
    }

    /// Sends one message of a response.
    pub(crate) fn reply(
        &mut self,
        to: Recipient,
        response: &Event,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        if self.is_in_gather_part(to.session) {
            return self.respond_in_part(to, response, flags, sink);
        }
        let event = sink.slot();
        self.begin_report(event, to.session, flags);
        event.set_encoded(response.message());
        let fits = |row: &&Shortening| {
            response.template() == (oe::SCHEMA_ID, row.template) && !(row.has_field)(self.rules)
        };
        if let Some(row) = SHORTENINGS.iter().find(fits) {
            event.shorten(row.field_at as u16, row.version);
        }
        self.finish_report(event, to.third_party);
        sink.publish();
    }

    /// [`Self::attach_details`] for the next [`Self::reply`].
    pub(crate) fn attach_to_reply<M: Message>(
        &mut self,
        session: SessionIndex,
        details: &M,
        sink: &mut Output<'_>,
    ) -> EventFlags {
        if self.is_in_gather_part(session) && self.gets_details(session) {
            self.partitions.details.set_message(details);
            return DETAILS;
        }
        self.attach_details(session, details, sink)
    }
}
