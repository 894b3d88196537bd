//! Installs a snapshot: replaces the rows of a group in transactions of limited size.
//!
//! `Marking` → `Clearing` → `Filling` → `Done`. First a durable mark is written, which says what
//! file contains the snapshot. The last commit makes everything durable and removes the mark. If
//! the process ends in between, the installation starts again from the file. Between the steps, the
//! other groups in the same state file continue.

use std::sync::Arc;

use crate::bytes_io::Reader;
use crate::disk::Storage;
use crate::error::RowError;
use crate::log::raft_formats::WireSnapshotMeta;
use crate::log::raft_types::SnapshotMeta;
use crate::machine::{RowsMut as _, Scope};
use crate::range::{KeyRange, ShardId};
use crate::state::extent::{Area, Extent};
use crate::state::file::StateFile;
use crate::state::group::Group;
use crate::state::meta::{GroupMeta, KEY_EXTENT, KEY_INSTALLING};
use crate::state::rows::{Tables, View};
use crate::state::snapshot_file::{RecordArea, SnapshotFile, SnapshotReader, read_header};

/// How many rows one transaction deletes or writes.
const STEP_ROWS: usize = 1000;
/// Approximate bytes that one transaction writes. A single row may be larger.
const STEP_BYTES: usize = 1024 * 1024;
/// The engine's rows that a restart needs. Without its extent, a group would have the range with which it was created, and
/// delete the rows of the groups that were split from it.
const KEPT_ROWS: &[&[u8]] = &[KEY_INSTALLING, KEY_EXTENT];

const DAMAGED: RowError = RowError::undecodable("snapshot");

/// The durable mark: which snapshot is being installed, and the length and checksum of its file.
pub(super) struct InstallMark {
    pub(super) meta: SnapshotMeta,
    pub(super) len: u64,
    pub(super) check: u32,
}

impl InstallMark {
    /// Finds the mark of a snapshot whose installation was interrupted by the end of the process.
    pub(super) fn find(view: &View) -> Result<Option<Self>, RowError> {
        let Some(mark) = view.get_engine(KEY_INSTALLING)? else {
            return Ok(None);
        };
        Self::decode(&mark)
            .map(Some)
            .ok_or(RowError::undecodable("mark of a snapshot"))
    }

    fn encode(&self) -> Result<Vec<u8>, RowError> {
        let mut out = self.len.to_le_bytes().to_vec();
        out.extend_from_slice(&self.check.to_le_bytes());
        postcard::to_extend(&WireSnapshotMeta::from(&self.meta), &mut out)
            .map_err(|error| RowError::Storage(error.to_string().into()))?;
        Ok(out)
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        let (len, check) = (reader.u64()?, reader.u32()?);
        let meta: WireSnapshotMeta = postcard::from_bytes(reader.rest()).ok()?;
        Some(Self {
            meta: meta.into(),
            len,
            check,
        })
    }
}

/// A snapshot that is being installed.
pub(super) struct Installing {
    group: Arc<Group>,
    meta: SnapshotMeta,
    snapshot_file: SnapshotFile,
    reader: SnapshotReader,
    /// The extent and the group time in the snapshot.
    extent: Extent,
    time_ms: u64,
    /// The ranges whose rows are deleted: the old and the new range, without those of other groups.
    to_clear: Vec<KeyRange>,
    /// Bytes of the tenants' rows that were written so far.
    live_bytes: u64,
    stage: Stage,
}

enum Stage {
    Marking,
    Clearing,
    Filling,
    Done,
}

impl Installing {
    /// `others` are the ranges of the other groups in the file.
    pub(super) fn new(
        group: Arc<Group>,
        meta: SnapshotMeta,
        snapshot_file: SnapshotFile,
        others: &[Arc<KeyRange>],
    ) -> Result<Self, RowError> {
        let mut reader = snapshot_file.reader();
        let header = reader.next()?.ok_or(DAMAGED)?;
        if header.area != RecordArea::Header {
            return Err(DAMAGED);
        }
        let old = group.extent();
        let (time_ms, extent) = read_header(&old, &header.value)?;
        let to_clear = [&old.range, &extent.range]
            .into_iter()
            .flat_map(|range| range.without(others))
            .collect();
        group.set_installing(true);
        Ok(Self {
            group,
            meta,
            snapshot_file,
            reader,
            extent,
            time_ms,
            to_clear,
            live_bytes: 0,
            stage: Stage::Marking,
        })
    }

    /// Does the next step. Returns `true` when everything is durable.
    pub(super) fn step(&mut self, file: &StateFile) -> Result<bool, RowError> {
        match self.stage {
            Stage::Marking => {
                let mark = InstallMark {
                    meta: self.meta.clone(),
                    len: self.snapshot_file.len,
                    check: self.snapshot_file.check,
                };
                let mark = mark.encode()?;
                change_durably(file, |tables| {
                    tables.put_engine(&self.extent, KEY_INSTALLING, &mark)
                })?;
                self.stage = Stage::Clearing;
            }
            Stage::Clearing => {
                let has_more = change_many(file, |tables| {
                    tables.clear_some(&self.extent, &self.to_clear, KEPT_ROWS, STEP_ROWS)
                })?;
                if !has_more {
                    self.stage = Stage::Filling;
                }
            }
            Stage::Filling => {
                let reader = &mut self.reader;
                let extent = &self.extent;
                let (has_more, growth) = change_many(file, |tables| {
                    let has_more = fill_some(tables, reader, extent)?;
                    Ok((has_more, tables.growth))
                })?;
                self.live_bytes = growth.of(self.live_bytes);
                if !has_more {
                    self.finish(file)?;
                    self.stage = Stage::Done;
                }
            }
            Stage::Done => {}
        }
        Ok(matches!(self.stage, Stage::Done))
    }

    /// Writes the group's progress and removes the mark, in one durable commit.
    fn finish(&self, file: &StateFile) -> Result<(), RowError> {
        let meta = GroupMeta::at(
            self.extent.clone(),
            self.meta.last_log_id,
            self.meta.last_membership.clone(),
            self.time_ms,
            Some(self.live_bytes),
        );
        change_durably(file, |tables| {
            meta.save_extent(tables)?;
            meta.save_applied(tables)?;
            meta.save_membership(tables)?;
            tables.delete_engine(&self.extent, KEY_INSTALLING)
        })
    }

    /// Called after the last step: the group continues with its new state.
    pub(super) fn adopt(&self, file: &StateFile) -> Result<(), RowError> {
        let view = View::new(file.current_open()?, self.extent.clone());
        self.group.replace_meta(GroupMeta::load(&view)?);
        self.group.publish();
        self.group.machine.opened(&view)?;
        self.group.set_installing(false);
        self.group.notices.publish(self.group.applied_index(), None);
        self.group.machine.became_readable();
        // The rows are durable already, but only a checkpoint tells the group so.
        change_durably(file, |_unchanged| Ok(()))
    }

    pub(super) fn shard(&self) -> ShardId {
        self.group.shard()
    }

    /// Deletes the snapshot's file, which no mark may name any more.
    pub(super) fn remove_file(self, storage: &Storage) -> Result<(), RowError> {
        let removed = self.snapshot_file.remove(storage);
        removed.map_err(|error| RowError::Storage(error.to_string().into()))
    }
}

/// Deletes all rows of a group, except those that other groups own, in transactions of limited
/// size. Durable when this returns.
pub(super) fn clear(
    file: &StateFile,
    extent: &Extent,
    others: &[Arc<KeyRange>],
) -> Result<(), RowError> {
    let ranges = extent.range.without(others);
    while change_many(file, |tables| {
        tables.clear_some(extent, &ranges, &[], STEP_ROWS)
    })? {}
    file.checkpoint()
}

/// Writes rows from the snapshot's file. Returns `true` if there may be more.
fn fill_some(
    tables: &mut Tables,
    reader: &mut SnapshotReader,
    extent: &Extent,
) -> Result<bool, RowError> {
    let mut bytes = 0;
    for _ in 0..STEP_ROWS {
        let Some(record) = reader.next()? else {
            return Ok(false);
        };
        bytes += record.key.len() + record.value.len();
        match record.area {
            RecordArea::Header => return Err(DAMAGED),
            RecordArea::Engine => {
                tables.put_area(extent, Area::Engine, &record.key, &record.value)?;
            }
            RecordArea::Machine => {
                tables.put_area(extent, Area::Machine, &record.key, &record.value)?;
            }
            RecordArea::Tenants => {
                let mut rows = tables.of(extent, Scope::Group);
                rows.put(&record.key, &record.value)?;
            }
        }
        if bytes >= STEP_BYTES {
            break;
        }
    }
    Ok(true)
}

/// Changes many rows. They leave the memory at once, because it takes no checkpoint to do that.
fn change_many<T>(
    file: &StateFile,
    work: impl FnOnce(&mut Tables) -> Result<T, RowError>,
) -> Result<T, RowError> {
    let worked = file.lock().change("replacing rows", work)?;
    file.spill()?;
    Ok(worked)
}

fn change_durably(
    file: &StateFile,
    work: impl FnOnce(&mut Tables) -> Result<(), RowError>,
) -> Result<(), RowError> {
    file.lock().change("replacing rows", work)?;
    file.checkpoint()
}

#[cfg(test)]
mod tests;
