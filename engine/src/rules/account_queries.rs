//! Responds to a client's questions about an account of its firm: positions, balances, trades of
//! the day (docs/rulebook.md §9).
//!
//! One report for each instrument or asset, a few per step, because there can be thousands. Whoever
//! subscribes is sent again what a command has changed, once the command is done.

use crate::limits::SCAN_MAX;
use crate::log::event::Event;
use crate::log::output::Output;
use crate::rules::orders::rejections::objection;
use crate::rules::session::inbound::Inbound;
use crate::state::backlog::Work;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::market::trades::Kept;
use crate::state::partitions::FIRST;
use crate::state::partitions::funds::BalanceKey;
use crate::state::risk::balances::Balance;
use crate::state::risk::changes::Before;
use crate::state::sessions::subscriptions::{Part, Subscription};
use crate::state::sessions::trade_subscriptions::TradeSubscription;
pub(crate) use crate::state::tasks::AccountResponse;
use sbe_schemas::Amount;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    AccountPart, AccountResult, Boolean, Decimal8, EventFlags, FieldFault, RequestKind, Side,
};
use sbe_schemas::units::NS_PER_DAY;

const TAG_TRADE_REQUEST_ID: u16 = 568;

/// SubscriptionRequestType (263): whether the client is also notified of changes.
enum Subscribing {
    Once,
    Subscribe,
    Unsubscribe,
}

impl Engine {
    pub(crate) fn on_account_request(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let requested = *command.get::<j::AccountRequest>();
        let (part, subscribing) = self.requested_part(&requested);
        let mut details = j::RequestDetails {
            request_id: requested.request_id,
            ..self.extension(&command).unwrap_or(Message::ZERO)
        };
        let Some(account) = self.account_of(session, &requested.account) else {
            return self.report_no_rows(
                session,
                &requested,
                &details,
                part,
                AccountResult::UnknownAccount,
                sink,
            );
        };
        let request = requested.request_id;
        let firm = self.sessions[session].firm;
        let is_of_firm = self.rules.has_extensions()
            && self.sessions[session].is_drop_copy
            && requested.account[0] == 0;
        // The connection may have ended while the request was queued.
        let is_connected = if command.is_from_link() {
            self.partitions.routed[session.place()].is_connected
        } else {
            self.is_bound_to(session, command.conn())
        };

        let to = self.later_requester_in(session);
        let third_party = to.third_party;

        // Change the subscriptions. A final result ends the request without rows.
        let final_result = match (subscribing, details.kind.known()) {
            _ if details.objection.tag.get() != 0 => Some(AccountResult::Nothing),
            (Subscribing::Subscribe, _) if is_connected => {
                let is_added = self.subscriptions.add(Subscription {
                    session,
                    account,
                    part,
                    request,
                    third_party,
                });
                self.risk.set_watched(account, self.needs_watching(account));
                (!is_added).then_some(AccountResult::TooManySubscriptions)
            }
            (Subscribing::Unsubscribe, _) => {
                self.unsubscribe_from_account(session, account, part);
                Some(AccountResult::Unsubscribed)
            }
            (_, Some(RequestKind::Subscribe)) if is_connected => {
                self.end_trade_subscription(to, &request);
                let new = TradeSubscription {
                    firm,
                    session,
                    account: (!is_of_firm).then_some(account),
                    request: details,
                    third_party,
                };
                (!self.trade_subscriptions.add(new)).then_some(AccountResult::TooManySubscriptions)
            }
            (_, Some(RequestKind::Unsubscribe)) => {
                if !self.end_trade_subscription(to, &request) {
                    details.objection = objection(TAG_TRADE_REQUEST_ID, FieldFault::Unknown);
                }
                Some(AccountResult::Unsubscribed)
            }
            _ => None,
        };
        if let Some(result) = final_result {
            return self.report_no_rows(session, &requested, &details, part, result, sink);
        }

        // The rows follow in later steps.
        let mut response = AccountResponse {
            session,
            request,
            account,
            part,
            next: 0,
            held: None,
            last_trade: self.trade_id,
            is_of_firm,
            details,
        };
        if part == Part::Positions && self.gets_details(session) {
            response.details.total = self.count_positions(session, command).into();
        }
        self.tasks_mut().account = Some(response);
    }

    /// The rows that a request for positions would get now.
    pub(crate) fn count_positions(&self, session: SessionIndex, command: Inbound<'_>) -> u32 {
        let details = self.extension(&command).unwrap_or(j::RequestDetails::ZERO);
        let account = self.account_of(session, &command.get::<j::AccountRequest>().account);
        account.map_or(0, |account| self.positions_from(account, &details, 0).count() as u32)
    }

    pub(crate) fn unsubscribe_from_account(
        &mut self,
        session: SessionIndex,
        account: u32,
        part: Part,
    ) {
        self.subscriptions.remove(session, account, part);
        self.end_balance_response(session, account, FIRST);
        self.risk.set_watched(account, self.needs_watching(account));
    }

    /// The subject of a request. Earlier rules treat a subject that they do not know as positions.
    fn requested_part(&self, request: &j::AccountRequest) -> (Part, Subscribing) {
        match request.part.known() {
            Some(AccountPart::Balances) => (Part::Balances, Subscribing::Once),
            Some(AccountPart::Trades) if self.rules.has_trade_requests() => {
                (Part::Trades, Subscribing::Once)
            }
            Some(AccountPart::PositionsSubscribe) if self.rules.has_account_subscriptions() => {
                (Part::Positions, Subscribing::Subscribe)
            }
            Some(AccountPart::BalancesSubscribe) if self.rules.has_account_subscriptions() => {
                (Part::Balances, Subscribing::Subscribe)
            }
            Some(AccountPart::PositionsUnsubscribe) if self.rules.has_account_subscriptions() => {
                (Part::Positions, Subscribing::Unsubscribe)
            }
            Some(AccountPart::BalancesUnsubscribe) if self.rules.has_account_subscriptions() => {
                (Part::Balances, Subscribing::Unsubscribe)
            }
            _ => (Part::Positions, Subscribing::Once),
        }
    }

    /// Notifies the subscribers of the next position or balance that the command has changed.
    pub(crate) fn report_account_change(&mut self, sink: &mut Output<'_>) {
        let Some((account, before)) = self.risk.next_change() else { return };
        let (part, row) = match before {
            Before::Position(instrument, _) => (Part::Positions, instrument),
            Before::Balance(asset, _) => {
                self.note_peak(BalanceKey { account, asset });
                self.settle_debt(BalanceKey { account, asset });
                (Part::Balances, asset)
            }
        };
        let mut previous = 0;

        while let Some((serial, subscription)) = self.subscriptions.after(account, part, previous) {
            previous = serial;
            if part != Part::Balances
                || self.note_own_balance(subscription.session, BalanceKey { account, asset: row })
            {
                self.report_change_to(&subscription, row, sink);
            }
        }
    }

    pub(crate) fn report_change_to(
        &mut self,
        subscription: &Subscription,
        row: u32,
        sink: &mut Output<'_>,
    ) {
        let requester = *self.context.requester();
        self.context.end_part();
        let Subscription { session, request, account, part, third_party } = *subscription;
        if self.rules.routes_every_response() {
            self.context.act_for_third_party(third_party);
        }
        let response = AccountResponse {
            session,
            request,
            account,
            part,
            next: 0,
            held: None,
            last_trade: self.trade_id,
            is_of_firm: false,
            details: Message::ZERO,
        };
        self.report_account_row(&response, row, AccountResult::Changed, true, sink);
        self.context.begin_work_of(requester);
    }

    /// Reports the next row of the response. Each row is held back until it is known whether it is
    /// the last.
    pub(crate) fn continue_account_response(
        &mut self,
        mut response: AccountResponse,
        sink: &mut Output<'_>,
    ) {
        if self.yield_if_over_budget(|| Work::Account(response), sink) {
            return;
        }
        // Between two slices a trade can be busted, or leave the ring.
        if response.part == Part::Trades {
            response.held =
                response.held.filter(|row| self.side_of_trade(&response, *row).is_some());
        }
        let row_count = match response.part {
            Part::Positions => self.instruments.len() as u32,
            Part::Balances => self.risk.money().assets_len(),
            // Both sides of each trade that is kept.
            Part::Trades => self.trades.count_until(response.last_trade) as u32 * 2,
        };
        for _ in 0..SCAN_MAX {
            let row = match response.part {
                Part::Positions => self
                    .positions_from(response.account, &response.details, response.next)
                    .next()
                    .unwrap_or(row_count),
                Part::Balances if self.rules.has_sparse_accounts() => self
                    .first_asset_seen_by(
                        response.session,
                        BalanceKey { account: response.account, asset: response.next },
                    )
                    .unwrap_or(row_count),
                Part::Balances | Part::Trades => response.next,
            };
            if row >= row_count {
                return self.finish_account_response(&response, sink);
            }
            response.next = row + 1;
            if self.has_account_row(&response, row)
                && let Some(before) = response.held.replace(row)
            {
                self.report_account_row(&response, before, AccountResult::Found, false, sink);
                response.details.sent += 1;
                break;
            }
        }
        self.tasks_mut().account = Some(response);
    }

    /// The requested instruments in which the account has a position or open orders.
    fn positions_from(
        &self,
        account: u32,
        details: &j::RequestDetails,
        first: u32,
    ) -> impl Iterator<Item = u32> {
        let (lowest, highest) =
            details.instrument.get().checked_sub(1).map_or((0, u32::MAX), |only| (only, only));
        let positions = self.risk.positions_from(account, first.max(lowest));
        positions.map(|(row, _)| row).take_while(move |row| *row <= highest)
    }

    fn finish_account_response(&mut self, response: &AccountResponse, sink: &mut Output<'_>) {
        self.tasks_mut().account = None;
        let is_incomplete =
            response.part == Part::Trades && self.may_lack_trades(&response.details);
        if let Some(last) = response.held {
            self.report_account_row(response, last, AccountResult::Found, !is_incomplete, sink);
            if !is_incomplete {
                return;
            }
        }
        let request_id = response.request;
        let account = self.risk.accounts().get(response.account).name;
        let request = j::AccountRequest { request_id, account, ..j::AccountRequest::ZERO };
        self.report_no_rows(
            response.session,
            &request,
            &response.details,
            response.part,
            if is_incomplete { AccountResult::Incomplete } else { AccountResult::Nothing },
            sink,
        );
    }

    /// Whether the requested period begins before the trading day, or before the kept trades.
    fn may_lack_trades(&self, request: &j::RequestDetails) -> bool {
        let from_time = request.from_time.get();
        let has_period = from_time != 0 || request.to_time.get() != 0;
        if has_period && from_time < self.day_start() && self.rules.admits_earlier_days() {
            return true;
        }
        let since = self.day_start().max(from_time);
        self.rules.sets_trades_kept() && self.trades.may_lack(since, self.trade_id)
    }

    fn day_start(&self) -> u64 {
        self.day_ends.saturating_sub(NS_PER_DAY)
    }

    /// One side of one of the last trades, oldest first; the buyer is first.
    fn side_of_trade(&self, response: &AccountResponse, row: u32) -> Option<(&Kept, usize)> {
        let kept = self.trades.nth_until(response.last_trade, u64::from(row / 2))?;
        Some((kept, row as usize % 2))
    }

    /// Whether there is anything to report of an instrument, asset or side of a trade.
    fn has_account_row(&self, response: &AccountResponse, row: u32) -> bool {
        let risk = &self.risk;
        let account = response.account;
        match response.part {
            Part::Positions => {
                risk.position(account, row) != 0
                    || risk.open_lots(account, row, Side::Buy) != 0
                    || risk.open_lots(account, row, Side::Sell) != 0
            }
            Part::Balances => {
                self.balance_seen_by(response.session, BalanceKey { account, asset: row })
                    != Balance::default()
            }
            Part::Trades => self.side_of_trade(response, row).is_some_and(|(kept, side)| {
                kept.time >= self.day_start()
                    && self.matches_capture_filter(
                        kept,
                        side,
                        self.later_requester_in(response.session),
                        (!response.is_of_firm).then_some(account),
                        &response.details,
                    )
            }),
        }
    }

    /// Sends one row. Its index is that of an instrument, an asset or a side of a kept trade.
    fn report_account_row(
        &mut self,
        response: &AccountResponse,
        row: u32,
        result: AccountResult,
        is_last: bool,
        sink: &mut Output<'_>,
    ) {
        let AccountResponse { session, request, account, part, .. } = *response;
        let name = self.risk.accounts().get(account).name;
        let rates = self.risk.rates(account, None);
        // Positions can come and go between two slices. Only the last report may reach the total.
        let sent = response.details.sent.get() + 1;
        let total = if is_last { sent } else { response.details.total.get().max(sent + 1) };
        let is_last = if is_last { Boolean::True } else { Boolean::False };
        match part {
            Part::Positions => {
                let definition = &self.instruments[InstrumentIndex(row)];
                let open = |side| self.risk.open_lots(account, row, side);
                let [net, buying, selling] =
                    [self.risk.position(account, row), open(Side::Buy), open(Side::Sell)]
                        .map(|lots| definition.amount(lots));
                let last = definition.market_price();
                let report = oe::PositionReport {
                    request_id: request,
                    account: name,
                    instrument: InstrumentIndex(row).number().into(),
                    position: self.narrow_amount(net),
                    open_buy_qty: self.narrow_amount(buying),
                    open_sell_qty: self.narrow_amount(selling),
                    wide_position: net.wide(),
                    wide_open_buy_qty: buying.wide(),
                    wide_open_sell_qty: selling.wide(),
                    last_px: Decimal8::new(if last == 0 { 0 } else { definition.price(last) }),
                    result: result.into(),
                    is_last: is_last.into(),
                };
                let flags = match result {
                    AccountResult::Found => self.attach_to_reply(
                        session,
                        &j::RequestDetails { total: total.into(), ..Message::ZERO },
                        sink,
                    ),
                    _ => EventFlags::EMPTY,
                };
                self.reply_to_request(session, &report, flags, sink);
            }
            Part::Balances => {
                let key = BalanceKey { account, asset: row };
                self.note_own_balance(session, key);
                let Balance { total, reserved, .. } = self.balance_seen_by(session, key);
                let [total, reserved] = [total, reserved].map(Amount::from_mantissa);
                let report = oe::BalanceReport {
                    request_id: request,
                    account: name,
                    asset: self.risk.money().asset_name(row),
                    balance: self.narrow_amount(total),
                    reserved: self.narrow_amount(reserved),
                    wide_balance: total.wide(),
                    wide_reserved: reserved.wide(),
                    partition: if self.partitions.are_defined() {
                        self.partitions.number
                    } else {
                        0
                    },
                    asset_name: self.risk.money().full_name(row),
                    maker_ppm: i64::from(rates.maker_ppm).into(),
                    taker_ppm: i64::from(rates.taker_ppm).into(),
                    result: result.into(),
                    is_last: is_last.into(),
                };
                self.reply_to_request(session, &report, EventFlags::EMPTY, sink);
            }
            Part::Trades => {
                let (kept, side) =
                    self.side_of_trade(response, row).expect("the trade of this row is kept");
                let flags = kept.flags(side);
                let report = oe::TradeReport {
                    result: result.into(),
                    is_last: is_last.into(),
                    ..self.trade_report(kept, side, session, request)
                };
                self.reply_to_request(session, &report, flags, sink);
            }
        }
    }

    /// Sends the only response to a request that finds nothing.
    fn report_no_rows(
        &mut self,
        session: SessionIndex,
        request: &j::AccountRequest,
        details: &j::RequestDetails,
        part: Part,
        result: AccountResult,
        sink: &mut Output<'_>,
    ) {
        let flags = self.attach_to_reply(session, details, sink);
        self.reply(self.requester_in(session), &no_rows(request, part, result), flags, sink);
    }

    /// An amount for a 64-bit field. Earlier rules clamped one that does not fit.
    pub(crate) fn narrow_amount(&self, amount: Amount) -> Decimal8 {
        let is_clamped = !self.rules.has_wide_amounts() && amount > Amount::ZERO;
        amount.narrow().unwrap_or(if is_clamped {
            Decimal8::new(i64::MAX)
        } else {
            Amount::NOT_NARROW
        })
    }
}

/// The report that says why there is no row.
pub(crate) fn no_rows(request: &j::AccountRequest, part: Part, result: AccountResult) -> Event {
    let request_id = request.request_id;
    let account = request.account;
    let result = result.into();
    let is_last = Boolean::True.into();
    match part {
        Part::Positions => {
            Event::of(&oe::PositionReport { request_id, account, result, is_last, ..Message::ZERO })
        }
        Part::Balances => {
            Event::of(&oe::BalanceReport { request_id, account, result, is_last, ..Message::ZERO })
        }
        Part::Trades => {
            Event::of(&oe::TradeReport { request_id, account, result, is_last, ..Message::ZERO })
        }
    }
}
