//! The page for people: files without a build step, which load nothing from elsewhere.

use crate::App;
use axum::extract::State;
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, IF_NONE_MATCH,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use sha2::{Digest, Sha256};
use std::sync::Arc;

/// Only what this server sends may run or be asked, and no other site may frame the page.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; frame-ancestors 'none'";

/// Browsers and proxies keep a file for a minute, then ask whether it has changed.
const KEPT: &str = "public, max-age=60";

const HTML: &str = "text/html; charset=utf-8";
const CSS: &str = "text/css; charset=utf-8";
const SCRIPT: &str = "text/javascript; charset=utf-8";

/// A file of the page.
pub struct File {
    /// Where it is.
    pub path: &'static str,
    kind: &'static str,
    text: &'static str,
}

/// All of them.
pub const FILES: &[File] = &[
    File { path: "/", kind: HTML, text: include_str!("index.html") },
    File { path: "/page.css", kind: CSS, text: include_str!("page.css") },
    File { path: "/page.js", kind: SCRIPT, text: include_str!("page.js") },
    File { path: "/account.js", kind: SCRIPT, text: include_str!("account.js") },
    File { path: "/shared.js", kind: SCRIPT, text: include_str!("shared.js") },
    File { path: "/operator", kind: HTML, text: include_str!("operator.html") },
    File { path: "/operator.js", kind: SCRIPT, text: include_str!("operator.js") },
];

impl File {
    /// The file, or 304 for who has it already.
    pub fn answer(&self, asked: &HeaderMap) -> Response {
        let digest = Sha256::digest(self.text);
        let tag =
            format!("\"{}\"", digest[..8].iter().map(|b| format!("{b:02x}")).collect::<String>());
        let kept = asked.get(IF_NONE_MATCH).and_then(|tags| tags.to_str().ok());
        let is_kept = kept.is_some_and(|tags| tags.contains(&tag));
        let headers = [
            (CONTENT_TYPE, self.kind),
            (CONTENT_SECURITY_POLICY, POLICY),
            (X_CONTENT_TYPE_OPTIONS, "nosniff"),
            (CACHE_CONTROL, KEPT),
            (ETAG, &tag),
        ];
        if is_kept {
            (StatusCode::NOT_MODIFIED, headers).into_response()
        } else {
            (headers, self.text).into_response()
        }
    }
}

/// `/demo-members`: API keys with their secrets that the configuration offers to everyone.
pub async fn members(State(app): State<Arc<App>>) -> impl IntoResponse {
    let members = app.trading.as_ref().map(|trading| trading.keys.demo().to_string());
    ([(CONTENT_TYPE, "application/json")], members.unwrap_or_else(|| "[]".into()))
}
