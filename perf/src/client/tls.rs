//! TLS with `--start`: a certificate that the started venue shows.

use crate::client::ANY_PORT;
use crate::client::config::Config;
use anyhow::Context;
use rcgen::{CertifiedKey, generate_simple_self_signed};
use std::path::Path;

/// In the venue's directory.
pub(super) const CERTIFICATE: &str = "venue.crt";

/// Writes a new certificate and its key there, and adds the table `[tls]`.
///
/// # Errors
/// They cannot be written.
pub(super) fn open_ports(config: &mut Config, directory: &Path) -> anyhow::Result<()> {
    let CertifiedKey { cert, signing_key } = generate_simple_self_signed(["127.0.0.1".into()])?;
    let [certificate, key] = [CERTIFICATE, "venue.key"].map(|name| directory.join(name));
    std::fs::write(&certificate, cert.pem()).context("cannot write the certificate")?;
    std::fs::write(&key, signing_key.serialize_pem()).context("cannot write the key")?;
    let [certificate, key] = [certificate, key].map(|path| path.display().to_string());
    let table =
        toml::toml! { certificate = certificate  key = key  fix = ANY_PORT  sbe = ANY_PORT };
    config.add("tls", table)
}
