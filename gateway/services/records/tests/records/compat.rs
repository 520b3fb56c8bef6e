//! The deprecated items, used as earlier programs did.
#![allow(deprecated, reason = "they are the subject")]

use records::facts::tables::{CANDLES, FILLS};
use records::stores::{Failure, own_directory, sql};
use rusqlite::Connection;
use std::path::{Path, PathBuf};
use testkit::{scratch, unpack_fixture};

/// The last command in the stores of the fixture.
const FIXTURE_SEQ: u64 = 104;

fn fixture() -> PathBuf {
    let directory = scratch("compat");
    unpack_fixture("records-e73eab6", "records", &directory);
    directory
}

#[test]
fn sqlite_connect_creates_or_migrates_the_tables() {
    let directory = fixture();
    for (name, seq) in [("new.db", 0), ("records.db", FIXTURE_SEQ)] {
        let file = directory.join(name);
        assert_eq!(sql::sqlite::connect(&file).unwrap().position().unwrap().seq, seq);
        let database = Connection::open(file).unwrap();
        let version = database.query_row("SELECT version FROM progress", [], |row| row.get(0));
        assert_eq!(version, Ok(sql::VERSION));
    }
    let inside_a_file = directory.join("new.db/records.db");
    assert!(matches!(sql::sqlite::connect(&inside_a_file), Err(Failure::Away(_))));
    std::fs::remove_dir_all(directory).unwrap();
}

#[test]
#[ignore = "full tier: PostgreSQL"]
fn postgres_connect_creates_the_tables() {
    let Some(server) = crate::servers::postgres() else { return };
    let url = format!("postgres://postgres@127.0.0.1:{}/postgres", server.port);
    assert_eq!(sql::postgres::connect(&url).unwrap().position().unwrap().seq, 0);
    let mut client = postgres::Client::connect(&url, postgres::NoTls).unwrap();
    let version: i64 = client.query_one("SELECT version FROM progress", &[]).unwrap().get(0);
    assert_eq!(version, sql::VERSION);
}

#[test]
#[cfg(feature = "redis")]
#[ignore = "full tier: Redis"]
fn redis_connect_finds_an_empty_store() {
    let Some(server) = crate::servers::redis() else { return };
    let url = format!("redis://127.0.0.1:{}", server.port);
    assert_eq!(records::stores::redis::connect(&url).unwrap().position().unwrap().seq, 0);
}

#[test]
#[cfg(feature = "archive")]
#[ignore = "full tier: the archive"]
fn the_json_files_of_an_archive_are_read() {
    use records::stores::archive::{BaseFile, Reached};
    let directory = fixture();
    let progress = std::fs::read(directory.join("archive/progress.json")).unwrap();
    let reached: Reached = serde_json::from_slice(&progress).unwrap();
    assert_eq!((reached.position, reached.partition), (FIXTURE_SEQ, 1));
    let base: Vec<BaseFile> = serde_json::from_str(r#"[{"path": "a.log", "size": 7}]"#).unwrap();
    assert_eq!((base[0].path.as_str(), base[0].size), ("a.log", 7));
    std::fs::remove_dir_all(directory).unwrap();
}

#[test]
fn an_insert_from_the_sql_helpers_merges_rows() {
    let (database, columns) = (Connection::open_in_memory().unwrap(), sql::columns(&CANDLES));
    let key = "PRIMARY KEY (instrument, seconds, begins_ns)";
    database.execute_batch(&format!("CREATE TABLE candles ({columns}, {key})")).unwrap();
    let merge = sql::on_conflict(&CANDLES, ("MIN", "MAX"));
    for value in [5, 9, 2, 4] {
        let values = vec![value.to_string(); CANDLES.columns.len() - CANDLES.keys()].join(", ");
        let insert = format!("INSERT INTO candles ({columns}) VALUES (1, 60, 0, {values}){merge}");
        database.execute_batch(&insert).unwrap();
    }
    let select = "SELECT open_e8, high_e8, low_e8, close_e8, volume_e8 FROM candles";
    assert_eq!(database.query_row(select, [], |row| row.try_into()), Ok((5, 9, 2, 4, 20)));
    assert_eq!(sql::on_conflict(&FILLS, ("MIN", "MAX")), "");
}

#[test]
fn a_store_has_its_former_directory() {
    assert_eq!(own_directory(Path::new("data"), "main"), Path::new("data/stores/main"));
}
