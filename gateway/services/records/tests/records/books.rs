//! Scenarios that SQLite and PostgreSQL must pass alike.

use crate::recorder::{Members, Recorder, fork};
use crate::servers::Server;
use postgres::{Client, NoTls, SimpleQueryMessage};
use rusqlite::types::ValueRef;
use std::path::PathBuf;
use testkit::{Venue, wait_until};

pub const DAY_NS: u64 = 86_400_000_000_000;
/// What a `[[store]]` gains for the plain and for the compact layout.
pub const LAYOUTS: [&str; 2] = ["", "\nlayout = \"compact\""];

/// The recorder is not started yet, and its store is the empty database.
pub type Scenario = fn(Venue, Recorder, &Books);

/// A database.
pub enum Books {
    Sqlite(PathBuf),
    Postgres(String),
}

impl Books {
    pub fn sqlite(recorder: &Recorder, file: &str) -> Self {
        Self::Sqlite(recorder.directory.join(file))
    }

    pub fn in_new_database(server: &Server) -> Self {
        let named = |name: &str| {
            Self::Postgres(format!("postgres://postgres@127.0.0.1:{}/{name}", server.port))
        };
        let first = named("postgres");
        let name = first.rows("SELECT 'd' || COUNT(*) FROM pg_database").remove(0);
        first.rows(&format!("CREATE DATABASE {name}"));
        named(&name)
    }

    /// Its line in a `[[store]]`.
    pub fn store(&self) -> String {
        match self {
            Self::Sqlite(path) => format!("sqlite = {path:?}"),
            Self::Postgres(url) => format!("postgres = {url:?}"),
        }
    }

    /// The table that has the rows of `orders`, `fills`, `executions` or `ledger`.
    pub fn stored(&self, name: &str) -> String {
        let views = self.rows(match self {
            Self::Sqlite(_) => "SELECT name FROM sqlite_master WHERE type = 'view'",
            Self::Postgres(_) => "SELECT viewname FROM pg_views WHERE schemaname = 'public'",
        });
        if views.iter().any(|view| view == name) { format!("{name}_stored") } else { name.into() }
    }

    pub fn await_backfill(&self) {
        wait_until("earlier rows are complete", || {
            self.stored("fills") != "fills"
                || self.rows("SELECT backfill_trade_id FROM progress") == ["null"]
        });
    }

    pub fn client(&self) -> Client {
        let Self::Postgres(url) = self else { panic!("it is a SQLite file") };
        Client::connect(url, NoTls).unwrap()
    }

    /// PostgreSQL's error for statements that must fail.
    pub fn rejection(&self, sql: &str) -> String {
        let error = self.client().batch_execute(sql).expect_err(sql);
        error.as_db_error().unwrap().to_string()
    }

    pub fn plan(&self, query: &str) -> String {
        let option = if matches!(self, Self::Sqlite(_)) { "QUERY PLAN" } else { "ANALYZE" };
        self.rows(&format!("EXPLAIN {option} {query}")).join("\n")
    }

    /// Each of our tables in PostgreSQL can be published with its deletions.
    pub fn assert_replica_identities(&self) {
        let sql = "SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace
            AND relkind IN ('r', 'p') AND relreplident <> 'f' AND relname <> 'notes'
            AND NOT EXISTS (SELECT 1 FROM pg_index WHERE indrelid = oid AND indisprimary)";
        assert_eq!(self.rows(sql), [""; 0]);
    }

    /// The rows of one statement, with their cells between spaces.
    pub fn rows(&self, sql: &str) -> Vec<String> {
        match self {
            Self::Sqlite(path) => {
                let connection = rusqlite::Connection::open(path).unwrap();
                connection.busy_timeout(testkit::WAIT_TIMEOUT).unwrap();
                let mut statement = connection.prepare(sql).expect(sql);
                let cell = |value: ValueRef<'_>| match value {
                    ValueRef::Integer(number) => number.to_string(),
                    ValueRef::Real(number) => number.to_string(),
                    other => other.as_str().unwrap_or("null").to_owned(),
                };
                let count = statement.column_count();
                let cells = |row: &rusqlite::Row<'_>| {
                    Ok((0..count).map(|at| cell(row.get_ref_unwrap(at))).collect())
                };
                statement
                    .query_map([], cells)
                    .unwrap()
                    .map(|row: Result<Vec<_>, _>| row.unwrap().join(" "))
                    .collect()
            }
            Self::Postgres(url) => {
                let messages = Client::connect(url, NoTls).unwrap().simple_query(sql).expect(sql);
                let cells = |message: SimpleQueryMessage| {
                    let SimpleQueryMessage::Row(row) = message else { return None };
                    Some(
                        (0..row.len())
                            .map(|at| row.get(at).unwrap_or("null"))
                            .collect::<Vec<_>>()
                            .join(" "),
                    )
                };
                messages.into_iter().filter_map(cells).collect()
            }
        }
    }

    /// Compares everything that follows from the log.
    pub fn assert_equal(&self, other: &Self) {
        for table in records::facts::tables::all() {
            // Reference data is written again after a restart, and a sum of 0 may have a row.
            let is_compared = |name: &&str| *name != "changed_seq" || table.name == "orders";
            let names = table.columns.iter().map(|column| column.name).filter(is_compared);
            let of_databases = match table.name {
                "orders" | "fills" => Some("web_order_id"),
                "trading_days" => Some("is_sealed"),
                _ => None,
            };
            let names = names.chain(of_databases);
            let mut sql =
                format!("SELECT {} FROM {}", names.collect::<Vec<_>>().join(", "), table.name);
            if ["balances", "positions"].contains(&table.name) {
                sql += &format!(" WHERE {} <> 0", table.columns[2].name);
            }
            let [own, others] = [self, other].map(|books| {
                let mut rows = books.rows(&sql);
                rows.sort();
                rows
            });
            assert_eq!(own, others, "{}", table.name);
        }
    }

    /// Compares it with a database that is filled from the venue's log now.
    pub fn assert_equal_to_new(&self, venue: &Venue) {
        let mut recorder = Recorder::new(venue, "sqlite = \"new.db\"");
        recorder.start();
        recorder.await_current(venue);
        self.assert_equal(&Self::sqlite(&recorder, "new.db"));
    }

    /// Makes it reject the rows of a table for which a condition holds. That begins with a column.
    pub fn refuse(&self, table: &str, condition: &str) {
        self.rows(&match self {
            Self::Sqlite(_) => format!(
                "CREATE TRIGGER rule BEFORE INSERT ON {table} WHEN NEW.{condition} \
                 BEGIN SELECT RAISE(ABORT, 'a rule'); END"
            ),
            _ => format!("ALTER TABLE {table} ADD CONSTRAINT rule CHECK (NOT {condition})"),
        });
    }

    pub fn accept(&self, table: &str) {
        self.rows(&match self {
            Self::Sqlite(_) => "DROP TRIGGER rule".into(),
            _ => format!("ALTER TABLE {table} DROP CONSTRAINT rule"),
        });
    }
}

pub fn rewind(mut venue: Venue, mut recorder: Recorder, books: &Books) {
    recorder.start();
    let mut members = Members::of(&venue);
    let [_, high] = ["100", "900"].map(|price| members.trade_at(price, price));
    members.bid("amended", "50");
    members.bid("cancelled", "40");
    fork(&mut venue, |venue| {
        let mut members = Members::with_reset(venue);
        members.amend("amended", "lost", "55");
        members.trade_at("lost", "77777");
        let commands = [
            &format!("bust {high}"),
            "cancel everyone",
            "create account 1/LOST",
            "ledger deposit 12.5 USD to=1/LOST reference=wire-1",
            "position adjust BTC-USD 1/CLIENT1 3",
            "phase ETH-USD halted",
            "ledger hold 1 USD from=1/LOST reference=held",
        ];
        commands.iter().for_each(|arguments| drop(venue.operate_ok(arguments)));
        recorder.await_current(venue);
    });
    // Both histories get longer than the other was at the fork.
    let mut members = Members::with_reset(&venue);
    (0..20).for_each(|n| members.trade(&format!("new{n}-")));
    recorder.await_trouble("portcullis-records rewind");
    assert!(recorder.run("rewind records.toml").unwrap_err().contains("a running recorder"));
    recorder.stop();
    let last = books.rows("SELECT position FROM progress").remove(0);
    assert!(
        recorder.run(&format!("rewind records.toml --to {last}")).unwrap_err().contains("--to")
    );
    for arguments in ["rewind records.toml --dry-run", "rewind records.toml"] {
        assert_eq!(books.rows("SELECT COUNT(*) FROM trades"), ["3"]);
        let output = recorder.run(arguments).unwrap();
        for line in [
            "lost trades: 1\n",
            "Sell 0.1 BTC-USD at 77777  2/CLIENT2",
            "deposit  12.5 USD  1/LOST  wire-1",
            "lost admin requests: 7\n",
        ] {
            assert!(output.contains(line), "{line}: {output}");
        }
    }
    assert!(recorder.run("rewind records.toml").unwrap().contains("nothing to do"));
    assert_eq!(
        books.rows("SELECT side, account_name FROM lost_fills ORDER BY 1"),
        ["Buy CLIENT1", "Sell CLIENT2"]
    );
    recorder.start();
    recorder.await_current(&venue);
    books.assert_equal_to_new(&venue);
}

pub fn dead_letters(venue: Venue, mut recorder: Recorder, books: &Books) {
    recorder.start();
    recorder.await_current(&venue);
    recorder.kill();
    books.refuse(&books.stored("fills"), "cl_ord_id = 'bad2'");
    let mut members = Members::of(&venue);
    members.trade_at("bad", "300");
    members.trade_at("good", "200");
    let commands = venue.operate_ok("cancel everyone");
    for _restart in 0..2 {
        recorder.kill();
        recorder.start();
        recorder.await_status("recording continues", |all| {
            let it = &all[0];
            it["deadLetters"] == 1
                && it["differences"] != 0
                && it["position"].as_u64() > commands["sequence"].as_u64()
        });
    }
    assert_eq!(books.rows("SELECT COUNT(*) FROM trades"), ["1"]);
    assert!(recorder.run("status records.toml").unwrap_err().contains("portcullis-records retry"));
    assert!(recorder.run("retry records.toml").unwrap_err().contains("0 of 1 dead letters"));
    books.accept(&books.stored("fills"));
    assert!(recorder.run("retry records.toml").unwrap().contains("1 of 1"));
    assert!(recorder.run("retry records.toml").unwrap().contains("0 of 0"));
    recorder.await_current(&venue);
    books.assert_equal_to_new(&venue);
}

pub fn busts(venue: Venue, mut recorder: Recorder, books: &Books) {
    recorder.start();
    let mut members = Members::of(&venue);
    let trades = ["1", "200", "100", "300", "499999"].map(|price| members.trade_at(price, price));
    let bust = |at: usize| drop(venue.operate_ok(&format!("bust {}", trades[at])));
    [0, 4].into_iter().for_each(bust);
    recorder.await_current(&venue);
    for seconds in [1, 60, 300, 3600, 14_400, 86_400] {
        let of = format!("FROM candles WHERE seconds = {seconds}");
        let sql = format!(
            "SELECT (SELECT open_e8 {of} ORDER BY begins_ns LIMIT 1), MAX(high_e8), MIN(low_e8),
                (SELECT close_e8 {of} ORDER BY begins_ns DESC LIMIT 1), SUM(turnover_e8), SUM(trades) {of}"
        );
        assert_eq!(
            books.rows(&sql),
            ["20000000000 30000000000 10000000000 30000000000 6000000000 3"]
        );
    }
    [1, 2, 3].into_iter().for_each(bust);
    recorder.await_current(&venue);
    assert_eq!(books.rows("SELECT COUNT(*) FROM candles"), ["0"]);
}

pub fn reports(venue: Venue, mut recorder: Recorder, books: &Books) {
    // The trading day does not end during the test.
    let end = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(12);
    let day = |days_ago: i64| {
        (end - jiff::SignedDuration::from_hours(24 * days_ago)).strftime("%F").to_string()
    };
    venue.operate_ok(&format!("set venue day_end={}", end.strftime("%H:59")));
    venue.operate_ok("set fees tiers=[{maker_ppm=1000,taker_ppm=2000}]");
    recorder.start();
    let mut members = Members::of(&venue);
    let old = members.trade_at("old", "100");
    members.trade_at("kept", "1000");
    recorder.await_current(&venue);
    recorder.stop();

    // So far everything has happened three days ago.
    let ends_ns = format!("(SELECT MAX(time_ns) + 1 FROM fills) - 3 * {DAY_NS}");
    books.rows(&format!("INSERT INTO day_ends (ends_ns, day) VALUES ({ends_ns}, '{}')", day(3)));
    books.rows(&format!(
        "UPDATE {} SET entered_ns = entered_ns - 3 * {DAY_NS}",
        books.stored("orders")
    ));
    for table in ["fills", "executions", "ledger"].map(|name| books.stored(name)) {
        if let Books::Postgres(_) = books {
            for day in books.rows(&format!("SELECT DISTINCT time_ns / {DAY_NS} - 3 FROM {table}")) {
                let bounds = format!("FROM ({day} * {DAY_NS}) TO (({day} + 1) * {DAY_NS})");
                books.rows(&format!(
                    "CREATE TABLE {table}_{day} PARTITION OF {table} FOR VALUES {bounds};
                     ALTER TABLE {table}_{day} REPLICA IDENTITY FULL"
                ));
            }
        }
        books.rows(&format!("UPDATE {table} SET time_ns = time_ns - 3 * {DAY_NS}"));
    }
    members.trade_at("=cmd(\"x\",1);@", "200");
    venue.operate_ok(&format!("bust {old}"));
    venue.operate_ok("deposit 7 USD 1/CLIENT1");
    recorder.start();
    recorder.await_current(&venue);
    let report = |days_ago, name: &str| {
        recorder.run(&format!("report records.toml --day {}", day(days_ago))).unwrap();
        let file = recorder.directory.join(format!("reports/{}/firm-1/{name}.csv", day(days_ago)));
        let text = std::fs::read_to_string(file).unwrap();
        text.lines().skip(1).map(str::to_owned).collect::<Vec<_>>()
    };
    assert_eq!(report(3, "positions"), [r#""CLIENT1","BTC-USD",0,0.2,0.2"#]);
    assert_eq!(report(3, "fees"), [r#""CLIENT1","BTC-USD","USD",2,0.11"#]);
    assert_eq!(report(1, "trades"), [""; 0]);
    assert_eq!(report(0, "positions"), [r#""CLIENT1","BTC-USD",0.2,0,0.2"#]);
    let usd = r#""CLIENT1","USD",99999889.89,-10,-0.01,7,99999886.88"#;
    assert!(report(0, "balances").iter().any(|row| row == usd), "{:?}", report(0, "balances"));
    let trades = report(0, "trades");
    assert!(trades[0].contains(r#","'=cmd(""x"",1);@1","#), "{trades:?}");
    assert!(
        trades[1]
            .contains(&format!(r#""bust",{old},"CLIENT1","BTC-USD","Buy",100,-0.1,-10,-0.01,"#)),
        "{trades:?}"
    );
    for (days_ago, error) in [(-2, "end before this day"), (5, "begin after this day")] {
        assert!(
            recorder
                .run(&format!("report records.toml --day {}", day(days_ago)))
                .unwrap_err()
                .contains(error)
        );
    }

    recorder.stop();
    recorder.configure(|config| config.add("store[test].keep_days", 1));
    recorder.start();
    wait_until("old rows are deleted", || books.rows("SELECT COUNT(*) FROM trades") == ["1"]);
    let sums = |table| {
        books.rows(&format!(
            "SELECT account, asset, SUM(amount_e8) FROM {table} GROUP BY 1, 2 ORDER BY 1, 2"
        ))
    };
    assert_eq!(sums("ledger"), sums("balances"));
    assert_eq!(books.rows("SELECT COUNT(*) FROM executions WHERE what = 'new'"), ["2"]);
    assert_eq!(
        books.rows("SELECT cause FROM statement ORDER BY seq, entry LIMIT 1"),
        ["carried forward"]
    );
    assert!(
        recorder
            .run(&format!("report records.toml --day {}", day(3)))
            .unwrap_err()
            .contains("keep_days")
    );
}
