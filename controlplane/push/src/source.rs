//! Where changes and snapshots are read.

use std::fmt::Display;
use std::future::Future;

use tessera_tenancy::{Change, ChangeBatch, HistoryPoint, Revision, TimelineId};

/// The newest change of the configuration, and the oldest.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Head {
    /// The database that the revisions belong to. A restored copy and a standby have the same one.
    pub timeline: TimelineId,
    /// The newest committed change.
    pub newest: HistoryPoint,
    /// The last change of the oldest batch that is kept; `None` if there is none.
    pub oldest_change: Option<Revision>,
    /// An operator said that the database is right although it has no tenant.
    pub empty_allowed: bool,
}

/// Reads the committed configuration. Each call may reach another copy of the database.
pub trait PushSource: Send + Sync {
    /// Why nothing could be read.
    type Error: Display + Send + 'static;
    /// A snapshot that is being read.
    type Snapshot: SnapshotSource<Error = Self::Error>;

    /// The changes with these revisions, as far as they are kept.
    fn changes_at(
        &self,
        revisions: &[Revision],
    ) -> impl Future<Output = Result<Vec<HistoryPoint>, Self::Error>> + Send;

    /// The next batch after a change, and those that end less than `revisions` after that batch, in ascending order. `None` if the
    /// history does not have the change (any more).
    fn changes_after(
        &self,
        after: HistoryPoint,
        revisions: usize,
    ) -> impl Future<Output = Result<Option<Vec<ChangeBatch>>, Self::Error>> + Send;

    /// Begins to read the whole configuration at one revision.
    fn snapshot(&self) -> impl Future<Output = Result<Self::Snapshot, Self::Error>> + Send;
}

/// The whole configuration at one revision.
pub trait SnapshotSource: Send + 'static {
    /// Why nothing could be read.
    type Error: Display + Send + 'static;

    /// The newest change that the snapshot contains.
    fn head(&self) -> Head;

    /// At most `limit` more entries; none at the end.
    fn next_page(
        &mut self,
        limit: usize,
    ) -> impl Future<Output = Result<Vec<Change>, Self::Error>> + Send;
}
