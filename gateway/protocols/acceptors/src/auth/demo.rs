//! The secrets of the demo, which the manual publishes. They work only from loopback.

use super::{Proof, Secret};
use sbe_schemas::header::text;

/// The passwords and HMAC keys in the demo's file.
pub const DEMO_SECRETS: [&str; 14] = [
    "client1", "client2", "client3", "client4", "client5", "client6", "client7", "client8", "web1",
    "web2", "binary1", "binary2", "binary3", "binary4",
];

/// Whether a client that has proved its identity has used one, under any CompID.
pub(super) fn is_demo_secret(secret: &Secret, proof: &Proof) -> bool {
    let used = match (secret, proof) {
        (_, Proof::Password { password, .. }) => text(password),
        (Secret::Hmac(key), _) => key,
        _ => return false,
    };
    DEMO_SECRETS.iter().any(|known| known.as_bytes() == used)
}
