//! Gives one store of a closed engine new, empty ranges, because its state is lost. The caller has locked the folder.

use std::path::Path;

use redb::{Database, ReadableDatabase as _};

use crate::disk::Storage;
use crate::disk::checksum::{Tag, insert_sealed};
use crate::disk::database::SharedDatabase;
use crate::disk::folder::{ARCHIVE_FILE, JOURNAL_FILE, check_log_exists};
use crate::disk::writeback::Writeback;
use crate::error::{OpenError, RowError};
use crate::log::archive::{purged_index, take_over_journal};
use crate::log::folder_info::{read_owner, read_ranges};
use crate::log::journal::{Contents, read_file};
use crate::log::rows::{ENTRIES, META, RangeList, is_of_store, range_key};
use crate::range::{INITIAL_RANGES_MAX, RangeRecord, ShardId, StoreKind, initial_ranges};

const CACHE_BYTES: usize = 32 << 20;

/// For each range of a store, the last index that only its state has. Blocks.
pub(crate) fn purged_indexes(
    folder: &Path,
    kind: StoreKind,
) -> Result<Vec<(ShardId, u64)>, OpenError> {
    let mut all = Vec::new();
    with_archive(folder, |archive| {
        let txn = archive.begin_read().map_err(RowError::storage)?;
        let meta = txn.open_table(META).map_err(RowError::storage)?;
        for RangeRecord { shard, .. } in read_ranges(archive, kind)? {
            all.extend(purged_index(&meta, shard)?.map(|index| (shard, index)));
        }
        Ok(())
    })?;
    Ok(all)
}

/// Replaces the ranges of a store and their logs with as many new ones, whose only member is this node. Blocks.
pub(crate) fn begin_store_anew(folder: &Path, kind: StoreKind) -> Result<(), OpenError> {
    let path = folder.join(JOURNAL_FILE);
    let journal =
        read_file(&Storage::files(), &path).map_err(|source| OpenError::io(&path, source))?;
    with_archive(folder, |archive| {
        // Otherwise the next start would add the journal's entries to the new logs.
        let accept = |contents: &Contents<'_>| contents.check();
        take_over_journal(archive, &journal, rand::random, accept)?;
        replace_ranges(archive, kind, &new_ranges(archive, kind)?)
    })
}

pub(super) fn with_archive(
    folder: &Path,
    work: impl FnOnce(&Database) -> Result<(), RowError>,
) -> Result<(), OpenError> {
    check_log_exists(folder)?;
    let (storage, path) = (Storage::files(), folder.join(ARCHIVE_FILE));
    let work = |archive: &SharedDatabase| work(&*archive.get_open()?);
    SharedDatabase::open(&storage, &path, CACHE_BYTES, Writeback::AtCommit, work)?.close();
    Ok(())
}

fn new_ranges(archive: &Database, kind: StoreKind) -> Result<Vec<RangeRecord>, RowError> {
    let (node, ..) = read_owner(archive)?.ok_or(RowError::undecodable("owner"))?;
    let former = read_ranges(archive, kind)?;
    let stripes = former.iter().map(|range| usize::from(range.stripe) + 1);
    let count = former.len().clamp(1, INITIAL_RANGES_MAX);
    initial_ranges(kind, count, stripes.max().unwrap_or(1), &[node])
        .ok_or(RowError::undecodable("key ranges"))
}

fn replace_ranges(
    archive: &Database,
    kind: StoreKind,
    ranges: &[RangeRecord],
) -> Result<(), RowError> {
    let txn = archive.begin_write().map_err(RowError::storage)?;
    let mut entries = txn.open_table(ENTRIES).map_err(RowError::storage)?;
    let (from, until) = ([kind.code()], [kind.code() + 1]);
    entries
        .retain_in(from.as_slice()..until.as_slice(), |_, _| false)
        .map_err(RowError::storage)?;
    let mut meta = txn.open_table(META).map_err(RowError::storage)?;
    meta.retain(|key, _| !is_of_store(key, kind))
        .map_err(RowError::storage)?;
    for range in ranges {
        let key = range_key(RangeList::Replicas, kind, range.shard);
        insert_sealed(&mut meta, Tag::Meta, &key, &[&range.encode()]).map_err(RowError::storage)?;
    }
    drop((entries, meta));
    txn.commit().map_err(RowError::storage)
}
