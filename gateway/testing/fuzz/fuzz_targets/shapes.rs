//! Learned shapes against the general decoder. `src` has the properties.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| fix_fuzz::shapes::shapes(data));
