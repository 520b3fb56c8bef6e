//! A logged-on client of FIX 4.2 and of FIX 5.0 SP2. `src` has the properties.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| fix_fuzz::versions::other_versions(data));
