//! What the crate `app` parses: HTTP requests and key files.

use app::http::exchange::parse;
use app::keys::without_line_end;
use std::net::SocketAddr;

#[test]
fn a_request_is_complete_with_the_last_byte_of_its_body() {
    let end = SocketAddr::from(([127, 0, 0, 1], 1));
    let bytes = b"POST /gap?a=1 HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}";
    for length in 1..bytes.len() {
        assert!(parse(&bytes[..length], end, end).unwrap().is_none(), "{length}");
    }
    let request = parse(bytes, end, end).unwrap().unwrap();
    assert_eq!((&*request.path, request.query.as_deref()), ("/gap", Some("a=1")));
    assert_eq!((request.header("content-length"), &*request.body), (Some("2"), &b"{}"[..]));
}

#[test]
fn a_key_of_random_bytes_keeps_its_last_one() {
    assert_eq!(without_line_end(b"secret key \r\n".to_vec()), b"secret key");
    assert_eq!(without_line_end(b"\x80secret \n".to_vec()), b"\x80secret \n");
}
