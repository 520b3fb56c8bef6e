//! Validates definitions against the state.
//!
//! The engine runs a [`Validator`] on each step of an admin request before applying it. The leader,
//! `--dry-run` and `portcullis check` run one over a whole request, so all of them agree.

use crate::limits::Limits;
use crate::log::Rules;
use crate::rules::definitions::suits_its_price_range;
use crate::rules::session::inbound::Inbound;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::instrument::{Instrument, NARROW_TICKS_MAX, TICKS_MAX};
use crate::state::market::steps::Steps;
use crate::state::risk::assets::assign_code;
use crate::state::risk::units::BOOK_LOTS_MAX;
use crate::state::sessions::session::firm_of;
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, EntityKind};
use std::collections::{BTreeMap, BTreeSet};

/// Reference data that does not fit the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReferenceDataError {
    /// The assets of a known instrument differ, or, under earlier rules, its tick, lot or range of
    /// prices. Existing orders and balances are stored in these units.
    InstrumentChanged {
        /// Symbol.
        symbol: String,
    },
    /// The open quantity of a full book would exceed 64 bits.
    QuantityTooLarge {
        /// Symbol.
        symbol: String,
    },
    /// An account has a position that is not a multiple of the new lot.
    PositionNotWhole {
        /// Symbol.
        symbol: String,
    },
    /// Prices of 0 or below, together with settlement in assets or a distance as a share of the
    /// price.
    NegativePrices {
        /// Symbol.
        symbol: String,
    },
    /// The price of one lot at one tick is not a multiple of 10^-8, and the rules of the log, which
    /// an earlier program of the cluster follows, settle no such trades.
    NotPayable {
        /// Symbol.
        symbol: String,
    },
    /// Tick or lot is not positive, or the instrument would have too many prices.
    PricesOutOfRange {
        /// Symbol.
        symbol: String,
    },
    /// More accounts than the partition has room for, including those of sessions.
    TooManyAccounts {
        /// The limit.
        max: usize,
    },
    /// The firm of a session has accounts, and the session names another one. It would get an
    /// account without the limits and balances of the others.
    UnknownAccount {
        /// CompID of the session.
        session: String,
        /// The account that it names.
        account: String,
    },
    /// More instruments than the partition has room for.
    TooManyInstruments {
        /// The limit.
        max: usize,
    },
    /// More sessions than the partition has room for.
    TooManySessions {
        /// The limit.
        max: usize,
    },
    /// More sessions and firms with restricted permissions than the partition has room for.
    TooManyPermissions {
        /// The limit.
        max: usize,
    },
    /// More assets than the partition has room for.
    TooManyAssets {
        /// The limit.
        max: usize,
    },
    /// A limit would fall below what is in use.
    LimitBelowUse {
        /// Its name.
        limit: &'static str,
        /// The amount in use.
        used: usize,
    },
    /// `funded` would change while the account has open orders, before rules 23.
    AccountHasOrders,
    /// The tick table or the asset of the fees would change, or the lowest price would rise, while
    /// the instrument has open orders.
    InstrumentHasOrders {
        /// Symbol.
        symbol: String,
    },
    /// A short name is the code of another asset. Before rules 14, a long name can have that code,
    /// too.
    AssetCodeTaken {
        /// The name.
        asset: String,
    },
}

impl ReferenceDataError {
    pub(crate) fn result(&self) -> AdminResult {
        match self {
            Self::InstrumentChanged { .. }
            | Self::PositionNotWhole { .. }
            | Self::LimitBelowUse { .. }
            | Self::InstrumentHasOrders { .. }
            | Self::AccountHasOrders => AdminResult::InUse,
            Self::AssetCodeTaken { .. } => AdminResult::AlreadyExists,
            Self::QuantityTooLarge { .. }
            | Self::NegativePrices { .. }
            | Self::NotPayable { .. }
            | Self::PricesOutOfRange { .. } => AdminResult::OutOfRange,
            Self::UnknownAccount { .. } => AdminResult::UnknownAccount,
            Self::TooManyAccounts { .. }
            | Self::TooManyInstruments { .. }
            | Self::TooManySessions { .. }
            | Self::TooManyPermissions { .. }
            | Self::TooManyAssets { .. } => AdminResult::CapacityReached,
        }
    }
}

type Checked = Result<(), ReferenceDataError>;

/// Checks commands in order, each as if the earlier ones had been applied. Changes nothing.
pub struct Validator<'a> {
    engine: &'a Engine,
    rules: Rules,
    limits: Limits,
    /// See [`largest_orders`]; only a finer lot or more orders need them.
    largest: Option<Vec<i64>>,
    // The entities that the earlier commands have created.
    instruments: usize,
    sessions: usize,
    assets: BTreeSet<[u8; 8]>,
    /// Names by code, of the assets that an `AssetDefine` has named.
    asset_names: BTreeMap<[u8; 8], Vec<u8>>,
    firms: BTreeSet<u32>,
    accounts: BTreeSet<(u32, [u8; 16])>,
}

impl<'a> Validator<'a> {
    /// Creates a validator for the next commands of this engine.
    pub fn new(engine: &'a Engine) -> Self {
        Self::under(engine, Rules::NEWEST)
    }

    pub(crate) fn under(engine: &'a Engine, rules: Rules) -> Self {
        Self {
            engine,
            rules,
            limits: engine.limits,
            largest: None,
            instruments: 0,
            sessions: 0,
            assets: BTreeSet::new(),
            asset_names: BTreeMap::new(),
            firms: BTreeSet::new(),
            accounts: BTreeSet::new(),
        }
    }

    /// The table sizes after the commands so far.
    pub fn limits(&self) -> Limits {
        self.limits
    }

    /// Checks the next command. Only definitions can fail.
    ///
    /// # Errors
    /// Why the engine would reject it.
    pub fn check(&mut self, command: &[u8]) -> Checked {
        let Some(inbound) = Inbound::of(command) else { return Ok(()) };
        match inbound.template {
            j::VenueDefine::TEMPLATE_ID => self.check_venue(&inbound.read()),
            j::InstrumentDefine::TEMPLATE_ID => self.check_instrument_define(&inbound.read()),
            j::FirmDefine::TEMPLATE_ID => self.add_firm(inbound.get::<j::FirmDefine>().firm.get()),
            j::AccountDefine::TEMPLATE_ID => self.check_account(&inbound.read()),
            j::SessionDefine::TEMPLATE_ID => self.check_session(&inbound.read()),
            j::AssetDefine::TEMPLATE_ID => {
                self.check_asset(text(&inbound.get::<j::AssetDefine>().name))
            }
            j::InstrumentTerms::TEMPLATE_ID => {
                let terms = inbound.get::<j::InstrumentTerms>();
                self.require_no_orders(&terms.symbol, |index| {
                    self.engine.changes_terms_of_orders(index, terms)
                })
            }
            j::TickBandDefine::TEMPLATE_ID => {
                let symbol = &inbound.get::<j::TickBandDefine>().symbol;
                self.require_no_orders(symbol, |index| self.engine.risk.has_open_orders(index.0))
            }
            j::StatusSet::TEMPLATE_ID => {
                let set = inbound.get::<j::StatusSet>();
                if set.kind.known() != Some(EntityKind::Asset) {
                    return Ok(());
                }
                fill_text(text(&set.name)).map_or(Ok(()), |asset| self.add_asset(asset))
            }
            _ => Ok(()),
        }
    }

    fn check_venue(&mut self, define: &j::VenueDefine) -> Checked {
        let engine = self.engine;
        let before = self.limits;
        let limits = &mut self.limits;
        let accounts = engine.risk.accounts();
        let sizes = [
            ("sessions_max", &mut limits.sessions_max, define.sessions_max, engine.sessions.len()),
            (
                "instruments_max",
                &mut limits.instruments_max,
                define.instruments_max,
                engine.instruments.len(),
            ),
            (
                "accounts_max",
                &mut limits.accounts_max,
                define.accounts_max,
                accounts.firms().len().max(accounts.count() as usize),
            ),
            (
                "assets_max",
                &mut limits.assets_max,
                define.assets_max,
                engine.risk.money().assets_len() as usize,
            ),
            // These two may fall below their use: new orders are rejected until there is room.
            ("orders_max", &mut limits.orders_max, define.orders_max, 0),
            ("pages_max", &mut limits.pages_max, define.pages_max, 0),
        ];
        let mut checked = Ok(());
        for (limit, size, wanted, used) in sizes {
            match wanted.get() as usize {
                0 => {}
                wanted if wanted < used => {
                    checked = checked.and(Err(ReferenceDataError::LimitBelowUse { limit, used }))
                }
                wanted => *size = wanted,
            }
        }
        if self.limits.orders_max > before.orders_max && !self.rules.has_tick_tables() {
            for (index, i) in engine.instruments.iter().enumerate() {
                let lots = i.quantity_max.max(self.largest_order(index)) / i.lot_size;
                if lots.checked_mul(self.limits.orders_max as i64).is_none() {
                    return Err(ReferenceDataError::QuantityTooLarge {
                        symbol: name_of(&i.symbol),
                    });
                }
            }
        }
        checked
    }

    fn largest_order(&mut self, instrument: usize) -> i64 {
        self.largest.get_or_insert_with(|| largest_orders(self.engine))[instrument]
    }

    fn check_instrument_define(&mut self, define: &j::InstrumentDefine) -> Checked {
        let engine = self.engine;
        let known = engine.find_instrument(&define.symbol);
        let finer =
            known.filter(|index| define.lot_size.get() < engine.instruments[*index].lot_size);
        let largest = match finer {
            Some(index) if !self.rules.has_tick_tables() => self.largest_order(index.place()),
            _ => 0,
        };
        self.instruments += usize::from(known.is_none());
        check_instrument(engine, self.rules, define, largest, self.limits.orders_max)?;
        let assets = self.add_asset(define.base).and(self.add_asset(define.quote));
        let max = self.limits.instruments_max;
        if engine.instruments.len() + self.instruments > max {
            return Err(ReferenceDataError::TooManyInstruments { max });
        }
        assets
    }

    fn require_no_orders(
        &self,
        symbol: &[u8; 16],
        has: impl Fn(InstrumentIndex) -> bool,
    ) -> Checked {
        if self.engine.find_instrument(symbol).is_some_and(has) {
            Err(ReferenceDataError::InstrumentHasOrders { symbol: name_of(symbol) })
        } else {
            Ok(())
        }
    }

    fn check_asset(&mut self, name: &[u8]) -> Checked {
        let code = self.asset_code(name, self.rules)?;
        self.asset_names.insert(code, name.into());
        self.add_asset(code)
    }

    /// The code that an asset has after the commands so far, or would get from the next one.
    ///
    /// # Errors
    /// These rules have no code for it.
    pub fn asset_code(&self, name: &[u8], rules: Rules) -> Result<[u8; 8], ReferenceDataError> {
        let is_of_another = |code: &[u8; 8]| match self.asset_names.get(code) {
            Some(owner) => owner != name,
            // An instrument or a status has created the asset, with the code as its name.
            None if self.assets.contains(code) => text(code) != name,
            None => self.engine.risk.money().is_code_of_another(code, name),
        };
        (self.engine.risk.money().code_of_renamed(name))
            .or_else(|| assign_code(name, rules, is_of_another))
            .ok_or_else(|| ReferenceDataError::AssetCodeTaken { asset: name_of(name) })
    }

    fn add_asset(&mut self, name: [u8; 8]) -> Checked {
        let money = self.engine.risk.money();
        let max = self.limits.assets_max;
        if name != [0; 8] && money.find_asset(&name).is_none() {
            self.assets.insert(name);
        }
        let fits = money.assets_len() as usize + self.assets.len() <= max;
        fits.then_some(()).ok_or(ReferenceDataError::TooManyAssets { max })
    }

    fn add_firm(&mut self, number: u32) -> Checked {
        let accounts = self.engine.risk.accounts();
        let max = self.limits.accounts_max;
        if accounts.find_firm(number).is_none() {
            self.firms.insert(number);
        }
        let fits = accounts.firms().len() + self.firms.len() <= max;
        fits.then_some(()).ok_or(ReferenceDataError::TooManyAccounts { max })
    }

    fn add_account(&mut self, firm: u32, name: [u8; 16]) -> Checked {
        let accounts = self.engine.risk.accounts();
        let max = self.limits.accounts_max;
        if accounts.find(firm, &name).is_none() {
            self.accounts.insert((firm, name));
        }
        let fits = accounts.count() as usize + self.accounts.len() <= max;
        fits.then_some(()).ok_or(ReferenceDataError::TooManyAccounts { max })
    }

    fn check_account(&mut self, define: &j::AccountDefine) -> Checked {
        let accounts = self.engine.risk.accounts();
        let known =
            accounts.find(define.firm.get(), &define.account).map(|index| accounts.get(index));
        let funded = define.funded.known() == Some(Boolean::True);
        let switches = known.is_some_and(|it| it.funded != funded && it.party.open_orders > 0);
        if switches && !self.rules.funds_open_orders() {
            return Err(ReferenceDataError::AccountHasOrders);
        }
        self.add_account(define.firm.get(), define.account)
    }

    fn check_session(&mut self, define: &j::SessionDefine) -> Checked {
        let known = self.engine.find_session(&define.comp_id);
        self.sessions += usize::from(known.is_none());
        let count = self.engine.sessions.len() + self.sessions;
        let max = self.limits.sessions_max;
        if count > max {
            return Err(ReferenceDataError::TooManySessions { max });
        }
        let firm = firm_of(known.map_or(count as u32 - 1, |index| index.0), define);
        if define.customers == Boolean::True.into() {
            return self.add_firm(firm);
        }
        self.add_firm(firm).and(self.add_account(firm, define.account))
    }
}

/// Checks an instrument whose largest open order has the quantity `open_max`.
pub(crate) fn check_instrument(
    engine: &Engine,
    rules: Rules,
    wanted: &j::InstrumentDefine,
    open_max: i64,
    orders_max: usize,
) -> Checked {
    let symbol = || name_of(&wanted.symbol);
    let is_countable = if rules.has_tick_tables() {
        has_countable_book(engine, wanted)
    } else {
        is_full_book_countable(wanted, open_max, orders_max)
    };
    if !is_countable {
        return Err(ReferenceDataError::QuantityTooLarge { symbol: symbol() });
    }
    if !has_valid_price_range(wanted, rules) {
        return Err(ReferenceDataError::PricesOutOfRange { symbol: symbol() });
    }
    if !rules.rounds_settlement() && wanted.base != [0; 8] && !is_payable(wanted) {
        return Err(ReferenceDataError::NotPayable { symbol: symbol() });
    }
    if !suits_its_price_range(wanted)
        || !rules.has_negative_prices() && wanted.ticks_below.get() != 0
    {
        return Err(ReferenceDataError::NegativePrices { symbol: symbol() });
    }
    match engine.find_instrument(&wanted.symbol).map(InstrumentIndex::place) {
        None => Ok(()),
        Some(index) if same_instrument(engine, index, wanted) => Ok(()),
        Some(index)
            if !rules.allows_tick_and_lot_changes() || !same_assets(engine, index, wanted) =>
        {
            Err(ReferenceDataError::InstrumentChanged { symbol: symbol() })
        }
        Some(index) if engine.positions_fit_steps(InstrumentIndex(index as u32), wanted) => Ok(()),
        Some(_) => Err(ReferenceDataError::PositionNotWhole { symbol: symbol() }),
    }
}

fn name_of(padded: &[u8]) -> String {
    String::from_utf8_lossy(text(padded)).into_owned()
}

/// The largest quantity of an open order in each instrument. It may predate a lower limit.
pub(crate) fn largest_orders(engine: &Engine) -> Vec<i64> {
    let mut largest = vec![0; engine.instruments.len()];
    for slot in (0..engine.books.used_slots()).map(Slot).filter(|slot| engine.books.lives(*slot)) {
        let order = engine.order(slot);
        let qty = &mut largest[order.instrument.place()];
        *qty = engine.instruments[order.instrument].qty(order.lots).max(*qty);
    }
    largest
}

/// Whether the quantities of a full book of the largest orders add up in 64 bits.
fn is_full_book_countable(wanted: &j::InstrumentDefine, open_max: i64, orders_max: usize) -> bool {
    let lots = wanted.quantity_max.get().max(open_max) / wanted.lot_size.get().max(1);
    i64::try_from(orders_max).is_ok_and(|orders| lots.checked_mul(orders).is_some())
}

/// Whether the open orders of an instrument stay within the limit of a book in its new lots.
fn has_countable_book(engine: &Engine, wanted: &j::InstrumentDefine) -> bool {
    let lot = wanted.lot_size.get().max(1);
    let known = engine.find_instrument(&wanted.symbol);
    known.filter(|index| lot < engine.instruments[*index].lot_size).is_none_or(|index| {
        let open = engine.risk.open_lots_in(index.0).amount(engine.instruments[index].lot_size);
        open.mantissa() / i128::from(lot) <= BOOK_LOTS_MAX.0.into()
    })
}

/// Whether tick and lot are positive, and every price of the range can be represented.
fn has_valid_price_range(wanted: &j::InstrumentDefine, rules: Rules) -> bool {
    let ticks_max = if rules.has_tick_tables() { TICKS_MAX } else { NARROW_TICKS_MAX.into() };
    let tick = wanted.tick_size.get();
    let lot = wanted.lot_size.get();
    tick > 0
        && lot > 0
        && (wanted.price_max.get() / tick).saturating_add(wanted.ticks_below.get().into())
            <= ticks_max
        && wanted.notional_max.get() >= 0
        && tick
            .checked_mul(Instrument::ticks_max_of(wanted).max(wanted.ticks_below.get().into()))
            .is_some()
        && wanted.reference_price.get() / tick <= Instrument::new(wanted).ticks_max
}

fn is_payable(wanted: &j::InstrumentDefine) -> bool {
    let lot_price = i128::from(wanted.tick_size.get()) * i128::from(wanted.lot_size.get());
    lot_price % 100_000_000 == 0
}

fn same_instrument(engine: &Engine, index: usize, wanted: &j::InstrumentDefine) -> bool {
    Steps::new(&engine.instruments()[index], wanted).is_none() && same_assets(engine, index, wanted)
}

fn same_assets(engine: &Engine, index: usize, wanted: &j::InstrumentDefine) -> bool {
    let money = engine.risk().instrument(index as u32);
    (money.base, money.quote) == (wanted.base, wanted.quote)
}
