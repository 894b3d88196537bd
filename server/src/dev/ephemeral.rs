//! Temporary data folders for `--ephemeral`. Also removes folders that remain after a `dev` was killed.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;

use super::folder::DataFolder;
use super::postgres::{SOCKETS_PARENT, sockets};
use super::process::ProcessFile;

/// The names of these folders begin with this. Random digits follow.
const PREFIX: &str = "tessera-dev-";
/// The number of random bytes in a name.
const RANDOM_LEN: usize = 6;

/// Returns a path for a new folder. [`DataFolder::open`] creates it.
pub(crate) fn new_path(parent: &Path) -> anyhow::Result<PathBuf> {
    let mut random = [0; RANDOM_LEN];
    getrandom::fill(&mut random).context("getting random bytes")?;
    Ok(parent.join(format!("{PREFIX}{}", tessera_tenancy::encode_hex(&random))))
}

/// Removes folders whose `dev` was killed, and ends processes that still use them. Skips folders in use, which are
/// locked, and folders of other users, because another user could have put anything there.
pub(crate) async fn remove_abandoned(parent: &Path, uid: u32) -> io::Result<()> {
    for entry in fs::read_dir(parent)? {
        let path = entry?.path();
        let has_prefix = path
            .file_name()
            .is_some_and(|name| name.to_string_lossy().starts_with(PREFIX));
        let is_ours = || fs::symlink_metadata(&path).is_ok_and(|m| m.is_dir() && m.uid() == uid);
        if !has_prefix || !is_ours() {
            continue;
        }
        // An error means that the folder is in use or is not a data folder.
        let Ok(folder) = DataFolder::open(&path) else {
            continue;
        };
        let mut processes = ProcessFile::open(folder.path("processes.json"));
        processes.end_remaining(folder.root()).await?;
        fs::remove_dir_all(folder.root())?;
        sockets::remove(Path::new(SOCKETS_PARENT), folder.root());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_abandoned_folders_are_removed() {
        let parent = tempfile::tempdir().unwrap();
        let uid = fs::metadata(parent.path()).unwrap().uid();
        let abandoned = new_path(parent.path()).unwrap();
        drop(DataFolder::open(&abandoned).unwrap());
        let in_use = new_path(parent.path()).unwrap();
        let _held = DataFolder::open(&in_use).unwrap();
        let foreign = new_path(parent.path()).unwrap();
        fs::create_dir(&foreign).unwrap();
        fs::write(foreign.join("thesis.tex"), "x").unwrap();
        let link = new_path(parent.path()).unwrap();
        std::os::unix::fs::symlink(&foreign, &link).unwrap();

        remove_abandoned(parent.path(), uid + 1).await.unwrap();
        assert!(abandoned.exists(), "the folder of another user is kept");
        remove_abandoned(parent.path(), uid).await.unwrap();
        assert!(!abandoned.exists());
        assert!(in_use.exists() && foreign.join("thesis.tex").exists() && link.is_symlink());
    }
}
