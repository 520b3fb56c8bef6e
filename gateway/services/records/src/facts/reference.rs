//! Instruments, accounts, sessions and trading days, auctions, and what the operator did.

use crate::facts::money::{Moment, assets_of};
use crate::facts::tables::{Account, Auction, Instrument, Numbering, OperatorAction, Session};
use crate::facts::{Changes, days, text_of};
use admin::order_numbers::OrderNumbers;
use engine::{Engine, Event};
use marketdata::BookMessage;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::market_data as md;
use sbe_schemas::types::AdminResult;
use std::borrow::BorrowMut;

/// How much of the reference data is in the tables.
#[derive(Debug, Default)]
pub struct Known {
    instruments: usize,
    accounts: u32,
    sessions: usize,
    day_ends_ns: u64,
    numbers: Option<OrderNumbers>,
    /// A migrated database lacks the expiry times.
    may_lack_expiries: bool,
}

impl Known {
    /// For tables that have this state.
    pub(crate) fn of(engine: &Engine) -> Self {
        Self {
            instruments: engine.instruments().len(),
            accounts: engine.risk().accounts().count(),
            sessions: engine.sessions().len(),
            // A migrated database has no trading day yet.
            day_ends_ns: 0,
            numbers: None,
            may_lack_expiries: true,
        }
    }

    /// Adds everything that is new, or everything after a definition.
    pub fn update(&mut self, to: &mut Changes, engine: &Engine, is_defined: bool) {
        if is_defined {
            *self = Self::default();
        }
        self.add_new(to, engine, |_, _| {});
    }

    /// Adds everything that is new. `on_chunk` may remove rows, to bound memory.
    pub(crate) fn add_new<T: BorrowMut<Changes>>(
        &mut self,
        to: &mut T,
        engine: &Engine,
        mut on_chunk: impl FnMut(&mut T, &Engine),
    ) {
        let known = (0..self.instruments).take_while(|_| self.may_lack_expiries);
        let expiring = known.filter(|at| engine.admin().expiry_time(*at).is_some());
        for at in expiring.chain(self.instruments..engine.instruments().len()) {
            instrument(to.borrow_mut(), engine, at as u32 + 1);
        }
        for at in self.accounts..engine.risk().accounts().count() {
            account(to.borrow_mut(), engine, at);
            on_chunk(to, engine);
        }
        let to = to.borrow_mut();
        for at in self.sessions..engine.sessions().len() {
            session(to, engine, at);
        }
        if self.day_ends_ns != engine.day_ends() {
            days::planned(to, engine);
        }
        let numbers = OrderNumbers::of(Some(engine));
        if self.numbers != Some(numbers) {
            to.push(Numbering {
                one: 1,
                slots: numbers.slots,
                partition_bits: numbers.partition_bits,
            });
        }
        let day_ends_ns = engine.day_ends();
        let numbers = Some(numbers);
        *self = Self { day_ends_ns, numbers, may_lack_expiries: false, ..Self::of(engine) };
    }
}

/// The row that a command may have changed, if it is a definition.
pub(crate) fn definition(to: &mut Changes, engine: &Engine, command: &[u8]) {
    let renamed = || j::InstrumentRename::read(command).map(|rename| rename.symbol);
    let symbol = j::InstrumentDefine::read(command).map(|d| d.symbol).or_else(|_| renamed());
    let found = symbol.ok().and_then(|symbol| engine.find_instrument(&symbol));
    let number = j::ExpirySet::read(command).map(|set| set.instrument.get());
    let number =
        number.or_else(|_| j::InstrumentArchive::read(command).map(|it| it.instrument.get()));
    let number =
        number.ok().filter(|it| (1..=engine.instruments().len()).contains(&(*it as usize)));
    if let Some(number) = found.map(|at| at.number()).or(number) {
        instrument(to, engine, number);
        to.instruments.insert(number);
    } else if let Ok(rename) = j::AssetRename::read(command) {
        for at in 0..engine.instruments().len() as u32 {
            let pair = engine.risk().instrument(at);
            if [pair.base, pair.quote].contains(&rename.asset) {
                instrument(to, engine, at + 1);
            }
        }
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
    to.push(Account {
        account: i64::from(at) + 1,
        firm: engine.risk().accounts().firm(account.firm).number,
        name: text_of(&account.name),
        funded: account.funded,
        changed_seq: engine.seq(),
    });
}

fn session(to: &mut Changes, engine: &Engine, at: usize) {
    let session = &engine.sessions()[at];
    to.push(Session {
        session: at as u64 + 1,
        comp_id: text_of(&session.comp_id),
        protocol: session.protocol.schema_name().into(),
        firm: session.firm,
        account: text_of(&session.account),
        changed_seq: engine.seq(),
    });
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
    let i = &engine.instruments()[at as usize];
    let money = engine.risk().instrument(at);
    let [base, quote] = assets_of(engine, at).map(text_of);
    to.push(Instrument {
        instrument: number,
        symbol: text_of(&i.symbol),
        base,
        quote,
        tick_e8: money.tick_size,
        lot_e8: money.lot_size,
        phase: i.phase.schema_name().into(),
        changed_seq: engine.seq(),
        expires_ns: Some(engine.admin().expiry_time(at as usize).unwrap_or(0)),
        archived: Some(engine.admin().is_archived(at as usize)),
    });
}

/// The result of an auction.
pub fn auction(to: &mut Changes, at: Moment, m: &md::AuctionResult) {
    exact_auction(to, at, m, None);
}

/// The same with the total that has preceded it, if its quantity exceeds 64 bits.
pub(crate) fn exact_auction(
    to: &mut Changes,
    at: Moment,
    m: &md::AuctionResult,
    total: Option<i128>,
) {
    let quantity_e8 = Some(m.qty.get()).filter(|qty| *qty != i64::MAX);
    to.push(Auction {
        seq: at.seq,
        instrument: m.instrument.get(),
        time_ns: at.time,
        price_e8: m.price.get(),
        quantity_e8,
        volume_e8: quantity_e8.map(i128::from).or(total),
    });
}

/// The same with its result.
pub(crate) fn finished_action(
    to: &mut Changes,
    at: Moment,
    command: &[u8],
    result: Option<AdminResult>,
) {
    let mut text = String::new();
    j::describe(command, &mut text).expect("a String takes any text");
    // A command of an earlier version keeps its row.
    let text = [" partition=0", " keepGoodTill=False", " isDirect=False"]
        .iter()
        .fold(&*text, |text, unset| text.strip_suffix(unset).unwrap_or(text));
    let (name, fields) = text.split_once(' ').unwrap_or((text, ""));
    to.push(OperatorAction {
        seq: at.seq,
        time_ns: at.time,
        command: name.into(),
        fields: fields.into(),
        result: result.map(|result| result.schema_name().into()),
    });
}
