//! `snapshot verify`: reads the whole message stores, up to the state of a snapshot.
//!
//! Later messages need no check, because a start writes them again.

use engine::Engine;
use sbe_schemas::header::text;
use serde::Serialize;
use std::path::Path;
use std::{fmt, io};
use storage::derived::message_store::{MessageStoreId, MessageStores};

/// The damaged or missing messages of one message store.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct DamagedReports {
    comp_id: String,
    session: u32,
    generation: u32,
    first: u64,
    last: u64,
    count: u64,
}

pub(super) fn find(data: &Path, engine: &Engine) -> io::Result<Vec<DamagedReports>> {
    let mut stores = MessageStores::new(data);
    let mut found = Vec::new();
    for (session, state) in (1..).zip(engine.sessions()).filter(|(_, it)| it.has_message_store()) {
        let generation = state.generation;
        let ranges =
            stores.damaged_ranges(MessageStoreId { session, generation }, state.next_out - 1)?;
        let (Some(first), Some(last)) = (ranges.first(), ranges.last()) else { continue };
        found.push(DamagedReports {
            comp_id: String::from_utf8_lossy(text(&state.comp_id)).into_owned(),
            session,
            generation,
            first: *first.start(),
            last: *last.end(),
            count: ranges.iter().map(|range| range.end() + 1 - range.start()).sum(),
        });
    }
    Ok(found)
}

impl fmt::Display for DamagedReports {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { comp_id, session, generation, first, last, count } = self;
        write!(
            f,
            "sessions/{session}/{generation}.*: DAMAGED: session {comp_id} lacks {count} of its \
             messages {first} to {last}. The venue starts without them: docs/troubleshooting.md"
        )
    }
}
