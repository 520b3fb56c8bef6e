//! The connections with a waiting read, lowest priority first. A lone one passes no heap.

use super::Priority;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Waiting {
    pub(super) priority: Priority,
    pub(super) slot: u16,
}

pub(super) struct WaitingLine {
    /// `None`: nobody waits.
    first: Option<Waiting>,
    others: BinaryHeap<Reverse<Waiting>>,
}

impl WaitingLine {
    pub(super) fn new(slots: usize) -> Self {
        Self { first: None, others: BinaryHeap::with_capacity(slots) }
    }

    pub(super) fn first(&self) -> Option<&Waiting> {
        self.first.as_ref()
    }

    /// The first one, the second, and a candidate for the third.
    pub(super) fn upcoming(&self) -> impl Iterator<Item = &Waiting> {
        let others = self.others.as_slice().iter().map(|Reverse(waiting)| waiting);
        self.first.iter().chain(others.take(2))
    }

    #[inline]
    pub(super) fn push(&mut self, waiting: Waiting) {
        match self.first {
            None => self.first = Some(waiting),
            Some(first) => {
                self.first = Some(first.min(waiting));
                self.others.push(Reverse(first.max(waiting)));
            }
        }
    }

    #[inline]
    pub(super) fn pop(&mut self) -> Option<Waiting> {
        let next = self.others.pop().map(|Reverse(waiting)| waiting);
        std::mem::replace(&mut self.first, next)
    }

    /// Keeps those for which `keep` holds. It may change their priority.
    pub(super) fn retain_mut(&mut self, mut keep: impl FnMut(&mut Waiting) -> bool) {
        let mut all = std::mem::take(&mut self.others).into_vec();
        all.extend(self.first.take().map(Reverse));
        all.retain_mut(|Reverse(waiting)| keep(waiting));
        self.others = all.into();
        self.pop();
    }
}
