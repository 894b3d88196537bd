//! A certificate of the server, and its key.

use std::path::PathBuf;
use std::sync::Arc;

use tessera_pem::{CertifiedKeyError, Validity};
use tokio_rustls::rustls::crypto::CryptoProvider;
use tokio_rustls::rustls::sign::CertifiedKey;

use super::error::CertificateError;
use super::files::FromFiles;
use crate::options::CertificateFiles;

/// Reads the files. Blocks.
pub(super) fn load(
    files: CertificateFiles,
    provider: &Arc<CryptoProvider>,
) -> Result<FromFiles<Arc<CertifiedKey>>, CertificateError> {
    let provider = Arc::clone(provider);
    let paths = vec![files.chain, files.key];
    FromFiles::load(paths.clone(), move |contents| {
        certified_key(&paths, contents, &provider).map(Arc::new)
    })
}

fn certified_key(
    paths: &[PathBuf],
    contents: &[Vec<u8>],
    provider: &CryptoProvider,
) -> Result<CertifiedKey, CertificateError> {
    tessera_pem::certified_key(&contents[0], &contents[1], provider).map_err(|error| match error {
        CertifiedKeyError::Chain(fault) => CertificateError::pem(&paths[0], fault),
        CertifiedKeyError::Key(fault) => CertificateError::pem(&paths[1], fault),
        CertifiedKeyError::UnsupportedKey | CertifiedKeyError::Mismatch => {
            CertificateError::unusable(paths, &error)
        }
    })
}

/// The certificates of a chain that are not valid now, each in a sentence.
///
/// They are used all the same. Devices without a clock accept them, and the node's other ports must not go down.
pub(super) fn faults(
    files: &FromFiles<Arc<CertifiedKey>>,
    now_seconds: u64,
) -> impl Iterator<Item = String> {
    files.value().cert.iter().filter_map(move |der| {
        let fault = Validity::of(der)?.fault(now_seconds)?;
        let path = files.paths().first()?.display();
        Some(format!("{path}: {fault}; clients will refuse it"))
    })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use tokio_rustls::rustls::crypto::aws_lc_rs;

    use super::*;

    fn write(files: &CertificateFiles) -> Vec<u8> {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        fs::write(&files.chain, made.cert.pem()).unwrap();
        fs::write(&files.key, made.signing_key.serialize_pem()).unwrap();
        made.cert.der().to_vec()
    }

    fn files(folder: &tempfile::TempDir) -> CertificateFiles {
        CertificateFiles {
            chain: folder.path().join("server.pem"),
            key: folder.path().join("server.key"),
        }
    }

    fn load_from(
        files: &CertificateFiles,
    ) -> Result<FromFiles<Arc<CertifiedKey>>, CertificateError> {
        load(files.clone(), &Arc::new(aws_lc_rs::default_provider()))
    }

    #[test]
    fn a_renewed_certificate_is_taken_over_and_a_broken_one_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let files = files(&folder);
        let first = write(&files);
        let mut certificate = load_from(&files).unwrap();
        let shown =
            |certificate: &FromFiles<Arc<CertifiedKey>>| certificate.value().cert[0].to_vec();
        assert!(!certificate.read_again());
        assert_eq!(shown(&certificate), first);
        let second = write(&files);
        assert!(certificate.read_again());
        assert_eq!(shown(&certificate), second);
        // The key of another certificate, half a file, none.
        let chain = fs::read(&files.chain).unwrap();
        let key = fs::read(&files.key).unwrap();
        write(&files);
        fs::write(&files.chain, &chain).unwrap();
        assert!(!certificate.read_again());
        fs::write(&files.chain, &chain[..chain.len() / 2]).unwrap();
        assert!(!certificate.read_again());
        fs::remove_file(&files.chain).unwrap();
        assert!(!certificate.read_again());
        assert_eq!(shown(&certificate), second);
        // The files of before are as good as new ones.
        fs::write(&files.chain, &chain).unwrap();
        fs::write(&files.key, &key).unwrap();
        assert!(certificate.read_again());
    }

    #[test]
    fn errors_name_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let files = files(&folder);
        let error = || load_from(&files).unwrap_err().to_string();
        assert!(error().contains("server.pem: "), "{}", error());
        write(&files);
        fs::write(&files.key, "no key").unwrap();
        assert!(error().ends_with("server.key has no private key in PEM form"));
        fs::write(&files.chain, "").unwrap();
        assert!(error().ends_with("server.pem has no certificate in PEM form"));
    }
}
