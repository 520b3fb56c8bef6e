//! The body of a message, which begins with `35=`. `src` has the properties.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| fix_fuzz::decode(data));
