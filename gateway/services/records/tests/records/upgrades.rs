//! Upgrades the databases of all releases, with what users have built on them.

use crate::books::Books;
use crate::recorder::{Members, Recorder, from_fixture};
use crate::servers::{Server, postgres};
use std::process::Command;
use testkit::rig::MIO;
use testkit::rig::problems::{await_cleared, await_raised};
use testkit::{Venue, wait_until};

/// The fixtures with the tables of 0.1.0 to 0.8.0. Each has three trades.
const RELEASES: [&str; 8] = [
    "135b187a", "caca6806", "84a04c31", "db69a91f", "56fe72d7", "17ce9a74", "9965fa34", "3785b1d2",
];
const NAMES: &str = "('orders', 'fills', 'executions', 'ledger', 'trading_days')";

/// The running venue of a release, its stopped recorder and its database.
fn released_postgres(server: &Server, release: &str) -> (Venue, Recorder, Books) {
    let books = Books::in_new_database(server);
    let dump =
        format!("{}/../../tests/fixtures/postgres-{release}.sql.gz", env!("CARGO_MANIFEST_DIR"));
    let sql = Command::new("gzip").args(["-dc", &dump]).output().unwrap().stdout;
    books.rows(&String::from_utf8(sql).unwrap());
    let (venue, recorder) =
        from_fixture(MIO, &format!("records-{release}"), "test", &books.store());
    (venue, recorder, books)
}

/// Adds a fourth trade, between the accounts 1 and 2.
fn upgrade_and_trade(venue: &Venue, recorder: &mut Recorder, books: &Books) {
    recorder.start();
    Members::with_reset(venue).trade("after");
    recorder.await_current(venue);
    assert_eq!(books.rows("SELECT COUNT(*) FROM trades"), ["4"]);
}

fn assert_contains_all(after: &[String], before: &[String]) {
    let lost = Vec::from_iter(before.iter().filter(|row| !after.contains(row)));
    assert!(lost.is_empty() && !before.is_empty(), "{lost:?}");
}

#[test]
fn a_sqlite_file_keeps_its_relations_rowids_and_users_objects() {
    for release in RELEASES {
        let (venue, mut recorder) =
            from_fixture(MIO, &format!("records-{release}"), "sqlite", "sqlite = \"records.db\"");
        let books = Books::sqlite(&recorder, "records.db");
        let [orders, fills] = ["orders", "fills"].map(|name| books.stored(name));
        for sql in [
            format!("CREATE TABLE notes (order_id REFERENCES {orders} (order_id))"),
            format!(
                "CREATE TRIGGER note AFTER INSERT ON {fills} BEGIN INSERT INTO notes VALUES (NEW.order_id); END"
            ),
            format!(
                "CREATE TRIGGER frozen BEFORE UPDATE ON {fills} BEGIN SELECT RAISE(ABORT, 'no'); END"
            ),
            format!("CREATE INDEX by_price ON {fills} (price_e8)"),
            "CREATE TRIGGER on_view INSTEAD OF DELETE ON trades BEGIN SELECT 1; END".into(),
            "CREATE VIEW fees AS SELECT order_id, SUM(fee_e8) FROM fills GROUP BY order_id".into(),
        ] {
            books.rows(&sql);
        }
        let kept = [
            "SELECT type, name, tbl_name FROM sqlite_master".into(),
            format!("SELECT rowid, trade_id, side FROM {fills}"),
        ];
        let before = kept.each_ref().map(|sql| books.rows(sql));

        upgrade_and_trade(&venue, &mut recorder, &books);
        books.await_backfill();
        for (sql, before) in kept.iter().zip(before) {
            assert_contains_all(&books.rows(sql), &before);
        }
        assert_eq!(books.rows("SELECT COUNT(*) FROM notes"), ["2"]);
        assert_eq!(books.rows("SELECT COUNT(*) FROM fees"), ["8"]);
        books.assert_equal_to_new(&venue);
    }
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn postgres_keeps_its_relations_and_users_objects() {
    let Some(server) = postgres() else { return };
    Books::in_new_database(&server)
        .rows("CREATE ROLE member; CREATE ROLE analyst; CREATE ROLE clerk; CREATE ROLE auditor");
    for release in RELEASES {
        let (venue, mut recorder, books) = released_postgres(&server, release);
        let [orders, fills] = ["orders", "fills"].map(|name| books.stored(name));
        books.rows(&format!(
            "ALTER TABLE {fills} ENABLE ROW LEVEL SECURITY;
             CREATE POLICY own ON {fills} TO member USING (account = 1);
             CREATE POLICY whole ON {fills} TO analyst, clerk, auditor USING (true);
             GRANT SELECT ON fills, executions TO member;
             GRANT SELECT (trade_id, price_e8) ON fills TO analyst;
             GRANT SELECT ON statement TO clerk;
             GRANT SELECT ON ALL TABLES IN SCHEMA public TO auditor;
             ALTER VIEW account_balances SET (security_invoker = true);
             CREATE TABLE notes (order_id BIGINT REFERENCES {orders});
             CREATE FUNCTION note() RETURNS TRIGGER LANGUAGE plpgsql
                AS $$ BEGIN INSERT INTO notes VALUES (NEW.order_id); RETURN NULL; END $$;
             CREATE TRIGGER note AFTER INSERT OR UPDATE ON {fills} FOR EACH ROW EXECUTE FUNCTION note();
             CREATE INDEX by_price ON {fills} (price_e8);
             CREATE VIEW fees AS SELECT o.order_id, o.status, SUM(f.fee_e8)
                FROM {orders} o JOIN fills f USING (order_id) GROUP BY o.order_id;
             CREATE FUNCTION all_fills() RETURNS SETOF fills LANGUAGE sql AS 'SELECT * FROM fills';
             CREATE PUBLICATION warehouse FOR ALL TABLES WITH (publish_via_partition_root = true)"
        ));
        let kept = [
            "SELECT oid, relname, relkind FROM pg_class WHERE relnamespace = 'public'::regnamespace",
            "SELECT reloptions FROM pg_class WHERE relname = 'account_balances'",
            "SELECT tablename FROM pg_publication_tables",
            "SELECT oid, tgenabled FROM pg_trigger",
        ];
        let before = kept.map(|sql| books.rows(sql));

        upgrade_and_trade(&venue, &mut recorder, &books);
        books.await_backfill();
        for (sql, before) in kept.iter().zip(before) {
            assert_contains_all(&books.rows(sql), &before);
        }
        for (sql, expected) in [
            ("SET ROLE member; SELECT DISTINCT account FROM fills", "1"),
            ("SET ROLE member; SELECT COUNT(*) FROM executions WHERE cl_ord_id = 'after1'", "2"),
            ("SET ROLE analyst; SELECT COUNT(price_e8) FROM fills", "8"),
            ("SET ROLE clerk; SELECT COUNT(*) > 0 FROM statement WHERE cause = 'trade'", "t"),
            (
                "SET ROLE auditor; SELECT COUNT(*) FROM former_symbols, numbering, session_accounts",
                "0",
            ),
            ("SELECT COUNT(*) FROM notes", "2"),
            ("SELECT COUNT(*) FROM fees", "8"),
            ("SELECT COUNT(*) FROM all_fills()", "8"),
        ] {
            assert_eq!(books.rows(sql), [expected], "{release}: {sql}");
        }
        for table in ["fills", &fills] {
            assert!(
                books
                    .rejection(&format!("SET ROLE analyst; SELECT account FROM {table}"))
                    .contains("permission denied")
            );
        }
        assert!(books.rejection("INSERT INTO notes VALUES (7)").contains("foreign key"));
        books.assert_replica_identities();
        books.assert_equal_to_new(&venue);
    }
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_policy_that_is_added_after_the_upgrade_of_a_compact_database_applies() {
    let Some(server) = postgres() else { return };
    let (venue, mut recorder, books) = released_postgres(&server, RELEASES[1]);
    books.rows("CREATE ROLE member; GRANT SELECT ON fills, statement TO member");
    upgrade_and_trade(&venue, &mut recorder, &books);
    books.rows(
        "ALTER TABLE fills_stored ENABLE ROW LEVEL SECURITY;
         CREATE POLICY own ON fills_stored USING (account = 1)",
    );
    let firms = "SET ROLE member; SELECT DISTINCT firm FROM statement WHERE cause = 'trade'";
    wait_until("the recorder has noticed the policy", || books.rows(firms) == ["1"]);
    assert_eq!(books.rows("SET ROLE member; SELECT DISTINCT account FROM fills"), ["1"]);
    await_cleared("ViewBypassesPolicy", || recorder.problems());
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_granted_view_that_ignores_a_policy_is_a_problem() {
    let Some(server) = postgres() else { return };
    let (venue, mut recorder, books) = released_postgres(&server, RELEASES[2]);
    books.rows("CREATE ROLE member; GRANT SELECT ON trades TO member; ALTER TABLE fills ENABLE ROW LEVEL SECURITY");
    upgrade_and_trade(&venue, &mut recorder, &books);
    let problem = await_raised("ViewBypassesPolicy", || recorder.problems());
    assert!(problem["text"].as_str().unwrap().ends_with("policies: trades"), "{problem}");
    books.rows("ALTER VIEW trades SET (security_invoker = true)");
    await_cleared("ViewBypassesPolicy", || recorder.problems());
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn the_upgrade_of_a_compact_database_adds_no_column_and_keeps_a_users_column_in_a_view() {
    let Some(server) = postgres() else { return };
    let (venue, mut recorder, books) = released_postgres(&server, RELEASES[1]);
    let query = books.rows("SELECT rtrim(pg_get_viewdef('trades'), ';')").remove(0);
    books.rows(&format!("CREATE OR REPLACE VIEW trades AS SELECT *, 7 AS own FROM ({query}) t"));
    let columns = "SELECT relname, relnatts FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p')";
    let before = books.rows(columns);
    upgrade_and_trade(&venue, &mut recorder, &books);
    assert_contains_all(&books.rows(columns), &before);
    assert_eq!(books.rows("SELECT SUM(own) FROM trades"), ["28"]);
    assert_eq!(await_raised("SetupIsLimited", || recorder.problems())["subject"], "view trades");
    let day = books.rows("SELECT MIN(day) FROM trading_days").remove(0);
    recorder.run(&format!("report records.toml --day {day}")).unwrap();
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn an_upgrade_yields_to_a_reader_and_records_although_earlier_rows_cannot_change() {
    let Some(server) = postgres() else { return };
    let (venue, mut recorder, books) = released_postgres(&server, RELEASES[0]);
    // PostgreSQL rejects every UPDATE of a table with this filter.
    books.rows("CREATE PUBLICATION one FOR TABLE fills WHERE (account = 1) WITH (publish_via_partition_root = true)");
    let mut reader = books.client();
    reader.batch_execute("BEGIN; SELECT * FROM fills").unwrap();
    recorder.start();
    recorder.await_trouble("holds a lock");
    recorder.kill();
    reader.batch_execute("SELECT * FROM orders; COMMIT").unwrap();
    assert_eq!(books.rows("SELECT version FROM progress"), ["4"]);

    upgrade_and_trade(&venue, &mut recorder, &books);
    assert_eq!(books.rows("SELECT COUNT(cl_ord_id) FROM fills"), ["2"]);
    let day = books.rows("SELECT MIN(day) FROM trading_days").remove(0);
    recorder.run(&format!("report records.toml --day {day}")).unwrap();
    let trades = recorder.directory.join(format!("reports/{day}/firm-70/trades.csv"));
    assert!(std::fs::read_to_string(trades).unwrap().contains("\"resting\""));

    await_raised("HousekeepingIsPostponed", || recorder.problems());
    recorder.stop();
    books.rows("DROP PUBLICATION one");
    recorder.start();
    books.await_backfill();
    recorder.await_current(&venue);
    await_cleared("HousekeepingIsPostponed", || recorder.problems());
    books.assert_equal_to_new(&venue);
    recorder.run("compact records.toml").unwrap();
    assert_eq!(
        books.rows(&format!("SELECT DISTINCT relkind FROM pg_class WHERE relname IN {NAMES}")),
        ["v"]
    );
    books.assert_equal_to_new(&venue);
}

#[test]
fn an_upgrade_does_not_take_over_a_users_column_or_table() {
    let (venue, mut recorder) =
        from_fixture(MIO, &format!("records-{}", RELEASES[0]), "sqlite", "sqlite = \"records.db\"");
    let books = Books::sqlite(&recorder, "records.db");
    books.rows("ALTER TABLE orders ADD COLUMN WEB_ORDER_ID DEFAULT 'mine'");
    books.rows("CREATE TABLE day_ends (remark)");
    recorder.start();
    recorder.await_trouble("taken: day_ends, orders.web_order_id");
    recorder.stop();
    books.rows("ALTER TABLE orders RENAME COLUMN web_order_id TO own_id");
    books.rows("ALTER TABLE day_ends RENAME TO own_ends");
    upgrade_and_trade(&venue, &mut recorder, &books);
    assert_eq!(books.rows("SELECT DISTINCT own_id FROM orders"), ["mine"]);
}
