//! A file that reserves disk space for the engine.
//!
//! Other programs may fill the disk completely, and if a write of redb fails, the node ends. So the
//! node reserves some space in a file. A write that finds no space frees half of this file and is
//! tried again. The other half stays, because the other program may take what was freed. From then
//! on nothing more is stored. The next start deletes the file, because it has to write too. The
//! space is reserved again when there is enough.
//!
//! btrfs needs new space even to overwrite, and the other program may take each half as it is freed. So a write that finds no
//! reserve either waits for room.

use std::fs::{self, File};
use std::io;
use std::ops::Bound;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use redb::backends::FileBackend;
use redb::{BackendError, StorageBackend};
use rustix::fs::{FallocateFlags, fallocate};
use rustix::io::Errno;

use crate::disk::freeing::free_behind;
use crate::disk::space::SharedDiskGauge;
use crate::disk::writeback::{SyncSteps, Writeback};

const RESERVE_FILE: &str = "reserve";
/// A smaller rest of the reserve is freed whole.
const PART_MIN: u64 = 256 * 1024;
/// A reserve that has to be written grows by this much at a time, so that commits do not wait for it.
const WRITTEN_STEP: usize = 4 * 1024 * 1024;
/// Pause before a write is tried again on a disk without any room.
const NO_ROOM_PAUSE: Duration = Duration::from_millis(100);

/// Frees the space that the engine has reserved in its folder. Call it at the start of the process,
/// before anything else is written to the same disk.
pub fn release_reserve(folder: &Path) -> io::Result<()> {
    remove(&folder.join(RESERVE_FILE))
}

fn remove(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        Ok(()) | Err(_) => Ok(()),
    }
}

/// The disk space that a running engine reserves, if any. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(crate) struct Reserve(Option<Arc<Held>>);

#[derive(Debug)]
struct Held {
    path: PathBuf,
    bytes: u64,
    /// The length of the file: at most `bytes`.
    held_bytes: Mutex<u64>,
    /// Is told at once when the disk is full.
    gauge: SharedDiskGauge,
}

impl Reserve {
    /// A reserve of this many bytes. The space is not taken yet.
    pub(crate) fn new(folder: &Path, bytes: u64, gauge: SharedDiskGauge) -> Self {
        let held = Held {
            path: folder.join(RESERVE_FILE),
            bytes,
            held_bytes: Mutex::new(0),
            gauge,
        };
        Self(Some(Arc::new(held)))
    }

    /// Bytes that are reserved, and bytes that still have to be reserved.
    pub(crate) fn held_and_missing(&self) -> (u64, u64) {
        self.0.as_ref().map_or((0, 0), |held| {
            let held_bytes = *held.held_bytes.lock();
            (held_bytes, held.bytes - held_bytes)
        })
    }

    /// Reserves the space, if that is not done yet and enough other space is free. Blocks.
    pub(crate) fn take(&self, free: u64) -> io::Result<()> {
        let Some(held) = &self.0 else {
            return Ok(());
        };
        let mut held_bytes = held.held_bytes.lock();
        if *held_bytes < held.bytes && free > held.bytes / 4 * 5 {
            match grow(&held.path, std::mem::take(&mut *held_bytes), held.bytes) {
                Ok(bytes) => *held_bytes = bytes,
                Err(error) => return remove(&held.path).and(Err(error)),
            }
        }
        Ok(())
    }

    /// Runs a write that must not fail for lack of room: redb and the journal cannot go on after that.
    pub(crate) fn until_written<T>(&self, write: impl Fn() -> io::Result<T>) -> io::Result<T> {
        let mut is_logged = false;
        loop {
            let written = self.with_room(&write);
            let (Err(error), Some(held)) = (&written, &self.0) else {
                return written;
            };
            if !is_out_of_space(error) {
                return written;
            }
            held.gauge.set_full();
            if !std::mem::replace(&mut is_logged, true) {
                tracing::warn!(
                    "the disk is full, and the reserved space is used up: a write waits for room"
                );
            }
            #[expect(
                clippy::disallowed_methods,
                reason = "the write blocks this thread anyway, and only real files have a reserve"
            )]
            std::thread::sleep(NO_ROOM_PAUSE);
        }
    }

    /// Runs a write. While the disk is full, frees reserved space and tries again.
    pub(crate) fn with_room<T>(&self, write: impl Fn() -> io::Result<T>) -> io::Result<T> {
        loop {
            match write() {
                Err(error) if is_out_of_space(&error) => {}
                written => return written,
            }
            if !self.release_half()? {
                // Another thread may have freed the rest since the write failed.
                return write();
            }
        }
    }

    /// Frees half of the space. Returns `false` if none was reserved.
    fn release_half(&self) -> io::Result<bool> {
        let Some(held) = &self.0 else {
            return Ok(false);
        };
        let mut held_bytes = held.held_bytes.lock();
        let before = *held_bytes;
        if before == 0 {
            return Ok(false);
        }
        // Some file systems need space to shorten a file, but none to remove it.
        *held_bytes = if before / 2 >= PART_MIN && shorten(&held.path, before / 2).is_ok() {
            before / 2
        } else {
            remove(&held.path)?;
            0
        };
        held.gauge.set_full();
        let left = *held_bytes;
        tracing::warn!(
            bytes = before - left,
            left,
            "the disk is full: the reserved space is now in use"
        );
        Ok(true)
    }
}

/// Returns how many bytes the file reserves now.
fn grow(path: &Path, held: u64, wanted: u64) -> io::Result<u64> {
    let file = File::options()
        .write(true)
        .create(true)
        .truncate(held == 0)
        .open(path)?;
    // btrfs frees only whole extents, so each half that is freed later is allocated by itself.
    let halves = (1..u64::BITS).rev().map(|halvings| wanted >> halvings);
    let mut lengths = halves.filter(|len| *len >= PART_MIN).chain([wanted]);
    match lengths.try_for_each(|len| fallocate(&file, FallocateFlags::empty(), 0, len)) {
        Ok(()) if file.metadata()?.blocks() * 512 >= wanted => Ok(wanted),
        // ZFS accepts the call and reserves nothing. ext3 refuses it.
        Ok(()) | Err(Errno::OPNOTSUPP) => grow_by_writing(&file, held, wanted),
        Err(error) => Err(error.into()),
    }
}

/// The bytes are random, because the file system may compress them.
fn grow_by_writing(file: &File, held: u64, wanted: u64) -> io::Result<u64> {
    let missing = usize::try_from(wanted - held).unwrap_or(usize::MAX);
    let mut filler = vec![0u8; missing.min(WRITTEN_STEP)];
    rand::fill(filler.as_mut_slice());
    file.set_len(held)?;
    file.write_all_at(&filler, held)?;
    file.sync_data()?;
    Ok(held + filler.len() as u64)
}

/// A quota counts reserved space too, so freeing that helps in both cases.
fn is_out_of_space(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded
    )
}

fn shorten(path: &Path, len: u64) -> io::Result<()> {
    File::options().write(true).open(path)?.set_len(len)
}

/// A file of redb that can use the reserved space when the disk is full.
#[derive(Debug)]
pub(crate) struct ReservedFile {
    file: FileBackend,
    /// The same file, for the calls that redb's backend lacks.
    plain: File,
    reserve: Reserve,
    steps: SyncSteps,
}

impl ReservedFile {
    pub(crate) fn new(plain: File, reserve: Reserve, writeback: Writeback) -> io::Result<Self> {
        Ok(Self {
            file: FileBackend::new(plain.try_clone()?),
            plain,
            reserve,
            steps: SyncSteps::new(writeback),
        })
    }
}

impl StorageBackend for ReservedFile {
    fn len(&self) -> Result<u64, BackendError> {
        self.file.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.file.read(offset, out)
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        if self.steps.has_steps() {
            free_behind(&self.plain, len, &self.steps)?;
        }
        Ok(self.reserve.until_written(|| Ok(self.file.set_len(len)?))?)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.steps.sync(&self.plain)?;
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let write = |offset, part: &[u8]| {
            self.reserve
                .until_written(|| Ok(self.file.write(offset, part)?))
        };
        Ok(self.steps.write(&self.plain, (offset, data), write)?)
    }

    fn close(&self) -> Result<(), BackendError> {
        self.file.close()
    }

    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.file.try_lock_range(start, end)
    }

    fn try_lock_shared_range(
        &self,
        start: Bound<u64>,
        end: Bound<u64>,
    ) -> Result<bool, BackendError> {
        self.file.try_lock_shared_range(start, end)
    }

    fn lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.file.lock_range(start, end)
    }

    fn lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.file.lock_shared_range(start, end)
    }

    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<(), BackendError> {
        self.file.unlock_range(start, end)
    }

    fn query_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool, BackendError> {
        self.file.query_lock_range(start, end)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;
    use crate::disk::space::DiskState;

    const BYTES: u64 = 64 * 1024;

    #[test]
    fn a_write_on_a_full_disk_uses_the_reserve_and_the_next_one_fails() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join(RESERVE_FILE);
        let gauge = SharedDiskGauge::default();
        let reserve = Reserve::new(temp.path(), BYTES, Arc::clone(&gauge));
        // Simulates a disk whose only free blocks are those of the reserve.
        let write = || match path.exists() {
            true => Err(io::ErrorKind::StorageFull.into()),
            false => Ok(()),
        };
        reserve.take(BYTES).unwrap();
        assert_eq!(reserve.held_and_missing(), (0, BYTES), "that would be all");
        reserve.take(2 * BYTES).unwrap();
        assert_eq!(reserve.held_and_missing(), (BYTES, 0));
        assert!(fs::metadata(&path).unwrap().blocks() * 512 >= BYTES);
        assert_eq!(*gauge.subscribe().borrow(), DiskState::Normal);
        reserve.with_room(write).unwrap();
        assert_eq!(*gauge.subscribe().borrow(), DiskState::Full);
        assert_eq!(reserve.held_and_missing(), (0, BYTES));
        let failed = reserve.with_room(full).unwrap_err();
        assert_eq!(failed.kind(), io::ErrorKind::StorageFull);
        reserve.take(2 * BYTES).unwrap();
        release_reserve(temp.path()).unwrap();
        release_reserve(temp.path()).unwrap();
        assert!(!path.exists());
    }

    #[test]
    fn a_write_of_the_engine_outlasts_a_disk_that_stays_full_without_the_reserve() {
        let temp = tempfile::tempdir().unwrap();
        let (reserve, attempts) = (taken(temp.path(), BYTES), Cell::new(0));
        let write = || match attempts.replace(attempts.get() + 1) < 4 {
            true => full(),
            false => Ok(()),
        };
        reserve.until_written(write).unwrap();
        assert_eq!(reserve.held_and_missing(), (0, BYTES));
        let broken = || Err::<(), _>(io::Error::other("broken"));
        assert!(reserve.until_written(broken).is_err());
    }

    #[test]
    fn without_fallocate_the_reserve_is_written_in_steps() {
        let (file, step) = (tempfile::tempfile().unwrap(), WRITTEN_STEP as u64);
        let wanted = step + BYTES;
        assert_eq!(grow_by_writing(&file, 0, wanted).unwrap(), step);
        assert_eq!(grow_by_writing(&file, step, wanted).unwrap(), wanted);
        assert!(file.metadata().unwrap().blocks() * 512 >= wanted);
    }

    #[test]
    fn a_write_beyond_a_quota_uses_the_reserve() {
        let temp = tempfile::tempdir().unwrap();
        let write = || match temp.path().join(RESERVE_FILE).exists() {
            true => Err(Errno::DQUOT.into()),
            false => Ok(()),
        };
        taken(temp.path(), BYTES).with_room(write).unwrap();
    }

    fn full() -> io::Result<()> {
        Err(io::ErrorKind::StorageFull.into())
    }

    fn taken(folder: &Path, bytes: u64) -> Reserve {
        let reserve = Reserve::new(folder, bytes, SharedDiskGauge::default());
        reserve.take(2 * bytes).unwrap();
        reserve
    }

    #[test]
    fn a_write_is_repeated_if_another_one_has_just_freed_the_reserve() {
        let temp = tempfile::tempdir().unwrap();
        let reserve = taken(temp.path(), BYTES);
        let write = || match reserve.release_half().unwrap() {
            true => full(),
            false => Ok(()),
        };
        reserve.with_room(write).unwrap();
    }

    #[test]
    fn space_is_left_if_another_program_takes_what_was_freed() {
        let temp = tempfile::tempdir().unwrap();
        let reserve = taken(temp.path(), 8 * PART_MIN);
        let file_len = || fs::metadata(temp.path().join(RESERVE_FILE)).unwrap().len();
        // The write needs a block that the reserve had when the disk was last filled.
        let len_when_filled = Cell::new(0);
        let write = || match file_len() < len_when_filled.get() {
            true => Ok(()),
            false => full(),
        };
        for left in [4, 2, 1] {
            len_when_filled.set(file_len());
            reserve.with_room(write).unwrap();
            assert_eq!(
                reserve.held_and_missing(),
                (left * PART_MIN, (8 - left) * PART_MIN)
            );
        }
        reserve.take(16 * PART_MIN).unwrap();
        assert_eq!(file_len(), 8 * PART_MIN);
    }
}
