//! The cipher suites of rustls, with a limit of records that no TLS 1.2 session reaches.
//!
//! TLS 1.2 cannot change its keys, so rustls closes a session with AES-GCM after 2²⁴ records. A venue
//! sends a record in each turn, and would drop a busy client after a few hours.

use rustls::crypto::{CipherSuiteCommon, CryptoProvider, aws_lc_rs};
use rustls::{SupportedCipherSuite, Tls12CipherSuite};
use std::sync::{Arc, LazyLock};

/// More than a year at 30 000 records a second. The limit of rustls assumes records of 16 KiB, and an
/// attacker's advantage of 2⁻⁶⁰ (draft-irtf-cfrg-aead-limits, "AEAD_AES_128_GCM"). That grows with the
/// square of the bytes sent: it is 2⁻³⁷ after a petabyte.
const TLS12_RECORDS_MAX: u64 = 1 << 40;

/// The cryptography of every listener.
pub(super) fn provider() -> Arc<CryptoProvider> {
    static PROVIDER: LazyLock<Arc<CryptoProvider>> = LazyLock::new(|| {
        let mut provider = aws_lc_rs::default_provider();
        for suite in &mut provider.cipher_suites {
            if let SupportedCipherSuite::Tls12(suite) = suite {
                *suite = Box::leak(Box::new(with_higher_limit(suite)));
            }
        }
        Arc::new(provider)
    });
    Arc::clone(&PROVIDER)
}

fn with_higher_limit(suite: &Tls12CipherSuite) -> Tls12CipherSuite {
    let confidentiality_limit = suite.common.confidentiality_limit.max(TLS12_RECORDS_MAX);
    let common = CipherSuiteCommon { confidentiality_limit, ..suite.common };
    Tls12CipherSuite { common, ..*suite }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_session_of_tls_1_2_lasts_a_year_with_every_suite() {
        let records = 30_000 * 86_400 * 366;
        let mut checked = 0;
        for suite in &provider().cipher_suites {
            if let SupportedCipherSuite::Tls12(suite) = suite {
                assert!(suite.common.confidentiality_limit > records, "{suite:?}");
                checked += 1;
            }
        }
        assert_eq!(checked, 6);
    }
}
