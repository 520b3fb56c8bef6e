//! Reads keys from the environment, files, systemd credentials or the configuration itself.

use crate::redaction::shown_place;
use std::path::Path;
use sys::bounded_read::{SMALL_FILE_BYTES_MAX, read_at_most};
use sys::tcp::encrypted::SharedKey;

/// The key of the log stream opens the whole exchange for reading.
const LOG_KEY_BYTES_MIN: usize = 16;

/// Reads the key at a place that a configuration or an option names: `env:NAME`, `file:PATH`,
/// `credential:NAME` for one of systemd's, or `text:KEY`. White space at the end of a text is left
/// out; a file of random bytes is taken as it is. `None`: there is no key of `least` bytes.
pub fn key_at(place: &str, least: usize) -> Option<Vec<u8>> {
    let key = match place.split_once(':')? {
        ("env", name) => std::env::var_os(name).map(|key| key.into_encoded_bytes()),
        ("file", path) => read_at_most(Path::new(path), SMALL_FILE_BYTES_MAX).ok(),
        ("credential", name) => {
            let folder = std::env::var_os("CREDENTIALS_DIRECTORY")?;
            read_at_most(&Path::new(&folder).join(name), SMALL_FILE_BYTES_MAX).ok()
        }
        ("text", key) => Some(key.as_bytes().to_vec()),
        _ => None,
    };
    key.map(without_line_end).filter(|key| key.len() >= least)
}

/// Removes the white space after a key that is text.
pub fn without_line_end(key: Vec<u8>) -> Vec<u8> {
    if is_text(&key) { key.trim_ascii_end().to_vec() } else { key }
}

fn is_text(key: &[u8]) -> bool {
    key.iter().all(|byte| matches!(byte, b' '..=b'~' | b'\t'..=b'\r'))
}

/// The key of a log stream, for both of its ends.
///
/// # Errors
/// There is no key at this place; says what to do.
pub fn log_stream_key(place: &str) -> Result<SharedKey, [String; 2]> {
    let key = key_at(place, LOG_KEY_BYTES_MIN).map(|key| SharedKey::new(&key));
    key.ok_or_else(|| no_log_key(place))
}

/// Keys of a log stream, one per line. A file of random bytes is one key.
///
/// # Errors
/// There is no key at this place, or one is too short; says what to do.
pub fn log_stream_keys(place: &str) -> Result<Vec<SharedKey>, [String; 2]> {
    let content = key_at(place, LOG_KEY_BYTES_MIN).ok_or_else(|| no_log_key(place))?;
    if !is_text(&content) {
        return Ok(vec![SharedKey::new(&content)]);
    }
    let lines = content.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii_end);
    let key = |line: &[u8]| (line.len() >= LOG_KEY_BYTES_MIN).then(|| SharedKey::new(line));
    lines.filter(|line| !line.is_empty()).map(key).collect::<Option<_>>().ok_or_else(|| {
        let place = shown_place(place);
        let problem = format!("a line at {place} has fewer than {LOG_KEY_BYTES_MIN} bytes");
        [problem, "write one key per line, from `openssl rand -hex 32`".into()]
    })
}

fn no_log_key(place: &str) -> [String; 2] {
    [
        format!("there is no key of {LOG_KEY_BYTES_MIN} bytes or more at {}", shown_place(place)),
        "write env:NAME or file:PATH, and give both hosts the same key, for example from \
             `openssl rand -hex 32`; text:KEY is for tests"
            .into(),
    ]
}

/// An Ed25519 public key from 64 hexadecimal digits.
pub fn public_key(hexadecimal: &str) -> Option<ed25519_dalek::VerifyingKey> {
    let mut bytes = [0; 32];
    hex::decode_to_slice(hexadecimal, &mut bytes).ok()?;
    ed25519_dalek::VerifyingKey::from_bytes(&bytes).ok()
}
