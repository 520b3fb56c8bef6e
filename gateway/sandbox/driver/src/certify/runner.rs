//! Runs the steps of one case: instructs the client, acts as the venue, and watches the messages.
//!
//! Requests are here. Next: `session.rs`, `views.rs`, `books.rs` and `random/`, which have the other steps.

use crate::certify::capability::{Capability, NotRun};
use crate::certify::client::Client;
use crate::certify::conduct::Conduct;
use crate::certify::random;
use crate::certify::scenario::{Action, Scenario, Step, Terms};
use crate::controls::{Control, Direction, Port};
use crate::driver::Sandbox;
use crate::proxy::transcript::Transcript;
use crate::wire::{Kind, Message, Protocol};
use anyhow::{Context, bail, ensure};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Interval at which a program's output is read.
const POLL: Duration = Duration::from_millis(5);
/// A step that connects includes the start of the client, or its reconnect interval.
const CONNECT_TIMEOUTS: u32 = 6;

/// An order that the client was told to send.
pub(super) struct Order {
    pub(super) terms: Terms,
    /// Of the order and of the requests about it, oldest first.
    pub(super) cl_ord_ids: Vec<String>,
}

pub(super) struct Runner<'a, 'b> {
    pub(super) sandbox: &'a mut Sandbox,
    pub(super) client: &'a mut Client<'b>,
    pub(super) scenario: &'a Scenario,
    pub(super) protocol: Protocol,
    /// Of one step.
    pub(super) timeout: Duration,
    /// Of the random case.
    pub(super) seed: u64,
    pub(super) stop: &'a AtomicBool,
    pub(super) progress: Progress,
}

#[derive(Default)]
pub(super) struct Progress {
    pub(super) conduct: Conduct,
    pub(super) orders: BTreeMap<String, Order>,
    pub(super) comp_id: Option<String>,
    /// For lack of these, a part of the case was left out.
    pub(super) missing_capabilities: Vec<Capability>,
    is_held: bool,
    /// Numbers in the transcript: of the last checked message, and by direction of the last one
    /// that a step has matched.
    checked: u64,
    pub(super) matched: [u64; 2],
}

impl<'a> Runner<'a, '_> {
    /// Returns the step that fails, and why.
    pub(super) fn run(&mut self) -> Option<(&'a Step, anyhow::Error)> {
        let scenario = self.scenario;
        let mut has_subscribed = false;
        for step in &scenario.steps {
            if let Err(error) = self.run_step(step, has_subscribed) {
                return Some((step, error));
            }
            has_subscribed = matches!(step.action, Action::Subscribe(_));
        }
        None
    }

    pub(super) fn run_step(&mut self, step: &Step, has_subscribed: bool) -> anyhow::Result<()> {
        let timeout = self.timeout;
        if has_subscribed || matches!(step.action, Action::Logon) {
            self.timeout = timeout.saturating_mul(CONNECT_TIMEOUTS);
        }
        let result = self.step(step).and_then(|()| self.check_conduct());
        self.timeout = timeout;
        result
    }

    fn require(&mut self, capability: Capability) -> anyhow::Result<()> {
        ensure!(self.progress.comp_id.is_some(), "no `logon` comes before");
        ensure!(self.client.has(capability)?, NotRun::for_lack_of(&[capability]));
        Ok(())
    }

    fn step(&mut self, step: &Step) -> anyhow::Result<()> {
        match &step.action {
            Action::Logon => self.log_on()?,
            Action::Logout => self.log_out()?,
            Action::SlowLogout => self.log_out_slowly()?,
            Action::Heartbeat => self.await_heartbeat()?,
            Action::Restart => {
                self.require(Capability::Restart)?;
                self.restart_client()?;
            }
            Action::Silence => {
                self.require(Capability::Silence)?;
                self.fall_silent()?;
            }
            Action::Random => random::run(self)?,
            Action::Subscribe(symbol) => {
                let sentence = format!("Subscribe to the book of {symbol}, unless the client has.");
                self.client.instruct(&step.text, &sentence)?;
            }
            Action::Book(symbol) => self.book(symbol)?,
            Action::Resize(symbol) => self.resize(symbol)?,
            Action::Order { label, terms } => {
                let Terms { is_buy, quantity, symbol, price, kind } = terms;
                if let Some(kind) = kind {
                    self.require(Capability::Order(*kind))?;
                }
                let order = Order { terms: terms.clone(), cl_ord_ids: Vec::new() };
                self.progress.orders.insert(label.clone(), order);
                let side = if *is_buy { "buy" } else { "sell" };
                let limit = price.map(|price| format!(", limit {price}")).unwrap_or_default();
                let kind = kind.and(step.text.rsplit(' ').next());
                let kind = kind.map(|word| format!(", {word}")).unwrap_or_default();
                let sentence =
                    format!("Send order {label}: {side} {quantity} {symbol}{limit}{kind}.");
                self.request(step, &sentence, Kind::NewOrder, label)?;
            }
            Action::Replace { label, quantity, price } => {
                let terms = &mut self.order(label).terms;
                terms.quantity = *quantity;
                terms.price = Some(*price);
                let sentence =
                    format!("Replace order {label}: total quantity {quantity}, limit {price}.");
                self.request(step, &sentence, Kind::Replace, label)?;
            }
            Action::Cancel { label } => {
                self.request(step, &format!("Cancel order {label}."), Kind::Cancel, label)?;
            }
            Action::CancelIfOpen { label } => {
                if self.open_at_venue(label)?.0 > 0 {
                    let action = Action::Cancel { label: label.clone() };
                    self.step(&Step { line: step.line, text: format!("cancel {label}"), action })?;
                }
            }
            Action::Position { symbol, expected } => self.position(symbol, *expected)?,
            Action::Report { label, expected } => self.report(label, *expected)?,
            Action::Expect { direction, kind, label } => {
                let names = label.as_ref().map(|label| self.order(label).cl_ord_ids.clone());
                self.expect(*direction, *kind, |message| match (&names, &message.cl_ord_id) {
                    (Some(names), name) => name.as_ref().is_some_and(|name| names.contains(name)),
                    (None, _) => true,
                })?;
            }
            Action::Hold(is_held) => {
                self.faults()?.of(Direction::ToVenue).is_held = *is_held;
                self.progress.is_held = *is_held;
                self.sandbox.settle()?;
            }
            Action::TestRequest => self.test_request()?,
            Action::Control(Control::VenueLogout { session: None }) => self.log_client_out()?,
            Action::Control(control) => {
                let mut control = control.clone();
                if let Control::Fill { order: Some(label), .. }
                | Control::VenueCancel { order: Some(label), .. } = &mut control
                {
                    let first = self.order(label).cl_ord_ids.first().cloned();
                    let id = self.order_id(label).map(|id| id.to_string());
                    *label = id.or(first).context("the client has not sent it")?;
                }
                self.sandbox.execute(control)?;
            }
        }
        Ok(())
    }

    fn order(&mut self, label: &str) -> &mut Order {
        self.progress.orders.get_mut(label).expect("labels are checked with the scenario")
    }

    /// The messages of order entry.
    pub(super) fn transcript(&self) -> &Transcript {
        &self.sandbox.proxy.lanes[Port::OrderEntry as usize].transcript
    }

    pub(super) fn order_id(&self, label: &str) -> Option<u64> {
        let name = self.progress.orders[label].cl_ord_ids.first();
        let messages = self.transcript().after(0).map(|entry| &entry.message);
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
        let order_id = self.order_id(label);
        let terms = self.order(label).terms.clone();
        let instrument = match self.protocol {
            Protocol::Fix => terms.symbol.clone(),
            Protocol::Sbe => self.sandbox.market.instrument(&terms.symbol)?.number.to_string(),
        };
        let replaced: Vec<String> = (self.transcript().after(0))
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
            ("price", kind == Kind::Cancel || terms.price.is_none() || sent.price == terms.price),
            (
                "order kind",
                kind != Kind::NewOrder
                    || terms.kind.is_none_or(|kind| sent.order_kinds.contains(&kind)),
            ),
        ];
        if let Some((field, _)) = checks.into_iter().find(|(_, is_right)| !is_right) {
            bail!("the request has the wrong {field}: {}", sent.text);
        }
        names.extend(sent.cl_ord_id);
        self.sandbox.settle()
    }

    /// Waits for a message after the last matched one of its direction.
    pub(super) fn expect(
        &mut self,
        direction: Direction,
        kind: Kind,
        is_it: impl Fn(&Message) -> bool,
    ) -> anyhow::Result<Message> {
        let sender = if direction == Direction::ToVenue { "client" } else { "venue" };
        let missing = format!("the {sender} has sent no {kind}");
        self.wait(&missing, |runner| Ok(runner.find(direction, kind, &is_it)))
    }

    pub(super) fn find(
        &mut self,
        to: Direction,
        kind: Kind,
        is_it: impl Fn(&Message) -> bool,
    ) -> Option<Message> {
        let matched = &mut self.progress.matched[to as usize];
        let entry = (self.sandbox.proxy.lane(Port::OrderEntry).transcript.after(*matched)).find(
            |entry| (entry.direction, entry.message.kind) == (to, kind) && is_it(&entry.message),
        )?;
        *matched = entry.number;
        Some(entry.message.clone())
    }

    /// Runs the sandbox until `look` finds something. `missing` is the error after the timeout.
    pub(super) fn wait<T>(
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

    /// Runs the sandbox for this time.
    pub(super) fn pause(&mut self, time: Duration) -> anyhow::Result<()> {
        let begun = Instant::now();
        let timeout = std::mem::replace(&mut self.timeout, Duration::MAX);
        self.wait("", |_| Ok((begun.elapsed() >= time).then_some(())))?;
        self.timeout = timeout;
        Ok(())
    }

    pub(super) fn check_conduct(&mut self) -> anyhow::Result<()> {
        for entry in
            self.sandbox.proxy.lane(Port::OrderEntry).transcript.after(self.progress.checked)
        {
            self.progress.checked = entry.number;
            self.progress.conduct.check(entry, self.scenario)?;
        }
        Ok(())
    }
}
