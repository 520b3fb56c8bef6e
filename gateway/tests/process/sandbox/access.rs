//! A client connects unchanged: its own accounts, instruments, members and network. And who may
//! send controls.

use crate::sandbox::MANUAL;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::process::CommandExt;
use std::process::Command;
use testkit::fix::{Route, now_ns};
use testkit::sandbox::Sandbox;
use testkit::{FixClient, program, scratch};

/// Firm 1001 is the one that the sandbox would create first. An export has a customer session.
const MEMBERS: &str = r#"
firm = [{number = 1001}]
account = [{name = "ACC-001", firm = 1001, funded = false}]
session = [
    {comp_id = "OMS", firm = 1001, account = "ACC-001", password = "the real one"},
    {comp_id = "OPEN", firm = 1001, account = "ACC-001"},
    {comp_id = "CUSTOMERS-1001", firm = 1001, customers = true},
]
"#;

fn with_members(options: &str) -> Sandbox {
    let directory = scratch("members");
    std::fs::write(directory.join("members.toml"), MEMBERS).unwrap();
    let sandbox =
        Sandbox::start(&format!("{options} --apply {}/members.toml", directory.display()));
    std::fs::remove_dir_all(directory).unwrap();
    sandbox
}

/// The client, if the venue responds to its Logon with one.
fn log_on(sandbox: &Sandbox, route: &Route, password: &str, time_ns: u64) -> Option<FixClient> {
    let mut client = FixClient::connect(sandbox.address("/fix"), &route.sender);
    client.send_bytes(&route.message(
        "A",
        1,
        time_ns,
        &format!("98=0|108=30|141=Y|554={password}|"),
    ));
    (client.next_out, client.next_in) = (2, 2);
    client.read_message().filter(|message| message.kind() == "A").map(|_| client)
}

#[test]
fn accounts_and_instruments_are_created_when_a_client_names_them() {
    let sandbox = Sandbox::start(&format!("{MANUAL} --price AAPL=190 --price EUR/USD=1.085"));
    let mut client = sandbox.log_on("FIRM");
    for (account, symbol) in [("U1234567", "AAPL"), ("desk.2", "EUR/USD"), ("FIRM", "BTC-USD")] {
        client.send("D", &format!("11={account}|1={account}|55={symbol}|54=1|60=NOW|38=1|40=1|"));
        client.expect_skipping(&format!("1={account} 39=2"));
    }
}

#[test]
fn a_member_of_a_file_stays_as_it_is_defined() {
    let sandbox = with_members(MANUAL);
    let try_log_on =
        |name, password| log_on(&sandbox, &Route::new(name, "PORTCULLIS"), password, now_ns());
    assert!(try_log_on("OMS", "another").is_none() && try_log_on("OPEN", "any").is_some());
    let mut client = try_log_on("OMS", "the real one|553=jdoe").unwrap();
    for (account, expected) in [("ACC-001", "150=0"), ("OTHER", "150=8 103=15")] {
        client.send("D", &format!("11={account}|1={account}|55=ACME|54=1|60=NOW|38=1|40=2|44=9|"));
        client.expect(expected);
    }
    assert_eq!(sandbox.control("member NEW")["account"], "1002/NEW");
    assert_eq!(sandbox.control("status")["sessions"]["OMS"]["account"], "1001/ACC-001");
}

#[test]
fn a_strict_sandbox_checks_names_passwords_times_and_rates() {
    let sandbox = with_members("--strict --no-market");
    // The venue's time is then not the client's.
    sandbox.control("advance 3d");
    let (route, password) = (Route::new("OMS", "PORTCULLIS"), "the real one");
    for (route, password, time_ns) in [
        (&route, "another", now_ns()),
        (&route, password, now_ns() + 600_000_000_000),
        (&Route::new("OMS", "BROKER"), password, now_ns()),
        (&Route::new("OPEN", "PORTCULLIS"), "any", now_ns()),
        (&Route::new("STRANGER", "PORTCULLIS"), "any", now_ns()),
    ] {
        assert!(
            log_on(&sandbox, route, password, time_ns).is_none(),
            "{} {password}",
            route.sender
        );
    }
    assert!(log_on(&sandbox, &route, password, now_ns()).is_some());

    // Market data has the lowest rate limit: 100 requests a second.
    let mut data = FixClient::connect(sandbox.address("/fix_market_data"), "OMS");
    data.send("A", &format!("98=0|108=30|554={password}|"));
    data.expect("35=A");
    let requests =
        (2..1000).map(|n| route.message("e", n, now_ns(), &format!("324={n}|55=ACME|263=0|")));
    data.send_bytes(&requests.flatten().collect::<Vec<u8>>());
    data.expect_skipping("35=j 380=0");
}

#[test]
fn controls_need_the_token_unless_they_come_from_the_own_user_at_an_address() {
    let sandbox = Sandbox::start("--no-market --listen 127.0.0.2 --token a-long-secret");
    assert!(sandbox.address("/fix").starts_with("127.0.0.2:"));
    sandbox.log_on("FIRM");
    let address = sandbox.address("/control").trim_start_matches("http://");
    let (own, token) = (format!("Host: {address}\r\n"), "Authorization: Bearer a-long-secret\r\n");
    for (headers, status) in [
        (own.clone(), "200"),
        ("Host: other.example\r\n".into(), "403"),
        (format!("Host: sandbox\r\n{token}"), "200"),
        (format!("{own}{token}Origin: https://other.example\r\n"), "403"),
    ] {
        let (mut stream, mut response) = (TcpStream::connect(address).unwrap(), String::new());
        write!(stream, "GET /messages HTTP/1.1\r\n{headers}\r\n").unwrap();
        stream.read_to_string(&mut response).unwrap();
        assert_eq!(&response[9..12], status, "{headers}{response}");
    }
    let first = ["sandbox", "--control", address, "--token", "a-long-secret", "status"];
    assert!(Command::new(program()).args(first).output().unwrap().status.success());
    assert!(sandbox.try_control("--web status").unwrap_err().contains("takes only --control"));

    if sys::host::user_id() != 0 {
        return testkit::tier::skip_for_kernel("another user's request needs root");
    }
    let script = format!(
        "exec 3<>/dev/tcp/{}; printf 'GET / HTTP/1.1\\r\\n\\r\\n' >&3; cat <&3",
        address.replace(':', "/")
    );
    let nobody = Command::new("bash").args(["-c", &script]).current_dir("/").uid(65_534).output();
    assert!(String::from_utf8_lossy(&nobody.unwrap().stdout).contains("from another user"));
}
