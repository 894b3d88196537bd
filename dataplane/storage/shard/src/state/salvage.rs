//! Writes the damaged state files of a closed engine again, with all that can be used of them.
//!
//! The rows of a tenant refer to each other. So a tenant that has lost a row loses all its rows in that file, and is noted in
//! [`LostTenants`]. Other tenants lose nothing.

mod lost;
mod scan;

use std::fs;
use std::path::{Path, PathBuf};

use redb::{Builder, Database, ReadableDatabase as _, WriteTransaction};

pub use self::lost::LostTenants;
use self::scan::{Findings, TenantSpan, scan, tenant_of};
use super::extent::LOCAL_PREFIX_LEN;
use super::meta::KEY_APPLIED;
use super::position::Position;
use super::table::{LOCAL, ROWS};
use crate::disk::Storage;
use crate::disk::checksum::{Tag, insert_sealed};
use crate::disk::database::open_file;
use crate::disk::folder::{Folder, folder_of, stripe_path, sync_names};
use crate::disk::writeback::Writeback;
use crate::error::{OpenError, RowError};
use crate::range::StoreKind;

const CACHE_BYTES: usize = 32 << 20;

/// A state file with damaged rows.
#[derive(Debug)]
pub struct DamagedFile {
    /// The store that it belongs to.
    pub kind: StoreKind,
    /// Where it is.
    pub path: PathBuf,
    /// Rows with one flipped bit, which their checksums correct.
    pub corrected_rows: u64,
    /// The tenants that may have lost a row.
    pub lost: Vec<TenantSpan>,
}

/// The damage in the state files of an engine, whose folder stays locked. All methods block.
#[derive(Debug)]
pub struct StateSalvage {
    _locked: Folder,
    /// Empty if all rows are intact.
    pub files: Vec<DamagedFile>,
}

impl StateSalvage {
    /// Reads all rows, and changes none. Fails if a file cannot be salvaged.
    pub fn examine(folder: &Path) -> Result<Self, OpenError> {
        let (locked, mut files) = (Folder::open(folder)?, Vec::new());
        for kind in StoreKind::ALL {
            let paths = (0..=u8::MAX).map(|stripe| stripe_path(folder, kind, stripe));
            for path in paths.filter(|path| path.exists()) {
                files.extend(DamagedFile::examine(kind, path)?);
            }
        }
        Ok(Self {
            _locked: locked,
            files,
        })
    }

    /// Replaces the damaged files. An interrupted call can be repeated.
    pub fn rewrite(&self) -> Result<(), OpenError> {
        self.files.iter().try_for_each(DamagedFile::rewrite)
    }
}

impl DamagedFile {
    /// Where the damaged file is kept when it is replaced.
    pub fn copy_path(&self) -> PathBuf {
        self.path.with_extension("redb.damaged")
    }

    fn examine(kind: StoreKind, path: PathBuf) -> Result<Option<Self>, OpenError> {
        // redb would make a new database of it.
        if fs::metadata(&path).is_ok_and(|file| file.len() == 0) {
            return Err(OpenError::damaged(&path, "it is empty"));
        }
        let database = open(&path)?;
        let read = |table, tag| {
            let txn = database.begin_read().map_err(RowError::storage)?;
            scan(&txn, table, tag, &mut |_, _| Ok(()))
        };
        let unreadable = |_: RowError| OpenError::damaged(&path, "its tables cannot be read");
        let local = read(LOCAL, Tag::Local).map_err(unreadable)?;
        if !local.lost.is_empty() {
            return Err(OpenError::damaged(
                &path,
                "it has lost rows that all its tenants depend on",
            ));
        }
        let Findings {
            corrected_rows,
            lost,
        } = read(ROWS, Tag::Rows).map_err(unreadable)?;
        let corrected_rows = corrected_rows + local.corrected_rows;
        let is_damaged = corrected_rows > 0 || !lost.is_empty();
        Ok(is_damaged.then_some(Self {
            kind,
            path,
            corrected_rows,
            lost,
        }))
    }

    fn rewrite(&self) -> Result<(), OpenError> {
        let (folder, new) = (folder_of(&self.path), self.path.with_extension("redb.new"));
        let failed = |source| OpenError::io(&self.path, source);
        fs::write(&new, []).map_err(failed)?;
        self.copy(&open(&self.path)?, &open(&new)?)?;
        LostTenants::add(folder, self.kind, &self.lost).map_err(failed)?;
        // The file exists under its own name at every moment.
        if self.copy_path().exists() {
            fs::remove_file(self.copy_path()).map_err(failed)?;
        }
        fs::hard_link(&self.path, self.copy_path()).map_err(failed)?;
        fs::rename(&new, &self.path).map_err(failed)?;
        sync_names(folder).map_err(failed)
    }

    fn copy(&self, from: &Database, to: &Database) -> Result<(), RowError> {
        let txn = to.begin_write().map_err(RowError::storage)?;
        copy_tables(from, &txn, &self.lost)?;
        txn.commit().map_err(RowError::storage)
    }
}

fn copy_tables(
    from: &Database,
    to: &WriteTransaction,
    lost: &[TenantSpan],
) -> Result<(), RowError> {
    let from = from.begin_read().map_err(RowError::storage)?;
    let mut local = to.open_table(LOCAL).map_err(RowError::storage)?;
    scan(&from, LOCAL, Tag::Local, &mut |key, value| {
        insert_sealed(&mut local, Tag::Local, key, &[without_size(key, value)])
            .map_err(RowError::storage)
    })?;
    let mut rows = to.open_table(ROWS).map_err(RowError::storage)?;
    let found = scan(&from, ROWS, Tag::Rows, &mut |key, value| {
        if lost.iter().any(|span| span.contains(&tenant_of(key))) {
            return Ok(());
        }
        insert_sealed(&mut rows, Tag::Rows, key, &[value]).map_err(RowError::storage)
    })?;
    match found.lost == lost {
        true => Ok(()),
        false => Err(RowError::Storage(
            "the disk returns other bytes at each read".into(),
        )),
    }
}

/// A range whose position has no size counts its rows again.
fn without_size<'v>(local_key: &[u8], value: &'v [u8]) -> &'v [u8] {
    let is_position =
        matches!(local_key.get(LOCAL_PREFIX_LEN - 1..), Some([0, key @ ..]) if key == KEY_APPLIED);
    Position::common(value)
        .filter(|_| is_position)
        .unwrap_or(value)
}

fn open(path: &Path) -> Result<Database, OpenError> {
    let mut builder = Builder::new();
    builder.set_cache_size(CACHE_BYTES);
    open_file(&Storage::files(), path, &builder, Writeback::AtCommit)
}
