//! Each mode of `portcullis demo`, on a loopback address of its own.

use std::fs::File;
use std::net::{Ipv4Addr, TcpListener};
use std::path::PathBuf;
use std::process::Child;
use testkit::rig::{Config, command, http, output};
use testkit::{FixClient, built, free_port, program, scratch, unpack_fixture, wait_until};

struct Demo {
    directory: PathBuf,
    ip: Ipv4Addr,
    process: Option<Child>,
}

impl Demo {
    fn new() -> Self {
        let [high, low] = free_port().to_be_bytes();
        Self { directory: scratch("demo"), ip: Ipv4Addr::new(127, 9, high, low), process: None }
    }

    fn spawn(&mut self, arguments: &[&str]) {
        let log = File::create(self.directory.join("log")).unwrap();
        let mut demo = command(program());
        demo.arg("demo").args(arguments).current_dir(&self.directory);
        self.process = Some(demo.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap());
    }

    fn start(&mut self, options: &[&str], until: &str) {
        self.spawn(&[&["--address", &self.ip.to_string()], options].concat());
        self.await_text(until);
    }

    fn log(&self) -> String {
        std::fs::read_to_string(self.directory.join("log")).unwrap()
    }

    fn await_text(&mut self, text: &str) {
        wait_until(text, || {
            let is_running = self.process.as_mut().unwrap().try_wait().unwrap().is_none();
            let log = self.log();
            assert!(is_running || log.contains(text), "{log}");
            log.contains(text)
        });
    }

    fn address(&self, port: u16) -> String {
        format!("{}:{port}", self.ip)
    }

    fn await_page(&self, port: u16, path: &str, text: &str) {
        wait_until(path, || {
            http::try_get(&self.address(port), path).is_ok_and(|it| it.body.contains(text))
        });
    }

    fn run(&self, arguments: &str) -> String {
        let done =
            output(command(program()).args(arguments.split(' ')).current_dir(&self.directory));
        String::from_utf8(done.stdout).unwrap()
    }

    fn has_processes(&self) -> bool {
        let directory = self.directory.canonicalize().unwrap();
        let mut all = std::fs::read_dir("/proc").unwrap().flatten();
        all.any(|process| process.path().join("cwd").read_link().is_ok_and(|it| it == directory))
    }

    /// Returns whether the exit code is 0.
    fn end(&mut self, signal: &str) -> bool {
        let mut process = self.process.take().unwrap();
        kill(signal, &process.id().to_string());
        let status = process.wait().unwrap();
        wait_until("nothing is left running", || !self.has_processes());
        status.success()
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        if self.process.is_some() {
            eprintln!("{}", self.log());
            self.end("KILL");
        }
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

fn kill(signal: &str, pid: &str) {
    output(command("sh").args(["-c", &format!("kill -{signal} {pid}")]));
}

fn with_services() -> Demo {
    built("web", "portcullis-web");
    built("records", "portcullis-records");
    Demo::new()
}

#[test]
fn it_trades_shows_and_records_and_a_kill_leaves_nothing() {
    let mut demo = with_services();
    demo.start(&["--data", "my data", "--build", "true"], "with the operator console");
    assert!(demo.log().contains(&format!("{} as CLIENT3", demo.address(9001))));
    demo.await_page(8080, "/api/v3/trades?symbol=BTCUSD", "price");
    demo.await_page(9007, "/status", r#""healthy":true"#);
    assert!(demo.directory.join("my data/records.db").exists());
    assert!(!demo.log().contains("--records:"), "the web gateway has warned of the database");
    demo.end("KILL");
}

#[test]
fn the_script_keeps_the_records_apart_from_the_venue() {
    let mut demo = with_services();
    let options = ["--quiet", "--data", "venue", "--records", "portcullis-data"];
    demo.start(&options, "with the operator console");
    demo.await_page(9007, "/status", r#""healthy":true"#);
    assert!(demo.directory.join("portcullis-data/records.db").exists());
    assert!(demo.end("TERM"), "{}", demo.log());

    for (data, records) in
        [("second", "second"), ("venue", "portcullis-data"), ("second", "second")]
    {
        let options = ["--quiet", "--data", data, "--records", "portcullis-data"];
        demo.start(&options, "with the operator console");
        assert!(demo.log().contains(&format!("database {records}/records.db")));
        demo.await_page(9007, "/status", r#""healthy":true"#);
        assert!(demo.end("TERM"), "{}", demo.log());
    }
}

#[test]
fn records_that_had_no_limit_get_none() {
    let mut demo = with_services();
    demo.start(&["--quiet"], "\nready\n");
    demo.await_page(9007, "/status", r#""healthy":true"#);
    assert!(demo.end("TERM"), "{}", demo.log());
    let path = demo.directory.join("portcullis-data/records.toml");
    let file = || std::fs::read_to_string(&path).unwrap();
    assert!(file().contains("keep_days = 1"));
    std::fs::write(&path, file().replace("keep_days = 1", "")).unwrap();
    demo.start(&["--quiet"], "\nready\n");
    assert!(!file().contains("keep_days ="));
}

#[test]
fn it_opens_the_two_partitions_of_release_0_3_0() {
    continue_released_demo("demo-84a04c31");
}

#[test]
fn it_opens_the_two_partitions_of_release_0_4_0() {
    continue_released_demo("demo-db69a91f");
}

#[test]
fn it_opens_the_two_partitions_of_release_0_5_0() {
    continue_released_demo("demo-56fe72d7");
}

#[test]
fn it_opens_the_two_partitions_of_release_0_6_0() {
    continue_released_demo("demo-17ce9a74");
}

#[test]
fn it_opens_the_two_partitions_of_release_0_7_0() {
    continue_released_demo("demo-9965fa34");
}

#[test]
fn it_opens_the_two_partitions_of_release_0_8_0() {
    continue_released_demo("demo-3785b1d2");
}

fn continue_released_demo(fixture: &str) {
    let mut demo = with_services();
    unpack_fixture(fixture, ".", &demo.directory);
    demo.start(&[], "\nready\n");
    demo.await_page(8080, "/api/v3/depth?symbol=COIN2USD", r#""bids":[["#);
    wait_until("the recovery has ended", || {
        !demo.run("operate --json status").contains("RecoveryLasts")
    });
    let mut client = FixClient::connect(&demo.address(9001), "CLIENT1");
    client.log_on();
    client.order("new", "1", "1", "80");
    client.expect_skipping("35=8 150=F 31=77");
    assert!(!demo.run("operate --json status").contains("ConfigurationDrift"));
    drop(client);
    assert!(demo.end("TERM"), "{}", demo.log());
}

#[test]
fn a_taken_port_is_named_and_only_one_of_the_venue_ends_it() {
    let mut demo = with_services();
    let sbe = TcpListener::bind(demo.address(9002)).unwrap();
    demo.start(&[], "port 9002 of");
    assert!(!demo.end("0"));
    let advice = demo.log();
    let offset = advice.split("--port-offset ").nth(1).unwrap().trim();
    demo.start(&["--quiet", "--port-offset", offset], "\nready\n");
    demo.await_page(8080 + offset.parse::<u16>().unwrap(), "/ready", "");
    assert!(demo.end("INT"), "{}", demo.log());
    drop(sbe);

    let _web = TcpListener::bind(demo.address(8080)).unwrap();
    demo.start(&["--quiet", "--halted"], "\nready\n");
    assert!(demo.log().contains(&format!("http://{}", demo.address(8081))));
    assert!(demo.log().contains("keep_days = 1"), "a second start keeps the limit");
    let screen = demo.run("top --once");
    assert!(screen.contains("durability disk"), "{screen}");
    assert!(demo.run("operate status").contains("operator"));
    demo.run(&format!("demo --address {}", Demo::new().ip));
    let file = std::fs::read_to_string(demo.directory.join("portcullis-data/demo.toml")).unwrap();
    assert!(file.contains(&demo.address(9001)), "a second demo has replaced the file");
    assert!(demo.end("INT"), "{}", demo.log());

    demo.start(&["--quiet", "--partitions=2", "--build", "sleep 600 & wait"], "\nready\n");
    assert!(demo.directory.join("portcullis-data-partitions/partition-2").exists());
    assert!(demo.end("INT"), "{}", demo.log());
}

#[test]
fn a_killed_host_of_the_cluster_returns() {
    let mut demo = Demo::new();
    demo.start(&["--cluster"], "Three hosts are ready");
    let pid_file = demo.directory.join("portcullis-data/cluster/a.pid");
    kill("KILL", &std::fs::read_to_string(pid_file).unwrap());
    demo.await_text("host a has ended");
    wait_until("it has rejoined", || {
        demo.run("operate --data portcullis-data/cluster/a show instruments").contains("ACME")
    });
    assert!(demo.end("TERM"), "{}", demo.log());
}

#[test]
fn with_a_file_it_is_serve_and_the_help_begins_with_it() {
    let mut demo = Demo::new();
    assert_eq!(demo.run("demo --build true --print-config"), demo.run("serve --print-config"));
    assert!(demo.run("--help").contains("Try it, and test a client:\n  demo "));
    let config = Config::demo().to_string().replace("127.0.0.1:", &format!("{}:", demo.ip));
    std::fs::write(demo.directory.join("own.toml"), config).unwrap();
    demo.spawn(&["own.toml", "--data", "own"]);
    demo.await_text("\nready\n");
    assert!(!demo.directory.join("own/demo.toml").exists());
    assert!(demo.end("TERM"), "{}", demo.log());
}
