//! QuickFIX/J with the settings files of docs/examples, Philadelphia and the official SBE tool.
//! Without Java and Maven the tests do nothing but say so.

mod failover;
mod partitions;
mod philadelphia;

use crate::dictionaries::ROOT;
use crate::server;

use server::{Server, small};
use std::io::{BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::OnceLock;
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};
use testkit::rig::{URING, shapes};
use testkit::{FixClient, free_address};

const WAIT_TIMEOUT: Duration = Duration::from_secs(60);
const SETTINGS: &str = include_str!("../../../../../../docs/examples/quickfix-j.cfg");
const HERE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/clients/java");
/// No run gains from the optimising JIT or a concurrent collector.
const SHORT_RUN: [&str; 2] = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
const DAY_S: u64 = 86_400;

/// The libraries of `pom.xml`, as a class path. `None`: Java, Maven or its repository is missing.
pub fn libraries() -> Option<&'static str> {
    static LIBRARIES: OnceLock<Option<String>> = OnceLock::new();
    let libraries = LIBRARIES.get_or_init(|| {
        let ran = testkit::install(&["maven", HERE]);
        let Ok(folder) = &ran else {
            testkit::tier::skip(format!("mvn: {ran:?}"));
            return None;
        };
        Some(format!("{}/*", folder.display()))
    });
    libraries.as_deref()
}

/// The arguments of `java` for a program of this folder, which is compiled once for all tests.
pub fn arguments(libraries: &str, program: &str) -> Vec<String> {
    let source = format!("{HERE}/{program}.java");
    let classes = testkit::install(&["java", &source]).expect("the program compiles");
    let class_path = format!("{}:{libraries}", classes.display());
    SHORT_RUN.into_iter().chain(["-cp", &class_path, program]).map(String::from).collect()
}

/// The time that QuickFIX/J sees.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Clock {
    Real,
    /// Tomorrow ends one second after the logon.
    Midnight,
}

/// The initiator of `Trader.java`.
struct Trader {
    process: Child,
    input: ChildStdin,
    lines: Receiver<String>,
    story: Vec<String>,
}

impl Trader {
    fn start(libraries: &str, server: &Server, clock: Clock) -> Self {
        let folder = server.directory.join("quickfix-j");
        let ports = [server.port, server.market_data_port];
        Self::with(libraries, &folder, &[SETTINGS.into()], &[ports], clock)
    }

    /// `hosts`: the ports of order entry and of market data of each.
    fn with(
        libraries: &str,
        folder: &Path,
        settings: &[String],
        hosts: &[[u16; 2]],
        clock: Clock,
    ) -> Self {
        let is_midnight = clock == Clock::Midnight;
        let addresses = |service: usize| {
            let mut lines = vec![format!("={}", hosts[0][service])];
            for (n, ports) in hosts.iter().enumerate().skip(1) {
                lines.push(format!("SocketConnectHost{n}=127.0.0.1"));
                lines.push(format!("SocketConnectPort{n}={}", ports[service]));
            }
            lines.join("\n")
        };
        std::fs::create_dir_all(folder).unwrap();
        let files = settings.iter().enumerate().map(|(n, settings)| {
            let settings = settings
                .replace("=9001", &addresses(0))
                .replace("=9003", &addresses(1))
                .replace("ReconnectInterval=5", "ReconnectInterval=1")
                .replace(
                    "[default]",
                    if is_midnight { "[default]\nCheckLatency=N" } else { "[default]" },
                )
                .replace("=store", &format!("={}/store", folder.display()))
                .replace("=log", &format!("={}/log", folder.display()));
            let file = folder.join(format!("settings-{n}.cfg"));
            std::fs::write(&file, settings).unwrap();
            file
        });
        let mut process = Command::new("java");
        process.arg(format!("-Dmidnight={is_midnight}"));
        process.args(arguments(libraries, "Trader")).args(files);
        process.current_dir(ROOT).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = process.spawn().unwrap();
        let input = process.stdin.take().unwrap();
        let output = BufReader::new(process.stdout.take().unwrap());
        let (send, lines) = channel();
        std::thread::spawn(move || {
            output.lines().map_while(Result::ok).try_for_each(|line| send.send(line))
        });
        Self { process, input, lines, story: Vec::new() }
    }

    fn send(&mut self, message: &str) {
        writeln!(self.input, "{message}").unwrap();
    }

    /// Waits for a line that begins with `kind` and has all of `fields`.
    fn expect(&mut self, kind: &str, fields: &str) -> String {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            let Ok(line) = self.lines.recv_timeout(left) else {
                panic!("no {kind} {fields} after {:#?}", self.story);
            };
            self.story.push(line.clone());
            assert!(!line.contains("|35=3|") && !line.contains("|35=j|"), "{line}");
            if matches(&line, kind, fields) {
                return line;
            }
        }
    }

    /// The same, but the line may be in `story` already: sessions print in any order.
    fn expect_unordered(&mut self, kind: &str, fields: &str) {
        if !self.story.iter().any(|line| matches(line, kind, fields)) {
            self.expect(kind, fields);
        }
    }

    fn signal(&self, name: &str) {
        let pid = self.process.id().to_string();
        assert!(Command::new("kill").args([&format!("-{name}"), &pid]).status().unwrap().success());
    }

    /// Logs out and ends.
    fn finish(mut self) {
        drop(self.input);
        assert!(self.process.wait().unwrap().success());
    }
}

fn matches(line: &str, kind: &str, fields: &str) -> bool {
    let has = |field: &str| line.contains(&format!("|{field}|"));
    line.starts_with(kind) && fields.split_whitespace().all(has)
}

#[test]
fn quickfix_j_trades_on_whatever_happens() {
    let Some(libraries) = libraries() else { return };
    let mut server = Server::start(small(URING));
    let mut trader = Trader::start(libraries, &server, Clock::Real);
    trader.expect("logged on", "");

    trader.send("D|11=a|55=ACME|54=1|38=10|40=2|44=5|59=1");
    trader.expect("application", "35=8 150=0 11=a");
    trader.send("G|11=b|41=a|55=ACME|54=1|38=20|40=2|44=6");
    trader.expect("application", "35=8 150=5 11=b 41=a 38=20 44=6 59=1");
    trader.send("D|11=c|55=ACME|54=2|38=4|40=2|44=6|59=3");
    trader.expect("application", "35=8 150=F 39=2 11=c 32=4 31=6");
    trader.send("F|11=d|41=a|55=ACME|54=1|38=20"); // By its first name.
    trader.expect("application", "35=8 150=4 11=d 14=4");

    the_session_is_taken_over_while_it_stands_still(&server, &trader);
    trader.expect("logged on", "");
    trader.send("D|11=e|55=ACME|54=1|38=1|40=2|44=5|59=1");
    let order = trader.expect("application", "35=8 150=0 11=e");

    server.kill_9();
    server.restart();
    trader.expect("logged on", "");
    trader.send("H|11=e|55=ACME|54=1|790=still-there");
    let status = trader.expect("application", "35=8 150=I 39=0 11=e 790=still-there");
    assert_eq!(field(&status, "37"), field(&order, "37"));
    trader.finish();

    // Another day begins for the client, while it is connected.
    server.configure(|config| config.set("fix.sending_time_tolerance_s", 2 * DAY_S));
    server.kill_9();
    server.restart();
    let mut trader = Trader::start(libraries, &server, Clock::Midnight);
    trader.expect("logged on", "");
    // QuickFIX/J checks its schedule once a second.
    std::thread::sleep(Duration::from_secs(4));
    trader.send("F|11=f|41=e|55=ACME|54=1|38=1");
    trader.expect("application", "35=8 150=4 11=f");
    assert!(!trader.story.iter().any(|line| line.starts_with("logged out")), "{:#?}", trader.story);
    trader.finish();
}

#[test]
fn quickfix_j_hits_learned_shapes_with_mixed_orders() {
    let Some(libraries) = libraries() else { return };
    let server = Server::start(small(URING).set("host.ready", free_address()));
    let mut trader = Trader::start(libraries, &server, Clock::Real);
    trader.expect("logged on", "");
    let requests = shapes::mixed_requests();
    for (kind, fields) in &requests {
        trader.send(&format!("{kind}|{fields}"));
    }
    shapes::assert_hit_rate(server.venue(), requests.len());
    trader.finish();
}

/// As docs/fix/connect.md has it.
#[test]
fn quickfix_j_trades_over_tls() {
    let Some(libraries) = libraries() else { return };
    let folder = testkit::scratch("quickfix-tls");
    let run = |program: &str, arguments: &str| {
        let arguments = arguments.split_whitespace();
        let ran = Command::new(program).args(arguments).current_dir(&folder).output().unwrap();
        assert!(ran.status.success(), "{program}: {}", String::from_utf8_lossy(&ran.stderr));
    };
    run(
        "openssl",
        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=venue \
         -addext subjectAltName=IP:127.0.0.1 -keyout venue.key -out venue.crt",
    );
    run(
        "keytool",
        "-importcert -noprompt -alias venue -file venue.crt -keystore trust.p12 -storetype PKCS12 \
         -storepass changeit",
    );
    let venue = small(URING)
        .set("tls.certificate", folder.join("venue.crt"))
        .set("tls.key", folder.join("venue.key"))
        .set("tls.fix", "127.0.0.1:0")
        .set("tls.fix_market_data", "127.0.0.1:0")
        .start();
    let settings = SETTINGS.replace(
        "[default]",
        &format!(
            "[default]\nSocketUseSSL=Y\nEndpointIdentificationAlgorithm=HTTPS\n\
             SocketTrustStore={}\nSocketTrustStorePassword=changeit\nTrustStoreType=PKCS12",
            folder.join("trust.p12").display()
        ),
    );
    let [orders, data] = [0, 2].map(|place| {
        let address: SocketAddr = venue.tls_addresses()[place].parse().unwrap();
        address.port()
    });
    let mut trader = Trader::with(libraries, &folder, &[settings], &[[orders, data]], Clock::Real);
    trader.expect("logged on", "");
    trader.send("D|11=a|55=ACME|54=1|38=10|40=2|44=5|59=1");
    trader.expect("application", "35=8 150=0 11=a");
    trader.finish();
    std::fs::remove_dir_all(&folder).unwrap();
}

/// Somebody else with its password wants the session, and gets it when it does not respond.
fn the_session_is_taken_over_while_it_stands_still(server: &Server, trader: &Trader) {
    trader.signal("STOP");
    let mut attempts = 0;
    loop {
        let mut other = FixClient::connect(server.venue().address(), "CLIENT3");
        other.next_out = 1000;
        attempts += 1;
        if other.try_log_on() {
            other.hang_up();
            break;
        }
        assert!(attempts < 50, "the old connection still has the session");
        std::thread::sleep(Duration::from_millis(500));
    }
    assert!(attempts > 1);
    trader.signal("CONT");
}

fn field<'l>(line: &'l str, tag: &str) -> Option<&'l str> {
    line.split('|').find_map(|field| field.strip_prefix(tag)?.strip_prefix('='))
}

/// With warnings as errors, as careful users have it.
#[test]
fn the_official_sbe_tool_takes_all_schemas_for_every_language() {
    let Some(libraries) = libraries() else { return };
    let schemas = Path::new(ROOT).join("sbe-schemas/schemas");
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("sbe-tool");
    let names = [
        "order-entry",
        "market-data",
        "journal",
        "published/order-entry-0",
        "published/order-entry-1",
    ];
    let files = names.map(|name| schemas.join(name).with_extension("xml"));
    let csharp = "uk.co.real_logic.sbe.generation.csharp.CSharp";
    for language in ["Java", "Cpp", "Golang", "Rust", csharp] {
        let ran = Command::new("java")
            .args(SHORT_RUN)
            .arg("--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED")
            .args(["-Dsbe.validation.warnings.fatal=true", "-Dsbe.validation.stop.on.error=true"])
            .arg(format!("-Dsbe.output.dir={}", out.display()))
            .arg(format!("-Dsbe.target.language={language}"))
            .args(["-cp", libraries, "uk.co.real_logic.sbe.SbeTool"])
            .args(&files)
            .output()
            .unwrap();
        assert!(ran.status.success(), "{language}: {}", String::from_utf8_lossy(&ran.stderr));
    }
    std::fs::remove_dir_all(out).unwrap();
}
