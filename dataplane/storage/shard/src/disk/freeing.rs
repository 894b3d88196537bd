//! Gives the blocks of a file back to the file system in steps.
//!
//! A file system frees all blocks of one call together, and may discard them on the disk too. A sync of the log waits for that.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::sync::LazyLock;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::Duration;

use tokio::time::Instant;

use crate::disk::writeback::{PauseBudget, SyncSteps, Writeback};

/// The bytes that one call frees.
const STEP_BYTES: u64 = 2 * 1024 * 1024;
/// Removed files that wait for their turn. A further one is freed at once.
const WAITING_MAX: usize = 64;

/// Takes removed files to the thread that frees them. It begins with the first large file.
static REMOVED: LazyLock<SyncSender<File>> = LazyLock::new(|| {
    let (sender, files) = sync_channel(WAITING_MAX);
    let thread = std::thread::Builder::new().name("tessera-free".into());
    // Without the thread the channel is closed, and files are freed at once.
    drop(thread.spawn(move || files.iter().for_each(free_removed)));
    sender
});

/// Frees the blocks behind `len`, from the end on. The caller then shortens the file, which has little left to free. Blocks.
///
/// The length stays, because after a crash redb derives its layout from it.
pub(super) fn free_behind(file: &File, len: u64, steps: &SyncSteps) -> io::Result<()> {
    let about = file.metadata()?;
    let (mut end, mut blocks) = (about.len(), about.blocks());
    while end.saturating_sub(len) > STEP_BYTES {
        end -= STEP_BYTES;
        let began = Instant::now();
        if punch_hole(file, end).is_err() {
            // The file system has no holes, or no room to note one. Shortening still works.
            return Ok(());
        }
        let left = file.metadata()?.blocks();
        if std::mem::replace(&mut blocks, left) != left {
            // A file system with a journal would otherwise discard all holes with its next commit.
            file.sync_data()?;
            steps.pause(began.elapsed());
        }
    }
    Ok(())
}

#[cfg(target_os = "linux")]
fn punch_hole(file: &File, offset: u64) -> io::Result<()> {
    use rustix::fs::{FallocateFlags, fallocate};

    let flags = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
    Ok(fallocate(file, flags, offset, STEP_BYTES)?)
}

#[cfg(not(target_os = "linux"))]
fn punch_hole(_file: &File, _offset: u64) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Removes the name of a file now, and frees its blocks in the background. Whoever may still read the file must have opened it
/// with [`open_intact`], and would otherwise read zeros.
pub fn remove_in_steps(path: &Path) -> io::Result<()> {
    remove_then(path, || Ok(()))
}

/// The same. No block is freed unless `unnamed` has succeeded.
pub(super) fn remove_then(path: &Path, unnamed: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
    let file = File::options().write(true).open(path);
    fs::remove_file(path)?;
    unnamed()?;
    let is_large = |file: &File| file.metadata().is_ok_and(|about| about.len() > STEP_BYTES);
    if let Some(file) = file.ok().filter(is_large) {
        drop(REMOVED.try_send(file));
    }
    Ok(())
}

/// Opens a file for reading. It keeps its bytes while it is open, also after [`remove_in_steps`].
pub fn open_intact(path: &Path) -> io::Result<File> {
    let file = File::open(path)?;
    // A file system without locks gives none to `free_removed` either.
    let is_being_freed = matches!(file.try_lock_shared(), Err(fs::TryLockError::WouldBlock));
    match is_being_freed || file.metadata()?.nlink() == 0 {
        true => Err(io::ErrorKind::NotFound.into()),
        false => Ok(file),
    }
}

/// Leaves a file alone that has a reader or another name, such as a hard link in an operator's copy.
fn free_removed(file: File) {
    if file.try_lock().is_ok() && file.metadata().is_ok_and(|about| about.nlink() == 0) {
        let pauses = PauseBudget::default();
        pauses.set(Duration::MAX);
        let steps = SyncSteps::new(Writeback::InSteps(pauses));
        // Closing frees what an error has left.
        drop(free_behind(&file, 0, &steps));
    }
}

#[cfg(test)]
mod tests;
