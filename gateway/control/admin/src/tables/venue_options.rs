//! The keys of `[venue]` that the released type [`Venue`](super::Venue) cannot gain.
//!
//! A file, a command and the catalog have one table. It is divided only to be parsed.

use crate::entity::Fields;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Further keys of `[venue]`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct VenueOptions {
    /// An auction outside its price range lasts until the operator releases it. Otherwise its
    /// extensions widen the range.
    ///
    /// Default: false.
    /// See docs/administration.md#extended-auctions.
    pub auctions_wait_for_operator: Option<bool>,
    /// After `outage_ms` without partition 1, a further partition takes only cancels, even if a direct
    /// session is connected. Otherwise such sessions trade on, also against routed members' orders.
    ///
    /// Default: false.
    /// See docs/outages.md#partition-1-is-down.
    pub halt_without_first_partition: Option<bool>,
}

impl VenueOptions {
    /// The name of the field `auctions_wait_for_operator`.
    pub const AUCTIONS_WAIT_FOR_OPERATOR: &str = "auctions_wait_for_operator";

    /// The name of the field `halt_without_first_partition`.
    pub const HALT_WITHOUT_FIRST_PARTITION: &str = "halt_without_first_partition";

    /// The names of all fields.
    pub const KEYS: [&str; 2] =
        [Self::AUCTIONS_WAIT_FOR_OPERATOR, Self::HALT_WITHOUT_FIRST_PARTITION];

    /// Reads them from the fields of a venue, and ignores the others.
    ///
    /// # Errors
    /// One has the wrong type.
    pub fn of(venue: &Fields) -> serde_json::Result<Self> {
        Self::deserialize(venue)
    }
}
