//! What a sandbox parses itself: the frames that its proxy passes on, and scenario files.
#![no_main]

use sandbox::certify::scenario::Scenario;
use sandbox::wire::Protocol;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    for protocol in [Protocol::Fix, Protocol::Sbe] {
        let mut rest = bytes;
        while let Some(length) = protocol.frame_length(rest) {
            assert!(length > 0);
            protocol.read(&rest[..length]);
            rest = &rest[length..];
        }
        let _ = Scenario::parse("fuzz", &String::from_utf8_lossy(bytes), protocol);
    }
});
