//! A PostgreSQL connection string: taking options out never panics, and leaves none of them behind.
#![no_main]

// The crate `records` would bring SQLite and TLS into this build.
#[path = "../../../services/records/src/database/postgres/options.rs"]
mod options;

libfuzzer_sys::fuzz_target!(|address: &str| {
    if let Ok((rest, _)) = options::take(address, &["sslmode"])
        && let Ok((_, again)) = options::take(&rest, &["sslmode"])
    {
        // Pairs that begin like a URL are read as one the second time.
        assert!(
            again.is_empty() || address.starts_with("postgres") != rest.starts_with("postgres")
        );
    }
});
