//! `portcullis-records compact`, beside a running recorder.

use crate::books::Books;
use crate::layouts::{trade_variously, trade_with_fees};
use crate::recorder::{Members, Recorder, venue};
use crate::servers::postgres;
use testkit::rig::URING;
use testkit::{Venue, wait_until};

/// How an object is created, how the command names it, and how it is dropped.
type Obstacle = [&'static str; 3];

const IN_BOTH: [Obstacle; 3] = [
    ["CREATE INDEX by_price ON fills (price_e8)", "by_price", "DROP INDEX by_price"],
    ["CREATE TABLE notes (id BIGINT REFERENCES orders (order_id))", "notes", "DROP TABLE notes"],
    [
        "ALTER TABLE ledger ADD COLUMN remark TEXT",
        "remark",
        "ALTER TABLE ledger DROP COLUMN remark",
    ],
];
const IN_SQLITE: [Obstacle; 2] = [
    [
        "CREATE TRIGGER watch AFTER INSERT ON FILLS BEGIN SELECT 1; END",
        "watch",
        "DROP TRIGGER watch",
    ],
    ["CREATE VIEW numbered AS SELECT rowid FROM fills", "numbered", "DROP VIEW numbered"],
];
const IN_POSTGRES: [Obstacle; 8] = [
    ["CREATE POLICY mine ON fills USING (account = 1)", "policy mine", "DROP POLICY mine ON fills"],
    [
        "ALTER TABLE ledger ENABLE ROW LEVEL SECURITY",
        "row security",
        "ALTER TABLE ledger DISABLE ROW LEVEL SECURITY",
    ],
    [
        "CREATE VIEW grouped AS SELECT status FROM orders GROUP BY order_id",
        "view grouped",
        "DROP VIEW grouped",
    ],
    [
        "CREATE MATERIALIZED VIEW cached AS SELECT * FROM executions",
        "view cached",
        "DROP MATERIALIZED VIEW cached",
    ],
    [
        "CREATE FUNCTION every() RETURNS SETOF fills LANGUAGE sql AS 'TABLE fills'",
        "every()",
        "DROP FUNCTION every()",
    ],
    [
        "CREATE TRIGGER watch BEFORE UPDATE ON fills FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()",
        "trigger watch",
        "DROP TRIGGER watch ON fills",
    ],
    [
        "CREATE PUBLICATION warehouse FOR ALL TABLES",
        "publication warehouse",
        "DROP PUBLICATION warehouse",
    ],
    [
        "CREATE STATISTICS related ON account, session FROM orders",
        "related",
        "DROP STATISTICS related",
    ],
];

/// Leaves a plain database with trades, and the recorder running.
fn obstacles_are_listed_and_change_nothing(
    venue: &Venue,
    recorder: &mut Recorder,
    books: &Books,
    own: &[Obstacle],
) {
    recorder.start();
    trade_with_fees(venue, recorder);
    let obstacles = [&IN_BOTH, own].concat();
    for [create, ..] in &obstacles {
        books.rows(create);
    }
    for command in ["compact records.toml --dry-run", "compact records.toml"] {
        let output = recorder.run(command).unwrap_err();
        for [_, name, _] in &obstacles {
            assert!(output.contains(name), "{name}: {output}");
        }
        assert_eq!(output.matches("\n    ").count(), obstacles.len(), "{output}");
    }
    Members::with_reset(venue).bid("open", "50");
    recorder.await_current(venue);
    for [.., remove] in &obstacles {
        books.rows(remove);
    }
    assert!(recorder.run("compact records.toml --dry-run").unwrap().contains("can be converted"));
    assert_eq!(books.stored("fills"), "fills");
}

fn a_conversion_keeps_rows_and_views(venue: &Venue, recorder: &Recorder, books: &Books) {
    books.rows("CREATE VIEW own AS SELECT status, COUNT(*) FROM orders JOIN fills USING (order_id) GROUP BY 1");
    books.rows("CREATE VIEW own_days AS SELECT * FROM trading_days");
    let own = || books.rows("SELECT * FROM own ORDER BY 1");
    let before = own();
    assert!(recorder.run("compact records.toml").unwrap().contains("converted to"));
    assert!(recorder.run("compact records.toml").unwrap().contains("nothing to do"));
    assert_eq!(own(), before);
    Members::with_reset(venue).amend("open", "amended", "60");
    recorder.await_current(venue);
    trade_variously(venue, 3, || {});
    recorder.await_current(venue);
    books.assert_equal_to_new(venue);
    assert_ne!(own(), before);
    assert_ne!(
        books.rows("SELECT COUNT(exec_id) FROM fills_stored"),
        ["0"],
        "new rows are compact"
    );
}

#[test]
fn a_sqlite_file_is_converted_once_nothing_would_break() {
    let venue = venue(URING);
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    let books = Books::sqlite(&recorder, "records.db");
    obstacles_are_listed_and_change_nothing(&venue, &mut recorder, &books, &IN_SQLITE);
    a_conversion_keeps_rows_and_views(&venue, &recorder, &books);
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn postgres_is_converted_with_its_grants_once_nothing_would_break() {
    let Some(server) = postgres() else { return };
    let books = Books::in_new_database(&server);
    let venue = venue(URING);
    let mut recorder = Recorder::new(&venue, &books.store());
    obstacles_are_listed_and_change_nothing(&venue, &mut recorder, &books, &IN_POSTGRES);
    books.rows("CREATE ROLE member; GRANT SELECT ON fills TO member; GRANT SELECT (side) ON orders TO member");
    a_conversion_keeps_rows_and_views(&venue, &recorder, &books);
    books.assert_replica_identities();
    books.rows(
        "ALTER TABLE fills_stored ENABLE ROW LEVEL SECURITY;
         CREATE POLICY own ON fills_stored USING (account = 1)",
    );
    assert_eq!(books.rows("SET ROLE member; SELECT DISTINCT account FROM fills"), ["1"]);
    assert_eq!(books.rows("SET ROLE member; SELECT COUNT(DISTINCT side) FROM orders"), ["2"]);
    for table in ["orders", "orders_stored"] {
        assert!(
            books
                .rejection(&format!("SET ROLE member; SELECT account FROM {table}"))
                .contains("permission denied")
        );
    }
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn revoked_access_stays_revoked_in_a_converted_database() {
    let Some(server) = postgres() else { return };
    let books = Books::in_new_database(&server);
    books.rows("CREATE ROLE member; CREATE ROLE analyst; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO analyst");
    let venue = venue(URING);
    let mut recorder = Recorder::new(&venue, &books.store());
    recorder.start();
    trade_with_fees(&venue, &recorder);
    books.rows("REVOKE SELECT ON orders, executions, order_to_trade FROM analyst; GRANT SELECT ON fills, ledger TO member");
    recorder.run("compact records.toml").unwrap();
    let readable = |role: &str, pattern: &str| {
        books.rows(&format!(
            "SELECT relname FROM pg_class WHERE relname ~ '{pattern}' AND relkind IN ('r', 'p', 'v')
             AND has_any_column_privilege('{role}', oid, 'SELECT') ORDER BY 1"
        ))
    };
    assert_eq!(readable("analyst", "^(orders|executions|fills$)"), ["fills"]);

    books.rows("REVOKE SELECT ON ledger FROM member");
    wait_until("the ledger is closed", || readable("member", "^ledger").is_empty());
    assert!(!books.rows("SET ROLE member; SELECT * FROM fills").is_empty());
    books.rows("REVOKE SELECT ON fills FROM member");
    wait_until("the fills are closed", || readable("member", "^fills").is_empty());
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn a_dry_run_that_waits_for_a_reader_does_not_stop_the_recording() {
    let Some(server) = postgres() else { return };
    let books = Books::in_new_database(&server);
    let venue = venue(URING);
    let mut recorder = Recorder::new(&venue, &books.store());
    recorder.start();
    recorder.await_current(&venue);
    let mut reader = books.client();
    reader.batch_execute("BEGIN; SELECT * FROM fills").unwrap();
    std::thread::scope(|scope| {
        let dry_run = scope.spawn(|| recorder.run("compact records.toml --dry-run"));
        let waiting = "SELECT 1 FROM pg_locks WHERE NOT granted AND mode = 'AccessExclusiveLock'";
        wait_until("the dry run waits", || !books.rows(waiting).is_empty());
        Members::of(&venue).trade("meanwhile");
        recorder.await_current(&venue);
        reader.batch_execute("COMMIT").unwrap();
        dry_run.join().unwrap().unwrap();
    });
}
