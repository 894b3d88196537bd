//! Reads the journal at a start, and tells an interrupted write from damage.
//!
//! The last record may be incomplete, because the power failed before it was synced. But a record is written only after the
//! one before it was synced. So if a later one is complete, the file is damaged.

use std::io;
use std::path::Path;

use memmap2::MmapMut;

use super::{CHECKSUM_LEN, END_MARKER, HEADER_LEN, JournalStart, SECTOR_BYTES};
use crate::bytes_io::Reader;
use crate::disk::{BLOCK_BYTES_MIN, Storage};
use crate::error::RowError;

pub(super) const DAMAGED: RowError = RowError::undecodable("log entry in the journal");
pub(super) const CUT: RowError =
    RowError::undecodable("the journal has lost its end, which may have had acknowledged messages");

/// The whole file; nothing if it does not exist. Blocks.
pub(in crate::log) fn read_file(storage: &Storage, path: &Path) -> io::Result<MmapMut> {
    let len = usize::try_from(storage.len(path)?).map_err(io::Error::other)?;
    // The allocator of an idle node would never return a buffer of this size to the system.
    let mut bytes = MmapMut::map_anon(len)?;
    if len > 0 {
        storage.open_file(path)?.read(0, &mut bytes)?;
    }
    Ok(bytes)
}

/// What a journal has from its start on.
#[derive(Debug)]
pub(in crate::log) struct Contents<'f> {
    /// The records before the first missing one, in the order in which they were written.
    intact: Vec<StoredRecord<'f>>,
    /// How many records are known to have been written from the first missing one on.
    pub(in crate::log) lost_records: u32,
    /// The end of the file is missing, with an unknown number of records.
    pub(in crate::log) is_cut: bool,
    /// The offset of bytes that may have been one more record.
    pub(in crate::log) discarded_at: Option<usize>,
}

#[derive(Debug, Clone, Copy)]
struct StoredRecord<'f> {
    number: u32,
    rows: &'f [u8],
    /// The offset of the first block behind it.
    end: usize,
}

impl<'f> Contents<'f> {
    pub(in crate::log) fn of(file: &'f [u8], start: JournalStart) -> Self {
        let (mut at, mut intact, mut has_marker) = (0, Vec::new(), false);
        while let Some(rest) = file.get(at..) {
            let record = read_record(file, at, |nonce, number| {
                nonce == start.nonce && number >= start.first
            });
            has_marker = record.is_none() && (has_marker || rest.starts_with(END_MARKER));
            at = record.map_or(at + BLOCK_BYTES_MIN, |record| record.end);
            intact.extend(record);
        }
        intact.sort_by_key(|record| record.number);
        let after = |records: &[StoredRecord<'_>]| {
            records
                .last()
                .map_or(start.first, |last| last.number.saturating_add(1))
        };
        let written = after(&intact);
        let in_order = intact.iter().zip(start.first..=u32::MAX);
        intact.truncate(
            in_order
                .take_while(|(record, number)| record.number == *number)
                .count(),
        );
        // The next record follows the last one, or begins the ring again.
        let places = [intact.last().map_or(0, |last| last.end), 0];
        Self {
            lost_records: written - after(&intact),
            is_cut: start.is_marked && !has_marker,
            discarded_at: places
                .into_iter()
                .find_map(|from| unexplained_block(file, from)),
            intact,
        }
    }

    pub(in crate::log) const fn intact_records(&self) -> usize {
        self.intact.len()
    }

    /// Fails if records may be missing that were synced.
    pub(in crate::log) const fn check(&self) -> Result<(), RowError> {
        match (self.is_cut, self.lost_records) {
            (true, _) => Err(CUT),
            (false, 0) => Ok(()),
            (false, _) => Err(DAMAGED),
        }
    }

    /// Visits the key and value of each row of the intact records.
    pub(in crate::log) fn replay(
        &self,
        mut visit: impl FnMut(&[u8; 16], &[u8]) -> Result<(), RowError>,
    ) -> Result<(), RowError> {
        for record in &self.intact {
            let mut reader = Reader::new(record.rows);
            while !reader.is_empty() {
                let key = reader.array().ok_or(DAMAGED)?;
                visit(&key, reader.part().ok_or(DAMAGED)?)?;
            }
        }
        Ok(())
    }
}

/// The first block behind the padding at `from`, unless it has zeros, the end marker or a complete record of any age. The rest of
/// an older record that was partly overwritten cannot be told from a spoiled new one.
fn unexplained_block(file: &[u8], from: usize) -> Option<usize> {
    let offsets = (from..=from.next_multiple_of(SECTOR_BYTES)).step_by(BLOCK_BYTES_MIN);
    let mut blocks = offsets.zip(file.get(from..)?.chunks(BLOCK_BYTES_MIN));
    let (at, block) = blocks.find(|(_, block)| block.iter().any(|byte| *byte != 0))?;
    let is_explained =
        block.starts_with(END_MARKER) || read_record(file, at, |_, _| true).is_some();
    (!is_explained).then_some(at)
}

/// The record at this offset, if it is complete and its nonce and number are wanted.
fn read_record(
    file: &[u8],
    at: usize,
    is_wanted: impl Fn(u64, u32) -> bool,
) -> Option<StoredRecord<'_>> {
    let bytes = file.get(at..)?;
    let mut reader = Reader::new(bytes);
    let (checksum, nonce, number) = (reader.u32()?, reader.u64()?, reader.u32()?);
    let rows = reader.part().filter(|_| is_wanted(nonce, number))?;
    let len = HEADER_LEN + rows.len();
    let end = at + len.next_multiple_of(BLOCK_BYTES_MIN);
    (crc32fast::hash(&bytes[CHECKSUM_LEN..len]) == checksum).then_some(StoredRecord {
        number,
        rows,
        end,
    })
}
