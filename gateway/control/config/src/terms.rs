//! Turns tick tables, fee schedules, valuation rates and position limits into commands.

use crate::index::TableIndex;
use crate::reference_data::boolean;
use crate::{Config, ConfigError, Instrument, Label};
use admin::reference::{Asset, FeeAsset, FeeTier, tick_bands};
use engine::state::market::tick_table::BANDS_MAX;
use engine::state::risk::assets::{NAME_BYTES_MAX, asset_code};
use sbe_schemas::header::Message;
use sbe_schemas::types::Decimal8;
use sbe_schemas::{Amount, journal as j};
use std::collections::BTreeMap;

/// Fee tiers of a schedule.
const TIERS: usize = 8;
/// Schedules: pairs of a plan and a group.
const SCHEDULES_MAX: usize = 1000;
/// Largest fee or rebate, in millionths: a tenth.
const FEE_PPM_MAX: i32 = 100_000;

/// `position_limits`: decimals by symbol.
type PositionLimits = BTreeMap<String, String>;

impl Config {
    pub(crate) fn define_asset(&self, asset: &Asset) -> Result<j::AssetDefine, ConfigError> {
        let key = |name: &str| format!("asset[{}].{name}", asset.name);
        Ok(j::AssetDefine {
            name: self.name(key("name"), &asset.name)?,
            rate: self.optional_decimal(key("rate"), &asset.rate)?,
            ..Message::ZERO
        })
    }

    /// The controls of an asset, without its code.
    pub(crate) fn define_controls(&self, asset: &Asset) -> Result<j::AssetControls, ConfigError> {
        let limit = self.approval_limit(asset, "approval_above", &asset.approval_above)?;
        Ok(j::AssetControls {
            approval_above: limit.unwrap_or(Amount::ZERO).wide(),
            needs_approval: boolean(limit.is_some()).into(),
            stops_deposits: boolean(asset.deposits_stopped == Some(true)).into(),
            stops_withdrawals: boolean(asset.withdrawals_stopped == Some(true)).into(),
            ..Message::ZERO
        })
    }

    /// Without the asset's code.
    pub(crate) fn define_daily_limit(
        &self,
        asset: &Asset,
    ) -> Result<j::DailyLimitSet, ConfigError> {
        let limit = self.approval_limit(asset, "approval_daily", &asset.approval_daily)?;
        let amount = limit.unwrap_or(Amount::ZERO).wide();
        let is_limited = boolean(limit.is_some());
        Ok(j::DailyLimitSet { amount, is_limited: is_limited.into(), ..Message::ZERO })
    }

    fn approval_limit(
        &self,
        asset: &Asset,
        field: &str,
        text: &Option<String>,
    ) -> Result<Option<Amount>, ConfigError> {
        let limit = text.as_deref().map(|text| match text.parse() {
            Ok(Amount::ZERO) => Ok(Amount::ZERO),
            _ => self.amount(format!("asset[{}].{field}", asset.name), text),
        });
        limit.transpose()
    }

    /// The codes of the file's assets in a partition without the admin service, whose log has no
    /// long names and so cannot assign free codes.
    pub(crate) fn fixed_asset_codes(&self) -> Result<BTreeMap<String, [u8; 8]>, ConfigError> {
        let of_instruments = self.instrument.iter().flat_map(|i| i.base.iter().chain(&i.quote));
        let mut names = BTreeMap::new();
        for name in of_instruments.chain(self.asset.iter().map(|asset| &asset.name)) {
            let key = format!("asset {name}");
            self.name::<NAME_BYTES_MAX>(key.clone(), name)?;
            let code = asset_code(name.as_bytes()).expect("the name was checked");
            if let Some(other) = names.insert(code, name).filter(|other| *other != name) {
                let fix = "run `portcullis serve`, which assigns free codes, or rename one";
                return Err(self.error(key, format!("has the same code as {other}"), fix));
            }
        }
        Ok(names.into_iter().map(|(code, name)| (name.clone(), code)).collect())
    }

    pub(crate) fn define_terms(
        &self,
        n: impl Label,
        i: &Instrument,
    ) -> Result<j::InstrumentTerms, ConfigError> {
        let key = |name: &str| format!("instrument[{n}].{name}");
        let fee_in_received = i.fee_asset == Some(FeeAsset::Received);
        if fee_in_received && i.base.is_none() {
            return Err(self.error(
                key("fee_asset"),
                "the instrument has no assets",
                "set base and quote",
            ));
        }
        let price_min =
            i.price_min.as_deref().map(|price| self.any_decimal(key("price_min"), price));
        let position_max =
            i.position_max.as_deref().map(|max| self.amount(key("position_max"), max));
        Ok(j::InstrumentTerms {
            symbol: self.name(key("symbol"), &i.symbol)?,
            fee_group: self.optional_name(key("fee_group"), &i.fee_group)?,
            position_max: position_max.transpose()?.unwrap_or_default().wide(),
            // Lower prices are part of the instrument's definition.
            price_min: price_min
                .transpose()?
                .filter(|price| price.get() > 0)
                .unwrap_or(Decimal8::new(0)),
            fee_in_received: boolean(fee_in_received).into(),
            ..Message::ZERO
        })
    }

    /// The bands of the tick table, or the command that removes it.
    pub(crate) fn define_tick_table(
        &self,
        n: impl Label,
        i: &Instrument,
    ) -> Result<Vec<j::TickBandDefine>, ConfigError> {
        let key = |name: &str| format!("instrument[{n}].{name}");
        let none =
            j::TickBandDefine { symbol: self.name(key("symbol"), &i.symbol)?, ..Message::ZERO };
        let Some(table) = &i.tick_table else { return Ok(vec![none]) };
        let wrong = |problem: String, fix: &str| self.error(key("tick_table"), problem, fix);
        let bands = tick_bands(table).filter(|bands| bands.len() <= BANDS_MAX).ok_or_else(|| {
            let fix = "use us-equities, mifid2-1 to mifid2-6, or up to 24 bands such as \"0:0.001 10:0.01\"";
            wrong(format!("{table:?} is not a tick table"), fix)
        })?;
        if self.ticks_below(n, i)? != 0 {
            return Err(wrong(
                "cannot be used with prices of 0 or below".into(),
                "remove price_min",
            ));
        }
        let unit = self.decimal(key("tick"), &i.tick)?.get();
        let mut defines = Vec::<j::TickBandDefine>::new();
        for (band, (from, tick)) in (0..).zip(bands) {
            let Some(tick_size) = tick.narrow().filter(|it| it.get() > 0 && it.get() % unit == 0)
            else {
                let problem = format!("its tick {tick} is not a multiple of {}", i.tick);
                return Err(wrong(
                    problem,
                    "set `tick` to a step that divides all of them, such as 0.0001",
                ));
            };
            let fits = |from: &Decimal8| {
                let follows = |last: &j::TickBandDefine| {
                    last.from_price.get() < from.get() && from.get() % last.tick_size.get() == 0
                };
                from.get() >= 0
                    && from.get() % tick_size.get() == 0
                    && defines.last().is_none_or(follows)
            };
            let from_price = from.narrow().filter(fits).ok_or_else(|| {
                let fix = "use rising prices that are multiples of the ticks on both sides";
                wrong(format!("the band from {from} is out of order or off its ticks"), fix)
            })?;
            defines.push(j::TickBandDefine { band, from_price, tick_size, ..none });
        }
        Ok(defines)
    }

    /// The commands that turn the limits `before` into `after`. `party` has firm and account.
    pub(crate) fn define_position_limits(
        &self,
        table: &str,
        party: j::PositionLimitDefine,
        [before, after]: [&PositionLimits; 2],
        index: &TableIndex<'_>,
    ) -> Result<Vec<j::PositionLimitDefine>, ConfigError> {
        let removed = before.keys().filter(|symbol| !after.contains_key(*symbol));
        let define = |symbol: &String| {
            let key = format!("{table}.position_limits.{symbol}");
            if index.instrument(symbol).is_none() {
                return Err(self.error(key, "there is no such instrument", "use a symbol"));
            }
            let max = match after.get(symbol) {
                Some(max) if max.parse() == Ok(Amount::ZERO) => Amount::ZERO,
                Some(max) => self.amount(key.clone(), max)?,
                None => Amount::from_mantissa(-1),
            };
            Ok(j::PositionLimitDefine {
                symbol: self.name(key, symbol)?,
                position_max: max.wide(),
                ..party
            })
        };
        removed.chain(after.keys()).map(define).collect()
    }

    /// All tiers of each schedule. Tiers after the last one of the file repeat it, which disables
    /// tiers of an earlier file. Without any tier, no fee is charged.
    pub(crate) fn define_fees(&self) -> Result<Vec<j::FeesDefine>, ConfigError> {
        let mut schedules = BTreeMap::from([(Default::default(), Vec::<j::FeesDefine>::new())]);
        for (n, tier) in self.fee_tier.iter().enumerate() {
            let key = |name: &str| format!("fee_tier[{n}].{name}");
            let wrong =
                |name: &str, problem: &str, fix: &str| Err(self.error(key(name), problem, fix));
            let define = j::FeesDefine {
                volume_min: self.optional_decimal(key("volume_min"), &tier.volume_min)?,
                maker_ppm: tier.maker_ppm.into(),
                taker_ppm: tier.taker_ppm.into(),
                ..self.fee_schedule(n, tier)?
            };
            let tiers = schedules.entry((define.plan, define.fee_group)).or_default();
            if tiers.len() == TIERS {
                return wrong(
                    "volume_min",
                    "too many tiers",
                    "use at most 8 for each plan and group",
                );
            }
            let rises = |last: &j::FeesDefine| last.volume_min.get() < define.volume_min.get();
            if !tiers.last().map_or(tier.volume_min.is_none(), rises) {
                let fix = "remove it from the first tier, and raise it from tier to tier";
                return wrong("volume_min", "out of order", fix);
            }
            for (name, ppm) in [("maker_ppm", tier.maker_ppm), ("taker_ppm", tier.taker_ppm)] {
                if !(-FEE_PPM_MAX..=FEE_PPM_MAX).contains(&ppm) {
                    return wrong(name, "more than a tenth", "choose -100000 to 100000");
                }
            }
            tiers.push(define);
            if schedules.len() > SCHEDULES_MAX {
                return wrong("plan", "too many pairs of plan and group", "use at most 1000");
            }
        }
        let complete = |mut tiers: Vec<j::FeesDefine>| {
            tiers.resize(TIERS, tiers.last().copied().unwrap_or(Message::ZERO));
            (0_u32..).zip(tiers).map(|(n, tier)| j::FeesDefine { tier: n.into(), ..tier })
        };
        Ok(schedules.into_values().flat_map(complete).collect())
    }

    /// A command with the plan and group of a tier.
    pub(crate) fn fee_schedule(
        &self,
        n: usize,
        tier: &FeeTier,
    ) -> Result<j::FeesDefine, ConfigError> {
        Ok(j::FeesDefine {
            plan: self.optional_name(format!("fee_tier[{n}].plan"), &tier.plan)?,
            fee_group: self.optional_name(format!("fee_tier[{n}].fee_group"), &tier.fee_group)?,
            ..Message::ZERO
        })
    }
}

#[test]
fn a_partition_without_the_admin_service_rejects_names_with_the_same_code() {
    let mut config = Config::demo();
    let asset = |name: &str| serde_json::from_value(serde_json::json!({"name": name})).unwrap();
    config.asset.push(asset("GB00BK1PKQ95"));
    assert!(config.reference_data().is_ok());
    config.asset.push(asset("GB00BMTS0Z37"));
    let error = config.reference_data().expect_err("the codes are equal");
    assert_eq!(error.problem, "has the same code as GB00BK1PKQ95");
}
