//! Certification of the manual's Python clients. Broken ones are in `mutants.rs`. QuickFIX is in
//! `scripts/test-quickfix-adapters`, and the Rust client in `scripts/tools/test-examples`.

use std::io::Write;
use std::process::{Command, Stdio};
use testkit::{program, scratch};

pub(super) const CLIENT: &str = include_str!("../../../../docs/examples/sandbox/fix_client.py");
pub(super) const SBE_CLIENT: &str = include_str!("../../../../docs/examples/sandbox/sbe_client.py");
pub(super) const FIX_BOOK: &str =
    include_str!("../../../../docs/examples/sandbox/fix_market_data.py");
pub(super) const SBE_BOOK: &str =
    include_str!("../../../../docs/examples/sandbox/sbe_market_data.py");

/// Exit code and output.
pub(super) fn certify(options: &[&str], client: &str) -> (Option<i32>, String) {
    let mut command = Command::new(program());
    let output =
        command.arg("certify").args(options).args(["--", "python3", "-c", client]).output();
    let output = output.unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn a_correct_client_passes_every_case() {
    let directory = scratch("certify");
    let junit = directory.join("junit.xml").display().to_string();
    let (code, text) = certify(&["--timeout", "60s", "--junit", &junit], CLIENT);
    assert!(code == Some(0) && text.ends_with("24 of 24 cases passed\n"), "{text}");
    let xml = std::fs::read_to_string(junit).unwrap();
    let document = roxmltree::Document::parse(&xml).unwrap();
    assert_eq!(document.descendants().filter(|node| node.has_tag_name("testcase")).count(), 24);
    assert!(!xml.contains("<failure") && xml.contains("(dropped) 8=FIX.4.4|"), "{xml}");
    std::fs::remove_dir_all(directory).unwrap();
}

#[test]
fn the_clients_for_sbe_and_for_market_data_pass() {
    for (client, options, cases) in [
        (SBE_CLIENT, "--protocol sbe", 22),
        (FIX_BOOK, "--market-data", 3),
        (SBE_BOOK, "--market-data --protocol sbe", 2),
    ] {
        let options: Vec<_> = options.split(' ').chain(["--timeout", "60s"]).collect();
        let (code, text) = certify(&options, client);
        assert!(
            code == Some(0) && text.ends_with(&format!("{cases} of {cases} cases passed\n")),
            "{text}"
        );
    }
}

#[test]
#[ignore = "full tier: the same cases in other versions"]
fn the_client_passes_in_the_other_fix_versions() {
    for version in ["FIX.4.2", "FIXT.1.1"] {
        let client = format!("import sys; sys.argv.append('{version}')\n{CLIENT}");
        let (code, text) =
            certify(&["--timeout", "60s", "--case", "bust", "--case", "random"], &client);
        assert_eq!(code, Some(0), "{version}: {text}");
    }
}

#[test]
fn a_client_may_cancel_everything_at_logon() {
    let logon = "        self.is_logged_on |= message[35] == \"A\"\n";
    assert!(CLIENT.contains(logon));
    let cancel = "self.send({35: 'q', 11: f'all-{number}', 530: '7', 60: now()})";
    let client =
        CLIENT.replace(logon, &format!("{logon}        if message[35] == 'A': {cancel}\n"));
    let (code, text) =
        certify(&["--timeout", "60s", "--case", "reconnect", "--case", "random"], &client);
    assert_eq!(code, Some(0), "{text}");
}

#[test]
fn other_ways_of_being_correct_pass() {
    for (right, other, cases) in [
        ("554: \"any password\"", "8013: \"Y\"", ["reconnect", "venue-logout"]),
        ("554: \"any password\"", "5023: \"60000\"", ["gap-fill", "expiry"]),
        ("60: now()", "60: now(), 1: \"U1234567\"", ["order-lifecycle", "bust"]),
        ("35: \"D\",", "35: \"D\", 59: \"1\",", ["expiry", "venue-cancel"]),
        ("16: str(self.requested_to)", "16: \"0\"", ["gap-recovery", "gap-fill"]),
    ] {
        assert_eq!(CLIENT.matches(right).count(), 1, "{right}");
        let options = ["--timeout", "60s", "--case", cases[0], "--case", cases[1]];
        let (code, text) = certify(&options, &CLIENT.replace(right, other));
        assert_eq!(code, Some(0), "{other}: {text}");
    }
}

#[test]
fn a_client_without_capabilities_gets_only_limit_orders_and_is_told_what_to_add() {
    let client =
        CLIENT.replace("print(\"supports", "print(\"no").replace("price, *kind]", "price]");
    let client = client.replace("price, *kind)", "price)");
    // The C example of 0.2.0 has room for this many orders.
    let client = client
        .replace("    match instruction", "    assert len(orders) <= 64\n    match instruction");
    let (code, text) = certify(&["--timeout", "60s", "--case", "random", "--seed", "2"], &client);
    let is_partial = text.starts_with("PASS random\nNOT RUN random, in part: the program must");
    assert!(code == Some(0) && is_partial && text.contains("`supports position "), "{text}");
    let (code, text) = certify(&["--timeout", "60s", "--case", "restart"], &client);
    assert!(code == Some(1) && text.starts_with("NOT RUN restart: "), "{text}");
}

#[test]
fn a_client_may_cancel_its_orders_before_it_logs_out() {
    let logout = "        case [\"logout\"]:\n";
    let habit = format!("{logout}            [client.cancel(it) for it in orders.values()]\n");
    let (code, text) =
        certify(&["--timeout", "60s", "--case", "bust"], &CLIENT.replace(logout, &habit));
    assert_eq!(code, Some(0), "{text}");
}

#[test]
fn a_users_scenario_runs_and_a_wrong_one_starts_nothing() {
    let directory = scratch("scenario");
    let file = directory.join("halt.txt").display().to_string();
    let manual = include_str!("../../../../docs/test-your-client.md");
    let scenario = manual.split("```text\n# halt.txt").nth(1).unwrap().split("```").next().unwrap();
    std::fs::write(&file, format!("#{scenario}")).unwrap();
    let (code, text) = certify(&["--timeout", "60s", "--case", &file], CLIENT);
    assert_eq!(code, Some(0), "{text}");
    std::fs::write(&file, "logon\nbuy A ten ACME 1\n").unwrap();
    let (code, text) = certify(&["--case", "logon", "--case", &file], CLIENT);
    assert!(code == Some(1) && text.contains("halt.txt: line 2: `ten`") && !text.contains("PASS"));
    std::fs::remove_dir_all(directory).unwrap();
}

#[test]
fn a_person_is_instructed_and_asked() {
    let mut command = Command::new(program());
    command.args(["certify", "--case", "bust"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut certify = command.spawn().unwrap();
    let (mut typed, mut client) = (certify.stdin.take().unwrap(), None);
    let printed = std::io::BufRead::lines(std::io::BufReader::new(certify.stdout.take().unwrap()));
    let mut responses = ["seven", "filled=7 open=3", "open=3 filled=3"].into_iter();
    for line in printed.map(Result::unwrap) {
        if let Some((_, rest)) = line.split_once("a new venue is at ") {
            client = Some(testkit::FixClient::connect(rest.split(';').next().unwrap(), "HUMAN"));
        }
        let client = client.as_mut().unwrap();
        match line.strip_prefix("  > ").unwrap_or_default() {
            "Send order A: buy 10 ACME, limit 99.5." => client.order("mine", "1", "10", "99.50"),
            "Log out." => client.send("5", ""),
            sentence if sentence.starts_with("Log on") => client.log_on(),
            sentence if sentence.starts_with("Type") => {
                writeln!(typed, "{}", responses.next().unwrap()).unwrap();
            }
            _ => {}
        }
    }
    assert!(certify.wait().unwrap().success() && responses.next().is_none());
}
