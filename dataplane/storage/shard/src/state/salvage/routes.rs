//! Gives up the routes of a closed engine. The node makes them again from the sessions, so no tenant loses anything.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::{DamagedFile, copy_path, state_files};
use crate::disk::folder::{sync_names, write_durably};
use crate::error::OpenError;
use crate::log::{begin_store_anew, purged_indexes};
use crate::range::StoreKind;

/// Exists until the routes are made again.
const NOTE_FILE: &str = "lost-routes";

/// The routes of a node cannot all be read.
#[derive(Debug)]
pub struct LostRoutes {
    folder: PathBuf,
    /// The file that shows it. `None`: a file is missing, or was empty.
    damaged: Option<PathBuf>,
    /// What is wrong, for operators.
    pub cause: String,
}

impl LostRoutes {
    /// Whether a salvage has given up the routes in the folder of an engine.
    pub fn is_noted(folder: &Path) -> io::Result<bool> {
        folder.join(NOTE_FILE).try_exists()
    }

    /// Call it when every subscription has its route again.
    pub fn clear(folder: &Path) -> io::Result<()> {
        fs::remove_file(folder.join(NOTE_FILE))?;
        sync_names(folder)
    }

    /// Returns the files in which rows need to be corrected, or that the routes are lost.
    pub(super) fn examine(folder: &Path) -> Result<Result<Vec<DamagedFile>, Self>, OpenError> {
        let lost = |damaged, cause| Self {
            folder: folder.to_owned(),
            damaged,
            cause,
        };
        let (mut files, mut applied) = (Vec::new(), BTreeMap::new());
        for path in state_files(folder, StoreKind::Dist) {
            match DamagedFile::examine(StoreKind::Dist, path.clone(), &mut applied) {
                Ok(Some(file)) if !file.lost.is_empty() => {
                    let cause = format!("{} has lost rows", path.display());
                    return Ok(Err(lost(Some(path), cause)));
                }
                Ok(file) => files.extend(file),
                Err(error @ OpenError::Damaged { .. }) => {
                    return Ok(Err(lost(Some(path), error.to_string())));
                }
                Err(error) => return Err(error),
            }
        }
        let mut purged = purged_indexes(folder, StoreKind::Dist)?.into_iter();
        Ok(
            match purged.find(|(shard, index)| applied.get(shard) < Some(index)) {
                Some((shard, _)) => {
                    Err(lost(None, format!("no file has the rows of range {shard}")))
                }
                None => Ok(files),
            },
        )
    }

    /// After an interruption, the next salvage finds the routes lost again, or the log still has all of them.
    pub(super) fn give_up(&self) -> Result<(), OpenError> {
        let failed = |source| OpenError::io(&self.folder, source);
        write_durably(&self.folder.join(NOTE_FILE), &[]).map_err(failed)?;
        let mut files = Vec::from_iter(state_files(&self.folder, StoreKind::Dist));
        files.sort_by_key(|path| Some(path) == self.damaged.as_ref());
        for path in files {
            fs::rename(&path, copy_path(&path)).map_err(failed)?;
            sync_names(&self.folder).map_err(failed)?;
        }
        begin_store_anew(&self.folder, StoreKind::Dist)
    }
}
