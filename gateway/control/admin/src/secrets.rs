//! Protects credentials before they enter the log.
//!
//! Admin tokens are hashed. HMAC secrets must be recovered to verify a signature, so they are
//! encrypted under the secrets key, which only hosts and web gateways have. Every result is
//! deterministic: hosts compare their files, and the engine compares retries, in protected form.

use anyhow::{Context, ensure};
use aws_lc_rs::aead::{AES_256_GCM_SIV, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::{digest, hmac};

/// The secret of every member of a sandbox. It is public, so it protects nothing.
pub const SANDBOX_SECRET: &str = "only-for-a-portcullis-sandbox";

/// Prefix of an encrypted secret.
pub const SEALED: &str = "sealed:";

/// Prefix of the digest of an HMAC key that only the hosts' files have.
pub const FINGERPRINT: &str = "fingerprint:";

const KEY_BYTES_MIN: usize = 32;

/// The secrets key, followed by the earlier ones that still decrypt.
pub struct SecretsKey(Vec<[u8; 32]>);

impl SecretsKey {
    /// Reads the keys at a place such as `file:PATH`: text, separated by white space.
    ///
    /// # Errors
    /// There is none, or one is too short.
    pub fn read(place: &str) -> anyhow::Result<Self> {
        let shown = app::redaction::shown_place(place);
        let error =
            || format!("there is no text key of {KEY_BYTES_MIN} characters or more at {shown}");
        let text = app::keys::key_at(place, KEY_BYTES_MIN)
            .and_then(|key| String::from_utf8(key).ok())
            .with_context(error)?;
        let keys: Vec<&str> = text.split_ascii_whitespace().collect();
        ensure!(!keys.is_empty() && keys.iter().all(|key| key.len() >= KEY_BYTES_MIN), error());
        Ok(Self(keys.iter().map(|key| mac(key.as_bytes(), b"portcullis secrets key")).collect()))
    }

    /// Identifies each key without revealing it.
    pub fn ids(&self) -> Vec<String> {
        self.0.iter().map(|key| hex::encode(&sha256(key)[..8])).collect()
    }

    /// Encrypts the secret of the entity with this id. AES-GCM-SIV tolerates the repeated nonce: it
    /// reveals only whether an entity gets the same secret again.
    pub fn seal(&self, id: &str, secret: &[u8]) -> String {
        let mut bytes = secret.to_vec();
        let sealed =
            cipher(&self.0[0]).seal_in_place_append_tag(nonce(id), Aad::from(id), &mut bytes);
        sealed.expect("a secret is shorter than 64 GiB");
        format!("{SEALED}{}", hex::encode(&bytes))
    }

    /// Reverses [`Self::seal`]; `None`: none of the keys fits.
    pub fn open(&self, id: &str, sealed: &str) -> Option<Vec<u8>> {
        let bytes = hex::decode(sealed.strip_prefix(SEALED)?).ok()?;
        self.0.iter().find_map(|key| {
            Some(
                cipher(key)
                    .open_in_place(nonce(id), Aad::from(id), &mut bytes.clone())
                    .ok()?
                    .to_vec(),
            )
        })
    }
}

fn cipher(key: &[u8; 32]) -> LessSafeKey {
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM_SIV, key).expect("the key has 256 bits"))
}

fn nonce(id: &str) -> Nonce {
    Nonce::try_assume_unique_for_key(&sha256(id.as_bytes())[..NONCE_LEN]).expect("the length fits")
}

/// Names the HMAC key of a session without containing it.
pub fn fingerprint(id: &str, key: &[u8]) -> String {
    format!("{FINGERPRINT}{}", hex::encode(mac(key, format!("{FINGERPRINT}{id}").as_bytes())))
}

/// The stored form of an admin token. Tokens are long and random, so a fast hash suffices.
pub fn token_hash(token: &str) -> String {
    format!("sha256:{}", hex::encode(sha256(token.as_bytes())))
}

/// A new request id.
pub fn random_id() -> String {
    let mut bytes = [0; 12];
    getrandom::fill(&mut bytes).expect("the kernel has random bytes");
    hex::encode(bytes)
}

/// SHA-256.
pub fn sha256(bytes: &[u8]) -> [u8; 32] {
    digest::digest(&digest::SHA256, bytes).as_ref().try_into().expect("it has 256 bits")
}

fn mac(key: &[u8], message: &[u8]) -> [u8; 32] {
    hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), message)
        .as_ref()
        .try_into()
        .expect("it has 256 bits")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_opens_only_for_its_entity_and_with_its_key() {
        let old = "a".repeat(32);
        let new = "b".repeat(32);
        let key = |text: &str| SecretsKey::read(&format!("text:{text}")).unwrap();
        let sealed = key(&old).seal("K1", b"secret");
        assert_eq!(sealed, key(&old).seal("K1", b"secret"));
        assert!(!sealed.contains(&hex::encode(b"secret")));
        assert_eq!(key(&format!("{new}\n{old}")).open("K1", &sealed).unwrap(), b"secret");
        assert_eq!(key(&new).open("K1", &sealed), None);
        assert_eq!(key(&old).open("K2", &sealed), None);
        assert!(SecretsKey::read(&format!("text:{new} short")).is_err());
    }
}
