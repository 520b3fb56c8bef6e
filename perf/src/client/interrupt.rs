//! Ctrl-C ends a run in good order. A second one ends the process.

use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::flag::{register, register_conditional_default};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

static IS_REQUESTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// From now on, the signals only set [`is_requested`].
pub(crate) fn catch() -> std::io::Result<()> {
    register_conditional_default(SIGINT, Arc::clone(&IS_REQUESTED))?;
    for signal in [SIGINT, SIGTERM, SIGHUP] {
        register(signal, Arc::clone(&IS_REQUESTED))?;
    }
    Ok(())
}

pub(crate) fn is_requested() -> bool {
    IS_REQUESTED.load(Ordering::Relaxed)
}
