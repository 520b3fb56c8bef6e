//! Checks secrets on a cold thread, behind a bounded queue in which each address has its share
//! (`waiting.rs`). The same thread logs every Logon that is rejected without a response, because
//! the client does not learn the reason.
//!
//! The check of a password costs tens of milliseconds by design (argon2), so it never runs on a hot
//! thread; signatures are checked here as well. An unknown CompID costs as much time as a wrong
//! secret and gets the same response, so a client cannot tell them apart.

pub mod demo;
pub mod logon;
mod waiting;

use crate::reference::{Grant, Reference};
use argon2::password_hash::phc::PasswordHash;
use argon2::{Argon2, PasswordVerifier};
use codecs::fix::frame::Garbled;
use demo::is_demo_secret;
use feed::replay::rate_limit::Bucket;
use hmac::{Hmac, KeyInit, Mac};
use net::ConnId;
use sbe_schemas::header::text;
use sha2::Sha256;
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::Duration;
use sys::Doorbell;
use sys::threads::clock::monotonic_ns;
use sys::threads::pulse::Pulse;
use waiting::{Check, Waiting, network};

/// Logons that may wait for their check.
const QUEUE_MAX: usize = 1024;
/// Logons of one address that may wait for their check.
const QUEUE_ADDRESS_MAX: usize = 64;
/// Rejected Logons that may wait to be logged.
const REJECTED_MAX: usize = 64;
/// Rejected Logons that are logged in a second; the rest is counted.
const LOGGED_PER_S: u32 = 10;

/// A first message that was rejected before any secret was checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RejectedLogon {
    /// CompID as it came, NUL padded; empty: it had none.
    pub comp_id: [u8; 24],
    /// The reason for the rejection.
    pub reason: &'static str,
    /// The tag that has caused it.
    pub tag: Option<i32>,
}

/// A client's fault, for the server log.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Complaint {
    Logon(RejectedLogon),
    /// The first garbled message of a connection that is logged on.
    Garbled {
        comp_id: [u8; 24],
        why: Garbled,
    },
}

enum AuthRequest {
    Check(Check),
    Log(IpAddr, Complaint),
}

/// A session's secret, as configured.
#[derive(Clone, PartialEq)]
pub enum Secret {
    /// Of a FIX session.
    Password {
        /// Username (553) that the client must send. `None`: the CompID, or no username.
        username: Option<String>,
        /// PHC string of the password.
        password_hash: String,
    },
    /// Of an SBE session: the key that both sides know.
    Hmac(Vec<u8>),
    /// The client's public key.
    Ed25519(ed25519_dalek::VerifyingKey),
}

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a secret")
    }
}

/// The PHC string of a password with a fresh salt, as `password_hash` in the configuration expects
/// it.
///
/// # Errors
/// The host has no random bytes.
pub fn hash(password: &str) -> anyhow::Result<String> {
    use argon2::PasswordHasher;
    let hashed = Argon2::default().hash_password(password.as_bytes());
    Ok(hashed.map_err(|error| anyhow::anyhow!("cannot hash: {error}"))?.to_string())
}

/// Result of one check.
#[derive(Clone, Copy, Debug)]
pub struct CheckResult {
    /// Connection that sent the secret.
    pub conn: ConnId,
    /// Its address.
    address: IpAddr,
    /// The secret is right.
    pub is_right: bool,
}

/// A gateway's end of the queue.
pub struct AuthClient {
    /// The index of the gateway, from 0.
    gateway: usize,
    requests: SyncSender<AuthRequest>,
    results: Receiver<(CheckResult, Option<Grant>)>,
    reference: Arc<Reference>,
    /// Addresses with checks that are without a response yet, and how many. Never grows.
    pending_checks: Vec<(IpAddr, usize)>,
    /// Rejected Logons that wait to be logged.
    rejected: Arc<AtomicUsize>,
}

impl AuthClient {
    /// Queues a check. `false`: too many wait, of this address or of all, and the logon must be
    /// rejected.
    pub fn request(&mut self, conn: ConnId, address: IpAddr, credentials: Credentials) -> bool {
        let of_all: usize = self.pending_checks.iter().map(|(_, count)| count).sum();
        if of_all >= QUEUE_MAX {
            return false;
        }
        let network = network(address);
        match self.pending_checks.iter_mut().find(|(other, _)| *other == network) {
            Some((_, count)) if *count >= QUEUE_ADDRESS_MAX => return false,
            Some((_, count)) => *count += 1,
            None => self.pending_checks.push((network, 1)),
        }
        let check = Check { gateway: self.gateway, conn, address, credentials };
        self.requests.try_send(AuthRequest::Check(check)).is_ok()
    }

    /// A handle with which another thread replaces the secrets.
    pub fn secrets_sender(&self) -> SecretsSender {
        SecretsSender(Arc::clone(&self.reference))
    }

    /// Queues it for the log, unless too many are queued.
    pub(crate) fn log(&self, address: IpAddr, complaint: Complaint) {
        if self.rejected.load(Ordering::Relaxed) < REJECTED_MAX {
            self.rejected.fetch_add(1, Ordering::Relaxed);
            let _ = self.requests.try_send(AuthRequest::Log(address, complaint));
        }
    }

    /// The next result, if there is one.
    pub fn next_result(&mut self) -> Option<CheckResult> {
        self.next_result_with_grant().map(|(response, _)| response)
    }

    /// [`Self::next_result`], with the session's access if the secret is right.
    #[inline(always)]
    pub(crate) fn next_result_with_grant(&mut self) -> Option<(CheckResult, Option<Grant>)> {
        if self.pending_checks.is_empty() {
            return None;
        }
        let (response, grant) = self.results.try_recv().ok()?;
        let network = network(response.address);
        if let Some(index) = self.pending_checks.iter().position(|(other, _)| *other == network)
            && let Some((_, count)) = self.pending_checks.get_mut(index)
        {
            *count -= 1;
            if *count == 0 {
                self.pending_checks.swap_remove(index);
            }
        }
        Some((response, grant))
    }
}

/// Replaces the secrets of a running venue.
#[derive(Clone)]
pub struct SecretsSender(Arc<Reference>);

impl SecretsSender {
    /// Logons that are checked from now on need these secrets. Always returns `true`.
    pub fn replace(&self, secrets: HashMap<[u8; 24], Secret>) -> bool {
        self.0.replace_secrets(secrets);
        true
    }
}

/// The checking thread's end of the queue.
pub struct Checker {
    reference: Arc<Reference>,
    requests: Receiver<AuthRequest>,
    /// One for each gateway.
    results: Vec<SyncSender<(CheckResult, Option<Grant>)>>,
    waiting: Waiting,
    log: RejectionLog,
    rejected: Arc<AtomicUsize>,
}

/// Creates both ends for one gateway. `secrets` are keyed by CompID, padded with NUL.
pub fn auth_way(secrets: HashMap<[u8; 24], Secret>) -> (AuthClient, Checker) {
    let reference = Arc::<Reference>::default();
    reference.replace_secrets(secrets);
    let (mut clients, checker) = auth_ways(reference, 1);
    (clients.remove(0), checker)
}

/// [`auth_way`] for several gateways, which share the checking thread. Each check reads the current
/// access from `reference`.
pub fn auth_ways(reference: Arc<Reference>, gateways: usize) -> (Vec<AuthClient>, Checker) {
    let (request, requests) = sync_channel(gateways * (QUEUE_MAX + REJECTED_MAX) + 1);
    let rejected = Arc::<AtomicUsize>::default();
    let (clients, responses) = (0..gateways)
        .map(|gateway| {
            let (responses, responded) = sync_channel(QUEUE_MAX);
            let client = AuthClient {
                gateway,
                requests: request.clone(),
                results: responded,
                reference: Arc::clone(&reference),
                pending_checks: Vec::with_capacity(QUEUE_MAX),
                rejected: Arc::clone(&rejected),
            };
            (client, responses)
        })
        .unzip();
    let log =
        RejectionLog { budget: Bucket::of_one_second(monotonic_ns(), LOGGED_PER_S), dropped: 0 };
    let waiting = Waiting::default();
    (clients, Checker { reference, requests, results: responses, waiting, log, rejected })
}

impl Checker {
    /// Checks secrets until the gateways have ended, and rings their doorbells after each result.
    pub fn run(mut self, gateways: &[Doorbell]) {
        let pulse = Pulse::start();
        loop {
            pulse.beat();
            match self.requests.recv_timeout(Duration::from_secs(1)) {
                Ok(request) => self.accept_request(request),
                Err(RecvTimeoutError::Timeout) => continue,
                Err(RecvTimeoutError::Disconnected) => return,
            }
            while self.turn() {
                pulse.beat();
                gateways.iter().for_each(Doorbell::ring);
            }
        }
    }

    /// Takes what has arrived and does the next check. `false`: none waits.
    pub fn turn(&mut self) -> bool {
        while let Ok(request) = self.requests.try_recv() {
            self.accept_request(request);
        }
        let Some(check) = self.waiting.next() else { return false };
        let Check { gateway, conn, address, credentials } = check;
        let checked = self.check(&credentials, address);
        let is_right = checked.is_ok();
        self.waiting.on_checked(address, is_right, monotonic_ns());
        let comp_id = credentials.comp_id;
        if let Err(reason) = checked {
            self.log.write(address, &RejectedLogon { comp_id, reason, tag: None });
        } else {
            let comp_id = String::from_utf8_lossy(text(&comp_id));
            tracing::debug!("logon: {comp_id} from {address} has the right secret");
        }
        let response = CheckResult { conn, address, is_right };
        let grant = checked.ok();
        self.results.get(gateway).is_some_and(|gateway| gateway.send((response, grant)).is_ok())
    }

    fn accept_request(&mut self, request: AuthRequest) {
        match request {
            AuthRequest::Check(check) => self.waiting.push(check),
            AuthRequest::Log(address, complaint) => {
                self.rejected.fetch_sub(1, Ordering::Relaxed);
                match complaint {
                    Complaint::Logon(rejected) => self.log.write(address, &rejected),
                    Complaint::Garbled { comp_id, why } => tracing::warn!(
                        "{} from {address} has sent a garbled message: {}. It is skipped, like any further one of this connection",
                        text(&comp_id).escape_ascii(),
                        why.text()
                    ),
                }
            }
        }
    }

    /// Verifies credentials. The error is for the server's log: clients get neither it nor a
    /// different timing.
    fn check(&self, credentials: &Credentials, address: IpAddr) -> Result<Grant, &'static str> {
        let grant = self.reference.grant(&credentials.comp_id);
        let secret = grant.as_ref().map(|grant| &grant.access().secret);
        let is_right = match &credentials.proof {
            Proof::Password { username, password } => {
                self.check_password(secret, &credentials.comp_id, text(username), text(password))
            }
            Proof::Signature { signed: (bytes, count), signature } => {
                check_signature(secret, bytes.get(..*count).unwrap_or(&[]), signature)
            }
        };
        let is_published = secret.is_some_and(|secret| is_demo_secret(secret, &credentials.proof));
        if is_right && is_published && !address.to_canonical().is_loopback() {
            return Err(
                "the demo's passwords and keys work only from loopback; give the session its own",
            );
        }
        let reason = match (secret, &credentials.proof) {
            (None, _) => "unknown CompID, or the session is suspended or closed",
            (Some(Secret::Password { .. }), Proof::Signature { .. }) => {
                "a signature, but the session has a password"
            }
            (Some(Secret::Hmac(_) | Secret::Ed25519(_)), Proof::Password { .. }) => {
                "a password, but the session has a signing key"
            }
            _ => "unknown CompID or wrong secret",
        };
        if is_right { grant.ok_or(reason) } else { Err(reason) }
    }

    fn check_password(
        &self,
        secret: Option<&Secret>,
        comp_id: &[u8; 24],
        username: &[u8],
        password: &[u8],
    ) -> bool {
        let decoy = self.reference.decoy();
        let (wanted, hash) = match secret {
            Some(Secret::Password { username, password_hash }) => (Some(username), password_hash),
            _ => (None, &decoy),
        };
        let Ok(hash) = PasswordHash::new(hash) else { return false };
        let is_right = Argon2::default().verify_password(password, &hash).is_ok();
        is_right
            && wanted.is_some_and(|wanted| match wanted {
                Some(expected) => username == expected.as_bytes(),
                None => username.is_empty() || username == text(comp_id),
            })
    }
}

/// Lines about rejected Logons, at a bounded rate.
struct RejectionLog {
    budget: Bucket,
    dropped: u64,
}

impl RejectionLog {
    fn write(&mut self, address: IpAddr, rejected: &RejectedLogon) {
        if !self.budget.take_one(monotonic_ns()) {
            self.dropped += 1;
            return;
        }
        let client = match text(&rejected.comp_id) {
            [] => "no CompID".into(),
            comp_id => String::from_utf8_lossy(comp_id),
        };
        let tag = rejected.tag.map_or(String::new(), |tag| format!(" (tag {tag})"));
        let dropped = match std::mem::take(&mut self.dropped) {
            0 => String::new(),
            dropped => format!("; {dropped} more refused logons are not logged"),
        };
        tracing::warn!("logon refused: {client} from {address}: {}{tag}{dropped}", rejected.reason);
    }
}

/// Checks a signature over `bytes`: HMAC-SHA-256 padded with zeros, or Ed25519.
fn check_signature(secret: Option<&Secret>, bytes: &[u8], signature: &[u8; 64]) -> bool {
    let key = match secret {
        Some(Secret::Ed25519(key)) => {
            let signature = ed25519_dalek::Signature::from_bytes(signature);
            return key.verify_strict(bytes, &signature).is_ok();
        }
        Some(Secret::Hmac(key)) => key.as_slice(),
        // An empty key: takes as long as a wrong signature.
        Some(Secret::Password { .. }) | None => &[],
    };
    let Ok(mut mac) = Hmac::<Sha256>::new_from_slice(key) else { return false };
    mac.update(bytes);
    let (mac_given, padding) = signature.split_at(32);
    let is_right = mac.verify_slice(mac_given).is_ok() && padding.iter().all(|byte| *byte == 0);
    is_right && !key.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;
    use ed25519_dalek::Signer;

    fn signed_with(key: &[u8], bytes: &[u8]) -> [u8; 64] {
        let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("any key");
        mac.update(bytes);
        let mut signature = [0; 64];
        signature[..32].copy_from_slice(&mac.finalize().into_bytes());
        signature
    }

    #[test]
    fn a_secret_of_the_demo_works_only_from_loopback_under_any_name() {
        fn padded<const N: usize>(text: &str) -> [u8; N] {
            sbe_schemas::header::fill_text(text.as_bytes()).expect("it fits")
        }
        for (secret, is_published) in [("web1", true), ("binary2", true), ("client9", false)] {
            let password_hash = hash(secret).expect("there are random bytes");
            let password = Proof::Password { username: [0; 32], password: padded(secret) };
            let signature = signed_with(secret.as_bytes(), b"words");
            for (stored, proof) in [
                (Secret::Password { username: None, password_hash }, password),
                (
                    Secret::Hmac(secret.into()),
                    Proof::Signature { signed: (padded("words"), 5), signature },
                ),
            ] {
                let comp_id = padded("BANK");
                let (_, checker) = auth_way(HashMap::from([(comp_id, stored)]));
                let credentials = Credentials { comp_id, proof };
                let works = |address: &str| {
                    checker.check(&credentials, address.parse().expect("an address")).is_ok()
                };
                assert_eq!(["127.0.0.9", "::1", "::ffff:127.0.0.1"].map(works), [true; 3]);
                assert_eq!(["192.0.2.1", "2001:db8::1"].map(works), [!is_published; 2]);
            }
        }
    }

    #[test]
    fn only_the_owner_of_the_key_signs_right() {
        let hmac = Secret::Hmac(b"key".to_vec());
        let good = signed_with(b"key", b"words");
        assert!(check_signature(Some(&hmac), b"words", &good));
        assert!(!check_signature(Some(&hmac), b"other", &good));
        assert!(!check_signature(Some(&hmac), b"words", &signed_with(b"yek", b"words")));
        assert!(!check_signature(None, b"words", &signed_with(b"", b"words")), "nobody's");
        let mut padded = good;
        padded[63] = 1;
        assert!(!check_signature(Some(&hmac), b"words", &padded));

        let key = ed25519_dalek::SigningKey::from_bytes(&[7; 32]);
        let public = Secret::Ed25519(key.verifying_key());
        let good = key.sign(b"words").to_bytes();
        assert!(check_signature(Some(&public), b"words", &good));
        assert!(!check_signature(Some(&public), b"other", &good));
    }
}

/// What a client sends to prove its identity. Checked off the hot threads.
#[derive(Clone, Debug)]
pub struct Credentials {
    /// CompID of the session.
    pub comp_id: [u8; 24],
    /// Password or signature.
    pub proof: Proof,
}

/// Proof of identity.
#[derive(Clone)]
pub enum Proof {
    /// From a Logon (A).
    Password {
        /// Username (553); empty if absent.
        username: [u8; 32],
        /// Password (554).
        password: [u8; 64],
    },
    /// From a Negotiate, an Establish, or a Logon.
    Signature {
        /// The signed bytes, and how many of them are used.
        signed: ([u8; SIGNED_BYTES_MAX], usize),
        /// The signature over them.
        signature: [u8; 64],
    },
}

/// Longest message before a signature.
pub const SIGNED_BYTES_MAX: usize = 112;

impl Drop for Proof {
    fn drop(&mut self) {
        if let Self::Password { password, .. } = self {
            *password = [0; 64];
        }
    }
}

impl std::fmt::Debug for Proof {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a secret")
    }
}
