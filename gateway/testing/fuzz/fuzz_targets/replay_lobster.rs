//! A LOBSTER file and its name: reading and translating never panic.
#![no_main]

#[path = "../../../sandbox/replay/tests/replay/properties.rs"]
mod properties;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    properties::check(&String::from_utf8_lossy(bytes), b"1,1,1,1,1,1\n");
    properties::check("lobster", &[b"1,1,1,5,100,1\n", bytes].concat());
});
