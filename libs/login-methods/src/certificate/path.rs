//! Verifies the path from a device's certificate to an authority, and says why there is none.

use rustls_pki_types::{CertificateDer, TrustAnchor};
use webpki::{Error, KeyUsage, VerifiedPath};

use super::CertificateError;

/// Succeeds if there is a valid path from `device` to one of the `anchors` that `accepts` accepts.
pub(super) fn verify(
    device: &[u8],
    between: &[CertificateDer<'_>],
    anchors: &[TrustAnchor<'_>],
    now_seconds: u64,
    accepts: &dyn Fn(&VerifiedPath<'_>) -> Result<(), Error>,
) -> Result<(), Error> {
    let usage = KeyUsage::client_auth();
    tessera_pem::path::verify(device, between, anchors, now_seconds, usage, accepts)
}

/// Says it in the words of those who make certificates.
#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "the library may have new errors"
)]
pub(super) fn explain(error: Error) -> CertificateError {
    let invalid = |why: &str| CertificateError::Invalid(why.to_owned());
    match error {
        Error::BadDer | Error::TrailingData(_) => CertificateError::Form,
        Error::UnsupportedCertVersion => CertificateError::Version,
        Error::CertExpired { time, not_after } => CertificateError::Expired {
            at: not_after.as_secs(),
            now: time.as_secs(),
        },
        Error::CertNotValidYet { time, not_before } => CertificateError::NotYetValid {
            from: not_before.as_secs(),
            now: time.as_secs(),
        },
        Error::UnknownIssuer
        | Error::InvalidSignatureForPublicKey
        | Error::EndEntityUsedAsCa
        | Error::UnsupportedSignatureAlgorithmForPublicKeyContext(_) => CertificateError::Issuer,
        Error::RequiredEkuNotFoundContext(_) => CertificateError::Usage,
        Error::CaUsedAsEndEntity => CertificateError::IsAuthority,
        Error::UnsupportedSignatureAlgorithmContext(_) => invalid(
            "its signature algorithm is not supported (SHA-1 and MD5 are not); sign it with SHA-256",
        ),
        Error::UnsupportedCriticalExtension => {
            invalid("it has an unknown extension that is marked as critical")
        }
        Error::NameConstraintViolation => {
            invalid("it has a name that the name constraints of its authority exclude")
        }
        Error::PathLenConstraintViolated => {
            invalid("its chain is longer than an authority in it allows (`pathlen`)")
        }
        Error::MaximumPathBuildCallsExceeded => invalid(
            "its chain has too many certificates of one name; send only those that lead to the authority",
        ),
        Error::InvalidCertValidity => invalid("its validity ends before it begins"),
        other => CertificateError::Invalid(format!("{other:?}")),
    }
}
