//! The journal: a file to which new entries are appended, with one small write for each group commit.
//!
//! ```text
//! record: checksum u32 | nonce u64 | number u32 | length u32 | row… | zeros up to the next block
//! row:    shard u64 | index u64 (big-endian) | length u32 | value          as in the archive (`rows`)
//! ```
//!
//! When the archive has all rows, the journal starts again at its beginning, with another nonce. So its blocks are
//! allocated only once, and a sync writes no metadata. The archive stores the nonce. The first one is random, so that the
//! payload of a former record cannot be made to look like a record.
//!
//! Records are never overwritten before the archive has them. But several can share a physical sector, so the disk must
//! write a sector completely or not at all.

use std::io;
use std::path::{Path, PathBuf};

use crate::bytes_io::Reader;
use crate::disk::{BLOCK_BYTES_MIN, DiskFile, Storage};
use crate::error::RowError;
use crate::folder::{Format, folder_of};

const CHECKSUM_LEN: usize = 4;
const HEADER_LEN: usize = CHECKSUM_LEN + 8 + 4 + 4;
/// The file grows by at most this many zeros at a time.
const GROWTH_BYTES_MAX: usize = 256 * 1024;

const DAMAGED: RowError = RowError::undecodable("log entry in the journal");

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

/// The journal, as its writer has it. The file is opened when the first record is written.
#[derive(Debug)]
pub(super) struct Journal {
    storage: Storage,
    path: PathBuf,
    /// No more is appended to the file than about this.
    capacity: usize,
    file: Option<OpenFile>,
    nonce: u64,
    records: u32,
    /// Where the next record begins.
    end: usize,
}

#[derive(Debug)]
struct OpenFile {
    file: Box<dyn DiskFile>,
    /// Each write consists of whole blocks of this size.
    block_bytes: usize,
    len: usize,
}

impl Journal {
    /// An empty journal. The archive must have stored the nonce.
    pub(super) const fn new(storage: Storage, path: PathBuf, capacity: usize, nonce: u64) -> Self {
        Self {
            storage,
            path,
            capacity,
            file: None,
            nonce,
            records: 0,
            end: 0,
        }
    }

    pub(super) const fn capacity(&self) -> usize {
        self.capacity
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.records == 0
    }

    /// The bytes that are left.
    pub(super) const fn room(&self) -> usize {
        self.capacity.saturating_sub(self.end)
    }

    pub(super) const fn is_almost_full(&self) -> bool {
        self.end > self.capacity / 4 * 3
    }

    /// The nonce after the next [`restart`](Self::restart).
    pub(super) const fn next_nonce(&self) -> u64 {
        nonce_after(self.nonce)
    }

    /// Discards all records. The archive must have stored their rows, and the next nonce.
    pub(super) const fn restart(&mut self) {
        (self.nonce, self.records, self.end) = (self.next_nonce(), 0, 0);
    }

    /// Durable when this returns. Blocks.
    pub(super) fn append(&mut self, record: Record) -> io::Result<()> {
        let open = match &mut self.file {
            Some(open) => open,
            closed @ None => closed.insert(OpenFile::open(&self.storage, &self.path)?),
        };
        let mut bytes = record.seal(self.nonce, self.records);
        let mut len = bytes.len().next_multiple_of(open.block_bytes);
        let end = self.end + len;
        if end > open.len {
            // The next records overwrite these zeros, which is cheaper than to extend the file.
            let zeros = end
                .min(GROWTH_BYTES_MAX)
                .min(self.capacity.saturating_sub(end));
            len += zeros.next_multiple_of(open.block_bytes);
            open.len = self.end + len;
        }
        bytes.resize(len, 0);
        open.file.write(self.end as u64, &bytes)?;
        open.file.sync()?;
        (self.records, self.end) = (self.records + 1, end);
        Ok(())
    }

    /// Lets versions that know no journal open the folder again. The journal must be empty.
    pub(super) fn close(&mut self) -> io::Result<()> {
        self.file = None;
        self.storage
            .set_format(folder_of(&self.path), Format::WithoutJournal)
    }
}

impl OpenFile {
    fn open(storage: &Storage, path: &Path) -> io::Result<Self> {
        let (file, block_bytes) = storage.open_direct(path)?;
        file.sync()?;
        storage.sync_names(folder_of(path))?;
        storage.set_format(folder_of(path), Format::WithJournal)?;
        let len = usize::try_from(file.len()?).map_err(io::Error::other)?;
        Ok(Self {
            file,
            block_bytes,
            len,
        })
    }
}

pub(super) const fn nonce_after(nonce: u64) -> u64 {
    nonce.wrapping_add(1)
}

/// The whole file; nothing if it does not exist. Blocks.
pub(super) fn read_file(storage: &Storage, path: &Path) -> io::Result<Vec<u8>> {
    let len = usize::try_from(storage.len(path)?).map_err(io::Error::other)?;
    let mut bytes = vec![0; len];
    if len > 0 {
        storage.open_file(path)?.read(0, &mut bytes)?;
    }
    Ok(bytes)
}

/// Visits the key and value of each row, in the order in which they were written.
///
/// The last record may be incomplete, because the power failed before it was synced. But a record is written only after
/// the one before it was synced. So if a later one is complete, the file is damaged.
pub(super) fn replay(
    file: &[u8],
    nonce: u64,
    mut visit: impl FnMut(&[u8; 16], &[u8]) -> Result<(), RowError>,
) -> Result<(), RowError> {
    let (mut at, mut expected) = (0, 0);
    while let Some(rest) = file.get(at..) {
        let Some((number, rows)) = read_record(rest, nonce) else {
            at += BLOCK_BYTES_MIN;
            continue;
        };
        if number != expected {
            return Err(DAMAGED);
        }
        let mut reader = Reader::new(rows);
        while !reader.is_empty() {
            let key = reader.array().ok_or(DAMAGED)?;
            visit(&key, reader.part().ok_or(DAMAGED)?)?;
        }
        at += (HEADER_LEN + rows.len()).next_multiple_of(BLOCK_BYTES_MIN);
        expected += 1;
    }
    Ok(())
}

/// The number and the rows of the record at the start of `bytes`, if it is complete and has this nonce.
fn read_record(bytes: &[u8], nonce: u64) -> Option<(u32, &[u8])> {
    let mut reader = Reader::new(bytes);
    let checksum = reader.u32()?;
    reader.u64().filter(|found| *found == nonce)?;
    let (number, rows) = (reader.u32()?, reader.part()?);
    let covered = &bytes[CHECKSUM_LEN..HEADER_LEN + rows.len()];
    (crc32fast::hash(covered) == checksum).then_some((number, rows))
}

/// A record is far shorter than four gibibytes, because the capacity is.
fn length(len: usize) -> [u8; 4] {
    u32::try_from(len).unwrap_or(u32::MAX).to_le_bytes()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use tessera_tenancy::encode_hex;

    use super::*;

    const NONCE: u64 = 7;

    fn record(value: &[u8]) -> Record {
        let mut record = Record::with_capacity(0);
        record.add(&[1; 16], &[value]);
        record
    }

    fn append(journal: &mut Journal, values: &[&[u8]]) -> Vec<u8> {
        for value in values {
            journal.append(record(value)).unwrap();
        }
        read_file(&journal.storage, &journal.path).unwrap()
    }

    fn journal_in(folder: &Path) -> Journal {
        Journal::new(Storage::files(), folder.join("journal"), 1 << 20, NONCE)
    }

    fn values(file: &[u8], nonce: u64) -> Result<Vec<Vec<u8>>, RowError> {
        let mut values = Vec::new();
        replay(file, nonce, |_, value| {
            values.push(value.to_vec());
            Ok(())
        })?;
        Ok(values)
    }

    #[test]
    fn a_record_has_this_form() {
        let sealed = record(b"ab").seal(NONCE, 2);
        let key = "01".repeat(16);
        let golden = format!("0700000000000000 02000000 16000000 {key} 02000000 6162");
        let (checksum, rest) = sealed.split_at(CHECKSUM_LEN);
        assert_eq!(encode_hex(rest), golden.replace(' ', ""));
        assert_eq!(checksum, crc32fast::hash(rest).to_le_bytes());
    }

    #[test]
    fn only_the_records_since_the_last_restart_are_replayed() {
        let temp = tempfile::tempdir().unwrap();
        let mut journal = journal_in(temp.path());
        let before = append(&mut journal, &[b"one", &[2; 5_000], b"three"]);
        let expected: [&[u8]; 3] = [b"one", &[2; 5_000], b"three"];
        assert_eq!(values(&before, NONCE).unwrap(), expected);
        journal.restart();
        let after = append(&mut journal, &[b"four"]);
        assert_eq!(values(&after, nonce_after(NONCE)).unwrap(), [b"four"]);
        assert_eq!(after.len(), before.len(), "its blocks are used again");
    }

    #[test]
    fn a_wrong_record_is_damage_unless_it_is_the_last_one() {
        let temp = tempfile::tempdir().unwrap();
        let file = append(&mut journal_in(temp.path()), &[b"first", b"other"]);
        let with_flipped = |value: &[u8]| {
            let mut file = file.clone();
            let at = file.windows(5).position(|found| found == value).unwrap();
            file[at] ^= 1;
            values(&file, NONCE)
        };
        assert_eq!(with_flipped(b"first"), Err(DAMAGED));
        assert_eq!(with_flipped(b"other").unwrap(), [b"first"]);
    }

    proptest! {
        #[test]
        fn no_rows_make_a_replay_panic(rows: Vec<u8>) {
            let sealed = Record([&[0; HEADER_LEN][..], &rows].concat()).seal(NONCE, 0);
            drop(values(&sealed, NONCE));
        }
    }
}
