//! What each field of an entity means beyond its type. A field that is missing here does not compile.

use crate::entity::{Fields, Kind};
use crate::tables::{
    Account, AdminKey, ApiKey, Asset, FeeTier, Fees, Firm, Hours, Instrument, LimitsTable,
    Schedule, ScheduleLine, Session, Venue, VenueOptions,
};
use Property::*;
use serde_json::Value;

/// A property of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Property {
    /// Its text is a decimal; of a table, each value.
    Decimal,
    /// A host under earlier rules rejects it.
    Since(u32),
    /// `apply` keeps its value if a table omits it.
    Kept,
    /// The role `market-operations` may set it.
    Operational,
    /// It decides what needs an approval, so only an administrator may set it.
    Approval,
    /// It is part of `AssetControls`.
    AssetControl,
    /// It restricts what a firm or session may enter.
    Permission,
    /// It is part of `QuoteProtectionDefine`.
    QuoteProtection,
    /// It is part of `InstrumentTerms`.
    Term,
    /// A connection is granted it at its logon, so a change disconnects.
    Grant,
    /// A change needs no new definition of its instrument or session.
    OutsideDefinition,
    /// It says whether a session is routed between partitions, and cannot change with them.
    Routing,
    /// It is part of `PartitionDefine`.
    Links,
    /// It decides which account a session needs.
    SessionAccount,
    /// Its text, its items or its keys are symbols.
    Symbols,
    /// The same for names of assets.
    Assets,
}

type Declared = &'static [(&'static str, &'static [Property])];

macro_rules! declare {
    ($($name:ident: $table:ident { $($field:ident $([$($property:expr),*])?,)* })*) => {$(
        const $name: Declared = &[$((stringify!($field), &[$($($property),*)?])),*];
        const _: fn($table) = |$table { $($field: _),* }| ();
    )*};
}

declare! {
    VENUE: Venue {
        comp_id, partition, day_end, time_zone, heartbeat_min_s, heartbeat_max_s, dead_man_min_ms,
        dead_man_max_ms, hours,
        holidays [Operational],
        bust_approval [Since(15), Kept, Approval],
        approval_hours [Since(16), Kept, Approval],
        partitions [Since(16), Links],
        link_epoch [Since(16), Links],
        outage_ms [Since(17)],
        reopen_ms [Since(17)],
    }
    VENUE_OPTIONS: VenueOptions {
        auctions_wait_for_operator [Since(18), Kept],
        halt_without_first_partition [Since(18), Kept],
    }
    LIMITS: LimitsTable {
        sessions_max, instruments_max, orders_max, pages_max, accounts_max, assets_max,
        iceberg_slices_max, fills_max, trailing_stops_max, reserve_percent, slice_steps, event_slots,
        trades_kept [Since(12)],
        link_queue_mib [Since(16), Links],
    }
    HOURS: Hours { name, days, start, end, time_zone, reset, }
    INSTRUMENT: Instrument {
        static_band_bps, dynamic_band_bps, collar_bps, protection_bps, volatility_auction_ms,
        indicative_ms, allocation, top_order_percent, minimum_lots, band_action, replace_loses_place,
        symbol [Symbols],
        tick [Decimal],
        tick_table [Since(12)],
        lot [Decimal],
        quantity_max [Decimal],
        price_max [Decimal],
        price_min [Decimal, Term],
        notional_max [Decimal],
        notional_min [Decimal],
        base [Assets],
        quote [Assets],
        fee_group [Since(12), Term, OutsideDefinition],
        fee_asset [Since(12), Term, OutsideDefinition],
        position_max [Decimal, Since(12), Operational, Term, OutsideDefinition],
        reference_price [Decimal, OutsideDefinition],
        iceberg_counts_fills [Since(13)],
        partition [Since(16)],
        phase [OutsideDefinition],
        expires_at [Since(15), Kept, OutsideDefinition],
        groups [OutsideDefinition],
        archived [Since(16), Kept, OutsideDefinition],
        status [Kept, OutsideDefinition],
    }
    ASSET: Asset {
        name [Assets],
        rate [Decimal, Since(12)],
        deposits_stopped [Since(15), Kept, AssetControl],
        withdrawals_stopped [Since(15), Kept, AssetControl],
        approval_above [Decimal, Since(15), Kept, AssetControl, Approval],
        approval_daily [Decimal, Since(16), Kept, Approval],
        status [Kept],
    }
    FIRM: Firm {
        number,
        display_name [Since(15)],
        open_orders_max [Operational],
        open_notional_max [Decimal, Operational],
        position_max [Decimal, Operational],
        position_limits [Decimal, Since(12), Operational, Symbols],
        instruments [Permission, Symbols],
        instrument_groups [Permission],
        order_types [Permission],
        times_in_force [Permission],
        conditions [Permission],
        status [Kept],
    }
    ACCOUNT: Account {
        name, firm,
        display_name [Since(15)],
        open_orders_max [Operational],
        open_notional_max [Decimal, Operational],
        position_max [Decimal, Operational],
        position_limits [Decimal, Since(12), Operational, Symbols],
        fee_plan [Since(12)],
        shared [Since(12), Kept],
        funded [Kept],
        deposit [Decimal, Assets],
        status [Kept],
    }
    SESSION: Session {
        comp_id, user, self_trade, self_trade_scope, cancel_on_disconnect, grace_ms, keep_on_logout,
        venue_tags, message_log, hours,
        keep_good_till [Since(17)],
        username [Grant, OutsideDefinition],
        protocol [Grant],
        password_hash [Kept, Grant, OutsideDefinition],
        hmac_key [Kept, Grant, OutsideDefinition],
        ed25519_key [Kept, Grant, OutsideDefinition],
        account [Grant, SessionAccount],
        firm [Grant, SessionAccount],
        drop_copy [Grant, Routing, SessionAccount],
        acts_for_others [Grant, Routing, SessionAccount],
        customers [Since(12)],
        direct [Since(16)],
        quote_protection_notional [Decimal, QuoteProtection, OutsideDefinition],
        quote_protection_ms [QuoteProtection, OutsideDefinition],
        instruments [Permission, OutsideDefinition, Symbols],
        instrument_groups [Permission, OutsideDefinition],
        order_types [Permission, OutsideDefinition],
        times_in_force [Permission, OutsideDefinition],
        conditions [Permission, OutsideDefinition],
        status [Kept, OutsideDefinition],
    }
    FEES: Fees { tiers, }
    FEE_TIER: FeeTier {
        maker_ppm, taker_ppm,
        plan [Since(12)],
        fee_group [Since(12)],
        volume_min [Decimal],
    }
    SCHEDULE: Schedule { lines, }
    SCHEDULE_LINE: ScheduleLine {
        time, time_zone, days, dates, phase,
        instrument [Symbols],
        group [Since(15)],
    }
    API_KEY: ApiKey {
        key, session, read_only,
        account [Since(12)],
        addresses [Since(16), Kept],
        expires_at [Since(16), Kept],
        secret [Kept],
        ed25519_key [Kept],
        status [Kept],
    }
    ADMIN_KEY: AdminKey { name, role, token [Kept], status [Kept], }
}

/// For a list, such as the fees: the fields of its items.
fn declared(
    kind: Kind,
) -> impl Iterator<Item = &'static (&'static str, &'static [Property])> + Clone {
    let options = if kind == Kind::Venue { VENUE_OPTIONS } else { &[] };
    declared_in_table(kind).iter().chain(options)
}

const fn declared_in_table(kind: Kind) -> Declared {
    match kind {
        Kind::Venue => VENUE,
        Kind::Limits => LIMITS,
        Kind::Hours => HOURS,
        Kind::Instrument => INSTRUMENT,
        Kind::Asset => ASSET,
        Kind::Firm => FIRM,
        Kind::Account => ACCOUNT,
        Kind::Session => SESSION,
        Kind::Fees => FEE_TIER,
        Kind::Schedule => SCHEDULE_LINE,
        Kind::ApiKey => API_KEY,
        Kind::AdminKey => ADMIN_KEY,
    }
}

const _: () = assert!(VENUE_OPTIONS.len() == VenueOptions::KEYS.len());
const _: () = assert!(FEES.len() == 1 && SCHEDULE.len() == 1, "each is only its list");

impl Property {
    /// The fields of a kind that have it.
    pub fn fields(self, kind: Kind) -> impl Iterator<Item = &'static str> + Clone {
        declared(kind).filter(move |(_, all)| all.contains(&self)).map(|(name, _)| *name)
    }

    /// Whether this field has it.
    pub fn is_of(self, kind: Kind, field: &str) -> bool {
        self.fields(kind).any(|name| name == field)
    }

    /// Whether an entity has a value for such a field.
    pub fn is_in(self, kind: Kind, entity: &Fields) -> bool {
        self.fields(kind).any(|name| entity.contains_key(name))
    }
}

/// A field of an entity that a host under these rules would reject.
pub fn field_newer_than(rules: u32, kind: Kind, entity: &Fields) -> Option<&'static str> {
    let items = kind.list_field().and_then(|list| entity.get(list)?.as_array());
    let tables = || items.into_iter().flatten().filter_map(Value::as_object).chain([entity]);
    let is_newer = |property: &Property| matches!(property, Since(first) if *first > rules);
    let newer = declared(kind).filter(|(_, all)| all.iter().any(is_newer));
    newer.map(|(name, _)| *name).find(|name| tables().any(|table| table.contains_key(*name)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::entity::CREDENTIALS;

    #[test]
    fn the_properties_agree_with_the_schema() {
        for &kind in Kind::ALL.iter().filter(|kind| kind.list_field().is_none()) {
            for (name, schema) in kind.properties() {
                let description = schema["description"].as_str().unwrap_or_default();
                if description.contains("a decimal") || description.contains("decimals") {
                    assert!(Decimal.is_of(kind, &name), "{name}");
                }
                let is_lasting = name == "status" || CREDENTIALS.contains(&&*name);
                assert!(!is_lasting || Kept.is_of(kind, &name), "{name}");
            }
        }
    }
}
