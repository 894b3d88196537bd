//! The journal: a file to which new entries are appended, with one small write for each group commit.
//!
//! ```text
//! record: checksum u32 | nonce u64 | number u32 | length u32 | row… | zeros up to the next block
//! row:    shard u64 | index u64 (big-endian) | length u32 | value          as in the archive (`rows`)
//! ```
//!
//! The file is a ring, so its blocks are allocated only once, and a sync writes no metadata. Records are numbered. The archive
//! stores the [`JournalStart`]: those before it are released, and their blocks are used again. The first nonce is random, so
//! that the payload of a former record cannot be made to look like a record.
//!
//! Records are never overwritten before they are released. A power failure can spoil the whole physical sector that is being
//! written, so each record has sectors of its own, unless the disk protects them.
//!
//! An end marker stands behind all records. It moves on before a record takes its place, so a file without one was cut.

mod read;

use std::collections::VecDeque;
use std::io;
use std::path::{Path, PathBuf};

pub(super) use self::read::{Contents, read_file};
use crate::bytes_io::Reader;
use crate::disk::folder::{Format, folder_of};
use crate::disk::{BLOCK_BYTES_MIN, DiskFile, Storage};

const CHECKSUM_LEN: usize = 4;
const HEADER_LEN: usize = CHECKSUM_LEN + 8 + 4 + 4;
/// The file grows by at most this many zeros at a time.
const GROWTH_BYTES_MAX: usize = 256 * 1024;
/// The whole ring is written at once only if the disk has room for so many of them.
const RINGS_FREE_MIN: u64 = 16;
/// The physical sector of most disks, whatever size they accept for writes.
pub(super) const SECTOR_BYTES: usize = 4096;
/// The beginning of the block that marks the end of the file.
const END_MARKER: &[u8] = b"end of the tessera journal";

/// The rows of one group commit.
#[derive(Debug)]
pub(super) struct Record(Vec<u8>);

impl Record {
    /// An empty record with room for about this many bytes of rows.
    pub(super) fn with_capacity(bytes: usize) -> Self {
        let mut record = Vec::with_capacity(HEADER_LEN + bytes + BLOCK_BYTES_MIN);
        record.resize(HEADER_LEN, 0);
        Self(record)
    }

    /// Adds a row whose value consists of `parts`.
    pub(super) fn add(&mut self, key: &[u8; 16], parts: &[&[u8]]) {
        self.0.extend_from_slice(key);
        let len = parts.iter().map(|part| part.len()).sum();
        self.0.extend_from_slice(&length(len));
        for part in parts {
            self.0.extend_from_slice(part);
        }
    }

    pub(super) const fn len(&self) -> usize {
        self.0.len()
    }

    fn seal(self, nonce: u64, number: u32) -> Vec<u8> {
        let mut bytes = self.0;
        let rows_len = length(bytes.len() - HEADER_LEN);
        let header = [&nonce.to_le_bytes()[..], &number.to_le_bytes(), &rows_len].concat();
        bytes[CHECKSUM_LEN..HEADER_LEN].copy_from_slice(&header);
        let checksum = crc32fast::hash(&bytes[CHECKSUM_LEN..]);
        bytes[..CHECKSUM_LEN].copy_from_slice(&checksum.to_le_bytes());
        bytes
    }
}

/// Which records count: those with this nonce, from this number on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct JournalStart {
    pub(super) nonce: u64,
    pub(super) first: u32,
    /// The file is in use, and must have an end marker.
    pub(super) is_marked: bool,
}

impl JournalStart {
    pub(super) const fn new(nonce: u64) -> Self {
        Self {
            nonce,
            first: 0,
            is_marked: false,
        }
    }

    /// A start from which no record counts that was written so far.
    pub(super) const fn anew(self) -> Self {
        Self {
            nonce: self.nonce.wrapping_add(1),
            first: 0,
            ..self
        }
    }

    pub(super) const fn marked(self, is_marked: bool) -> Self {
        Self { is_marked, ..self }
    }

    /// `nonce u64 | first u32 | is_marked u8`, without the last fields if they are 0. Version 0.3.0 writes no end marker. It
    /// ignores the third field, and drops it before it writes to the file.
    pub(super) fn encode(self) -> Vec<u8> {
        let mut bytes = self.nonce.to_le_bytes().to_vec();
        if self.first > 0 || self.is_marked {
            bytes.extend(self.first.to_le_bytes());
        }
        bytes.extend(self.is_marked.then_some(1));
        bytes
    }

    pub(super) fn decode(value: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(value);
        let nonce = reader.u64()?;
        let first = if reader.is_empty() { 0 } else { reader.u32()? };
        Some(Self {
            nonce,
            first,
            is_marked: !reader.is_empty(),
        })
    }
}

/// The journal, as its writer has it. The file is opened when the first record is written.
#[derive(Debug)]
pub(super) struct Journal {
    storage: Storage,
    path: PathBuf,
    /// The file is longer than this by less than two blocks.
    capacity: usize,
    /// No two records share a block of this size.
    block_bytes_min: usize,
    /// The file gets its whole length when it is opened.
    is_preallocated: bool,
    file: Option<OpenFile>,
    start: JournalStart,
    /// Where each record begins that is not released, the oldest first.
    offsets: VecDeque<usize>,
    /// Where the newest one ends.
    end: usize,
}

#[derive(Debug)]
struct OpenFile {
    file: Box<dyn DiskFile>,
    /// Each write consists of whole blocks of this size.
    block_bytes: usize,
    /// The offset of the end marker.
    marker_at: usize,
}

impl Journal {
    /// An empty journal. The archive must have stored the start.
    pub(super) const fn new(
        storage: Storage,
        path: PathBuf,
        capacity: usize,
        block_bytes_min: usize,
        start: JournalStart,
    ) -> Self {
        Self {
            storage,
            path,
            capacity,
            block_bytes_min,
            is_preallocated: false,
            file: None,
            start,
            offsets: VecDeque::new(),
            end: 0,
        }
    }

    /// Writes the whole ring before the first record, if the disk has room. Each sync of a file that grows needs a commit of
    /// the file system, which waits for the writes of other files.
    pub(super) const fn preallocate(&mut self) {
        self.is_preallocated = true;
    }

    pub(super) const fn capacity(&self) -> usize {
        self.capacity
    }

    pub(super) const fn start(&self) -> JournalStart {
        self.start
    }

    pub(super) fn is_empty(&self) -> bool {
        self.offsets.is_empty()
    }

    /// The number that the next record gets.
    pub(super) fn next_number(&self) -> u32 {
        self.number_at(self.offsets.len())
    }

    /// The bytes from the oldest record to the end of the newest one.
    pub(super) fn used(&self) -> usize {
        let oldest = self.offsets.front();
        oldest.map_or(0, |oldest| self.distance_to_end(*oldest))
    }

    /// The first record that stays if at least so many bytes are released.
    pub(super) fn number_after(&self, bytes: usize) -> u32 {
        let kept = self.used().saturating_sub(bytes);
        let is_released = |offset: &usize| self.distance_to_end(*offset) > kept;
        self.number_at(self.offsets.partition_point(is_released))
    }

    pub(super) fn has_room(&self, record: &Record) -> bool {
        self.offset_for(record).is_some()
    }

    /// Lets the blocks of all records before this start be used again. The archive must have stored it, and those of their
    /// entries that are not purged.
    pub(super) fn release(&mut self, start: JournalStart) {
        let released = match start.nonce == self.start.nonce {
            true => (start.first - self.start.first) as usize,
            false => self.offsets.len(),
        };
        self.offsets.drain(..released);
        self.start = start;
    }

    /// Fails if there is [no room](Self::has_room). Durable when this returns. Blocks.
    pub(super) fn append(&mut self, record: Record) -> io::Result<()> {
        let full = || io::Error::other("the journal is full");
        let offset = self.offset_for(&record).ok_or_else(full)?;
        let mut bytes = record.seal(self.start.nonce, self.next_number());
        let capacity = self.capacity;
        let open = self.open_file()?;
        bytes.resize(bytes.len().next_multiple_of(open.block_bytes), 0);
        let end = offset + bytes.len();
        if end > open.marker_at {
            // The next records overwrite zeros, which is cheaper than to extend the file.
            let wanted = (end + end.min(GROWTH_BYTES_MAX)).min(capacity).max(end);
            let after_marker = open.marker_at + open.block_bytes;
            open.write_marker(after_marker, wanted.next_multiple_of(open.block_bytes))?;
        }
        open.file.write(offset as u64, &bytes)?;
        open.file.sync()?;
        self.offsets.push_back(offset);
        self.end = end;
        Ok(())
    }

    /// Makes sure that the file exists and has an end marker. Durable when this returns. Blocks.
    pub(super) fn mark(&mut self) -> io::Result<()> {
        self.open_file().map(drop)
    }

    fn open_file(&mut self) -> io::Result<&mut OpenFile> {
        Ok(match &mut self.file {
            Some(open) => open,
            closed @ None => {
                let mut open = OpenFile::open(&self.storage, &self.path, self.block_bytes_min)?;
                let has_room = |(free, _total)| free / RINGS_FREE_MIN >= self.capacity as u64;
                if self.is_preallocated
                    && open.marker_at < self.capacity
                    && self
                        .storage
                        .space(folder_of(&self.path))?
                        .is_some_and(has_room)
                {
                    let after_marker = open.marker_at + open.block_bytes;
                    let end = self.capacity.next_multiple_of(open.block_bytes);
                    open.write_marker(after_marker, end)?;
                }
                closed.insert(open)
            }
        })
    }

    /// Where a record would be written. Offsets are multiples of the block size, so its padding overwrites no other one.
    fn offset_for(&self, record: &Record) -> Option<usize> {
        let fits = |offset: usize, until: usize| (offset + record.len() <= until).then_some(offset);
        match self.offsets.front() {
            // A number is never used twice with one nonce.
            _ if self.next_number() == u32::MAX => None,
            None => fits(0, self.capacity),
            Some(&oldest) if oldest < self.end => {
                fits(self.end, self.capacity).or_else(|| fits(0, oldest))
            }
            Some(&oldest) => fits(self.end, oldest),
        }
    }

    /// The bytes of the ring from the record at this offset on.
    const fn distance_to_end(&self, offset: usize) -> usize {
        match offset < self.end {
            true => self.end - offset,
            false => self.capacity - offset + self.end,
        }
    }

    fn number_at(&self, position: usize) -> u32 {
        let position = u32::try_from(position).unwrap_or(u32::MAX);
        self.start.first.saturating_add(position)
    }

    /// Lets versions that know no journal open the folder again. The journal must be empty.
    pub(super) fn close(&mut self) -> io::Result<()> {
        self.file = None;
        self.storage
            .set_format(folder_of(&self.path), Format::WithoutJournal)
    }
}

impl OpenFile {
    /// The file must have no record that counts.
    fn open(storage: &Storage, path: &Path, block_bytes_min: usize) -> io::Result<Self> {
        let (file, block_bytes) = storage.open_direct(path)?;
        let block_bytes = block_bytes.max(block_bytes_min);
        let len = usize::try_from(file.len()?).map_err(io::Error::other)?;
        let marker_at = len.saturating_sub(1) / block_bytes * block_bytes;
        let mut open = Self {
            file,
            block_bytes,
            marker_at,
        };
        open.write_marker(marker_at, marker_at)?;
        storage.sync_names(folder_of(path))?;
        storage.set_format(folder_of(path), Format::WithJournal)?;
        Ok(open)
    }

    /// Writes zeros from one offset on, and the end marker behind them. Durable when this returns.
    fn write_marker(&mut self, zeros_from: usize, marker_at: usize) -> io::Result<()> {
        let zeros = marker_at - zeros_from;
        let mut bytes = vec![0; zeros + self.block_bytes];
        bytes[zeros..][..END_MARKER.len()].copy_from_slice(END_MARKER);
        self.file.write(zeros_from as u64, &bytes)?;
        self.file.sync()?;
        self.marker_at = marker_at;
        Ok(())
    }
}

/// A record is far shorter than four gibibytes, because the capacity is.
fn length(len: usize) -> [u8; 4] {
    u32::try_from(len).unwrap_or(u32::MAX).to_le_bytes()
}

#[cfg(test)]
mod tests;
