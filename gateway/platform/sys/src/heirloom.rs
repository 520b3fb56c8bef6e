//! The one descriptor that survives [`crate::host::start_again`].

use std::os::fd::{AsRawFd, FromRawFd, OwnedFd, RawFd};
use std::process::Command;
use std::sync::{Arc, Mutex, Once, PoisonError, Weak};

use rustix::io::{FdFlags, fcntl_setfd};

/// The process id, the descriptor and its label. A child process has another id.
const VARIABLE: &str = "PORTCULLIS_HEIRLOOM";

static NEWEST: Mutex<Weak<(OwnedFd, u32)>> = Mutex::new(Weak::new());

/// A descriptor, and a number that tells the next process what it is.
pub struct Heirloom(Arc<(OwnedFd, u32)>);

impl Heirloom {
    /// The next process gets this one, unless it is dropped before.
    pub fn new(descriptor: OwnedFd, label: u32) -> Self {
        let shared = Arc::new((descriptor, label));
        *NEWEST.lock().unwrap_or_else(PoisonError::into_inner) = Arc::downgrade(&shared);
        Self(shared)
    }

    /// What the previous process has left. Only the first call returns it.
    pub fn inherit() -> Option<Self> {
        static TAKEN: Once = Once::new();
        let mut inherited = None;
        TAKEN.call_once(|| inherited = Self::from_environment());
        inherited
    }

    fn from_environment() -> Option<Self> {
        let text = std::env::var(VARIABLE).ok()?;
        let own = text.strip_prefix(&format!("{} ", std::process::id()))?;
        let (number, label) = own.split_once(' ')?;
        let number: RawFd = number.parse().ok()?;
        // WHY: an inherited descriptor is only a number.
        // SAFETY: `bequeath` has kept it open for this process, and it is taken once.
        let descriptor = unsafe { OwnedFd::from_raw_fd(number) };
        fcntl_setfd(&descriptor, FdFlags::CLOEXEC).ok()?;
        Some(Self::new(descriptor, label.parse().ok()?))
    }

    /// The descriptor.
    pub fn descriptor(&self) -> &OwnedFd {
        &self.0.0
    }

    /// Its label.
    pub fn label(&self) -> u32 {
        self.0.1
    }
}

/// Leaves the heirloom, if there is one, to the program that replaces this process.
pub(crate) fn bequeath(successor: &mut Command) {
    successor.env_remove(VARIABLE);
    let Some(newest) = NEWEST.lock().unwrap_or_else(PoisonError::into_inner).upgrade() else {
        return;
    };
    let (descriptor, label) = &*newest;
    if fcntl_setfd(descriptor, FdFlags::empty()).is_ok() {
        let number = descriptor.as_raw_fd();
        successor.env(VARIABLE, format!("{} {number} {label}", std::process::id()));
    }
    std::mem::forget(newest); // Another thread must not close it now.
}
