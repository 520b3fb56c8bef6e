//! Compressed files and archives are recognised by their content.

use crate::files::{CME_DAY, dbn};
use crate::{NAME, open, records};
use market_replay::file::MarketFile;
use market_replay::record::{Action, Record, Shown, Side};
use ruzstd::encoding::{CompressionLevel, compress_to_vec};
use std::io::{Cursor, Write};
use std::path::Path;

fn read(test: &str, bytes: &[u8]) -> Result<Vec<Record>, String> {
    let name = format!("replay-{test}-{}", std::process::id());
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&path, bytes).expect("a writable directory");
    let records = records(MarketFile::of_path(&path, &[]));
    std::fs::remove_file(&path).expect("it was written");
    records
}

fn zstd(bytes: &[u8]) -> Vec<u8> {
    compress_to_vec(bytes, CompressionLevel::Fastest)
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut writer = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    writer.write_all(bytes).and_then(|()| writer.finish()).expect("in memory")
}

fn xz(bytes: &[u8]) -> Vec<u8> {
    let writer = lzma_rust2::XzWriter::new(Vec::new(), lzma_rust2::XzOptions::with_preset(0));
    let mut writer = writer.expect("valid options");
    writer.write_all(bytes).and_then(|()| writer.finish()).expect("in memory")
}

fn zip(members: &[(&str, &[u8])]) -> Vec<u8> {
    let mut writer = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in members {
        writer.start_file(*name, zip::write::SimpleFileOptions::default()).expect("in memory");
        writer.write_all(bytes).expect("in memory");
    }
    writer.finish().expect("in memory").into_inner()
}

/// A solid archive, as 7-Zip makes it.
fn seven_zip(members: &[(&str, &[u8])]) -> Vec<u8> {
    let mut writer = sevenz_rust2::ArchiveWriter::new(Cursor::new(Vec::new())).expect("in memory");
    let entries = members.iter().map(|(name, _)| sevenz_rust2::ArchiveEntry::new_file(name));
    let streams = members.iter().map(|(_, bytes)| (*bytes).into());
    writer.push_archive_entries(entries.collect(), streams.collect()).expect("in memory");
    writer.finish().expect("in memory").into_inner()
}

#[test]
fn a_compressed_file_is_read_to_its_last_frame_or_fails() {
    let file = dbn(3, 0, CME_DAY);
    let plain = records(open(&file, &[])).unwrap();
    for compress in [zstd, gzip, xz] {
        let frames = [compress(&file[..700]), compress(&file[700..])].concat();
        assert_eq!(read("compressed", &frames).unwrap(), plain);
        for lost in [1, 60] {
            let error = read("compressed", &frames[..frames.len() - lost]).unwrap_err();
            assert!(error.contains("offset") && error.contains("truncated"), "{error}");
        }
    }
    let skippable = [b"\x50\x2A\x4D\x18\x02\0\0\0..", &zstd(&file)[..]].concat();
    assert_eq!(read("compressed", &skippable).unwrap(), plain);
    let mut damaged = zstd(&file);
    *damaged.last_mut().unwrap() ^= 1;
    assert!(read("compressed", &damaged).unwrap_err().contains("wrong checksum"));
}

#[test]
fn the_market_data_is_found_in_an_archive() {
    let (messages, cme) = (b"34200,1,7,18,5853300,1\n", dbn(2, 0, CME_DAY));
    let book =
        ("AAPL_2012-06-21_34200000_57600000_orderbook_10.csv", &b"9999999999,0,5853300,18\n"[..]);
    for archive in [zip, seven_zip] {
        let lobster = archive(&[book, (NAME, messages), ("ReadMe.txt", b"Columns")]);
        assert_eq!(read("archive", &lobster), records(open(messages, &[])));
        let batch = archive(&[("manifest.json", b"{}"), ("a.mbo.dbn.zst", &zstd(&cme))]);
        assert_eq!(read("archive", &batch), records(open(&cme, &[])));
        let days = archive(&[("a.dbn", &cme), ("b.dbn", &cme)]);
        assert!(read("archive", &days).unwrap_err().contains("b.dbn overlap in time for ESH4"));
        let unknown = archive(&[("a", &cme), ("b", &cme)]);
        assert!(read("archive", &unknown).unwrap_err().contains("extract one of them: a, b"));
        assert!(read("archive", &lobster[..100]).unwrap_err().contains("offset 100"));
    }
}

#[test]
fn days_in_an_archive_follow_each_other_in_time_and_begin_with_empty_books() {
    let day = |date: &str| format!("AAPL_{date}_34200000_57600000_message_1.csv");
    let (first, second) = (day("2012-06-21"), day("2012-06-22"));
    let days = zip(&[(&second, b"34200,1,7,5,100,1\n"), (&first, b"34300,1,7,9,100,1\n")]);
    let actions: Vec<Action> = read("days", &days).unwrap().iter().map(|it| it.action).collect();
    let add = |qty| Action::Add { id: 7, shown: Shown { side: Side::Buy, price: 1_000_000, qty } };
    assert_eq!(actions, [add(9), Action::Clear, add(5)]);
    let mixed = zip(&[(&first, b"34300,1,7,9,100,1\n"), ("a.dbn", &dbn(3, 0, CME_DAY))]);
    assert!(read("days", &mixed).unwrap_err().contains("replay one format at a time"));
}

#[test]
fn a_small_file_that_claims_gigabytes_or_has_only_empty_lines_is_refused() {
    let rows = b"time,side,price,size\n1700000001,ask,10,5\n";
    // The dictionary's size is the filter's one property, and a checksum ends the block's header.
    let mut file = xz(rows);
    let end = 12 + (usize::from(file[12]) + 1) * 4 - 4;
    file[16] = 38;
    let mut checksum = flate2::Crc::new();
    checksum.update(&file[12..end]);
    file[end..end + 4].copy_from_slice(&checksum.sum().to_le_bytes());
    let error = read("dictionary", &file).unwrap_err();
    assert!(error.contains("dictionary exceeds 256 MiB"), "{error}");

    let with_empty_lines = |count| read("empty", &[&rows[..], &vec![b'\n'; count]].concat());
    assert_eq!(with_empty_lines(1 << 20).unwrap().len(), 1);
    let error = with_empty_lines(2_000_001).unwrap_err();
    assert!(error.contains("lines in a row have no data"), "{error}");
}

#[test]
fn levels_and_trades_of_two_files_are_merged_by_time() {
    let levels = b"time,side,price,size\n1700000001,ask,10,5\n1700000003,ask,10,0\n";
    let trades = b"time,side,price,size\n1700000002,buy,10,2\n";
    let records = read("merged", &zip(&[("trades.csv", trades), ("book.csv", levels)])).unwrap();
    assert!(matches!(
        records.iter().map(|it| it.action).collect::<Vec<_>>()[..],
        [
            Action::Add { .. },
            Action::Execute { qty: 200_000_000, .. },
            Action::Reduce { qty: 300_000_000, .. }
        ]
    ));
}

#[test]
fn an_order_book_file_must_have_a_row_for_each_message() {
    let book = NAME.replace("message", "orderbook");
    for (rows, cause) in [(1, "fewer rows"), (3, "more rows")] {
        let rows = "9999999999,0,100,5\n".repeat(rows);
        let files = zip(&[(NAME, b"1,1,7,5,100,1\n2,5,0,1,200,1\n"), (&book, rows.as_bytes())]);
        assert!(read("rows", &files).unwrap_err().contains(cause));
    }
}
