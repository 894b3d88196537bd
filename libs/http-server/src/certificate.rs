//! A certificate of the server, and its key.

use std::path::PathBuf;
use std::sync::Arc;

use tessera_pem::{CertifiedKeyError, Validity};
use tokio_rustls::rustls::crypto::CryptoProvider;
use tokio_rustls::rustls::sign::CertifiedKey;

use crate::files::{FileError, WatchedFiles};

/// Where a certificate of the server is. Both files are in PEM form.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CertificateFiles {
    /// The server's certificate and those between it and the root, in any order.
    pub chain: PathBuf,
    /// The server's private key.
    pub key: PathBuf,
}

/// A certificate of the server with its key, which may be renewed while connections are served.
pub type WatchedCertificate = WatchedFiles<Arc<CertifiedKey>>;

impl CertificateFiles {
    /// Reads the files. Blocks.
    pub fn load(self, provider: &Arc<CryptoProvider>) -> Result<WatchedCertificate, FileError> {
        let provider = Arc::clone(provider);
        let paths = vec![self.chain, self.key];
        WatchedFiles::load(paths.clone(), move |contents| {
            certified_key(&paths, contents, &provider).map(Arc::new)
        })
    }
}

impl WatchedCertificate {
    /// The certificates of the chain that are not valid at this time, each in a sentence.
    ///
    /// They are used all the same. Devices without a clock accept them, and the other ports of the process must stay open.
    pub fn faults(&self, now_seconds: u64) -> impl Iterator<Item = String> {
        self.value().cert.iter().filter_map(move |der| {
            let fault = Validity::of(der)?.fault(now_seconds)?;
            let path = self.paths().first()?.display();
            Some(format!("{path}: {fault}; clients will refuse it"))
        })
    }
}

fn certified_key(
    paths: &[PathBuf],
    contents: &[Vec<u8>],
    provider: &CryptoProvider,
) -> Result<CertifiedKey, FileError> {
    tessera_pem::certified_key(&contents[0], &contents[1], provider).map_err(|error| match error {
        CertifiedKeyError::Chain(fault) => FileError::pem(&paths[0], fault),
        CertifiedKeyError::Key(fault) => FileError::pem(&paths[1], fault),
        CertifiedKeyError::UnsupportedKey | CertifiedKeyError::Mismatch => {
            FileError::unusable(paths, &error)
        }
    })
}

#[cfg(test)]
pub(crate) mod tests {
    use std::fs;

    use tokio_rustls::rustls::crypto::aws_lc_rs;

    use super::*;

    pub(crate) fn write(files: &CertificateFiles) -> Vec<u8> {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        fs::write(&files.chain, made.cert.pem()).unwrap();
        fs::write(&files.key, made.signing_key.serialize_pem()).unwrap();
        made.cert.der().to_vec()
    }

    pub(crate) fn files(folder: &tempfile::TempDir) -> CertificateFiles {
        CertificateFiles {
            chain: folder.path().join("server.pem"),
            key: folder.path().join("server.key"),
        }
    }

    fn load_from(files: &CertificateFiles) -> Result<WatchedCertificate, FileError> {
        files.clone().load(&Arc::new(aws_lc_rs::default_provider()))
    }

    #[track_caller]
    fn assert_error_comes_once(certificate: &mut WatchedCertificate) {
        assert!(certificate.read_again().is_err());
        assert!(!certificate.read_again().unwrap());
    }

    #[test]
    fn a_renewed_certificate_is_taken_over_and_a_broken_one_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let files = files(&folder);
        let first = write(&files);
        let mut certificate = load_from(&files).unwrap();
        let shown = |certificate: &WatchedCertificate| certificate.value().cert[0].to_vec();
        assert!(!certificate.read_again().unwrap());
        assert_eq!(shown(&certificate), first);
        assert_eq!(certificate.faults(1_800_000_000).count(), 0);
        let late: String = certificate.faults(u64::MAX).collect();
        assert!(
            late.contains("server.pem: ") && late.contains("expired on"),
            "{late}"
        );
        let second = write(&files);
        assert!(certificate.read_again().unwrap());
        assert_eq!(shown(&certificate), second);
        // The key of another certificate, half a file, none.
        let chain = fs::read(&files.chain).unwrap();
        let key = fs::read(&files.key).unwrap();
        write(&files);
        fs::write(&files.chain, &chain).unwrap();
        assert_error_comes_once(&mut certificate);
        fs::write(&files.chain, &chain[..chain.len() / 2]).unwrap();
        assert_error_comes_once(&mut certificate);
        fs::remove_file(&files.chain).unwrap();
        assert_error_comes_once(&mut certificate);
        assert_eq!(shown(&certificate), second);
        // The files of before are as good as new ones.
        fs::write(&files.chain, &chain).unwrap();
        fs::write(&files.key, &key).unwrap();
        assert!(certificate.read_again().unwrap());
    }

    #[test]
    fn errors_name_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let files = files(&folder);
        let error = || load_from(&files).unwrap_err().to_string();
        assert!(error().contains("server.pem: "), "{}", error());
        write(&files);
        let key = fs::read_to_string(&files.key).unwrap();
        fs::write(&files.key, key.replace("PRIVATE", "ENCRYPTED PRIVATE")).unwrap();
        assert!(error().contains("server.key has an encrypted private key"));
        fs::write(&files.key, "no key").unwrap();
        assert!(error().ends_with("server.key has no private key in PEM form"));
        fs::write(&files.chain, "").unwrap();
        assert!(error().ends_with("server.pem has no certificate in PEM form"));
    }
}
