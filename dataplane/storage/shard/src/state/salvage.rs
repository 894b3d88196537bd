//! Writes the damaged state files of a closed engine again, with all that can be used of them.
//!
//! The rows of a tenant refer to each other. So a tenant that has lost a row loses all its rows in that file, and is noted in
//! [`LostTenants`]. Other tenants lose nothing. Routes follow from the sessions, so [`LostRoutes`] cost no tenant anything.

mod lost;
mod routes;
mod scan;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use redb::{Builder, Database, ReadableDatabase as _, WriteTransaction};

pub use self::lost::LostTenants;
pub use self::routes::LostRoutes;
use self::scan::{Findings, TenantSpan, scan, tenant_of};
use super::extent::LOCAL_PREFIX_LEN;
use super::meta::KEY_APPLIED;
use super::position::Position;
use super::table::{LOCAL, ROWS};
use crate::disk::Storage;
use crate::disk::checksum::{Tag, insert_sealed};
use crate::disk::database::open_file;
use crate::disk::folder::{Folder, folder_of, stripe_path, sync_names};
use crate::disk::guarded::GuardedDatabase;
use crate::disk::writeback::Writeback;
use crate::error::{OpenError, RowError};
use crate::range::{ShardId, StoreKind};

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
    /// The files that are written again.
    pub files: Vec<DamagedFile>,
    /// `None` if every route can be read or corrected.
    pub lost_routes: Option<LostRoutes>,
}

impl StateSalvage {
    /// Reads all rows, and changes none. Fails if a file cannot be salvaged.
    pub fn examine(folder: &Path) -> Result<Self, OpenError> {
        let locked = Folder::open(folder)?;
        let (mut files, lost_routes) = match LostRoutes::examine(folder)? {
            Ok(files) => (files, None),
            Err(lost) => (Vec::new(), Some(lost)),
        };
        for kind in [StoreKind::Inbox, StoreKind::Retain] {
            for path in state_files(folder, kind) {
                files.extend(DamagedFile::examine(kind, path, &mut BTreeMap::new())?);
            }
        }
        Ok(Self {
            _locked: locked,
            files,
            lost_routes,
        })
    }

    /// Replaces the damaged files. An interrupted call can be repeated. Lost routes may be given up only if no other node has
    /// their ranges.
    pub fn rewrite(&self) -> Result<(), OpenError> {
        self.files.iter().try_for_each(DamagedFile::rewrite)?;
        self.lost_routes.iter().try_for_each(LostRoutes::give_up)
    }
}

impl DamagedFile {
    /// Where the damaged file is kept when it is replaced.
    pub fn copy_path(&self) -> PathBuf {
        copy_path(&self.path)
    }

    /// Adds to `applied` how far each range of the file has applied its log.
    fn examine(
        kind: StoreKind,
        path: PathBuf,
        applied: &mut BTreeMap<ShardId, u64>,
    ) -> Result<Option<Self>, OpenError> {
        // redb would make a new database of it.
        if fs::metadata(&path).is_ok_and(|file| file.len() == 0) {
            return Err(OpenError::damaged(&path, "it is empty"));
        }
        let database = open(&path)?;
        let mut read = |table, tag| {
            let txn = database.begin_read().map_err(RowError::storage)?;
            scan(&txn, table, tag, &mut |key, value| {
                if matches!(tag, Tag::Local) {
                    applied.extend(applied_index(key, value));
                }
                Ok(())
            })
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
        self.copy(&*open(&self.path)?, &*open(&new)?)?;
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
    Position::common(value)
        .filter(|_| is_position(local_key))
        .unwrap_or(value)
}

fn applied_index(local_key: &[u8], value: &[u8]) -> Option<(ShardId, u64)> {
    let position = Position::decode(value).filter(|_| is_position(local_key))?;
    let shard = u64::from_be_bytes(*local_key.first_chunk()?);
    Some((ShardId::from_u64(shard), position.applied.index))
}

fn is_position(local_key: &[u8]) -> bool {
    matches!(local_key.get(LOCAL_PREFIX_LEN - 1..), Some([0, key @ ..]) if key == KEY_APPLIED)
}

fn state_files(folder: &Path, kind: StoreKind) -> impl Iterator<Item = PathBuf> {
    let paths = (0..=u8::MAX).map(move |stripe| stripe_path(folder, kind, stripe));
    paths.filter(|path| path.exists())
}

fn copy_path(path: &Path) -> PathBuf {
    path.with_extension("redb.damaged")
}

fn open(path: &Path) -> Result<GuardedDatabase, OpenError> {
    let mut builder = Builder::new();
    builder.set_cache_size(CACHE_BYTES);
    open_file(&Storage::files(), path, &builder, Writeback::AtCommit)
}
