//! The trading page and the operator console (docs/web-pages.md): ES modules without a build step,
//! which load nothing from elsewhere.
//!
//! | | |
//! | --- | --- |
//! | `index.html`, `page.js`, `account.js`, `trading/` | the trading page, a client of the REST API and streams |
//! | `operator.html`, `operator.js`, `console/` | the operator console, a client of the admin API |
//! | `page.css`, `shared.js`, `common/` | what both use |

use crate::App;
use axum::extract::State;
use axum::http::header::{
    AUTHORIZATION, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, IF_NONE_MATCH,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Json, Router};
use sha2::{Digest, Sha256};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

/// Only what this server sends may run or be asked, and no other site may frame the page.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; frame-ancestors 'none'";

/// Browsers and proxies keep a file for a minute, then ask whether it has changed.
const KEPT: &str = "public, max-age=60";

const HTML: &str = "text/html; charset=utf-8";
const CSS: &str = "text/css; charset=utf-8";
const SVG: &str = "image/svg+xml";
const SCRIPT: &str = "text/javascript; charset=utf-8";

/// A file of the page.
pub struct File {
    /// Where it is.
    pub path: &'static str,
    kind: &'static str,
    text: &'static str,
}

/// The two documents, and these files under their own names.
macro_rules! files {
    ($($kind:ident: $($name:literal)*;)*) => {
        &[
            File { path: "/", kind: HTML, text: include_str!("index.html") },
            File { path: "/operator", kind: HTML, text: include_str!("operator.html") },
            $($(File { path: concat!("/", $name), kind: $kind, text: include_str!($name) },)*)*
        ]
    };
}

/// All of them.
pub(crate) const FILES: &[File] = files! {
    CSS:
        "page.css" "console/console.css" "trading/trading.css";
    SVG: "icon.svg";
    SCRIPT:
        "account.js" "operator.js" "page.js" "shared.js" "common/canvas.js" "common/decimal.js"
        "common/dialog.js" "common/rest.js" "common/table.js" "common/tabs.js" "common/theme.js"
        "common/time-axis.js" "common/time.js" "common/toast.js" "console/api.js"
        "console/changes.js" "console/line-chart.js" "console/list.js" "console/login.js"
        "console/monitor.js" "console/router.js" "console/widgets.js" "trading/activity.js"
        "trading/amend.js" "trading/book-panel.js" "trading/book.js" "trading/candle-painter.js"
        "trading/candles.js" "trading/chart-panel.js" "trading/depth-chart.js" "trading/events.js"
        "trading/gestures.js" "trading/header.js" "trading/instrument.js" "trading/login.js"
        "trading/market.js" "trading/order-draft.js" "trading/orders.js" "trading/price-chart.js"
        "trading/search.js" "trading/tape.js" "trading/ticket.js" "console/forms/controls.js"
        "console/forms/credentials.js" "console/forms/entity.js" "console/forms/flow.js"
        "console/forms/ledger.js" "console/forms/market.js" "console/forms/participants.js"
        "console/views/accounts.js" "console/views/audit.js" "console/views/command-line.js"
        "console/views/funds.js" "console/views/instruments.js" "console/views/keys.js"
        "console/views/members.js" "console/views/message-log.js" "console/views/orders.js"
        "console/views/overview.js" "console/views/sessions.js" "console/views/settings.js"
        "console/views/trades.js" "console/views/approvals.js" "trading/price-guard.js"
        "trading/history.js" "trading/own-fills.js" "trading/history-export.js"
        "trading/history-bar.js" "trading/shortcuts.js" "common/focus.js" "trading/listing.js"
        "console/views/order-search.js" "console/views/order.js"
        "console/views/account-activity.js" "console/partitions.js" "trading/balances.js" "trading/next-phase.js"
        "console/problems.js" "console/schedule.js" "console/forms/schedule.js"
        "console/forms/schedule-row.js" "console/forms/rows.js" "console/fees.js"
        "console/forms/fees.js" "console/holidays.js" "console/forms/holidays.js"
        "trading/order-news.js" "trading/order-text.js" "console/status.js";
};

/// The admin token of a demo.
static DEMO_TOKEN: OnceLock<String> = OnceLock::new();

/// Both pages.
pub(crate) fn router() -> Router<Arc<App>> {
    routes(FILES.iter())
}

/// Only the operator console, for the admin listener.
pub(crate) fn console_router() -> Router<Arc<App>> {
    let files = FILES.iter().filter(|file| file.path != "/");
    routes(files).route("/", get(|| async { Redirect::temporary("/operator") }))
}

fn routes(files: impl Iterator<Item = &'static File>) -> Router<Arc<App>> {
    files.fold(Router::new(), |router, file| {
        router
            .route(file.path, get(move |headers: HeaderMap| async move { file.respond(&headers) }))
    })
}

/// Makes the console offer this admin token to every visitor. Only the first call has an effect.
pub fn offer_admin_token(token: String) {
    DEMO_TOKEN.get_or_init(|| token);
}

/// The listener is meant to be reached from other hosts.
static IS_PUBLIC: AtomicBool = AtomicBool::new(false);

pub(crate) fn offer_token_under_any_name() {
    IS_PUBLIC.store(true, Ordering::Relaxed);
}

/// Whether another site asks for the offered token, or uses it: that of `portcullis demo` is known.
pub(crate) fn is_foreign_use_of_token(path: &str, headers: &HeaderMap) -> bool {
    let Some(token) = DEMO_TOKEN.get() else { return false };
    let credentials = headers.get(AUTHORIZATION).map(|it| String::from_utf8_lossy(it.as_bytes()));
    let has_token = credentials.is_some_and(|text| text.contains(token));
    let concerns_token = has_token || path == "/admin/demo-token";
    concerns_token && crate::sites::is_foreign(headers, IS_PUBLIC.load(Ordering::Relaxed))
}

/// `/admin/demo-token`: the offered token, or null. Its absence tells the console that the admin
/// API is on another listener.
pub(crate) async fn demo_token() -> impl IntoResponse {
    ([(CACHE_CONTROL, "no-store")], Json(DEMO_TOKEN.get()))
}

impl File {
    /// The file, or 304 for who has it already.
    pub fn respond(&self, request: &HeaderMap) -> Response {
        let digest = Sha256::digest(self.text);
        let tag = format!("\"{}\"", hex::encode(&digest[..8]));
        let kept = request.get(IF_NONE_MATCH).and_then(|tags| tags.to_str().ok());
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
    let members = app.lead().trading.as_ref().map(|trading| trading.keys.demo().to_string());
    ([(CONTENT_TYPE, "application/json")], members.unwrap_or_else(|| "[]".into()))
}
