//! The HTTP client of the tests: one connection for each request, and every status is a response.

use crate::WAIT_TIMEOUT;
use ureq::http::{HeaderMap, Request};

/// A whole response.
#[derive(Clone, Debug)]
pub struct Response {
    /// The status code.
    pub status: u16,
    /// The body; invalid UTF-8 is replaced.
    pub body: String,
    headers: HeaderMap,
}

impl Response {
    /// The first header with this name.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).map(|value| value.to_str().unwrap())
    }

    /// The body, which must be JSON.
    #[track_caller]
    pub fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.body).expect(&self.body)
    }
}

/// `GET path` from the server at `address`, which must respond.
#[track_caller]
pub fn get(address: &str, path: &str) -> Response {
    try_get(address, path).expect(path)
}

/// The same from a server that may be down.
pub fn try_get(address: &str, path: &str) -> std::io::Result<Response> {
    send(address, "GET", path, &[], "")
}

/// Any request. Redirects are not followed.
pub fn send(
    address: &str,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: &str,
) -> std::io::Result<Response> {
    let agent = ureq::Agent::config_builder()
        .proxy(None)
        .http_status_as_error(false)
        .max_redirects(0)
        .timeout_global(Some(WAIT_TIMEOUT))
        .build()
        .new_agent();
    let mut request = Request::builder().method(method).uri(format!("http://{address}{path}"));
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let sent = match body.is_empty() && !matches!(method, "POST" | "PUT" | "PATCH") {
        true => agent.run(request.body(()).unwrap()),
        false => agent.run(request.body(body).unwrap()),
    };
    let (head, mut body) = sent.map_err(ureq::Error::into_io)?.into_parts();
    let body = body.with_config().read_to_vec().map_err(ureq::Error::into_io)?;
    let body = String::from_utf8_lossy(&body).into_owned();
    Ok(Response { status: head.status.as_u16(), body, headers: head.headers })
}
