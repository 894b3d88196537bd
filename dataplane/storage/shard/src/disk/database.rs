//! A redb database that can be closed while other parts still have handles to it.

use std::ffi::OsString;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::RwLock;
use redb::{Builder, Database, ReadableDatabase as _, TableHandle as _};

use crate::disk::Storage;
use crate::disk::guarded::GuardedDatabase;
use crate::disk::writeback::Writeback;
use crate::error::{OpenError, RowError, catch_damage, shows_damage};

/// The tables of the log and of the state files.
const TABLES: [&str; 4] = ["entries", "meta", "rows", "local"];

/// An open database. Closing one clone closes all.
#[derive(Debug, Clone)]
pub(crate) struct SharedDatabase(Arc<RwLock<Option<Arc<GuardedDatabase>>>>);

impl SharedDatabase {
    /// Opens a file, and creates it if necessary. `begin` creates its tables. It is called at each
    /// start.
    pub(crate) fn open(
        storage: &Storage,
        path: &Path,
        cache_bytes: usize,
        writeback: Writeback,
        begin: impl FnOnce(&Self) -> Result<(), RowError>,
    ) -> Result<Self, OpenError> {
        let failed = |source| OpenError::io(path, source);
        let new_file = NewFile::begin(storage, path).map_err(failed)?;
        let mut builder = Builder::new();
        builder.set_cache_size(cache_bytes);
        let database = open_file(storage, path, &builder, writeback)?;
        catch_damage(|| check_table_names(&database))?;
        let database = Self(Arc::new(RwLock::new(Some(Arc::new(database)))));
        catch_damage(|| begin(&database))?;
        new_file.map_or(Ok(()), |new_file| new_file.end(storage).map_err(failed))?;
        Ok(database)
    }

    /// `None` after it was closed.
    pub(crate) fn get(&self) -> Option<Arc<GuardedDatabase>> {
        self.0.read().clone()
    }

    /// The database, for users that must end before it is closed.
    pub(crate) fn get_open(&self) -> Result<Arc<GuardedDatabase>, RowError> {
        self.get()
            .ok_or_else(|| RowError::Storage("the database is closed".into()))
    }

    /// Closes the file when the last running operation has ended.
    pub(crate) fn close(&self) {
        self.0.write().take();
    }
}

/// A table whose name is damaged would be created again, without its rows.
fn check_table_names(database: &Database) -> Result<(), RowError> {
    let txn = database.begin_read().map_err(RowError::storage)?;
    let mut tables = txn.list_tables().map_err(RowError::storage)?;
    match tables.all(|table| TABLES.contains(&table.name())) {
        true => Ok(()),
        false => Err(RowError::undecodable("name of a table")),
    }
}

pub(crate) fn open_file(
    storage: &Storage,
    path: &Path,
    builder: &Builder,
    writeback: Writeback,
) -> Result<GuardedDatabase, OpenError> {
    // redb panics on some files that are too short or have a wrong header.
    let open = AssertUnwindSafe(|| storage.open_database(path, builder, writeback));
    let opened = catch_unwind(open)
        .map_err(|_panic| OpenError::damaged(path, "its header does not fit its contents"))?;
    opened.map_err(|error| {
        let (path, text) = (path.to_owned(), error.to_string());
        match shows_damage(&error.into()) {
            true => OpenError::Damaged { path, text },
            false => OpenError::Database { path, text },
        }
    })
}

/// A file that is being created. A marker file exists beside it from before its first byte until it
/// is complete. If the process ends in between, the next start creates the file again.
struct NewFile {
    path: PathBuf,
    marker: PathBuf,
}

impl NewFile {
    /// Creates the marker, unless the file is complete; then returns `None`. Deletes an incomplete
    /// file.
    ///
    /// An earlier attempt may have failed or ended before its sync. So the presence or absence of the marker is made durable
    /// before anything relies on it.
    fn begin(storage: &Storage, path: &Path) -> io::Result<Option<Self>> {
        let mut marker = OsString::from(path);
        marker.push(".making");
        let marker = PathBuf::from(marker);
        if storage.exists(&marker)? {
            storage.remove(path)?;
        } else if storage.len(path)? > 0 {
            return sync_name(storage, &marker).map(|()| None);
        }
        storage.open_file(&marker)?.sync()?;
        sync_name(storage, &marker)?;
        let path = path.to_owned();
        Ok(Some(Self { path, marker }))
    }

    /// The file is complete and durable: removes the marker.
    fn end(self, storage: &Storage) -> io::Result<()> {
        sync_name(storage, &self.path)?;
        storage.remove(&self.marker)
    }
}

fn sync_name(storage: &Storage, path: &Path) -> io::Result<()> {
    path.parent()
        .map_or(Ok(()), |folder| storage.sync_names(folder))
}
