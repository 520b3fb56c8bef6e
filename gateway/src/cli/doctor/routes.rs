//! Routes for the feed's groups. Without one, Linux builds a route per packet, and frees them in
//! batches on the sending core.
//!
//! The feed works either way, so a missing route is mentioned, and is no warning.

use crate::cli::doctor::Finding;
use crate::cli::doctor::facts::Facts;
use admin::words::shell_word;
use config::Config;
use std::net::Ipv4Addr;

const SUBJECT: &str = "feed routes";
/// For multicast, Linux ignores a route with a shorter prefix, such as the default route.
const PREFIX_BITS_MIN: u32 = 4;

/// One finding for the partitions of the file at `path`.
pub(super) fn look(facts: &impl Facts, path: &str, partitions: &[Config]) -> Finding {
    let Some(table) = facts.file("/proc/net/route") else {
        return Finding::unknown(SUBJECT, "/proc/net/route cannot be read");
    };
    let routes: Vec<Route> = table.lines().filter_map(Route::parse).collect();
    let mut missing = Vec::new();
    let mut has_feed = false;
    for feed in partitions.iter().map(|config| &config.feed) {
        let card = match facts.card_with(feed.interface) {
            Ok(Some(card)) => card,
            Ok(None) => continue, // That partition runs on another host.
            Err(why) => return Finding::unknown(SUBJECT, why),
        };
        has_feed = true;
        for group in [feed.a, feed.b, feed.snapshot].map(|line| *line.ip()) {
            let name = format!("{group} on {card}");
            if !routes.iter().any(|route| route.serves(group, &card)) && !missing.contains(&name) {
                missing.push(name);
            }
        }
    }
    if !has_feed {
        return Finding::unknown(SUBJECT, "no card of this host has the address in feed.interface");
    }
    if missing.is_empty() {
        return Finding::pass(SUBJECT, "each group has one");
    }
    let seen = format!("no route for {}: the feed works, but slows orders", missing.join(", "));
    let fix = format!("sudo scripts/tune-host --apply --feed-routes {}", shell_word(path));
    Finding { fix, ..Finding::pass(SUBJECT, seen) }
}

/// A line of `/proc/net/route`.
struct Route<'a> {
    card: &'a str,
    destination: Ipv4Addr,
    mask: Ipv4Addr,
}

impl<'a> Route<'a> {
    /// `None`: the heading.
    fn parse(line: &'a str) -> Option<Self> {
        let columns: Vec<&str> = line.split_whitespace().collect();
        let [card, destination, _, _, _, _, _, mask, ..] = columns[..] else { return None };
        let address = |hex| Some(u32::from_str_radix(hex, 16).ok()?.to_ne_bytes().into());
        Some(Self { card, destination: address(destination)?, mask: address(mask)? })
    }

    fn serves(&self, group: Ipv4Addr, card: &str) -> bool {
        self.card == card
            && group & self.mask == self.destination
            && self.mask.to_bits().leading_ones() >= PREFIX_BITS_MIN
    }
}
