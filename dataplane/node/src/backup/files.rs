//! The folder `backups` of a node.
//!
//! | file | what it is |
//! |---|---|
//! | `TENANT.export` | an export that is being written |
//! | `TENANT-CHECKSUM.part` | what has arrived of a file for a restore |
//! | `TENANT-CHECKSUM` | a finished export, or a file that has passed the check |

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::os::unix::fs::{DirBuilderExt as _, FileExt as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use tessera_shard::{open_intact, remove_in_steps};
use tessera_tenancy::TenantId;
use tessera_tenancy::backup::{CHUNK_BYTES_MAX, Checksum};
use tracing::warn;

use super::error::BackupError;

/// How long a file stays after its last use, so that an interrupted command can continue.
const KEPT_FOR: Duration = Duration::from_hours(6);

/// The files of backups and restores in the folder `backups` of a node.
#[derive(Debug)]
pub(super) struct Files {
    folder: PathBuf,
}

/// A file that is removed when this is dropped, unless it has got another name.
#[derive(Debug)]
pub(super) struct Unfinished(PathBuf);

impl Files {
    pub(super) const fn new(folder: PathBuf) -> Self {
        Self { folder }
    }

    /// An empty file for the export of a tenant.
    pub(super) fn create(&self, tenant: TenantId) -> io::Result<(File, Unfinished)> {
        self.create_folder()?;
        let path = self.folder.join(format!("{tenant}.export"));
        unless_missing(remove_in_steps(&path))?;
        Ok((File::create(&path)?, Unfinished(path)))
    }

    /// Gives a finished export its name.
    pub(super) fn keep(
        &self,
        new: &Unfinished,
        tenant: TenantId,
        file: Checksum,
    ) -> io::Result<()> {
        fs::rename(&new.0, self.whole(tenant, file))
    }

    /// Opens a file that is finished.
    pub(super) fn open(&self, tenant: TenantId, file: Checksum) -> Result<File, BackupError> {
        open_used(&self.whole(tenant, file))
    }

    /// Opens a file for its check. One that has passed is checked again: its bytes may not have survived a power failure.
    pub(super) fn open_received(
        &self,
        tenant: TenantId,
        file: Checksum,
    ) -> Result<File, BackupError> {
        let part = self.part(tenant, file);
        unless_missing(fs::rename(self.whole(tenant, file), &part))?;
        open_used(&part)
    }

    /// The file has passed the check.
    pub(super) fn accept(&self, tenant: TenantId, file: Checksum) -> io::Result<()> {
        fs::rename(self.part(tenant, file), self.whole(tenant, file))
    }

    /// The next chunk of a finished file.
    pub(super) fn read(
        &self,
        tenant: TenantId,
        file: Checksum,
        offset: u64,
    ) -> Result<Vec<u8>, BackupError> {
        let mut opened = self.open(tenant, file)?;
        opened.seek(SeekFrom::Start(offset))?;
        let mut chunk = Vec::with_capacity(CHUNK_BYTES_MAX);
        opened
            .take(CHUNK_BYTES_MAX as u64)
            .read_to_end(&mut chunk)?;
        Ok(chunk)
    }

    /// Adds a chunk to a file, if it leaves no gap. Returns how much of the file is here.
    pub(super) fn receive(
        &self,
        tenant: TenantId,
        file: Checksum,
        offset: u64,
        chunk: &[u8],
    ) -> io::Result<u64> {
        if let Ok(whole) = fs::metadata(self.whole(tenant, file)) {
            return Ok(whole.len());
        }
        self.create_folder()?;
        let mut options = File::options();
        let options = options.write(true).create(true).truncate(false);
        let part = options.open(self.part(tenant, file))?;
        if offset <= part.metadata()?.len() {
            part.write_all_at(chunk, offset)?;
            // Many unwritten pages would delay the fsync of the log.
            part.sync_data()?;
        }
        Ok(part.metadata()?.len())
    }

    pub(super) fn remove(&self, tenant: TenantId, file: Checksum) -> io::Result<()> {
        unless_missing(remove_in_steps(&self.part(tenant, file)))?;
        unless_missing(remove_in_steps(&self.whole(tenant, file)))
    }

    /// Removes the files that interrupted commands have left.
    pub(super) fn remove_unused(&self) {
        for entry in fs::read_dir(&self.folder).into_iter().flatten().flatten() {
            let used_at = entry.metadata().and_then(|about| about.modified());
            let unused_for = used_at.ok().and_then(|at| at.elapsed().ok());
            if unused_for.is_some_and(|time| time >= KEPT_FOR) {
                drop(Unfinished(entry.path()));
            }
        }
    }

    fn create_folder(&self) -> io::Result<()> {
        let mut builder = fs::DirBuilder::new();
        builder.recursive(true).mode(0o700).create(&self.folder)
    }

    fn whole(&self, tenant: TenantId, file: Checksum) -> PathBuf {
        self.folder.join(format!("{tenant}-{file}"))
    }

    fn part(&self, tenant: TenantId, file: Checksum) -> PathBuf {
        self.whole(tenant, file).with_extension("part")
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        if let Err(error) = unless_missing(remove_in_steps(&self.0)) {
            warn!(path = %self.0.display(), %error, "a file of a backup is not removed");
        }
    }
}

/// Opens a file, and notes that it is still needed.
fn open_used(path: &Path) -> Result<File, BackupError> {
    match open_intact(path) {
        Ok(file) => Ok(file.set_modified(SystemTime::now()).map(|()| file)?),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(BackupError::NoFile),
        Err(error) => Err(error.into()),
    }
}

fn unless_missing(outcome: io::Result<()>) -> io::Result<()> {
    match outcome {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TENANT: TenantId = TenantId::from_bytes([1; 16]);

    #[test]
    fn chunks_may_come_again_but_leave_no_gap() {
        let folder = tempfile::tempdir().unwrap();
        let (files, file) = (Files::new(folder.path().join("b")), Checksum::of(b"abcd"));
        let receive = |offset, chunk: &[u8]| files.receive(TENANT, file, offset, chunk).unwrap();
        assert_eq!([receive(0, b"ab"), receive(0, b"ab")], [2, 2]);
        assert_eq!([receive(3, b"d"), receive(0, b"")], [2, 2]);
        assert_eq!(receive(2, b"cd"), 4);
        let unchecked = files.read(TENANT, file, 0);
        assert!(matches!(unchecked, Err(BackupError::NoFile)));
        files.accept(TENANT, file).unwrap();
        assert_eq!(files.read(TENANT, file, 1).unwrap(), b"bcd");
        let of_another = files.read(TenantId::from_bytes([2; 16]), file, 0);
        assert!(matches!(of_another, Err(BackupError::NoFile)));
    }

    #[test]
    fn only_files_that_were_not_used_for_long_are_removed() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::new(folder.path().to_owned());
        for (name, age) in [("old", KEPT_FOR), ("new", KEPT_FOR / 2)] {
            let file = File::create(folder.path().join(name)).unwrap();
            file.set_modified(SystemTime::now() - age).unwrap();
        }
        files.remove_unused();
        let exists = |name| folder.path().join(name).exists();
        assert_eq!((exists("old"), exists("new")), (false, true));
    }
}
