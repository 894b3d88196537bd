//! A database in memory, for the tests of this crate.

use std::sync::Arc;

use parking_lot::Mutex;
use tessera_tenancy::{
    Change, ChangeBatch, ChangeBody, ChangeId, HistoryPoint, Revision, TenantId, TimelineId,
};

use crate::source::{Head, PushSource, SnapshotSource};

pub(crate) const LINE: TimelineId = TimelineId::from_bytes([1; 16]);

type Changes = Vec<(ChangeId, Change)>;

/// Keeps changes; `None` while it does not answer.
#[derive(Debug, Clone)]
pub(crate) struct Memory(Arc<Mutex<Option<Changes>>>);

#[derive(Debug)]
pub(crate) struct MemorySnapshot {
    head: Head,
    changes: Vec<Change>,
}

/// The change with a revision, in the history that the tests begin with.
pub(crate) fn point(revision: u64) -> HistoryPoint {
    HistoryPoint {
        revision: Revision(revision),
        change: Some(ChangeId::from_bytes(u128::from(revision).to_be_bytes())),
    }
}

pub(crate) fn head(revision: u64) -> Head {
    Head {
        timeline: LINE,
        newest: point(revision),
        oldest_change: None,
        empty_allowed: false,
    }
}

pub(crate) fn changes(revisions: &[u64]) -> Vec<Change> {
    let tenant = TenantId::from_bytes([9; 16]);
    let change = |revision: &u64| Change {
        revision: Revision(*revision),
        tenant,
        body: ChangeBody::TenantRemoved,
    };
    revisions.iter().map(change).collect()
}

impl Memory {
    pub(crate) fn new(revisions: &[u64]) -> Self {
        let memory = Self(Arc::default());
        memory.keep(revisions);
        memory
    }

    /// From now on it has these changes.
    pub(crate) fn keep(&self, revisions: &[u64]) {
        let ids = revisions
            .iter()
            .filter_map(|revision| point(*revision).change);
        *self.0.lock() = Some(ids.zip(changes(revisions)).collect());
    }

    /// From now on it has these changes, each with another id than before.
    pub(crate) fn keep_others(&self, revisions: &[u64]) {
        let others = changes(revisions).into_iter();
        let id = ChangeId::from_bytes([0xff; 16]);
        *self.0.lock() = Some(others.map(|change| (id, change)).collect());
    }

    /// From now on it does not answer.
    pub(crate) fn hush(&self) {
        *self.0.lock() = None;
    }

    fn all(&self) -> Result<Vec<(ChangeId, Change)>, &'static str> {
        self.0.lock().clone().ok_or("silent")
    }
}

fn point_of((id, change): &(ChangeId, Change)) -> HistoryPoint {
    HistoryPoint {
        revision: change.revision,
        change: Some(*id),
    }
}

impl PushSource for Memory {
    type Error = &'static str;
    type Snapshot = MemorySnapshot;

    async fn changes_at(&self, revisions: &[Revision]) -> Result<Vec<HistoryPoint>, &'static str> {
        let points = self.all()?.iter().map(point_of).collect::<Vec<_>>();
        let asked = |at: &HistoryPoint| revisions.contains(&at.revision);
        Ok(points.into_iter().filter(asked).collect())
    }

    async fn changes_after(
        &self,
        after: HistoryPoint,
        limit: usize,
    ) -> Result<Option<Vec<ChangeBatch>>, &'static str> {
        let all = self.all()?;
        if after != HistoryPoint::START && !all.iter().any(|one| point_of(one) == after) {
            return Ok(None);
        }
        let later = all
            .into_iter()
            .filter(|(_, change)| change.revision > after.revision);
        let batch = |(id, change): (ChangeId, Change)| ChangeBatch {
            id,
            changes: vec![change.encode()],
        };
        Ok(Some(later.take(limit).map(batch).collect()))
    }

    async fn snapshot(&self) -> Result<MemorySnapshot, &'static str> {
        let all = self.all()?;
        let newest = all.last().map_or(HistoryPoint::START, point_of);
        Ok(MemorySnapshot {
            head: Head { newest, ..head(0) },
            changes: all.into_iter().map(|(_, change)| change).collect(),
        })
    }
}

impl SnapshotSource for MemorySnapshot {
    type Error = &'static str;

    fn head(&self) -> Head {
        self.head
    }

    async fn next_page(&mut self, _: usize) -> Result<Vec<Change>, &'static str> {
        Ok(std::mem::take(&mut self.changes))
    }
}
