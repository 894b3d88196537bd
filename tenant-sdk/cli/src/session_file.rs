//! The file in which `tessera sign-in` keeps a user's session for later commands.

use std::fs;
use std::io::{self, Write as _};
use std::path::PathBuf;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use tessera_api_types::Secret;
use tessera_tenancy::encoding::to_utf8;

/// Where the file is unless it is named, relative to the home folder.
const PATH_DEFAULT: &str = ".config/tessera/session.json";

/// The option that names the file.
#[derive(Debug, Clone, clap::Args)]
pub(crate) struct SessionFile {
    /// Where `tessera sign-in` saves the session. Default: ~/.config/tessera/session.json.
    #[arg(long, global = true, value_name = "FILE", env = "TESSERA_SESSION_FILE")]
    session_file: Option<PathBuf>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Session {
    /// The only address that the cookie is sent to.
    pub(crate) api_url: String,
    pub(crate) cookie: Secret,
}

impl SessionFile {
    pub(crate) fn read(&self) -> anyhow::Result<Option<Session>> {
        let Some(path) = self.path() else {
            return Ok(None);
        };
        let reading = || format!("reading {}", path.display());
        match fs::read(&path) {
            Ok(json) => serde_json::from_slice(&to_utf8(&json)).with_context(reading),
            // A service's account often has no home folder that it can read.
            Err(error)
                if self.session_file.is_none() || error.kind() == io::ErrorKind::NotFound =>
            {
                Ok(None)
            }
            Err(error) => Err(error).with_context(reading),
        }
    }

    /// Creates the file empty, so that a wrong path is found before a link is used up. Only its owner can read it.
    pub(crate) fn create(&self) -> anyhow::Result<NewSessionFile> {
        let path = self
            .path()
            .context("there is no home folder: give --session-file")?;
        let temporary = path.with_extension(format!("{}.new", std::process::id()));
        let mut options = fs::File::options();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let folder = path.parent().map_or(Ok(()), fs::create_dir_all);
        let file = folder.and_then(|()| options.write(true).create_new(true).open(&temporary));
        let file = file.with_context(|| format!("creating {}", temporary.display()))?;
        Ok(NewSessionFile {
            file,
            temporary,
            path,
        })
    }

    pub(crate) fn remove(&self) -> anyhow::Result<()> {
        self.path().map_or(Ok(()), |path| {
            fs::remove_file(&path).with_context(|| format!("removing {}", path.display()))
        })
    }

    fn path(&self) -> Option<PathBuf> {
        let default = || Some(std::env::home_dir()?.join(PATH_DEFAULT));
        self.session_file.clone().or_else(default)
    }
}

/// A file that replaces the session file when it is written, and is removed otherwise.
#[derive(Debug)]
pub(crate) struct NewSessionFile {
    file: fs::File,
    temporary: PathBuf,
    path: PathBuf,
}

impl NewSessionFile {
    pub(crate) fn write(mut self, session: &Session) -> anyhow::Result<()> {
        let written = self.file.write_all(&serde_json::to_vec(session)?);
        let renamed = written.and_then(|()| fs::rename(&self.temporary, &self.path));
        renamed.with_context(|| format!("writing {}", self.path.display()))
    }
}

impl Drop for NewSessionFile {
    fn drop(&mut self) {
        // After `write` it is gone already.
        fs::remove_file(&self.temporary).unwrap_or_default();
    }
}
