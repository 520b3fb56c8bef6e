//! TLS over a non-blocking connection, with rustls.

use super::tcp::Tcp;
use crate::Error;
use crate::waiting::is_not_ready;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::{ClientConfig, ClientConnection, RootCertStore};
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// How to verify the venue. The default trusts the system's roots.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct TlsOptions {
    /// A PEM file with the roots to trust instead.
    pub ca_file: Option<PathBuf>,
    /// The name in the venue's certificate, if it is not that of each host.
    pub server_name: Option<String>,
    /// The PEM files of a client certificate and of its key, for a venue that requires one.
    pub identity: Option<(PathBuf, PathBuf)>,
}

pub(super) struct TlsConnector {
    config: Arc<ClientConfig>,
    server_name: Option<ServerName<'static>>,
}

impl TlsOptions {
    /// For this project's own programs.
    #[doc(hidden)]
    pub fn client_config(&self) -> Result<Arc<ClientConfig>, Error> {
        let trusted = match &self.ca_file {
            Some(path) => read_certificates(path)?,
            None => rustls_native_certs::load_native_certs().certs,
        };
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(trusted);
        if roots.is_empty() {
            return Err(Error::invalid("TLS: there is no usable root certificate; set ca_file"));
        }
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let builder = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| Error::system("TLS", error))?
            .with_root_certificates(roots);
        let config = match &self.identity {
            None => builder.with_no_client_auth(),
            Some((certificate, key_file)) => {
                let key = PrivateKeyDer::from_pem_slice(&read_pem(key_file)?)
                    .map_err(|error| unusable(key_file, error))?;
                builder
                    .with_client_auth_cert(read_certificates(certificate)?, key)
                    .map_err(|error| unusable(key_file, error))?
            }
        };
        Ok(Arc::new(config))
    }
}

impl TlsConnector {
    pub(super) fn new(options: &TlsOptions) -> Result<Self, Error> {
        let config = options.client_config()?;
        let server_name = options.server_name.clone().map(ServerName::try_from).transpose();
        let server_name = server_name.map_err(|_| {
            Error::invalid("server_name is not a host name or address without a port")
        })?;
        Ok(Self { config, server_name })
    }

    pub(super) fn connect(&self, host: &str, tcp: Tcp) -> io::Result<Tls> {
        let name = match &self.server_name {
            Some(name) => name.clone(),
            None => ServerName::try_from(host.to_owned()).map_err(io::Error::other)?,
        };
        let session =
            ClientConnection::new(Arc::clone(&self.config), name).map_err(io::Error::other)?;
        Ok(Tls { session, tcp })
    }
}

const PEM_BYTES_MAX: u64 = 16 << 20;

/// Without the byte order mark that some editors add.
fn read_pem(path: &Path) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::new();
    let file = std::fs::File::open(path).map_err(|error| unusable(path, error))?;
    file.take(PEM_BYTES_MAX + 1).read_to_end(&mut bytes).map_err(|error| unusable(path, error))?;
    if bytes.len() as u64 > PEM_BYTES_MAX {
        return Err(unusable(path, "it exceeds 16 MiB"));
    }
    Ok(bytes.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(&bytes).to_vec())
}

fn read_certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    match CertificateDer::pem_slice_iter(&read_pem(path)?).collect::<Result<Vec<_>, _>>() {
        Ok(certificates) if certificates.is_empty() => {
            Err(unusable(path, "it has no certificate in PEM format"))
        }
        read => read.map_err(|error| unusable(path, error)),
    }
}

fn unusable(path: &Path, cause: impl std::fmt::Display) -> Error {
    Error::invalid(format_args!("TLS: {}: {cause}", path.display()))
}

/// How the cause begins if the venue's certificate is not accepted.
pub(crate) const BAD_CERTIFICATE: &str = "TLS: invalid peer certificate";

fn describe(error: &rustls::Error) -> String {
    use rustls::CertificateError as Fault;
    let rustls::Error::InvalidCertificate(fault) = error else { return format!("TLS: {error}") };
    let fix = match fault {
        Fault::NotValidForName | Fault::NotValidForNameContext { .. } => {
            "connect by a name in its subjectAltName, or set server_name"
        }
        Fault::ExpiredContext { .. } | Fault::NotValidYetContext { .. } => {
            "check this host's clock, or have the venue renew it"
        }
        Fault::Other(other) if other.to_string().contains("CaUsedAsEndEntity") => {
            "the venue uses an authority's certificate as its own. Create it with `-addext \
             basicConstraints=critical,CA:FALSE`"
        }
        _ => "set ca_file to the certificate of its issuer",
    };
    format!("{BAD_CERTIFICATE}: {fault}; {fix}")
}

pub(super) struct Tls {
    session: ClientConnection,
    tcp: Tcp,
}

impl Read for Tls {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            match self.session.reader().read(buffer) {
                Err(error) if is_not_ready(&error) => {}
                // Frames and sequence numbers reveal a truncation.
                Err(error) if error.kind() == ErrorKind::UnexpectedEof => return Ok(0),
                read => return read,
            }
            self.session.read_tls(&mut self.tcp)?;
            self.session
                .process_new_packets()
                .map_err(|error| io::Error::other(describe(&error)))?;
        }
    }
}

impl Write for Tls {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.flush()?;
        self.session.writer().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        while self.session.wants_write() {
            self.session.write_tls(&mut self.tcp)?;
        }
        Ok(())
    }
}
