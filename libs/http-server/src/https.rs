//! The TLS settings of an HTTPS port.

use std::sync::Arc;

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use tokio_rustls::rustls::crypto::{CryptoProvider, aws_lc_rs};
use tokio_rustls::rustls::pki_types::UnixTime;
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert, ServerConfig};
use tokio_rustls::rustls::sign::CertifiedKey;
use tokio_rustls::{TlsAcceptor, rustls};
use tokio_util::sync::CancellationToken;

use crate::certificate::{CertificateFiles, WatchedCertificate};
use crate::files::{FileError, READ_AGAIN_EVERY};

/// The certificate that an HTTPS port shows to new connections. Cheap to clone.
#[derive(Debug, Clone)]
pub struct HttpsCertificate(Arc<CertificateState>);

#[derive(Debug)]
struct CertificateState {
    provider: Arc<CryptoProvider>,
    files: Mutex<WatchedCertificate>,
    /// The value of `files`. Handshakes read it here, so that they never wait for the disk.
    shown: ArcSwap<CertifiedKey>,
}

impl HttpsCertificate {
    /// Reads the files. Blocks.
    pub fn load(files: CertificateFiles) -> Result<Self, FileError> {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let files = files.load(&provider)?;
        Ok(Self(Arc::new(CertificateState {
            provider,
            shown: ArcSwap::new(Arc::clone(files.value())),
            files: Mutex::new(files),
        })))
    }

    /// What [`HttpPort::tls`](crate::HttpPort::tls) needs to show this certificate.
    pub fn acceptor(&self) -> Result<TlsAcceptor, rustls::Error> {
        let builder = ServerConfig::builder_with_provider(Arc::clone(&self.0.provider));
        let mut config = builder
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_cert_resolver(Arc::<CertificateState>::clone(&self.0));
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        // A client that comes back continues its TLS session, which costs the server far less.
        config.ticketer = aws_lc_rs::Ticketer::new()?;
        Ok(TlsAcceptor::from(Arc::new(config)))
    }

    /// Takes over files that have changed, until `stop`. If the new ones cannot be used, the former certificate stays,
    /// and a warning says why. Another one says when a certificate is not valid.
    pub async fn keep_up_to_date(self, stop: CancellationToken) {
        let mut warned = Vec::new();
        loop {
            let state = Arc::clone(&self.0);
            if let Ok(faults) = tokio::task::spawn_blocking(move || state.read_again()).await {
                for fault in faults.iter().filter(|fault| !warned.contains(*fault)) {
                    tracing::warn!("{fault}");
                }
                warned = faults;
            }
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(READ_AGAIN_EVERY) => {}
            }
        }
    }
}

impl CertificateState {
    /// Returns the faults of the certificate that is shown from now on. Blocks.
    fn read_again(&self) -> Vec<String> {
        let mut files = self.files.lock();
        match files.read_again() {
            Ok(false) => {}
            Ok(true) => {
                self.shown.store(Arc::clone(files.value()));
                let chain = files.paths()[0].display();
                tracing::info!(%chain, "new connections are shown the new certificate");
            }
            Err(error) => tracing::warn!(%error, "the certificate stays as it is"),
        }
        files.faults(UnixTime::now().as_secs()).collect()
    }
}

impl ResolvesServerCert for CertificateState {
    fn resolve(&self, _client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.shown.load_full())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::certificate::tests::{files, write};

    #[test]
    fn a_renewed_certificate_is_shown_and_a_broken_one_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let files = files(&folder);
        let first = write(&files);
        let HttpsCertificate(state) = HttpsCertificate::load(files.clone()).unwrap();
        let shown = || state.shown.load().cert[0].to_vec();
        assert_eq!(shown(), first);
        let second = write(&files);
        assert!(state.read_again().is_empty());
        assert_eq!(shown(), second);
        std::fs::write(&files.key, "no key").unwrap();
        state.read_again();
        assert_eq!(shown(), second);
    }
}
