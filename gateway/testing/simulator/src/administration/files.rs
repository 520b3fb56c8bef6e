//! The configurations of the simulated hosts, and the passwords of their sessions.

use argon2::{Algorithm, Argon2, Params, PasswordHasher, Version};
use config::Config;
use engine::Limits;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::sync::OnceLock;

/// The session whose password the operator replaces.
pub(crate) const ROTATED: &str = "ROTATED";
/// The firm whose accounts get ledger entries, and their number.
pub(crate) const TREASURY: u32 = 2;
pub(crate) const TREASURY_ACCOUNTS: usize = 3;
/// The firm whose accounts are imported.
pub(crate) const CUSTOMERS: u32 = 3;
/// Only the operator moves this asset.
pub(crate) const ASSET: &str = "EUR";

pub(crate) fn table<T: DeserializeOwned>(fields: Value) -> T {
    serde_json::from_value(fields).unwrap()
}

/// A venue of this size without reference data.
pub(crate) fn empty(limits: Limits) -> Config {
    static DEMO: OnceLock<Config> = OnceLock::new();
    let mut config =
        DEMO.get_or_init(|| config::planning::file::host_part(&Config::demo())).clone();
    config.venue.heartbeat_max_s = 60;
    config.limits.trades_kept = 1024;
    resize(&mut config, limits);
    config
}

pub(crate) fn resize(config: &mut Config, limits: Limits) {
    let sizes = &mut config.limits;
    sizes.sessions_max = limits.sessions_max as u32;
    sizes.instruments_max = limits.instruments_max as u32;
    sizes.orders_max = limits.orders_max as u32;
    sizes.pages_max = limits.pages_max as u32;
    sizes.accounts_max = limits.accounts_max as u32;
    sizes.assets_max = limits.assets_max as u32;
}

/// Adds what the operator works with. Each version of the file has one more firm, and changes a
/// field of the session whose password commands replace.
pub(crate) fn operated(mut config: Config, version: u32) -> Config {
    config.asset.push(table(json!({"name": ASSET})));
    let firms = [TREASURY, CUSTOMERS].into_iter().chain((1..=version).map(firm_of_version));
    config.firm.extend(firms.map(|number| table(json!({"number": number}))));
    let account = |n| table(json!({"firm": TREASURY, "name": format!("T{n}"), "funded": true}));
    config.account.extend((0..TREASURY_ACCOUNTS).map(account));
    config.session.push(table(json!({
        "comp_id": ROTATED,
        "firm": TREASURY,
        "account": "T0",
        "password_hash": password_hash(&password(0)),
        "cancel_on_disconnect": version % 2 == 1,
    })));
    config
}

pub(crate) fn firm_of_version(version: u32) -> u32 {
    100 + version
}

pub(crate) fn password(generation: u32) -> String {
    format!("password {generation}")
}

/// With the cheapest parameters and a fixed salt.
pub(crate) fn password_hash(password: &str) -> String {
    let cheap = Params::new(8, 1, 1, None).unwrap();
    let argon = Argon2::new(Algorithm::Argon2id, Version::V0x13, cheap);
    argon.hash_password_with_salt(password.as_bytes(), b"simulated").unwrap().to_string()
}
