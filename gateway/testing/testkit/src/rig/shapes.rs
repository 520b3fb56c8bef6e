//! Checks that a real client's orders are decoded by learned shapes.

use super::http;
use crate::{Venue, wait_until};

/// Fields of 1200 orders, cancels and replaces with their MsgType (35), without TransactTime (60).
/// Symbols, sides, order types and the number of digits change from one to the next.
pub fn mixed_requests() -> Vec<(&'static str, String)> {
    let mut requests = Vec::new();
    for n in 0..900 {
        let (symbol, side) = (["ACME", "BTC-USD", "ETH-USD"][n % 3], 1 + n / 2 % 2);
        let (price, qty) = (format!("{}.{}", 90 * side + n % 20, n % 13), 1 + n % 11);
        let terms = match n % 7 {
            0 | 1 => format!("40=2|44={price}|59={}", [0, 1, 3, 4][n % 4]),
            2 => "40=1".to_owned(),
            3 => format!("40=3|99={price}"),
            4 => format!("40=4|44={price}|99={price}"),
            5 => format!("40=2|44={price}|18=6"),
            _ => format!("40=2|44={price}|111=1"),
        };
        let book = format!("55={symbol}|54={side}");
        requests.push(("D", format!("11=o{n}|{book}|38={qty}|{terms}")));
        if n % 6 == n / 6 % 6 {
            requests.push(("G", format!("11=r{n}|41=o{n}|{book}|38=12|40=2|44={price}")));
            requests.push(("F", format!("11=c{n}|41=r{n}|{book}|38=12")));
        }
    }
    requests
}

/// Waits until the venue has counted this many orders, cancels and replaces, and requires hits for
/// 95 % of them. The venue needs `host.ready`.
#[track_caller]
pub fn assert_hit_rate(venue: &Venue, requests: usize) {
    let (address, mut counts) = (venue.config().text("host.ready"), [0; 2]);
    wait_until("all requests are counted", || {
        let metrics = http::get(&address, "/metrics").body;
        counts = ["hits", "misses"].map(|outcome| {
            let name = format!("portcullis_fix_shape_{outcome}_total ");
            let value = metrics.lines().find_map(|line| line.strip_prefix(&name));
            value.expect(&name).parse().unwrap()
        });
        counts[0] + counts[1] >= requests
    });
    let [hits, misses] = counts;
    println!("{hits} hits, {misses} misses");
    assert_eq!(hits + misses, requests);
    assert!(misses > 0 && hits * 100 >= requests * 95, "{hits} hits, {misses} misses");
}
