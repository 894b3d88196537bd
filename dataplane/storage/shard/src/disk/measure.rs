//! Measures how much space the disk has for the engine's files.

use std::io;
use std::path::{Path, PathBuf};

use crate::disk::Storage;
use crate::disk::space::{Capacity, DiskSpace};

/// Approximate disk space that a state file needs, in bytes for each byte of its rows.
const SPACE_PER_ROW_BYTE: u64 = 2;
/// What redb needs for a file without rows.
const EMPTY_FILE_BYTES: u64 = 256 * 1024;

/// A file of the engine.
#[derive(Debug, Clone)]
pub(crate) struct MeasuredFile {
    pub(crate) path: PathBuf,
    /// Bytes of its rows; `None` while that is unknown.
    pub(crate) row_bytes: Option<u64>,
}

/// How much space there is now; `None` if the disk has no limit. Blocks.
pub(crate) fn measure_room(
    storage: &Storage,
    folder: &Path,
    capacity: Capacity,
    files: &[MeasuredFile],
    kept: u64,
) -> io::Result<Option<DiskSpace>> {
    let (mut used, mut reusable) = (0, 0);
    for file in files {
        let blocks = storage.used(&file.path)?;
        let needed = |rows: u64| rows.saturating_mul(SPACE_PER_ROW_BYTE) + EMPTY_FILE_BYTES;
        used += blocks;
        reusable += file
            .row_bytes
            .map_or(0, |rows| blocks.saturating_sub(needed(rows)));
    }
    let (free, total) = match capacity {
        Capacity::Bytes(total) => (total.saturating_sub(used), total),
        Capacity::Measured => match storage.space(folder)? {
            Some(space) => space,
            None => return Ok(None),
        },
    };
    Ok(Some(DiskSpace {
        total,
        free,
        reusable,
        kept,
    }))
}
