//! A file for `portcullis operate import`: reading never panics, and rows keep their order.
#![no_main]

use admin::import::Import;

libfuzzer_sys::fuzz_target!(|file: &[u8]| {
    let _ = admin::reference::tick_bands(&String::from_utf8_lossy(file));
    for kind in [admin::Kind::Instrument, admin::Kind::Account] {
        if let Ok(import) = Import::read(kind, file, &[]) {
            assert!(import.rows.is_sorted_by_key(|row| row.line));
            import.rows.iter().for_each(|row| drop(row.fields()));
        }
    }
});
