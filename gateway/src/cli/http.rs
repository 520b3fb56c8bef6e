//! One short HTTP request to a service that may be absent.

use std::net::SocketAddr;
use std::time::Duration;
use sys::tcp::client::TcpClient;

/// Larger than any response to the callers' requests.
const RESPONSE_BYTES_MAX: usize = 64 * 1024;

/// The body of a response with status 200. `request` has the request line and any further headers.
pub(super) fn http_body(address: SocketAddr, timeout: Duration, request: &str) -> Option<String> {
    let mut client = TcpClient::connect(address, timeout).ok()?;
    let whole =
        format!("{request}Host: {address}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
    client.send(whole.as_bytes()).ok()?;
    let text = read_response(&mut client)?;
    let (head, body) = text.split_once("\r\n\r\n")?;
    let status = head.split_whitespace().nth(1)?;
    (status == "200").then(|| body.trim().to_owned())
}

fn read_response(client: &mut TcpClient) -> Option<String> {
    let mut response = Vec::new();
    let mut buffer = [0; 4096];
    while response.len() <= RESPONSE_BYTES_MAX {
        match client.receive(&mut buffer).ok()?? {
            0 => return String::from_utf8(response).ok(),
            bytes => response.extend_from_slice(&buffer[..bytes]),
        }
    }
    None
}
