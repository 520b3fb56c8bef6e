//! Runs the steps of one case: instructs the client, acts as the venue, and watches the messages.

use crate::certify::client::Client;
use crate::certify::conduct::Conduct;
use crate::certify::scenario::{Action, Scenario, Step, Terms, quantities};
use crate::controls::{Control, Direction};
use crate::driver::Sandbox;
use crate::values::Decimal;
use crate::wire::{Kind, Message, Protocol};
use anyhow::{Context, bail, ensure};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Interval at which a program's output is read, and at which a wrong report is requested again.
const POLL: Duration = Duration::from_millis(5);
const REPORT_INTERVAL: Duration = Duration::from_millis(20);
/// The first step also includes the start of the client.
const START_TIMEOUTS: u32 = 6;
/// Half seconds of silence before a test request must have come.
const SILENT_STEPS_MAX: u32 = 4 * 3600;

/// An order that the client was told to send.
struct Order {
    terms: Terms,
    /// Of the order and of the requests about it, oldest first.
    cl_ord_ids: Vec<String>,
}

pub(super) struct Runner<'a, 'b> {
    pub(super) sandbox: &'a mut Sandbox,
    pub(super) client: &'a mut Client<'b>,
    pub(super) scenario: &'a Scenario,
    pub(super) protocol: Protocol,
    /// Of one step.
    pub(super) timeout: Duration,
    pub(super) stop: &'a AtomicBool,
    pub(super) progress: Progress,
}

#[derive(Default)]
pub(super) struct Progress {
    conduct: Conduct,
    orders: BTreeMap<String, Order>,
    comp_id: Option<String>,
    is_held: bool,
    /// Numbers in the transcript: of the last checked message, and by direction of the last one
    /// that a step has matched.
    checked: u64,
    matched: [u64; 2],
}

impl<'a> Runner<'a, '_> {
    /// Returns the step that fails, and why.
    pub(super) fn run(&mut self) -> Option<(&'a Step, anyhow::Error)> {
        let (timeout, scenario) = (self.timeout, self.scenario);
        for step in &scenario.steps {
            let is_starting = self.progress.comp_id.is_none();
            self.timeout = timeout.saturating_mul(if is_starting { START_TIMEOUTS } else { 1 });
            if let Err(error) = self.step(step).and_then(|()| self.check_conduct()) {
                return Some((step, error));
            }
        }
        None
    }

    fn step(&mut self, step: &Step) -> anyhow::Result<()> {
        match &step.action {
            Action::Logon => {
                self.client.instruct(&step.text, "Log on, unless the client has done so.")?;
                self.wait("the client has not logged on", |runner| {
                    Ok(runner.find(Direction::ToClient, Kind::Logon, |_| true))
                })?;
                let logon = self.sandbox.proxy.transcript.after(0).last();
                self.progress.comp_id = logon.map(|entry| entry.session.clone());
            }
            Action::Logout => {
                self.progress.conduct.may_leave = true;
                self.client.instruct(&step.text, "Log out.")?;
                self.expect(Direction::ToVenue, Kind::Logout, |_| true)?;
            }
            Action::Order { label, terms } => {
                let Terms { is_buy, quantity, symbol, price } = terms;
                let order = Order { terms: terms.clone(), cl_ord_ids: Vec::new() };
                self.progress.orders.insert(label.clone(), order);
                let side = if *is_buy { "buy" } else { "sell" };
                let sentence =
                    format!("Send order {label}: {side} {quantity} {symbol}, limit {price}.");
                self.request(step, &sentence, Kind::NewOrder, label)?;
            }
            Action::Replace { label, quantity, price } => {
                let terms = &mut self.order(label).terms;
                (terms.quantity, terms.price) = (*quantity, *price);
                let sentence =
                    format!("Replace order {label}: total quantity {quantity}, limit {price}.");
                self.request(step, &sentence, Kind::Replace, label)?;
            }
            Action::Cancel { label } => {
                self.request(step, &format!("Cancel order {label}."), Kind::Cancel, label)?;
            }
            Action::Report { label, expected } => self.report(label, *expected)?,
            Action::Expect { direction, kind, label } => {
                let names = label.as_ref().map(|label| self.order(label).cl_ord_ids.clone());
                self.expect(*direction, *kind, |message| match (&names, &message.cl_ord_id) {
                    (Some(names), name) => name.as_ref().is_some_and(|name| names.contains(name)),
                    (None, _) => true,
                })?;
            }
            Action::Hold(is_held) => {
                let comp_id = self.progress.comp_id.as_ref().context("no `logon` comes before")?;
                self.sandbox.proxy.faults(comp_id).of(Direction::ToVenue).is_held = *is_held;
                self.progress.is_held = *is_held;
                self.sandbox.settle()?;
            }
            Action::TestRequest => self.test_request()?,
            Action::Control(control) => {
                let mut control = control.clone();
                if let Control::Fill { order: Some(label), .. } = &mut control {
                    *label =
                        self.order_id(label).context("the venue has not accepted it")?.to_string();
                }
                self.sandbox.execute(control)?;
            }
        }
        Ok(())
    }

    fn order(&mut self, label: &str) -> &mut Order {
        self.progress.orders.get_mut(label).expect("labels are checked with the scenario")
    }

    fn order_id(&self, label: &str) -> Option<u64> {
        let name = self.progress.orders[label].cl_ord_ids.first();
        let messages = self.sandbox.proxy.transcript.after(0).map(|entry| &entry.message);
        messages
            .filter(|it| it.kind == Kind::Accepted)
            .find(|it| it.cl_ord_id.as_ref() == name)?
            .order_id
    }

    /// Has the client send a request, and compares that with the order's terms.
    fn request(
        &mut self,
        step: &Step,
        sentence: &str,
        kind: Kind,
        label: &str,
    ) -> anyhow::Result<()> {
        self.progress.conduct.requests_due += 1;
        self.client.instruct(&step.text, sentence)?;
        let known: Vec<String> =
            self.progress.orders.values().flat_map(|order| order.cl_ord_ids.clone()).collect();
        let is_new =
            |message: &Message| message.cl_ord_id.as_ref().is_none_or(|id| !known.contains(id));
        let sent = match self.progress.is_held {
            false => self.expect(Direction::ToVenue, kind, is_new)?,
            true => self.wait(&format!("the client has sent no {kind}"), |runner| {
                Ok(runner
                    .sandbox
                    .proxy
                    .waiting_for_venue()
                    .find(|it| it.kind == kind && is_new(it)))
            })?,
        };
        let (order_id, terms) = (self.order_id(label), self.order(label).terms.clone());
        let instrument = match self.protocol {
            Protocol::Fix => terms.symbol.clone(),
            Protocol::Sbe => self.sandbox.market.instrument(&terms.symbol)?.number.to_string(),
        };
        let replaced: Vec<String> = (self.sandbox.proxy.transcript.after(0))
            .filter(|entry| entry.message.kind == Kind::Replaced)
            .filter_map(|entry| entry.message.cl_ord_id.clone())
            .collect();
        let names = &mut self.order(label).cl_ord_ids;
        // The venue also accepts a ClOrdID that a replace has superseded. FIX does not.
        let current = &names[names.iter().rposition(|name| replaced.contains(name)).unwrap_or(0)..];
        let is_about_it = sent.orig_cl_ord_id.as_ref().is_some_and(|name| current.contains(name))
            || sent.order_id.is_some() && sent.order_id == order_id;
        let checks = [
            ("order", kind == Kind::NewOrder || is_about_it),
            ("instrument", sent.instrument.as_ref().is_none_or(|named| *named == instrument)),
            ("side", sent.is_buy.is_none_or(|is_buy| is_buy == terms.is_buy)),
            ("quantity", kind == Kind::Cancel || sent.quantity == Some(terms.quantity)),
            ("price", kind == Kind::Cancel || sent.price == Some(terms.price)),
        ];
        if let Some((field, _)) = checks.into_iter().find(|(_, is_right)| !is_right) {
            bail!("the request has the wrong {field}: {}", sent.text);
        }
        names.extend(sent.cl_ord_id);
        self.sandbox.settle()
    }

    /// Asks until the client's view of an order is right. It may still be reading its reports.
    fn report(&mut self, label: &str, expected: Option<(Decimal, Decimal)>) -> anyhow::Result<()> {
        let sentence = format!("Type what the client shows for order {label}: filled=N open=N");
        let begun = Instant::now();
        loop {
            self.client.instruct(&format!("report {label}"), &sentence)?;
            let missing = format!("the client has printed no `report {label} filled=N open=N`");
            let line = self.wait(&missing, |runner| runner.client.response(label))?;
            let (filled, open) = match quantities(&line.split_whitespace().collect::<Vec<_>>()) {
                Err(_) if self.client.is_person() => continue,
                read => {
                    read.with_context(|| format!("the client has printed `{}`", line.trim()))?
                }
            };
            let is_right = match expected {
                Some(expected) => (filled, open) == expected,
                None => open == self.open_at_venue(label)?,
            };
            if is_right {
                return Ok(());
            }
            let may_catch_up = !self.client.is_person() && begun.elapsed() < self.timeout;
            ensure!(may_catch_up, "the client reports filled={filled} open={open}");
            let asked = Instant::now();
            self.wait("", |_| Ok((asked.elapsed() >= REPORT_INTERVAL).then_some(())))?;
        }
    }

    fn open_at_venue(&mut self, label: &str) -> anyhow::Result<Decimal> {
        self.sandbox.settle()?;
        let comp_id = self.progress.comp_id.as_ref().context("no `logon` comes before")?;
        let (order_id, orders) = (self.order_id(label), self.sandbox.open_orders(comp_id)?);
        let order = orders.iter().find(|order| Some(order.order_id) == order_id);
        Ok(order.map_or(Decimal(0), |order| Decimal(order.quantity.0 - order.filled.0)))
    }

    /// Lets time pass until the venue asks whether the client is there, and waits for the response.
    fn test_request(&mut self) -> anyhow::Result<()> {
        self.sandbox.settle()?;
        let before = self.sandbox.proxy.transcript.after(0).last().map_or(0, |entry| entry.number);
        self.progress.matched = [before; 2];
        for _ in 0..SILENT_STEPS_MAX {
            self.sandbox.skip_silence()?;
            if let Some(request) = self.find(Direction::ToClient, Kind::TestRequest, |_| true) {
                self.progress.matched = [self.progress.matched[Direction::ToClient as usize]; 2];
                let is_response = |message: &Message| message.test_req_id == request.test_req_id;
                let missing = "no response to the test request, with its TestReqID in FIX,";
                let response = self.wait(missing, |runner| {
                    Ok(runner.find(Direction::ToVenue, Kind::Heartbeat, is_response))
                });
                return response.map(drop);
            }
        }
        bail!("the venue has sent no test request; the heartbeat interval must be below an hour")
    }

    /// Waits for a message after the last matched one of its direction.
    fn expect(
        &mut self,
        direction: Direction,
        kind: Kind,
        is_it: impl Fn(&Message) -> bool,
    ) -> anyhow::Result<Message> {
        let sender = if direction == Direction::ToVenue { "client" } else { "venue" };
        let missing = format!("the {sender} has sent no {kind}");
        self.wait(&missing, |runner| Ok(runner.find(direction, kind, &is_it)))
    }

    fn find(
        &mut self,
        to: Direction,
        kind: Kind,
        is_it: impl Fn(&Message) -> bool,
    ) -> Option<Message> {
        let matched = &mut self.progress.matched[to as usize];
        let entry = (self.sandbox.proxy.transcript.after(*matched)).find(|entry| {
            (entry.direction, entry.message.kind) == (to, kind) && is_it(&entry.message)
        })?;
        *matched = entry.number;
        Some(entry.message.clone())
    }

    /// Runs the sandbox until `look` finds something. `missing` is the error after the timeout.
    fn wait<T>(
        &mut self,
        missing: &str,
        mut look: impl FnMut(&mut Self) -> anyhow::Result<Option<T>>,
    ) -> anyhow::Result<T> {
        let begun = Instant::now();
        loop {
            if let Some(found) = look(self)? {
                return Ok(found);
            }
            self.client.check(self.progress.conduct.may_leave)?;
            self.check_conduct()?;
            ensure!(!self.stop.load(Ordering::Relaxed), "interrupted");
            ensure!(begun.elapsed() < self.timeout, "{missing} within {:?}", self.timeout);
            self.sandbox.turn(POLL)?;
        }
    }

    fn check_conduct(&mut self) -> anyhow::Result<()> {
        for entry in self.sandbox.proxy.transcript.after(self.progress.checked) {
            self.progress.checked = entry.number;
            self.progress.conduct.check(entry, self.scenario)?;
        }
        Ok(())
    }
}
