//! What the log's archive says about the engine's folder: its owner and its ranges.

use std::io;

use redb::{Database, ReadableDatabase as _, ReadableTable as _};
use tessera_tenancy::{ClusterId, Incarnation, NodeId};

use crate::bytes_io::Reader;
use crate::disk::checksum::{Tag, insert_sealed, unseal};
use crate::error::RowError;
use crate::log::node_log::NodeLog;
use crate::log::raft_types::{LogId, log_id};
use crate::log::rows::{
    META, NODE_KEY, RangeList, range_key, range_prefix, read_meta, removal_key,
};
use crate::range::{RangeRecord, ShardId, StoreKind};

/// The owner of the folder and its last incarnation; `None` for a new folder.
pub(crate) fn read_owner(
    database: &Database,
) -> Result<Option<(NodeId, ClusterId, Incarnation)>, RowError> {
    let txn = database.begin_read().map_err(RowError::storage)?;
    let table = txn.open_table(META).map_err(RowError::storage)?;
    read_meta(&table, NODE_KEY, |value| {
        let mut reader = Reader::new(value);
        let node = NodeId(reader.u64()?);
        let cluster = ClusterId::from_bytes(reader.array()?);
        let incarnation = Incarnation(reader.u64()?);
        reader.is_empty().then_some((node, cluster, incarnation))
    })
}

/// Records the owner of the folder. Durable when this returns. Blocks.
pub(crate) fn write_owner(
    database: &Database,
    node: NodeId,
    cluster: ClusterId,
    incarnation: Incarnation,
) -> Result<(), RowError> {
    let txn = database.begin_write().map_err(RowError::storage)?;
    let mut table = txn.open_table(META).map_err(RowError::storage)?;
    let (node, incarnation) = (node.0.to_le_bytes(), incarnation.0.to_le_bytes());
    insert_sealed(
        &mut table,
        Tag::Meta,
        NODE_KEY,
        &[&node, cluster.as_bytes(), &incarnation],
    )
    .map_err(RowError::storage)?;
    drop(table);
    txn.commit().map_err(RowError::storage)
}

/// The recorded ranges of a store in key order. Empty before they were created.
pub(crate) fn read_ranges(
    database: &Database,
    kind: StoreKind,
) -> Result<Vec<RangeRecord>, RowError> {
    read_list(database, RangeList::Replicas, kind)
}

/// The ranges of removed replicas whose rows may still be in their state files.
pub(crate) fn read_ranges_to_clear(
    database: &Database,
    kind: StoreKind,
) -> Result<Vec<RangeRecord>, RowError> {
    read_list(database, RangeList::ToClear, kind)
}

fn read_list(
    database: &Database,
    list: RangeList,
    kind: StoreKind,
) -> Result<Vec<RangeRecord>, RowError> {
    const DAMAGED: RowError = RowError::undecodable("key range");
    let txn = database.begin_read().map_err(RowError::storage)?;
    let table = txn.open_table(META).map_err(RowError::storage)?;
    let prefix = range_prefix(list, kind);
    let mut end = prefix;
    end[1] += 1;
    let mut records = Vec::new();
    for row in table
        .range(prefix.as_slice()..end.as_slice())
        .map_err(RowError::storage)?
    {
        let (key, value) = row.map_err(RowError::storage)?;
        let value = unseal(Tag::Meta, key.value(), value.value()).ok_or(DAMAGED)?;
        records.push(read_range(key.value(), value).ok_or(DAMAGED)?);
    }
    records.sort_by(|a: &RangeRecord, b| a.range.start().cmp(b.range.start()));
    Ok(records)
}

fn read_range(key: &[u8], value: &[u8]) -> Option<RangeRecord> {
    let shard = ShardId::from_u64(u64::from_be_bytes(key.get(2..)?.try_into().ok()?));
    RangeRecord::decode(shard, value)
}

/// The log position of the change that removed this node from a group; `None` if it was not
/// removed.
pub(crate) fn read_removal(database: &Database, shard: ShardId) -> Result<Option<LogId>, RowError> {
    let txn = database.begin_read().map_err(RowError::storage)?;
    let table = txn.open_table(META).map_err(RowError::storage)?;
    read_meta(&table, &removal_key(shard), |value| {
        let mut reader = Reader::new(value);
        let index = reader.u64()?;
        // An older form has no term.
        let term = if reader.is_empty() { 0 } else { reader.u64()? };
        reader.is_empty().then_some(log_id(term, index))
    })
}

impl NodeLog {
    /// Deletes the log of a group from which this node was removed, and records the change that
    /// removed it, and that its rows are to be deleted. Durable when this returns.
    pub(crate) async fn record_removal(
        &self,
        kind: StoreKind,
        removed: &RangeRecord,
        since: LogId,
    ) -> io::Result<()> {
        let shard = removed.shard;
        let value = [
            since.index.to_le_bytes(),
            since.leader_id.term.to_le_bytes(),
        ];
        let rows = vec![
            (removal_key(shard).to_vec(), Some(value.concat())),
            (range_key(RangeList::Replicas, kind, shard).to_vec(), None),
            (
                range_key(RangeList::ToClear, kind, shard).to_vec(),
                Some(removed.encode()),
            ),
        ];
        self.delete_group(shard, rows).await
    }

    /// Records that the rows of a removed replica are deleted. Durable when this returns.
    pub(crate) async fn record_cleared(&self, kind: StoreKind, shard: ShardId) -> io::Result<()> {
        let key = range_key(RangeList::ToClear, kind, shard);
        self.write_meta(vec![(key.to_vec(), None)]).await
    }

    /// Records ranges of a store in one transaction. Durable when this returns.
    pub(crate) async fn write_ranges(
        &self,
        kind: StoreKind,
        records: &[RangeRecord],
    ) -> io::Result<()> {
        let row = |record: &RangeRecord| {
            let key = range_key(RangeList::Replicas, kind, record.shard).to_vec();
            (key, Some(record.encode()))
        };
        self.write_meta(records.iter().map(row).collect()).await
    }
}
