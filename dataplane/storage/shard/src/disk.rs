//! Access to files, on the real disk or on a simulated one.

pub(crate) mod bulk_write;
pub(crate) mod checksum;
pub(crate) mod database;
mod direct;
pub(crate) mod folder;
pub(crate) mod freeing;
pub(crate) mod guarded;
pub(crate) mod identity;
pub(crate) mod local;
pub(crate) mod measure;
pub(crate) mod reserve;
pub(crate) mod space;
pub(crate) mod writeback;

use std::fmt;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use redb::{BackendError, Builder, DatabaseError, StorageBackend};

pub(crate) use self::direct::BLOCK_BYTES_MIN;
use self::direct::DirectFile;
use self::folder::{Format, folder_of, sync_names, write_format};
use self::freeing::{free_behind, remove_then};
use self::guarded::GuardedDatabase;
use self::reserve::{Reserve, ReservedFile};
use self::writeback::{PauseBudget, SyncSteps, Writeback};

/// The unit in which stat(2) counts blocks, on all file systems.
const STAT_BLOCK_BYTES: u64 = 512;

/// A simulated disk.
///
/// The engine uses it as it uses real files: it reads and writes at any offset, and relies only on
/// data that was written before a successful [`sync`](DiskFile::sync). A folder on such a disk has
/// no lock and no format file, because no other processes or versions use it.
pub trait Disk: fmt::Debug + Send + Sync + 'static {
    /// Opens a file for reading and writing, and creates it if necessary. After a sync, the file
    /// also keeps its name after a crash.
    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>>;

    /// Whether the file exists.
    fn exists(&self, path: &Path) -> io::Result<bool>;

    /// Removes a file, if it exists. Durable when this returns.
    fn remove(&self, path: &Path) -> io::Result<()>;

    /// The free bytes and the size of the disk; `None` if it has no limit.
    fn space(&self) -> io::Result<Option<(u64, u64)>> {
        Ok(None)
    }

    /// How long the disk needed for all operations since the last call. Writers that run as tasks
    /// (see [`Workers`](crate::Workers)) wait for this time before they report a result, so that
    /// time can pass, and crashes can happen, in between.
    fn latency(&self) -> Duration {
        Duration::ZERO
    }
}

/// One file of a [`Disk`].
pub trait DiskFile: fmt::Debug + Send + Sync + 'static {
    /// The length in bytes.
    fn len(&self) -> io::Result<u64>;

    /// The disk space that the file uses, in bytes. Less than its length if parts were never
    /// written.
    fn used(&self) -> io::Result<u64> {
        self.len()
    }

    /// Whether the file has no bytes.
    fn is_empty(&self) -> io::Result<bool> {
        Ok(self.len()? == 0)
    }

    /// Shortens or extends the file. New bytes are zero.
    fn set_len(&self, len: u64) -> io::Result<()>;

    /// Reads exactly `out.len()` bytes at `offset`. Fails if the file is too short.
    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()>;

    /// Writes at `offset`, and extends the file if necessary. Durable only after a sync.
    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()>;

    /// Makes everything durable that was written so far.
    fn sync(&self) -> io::Result<()>;
}

/// The disk that an engine uses.
#[derive(Debug, Clone)]
pub(crate) enum Storage {
    /// Real files, with the space that is reserved for them.
    Files(Reserve),
    Other(Arc<dyn Disk>),
}

impl Storage {
    /// Real files without reserved space.
    pub(crate) fn files() -> Self {
        Self::Files(Reserve::default())
    }

    pub(crate) fn open_database(
        &self,
        path: &Path,
        builder: &Builder,
        writeback: Writeback,
    ) -> Result<GuardedDatabase, DatabaseError> {
        let opened = match self {
            Self::Files(reserve) => {
                let file = ReservedFile::new(open_real(path)?, reserve.clone(), writeback)?;
                builder.create_with_backend(file)
            }
            Self::Other(disk) => {
                let file = disk.open(path)?;
                builder.create_with_backend(Backend(file))
            }
        };
        opened.map(GuardedDatabase::from)
    }

    /// Opens a file that is not a database, and creates it if necessary.
    pub(crate) fn open_file(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        match self {
            Self::Files(_) => Ok(Box::new(RealFile {
                file: open_real(path)?,
                // A snapshot arrives in parts, which leaves time for other files.
                steps: SyncSteps::new(Writeback::InSteps(PauseBudget::default())),
            })),
            Self::Other(disk) => disk.open(path),
        }
    }

    /// Opens a file for many small writes with a sync after each, and creates it if necessary. Returns it with its block
    /// size, of which the offsets and lengths of writes must be multiples.
    pub(crate) fn open_direct(&self, path: &Path) -> io::Result<(Box<dyn DiskFile>, usize)> {
        match self {
            Self::Files(reserve) => {
                let file = reserve.with_room(|| open_real(path))?;
                let (file, block_bytes) = DirectFile::new(file, reserve.clone());
                Ok((Box::new(file), block_bytes))
            }
            Self::Other(disk) => Ok((disk.open(path)?, BLOCK_BYTES_MIN)),
        }
    }

    /// Records the format of a folder. A simulated disk has none.
    pub(crate) fn set_format(&self, folder: &Path, format: Format) -> io::Result<()> {
        match self {
            Self::Files(reserve) => reserve.with_room(|| write_format(folder, format)),
            Self::Other(_) => Ok(()),
        }
    }

    pub(crate) fn exists(&self, path: &Path) -> io::Result<bool> {
        match self {
            Self::Files(_) => path.try_exists(),
            Self::Other(disk) => disk.exists(path),
        }
    }

    /// Removes a file, if it exists. Nobody may read it afterwards. Durable when this returns.
    pub(crate) fn remove(&self, path: &Path) -> io::Result<()> {
        match self {
            Self::Files(_) => match remove_then(path, || sync_names(folder_of(path))) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
                removed => removed,
            },
            Self::Other(disk) => disk.remove(path),
        }
    }

    /// The length of a file; 0 if it does not exist.
    pub(crate) fn len(&self, path: &Path) -> io::Result<u64> {
        if !self.exists(path)? {
            return Ok(0);
        }
        match self {
            Self::Files(_) => Ok(fs::metadata(path)?.len()),
            Self::Other(disk) => disk.open(path)?.len(),
        }
    }

    /// The disk space that a file uses; 0 if it does not exist.
    pub(crate) fn used(&self, path: &Path) -> io::Result<u64> {
        if !self.exists(path)? {
            return Ok(0);
        }
        match self {
            Self::Files(_) => Ok(fs::metadata(path)?.blocks() * STAT_BLOCK_BYTES),
            Self::Other(disk) => disk.open(path)?.used(),
        }
    }

    /// The free bytes and the size of the disk, if it has a limit.
    pub(crate) fn space(&self, folder: &Path) -> io::Result<Option<(u64, u64)>> {
        match self {
            Self::Files(_) => {
                let stat = rustix::fs::statvfs(folder)?;
                // Blocks that are reserved for the administrator count neither as free nor as used.
                let used = stat.f_blocks.saturating_sub(stat.f_bfree);
                let bytes = |blocks: u64| blocks.saturating_mul(stat.f_frsize);
                Ok(Some((bytes(stat.f_bavail), bytes(used + stat.f_bavail))))
            }
            Self::Other(disk) => disk.space(),
        }
    }

    /// The reserved space; none on a simulated disk.
    pub(crate) fn reserve(&self) -> Reserve {
        match self {
            Self::Files(reserve) => reserve.clone(),
            Self::Other(_) => Reserve::default(),
        }
    }

    /// Makes the names of the files in a folder durable.
    pub(crate) fn sync_names(&self, folder: &Path) -> io::Result<()> {
        match self {
            Self::Files(_) => sync_names(folder),
            Self::Other(_) => Ok(()),
        }
    }

    pub(crate) fn latency(&self) -> Duration {
        match self {
            Self::Files(_) => Duration::ZERO,
            Self::Other(disk) => disk.latency(),
        }
    }
}

fn open_real(path: &Path) -> io::Result<File> {
    let mut options = File::options();
    let options = options.read(true).write(true).create(true).truncate(false);
    options.open(path)
}

/// It is synced and freed in steps.
#[derive(Debug)]
struct RealFile {
    file: File,
    steps: SyncSteps,
}

impl DiskFile for RealFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        free_behind(&self.file, len, &self.steps)?;
        self.file.set_len(len)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(out, offset)
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        let write = |offset, part: &[u8]| self.file.write_all_at(part, offset);
        self.steps.write(&self.file, (offset, data), write)
    }

    fn sync(&self) -> io::Result<()> {
        self.steps.sync(&self.file).map(drop)
    }
}

/// A simulated file, as redb needs it.
#[derive(Debug)]
struct Backend(Box<dyn DiskFile>);

impl StorageBackend for Backend {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.0.len()?)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        Ok(self.0.read(offset, out)?)
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        Ok(self.0.set_len(len)?)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(self.0.sync()?)
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        Ok(self.0.write(offset, data)?)
    }
}
