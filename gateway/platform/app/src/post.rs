//! Sends JSON to a program on this host or its network, over HTTP.

use std::fmt;
use std::time::Duration;
use sys::timeouts::with_slack;

/// Longest time for one request and its response.
const TIMEOUT: Duration = Duration::from_secs(2);

/// An address that takes JSON.
pub struct HttpPost {
    agent: ureq::Agent,
    url: String,
}

impl HttpPost {
    /// `url` begins with `http://`. Nothing is sent yet.
    pub fn to(url: String) -> Self {
        let settings =
            ureq::Agent::config_builder().timeout_global(Some(with_slack(TIMEOUT))).proxy(None);
        Self { agent: settings.build().new_agent(), url }
    }

    /// Sends `json` and waits for the response.
    ///
    /// # Errors
    /// Nobody responds, or with a status that is no success.
    pub fn send(&self, json: &str) -> Result<(), String> {
        let request = self.agent.post(&self.url).header("Content-Type", "application/json");
        request.send(json).map(|_| ()).map_err(|error| error.to_string())
    }
}

impl fmt::Display for HttpPost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&crate::redaction::shown_url(&self.url))
    }
}
