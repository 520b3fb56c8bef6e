//! One HTTP request and its response on a non-blocking connection, which is then closed.

use super::{Request, Response};
use anyhow::{anyhow, ensure};
use mio::net::TcpStream;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, SocketAddr};
use sys::tcp::proxy_header::ProxyHeader;
use ureq::http::{StatusCode, Uri};

const HEAD_BYTES_MAX: usize = 16 << 10;
const REQUEST_BYTES_MAX: usize = 64 << 10;

pub(super) enum Exchange {
    Receiving(Vec<u8>),
    AwaitingResponse {
        /// The response to HEAD has no body.
        is_head: bool,
    },
    /// The bytes not yet sent.
    Sending(Vec<u8>),
    /// Closing with unread input would reset the connection and could discard the response.
    Draining {
        bytes: usize,
    },
}

impl Exchange {
    pub(super) fn new() -> Self {
        Self::Receiving(Vec::new())
    }

    pub(super) fn awaits_response(&self) -> bool {
        matches!(self, Self::AwaitingResponse { .. })
    }

    /// Reads and writes what it can. Any result but `WouldBlock` ends the connection.
    pub(super) fn advance(
        &mut self,
        stream: &mut TcpStream,
        route: impl Fn(anyhow::Result<Request>) -> Option<Response>,
    ) -> io::Result<()> {
        let mut buffer = [0; 4096];
        loop {
            match self {
                Self::Receiving(received) => {
                    let count = stream.read(&mut buffer)?;
                    received.extend_from_slice(&buffer[..count]);
                    let request = match count {
                        0 if received.is_empty() => return Ok(()),
                        0 => Some(Err(anyhow!("the request is incomplete"))),
                        _ => parse(received, stream.local_addr()?, stream.peer_addr()?).transpose(),
                    };
                    if let Some(request) = request {
                        let is_head = request.as_ref().is_ok_and(|it| it.method == "HEAD");
                        *self = Self::AwaitingResponse { is_head };
                        route(request).iter().for_each(|response| self.respond(response));
                    }
                }
                Self::AwaitingResponse { .. } => return Err(ErrorKind::WouldBlock.into()),
                Self::Sending(unsent) if unsent.is_empty() => {
                    stream.shutdown(Shutdown::Write)?;
                    *self = Self::Draining { bytes: 0 };
                }
                Self::Sending(unsent) => {
                    let sent = stream.write(unsent)?;
                    unsent.drain(..sent);
                }
                Self::Draining { bytes } => match stream.read(&mut buffer)? {
                    count @ 1.. if *bytes < REQUEST_BYTES_MAX => *bytes += count,
                    _ => return Ok(()),
                },
            }
        }
    }

    /// Supplies the response that the request awaits.
    pub(super) fn respond(&mut self, Response { status, content_type, body }: &Response) {
        let Self::AwaitingResponse { is_head } = *self else { return };
        let status = StatusCode::from_u16(*status).expect("a status of ours");
        let response = format!(
            "HTTP/1.1 {status}\r\ncontent-type: {content_type}\r\ncontent-length: {}\r\n\
             connection: close\r\n\r\n{}",
            body.len(),
            if is_head { "" } else { body }
        );
        *self = Self::Sending(response.into());
    }
}

/// `None`: the request is incomplete.
pub fn parse(
    received: &[u8],
    local: SocketAddr,
    peer: SocketAddr,
) -> anyhow::Result<Option<Request>> {
    ensure!(received.len() <= REQUEST_BYTES_MAX, "the request is too long");
    // A load balancer sends its header with health checks too.
    let received = match ProxyHeader::parse(received) {
        ProxyHeader::Incomplete => return Ok(None),
        ProxyHeader::Complete { bytes, .. } => &received[bytes..],
        ProxyHeader::Absent | ProxyHeader::Invalid => received,
    };
    let mut headers = [httparse::EMPTY_HEADER; 128];
    let mut head = httparse::Request::new(&mut headers);
    let httparse::Status::Complete(head_bytes) = head.parse(received)? else {
        ensure!(received.len() < HEAD_BYTES_MAX, "the request's headers are too long");
        return Ok(None);
    };
    let uri: Uri = head.path.unwrap_or_default().parse()?;
    let headers = head.headers.iter();
    let mut request = Request {
        method: head.method.unwrap_or_default().into(),
        path: uri.path().into(),
        query: uri.query().map(Into::into),
        headers: headers
            .map(|it| (it.name.into(), String::from_utf8_lossy(it.value).into()))
            .collect(),
        body: Vec::new(),
        local,
        peer,
    };
    ensure!(request.method != "CONNECT", "this is not a proxy");
    ensure!(request.header("transfer-encoding").is_none(), "send the body with a Content-Length");
    let length = request.header("content-length").map_or(Ok(0), |it| it.trim().parse::<usize>())?;
    ensure!(length <= REQUEST_BYTES_MAX, "the request is too long");
    let Some(body) = received[head_bytes..].get(..length) else { return Ok(None) };
    request.body = body.into();
    Ok(Some(request))
}
