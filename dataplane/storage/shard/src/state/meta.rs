//! The engine's own data about a group: how far it has applied the log, its range, its members, and
//! the answers to the last batches.

use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;
use tessera_tenancy::NodeId;

use crate::bytes_io::Reader;
use crate::commands::batch::BatchHeader;
use crate::commands::dedupe::{OutcomeRow, Proposers};
use crate::error::RowError;
use crate::log::raft_formats::{decode_membership, encode_membership};
use crate::log::raft_types::{BatchReply, LogId, StoredMembership, log_id};
use crate::range::{RangeRecord, ShardId};
use crate::state::extent::{Area, Extent, SplitChild};
use crate::state::position::Position;
use crate::state::rows::{Tables, View};
use crate::state::split_command::{SplitCommand, first_position_after};

/// Keys of the engine's rows: the applied position, the members, the mark of a snapshot that is
/// being installed, and (`p` and 9 bytes) the answers to the last batches.
pub(super) const KEY_APPLIED: &[u8] = b"a";
pub(super) const KEY_MEMBERSHIP: &[u8] = b"m";
pub(super) const KEY_INSTALLING: &[u8] = b"i";
/// The range and its epoch, if they have changed since the group was created.
pub(super) const KEY_EXTENT: &[u8] = b"e";
const KEY_ANSWERS: &[u8] = b"p";
const KEY_ANSWERS_END: &[u8] = b"q";

/// The engine's own data about a group. Stored in the same transaction as the rows of the state
/// machine.
#[derive(Debug)]
pub(super) struct GroupMeta {
    pub(super) extent: Extent,
    pub(super) applied: Option<LogId>,
    pub(super) membership: StoredMembership,
    /// Group time: the largest time of any batch.
    pub(super) time_ms: u64,
    /// Bytes of all keys and values of tenants on this replica. `None` after a split, until they
    /// are counted.
    pub(super) live_bytes: Option<u64>,
    pub(super) proposers: Proposers,
}

impl GroupMeta {
    pub(super) fn at(
        extent: Extent,
        applied: Option<LogId>,
        membership: StoredMembership,
        time_ms: u64,
        live_bytes: Option<u64>,
    ) -> Self {
        Self {
            extent,
            applied,
            membership,
            time_ms,
            live_bytes,
            proposers: Proposers::default(),
        }
    }

    /// Creates a new group in the same file, and gives it the keys from `split.at` on.
    pub(super) fn split(
        &mut self,
        tables: &mut Tables,
        id: LogId,
        split: &SplitCommand,
    ) -> Result<BatchReply, RowError> {
        let is_changing = self.membership.membership().get_joint_config().len() > 1;
        if split.epoch != self.extent.epoch || is_changing {
            return Ok(BatchReply::NotSplit);
        }
        let Some((before, after)) = self.extent.range.split(&split.at) else {
            return Ok(BatchReply::NotSplit);
        };
        let shard = ShardId::child(self.extent.shard, id.index);
        let epoch = self.extent.epoch + 1;
        let child = Extent {
            shard,
            range: Arc::new(after),
            epoch,
        };
        let members = self.membership.membership().clone();
        let first_position = Some(first_position_after(id.index));
        let members = StoredMembership::new(first_position, members);
        let child_meta = Self::at(child, first_position, members, self.time_ms, None);
        child_meta.save_extent(tables)?;
        child_meta.save_applied(tables)?;
        child_meta.save_membership(tables)?;
        tables.copy_machine_rows(&self.extent, &child_meta.extent)?;
        self.extent.range = Arc::new(before);
        self.extent.epoch = epoch;
        self.live_bytes = None;
        self.save_extent(tables)?;
        tables.children.push(SplitChild {
            parent: self.extent.shard,
            extent: child_meta.extent,
        });
        Ok(BatchReply::Split(shard.as_u64()))
    }

    pub(super) fn load(view: &View) -> Result<Self, RowError> {
        const DAMAGED: RowError = RowError::undecodable("group position");
        let membership = StoredMembership::default();
        let mut meta = Self::at(view.extent().clone(), None, membership, 0, Some(0));
        if let Some(value) = view.get_engine(KEY_EXTENT)? {
            let record = RangeRecord::decode(meta.extent.shard, &value);
            meta.extent = Extent::from_record(&record.ok_or(DAMAGED)?);
        }
        if let Some(value) = view.get_engine(KEY_APPLIED)? {
            let position = Position::decode(&value).ok_or(DAMAGED)?;
            meta.applied = Some(position.applied);
            meta.time_ms = position.time_ms;
            meta.live_bytes = position.live_bytes;
        }
        if let Some(value) = view.get_engine(KEY_MEMBERSHIP)? {
            meta.membership = read_membership(&value).ok_or(DAMAGED)?;
        }
        let mut is_whole = true;
        view.scan_area(
            Area::Engine,
            KEY_ANSWERS,
            KEY_ANSWERS_END,
            &mut |key, value| {
                let key = key.get(KEY_ANSWERS.len()..).unwrap_or_default();
                is_whole &= meta.proposers.load(key, value).is_some();
                ControlFlow::Continue(())
            },
        )?;
        if !is_whole {
            return Err(RowError::undecodable("answers of a proposer"));
        }
        Ok(meta)
    }

    pub(super) fn save_extent(&self, tables: &mut Tables) -> Result<(), RowError> {
        let record = self.extent.to_record(0);
        tables.put_engine(&self.extent, KEY_EXTENT, &record.encode())
    }

    pub(super) fn save_applied(&self, tables: &mut Tables) -> Result<(), RowError> {
        let Some(applied) = self.applied else {
            return Ok(());
        };
        let position = Position {
            applied,
            time_ms: self.time_ms,
            live_bytes: self.live_bytes,
        };
        tables.put_engine(&self.extent, KEY_APPLIED, &position.encode())
    }

    pub(super) fn save_membership(&self, tables: &mut Tables) -> Result<(), RowError> {
        let id = self.membership.log_id();
        let mut value = vec![u8::from(id.is_some())];
        if let Some(id) = id {
            value.extend_from_slice(&id.leader_id.term.to_le_bytes());
            value.extend_from_slice(&id.index.to_le_bytes());
        }
        let members = encode_membership(self.membership.membership())
            .map_err(|error| RowError::Storage(error.to_string().into()))?;
        value.extend_from_slice(&members);
        tables.put_engine(&self.extent, KEY_MEMBERSHIP, &value)
    }

    pub(super) fn save_answers(
        &mut self,
        tables: &mut Tables,
        header: &BatchHeader,
        answers: &[Bytes],
    ) -> Result<(), RowError> {
        let row = self.proposers.record(header, answers);
        self.save_row(tables, &row)
    }

    pub(super) fn forget_batches(
        &mut self,
        tables: &mut Tables,
        node: NodeId,
    ) -> Result<(), RowError> {
        let mut keys = self.proposers.forget(node);
        keys.try_for_each(|key| tables.delete_engine(&self.extent, &[KEY_ANSWERS, &key].concat()))
    }

    pub(super) fn save_row(&self, tables: &mut Tables, row: &OutcomeRow) -> Result<(), RowError> {
        let key = [KEY_ANSWERS, &row.key].concat();
        tables.put_engine(&self.extent, &key, &row.value)
    }
}

fn read_membership(value: &[u8]) -> Option<StoredMembership> {
    let mut reader = Reader::new(value);
    let id = match reader.u8()? {
        0 => None,
        1 => Some(log_id(reader.u64()?, reader.u64()?)),
        2.. => return None,
    };
    let members = decode_membership(reader.rest())?;
    Some(StoredMembership::new(id, members))
}
