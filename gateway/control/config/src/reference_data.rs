//! Reference data of the configuration: instruments, sessions, firms, accounts, fees, timetable.
//!
//! Checks each table on its own and against the others, and turns it into the command that defines
//! it. Admin requests use the same functions. The tables are in the `admin` crate.

use crate::hours::needs_calendar;
use crate::index::TableIndex;
use crate::price_max::{TABLE_TICKS_DEFAULT, default_price_max};
use crate::{Config, ConfigError, Label, SessionProtocol, is_name, time_of_day_ns};
use admin::reference::{
    Account, Allocation, BandAction, Firm, Instrument, ScheduleLine, SelfTrade, SelfTradeScope,
    Session, customer_session, volatility_auction_ms,
};
use engine::partition::ReferenceDataError;
use engine::partition::reference_data::{AS_KNOWN, AS_KNOWN_OR_UNFUNDED, BY_CALENDAR};
use engine::state::admin::calendar::{FIRST_GROUP, SCHEDULE_LINES_MAX};
use engine::state::market::instrument::NARROW_TICKS_MAX;
use engine::state::market::timetable::LINES_MAX;
use engine::state::recovery::{OUTAGE_MS_DEFAULT, REOPEN_MS_DEFAULT};
use engine::state::risk::assets::NAME_BYTES_MAX;
use sbe_schemas::Amount;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    self, Boolean, CancelOnDisconnect, Decimal8, Protocol, SelfTrade as Mode,
    SelfTradeScope as Scope,
};
use std::collections::HashSet;
use std::fmt::{self, Display};

/// Shortest interval of indicative prices. Calculating one walks the crossed part of a book.
const INDICATIVE_MS_MIN: u32 = 100;
/// Characters of a display name.
const DISPLAY_NAME_MAX: usize = 128;
/// Larger firm numbers are reserved for sessions without a firm.
const FIRM_MAX: u32 = (1 << 31) - 1;

impl Config {
    /// Checks every table on its own and against the others: at most one error of each.
    pub(super) fn mistakes_in_reference_data(&self) -> Vec<ConfigError> {
        let twice = |key: String, subject: &str| {
            Err(self.error(key, format!("{subject} is defined twice"), "remove one of them"))
        };
        let index = TableIndex::of(self);
        let mut all = Vec::new();
        let mut check = |checked: Result<(), ConfigError>| all.extend(checked.err());
        for (n, instrument) in self.instrument.iter().enumerate() {
            check(match index.position_of(&instrument.symbol) < n {
                true => twice(format!("instrument[{n}].symbol"), &instrument.symbol),
                false => self
                    .define_instrument(n, instrument)
                    .and_then(|_| self.expiry_of(n, instrument))
                    .and_then(|_| self.define_terms(n, instrument))
                    .and_then(|_| self.define_tick_table(n, instrument))
                    .map(|_| ()),
            });
        }
        self.asset.iter().for_each(|asset| {
            check(self.define_asset(asset).and_then(|_| self.define_controls(asset)).map(|_| ()))
        });
        for (n, firm) in self.firm.iter().enumerate() {
            check(match index.firms[&firm.number] < n {
                true => twice(format!("firm[{n}].number"), &firm.number.to_string()),
                false => self.define_firm(n, firm).map(|_| ()),
            });
        }
        for (n, account) in self.account.iter().enumerate() {
            check(match index.accounts[&(account.firm, account.name.as_str())] < n {
                true => twice(format!("account[{n}].name"), &account.name),
                false => self
                    .define_account(n, account, &index)
                    .and_then(|_| self.check_fee_plan(n, account))
                    .and_then(|()| self.deposits_of(n, account, &index))
                    .map(|_| ()),
            });
        }
        for (n, session) in self.session.iter().enumerate() {
            check(match index.sessions[session.comp_id.as_str()] < n {
                true => twice(format!("session[{n}].comp_id"), &session.comp_id),
                false => self
                    .check_secret(n, session)
                    .and_then(|()| self.define_session(n, session, &index))
                    .map(|_| ()),
            });
        }
        check(self.calendar().map(|_| ()));
        check(self.define_permissions(&index).map(|_| ()));
        check(self.define_quote_protections().map(|_| ()));
        check(self.define_fees().map(|_| ()));
        check(self.define_schedule(&index).map(|_| ()));
        all
    }

    /// Why reference data does not fit the log.
    pub(crate) fn rejection_error(&self, rejected: &ReferenceDataError) -> ConfigError {
        use ReferenceDataError as Refused;
        let instrument = |symbol: &String, problem: &str, fix: &str| {
            self.error(format!("instrument {symbol}"), problem, fix)
        };
        let too_many = |key: &str, max: usize, subject: &str| {
            let problem =
                format!("the venue would have more than {max} {subject}, closed ones included");
            self.error(format!("limits.{key}"), problem, "raise it")
        };
        match rejected {
            Refused::InstrumentChanged { symbol } => instrument(
                symbol,
                "base or quote differs from the log in this data directory",
                "restore the old values, or use a new symbol. If an asset has a new name, rename it here first",
            ),
            Refused::PositionNotWhole { symbol } => instrument(
                symbol,
                "an account has a position that is not a multiple of the new lot",
                "use a lot that divides the old one",
            ),
            Refused::NegativePrices { symbol } => instrument(
                symbol,
                "price_min cannot be used with base and quote, static_band_bps, dynamic_band_bps, \
                 collar_bps or protection_bps",
                "remove price_min or these keys",
            ),
            Refused::QuantityTooLarge { symbol } => instrument(
                symbol,
                "its open orders would have too many lots",
                "cancel them first, or raise the lot",
            ),
            Refused::NotPayable { symbol } => instrument(
                symbol,
                "one lot at one tick is not a whole 10^-8 of its quote asset, and a host of the \
                 cluster has a version that cannot settle that",
                "upgrade all hosts before you add the instrument",
            ),
            Refused::PricesOutOfRange { symbol } => instrument(
                symbol,
                "tick and lot must be above 0, and the price range at most 2^48 ticks and 92 billion",
                "lower price_max or raise the tick",
            ),
            Refused::TooManyAccounts { max } => {
                too_many("accounts_max", *max, "accounts, those of sessions included")
            }
            Refused::UnknownAccount { session, account } => {
                let problem = format!("its firm has no account {account}");
                let fix = "use the name of an [[account]] of the firm, or add one";
                self.error(format!("session {session}"), problem, fix)
            }
            Refused::TooManyInstruments { max } => too_many("instruments_max", *max, "instruments"),
            Refused::TooManyPermissions { max } => {
                too_many("sessions_max", *max, "sessions and firms with permissions of their own")
            }
            Refused::TooManyAssets { max } => too_many("assets_max", *max, "assets"),
            Refused::LimitBelowUse { limit, used } => self.error(
                format!("limits.{limit}"),
                format!("{used} are in use, closed ones included"),
                "raise it",
            ),
            Refused::AccountHasOrders => self.error(
                "funded",
                "cannot change while the account has open orders",
                "cancel them first",
            ),
            Refused::InstrumentHasOrders { symbol } => instrument(
                symbol,
                "tick_table and fee_asset cannot change, and price_min cannot rise, while it has open orders",
                &format!("run `cancel everyone of {symbol}` first"),
            ),
            Refused::AssetCodeTaken { asset } => self.error(
                format!("asset {asset}"),
                "this is the abbreviation of another asset's long name",
                "use that asset's full name, or choose another name",
            ),
            Refused::TooManySessions { max } => too_many("sessions_max", *max, "sessions"),
        }
    }

    /// Definition of the instrument, without `base` and `quote`: their codes depend on the log.
    pub(crate) fn define_instrument(
        &self,
        n: impl Label,
        i: &Instrument,
    ) -> Result<j::InstrumentDefine, ConfigError> {
        let key = |name: &str| format!("instrument[{n}].{name}");
        let optional = |name, text: &Option<String>| self.optional_decimal(key(name), text);
        let assets = [("base", &i.base), ("quote", &i.quote)];
        for (name, asset) in assets {
            self.optional_name::<NAME_BYTES_MAX>(key(name), asset)?;
        }
        let symbol = self.name(key("symbol"), &i.symbol)?;
        let tick_size = self.decimal(key("tick"), &i.tick)?;
        let define = j::InstrumentDefine {
            symbol,
            tick_size,
            lot_size: self.decimal(key("lot"), &i.lot)?,
            quantity_max: self.decimal(key("quantity_max"), &i.quantity_max)?,
            price_max: match (&i.price_max, &i.tick_table) {
                (None, Some(_)) => Decimal8::new(
                    tick_size.get() * TABLE_TICKS_DEFAULT.min(i64::MAX / tick_size.get()),
                ),
                (price, _) => optional("price_max", price)?,
            },
            notional_max: optional("notional_max", &i.notional_max)?,
            notional_min: optional("notional_min", &i.notional_min)?,
            reference_price: match &i.reference_price {
                Some(price) if i.price_min.is_some() => {
                    self.any_decimal(key("reference_price"), price)?
                }
                price => optional("reference_price", price)?,
            },
            static_band_bps: i.static_band_bps.into(),
            dynamic_band_bps: i.dynamic_band_bps.into(),
            collar_bps: i.collar_bps.into(),
            protection_bps: i.protection_bps.into(),
            volatility_auction_ms: match i.volatility_auction_ms {
                0 => volatility_auction_ms().into(),
                length => length.into(),
            },
            indicative_ms: i.indicative_ms.into(),
            top_order_percent: i.top_order_percent.into(),
            minimum_lots: i.minimum_lots.into(),
            allocation: match i.allocation {
                Allocation::PriceTime => types::Allocation::PriceTime.into(),
                Allocation::ProRata => types::Allocation::ProRata.into(),
            },
            band_action: match i.band_action {
                BandAction::Reject => types::BandAction::Reject.into(),
                BandAction::Auction => types::BandAction::Auction.into(),
            },
            replace_loses_place: boolean(i.replace_loses_place).into(),
            iceberg_counts_fills: boolean(i.iceberg_counts_fills == Some(true)).into(),
            phase: i.phase.known().into(),
            ticks_below: self.ticks_below(n, i)?.into(),
            partition: i.partition.unwrap_or(0),
            ..j::InstrumentDefine::ZERO
        };
        self.check_instrument(&define, n, i)?;
        Ok(define)
    }

    /// How many prices there are below one tick.
    pub(super) fn ticks_below(&self, n: impl Label, i: &Instrument) -> Result<u32, ConfigError> {
        let key = |name: &str| format!("instrument[{n}].{name}");
        let Some(price_min) = &i.price_min else { return Ok(0) };
        let lowest = self.any_decimal(key("price_min"), price_min)?.get();
        let tick = self.decimal(key("tick"), &i.tick)?.get();
        let highest = self.optional_decimal(key("price_max"), &i.price_max)?.get();
        if lowest % tick != 0 || (1..lowest).contains(&highest) {
            let fix = "use a multiple of the tick that is not above price_max, or leave it out";
            return Err(self.error(key("price_min"), "not a lowest price", fix));
        }
        if lowest > 0 {
            return Ok(0);
        }
        let ticks = (lowest / tick).unsigned_abs() + 1;
        let ticks = u32::try_from(ticks).ok().filter(|ticks| *ticks <= NARROW_TICKS_MAX);
        ticks.ok_or_else(|| {
            self.error(key("price_min"), "more than 2^30 ticks below 0", "raise it, or the tick")
        })
    }

    fn check_instrument(
        &self,
        d: &j::InstrumentDefine,
        n: impl Label,
        i: &Instrument,
    ) -> Result<(), ConfigError> {
        let wrong = |name: &str, problem: &str, fix: &str| {
            Err(self.error(format!("instrument[{n}].{name}"), problem, fix))
        };
        let tick = d.tick_size.get();
        let price_max = d.price_max.get();
        if d.quantity_max.get() < d.lot_size.get() {
            return wrong("quantity_max", "below the lot", "use at least one lot");
        }
        if (1..d.notional_min.get()).contains(&d.notional_max.get()) {
            return wrong("notional_min", "above notional_max", "lower it, or raise notional_max");
        }
        if (1..INDICATIVE_MS_MIN).contains(&d.indicative_ms.get()) {
            return wrong(
                "indicative_ms",
                "the indicative price would be calculated too often",
                "use 0 (off), or at least 100",
            );
        }
        if price_max != 0 && price_max < tick {
            return wrong("price_max", "below the tick", "use at least one tick");
        }
        let reference = d.reference_price.get();
        if let Some(highest) = default_price_max(i).filter(|it| it.mantissa() < reference.into()) {
            let problem =
                format!("above {highest}, which is the default of price_max for this tick");
            return wrong("reference_price", &problem, "set a higher price_max");
        }
        let lowest = (1 - i64::from(d.ticks_below.get())) * tick;
        let is_in_range = reference >= lowest.min(0) && (price_max == 0 || reference <= price_max);
        if reference % tick != 0 || !is_in_range {
            let fix = "use a multiple of the tick from price_min to price_max";
            return wrong("reference_price", "not a valid price of this instrument", fix);
        }
        if i.base.is_some() && i.base == i.quote {
            return wrong("base", "it is the same asset as quote", "give it another name");
        }
        if i.base.is_some() != i.quote.is_some() {
            let fix = "set two different assets, or remove both keys";
            return wrong("base", "base and quote must be set together", fix);
        }
        let partitions = 1..=self.venue.partitions.unwrap_or(1);
        if let Some(number) = i.partition.filter(|number| !partitions.contains(number)) {
            let fix = "use 1 or the number of a [[partition]]";
            return wrong("partition", &format!("there is no partition {number}"), fix);
        }
        if i.top_order_percent > 100 {
            return wrong("top_order_percent", "above 100", "choose 0 to 100");
        }
        Ok(())
    }

    /// Definition of the session.
    pub(crate) fn define_session(
        &self,
        n: impl Label,
        s: &Session,
        index: &TableIndex<'_>,
    ) -> Result<j::SessionDefine, ConfigError> {
        let key = |name: &str| format!("session[{n}].{name}");

        if s.keep_on_logout && !s.cancel_on_disconnect {
            let fix = "set cancel_on_disconnect = true as well, or remove this key";
            return Err(self.error(
                key("keep_on_logout"),
                "has no effect without cancel_on_disconnect",
                fix,
            ));
        }
        if s.firm != 0 {
            self.check_firm(key("firm"), s.firm, index)?;
        }
        if s.drop_copy && s.firm == 0 {
            let fix = "set the number of the [[firm]] whose orders are copied to this session";
            return Err(self.error(key("firm"), "a drop copy session needs a firm", fix));
        }
        if s.drop_copy && index.drop_copies.get(&s.firm).is_some_and(|first| *first != s.comp_id) {
            let fix = "keep one per firm";
            return Err(self.error(
                key("drop_copy"),
                "the firm already has a drop copy session",
                fix,
            ));
        }
        if s.acts_for_others && (s.firm != 0 || s.drop_copy || s.protocol != SessionProtocol::Fix) {
            let fix = "let it be a FIX session without `firm` and `drop_copy`";
            let problem = "the session enters no orders of its own, and its requests come by FIX";
            return Err(self.error(key("acts_for_others"), problem, fix));
        }
        let logs_on = s.password_hash.is_some() || s.hmac_key.is_some() || s.ed25519_key.is_some();
        let is_plain = !(logs_on || s.drop_copy || s.cancel_on_disconnect || s.account.is_some());
        let is_of_firm = s.comp_id == customer_session(s.firm) && s.firm != 0;
        if s.customers && !(is_plain && is_of_firm && s.protocol == SessionProtocol::Fix) {
            let fix = "name it CUSTOMERS-FIRM, and remove its credential, account, protocol, \
                       drop_copy and cancel_on_disconnect";
            return Err(self.error(key("customers"), "a customer session never logs on", fix));
        }
        let account = self.optional_name(key("account"), &s.account)?;
        Ok(j::SessionDefine {
            comp_id: self.name(key("comp_id"), &s.comp_id)?,
            account,
            user: s.user.into(),
            firm: s.firm.into(),
            hours: self.hours_row(n, s)?.into(),
            keep_on_logout: boolean(s.keep_on_logout).into(),
            keep_good_till: boolean(s.keep_good_till == Some(true)).into(),
            grace_ms: s.grace_ms.into(),
            protocol: match s.protocol {
                SessionProtocol::Fix => Protocol::Fix44.into(),
                SessionProtocol::Sbe => Protocol::Sbe.into(),
            },
            cancel_on_disconnect: match s.cancel_on_disconnect {
                true => CancelOnDisconnect::Session.into(),
                false => CancelOnDisconnect::No.into(),
            },
            self_trade: match s.self_trade {
                SelfTrade::Allow => Mode::Allow.into(),
                SelfTrade::CancelNewest => Mode::CancelNewest.into(),
                SelfTrade::CancelOldest => Mode::CancelOldest.into(),
                SelfTrade::CancelBoth => Mode::CancelBoth.into(),
                SelfTrade::Decrement => Mode::Decrement.into(),
            },
            self_trade_scope: match s.self_trade_scope {
                SelfTradeScope::Account => Scope::Account.into(),
                SelfTradeScope::User => Scope::User.into(),
                SelfTradeScope::Firm => Scope::Firm.into(),
            },
            // In a firm of its own there is nothing to copy: it just enters no orders.
            drop_copy: boolean(s.drop_copy || s.acts_for_others).into(),
            customers: boolean(s.customers).into(),
            is_direct: boolean(s.direct).into(),
            ..j::SessionDefine::ZERO
        })
    }

    /// Definition of the firm.
    pub(crate) fn define_firm(
        &self,
        n: impl Label,
        firm: &Firm,
    ) -> Result<j::FirmDefine, ConfigError> {
        let key = |name: &str| format!("firm[{n}].{name}");
        if !(1..=FIRM_MAX).contains(&firm.number) {
            let problem = format!("{} is out of range", firm.number);
            return Err(self.error(key("number"), problem, "choose 1 to 2147483647"));
        }
        self.check_display_name(key("display_name"), firm.display_name.as_deref())?;
        let optional = |name, text: &Option<String>| self.optional_decimal(key(name), text);
        Ok(j::FirmDefine {
            firm: firm.number.into(),
            open_orders_max: firm.open_orders_max.into(),
            open_notional_max: optional("open_notional_max", &firm.open_notional_max)?,
            position_max: optional("position_max", &firm.position_max)?,
            ..j::FirmDefine::ZERO
        })
    }

    /// Definition of the account.
    pub(crate) fn define_account(
        &self,
        n: impl Label,
        account: &Account,
        index: &TableIndex<'_>,
    ) -> Result<j::AccountDefine, ConfigError> {
        let key = |name| AccountKey(n, [name, ""]);
        self.check_firm(key("firm"), account.firm, index)?;
        self.check_display_name(key("display_name"), account.display_name.as_deref())?;
        let optional = |name, text: &Option<String>| self.optional_decimal(key(name), text);
        Ok(j::AccountDefine {
            fee_plan: self.optional_name(key("fee_plan"), &account.fee_plan)?,
            is_private: boolean(account.shared == Some(false)).into(),
            account: self.name(key("name"), &account.name)?,
            firm: account.firm.into(),
            open_orders_max: account.open_orders_max.into(),
            open_notional_max: optional("open_notional_max", &account.open_notional_max)?,
            position_max: optional("position_max", &account.position_max)?,
            funded: match account.funded {
                Some(funded) => boolean(funded).into(),
                None if account.deposit.is_empty() => AS_KNOWN_OR_UNFUNDED,
                None => AS_KNOWN,
            },
            ..j::AccountDefine::ZERO
        })
    }

    /// The command for `outage_ms` and `reopen_ms`.
    pub fn define_recovery(&self) -> j::RecoveryDefine {
        j::RecoveryDefine {
            outage_ms: self.venue.outage_ms.unwrap_or(OUTAGE_MS_DEFAULT).into(),
            reopen_ms: self.venue.reopen_ms.unwrap_or(REOPEN_MS_DEFAULT).into(),
            ..Message::ZERO
        }
    }

    pub fn define_auction_fees(&self) -> j::AuctionFeesDefine {
        let pays_rebates = boolean(self.venue.auction_rebates == Some(true)).into();
        j::AuctionFeesDefine { pays_rebates, ..Message::ZERO }
    }

    /// An account can only join a plan that exists. It keeps the name if the plan ends.
    pub(crate) fn check_fee_plan(
        &self,
        n: impl Label,
        account: &Account,
    ) -> Result<(), ConfigError> {
        if account.fee_plan.is_some() && self.fee_tier.iter().all(|t| t.plan != account.fee_plan) {
            let key = format!("account[{n}].fee_plan");
            return Err(self.error(key, "no fee tier has this plan", "add its tiers first"));
        }
        Ok(())
    }

    /// First deposits of the account, in the order of its `deposit` and without their `asset`.
    pub(crate) fn deposits_of(
        &self,
        n: impl Label,
        account: &Account,
        index: &TableIndex<'_>,
    ) -> Result<Vec<j::Transfer>, ConfigError> {
        let transfer = |(asset, amount): (&String, &String)| {
            let key = AccountKey(n, ["deposit.", asset]);
            if !index.has_asset(asset) {
                let fix = "use the base or quote of an instrument";
                return Err(self.error(key.to_string(), "no instrument has this asset", fix));
            }
            let (amount, wide_amount) = self.amount(key, amount)?.split();
            Ok(j::Transfer {
                account: self.name(AccountKey(n, ["name", ""]), &account.name)?,
                firm: account.firm.into(),
                amount,
                wide_amount,
                initial: Boolean::True.into(),
                ..j::Transfer::ZERO
            })
        };
        account.deposit.iter().map(transfer).collect()
    }

    /// All lines of the engine's timetable; lines after the last one of the file are cleared.
    pub fn define_schedule(
        &self,
        index: &TableIndex<'_>,
    ) -> Result<Vec<j::ScheduleDefine>, ConfigError> {
        if self.schedule.len() > SCHEDULE_LINES_MAX {
            let problem = format!("{} lines", self.schedule.len());
            let fix = format!("use at most {SCHEDULE_LINES_MAX}");
            return Err(self.error("schedule", problem, &fix));
        }
        let struck_out = j::ScheduleDefine { active: Boolean::False.into(), ..Message::ZERO };
        let mut lines = vec![struck_out; LINES_MAX.max(self.schedule.len())];
        for (n, wanted) in self.schedule.iter().enumerate() {
            let instrument = self.target_of(n, wanted, index)?;
            let time_ns = if needs_calendar(wanted) {
                self.clock_of(wanted, n).map(|_| BY_CALENDAR)?
            } else {
                time_of_day_ns(&wanted.time)
                    .ok_or_else(|| self.no_time(&format!("schedule[{n}].time"), &wanted.time))?
            };
            lines[n] = j::ScheduleDefine {
                instrument: instrument.into(),
                time_ns: time_ns.into(),
                phase: wanted.phase.known().into(),
                active: Boolean::True.into(),
                ..struck_out
            };
        }
        for (n, line) in (0..).zip(&mut lines) {
            line.line.set(n);
        }
        Ok(lines)
    }

    /// The groups that the schedule names. The engine knows them by their position.
    pub(crate) fn scheduled_groups(&self) -> Vec<&str> {
        let mut seen = HashSet::new();
        let named = self.schedule.iter().filter_map(|line| line.group.as_deref());
        named.filter(|name| seen.insert(*name)).collect()
    }

    /// `ScheduleDefine::instrument` of a line.
    fn target_of(
        &self,
        n: usize,
        line: &ScheduleLine,
        index: &TableIndex<'_>,
    ) -> Result<u32, ConfigError> {
        let key = format!("schedule[{n}].instrument");
        match (&line.instrument, &line.group) {
            (None, None) => Ok(0),
            (Some(_), Some(_)) => Err(self.error(key, "the line has a group too", "remove one")),
            (None, Some(group)) => {
                let earlier = self.scheduled_groups().into_iter().take_while(|it| it != group);
                Ok(FIRST_GROUP + earlier.count() as u32)
            }
            (Some(symbol), None) => {
                let fix = "use the symbol of an [[instrument]], or remove the key for all \
                           instruments";
                let at = index.instrument(symbol).ok_or_else(|| {
                    self.error(key, format!("no [[instrument]] has the symbol {symbol}"), fix)
                })?;
                Ok(at as u32 + 1)
            }
        }
    }

    /// Nanoseconds since 1970; 0: it never expires.
    pub(crate) fn expiry_of(&self, n: impl Label, i: &Instrument) -> Result<u64, ConfigError> {
        let Some(text) = &i.expires_at else { return Ok(0) };
        let time = text.parse::<jiff::Timestamp>().ok();
        let time = time.and_then(|time| u64::try_from(time.as_nanosecond()).ok());
        time.filter(|time| (1..u64::MAX).contains(time)).ok_or_else(|| {
            let problem =
                format!("{text:?} is not a time with an offset, after 1970 and before 2554");
            let fix = "write it like \"2027-03-19T16:00:00Z\" or \"2027-03-19T16:00:00-04:00\"";
            self.error(format!("instrument[{n}].expires_at"), problem, fix)
        })
    }

    /// A name must not move a terminal's cursor, or reorder the text next to it.
    fn check_display_name(&self, key: impl Display, name: Option<&str>) -> Result<(), ConfigError> {
        let Some(name) = name else { return Ok(()) };
        let is_control = |c: char| {
            c.is_control() || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
        };
        let is_valid = !name.trim().is_empty()
            && name.chars().count() <= DISPLAY_NAME_MAX
            && !name.contains(is_control);
        is_valid.then_some(()).ok_or_else(|| {
            let fix = format!("use 1 to {DISPLAY_NAME_MAX} characters, and no control characters");
            self.error(key.to_string(), "is not a display name", &fix)
        })
    }

    fn check_firm(
        &self,
        key: impl Display,
        number: u32,
        index: &TableIndex<'_>,
    ) -> Result<(), ConfigError> {
        match index.firms.contains_key(&number) {
            true => Ok(()),
            false => {
                let fix =
                    "a file needs a [[firm]] with this number; a command needs `create firm` first";
                Err(self.error(key.to_string(), format!("there is no firm {number}"), fix))
            }
        }
    }

    /// Checks the length and the characters of a name.
    pub(crate) fn name<const N: usize>(
        &self,
        key: impl Display,
        text: &str,
    ) -> Result<[u8; N], ConfigError> {
        let name = fill_text::<N>(text.as_bytes()).filter(|_| is_name(text));
        name.ok_or_else(|| {
            let fix = format!("use 1 to {N} printable ASCII characters without spaces");
            self.error(key.to_string(), format!("{text:?} is not allowed"), &fix)
        })
    }

    /// A name; absent: empty.
    pub(super) fn optional_name<const N: usize>(
        &self,
        key: impl Display,
        text: &Option<String>,
    ) -> Result<[u8; N], ConfigError> {
        text.as_deref().map_or(Ok([0; N]), |text| self.name(key, text))
    }

    /// A decimal that may be 0 or negative.
    pub(super) fn any_decimal(&self, key: String, text: &str) -> Result<Decimal8, ConfigError> {
        text.parse().ok().and_then(Amount::narrow).ok_or_else(|| {
            let problem = format!("{text:?} is not a decimal with at most 8 places");
            self.error(key, problem, "write it as a string, like \"-0.5\"")
        })
    }

    /// A positive decimal; absent: 0.
    pub(super) fn optional_decimal(
        &self,
        key: impl Display,
        text: &Option<String>,
    ) -> Result<Decimal8, ConfigError> {
        text.as_deref().map_or(Ok(Decimal8::new(0)), |text| self.decimal(key, text))
    }
}

/// The key of a field of an account. Accounts can be millions, so only an error formats it.
struct AccountKey<'a, N>(N, [&'a str; 2]);

impl<N: Label> Display for AccountKey<'_, N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "account[{}].{}", self.0, self.1.concat())
    }
}

pub(super) fn boolean(value: bool) -> Boolean {
    if value { Boolean::True } else { Boolean::False }
}
