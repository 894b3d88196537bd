//! Reads the stored extents of groups, and parts of their state for comparing replicas.

use std::sync::Arc;

use crate::bytes_io::Reader;
use crate::disk::checksum::Tag;
use crate::error::RowError;
use crate::machine::Visit;
use crate::range::{RangeRecord, ShardId};
use crate::state::extent::{Area, Extent};
use crate::state::meta::{GroupMeta, KEY_APPLIED, KEY_EXTENT, KEY_INSTALLING};
use crate::state::position::Position;
use crate::state::rows::{View, get_local};
use crate::state::table::{Version, damaged};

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
        let span = self.extent.range.clamp(from, until);
        self.view.version.rows.scan(span, self.view.until, visit)
    }
}

/// All extents that are stored in the file.
pub(super) fn stored_extents(version: &Version) -> Result<Vec<Extent>, RowError> {
    let (mut extents, mut from) = (Vec::new(), 0u64);
    loop {
        let Some(key) = version
            .local
            .first_keys((&from.to_be_bytes(), None), 1)?
            .pop()
        else {
            return Ok(extents);
        };
        let shard = Reader::new(&key).u64_be();
        let shard = shard.ok_or(damaged(Tag::Local))?;
        let unknown = Extent {
            shard: ShardId::from_u64(shard),
            range: Arc::default(),
            epoch: 0,
        };
        if let Some(value) = get_local(version, &unknown, Area::Engine, KEY_EXTENT)? {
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
