//! Creates a certificate authority for a data folder, and the node's certificate.
//!
//! The authority is created once, so that clients need to trust it only once. The node gets a new certificate at
//! each start. The certificates for `TENANT.localhost` are issued during the handshake: see [`TenantNames`].

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};
use tessera_node::CertificateIssuer;
use time::{Duration, OffsetDateTime};

use super::folder::DataFolder;
use super::private_file;

/// The host names and addresses in the node's certificate.
const NAMES: [&str; 3] = ["localhost", "127.0.0.1", "::1"];
/// How long the authority's certificate is valid.
const AUTHORITY_DAYS: i64 = 3_650;
/// How long the node's certificate is valid. Some systems refuse certificates that are valid for longer.
const NODE_DAYS: i64 = 800;

/// The paths of the certificate files, all in PEM format.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CertificateFiles {
    /// The certificate that clients must trust.
    pub(crate) authority: PathBuf,
    /// The authority's private key.
    pub(crate) authority_key: PathBuf,
    /// The node's certificate.
    pub(crate) node: PathBuf,
    /// The private key of the node's certificate.
    pub(crate) node_key: PathBuf,
}

/// Issues a certificate for each `TENANT.localhost` that a client asks for.
///
/// One certificate cannot cover these names: tenants come while the node runs, and OpenSSL and rustls refuse a wildcard
/// that only one label follows, as in `*.localhost`.
#[derive(Debug)]
pub(crate) struct TenantNames(Issuer<'static, KeyPair>);

impl TenantNames {
    /// Reads the key of the authority that [`make`] has created.
    pub(crate) fn read(key_file: &Path) -> anyhow::Result<Self> {
        let reading = || format!("reading the key {}", key_file.display());
        let pem = fs::read_to_string(key_file).with_context(reading)?;
        let key = KeyPair::from_pem(&pem).with_context(reading)?;
        Ok(Self(Issuer::new(authority_params(), key)))
    }
}

impl CertificateIssuer for TenantNames {
    fn issue(&self, server_name: &str) -> Option<String> {
        server_name.strip_suffix(".localhost")?;
        let key = KeyPair::generate().ok()?;
        let certificate = node_certificate(&[server_name], &key, &self.0).ok()?;
        Some(certificate + &key.serialize_pem())
    }
}

/// Creates the authority if it is missing, and a new certificate for the node.
pub(crate) fn make(folder: &DataFolder) -> io::Result<CertificateFiles> {
    let files = CertificateFiles {
        authority: folder.path("ca.pem"),
        authority_key: folder.key("ca.key"),
        node: folder.path("node.pem"),
        node_key: folder.key("node-tls.key"),
    };
    let issuer = authority(&files).map_err(io::Error::other)?;
    let key = KeyPair::generate().map_err(io::Error::other)?;
    let certificate = node_certificate(&NAMES, &key, &issuer).map_err(io::Error::other)?;
    private_file::replace(&files.node_key, key.serialize_pem().as_bytes())?;
    private_file::replace(&files.node, certificate.as_bytes())?;
    Ok(files)
}

/// Why the authority cannot be read or created.
#[derive(Debug, thiserror::Error)]
enum AuthorityError {
    #[error(transparent)]
    File(#[from] io::Error),
    #[error("{path}: {source}; remove the file, then the next start creates a new one")]
    Key { path: String, source: rcgen::Error },
    #[error("creating a certificate: {0}")]
    Certificate(#[from] rcgen::Error),
}

fn authority(files: &CertificateFiles) -> Result<Issuer<'static, KeyPair>, AuthorityError> {
    let key_file = &files.authority_key;
    let params = authority_params();
    match fs::read_to_string(key_file) {
        Ok(pem) if files.authority.exists() => {
            let key = KeyPair::from_pem(&pem).map_err(|source| AuthorityError::Key {
                path: key_file.display().to_string(),
                source,
            })?;
            return Ok(Issuer::new(params, key));
        }
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error.into()),
        Ok(_) | Err(_) => {}
    }
    let key = KeyPair::generate()?;
    let certificate = params.self_signed(&key)?;
    private_file::replace(key_file, key.serialize_pem().as_bytes())?;
    private_file::replace(&files.authority, certificate.pem().as_bytes())?;
    Ok(Issuer::new(params, key))
}

fn authority_params() -> CertificateParams {
    let mut params = valid_for(AUTHORITY_DAYS);
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    let name = &mut params.distinguished_name;
    name.push(DnType::CommonName, "Tessera development");
    params
}

fn node_certificate(
    names: &[&str],
    key: &KeyPair,
    issuer: &Issuer<'_, KeyPair>,
) -> Result<String, rcgen::Error> {
    let names: Vec<_> = names.iter().copied().map(str::to_owned).collect();
    let names = CertificateParams::new(names)?.subject_alt_names;
    let mut params = valid_for(NODE_DAYS);
    params.subject_alt_names = names;
    params.use_authority_key_identifier_extension = true;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    let name = &mut params.distinguished_name;
    name.push(DnType::CommonName, "Tessera development node");
    Ok(params.signed_by(key, issuer)?.pem())
}

/// Validity begins one day in the past, so that clients whose clock is slow accept the certificate.
fn valid_for(days: i64) -> CertificateParams {
    let now = OffsetDateTime::now_utc();
    let mut params = CertificateParams::default();
    params.not_before = now - Duration::DAY;
    params.not_after = now + Duration::days(days);
    params.distinguished_name = rcgen::DistinguishedName::new();
    params
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn each_start_keeps_the_authority_and_creates_a_new_node_certificate() {
        let parent = tempfile::tempdir().unwrap();
        let folder = DataFolder::open(parent.path()).unwrap();
        let read = |files: &CertificateFiles| {
            let read = |path| fs::read_to_string(path).unwrap();
            (read(&files.authority), read(&files.node))
        };
        let files = make(&folder).unwrap();
        let first = read(&files);
        assert_eq!(make(&folder).unwrap(), files);
        let second = read(&files);
        assert_eq!(first.0, second.0);
        assert_ne!(first.1, second.1);
        for key in [&files.node_key, &folder.key("ca.key")] {
            let mode = fs::metadata(key).unwrap().permissions().mode();
            assert_eq!(mode & 0o777, 0o600);
        }
        fs::write(folder.key("ca.key"), "damaged").unwrap();
        let error = make(&folder).unwrap_err().to_string();
        assert!(
            error.contains("ca.key") && error.contains("remove the file"),
            "{error}"
        );
    }
}
