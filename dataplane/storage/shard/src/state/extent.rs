//! Which rows of a state file belong to a group.

use std::sync::Arc;

use crate::error::RowError;
use crate::range::{KeyRange, RangeRecord, ShardId};

/// The range of a shard, and its version. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Extent {
    pub(crate) shard: ShardId,
    pub(crate) range: Arc<KeyRange>,
    /// Increased whenever the range changes.
    pub(crate) epoch: u64,
}

/// The owner of a local row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Area {
    Engine,
    Machine,
}

impl Area {
    const fn byte(self) -> u8 {
        match self {
            Self::Engine => 0,
            Self::Machine => 1,
        }
    }
}

/// Length of the prefix of a local key.
pub(super) const LOCAL_PREFIX_LEN: usize = 9;

impl Extent {
    /// The extent in a recorded range.
    pub(crate) fn from_record(record: &RangeRecord) -> Self {
        Self {
            shard: record.shard,
            range: Arc::new(record.range.clone()),
            epoch: record.epoch,
        }
    }

    /// The record for a group that is initialized already.
    pub(crate) fn to_record(&self, stripe: u8) -> RangeRecord {
        RangeRecord {
            shard: self.shard,
            epoch: self.epoch,
            stripe,
            range: (*self.range).clone(),
            initial_members: Vec::new(),
        }
    }

    pub(super) fn local_key(&self, area: Area, key: &[u8]) -> Vec<u8> {
        let mut out = Vec::with_capacity(LOCAL_PREFIX_LEN + key.len());
        out.extend_from_slice(&self.shard.as_u64().to_be_bytes());
        out.push(area.byte());
        out.extend_from_slice(key);
        out
    }

    /// The end of the local keys of an area.
    pub(super) fn local_end(&self, area: Area) -> Vec<u8> {
        let mut end = self.local_key(area, &[]);
        end[LOCAL_PREFIX_LEN - 1] += 1;
        end
    }

    pub(super) fn check_key(&self, key: &[u8]) -> Result<(), RowError> {
        if self.range.contains(key) {
            return Ok(());
        }
        Err(RowError::OutsideRange { shard: self.shard })
    }
}

/// A group that was created by a split.
#[derive(Debug, Clone)]
pub(crate) struct SplitChild {
    pub(crate) parent: ShardId,
    pub(crate) extent: Extent,
}
