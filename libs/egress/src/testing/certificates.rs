//! Certificates of the kinds that people's servers have.

use rcgen::{
    BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, SigningKey as _,
    date_time_ymd,
};
use tessera_pem::der::{Signed, sequence};
use tokio_rustls::rustls::pki_types::CertificateDer;

/// What a certificate says besides its common name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// That it may issue others.
    Authority,
    /// That its common name is also its subject alternative name.
    Named,
    /// Only that it is no authority, like those of Cloud SQL.
    CommonNameOnly,
    /// Nothing, as `openssl x509 -req` makes it.
    Version1,
}

/// A certificate with its key.
#[derive(Debug)]
pub struct TestCertificate {
    /// The certificate.
    pub der: CertificateDer<'static>,
    /// Its private key.
    pub key: KeyPair,
    params: CertificateParams,
}

impl TestCertificate {
    /// Without an issuer, it is self-signed.
    #[must_use]
    pub fn new(kind: Kind, name: &str, issuer: Option<&Self>) -> Self {
        Self::valid_until(4000, kind, name, issuer)
    }

    /// The same, but it expires when this year begins.
    #[must_use]
    pub fn valid_until(year: i32, kind: Kind, name: &str, issuer: Option<&Self>) -> Self {
        let names = Vec::from_iter((kind == Kind::Named).then(|| name.to_owned()));
        let mut params = CertificateParams::new(names).unwrap();
        params.distinguished_name.push(DnType::CommonName, name);
        params.not_after = date_time_ymd(year, 1, 1);
        params.is_ca = match kind {
            Kind::Authority => IsCa::Ca(BasicConstraints::Unconstrained),
            Kind::Named | Kind::CommonNameOnly => IsCa::ExplicitNoCa,
            Kind::Version1 => IsCa::NoCa,
        };
        let key = KeyPair::generate().unwrap();
        let signer = issuer.map_or((&params, &key), |issuer| (&issuer.params, &issuer.key));
        let made = params.signed_by(&key, &Issuer::from_params(signer.0, signer.1));
        let mut der = made.unwrap().der().clone();
        if kind == Kind::Version1 {
            der = without_version(&der, signer.1).into();
        }
        Self { der, key, params }
    }

    /// The certificate in PEM form.
    #[must_use]
    pub fn pem(&self) -> String {
        tessera_pem::encode_certificates(std::slice::from_ref(&self.der))
    }

    /// Other authorities of about so many bytes, and then this one, as cloud providers bundle theirs.
    #[must_use]
    pub fn in_bundle(&self, bytes: usize) -> String {
        let (other, own) = (Self::new(Kind::Authority, "other", None).pem(), self.pem());
        other.repeat((bytes - own.len()) / other.len()) + &own
    }
}

/// Signs a certificate without extensions again, as version 1.
fn without_version(der: &[u8], issuer: &KeyPair) -> Vec<u8> {
    let signed = Signed::read(der).unwrap();
    let [_version, fields @ ..] = signed.body.members::<7>().unwrap();
    let body = sequence(&fields.map(|field| field.whole));
    let signature = issuer.sign(&body).unwrap();
    let bit_string = [3, u8::try_from(signature.len() + 1).unwrap(), 0];
    sequence(&[&body, signed.algorithm.whole, &bit_string, &signature])
}
