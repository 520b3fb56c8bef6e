//! Keys of the `--accounts` file whose secret anyone can know. A public gateway ignores them.
//!
//! A sample of the manual has its own name in lower case as its secret, and the page offers a key
//! with `demo = true` to everyone.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

/// Keys in one warning.
const NAMES_MAX: usize = 10;

/// The listener for clients is not on loopback, or is behind a proxy.
static IS_PUBLIC: AtomicBool = AtomicBool::new(false);

pub(crate) fn set_public() {
    IS_PUBLIC.store(true, Ordering::Relaxed);
}

pub(super) fn is_public() -> bool {
    IS_PUBLIC.load(Ordering::Relaxed)
}

/// The names of the samples that would work from any address.
#[derive(Default)]
pub(crate) struct Samples(BTreeSet<String>);

impl Samples {
    pub(super) fn add(&mut self, name: &str) {
        self.0.insert(name.into());
    }

    /// A sandbox is for strangers.
    fn are_ignored() -> bool {
        is_public() && !crate::sandbox::is_joined()
    }

    pub(super) fn is_ignored(&self, name: &str) -> bool {
        self.0.contains(name) && Self::are_ignored()
    }

    /// Tells the operator why they do not work.
    pub(crate) fn report(&self) {
        if self.0.is_empty() || !Self::are_ignored() {
            return;
        }
        let names = Vec::from_iter(self.0.iter().take(NAMES_MAX).map(String::as_str)).join(", ");
        let more = if self.0.len() > NAMES_MAX { " and more" } else { "" };
        tracing::warn!(
            "--accounts: this gateway is public, so it ignores the demo keys {names}{more}\n  fix: \
             give them secrets of their own, and an operator's key no `demo`"
        );
    }
}
