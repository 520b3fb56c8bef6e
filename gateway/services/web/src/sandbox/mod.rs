//! What differs when `portcullis sandbox` has started this process.
//!
//! An unknown API key is created by the sandbox. Signatures are not checked for the keys that it
//! creates, which are recognised by their public secret, so no key of a real venue is affected.
//! Market data follows the venue's simulated clock. Request timestamps keep the host's.
//! `faults.rs` has what its controls set, and `../sites.rs` keeps other web sites out.

mod faults;

use crate::accounts::keyring::{KeyError, Keyring};
use crate::accounts::keys::Key;
use crate::admission::Pool;
use crate::rest::Call;
use crate::rest::private::Credentials;
use crate::sites;
use app::post::HttpPost;
use axum::http::HeaderMap;
use faults::{Fault, Faults, Setting};
use serde_json::json;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

/// Time for a new key to arrive through the log.
const KEY_TIMEOUT: Duration = Duration::from_secs(10);
const KEY_POLL: Duration = Duration::from_millis(2);

struct Sandbox {
    members: HttpPost,
    log_time_ms: AtomicI64,
    /// It serves other hosts.
    is_public: bool,
    faults: Mutex<Faults>,
    connections: OnceLock<Arc<Pool>>,
}

static SANDBOX: OnceLock<Sandbox> = OnceLock::new();

/// Makes this process part of the sandbox with this control address. It exits when the sandbox
/// closes its standard input.
pub fn join(control: SocketAddr) {
    let members = HttpPost::to(format!("http://{control}/member"));
    let is_public = std::env::var_os("PORTCULLIS_SANDBOX_IS_PUBLIC").is_some();
    let (log_time_ms, faults, connections) = Default::default();
    let sandbox =
        SANDBOX.get_or_init(|| Sandbox { members, log_time_ms, is_public, faults, connections });
    sys::threads::thread::spawn("sandbox", || {
        let lines = std::io::stdin().lines().map_while(Result::ok);
        for setting in lines.map_while(|line| serde_json::from_str(&line).ok()) {
            if matches!(setting, Setting::Disconnect) {
                sandbox.connections.get().into_iter().for_each(|pool| pool.close_all());
            }
            sandbox.faults.lock().unwrap_or_else(PoisonError::into_inner).set(setting);
            println!("applied");
        }
        std::process::exit(0);
    });
}

/// Gives the sandbox the connections that its control `disconnect` closes.
pub(crate) fn attach(connections: &Arc<Pool>) {
    if let Some(sandbox) = SANDBOX.get() {
        sandbox.connections.get_or_init(|| Arc::clone(connections));
    }
}

/// Whether this is a sandbox, and the request may be from a page of another site.
pub(crate) fn is_foreign(headers: &HeaderMap) -> bool {
    SANDBOX.get().is_some_and(|sandbox| sites::is_foreign(headers, sandbox.is_public))
}

/// What the sandbox's controls have set for this request. Outside a sandbox: nothing.
pub(crate) fn fault_of(call: &Call<'_>) -> Fault {
    let Some(sandbox) = SANDBOX.get() else { return Fault::default() };
    let key = match &call.credentials {
        Credentials::Signed { key, .. } => key.as_deref(),
        Credentials::LoggedOn(caller) => Some(&caller.key[..]),
    };
    sandbox.faults.lock().unwrap_or_else(PoisonError::into_inner).take(key, call.method, call.path)
}

/// Waits for the delay of a [`Fault`].
pub(crate) async fn wait(delay: Duration) {
    if !delay.is_zero() {
        tokio::time::sleep(delay).await;
    }
}

pub(crate) fn set_log_time(time_ms: i64) {
    if let Some(sandbox) = SANDBOX.get() {
        sandbox.log_time_ms.store(time_ms, Ordering::Relaxed);
    }
}

/// The venue's time; `None`: this is no sandbox.
pub(crate) fn log_time_ms() -> Option<i64> {
    SANDBOX.get().map(|sandbox| sandbox.log_time_ms.load(Ordering::Relaxed))
}

pub(crate) fn is_joined() -> bool {
    SANDBOX.get().is_some()
}

/// The key with this name. A sandbox creates it if necessary.
pub(crate) fn key(keys: &Keyring, name: &str) -> Result<Arc<Key>, KeyError> {
    let found = keys.get(name);
    let sandbox = SANDBOX.get();
    let (Err(KeyError::Invalid), Some(sandbox)) = (&found, sandbox) else { return found };
    if keys.is_in_catalog(name) {
        return found; // It was suspended or closed.
    }
    tokio::task::block_in_place(|| {
        let deadline = Instant::now() + KEY_TIMEOUT;
        let request = json!({"name": name, "protocol": "web"}).to_string();
        if let Err(error) = sandbox.members.send(&request) {
            // It has rejected. After a timeout it may still create the key.
            if error.contains("400") {
                return found;
            }
            tracing::warn!("the sandbox has not confirmed the API key {name:?}: {error}");
        }
        while !keys.is_in_catalog(name) && Instant::now() < deadline {
            std::thread::sleep(KEY_POLL);
        }
        keys.get(name)
    })
}

/// Whether any signature is accepted for this key.
pub(crate) fn accepts_any_signature(key: &Key) -> bool {
    SANDBOX.get().is_some() && key.has_secret(admin::secrets::SANDBOX_SECRET)
}
