//! Plays `script.txt`, which explains its own syntax, against a venue, and records what it sends.

use super::Sample;
use crate::server::{operate, small};
use std::collections::BTreeMap;
use testkit::fix::{Message, now_ns, timestamp};
use testkit::rig::URING;
use testkit::{FixClient, Venue};

const SCRIPT: &str = include_str!("script.txt");
/// Name in the script, CompID, and whether it connects to the market data port.
const CLIENTS: [(&str, &str, bool); 7] = [
    ("A", "CLIENT1", false),
    ("B", "CLIENT2", false),
    ("copy", "COPY", false),
    ("broker", "WEB1", false),
    ("idle", "CLIENT3", false),
    ("data", "CLIENT4", true),
    ("idle-data", "CLIENT5", true),
];
/// Fields that an order, replace or cancel has unless its line gives them.
const ORDER_DEFAULTS: [&str; 6] = ["55=ACME", "54=1", "60=NOW", "38=10", "40=2", "44=10"];
const REJECTIONS: [&str; 6] = ["35=3", "35=9", "35=j", "35=Y", "150=8", "297=5"];
/// How far `SOON` is ahead. On a busy machine, an order must still arrive before it.
const SOON_NS: u64 = 3_000_000_000;

/// What the order entry port and the market data port send during the script.
pub(super) fn samples(version: &'static str, venue_tags: bool) -> [Sample; 2] {
    let mut setup =
        small(URING).set("fix_market_data.rate", 10_000).set("fee_tier[#0].taker_ppm", 1000);
    for symbol in ["BTC-USD", "ETH-USD", "ACME"] {
        setup = setup.set(&format!("instrument[{symbol}].indicative_ms"), 100);
    }
    let venue = setup.start();
    let mut player = Player { venue, version, venue_tags, clients: BTreeMap::new() };
    for line in SCRIPT.replace("\n    ", " ").lines() {
        let is_skipped = line.starts_with('+') && version == "FIX.4.2" && !venue_tags;
        if !line.is_empty() && !line.starts_with('#') && !is_skipped {
            player.play(line.trim_start_matches('+'));
        }
    }
    [false, true].map(|is_market_data| {
        let names = CLIENTS.iter().filter(|(.., of_data)| *of_data == is_market_data);
        let messages =
            names.flat_map(|(name, ..)| player.clients[*name].received.clone()).collect();
        Sample { version, venue_tags, is_market_data, messages }
    })
}

struct Player {
    venue: Venue,
    version: &'static str,
    venue_tags: bool,
    clients: BTreeMap<&'static str, Client>,
}

impl Player {
    fn play(&mut self, line: &str) {
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["stop"] => self.venue.signal("TERM"),
            ["operate", ref command @ ..] => {
                operate(&self.venue, &command.join(" ")).expect(line);
            }
            [name, "logon", ref fields @ ..] => self.log_on(name, fields),
            [name, "skip"] => self.client(name).connection.next_out += 1,
            [name, "<", ref fields @ ..] => self.client(name).await_message(&fields.join(" ")),
            [name, "~", kind, ref fields @ ..] => self.client(name).send(kind, fields),
            [name, verb @ (">" | "!"), kind, ref fields @ ..] => {
                let responses = self.client(name).request(kind, fields);
                // The status of an unknown order has 150=8 in FIX 4.2.
                let is_rejection =
                    |m: &Message| REJECTIONS.iter().any(|field| m.has(field)) && !m.has("20=3");
                assert_eq!(
                    responses.iter().any(is_rejection),
                    verb == "!",
                    "{line}: {responses:#?}"
                );
            }
            _ => panic!("syntax error: {line}"),
        }
    }

    fn client(&mut self, name: &str) -> &mut Client {
        self.clients.get_mut(name).expect("a client that has logged on")
    }

    fn log_on(&mut self, name: &str, fields: &[&str]) {
        let (name, comp_id, is_market_data) =
            CLIENTS.into_iter().find(|(of, ..)| *of == name).expect(name);
        let address = if is_market_data { self.venue.market_data() } else { self.venue.address() };
        let connection = FixClient::connect(address, comp_id).in_version(self.version);
        let mut client = Client { connection, received: Vec::new() };
        let password = format!("554={}", comp_id.to_lowercase());
        let mut fields = [&["98=0", &password], fields].concat();
        fields.extend(self.venue_tags.then_some("5026=Y"));
        fields.extend((self.version == "FIXT.1.1").then_some("1137=9"));
        fields.retain(|field| {
            self.version != "FIX.4.2" || self.venue_tags || !field.starts_with("789=")
        });
        client.send("A", &fields);
        client.await_message("35=A");
        self.clients.insert(name, client);
    }
}

struct Client {
    connection: FixClient,
    received: Vec<Message>,
}

impl Client {
    fn send(&mut self, kind: &str, fields: &[&str]) {
        let name = format!("11={}", self.connection.next_out);
        let mut defaults = match kind {
            "D" | "G" => [&[name.as_str()], &ORDER_DEFAULTS[..]].concat(),
            "F" => [&[name.as_str()], &ORDER_DEFAULTS[..4]].concat(),
            _ => Vec::new(),
        };
        defaults.retain(|default| !fields.iter().any(|field| field.starts_with(&default[..3])));
        let fields = fields.iter().chain(&defaults).filter(|field| !field.ends_with('='));
        let body: String = fields.flat_map(|field| [field, "|"]).collect();
        let body = body.replace('_', " ").replace("SOON", &timestamp(now_ns() + SOON_NS));
        self.connection.send(kind, &body);
    }

    /// Returns what arrives before the response to a TestRequest that follows the request.
    fn request(&mut self, kind: &str, fields: &[&str]) -> &[Message] {
        let start = self.received.len();
        self.send(kind, fields);
        self.send("1", &["112=barrier"]);
        self.read_until("112=barrier");
        self.received.pop();
        &self.received[start..]
    }

    fn await_message(&mut self, fields: &str) {
        if !self.received.iter().any(|message| message.has(fields)) {
            self.read_until(fields);
        }
    }

    fn read_until(&mut self, fields: &str) {
        self.received.extend(self.connection.collect_until(fields));
    }
}
