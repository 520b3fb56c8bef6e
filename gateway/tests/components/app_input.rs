//! What the crate `app` parses: HTTP requests, key files, and what errors may show of them.

use app::http::exchange::parse;
use app::keys::without_line_end;
use app::redaction::{TomlError, shown_place, shown_url};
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

#[test]
fn only_a_location_is_shown() {
    for place in ["env:LOG_KEY_2", "file:/etc/venue@1/key", "credential:log-key"] {
        assert_eq!(shown_place(place), place);
    }
    for place in ["9f9f", "text:9f9f", "a:b", "env:9F9F", "env:f9f9", "file:redis://:a@host"] {
        assert_eq!(shown_place(place), "this location");
    }
    assert_eq!(shown_url("http://user:a@b@host/path"), "http://host/path");
}

#[test]
fn an_error_has_the_key_of_its_line_and_only_a_harmless_value() {
    let error = |line: &str, message| {
        TomlError::new(&format!("[a]\n{line}"), Some(4..5), message).to_string()
    };
    let wrong_type = "invalid type: integer `123`, expected a string";
    let without_value = "invalid type: integer, expected a string";
    assert_eq!(error("tick = 123", wrong_type), format!("line 2: `tick = …`: {wrong_type}"));
    assert_eq!(error("key = 123", wrong_type), format!("line 2: `key = …`: {without_value}"));
    assert_eq!(error("123,", wrong_type), format!("line 2: {without_value}"));
    assert_eq!(error("pasword = a", "no quotes"), "line 2: `pasword = …`: no quotes");
    assert_eq!(error("c2VjcmV0==", "no value"), "line 2: no value");
    assert_eq!(error("[[sesion]]", "unknown"), "line 2: `[[sesion]]`: unknown");
}
