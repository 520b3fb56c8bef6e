//! The control API over HTTP: `POST /NAME` with the control's fields as a JSON object.
//!
//! A thread for each connection reads one request and passes it to the driver's thread.

use crate::controls::Control;
use anyhow::{Context, anyhow, bail, ensure};
use mio::Waker;
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;
use sys::internal::uninterrupted;
use sys::threads::thread::spawn;

const REQUEST_BYTES_MAX: usize = 64 << 10;
const SOCKET_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the command line waits for a control, such as a reset with a long history.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(600);

/// The connection of a request that awaits its response.
pub(crate) struct Caller(TcpStream);

impl Caller {
    pub(crate) fn respond(mut self, result: anyhow::Result<Value>) {
        let (status, body) = match result {
            Ok(body) => ("200 OK", body),
            Err(error) => ("400 Bad Request", json!({"error": format!("{error:#}")})),
        };
        let body = format!("{body}\n");
        let response = format!(
            "HTTP/1.1 {status}\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\
             connection: close\r\n\r\n{body}",
            body.len()
        );
        let _ = self.0.write_all(response.as_bytes()); // The caller may have gone.
    }
}

/// Accepts requests until the process ends.
pub(crate) fn serve(listener: TcpListener, waker: Waker) -> Receiver<(Control, Caller)> {
    let ((requests, received), waker) = (channel(), Arc::new(waker));
    spawn("controls", move || {
        for stream in listener.incoming().flatten() {
            let (requests, waker) = (requests.clone(), Arc::clone(&waker));
            spawn("control", move || pass_on(stream, &requests, &waker));
        }
    });
    received
}

fn pass_on(mut stream: TcpStream, requests: &Sender<(Control, Caller)>, waker: &Waker) {
    match read(&mut stream) {
        Ok(control) => {
            let _ = requests.send((control, Caller(stream)));
            let _ = waker.wake();
        }
        Err(error) => Caller(stream).respond(Err(error)),
    }
}

fn read(stream: &mut TcpStream) -> anyhow::Result<Control> {
    stream.set_read_timeout(Some(SOCKET_TIMEOUT))?;
    stream.set_write_timeout(Some(SOCKET_TIMEOUT))?;
    let (mut received, mut buffer) = (Vec::new(), [0; 4096]);
    loop {
        let count = uninterrupted(|| stream.read(&mut buffer))?;
        received.extend_from_slice(&buffer[..count]);
        ensure!(count > 0 && received.len() <= REQUEST_BYTES_MAX, "the request is cut or too long");
        if let Some(control) = parse(&received)? {
            return Ok(control);
        }
    }
}

/// `None`: the request is incomplete.
fn parse(received: &[u8]) -> anyhow::Result<Option<Control>> {
    let mut headers = [httparse::EMPTY_HEADER; 64];
    let mut request = httparse::Request::new(&mut headers);
    let httparse::Status::Complete(head_bytes) = request.parse(received)? else { return Ok(None) };
    let header = |name: &str| {
        let found = request.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name));
        found.map(|header| String::from_utf8_lossy(header.value))
    };
    // Otherwise any site that the user visits could send controls to the loopback address.
    ensure!(header("origin").is_none(), "requests from web pages are not accepted");
    ensure!(header("transfer-encoding").is_none(), "send the body with a Content-Length");
    let length: usize = header("content-length").map_or(Ok(0), |length| length.trim().parse())?;
    let Some(body) = received[head_bytes..].get(..length) else { return Ok(None) };
    let name = request.path.unwrap_or_default().trim_matches('/');
    ensure!(!name.contains('?'), "send the fields as a JSON object in the body");
    let name = if name.is_empty() { "status" } else { name };
    let is_read = request.method == Some("GET") && ["status", "messages"].contains(&name);
    ensure!(is_read || request.method == Some("POST"), "use POST");
    let mut fields: serde_json::Map<String, Value> = match body.trim_ascii() {
        [] => Default::default(),
        body => serde_json::from_slice(body).context("the body is not a JSON object")?,
    };
    fields.insert("control".into(), name.into());
    Ok(Some(serde_json::from_value(fields.into())?))
}

/// Sends a control to the sandbox at `address`, with or without `http://`.
pub(crate) fn call(address: &str, control: &Control) -> anyhow::Result<Value> {
    let address = address.trim_start_matches("http://").trim_end_matches('/');
    let fields = json!(control);
    let url = format!("http://{address}/{}", fields["control"].as_str().unwrap_or_default());
    let config = ureq::Agent::config_builder().timeout_global(Some(RESPONSE_TIMEOUT));
    let agent = config.proxy(None).http_status_as_error(false).build().new_agent();
    let no_sandbox = |error: &dyn std::fmt::Display| anyhow!("no sandbox at {address}: {error}");
    let response = agent.post(url).send(fields.to_string()).map_err(|error| no_sandbox(&error))?;
    let body: Value = serde_json::from_reader(response.into_body().into_reader())
        .map_err(|error| no_sandbox(&error))?;
    match body["error"].as_str() {
        Some(error) => bail!("{error}"),
        None => Ok(body),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn post(path: &str, headers: &str, body: &str) -> Result<String, String> {
        let length = body.len();
        let request =
            format!("POST {path} HTTP/1.1\r\n{headers}Content-Length: {length}\r\n\r\n{body}");
        assert!(
            parse(&request.as_bytes()[..request.len() - 1]).is_ok_and(|it| it.is_none())
                || !headers.is_empty()
        );
        parse(request.as_bytes()).map(|it| json!(it).to_string()).map_err(|e| format!("{e:#}"))
    }

    #[test]
    fn a_mistake_in_a_request_is_named_and_never_ignored() {
        assert!(post("/gap", "", "").unwrap().contains("\"count\":1"));
        assert!(post("/fill", "", r#"{"quantity": 0.5}"#).unwrap().contains("\"0.5\""));
        for (path, headers, body, cause) in [
            ("/gap", "", r#"{"cuont": 2}"#, "unknown field `cuont`"),
            ("/reset", "", r#"{"seed": 2}"#, "unknown field `seed`"),
            ("/gaps", "", "", "unknown variant `gaps`"),
            ("/gap?count=2", "", "", "JSON object"),
            ("/gap", "", "count=2", "not a JSON object"),
            ("/price", "", r#"{"symbol": "ACME"}"#, "missing field `price`"),
            ("/reset", "Origin: http://example.com\r\n", "", "web pages"),
        ] {
            let error = post(path, headers, body).unwrap_err();
            assert!(error.contains(cause), "{error}");
        }
    }
}
