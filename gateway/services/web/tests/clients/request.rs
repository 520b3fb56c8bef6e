//! HTTP requests as Binance's clients sign them. A key's secret is its name in lower case.

use hmac::{Hmac, KeyInit, Mac};
use serde_json::Value;
use sha2::Sha256;
use std::io::Write;
use std::net::TcpStream;
use std::time::{SystemTime, UNIX_EPOCH};
use testkit::rig::http;

/// The longest `recvWindow`, so that it does not expire on a busy host.
pub(crate) const RECV_WINDOW_MS: u64 = 60_000;

/// It can be sent again, byte for byte.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    method: String,
    /// Path and query.
    pub(crate) target: String,
    headers: Vec<(&'static str, String)>,
}

impl Request {
    pub(crate) fn new(method: &str, target: &str) -> Self {
        Self { method: method.into(), target: target.into(), headers: Vec::new() }
    }

    pub(crate) fn get(target: &str) -> Self {
        Self::new("GET", target)
    }

    /// Sets a header.
    pub(crate) fn header(mut self, name: &'static str, value: &str) -> Self {
        self.headers.retain(|(known, _)| *known != name);
        self.headers.push((name, value.into()));
        self
    }

    pub(crate) fn key(self, key: &str) -> Self {
        self.header("X-MBX-APIKEY", key)
    }

    /// With a part of the target changed after it was signed.
    #[track_caller]
    pub(crate) fn altered(&self, from: &str, to: &str) -> Self {
        Self { target: replaced(&self.target, from, to), ..self.clone() }
    }

    /// Status and body, which is null unless it is JSON.
    #[track_caller]
    pub(crate) fn send(&self, address: &str) -> (u16, Value) {
        self.try_send(address, "").unwrap()
    }

    pub(crate) fn try_send(&self, address: &str, body: &str) -> std::io::Result<(u16, Value)> {
        let headers: Vec<_> = self.headers.iter().map(|(name, it)| (*name, it.as_str())).collect();
        let response = http::send(address, &self.method, &self.target, &headers, body)?;
        Ok((response.status, serde_json::from_str(&response.body).unwrap_or_default()))
    }

    /// Writes only the head, for a test that decides when the body and the response follow.
    pub(crate) fn begin(&self, address: &str) -> TcpStream {
        let mut head = format!("{} {} HTTP/1.1\r\nHost: a\r\n", self.method, self.target);
        head.extend(self.headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")));
        let mut connection = TcpStream::connect(address).unwrap();
        connection.set_read_timeout(Some(testkit::WAIT_TIMEOUT)).unwrap();
        connection.write_all((head + "Connection: close\r\n\r\n").as_bytes()).unwrap();
        connection
    }
}

/// `str::replace` that fails on a miss.
#[track_caller]
pub(crate) fn replaced(text: &str, from: &str, to: &str) -> String {
    assert!(text.contains(from), "no {from} in {text}");
    text.replace(from, to)
}

pub(crate) fn now_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as u64
}

/// `path` is below `/api/v3/`.
pub(crate) fn signed(method: &str, key: &str, path: &str, parameters: &str) -> Request {
    signed_at(now_ms(), method, key, path, parameters)
}

/// The same, at this time.
pub(crate) fn signed_at(
    time: u64,
    method: &str,
    key: &str,
    path: &str,
    parameters: &str,
) -> Request {
    let query = format!("{parameters}&recvWindow={RECV_WINDOW_MS}&timestamp={time}");
    let query = query.trim_start_matches('&');
    let digits = signature(key, query);
    Request::new(method, &format!("/api/v3/{path}?{query}&signature={digits}")).key(key)
}

pub(crate) fn signature(key: &str, message: &str) -> String {
    let mac = Hmac::<Sha256>::new_from_slice(key.to_lowercase().as_bytes()).unwrap();
    hex::encode(mac.chain_update(message).finalize().into_bytes())
}
