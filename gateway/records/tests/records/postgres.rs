//! A server of PostgreSQL.

use crate::large_batches::check_uncross;
use crate::recorder::{Members, Recorder, venue};
use crate::servers::postgres;
use postgres::{Client, NoTls};
use testkit::wait_until;

fn url(port: u16, database: &str) -> String {
    format!("postgres://postgres@127.0.0.1:{port}/{database}")
}

fn ask(port: u16, sql: &str) -> Option<i64> {
    let mut client = Client::connect(&url(port, "postgres"), NoTls).ok()?;
    client.query_one(sql, &[]).ok().map(|row| row.get(0))
}

fn wait_for(port: u16, sql: &str, wanted: i64) {
    wait_until(sql, || ask(port, sql) == Some(wanted));
}

fn execute(port: u16, sql: &str) {
    Client::connect(&url(port, "template1"), NoTls).unwrap().batch_execute(sql).unwrap();
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn every_row_is_there_once_whoever_is_killed() {
    let Some(mut server) = postgres() else { return };
    let port = server.port;
    let venue = venue();
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, &format!("postgres = \"{}\"", url(port, "postgres")));
    recorder.start();
    for n in 0..24 {
        members.trade(&format!("n{n}-"));
        match n % 8 {
            3 => {
                recorder.kill();
                recorder.start();
            }
            7 => server.kill_and_start(),
            _ => {}
        }
    }
    wait_for(port, "SELECT COUNT(*) FROM trades", 24);
    wait_for(port, "SELECT COUNT(*) FROM orders WHERE status = 'Filled'", 48);
    let unequal = "SELECT COUNT(*) FROM (SELECT 1 FROM ledger GROUP BY seq, asset HAVING SUM(amount_e8) <> 0) u";
    wait_for(port, unequal, 0);
    let partitions = "SELECT COUNT(*) FROM pg_inherits WHERE inhparent = 'fills'::regclass";
    assert!(ask(port, partitions).unwrap() >= 1);

    // A backup is put back while the recorder writes.
    let copy = |from: &str, to: &str| {
        execute(
            port,
            &format!(
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{from}'"
            ),
        );
        execute(port, &format!("CREATE DATABASE {to} TEMPLATE {from}"));
    };
    recorder.kill();
    copy("postgres", "backup");
    recorder.start();
    (0..5).for_each(|n| members.trade(&format!("later{n}-")));
    wait_for(port, "SELECT COUNT(*) FROM trades", 29);
    execute(port, "DROP DATABASE postgres WITH (FORCE)");
    copy("backup", "postgres");
    wait_for(port, "SELECT COUNT(*) FROM trades", 29);
    wait_for(port, unequal, 0);
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_row_that_is_refused_is_set_aside_and_the_rest_goes_on() {
    let Some(server) = postgres() else { return };
    let port = server.port;
    let venue = venue();
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, &format!("postgres = \"{}\"", url(port, "postgres")));
    recorder.start();
    members.trade("good");
    wait_for(port, "SELECT COUNT(*) FROM trades", 1);
    let mut client = Client::connect(&url(port, "postgres"), NoTls).unwrap();
    client.batch_execute("ALTER TABLE orders ADD CHECK (cl_ord_id <> 'bad')").unwrap();
    recorder.kill();
    members.bid("bad", "100");
    members.bid("better", "101");
    members.trade("later");
    recorder.start();
    wait_for(port, "SELECT COUNT(*) FROM trades", 2);
    wait_for(port, "SELECT COUNT(*) FROM orders WHERE cl_ord_id = 'better'", 1);
    wait_for(port, "SELECT COUNT(*) FROM set_aside WHERE table_rows LIKE '%\"bad\"%'", 1);
    wait_for(port, "SELECT COUNT(*) FROM set_aside", 1);
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_large_uncross_is_written_once_in_bounded_memory() {
    let Some(server) = postgres() else { return };
    let store = format!("postgres = \"{}\"", url(server.port, "postgres"));
    check_uncross(&store, |_, sql| ask(server.port, sql));
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn large_amounts_are_exact_in_a_migrated_database() {
    let Some(server) = postgres() else { return };
    let (port, venue) = (server.port, venue());
    let mut recorder = Recorder::new(&venue, &format!("postgres = \"{}\"", url(port, "postgres")));
    recorder.start();
    wait_for(port, "SELECT COUNT(*) FROM instruments", 3);
    recorder.kill();
    let version_2 = "DROP VIEW volume_by_member; ALTER TABLE fills DROP COLUMN fee_asset; UPDATE progress SET version = 2;
        CREATE VIEW volume_by_member AS SELECT a.firm, f.instrument, f.time_ns / 86400000000000 AS day, COUNT(*) AS fills,
            SUM(f.quantity_e8) / 1e8 AS volume, SUM(f.fee_e8) / 1e8 AS fees FROM fills f JOIN accounts a USING (account) GROUP BY 1, 2, 3;
        CREATE VIEW own AS SELECT * FROM volume_by_member";
    Client::connect(&url(port, "postgres"), NoTls).unwrap().batch_execute(version_2).unwrap();
    recorder.start();
    crate::recorder::trade_large_amounts(&venue);
    wait_for(port, "SELECT COUNT(*) FROM account_balances WHERE balance = 99999999850000000000", 1);
    wait_for(
        port,
        "SELECT COUNT(*) FROM own HAVING SUM(volume) = 300000000000 AND SUM(fees) = 3000",
        1,
    );
}
