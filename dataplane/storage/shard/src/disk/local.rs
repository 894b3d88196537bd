//! A small durable key-value file that is not replicated. The node stores its configuration in it.

use std::ffi::OsString;
use std::fmt;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::RwLock;
use redb::{
    Builder, DatabaseError, Durability, ReadOnlyTable, ReadableDatabase as _, ReadableTable as _,
};

use crate::disk::Storage;
use crate::disk::bulk_write::write_rows;
use crate::disk::checksum::{Definition, Tag, unseal};
use crate::disk::folder::{folder_of, sync_names};
use crate::disk::guarded::GuardedDatabase;
use crate::disk::writeback::Writeback;
use crate::machine::Visit;

const ROWS: Definition = Definition::new("configuration");
/// Size of the cache. The users of the file have caches of their own.
const CACHE_BYTES: usize = 1024 * 1024;
/// Disk space that rows may need, in bytes for each of theirs, while the old rows still exist.
const SPACE_PER_BYTE: u64 = 4;
/// Disk space that each write may need.
const SPACE_PER_WRITE: u64 = 512 * 1024;
/// A new file of redb starts with zeros until it is complete. Then its first bytes identify the
/// format.
const BEGINNING_LEN: u64 = 9;

type Table = ReadOnlyTable<&'static [u8], &'static [u8]>;

/// Why a local store failed.
#[derive(Debug, thiserror::Error)]
pub enum LocalStoreError {
    /// Another process has the file open.
    #[error("local store: in use by another process")]
    Locked,
    /// The file could not be opened, read or written.
    #[error("local store: {0}")]
    Storage(String),
    /// The checksum of a stored value is wrong.
    #[error("local store: a stored value is damaged")]
    Corrupt,
}

/// A file of rows. Its calls block. It can be shared between threads.
pub struct LocalStore {
    /// The rows as of the last write, once somebody has read them. Opening them costs more than a lookup.
    current: RwLock<Option<Arc<Table>>>,
    database: GuardedDatabase,
    /// The disk that contains the file.
    storage: Storage,
    folder: PathBuf,
}

impl fmt::Debug for LocalStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("LocalStore")
    }
}

impl LocalStore {
    /// Opens the file, and creates it if necessary. Only one process can open it. If the process
    /// ends while it creates the file, the next one creates it again.
    pub fn open(path: &Path) -> Result<Self, LocalStoreError> {
        Self::open_on(&Storage::files(), path)
    }

    pub(crate) fn open_on(storage: &Storage, path: &Path) -> Result<Self, LocalStoreError> {
        if !is_begun(path).map_err(failed)? {
            Self::make(storage, path)?;
        }
        Self::open_file(storage, path)
    }

    /// Creates the file under a temporary name, and renames it when it is complete.
    fn make(storage: &Storage, path: &Path) -> Result<(), LocalStoreError> {
        let mut new = OsString::from(path);
        new.push(".new");
        let new = PathBuf::from(new);
        match fs::remove_file(&new) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(failed(error)),
            Ok(()) | Err(_) => {}
        }
        drop(Self::open_file(storage, &new)?);
        let named = File::open(&new)
            .and_then(|file| file.sync_all())
            .and_then(|()| fs::rename(&new, path))
            .and_then(|()| sync_names(folder_of(path)));
        named.map_err(failed)
    }

    fn open_file(storage: &Storage, path: &Path) -> Result<Self, LocalStoreError> {
        let mut builder = Builder::new();
        builder.set_cache_size(CACHE_BYTES);
        let opened = storage.open_database(path, &builder, Writeback::AtCommit);
        let store = match opened {
            Ok(database) => Self {
                current: RwLock::default(),
                database,
                storage: storage.clone(),
                folder: folder_of(path).to_owned(),
            },
            Err(DatabaseError::DatabaseAlreadyOpen) => return Err(LocalStoreError::Locked),
            Err(error) => return Err(failed(error)),
        };
        // Creates the table if necessary.
        store.write(Vec::new())?;
        Ok(store)
    }

    /// Whether the disk has space for this many bytes of rows. Check this before a write, because
    /// after a failed write the store refuses all writes until it is opened again.
    pub fn has_room(&self, bytes: usize) -> Result<bool, LocalStoreError> {
        let space = self.storage.space(&self.folder).map_err(failed)?;
        let (held, _missing) = self.storage.reserve().held_and_missing();
        let bytes = u64::try_from(bytes).unwrap_or(u64::MAX);
        let needed = bytes
            .saturating_mul(SPACE_PER_BYTE)
            .saturating_add(SPACE_PER_WRITE);
        Ok(space.is_none_or(|(free, _total)| free + held >= needed))
    }

    /// The value of `key`.
    pub fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, LocalStoreError> {
        let table = self.table()?;
        let Some(guard) = table.get(key).map_err(failed)? else {
            return Ok(None);
        };
        let value = unseal(Tag::LocalStore, key, guard.value()).ok_or(LocalStoreError::Corrupt)?;
        Ok(Some(value.to_vec()))
    }

    /// Visits the rows whose key starts with `prefix`, in key order. Return `Break` to end the
    /// scan.
    pub fn scan(&self, prefix: &[u8], visit: &mut Visit<'_>) -> Result<(), LocalStoreError> {
        self.scan_from(prefix, prefix, visit)
    }

    /// Like [`scan`](Self::scan), but it skips the keys before `first`, which starts with `prefix`.
    pub fn scan_from(
        &self,
        prefix: &[u8],
        first: &[u8],
        visit: &mut Visit<'_>,
    ) -> Result<(), LocalStoreError> {
        let table = self.table()?;
        for row in table.range(first..).map_err(failed)? {
            let (key, stored) = row.map_err(failed)?;
            let key = key.value();
            if !key.starts_with(prefix) {
                break;
            }
            let value =
                unseal(Tag::LocalStore, key, stored.value()).ok_or(LocalStoreError::Corrupt)?;
            if visit(key, value).is_break() {
                break;
            }
        }
        Ok(())
    }

    /// Sets rows (`Some`) and removes rows (`None`) in one transaction, which is durable when this
    /// returns.
    pub fn write(&self, changes: Vec<(Vec<u8>, Option<Vec<u8>>)>) -> Result<(), LocalStoreError> {
        let mut txn = self.database.begin_write().map_err(failed)?;
        txn.set_durability(Durability::Immediate).map_err(failed)?;
        txn.set_quick_repair(true);
        let mut table = txn.open_table(ROWS).map_err(failed)?;
        let writes = changes.iter().map(|(key, to)| (&key[..], to.as_deref()));
        write_rows(&mut table, Tag::LocalStore, &Vec::from_iter(writes)).map_err(failed)?;
        drop(table);
        let committed = txn.commit();
        *self.current.write() = None;
        committed.map_err(failed)
    }

    fn table(&self) -> Result<Arc<Table>, LocalStoreError> {
        if let Some(table) = &*self.current.read() {
            return Ok(Arc::clone(table));
        }
        // Under the lock, so that a write which ends meanwhile discards it.
        let mut current = self.current.write();
        let txn = self.database.begin_read().map_err(failed)?;
        let table = Arc::new(txn.open_table(ROWS).map_err(failed)?);
        Ok(Arc::clone(current.insert(table)))
    }
}

/// Whether the file exists and was completely created. Otherwise it never contained data.
fn is_begun(path: &Path) -> io::Result<bool> {
    let file = match File::open(path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
        Err(error) => return Err(error),
    };
    let mut beginning = Vec::new();
    file.take(BEGINNING_LEN).read_to_end(&mut beginning)?;
    Ok(beginning.iter().any(|byte| *byte != 0))
}

fn failed(error: impl Into<redb::Error>) -> LocalStoreError {
    LocalStoreError::Storage(error.into().to_string())
}

#[cfg(test)]
mod tests {
    use std::ops::ControlFlow;

    use super::*;

    fn rows(store: &LocalStore, prefix: &[u8]) -> Vec<(Vec<u8>, Vec<u8>)> {
        let mut rows = Vec::new();
        let collect = &mut |key: &[u8], value: &[u8]| {
            rows.push((key.to_vec(), value.to_vec()));
            ControlFlow::Continue(())
        };
        store.scan(prefix, collect).unwrap();
        rows
    }

    fn row(key: &str, value: &str) -> (Vec<u8>, Vec<u8>) {
        (key.into(), value.into())
    }

    #[test]
    fn rows_survive_a_restart_and_a_scan_returns_only_its_prefix() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("config.redb");
        let store = LocalStore::open(&path).unwrap();
        let set = ["a/1", "b/1", "b/2", "c/1"].map(|key| (key.into(), Some(key.into())));
        store.write(set.into()).unwrap();
        store
            .write(vec![
                (b"b/1".to_vec(), None),
                (b"b/3".to_vec(), Some(vec![])),
            ])
            .unwrap();
        drop(store);
        let store = LocalStore::open(&path).unwrap();
        assert_eq!(rows(&store, b"b/"), [row("b/2", "b/2"), row("b/3", "")]);
        assert_eq!(store.get(b"b/1").unwrap(), None);
        assert_eq!(store.get(b"a/1").unwrap().as_deref(), Some(&b"a/1"[..]));
    }

    #[test]
    fn an_incomplete_file_is_created_again_but_a_damaged_one_is_not() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("config.redb");
        let half_made = File::create(&path).unwrap();
        half_made.set_len(1 << 20).unwrap();
        fs::write(temp.path().join("config.redb.new"), "half").unwrap();
        let store = LocalStore::open(&path).unwrap();
        store.write(vec![(b"a".to_vec(), Some(vec![1]))]).unwrap();
        drop(store);
        let store = LocalStore::open(&path).unwrap();
        assert_eq!(store.get(b"a").unwrap(), Some(vec![1]));
        drop(store);
        assert_eq!(fs::read_dir(temp.path()).unwrap().count(), 1);
        fs::write(&path, "something else").unwrap();
        assert!(LocalStore::open(&path).is_err());
        assert_eq!(fs::read(&path).unwrap(), b"something else");
    }

    #[test]
    fn a_read_sees_each_write_that_has_returned_while_others_read() {
        let temp = tempfile::tempdir().unwrap();
        let store = LocalStore::open(&temp.path().join("f")).unwrap();
        std::thread::scope(|threads| {
            let writer = threads.spawn(|| {
                for value in 0..50 {
                    store
                        .write(vec![(b"a".to_vec(), Some(vec![value]))])
                        .unwrap();
                    assert_eq!(store.get(b"a").unwrap(), Some(vec![value]));
                }
            });
            while !writer.is_finished() {
                store.get(b"a").unwrap();
            }
        });
    }

    #[test]
    fn a_scan_ends_when_the_visitor_breaks() {
        let temp = tempfile::tempdir().unwrap();
        let store = LocalStore::open(&temp.path().join("f")).unwrap();
        store
            .write(vec![
                (b"a".to_vec(), Some(vec![1])),
                (b"b".to_vec(), Some(vec![2])),
            ])
            .unwrap();
        let mut seen = 0;
        store
            .scan(b"", &mut |_, _| {
                seen += 1;
                ControlFlow::Break(())
            })
            .unwrap();
        assert_eq!(seen, 1);
    }

    #[test]
    fn a_file_can_be_opened_only_once_at_a_time() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("f");
        let _first = LocalStore::open(&path).unwrap();
        assert!(matches!(
            LocalStore::open(&path),
            Err(LocalStoreError::Locked)
        ));
    }

    #[test]
    fn a_damaged_value_is_never_returned() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("f");
        let store = LocalStore::open(&path).unwrap();
        let value = vec![0xd7; 64];
        store
            .write(vec![(b"key".to_vec(), Some(value.clone()))])
            .unwrap();
        drop(store);
        let mut bytes = fs::read(&path).unwrap();
        let mut flipped = 0;
        for at in 0..bytes.len() - value.len() {
            if bytes[at..].starts_with(&value) {
                bytes[at + 5] ^= 4;
                flipped += 1;
            }
        }
        assert!(flipped > 0);
        fs::write(&path, bytes).unwrap();
        let store = LocalStore::open(&path).unwrap();
        assert!(matches!(store.get(b"key"), Err(LocalStoreError::Corrupt)));
        let scanned = store.scan(b"", &mut |_, _| ControlFlow::Continue(()));
        assert!(matches!(scanned, Err(LocalStoreError::Corrupt)));
    }
}
