//! The certificate of the listeners, which is reloaded when its files change.

use crate::accounts::reload::FileVersion;
use anyhow::{Context, ensure};
use problems::{ProblemKind, Validity};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::UNIX_EPOCH;
use sys::bounded_read::{SMALL_FILE_BYTES_MAX, read_at_most};
use tokio_rustls::TlsAcceptor;
use x509_cert::der::Decode;

pub(crate) struct Tls {
    /// The certificate chain and the private key, in PEM format.
    files: [PathBuf; 2],
    loaded: Mutex<Loaded>,
}

struct Loaded {
    /// Of the files that were read last, even if they could not be used.
    versions: [Option<FileVersion>; 2],
    acceptor: TlsAcceptor,
    validity: Option<Validity>,
}

impl Tls {
    pub(crate) fn load(files: [PathBuf; 2]) -> anyhow::Result<Self> {
        Ok(Self { loaded: Mutex::new(read(&files)?), files })
    }

    /// For a new connection.
    pub(crate) fn acceptor(&self) -> TlsAcceptor {
        self.reload().acceptor.clone()
    }

    /// Raises or clears the certificate's problems.
    pub(crate) fn check(&self) {
        let Some(validity) = self.reload().validity else { return };
        validity.report(&self.files[0], UNIX_EPOCH.elapsed().unwrap_or_default());
    }

    /// Files that cannot be used change nothing.
    fn reload(&self) -> MutexGuard<'_, Loaded> {
        let now = versions(&self.files);
        let mut loaded = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        if std::mem::replace(&mut loaded.versions, now) != now {
            match read(&self.files) {
                Ok(new) => {
                    *loaded = new;
                    ProblemKind::ReloadFails.clear("TLS");
                    tracing::info!("{}: reloaded the certificate", self.files[0].display());
                }
                Err(error) => ProblemKind::ReloadFails
                    .raise("TLS", format!("{error:#}. The previous certificate stays in use")),
            }
        }
        loaded
    }
}

fn versions(files: &[PathBuf; 2]) -> [Option<FileVersion>; 2] {
    files.each_ref().map(|path| FileVersion::of(path))
}

fn read(files @ [certificate, key]: &[PathBuf; 2]) -> anyhow::Result<Loaded> {
    let versions = versions(files);
    let problem = || {
        format!("--tls-certificate {}: needs a certificate in PEM format", certificate.display())
    };
    let pem = read_at_most(certificate, SMALL_FILE_BYTES_MAX).with_context(problem)?;
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&pem).collect();
    let chain = chain.with_context(problem)?;
    ensure!(!chain.is_empty(), problem());
    let times =
        x509_cert::Certificate::from_der(&chain[0]).ok().map(|own| own.tbs_certificate.validity);
    let validity = times.map(|times| Validity {
        begins: times.not_before.to_unix_duration(),
        expires: times.not_after.to_unix_duration(),
    });
    let problem = || {
        format!("--tls-key {}: needs the certificate's private key in PEM format", key.display())
    };
    let pem = read_at_most(key, SMALL_FILE_BYTES_MAX).with_context(problem)?;
    let key = PrivateKeyDer::from_pem_slice(&pem).with_context(problem)?;
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder =
        ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    let mut config =
        builder.with_no_client_auth().with_single_cert(chain, key).with_context(problem)?;
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok(Loaded { versions, acceptor: Arc::new(config).into(), validity })
}
