//! Replaces the secrets in a command by their stored form, before anything else sees it.

use admin::command::Command;
use admin::entity::{CREDENTIALS, REDACTED};
use admin::secrets::{SecretsKey, fingerprint, sha256, token_hash};
use admin::{Fields, Key, Kind, Problem};
use argon2::{Argon2, PasswordHasher};
use config::{KEY_BYTES_MIN, is_place};
use serde_json::Value;

/// Passwords in one request. Each takes some 20 ms to hash.
const PASSWORDS_MAX: usize = 200;

pub(super) struct Protector<'a> {
    key: Option<&'a SecretsKey>,
    /// Salts derive from it, so that a retry is the same command.
    request_id: &'a str,
    passwords: usize,
    problems: Vec<Problem>,
}

impl<'a> Protector<'a> {
    /// Afterwards `command` has no secret in a credential field, even if there are problems.
    pub(super) fn protect(
        command: &mut Command,
        key: Option<&'a SecretsKey>,
        request_id: &'a str,
    ) -> Vec<Problem> {
        let mut protector = Self { key, request_id, passwords: 0, problems: Vec::new() };
        match command {
            Command::Create(kind, fields) => protector.entity(&Key::of(*kind, fields), fields),
            Command::Set(key, fields) => protector.entity(key, fields),
            Command::Apply(tables) | Command::Import(tables) => {
                for kind in [Kind::Session, Kind::ApiKey, Kind::AdminKey] {
                    entities_mut(tables, kind)
                        .for_each(|fields| protector.entity(&Key::of(kind, fields), fields));
                }
            }
            _ => {}
        }
        protector.problems
    }

    fn entity(&mut self, key: &Key, fields: &mut Fields) {
        for name in CREDENTIALS.into_iter().chain(["password"]) {
            let Some(value) =
                fields.get_mut(name).filter(|value| !value.is_null() && **value != REDACTED)
            else {
                continue;
            };
            let stored = self.stored_form(&key.id, name, value.as_str().unwrap_or_default());
            *value = Value::from(stored.unwrap_or_else(|fix| {
                self.problems.push(Problem::new(key, format!("{name} is not accepted"), fix));
                REDACTED.into()
            }));
        }
        if let Some(hash) = fields.remove("password")
            && fields.insert("password_hash".into(), hash).is_some_and(|other| other != REDACTED)
        {
            self.problems.push(Problem::new(
                key,
                "has both password and password_hash",
                "set one of them",
            ));
        }
    }

    /// The error is the fix.
    fn stored_form(&mut self, id: &str, name: &str, secret: &str) -> Result<String, String> {
        let (min, max) = match name {
            "password" => (1, 64),
            "hmac_key" => (KEY_BYTES_MIN, 1024),
            "secret" => (16, 1024),
            "token" => (32, 1024),
            _ => (1, 1024),
        };
        if !(min..=max).contains(&secret.len()) || secret.contains(char::is_control) {
            return Err(format!("use a string of {min} to {max} bytes without control characters"));
        }
        if is_place(secret) {
            return Err(
                "send the secret itself; only `portcullis operate` reads it from a location".into(),
            );
        }
        Ok(match (name, self.key) {
            ("password", _) if self.passwords == PASSWORDS_MAX => {
                return Err(format!(
                    "send at most {PASSWORDS_MAX} passwords at once, or use password_hash"
                ));
            }
            ("password", _) => {
                self.passwords += 1;
                let salt = sha256(format!("{} {id}", self.request_id).as_bytes());
                Argon2::default()
                    .hash_password_with_salt(secret.as_bytes(), &salt[..16])
                    .expect("the salt is valid")
                    .to_string()
            }
            ("token", _) if !secret.bytes().all(|byte| byte.is_ascii_graphic()) => {
                return Err("use ASCII characters without spaces".into());
            }
            ("token", _) => token_hash(secret),
            ("hmac_key" | "secret", Some(key)) => key.seal(id, secret.as_bytes()),
            // The plan accepts this only if it is the key that the hosts' files have.
            ("hmac_key" | "secret", None) => fingerprint(id, secret.as_bytes()),
            _ => secret.into(),
        })
    }
}

/// The entities of one kind in the tables of a file.
pub fn entities_mut(tables: &mut Fields, kind: Kind) -> impl Iterator<Item = &mut Fields> {
    let items = match tables.get_mut(kind.table()) {
        Some(Value::Array(items)) => items.as_mut_slice(),
        Some(one) => std::slice::from_mut(one),
        None => &mut [],
    };
    items.iter_mut().filter_map(Value::as_object_mut)
}
