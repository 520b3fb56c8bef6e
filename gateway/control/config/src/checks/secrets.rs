//! Secrets of sessions: the hash of a password in the file, or a key that is stored elsewhere.

use crate::{Config, ConfigError, Label, LogStream, Session, SessionProtocol};
use acceptors::auth::Secret;
use app::keys::{key_at, log_stream_key, log_stream_keys, public_key};
use app::redaction::shown_place;
use argon2::password_hash::phc::PasswordHash;
use sys::tcp::encrypted::SharedKey;

/// Shorter keys can be guessed.
pub const KEY_BYTES_MIN: usize = 7;

impl Config {
    /// The member key of `[log_stream]`, which also accepts its `accepted_keys`.
    ///
    /// # Errors
    /// Any key of the table is not at its place.
    pub fn log_stream_key(&self, table: &LogStream) -> Result<SharedKey, ConfigError> {
        let read = |name: &str, place: &str| {
            log_stream_key(place).map_err(|[problem, fix]| self.error(name, problem, &fix))
        };
        let mut key = read("log_stream.key", &table.key)?;
        for place in &table.accepted_keys {
            key = key.accepting(&read("log_stream.accepted_keys", place)?);
        }
        self.read_keys(table).map(|_| key)
    }

    /// The read-only keys of `[log_stream]`.
    pub fn read_keys(&self, table: &LogStream) -> Result<Vec<SharedKey>, ConfigError> {
        let keys: Result<Vec<_>, _> =
            table.read_keys.iter().map(|at| log_stream_keys(at)).collect();
        keys.map(|keys| keys.concat())
            .map_err(|[problem, fix]| self.error("log_stream.read_keys", problem, &fix))
    }

    /// Checks that a session has the secret of its protocol, and no other.
    pub(crate) fn check_secret(&self, n: impl Label, s: &Session) -> Result<(), ConfigError> {
        let wrong = |name: &str, problem: &str, fix: &str| {
            Err(self.error(format!("session[{n}].{name}"), problem, fix))
        };
        match (s.protocol, &s.password_hash, &s.hmac_key, &s.ed25519_key) {
            _ if s.customers => Ok(()), // It never logs on.
            (SessionProtocol::Fix, Some(hash), None, None) => {
                if !is_place(hash) && !is_usable(hash) {
                    let fix = "make one with `portcullis hash-password`";
                    return wrong("password_hash", "not a whole Argon2 hash", fix);
                }
                Ok(())
            }
            (SessionProtocol::Fix, None, None, None) => {
                let fix = "make one with `portcullis hash-password`, or set ed25519_key";
                wrong("password_hash", "missing", fix)
            }
            (_, None, None, Some(key)) => match public_key(key) {
                Some(_) => Ok(()),
                None => {
                    let fix = "write the 32 bytes of the public key as 64 hexadecimal digits";
                    wrong("ed25519_key", "not an Ed25519 public key", fix)
                }
            },
            (SessionProtocol::Fix, ..) => {
                let fix =
                    "set password_hash or ed25519_key and nothing else, or protocol = \"sbe\"";
                wrong("protocol", "FIX sessions log on with a password or an Ed25519 key", fix)
            }
            (SessionProtocol::Sbe, None, Some(place), None) => match place.split_once(':') {
                _ if is_place(place) => Ok(()),
                Some(("text", key)) if key.len() >= KEY_BYTES_MIN => Ok(()),
                _ => wrong(
                    "hmac_key",
                    "the location of the key is missing",
                    "write env:NAME, file:PATH or credential:NAME; text:KEY (7 characters or more) only \
                     for tests",
                ),
            },
            (SessionProtocol::Sbe, ..) => {
                let fix = "set either hmac_key or ed25519_key, and remove password_hash";
                wrong("protocol", "SBE sessions sign with one key", fix)
            }
        }
    }

    /// The secret of the session in the `n`th table, read from its configured place.
    pub(crate) fn secret_of(&self, n: usize) -> Result<Secret, ConfigError> {
        let s = &self.session[n];
        self.check_secret(n, s)?;
        if let Some(hash) = &s.password_hash {
            let found = match is_place(hash) {
                true => key_at(hash, 1).and_then(|hash| String::from_utf8(hash).ok()),
                false => Some(hash.clone()),
            };
            let Some(password_hash) = found.filter(|hash| is_usable(hash)) else {
                return Err(self.error(
                    format!("session[{n}].password_hash"),
                    format!("there is no Argon2 hash at {}", shown_place(hash)),
                    "write what `portcullis hash-password` prints there, for the user that runs \
                     portcullis",
                ));
            };
            return Ok(Secret::Password { username: s.username.clone(), password_hash });
        }
        if let Some(key) = s.ed25519_key.as_deref().and_then(public_key) {
            return Ok(Secret::Ed25519(key));
        }
        let place = s.hmac_key.as_deref().unwrap_or_default();
        match key_at(place, KEY_BYTES_MIN) {
            Some(key) => Ok(Secret::Hmac(key)),
            None => Err(self.error(
                format!("session[{n}].hmac_key"),
                format!("there is no key of 7 bytes or more at {}", shown_place(place)),
                "set the variable, or write the file, for the user that runs portcullis",
            )),
        }
    }
}

/// Whether the text says where a secret is, instead of being one.
pub fn is_place(text: &str) -> bool {
    let place = text.split_once(':');
    place.is_some_and(|(kind, rest)| {
        ["env", "file", "credential"].contains(&kind) && !rest.is_empty()
    })
}

pub(crate) fn is_usable(hash: &str) -> bool {
    PasswordHash::new(hash).is_ok_and(|hash| {
        let algorithm = hash.algorithm.as_str();
        ["argon2id", "argon2i", "argon2d"].contains(&algorithm)
            && hash.salt.is_some()
            && hash.hash.is_some()
    })
}
