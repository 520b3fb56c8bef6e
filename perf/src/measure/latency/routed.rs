//! `latency --start --routed`: the round trip of an order in partition 2, sent directly and through
//! partition 1. The two sessions take turns on the same book.

use super::LatencyArgs;
use crate::client::config::Config;
use crate::client::cores::Cores;
use crate::client::partitions::{Partitions, symbol};
use crate::client::target::Server;
use crate::client::venue::SESSION;
use crate::report::distribution::{Distribution, head, ratio};
use serde_json::json;

const TURNS: u64 = 5;

/// # Errors
/// A partition does not start, or an order is rejected.
pub(super) fn compare(args: &LatencyArgs) -> anyhow::Result<String> {
    let mut config = Config::new(args.target.protocol, 2)?;
    config.make_sessions_direct(|name| name == format!("{SESSION}2"));
    let start = || Partitions::start(&args.start, config, args.target.protocol, 2, "ACME");
    let venue = Cores::start_venue(args.load.cores, start)?;
    Cores::put_client(args.load.cores)?;
    let mut times = [Distribution::new(), Distribution::new()];
    for at in (0..TURNS).flat_map(|_| [1, 0]) {
        let mut own = args.clone();
        own.target.session = vec![format!("{SESSION}{}", at + 1)];
        own.target.symbols = Some(vec![symbol(1)]);
        own.load.orders = args.load.orders.div_ceil(TURNS);
        times[at].add(&own.time_orders(&Server::own(venue.addresses[at]))?);
    }
    let [routed, direct] = times;
    if args.load.json {
        let p50_ratio = routed.p50_ns() as f64 / direct.p50_ns() as f64;
        return Ok(
            json!({"direct": direct.json(), "routed": routed.json(), "p50_ratio": p50_ratio})
                .to_string(),
        );
    }
    let summary = format!("routed / direct, p50: {}", ratio(routed.p50_ns(), direct.p50_ns()));
    Ok([head(), direct.row("direct"), routed.row("routed"), summary].join("\n"))
}
