//! Verifies the path from the certificate of a device or server to an authority.
//!
//! webpki does it, but reads only version 3. A certificate of version 1 means the same as one of version 3 without
//! extensions. So webpki gets that certificate in that form, and the issuer's signature is verified over the
//! original bytes. Dates, name constraints, path lengths and revocation then hold for both versions alike.
//!
//! Certificates between it and the authority are never converted. Version 1 cannot say whether its holder
//! may issue certificates, so otherwise each holder could.

use std::time::Duration;

use rustls::pki_types::{
    AlgorithmIdentifier, CertificateDer, InvalidSignature, SignatureVerificationAlgorithm,
    TrustAnchor, UnixTime,
};
use webpki::{EndEntityCert, Error, KeyUsage, VerifiedPath};

use crate::der::{Signed, sequence};
use crate::search::Search;

/// The field that says "version 3".
const VERSION_3: &[u8] = &[0xA0, 3, 2, 1, 2];
/// The fields of version 1: serial number, signature algorithm, issuer, validity, subject and public key.
const VERSION_1_FIELDS: usize = 6;

/// Succeeds if there is a valid path from `own` to one of the `anchors` that `accepts` accepts.
pub fn verify(
    own: &[u8],
    between: &[CertificateDer<'_>],
    anchors: &[TrustAnchor<'_>],
    now_seconds: u64,
    usage: KeyUsage,
    accepts: &dyn Fn(&VerifiedPath<'_>) -> Result<(), Error>,
) -> Result<(), Error> {
    let search = Search::plan(own, between).or(Err(Error::MaximumPathBuildCallsExceeded))?;
    let now = UnixTime::since_unix_epoch(Duration::from_secs(now_seconds));
    let verify = |own: &[u8], algorithms: &[&dyn SignatureVerificationAlgorithm]| {
        let own = CertificateDer::from(own);
        let own = EndEntityCert::try_from(&own)?;
        let path = own.verify_for_usage(
            algorithms,
            anchors,
            &search.reachable,
            now,
            usage,
            None,
            Some(accepts),
        );
        path.map(drop)
    };
    let Some(converted) = Converted::from_version_1(own) else {
        return verify(own, webpki::ALL_VERIFICATION_ALGS);
    };
    let all = webpki::ALL_VERIFICATION_ALGS.iter();
    let all = all.map(|algorithm| OverOriginal(*algorithm, &converted));
    let all: Vec<_> = all.collect();
    let all: Vec<&dyn SignatureVerificationAlgorithm> = all.iter().map(|one| one as _).collect();
    verify(&converted.certificate, &all)
}

/// A certificate of version 1, written as version 3.
#[derive(Debug)]
struct Converted<'a> {
    certificate: Vec<u8>,
    /// The signed part of `certificate`.
    body: Vec<u8>,
    /// What the issuer has signed.
    original_body: &'a [u8],
}

impl<'a> Converted<'a> {
    fn from_version_1(der: &'a [u8]) -> Option<Self> {
        let signed = Signed::read(der)?;
        // Later versions have more fields, the first of which is the version.
        signed.body.members::<VERSION_1_FIELDS>()?;
        let body = sequence(&[VERSION_3, signed.body.content]);
        Some(Self {
            certificate: sequence(&[&body, signed.algorithm.whole, signed.signature.whole]),
            body,
            original_body: signed.body.whole,
        })
    }
}

/// An algorithm that verifies the signature of a converted certificate over its original bytes.
#[derive(Debug)]
struct OverOriginal<'a>(&'a dyn SignatureVerificationAlgorithm, &'a Converted<'a>);

impl SignatureVerificationAlgorithm for OverOriginal<'_> {
    fn verify_signature(
        &self,
        public_key: &[u8],
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), InvalidSignature> {
        let Self(algorithm, converted) = self;
        let is_converted = message == converted.body;
        let message = if is_converted {
            converted.original_body
        } else {
            message
        };
        algorithm.verify_signature(public_key, message, signature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.0.public_key_alg_id()
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.0.signature_alg_id()
    }
}
