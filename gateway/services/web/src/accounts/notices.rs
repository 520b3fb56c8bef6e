//! Decisions about a signed request that the engine does not make, shared through the log.
//!
//! An instance sends a notice as a TestRequest, and waits until it is in the log. The first notice
//! or outcome of a request counts on every instance. Next: `outcomes.rs`.

use super::outcomes::Tag;
use admin::{Key, Kind};
use engine::Engine;
use sbe_schemas::header::text;
use serde_json::Value;

/// What an instance has decided.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Notice {
    /// It has rejected the request, for this reason of `rest/rejections.rs`.
    Rejection(u8),
    /// The copy with this random number will send the request. Needed where the engine accepts a
    /// ClOrdID twice.
    Claim(u32),
}

impl Notice {
    /// At most 64 bytes.
    pub(crate) fn test_req_id(self, tag: Tag) -> String {
        match self {
            Self::Rejection(reason) => format!("reject:{reason:x}:{tag}"),
            Self::Claim(copy) => format!("claim:{copy:x}:{tag}"),
        }
    }

    pub(crate) fn parse(test_req_id: &[u8]) -> Option<(Self, Tag)> {
        let (kind, rest) = str::from_utf8(test_req_id).ok()?.split_once(':')?;
        let (number, tag) = rest.split_once(':')?;
        let notice = match kind {
            "reject" => Self::Rejection(u8::from_str_radix(number, 16).ok()?),
            "claim" => Self::Claim(u32::from_str_radix(number, 16).ok()?),
            _ => return None,
        };
        Some((notice, Tag::of_text(tag)?))
    }
}

/// Whether the session with this number has `acts_for_others`. Any session can send a TestRequest.
pub(super) fn is_trusted(engine: &Engine, session: u32) -> bool {
    let session = session.checked_sub(1).and_then(|at| engine.sessions().get(at as usize));
    session.is_some_and(|session| {
        let key = Key::new(Kind::Session, String::from_utf8_lossy(text(&session.comp_id)));
        let entry = engine.admin().catalog.get(key.in_catalog().as_bytes());
        let fields = entry.and_then(|entry| serde_json::from_slice::<Value>(entry.value()).ok());
        fields.is_some_and(|fields| fields["acts_for_others"] == true)
    })
}

#[test]
fn the_longest_notices_fit_a_test_req_id_and_are_read_back() {
    let tag = Tag { id: u128::MAX, expires: 9_999_999_999_999 };
    for notice in [Notice::Rejection(u8::MAX), Notice::Claim(u32::MAX)] {
        let id = notice.test_req_id(tag);
        assert!(id.len() <= 64, "{id}");
        assert_eq!(Notice::parse(id.as_bytes()), Some((notice, tag)));
    }
}
