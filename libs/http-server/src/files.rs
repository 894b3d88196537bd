//! A value that is made from files, and made again when they change.

use std::fmt;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tessera_pem::PemError;

/// How often the owner of [`WatchedFiles`] reads them again.
pub const READ_AGAIN_EVERY: Duration = Duration::from_secs(5);

/// Why files with certificates, keys or revocation lists cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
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
    /// What is in the files cannot be used together, or not at all.
    #[error("{files} cannot be used: {reason}")]
    Unusable {
        /// Which ones.
        files: String,
        /// Why.
        reason: String,
    },
}

impl FileError {
    /// A [`FileError::Pem`].
    pub fn pem(path: &Path, fault: PemError) -> Self {
        Self::Pem {
            path: path.to_owned(),
            fault,
        }
    }

    /// A [`FileError::Unusable`] that names all `paths`.
    pub fn unusable(paths: &[PathBuf], reason: &impl ToString) -> Self {
        let names = paths.iter().map(|path| path.display().to_string());
        Self::Unusable {
            files: names.collect::<Vec<_>>().join(" and "),
            reason: reason.to_string(),
        }
    }
}

/// What the files hold, in the order of their paths.
type Contents = Vec<Vec<u8>>;
type Make<T> = Box<dyn Fn(&[Vec<u8>]) -> Result<T, FileError> + Send + Sync>;

/// A value that is made from files, and made again when their contents change.
pub struct WatchedFiles<T> {
    paths: Vec<PathBuf>,
    make: Make<T>,
    /// What was read last. `None`: they could not be read.
    seen: Option<Contents>,
    value: T,
}

impl<T> WatchedFiles<T> {
    /// Reads the files, and makes the value from their contents, which are in the order of `paths`. Blocks.
    pub fn load(
        paths: Vec<PathBuf>,
        make: impl Fn(&[Vec<u8>]) -> Result<T, FileError> + Send + Sync + 'static,
    ) -> Result<Self, FileError> {
        let seen = read(&paths)?;
        Ok(Self {
            value: make(&seen)?,
            paths,
            make: Box::new(make),
            seen: Some(seen),
        })
    }

    /// The value from the last files that could be used.
    pub const fn value(&self) -> &T {
        &self.value
    }

    /// Where the files are.
    pub fn paths(&self) -> &[PathBuf] {
        &self.paths
    }

    /// Reads the files again, and returns whether the value is new. Blocks.
    ///
    /// If the files cannot be used, the value stays. The error is returned once, and not again until they change.
    pub fn read_again(&mut self) -> Result<bool, FileError> {
        match read(&self.paths) {
            Ok(contents) if self.seen.as_ref() == Some(&contents) => Ok(false),
            Ok(contents) => {
                self.value = (self.make)(self.seen.insert(contents))?;
                Ok(true)
            }
            Err(_) if self.seen.is_none() => Ok(false),
            Err(error) => {
                self.seen = None;
                Err(error)
            }
        }
    }
}

fn read(paths: &[PathBuf]) -> Result<Contents, FileError> {
    let read = |path: &PathBuf| {
        fs::read(path).map_err(|source| FileError::Read {
            path: path.clone(),
            source,
        })
    };
    paths.iter().map(read).collect()
}

/// Without the contents: there may be a key among them.
impl<T: fmt::Debug> fmt::Debug for WatchedFiles<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut debug = f.debug_struct("WatchedFiles");
        debug
            .field("paths", &self.paths)
            .field("value", &self.value);
        debug.finish_non_exhaustive()
    }
}
