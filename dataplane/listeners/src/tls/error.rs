//! Why the files of an encrypted port cannot be used.

use std::io;
use std::path::PathBuf;

use tessera_http_server::FileError;
use tessera_pem::PemError;
use tokio_rustls::rustls;

/// Why a certificate cannot be used.
#[derive(Debug, Clone, thiserror::Error)]
pub enum CertificateError {
    /// A file cannot be read.
    #[error("cannot read {}: {reason}", path.display())]
    Read {
        /// Which one.
        path: PathBuf,
        /// Why.
        reason: io::ErrorKind,
    },
    /// A file has nothing that fits.
    #[error("{} {fault}", path.display())]
    Pem {
        /// Which one.
        path: PathBuf,
        /// What is wrong with it.
        fault: PemError,
    },
    /// What is in the files cannot be used together, or not at all.
    #[error("{files} cannot be used: {reason}")]
    Unusable {
        /// Which ones.
        files: String,
        /// Why.
        reason: String,
    },
    /// TLS cannot be set up.
    #[error("TLS: {0}")]
    Settings(rustls::Error),
}

impl From<FileError> for CertificateError {
    fn from(error: FileError) -> Self {
        match error {
            FileError::Read { path, source } => Self::Read {
                path,
                reason: source.kind(),
            },
            FileError::Pem { path, fault } => Self::Pem { path, fault },
            FileError::Unusable { files, reason } => Self::Unusable { files, reason },
        }
    }
}
