//! When the expiry of a certificate is a problem.

use crate::ProblemKind::{CertificateExpires, CertificateExpiresSoon};
use std::path::Path;
use std::time::Duration;

const DAY: Duration = Duration::from_secs(86_400);

/// A certificate's times, since 1970 UTC.
#[derive(Clone, Copy, Debug)]
pub struct Validity {
    /// `notBefore`
    pub begins: Duration,
    /// `notAfter`
    pub expires: Duration,
}

impl Validity {
    /// Whole days.
    pub fn days_left(self, now: Duration) -> u64 {
        self.expires.saturating_sub(now).as_secs() / DAY.as_secs()
    }

    /// Raises or clears the problems of the certificate in this file.
    pub fn report(self, file: &Path, now: Duration) {
        let file = file.display();
        let left = self.expires.saturating_sub(now);
        let state = if left.is_zero() {
            "has expired".into()
        } else {
            format!("expires in {} days", self.days_left(now))
        };
        let text = format!("TLS: {file} {state}. Replace it; no restart is needed");
        // A short-lived certificate that is renewed in time is no problem.
        let life = self.expires.saturating_sub(self.begins);
        let is_due = left < (14 * DAY).min(life / 4);
        let is_urgent = left <= (3 * DAY).min(life / 10);
        CertificateExpiresSoon.set(&file, is_urgent.then_some(&text));
        CertificateExpires.set(&file, (is_due && !is_urgent).then_some(&text));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_warns_and_then_pages_until_it_is_renewed() {
        let kinds_at = |life_days, day| {
            Validity { begins: Duration::ZERO, expires: DAY * life_days }
                .report(Path::new("a.pem"), DAY * day);
            Vec::from_iter(crate::current().iter().map(|problem| problem.kind))
        };
        assert_eq!(kinds_at(90, 70), []);
        assert_eq!(kinds_at(90, 80), [CertificateExpires]);
        assert_eq!(kinds_at(6, 4), []);
        assert_eq!(kinds_at(6, 5), [CertificateExpires]);
        assert_eq!(kinds_at(90, 88), [CertificateExpiresSoon]);
        assert_eq!(kinds_at(90, 91), [CertificateExpiresSoon]);
        assert_eq!(kinds_at(180, 91), []);
    }
}
