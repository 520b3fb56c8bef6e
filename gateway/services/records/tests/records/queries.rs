//! What users' queries cost at N and at 10 N trades, in both layouts and both databases.
//!
//! PostgreSQL counts the rows that it reads, and SQLite the steps of its virtual machine.

use crate::books::{Books, LAYOUTS};
use crate::layouts::downgrade;
use crate::recorder::{Recorder, venue};
use crate::servers::postgres;
use rusqlite::StatementStatus;
use testkit::rig::URING;
use testkit::{FixClient, wait_until};

const TRADES: usize = 600;
/// The manual marks the queries that add up many rows.
const READS_ALL: &str = "It reads all";
/// It has no index, and shows that the measurement notices a scan.
const SCAN: &str = "SELECT COUNT(*) FROM fills WHERE quantity_e8 = 7";
/// Beside those of the manual.
const OTHERS: [&str; 11] = [
    "SELECT * FROM ledger WHERE seq > 590 ORDER BY seq, entry LIMIT 100",
    "SELECT exec_id FROM executions ORDER BY exec_id DESC LIMIT 1",
    "SELECT * FROM ledger ORDER BY seq DESC, entry DESC LIMIT 20",
    "SELECT * FROM ledger WHERE account = 1",
    "SELECT * FROM fills WHERE trade_id > 5 ORDER BY trade_id LIMIT 100",
    "SELECT * FROM fills WHERE account = 1",
    "SELECT * FROM trades WHERE trade_id = 5",
    "SELECT * FROM orders WHERE session = 1",
    "SELECT * FROM orders WHERE cl_ord_id = 'a1'",
    "SELECT * FROM orders WHERE order_id IN (SELECT order_id FROM executions WHERE exec_id = 5)",
    "SELECT * FROM orders WHERE order_id IN (SELECT order_id FROM fills WHERE trade_id = 5)",
];

/// The first member's one order trades with `count` orders of the second.
fn trade([maker, taker]: &mut [FixClient; 2], name: &str, count: usize) {
    let terms = "55=BTC-USD|60=NOW|40=2|44=100|59=1|";
    maker.send("D", &format!("11={name}|54=1|38={}|{terms}", count as f64 / 1000.0));
    maker.expect_skipping("35=8 150=0");
    for hundred in (0..count).step_by(100) {
        for number in hundred..hundred + 100 {
            taker.send("D", &format!("11={name}{number}|54=2|38=0.001|{terms}"));
        }
        for _ in 0..100 {
            taker.expect_skipping("35=8 150=F");
            maker.expect_skipping("35=8 150=F");
        }
    }
}

fn cost(books: &Books, query: &str) -> usize {
    assert!(!books.rows(query).is_empty(), "no result: {query}");
    if let Books::Sqlite(path) = books {
        let connection = rusqlite::Connection::open(path).unwrap();
        let mut statement = connection.prepare(query).unwrap();
        statement.query_map([], |_| Ok(())).unwrap().for_each(Result::unwrap);
        return statement.get_status(StatementStatus::VmStep) as usize;
    }
    let rows = books.rows(&format!(
        "BEGIN; SET max_parallel_workers_per_gather = 0; {query};
         SELECT SUM(pg_stat_get_xact_tuples_returned(oid) + pg_stat_get_xact_tuples_fetched(oid))
         FROM pg_class WHERE relnamespace = 'public'::regnamespace"
    ));
    rows.last().unwrap().parse().unwrap()
}

fn queries(books: &Books) -> Vec<String> {
    let manual = include_str!("../../../../../docs/records.md");
    let section = manual.split_once("\n## Queries\n").unwrap().1;
    let block = section.split_once("```sql\n").unwrap().1.split_once("```").unwrap().0;
    let mut all = Vec::from_iter(block.split_terminator(";\n").chain(OTHERS).chain([SCAN]));
    let is_plain = books.stored("fills") == "fills";
    if is_plain {
        all.push("SELECT * FROM orders WHERE web_order_id = 262144");
    }
    if is_plain || matches!(books, Books::Postgres(_)) {
        all.push("SELECT MAX(exec_id) FROM executions");
    }
    let web_id = books.rows("SELECT web_order_id FROM orders WHERE cl_ord_id = 'a1'").remove(0);
    all.into_iter().map(|query| query.replace("262144", &web_id)).collect()
}

/// `databases`: an empty one for each layout.
fn no_query_costs_more_after_ten_times_the_trades(
    databases: impl Fn(&std::path::Path) -> [Books; 2],
) {
    let venue = venue(URING);
    venue.operate_ok("set fees tiers=[{maker_ppm=1000,taker_ppm=2000}]");
    let databases = databases(venue.directory());
    let [plain, compact] = [0, 1].map(|at| databases[at].store() + LAYOUTS[at]);
    let mut recorder = Recorder::new(&venue, &plain);
    recorder.add_store("compact", &compact);
    recorder.start();
    let mut rare = crate::recorder::Members::of(&venue);
    let busted = rare.trade_at("a", "100");
    venue.operate_ok(&format!("bust {busted}"));
    let mut busy = ["CLIENT3", "CLIENT4"].map(|name| venue.log_on(name));
    let [few, many] = [("few", TRADES), ("many", 9 * TRADES)].map(|(name, count)| {
        trade(&mut busy, name, count);
        // Among the later fills, a reader of the ledger must not search for fees.
        venue.operate_ok("set fees tiers=[{maker_ppm=0,taker_ppm=0}]");
        recorder.await_current(&venue);
        let mut costs = Vec::new();
        for books in &databases {
            if let Books::Postgres(_) = books {
                books.rows("VACUUM");
                // The sample is the whole table, so that the plans do not depend on chance.
                books.rows("SET default_statistics_target = 1000; ANALYZE");
            }
            costs.extend(
                queries(books).into_iter().map(|query| (cost(books, &query), query, books)),
            );
        }
        costs
    });
    let mut wrong = Vec::new();
    for ((few, ..), (many, query, books)) in few.into_iter().zip(many) {
        let is_right = if query.contains(READS_ALL) {
            many <= 11 * few
        } else {
            (many < few + TRADES) != (query == SCAN)
        };
        let line = format!("{few} -> {many} with {}: {query}", books.stored("fills"));
        println!("{line}");
        if !is_right {
            wrong.push(format!("{line}\n{}", books.plan(&query)));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

#[test]
#[ignore = "full tier: 6000 trades"]
fn in_sqlite_no_query_costs_more_after_ten_times_the_trades() {
    no_query_costs_more_after_ten_times_the_trades(|directory| {
        ["plain.db", "compact.db"].map(|file| Books::Sqlite(directory.join(file)))
    });
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn in_postgres_no_query_costs_more_after_ten_times_the_trades() {
    let Some(server) = postgres() else { return };
    no_query_costs_more_after_ten_times_the_trades(|_| {
        LAYOUTS.map(|_| Books::in_new_database(&server))
    });
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn an_upgrade_and_a_conversion_are_linear_in_the_fills_of_an_order() {
    // More fills than one chunk has.
    const COUNT: usize = 5500;
    let Some(server) = postgres() else { return };
    let books = Books::in_new_database(&server);
    let venue = venue(URING);
    let mut recorder = Recorder::new(&venue, &books.store());
    recorder.start();
    trade(&mut ["CLIENT1", "CLIENT2"].map(|name| venue.log_on(name)), "large", COUNT);
    recorder.await_current(&venue);
    recorder.stop();
    let ids = "SELECT trade_id, side, cl_ord_id, web_order_id FROM fills ORDER BY 1, 2";
    let expected = books.rows(ids);
    downgrade(&books);
    books.rows("ANALYZE");
    recorder.start();
    recorder.await_current(&venue);
    recorder.stop();
    recorder.run("compact records.toml").unwrap();
    assert!(books.rows(ids) == expected);

    // A server process reports its counts at the latest when it ends.
    let clients = "SELECT COUNT(*) FROM pg_stat_activity WHERE backend_type = 'client backend'";
    wait_until("all others have left", || books.rows(clients) == ["1"]);
    let read =
        "SELECT SUM(pg_stat_get_tuples_returned(oid)) FROM pg_class WHERE relname ~ '^executions'";
    let read: usize = books.rows(read)[0].parse().unwrap();
    assert!((2 * COUNT..30 * COUNT).contains(&read), "{read} rows");
}
