//! Real files, but a test can hold the syncs of the log back, and say how much space is free.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::sync::Arc;

use parking_lot::{Condvar, Mutex};
use tessera_shard::{Disk, DiskFile};
use tokio::sync::watch;

/// The name of the files of the log, without their extensions.
const LOG: &str = "log";
const SIZE_BYTES: u64 = 10 << 30;

/// A disk on which a test can hold back the syncs of the log. Clones control the same disk.
#[derive(Debug, Clone)]
pub(crate) struct HeldDisk(Arc<Gate>);

#[derive(Debug)]
struct Gate {
    is_closed: Mutex<bool>,
    opened: Condvar,
    /// The number of syncs that wait.
    waiting: watch::Sender<usize>,
    /// `None`: the disk has no limit.
    free_percent: Mutex<Option<u64>>,
}

impl HeldDisk {
    pub(crate) fn new() -> Self {
        Self(Arc::new(Gate {
            is_closed: Mutex::new(false),
            opened: Condvar::new(),
            waiting: watch::Sender::new(0),
            free_percent: Mutex::new(None),
        }))
    }

    /// The next measurement finds this.
    pub(crate) fn set_free_percent(&self, percent: u64) {
        *self.0.free_percent.lock() = Some(percent);
    }

    /// All syncs of the log wait from now on, until [`release`](Self::release).
    pub(crate) fn hold(&self) {
        *self.0.is_closed.lock() = true;
    }

    /// Waits until a sync is held back.
    pub(crate) async fn until_held(&self) {
        let mut waiting = self.0.waiting.subscribe();
        waiting.wait_for(|waiting| *waiting > 0).await.unwrap();
    }

    pub(crate) fn release(&self) {
        *self.0.is_closed.lock() = false;
        self.0.opened.notify_all();
    }
}

impl Gate {
    fn pass(&self) {
        let mut is_closed = self.is_closed.lock();
        if *is_closed {
            self.waiting.send_modify(|waiting| *waiting += 1);
            self.opened.wait_while(&mut is_closed, |closed| *closed);
            self.waiting.send_modify(|waiting| *waiting -= 1);
        }
    }
}

impl Disk for HeldDisk {
    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        let mut options = File::options();
        let options = options.read(true).write(true).create(true).truncate(false);
        let gate = (path.file_stem() == Some(LOG.as_ref())).then(|| Arc::clone(&self.0));
        let file = options.open(path)?;
        Ok(Box::new(HeldFile { file, gate }))
    }

    fn exists(&self, path: &Path) -> io::Result<bool> {
        path.try_exists()
    }

    fn space(&self) -> io::Result<Option<(u64, u64)>> {
        let free = *self.0.free_percent.lock();
        Ok(free.map(|percent| (SIZE_BYTES / 100 * percent, SIZE_BYTES)))
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        match fs::remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            Ok(()) | Err(_) => Ok(()),
        }
    }
}

#[derive(Debug)]
struct HeldFile {
    file: File,
    /// `None`: another file, whose syncs are not held back.
    gate: Option<Arc<Gate>>,
}

impl DiskFile for HeldFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.file.set_len(len)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(out, offset)
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.file.write_all_at(data, offset)
    }

    fn sync(&self) -> io::Result<()> {
        if let Some(gate) = &self.gate {
            gate.pass();
        }
        self.file.sync_data()
    }
}
