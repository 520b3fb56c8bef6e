//! WebSocket clients: of streams, and of the WebSocket API.

use crate::request::{RECV_WINDOW_MS, now_ms, signature};
use crate::web::Web;
use base64ct::{Base64, Encoding};
use ed25519_dalek::{Signer, SigningKey};
use serde_json::{Value, json};
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::time::Instant;
use sys::interrupts::uninterrupted;
use testkit::{Venue, WAIT_TIMEOUT, wait_until};
use tungstenite::protocol::frame::coding::CloseCode;
use tungstenite::{Message, WebSocket};

pub(crate) type Socket = WebSocket<Connection>;

/// tungstenite would take an interrupted call for a failure of the connection.
#[derive(Debug)]
pub(crate) struct Connection(pub(crate) TcpStream);

impl Read for Connection {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        uninterrupted(|| self.0.read(buffer))
    }
}

impl Write for Connection {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        uninterrupted(|| self.0.write(bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// The key of [`create_ed25519_key`].
pub(crate) const ED25519_KEY: &str = "ED";

/// `Err`: the status with which the upgrade was rejected.
pub(crate) fn try_connect(web: &Web, path: &str) -> Result<Socket, u16> {
    let connection = TcpStream::connect(&web.address).unwrap();
    connection.set_read_timeout(Some(WAIT_TIMEOUT)).unwrap();
    match tungstenite::client(format!("ws://{}/{path}", web.address), Connection(connection)) {
        Ok((socket, _)) => Ok(socket),
        Err(tungstenite::HandshakeError::Failure(tungstenite::Error::Http(response))) => {
            Err(response.status().as_u16())
        }
        Err(error) => panic!("{path}: {error}"),
    }
}

pub(crate) fn connect(web: &Web, path: &str) -> Socket {
    web.await_ready();
    try_connect(web, path).unwrap()
}

/// Returns when the subscription is in effect.
pub(crate) fn subscribe(web: &Web, stream: &str) -> Socket {
    connect(web, &format!("ws/{stream}"))
}

/// The next message; `None`: the connection was closed.
pub(crate) fn next(socket: &mut Socket) -> Option<Value> {
    let deadline = Instant::now() + WAIT_TIMEOUT;
    loop {
        assert!(Instant::now() < deadline, "nothing but pings");
        match socket.read() {
            Ok(Message::Text(text)) => return Some(serde_json::from_str(&text).unwrap()),
            Ok(_) => {}
            Err(_) => return None,
        }
    }
}

/// Skips messages up to the Close frame.
pub(crate) fn close_code(socket: &mut Socket) -> CloseCode {
    loop {
        if let Message::Close(frame) = socket.read().unwrap() {
            return frame.unwrap().code;
        }
    }
}

pub(crate) fn send(socket: &mut Socket, request: &Value) {
    socket.send(request.to_string().into()).unwrap();
}

/// Sends a request, and returns the next message.
pub(crate) fn call(socket: &mut Socket, method: &str, params: &Value) -> Value {
    send(socket, &json!({"id": 1, "method": method, "params": params}));
    next(socket).unwrap()
}

fn private_key() -> SigningKey {
    SigningKey::from_bytes(&[7; 32])
}

/// Creates [`ED25519_KEY`] with these settings, and waits until the instance has it.
pub(crate) fn create_ed25519_key(venue: &Venue, web: &Web, settings: &str) {
    let public = hex::encode(private_key().verifying_key().as_bytes());
    venue.operate_ok(&format!("create api-key {ED25519_KEY} {settings} ed25519_key={public}"));
    wait_until("the instance has the key", || {
        web.request("GET", ED25519_KEY, "account", "").0 != 401
    });
}

pub(crate) fn ed25519_signature(message: &str) -> String {
    Base64::encode_string(&private_key().sign(message.as_bytes()).to_bytes())
}

/// These parameters with key, time and signature.
pub(crate) fn sign(key: &str, mut params: Value) -> Value {
    params["apiKey"] = key.into();
    params["timestamp"] = now_ms().into();
    params["recvWindow"] = RECV_WINDOW_MS.into();
    let pair = |(name, value): (&String, &Value)| match value.as_str() {
        Some(text) => format!("{name}={text}"),
        None => format!("{name}={value}"),
    };
    let mut pairs: Vec<_> = params.as_object().unwrap().iter().map(pair).collect();
    pairs.sort();
    params["signature"] = match key {
        ED25519_KEY => ed25519_signature(&pairs.join("&")).into(),
        _ => signature(key, &pairs.join("&")).into(),
    };
    params
}

pub(crate) fn user_stream(web: &Web, key: &str) -> Socket {
    authenticated(web, key, "userDataStream.subscribe.signature")
}

/// A connection to the WebSocket API on which this signed request has succeeded.
pub(crate) fn authenticated(web: &Web, key: &str, method: &str) -> Socket {
    let mut socket = connect(web, "ws-api/v3");
    let response = call(&mut socket, method, &sign(key, json!({})));
    assert_eq!(response["status"], 200, "{response}");
    socket
}

/// A connection that may trade for CLIENT1 without signatures.
pub(crate) fn logged_on(venue: &Venue, web: &Web) -> Socket {
    create_ed25519_key(venue, web, "session=CLIENT1");
    authenticated(web, ED25519_KEY, "session.logon")
}
