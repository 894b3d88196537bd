//! The batches that the control plane has not accepted yet, each in a file.
//!
//! Only the newest batch is open: usage is added to it, and its file is replaced. A batch is sent only after it was closed, so a
//! number never stands for more usage than was first sent under it. The files of earlier processes are closed batches.
//!
//! All calls block.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tessera_tenancy::{MeterReport, MeterSourceId, MeteredTenant};
use tracing::error;

use super::batch::Batch;

/// Closed batches that are kept. While the control plane is away there is one for each window, so this is 30 days. No date
/// decides it: a wrong clock must not delete usage.
const BATCHES_MAX: usize = 30 * 24 * 12;
/// The size of their files together.
const BYTES_MAX: u64 = 2 << 30;
/// The name of a batch's file ends with this. It begins with the batch's position among all batches of the folder.
const SUFFIX: &str = ".batch";
/// A file has this name until it is complete.
const INCOMPLETE: &str = "incomplete";

/// For `/metrics`.
#[derive(Debug, Default)]
pub(crate) struct BacklogFigures {
    /// Closed batches that wait for the control plane.
    pub(crate) waiting: AtomicU64,
    /// Batches that will never be counted, or only in part.
    pub(crate) lost: AtomicU64,
}

/// The open batch, and the closed ones before it.
#[derive(Debug)]
pub(super) struct Backlog {
    folder: PathBuf,
    /// The oldest first.
    closed: VecDeque<Closed>,
    open: Batch,
    open_position: u64,
    /// The size of the open batch's file. `None`: the batch has usage that the file lacks.
    open_bytes: Option<u64>,
    figures: Arc<BacklogFigures>,
}

#[derive(Debug)]
struct Closed {
    position: u64,
    bytes: u64,
    /// The batch, if it could not be written.
    unsaved: Option<Box<Batch>>,
}

impl Backlog {
    /// Finds the batches of earlier processes. It writes nothing, so it succeeds on a full disk.
    pub(super) fn open(folder: PathBuf, source: MeterSourceId) -> io::Result<Self> {
        let closed = match closed_in(&folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            closed => closed?,
        };
        let mut backlog = Self {
            folder,
            open: Batch::first(source),
            open_position: closed
                .last()
                .map_or(0, |last| last.position.saturating_add(1)),
            open_bytes: Some(0),
            closed: closed.into(),
            figures: Arc::default(),
        };
        backlog.keep_bounds();
        Ok(backlog)
    }

    pub(super) fn figures(&self) -> Arc<BacklogFigures> {
        Arc::clone(&self.figures)
    }

    /// Adds usage of the window that began at `start`, and writes it to disk. After an error it is kept in memory.
    ///
    /// A new window gets a new batch only if the open one is on disk and the disk `has_room`. Otherwise its usage counts in the
    /// open batch's window: the sums stay right, and memory and disk use hardly grow with time. A new day always gets
    /// one, because stored bytes are billed by the peak of each day.
    pub(super) fn add(
        &mut self,
        start: u64,
        usage: Vec<MeteredTenant>,
        has_room: bool,
    ) -> io::Result<()> {
        let is_new_day = day_of(start) != day_of(self.open.start);
        if is_new_day || (start != self.open.start && self.open_bytes.is_some() && has_room) {
            self.close();
        }
        if self.open.is_empty() {
            self.open.start = start;
        }
        for more in usage {
            self.open.add(more);
            self.open_bytes = None;
        }
        if self.open_bytes.is_none() {
            self.open_bytes = Some(self.save()?);
        }
        Ok(())
    }

    /// Closes the open batch, so that it can be sent. One that is only in memory waits until no other one does.
    pub(super) fn close(&mut self) {
        if self.open.is_empty() || (self.open_bytes.is_none() && !self.closed.is_empty()) {
            return;
        }
        let successor = self.open.successor();
        let batch = std::mem::replace(&mut self.open, successor);
        let bytes = self.open_bytes.replace(0);
        self.closed.push_back(Closed {
            position: self.open_position,
            bytes: bytes.unwrap_or(0),
            unsaved: bytes.is_none().then(|| Box::new(batch)),
        });
        self.open_position = self.open_position.saturating_add(1);
        self.keep_bounds();
    }

    /// The position and the reports of the oldest closed batch. Damaged ones are removed.
    pub(super) fn oldest(&mut self) -> io::Result<Option<(u64, Vec<MeterReport>)>> {
        while let Some(closed) = self.closed.front() {
            let position = closed.position;
            if let Some(batch) = &closed.unsaved {
                return Ok(Some((position, batch.reports())));
            }
            let bytes = match fs::read(self.file(position)) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
                bytes => bytes?,
            };
            match Batch::decode(&bytes) {
                Some(batch) => return Ok(Some((position, batch.reports()))),
                None => self.lose(position, "its file is damaged or missing"),
            }
        }
        Ok(None)
    }

    /// Removes the oldest closed batch, if it still is the one at this position.
    pub(super) fn remove(&mut self, position: u64) {
        if self
            .closed
            .front()
            .is_some_and(|oldest| oldest.position == position)
        {
            self.closed.pop_front();
            // If the file stays, the next process sends it again, which does no harm.
            fs::remove_file(self.file(position)).unwrap_or_default();
            self.show_waiting();
        }
    }

    /// The same for a batch that was not counted, or only in part.
    pub(super) fn lose(&mut self, position: u64, cause: &str) {
        error!(file = %self.file(position).display(), "a batch of usage is lost: {cause}");
        self.figures.lost.fetch_add(1, Ordering::Relaxed);
        self.remove(position);
    }

    fn keep_bounds(&mut self) {
        let mut bytes: u64 = self.closed.iter().map(|closed| closed.bytes).sum();
        while let Some(oldest) = self.closed.front()
            && (self.closed.len() > BATCHES_MAX || bytes > BYTES_MAX)
        {
            let position = oldest.position;
            bytes -= oldest.bytes;
            self.lose(position, "the control plane has been away for too long");
        }
        self.show_waiting();
    }

    fn show_waiting(&self) {
        let waiting = self.closed.len() as u64;
        self.figures.waiting.store(waiting, Ordering::Relaxed);
    }

    /// Replaces the file of the open batch in one step, and returns its size.
    fn save(&self) -> io::Result<u64> {
        let (bytes, incomplete) = (self.open.encode(), self.folder.join(INCOMPLETE));
        fs::create_dir_all(&self.folder)?;
        let mut file = File::create(&incomplete)?;
        file.write_all(&bytes)?;
        file.sync_all()?;
        fs::rename(incomplete, self.file(self.open_position))?;
        File::open(&self.folder)?.sync_all()?;
        Ok(bytes.len() as u64)
    }

    fn file(&self, position: u64) -> PathBuf {
        self.folder.join(format!("{position:020}{SUFFIX}"))
    }
}

/// The batches in a folder, the oldest first.
fn closed_in(folder: &Path) -> io::Result<Vec<Closed>> {
    let mut closed = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name();
        let stem = name.to_str().and_then(|name| name.strip_suffix(SUFFIX));
        if let Some(position) = stem.and_then(|stem| stem.parse().ok()) {
            closed.push(Closed {
                position,
                bytes: entry.metadata()?.len(),
                unsaved: None,
            });
        }
    }
    closed.sort_by_key(|closed| closed.position);
    Ok(closed)
}

/// The number of the day, in UTC, that has this Unix time.
pub(super) const fn day_of(seconds: u64) -> u64 {
    seconds / (24 * 60 * 60)
}

#[cfg(test)]
mod tests;
