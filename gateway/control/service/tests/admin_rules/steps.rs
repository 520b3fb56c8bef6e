//! Draws admin steps over few names, so that they meet each other.

use crate::listing::Event;
use admin::{Fields, Key, Kind};
use serde_json::{Value, json};

pub(crate) const ASSETS: [&str; 4] = ["USD", "BTC", "GB00BK1PKQ95", "GB00BMTS0Z37"];
/// The first name of an asset, and its other one. Steps always have the first.
pub(crate) const RENAMED: [&str; 2] = ["BTC", "BITCOIN-CORE"];
pub(crate) const ACCOUNTS: [&str; 4] = ["1/A", "1/B", "2/A", "3/C"];
const SYMBOLS: [&str; 3] = ["I1", "I2", "I3"];
const SESSIONS: [&str; 4] = ["S0", "S1", "S2", "S3"];

/// The schedule opens at 08:00 and closes at 16:00.
pub(crate) const OPEN_HOURS: std::ops::Range<u64> = 8..16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Path {
    File,
    Command,
    Apply,
    Import,
}

#[derive(Clone, Debug)]
pub(crate) enum Step {
    /// Creates an entity with its [`required`] fields if necessary, and sets these.
    Edit(Path, Key, Fields),
    /// Removes a table from the file.
    Unlist(Key),
    /// A command without reference data. `approve` and `reject` take the key that decides about the
    /// oldest pending command; all else is sent by the key `first`.
    Words(String),
    /// So many hours pass.
    Wait(u64),
    /// To the other of [`RENAMED`].
    RenameAsset,
    Listing(Event),
    /// The engine is restored from a snapshot.
    Restart,
}

pub(crate) struct Generator {
    state: u64,
    /// Makes amounts and references unique.
    counter: u64,
    /// The ledger entries so far, without their first word.
    entries: Vec<String>,
    /// Lines that must follow, the last first.
    queued: Vec<String>,
}

impl Generator {
    pub(crate) const fn new(seed: u64) -> Self {
        Self { state: seed, counter: 0, entries: Vec::new(), queued: Vec::new() }
    }

    pub(crate) fn first_steps(&mut self) -> Vec<Step> {
        let edit = |kind, id, fields| Step::Edit(Path::File, Key::new(kind, id), object(fields));
        let line = |hour, phase| json!({"time": format!("{hour:02}:00"), "phase": phase});
        let lines = [line(OPEN_HOURS.start, "continuous"), line(OPEN_HOURS.end, "closed")];
        vec![
            edit(Kind::Instrument, "I1", json!({})),
            edit(Kind::Firm, "1", json!({})),
            edit(Kind::Firm, "2", json!({})),
            edit(Kind::Account, "1/A", json!({"deposit": {"USD": self.amount()}})),
            edit(Kind::Session, "S0", json!({})),
            edit(Kind::Schedule, "", json!({"lines": lines})),
        ]
    }

    pub(crate) fn step(&mut self) -> Step {
        if let Some(line) = self.queued.pop() {
            return Step::Words(line);
        }
        match self.below(110) {
            100..102 => Step::RenameAsset,
            102.. => {
                let list = Event::List(self.below(20));
                let all = [list, list, Event::Rename, Event::Activate, Event::Close, Event::Close];
                Step::Listing(self.pick(&[&all[..], &[Event::Archive; 2]].concat()))
            }
            0..45 => self.edit(),
            45..47 => {
                let keys = [(Kind::Session, "S1"), (Kind::Instrument, "I2")];
                let (kind, id) = self.pick(&keys);
                Step::Unlist(Key::new(kind, id))
            }
            47..80 => Step::Words(self.money()),
            80..93 => Step::Words(self.market()),
            93..97 => Step::Wait(1 + self.below(12)),
            // References become old.
            97 => Step::Wait(31 * 24),
            _ => Step::Restart,
        }
    }

    fn edit(&mut self) -> Step {
        let path = self.pick(&[Path::File, Path::Command, Path::Apply, Path::Import]);
        let (symbol, asset) = (self.pick(&SYMBOLS), self.pick(&ASSETS));
        let tier = |plan: Option<&str>| json!({"plan": plan, "maker_ppm": 1, "taker_ppm": 2});
        let (kind, id, choices) = match self.below(16) {
            0..3 => (Kind::Instrument, symbol, json!([{"groups": ["g"]}, {"position_max": "7"}])),
            3 | 14 | 15 => {
                let is_stopped = self.below(2) == 0;
                let choices = json!([
                    {"rate": "2"}, {"deposits_stopped": is_stopped}, {"withdrawals_stopped": is_stopped},
                    {"approval_above": self.pick(&["0", "700", "5000"])},
                    {"approval_daily": self.pick(&["1500", "4000"])},
                ]);
                (Kind::Asset, self.pick(&[asset, "USD"]), choices)
            }
            4 | 5 => {
                let choices = json!([{"open_orders_max": 3}, {"instrument_groups": ["g"]}]);
                (Kind::Firm, self.pick(&["1", "2", "3"]), choices)
            }
            6..10 => {
                let deposit = json!({"deposit": {asset: self.amount()}});
                let choices = json!([
                    deposit, deposit, deposit, {"fee_plan": "offer"}, {"fee_plan": "offer"},
                    {"shared": true}, {"funded": false}, {"position_limits": {symbol: "5"}},
                ]);
                (Kind::Account, self.pick(&ACCOUNTS), choices)
            }
            10 | 11 => {
                (Kind::Session, self.pick(&SESSIONS), json!([{}, {"instruments": [symbol]}]))
            }
            12 => {
                let choices = json!([{"account": self.pick(&ACCOUNTS)}]);
                return self.edit_of(Path::Command, Kind::ApiKey, "K", &choices);
            }
            _ => {
                let plans = [tier(None), tier(Some("offer"))];
                (Kind::Fees, "", json!([{"tiers": plans}, {"tiers": [tier(None)]}]))
            }
        };
        self.edit_of(path, kind, id, &choices)
    }

    /// One of the choices, a new status, or both.
    fn edit_of(&mut self, path: Path, kind: Kind, id: &str, choices: &Value) -> Step {
        let mut fields = object(self.pick(choices.as_array().unwrap()));
        if kind.has_status() && self.below(2) == 0 {
            if self.below(3) != 0 {
                fields.clear();
            }
            let status = self.pick(&["active", "active", "suspended", "closed"]);
            fields.insert("status".into(), status.into());
        }
        Step::Edit(path, Key::new(kind, id), fields)
    }

    fn money(&mut self) -> String {
        let (amount, asset) =
            (1 + self.below(1500), self.pick(&[&ASSETS[..], &["USD"; 4]].concat()));
        let (from, to) = (self.pick(&ACCOUNTS[..3]), self.pick(&ACCOUNTS));
        let (kind, accounts) = match self.below(15) {
            // A payout, perhaps after the chargeback of its funds.
            13 | 14 => {
                let (number, kind) = (self.amount(), self.pick(&["withdrawal", "release"]));
                let entry = format!("deposit 600 {asset} to={from} reference=r{number}");
                let settle = |n| {
                    format!(
                        "ledger {kind} 250 {asset} from={from} hold=h{number} reference=s{n}{number}"
                    )
                };
                let hold = format!("ledger hold 500 {asset} from={from} reference=h{number}");
                let between = [format!("reverse {entry}"), format!("withdraw 1 USD {from}")];
                self.queued =
                    vec![settle(1), self.pick(&between), settle(0), self.pick(&between), hold];
                let left_open = self.below(2) as usize;
                self.queued.drain(..left_open);
                return format!("ledger {entry}");
            }
            // A chargeback of money that has left.
            12 => {
                let entry = format!("deposit 600 {asset} to={from} reference=r{}", self.amount());
                let [first, second] =
                    [600, 1].map(|amount| format!("withdraw {amount} {asset} {from}"));
                self.queued = vec![second, format!("reverse {entry}"), first];
                return format!("ledger {entry}");
            }
            8 | 9 if !self.entries.is_empty() => {
                return format!("reverse {}", self.pick(&self.entries.clone()));
            }
            10 | 11 => {
                return self
                    .pick(&["approve second", "approve second", "approve first", "reject first"])
                    .into();
            }
            0 => return format!("deposit {amount} {asset} {to}"),
            1 => return format!("withdraw {amount} {asset} {from}"),
            2 if !self.entries.is_empty() => {
                return format!("ledger {}", self.pick(&self.entries.clone()));
            }
            3 => ("withdrawal", format!("from={from}")),
            4 if from != to => ("transfer", format!("from={from} to={to}")),
            _ => ("deposit", format!("to={to}")),
        };
        let entry = format!("{kind} {amount} {asset} {accounts} reference=r{}", self.amount());
        self.entries.push(entry.clone());
        format!("ledger {entry}")
    }

    fn market(&mut self) -> String {
        let target = self.pick(&["*", "*", "I1", "I2", "I3"]);
        let scope = self.pick(&["everyone", "everyone", "session S0", "session S1"]);
        match self.below(8) {
            0 => format!("phase {target} halted"),
            1 | 2 => format!("resume {target}"),
            3 => format!("phase * {}", self.pick(&["continuous", "closed"])),
            4 | 5 => format!("kill {scope}"),
            _ => format!("unblock {scope}"),
        }
    }

    fn amount(&mut self) -> String {
        self.counter += 1;
        (1000 + self.counter).to_string()
    }

    fn pick<T: Clone>(&mut self, all: &[T]) -> T {
        all[self.below(all.len() as u64) as usize].clone()
    }

    pub(crate) fn below(&mut self, end: u64) -> u64 {
        let mut dice = engine::log::simulated::Dice(self.state);
        let number = dice.below(end);
        self.state = dice.0;
        number
    }
}

/// The fields without which an entity cannot be created.
pub(crate) fn required(key: &Key) -> Fields {
    let (id, number) = (key.id.as_str(), |text: &str| text.parse::<usize>().unwrap());
    let account = |id: &'static str| id.split_once('/').unwrap();
    object(match key.kind {
        Kind::Instrument if SYMBOLS.contains(&id) => json!({
            "symbol": id, "tick": "1", "lot": "1", "quantity_max": "9",
            "base": ASSETS[number(&id[1..])], "quote": "USD",
        }),
        Kind::Asset => json!({"name": id}),
        Kind::Firm => json!({"number": number(id)}),
        Kind::Account => json!({"firm": number(&id[..1]), "name": id[2..]}),
        // The planner creates a customer session.
        Kind::Session if SESSIONS.contains(&id) => {
            let (firm, name) = account(ACCOUNTS[number(&id[1..])]);
            json!({"comp_id": id, "firm": number(firm), "account": name})
        }
        Kind::ApiKey => json!({"key": id}),
        _ => json!({}),
    })
}

pub(crate) fn object(value: Value) -> Fields {
    serde_json::from_value(value).unwrap()
}
