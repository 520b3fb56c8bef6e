//! The header of the PROXY protocol: further bytes never change a decision.
#![no_main]

use sys::tcp::proxy_header::ProxyHeader;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    for bytes in [bytes.to_vec(), [b"\r\n\r\n\0\r\nQUIT\n", bytes].concat()] {
        let whole = ProxyHeader::parse(&bytes);
        for end in 0..bytes.len() {
            assert!([ProxyHeader::Incomplete, whole].contains(&ProxyHeader::parse(&bytes[..end])));
        }
    }
});
