//! Attributes reports to the requests that caused them.
//!
//! A request normally ends with its command. Since rules 8 the engine may postpone it:
//!
//! ```text
//! command S:        reports…  Postponed{S}
//! later commands:   Resumed{S}  reports…  Postponed{S}
//!                   Resumed{S}  reports…  Completed{S}
//! ```
//! Only reports that a response needs are kept. Next: `entry/`, where the clients wait.

use super::entry::{Logged, VenueResponse};
use super::orders::{List, Order};
use super::outcomes::{Outcomes, Tag};
use engine::Event;
use engine::log::command::{customer_of, head, sent_for};
use foldhash::HashMap;
use sbe_schemas::header::{Message, header};
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{CancelCause, ListType, Verdict};
use std::collections::BTreeMap;

/// Unfinished requests: those of this process, and everybody's signed requests, order lists and
/// mass cancels.
#[derive(Default)]
pub struct Requests {
    /// By log sequence.
    pending: HashMap<u64, Pending>,
    /// The mass cancels among them, by client session and log sequence.
    mass_cancels: BTreeMap<(u32, u64), j::MassAction>,
    /// The command being applied, unless it has been postponed.
    applying: Option<u64>,
    /// The command whose span is open.
    resumed: Option<u64>,
    /// Output: progress of the requests of this process, in log order.
    pub logged: Vec<Logged>,
    /// Output: the venue has rejected one of them for the rate of the session.
    pub(super) has_met_rate_limit: bool,
    /// Output: accepted order lists, with their session numbers.
    pub lists: Vec<(u32, List)>,
    pub(super) outcomes: Outcomes,
}

struct Pending {
    /// Number of the session that sent it.
    sender: u32,
    /// Number of the session for which it was sent.
    client: u32,
    /// Its MsgSeqNum, if this process waits for the response.
    awaited: Option<u64>,
    tag: Option<Tag>,
    is_postponed: bool,
    list: Option<j::NewOrderList>,
    /// The orders that it has entered.
    entered: Vec<Order>,
    response: VenueResponse,
}

impl Requests {
    /// A command begins. `is_awaited`: this process sent it and wants the response.
    pub fn begin(&mut self, seq: u64, command: &[u8], is_awaited: bool) {
        self.begin_tagged(seq, command, is_awaited, None);
    }

    /// The same for a request whose outcome may have to be remembered.
    pub(super) fn begin_tagged(
        &mut self,
        seq: u64,
        command: &[u8],
        is_awaited: bool,
        tag: Option<Tag>,
    ) {
        self.applying = Some(seq);
        let Some(head) = head(command) else { return };
        let sender = head.session.get();
        let client = match customer_of(head) {
            Some(account) => super::customers::client(account).number(),
            None if sent_for(head) != 0 => sent_for(head),
            None => sender,
        };
        let is_logon = header(command).is_ok_and(|h| h.template_id.get() == j::Logon::TEMPLATE_ID);
        let awaited = (is_awaited && !is_logon).then(|| head.msg_seq_num.get());
        self.has_met_rate_limit |= is_awaited && head.verdict.known() == Some(Verdict::Throttled);
        let list = j::NewOrderList::view(command).ok().map(|list| *list.block);
        if let Ok((mass, ..)) = j::MassAction::decode(command) {
            self.mass_cancels.insert((client, seq), *mass);
        } else if awaited.is_none() && list.is_none() && tag.is_none() {
            return;
        }
        let (entered, response) = Default::default();
        let request =
            Pending { sender, client, awaited, tag, is_postponed: false, list, entered, response };
        self.pending.insert(seq, request);
    }

    /// The command has ended, and so has its request unless it was postponed.
    pub fn end(&mut self) {
        if let Some(seq) = self.applying.take() {
            self.finish(seq);
        }
    }

    /// Opens or closes a span. A span may belong to a command that this process never saw.
    pub fn on_control(&mut self, event: &Event) {
        if let Some(resumed) = event.get::<j::Resumed>() {
            self.resumed = Some(resumed.seq.get());
        } else if let Some(completed) = event.get::<j::Completed>() {
            self.resumed = None;
            self.finish(completed.seq.get());
        } else if let Some(postponed) = event.get::<j::Postponed>() {
            let seq = postponed.seq.get();
            self.resumed.take_if(|resumed| *resumed == seq);
            self.applying.take_if(|applying| *applying == seq);
            if let Some(request) = self.pending.get_mut(&seq)
                && !std::mem::replace(&mut request.is_postponed, true)
                && let Some(msg_seq_num) = request.awaited
            {
                self.logged.push(Logged::Postponed { msg_seq_num, seq });
            }
        }
    }

    /// Takes in a report and its order as it is right after it. Links a new order to its list.
    pub fn on_report(&mut self, report: &Event, order: Option<&mut Order>) {
        self.on_report_to(Some(report.head.session.get()), report, order);
    }

    /// The same for this client; `None`: it answers whichever customer has requested.
    pub(super) fn on_report_to(
        &mut self,
        client: Option<u32>,
        report: &Event,
        mut order: Option<&mut Order>,
    ) {
        let cause = self.cause_of(report, client.unwrap_or_default());
        let Some(request) = cause.and_then(|seq| self.pending.get_mut(&seq)) else { return };
        if client.is_some_and(|client| ![request.client, request.sender].contains(&client)) {
            return;
        }
        if let Some(order) = &mut order
            && report.get::<oe::ExecutionReportNew>().is_some_and(|new| new.copy_of.get() == 0)
        {
            if let Some(list) = request.list.filter(|list| list.list_type.known().is_some()) {
                let entry = request.entered.first().map(|entry| entry.id);
                order.list = entry.or(Some(order.id));
                order.is_pending =
                    entry.is_some() && list.list_type.known() == Some(ListType::OneTriggersOther);
            }
            request.entered.push(order.clone());
        }
        if (request.awaited.is_some() || request.tag.is_some())
            && request.needs(report, order.as_deref())
        {
            request.response.reports.push(*report);
            request.response.orders.extend(order.cloned());
        }
    }

    /// Log sequence of the request to which a report belongs.
    fn cause_of(&self, report: &Event, client: u32) -> Option<u64> {
        let current = self.resumed.or(self.applying);
        let canceled = report.get::<oe::ExecutionReportCanceled>();
        let Some(canceled) = canceled.filter(|m| m.cause.known() == Some(CancelCause::MassCancel))
        else {
            return current;
        };
        // An order hit by a postponed mass cancel may be cancelled during any other request.
        let covers = |mass: &j::MassAction| {
            [0, canceled.instrument.get()].contains(&mass.instrument.get())
                && [0, canceled.side.0].contains(&mass.side)
        };
        let is_cause = |seq: &u64| self.mass_cancels.get(&(client, *seq)).is_some_and(covers);
        current.filter(is_cause).or_else(|| {
            let mut oldest_first = self.mass_cancels.range((client, 0)..=(client, u64::MAX));
            oldest_first.find(|(_, mass)| covers(mass)).map(|((_, seq), _)| *seq)
        })
    }

    fn finish(&mut self, seq: u64) {
        let Some(request) = self.pending.remove(&seq) else { return };
        self.mass_cancels.remove(&(request.client, seq));
        if let Some(tag) = request.tag {
            self.outcomes.record(tag, &request.response);
        }
        let orders: Vec<&Order> = request.entered.iter().collect();
        if let Some(list) = request.list
            && !orders.is_empty()
            && let Some(kind) = list.list_type.known()
        {
            self.lists.push((request.client, List::new(kind, list.list_id, &orders)));
        }
        self.logged.extend(request.awaited.map(|msg_seq_num| match request.is_postponed {
            true => Logged::Completed(seq, request.response),
            false => Logged::Request(msg_seq_num, request.response),
        }));
    }
}

impl Pending {
    /// Whether the response needs this report. Side effects on the client's other orders and on its
    /// account are left out, since their number has no bound.
    fn needs(&self, report: &Event, order: Option<&Order>) -> bool {
        let Some(order) = order else {
            return report.read::<oe::BalanceReport>().is_none()
                && report.read::<oe::PositionReport>().is_none();
        };
        self.entered.iter().any(|entered| entered.id == order.id)
            || report.get::<oe::ExecutionReportReplaced>().is_some()
            || matches!(order.cause, Some(CancelCause::Client | CancelCause::MassCancel))
    }
}
