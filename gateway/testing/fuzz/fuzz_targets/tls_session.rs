//! A TLS client that mixes its protocol with other bytes. `src` has the properties.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    fix_fuzz::tls::session(data);
});
