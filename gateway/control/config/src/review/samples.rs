//! Finds the demo's credentials, which the manual publishes, on a public listener.

use super::{Doubt, Setup, likewise, listed, shell_word};
use crate::{Config, Session};
use admin::secrets::fingerprint;
use argon2::password_hash::phc::PasswordHash;
use argon2::{Argon2, PasswordVerifier};
use std::collections::BTreeMap;
use std::sync::{LazyLock, Mutex, PoisonError};

static DEMO_SESSIONS: LazyLock<Vec<Session>> = LazyLock::new(|| Config::demo().session);

/// Why the credential of a session is, or may be, one of the demo.
#[derive(Clone, Debug)]
pub(crate) enum Sample {
    /// It has a hash or a key of the demo's file.
    Copied,
    /// It has the name of a demo's session, and may have its password with another salt.
    SameName { password_hash: String },
}

impl Sample {
    pub(crate) fn of(session: &Session) -> Option<Self> {
        let is_copied = |demo: &Session| match (&demo.password_hash, &demo.hmac_key) {
            (Some(hash), _) => session.password_hash.as_ref() == Some(hash),
            (_, Some(place)) => session.hmac_key.as_ref().is_some_and(|own| {
                let key = place.trim_start_matches("text:").as_bytes();
                own == place || *own == fingerprint(&session.comp_id, key)
            }),
            _ => false,
        };
        if DEMO_SESSIONS.iter().any(is_copied) {
            return Some(Self::Copied);
        }
        DEMO_SESSIONS.iter().find(|demo| demo.comp_id == session.comp_id)?;
        Some(Self::SameName { password_hash: session.password_hash.clone()? })
    }
}

/// The demo's password is the CompID in lower case. Argon2 is slow, so each hash is tried once.
fn is_demo_password(comp_id: &str, hash: &str) -> bool {
    static RESULTS: Mutex<BTreeMap<[String; 2], bool>> = Mutex::new(BTreeMap::new());
    let password = comp_id.to_ascii_lowercase();
    let verify = || {
        let parsed = PasswordHash::new(hash);
        parsed.is_ok_and(|it| Argon2::default().verify_password(password.as_bytes(), &it).is_ok())
    };
    let mut results = RESULTS.lock().unwrap_or_else(PoisonError::into_inner);
    *results.entry([comp_id.into(), hash.into()]).or_insert_with(verify)
}

pub(super) fn sample_credentials(setup: &Setup<'_>) -> Option<Doubt> {
    // The replay service has no logon.
    let mut addresses = setup.host.client_addresses().into_iter();
    let (key, address) = addresses.find(|(key, address)| {
        *key != "feed.replay" && !address.ip().to_canonical().is_loopback()
    })?;
    let works = |(comp_id, sample): &(&String, &Sample)| match sample {
        Sample::Copied => true,
        Sample::SameName { password_hash } => is_demo_password(comp_id, password_hash),
    };
    let candidates = setup.store.member_index.samples.iter();
    let samples = Vec::from_iter(candidates.filter(works).map(|(comp_id, _)| comp_id));
    let first = shell_word(samples.first()?);
    Some(Doubt {
        count: samples.len(),
        problem: format!(
            "{key} is {address}, where anyone can log on with the demo's published password or \
             key as {}",
            listed(samples.iter())
        ),
        fix: format!(
            "`portcullis operate close session {first}`{}; or remove their tables, or give them \
             their own credentials",
            likewise(samples.len())
        ),
    })
}
