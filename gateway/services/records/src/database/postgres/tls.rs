//! `sslmode`, `sslrootcert`, `sslcert` and `sslkey` with the meaning that they have in libpq.
//!
//! Source: the PostgreSQL manual, "SSL Support" and "Parameter Key Words".

use super::options;
use anyhow::{Context, anyhow, bail, ensure};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use sys::bounded_read::{SMALL_FILE_BYTES_MAX, read_at_most};
use tokio_postgres::Config;
use tokio_postgres::config::SslMode;
use tokio_postgres_rustls::MakeRustlsConnect;
use x509_cert::Certificate;
use x509_cert::der::Decode;
use x509_cert::der::oid::db::{rfc4519::COMMON_NAME, rfc5280::ID_CE_SUBJECT_ALT_NAME};

const KEYS: [&str; 4] = ["sslmode", "sslrootcert", "sslcert", "sslkey"];
/// In place of a file: the authorities that this host trusts.
const SYSTEM: &str = "system";

/// A parsed connection string.
pub(crate) struct Address {
    pub(crate) config: Config,
    pub(crate) tls: MakeRustlsConnect,
    /// The second is tried if the first fails.
    pub(crate) attempts: &'static [SslMode],
}

impl Address {
    pub(crate) fn parse(address: &str) -> anyhow::Result<Self> {
        let (rest, mut given) = options::take(address, &KEYS).map_err(|why| anyhow!(why))?;
        let mut config: Config = rest.parse()?;
        if let (None, Ok(password)) = (config.get_password(), std::env::var("PGPASSWORD")) {
            config.password(password);
        }
        let [mode, roots, certificate, key] = KEYS.map(|key| {
            let of_environment = || std::env::var(format!("PG{}", key.to_uppercase())).ok();
            given.remove(key).or_else(of_environment).filter(|value| !value.is_empty())
        });
        let is_system = roots.as_deref() == Some(SYSTEM);
        let mode = mode.as_deref().unwrap_or(if is_system { "verify-full" } else { "prefer" });
        let attempts: &[_] = match mode {
            "disable" => &[SslMode::Disable],
            "allow" => &[SslMode::Disable, SslMode::Require],
            "prefer" => &[SslMode::Prefer, SslMode::Disable],
            "require" | "verify-ca" | "verify-full" => &[SslMode::Require],
            _ => bail!(
                "sslmode={mode} is unknown\n  fix: use disable, allow, prefer, require, verify-ca \
                 or verify-full"
            ),
        };
        ensure!(
            !is_system || mode == "verify-full",
            "sslrootcert=system needs sslmode=verify-full"
        );
        let roots = match existing(roots, "root.crt") {
            _ if is_system => Some(rustls_native_certs::load_native_certs().certs),
            Ok(file) if mode != "disable" => Some(certificates(&file)?),
            Err(file) if mode.starts_with("verify") => bail!(
                "sslmode={mode}: the root certificate file {} does not exist\n  fix: add \
                 sslrootcert=FILE, or sslrootcert=system",
                file.display()
            ),
            _ => None,
        };
        let identity = existing(certificate, "postgresql.crt").ok().map(|certificate| {
            (certificate, existing(key, "postgresql.key").unwrap_or_else(|missing| missing))
        });
        let tls = client_config(roots, mode == "verify-full", identity)?;
        Ok(Self { config, tls: MakeRustlsConnect::new(tls), attempts })
    }
}

/// The given file, or the default one in `~/.postgresql`; `Err`: it does not exist.
fn existing(given: Option<String>, default: &str) -> Result<PathBuf, PathBuf> {
    let default = || std::env::home_dir().unwrap_or_default().join(".postgresql").join(default);
    let path = given.map_or_else(default, PathBuf::from);
    if path.exists() { Ok(path) } else { Err(path) }
}

fn read_pem(file: &Path) -> anyhow::Result<Vec<u8>> {
    read_at_most(file, SMALL_FILE_BYTES_MAX).with_context(|| file.display().to_string())
}

fn certificates(file: &Path) -> anyhow::Result<Vec<CertificateDer<'static>>> {
    let read: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&read_pem(file)?).collect();
    let all = read.with_context(|| file.display().to_string())?;
    ensure!(!all.is_empty(), "{}: no certificate in PEM format", file.display());
    Ok(all)
}

fn client_config(
    trusted: Option<Vec<CertificateDer<'static>>>,
    checks_name: bool,
    identity: Option<(PathBuf, PathBuf)>,
) -> anyhow::Result<ClientConfig> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let algorithms = provider.signature_verification_algorithms;
    let builder = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(Verifier { trusted, checks_name, algorithms }));
    let mut config = match identity {
        None => builder.with_no_client_auth(),
        Some((certificate, key)) => {
            let key = PrivateKeyDer::from_pem_slice(&read_pem(&key)?)
                .with_context(|| key.display().to_string());
            builder.with_client_auth_cert(certificates(&certificate)?, key?)?
        }
    };
    config.alpn_protocols = vec![b"postgresql".into()];
    Ok(config)
}

/// Checks as much of the server's certificate as the mode requests.
#[derive(Debug)]
struct Verifier {
    /// `None`: any certificate is accepted.
    trusted: Option<Vec<CertificateDer<'static>>>,
    checks_name: bool,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(trusted) = &self.trusted else { return Ok(ServerCertVerified::assertion()) };
        let parsed = ParsedCertificate::try_from(own)?;
        let fields = Certificate::from_der(own).ok();
        // A self-signed certificate is usually marked as an authority, which rustls rejects.
        if !(trusted.contains(own) && fields.as_ref().is_some_and(|it| is_valid_at(it, now))) {
            let mut roots = RootCertStore::empty();
            let algorithms = self.algorithms.all;
            roots.add_parsable_certificates(trusted.iter().cloned());
            verify_server_cert_signed_by_trust_anchor(
                &parsed,
                &roots,
                intermediates,
                now,
                algorithms,
            )?;
        }
        if self.checks_name && !fields.is_some_and(|it| has_only_common_name(&it, &name.to_str())) {
            verify_server_name(&parsed, name)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

fn is_valid_at(certificate: &Certificate, now: UnixTime) -> bool {
    let validity = certificate.tbs_certificate.validity;
    let [from, to] = [validity.not_before, validity.not_after].map(|time| time.to_unix_duration());
    (from.as_secs()..=to.as_secs()).contains(&now.as_secs())
}

/// Whether a certificate without alternative names has `host` as its common name.
fn has_only_common_name(certificate: &Certificate, host: &str) -> bool {
    let fields = &certificate.tbs_certificate;
    let mut subject = fields.subject.0.iter().flat_map(|part| part.0.iter());
    fields.extensions.iter().flatten().all(|extension| extension.extn_id != ID_CE_SUBJECT_ALT_NAME)
        && subject
            .find(|attribute| attribute.oid == COMMON_NAME)
            .is_some_and(|name| name.value.value().eq_ignore_ascii_case(host.as_bytes()))
}
