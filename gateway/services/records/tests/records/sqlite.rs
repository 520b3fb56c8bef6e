//! A file of SQLite.

use crate::books::{self, Books};
use crate::large_batches::check_uncross;
use crate::layouts;
use crate::load::{crossed_auction, set_phase};
use crate::recorder::{Members, Recorder, balances, from_fixture, trade_large_amounts, venue};
use rusqlite::Connection;
use std::process::Command;
use testkit::rig::URING;
use testkit::wait_until;

fn select(recorder: &Recorder, sql: &str) -> rusqlite::Result<Vec<i64>> {
    let connection = Connection::open(recorder.directory.join("records.db"))?;
    let mut statement = connection.prepare(sql)?;
    statement.query_map([], |row| row.get(0))?.collect()
}

fn wait_for(recorder: &Recorder, sql: &str, wanted: i64) {
    wait_until(sql, || select(recorder, sql).is_ok_and(|rows| rows == [wanted]));
}

#[test]
fn every_row_is_there_once_whoever_is_killed() {
    let mut venue = venue(URING);
    let mut members = Members::of(&venue);
    members.trade("before");
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    recorder.start();
    wait_for(&recorder, "SELECT COUNT(*) FROM trades", 1);
    for n in 0..20 {
        members.trade(&format!("n{n}-"));
        if n % 5 == 4 {
            recorder.kill();
            recorder.start();
        }
    }
    wait_for(&recorder, "SELECT COUNT(*) FROM trades", 21);
    wait_for(&recorder, "SELECT COUNT(*) FROM orders WHERE status = 'Filled'", 42);
    wait_for(&recorder, "SELECT COUNT(*) FROM executions WHERE what = 'trade'", 42);
    let unequal = "SELECT COUNT(*) FROM (SELECT 1 FROM ledger GROUP BY seq, asset HAVING SUM(amount_e8) <> 0)";
    wait_for(&recorder, unequal, 0);

    // The questions of the manual have answers.
    let manual = include_str!("../../../../../docs/records.md");
    let questions = manual
        .split_once("\n## Queries\n")
        .unwrap()
        .1
        .split("```sql")
        .nth(1)
        .unwrap()
        .split("```")
        .next()
        .unwrap();
    let connection = Connection::open(recorder.directory.join("records.db")).unwrap();
    for question in questions.split_inclusive(";\n").filter(|question| !question.trim().is_empty())
    {
        let web_id = select(&recorder, "SELECT MAX(web_order_id) FROM orders").unwrap()[0];
        let mut statement =
            connection.prepare(&question.replace("262144", &web_id.to_string())).unwrap();
        let has_rows = statement.query([]).unwrap().next().unwrap().is_some();
        assert!(has_rows || question.contains("busts") || question.contains("'a1'"), "{question}");
    }

    // The sums of the ledger are the balances of the engine.
    for (account, asset, balance) in balances(&venue) {
        let connection = Connection::open(recorder.directory.join("records.db")).unwrap();
        let sql = "SELECT amount_e8 FROM balances b JOIN accounts a USING (account) WHERE a.name = ? AND asset = ?";
        let units: i64 = connection.query_row(sql, [&account, &asset], |row| row.get(0)).unwrap();
        let wanted: f64 = balance.parse().unwrap();
        assert_eq!(units, (wanted * 1e8).round() as i64, "{account} {asset}");
    }

    // A bust, and a venue that is killed.
    let trade = select(&recorder, "SELECT MAX(trade_id) FROM fills").unwrap()[0];
    venue.operate_ok(&format!("bust {trade}"));
    wait_for(&recorder, "SELECT COUNT(*) FROM busts", 1);
    wait_for(&recorder, unequal, 0);
    wait_for(&recorder, "SELECT COUNT(*) FROM operator_actions WHERE command = 'TradeBust'", 1);
    venue.kill_9();
}

#[test]
fn a_restored_file_is_whole_however_it_was_copied_and_the_recorder_ended() {
    let venue = venue(URING);
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    let [file, backup] = ["records.db", "backup.db"].map(|name| recorder.directory.join(name));
    let mut trades = 0;
    let mut record = |recorder: &mut Recorder, count| {
        recorder.start();
        for _ in 0..count {
            trades += 1;
            members.trade(&format!("t{trades}-"));
        }
        recorder.await_current(&venue);
        trades
    };
    for end in [Recorder::stop, Recorder::kill] {
        for is_vacuumed in [false, true] {
            record(&mut recorder, 2);
            recorder.stop();
            std::fs::copy(&file, &backup).unwrap();
            if is_vacuumed {
                Connection::open(&backup).unwrap().execute_batch("VACUUM").unwrap();
            }
            record(&mut recorder, 60);
            recorder.stop();
            record(&mut recorder, 3);
            end(&mut recorder);
            std::fs::copy(&backup, &file).unwrap();
            let trades = record(&mut recorder, 1);
            wait_for(&recorder, "SELECT COUNT(*) FROM trades", trades);
            wait_for(&recorder, "SELECT COUNT(*) FROM executions", 4 * trades);
            wait_for(&recorder, "SELECT integrity_check = 'ok' FROM pragma_integrity_check", 1);
            recorder.stop();
        }
    }
}

#[test]
fn a_recent_backup_is_restored_beside_a_reader_and_a_later_write_is_kept() {
    let venue = venue(URING);
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    let [file, backup] = ["records.db", "backup.db"].map(|name| recorder.directory.join(name));
    let run = |script: String| {
        let status = std::process::Command::new("python3").arg("-c").arg(script).status();
        assert!(status.unwrap().success());
    };
    let open = format!("import sqlite3; db = sqlite3.connect({file:?}, isolation_level=None)");
    let copies = [
        format!("db.backup(sqlite3.connect({backup:?}))"),
        format!("db.execute('VACUUM INTO ?', [{backup:?}])"),
    ];
    for (trades, copy) in (1..).zip(copies) {
        recorder.start();
        members.trade(&format!("t{trades}-"));
        recorder.await_current(&venue);
        run(format!("{open}; {copy}; db.execute('DELETE FROM executions')"));
        let reader =
            Connection::open_with_flags(&file, rusqlite::OpenFlags::SQLITE_OPEN_READ_ONLY).unwrap();
        reader.execute_batch("SELECT 1 FROM progress WHERE 0").unwrap();
        recorder.kill();
        // In this process, closing a copy's descriptor would release the reader's lock.
        run(format!("import shutil, os; shutil.copy({backup:?}, {file:?}); os.remove({backup:?})"));
        recorder.start();
        recorder.await_current(&venue);
        wait_for(&recorder, "SELECT COUNT(*) FROM executions", 4 * trades);
        recorder.stop();
        run(format!("{open}; db.execute('CREATE TABLE own{trades} (a)')"));
        recorder.start();
        recorder.await_current(&venue);
        wait_for(&recorder, &format!("SELECT COUNT(*) FROM own{trades}"), 0);
        recorder.stop();
    }
}

#[test]
fn a_damaged_file_is_not_healthy() {
    use std::os::unix::fs::FileExt;
    let venue = venue(URING);
    Members::of(&venue).trade("a");
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    recorder.start();
    recorder.await_current(&venue);
    recorder.stop();
    let page = "SELECT rootpage FROM sqlite_schema WHERE tbl_name = 'auctions' AND rootpage > 0";
    let offset = 4096 * (select(&recorder, page).unwrap()[0] as u64 - 1);
    let file = std::fs::File::options().write(true).open(recorder.directory.join("records.db"));
    file.unwrap().write_all_at(&[0xFF; 64], offset).unwrap();
    recorder.start();
    recorder.await_trouble("records.db is damaged");
}

#[test]
fn tables_of_a_newer_program_are_left_alone() {
    let venue = venue(URING);
    let mut members = Members::of(&venue);
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    recorder.start();
    members.trade("a");
    wait_for(&recorder, "SELECT COUNT(*) FROM trades", 1);
    recorder.kill();
    let connection = Connection::open(recorder.directory.join("records.db")).unwrap();
    connection.execute("UPDATE progress SET version = version + 99", []).unwrap();
    recorder.start();
    members.trade("b");
    recorder.await_trouble("the newer release");
    assert_eq!(select(&recorder, "SELECT COUNT(*) FROM trades").unwrap(), [1]);
    connection.execute("UPDATE progress SET version = version - 99", []).unwrap();
    wait_for(&recorder, "SELECT COUNT(*) FROM trades", 2);
}

#[test]
fn a_renamed_instrument_keeps_its_trades_and_its_successor_has_none() {
    let venue = venue(URING);
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    recorder.start();
    Members::of(&venue).trade("before");
    wait_for(&recorder, "SELECT COUNT(*) FROM trades", 1);
    venue.operate_ok("set instrument BTC-USD symbol=XBT-USD");
    venue.operate_ok("create instrument BTC-USD tick=1 lot=1 quantity_max=9");
    let fills = "SELECT COUNT(*) FROM fills JOIN instruments USING (instrument) WHERE symbol =";
    wait_for(&recorder, &format!("{fills} 'XBT-USD'"), 2);
    wait_for(&recorder, "SELECT COUNT(*) FROM instruments WHERE symbol = 'BTC-USD'", 1);
    wait_for(&recorder, &format!("{fills} 'BTC-USD'"), 0);
    let renames = "SELECT COUNT(*) FROM audit_changes WHERE value_after LIKE '%XBT-USD%'";
    wait_for(&recorder, renames, 1);
}

#[test]
fn a_database_of_e73eab6_is_continued() {
    let (venue, mut recorder) =
        from_fixture(URING, "records-e73eab6", "sqlite", "sqlite = \"records.db\"");
    assert_eq!(select(&recorder, "SELECT COUNT(*) FROM trades").unwrap(), [2]);
    recorder.start();
    let mut seller = venue.log_on("CLIENT4");
    seller.order("new", "2", "5", "1");
    seller.expect_skipping("35=8 150=F");
    Members::with_reset(&venue).trade("after");
    wait_for(&recorder, "SELECT COUNT(*) FROM trades", 4);
    wait_for(&recorder, "SELECT COUNT(*) FROM orders WHERE status = 'Filled'", 8);
    wait_for(&recorder, "SELECT COUNT(*) FROM orders", 8);
    wait_for(&recorder, "SELECT COUNT(*) FROM set_aside", 0);
    recorder.await_current(&venue);
    // Its trades are older than its list of trading days.
    let first = "SELECT date(MIN(time_ns) / 1000000000, 'unixepoch') FROM trades";
    let day = Books::sqlite(&recorder, "records.db").rows(first).remove(0);
    recorder.run(&format!("report records.toml --day {day}")).unwrap();
    let trades = recorder.directory.join(format!("reports/{day}/firm-1/trades.csv"));
    assert!(std::fs::read_to_string(trades).unwrap().contains("\"trade\""));
}

#[test]
fn large_amounts_are_exact_in_a_migrated_database() {
    let (venue, mut recorder) =
        from_fixture(URING, "records-e73eab6", "sqlite", "sqlite = \"records.db\"");
    let connection = Connection::open(recorder.directory.join("records.db")).unwrap();
    connection.execute_batch("CREATE VIEW own AS SELECT * FROM volume_by_member").unwrap();
    recorder.start();
    trade_large_amounts(&venue);
    wait_for(
        &recorder,
        "SELECT COUNT(*) FROM positions WHERE quantity_e8 = '-15000000000000000000'",
        1,
    );
    wait_for(
        &recorder,
        "SELECT COUNT(*) FROM operator_actions WHERE command = 'PositionAdjust'",
        1,
    );
    let sql = "SELECT a.name || ' ' || asset || ' ' || amount_e8 FROM balances \
               JOIN accounts a USING (account) WHERE a.firm = 70 AND asset <> 'USD' ORDER BY 1";
    let mut statement = connection.prepare(sql).unwrap();
    let rows: Vec<String> = statement.query_map([], |row| row.get(0)).unwrap().flatten().collect();
    let expected = [
        "A 1000000BABYDOGE 14985000000000000000",
        "B 1000000BABYDOGE 9999999985000000000000000000",
    ];
    assert_eq!(rows, expected);
    wait_for(
        &recorder,
        "SELECT COUNT(*) FROM auctions WHERE volume_e8 = '15000000000000000000'",
        1,
    );
    let of_a = "JOIN accounts a USING (account) WHERE a.firm = 70 AND a.name = 'A'";
    wait_for(&recorder, &format!("SELECT quantity_e8 FROM positions {of_a}"), 0);
    wait_for(
        &recorder,
        &format!("SELECT COUNT(*) FROM fills {of_a} AND fee_asset = '1000000BABYDOGE'"),
        3,
    );
    wait_for(&recorder, "SELECT CAST(volume AS INTEGER) FROM own WHERE firm = 70", 300_000_000_000);
    wait_for(&recorder, "SELECT CAST(fees AS INTEGER) FROM own WHERE firm = 70", 3000);
}

#[test]
#[ignore = "full tier: 30 000 orders"]
fn a_large_uncross_is_written_once_in_bounded_memory() {
    let written = |recorder: &Recorder| {
        let io = std::fs::read_to_string(format!("/proc/{}/io", recorder.pid())).unwrap();
        io.lines().find_map(|line| line.strip_prefix("wchar: ")).unwrap().parse().unwrap()
    };
    let count = |recorder: &Recorder, sql: &str| select(recorder, sql).ok()?.pop();
    check_uncross(URING, "sqlite = \"records.db\"", count, written);
}

#[test]
#[ignore = "full tier: 10 000 orders"]
fn a_rejected_part_makes_its_whole_batch_a_dead_letter() {
    let venue = venue(URING);
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    recorder.start();
    let _members = crossed_auction(&venue, 5000);
    wait_for(&recorder, "SELECT COUNT(*) FROM orders", 10_000);
    let reject = "CREATE TRIGGER refuse BEFORE INSERT ON fills WHEN NEW.cl_ord_id = 'o2500' \
                  BEGIN SELECT RAISE(ABORT, 'refused'); END";
    select(&recorder, reject).unwrap();
    set_phase(&venue, "continuous");
    wait_for(&recorder, "SELECT COUNT(*) FROM set_aside", 1);
    let mut later = venue.log_on("CLIENT3");
    later.order("later", "1", "5", "1");
    wait_for(&recorder, "SELECT COUNT(*) FROM orders", 10_001);
    assert_eq!(select(&recorder, "SELECT COUNT(*) FROM fills").unwrap(), [0]);
    select(&recorder, "DROP TRIGGER refuse").unwrap();
    recorder.run("retry records.toml").unwrap();
    wait_for(&recorder, "SELECT COUNT(*) FROM fills", 10_000);
    wait_for(&recorder, "SELECT COUNT(*) FROM set_aside_parts", 0);
    recorder.await_current(&venue);
}

#[test]
fn admin_requests_and_ledger_entries_are_recorded_once() {
    let venue = venue(URING);
    let mut recorder = Recorder::new(&venue, "sqlite = \"records.db\"");
    recorder.start();
    let commands = [
        "create account 1/NEW",
        "ledger deposit 9 USD to=1/NEW reference=a",
        "ledger deposit 9 USD to=1/NEW reference=a",
        "ledger hold 5 USD from=1/NEW reference=b",
        "ledger transfer 2 USD from=1/NEW to=2/CLIENT2 hold=b reference=c",
        "withdraw 5 USD 1/NEW",
        "set session CLIENT1 password=text:hidden",
        "set account 1/NEW funded=false",
    ];
    for (n, command_line) in commands.iter().enumerate().flat_map(|command| [command; 2]) {
        let mut command = Command::new(testkit::program());
        command.args(["operate", "--request-id", &format!("r{n}"), "--data"]).arg(venue.data());
        command.args(command_line.split(' ')).env("SUDO_USER", "night").output().unwrap();
    }
    let count =
        |rows: &str, wanted| wait_for(&recorder, &format!("SELECT COUNT(*) FROM {rows}"), wanted);
    count("accounts WHERE name = 'NEW' AND funded = 0", 1);
    count("audit WHERE author = 'user:night@local'", 8);
    count("audit WHERE request_id = 'r5' AND result = 'InsufficientBalance'", 1);
    count(
        "audit_changes WHERE name = 'from_balance' AND value_before = '\"9\"' AND value_after = '\"7\"'",
        1,
    );
    count("audit JOIN audit_changes USING (seq) WHERE arguments || value_after LIKE '%argon%'", 0);
    count("bookings", 3);
    count("operator_actions WHERE command = 'Transfer' AND result = 'InsufficientBalance'", 1);
    count("operator_actions WHERE command = 'LedgerPost'", 3);
    count("balances JOIN accounts USING (account) WHERE name = 'NEW' AND amount_e8 = 700000000", 1);
    wait_for(&recorder, "SELECT SUM(amount_e8) FROM balances WHERE asset = 'USD'", 0);

    venue.operate_ok("set asset USD approval_above=8");
    let mut reverse = Command::new(testkit::program());
    reverse.args(["operate", "--json", "--data"]).arg(venue.data()).env("SUDO_USER", "night");
    let output = reverse.arg("reverse deposit 9 USD to=1/NEW reference=a").output().unwrap();
    let response: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    let id = &response["data"]["approvals"][0];
    count(&format!("audit_changes WHERE kind = 'approval' AND name = '{id}'"), 1);
    count("bookings", 3);
    venue.operate_ok(&format!("approve {id}"));
    count("bookings WHERE kind = 'reversal' AND reference = 'a' AND to_account IS NULL", 1);
    count(
        "balances JOIN accounts USING (account) WHERE name = 'NEW' AND amount_e8 = -200000000",
        1,
    );
    count(
        r#"audit_changes WHERE value_after = '"-2"' AND effects = '["account 1/NEW","asset USD"]'"#,
        1,
    );
    count(&format!(r#"audit_changes WHERE name = '{id}' AND value_after = '"approved"'"#), 1);
    wait_for(&recorder, "SELECT SUM(amount_e8) FROM balances WHERE asset = 'USD'", 0);

    venue.operate_ok("set asset USD name=DOLLAR");
    count("balances WHERE asset = 'DOLLAR' AND amount_e8 = -200000000", 1);
    count("balances WHERE asset = 'USD' AND amount_e8 != 0", 0);
    venue.operate_ok("set instrument ETH-USD expires_at=2100-01-01T00:00:00Z");
    count("instruments WHERE quote = 'DOLLAR' AND expires_ns = 4102444800000000000", 1);
    venue.operate_ok("close instrument ETH-USD");
    venue.operate_ok("archive instrument ETH-USD");
    count("instruments WHERE symbol = 'ETH-USD~2' AND archived = 1", 1);
}

fn in_a_file(scenario: books::Scenario) {
    for layout in books::LAYOUTS {
        with_layout(scenario, layout);
    }
}

fn with_layout(scenario: books::Scenario, layout: &str) {
    let venue = venue(URING);
    let recorder = Recorder::new(&venue, &format!("sqlite = \"records.db\"{layout}"));
    let books = Books::sqlite(&recorder, "records.db");
    scenario(venue, recorder, &books);
}

#[test]
fn a_rewind_leaves_what_a_new_database_gets() {
    in_a_file(books::rewind);
}

#[test]
fn a_retried_dead_letter_leaves_what_a_new_database_gets() {
    in_a_file(books::dead_letters);
}

#[test]
fn a_bust_corrects_the_candles() {
    in_a_file(books::busts);
}

#[test]
fn reports_and_statements_add_up() {
    in_a_file(books::reports);
}

#[test]
fn compact_rows_equal_those_of_dead_letters() {
    in_a_file(layouts::retried_rows);
}

#[test]
fn an_upgraded_database_equals_a_new_one() {
    with_layout(layouts::upgrade, "");
}

#[test]
fn executions_have_the_regulatory_fields_of_their_orders() {
    in_a_file(|venue, mut recorder, books| {
        let mut buyer = venue.log_on("CLIENT1");
        let order = "11=a|55=BTC-USD|60=NOW|38=1|40=2|44=100|";
        buyer.send("D", &format!("{order}54=1|453=2|448=7|452=122|448=O'Neil|452=3|1724=5|"));
        buyer.expect("150=0");
        let mut seller = venue.log_on("CLIENT2");
        seller.send("D", &format!("{order}54=2|"));
        buyer.expect("150=F");
        recorder.start();
        recorder.await_current(&venue);
        let parties = "SELECT what, client, investment_decision FROM regulatory_fields
                       JOIN executions USING (exec_id) ORDER BY exec_id";
        assert_eq!(books.rows(parties), ["new O'Neil 7", "trade O'Neil 7"]);
        let fields = r#"[[453,"2"],[448,"7"],[452,"122"],[448,"O'Neil"],[452,"3"],[1724,"5"]]"#;
        assert_eq!(books.rows("SELECT DISTINCT fields FROM regulatory_fields"), [fields]);
    });
}
