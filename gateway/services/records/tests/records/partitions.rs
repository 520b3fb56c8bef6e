//! One recorder for a venue of two partitions: views and statements cover both.

use crate::recorder::{Recorder, last_command};
use crate::servers::postgres;
use std::collections::BTreeSet;
use testkit::rig::partitions::{await_link, start_both};
use testkit::rig::{Setup, URING};
use testkit::{FixClient, Venue, wait_until};

const ROUNDS: usize = 6;

pub fn recorder_of([one, two]: &[Venue; 2], store: &str) -> Recorder {
    let recorder = Recorder::new(one, store);
    let table = format!("[[partition]]\nnumber = 2\nhosts = [\"{}\"]", two.log_stream());
    recorder.configure(|config| config.merge(&table));
    recorder
}

/// Trades and transfers while recorder and partition 2 are killed. Returns the ExecIDs of the fills.
pub fn play(venues: &mut [Venue; 2], recorder: &mut Recorder) -> BTreeSet<i64> {
    let mut clients = ["CLIENT1", "CLIENT2"].map(|name| venues[0].log_on(name));
    let mut fills = BTreeSet::new();
    recorder.start();
    for round in 0..ROUNDS {
        for symbol in ["BTC-USD", "ACME"] {
            let order =
                |side| format!("11={symbol}{round}|55={symbol}|54={side}|60=NOW|38=1|40=2|44=10|");
            clients
                .iter_mut()
                .zip([1, 2])
                .for_each(|(client, side)| client.send("D", &order(side)));
            let fill = |client: &mut FixClient| client.expect_skipping("150=F").number("17") as i64;
            fills.extend(clients.iter_mut().map(fill));
        }
        if round % 2 == 1 {
            venues[1].kill_9();
            await_link(&venues[0], false);
        }
        venues[0].operate_ok(&format!(
            "ledger transfer 5 USD from=1/CLIENT1 to_partition=2 reference=r{round}"
        ));
        recorder.kill();
        recorder.start();
        if round % 2 == 1 {
            venues[1].launch();
            await_link(&venues[0], true);
        }
    }
    venues[0].operate_ok(
        "ledger transfer 1 USD from=1/CLIENT1 to=2/CLIENT2 from_partition=2 to_partition=1 reference=back",
    );
    let ends =
        [venues[0].data(), venues[1].data().join("partition-2")].map(|data| last_command(&data));
    recorder.await_status("both stores are current", |all| {
        all.iter()
            .zip(ends)
            .all(|(it, seq)| it["healthy"] == true && it["position"].as_u64() >= Some(seq))
    });
    fills
}

/// `request` returns the first column of a query on the venue's views.
fn check(
    recorder: &Recorder,
    fills: &BTreeSet<i64>,
    mut request: impl FnMut(&str) -> Option<Vec<i64>>,
) {
    wait_until("the views exist", || request("SELECT COUNT(*) FROM in_transit").is_some());
    let mut request = |sql: &str| request(sql).unwrap_or_else(|| panic!("{sql}"));
    assert!(
        request("SELECT exec_id FROM executions WHERE what = 'trade' ORDER BY 1").iter().eq(fills)
    );
    assert_eq!(request("SELECT COUNT(*) FROM trades GROUP BY partition"), [ROUNDS as i64; 2]);
    assert_eq!(request("SELECT COUNT(*) FROM in_transit WHERE amount <> 0"), [0]);
    let of_member = "WHERE firm = 1 AND asset = 'USD'";
    let parts = request(&format!(
        "SELECT CAST(balance AS BIGINT) FROM account_balances {of_member} ORDER BY partition"
    ));
    assert_eq!(parts[1], -1, "only the transfer to another account is booked there");
    assert_eq!(
        request(&format!("SELECT CAST(balance AS BIGINT) FROM total_balances {of_member}")),
        [parts[0] + parts[1]]
    );

    let day = request("SELECT CAST(REPLACE(MAX(day), '-', '') AS BIGINT) FROM trading_days")[0]
        .to_string();
    let day = format!("{}-{}-{}", &day[..4], &day[4..6], &day[6..]);
    recorder.run(&format!("report records.toml --day {day}")).unwrap();
    let sheet = |name| {
        std::fs::read_to_string(recorder.directory.join(format!("reports/{day}/firm-1/{name}.csv")))
            .unwrap()
    };
    let (trades, movements) = (sheet("trades"), sheet("movements"));
    assert!(trades.lines().next().unwrap().ends_with(",partition"), "{trades}");
    assert!(
        trades.lines().last().is_some_and(|row| row.contains("ACME") && row.ends_with(",2")),
        "{trades}"
    );
    let balances = sheet("balances");
    assert_eq!(balances.matches("\"USD\"").count(), 1, "{balances}");
    assert_eq!(movements.matches("transfer").count(), 1, "{movements}");
    assert!(movements.contains("\"transfer\",-1,0,\"back\",\"\",2"), "{movements}");
}

#[test]
fn sqlite_has_each_fill_and_transfer_of_both_partitions_once() {
    let mut venues = start_both(&Setup::on(URING));
    let mut recorder = recorder_of(&venues, "sqlite = \"records.db\"");
    let fills = play(&mut venues, &mut recorder);
    check(&recorder, &fills, |sql| {
        let database = rusqlite::Connection::open_in_memory().unwrap();
        let script = std::fs::read_to_string(recorder.directory.join("records-venue.sql")).ok()?;
        database.execute_batch(&script).unwrap();
        let mut query = database.prepare(sql).unwrap();
        Some(query.query_map([], |row| row.get(0)).unwrap().map(Result::unwrap).collect())
    });
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn postgres_has_each_fill_and_transfer_of_both_partitions_once() {
    let Some(server) = postgres() else { return };
    let url = format!("postgres://postgres@127.0.0.1:{}/postgres", server.port);
    let mut venues = start_both(&Setup::on(URING));
    let mut recorder = recorder_of(&venues, &format!("postgres = \"{url}\""));
    let fills = play(&mut venues, &mut recorder);
    let mut client = ::postgres::Client::connect(&url, ::postgres::NoTls).unwrap();
    client.batch_execute("SET search_path = venue").unwrap();
    check(&recorder, &fills, |sql| {
        Some(client.query(sql, &[]).ok()?.iter().map(|row| row.get(0)).collect())
    });
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_user_who_cannot_create_the_schema_of_a_partition_is_told_the_remedy() {
    let Some(server) = postgres() else { return };
    let url = |user| format!("postgres://{user}@127.0.0.1:{}/postgres", server.port);
    let mut client = ::postgres::Client::connect(&url("postgres"), ::postgres::NoTls).unwrap();
    client
        .batch_execute("CREATE ROLE recorder LOGIN; GRANT ALL ON SCHEMA public TO recorder")
        .unwrap();
    let venues = start_both(&Setup::on(URING));
    let mut recorder = recorder_of(&venues, &format!("postgres = \"{}\"", url("recorder")));
    recorder.start();
    recorder.await_status("it names the remedy", |all| {
        all[1]["trouble"].to_string().contains("CREATE SCHEMA p2 AUTHORIZATION")
    });
    client.batch_execute("CREATE SCHEMA p2 AUTHORIZATION recorder").unwrap();
    recorder.await_status("both are healthy", |all| all.iter().all(|it| it["healthy"] == true));
}

#[cfg(feature = "archive")]
#[test]
fn further_partitions_are_archived_below_the_configured_place() {
    let mut venues = start_both(&Setup::on(URING));
    let mut recorder = recorder_of(&venues, "archive = \"archive/\"\nevery_s = 1");
    play(&mut venues, &mut recorder);
    recorder.stop();
    assert!(!recorder.directory.join("archive-p2").exists());
    let restored = ["archive --partition 2", "archive/partition-2", "archive-p2"].map(|words| {
        let data = recorder.directory.join("restored");
        recorder.run(&format!("restore {words} --data restored")).unwrap();
        let hashes = crate::recorder::hashes(&data);
        std::fs::remove_dir_all(data).unwrap();
        hashes
    });
    assert!(restored.iter().all(|hashes| *hashes == restored[0]));
    let error = recorder.run("restore archive --partition 3 --data restored").unwrap_err();
    assert!(error.contains("there is no archive"), "{error}");

    recorder.run("verify archive").unwrap();
    std::fs::remove_dir_all(recorder.directory.join("archive/partition-2/fills")).unwrap();
    let error = recorder.run("verify archive").unwrap_err();
    assert!(error.contains("archive/partition-2: fills/"), "{error}");
    std::fs::remove_dir_all(recorder.directory.join("archive/partition-2")).unwrap();
    let error = recorder.run("verify archive").unwrap_err();
    assert!(error.contains("there is no archive: archive/partition-2"), "{error}");
    recorder.run("verify archive --partition 1").unwrap();
    let error = recorder.run("restore archive --data restored/partition-2").unwrap_err();
    assert!(error.contains("add --partition 2"), "{error}");
}

#[test]
fn a_recorder_that_lacks_a_partition_is_not_healthy() {
    let [one, _two] = start_both(&Setup::on(URING));
    let mut recorder = Recorder::new(&one, "sqlite = \"records.db\"");
    recorder.start();
    recorder.await_status("it says so", |all| {
        all[0]["healthy"] == false && all[0]["trouble"].to_string().contains("partition 2 of 2")
    });

    // Its statements would lack trades.
    let is_refused = |end: jiff::Timestamp| {
        let report = recorder.run(&format!("report records.toml --day {}", end.strftime("%F")));
        report.is_err_and(|error| error.contains("the venue has 2 partitions"))
    };
    // The trading day ends today or tomorrow.
    let today = jiff::Timestamp::now();
    let tomorrow = today + jiff::SignedDuration::from_hours(24);
    wait_until("the report is refused", || is_refused(today) || is_refused(tomorrow));
    assert!(!recorder.directory.join("reports").exists());
}

#[test]
fn the_hosts_of_another_partition_are_rejected() {
    let [one, two] = start_both(&Setup::on(URING));
    let venues = [two, one];
    let error =
        recorder_of(&venues, "sqlite = \"records.db\"").run("run records.toml").unwrap_err();
    assert!(error.contains("have the log of partition"), "{error}");
}
