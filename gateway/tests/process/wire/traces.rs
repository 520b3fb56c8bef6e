//! A real OpenTelemetry collector gets traces of orders.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use testkit::rig::{Setup, URING};
use testkit::{Venue, free_address, python, scratch, wait_until};

/// Rotel, which prints what it gets.
struct Collector {
    process: Child,
    folder: PathBuf,
    address: String,
}

impl Collector {
    fn start(python: &Path) -> Self {
        let find =
            "import pathlib, rotel; print(pathlib.Path(rotel.__file__).parent / 'rotel-agent')";
        let found = Command::new(python).args(["-c", find]).output().unwrap();
        let program = String::from_utf8(found.stdout).unwrap();
        let (folder, address) = (scratch("collector"), free_address());
        let process = Command::new(program.trim())
            .args(["start", "--exporter", "blackhole", "--debug-log", "traces"])
            .args(["--debug-log-verbosity", "detailed", "--otlp-http-endpoint", &address])
            .args(["--otlp-grpc-endpoint", &free_address(), "--pid-file"])
            .arg(folder.join("pid"))
            .stdout(std::fs::File::create(folder.join("output")).unwrap())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        Self { process, folder, address }
    }

    fn output(&self) -> String {
        std::fs::read_to_string(self.folder.join("output")).unwrap()
    }
}

impl Drop for Collector {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
        let _ = std::fs::remove_dir_all(&self.folder);
    }
}

fn traced_venue(collector: &str) -> Venue {
    let setup = Setup::on(URING).set("host.traces", format!("http://{collector}"));
    setup.set("host.traces_one_in", 1).start()
}

#[test]
#[ignore = "full tier: an OTLP collector"]
fn a_collector_gets_every_report_of_a_traced_order() {
    let Some(python) = python(&["rotel"]) else { return };
    let collector = Collector::start(&python);
    let venue = traced_venue(&collector.address);
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    a.order("a1", "1", "10", "5");
    let accepted = a.expect("35=8 150=0");
    b.order("b1", "2", "4", "5");
    a.expect("35=8 150=F");
    let order_id = accepted.get("37").unwrap().to_owned();
    let span = |name: &str, kind: &str| {
        let trace = format!("{:016x}", order_id.parse::<u64>().unwrap());
        let output = collector.output();
        output.split("Span #").any(|span| {
            let has = |label: &str, value: &str| {
                span.lines().any(|line| line.trim().starts_with(label) && line.ends_with(value))
            };
            has("Trace ID", &trace) && has("Name", name) && has("Kind", kind)
        })
    };
    wait_until("both reports have arrived", || {
        span("ExecutionReportNew", "SERVER") && span("ExecutionReportTrade", "SERVER")
    });
    assert!(span("commit_and_match", "INTERNAL"), "{}", collector.output());
    let output = collector.output();
    assert!(output.contains(&format!("order.id: Str({order_id})")), "{output}");
    assert!(output.contains("session: Str(CLIENT1)"), "{output}");
}

#[test]
fn a_collector_that_does_not_answer_delays_nobody() {
    let venue = traced_venue(&free_address());
    let mut client = venue.log_on("CLIENT1");
    for n in 0..500 {
        client.order(&format!("a{n}"), "1", "1", "5");
        client.expect("35=8 150=0");
    }
    wait_until("it is logged", || venue.stderr().contains("Traces are lost until it responds"));
}
