//! Hostile clients: garbage, wrong lengths, random numbers, no reading, many logons, silent
//! connections. Each has one behaviour and reconnects whenever it is disconnected. None of them
//! trades.

use crate::venue::client::CLIENTS;
use engine::log::simulated::Dice;
use net::stream::sim::{SimClient, SimNet};
use testkit::fix::{frame, timestamp};

/// Sessions of those with a valid password.
pub const ABUSERS: usize = 3;
/// Most bytes that one of them tries to send in a step.
const BYTES_A_STEP: usize = 8_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Manner {
    /// Sends garbage to any listener.
    Garbage,
    /// Logged on: sends a wrong BodyLength and CheckSum.
    LyingLengths,
    /// Logged on: sends random numbers, ranges and resets.
    WildNumbers,
    /// Logged on: sends as many requests as possible and never reads.
    NeverReads,
    /// Sends Logons with a wrong secret, for itself and for others, and disconnects.
    LogonStorm,
    /// Connects repeatedly and sends nothing.
    Loiters,
}

const MANNERS: [Manner; 6] = [
    Manner::Garbage,
    Manner::LyingLengths,
    Manner::WildNumbers,
    Manner::NeverReads,
    Manner::LogonStorm,
    Manner::Loiters,
];

pub struct Abuser {
    manner: Manner,
    comp_id: String,
    link: Option<SimClient>,
    /// Idle connections, which it never closes.
    silent: Vec<SimClient>,
    next_out: u64,
    names: u64,
    dice: Dice,
    /// Number of sent messages and pieces of garbage.
    sent: u64,
}

/// Its session as configured.
pub fn comp_id(number: usize) -> String {
    format!("ABUSER{number}")
}

/// One client of each behaviour.
pub fn all(seed: u64) -> Vec<Abuser> {
    let abuser = |(at, manner): (usize, &Manner)| Abuser {
        manner: *manner,
        // Those that never log on need no session.
        comp_id: comp_id(at.saturating_sub(1).min(ABUSERS - 1)),
        link: None,
        silent: Vec::new(),
        next_out: 1,
        names: 0,
        dice: Dice(seed ^ (at as u64 + 77) << 32),
        sent: 0,
    };
    MANNERS.iter().enumerate().map(abuser).collect()
}

impl Abuser {
    /// Messages and pieces of garbage sent so far.
    pub fn sent(&self) -> u64 {
        self.sent
    }

    /// The venue has died, or the run is over.
    pub fn leave(&mut self, net: Option<&SimNet>) {
        for link in self.link.take().into_iter().chain(self.silent.drain(..)) {
            if let Some(net) = net {
                net.client_reset(link);
            }
        }
    }

    /// Acts for a millisecond.
    pub fn turn(&mut self, now: u64, net: &SimNet) {
        if self.manner == Manner::Loiters {
            if self.dice.hits(500) {
                let listener = self.dice.below(3) as u8;
                self.silent.extend(net.connect(listener));
                self.sent += 1;
            }
            return;
        }
        let Some(link) = self.link else { return self.connect(now, net) };
        if net.client_ended(link).is_some() {
            self.link = None;
            return;
        }
        if self.manner != Manner::NeverReads {
            net.client_recv(link);
        }
        let mut bytes = Vec::new();
        while bytes.len() < BYTES_A_STEP && self.dice.hits(980) {
            bytes.extend(self.harm(now));
            self.sent += 1;
        }
        net.client_send(link, &bytes);
        let stays = match self.manner {
            Manner::LogonStorm => 300,
            Manner::Garbage | Manner::LyingLengths | Manner::WildNumbers => 980,
            Manner::NeverReads | Manner::Loiters => 1000,
        };
        if !self.dice.hits(stays) {
            self.leave(Some(net));
        }
    }

    fn connect(&mut self, now: u64, net: &SimNet) {
        let listener = if self.manner == Manner::Garbage { self.dice.below(3) as u8 } else { 0 };
        self.link = net.connect(listener);
        self.next_out = 1;
        if let (Some(link), false) = (self.link, self.manner == Manner::Garbage) {
            let logon = self.logon(now);
            net.client_send(link, &logon);
        }
    }

    fn logon(&mut self, now: u64) -> Vec<u8> {
        let storms = self.manner == Manner::LogonStorm;
        let as_other = format!("CLIENT{}", self.dice.below(CLIENTS as u64));
        let who = if storms && self.dice.hits(700) { as_other } else { self.comp_id.clone() };
        let password = if storms { "guess" } else { "secret" };
        self.next_out = 2;
        message(now, "A", &who, "1", &format!("98=0|108=30|141=Y|554={password}|"))
    }

    /// A message, or bytes that are none.
    fn harm(&mut self, now: u64) -> Vec<u8> {
        match self.manner {
            Manner::Garbage => self.garbage(),
            Manner::LyingLengths => self.lie(now),
            Manner::WildNumbers => self.wild_number(now),
            Manner::NeverReads => self.ask_for_much(now),
            Manner::LogonStorm | Manner::Loiters => self.logon(now),
        }
    }

    fn garbage(&mut self) -> Vec<u8> {
        let alphabet: &[u8] = b"8=FIX.4.4\x019=35\x0110=000\x01\x00\xff\xeb\x50";
        let length = 1 + self.dice.below(300);
        (0..length).map(|_| alphabet[self.dice.below(alphabet.len() as u64) as usize]).collect()
    }

    fn lie(&mut self, now: u64) -> Vec<u8> {
        let number = self.next_out.to_string();
        let mut bytes = message(now, "1", &self.comp_id, &number, "112=x|");
        match self.dice.below(4) {
            0 => {
                let digit = 12 + self.dice.below(2) as usize; // Of BodyLength.
                bytes[digit] = b'0' + self.dice.below(10) as u8;
            }
            1 => {
                let end = bytes.len();
                bytes[end - 2] = b'0' + self.dice.below(10) as u8;
            }
            2 => bytes.truncate(self.dice.below(bytes.len() as u64) as usize),
            _ => self.next_out += 1, // An honest one now and then, or it would be thrown out at once.
        }
        bytes
    }

    fn wild_number(&mut self, now: u64) -> Vec<u8> {
        let wild = |dice: &mut Dice| -> String {
            let all = ["0", "-1", "18446744073709551615", "18446744073709551616", "", "1", "7x"];
            match dice.below(12) {
                at @ 0..7 => all[at as usize].into(),
                7 | 8 => dice.below(2_000_000).to_string(),
                _ => dice.below(40).to_string(),
            }
        };
        let dice = &mut self.dice;
        let honest = dice.hits(900);
        let number = if honest { self.next_out.to_string() } else { wild(dice) };
        self.next_out += u64::from(honest);
        let (kind, fields) = match dice.below(4) {
            0 => ("2", format!("7={}|16={}|", wild(dice), wild(dice))),
            1 => ("4", format!("36={}|", wild(dice))),
            2 => ("4", format!("123=Y|36={}|", wild(dice))),
            _ => ("1", "112=x|".to_owned()),
        };
        message(now, kind, &self.comp_id, &number, &fields)
    }

    /// Orders far from the market that end at once, and requests to resend everything.
    fn ask_for_much(&mut self, now: u64) -> Vec<u8> {
        let number = self.next_out.to_string();
        self.next_out += 1;
        if self.dice.hits(20) {
            let begin = 1 + self.dice.below(5);
            return message(now, "2", &self.comp_id, &number, &format!("7={begin}|16=0|"));
        }
        self.names += 1;
        let name = format!("{}-{}", now, self.names);
        let fields = format!("11={name}|55=ACME|54=1|60=NOW|38=1|40=2|44=1|59=3|");
        message(now, "D", &self.comp_id, &number, &fields)
    }
}

/// `number` may be any text.
fn message(now: u64, kind: &str, who: &str, number: &str, fields: &str) -> Vec<u8> {
    let time = timestamp(now);
    let fields = fields.replace("NOW", &time);
    frame(&format!("35={kind}|49={who}|56=VENUE|34={number}|52={time}|{fields}"))
}
