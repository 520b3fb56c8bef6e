//! A client on the simulated network: sends the messages of a script and stores the received ones.

use crate::fix_feed::world::VENUE;
use codecs::fix::fields::{FIELDS_MAX, Scanner};
use codecs::fix::validate::check;
use net::stream::sim::{SimClient, SimNet};
use std::collections::VecDeque;
use testkit::fix::{Message, Reader, frame, timestamp};

/// Tags of the header.
const HEADER: [&str; 8] = ["43", "97", "122", "115", "128", "50", "57", "142"];

pub struct Peer {
    pub client: SimClient,
    comp_id: char,
    reader: Reader,
    pub inbox: VecDeque<Message>,
    pub next_out: u64,
    next_in: u64,
    scanner: Scanner,
}

impl Peer {
    pub fn new(client: SimClient, comp_id: char) -> Self {
        let (reader, inbox, scanner) = (Reader::default(), VecDeque::new(), Scanner::new());
        Self { client, comp_id, reader, inbox, next_out: 1, next_in: 1, scanner }
    }

    /// A message with these fields. 49, 56, 34 and 52 are filled in where they are not given; `!`
    /// leaves them out.
    pub fn message(&mut self, kind: &str, fields: &[(&str, &str)], now: u64) -> Vec<u8> {
        let given = |tag: &str| fields.iter().find(|(t, _)| *t == tag).map(|(_, v)| *v);
        let (comp_id, number) = (self.comp_id.to_string(), self.next_out.to_string());
        if given("34").is_none() {
            self.next_out += 1;
        }
        let usual = [("49", &*comp_id), ("56", VENUE), ("34", &number), ("52", "NOW")];
        let route = usual.map(|(tag, value)| (tag, given(tag).unwrap_or(value)));
        let others = || fields.iter().copied().filter(|(tag, _)| usual.iter().all(|u| u.0 != *tag));
        let header = others().filter(|(tag, _)| HEADER.contains(tag));
        let body = others().filter(|(tag, _)| !HEADER.contains(tag));
        let all = route.into_iter().filter(|(_, value)| *value != "!").chain(header).chain(body);
        let text: String =
            all.map(|(tag, value)| format!("{tag}={}|", moment(value, now))).collect();
        frame(&format!("35={kind}|{text}"))
    }

    pub fn send(&mut self, net: &SimNet, kind: &str, fields: &[(&str, &str)], now: u64) {
        let message = self.message(kind, fields, now);
        assert_eq!(net.client_send(self.client, &message), message.len(), "room for {kind}");
    }

    /// Reads the received messages. Each must be whole, valid and in sequence.
    pub fn read(&mut self, net: &SimNet) {
        self.reader.push(&net.client_recv(self.client));
        while let Some(message) = self.reader.message() {
            // Our scanner accepts at most 256 fields, unlike the engines of clients.
            if message.fields().count() <= FIELDS_MAX {
                let body = &message[message.find("35=").unwrap()..message.rfind("10=").unwrap()];
                let body = body.replace('|', "\u{1}");
                assert_eq!(check(&self.scanner.scan(body.as_bytes())), Ok(()), "{message}");
            }
            if !message.is_resent() {
                if message.kind() == "A" && message.get("141") == Some("Y") {
                    self.next_in = 1;
                }
                assert_eq!(message.seq(), self.next_in, "{message}");
                self.next_in += 1;
            }
            self.inbox.push_back(message);
        }
    }
}

/// `NOW`, `NOW-200s`.
fn moment(value: &str, now: u64) -> String {
    let Some(shift) = value.strip_prefix("NOW") else { return value.to_owned() };
    let seconds = shift.strip_suffix('s').map_or(0, |by| by.parse::<i64>().unwrap());
    timestamp(now.checked_add_signed(seconds * 1_000_000_000).unwrap())
}
