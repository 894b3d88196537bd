//! Keeps what can be used of a damaged journal, so that its node starts again.

use std::path::{Path, PathBuf};

use crate::disk::Storage;
use crate::disk::database::SharedDatabase;
use crate::disk::folder::{ARCHIVE_FILE, Folder, JOURNAL_FILE, check_log_exists, write_durably};
use crate::disk::identity::NodeIdentity;
use crate::disk::writeback::Writeback;
use crate::error::{OpenError, RowError};
use crate::log::anew::with_archive;
use crate::log::archive::take_over_journal;
use crate::log::folder_info::read_owner;
use crate::log::journal::{Contents, read_file};

const CACHE_BYTES: usize = 32 << 20;

/// What was kept and lost of a damaged journal. A record has the commands of one write to the disk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SalvagedJournal {
    /// The records before the damage.
    pub kept_records: usize,
    /// The records that are known to have followed. They cannot be applied without those before them.
    pub lost_records: u32,
    /// The end of the file is missing, with an unknown number of further records.
    pub is_cut: bool,
    /// A copy of the damaged file.
    pub copy: PathBuf,
}

/// Writes the identity in `data_dir` again, as the log of its closed engine in `folder` has recorded it. Blocks.
pub fn salvage_identity(data_dir: &Path, folder: &Path) -> Result<(), OpenError> {
    let _locked = Folder::open(folder)?;
    let mut owner = None;
    with_archive(folder, |archive| {
        owner = read_owner(archive)?;
        Ok(())
    })?;
    let (node, cluster, incarnation) =
        owner.ok_or_else(|| OpenError::damaged(folder, "its log names no node"))?;
    let identity = NodeIdentity {
        node,
        cluster,
        incarnation,
    };
    let written = identity.write_into(data_dir);
    written.map_err(|error| OpenError::io(data_dir, std::io::Error::other(error)))
}

/// Moves the intact records of a closed engine's journal to its archive, and gives up the others. `None`: the journal was
/// whole. Blocks.
pub fn salvage_journal(folder: &Path) -> Result<Option<SalvagedJournal>, OpenError> {
    check_log_exists(folder)?;
    let (storage, path) = (Storage::files(), folder.join(JOURNAL_FILE));
    let failed = |source| OpenError::io(&path, source);
    // A missing journal counts as an empty one.
    let is_missing = matches!(Folder::open(folder), Err(OpenError::Damaged { path: damaged, .. }) if damaged == path);
    if is_missing {
        write_durably(&path, &[]).map_err(failed)?;
    }
    let _locked = Folder::open(folder)?;
    let (file, mut salvaged) = (read_file(&storage, &path).map_err(failed)?, None);
    let accept = |journal: &Contents<'_>| {
        if is_missing || journal.check().is_err() {
            let copy = path.with_extension("journal.damaged");
            write_durably(&copy, &file).map_err(RowError::storage)?;
            salvaged = Some(SalvagedJournal {
                kept_records: journal.intact_records(),
                lost_records: journal.lost_records,
                is_cut: is_missing || journal.is_cut,
                copy,
            });
        }
        Ok(())
    };
    let take_over = |archive: &SharedDatabase| {
        take_over_journal(&*archive.get_open()?, &file, rand::random, accept).map(drop)
    };
    SharedDatabase::open(
        &storage,
        &folder.join(ARCHIVE_FILE),
        CACHE_BYTES,
        Writeback::AtCommit,
        take_over,
    )?
    .close();
    Ok(salvaged)
}
