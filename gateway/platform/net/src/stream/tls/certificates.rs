//! The venue's certificate and key: read from PEM files, checked, and read again when they change.

use super::cipher_suites::provider;
use problems::{ProblemKind, Validity};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use sys::bounded_read::{SMALL_FILE_BYTES_MAX, read_at_most};
use sys::threads::clock::{monotonic_ns, utc_now_ns};
use x509_cert::der::Decode;
use x509_cert::ext::pkix::{BasicConstraints, SubjectAltName};

/// The files are checked at most this often.
const LOOK_EVERY_NS: u64 = 1_000_000_000;

/// Where they are.
#[derive(Clone, Debug)]
pub struct CertificateFiles {
    /// The venue's certificate, followed by those between it and a root.
    pub certificate: PathBuf,
    /// Its private key.
    pub key: PathBuf,
    /// Issuers of client certificates. `Some`: a client must have one.
    pub client_ca: Option<PathBuf>,
}

/// A file of [`CertificateFiles`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// `certificate`
    Certificate,
    /// `key`
    Key,
    /// `client_ca`
    ClientCa,
}

/// Why TLS cannot use the files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertificateError {
    /// The file that is wrong.
    pub part: Part,
    /// What is wrong.
    pub problem: String,
    /// How to correct it.
    pub fix: &'static str,
}

impl std::fmt::Display for CertificateError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}. Fix: {}", self.problem, self.fix)
    }
}

fn wrong(part: Part, problem: String, fix: &'static str) -> CertificateError {
    CertificateError { part, problem, fix }
}

/// The current configuration of rustls, and the files it comes from.
pub struct Certificates {
    files: CertificateFiles,
    config: Arc<ServerConfig>,
    validity: Validity,
    /// State of the files that were read last.
    seen: Vec<Option<(i64, i64, u64)>>,
    next_look_ns: u64,
    /// The last attempt to read changed files has failed.
    has_failed: bool,
}

impl Certificates {
    /// Reads and checks the files.
    ///
    /// # Errors
    /// A file is missing, has no usable content or does not match the others, or the certificate is
    /// not valid now.
    pub fn load(files: CertificateFiles) -> Result<Self, CertificateError> {
        let seen = state_of(&files);
        let (config, validity) = read(&files)?;
        Ok(Self { files, config, validity, seen, next_look_ns: 0, has_failed: false })
    }

    /// Why the client libraries would reject the certificate, although other clients accept it.
    #[doc(hidden)]
    pub fn warning(&self) -> Option<String> {
        let chain = certificates(Part::Certificate, &self.files.certificate).ok()?;
        let own = x509_cert::Certificate::from_der(chain.first()?).ok()?.tbs_certificate;
        let is_authority = own.get::<BasicConstraints>().ok()?.is_some_and(|(_, it)| it.ca);
        let has_names = own.get::<SubjectAltName>().ok()?.is_some();
        let fault = match (is_authority, has_names) {
            (true, _) => "is the certificate of an authority",
            (false, false) => "has no subjectAltName",
            (false, true) => return None,
        };
        Some(format!(
            "tls.certificate {fault}, so the client libraries reject it; give `openssl req` the \
             options -addext basicConstraints=critical,CA:FALSE -addext subjectAltName=DNS:NAME"
        ))
    }

    /// For new connections.
    pub(super) fn config(&self) -> Arc<ServerConfig> {
        Arc::clone(&self.config)
    }

    /// Reads the files again if they have changed. What cannot be used is a problem, and the last
    /// certificate stays in use.
    pub fn look(&mut self) {
        let now = monotonic_ns();
        if now < self.next_look_ns {
            return;
        }
        self.next_look_ns = now + LOOK_EVERY_NS;
        let state = state_of(&self.files);
        if state != self.seen {
            match read(&self.files) {
                Ok((config, validity)) => {
                    self.config = config;
                    self.validity = validity;
                    self.seen = state;
                    self.has_failed = false;
                    ProblemKind::ReloadFails.clear("TLS");
                    let days = validity.days_left(since_1970());
                    tracing::info!("TLS: new certificate in use. It expires in {days} days");
                }
                // Certificate and key are replaced one after the other: the next look decides.
                Err(_) if !self.has_failed => self.has_failed = true,
                Err(error) => {
                    self.seen = state;
                    self.has_failed = false;
                    ProblemKind::ReloadFails
                        .raise("TLS", format!("TLS: the changed files are not used: {error}"));
                }
            }
        }
        self.validity.report(&self.files.certificate, since_1970());
    }
}

fn since_1970() -> Duration {
    Duration::from_nanos(utc_now_ns())
}

/// Changes when a file is written or replaced.
fn state_of(files: &CertificateFiles) -> Vec<Option<(i64, i64, u64)>> {
    let paths = [Some(&files.certificate), Some(&files.key), files.client_ca.as_ref()];
    let state = |path: &PathBuf| {
        let file = std::fs::metadata(path).ok()?;
        Some((file.mtime(), file.mtime_nsec(), file.ino()))
    };
    paths.into_iter().flatten().map(state).collect()
}

fn read(files: &CertificateFiles) -> Result<(Arc<ServerConfig>, Validity), CertificateError> {
    const MAKE: &str = "use a PEM file with BEGIN CERTIFICATE, the venue's own certificate first";
    let chain = certificates(Part::Certificate, &files.certificate)?;
    let name = files.certificate.display();
    let own = chain.first().and_then(|own| x509_cert::Certificate::from_der(own).ok());
    let Some(own) = own else {
        return Err(wrong(Part::Certificate, format!("{name} has no X.509 certificate"), MAKE));
    };
    let validity = own.tbs_certificate.validity;
    let begins = validity.not_before.to_unix_duration();
    let expires = validity.not_after.to_unix_duration();
    if expires <= since_1970() {
        let problem = format!("{name} expired on {}", validity.not_after);
        return Err(wrong(Part::Certificate, problem, "renew the certificate"));
    }
    if begins > since_1970() {
        let problem = format!("{name} is valid only from {}", validity.not_before);
        return Err(wrong(Part::Certificate, problem, "check the clock of this host"));
    }
    let name = files.key.display();
    let key = PrivateKeyDer::from_pem_slice(&bytes(Part::Key, &files.key)?).map_err(|_| {
        let fix = "use a PEM file with BEGIN PRIVATE KEY, without a passphrase";
        wrong(Part::Key, format!("{name} has no private key"), fix)
    })?;
    let provider = provider();
    let builder = ServerConfig::builder_with_provider(Arc::clone(&provider))
        .with_safe_default_protocol_versions()
        .expect("the provider has cipher suites for TLS 1.2 and 1.3");
    let builder = match &files.client_ca {
        None => builder.with_no_client_auth(),
        Some(path) => builder.with_client_cert_verifier(verifier(path, provider)?),
    };
    let config = builder.with_single_cert(chain, key).map_err(|error| match error {
        rustls::Error::InconsistentKeys(_) => {
            let problem = format!("{name} is not the key of {}", files.certificate.display());
            wrong(Part::Key, problem, "use the key with which the certificate was requested")
        }
        other => {
            let fix = "use an RSA key of 2048 bits or more, ECDSA (P-256, P-384) or Ed25519";
            wrong(Part::Key, format!("{name} cannot be used: {other}"), fix)
        }
    })?;
    Ok((Arc::new(config), Validity { begins, expires }))
}

fn verifier(
    path: &Path,
    provider: Arc<CryptoProvider>,
) -> Result<Arc<dyn rustls::server::danger::ClientCertVerifier>, CertificateError> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates(Part::ClientCa, path)?);
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider).build();
    verifier.map_err(|error| {
        let problem = format!("{} cannot be used: {error}", path.display());
        wrong(Part::ClientCa, problem, "use a PEM file with the issuers of client certificates")
    })
}

fn certificates(part: Part, path: &Path) -> Result<Vec<CertificateDer<'static>>, CertificateError> {
    let pem = bytes(part, path)?;
    let all: Vec<_> = CertificateDer::pem_slice_iter(&pem).flatten().collect();
    if all.is_empty() {
        let problem = format!("{} has no certificate", path.display());
        return Err(wrong(part, problem, "use a PEM file with BEGIN CERTIFICATE"));
    }
    Ok(all)
}

fn bytes(part: Part, path: &Path) -> Result<Vec<u8>, CertificateError> {
    read_at_most(path, SMALL_FILE_BYTES_MAX).map_err(|error| {
        let fix = "write the file, readable for the user that runs portcullis";
        wrong(part, format!("cannot read {}: {error}", path.display()), fix)
    })
}
