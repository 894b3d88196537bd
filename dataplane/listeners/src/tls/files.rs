//! Something that is made of files, and made again when they change.

use std::fmt;
use std::fs;
use std::path::PathBuf;

use super::error::CertificateError;

/// What the files hold, in the order of their paths.
type Contents = Vec<Vec<u8>>;
type Make<T> = Box<dyn Fn(&[Vec<u8>]) -> Result<T, CertificateError> + Send + Sync>;

/// Something made of files.
pub(super) struct FromFiles<T> {
    paths: Vec<PathBuf>,
    make: Make<T>,
    /// What was read last. `None`: they could not be read.
    seen: Option<Contents>,
    value: T,
}

impl<T> FromFiles<T> {
    /// Reads the files. Blocks.
    pub(super) fn load(
        paths: Vec<PathBuf>,
        make: impl Fn(&[Vec<u8>]) -> Result<T, CertificateError> + Send + Sync + 'static,
    ) -> Result<Self, CertificateError> {
        let seen = read(&paths)?;
        Ok(Self {
            value: make(&seen)?,
            paths,
            make: Box::new(make),
            seen: Some(seen),
        })
    }

    pub(super) const fn value(&self) -> &T {
        &self.value
    }

    pub(super) fn paths(&self) -> &[PathBuf] {
        &self.paths
    }

    /// Takes over what has changed. `true`: the value is new. If the files cannot be used, the value stays, and a
    /// warning says so once.
    pub(super) fn read_again(&mut self) -> bool {
        let made = match read(&self.paths) {
            Ok(contents) if self.seen.as_ref() == Some(&contents) => return false,
            Ok(contents) => {
                let made = (self.make)(&contents);
                self.seen = Some(contents);
                made
            }
            Err(_) if self.seen.is_none() => return false,
            Err(error) => {
                self.seen = None;
                Err(error)
            }
        };
        match made {
            Ok(value) => {
                self.value = value;
                tracing::info!(files = ?self.paths, "new connections use the new files");
                true
            }
            Err(error) => {
                tracing::warn!(%error, "the files of before stay in use");
                false
            }
        }
    }
}

fn read(paths: &[PathBuf]) -> Result<Contents, CertificateError> {
    let read = |path: &PathBuf| {
        fs::read(path).map_err(|error| CertificateError::Read {
            path: path.clone(),
            reason: error.kind(),
        })
    };
    paths.iter().map(read).collect()
}

/// Without the contents: there may be a key among them.
impl<T: fmt::Debug> fmt::Debug for FromFiles<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut debug = f.debug_struct("FromFiles");
        debug
            .field("paths", &self.paths)
            .field("value", &self.value);
        debug.finish_non_exhaustive()
    }
}
