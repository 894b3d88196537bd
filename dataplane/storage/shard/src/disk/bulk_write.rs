//! Writes many rows to a table, and builds whole pages for those that are adjacent.
//!
//! A run is a sequence of new rows in key order with no stored row between them, as in a queue, an import or a snapshot. A cursor
//! fills the pages of a run one after the other. Single inserts would search the tree for each row, and leave pages partly empty.

use std::ops::Bound;

use redb::{CursorError, ReadableTable as _, StorageError};

use crate::disk::checksum::{SealedTable, Tag, insert_sealed, seal};

/// A cursor rebuilds the pages above a run, so a short run is cheaper with single inserts.
const RUN_LEN_MIN: usize = 32;

/// A key with its new value, or with `None` if the row is removed.
pub(crate) type RowWrite<'a> = (&'a [u8], Option<&'a [u8]>);

/// Applies the writes one after the other. Any order is correct; key order is fastest.
pub(crate) fn write_rows(
    table: &mut SealedTable<'_>,
    tag: Tag,
    mut writes: &[RowWrite<'_>],
) -> Result<(), StorageError> {
    while !writes.is_empty() {
        let done = match insert_run(table, tag, writes)? {
            0 => write_singly(table, tag, writes)?,
            inserted => inserted,
        };
        writes = &writes[done..];
    }
    Ok(())
}

/// Inserts the run with which the writes begin, if it is long enough. Returns its length, or 0.
fn insert_run(
    table: &mut SealedTable<'_>,
    tag: Tag,
    writes: &[RowWrite<'_>],
) -> Result<usize, StorageError> {
    let Some(head @ [(first, _), .., (last, _)]) = writes.first_chunk::<RUN_LEN_MIN>() else {
        return Ok(0);
    };
    if head.iter().any(|(_, value)| value.is_none()) || has_row_between(table, first, last)? {
        return Ok(0);
    }
    let (mut cursor, mut inserted) = (table.lower_bound_mut(Bound::Included(*first))?, 0);
    while let Some(&(key, Some(value))) = writes.get(inserted) {
        match cursor.insert_before(key, seal(tag, key, &[value]).as_slice()) {
            Ok(()) => inserted += 1,
            Err(CursorError::Storage(error)) => return Err(error),
            Err(_unordered_key) => break,
        }
    }
    cursor.close()?;
    Ok(inserted)
}

/// Both ends count.
fn has_row_between(
    table: &SealedTable<'_>,
    first: &[u8],
    last: &[u8],
) -> Result<bool, StorageError> {
    let next = table.lower_bound(Bound::Included(first))?.next()?;
    Ok(next.is_some_and(|(key, _)| key.value() <= last))
}

/// Applies the first few writes, so that not each of them pays for the search for a run. Returns how many.
fn write_singly(
    table: &mut SealedTable<'_>,
    tag: Tag,
    writes: &[RowWrite<'_>],
) -> Result<usize, StorageError> {
    let count = writes.len().min(RUN_LEN_MIN / 2);
    for &(key, value) in &writes[..count] {
        match value {
            Some(value) => insert_sealed(table, tag, key, &[value])?,
            None => drop(table.remove(key)?),
        }
    }
    Ok(count)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::collection::vec;
    use proptest::prelude::*;
    use redb::backends::InMemoryBackend;
    use redb::{Database, ReadTransaction, ReadableDatabase as _, ReadableTableMetadata as _};

    use super::*;
    use crate::disk::checksum::{Definition, unseal};

    const TABLE: Definition = Definition::new("rows");

    type Write = ([u8; 2], Option<Vec<u8>>);

    fn database() -> Database {
        let created = Database::builder().create_with_backend(InMemoryBackend::new());
        created.unwrap()
    }

    fn commit(database: &Database, writes: &[Write]) {
        let writes = Vec::from_iter(writes.iter().map(|(key, to)| (&key[..], to.as_deref())));
        let txn = database.begin_write().unwrap();
        write_rows(&mut txn.open_table(TABLE).unwrap(), Tag::Rows, &writes).unwrap();
        txn.commit().unwrap();
    }

    fn rows(txn: &ReadTransaction) -> Vec<Write> {
        let table = txn.open_table(TABLE).unwrap();
        let rows = table.iter().unwrap().map(Result::unwrap);
        rows.map(|(key, _)| {
            // A lookup also reads the keys of the branches.
            let sealed = table.get(key.value()).unwrap().unwrap();
            let value = unseal(Tag::Rows, key.value(), sealed.value());
            (key.value().try_into().unwrap(), value.map(<[u8]>::to_vec))
        })
        .collect()
    }

    /// Writes with ascending or equal keys, which all set a value or all remove their row.
    fn sequence() -> impl Strategy<Value = Vec<Write>> {
        let value = (
            any::<u8>(),
            prop_oneof![9 => 0..300_usize, 1 => 3_000..9_000_usize],
        );
        let value = proptest::option::weighted(0.8, value);
        (0..1_500_u16, 0..3_u16, 1..150_u16, value).prop_map(|(first, step, count, value)| {
            let keys = (0..count).map(|index| (first + step * index).to_be_bytes());
            keys.map(|key| (key, value.map(|(byte, len)| vec![byte; len])))
                .collect()
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]
        #[test]
        fn a_table_equals_a_map_after_the_same_writes_and_earlier_readers_see_no_change(
            commits in vec(vec(sequence(), 1..6), 1..5),
        ) {
            let (mut database, mut model, mut readers) = (database(), BTreeMap::new(), Vec::new());
            for writes in commits.iter().map(|sequences| sequences.concat()) {
                commit(&database, &writes);
                model.extend(writes);
                model.retain(|_, value| value.is_some());
                readers.push((database.begin_read().unwrap(), Vec::from_iter(model.clone())));
            }
            for (reader, expected) in readers {
                prop_assert!(rows(&reader) == expected);
            }
            prop_assert!(database.check_integrity().unwrap());
        }
    }

    #[test]
    fn a_run_between_stored_rows_fills_its_pages() {
        let row = |key: u16| (key.to_be_bytes(), Some(vec![7; 100]));
        let database = database();
        commit(&database, &[row(0), row(u16::MAX)]);
        commit(&database, &Vec::from_iter((0..4_000).map(row)));
        let table = database.begin_read().unwrap().open_table(TABLE).unwrap();
        let stats = table.stats().unwrap();
        assert_eq!(table.len().unwrap(), 4_001);
        assert!(
            stats.fragmented_bytes() < stats.stored_bytes() / 10,
            "{stats:?}"
        );
    }
}
