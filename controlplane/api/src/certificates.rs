//! The certificate of the API, which may be renewed while connections are served.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use tessera_pem::{CertifiedKeyError, PemError, Validity};
use tokio_rustls::rustls;
use tokio_rustls::rustls::crypto::{CryptoProvider, aws_lc_rs};
use tokio_rustls::rustls::pki_types::UnixTime;
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert, ServerConfig};
use tokio_rustls::rustls::sign::CertifiedKey;
use tokio_util::sync::CancellationToken;

/// How often the files are read again.
const READ_AGAIN_EVERY: Duration = Duration::from_secs(5);

/// Where the certificate is. Both files are in PEM form.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CertificateFiles {
    /// The server's certificate and those between it and the root, in any order.
    pub chain: PathBuf,
    /// The server's private key.
    pub key: PathBuf,
}

/// Why a certificate cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CertificateError {
    /// A file cannot be read.
    #[error("cannot read {}: {source}", path.display())]
    Read {
        /// Which one.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// A file has nothing that fits.
    #[error("{} {fault}", path.display())]
    Pem {
        /// Which one.
        path: PathBuf,
        /// What is wrong with it.
        fault: PemError,
    },
    /// Certificate and key cannot be used together, or not at all.
    #[error("{} and {} cannot be used: {source}", files.chain.display(), files.key.display())]
    Unusable {
        /// Both files.
        files: CertificateFiles,
        /// Why.
        source: CertifiedKeyError,
    },
}

/// The certificate that new connections are shown. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Certificates(Arc<Current>);

#[derive(Debug)]
struct Current {
    files: CertificateFiles,
    provider: Arc<CryptoProvider>,
    key: ArcSwap<CertifiedKey>,
}

impl Certificates {
    /// Reads the files. Blocks.
    pub(crate) fn load(files: CertificateFiles) -> Result<Self, CertificateError> {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let pem = Pem::read(&files)?;
        let key = ArcSwap::from_pointee(pem.certified_key(&files, &provider)?);
        Ok(Self(Arc::new(Current {
            files,
            provider,
            key,
        })))
    }

    /// Takes over files that have changed, until `stop`. If the new ones cannot be used, the certificate of
    /// before stays, and a warning says why.
    pub(crate) async fn keep_up_to_date(self, stop: CancellationToken) {
        let (mut seen, mut warned) = (None, Vec::new());
        loop {
            let current = Arc::clone(&self.0);
            let before = seen.clone();
            let looked = tokio::task::spawn_blocking(move || current.read_again(before.as_ref()));
            seen = looked.await.unwrap_or(seen);
            let faults = self.faults(UnixTime::now().as_secs());
            for fault in faults.iter().filter(|fault| !warned.contains(*fault)) {
                tracing::warn!("{fault}");
            }
            warned = faults;
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(READ_AGAIN_EVERY) => {}
            }
        }
    }

    /// The certificates of the chain that are not valid now, each in a sentence. They are used all the same, so that the
    /// port without TLS stays open.
    fn faults(&self, now_seconds: u64) -> Vec<String> {
        let (key, path) = (self.0.key.load(), self.0.files.chain.display());
        let faults = key.cert.iter();
        let faults = faults.filter_map(|der| Validity::of(der)?.fault(now_seconds));
        faults
            .map(|fault| format!("{path}: {fault}; clients will refuse it"))
            .collect()
    }

    /// What the port needs for TLS.
    pub(crate) fn server_config(&self) -> Result<ServerConfig, rustls::Error> {
        let builder = ServerConfig::builder_with_provider(Arc::clone(&self.0.provider));
        let mut config = builder
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(self.clone()));
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        // A client that comes back continues its TLS session, which costs the server far less.
        config.ticketer = aws_lc_rs::Ticketer::new()?;
        Ok(config)
    }
}

impl ResolvesServerCert for Certificates {
    fn resolve(&self, _client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.0.key.load_full())
    }
}

impl Current {
    /// Returns what the files have now, or what was seen before if they cannot be read.
    fn read_again(&self, before: Option<&Pem>) -> Option<Pem> {
        let pem = match Pem::read(&self.files) {
            Ok(pem) => pem,
            Err(error) => {
                tracing::warn!(%error, "the certificate stays as it is");
                return before.cloned();
            }
        };
        if before.is_some_and(|before| *before != pem) {
            match pem.certified_key(&self.files, &self.provider) {
                Ok(key) => {
                    self.key.store(Arc::new(key));
                    let chain = self.files.chain.display();
                    tracing::info!(%chain, "new connections are shown the new certificate");
                }
                Err(error) => tracing::warn!(%error, "the certificate stays as it is"),
            }
        }
        Some(pem)
    }
}

/// What the files hold.
#[derive(Clone, PartialEq, Eq)]
struct Pem {
    chain: Vec<u8>,
    key: Vec<u8>,
}

impl Pem {
    fn read(files: &CertificateFiles) -> Result<Self, CertificateError> {
        let read = |path: &Path| {
            std::fs::read(path).map_err(|source| CertificateError::Read {
                path: path.to_owned(),
                source,
            })
        };
        Ok(Self {
            chain: read(&files.chain)?,
            key: read(&files.key)?,
        })
    }

    fn certified_key(
        &self,
        files: &CertificateFiles,
        provider: &CryptoProvider,
    ) -> Result<CertifiedKey, CertificateError> {
        let in_file = |path: &Path, fault| CertificateError::Pem {
            path: path.to_owned(),
            fault,
        };
        tessera_pem::certified_key(&self.chain, &self.key, provider).map_err(
            |source| match source {
                CertifiedKeyError::Chain(fault) => in_file(&files.chain, fault),
                CertifiedKeyError::Key(fault) => in_file(&files.key, fault),
                CertifiedKeyError::UnsupportedKey | CertifiedKeyError::Mismatch => {
                    let files = files.clone();
                    CertificateError::Unusable { files, source }
                }
            },
        )
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn write(files: &CertificateFiles) -> Vec<u8> {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        fs::write(&files.chain, made.cert.pem()).unwrap();
        fs::write(&files.key, made.signing_key.serialize_pem()).unwrap();
        made.cert.der().to_vec()
    }

    #[test]
    fn a_renewed_certificate_is_taken_over_and_a_broken_one_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let files = CertificateFiles {
            chain: folder.path().join("server.pem"),
            key: folder.path().join("server.key"),
        };
        let first = write(&files);
        let certificates = Certificates::load(files.clone()).unwrap();
        let shown = || certificates.0.key.load().cert[0].to_vec();
        let seen = certificates.0.read_again(None);
        assert_eq!(shown(), first);
        assert!(certificates.faults(1_800_000_000).is_empty());
        let late = certificates.faults(u64::MAX).concat();
        assert!(
            late.contains("server.pem: ") && late.contains("expired on"),
            "{late}"
        );
        let second = write(&files);
        let seen = certificates.0.read_again(seen.as_ref());
        assert_eq!(shown(), second);
        // The key of another certificate, half a file, none.
        let chain = fs::read(&files.chain).unwrap();
        write(&files);
        fs::write(&files.chain, &chain).unwrap();
        let seen = certificates.0.read_again(seen.as_ref());
        fs::write(&files.chain, &chain[..chain.len() / 2]).unwrap();
        let seen = certificates.0.read_again(seen.as_ref());
        fs::remove_file(&files.chain).unwrap();
        certificates.0.read_again(seen.as_ref());
        assert_eq!(shown(), second);
    }

    #[test]
    fn errors_name_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let files = CertificateFiles {
            chain: folder.path().join("server.pem"),
            key: folder.path().join("server.key"),
        };
        let error = || Certificates::load(files.clone()).unwrap_err().to_string();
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
