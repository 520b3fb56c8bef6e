//! The requests that a lost connection may not have delivered, and whether the newest has its
//! response. The venue takes requests in order, so one response confirms all before it.

use super::REQUEST_BYTES_MAX;
use super::echo::{self, Echo};
use sbe_client::{ENCODING, Request, Width};
use sbe_schemas::header::MessageHeader;
use sbe_schemas::types::RequestHead;
use std::collections::VecDeque;
use std::ops::Range;
use zerocopy::IntoBytes;

/// Requests that are kept although they seem confirmed: a program may use one id twice.
const KEPT_MIN: usize = 4096;
/// Room for a typical request.
const REQUEST_BYTES: usize = 256;
/// A marker whose response was not recognised is replaced after so many further requests.
const MARKER_AGE_MAX: u64 = 1 << 16;

/// An SBE request with its header, and with room for the head that the session sets.
#[derive(Clone, Copy)]
pub struct Encoded<'a>(pub &'a [u8]);

impl Encoded<'_> {
    /// The length of header and head.
    pub const BYTES_MIN: usize = size_of::<MessageHeader>() + size_of::<RequestHead>();
}

impl Request for Encoded<'_> {
    fn append(&self, head: RequestHead, width: Width, out: &mut Vec<u8>) {
        match width {
            Width::Narrow => out.extend((self.0.len() as u16 + 4).to_le_bytes()),
            Width::Wide => out.extend((self.0.len() as u32 + 6).to_le_bytes()),
        }
        out.extend(ENCODING.to_le_bytes());
        out.extend(&self.0[..size_of::<MessageHeader>()]);
        out.extend(head.as_bytes());
        out.extend(&self.0[Self::BYTES_MIN..]);
    }
}

#[derive(Clone, Copy)]
pub(super) struct Kept {
    pub(super) number: u64,
    /// It is repeated before this steady time; `u64::MAX`: always.
    pub(super) expires_at: u64,
    /// The bytes of all requests before it.
    offset: usize,
    length: usize,
}

pub(super) struct History {
    requests: VecDeque<Kept>,
    bytes: VecDeque<u8>,
    /// The venue has the requests up to this number.
    confirmed: u64,
    newest: Option<(u64, Echo)>,
    /// An earlier request, so that a pipeline that never empties is confirmed too.
    marker: Option<(u64, Echo)>,
}

impl History {
    pub(super) fn new() -> Self {
        Self {
            requests: VecDeque::with_capacity(2 * KEPT_MIN),
            bytes: VecDeque::with_capacity(KEPT_MIN * REQUEST_BYTES),
            confirmed: 0,
            newest: None,
            marker: None,
        }
    }

    pub(super) fn push(&mut self, number: u64, message: &[u8], expires_at: u64) {
        while self.requests.len() >= KEPT_MIN
            && self.requests[0].number <= self.confirmed
            && let Some(oldest) = self.requests.pop_front()
        {
            self.bytes.drain(..oldest.length);
        }
        let offset = self.requests.back().map_or(0, |newest| newest.offset + newest.length);
        self.requests.push_back(Kept { number, expires_at, offset, length: message.len() });
        self.bytes.extend(message);
        self.newest = echo::of_request(message).map(|echo| (number, echo));
        if self
            .marker
            .is_none_or(|(marked, _)| marked <= self.confirmed || number > marked + MARKER_AGE_MAX)
        {
            self.marker = self.newest;
        }
    }

    pub(super) fn on_response(&mut self, echo: &Echo) {
        // The older one first, in case both have this id.
        let mut awaited = [self.marker, self.newest].into_iter().flatten();
        if let Some((number, _)) =
            awaited.find(|(number, id)| *number > self.confirmed && id == echo)
        {
            self.confirmed = number;
        }
    }

    pub(super) fn confirm(&mut self, number: u64) {
        self.confirmed = self.confirmed.max(number);
    }

    /// The venue has exactly the requests up to this number.
    pub(super) fn on_established(&mut self, last_taken: u64) {
        self.confirmed = last_taken;
    }

    pub(super) fn is_settled(&self) -> bool {
        self.requests.back().is_none_or(|newest| newest.number <= self.confirmed)
    }

    /// Calls `each` with the requests that have these numbers.
    pub(super) fn for_each_in(&self, numbers: Range<u64>, mut each: impl FnMut(&[u8])) {
        let first = self.requests.partition_point(|kept| kept.number < numbers.start);
        let mut message = [0; REQUEST_BYTES_MAX];
        for kept in self.requests.range(first..).take_while(|kept| kept.number < numbers.end) {
            let start = kept.offset - self.requests[0].offset;
            let bytes = self.bytes.range(start..start + kept.length);
            message.iter_mut().zip(bytes).for_each(|(to, from)| *to = *from);
            each(&message[..kept.length]);
        }
    }

    /// The requests after a number, with their bytes.
    pub(super) fn after(&mut self, number: u64) -> impl Iterator<Item = (Kept, &[u8])> {
        let mut rest: &[u8] = self.bytes.make_contiguous();
        let all = self
            .requests
            .iter()
            .map(move |kept| (*kept, rest.split_off(..kept.length).expect("its bytes are kept")));
        all.filter(move |(kept, _)| kept.number > number)
    }
}
