//! `portcullis-records` as a process, and members who trade.

use crate::load::setup;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use testkit::rig::{Config, LOG_KEY, Setup, Transport, http};
use testkit::{FixClient, Venue, free_address, scratch, unpack_fixture, wait_until};

pub fn venue(transport: Transport) -> Venue {
    setup(transport).start()
}

pub fn venue_of_partition(transport: Transport, partition: u8) -> Venue {
    setup(transport).set("venue.partition", partition).start()
}

/// A venue that soon reuses its log.
pub fn forgetful(transport: Transport) -> Setup {
    setup(transport).set("host.snapshot_commands", 200).set("host.segment_kib", 128)
}

/// The venue's last command.
pub fn last_command(data: &Path) -> u64 {
    let mut command = Command::new(testkit::program());
    let output = command.args(["journal", "verify", "--json"]).arg(data).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let printed: Value = serde_json::from_str(text.lines().next().unwrap()).unwrap();
    printed["lastSeq"].as_u64().unwrap_or_else(|| panic!("{text}"))
}

/// Restarts the venue, runs `lost`, and then takes the venue back to a backup from before that.
pub fn fork(venue: &mut Venue, lost: impl FnOnce(&Venue)) {
    let backup = venue.directory().join("backup");
    venue.kill_9();
    assert!(
        Command::new("cp").arg("-a").args([&venue.data(), &backup]).status().unwrap().success()
    );
    venue.launch();
    lost(venue);
    venue.kill_9();
    std::fs::remove_dir_all(venue.data()).unwrap();
    std::fs::rename(backup, venue.data()).unwrap();
    venue.launch();
}

/// The running venue and the stopped recorder of a fixture. Of its stores
/// `sqlite` and `archive`, the recorder gets the one with this `name`.
pub fn from_fixture(
    transport: Transport,
    fixture: &str,
    name: &str,
    store: &str,
) -> (Venue, Recorder) {
    let mut venue = Setup::on(transport).prepare();
    unpack_fixture(fixture, "venue", venue.directory());
    venue.configure(|fixture| {
        let placed = fixture.set("host.placement", transport.placement);
        placed.set("host.transport", transport.name).set("host.stall_ms", 60_000)
    });
    venue.launch_and_reopen();
    let recorder = Recorder::named(&venue, name, store);
    unpack_fixture(fixture, "records", &recorder.directory);
    (venue, recorder)
}

/// The recorder, whose first store is called `test`; killed when dropped.
pub struct Recorder {
    child: Option<Child>,
    address: String,
    pub directory: PathBuf,
    pub environment: Vec<(&'static str, String)>,
}

impl Recorder {
    /// `store`: lines of its `[[store]]`. Paths are relative to its directory.
    pub fn new(venue: &Venue, store: &str) -> Self {
        Self::named(venue, "test", store)
    }

    pub fn named(venue: &Venue, name: &str, store: &str) -> Self {
        let (directory, address, log) = (scratch("records"), free_address(), venue.log_stream());
        let config = format!(
            "data = \"data\"\nlisten = \"{address}\"\n[venue]\nhosts = [\"{log}\"]\nkey = \"{LOG_KEY}\""
        );
        std::fs::write(directory.join("records.toml"), config).unwrap();
        let recorder = Self { child: None, address, directory, environment: Vec::new() };
        recorder.add_store(name, store);
        recorder
    }

    pub fn command(&self) -> Command {
        let mut command = testkit::rig::command(env!("CARGO_BIN_EXE_portcullis-records"));
        command.current_dir(&self.directory).envs(self.environment.iter().cloned());
        command
    }

    pub fn start(&mut self) {
        let file = self.directory.join("records.toml");
        self.child = Some(self.command().arg("run").arg(file).spawn().unwrap());
    }

    /// Changes the configuration that the next start reads.
    pub fn configure(&self, change: impl FnOnce(Config) -> Config) {
        let file = self.directory.join("records.toml");
        change(Config::of_other_program(&std::fs::read_to_string(&file).unwrap())).write(&file);
    }

    pub fn add_store(&self, name: &str, store: &str) {
        self.configure(|config| config.merge(&format!("[[store]]\nname = \"{name}\"\n{store}")));
    }

    /// Runs a subcommand in its directory. Returns the output; `Err` if it fails.
    pub fn run(&self, command_line: &str) -> Result<String, String> {
        let output = testkit::rig::output(self.command().args(command_line.split(' ')));
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        if output.status.success() { Ok(text) } else { Err(text) }
    }

    /// The body of a response with status 200.
    pub fn get(&self, path: &str) -> Option<String> {
        let response = http::try_get(&self.address, &format!("/{path}")).ok()?;
        (response.status == 200).then_some(response.body)
    }

    /// Waits until the status of all stores is as wanted.
    pub fn await_status(&self, subject: &str, is_wanted: impl Fn(&[Value]) -> bool) {
        let mut last = String::new();
        wait_until(subject, || {
            let all: Vec<Value> =
                self.get("status").map_or(Vec::new(), |it| serde_json::from_str(&it).unwrap());
            let troubles = format!("{:?}", all.iter().map(|it| &it["trouble"]).collect::<Vec<_>>());
            if std::mem::replace(&mut last, troubles) != last {
                println!("{subject}: {last}");
            }
            !all.is_empty() && is_wanted(&all)
        });
    }

    /// Waits until all stores are healthy and have the venue's last command.
    pub fn await_current(&self, venue: &Venue) {
        let seq = last_command(&venue.data());
        let is_current = |it: &Value| it["healthy"] == true && it["position"].as_u64() >= Some(seq);
        self.await_status("all stores are current", |all| all.iter().all(is_current));
    }

    /// The same for the first store, healthy or not.
    pub fn await_position(&self, venue: &Venue) {
        let seq = last_command(&venue.data());
        self.await_status("it has the last command", |all| {
            all[0]["position"].as_u64() >= Some(seq)
        });
    }

    /// Of its first store.
    pub fn problems(&self) -> Value {
        let all =
            self.get("status").map_or(Value::Null, |text| serde_json::from_str(&text).unwrap());
        all[0]["problems"].clone()
    }

    pub fn await_trouble(&self, text: &str) {
        self.await_status(text, |all| {
            all.iter().any(|it| it["trouble"].as_str().unwrap().contains(text))
        });
    }

    /// The host is replaced: only the stores are left.
    pub fn lose_host(&mut self) {
        self.kill();
        std::fs::remove_dir_all(self.directory.join("data")).unwrap();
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

    /// Ends it gracefully.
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
        self.trade_at(name, "60000.33");
    }

    /// The same at another price. Returns the id of the trade.
    pub fn trade_at(&mut self, name: &str, price: &str) -> u64 {
        self.trade_in("BTC-USD", name, price, "0.1")
    }

    /// The same for any instrument and quantity.
    pub fn trade_in(&mut self, symbol: &str, name: &str, price: &str, qty: &str) -> u64 {
        let Self(buyer, seller) = self;
        let order = |side: u8| {
            format!("11={name}{side}|55={symbol}|54={side}|60=NOW|38={qty}|40=2|44={price}|59=1|")
        };
        buyer.send("D", &order(1));
        buyer.expect_skipping("35=8 150=0");
        seller.send("D", &order(2));
        seller.expect_skipping("35=8 150=0");
        seller.expect("35=8 150=F");
        buyer.expect("35=8 150=F").number("527")
    }

    /// Replaces the price of an order that rests.
    pub fn amend(&mut self, name: &str, new_name: &str, price: &str) {
        self.0.send(
            "G",
            &format!("11={new_name}|41={name}|55=BTC-USD|54=1|60=NOW|38=0.1|40=2|44={price}|59=1|"),
        );
        self.0.expect_skipping("35=8 150=5");
    }

    /// Commands for several snapshots and segments of a [`forgetful`] venue.
    pub fn fill_log(&mut self) {
        (0..1000).for_each(|_| self.ask());
    }

    /// A command that changes no order.
    pub fn ask(&mut self) {
        self.0.send("1", "112=a|");
        self.0.expect_skipping("35=0 112=a");
    }

    /// An order that rests.
    pub fn bid(&mut self, name: &str, price: &str) {
        self.0.send("D", &format!("11={name}|55=BTC-USD|54=1|60=NOW|38=0.1|40=2|44={price}|59=1|"));
        self.0.expect_skipping(&format!("35=8 150=0 11={name}"));
    }
}

/// Accounts with their assets and balances, as the venue has them.
pub fn balances(venue: &Venue) -> Vec<(String, String, String)> {
    let response = venue.operate_ok("show balances");
    let text = |row: &Value, name: &str| row[name].as_str().unwrap_or_default().to_owned();
    let rows = response["rows"].as_array().unwrap().iter();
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

/// In an auction, 70/A buys 150 billion of an asset with a long name from 70/B, which has 10^20, and pays 0.1 % of
/// them as its fee. Then its position is settled.
pub fn trade_large_amounts(venue: &Venue) {
    let operate = |command_line: &str| drop(venue.operate_ok(command_line));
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
    operate("phase DOGE opening-auction");
    for (n, side) in (0..3).flat_map(|n| [(n, 1), (n, 2)]) {
        let client = &mut clients[side - 1];
        client
            .send("D", &format!("11={n}|55=DOGE|54={side}|60=NOW|38=50000000000|40=2|44=0.00001|"));
        client.expect_skipping(&format!("35=8 150=0 11={n}"));
    }
    operate("phase DOGE continuous");
    operate("position settle DOGE 70/A");
}
