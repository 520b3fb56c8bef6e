//! Answers load balancers, service managers and monitoring systems over HTTP: one small text for
//! each path.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::time::Duration;

/// Time in which a request must arrive and its answer be taken. They are answered one at a time.
const TIMEOUT: Duration = Duration::from_millis(200);

/// Answer to a request.
pub struct Answer {
    /// Status 200; otherwise 503.
    pub is_ok: bool,
    /// The text, with its last line break.
    pub text: String,
}

/// An address that answers every request.
pub struct HealthListener(TcpListener);

impl HealthListener {
    /// Listens on `address`.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn open(address: SocketAddr) -> io::Result<(Self, SocketAddr)> {
        let (socket, bound) = sys::tcp::listener(address, false)?;
        socket.set_nonblocking(true)?;
        Ok((Self(socket.into()), bound))
    }

    /// Answers all requests that have arrived, by their paths.
    pub fn answer(&self, answer_to: impl Fn(&str) -> Answer) {
        while let Ok((stream, _)) = self.0.accept() {
            let _ = answer(stream, &answer_to); // The client may have left.
        }
    }
}

fn answer(mut stream: TcpStream, answer_to: &impl Fn(&str) -> Answer) -> io::Result<()> {
    stream.set_nonblocking(false)?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    stream.set_write_timeout(Some(TIMEOUT))?;
    let mut request = [0; 1024];
    let length = stream.read(&mut request)?;
    let request = String::from_utf8_lossy(&request[..length]);
    let path = request.split_whitespace().nth(1).unwrap_or_default();
    let Answer { is_ok, text } = answer_to(path.split('?').next().unwrap_or_default());
    let status = if is_ok { "200 OK" } else { "503 Service Unavailable" };
    let length = text.len();
    write!(
        stream,
        "HTTP/1.1 {status}\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\n\
         Content-Length: {length}\r\nConnection: close\r\n\r\n{text}"
    )
}
