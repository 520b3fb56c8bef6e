//! `portcullis-records` as a process, and members who trade.

use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use testkit::{FixClient, Venue, scratch, unpack_fixture};

const KEY: &str = "text:the key of the tests";

/// The demo venue with a log stream.
pub fn venue() -> Venue {
    venue_with(|demo| demo)
}

pub fn venue_with(change: impl Fn(String) -> String) -> Venue {
    Venue::start("auto", "auto", |demo| {
        change(demo) + &format!("\n[log_stream]\nlisten = \"127.0.0.1:0\"\nkey = \"{KEY}\"\n")
    })
}

/// The running venue and the stopped recorder of a fixture, which has two trades. Of its stores
/// `sqlite` and `archive`, the recorder gets the one with this `name`.
pub fn from_fixture(fixture: &str, name: &str, store: &str) -> (Venue, Recorder) {
    let mut venue = Venue::new("upgrade", &[], |demo| demo);
    unpack_fixture(fixture, "venue", venue.directory());
    venue.launch();
    let recorder = Recorder::named(&venue, name, store);
    unpack_fixture(fixture, "records", &recorder.directory);
    (venue, recorder)
}

/// The recorder with one store; killed when dropped.
pub struct Recorder {
    child: Option<Child>,
    pub directory: PathBuf,
    pub environment: Vec<(&'static str, String)>,
}

impl Recorder {
    /// `store`: lines of its `[[store]]`.
    pub fn new(venue: &Venue, store: &str) -> Self {
        Self::named(venue, "test", store)
    }

    fn named(venue: &Venue, name: &str, store: &str) -> Self {
        let directory = scratch("records");
        let (log, data) = (venue.log_stream(), directory.display());
        let config = format!(
            "data = \"{data}/data\"\n[venue]\nhosts = [\"{log}\"]\nkey = \"{KEY}\"\n\
             [[store]]\nname = \"{name}\"\n{}\n",
            store.replace("HERE", &data.to_string())
        );
        std::fs::write(directory.join("records.toml"), config).unwrap();
        Self { child: None, directory, environment: Vec::new() }
    }

    pub fn command(&self) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_portcullis-records"));
        command.envs(self.environment.iter().map(|(name, value)| (name, value)));
        command
    }

    pub fn start(&mut self) {
        let file = self.directory.join("records.toml");
        self.child = Some(self.command().arg("run").arg(file).spawn().unwrap());
    }

    pub fn pid(&self) -> u32 {
        self.child.as_ref().unwrap().id()
    }

    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// Ends it in good order.
    pub fn stop(&mut self) {
        let mut child = self.child.take().unwrap();
        let pid = child.id().to_string();
        assert!(Command::new("kill").arg(pid).status().unwrap().success());
        assert!(child.wait().unwrap().success());
    }
}

impl Drop for Recorder {
    fn drop(&mut self) {
        self.kill();
        if !std::thread::panicking() {
            let _ = std::fs::remove_dir_all(&self.directory);
        }
    }
}

/// Two members who trade with each other.
pub struct Members(FixClient, FixClient);

impl Members {
    pub fn of(venue: &Venue) -> Self {
        Self(venue.log_on("CLIENT1"), venue.log_on("CLIENT2"))
    }

    /// The same members, on a venue where they have been logged on before.
    pub fn with_reset(venue: &Venue) -> Self {
        let [buyer, seller] = ["CLIENT1", "CLIENT2"].map(|name| {
            let mut client = venue.connect(name);
            client.log_on_with("141=Y|");
            client
        });
        Self(buyer, seller)
    }

    /// Buys and sells 0.1 BTC at 60000.33. The orders are called `NAME1` and `NAME2`.
    pub fn trade(&mut self, name: &str) {
        let Self(buyer, seller) = self;
        let order = |side: u8| {
            format!("11={name}{side}|55=BTC-USD|54={side}|60=NOW|38=0.1|40=2|44=60000.33|")
        };
        buyer.send("D", &order(1));
        buyer.expect("35=8 150=0");
        seller.send("D", &order(2));
        seller.expect("35=8 150=0");
        seller.expect("35=8 150=F");
        buyer.expect("35=8 150=F");
    }

    /// A command that changes no order.
    pub fn ask(&mut self) {
        self.0.send("1", "112=a|");
        self.0.expect("35=0 112=a");
    }

    /// An order that rests.
    pub fn bid(&mut self, name: &str, price: &str) {
        self.0.send("D", &format!("11={name}|55=BTC-USD|54=1|60=NOW|38=0.1|40=2|44={price}|"));
        self.0.expect(&format!("35=8 150=0 11={name}"));
    }
}

/// Accounts with their assets and balances, as the venue has them.
pub fn balances(venue: &Venue) -> Vec<(String, String, String)> {
    let mut command = Command::new(testkit::program());
    command.args(["operate", "--json", "--data"]).arg(venue.data()).args(["show", "balances"]);
    let answer: Value = serde_json::from_slice(&command.output().unwrap().stdout).unwrap();
    let text = |row: &Value, name: &str| row[name].as_str().unwrap_or_default().to_owned();
    let rows = answer["rows"].as_array().unwrap().iter();
    rows.map(|row| (text(row, "account"), text(row, "asset"), text(row, "balance"))).collect()
}

/// State hash and event hash of a log.
pub fn hashes(data: &Path) -> [Value; 2] {
    let mut command = Command::new(testkit::program());
    command.args(["journal", "replay", "--json"]).arg(data);
    let output = command.output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let last: Value = serde_json::from_str(text.lines().last().unwrap()).unwrap();
    assert!(output.status.success() && last["stateHash"].is_string(), "{text}");
    ["stateHash", "eventHash"].map(|name| last[name].clone())
}

/// 70/A buys 150 billion of an asset with a long name from 70/B, which has 10^20, and pays 0.1 % of
/// them as its fee. Then its position is settled.
pub fn trade_large_amounts(venue: &Venue) {
    let operate = |words: &str| {
        let mut command = Command::new(testkit::program());
        let output = command
            .args(["operate", "--data"])
            .arg(venue.data())
            .args(words.split(' '))
            .output()
            .unwrap();
        assert!(output.status.success(), "{words}: {output:?}");
    };
    operate("set limits instruments_max=100 assets_max=100 sessions_max=100 accounts_max=100");
    operate("set fees tiers=[{maker_ppm=1000,taker_ppm=1000}]");
    operate(
        "create instrument DOGE base=1000000BABYDOGE quote=USD tick=0.00000001 lot=1 quantity_max=90000000000 fee_asset=received",
    );
    operate("create firm 70");
    let mut clients = [("A", "2000000 USD"), ("B", "100000000000000000000 1000000BABYDOGE")].map(
        |(name, funds)| {
            operate(&format!("create account 70/{name}"));
            operate(&format!("ledger deposit {funds} to=70/{name} reference=large-{name}"));
            operate(&format!(
                "create session {name} firm=70 account={name} password=text:{}",
                name.to_lowercase()
            ));
            venue.log_on(name)
        },
    );
    for (n, side) in (0..3).flat_map(|n| [(n, 1), (n, 2)]) {
        let client = &mut clients[side - 1];
        client
            .send("D", &format!("11={n}|55=DOGE|54={side}|60=NOW|38=50000000000|40=2|44=0.00001|"));
        client.expect_skipping(&format!("35=8 150=0 11={n}"));
    }
    operate("position settle DOGE 70/A");
}
