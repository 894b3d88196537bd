//! The certificate authorities that a program names, for the REST client and the MQTT client.

use tessera_pem::PemError;
use tokio_rustls::rustls::pki_types::CertificateDer;

/// The certificates in a file's content, or a sentence that says why there are none.
pub(crate) fn read(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    tessera_pem::certificates(pem).map_err(|fault| {
        if let PemError::NotPem { .. } = fault {
            return "the authority's certificate is not in PEM form".to_owned();
        }
        format!("the authority's file {fault}")
    })
}
