//! What lets a device in: hashes of passwords, and client certificates.

use tessera_login_methods::certificate::DeviceCertificate;
use tessera_login_methods::password::check_hash;
use tessera_tenancy::{CertificateFingerprint, CredentialRecord, PasswordHash};

use crate::text::Violation;

/// Credentials that one request imports at most.
pub const IMPORT_MAX: usize = 1_000;

/// How many credentials one request imports.
pub fn check_import_count(pointer: &str, count: usize) -> Result<(), Violation> {
    if (1..=IMPORT_MAX).contains(&count) {
        return Ok(());
    }
    let detail = format!("must have 1 to {IMPORT_MAX} credentials, has {count}");
    Err(Violation::new(pointer, "invalid_count", detail))
}

/// The hash of a password that is imported. The refusal does not repeat it.
pub fn check_password_hash(pointer: &str, text: &str) -> Result<PasswordHash, Violation> {
    let refused = |detail: String| Violation::new(pointer, "invalid_password_hash", detail);
    let hash: PasswordHash = text
        .parse()
        .map_err(|error: tessera_tenancy::PasswordHashError| refused(error.to_string()))?;
    check_hash(&hash).map_err(|error| refused(error.to_string()))?;
    Ok(hash)
}

/// The client certificates that a credential accepts: fingerprints, or certificates in PEM form.
pub fn check_certificates(
    pointer: &str,
    given: &[String],
) -> Result<Vec<CertificateFingerprint>, Violation> {
    let max = CredentialRecord::CERTIFICATES_MAX;
    if given.len() > max {
        let detail = format!(
            "a credential accepts at most {max} certificates, not {}",
            given.len()
        );
        return Err(Violation::new(pointer, "too_many_certificates", detail));
    }
    let mut found = Vec::new();
    for (at, text) in given.iter().enumerate() {
        let fingerprint = check_certificate(&format!("{pointer}/{at}"), text)?;
        if !found.contains(&fingerprint) {
            found.push(fingerprint);
        }
    }
    found.sort_unstable();
    Ok(found)
}

fn check_certificate(pointer: &str, text: &str) -> Result<CertificateFingerprint, Violation> {
    let refused = |detail: &str| Violation::new(pointer, "invalid_certificate", detail);
    if text.contains("-----BEGIN") {
        let certificate = DeviceCertificate::read_pem(text);
        let certificate = certificate.map_err(|error| refused(&error.to_string()))?;
        return Ok(certificate.fingerprint);
    }
    text.trim().parse().map_err(|_no_fingerprint| {
        refused(
            "must be a certificate in PEM form, or its SHA-256 fingerprint: 64 hexadecimal digits, \
             with or without colons",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hash_is_refused_without_repeating_it() {
        let bcrypt = "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";
        assert_eq!(check_password_hash("/x", bcrypt).unwrap().as_str(), bcrypt);
        for wrong in [
            "secret-password",
            "$1$abc$secret-password",
            "$2b$31$secret-password",
        ] {
            let refused = check_password_hash("/x", wrong).unwrap_err();
            assert_eq!(refused.code, "invalid_password_hash");
            assert!(
                !refused.detail.contains("secret-password"),
                "{}",
                refused.detail
            );
        }
    }

    #[test]
    fn certificates_are_named_by_their_fingerprint() {
        let (one, other) = ("ab".repeat(32), "01".repeat(32));
        let colons = vec!["AB"; 32].join(":");
        let found = check_certificates("/c", &[one.clone(), other.clone()]).unwrap();
        assert_eq!(found, [other.parse().unwrap(), one.parse().unwrap()]);
        assert_eq!(check_certificates("/c", &[one, colons]).unwrap().len(), 1);
        let refused = check_certificates("/c", &[other.clone(), "x".into()]).unwrap_err();
        assert_eq!(
            (refused.pointer.as_str(), refused.code),
            ("/c/1", "invalid_certificate")
        );
        let refused = check_certificates("/c", &vec![other; 3]).unwrap_err();
        assert_eq!(refused.code, "too_many_certificates");
    }
}
