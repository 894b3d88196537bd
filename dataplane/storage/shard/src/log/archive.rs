//! Writes to the archive: the redb file that has everything of the log, except the newest entries.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry as MapEntry;

use redb::{Database, ReadableTable, WriteTransaction};

use crate::bytes_io::Reader;
use crate::disk::checksum::{SealedTable, Tag, insert_sealed};
use crate::error::RowError;
use crate::log::journal::{Contents, JournalStart};
use crate::log::op::Op;
use crate::log::rows::{
    COMMITTED_INDEX, ENTRIES, JOURNAL_START_KEY, META, MetaKind, encode_log_id, encode_vote,
    entry_key, meta_key, read_log_id, read_meta, split_entry_key,
};
use crate::range::ShardId;

/// Creates the tables if necessary, and moves the rows of the journal into them. Returns the start of the empty
/// journal. Nothing changes if `accept` refuses its contents. Blocks.
pub(super) fn take_over_journal(
    database: &Database,
    journal: &[u8],
    first_nonce: impl FnOnce() -> u64,
    accept: impl FnOnce(&Contents<'_>) -> Result<(), RowError>,
) -> Result<JournalStart, RowError> {
    let txn = database.begin_write().map_err(RowError::storage)?;
    let mut entries = txn.open_table(ENTRIES).map_err(RowError::storage)?;
    let meta = txn.open_table(META).map_err(RowError::storage)?;
    let former = read_meta(&meta, JOURNAL_START_KEY, JournalStart::decode)?;
    if let Some(former) = former {
        let contents = Contents::of(journal, former);
        accept(&contents)?;
        replay(&mut entries, &meta, &contents)?;
    }
    drop((entries, meta));
    let start = former.map_or_else(
        || JournalStart::new(first_nonce()),
        |former| former.anew().marked(false),
    );
    write_start(&txn, start)?;
    txn.commit().map_err(RowError::storage)?;
    Ok(start)
}

/// Inserts the rows of the journal, except entries that were purged since they were written.
fn replay(
    entries: &mut SealedTable<'_>,
    meta: &SealedTable<'_>,
    journal: &Contents<'_>,
) -> Result<(), RowError> {
    let mut purged = BTreeMap::new();
    journal.replay(|key, value| {
        let (shard, index) = split_entry_key(key);
        let purged = match purged.entry(shard) {
            MapEntry::Occupied(known) => *known.get(),
            MapEntry::Vacant(unknown) => *unknown.insert(purged_index(meta, shard)?),
        };
        let tag = match index {
            COMMITTED_INDEX => Tag::Meta,
            _ if Some(index) <= purged => return Ok(()),
            _ => Tag::Entries,
        };
        insert_sealed(entries, tag, key, &[value]).map_err(RowError::storage)
    })
}

pub(super) fn purged_index(
    meta: &impl ReadableTable<&'static [u8], &'static [u8]>,
    shard: ShardId,
) -> Result<Option<u64>, RowError> {
    let key = meta_key(MetaKind::Purged, shard);
    read_meta(meta, &key, |value| {
        Some(read_log_id(&mut Reader::new(value))?.index)
    })
}

/// From this commit on, only records of the journal from this start on count.
pub(super) fn write_start(txn: &WriteTransaction, start: JournalStart) -> Result<(), RowError> {
    let mut meta = txn.open_table(META).map_err(RowError::storage)?;
    insert_sealed(&mut meta, Tag::Meta, JOURNAL_START_KEY, &[&start.encode()])
        .map_err(RowError::storage)
}

/// Writes the votes, purged positions and other rows of the meta table that these operations have.
pub(super) fn write_meta<'a>(
    txn: &WriteTransaction,
    ops: impl Iterator<Item = &'a Op>,
) -> Result<(), RowError> {
    let mut table = txn.open_table(META).map_err(RowError::storage)?;
    let mut insert = |key: &[u8], value: &[u8]| {
        insert_sealed(&mut table, Tag::Meta, key, &[value]).map_err(RowError::storage)
    };
    let (mut removed, mut deleted) = (Vec::new(), Vec::new());
    for op in ops {
        match op {
            Op::Vote { shard, vote, .. } => {
                insert(&meta_key(MetaKind::Vote, *shard), &encode_vote(vote))?;
            }
            Op::Purge { shard, upto, .. } => {
                insert(&meta_key(MetaKind::Purged, *shard), &encode_log_id(upto))?;
            }
            Op::Meta { rows, .. } | Op::DeleteGroup { rows, .. } => {
                if let Op::DeleteGroup { shard, .. } = op {
                    deleted.push(*shard);
                }
                for (key, value) in rows {
                    match value {
                        Some(value) => insert(key, value)?,
                        None => removed.push(key),
                    }
                }
            }
            Op::Append { .. } | Op::Truncate { .. } | Op::Committed { .. } => {}
        }
    }
    for key in removed {
        table.remove(key.as_slice()).map_err(RowError::storage)?;
    }
    for shard in deleted {
        for kind in [MetaKind::Vote, MetaKind::Purged] {
            let key = meta_key(kind, shard);
            table.remove(key.as_slice()).map_err(RowError::storage)?;
        }
    }
    Ok(())
}

pub(super) fn remove_entries(
    table: &mut SealedTable<'_>,
    shard: ShardId,
    from: u64,
    last: u64,
) -> Result<(), RowError> {
    if from > last {
        return Ok(());
    }
    let (from, last) = (entry_key(shard, from), entry_key(shard, last));
    table
        .retain_in(from.as_slice()..=last.as_slice(), |_, _| false)
        .map_err(RowError::storage)
}
