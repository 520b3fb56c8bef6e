//! A venue in one network namespace and its subscriber in another.
//!
//! nft drops packets between them by count. The subscriber requests what both lines have lost, and
//! in the end its books equal those of the venue. `xdp.rs` tests lines that are sent by AF_XDP, and
//! `cluster.rs` three hosts between which the network is cut. `subscribers.rs` has every kind of
//! subscriber behind a router.
//!
//! Needs root, `ip` and `nft`.

mod busy_poll;
mod cluster;
mod interfaces;
mod subscribers;
mod xdp;
mod xdp_orders;

use std::io::Write;
use std::process::{Command, Output, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use testkit::fix::{Route, now_ns};
use testkit::rig::{Config, Setup, URING};
use testkit::{Venue, is_live, program, wait_until};

/// Two network namespaces connected by a cable; dropping this removes them.
struct Cable {
    names: [String; 2],
}

fn run(command_line: &str) -> std::io::Result<Output> {
    let mut command_line = command_line.split_whitespace();
    Command::new(command_line.next().unwrap()).args(command_line).output()
}

fn must(command_line: &str) -> Result<(), String> {
    match run(command_line) {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(format!("{command_line}: {}", String::from_utf8_lossy(&output.stderr))),
        Err(error) => Err(format!("{command_line}: {error}")),
    }
}

impl Cable {
    /// 10.77.0.1 (venue) and 10.77.0.2 (subscriber).
    fn new(tag: char) -> Result<Self, String> {
        let pid = std::process::id();
        let cable = Self { names: [format!("pcv{tag}{pid}"), format!("pcs{tag}{pid}")] };
        let [venue, subscriber] = &cable.names;
        must("nft --version")?;
        must(&format!("ip netns add {venue}"))?;
        must(&format!("ip netns add {subscriber}"))?;
        must(&format!("ip link add v0 netns {venue} type veth peer name v0 netns {subscriber}"))?;
        for (n, name) in cable.names.iter().enumerate() {
            must(&format!("ip -n {name} addr add 10.77.0.{}/24 dev v0", n + 1))?;
            must(&format!("ip -n {name} link set v0 up"))?;
            must(&format!("ip -n {name} link set lo up"))?;
        }
        Ok(cable)
    }

    fn command(&self, side: usize, program: &str) -> Command {
        let mut command = Command::new("ip");
        command.args(["netns", "exec", &self.names[side], program]);
        command
    }

    /// At the highest priority: a subscriber gives up on a replay service that responds late.
    fn portcullis(&self, side: usize) -> Command {
        let mut command = self.command(side, "nice");
        command.args(["-n", "-20"]).arg(program());
        command
    }

    /// Drops UDP packets to the subscriber at these ports, as `rule` says.
    fn drops(&self, rules: &[&str]) {
        let text: String = rules.iter().map(|rule| format!("  {rule} drop\n")).collect();
        let table = format!(
            "flush ruleset\ntable ip t {{\n chain in {{\n  type filter hook input priority 0;\n{text} }}\n}}\n"
        );
        let mut nft = self.command(1, "nft");
        let mut nft = nft.args(["-f", "-"]).stdin(Stdio::piped()).spawn().unwrap();
        nft.stdin.take().unwrap().write_all(table.as_bytes()).unwrap();
        assert!(nft.wait().unwrap().success());
    }
}

impl Drop for Cable {
    fn drop(&mut self) {
        for name in &self.names {
            let _ = run(&format!("ip netns del {name}"));
        }
    }
}

/// Moves a venue to this address of a namespace, with the ports and groups of the demo.
fn move_to(address: &str, mut config: Config) -> Config {
    for key in ["feed.a", "feed.b", "feed.snapshot"] {
        config = config.set(key, Config::demo().get(key));
    }
    config
        .set("fix.listen", format!("{address}:9001"))
        .set("feed.interface", address)
        .set("feed.ttl", 1)
}

/// Starts a venue on the cable.
fn venue(cable: &Cable, setup: Setup) -> Venue {
    let setup = setup.edit(Config::with_own_passwords).options("--first-host");
    let mut venue =
        setup.set("feed.replay", "10.77.0.1:9104").set("feed.heartbeat_ms", 50).prepare();
    venue.configure(|config| move_to("10.77.0.1", config));
    venue.spawn_command(cable.portcullis(0).args(venue.serve_with(program()).get_args()));
    venue.await_log("\nready\n");
    venue
}

/// Sends `orders` limit orders over FIX from inside the venue's namespace through the shell's
/// /dev/tcp, because this process is in neither namespace. Returns when the feed has them.
fn trade(cable: &Cable, venue: &Venue, client: &str, orders: usize) {
    let route = Route::new(client, "PORTCULLIS");
    let mut messages = Vec::new();
    let mut push =
        |number, kind, fields: &str| messages.push(route.message(kind, number, now_ns(), fields));
    push(1, "A", &format!("98=0|108=30|554=own-{}|", client.to_lowercase()));
    for n in 0..orders {
        // Both sides around one price: many orders trade and many rest.
        let (side, price) = (1 + n % 2, 10_000 + (n * 7919) % 40);
        let fields = format!(
            "11=o{n}|55=ACME|54={side}|60=NOW|38={}|40=2|44={}.{:02}|",
            1 + n % 9,
            price / 100,
            price % 100
        );
        push(n as u64 + 2, "D", &fields);
    }
    push(orders as u64 + 2, "1", "112=done|");
    let script = "exec 3<>/dev/tcp/10.77.0.1/9001; \
                  timeout 120 grep -qx 112=done < <(stdbuf -oL tr '\\001' '\\n' <&3 2>&-) & reader=$!; \
                  cat >&3; wait $reader";
    let mut shell = cable.command(0, "bash");
    let mut shell = shell.args(["-c", script]).stdin(Stdio::piped()).spawn().unwrap();
    let mut stdin = shell.stdin.take().unwrap();
    // The Logon first, then orders at the pace of a client, so that the feed has many packets.
    for (n, message) in messages.iter().enumerate() {
        stdin.write_all(message).unwrap();
        stdin.flush().unwrap();
        std::thread::sleep(Duration::from_micros(if n == 0 { 200_000 } else { 300 }));
    }
    drop(stdin);
    assert!(shell.wait().unwrap().success());
    // A query waits for the shadow engine, which writes the feed's history.
    wait_until("the shadow engine has the orders", || venue.operate("show firms")["ok"] == true);
}

/// A subscriber at the far end of the cable.
struct Listener(testkit::Listener);

impl Listener {
    /// Returns when it has the book.
    fn start(cable: &Cable, arguments: &[&str]) -> Self {
        let mut command = cable.portcullis(1);
        command.args(["listen", "--interface", "10.77.0.2", "--json", "--orders", "--verify"]);
        let mut listener = testkit::Listener::start(command.args(arguments));
        listener.wait_until_live("ACME");
        Self(listener)
    }

    /// Waits until it has applied everything up to [`mark_the_end`], and all books are live.
    fn await_the_end(&mut self) {
        self.0.wait_for("the halt", |line| line["type"] == "phase" && line["phase"] == "Halted");
        self.0.wait_until("that all books are live", |lines| {
            ["ACME", "BTC-USD", "ETH-USD"].iter().all(|symbol| {
                let state =
                    lines.iter().rfind(|it| it["type"] == "state" && it["symbol"] == *symbol);
                state.is_some_and(|line| is_live(line, symbol))
            })
        });
    }

    /// The last output: the summary, and the orders of all books.
    fn finish(self) -> (serde_json::Value, Vec<String>) {
        // `ip netns exec` has become the program, which gets the signal.
        let lines = self.0.finish();
        let of = |kind: &'static str| lines.iter().filter(move |line| line["type"] == kind);
        let verdict = of("verify").next().unwrap();
        assert_eq!(verdict["ok"], true, "{verdict}");
        (
            of("summary").next().unwrap().clone(),
            of("order").map(|order| order.to_string()).collect(),
        )
    }
}

/// Publishes a message that follows all orders.
fn mark_the_end(venue: &Venue) {
    venue.operate_ok("phase ETH-USD halted");
}

/// The tests depend on time, so they do not run at the same time.
static ALONE: Mutex<()> = Mutex::new(());

fn alone() -> MutexGuard<'static, ()> {
    ALONE.lock().unwrap_or_else(PoisonError::into_inner)
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn what_nft_drops_on_both_lines_is_asked_for_and_every_book_is_the_venues() {
    let _alone = alone();
    let cable = match Cable::new('n') {
        Ok(cable) => cable,
        Err(why) => return testkit::tier::skip_for_error(&why),
    };
    let venue = venue(&cable, Setup::on(URING));
    let replay = ["--replay", "10.77.0.1:9104"];
    // Every fifth packet of each line is dropped, the same ones on both lines. Every third answer
    // of the replay service is dropped as well.
    cable.drops(&[
        "udp dport 9101 numgen inc mod 5 == 2",
        "udp dport 9102 numgen inc mod 5 == 2",
        "udp sport 9104 numgen inc mod 3 == 1",
    ]);
    // The first subscriber reads everything from the beginning over TCP. Both must have the
    // same books.
    let mut truth = Listener::start(&cable, &[&replay[..], &["--tcp"]].concat());
    let mut listener = Listener::start(&cable, &replay);
    trade(&cable, &venue, "CLIENT1", 3000);
    mark_the_end(&venue);
    listener.await_the_end();
    truth.await_the_end();
    let (reported, orders) = listener.finish();
    let (whole, truly) = truth.finish();
    println!("{reported}");
    assert!(orders.len() > 20 && orders == truly, "{} and {}", orders.len(), truly.len());
    assert_eq!(whole["gaps"], 0, "{whole}");
    let count = |name: &str| reported[name].as_u64().unwrap();
    assert!(
        count("asked") > 20 && count("messagesReplayed") > 50 && count("gaps") == 0,
        "{reported}"
    );
}
