//! Executes a control. It sees everything that clients have sent before, and its reports have been
//! written to their connections when it returns, unless they are delayed.

use crate::controls::{Control, Target};
use crate::driver::Sandbox;
use crate::grid::Fineness;
use crate::listing;
use crate::market::Instrument;
use crate::proxy::faults::Fault;
use crate::proxy::rejects::Reason;
use crate::values::format_time;
use admin::command::{Command, Uncross};
use admin::reference::Phase;
use admin::request::{Bust, SetPhase};
use anyhow::{Context, bail};
use serde_json::{Value, json};

impl Sandbox {
    pub(crate) fn execute(&mut self, control: Control) -> anyhow::Result<Value> {
        self.venue.holds_market_data = true;
        let result = self.settle().and_then(|()| self.dispatch(control));
        self.venue.holds_market_data = false;
        self.settle()?;
        result
    }

    fn dispatch(&mut self, control: Control) -> anyhow::Result<Value> {
        let now_ns = self.venue.now_ns();
        if let Some(name) = control.session() {
            self.members.adopt(&self.venue, &name)?;
        }
        match control {
            Control::Status {} => return Ok(self.status()),
            Control::Reset {} => self.reset()?,
            Control::Stop {} => {} // The main loop ends after the response.
            Control::Advance { time } => {
                self.advance(&time)?;
                return Ok(json!({"time": format_time(self.venue.now_ns())}));
            }
            Control::Step { count } => {
                return self.control_replay(|replay, venue| replay.step(venue, count.into()));
            }
            Control::Speed { speed } => {
                return self.control_replay(|replay, _| {
                    replay.set_speed(speed);
                    Ok(())
                });
            }
            Control::Price { symbol, price } => {
                let fineness = if self.options.lenient { Fineness::Open } else { Fineness::Fine };
                listing::list(
                    &mut self.venue,
                    &self.members,
                    &mut self.market,
                    &symbol,
                    price,
                    fineness,
                )?;
                self.market.move_to(&symbol, price, now_ns)?;
                self.proxy.leniency.on_price(&symbol);
                return Ok(self.market.status()[&symbol].take());
            }
            Control::Market { symbol, spread, volatility, trades_per_minute } => {
                self.market.set_behaviour(
                    &symbol,
                    [spread, volatility, trades_per_minute],
                    now_ns,
                )?;
                self.market.step(now_ns)?;
                return Ok(self.market.status()[&symbol].take());
            }
            Control::Fill { quantity, order, session } => {
                return self.fill(session.as_deref(), order.as_deref(), quantity);
            }
            Control::Reject { count, reason, session } => {
                let reason = Reason::of_order(reason.as_deref().unwrap_or("BlockedSession"))?;
                self.reject(count, reason, session.as_deref())?;
            }
            Control::CancelReject { count, reason, session } => {
                let reason = Reason::of_cancel(reason.as_deref().unwrap_or("Halted"))?;
                self.reject(count, reason, session.as_deref())?;
            }
            Control::VenueCancel { order, session } => {
                return self.cancel(session.as_deref(), order.as_deref());
            }
            Control::VenueLogout { session } => self.log_out(session)?,
            Control::HttpError { status, count, executed, session } => {
                self.http_error(status, count, executed, session.as_deref())?;
            }
            Control::Bust { trade, back, session } => {
                return self.bust(trade, back, session.as_deref());
            }
            Control::Halt { symbol } => self.halt(symbol.as_deref())?,
            Control::Resume { symbol } => self.resume(symbol.as_deref())?,
            Control::Delay { duration, direction, session, service } => {
                self.delay(duration, direction, &Target { session, service })?;
            }
            Control::Disconnect(target) => self.disconnect(&target)?,
            Control::Split { bytes, session, service } => {
                self.split(bytes, &Target { session, service })?;
            }
            Control::Gap(messages) => self.set_fault(Fault::Dropped, &messages)?,
            Control::Duplicate(messages) => self.set_fault(Fault::Duplicated, &messages)?,
            Control::Garble(messages) => self.set_fault(Fault::Garbled, &messages)?,
            Control::FeedDrop(packets) => self.feed.drop_packets(packets.line, packets.count),
            Control::FeedReorder(packets) => self.feed.reorder_packets(packets.line, packets.count),
            Control::Member { name, protocol } => {
                self.admit(&name, protocol)?;
                return Ok(self.status()["sessions"][&name].take());
            }
            Control::Messages { after, session, service } => {
                return self.messages(after, &Target { session, service });
            }
        }
        Ok(json!({}))
    }

    fn halt(&mut self, symbol: Option<&str>) -> anyhow::Result<()> {
        for instrument in self.select(symbol, |phase| phase != Phase::Closed)? {
            if instrument.phase != Some(Phase::Halted) {
                self.set_phase(instrument.symbol, Phase::Halted)?;
            }
        }
        Ok(())
    }

    fn resume(&mut self, symbol: Option<&str>) -> anyhow::Result<()> {
        for instrument in self.select(symbol, |phase| phase == Phase::Halted)? {
            let symbol = instrument.symbol;
            if instrument.phase == Some(Phase::Halted) {
                self.venue.resume(&symbol)?;
            } else {
                self.set_phase(symbol, Phase::Continuous)?;
            }
        }
        self.market.step(self.venue.now_ns())
    }

    /// The named instrument, or else all in certain phases.
    fn select(
        &mut self,
        symbol: Option<&str>,
        is_in: fn(Phase) -> bool,
    ) -> anyhow::Result<Vec<Instrument>> {
        Ok(match symbol {
            Some(symbol) => vec![self.market.instrument(symbol)?],
            None => self
                .market
                .instruments()?
                .into_iter()
                .filter(|it| it.phase.is_some_and(is_in))
                .collect(),
        })
    }

    fn set_phase(&self, instrument: String, phase: Phase) -> anyhow::Result<()> {
        let response = self.venue.command(Command::Phase(SetPhase { instrument, phase }))?;
        if response.warnings.is_empty() {
            return Ok(());
        }
        // The sandbox is its own operator, so it releases an auction outside its range.
        for row in self.venue.show("instruments")? {
            if let (Some(symbol), Some(price)) =
                (row["symbol"].as_str(), row["extendedPrice"].as_str())
            {
                self.venue.command(Command::Uncross(Uncross {
                    instrument: symbol.into(),
                    price: price.into(),
                }))?;
            }
        }
        Ok(())
    }

    fn bust(
        &mut self,
        trade: Option<u64>,
        back: usize,
        session: Option<&str>,
    ) -> anyhow::Result<Value> {
        let trade_id = match trade {
            Some(_) if session.is_some() || back > 0 => bail!("give `trade` alone"),
            Some(trade_id) => trade_id,
            None => *(self.members.find(session)?.trade_ids.iter().nth_back(back))
                .context("no such trade of the session is known; give the trade's ID")?,
        };
        self.venue.command(Command::Bust(Bust { trade_id }))?;
        self.members.forget_trade(trade_id);
        Ok(json!({"trade_id": trade_id}))
    }
}
