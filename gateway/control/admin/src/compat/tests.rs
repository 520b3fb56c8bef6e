//! Compares the released tables with the working ones.

use super::tables::*;
use crate::entity::{Fields, Kind, fields_of};
use crate::properties::field_newer_than;
use crate::reference;
use crate::required_keys::minimal;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The keys that a table writes, also those without a value.
fn keys<T: Serialize + DeserializeOwned>() -> Vec<String> {
    json!(minimal::<T>()).as_object().unwrap().keys().cloned().collect()
}

#[test]
fn a_later_key_names_the_rules_that_know_it() {
    macro_rules! check {
        ($($kind:ident: $name:ident),*) => {$(
            for key in keys::<reference::$name>() {
                let entity = Fields::from_iter([(key.clone(), json!(1))]);
                let is_gated = field_newer_than(16, Kind::$kind, &entity).is_some();
                let is_released = keys::<$name>().contains(&key);
                assert!(is_released || is_gated, "{key} needs the property `Since`");
            }
        )*};
    }
    check!(Venue: Venue, Limits: LimitsTable, Hours: Hours, Instrument: Instrument, Asset: Asset);
    check!(Firm: Firm, Account: Account, Session: Session, Fees: FeeTier, Schedule: ScheduleLine);
    check!(ApiKey: ApiKey, AdminKey: AdminKey);
}

#[test]
fn a_released_table_reads_and_writes_what_the_working_one_does() {
    let text = json!({"tiers": [{"maker_ppm": -5, "taker_ppm": 7, "plan": "vip"}]});
    let released = Fees::deserialize(&text).unwrap();
    assert_eq!(released.tiers[0].maker_ppm, -5);
    assert_eq!(json!(fields_of(&released)), text);
    assert_eq!(json!(fields_of(&reference::Fees::from(released))), text);
    assert!(Fees::deserialize(json!({"tier": []})).is_err());
}
