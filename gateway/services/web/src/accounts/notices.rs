//! What instances tell each other about a signed request, through the log.
//!
//! A notice is a `WebNotice`, or in an old log the id of a TestRequest. An instance waits until
//! its decision is in the log, where the first notice or outcome of a request counts.
//! Next: `outcomes.rs`.

use super::outcomes::Tag;
use admin::{Key, Kind};
use codecs::fix::inbound::notices::NOTICE_TAGS;
use engine::Engine;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use serde_json::Value;

/// What an instance says about the request with a tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notice {
    /// It is the next message of the instance's session.
    Request,
    /// It has rejected the request, for this reason of `rest/rejections.rs`.
    Rejection(u8),
    /// The copy with this random number will send the request. Needed where the engine accepts a
    /// ClOrdID twice.
    Claim(u32),
}

impl Notice {
    /// The fields of its Heartbeat.
    pub(super) fn fields(self, tag: Tag) -> impl Iterator<Item = (u16, u64)> {
        let (kind, value) = match self {
            Self::Request => (1, 0),
            Self::Rejection(reason) => (2, reason.into()),
            Self::Claim(copy) => (3, copy.into()),
        };
        let values =
            [kind, value, (tag.id >> 64) as u64, tag.id as u64, tag.expires.unsigned_abs()];
        NOTICE_TAGS.into_iter().zip(values)
    }

    /// The notice in a command of the session with this number.
    pub(super) fn of(engine: &Engine, session: u32, command: &[u8]) -> Option<(Self, Tag)> {
        let Ok((m, ..)) = j::WebNotice::decode(command) else {
            let (test, ..) = j::TestRequest::decode(command).ok()?;
            // A tag counts only before a request for another session.
            let is_believed =
                |(notice, _): &(Self, Tag)| *notice == Self::Request || is_trusted(engine, session);
            return Self::parse(text(&test.test_req_id)).filter(is_believed);
        };
        let notice = match m.kind {
            1 => Self::Request,
            2 => Self::Rejection(m.value.get().try_into().ok()?),
            3 => Self::Claim(m.value.get()),
            _ => return None,
        };
        let id = u128::from(m.request_high.get()) << 64 | u128::from(m.request_low.get());
        Some((notice, Tag { id, expires: m.expires_ms.get().try_into().ok()? }))
    }

    pub(crate) fn parse(test_req_id: &[u8]) -> Option<(Self, Tag)> {
        let parts = Vec::from_iter(str::from_utf8(test_req_id).ok()?.split(':'));
        let (notice, id, expires) = match parts[..] {
            ["request", id, expires] => (Self::Request, id, expires),
            ["reject", reason, id, expires] => {
                (Self::Rejection(u8::from_str_radix(reason, 16).ok()?), id, expires)
            }
            ["claim", copy, id, expires] => {
                (Self::Claim(u32::from_str_radix(copy, 16).ok()?), id, expires)
            }
            _ => return None,
        };
        Some((
            notice,
            Tag { id: u128::from_str_radix(id, 16).ok()?, expires: expires.parse().ok()? },
        ))
    }
}

/// Whether the session with this number has `acts_for_others`. Any session can send a TestRequest.
fn is_trusted(engine: &Engine, session: u32) -> bool {
    let session = session.checked_sub(1).and_then(|at| engine.sessions().get(at as usize));
    session.is_some_and(|session| {
        let key = Key::new(Kind::Session, String::from_utf8_lossy(text(&session.comp_id)));
        let entry = engine.admin().catalog.get(key.in_catalog().as_bytes());
        let fields = entry.and_then(|entry| serde_json::from_slice::<Value>(entry.value()).ok());
        fields.is_some_and(|fields| fields["acts_for_others"] == true)
    })
}

#[test]
fn the_notices_of_old_logs_are_read() {
    let tag = Tag { id: 0xAB, expires: 17 };
    for (text, notice) in [
        ("request:ab:17", Notice::Request),
        ("reject:ff:ab:17", Notice::Rejection(0xFF)),
        ("claim:10:ab:17", Notice::Claim(0x10)),
    ] {
        assert_eq!(Notice::parse(text.as_bytes()), Some((notice, tag)));
    }
}
