//! `[tls]`: which listeners there are, and whether the certificate can be used.

use crate::{Config, ConfigError};
use net::stream::tls::certificates::{CertificateFiles, Certificates, Part};

impl Config {
    pub(super) fn check_tls(&self) -> Result<(), ConfigError> {
        let Some(table) = &self.tls else { return Ok(()) };
        if table.fix.is_none() && table.sbe.is_none() && table.fix_market_data.is_none() {
            let fix = "set tls.fix, tls.sbe or tls.fix_market_data to an address, or remove [tls]";
            return Err(self.error("tls", "it has no address", fix));
        }
        let needs = [
            ("sbe", table.sbe.is_some() && self.sbe.is_none()),
            ("fix_market_data", table.fix_market_data.is_some() && self.fix_market_data.is_none()),
        ];
        match needs.iter().find(|(_, is_missing)| *is_missing) {
            Some((name, _)) => {
                let fix = format!("add [{name}], which has the other settings, or remove the key");
                Err(self.error(format!("tls.{name}"), format!("there is no [{name}]"), &fix))
            }
            None => Ok(()),
        }
    }

    /// The certificate of the venue, with its key. `None`: there is no `[tls]`.
    ///
    /// # Errors
    /// A file is missing, cannot be read or used, or does not match the others, or the certificate
    /// is not valid now.
    pub fn certificates(&self) -> Result<Option<Certificates>, ConfigError> {
        let Some(table) = &self.tls else { return Ok(None) };
        let files = CertificateFiles {
            certificate: table.certificate.clone(),
            key: table.key.clone(),
            client_ca: table.client_ca.clone(),
        };
        let loaded = Certificates::load(files).map_err(|error| {
            let key = match error.part {
                Part::Certificate => "tls.certificate",
                Part::Key => "tls.key",
                Part::ClientCa => "tls.client_ca",
            };
            self.error(key, error.problem, error.fix)
        });
        loaded.map(Some)
    }
}
