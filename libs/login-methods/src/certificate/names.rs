//! The part of a certificate that is the device's user name.

use tessera_tenancy::DeviceUsername;
use tessera_tenancy::object::CertificateField;
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::GeneralName;

use super::CertificateError;

/// The user name. The certificate must be verified before.
pub(super) fn username(
    certificate: &X509Certificate<'_>,
    field: CertificateField,
) -> Result<DeviceUsername, CertificateError> {
    let (part, found) = match field {
        CertificateField::CommonName => ("common name", common_name(certificate)),
        CertificateField::DnsName => ("first DNS name", dns_name(certificate)),
        CertificateField::Uri => ("first URI", end_of_uri(certificate)),
    };
    let fault = match found.map(str::parse::<DeviceUsername>) {
        Some(Ok(username)) => return Ok(username),
        Some(Err(error)) => format!("it {error}"),
        None => "it is missing, is not text, or appears more than once".to_owned(),
    };
    Err(CertificateError::Username { part, fault })
}

/// The only common name. With two of them, programs differ about which one counts.
pub(super) fn common_name<'a>(certificate: &'a X509Certificate<'_>) -> Option<&'a str> {
    let mut names = certificate.subject().iter_common_name();
    let name = names.next()?;
    names.next().is_none().then(|| name.as_str().ok())?
}

fn dns_name<'a>(certificate: &'a X509Certificate<'_>) -> Option<&'a str> {
    alternative_names(certificate).find_map(|name| {
        if let GeneralName::DNSName(name) = name {
            Some(*name)
        } else {
            None
        }
    })
}

fn end_of_uri<'a>(certificate: &'a X509Certificate<'_>) -> Option<&'a str> {
    let uri = alternative_names(certificate).find_map(|name| {
        if let GeneralName::URI(uri) = name {
            Some(*uri)
        } else {
            None
        }
    });
    uri?.rsplit('/').next()
}

fn alternative_names<'a>(
    certificate: &'a X509Certificate<'_>,
) -> impl Iterator<Item = &'a GeneralName<'a>> {
    let extension = certificate.subject_alternative_name().ok().flatten();
    extension
        .into_iter()
        .flat_map(|extension| &extension.value.general_names)
}
