//! Queries, stream names and forwarding headers of `portcullis-web`: parsing never panics, and bad
//! input is the client's error.
#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| web::fuzzing::parse_all(text));
