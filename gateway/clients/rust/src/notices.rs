//! Lines for the program's log. The library has no logger, so they wait until they are taken.

use std::collections::VecDeque;

const NOTICES_MAX: usize = 64;

/// A change of a connection or feed, in words.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Notice {
    /// Something is lost, late or rejected.
    pub is_warning: bool,
    /// One line.
    pub text: String,
}

#[derive(Default)]
pub(crate) struct Notices {
    queue: VecDeque<Notice>,
    dropped: u64,
}

impl Notices {
    pub(crate) fn inform(&mut self, text: impl Into<String>) {
        self.push(Notice { is_warning: false, text: text.into() });
    }

    pub(crate) fn warn(&mut self, text: impl Into<String>) {
        self.push(Notice { is_warning: true, text: text.into() });
    }

    pub(crate) fn take(&mut self) -> Option<Notice> {
        match std::mem::take(&mut self.dropped) {
            0 => self.queue.pop_front(),
            count => {
                Some(Notice { is_warning: true, text: format!("{count} notices are left out") })
            }
        }
    }

    pub(crate) fn push(&mut self, notice: Notice) {
        if self.queue.len() == NOTICES_MAX {
            self.queue.pop_front();
            self.dropped += 1;
        }
        self.queue.push_back(notice);
    }
}
