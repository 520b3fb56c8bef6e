//! Memory for the recent batches of `entries.rs`.
//!
//! On the heap they would cause a page fault for every 4 KiB, until the window is full. A chunk is
//! populated in the background while the previous one fills, and reused once its batches are gone.

use bytes::{Bytes, BytesMut};
use std::collections::VecDeque;
use sys::populate::allocations_of;

pub struct Chunks {
    chunk_bytes: usize,
    filling: BytesMut,
    next: BytesMut,
    /// Oldest first.
    full: VecDeque<BytesMut>,
}

impl Chunks {
    /// No batch may exceed `chunk_bytes`.
    pub fn new(chunk_bytes: usize) -> Self {
        let filling = allocate(chunk_bytes);
        let next = allocate(chunk_bytes);
        Self { chunk_bytes, filling, next, full: VecDeque::new() }
    }

    pub fn copy(&mut self, batch: &[u8]) -> Bytes {
        if self.filling.capacity() < batch.len() {
            let is_free = self.full.front_mut().is_some_and(|it| it.try_reclaim(self.chunk_bytes));
            let reused = if is_free { self.full.pop_front() } else { None };
            let next = reused.unwrap_or_else(|| allocate(self.chunk_bytes));
            let filling = std::mem::replace(&mut self.next, next);
            self.full.push_back(std::mem::replace(&mut self.filling, filling));
        }
        self.filling.extend_from_slice(batch);
        self.filling.split().freeze()
    }

    /// The number of chunks that wait for their batches to go.
    pub fn full_count(&self) -> usize {
        self.full.len()
    }
}

fn allocate(bytes: usize) -> BytesMut {
    allocations_of(|| BytesMut::with_capacity(bytes))
}
