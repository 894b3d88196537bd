//! The data folder of an ephemeral node.
//!
//! Such a node keeps its files in a folder of their own, which it empties at each start. So a wrong option never deletes the
//! data of another node.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use crate::data_folder::make_private;
use crate::metering;

/// Its name in the data folder.
const FOLDER: &str = "ephemeral";
/// A running node has locked this file in it.
const LOCK_FILE: &str = "lock";

/// An emptied folder. No other process uses it while this exists.
#[derive(Debug)]
pub(crate) struct EphemeralFolder {
    pub(crate) path: PathBuf,
    _lock: File,
}

impl EphemeralFolder {
    /// Removes what the last start has left, except usage that the control plane has not got yet.
    pub(crate) fn empty_in(data_dir: &Path) -> io::Result<Self> {
        let path = data_dir.join(FOLDER);
        make_private(&path)?;
        let lock = File::create(path.join(LOCK_FILE))?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => io::Error::other("another node uses it"),
            TryLockError::Error(error) => error,
        })?;
        for entry in fs::read_dir(&path)? {
            let entry = entry?;
            if [LOCK_FILE, metering::FOLDER]
                .map(Some)
                .contains(&entry.file_name().to_str())
            {
                continue;
            }
            match entry.file_type()?.is_dir() {
                true => fs::remove_dir_all(entry.path())?,
                false => fs::remove_file(entry.path())?,
            }
        }
        Ok(Self { path, _lock: lock })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_start_removes_only_the_files_of_an_ephemeral_node_that_has_ended() {
        let data_dir = tempfile::tempdir().unwrap();
        let files = [
            "identity",
            "ephemeral/usage/1",
            "ephemeral/identity",
            "ephemeral/shards/log",
        ];
        let files = files.map(|name| data_dir.path().join(name));
        let running = EphemeralFolder::empty_in(data_dir.path()).unwrap();
        for file in &files {
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, "").unwrap();
        }
        let refused = EphemeralFolder::empty_in(data_dir.path()).unwrap_err();
        assert_eq!(refused.to_string(), "another node uses it");
        assert!(files.iter().all(|file| file.exists()));
        drop(running);
        EphemeralFolder::empty_in(data_dir.path()).unwrap();
        assert_eq!(files.map(|file| file.exists()), [true, true, false, false]);
    }
}
