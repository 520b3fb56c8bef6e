//! Sends an admin request to a venue: through a host's Unix socket, or its log stream port.
//!
//! Any host accepts a request and forwards it to the leader. The calls block.

use crate::request::Request;
use crate::response::{Outcome, Response};
use app::operator::SOCKET;
use sbe_schemas::types::AdminResult;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::borrow::Borrow;
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};
use sys::local::LocalStream;
use sys::tcp::encrypted::{MESSAGE_BYTES_MAX, SharedKey, connect};
use sys::timeouts::with_slack;

/// First byte of an admin message on the log stream port (docs/wire/log-stream.md).
pub(crate) const MESSAGE_KIND: u8 = 10;

/// Longest request, as JSON.
pub const REQUEST_BYTES_MAX: usize = MESSAGE_BYTES_MAX - 1024;

/// How long a client waits for a response.
pub const TIMEOUT: Duration = Duration::from_secs(30);

const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);
const RESTART_TIMEOUT: Duration = Duration::from_secs(1);
const CONNECT_RETRY: Duration = Duration::from_millis(20);
const LOCAL_RESPONSE_BYTES_MAX: u64 = 1 << 30;

/// Why there is no response.
#[derive(Debug)]
pub enum Failure {
    /// The request exceeds [`REQUEST_BYTES_MAX`].
    TooLarge,
    /// It was not sent.
    Unreachable(String),
    /// It may have arrived.
    NoResponse(String),
}

impl Failure {
    /// The response that stands for this failure. Only a command can be in doubt.
    pub fn response(self, is_command: bool) -> Response {
        match self {
            Self::TooLarge => {
                Response::rejected(AdminResult::Invalid, "the request exceeds 16 MiB; split it")
            }
            Self::NoResponse(cause) if is_command => Response::unknown(cause),
            Self::NoResponse(cause) | Self::Unreachable(cause) => Response::unavailable(cause),
        }
    }
}

impl Request {
    fn failed(&self, failure: Failure) -> Response {
        Response {
            request_id: self.is_command().then(|| self.id.clone()),
            ..failure.response(self.is_command())
        }
    }
}

/// Sends a request to the host with this data directory. The result is a [`Response`], except that
/// `show` and the commands for the host itself have objects of their own.
pub fn send_local(data: &Path, request: &Request) -> Value {
    local_encoded(data, request, encode(request))
}

/// The same for a request whose JSON is `line`.
pub(crate) fn local_encoded(
    data: &Path,
    request: &Request,
    line: Result<String, Failure>,
) -> Value {
    let result = line.and_then(|line| call_socket(data, &line));
    result.unwrap_or_else(|failure| json!(request.failed(failure)))
}

fn call_socket(data: &Path, line: &str) -> Result<Value, Failure> {
    let path = data.join(SOCKET);
    let mut stream = connect_socket(&path).map_err(|error| {
        Failure::Unreachable(format!(
            "{}: no venue listens on this socket ({error}). Check that it runs, and that --data is \
             its data directory",
            path.display()
        ))
    })?;
    let text = stream.write_line(line).and_then(|()| stream.read_all(LOCAL_RESPONSE_BYTES_MAX));
    let response = text.ok().and_then(|text| serde_json::from_str(&text).ok());
    response.ok_or_else(|| Failure::NoResponse("no response from the venue".into()))
}

/// A leader that has stepped down restarts, and meanwhile its socket rejects connections.
fn connect_socket(path: &Path) -> io::Result<LocalStream> {
    let started = Instant::now();
    loop {
        match LocalStream::connect(path, with_slack(TIMEOUT)) {
            Err(error)
                if error.kind() == io::ErrorKind::ConnectionRefused
                    && started.elapsed() < with_slack(RESTART_TIMEOUT) =>
            {
                std::thread::sleep(CONNECT_RETRY);
            }
            connected => return connected,
        }
    }
}

/// Sends a request to the first of these log stream addresses that responds.
/// `T` is [`Response`], or the caller's own representation of one.
pub fn send_remote<T>(hosts: &[String], key: &SharedKey, request: &Request) -> T
where
    T: DeserializeOwned + From<Response> + Borrow<Response>,
{
    let mut last = T::from(Response::unavailable("no host is configured"));
    for host in hosts {
        let result = call(host, key, &json!({"request": request}), with_slack(TIMEOUT));
        let tries_next = result.is_err();
        let response: T = result.unwrap_or_else(|failure| request.failed(failure).into());
        // Only a result resolves the doubt about an earlier attempt.
        if last.borrow().outcome != Outcome::Unknown || response.borrow().sequence.is_some() {
            last = response;
        }
        if !tries_next && last.borrow().outcome != Outcome::Unavailable {
            break;
        }
    }
    last
}

/// One round trip to a log stream port.
///
/// # Errors
/// See [`Failure`].
pub fn call<T: DeserializeOwned>(
    host: &str,
    key: &SharedKey,
    message: &impl Serialize,
    timeout: Duration,
) -> Result<T, Failure> {
    let message = encode(message)?;
    let (mut sender, mut receiver) = connect(host, key, with_slack(CONNECT_TIMEOUT))
        .map_err(|error| Failure::Unreachable(format!("cannot reach {host}: {error}")))?;
    let mut exchange = || -> io::Result<T> {
        sender.put(&[&[MESSAGE_KIND], message.as_bytes()])?;
        sender.flush()?;
        Ok(serde_json::from_slice(receiver.receive(timeout)?.ok_or(io::ErrorKind::TimedOut)?)?)
    };
    exchange().map_err(|error| Failure::NoResponse(format!("no response from {host}: {error}")))
}

fn encode(message: &impl Serialize) -> Result<String, Failure> {
    Some(serde_json::to_string(message).expect("keys are strings"))
        .filter(|text| text.len() <= REQUEST_BYTES_MAX)
        .ok_or(Failure::TooLarge)
}

#[cfg(test)]
mod tests {
    use super::*;
    use sys::local::LocalListener;

    #[test]
    fn a_refusing_socket_is_tried_again_and_a_missing_one_is_not() {
        let path = std::env::temp_dir().join(format!("admin-client-{}.sock", std::process::id()));
        assert_eq!(connect_socket(&path).err().unwrap().kind(), io::ErrorKind::NotFound);
        drop(LocalListener::open(&path).unwrap());
        let started = Instant::now();
        assert_eq!(connect_socket(&path).err().unwrap().kind(), io::ErrorKind::ConnectionRefused);
        assert!(started.elapsed() >= RESTART_TIMEOUT);
        let _listener = LocalListener::open(&path).unwrap();
        assert!(connect_socket(&path).is_ok());
        std::fs::remove_file(path).unwrap();
    }
}
