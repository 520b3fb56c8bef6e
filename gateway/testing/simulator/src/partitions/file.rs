//! The configurations of the partitions.

use crate::administration::files::{empty, password_hash, table};
use config::Config;
use engine::Limits;
use serde_json::json;

/// Instrument n trades in partition n, or in the last one. Each trades GOLD for USD.
pub const SYMBOLS: [&str; 3] = ["ONE", "TWO", "THREE"];
/// The first deposit of each of the accounts 1/CLIENT1 to 4/CLIENT4, beside 100 GOLD.
pub const USD: u64 = 1000;
/// The session CLIENT4 is direct. CLIENT3 is binary.
pub const DIRECT: u32 = 4;

pub(super) fn limits() -> Limits {
    Limits {
        sessions_max: 7,
        instruments_max: 8,
        orders_max: 1024,
        pages_max: 256,
        accounts_max: 16,
        assets_max: 8,
        finished_kept: 512,
        parked_max: 16,
        ..Limits::default()
    }
}

pub(super) fn config(number: u8, count: u8) -> Config {
    let mut config = empty(limits());
    config.venue.heartbeat_max_s = 3600;
    if count > 1 {
        config.venue.partition = number.into();
        config.venue.partitions = Some(count);
        config.limits.link_queue_mib = Some(1);
        let address = "127.0.0.1:9005";
        config.log_stream = Some(table(json!({
            "listen": address, "first_partition": [address], "key": format!("text:{:032}", 0),
        })));
    }
    for (symbol, home) in SYMBOLS.into_iter().zip(1..) {
        config.instrument.push(table(json!({
            "symbol": symbol, "partition": (count > 1).then_some(count.min(home)),
            "tick": "1", "lot": "1", "quantity_max": "100000", "price_max": "10000",
            "base": "GOLD", "quote": "USD",
        })));
    }
    for firm in 1..=DIRECT {
        let name = format!("CLIENT{firm}");
        let deposit = json!({"USD": USD.to_string(), "GOLD": "100"});
        config.firm.push(table(json!({"number": firm})));
        config.account.push(table(json!({"firm": firm, "name": name, "deposit": deposit})));
        let mut session =
            json!({"comp_id": name, "firm": firm, "account": name, "direct": firm == DIRECT});
        if firm == 3 {
            session["protocol"] = "sbe".into();
            session["hmac_key"] = "text:binary3".into();
        } else {
            session["password_hash"] = password_hash(&name).into();
        }
        config.session.push(table(session));
    }
    config
}
