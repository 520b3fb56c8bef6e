//! A server of PostgreSQL.

use crate::books::{self, Books};
use crate::large_batches::check_uncross;
use crate::layouts;
use crate::recorder::{Members, Recorder, venue, venue_of_partition};
use crate::servers::postgres;
use postgres::{Client, NoTls};
use records::facts::tables::{Column, Kind, Merge, Table};
use std::process::Command;
use testkit::rig::URING;
use testkit::wait_until;

fn url(port: u16, database: &str) -> String {
    format!("postgres://postgres@127.0.0.1:{port}/{database}")
}

fn query(port: u16, sql: &str) -> Option<i64> {
    let mut client = Client::connect(&url(port, "postgres"), NoTls).ok()?;
    client.query_one(sql, &[]).ok().map(|row| row.get(0))
}

fn wait_for(port: u16, sql: &str, wanted: i64) {
    wait_until(sql, || query(port, sql) == Some(wanted));
}

fn execute(port: u16, sql: &str) {
    Client::connect(&url(port, "template1"), NoTls).unwrap().batch_execute(sql).unwrap();
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn every_row_is_there_once_whoever_is_killed() {
    let Some(mut server) = postgres() else { return };
    let port = server.port;
    let venue = venue(URING);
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
    assert!(query(port, partitions).unwrap() >= 1);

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
fn rewinds_dead_letters_busts_reports_and_migrations_work_as_in_sqlite() {
    let Some(server) = postgres() else { return };
    let scenarios =
        [books::rewind, books::dead_letters, books::busts, books::reports, layouts::retried_rows];
    let in_both = scenarios.map(|scenario| books::LAYOUTS.map(|layout| (scenario, layout)));
    for (scenario, layout) in
        in_both.into_iter().flatten().chain([(layouts::upgrade as books::Scenario, "")])
    {
        let books = Books::in_new_database(&server);
        if !layout.is_empty() {
            books.rows("CREATE PUBLICATION replica FOR ALL TABLES");
        }
        let venue = venue(URING);
        let recorder = Recorder::new(&venue, &(books.store() + layout));
        scenario(venue, recorder, &books);
    }
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn partitions_share_a_database_by_namespace_and_a_second_writer_is_rejected() {
    let Some(server) = postgres() else { return };
    let (port, store) = (server.port, format!("postgres = \"{}\"", url(server.port, "postgres")));
    let venues = [venue(URING), venue_of_partition(URING, 2)];
    let [mut first, mut second] = [0, 1].map(|at| Recorder::new(&venues[at], &store));
    venues.iter().for_each(|venue| Members::of(venue).trade("a"));
    first.start();
    first.await_current(&venues[0]);
    second.start();
    second.await_trouble("another recorder writes");
    first.stop();
    second.await_trouble("it holds partition 1");
    second.stop();
    second.configure(|config| config.add("store[test].namespace", "p2"));
    first.start();
    second.start();
    first.await_current(&venues[0]);
    second.await_current(&venues[1]);
    wait_for(
        port,
        "SELECT COUNT(*) FROM (SELECT * FROM trades UNION ALL SELECT * FROM p2.trades) t",
        2,
    );
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_holder_of_the_lock_that_is_lost_within_a_copy_is_ended() {
    let Some(server) = postgres() else { return };
    let address = url(server.port, "postgres");
    let mut lost = Client::connect(&address, NoTls).unwrap();
    let lock = "SELECT pg_advisory_lock(hashtext('portcullis-records'), hashtext('public'))";
    lost.batch_execute(&format!("{lock}; CREATE TABLE unfinished (a int)")).unwrap();
    let _copy = lost.copy_in("COPY unfinished FROM STDIN").unwrap();
    let venue = venue(URING);
    let mut recorder = Recorder::new(&venue, &format!("postgres = \"{address}\""));
    recorder.start();
    recorder.await_trouble("another recorder writes");
    std::thread::sleep(std::time::Duration::from_secs(25));
    recorder.await_current(&venue);
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_long_reader_stops_nothing_and_a_silent_server_is_reported() {
    let Some(server) = postgres() else { return };
    let (port, venue) = (server.port, venue(URING));
    let store = format!("postgres = \"{}\"\ntimeout_s = 3\nkeep_days = 5", url(port, "postgres"));
    let (mut recorder, mut members) = (Recorder::new(&venue, &store), Members::of(&venue));
    recorder.start();
    let ahead =
        "SELECT COUNT(*) FROM pg_inherits WHERE inhparent = 'fills'::regclass HAVING COUNT(*) >= 8";
    wait_until("partitions are created ahead", || query(port, ahead).is_some());
    recorder.stop();
    let books = Books::Postgres(url(port, "postgres"));
    for partition in
        books.rows("SELECT inhrelid::regclass FROM pg_inherits WHERE inhparent = 'fills'::regclass")
    {
        books.rows(&format!("DROP TABLE {partition}"));
    }
    let mut reader = Client::connect(&url(port, "postgres"), NoTls).unwrap();
    reader.batch_execute("BEGIN; SELECT COUNT(*) FROM trades").unwrap();
    members.trade("a");
    recorder.start();
    wait_for(port, "SELECT COUNT(*) FROM trades", 1);

    recorder.await_current(&venue);
    let backend =
        books.rows("SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND granted").remove(0);
    let signal = |name: &str| {
        assert!(Command::new("kill").args([name, &backend]).status().unwrap().success())
    };
    signal("-STOP");
    members.trade("b");
    recorder.await_status("it is reported", |all| all[0]["up"] == false);
    signal("-CONT");
    recorder.await_current(&venue);
    wait_for(port, "SELECT COUNT(*) FROM trades", 2);
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_published_database_with_minimal_rights_survives_each_class_of_errors() {
    let Some(server) = postgres() else { return };
    let (port, venue) = (server.port, venue(URING));
    let books = Books::Postgres(url(port, "postgres"));
    for sql in [
        "CREATE ROLE recorder LOGIN CONNECTION LIMIT 2",
        "GRANT CREATE ON SCHEMA public TO recorder",
        "CREATE PUBLICATION replica FOR ALL TABLES",
        "ALTER ROLE recorder SET idle_in_transaction_session_timeout = '60s'",
        "ALTER ROLE recorder SET default_transaction_isolation = serializable",
        "ALTER ROLE recorder SET default_toast_compression = lz4",
        "ALTER ROLE recorder SET timezone = 'Asia/Tokyo'",
    ] {
        books.rows(sql);
    }
    let store = format!("postgres = \"postgres://recorder@127.0.0.1:{port}/postgres\"");
    let (mut recorder, mut members) = (Recorder::new(&venue, &store), Members::of(&venue));
    recorder.start();
    let first = members.trade_at("first", "60000");
    recorder.await_current(&venue);
    // Appendix A of PostgreSQL's manual, without the classes that make a dead letter.
    let codes = "08006 0A000 25006 25P03 28P01 3D000 40001 40P01 42501 53100 53200 53300 54000 55P03 \
                 57014 57P01 58030 XX001";
    let mut client = Client::connect(&url(port, "postgres"), NoTls).unwrap();
    let mut raise = |code: &str| {
        let body =
            format!("IF '{code}' <> '' THEN RAISE USING ERRCODE = '{code}'; END IF; RETURN NULL");
        let sql = format!(
            "CREATE OR REPLACE FUNCTION fail() RETURNS TRIGGER AS $$ BEGIN {body}; END $$ LANGUAGE plpgsql"
        );
        client.batch_execute(&sql).unwrap();
    };
    raise("");
    books.rows("CREATE TRIGGER fail AFTER INSERT ON fills FOR EACH ROW EXECUTE FUNCTION fail()");
    for code in codes.split(' ') {
        raise(code);
        members.trade(code);
        recorder.await_trouble(if code == "55P03" { "lock" } else { code });
        raise("");
        recorder.await_current(&venue);
    }
    wait_for(port, "SELECT COUNT(*) FROM trades", 1 + codes.split(' ').count() as i64);
    venue.operate_ok(&format!("bust {first}"));
    recorder.await_current(&venue);
    wait_for(port, "SELECT COUNT(*) FROM busts", 1);
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn sslmode_means_what_it_means_to_libpq() {
    let Some(server) = postgres() else { return };
    let (port, directory) = (server.port, server.directory.display().to_string());
    // As the PostgreSQL manual makes it: self-signed, with only a common name.
    for name in ["data/server", "other"] {
        let mut make = Command::new("openssl");
        make.args(["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost"]);
        make.args([
            "-keyout",
            &format!("{directory}/{name}.key"),
            "-out",
            &format!("{directory}/{name}.crt"),
        ]);
        assert!(make.output().unwrap().status.success());
    }
    let mut own = Command::new("chown");
    own.arg(format!("--reference={directory}/data")).arg(format!("{directory}/data/server.key"));
    assert!(own.status().unwrap().success());
    wait_for(port, "SELECT 1::BIGINT", 1);
    execute(port, "ALTER SYSTEM SET ssl = on");
    execute(port, "SELECT pg_reload_conf()");
    wait_for(port, "SELECT COUNT(*) FROM pg_settings WHERE name = 'ssl' AND setting = 'on'", 1);
    let (right, wrong) = (
        format!("sslrootcert={directory}/data/server.crt"),
        format!("sslrootcert={directory}/other.crt"),
    );
    let mut cases = Vec::new();
    for mode in ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"] {
        for (host, roots) in
            [("localhost", ""), ("localhost", &right), ("127.0.0.1", &right), ("localhost", &wrong)]
        {
            cases
                .push(format!("postgres://postgres@{host}:{port}/postgres?sslmode={mode}&{roots}"));
        }
    }
    cases.push(url(port, "postgres"));
    for url in cases.iter().map(|url| url.trim_end_matches('&')) {
        let mut psql = Command::new(crate::servers::postgres_program("psql").unwrap());
        let sql = "SELECT ssl::INTEGER FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
        let expected = psql.args(["-XtA", url, "-c", sql]).output().unwrap().stdout;
        let rows = records::history::History::at(url.into()).rows(&IS_ENCRYPTED, "");
        let found = rows
            .as_ref()
            .map_or(String::new(), |rows| format!("{}\n", IS_ENCRYPTED.object(&rows[0])["ssl"]));
        assert_eq!(found, String::from_utf8(expected).unwrap(), "{url}: {rows:?}");
    }
}

static IS_ENCRYPTED: Table = Table {
    name: "(SELECT ssl::INTEGER FROM pg_stat_ssl WHERE pid = pg_backend_pid()) own",
    columns: &[Column { name: "ssl", kind: Kind::Number, merge: Merge::Key }],
    by_day: false,
};

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_large_uncross_is_written_once_in_bounded_memory() {
    let Some(server) = postgres() else { return };
    let store = format!("postgres = \"{}\"", url(server.port, "postgres"));
    let size = "SELECT pg_database_size(current_database())";
    let written = |_: &Recorder| query(server.port, size).unwrap();
    check_uncross(URING, &store, |_, sql| query(server.port, sql), written);
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn large_amounts_are_exact_in_a_migrated_database() {
    let Some(server) = postgres() else { return };
    let (port, venue) = (server.port, venue(URING));
    let mut recorder = Recorder::new(&venue, &format!("postgres = \"{}\"", url(port, "postgres")));
    recorder.start();
    wait_for(port, "SELECT COUNT(*) FROM instruments", 3);
    recorder.kill();
    layouts::downgrade(&Books::Postgres(url(port, "postgres")));
    let version_2 = "ALTER TABLE fills DROP COLUMN fee_asset CASCADE; UPDATE progress SET version = 2;
        ALTER TABLE progress DROP COLUMN time_ns, DROP COLUMN history, DROP COLUMN kept_from_ns, DROP COLUMN differences;
        ALTER TABLE progress DROP COLUMN lists_from_ns; ALTER TABLE orders DROP COLUMN list_order_id, DROP COLUMN conditions;
        ALTER TABLE executions DROP COLUMN side, DROP COLUMN trade_id; DROP TABLE trading_days, position_changes;
        CREATE VIEW volume_by_member AS SELECT a.firm, f.instrument, f.time_ns / 86400000000000 AS day, COUNT(*) AS fills,
            SUM(f.quantity_e8) / 1e8 AS volume, SUM(f.fee_e8) / 1e8 AS fees FROM fills f JOIN accounts a USING (account) GROUP BY 1, 2, 3;
        CREATE VIEW own AS SELECT * FROM volume_by_member";
    Client::connect(&url(port, "postgres"), NoTls).unwrap().batch_execute(version_2).unwrap();
    recorder.start();
    crate::recorder::trade_large_amounts(&venue);
    wait_for(port, "SELECT COUNT(*) FROM pg_indexes WHERE indexname = 'orders_in_list'", 1);
    wait_for(port, "SELECT COUNT(*) FROM account_balances WHERE balance = 99999999850000000000", 1);
    wait_for(
        port,
        "SELECT COUNT(*) FROM own HAVING SUM(volume) = 300000000000 AND SUM(fees) = 3000",
        1,
    );
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_new_order_is_recorded_under_a_policy_and_over_an_existing_row() {
    let Some(server) = postgres() else { return };
    let port = server.port;
    execute(port, "CREATE ROLE writer LOGIN; ALTER DATABASE postgres OWNER TO writer");
    let address = format!("postgres://writer@127.0.0.1:{port}/postgres");
    let mut owner = Client::connect(&address, NoTls).unwrap();
    let venue = venue(URING);
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, &format!("postgres = \"{address}\""));
    let filled = "SELECT COUNT(*) FROM orders WHERE status = 'Filled'";
    recorder.start();
    members.trade("a");
    wait_for(port, filled, 2);

    let policy = "CREATE POLICY own ON orders USING (true);
                  ALTER TABLE orders ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY";
    owner.batch_execute(policy).unwrap();
    members.trade("b");
    wait_for(port, filled, 4);

    // The next orders have the next generations of the same slots.
    let next_rows = "ALTER TABLE orders DISABLE ROW LEVEL SECURITY;
                     INSERT INTO orders (order_id) SELECT order_id + 4294967296 FROM orders
                     ON CONFLICT DO NOTHING";
    owner.batch_execute(next_rows).unwrap();
    members.trade("c");
    wait_for(port, filled, 6);
    assert_eq!(query(port, "SELECT COUNT(*) FROM orders"), Some(6));
    assert_eq!(query(port, "SELECT COUNT(*) FROM set_aside"), Some(0));
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn values_stay_right_when_a_user_changes_types_or_puts_a_view_in_place_of_orders() {
    let Some(server) = postgres() else { return };
    let (port, venue) = (server.port, venue(URING));
    let mut user = Client::connect(&url(port, "postgres"), NoTls).unwrap();
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, &format!("postgres = \"{}\"", url(port, "postgres")));
    recorder.start();
    let changes = [
        "",
        "ALTER TABLE orders ALTER quantity_e8 TYPE float8",
        "ALTER TABLE executions ALTER price_e8 TYPE float8",
        "ALTER TABLE orders RENAME TO kept; CREATE VIEW orders AS SELECT * FROM kept",
    ];
    for (trades, change) in (1..).zip(changes) {
        user.batch_execute(change).unwrap();
        members.trade(&format!("n{trades}-"));
        wait_for(port, "SELECT COUNT(*) FROM orders WHERE quantity_e8 = filled_e8", 2 * trades);
        assert_eq!(query(port, "SELECT COUNT(*) FROM executions WHERE price_e8 < 1"), Some(0));
    }
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_required_column_that_a_user_adds_gets_its_default() {
    let Some(server) = postgres() else { return };
    let (port, venue) = (server.port, venue(URING));
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, &format!("postgres = \"{}\"", url(port, "postgres")));
    recorder.start();
    members.trade("a");
    wait_for(port, "SELECT COUNT(*) FROM orders WHERE status = 'Filled'", 2);
    recorder.kill();

    let mut user = Client::connect(&url(port, "postgres"), NoTls).unwrap();
    for table in ["orders", "session_accounts"] {
        let addition = format!("ALTER TABLE {table} ADD desk INTEGER NOT NULL DEFAULT 7");
        user.batch_execute(&addition).unwrap();
    }
    recorder.start();
    members.trade("b");
    wait_for(port, "SELECT COUNT(*) FROM orders WHERE status = 'Filled' AND desk = 7", 4);
    assert_eq!(query(port, "SELECT COUNT(*) FROM set_aside"), Some(0));
}

/// The temporary tables are those whose files a commit truncates.
#[test]
#[ignore = "full tier: PostgreSQL"]
fn small_commits_use_no_temporary_table_and_keep_a_members_text() {
    let Some(server) = postgres() else { return };
    let port = server.port;
    let venue = venue(URING);
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, &format!("postgres = \"{}\"", url(port, "postgres")));
    recorder.start();
    for trades in 1..=3 {
        members.trade(&format!("n{trades}-"));
        wait_for(port, "SELECT COUNT(*) FROM orders WHERE status = 'Filled'", 2 * trades);
    }

    // The order is copied, and its replace is merged with the row.
    let mut client = venue.log_on("CLIENT3");
    client.order("plain", "1", "1", "1");
    wait_for(port, "SELECT COUNT(*) FROM orders WHERE cl_ord_id = 'plain'", 1);
    client.send("G", r"41=plain|11=a');--\'|55=ACME|54=1|38=2|40=2|44=1|60=NOW|");
    client.expect_skipping("35=8 150=5");
    wait_for(port, r"SELECT COUNT(*) FROM orders WHERE cl_ord_id = $$a');--\'$$", 1);
    assert_eq!(query(port, "SELECT COUNT(*) FROM pg_class WHERE relpersistence = 't'"), Some(0));
}
