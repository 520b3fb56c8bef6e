//! A stream of bytes from the network. `src` has the properties.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| fix_fuzz::frame(data));
