//! The certificate of the listeners, which is reloaded when its files change.

use crate::accounts::reload::FileVersion;
use anyhow::{Context, ensure};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use tokio_rustls::TlsAcceptor;

pub(crate) struct Tls {
    /// The certificate chain and the private key, in PEM format.
    files: [PathBuf; 2],
    loaded: Mutex<([Option<FileVersion>; 2], TlsAcceptor)>,
}

impl Tls {
    pub(crate) fn load(files: [PathBuf; 2]) -> anyhow::Result<Self> {
        let loaded = Mutex::new((versions(&files), read(&files)?));
        Ok(Self { files, loaded })
    }

    /// For a new connection. Files that cannot be used are logged, and change nothing.
    pub(crate) fn acceptor(&self) -> TlsAcceptor {
        let now = versions(&self.files);
        let (seen, acceptor) = &mut *self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        if std::mem::replace(seen, now) != now {
            match read(&self.files) {
                Ok(new) => {
                    *acceptor = new;
                    tracing::info!("{}: reloaded the certificate", self.files[0].display());
                }
                Err(error) => tracing::warn!("{error:#}. The previous certificate stays in use"),
            }
        }
        acceptor.clone()
    }
}

fn versions(files: &[PathBuf; 2]) -> [Option<FileVersion>; 2] {
    files.each_ref().map(|path| FileVersion::of(path))
}

fn read([certificate, key]: &[PathBuf; 2]) -> anyhow::Result<TlsAcceptor> {
    let problem = || {
        format!("--tls-certificate {}: needs a certificate in PEM format", certificate.display())
    };
    let chain =
        CertificateDer::pem_file_iter(certificate).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let chain = chain.with_context(problem)?;
    ensure!(!chain.is_empty(), problem());
    let problem = || {
        format!("--tls-key {}: needs the certificate's private key in PEM format", key.display())
    };
    let key = PrivateKeyDer::from_pem_file(key).with_context(problem)?;
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder =
        ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    let mut config =
        builder.with_no_client_auth().with_single_cert(chain, key).with_context(problem)?;
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok(Arc::new(config).into())
}
