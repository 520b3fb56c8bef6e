//! A FIX client that trades at random, records all messages, and continues after the venue was
//! killed.
//!
//! After a Logon it requests everything from 1. It responds to the venue's ResendRequests with
//! resends (43=Y) and gap fills. Then it sends unanswered requests, and some answered ones, again
//! with 97=Y.

use crate::kill::history::{Got, Logon, Resend, Sent, Session};
use engine::log::simulated::Dice;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};
use testkit::WAIT_TIMEOUT;
use testkit::fix::{Message, Reader, Route, now_ns, timestamp};

/// Most unanswered requests of a client, in lives that allow many.
const WINDOW_MAX: u64 = 48;
/// After a logon, this many answered orders are sent again with 97=Y, chosen among the last
/// `AGAIN_AMONG`.
const AGAIN: u64 = 8;
const AGAIN_AMONG: u64 = 300;

/// An order, cancel or replace that this client has sent.
#[derive(Clone)]
struct Request {
    kind: &'static str,
    name: String,
    fields: String,
    /// SendingTime (52).
    time_ns: u64,
}

/// An order that may be open, under its latest name.
#[derive(Clone)]
struct Order {
    name: String,
    symbol: &'static str,
    side: char,
    tif: char,
    quantity: u64,
    price: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Away,
    LoggingOn,
    /// Receives everything from 1 again: `got` from `begin` on, numbers up to `last`.
    Resending {
        begin: usize,
        last: u64,
    },
    Trading,
}

pub struct Client {
    pub record: Session,
    pub comp_id: String,
    dice: Dice,
    life: usize,
    socket: Option<TcpStream>,
    route: Route,
    reader: Reader,
    next_out: u64,
    phase: Phase,
    /// Sent requests by number.
    requests: BTreeMap<u64, Request>,
    /// Unanswered ClOrdIDs and the number under which each was sent last.
    unanswered: BTreeMap<String, u64>,
    open: Vec<Order>,
    names: u64,
    /// Most unanswered requests in this life.
    window: usize,
    pub sent_in_life: u64,
    /// Rejects of requests that should have been valid.
    pub rejects: Vec<String>,
}

impl Client {
    pub fn new(index: usize, seed: u64) -> Self {
        let comp_id = format!("CLIENT{}", index + 1);
        Self {
            record: Session::default(),
            route: Route::new(&comp_id, "PORTCULLIS"),
            comp_id,
            dice: Dice(seed),
            life: 0,
            socket: None,
            reader: Reader::default(),
            next_out: 1,
            phase: Phase::Away,
            requests: BTreeMap::new(),
            unanswered: BTreeMap::new(),
            open: Vec::new(),
            names: 0,
            window: 1,
            sent_in_life: 0,
            rejects: Vec::new(),
        }
    }

    pub fn connect(&mut self, life: usize, address: &str) {
        let socket = TcpStream::connect(address).unwrap();
        socket.set_nodelay(true).unwrap();
        socket.set_nonblocking(true).unwrap();
        (self.socket, self.life, self.phase) = (Some(socket), life, Phase::LoggingOn);
        self.reader.clear();
        self.sent_in_life = 0;
        self.window = 1 + self.dice.below(WINDOW_MAX) as usize;
        let got_before = self.record.got.len();
        let ours = self.next_out;
        self.record.logons.push(Logon {
            life,
            ours,
            theirs: u64::MAX,
            asked_from: None,
            got_before,
        });
        let password = self.comp_id.to_lowercase();
        self.send("A", &format!("98=0|108=30|553={}|554={password}|5026=Y|", self.comp_id));
    }

    pub fn is_connected(&self) -> bool {
        self.socket.is_some()
    }

    /// Is it logged on, and has it received everything again?
    pub fn is_trading(&self) -> bool {
        self.phase == Phase::Trading
    }

    /// Does it wait for no response?
    pub fn is_quiet(&self) -> bool {
        self.is_trading() && self.unanswered.is_empty()
    }

    /// Reads the received messages and responds to what they request.
    pub fn read(&mut self) {
        let mut buffer = [0; 32_768];
        while let Some(socket) = &mut self.socket {
            match socket.read(&mut buffer) {
                Ok(0) => self.socket = None,
                Ok(n) => self.reader.push(&buffer[..n]),
                Err(e) if e.kind() == ErrorKind::Interrupted => {}
                Err(e) if e.kind() == ErrorKind::WouldBlock => break,
                Err(_) => self.socket = None, // Killed.
            }
            while let Some(message) = self.reader.message() {
                self.on_message(message);
            }
        }
    }

    /// Reads what a killed venue has still sent.
    pub fn drain(&mut self) {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        while self.socket.is_some() && Instant::now() < deadline {
            self.read();
        }
        assert!(self.socket.is_none(), "{}: a dead venue keeps its connection", self.comp_id);
        self.phase = Phase::Away;
    }

    /// Sends one or two requests if the window allows it.
    pub fn trade(&mut self) {
        if !self.is_trading() {
            return;
        }
        while self.unanswered.len() < self.window && self.dice.below(3) > 0 {
            let known = self.open.len() as u64;
            let pick = self.dice.below(known.max(1)) as usize;
            match self.dice.below(20) {
                0..3 if known > 0 => self.cancel(pick),
                3..6 if known > 0 => self.replace(pick),
                _ => self.order(),
            }
            self.sent_in_life += 1;
        }
    }

    /// Logs out if it is connected.
    pub fn log_out(&mut self) {
        if self.socket.is_some() {
            self.send("5", "");
        }
    }

    /// Sends an order, whatever the window allows.
    pub fn order(&mut self) {
        let side = if self.dice.below(2) == 0 { '1' } else { '2' };
        let tif = ['1', '1', '0', '3'][self.dice.below(4) as usize];
        let (symbol, price) = match self.dice.below(4) {
            0 => ("ETH-USD", format!("{}.5", 2995 + self.dice.below(10))),
            _ => ("ACME", format!("{}", 95 + self.dice.below(10))),
        };
        let quantity = 1 + self.dice.below(20);
        let name = self.name();
        let iceberg = if tif == '1' && self.dice.below(8) == 0 { "111=1|" } else { "" };
        let fields = format!(
            "11={name}|55={symbol}|54={side}|60=NOW|38={quantity}|40=2|44={price}|59={tif}|{iceberg}"
        );
        if tif != '3' && iceberg.is_empty() {
            self.open.push(Order { name: name.clone(), symbol, side, tif, quantity, price });
        }
        self.request("D", name, fields);
    }

    fn cancel(&mut self, pick: usize) {
        let order = self.open.swap_remove(pick);
        let (name, Order { name: orig, symbol, side, .. }) = (self.name(), order);
        let fields = format!("11={name}|41={orig}|55={symbol}|54={side}|60=NOW|");
        self.request("F", name, fields);
    }

    fn replace(&mut self, pick: usize) {
        let mut order = self.open.swap_remove(pick);
        let (name, more) = (self.name(), self.dice.below(5));
        let Order { name: orig, symbol, side, tif, price, .. } = &order;
        let quantity = order.quantity + more;
        let fields = format!(
            "11={name}|41={orig}|55={symbol}|54={side}|60=NOW|38={quantity}|40=2|44={price}|59={tif}|"
        );
        (order.name, order.quantity) = (name.clone(), quantity);
        self.open.push(order);
        self.request("G", name, fields);
    }

    fn name(&mut self) -> String {
        self.names += 1;
        format!("{}-{}", self.comp_id, self.names)
    }

    fn request(&mut self, kind: &'static str, name: String, fields: String) {
        let time_ns = now_ns();
        // A resend repeats TransactTime (60) as well.
        let fields = fields.replace("NOW", &timestamp(time_ns));
        self.send_request(Request { kind, name, fields, time_ns }, "");
    }

    fn send_request(&mut self, request: Request, header: &str) {
        let number = self.next_out;
        self.record.sent.push(Sent { life: self.life, number, name: request.name.clone() });
        self.unanswered.insert(request.name.clone(), number);
        self.requests.insert(number, request.clone());
        self.next_out += 1;
        let fields = format!("{header}{}", request.fields);
        self.write(request.kind, number, request.time_ns, &fields);
    }

    fn send(&mut self, kind: &str, fields: &str) {
        self.next_out += 1;
        self.write(kind, self.next_out - 1, now_ns(), fields);
    }

    fn write(&mut self, kind: &str, number: u64, time_ns: u64, fields: &str) {
        let message = self.route.message(kind, number, time_ns, fields);
        let deadline = Instant::now() + WAIT_TIMEOUT;
        let mut rest = &message[..];
        while let Some(socket) = &mut self.socket
            && !rest.is_empty()
        {
            match socket.write(rest) {
                Ok(n) => rest = &rest[n..],
                Err(e) if matches!(e.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {
                    assert!(Instant::now() < deadline, "{}: the venue reads nothing", self.comp_id);
                    std::thread::sleep(Duration::from_millis(1));
                }
                Err(_) => return, // Killed; what can be read of it still is.
            }
        }
    }

    fn on_message(&mut self, message: Message) {
        let number = message.seq();
        let got = Got { life: self.life, number, text: message.0 };
        let is_end_of_resend = got.field("112") == Some(&format!("resend{}", self.life));
        match got.field("35").unwrap() {
            "A" => self.on_logon(number),
            "0" if is_end_of_resend => self.on_resent(),
            "1" => self.send("0", &format!("112={}|", got.field("112").unwrap())),
            "2" => self.on_resend_request(got.field("7").unwrap().parse().unwrap()),
            "3" | "j" => self.rejects.push(got.text.clone()),
            "8" | "9" => self.on_answer(&got),
            _ => {}
        }
        self.record.got.push(got);
    }

    fn on_logon(&mut self, number: u64) {
        self.record.logons.last_mut().unwrap().theirs = number;
        // The Logon itself is not recorded yet.
        self.phase = Phase::Resending { begin: self.record.got.len() + 1, last: number };
        self.send("2", "7=1|16=0|");
        self.ask_for_an_answer();
    }

    /// The response follows all resent messages.
    fn ask_for_an_answer(&mut self) {
        self.send("1", &format!("112=resend{}|", self.life));
    }

    fn on_resent(&mut self) {
        let Phase::Resending { begin, last } = self.phase else { return };
        let end = self.record.got.len();
        self.record.resends.push(Resend { life: self.life, last, begin, end });
        self.phase = Phase::Trading;
        // In the order in which they were sent, because a cancel must follow its order.
        let mut again: BTreeSet<u64> = self.unanswered.values().copied().collect();
        let recent: Vec<u64> =
            self.requests.keys().rev().take(AGAIN_AMONG as usize).copied().collect();
        for _ in 0..AGAIN.min(recent.len() as u64) {
            again.insert(recent[self.dice.below(recent.len() as u64) as usize]);
        }
        for number in again {
            self.send_request(self.requests[&number].clone(), "97=Y|");
        }
    }

    fn on_resend_request(&mut self, from: u64) {
        self.record.logons.last_mut().unwrap().asked_from.get_or_insert(from);
        let end = self.next_out;
        let fill_all = self.dice.below(2) == 0;
        let mut gap = from;
        for number in from..end {
            let Some(request) = self.requests.get(&number).cloned() else { continue };
            if fill_all {
                continue; // They come again with 97=Y.
            }
            self.fill(gap, number);
            let header = format!("43=Y|122={}|", timestamp(request.time_ns));
            let fields = format!("{header}{}", request.fields);
            self.write(request.kind, number, now_ns(), &fields);
            gap = number + 1;
        }
        self.fill(gap, end);
        if matches!(self.phase, Phase::Resending { .. }) {
            self.ask_for_an_answer(); // The first may have been in the gap.
        }
    }

    fn fill(&mut self, from: u64, to: u64) {
        if from < to {
            self.write("4", from, now_ns(), &format!("43=Y|122=NOW|123=Y|36={to}|"));
        }
    }

    fn on_answer(&mut self, got: &Got) {
        let name = got.field("11").unwrap_or("");
        self.unanswered.remove(name);
        let is_over = matches!(got.field("39"), Some("2" | "4" | "8" | "C"));
        if is_over && got.field("35") == Some("8") {
            let orig = got.field("41").unwrap_or(name);
            self.open.retain(|order| order.name != name && order.name != orig);
        }
    }
}
