//! A FIX client as a firm would write it: persistent sequence numbers, resends in both directions,
//! random orders.

use crate::venue::client::{Client, comp_id, cut};
use crate::venue::history::{Got, Told};
use engine::log::simulated::Dice;
use net::stream::sim::{SimClient, SimNet};
use testkit::fix::{Message, Reader, Route, timestamp};

const HEARTBEAT_S: u64 = 30;

/// A sent message, for resends: its type and the fields after the header.
#[derive(Clone)]
struct Sent {
    kind: &'static str,
    fields: String,
    time: u64,
}

enum Link {
    Off { retry_at: u64 },
    LoggingOn(SimClient),
    On(SimClient),
}

pub struct FixClient {
    number: usize,
    link: Link,
    route: Route,
    reader: Reader,
    next_out: u64,
    next_in: u64,
    sent: Vec<Sent>,
    asked_up_to: u64,
    last_sent_at: u64,
    names: u64,
    open: Vec<String>,
    /// Unanswered orders, and the time when they were sent.
    asked: Vec<(String, u64)>,
    slowest_answer_ns: u64,
    dice: Dice,
    /// Number of the venue's process.
    life: usize,
    /// Everything that it has received.
    told: Told,
}

impl Client for FixClient {
    fn begin_life(&mut self, life: usize) {
        self.life = life;
    }

    fn told(&self) -> &Told {
        &self.told
    }

    fn slowest_answer_ns(&self) -> u64 {
        self.slowest_answer_ns
    }

    fn is_on(&self) -> bool {
        matches!(self.link, Link::On(_))
    }

    fn expects(&self, next_out: u64) -> bool {
        self.next_in == next_out
    }

    fn describe(&self) -> String {
        let link = match self.link {
            Link::Off { .. } => "off",
            Link::LoggingOn(_) => "logging on",
            Link::On(_) => "on",
        };
        format!("{} {link} in {} out {}", self.number, self.next_in, self.next_out)
    }

    fn lost(&mut self) {
        self.link = Link::Off { retry_at: 0 };
        self.reader.clear();
    }

    fn hear(&mut self, now: u64, net: &SimNet) {
        if let Link::LoggingOn(link) | Link::On(link) = self.link {
            self.reader.push(&net.client_recv(link));
            self.read(now, net);
        }
    }

    fn cut(&mut self, net: &SimNet, dice: &mut Dice) {
        if let Link::LoggingOn(link) | Link::On(link) = self.link {
            cut(link, net, dice);
            self.lost();
        }
    }

    fn turn(&mut self, now: u64, net: &SimNet, dice: &mut Dice, trading: bool) {
        match self.link {
            Link::Off { retry_at } => {
                if now >= retry_at
                    && let Some(link) = net.connect(0)
                {
                    self.link = Link::LoggingOn(link);
                    self.reader.clear();
                    self.asked_up_to = 0;
                    self.log_on(now, net);
                }
            }
            Link::LoggingOn(link) | Link::On(link) => {
                // Sometimes it does not read for a while.
                if !trading || dice.hits(700) {
                    self.reader.push(&net.client_recv(link));
                    self.read(now, net);
                }
                if net.client_ended(link).is_some() {
                    self.read(now, net);
                    self.lost();
                    self.link = Link::Off { retry_at: now + 5_000_000 };
                    return;
                }
                if self.is_on() {
                    if trading && self.dice.hits(300) {
                        self.trade(now, net);
                    }
                    if now - self.last_sent_at > HEARTBEAT_S * 900_000_000 {
                        self.send(now, net, "0", "");
                    }
                }
            }
        }
    }
}

impl FixClient {
    pub fn new(number: usize, seed: u64) -> Self {
        Self {
            number,
            link: Link::Off { retry_at: 0 },
            route: Route::new(&comp_id(number), "VENUE"),
            reader: Reader::default(),
            next_out: 1,
            next_in: 1,
            sent: Vec::new(),
            asked_up_to: 0,
            last_sent_at: 0,
            names: 0,
            open: Vec::new(),
            asked: Vec::new(),
            slowest_answer_ns: 0,
            dice: Dice(seed ^ (number as u64 + 1) << 40),
            life: 0,
            told: Told::default(),
        }
    }

    fn log_on(&mut self, now: u64, net: &SimNet) {
        self.send(now, net, "A", &format!("98=0|108={HEARTBEAT_S}|554=secret|5026=Y|"));
    }

    fn trade(&mut self, now: u64, net: &SimNet) {
        let symbol = if self.dice.hits(800) { "ACME" } else { "BTC-USD" };
        match self.dice.below(10) {
            0..=5 => {
                let name = self.new_name();
                self.asked.push((name.clone(), now));
                let side = if self.dice.hits(500) { 1 } else { 2 };
                let price = format!("10.{:02}", self.dice.below(10));
                let quantity = 1 + self.dice.below(20);
                let tif = [0, 1, 3, 4][self.dice.below(4) as usize];
                if symbol == "ACME" {
                    self.open.push(name.clone());
                }
                let (ord_type, more) = match self.dice.below(10) {
                    0 => (2, "111=1|".to_owned()),
                    1 => (2, "111=0|".to_owned()),
                    2 => (2, "18=6|".to_owned()),
                    3 => (2, "18=G|".to_owned()),
                    4 => (4, format!("99={price}|")),
                    _ => (2, String::new()),
                };
                let terms = format!("38={quantity}|40={ord_type}|44={price}|59={tif}|{more}");
                let order = format!("11={name}|55={symbol}|54={side}|60=NOW|{terms}");
                self.send(now, net, "D", &order);
            }
            6 | 7 if !self.open.is_empty() => {
                let at = self.dice.below(self.open.len() as u64) as usize;
                let orig = self.open.swap_remove(at);
                let name = self.new_name();
                self.send(now, net, "F", &format!("11={name}|41={orig}|55=ACME|54=1|60=NOW|"));
            }
            8 if !self.open.is_empty() => {
                let at = self.dice.below(self.open.len() as u64) as usize;
                let orig = std::mem::take(&mut self.open[at]);
                let name = self.new_name();
                self.open[at] = name.clone();
                let quantity = 1 + self.dice.below(30);
                let terms = format!("38={quantity}|40=2|44=10.05|59=1|");
                let replace = format!("11={name}|41={orig}|55=ACME|54=2|60=NOW|{terms}");
                self.send(now, net, "G", &replace);
            }
            9 if self.dice.hits(200) => {
                let name = self.new_name();
                self.send(now, net, "q", &format!("11={name}|60=NOW|530=7|"));
            }
            // An invalid request with a number.
            _ => self.send(now, net, "D", "11=x|"),
        }
    }

    fn new_name(&mut self) -> String {
        self.names += 1;
        format!("{}-{}", self.number, self.names)
    }

    fn send(&mut self, now: u64, net: &SimNet, kind: &'static str, fields: &str) {
        let number = self.next_out;
        self.next_out += 1;
        // A resend repeats TransactTime (60) as well.
        let sent = Sent { kind, fields: fields.replace("NOW", &timestamp(now)), time: now };
        let bytes = self.route.message(kind, number, now, &sent.fields);
        self.sent.push(sent);
        self.transmit(now, net, &bytes);
    }

    fn transmit(&mut self, now: u64, net: &SimNet, bytes: &[u8]) {
        self.last_sent_at = now;
        if let Link::LoggingOn(link) | Link::On(link) = self.link
            && net.client_send(link, bytes) < bytes.len()
        {
            // The send buffer is full. A real client would wait; this one disconnects.
            net.client_reset(link);
            self.lost();
        }
    }

    fn send_again(&mut self, now: u64, net: &SimNet, number: u64, sent: &Sent) {
        let first = timestamp(sent.time.min(now));
        let fields = format!("43=Y|122={first}|{}", sent.fields);
        let bytes = self.route.message(sent.kind, number, now, &fields);
        self.transmit(now, net, &bytes);
    }

    fn read(&mut self, now: u64, net: &SimNet) {
        while let Some(message) = self.reader.message() {
            self.on_message(now, net, &message);
        }
    }

    fn on_message(&mut self, now: u64, net: &SimNet, message: &Message) {
        let number = message.seq();
        let cl_ord_id = message.get("11").unwrap_or_default();
        if let Some(at) = self.asked.iter().position(|(name, _)| name == cl_ord_id) {
            let (_, since) = self.asked.swap_remove(at);
            self.slowest_answer_ns = self.slowest_answer_ns.max(now - since);
        }
        // The response to a rejected Logon has no number of the session.
        let is_rejection = message.kind() == "5" && matches!(self.link, Link::LoggingOn(_));
        if !is_rejection {
            let text = message.0.clone();
            self.told.got.push(Got { life: self.life, version: 0, number, text });
        }
        if message.kind() == "A"
            && let Link::LoggingOn(link) = self.link
        {
            self.link = Link::On(link);
        }
        // Messages that are applied whatever their number is.
        match message.kind() {
            "2" => self.resend(now, net, message.number("7")),
            "5" => return self.lost(), // The venue says why; we come again with the numbers we have.
            _ => {}
        }
        if number > self.next_in {
            if self.asked_up_to == 0 {
                self.asked_up_to = number;
                self.send(now, net, "2", &format!("7={}|16=0|", self.next_in));
            }
            return;
        }
        if number < self.next_in {
            assert!(message.is_resent(), "a number came twice without PossDup: {number}");
            return;
        }
        match message.kind() {
            "4" => self.next_in = message.number("36"),
            "1" => {
                self.next_in += 1;
                self.send(now, net, "0", &format!("112={}|", message.get("112").unwrap()));
            }
            "0" | "A" | "2" => self.next_in += 1,
            _ => {
                self.told.known.push((0, number));
                self.next_in += 1;
            }
        }
        if self.next_in > self.asked_up_to {
            self.asked_up_to = 0;
        }
    }

    /// Resends orders with PossDup; other messages become gap fills.
    fn resend(&mut self, now: u64, net: &SimNet, begin: u64) {
        let mut gap_from = None;
        let end = self.next_out;
        for number in begin..end {
            let sent = self.sent[number as usize - 1].clone();
            if matches!(sent.kind, "D" | "F" | "G") {
                if let Some(from) = gap_from.take() {
                    self.gap_fill(now, net, from, number);
                }
                self.send_again(now, net, number, &sent);
            } else {
                gap_from.get_or_insert(number);
            }
        }
        if let Some(from) = gap_from {
            self.gap_fill(now, net, from, end);
        }
    }

    fn gap_fill(&mut self, now: u64, net: &SimNet, from: u64, next: u64) {
        let fill = Sent { kind: "4", fields: format!("123=Y|36={next}|"), time: now };
        self.send_again(now, net, from, &fill);
    }
}
