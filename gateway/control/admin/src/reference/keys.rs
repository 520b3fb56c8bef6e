//! API keys of customers and of administrators.

use super::Status;
use crate::properties::table;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

table! {
    /// `[[api_key]]`: a customer's key for the web gateway.
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct ApiKey {
        /// The key that clients send in `X-MBX-APIKEY`.
        pub key: String,
        /// The customer for whom it acts: an account, `FIRM/NAME`.
        pub account: Option<String>,
        /// CompID of the session for which it acts, instead of `account`.
        pub session: Option<String>,
        /// HMAC secret of at least 16 characters. Stored encrypted, and never returned.
        pub secret: Option<String>,
        /// Ed25519 public key, 64 hexadecimal digits, instead of `secret`.
        pub ed25519_key: Option<String>,
        /// The key cannot enter or cancel orders.
        #[serde(default)]
        pub read_only: bool,
        /// Addresses and networks, such as `192.0.2.0/24`, from which it works; absent or empty: all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub addresses: Option<Vec<String>>,
        /// When it stops working, in RFC 3339; absent: never.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub expires_at: Option<String>,
        /// Lifecycle state; absent: active.
        pub status: Option<Status>,
    }
}

table! {
    /// `[[admin_key]]`: a key for the admin API.
    #[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
    #[serde(deny_unknown_fields)]
    pub struct AdminKey {
        /// Its name in the audit trail.
        pub name: String,
        /// What it may do.
        pub role: Role,
        /// Random bearer token of at least 32 characters. Stored as a hash, and never returned.
        pub token: Option<String>,
        /// Lifecycle state; absent: active.
        pub status: Option<Status>,
    }
}

/// Role of an admin key. Every role can read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    Viewer,
    MarketOperations,
    Treasury,
    Administrator,
}
