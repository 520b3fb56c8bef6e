//! Bytes for the message log. `src` has the properties.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| fix_fuzz::message_log::lines(data));
