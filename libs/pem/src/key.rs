//! The public key of a certificate, whatever else the certificate says.

use std::ops::RangeInclusive;

use rustls::client::danger::HandshakeSignatureValid;
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls13_signature_with_raw_key};
use rustls::pki_types::{SignatureVerificationAlgorithm, alg_id};
use rustls::{CertificateError, DigitallySignedStruct, Error, PeerMisbehaved};

use crate::der::{Element, Signed};

/// The sizes of RSA keys whose signatures the library verifies.
const RSA_BITS: RangeInclusive<usize> = 2_048..=8_192;

/// A key whose signatures can be verified.
#[derive(Debug, Clone, Copy)]
pub struct PublicKey<'a> {
    info: &'a [u8],
    algorithm: &'a [u8],
    key: &'a [u8],
}

impl<'a> PublicKey<'a> {
    /// The key of a certificate in DER form. Version, dates and extensions do not matter.
    ///
    /// `None`: the certificate cannot be read, or its key is of a kind or size that is not supported. Then no handshake
    /// can prove that a peer has the private key.
    pub fn of_certificate(der: &'a [u8]) -> Option<Self> {
        Self::read(Signed::read(der)?.public_key()?.whole)
    }

    /// Reads a `SubjectPublicKeyInfo`.
    pub fn read(info: &'a [u8]) -> Option<Self> {
        let [algorithm, key] = Element::read(info)?.members()?;
        let (algorithm, key) = (algorithm.content, key.bits()?);
        let is_supported = if algorithm == alg_id::RSA_ENCRYPTION.as_ref() {
            RSA_BITS.contains(&modulus_bits(key)?)
        } else {
            let mut all = webpki::ALL_VERIFICATION_ALGS.iter();
            all.any(|one| one.public_key_alg_id().as_ref() == algorithm)
        };
        is_supported.then_some(Self {
            info,
            algorithm,
            key,
        })
    }

    /// Its `SubjectPublicKeyInfo` in DER form.
    pub const fn info(&self) -> &'a [u8] {
        self.info
    }

    /// Verifies the signature of a handshake in TLS 1.2.
    pub fn verify_tls12_signature(
        &self,
        message: &[u8],
        signed: &DigitallySignedStruct,
        supported: &WebPkiSupportedAlgorithms,
    ) -> Result<HandshakeSignatureValid, Error> {
        let mut offered = supported.mapping.iter();
        let (_, algorithms) = offered
            .find(|(scheme, _)| *scheme == signed.scheme)
            .ok_or(PeerMisbehaved::SignedHandshakeWithUnadvertisedSigScheme)?;
        if !self.has_signed(message, signed.signature(), algorithms.iter().copied()) {
            return Err(CertificateError::BadSignature.into());
        }
        Ok(HandshakeSignatureValid::assertion())
    }

    /// Verifies the signature of a handshake in TLS 1.3.
    pub fn verify_tls13_signature(
        &self,
        message: &[u8],
        signed: &DigitallySignedStruct,
        supported: &WebPkiSupportedAlgorithms,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature_with_raw_key(message, &self.info.into(), signed, supported)
    }

    /// Whether this key has signed a message with one of these algorithms.
    fn has_signed<'b>(
        &self,
        message: &[u8],
        signature: &[u8],
        algorithms: impl IntoIterator<Item = &'b dyn SignatureVerificationAlgorithm>,
    ) -> bool {
        algorithms.into_iter().any(|one| {
            one.public_key_alg_id().as_ref() == self.algorithm
                && one.verify_signature(self.key, message, signature).is_ok()
        })
    }

    /// Whether this key has signed a certificate or a revocation list.
    pub fn has_issued(&self, der: &[u8]) -> bool {
        Signed::read(der).is_some_and(|signed| {
            let all = webpki::ALL_VERIFICATION_ALGS.iter().copied();
            let named =
                all.filter(|one| one.signature_alg_id().as_ref() == signed.algorithm.content);
            let signature = signed.signature.bits().unwrap_or_default();
            self.has_signed(signed.body.whole, signature, named)
        })
    }
}

fn modulus_bits(key: &[u8]) -> Option<usize> {
    let [modulus, _exponent] = Element::read(key)?.members()?;
    let digits = modulus.content;
    let digits = digits.strip_prefix(&[0]).unwrap_or(digits);
    let unused = usize::try_from(digits.first()?.leading_zeros()).ok()?;
    Some(digits.len() * 8 - unused)
}
