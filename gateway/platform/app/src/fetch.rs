//! One short HTTP request to a service on this host or its network, which may be absent.

use std::net::SocketAddr;
use std::time::Duration;
use ureq::http::{Method, Request, StatusCode};

/// Larger than any response to the callers' requests.
const RESPONSE_BYTES_MAX: u64 = 64 * 1024;

/// A service, and how long each request to it may take.
#[derive(Clone, Copy, Debug)]
pub struct Service {
    /// Its HTTP port.
    pub address: SocketAddr,
    /// For the connection and the whole response.
    pub timeout: Duration,
}

impl Service {
    /// The body of a response with status 200. Each header is a name and its value.
    pub fn get(self, path: &str, headers: &[[&str; 2]]) -> Option<String> {
        self.request(Method::GET, path, headers)
    }

    /// The same for a PUT without a body.
    pub fn put(self, path: &str, headers: &[[&str; 2]]) -> Option<String> {
        self.request(Method::PUT, path, headers)
    }

    /// Whether a program of ours says that it is ready.
    pub fn is_ready(self) -> bool {
        self.get("/ready", &[]).is_some()
    }

    fn request(self, method: Method, path: &str, headers: &[[&str; 2]]) -> Option<String> {
        let settings = ureq::Agent::config_builder().timeout_global(Some(self.timeout));
        let agent = settings.proxy(None).max_redirects(0).build().new_agent();
        let mut request =
            Request::builder().method(method).uri(format!("http://{}{path}", self.address));
        for [name, value] in headers {
            request = request.header(*name, *value);
        }
        // An empty body has a length, which the metadata service of AWS requires of a PUT.
        let mut response = agent.run(request.body("").ok()?).ok()?;
        if response.status() != StatusCode::OK {
            return None;
        }
        let body = response.body_mut().with_config().limit(RESPONSE_BYTES_MAX).read_to_string();
        Some(body.ok()?.trim().to_owned())
    }
}
