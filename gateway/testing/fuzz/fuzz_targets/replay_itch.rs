//! An ITCH file, alone and after a valid day: reading and translating never panic.
#![no_main]

#[path = "../../../sandbox/replay/tests/replay/files.rs"]
mod files;
#[path = "../../../sandbox/replay/tests/replay/properties.rs"]
mod properties;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    properties::check("itch", bytes);
    properties::check("itch", &[&files::itch_day(), bytes].concat());
});
