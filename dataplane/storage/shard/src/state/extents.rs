//! Reads the stored extents of groups, and parts of their state for comparing replicas.

use std::sync::Arc;

use redb::ReadTransaction;

use crate::bytes_io::Reader;
use crate::checksum::Tag;
use crate::error::RowError;
use crate::machine::Visit;
use crate::range::{RangeRecord, ShardId};
use crate::state::extent::{Area, Extent};
use crate::state::meta::{GroupMeta, KEY_APPLIED, KEY_EXTENT, KEY_INSTALLING};
use crate::state::position::Position;
use crate::state::rows::{LOCAL, View, damaged, get_local, scan_rows};

impl View {
    /// The applied log index and the extent; `None` if nothing was applied.
    pub(crate) fn position(&self) -> Result<Option<(u64, Extent)>, RowError> {
        let meta = GroupMeta::load(self)?;
        Ok(meta.applied.map(|applied| (applied.index, meta.extent)))
    }

    /// The part of an engine row that is equal on all replicas; `None` if there is no such part.
    pub(crate) fn common<'v>(key: &[u8], value: &'v [u8]) -> Option<&'v [u8]> {
        if key == KEY_INSTALLING || key == KEY_EXTENT {
            return None;
        }
        if key == KEY_APPLIED {
            return Position::common(value);
        }
        Some(value)
    }

    /// The same rows, but limited to another extent.
    pub(crate) fn within(&self, extent: &Extent) -> Within<'_> {
        Within {
            view: self,
            extent: extent.clone(),
        }
    }
}

/// A view that is limited to an extent.
pub(crate) struct Within<'a> {
    view: &'a View,
    extent: Extent,
}

impl Within<'_> {
    pub(crate) fn scan(
        &self,
        from: &[u8],
        until: &[u8],
        visit: &mut Visit<'_>,
    ) -> Result<(), RowError> {
        let View {
            rows, until: at, ..
        } = self.view;
        scan_rows(rows, &self.extent, (from, until), *at, visit)
    }
}

/// All extents that are stored in the file.
pub(super) fn stored_extents(txn: &ReadTransaction) -> Result<Vec<Extent>, RowError> {
    let local = txn.open_table(LOCAL).map_err(RowError::storage)?;
    let (mut extents, mut from) = (Vec::new(), 0u64);
    loop {
        let bytes = from.to_be_bytes();
        let mut rows = local
            .range::<&[u8]>(bytes.as_slice()..)
            .map_err(RowError::storage)?;
        let Some(row) = rows.next() else {
            return Ok(extents);
        };
        let (key, _) = row.map_err(RowError::storage)?;
        let shard = Reader::new(key.value()).u64_be();
        let shard = shard.ok_or(damaged(Tag::Local))?;
        let unknown = Extent {
            shard: ShardId::from_u64(shard),
            range: Arc::default(),
            epoch: 0,
        };
        if let Some(value) = get_local(&local, &unknown, Area::Engine, KEY_EXTENT)? {
            let record = RangeRecord::decode(unknown.shard, &value);
            let record = record.ok_or(damaged(Tag::Local))?;
            extents.push(Extent::from_record(&record));
        }
        let Some(next) = shard.checked_add(1) else {
            return Ok(extents);
        };
        from = next;
    }
}
