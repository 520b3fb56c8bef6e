//! The file with the API keys, and the signatures that clients make with them.

use super::keyring::KeyError;
use super::reload::FileVersion;
use super::samples::Samples;
use admin::key_restrictions::KeyRestrictions;
use admin::reference::{ApiKey, Status};
use admin::secrets::SecretsKey;
use anyhow::{Context, anyhow, bail, ensure};
use app::keys::{key_at, public_key};
use app::redaction::{TomlError, shown_place};
use base64ct::{Base64, Encoding};
use ed25519_dalek::{Signature, VerifyingKey};
use hmac::{Hmac, KeyInit, Mac};
use sbe_schemas::header::fill_text;
use serde::Deserialize;
use serde_json::{Value, json};
use sha2::Sha256;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use sys::bounded_read::{TABLES_BYTES_MAX, read_text_at_most};

/// CompID of a session, NUL padded.
pub type CompId = [u8; 24];

/// DER of an Ed25519 public key before its 32 bytes.
const DER_HEAD_BYTES: usize = 12;
const NEEDS_UPGRADE: &str = "it needs a newer portcullis-web";

/// The file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    venue: VenueTable,
    #[serde(default)]
    key: Vec<KeyTable>,
    #[serde(default)]
    partition: Vec<PartitionTable>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PartitionTable {
    number: u8,
    /// `[fix] listen` of its hosts.
    hosts: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct VenueTable {
    /// `[fix] listen` of its hosts.
    hosts: Vec<String>,
    #[serde(default = "usual_venue")]
    comp_id: String,
    /// CompID of a `[[session]]` with `acts_for_others`.
    session: String,
    password: String,
    /// Data directory of a venue on this host, for operators.
    data: Option<PathBuf>,
}

fn usual_venue() -> String {
    "PORTCULLIS".into()
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct KeyTable {
    key: String,
    session: Option<String>,
    #[serde(default)]
    operator: bool,
    secret: Option<String>,
    ed25519_key: Option<String>,
    #[serde(default)]
    read_only: bool,
    #[serde(default)]
    demo: bool,
    #[serde(default)]
    addresses: Vec<String>,
    expires_at: Option<toml::Value>,
}

/// How this process enters orders.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Venue {
    /// Addresses of its hosts; only the leader responds.
    pub hosts: Vec<String>,
    /// Its CompID.
    pub comp_id: String,
    /// CompID of the session that this process uses.
    pub session: String,
    /// Its password.
    pub password: String,
    /// Its data directory, if it is on this host.
    pub data: Option<PathBuf>,
}

#[derive(PartialEq)]
enum Secret {
    Hmac(Vec<u8>),
    Ed25519(Box<VerifyingKey>),
}

/// An API key.
#[derive(PartialEq)]
pub struct Key {
    /// The session or customer for which it acts; `None`: it is an operator's.
    pub session: Option<CompId>,
    /// It changes nothing.
    pub read_only: bool,
    pub(crate) restrictions: KeyRestrictions,
    secret: Secret,
}

impl Secret {
    fn of_catalog(table: &ApiKey, secrets_key: Option<&SecretsKey>) -> Result<Self, &'static str> {
        let Some(sealed) = &table.secret else {
            let key = table.ed25519_key.as_deref().and_then(public_key);
            return key
                .map(Box::new)
                .map(Self::Ed25519)
                .ok_or("it has no secret and no valid public key");
        };
        let key = secrets_key.ok_or("its secret is encrypted, and --secrets-key is not set")?;
        key.open(&table.key, sealed)
            .map(Self::Hmac)
            .ok_or("--secrets-key does not decrypt its secret")
    }
}

impl Key {
    /// Reads a catalog entry. Its session is returned even if the key cannot be used now.
    pub(super) fn of_catalog(
        entry: &[u8],
        engine: &engine::Engine,
        secrets_key: Option<&SecretsKey>,
    ) -> (Option<CompId>, Result<Self, KeyError>) {
        let Ok(table) = serde_json::from_slice::<ApiKey>(entry) else {
            return (None, Err(KeyError::Unreadable(NEEDS_UPGRADE)));
        };
        let session = match &table.account {
            Some(account) => super::customers::comp_id(engine, account),
            None => table.session.as_ref().and_then(|session| fill_text(session.as_bytes())),
        };
        // Without a session it would be an operator's key.
        if session.is_none() || table.status.unwrap_or_default() != Status::Active {
            return (session, Err(KeyError::Invalid));
        }
        let key = Secret::of_catalog(&table, secrets_key).and_then(|secret| {
            let restrictions = KeyRestrictions::of(&table).map_err(|_| NEEDS_UPGRADE)?;
            Ok(Self { session, read_only: table.read_only, restrictions, secret })
        });
        (session, key.map_err(KeyError::Unreadable))
    }

    pub(crate) fn is_hmac(&self) -> bool {
        matches!(self.secret, Secret::Hmac(_))
    }

    pub(crate) fn has_secret(&self, secret: &str) -> bool {
        matches!(&self.secret, Secret::Hmac(own) if own == secret.as_bytes())
    }

    /// Whether `signature` is that of `message` with this key's secret.
    pub(crate) fn has_signed(&self, message: &[u8], signature: &str) -> bool {
        match &self.secret {
            Secret::Hmac(secret) => {
                let mac = Hmac::<Sha256>::new_from_slice(secret);
                let digits = hex::decode(signature).ok();
                let checked = mac.map(|mac| mac.chain_update(message)).ok().zip(digits);
                checked.is_some_and(|(mac, digits)| mac.verify_slice(&digits).is_ok())
            }
            Secret::Ed25519(key) => {
                let bytes = Base64::decode_vec(signature).ok();
                let signature = bytes.and_then(|bytes| Signature::from_slice(&bytes).ok());
                signature.is_some_and(|signature| key.verify_strict(message, &signature).is_ok())
            }
        }
    }
}

/// All keys, and how to reach the venue.
pub struct Keys {
    /// For orders.
    pub venue: Venue,
    keys: HashMap<String, Arc<Key>>,
    password_place: String,
    partitions: Vec<PartitionTable>,

    /// The file, and its version before it was read.
    pub(super) origin: (PathBuf, Option<FileVersion>),
    /// Keys with their secrets that the page offers to everyone.
    pub demo: Value,
    pub(crate) samples: Samples,
}

impl Keys {
    /// Reads the file, or the variable at `env:NAME` with its text.
    ///
    /// # Errors
    /// It cannot be read or is wrong. The message says where.
    pub fn read(path: &Path) -> anyhow::Result<Self> {
        let name = || path.display().to_string();
        let origin = (path.to_owned(), FileVersion::of(path));
        let text = match path.to_str().filter(|place| place.starts_with("env:")) {
            Some(variable) => text_at(variable)?,
            None => read_text_at_most(path, TABLES_BYTES_MAX).with_context(name)?,
        };
        Ok(Self { origin, ..Self::parse(&text).with_context(name)? })
    }

    fn parse(text: &str) -> anyhow::Result<Self> {
        let File { venue, key, partition: partitions } = toml::from_str(text)
            .map_err(|error| anyhow!("{}", TomlError::new(text, error.span(), error.message())))?;
        ensure!(!venue.hosts.is_empty(), "venue.hosts is empty: name the FIX address of each host");
        let password = text_at(&venue.password).context("venue.password")?;
        let VenueTable { hosts, comp_id, session, data, password: password_place } = venue;
        for (at, PartitionTable { number, hosts }) in partitions.iter().enumerate() {
            let is_new = *number > 1 && partitions[..at].iter().all(|it| it.number != *number);
            ensure!(is_new, "partition[{at}]: number is below 2, or used twice");
            ensure!(
                !hosts.is_empty(),
                "partition[{at}]: hosts is empty: name the FIX address of each host"
            );
        }
        let mut keys = HashMap::new();
        let mut demo = Vec::new();
        let mut samples = Samples::default();
        for (at, table) in key.into_iter().enumerate() {
            let place = || format!("key[{at}]");
            let session = match (&table.session, table.operator) {
                (Some(session), false) => {
                    ensure!(!session.contains(' '), "{}: session: a CompID has no space", place());
                    let padded: Option<CompId> = fill_text(session.as_bytes());
                    Some(padded.with_context(place).context("session: longer than 24 bytes")?)
                }
                (None, true) => None,
                _ => bail!("{}: set either `session` or `operator = true`", place()),
            };
            let secret = match (&table.secret, &table.ed25519_key) {
                (Some(secret), None) => Secret::Hmac(text_at(secret).with_context(place)?.into()),
                (None, Some(key)) => Secret::Ed25519(public(key).with_context(place)?.into()),
                _ => bail!("{}: set either `secret` or `ed25519_key`", place()),
            };
            if let (true, Secret::Hmac(secret)) = (table.demo, &secret) {
                let secret = String::from_utf8_lossy(secret);
                demo.push(
                    json!({"key": table.key, "secret": secret, "isOperator": table.operator}),
                );
            }
            let is_of_manual = secret == Secret::Hmac(table.key.to_ascii_lowercase().into_bytes());
            if table.addresses.is_empty() && (is_of_manual || table.demo && table.operator) {
                samples.add(&table.key);
            }
            // TOML has times with and without quotes.
            let expires_at = table.expires_at.map(|time| match time {
                toml::Value::String(text) => text,
                other => other.to_string(),
            });
            let restrictions = KeyRestrictions::parse(&table.addresses, expires_at.as_deref())
                .map_err(|[problem, fix]| anyhow!("{}: {problem}\n  fix: {fix}", place()))?;
            let key = Arc::new(Key { session, read_only: table.read_only, restrictions, secret });
            ensure!(keys.insert(table.key, key).is_none(), "{}: the same key twice", place());
        }
        let venue = Venue { hosts, comp_id, session, password, data };
        Ok(Self {
            venue,
            keys,
            password_place,
            partitions,
            origin: Default::default(),
            demo: demo.into(),
            samples,
        })
    }

    /// The numbers of the `[[partition]]` tables.
    pub(crate) fn partitions(&self) -> impl Iterator<Item = u8> {
        self.partitions.iter().map(|table| table.number)
    }

    /// How orders reach a partition.
    pub(crate) fn venue_of(&self, partition: u8) -> Option<Venue> {
        let hosts = match partition {
            1 => &self.venue.hosts,
            _ => &self.partitions.iter().find(|table| table.number == partition)?.hosts,
        };
        Some(Venue { hosts: hosts.clone(), ..self.venue.clone() })
    }

    /// The key that a client names.
    pub fn get(&self, key: &str) -> Option<&Key> {
        self.keys.get(key).map(Arc::as_ref)
    }

    pub(super) fn shared(&self, key: &str) -> Option<Arc<Key>> {
        if self.samples.is_ignored(key) {
            return None;
        }
        self.keys.get(key).cloned()
    }

    /// Reads the password of this process's session from its place again.
    pub(crate) fn read_password(&self) -> anyhow::Result<String> {
        text_at(&self.password_place).context("venue.password")
    }

    /// The keys of sessions, by name.
    pub(super) fn with_sessions(&self) -> impl Iterator<Item = (&str, CompId)> {
        self.keys.iter().filter_map(|(name, key)| Some((name.as_str(), key.session?)))
    }

    /// Sessions for which there are keys.
    pub fn sessions(&self) -> impl Iterator<Item = CompId> {
        self.keys.values().filter_map(|key| key.session)
    }
}

/// The secret at `env:NAME`, `file:PATH` or `text:SECRET`.
fn text_at(place: &str) -> anyhow::Result<String> {
    let bytes = key_at(place, 1).with_context(|| {
        let place = shown_place(place);
        format!("nothing is at {place}: write env:NAME or file:PATH; text:SECRET is for tests")
    })?;
    String::from_utf8(bytes).context("a secret that is not text")
}

/// A public key: 64 hexadecimal digits, or a place with a PEM file.
fn public(key: &str) -> anyhow::Result<VerifyingKey> {
    if let Some(key) = public_key(key) {
        return Ok(key);
    }
    let problem =
        "ed25519_key: neither 64 hexadecimal digits nor the location of a PEM file of a public key";
    let pem = text_at(key).context(problem)?;
    let lines = pem.lines().map(str::trim).filter(|line| !line.starts_with("-----"));
    let der = Base64::decode_vec(&lines.collect::<String>()).ok().context(problem)?;
    let bytes = der.get(DER_HEAD_BYTES..).and_then(|key| key.try_into().ok()).context(problem)?;
    VerifyingKey::from_bytes(bytes).context(problem)
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = r#"
        [venue]
        hosts = ["127.0.0.1:9001"]
        session = "WEB1"
        password = "text:web1"
        [[key]]
        key = "a key"
        session = "CLIENT1"
        secret = "text:client1"
    "#;

    /// The signature is from `openssl dgst -sha256 -hmac client1`.
    #[test]
    fn signatures_are_checked_over_every_byte() {
        let keys = Keys::parse(FILE).expect("a right file");
        let key = keys.get("a key").expect("is there");
        let message = "symbol=BTCUSD&side=BUY&type=LIMIT&timeInForce=GTC&\
                       quantity=1&price=60000&timestamp=1766312345678";
        let signature = "71d26d825c566752be78b7653dcaa072dc7c56ec62131a9f24c911da6d2ae8dc";
        assert!(key.has_signed(message.as_bytes(), signature));
        assert!(key.has_signed(message.as_bytes(), &signature.to_uppercase()));
        assert!(!key.has_signed(message.as_bytes(), &signature[2..]));
        assert!(!key.has_signed(&message.as_bytes()[1..], signature));
        assert!(!key.has_signed(message.as_bytes(), "é"));
    }

    #[test]
    fn a_wrong_file_is_rejected_with_the_place() {
        for (right, wrong, named) in [
            ("secret = ", "ed25519_key = ", "key[0]"),
            ("text:web1", "web1", "venue.password"),
            ("[\"127.0.0.1:9001\"]", "[]", "venue.hosts"),
            ("session = \"CLIENT1\"", "session = \"0123456789012345678901234\"", "session"),
        ] {
            let error = Keys::parse(&FILE.replacen(right, wrong, 1)).err().expect(wrong);
            assert!(format!("{error:#}").contains(named), "{error:#}");
        }
    }
}
