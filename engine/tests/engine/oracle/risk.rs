//! §7: limits, balances, fees and tiers. Reservations are recomputed from the open orders each
//! time, so the oracle never has to store or release them.

use super::Oracle;
use super::names::{Ending, Target};
use super::order::{Class, Order};
use super::output::{Output, Report};
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, OrdStatus, Phase, Side, TimeInForce};
use std::collections::{BTreeMap, VecDeque};

/// 10^8 converts a mantissa of 10^-16 (price × quantity) to one of 10^-8.
const SCALE: i128 = 100_000_000;
/// Days whose volume counts for the tiers.
const DAYS: usize = 30;

/// Limits of a firm; 0: none.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Firm {
    pub(crate) open_orders_max: usize,
    pub(crate) open_notional_max: i64,
    pub(crate) position_max: i64,
}

/// An account: its limits, what it has and what it has traded.
#[derive(Clone, Debug)]
pub(crate) struct Account {
    pub(crate) name: [u8; 16],
    pub(crate) firm: u32,
    pub(crate) limits: Firm,
    pub(crate) funded: bool,
    /// By asset.
    pub(crate) balances: BTreeMap<usize, i128>,
    /// Net traded lots by instrument.
    pub(crate) positions: BTreeMap<usize, i64>,
    /// Notional (10^-16) of its last days, oldest first, and of today.
    days: VecDeque<i128>,
    today: i128,
    tier: u32,
}

/// One fee tier.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tier {
    volume_min: i64,
    maker_ppm: i64,
    taker_ppm: i64,
}

/// One side of a trade, kept for a bust.
#[derive(Clone, Debug)]
pub(crate) struct TradedSide {
    account: usize,
    session: u32,
    report: Report,
    sign: i64,
    lots: i64,
    /// Amounts of base and quote that it paid; negative: received.
    gave: Option<[(usize, i128); 2]>,
    fee: i128,
    time: u64,
}

/// The role of an order in a trade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Maker,
    Taker,
    Uncross,
}

/// An order as the checks from `NotionalTooLarge` to `InsufficientBalance` of §1.1 see it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RiskQuery {
    pub(crate) account: usize,
    pub(crate) instrument: usize,
    pub(crate) side: Side,
    pub(crate) limit: i64,
    pub(crate) open: i64,
    /// The order that is being replaced: its own reservation does not count.
    pub(crate) instead_of: Option<u32>,
}

/// The limit that an order would break.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Risk {
    Notional,
    AccountOpenOrders,
    FirmOpenOrders,
    AccountOpenNotional,
    FirmOpenNotional,
    AccountPosition,
    FirmPosition,
    Balance,
}

impl Oracle {
    /// §7: the price at which an order counts now.
    pub(crate) fn counted_price(&self, order: &Order) -> i64 {
        if order.side == Side::Buy {
            return order.limit;
        }
        let i = &self.instruments[order.instrument];
        let queue = self.queue(order.instrument, Side::Buy);
        let first = |class| queue.iter().map(|slot| self.order(*slot)).find(|o| o.class() == class);
        let bids = match (i.phase, i.market) {
            (Phase::Continuous, _) => [
                first(Class::Shown),
                first(Class::Hidden),
                first(Class::AllOrNone).filter(|bid| bid.open() <= order.tradable()),
            ],
            (_, None) => [first(Class::Shown), None, None],
            _ => [None; 3],
        };
        let prices =
            bids.into_iter().flatten().map(|bid| bid.limit).chain(i.market).chain(order.stop);
        prices.fold(order.limit, i64::max)
    }

    /// §7: only an order that waits goes on counting at that price.
    pub(crate) fn kept_price(&self, order: &Order) -> Option<i64> {
        let waits = order.is_stop() && !order.triggered
            || order.time_in_force == TimeInForce::AtTheClose
            || self.instruments[order.instrument].phase != Phase::Continuous;
        Some(self.counted_price(order)).filter(|price| waits && *price != order.limit)
    }

    /// §7: whether a replace adds neither quantity nor value.
    pub(crate) fn is_reduction(&self, order: &Order, changed: &Order) -> bool {
        let value = |o: &Order| self.counted_price(o) * o.open();
        changed.lots <= order.lots && value(changed) <= value(order)
    }

    /// §7: a reduction that changes no price does not raise the open notional.
    pub(crate) fn kept_price_of_reduction(&self, order: &Order, changed: &Order) -> Option<i64> {
        let kept = self.kept_price(changed);
        let keeps_prices =
            (order.is_market() || changed.limit == order.limit) && changed.stop == order.stop;
        let rises = kept.unwrap_or(changed.limit) * changed.open() > order.value() * order.open();
        if keeps_prices && rises {
            Some(order.value()).filter(|price| *price != changed.limit)
        } else {
            kept
        }
    }

    pub(crate) fn check_open_notional(&self, request: RiskQuery) -> Result<(), Risk> {
        let notional = self.instruments[request.instrument].notional(request.limit, request.open);
        let account = &self.accounts[request.account];
        let firm = self.firms.get(&account.firm).copied().unwrap_or_default();
        let others = self.orders.values().filter(|o| !self.is_replaced(o, request.instead_of));
        let mut orders: Vec<&Order> = others.filter(|o| self.is_of(o, account.firm)).collect();
        let of_firm = self.notional_of(&orders);
        orders.retain(|o| o.account == request.account);
        if above(notional + self.notional_of(&orders), account.limits.open_notional_max) {
            return Err(Risk::AccountOpenNotional);
        }
        if above(notional + of_firm, firm.open_notional_max) {
            return Err(Risk::FirmOpenNotional);
        }
        Ok(())
    }

    /// Checks the limits in the order of the text.
    pub(crate) fn check_risk(&self, request: RiskQuery) -> Result<(), Risk> {
        self.check_risk_with(request, None)
    }

    /// Whether the account and its firm may have so many more open orders.
    pub(crate) fn check_open_orders(&self, account: usize, more: usize) -> Result<(), Risk> {
        let firm = self.accounts[account].firm;
        let limits = self.firms.get(&firm).copied().unwrap_or_default();
        let full = |limits: Firm, open: usize| {
            limits.open_orders_max > 0 && open + more > limits.open_orders_max
        };
        let of_account = self.orders.values().filter(|o| o.account == account).count();
        let of_firm = self.orders.values().filter(|o| self.is_of(o, firm)).count();
        match () {
            () if full(self.accounts[account].limits, of_account) => Err(Risk::AccountOpenOrders),
            () if full(limits, of_firm) => Err(Risk::FirmOpenOrders),
            () => Ok(()),
        }
    }

    /// The same with the rates of an order instead of those of its account.
    pub(crate) fn check_risk_with(
        &self,
        request: RiskQuery,
        rates: Option<(i64, i64)>,
    ) -> Result<(), Risk> {
        let i = &self.instruments[request.instrument];
        let notional = i.notional(request.limit, request.open);
        if above(notional, i.notional_max) {
            return Err(Risk::Notional);
        }
        let firm_number = self.accounts[request.account].firm;
        let account = self.accounts[request.account].limits;
        let firm = self.firms.get(&firm_number).copied().unwrap_or_default();
        let others = self.orders.values().filter(|o| !self.is_replaced(o, request.instead_of));
        let of_firm: Vec<&Order> = others.filter(|o| self.is_of(o, firm_number)).collect();
        let of_account: Vec<&Order> =
            of_firm.iter().copied().filter(|o| o.account == request.account).collect();
        if request.instead_of.is_none() {
            self.check_open_orders(request.account, 1)?;
        }
        self.check_open_notional(request)?;
        let net = |at: usize| *self.accounts[at].positions.get(&request.instrument).unwrap_or(&0);
        if self.breaks_position(request, net(request.account), &of_account, account) {
            return Err(Risk::AccountPosition);
        }
        let members = (0..self.accounts.len()).filter(|at| self.accounts[*at].firm == firm_number);
        if self.breaks_position(request, members.map(net).sum(), &of_firm, firm) {
            return Err(Risk::FirmPosition);
        }
        self.check_balance(request, rates.unwrap_or_else(|| self.rates(request.account)))
    }

    /// Whether an order is the replaced one, or excluded by it.
    fn is_replaced(&self, order: &Order, replaced: Option<u32>) -> bool {
        let Some(replaced) = replaced else { return false };
        let other = self.order(replaced).depends.other;
        order.slot() == replaced || Some(order.id) == other
    }

    fn is_of(&self, order: &Order, firm: u32) -> bool {
        self.accounts[order.account].firm == firm
    }

    fn notional_of(&self, orders: &[&Order]) -> i128 {
        let counted = orders.iter().filter(|o| self.counts(o));
        counted.map(|o| self.instruments[o.instrument].notional(o.value(), o.open())).sum()
    }

    /// Whether the account's position would break its limit if all open orders of this side traded.
    fn breaks_position(
        &self,
        request: RiskQuery,
        net: i64,
        orders: &[&Order],
        limits: Firm,
    ) -> bool {
        // A replace that adds no quantity passes.
        if let Some(order) = request.instead_of.map(|slot| self.order(slot))
            && order.depends.entry.is_none()
            && request.open <= order.open()
        {
            return false;
        }
        let same =
            orders.iter().filter(|o| o.instrument == request.instrument && o.side == request.side);
        let open = request.open + same.filter(|o| self.counts(o)).map(|o| o.open()).sum::<i64>();
        let after = if request.side == Side::Buy { net + open } else { open - net };
        let after = after * self.instruments[request.instrument].lot;
        limits.position_max > 0 && after > limits.position_max
    }

    pub(crate) fn check_balance(&self, request: RiskQuery, rates: (i64, i64)) -> Result<(), Risk> {
        if !self.accounts[request.account].funded {
            return Ok(());
        }
        match self.need(request.instrument, request.side, request.limit, request.open, rates) {
            Some((asset, need))
                if need > self.available(request.account, asset, request.instead_of) =>
            {
                Err(Risk::Balance)
            }
            _ => Ok(()),
        }
    }

    /// The amount that an order reserves: quote for price and fee (buyer), or base (seller).
    fn need(
        &self,
        instrument: usize,
        side: Side,
        limit: i64,
        open: i64,
        (maker_ppm, taker_ppm): (i64, i64),
    ) -> Option<(usize, i128)> {
        let i = &self.instruments[instrument];
        let (base, quote) = i.assets?;
        let notional = i.notional(limit, open);
        Some(match side {
            Side::Buy => (quote, cash(notional) + fee(notional, maker_ppm.max(taker_ppm).max(0))),
            Side::Sell => (base, i128::from(open * i.lot)),
        })
    }

    /// The amount of an asset that an account's open orders reserve; 0 if the account is not
    /// funded.
    pub(crate) fn reserved(&self, account: usize, asset: usize, except: Option<u32>) -> i128 {
        if !self.accounts[account].funded {
            return 0;
        }
        let own = self
            .orders
            .values()
            .filter(|o| o.account == account && self.counts(o) && !self.is_replaced(o, except));
        let needs = own.filter_map(|o| {
            self.need(o.instrument, o.side, o.limit, o.open(), (o.maker_ppm, o.taker_ppm))
        });
        needs.filter(|(of, _)| *of == asset).map(|(_, need)| need).sum()
    }

    fn available(&self, account: usize, asset: usize, except: Option<u32>) -> i128 {
        let balance = *self.accounts[account].balances.get(&asset).unwrap_or(&0);
        balance - self.reserved(account, asset, except)
    }

    /// Maker and taker rate of an account, in millionths.
    pub(crate) fn rates(&self, account: usize) -> (i64, i64) {
        let tier = self.tiers.get(&self.accounts[account].tier);
        tier.map_or((0, 0), |tier| (tier.maker_ppm, tier.taker_ppm))
    }

    /// Settles one side of a trade: balances, fee, position, volume, report.
    pub(crate) fn settle(&mut self, slot: u32, price: i64, lots: i64, trade_id: u64, role: Role) {
        let order = self.order(slot).clone();
        let i = self.instruments[order.instrument].clone();
        let notional = i.notional(price, lots);
        let sign = if order.side == Side::Buy { 1 } else { -1 };
        let ppm = match role {
            Role::Taker => order.taker_ppm,
            Role::Uncross if self.withholds_auction_rebates => order.maker_ppm.max(0),
            Role::Maker | Role::Uncross => order.maker_ppm,
        };
        let fee = if i.assets.is_some() { fee(notional, ppm) } else { 0 };
        let account = &mut self.accounts[order.account];
        *account.positions.entry(order.instrument).or_default() += sign * lots;
        account.today += notional;
        if let Some((base, quote)) = i.assets {
            *account.balances.entry(base).or_default() += i128::from(sign * lots * i.lot);
            *account.balances.entry(quote).or_default() -= i128::from(sign) * cash(notional) + fee;
            *self.fees.entry(quote).or_default() += fee;
        }
        self.count_quote(&order, notional);
        let report = self.report(slot, order.status());
        self.order_mut(slot).outputs = Some(report);
        let session = order.session as u32 + 1;
        self.emit(Output::Trade {
            session,
            report,
            trade_id,
            last_px: price * i.tick,
            last_qty: lots * i.lot,
            leaves_qty: order.open() * i.lot,
            aggressor: role == Role::Taker,
            auction: role == Role::Uncross,
            fee: fee as i64,
        });
        let quote = i128::from(sign) * cash(notional) + fee;
        let gave = i.assets.map(|(b, q)| [(b, i128::from(-sign * lots * i.lot)), (q, quote)]);
        let account = order.account;
        let side = TradedSide { account, session, report, sign, lots, gave, fee, time: self.now };
        let px = (price * i.tick, lots * i.lot);
        self.trades.entry(trade_id).or_insert((px, vec![])).1.push(side);
    }

    /// §10.
    pub(crate) fn on_trade_bust(&mut self, c: &j::TradeBust) {
        let id = c.trade_id.get();
        let Some((px, mut sides)) = self.trades.get(&id).cloned() else {
            return self.respond(AdminResult::UnknownTrade, 0);
        };
        sides.sort_by_key(|side| -side.sign); // Buyer first.
        let gives = |account: usize, asset: usize| -> i128 {
            let all = sides.iter().filter(|side| side.account == account);
            let all = all.flat_map(|side| side.gave.iter().flatten());
            all.filter(|(of, _)| *of == asset).map(|(_, amount)| amount).sum()
        };
        let lacks = sides.iter().any(|side| {
            let mut assets = side.gave.iter().flatten();
            self.accounts[side.account].funded
                && assets.any(|(asset, _)| {
                    self.available(side.account, *asset, None) + gives(side.account, *asset) < 0
                })
        });
        if lacks {
            return self.respond(AdminResult::InsufficientBalance, 0);
        }
        self.trades.remove(&id);
        let instrument = sides[0].report.instrument;
        self.emit(Output::PublicBust {
            instrument,
            trade_id: id,
            price: px.0,
            qty: px.1,
            time: sides[0].time,
        });
        for side in &sides {
            let account = &mut self.accounts[side.account];
            *account.positions.entry(instrument as usize - 1).or_default() -= side.sign * side.lots;
            for (asset, amount) in side.gave.iter().flatten() {
                *account.balances.entry(*asset).or_default() += amount;
            }
            if let Some([_, (quote, _)]) = side.gave {
                *self.fees.entry(quote).or_default() -= side.fee;
            }
            let exec_ref = side.report.exec_id;
            let exec_id = self.next_exec_id();
            let now = self.take_back(side, px.0);
            let report = Report { exec_id, ..now };
            self.emit(Output::Bust { session: side.session, report, trade_id: id, exec_ref });
        }
        self.forget_price(instrument as usize - 1, id, px.0);
        self.respond(AdminResult::Done, 0);
    }

    /// The order has not filled what was busted. Returns its state; once its name is forgotten, that of its
    /// last trade.
    fn take_back(&mut self, side: &TradedSide, price: i64) -> Report {
        let less = |order: &mut Order| {
            order.filled -= side.lots;
            order.paid -= i128::from(price) * i128::from(side.lots);
        };
        let (id, name) = (side.report.order_id, side.report.cl_ord_id);
        let session = side.session as usize - 1;
        let now = match self.target(session, id, name) {
            Target::Open(slot) if self.order(slot).id == id => {
                let order = self.order_mut(slot);
                less(order);
                order.lots -= side.lots;
                let order = self.order(slot);
                self.report_of(order, 0, order.status())
            }
            Target::Finished { id: found, status } if found == id => {
                less(self.ended.get_mut(&id).expect("it has ended"));
                let status = if status == OrdStatus::Filled { OrdStatus::Canceled } else { status };
                for used in &mut self.sessions[session].finished {
                    if matches!(used.ending, Ending::Order { id: of, .. } if of == id) {
                        used.ending = Ending::Order { id, status };
                    }
                }
                self.report_of(&self.ended[&id], 0, status)
            }
            _ => {
                let order = self.ended.get_mut(&id).expect("it has ended");
                less(order);
                let order = &self.ended[&id];
                let Report { cum_qty, avg_px, .. } = self.report_of(order, 0, OrdStatus::Canceled);
                let outputs = order.outputs.expect("it has traded");
                Report { cum_qty, avg_px, status: OrdStatus::Canceled, ..outputs }
            }
        };
        match self.orders.values_mut().find(|order| order.id == id) {
            Some(order) => order.outputs = Some(now),
            None => self.ended.get_mut(&id).expect("it has ended").outputs = Some(now),
        }
        now
    }

    pub(crate) fn on_transfer(&mut self, c: &j::Transfer) {
        let Some(account) = self.account_at(c.firm.get(), c.account) else {
            return self.respond(AdminResult::UnknownAccount, 0);
        };
        let Some(asset) = self.assets.iter().position(|known| *known == c.asset) else {
            return self.respond(AdminResult::UnknownAsset, 0);
        };
        let amount = i128::from(c.amount.get());
        if amount == 0 {
            return self.respond(AdminResult::OutOfRange, 0);
        }
        if amount < 0 && self.accounts[account].balances.values().any(|total| *total < 0) {
            return self.respond(AdminResult::InDebt, 0);
        }
        if amount < 0 && -amount > self.available(account, asset, None) {
            return self.respond(AdminResult::InsufficientBalance, 0);
        }
        *self.accounts[account].balances.entry(asset).or_default() += amount;
        *self.deposited.entry(asset).or_default() += amount;
        self.respond(AdminResult::Done, 0);
    }

    /// Index of a firm's account by its name.
    pub(crate) fn account_at(&self, firm: u32, name: [u8; 16]) -> Option<usize> {
        self.accounts.iter().position(|a| a.firm == firm && a.name == name)
    }

    pub(crate) fn define_firm(&mut self, d: &j::FirmDefine) {
        let limits = Firm {
            open_orders_max: d.open_orders_max.get() as usize,
            open_notional_max: d.open_notional_max.get(),
            position_max: d.position_max.get(),
        };
        self.firms.insert(d.firm.get(), limits);
        self.respond(AdminResult::Done, 0);
    }

    pub(crate) fn define_account(&mut self, d: &j::AccountDefine) {
        let firm = d.firm.get();
        if !self.firms.contains_key(&firm) {
            return self.respond(AdminResult::UnknownFirm, 0);
        }
        let at = self.account_at(firm, d.account).unwrap_or_else(|| {
            self.accounts.push(new_account(d.account, firm));
            self.accounts.len() - 1
        });
        let account = &mut self.accounts[at];
        account.limits = Firm {
            open_orders_max: d.open_orders_max.get() as usize,
            open_notional_max: d.open_notional_max.get(),
            position_max: d.position_max.get(),
        };
        account.funded = d.funded.known() == Some(Boolean::True);
        self.move_to_tiers();
        self.respond(AdminResult::Done, 0);
    }

    pub(crate) fn define_tier(&mut self, d: &j::FeesDefine) {
        let (maker_ppm, taker_ppm) = (i64::from(d.maker_ppm.get()), i64::from(d.taker_ppm.get()));
        if d.tier.get() > 7 {
            return self.respond(AdminResult::OutOfRange, 0);
        }
        let tier = Tier { volume_min: d.volume_min.get(), maker_ppm, taker_ppm };
        self.tiers.insert(d.tier.get(), tier);
        self.move_to_tiers();
        self.respond(AdminResult::Done, 0);
    }

    /// Ends the day: today's volume is added, and that of 31 days ago no longer counts.
    pub(crate) fn end_volumes(&mut self) {
        for account in &mut self.accounts {
            account.days.push_back(std::mem::take(&mut account.today));
            if account.days.len() > DAYS {
                account.days.pop_front();
            }
        }
        self.move_to_tiers();
    }

    /// Moves every account to the highest tier whose volume it has reached.
    fn move_to_tiers(&mut self) {
        for account in &mut self.accounts {
            let volume: i128 = account.days.iter().sum();
            let reached = |tier: &Tier| volume >= i128::from(tier.volume_min) * SCALE;
            let highest = self.tiers.iter().rev().find(|(_, tier)| reached(tier));
            account.tier = highest.map_or(0, |(number, _)| *number);
        }
    }
}

fn new_account(name: [u8; 16], firm: u32) -> Account {
    Account {
        name,
        firm,
        limits: Firm::default(),
        funded: false,
        balances: BTreeMap::new(),
        positions: BTreeMap::new(),
        days: VecDeque::new(),
        today: 0,
        tier: 0,
    }
}

/// Whether a notional is above a limit; a limit of 0 means none.
fn above(notional: i128, limit: i64) -> bool {
    limit > 0 && notional > i128::from(limit) * SCALE
}

/// Notional as a mantissa of 10^-8, rounded down.
fn cash(notional: i128) -> i128 {
    notional / SCALE
}

/// The fee for that amount, rounded towards 0, as i128 division does.
fn fee(notional: i128, ppm: i64) -> i128 {
    cash(notional) * i128::from(ppm) / 1_000_000
}
