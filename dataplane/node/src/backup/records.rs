//! The form of the file with a tenant's data.
//!
//! ```text
//! "tessera data 1\n" · Unix ms(8) · record…
//! record = kind(1) · length(4) · page
//! ```
//! Kind 1 is a page of sessions, kind 2 one of retained messages. Routes follow from the sessions, so they are left out.
//! Kind 3 has the index of the partition to which the next pages of sessions belong. Only spread tenants have it.
//! Kind 4 is empty, and begins the file of a conversion. Its pages of sessions also have the event log.
//!
//! All times in the file are dates. The time of the stores can be far from the date, and differs between installations.
//! Only the wills and the event log of a conversion keep the time of the stores, because they never leave their cluster.

use std::io::{self, Read, Write};

use bytes::Bytes;
use tessera_tenancy::Partition;
use tessera_tenancy::backup::{Checksum, Checksummer};

use super::error::BackupError;
use super::purpose::Purpose;

/// How the file begins. Another form gets another number.
const FORM: &[u8; 15] = b"tessera data 1\n";
const SESSIONS: u8 = 1;
const RETAINED: u8 = 2;
const PARTITION: u8 = 3;
const CONVERSION: u8 = 4;
/// The largest page is that of a retained message of 16 mebibytes, with its key.
const PAGE_BYTES_MAX: usize = 17 << 20;

/// What is read for a restore: a file, or the data of a small tenant in memory.
pub(super) type Source = Box<dyn Read + Send + Sync>;

/// A page of one store, the beginning of the sessions of a partition, or the mark of a conversion's file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Record {
    Sessions(Bytes),
    Retained(Bytes),
    Partition(Partition),
    Conversion,
}

impl Record {
    /// The same record, in which everything expires so much later.
    pub(super) fn with_times_shifted(
        self,
        by_ms: i64,
        purpose: Purpose,
    ) -> Result<Self, BackupError> {
        let shifted = match self {
            _ if by_ms == 0 => Some(self),
            Self::Partition(_) | Self::Conversion => Some(self),
            Self::Sessions(page) => tessera_inbox::with_times_shifted(&page, by_ms)
                .and_then(|page| match purpose {
                    Purpose::Restore => tessera_inbox::with_wills_shifted(&page, by_ms),
                    Purpose::Conversion => Some(page),
                })
                .map(|page| Self::Sessions(page.into())),
            Self::Retained(page) => tessera_retain::with_times_shifted(&page, by_ms)
                .map(|page| Self::Retained(page.into())),
        };
        shifted.ok_or(BackupError::UnknownForm)
    }
}

/// Writes or reads a file, and computes its checksum on the way.
#[derive(Debug)]
pub(super) struct Records<F> {
    pub(super) file: F,
    pub(super) bytes: u64,
    checksummer: Checksummer,
}

impl<F> Records<F> {
    fn new(file: F) -> Self {
        Self {
            file,
            bytes: 0,
            checksummer: Checksummer::default(),
        }
    }

    /// The checksum of all bytes so far.
    pub(super) fn checksum(&self) -> Checksum {
        self.checksummer.checksum()
    }

    fn count(&mut self, bytes: &[u8]) {
        self.checksummer.add(bytes);
        self.bytes += bytes.len() as u64;
    }
}

impl<F: Write> Records<F> {
    pub(super) fn create(file: F, now_ms: u64) -> io::Result<Self> {
        let mut records = Self::new(file);
        records.put(&[&FORM[..], &now_ms.to_be_bytes()].concat())?;
        Ok(records)
    }

    pub(super) fn write(&mut self, record: &Record) -> io::Result<()> {
        let (kind, page) = match record {
            Record::Sessions(page) => (SESSIONS, &page[..]),
            Record::Retained(page) => (RETAINED, &page[..]),
            Record::Partition(partition) => (PARTITION, &[partition.index()][..]),
            Record::Conversion => (CONVERSION, &b""[..]),
        };
        let len = u32::try_from(page.len()).map_err(io::Error::other)?;
        self.put(&[&[kind][..], &len.to_be_bytes(), page].concat())
    }

    fn put(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.count(bytes);
        self.file.write_all(bytes)
    }
}

impl<F: Read> Records<F> {
    pub(super) fn open(file: F) -> Result<Self, BackupError> {
        let mut records = Self::new(file);
        let header = records.take(FORM.len() + size_of::<u64>())?;
        match header.strip_prefix(FORM) {
            None => Err(BackupError::UnknownForm),
            Some(time) if time.len() < size_of::<u64>() => Err(BackupError::Damaged),
            Some(_) => Ok(records),
        }
    }

    /// The next record; `None` at the end.
    pub(super) fn read(&mut self) -> Result<Option<Record>, BackupError> {
        let head = self.take(1 + size_of::<u32>())?;
        let Some((kind, len)) = head.split_first() else {
            return Ok(None);
        };
        let len = len.try_into().map_err(|_| BackupError::Damaged)?;
        let len = u32::from_be_bytes(len) as usize;
        let page = Bytes::from(self.take(len.min(PAGE_BYTES_MAX))?);
        match *kind {
            _ if page.len() != len => Err(BackupError::Damaged),
            SESSIONS => Ok(Some(Record::Sessions(page))),
            RETAINED => Ok(Some(Record::Retained(page))),
            CONVERSION if len == 0 => Ok(Some(Record::Conversion)),
            PARTITION if len == 1 => Partition::new(page[0])
                .map(|partition| Some(Record::Partition(partition)))
                .ok_or(BackupError::UnknownForm),
            _ => Err(BackupError::UnknownForm),
        }
    }

    /// So many bytes, or fewer at the end of the file.
    fn take(&mut self, len: usize) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::with_capacity(len);
        (&mut self.file).take(len as u64).read_to_end(&mut bytes)?;
        self.count(&bytes);
        Ok(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOLDEN: &[u8] = b"tessera data 1\n\0\0\0\0\0\0\0\x07\x01\0\0\0\x02ab\x02\0\0\0\x01c";

    fn read_all(bytes: &[u8]) -> Result<Vec<Record>, BackupError> {
        let mut records = Records::open(bytes)?;
        std::iter::from_fn(|| records.read().transpose()).collect()
    }

    #[test]
    fn a_file_has_the_form_that_the_module_describes() {
        let pages = [Record::Sessions("ab".into()), Record::Retained("c".into())];
        let mut records = Records::create(Vec::new(), 7).unwrap();
        pages.iter().for_each(|page| records.write(page).unwrap());
        assert_eq!(records.file, GOLDEN);
        assert_eq!(records.checksum(), Checksum::of(GOLDEN));
        assert_eq!(read_all(GOLDEN).unwrap(), pages);
    }

    #[test]
    fn a_record_that_is_cut_off_and_a_later_form_are_refused() {
        for cut in 1..=5 {
            let read = read_all(&GOLDEN[..GOLDEN.len() - cut]);
            assert!(matches!(read, Err(BackupError::Damaged)), "{cut}");
        }
        let header = read_all(&GOLDEN[..FORM.len() + 1]);
        assert!(matches!(header, Err(BackupError::Damaged)));
        let later = [b"tessera data 2\n", &GOLDEN[FORM.len()..]].concat();
        assert!(matches!(read_all(&later), Err(BackupError::UnknownForm)));
    }
}
