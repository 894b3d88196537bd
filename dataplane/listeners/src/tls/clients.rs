//! What is demanded of the certificates of clients.

use std::path::PathBuf;
use std::sync::Arc;

use tessera_http_server::{FileError, WatchedFiles};
use tessera_login_methods::certificate::{
    self as proofs, NextUpdate, PortAuthorities, PublicKey, TrustError,
};
use tokio_rustls::rustls::client::danger::HandshakeSignatureValid;
use tokio_rustls::rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms};
use tokio_rustls::rustls::pki_types::{CertificateDer, UnixTime};
use tokio_rustls::rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use tokio_rustls::rustls::{
    CertificateError as Alert, DigitallySignedStruct, DistinguishedName, Error, OtherError,
    SignatureScheme,
};

use crate::options::ClientCertificates;

/// Verifies that a client has its certificate's key and, if the port requires certificates, who issued it.
#[derive(Debug)]
pub(super) struct Clients {
    demand: Demand,
    algorithms: WebPkiSupportedAlgorithms,
}

#[derive(Debug)]
enum Demand {
    Off,
    Optional,
    Required(Required),
}

#[derive(Debug)]
struct Required {
    authorities: PortAuthorities,
    /// The authorities' names, by which a client chooses among its certificates.
    hints: Vec<DistinguishedName>,
    /// One for each revocation list, with its file.
    next_updates: Vec<(PathBuf, NextUpdate)>,
}

/// Reads the files. Blocks.
pub(super) fn load(
    demanded: &ClientCertificates,
    provider: &CryptoProvider,
) -> Result<WatchedFiles<Arc<Clients>>, FileError> {
    let algorithms = provider.signature_verification_algorithms;
    let clients = move |demand| Arc::new(Clients { demand, algorithms });
    match demanded {
        ClientCertificates::Off => {
            WatchedFiles::load(Vec::new(), move |_| Ok(clients(Demand::Off)))
        }
        ClientCertificates::Optional => {
            WatchedFiles::load(Vec::new(), move |_| Ok(clients(Demand::Optional)))
        }
        ClientCertificates::Required {
            authorities,
            revocation_lists,
        } => {
            let paths = [authorities].into_iter().chain(revocation_lists);
            let paths: Vec<_> = paths.cloned().collect();
            WatchedFiles::load(paths.clone(), move |contents| {
                Ok(clients(Demand::Required(Required::read(&paths, contents)?)))
            })
        }
    }
}

impl Required {
    /// The first file has the authorities, and the others have revocation lists.
    fn read(paths: &[PathBuf], contents: &[Vec<u8>]) -> Result<Self, FileError> {
        let authorities = tessera_pem::certificates(&contents[0]);
        let authorities = authorities.map_err(|error| FileError::pem(&paths[0], error))?;
        let mut authorities = PortAuthorities::new(&authorities)
            .map_err(|error| FileError::unusable(&paths[..1], &error))?;
        let mut next_updates = Vec::new();
        for (path, content) in paths.iter().zip(contents).skip(1) {
            let lists = tessera_pem::revocation_lists(content);
            for list in lists.map_err(|error| FileError::pem(path, error))? {
                let next_update = authorities
                    .add_revocation_list(&list)
                    .map_err(|error| FileError::unusable(std::slice::from_ref(path), &error))?;
                next_updates.push((path.clone(), next_update));
            }
        }
        let hints = authorities.subjects().map(DistinguishedName::in_sequence);
        Ok(Self {
            hints: hints.collect(),
            authorities,
            next_updates,
        })
    }
}

impl Clients {
    /// The revocation lists that have expired, each in a sentence.
    pub(super) fn faults(&self, now_seconds: u64) -> impl Iterator<Item = String> {
        let lists = self.required().into_iter();
        let lists = lists.flat_map(|required| &required.next_updates);
        lists.filter_map(move |(path, next_update)| {
            let fault = next_update.fault(now_seconds)?;
            Some(format!("{}: {fault}", path.display()))
        })
    }

    /// Whether a finished handshake has proved that the client has this certificate's key. See [`Self::with_key`].
    pub(super) fn is_proved(certificate: &CertificateDer<'_>) -> bool {
        PublicKey::of_certificate(certificate).is_some()
    }

    const fn required(&self) -> Option<&Required> {
        match &self.demand {
            Demand::Off | Demand::Optional => None,
            Demand::Required(required) => Some(required),
        }
    }

    /// Verifies the handshake's signature with the certificate's key.
    ///
    /// If that key is not supported and certificates are optional, the handshake goes on, because the client may have a
    /// password. It then counts as a client without a certificate.
    fn with_key(
        &self,
        certificate: &CertificateDer<'_>,
        verify: impl FnOnce(PublicKey<'_>) -> Result<HandshakeSignatureValid, Error>,
    ) -> Result<HandshakeSignatureValid, Error> {
        match (PublicKey::of_certificate(certificate), self.required()) {
            (Some(key), _) => verify(key),
            (None, None) => Ok(HandshakeSignatureValid::assertion()),
            (None, Some(_)) => Err(refusal(TrustError::Certificate(
                proofs::CertificateError::Invalid(
                    "its key is too weak, or of an unsupported kind".into(),
                ),
            ))),
        }
    }
}

impl ClientCertVerifier for Clients {
    fn offer_client_auth(&self) -> bool {
        !matches!(self.demand, Demand::Off)
    }

    fn client_auth_mandatory(&self) -> bool {
        self.required().is_some()
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.required().map_or(&[], |required| &required.hints)
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        if let Some(Required { authorities, .. }) = self.required() {
            let verified = authorities.verify(certificate, others, now.as_secs());
            verified.map_err(refusal)?;
        }
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.with_key(certificate, |key| {
            key.verify_tls12_signature(message, signed, &self.algorithms)
        })
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.with_key(certificate, |key| {
            key.verify_tls13_signature(message, signed, &self.algorithms)
        })
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// The error that makes rustls send the alert that says most.
fn refusal(error: TrustError) -> Error {
    use proofs::CertificateError::{Expired, Issuer, NotYetValid, Usage};
    Error::InvalidCertificate(match error {
        TrustError::Revoked => Alert::Revoked,
        TrustError::Certificate(Expired { .. }) => Alert::Expired,
        TrustError::Certificate(NotYetValid { .. }) => Alert::NotValidYet,
        TrustError::Certificate(Issuer) => Alert::UnknownIssuer,
        TrustError::Certificate(Usage) => Alert::InvalidPurpose,
        TrustError::Certificate(_) | TrustError::UnverifiedList => {
            Alert::Other(OtherError(Arc::new(error)))
        }
    })
}
