//! Input of a logged-on client, in the format of `fix_fuzz::venue::stream_of`. `src` has the
//! properties.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| fix_fuzz::connection(data));
