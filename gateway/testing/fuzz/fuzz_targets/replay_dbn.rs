//! A DBN file, and records after a valid header: reading and translating never panic.
#![no_main]

#[path = "../../../sandbox/replay/tests/replay/files.rs"]
mod files;
#[path = "../../../sandbox/replay/tests/replay/properties.rs"]
mod properties;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    properties::check("dbn", &[b"DBN", bytes].concat());
    properties::check("dbn", &[&files::dbn(3, 0, files::CME_DAY), bytes].concat());
});
