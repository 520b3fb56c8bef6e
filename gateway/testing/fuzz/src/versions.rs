//! A client of any FIX version, through translation, connection and engine.

use super::venue::{Responses, commands_of, logged_on_in, responses_to, same};
use codecs::fix::frame::checksum;
use codecs::fix::versions::FixVersion;

/// Runs pieces as in [`super::connection`] in FIX 4.2 and 5.0 SP2. Besides the properties of that
/// function, the translation allocates nothing, and every response fits into its buffer.
pub fn other_versions(pieces: &[u8]) {
    for version in [FixVersion::Fix42, FixVersion::Fix50Sp2] {
        let piece = |piece: &[u8]| {
            piece.strip_prefix(b"m").map_or(piece.to_vec(), |body| framed_in(version, body))
        };
        let bytes: Vec<u8> = pieces.split(|byte| *byte == 0).flat_map(piece).collect();
        let [whole, in_pieces] = [usize::MAX, 7].map(|piece| {
            commands_of(
                &bytes,
                |shared, ring| logged_on_in(version, shared, ring),
                |_| piece,
                |_| true,
            )
        });
        same(&in_pieces, &whole, "in pieces");
        responses_to(version, &whole.slots);
    }
}

/// Sends `bytes` to a new venue, after a Logon.
pub fn converse(version: FixVersion, bytes: &[u8]) -> Responses {
    let made = commands_of(
        bytes,
        |shared, ring| logged_on_in(version, shared, ring),
        |_| usize::MAX,
        |_| true,
    );
    responses_to(version, &made.slots)
}

/// Adds the frame of a version to `body`.
pub fn framed_in(version: FixVersion, body: &[u8]) -> Vec<u8> {
    let begin = match version {
        FixVersion::Fix44 => "FIX.4.4",
        FixVersion::Fix42 => "FIX.4.2",
        FixVersion::Fix50Sp2 => "FIXT.1.1",
    };
    let mut bytes = [format!("8={begin}\x019={}\x01", body.len()).as_bytes(), body].concat();
    bytes.extend(format!("10={:03}\x01", checksum(&bytes)).bytes());
    bytes
}
