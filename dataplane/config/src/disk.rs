//! The storage of the configuration: durable rows in key order. The node provides it.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::ControlFlow;
use std::sync::Arc;

use parking_lot::RwLock;

/// The disk failed. The text says what did.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("configuration on disk: {0}")]
pub struct DiskError(pub String);

/// Rows to set (`Some`) and to remove (`None`).
pub type RowWrites = Vec<(Vec<u8>, Option<Vec<u8>>)>;

/// Receives one row; `Break` ends the scan.
pub type Visit<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>;

/// Durable rows in the order of their keys. Its calls block; they may come from many threads.
pub trait Disk: Send + Sync {
    /// The value of a key.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, DiskError>;

    /// Shows the rows whose keys start with `prefix`, in order, until `visit` breaks. `visit` does
    /// not call the disk.
    fn scan(&self, prefix: &[u8], visit: Visit<'_>) -> Result<(), DiskError>;

    /// The same from the key `from` on, which starts with `prefix`. A disk that can seek should not read the rows before it.
    fn scan_from(&self, prefix: &[u8], from: &[u8], visit: Visit<'_>) -> Result<(), DiskError> {
        self.scan(prefix, &mut |key, value| match key < from {
            true => ControlFlow::Continue(()),
            false => visit(key, value),
        })
    }

    /// Whether there is room to write so many bytes of rows. If not, nothing is written, and the control plane
    /// sends the push again later.
    fn has_room(&self, bytes: usize) -> Result<bool, DiskError> {
        let _any = bytes;
        Ok(true)
    }

    /// Writes all of `rows`, or none. Durable when it returns.
    fn write(&self, rows: RowWrites) -> Result<(), DiskError>;
}

/// Rows in memory, lost with the last clone. For tests, which restart by opening a clone. Never for a node:
/// it would lose its configuration.
#[derive(Clone, Default)]
pub struct MemoryDisk {
    rows: Arc<RwLock<BTreeMap<Vec<u8>, Vec<u8>>>>,
}

impl MemoryDisk {
    /// An empty one.
    pub fn new() -> Self {
        Self::default()
    }

    /// How many rows there are.
    pub fn row_count(&self) -> usize {
        self.rows.read().len()
    }
}

impl Disk for MemoryDisk {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, DiskError> {
        Ok(self.rows.read().get(key).cloned())
    }

    fn scan(&self, prefix: &[u8], visit: Visit<'_>) -> Result<(), DiskError> {
        self.scan_from(prefix, prefix, visit)
    }

    fn scan_from(&self, prefix: &[u8], from: &[u8], visit: Visit<'_>) -> Result<(), DiskError> {
        let rows = self.rows.read();
        for (key, value) in rows.range(from.to_vec()..) {
            if !key.starts_with(prefix) || visit(key, value).is_break() {
                break;
            }
        }
        Ok(())
    }

    fn write(&self, writes: RowWrites) -> Result<(), DiskError> {
        let mut rows = self.rows.write();
        for (key, value) in writes {
            match value {
                Some(value) => rows.insert(key, value),
                None => rows.remove(&key),
            };
        }
        Ok(())
    }
}

impl fmt::Debug for MemoryDisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MemoryDisk")
            .field("rows", &self.row_count())
            .finish()
    }
}
