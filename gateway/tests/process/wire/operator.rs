//! The operator of a running venue: commands take effect, the clients concerned get reports, and
//! both outlive a kill.

use std::net::Shutdown;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::ExitStatusExt;
use std::process::Command;
use testkit::rig::{Setup, Transport, URING};
use testkit::{Venue, transport_tests, wait_until};

/// The response, and whether the exit code says that it was done.
pub fn operate(venue: &Venue, command_line: &str) -> (serde_json::Value, bool) {
    let output = venue.run(&format!("operate --json --data data {command_line}"));
    let text = String::from_utf8(output.stdout).unwrap();
    (serde_json::from_str(&text).unwrap_or_default(), output.status.success())
}

fn done(venue: &Venue, command_line: &str, affected: u64) {
    let (response, ok) = operate(venue, command_line);
    assert!(ok && response["affected"] == affected, "{command_line}: {response}");
}

transport_tests!(operator_commands_take_effect_and_clients_get_reports, MIO_SPLIT);
fn operator_commands_take_effect_and_clients_get_reports(on: Transport) {
    let mut venue = Setup::on(on).start();
    let mut listener = venue.listen(&["--print"]);
    listener.wait_until_live("ACME");
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    a.order("a1", "1", "10", "5");
    a.expect("35=8 150=0");
    b.order("b1", "2", "4", "5");
    b.expect("35=8 150=0");
    let (sold, bought) = (b.expect("35=8 150=F"), a.expect("35=8 150=F"));
    let trade = bought.get("527").unwrap();
    assert_eq!(sold.get("527"), Some(trade));

    // A bust: both sides get a report with the ExecID of the trade, once, and with their order as it
    // is now.
    done(&venue, &format!("bust {trade}"), 0);
    let busted = format!("35=8 150=H 39=0 11=a1 527={trade} 32=4 31=5 38=6 14=0 151=6");
    a.expect(&format!("{busted} 19={}", bought.get("17").unwrap()));
    b.expect(&format!("35=8 150=H 39=4 11=b1 527={trade} 19={}", sold.get("17").unwrap()));
    let (response, ok) = operate(&venue, &format!("bust {trade}"));
    assert!(!ok && response["result"] == "UnknownTrade", "{response}");

    // A kill: the open order ends, new ones are rejected, after a kill of the venue too.
    done(&venue, "kill session CLIENT1", 1);
    a.expect("35=8 150=4 11=a1");
    a.order("a2", "1", "1", "5");
    a.expect("35=8 150=8 11=a2");
    done(&venue, "phase ACME halted", 0);
    b.order("b2", "1", "1", "5");
    b.expect("35=8 150=8 11=b2");
    let (response, ok) = operate(&venue, "phase NONE halted");
    assert!(!ok && response["error"] == "there is no instrument NONE", "{response}");
    listener.wait_for("the bust", |line| {
        line["type"] == "TradeBust"
            && line["tradeId"] == trade.parse::<u64>().unwrap()
            && line["qty"] == "4"
    });
    listener.finish();
    venue.kill_9();
    venue.launch();
    let mut back = venue.connect("CLIENT2");
    (back.next_out, back.next_in) = (b.next_out, b.next_in);
    back.log_on_after_gap();
    back.order("b3", "1", "1", "5");
    back.expect_skipping("35=8 150=8 11=b3");
    done(&venue, "phase ACME continuous", 0);
    back.order("b4", "1", "1", "5");
    back.expect("35=8 150=0 11=b4");
}

#[test]
fn an_operator_sees_orders_positions_and_members() {
    let venue = Setup::on(URING).start();
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    a.order("a1", "1", "10", "5");
    a.expect("35=8 150=0");
    b.order("b1", "2", "4", "5");
    b.expect("35=8 150=0");
    b.expect("35=8 150=F");
    a.expect("35=8 150=F");
    // The responses follow the log by some milliseconds.
    let shown = |command_line: &str, wanted: &dyn Fn(&serde_json::Value) -> bool| {
        let until = std::time::Instant::now() + testkit::WAIT_TIMEOUT;
        loop {
            let (response, ok) = operate(&venue, command_line);
            assert!(ok, "{command_line}: {response}");
            let rows = response["rows"].as_array().unwrap();
            if let Some(row) = rows.iter().find(|row| wanted(row)) {
                return row.clone();
            }
            assert!(std::time::Instant::now() < until, "{command_line}: {response}");
        }
    };
    let order = shown("show orders CLIENT1", &|row| row["filled"] == "4");
    assert_eq!((&order["clOrdId"], &order["quantity"]), (&"a1".into(), &"10".into()));
    let position = shown("show positions 2/CLIENT2", &|row| row["symbol"] == "ACME");
    assert_eq!(position["position"], "-4");
    let instrument = shown("show instruments", &|row| row["symbol"] == "ACME");
    assert_eq!((&instrument["bid"], &instrument["last"]), (&"5".into(), &"5".into()));
    let session = shown("show sessions", &|row| row["session"] == "CLIENT1");
    assert_eq!((&session["connected"], &session["openOrders"]), (&true.into(), &1.into()));
    venue.connect("CLIENT3").in_version("FIX.4.2").log_on();
    shown("show sessions", &|row| row["session"] == "CLIENT3" && row["protocol"] == "FIX 4.2");
    let (response, ok) = operate(&venue, "show everything");
    assert!(
        !ok && response["error"].as_str().unwrap().contains("use show instruments"),
        "{response}"
    );
}

#[test]
fn instruments_are_added_while_the_venue_runs() {
    const WIDGET: &str = r#"
[[instrument]]
symbol = "WIDGET"
tick = "0.05"
lot = "10"
quantity_max = "50000"
price_max = "2000"
"#;
    let mut venue = Setup::on(URING).start();
    let mut listener = venue.listen(&["--print"]);
    listener.wait_until_live("ACME");
    let mut client = venue.log_on("CLIENT1");
    let buy = |name: &str| format!("11={name}|55=WIDGET|54=1|60=NOW|38=10|40=2|44=4.95|");
    client.send("D", &buy("w1"));
    client.expect("35=8 150=8 11=w1 103=1");
    let (response, ok) = operate(&venue, "add-instruments");
    assert!(ok && response["added"].as_array().unwrap().is_empty(), "{response}");

    // Its position in the file does not matter.
    venue.configure(|config| {
        let others = config.get("instrument").clone();
        let others = toml::Table::from_iter([("instrument".into(), others)]);
        config.remove("instrument").merge(WIDGET).merge(&others.to_string())
    });
    let (response, ok) = operate(&venue, "add-instruments");

    assert!(ok && response["added"] == serde_json::json!(["WIDGET"]), "{response}");
    client.send("D", &buy("w2"));
    client.expect("35=8 150=0 11=w2");
    listener.wait_for("its order", |line| line["type"] == "OrderAdd" && line["price"] == "4.95");
    listener.finish();
    done(&venue, "reference WIDGET 5", 0);

    // The next start finds the order, and the instrument in its place.
    venue.kill_9();
    venue.launch();
    done(&venue, "cancel session CLIENT1 of WIDGET", 1);
}

#[test]
fn a_reader_that_has_seen_enough_ends_the_program_without_a_message() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_portcullis"));
    command.args(["check", "control/config/src/demo.toml"]);
    // Not a closed pipe: a child that another thread is starting could keep that open.
    let (reader, writer) = UnixStream::pair().unwrap();
    reader.shutdown(Shutdown::Read).unwrap();
    let output = command.stdout(OwnedFd::from(writer)).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    assert_eq!(output.status.signal(), Some(13), "SIGPIPE, as other programs");
}

#[test]
fn a_changed_password_is_used_without_a_restart() {
    let mut venue = Setup::on(URING).start();
    let mut connected = venue.log_on("CLIENT1");
    let secret = venue.directory().join("client1.hash");
    std::fs::write(&secret, acceptors::auth::hash("a new one").unwrap() + "\n").unwrap();
    venue.configure(|config| {
        config.set("session[CLIENT1].password_hash", format!("file:{}", secret.display()))
    });
    let (response, ok) = operate(&venue, "reload-secrets");
    assert!(ok && response["result"] == "Done", "{response}");
    // The old password is revoked, which ends its connection.
    connected.expect("35=5");
    connected.hang_up();
    assert!(!venue.connect("CLIENT1").try_log_on(), "with the old password");
    let mut client = venue.connect("CLIENT1");
    client.send("A", "98=0|108=30|141=Y|553=CLIENT1|554=a new one|");
    client.expect("35=A");

    std::fs::remove_file(secret).unwrap();
    let (response, ok) = operate(&venue, "reload-secrets");
    assert!(
        !ok && response["error"].as_str().unwrap().contains("there is no Argon2 hash at file:")
    );
}

#[test]
fn the_level_of_the_log_changes_while_the_venue_runs() {
    let venue = Setup::on(URING).start();
    let logon = |comp_id: &str| format!("logon: {comp_id} from 127.0.0.1 has the right secret");
    venue.log_on("CLIENT1");
    assert!(operate(&venue, "log-level debug").1);
    venue.log_on("CLIENT2");
    wait_until("the logon is logged", || venue.stderr().contains(&logon("CLIENT2")));
    assert!(!venue.stderr().contains(&logon("CLIENT1")));
    assert!(operate(&venue, "log-level info").1);
    venue.log_on("CLIENT3");
    assert!(!venue.stderr().contains(&logon("CLIENT3")));
    let (response, ok) = operate(&venue, "log-level loud");
    assert!(!ok && response["error"].as_str().unwrap().contains("use error, warn, info or debug"));
}

#[test]
fn one_screen_shows_how_the_venue_is() {
    let venue = Setup::on(URING).start();
    let mut client = venue.log_on("CLIENT1");
    client.order("a1", "1", "10", "5");
    client.expect("35=8 150=0");
    let screen = || {
        let mut command = Command::new(env!("CARGO_BIN_EXE_portcullis"));
        command.args(["top", "--once", "--data"]).arg(venue.data());
        String::from_utf8(command.output().unwrap().stdout).unwrap()
    };
    wait_until("the order is shown", || {
        let screen = screen();
        let has = |arguments: &[&str]| {
            screen.lines().any(|l| arguments.iter().all(|word| l.contains(word)))
        };
        has(&["healthy"]) && has(&["CLIENT1", "1 open orders"]) && has(&["ACME", "Continuous"])
    });
}
