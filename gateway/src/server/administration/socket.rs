//! The operator's Unix socket in the data directory, which only its owner can open.
//!
//! A connection carries one line, a request in JSON or plain words, and gets one line of JSON.

use admin::Response;
use admin::client::REQUEST_BYTES_MAX;
use anyhow::Context;
use app::operator::{COMMAND_TIMEOUT, SOCKET};
use sbe_schemas::types::AdminResult;
use serde_json::{Value, json};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use sys::local::LocalListener;
use sys::threads::pulse::Pulse;
use sys::threads::thread::spawn;
use sys::timeouts::with_slack;

/// Further connections wait in the kernel's backlog.
const CONNECTIONS_MAX: usize = 32;
const ACCEPT_RETRY: Duration = Duration::from_millis(1);
/// Interval at which the thread checks for a stop.
const STOP_INTERVAL: Duration = Duration::from_millis(100);

/// # Errors
/// The socket cannot be created there.
pub(crate) fn listen(data: &Path) -> anyhow::Result<LocalListener> {
    let path = data.join(SOCKET);
    LocalListener::open(&path)
        .with_context(|| format!("{}: cannot listen for the operator", path.display()))
}

/// Serves each connection on a thread of its own, until `stop` is set.
pub(crate) fn serve(
    listener: &LocalListener,
    stop: &AtomicBool,
    respond: impl Fn(&str) -> Value + Send + Sync + 'static,
) {
    let respond = Arc::new(respond);
    let pulse = Pulse::start();
    while !stop.load(Ordering::Acquire) {
        pulse.beat();
        if !listener.wait(STOP_INTERVAL) {
            continue;
        }
        let has_room = Arc::strong_count(&respond) <= CONNECTIONS_MAX;
        let Some(mut stream) =
            has_room.then(|| listener.accept(with_slack(COMMAND_TIMEOUT))).flatten()
        else {
            std::thread::sleep(ACCEPT_RETRY);
            continue;
        };
        let respond = Arc::clone(&respond);
        spawn("admin request", move || {
            let request = stream.read_request(REQUEST_BYTES_MAX);
            let request_bytes = request.as_ref().map_or(0, String::len);
            let text = request.map_or_else(invalid, |line| respond(&line)).to_string();
            release_memory_after(request_bytes + text.len());
            let _ = stream.write_line(&text); // The caller may have left.
        });
    }
}

/// Parsed JSON takes many times the size of its text. Call this when it has been dropped.
pub(super) fn release_memory_after(text_bytes: usize) {
    const LARGE_BYTES: usize = 256 << 10;
    if text_bytes >= LARGE_BYTES {
        sys::huge::release_free_memory();
    }
}

pub(super) fn invalid(error: impl ToString) -> Value {
    json!(Response::rejected(AdminResult::Invalid, error))
}
