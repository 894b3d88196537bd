//! Why the files of an encrypted port cannot be used.

use std::io;
use std::path::{Path, PathBuf};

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

impl CertificateError {
    pub(super) fn pem(path: &Path, fault: PemError) -> Self {
        Self::Pem {
            path: path.to_owned(),
            fault,
        }
    }

    pub(super) fn unusable(paths: &[PathBuf], reason: &impl ToString) -> Self {
        let names = paths.iter().map(|path| path.display().to_string());
        Self::Unusable {
            files: names.collect::<Vec<_>>().join(" and "),
            reason: reason.to_string(),
        }
    }
}
