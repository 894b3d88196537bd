//! The rows of a tenant as pages, for backups.
//!
//! ```text
//! page = (length · key without the tenant · length · value)…
//! ```
//! A page does not name its tenant. So whatever it has, it can only become rows of the tenant that it is loaded for.

use std::ops::ControlFlow;

use tessera_shard::{Frozen, KEY_BYTES_MAX, Query, ReadError, RowError, Rows};

use crate::encoding::{Reader, Writer};

/// Rows of one page. Loading them is one command, for which other tenants wait.
const PAGE_ROWS_MAX: usize = 256;
/// Bytes of one page. A larger row has a page of its own.
const PAGE_BYTES_MAX: usize = 256 * 1024;
/// Every key begins with so many bytes of its tenant.
const TENANT_LEN: usize = 16;

/// A whole key and its value.
pub type OwnedRow = (Vec<u8>, Vec<u8>);

/// What a row becomes in a backup. `None`: it is left out.
pub type ToBackup = fn(key: &[u8], value: &[u8]) -> Result<Option<OwnedRow>, RowError>;

/// Reads the rows of a tenant as they were at one moment, page by page.
#[derive(Debug)]
pub struct Pages {
    frozen: Frozen,
    /// The first key of the next page. `None`: there is no further page.
    from: Option<Vec<u8>>,
    until: Vec<u8>,
    to_backup: ToBackup,
}

impl Pages {
    /// The pages of the rows in a span.
    pub fn new(frozen: Frozen, (from, until): (Vec<u8>, Vec<u8>), to_backup: ToBackup) -> Self {
        Self {
            frozen,
            from: Some(from),
            until,
            to_backup,
        }
    }

    /// The rows that the pages are read from.
    pub const fn frozen(&self) -> &Frozen {
        &self.frozen
    }

    /// The next page, which may be empty; `None` after the last one. It is read in turns with other tenants.
    pub async fn next_page(&mut self) -> Result<Option<Vec<u8>>, ReadError> {
        let Some(from) = &self.from else {
            return Ok(None);
        };
        let query = Query::First {
            from: from.clone().into(),
            until: self.until.clone().into(),
            rows_max: PAGE_ROWS_MAX,
            bytes_max: PAGE_BYTES_MAX,
        };
        let rows = self.frozen.extract(query).await?;
        let page = NewPage::read(&rows, (from, &self.until), self.to_backup)?;
        self.from = page.next_key;
        Ok(Some(page.bytes))
    }
}

/// The rows of a page, with keys that lack the tenant. `None`: the bytes are no page.
pub fn read_page(page: &[u8]) -> Option<Vec<(&[u8], &[u8])>> {
    let (mut reader, mut rows) = (Reader::new(page), Vec::new());
    while !reader.rest().is_empty() {
        let (key, value) = (reader.blob()?, reader.blob()?);
        if rows.len() == PAGE_ROWS_MAX || TENANT_LEN + key.len() > KEY_BYTES_MAX {
            return None;
        }
        rows.push((key, value));
    }
    Some(rows)
}

/// One row as it stands in a page.
pub fn row_in_page((key, value): &OwnedRow) -> Vec<u8> {
    let mut row = Writer::with_capacity(key.len() + value.len());
    row.blob(key.get(TENANT_LEN..).unwrap_or_default());
    row.blob(value);
    row.finish()
}

/// Puts rows into pages.
#[derive(Debug, Default)]
pub struct PageWriter {
    bytes: Vec<u8>,
    rows: usize,
}

impl PageWriter {
    /// Adds a row. If it begins a page, returns the page before.
    pub fn push(&mut self, row: &OwnedRow) -> Option<Vec<u8>> {
        let row = row_in_page(row);
        let is_full = self.rows == PAGE_ROWS_MAX || self.bytes.len() + row.len() > PAGE_BYTES_MAX;
        let full = (self.rows > 0 && is_full).then(|| std::mem::take(self).finish());
        self.bytes.extend(row);
        self.rows += 1;
        full
    }

    /// The last page.
    pub fn finish(self) -> Vec<u8> {
        self.bytes
    }
}

/// A page that is being filled from a scan.
#[derive(Default)]
struct NewPage {
    bytes: Vec<u8>,
    /// The rows that were read for it, with those that were left out.
    rows: usize,
    /// The bytes of their keys and values.
    read_bytes: usize,
    /// Where the next page begins.
    next_key: Option<Vec<u8>>,
}

impl NewPage {
    /// The page with the first rows of a span.
    fn read(
        rows: &dyn Rows,
        (from, until): (&[u8], &[u8]),
        to_backup: ToBackup,
    ) -> Result<Self, RowError> {
        let (mut page, mut outcome) = (Self::default(), Ok(()));
        rows.scan(from, until, &mut |key, value| {
            page.read_bytes += key.len() + value.len();
            if page.rows > 0 && (page.rows == PAGE_ROWS_MAX || page.read_bytes > PAGE_BYTES_MAX) {
                page.next_key = Some(key.to_vec());
                return ControlFlow::Break(());
            }
            page.rows += 1;
            outcome = to_backup(key, value)
                .map(|row| page.bytes.extend(row.iter().flat_map(row_in_page)));
            match outcome {
                Ok(()) => ControlFlow::Continue(()),
                Err(_) => ControlFlow::Break(()),
            }
        })?;
        outcome.map(|()| page)
    }
}

#[cfg(test)]
#[cfg(feature = "memory")]
mod tests {
    use super::*;
    use crate::MemoryRows;

    /// The number of rows in each page, if the values have these lengths.
    fn rows_of_pages(lengths: &[usize]) -> Vec<usize> {
        let mut rows = MemoryRows::default();
        for (number, length) in lengths.iter().enumerate() {
            let key = [&[1; TENANT_LEN][..], &number.to_be_bytes()].concat();
            rows.0.insert(key, vec![7; *length]);
        }
        let same: ToBackup = |key, value| Ok(Some((key.to_vec(), value.to_vec())));
        let (mut counts, mut from) = (Vec::new(), Some(Vec::new()));
        while let Some(first) = from {
            let page = NewPage::read(&rows, (&first, &[]), same).unwrap();
            counts.push(read_page(&page.bytes).unwrap().len());
            from = page.next_key;
        }
        counts
    }

    #[test]
    fn a_page_is_bounded_in_rows_and_a_large_row_has_its_own() {
        assert_eq!(rows_of_pages(&[1; PAGE_ROWS_MAX + 1]), [PAGE_ROWS_MAX, 1]);
        assert_eq!(rows_of_pages(&[1, 1, PAGE_BYTES_MAX, 1]), [2, 1, 1]);
    }

    #[test]
    fn a_page_that_is_cut_off_or_too_large_is_refused() {
        let row = row_in_page(&(vec![1; TENANT_LEN + 1], vec![2]));
        assert_eq!(read_page(&row), Some(vec![(&[1][..], &[2][..])]));
        assert_eq!(read_page(&row[..row.len() - 1]), None);
        assert_eq!(read_page(&row.repeat(PAGE_ROWS_MAX + 1)), None);
        let long_key = row_in_page(&(vec![1; KEY_BYTES_MAX + 1], Vec::new()));
        assert_eq!(read_page(&long_key), None);
    }
}
