//! Lines for the program's log.

use crate::boundary::terminated;
use std::ffi::c_char;
use venue_client::Notice;

/// A change of a connection or feed, in words. The last 64 are kept.
#[repr(C)]
pub struct pc_notice {
    /// Something is lost, late or rejected.
    pub is_warning: bool,
    /// One line.
    pub text: [c_char; 255],
}

impl pc_notice {
    pub(crate) fn of(notice: &Notice) -> Self {
        Self { is_warning: notice.is_warning, text: terminated(notice.text.as_bytes()) }
    }
}
