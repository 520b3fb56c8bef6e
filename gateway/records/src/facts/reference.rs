//! Instruments, accounts and sessions, auctions, and what the operator did.

use crate::facts::money::{Moment, assets_of};
use crate::facts::tables::{ACCOUNTS, AUCTIONS, INSTRUMENTS, OPERATOR_ACTIONS, SESSIONS};
use crate::facts::{Changes, Value};
use engine::{Engine, Event};
use marketdata::BookMessage;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::market_data as md;

/// How much of the reference data is in the tables.
#[derive(Debug, Default)]
pub struct Known {
    instruments: usize,
    accounts: u32,
    sessions: usize,
}

impl Known {
    /// Adds everything that is new, or everything after a definition.
    pub fn update(&mut self, to: &mut Changes, engine: &Engine, is_defined: bool) {
        if is_defined {
            *self = Self::default();
        }
        self.add_new(to, engine, |_, _| {});
    }

    /// Adds everything that is new. `on_chunk` may remove rows, to bound memory.
    pub(crate) fn add_new(
        &mut self,
        to: &mut Changes,
        engine: &Engine,
        mut on_chunk: impl FnMut(&mut Changes, &Engine),
    ) {
        for at in self.instruments..engine.instruments().len() {
            instrument(to, engine, at as u32 + 1);
        }
        for at in self.accounts..engine.risk().accounts().count() {
            account(to, engine, at);
            on_chunk(to, engine);
        }
        for at in self.sessions..engine.sessions().len() {
            session(to, engine, at);
        }
        self.instruments = engine.instruments().len();
        self.accounts = engine.risk().accounts().count();
        self.sessions = engine.sessions().len();
    }
}

/// The row that a command may have changed, if it is a definition.
pub(crate) fn definition(to: &mut Changes, engine: &Engine, command: &[u8]) {
    if let Some(at) =
        j::InstrumentDefine::read(command).ok().and_then(|d| engine.find_instrument(&d.symbol))
    {
        instrument(to, engine, at.number());
    } else if let Some(at) =
        j::SessionDefine::read(command).ok().and_then(|d| engine.find_session(&d.comp_id))
    {
        session(to, engine, at.place());
    } else if let Ok(d) = j::AccountDefine::read(command)
        && let Some(at) = engine.risk().find_account(d.firm.get(), &d.account)
    {
        account(to, engine, at);
    }
}

fn account(to: &mut Changes, engine: &Engine, at: u32) {
    let account = engine.risk().accounts().get(at);
    let firm = engine.risk().accounts().firm(account.firm).number;
    to.add(
        &ACCOUNTS,
        vec![
            (i64::from(at) + 1).into(),
            firm.into(),
            (&account.name).into(),
            u64::from(account.funded).into(),
        ],
    );
}

fn session(to: &mut Changes, engine: &Engine, at: usize) {
    let session = &engine.sessions()[at];
    to.add(
        &SESSIONS,
        vec![
            (at as u64 + 1).into(),
            (&session.comp_id).into(),
            format!("{:?}", session.protocol).into(),
            session.firm.into(),
            (&session.account).into(),
        ],
    );
}

/// The instrument whose public data an event has changed.
pub fn published(event: &Event) -> Option<u32> {
    if let Some(message) = BookMessage::decode(event.message()) {
        return Some(message.instrument());
    }
    let trade = event.get::<md::Trade>().map(|m| m.instrument);
    let number = trade.or_else(|| event.get::<md::TradingStatus>().map(|m| m.instrument));
    number.map(|number| number.get())
}

/// An instrument as it is now.
pub fn instrument(to: &mut Changes, engine: &Engine, number: u32) {
    let at = number - 1;
    let (i, money) = (&engine.instruments()[at as usize], engine.risk().instrument(at));
    let [base, quote] =
        assets_of(engine, at).map(|name| String::from_utf8_lossy(name).into_owned());
    to.add(
        &INSTRUMENTS,
        vec![
            number.into(),
            (&i.symbol).into(),
            base.into(),
            quote.into(),
            money.tick_size.into(),
            money.lot_size.into(),
            format!("{:?}", i.phase).into(),
            engine.seq().into(),
        ],
    );
}

/// The result of an auction.
pub fn auction(to: &mut Changes, at: Moment, m: &md::AuctionResult) {
    to.add(
        &AUCTIONS,
        vec![
            at.seq.into(),
            m.instrument.get().into(),
            at.time.into(),
            m.price.get().into(),
            m.qty.get().into(),
        ],
    );
}

/// A command that no client has sent.
pub fn operator_action(to: &mut Changes, at: Moment, command: &[u8]) {
    let mut text = String::new();
    if j::describe(command, &mut text).is_err() {
        return;
    }
    let (name, fields) = text.split_once(' ').unwrap_or((&text, ""));
    let (name, fields): (Value, Value) = (name.to_owned().into(), fields.to_owned().into());
    to.add(&OPERATOR_ACTIONS, vec![at.seq.into(), at.time.into(), name, fields]);
}
