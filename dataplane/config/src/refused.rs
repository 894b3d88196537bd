//! Why a push was refused.

use tessera_tenancy::{Frame, FrameOpenError, Revision, TenantId, TimelineId};

use crate::disk::DiskError;
use crate::draft::InvalidChange;

/// The largest revision: the control plane counts in 63 bits.
pub(crate) const REVISION_MAX: Revision = Revision(i64::MAX.unsigned_abs());

/// Why a line was refused. Nothing of it is in force, and its stream takes no further line: the
/// reader asks for a new one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PushRefused {
    /// Not a signed frame of at most [`Frame::LINE_BYTES_MAX`].
    #[error(transparent)]
    Line(#[from] FrameOpenError),
    /// Signed for another stream.
    #[error("the nonce is another stream's")]
    Nonce,
    /// A frame was lost, repeated or moved.
    #[error("frame {found} where {expected} was due")]
    Number {
        /// The one that was due.
        expected: u64,
        /// The one that came.
        found: u64,
    },
    /// A frame that may not stand there.
    #[error("{frame} may not come {at}")]
    Order {
        /// What came.
        frame: &'static str,
        /// Where.
        at: &'static str,
    },
    /// Changes of another database than the one whose configuration is in force, without a snapshot first.
    #[error(
        "changes of database {theirs} cannot follow those of {ours}: a snapshot must come first"
    )]
    ForeignTimeline {
        /// In force.
        ours: TimelineId,
        /// What came.
        theirs: TimelineId,
    },
    /// The database has fewer changes than are applied, and sent no snapshot.
    #[error(
        "the database ends at revision {found}, but {applied} is applied: a snapshot must come first"
    )]
    HistoryTooShort {
        /// What is in force.
        applied: Revision,
        /// What came.
        found: Revision,
    },
    /// A database without any tenant would replace one that has some. It may be the wrong one.
    #[error(
        "the control plane's database has no tenant, but this node serves {tenants}: it keeps what it has \
         until the database is restored, or an operator confirms that it is the right one \
         (`tessera platform allow-empty`)"
    )]
    EmptyDatabase {
        /// Tenants in force.
        tenants: usize,
    },
    /// The same for a database that is no copy of the one whose configuration is in force.
    #[error(
        "the control plane uses another database than the one whose {tenants} tenants this node serves: it keeps what it has \
         until that one is restored, or an operator confirms that the new one is right (`tessera platform allow-empty`)"
    )]
    OtherDatabase {
        /// Tenants in force.
        tenants: usize,
    },
    /// A snapshot would undo changes that the database has not got back yet.
    #[error("the control plane's database has lost changes that this node has applied")]
    LostChanges,
    /// A revision above the largest possible one.
    #[error("revision {found} is above {REVISION_MAX}")]
    RevisionTooLarge {
        /// What came.
        found: Revision,
    },
    /// More changes than a frame may hold.
    #[error("{count} changes in a frame, {} are allowed", Frame::CHANGES_MAX)]
    TooManyChanges {
        /// What came.
        count: usize,
    },
    /// Changes of a frame are not in ascending order.
    #[error("revision {after} after {before}")]
    NotAscending {
        /// The one that stood before.
        before: Revision,
        /// The one that is not above it.
        after: Revision,
    },
    /// Changes are missing.
    #[error("revision {found} where {expected} was due")]
    Gap {
        /// The one that was due.
        expected: Revision,
        /// The one that came.
        found: Revision,
    },
    /// Another revision than the snapshot's, inside it or at its end.
    #[error("revision {found} in a snapshot at {snapshot}")]
    SnapshotRevision {
        /// The snapshot's.
        snapshot: Revision,
        /// What came.
        found: Revision,
    },
    /// A snapshot named credentials of a tenant that it did not name.
    #[error("the snapshot names credentials of {tenant}, but not the tenant")]
    SnapshotIncomplete {
        /// The tenant that is missing.
        tenant: TenantId,
    },
    /// Another stream began a snapshot since.
    #[error("another stream began a snapshot")]
    Superseded,
    /// A change that cannot be part of the configuration.
    #[error("change {revision} of {tenant}: {cause}")]
    Change {
        /// Its revision.
        revision: Revision,
        /// Its tenant.
        tenant: TenantId,
        /// What is wrong with it.
        cause: InvalidChange,
    },
    /// An earlier line was refused.
    #[error("the stream is over")]
    Over,
    /// The disk has no room for it. What is in force stays, and it may be sent again.
    #[error("the disk is full: {bytes} bytes of configuration do not fit")]
    DiskFull {
        /// What was to be written.
        bytes: usize,
    },
    /// The disk failed. It is not known what is durable, and a listener may have missed a change: the process must
    /// end, and open the disk again.
    #[error(transparent)]
    Disk(#[from] DiskError),
}

impl PushRefused {
    /// Whether the process must end, rather than ask for another stream.
    pub const fn is_fatal(&self) -> bool {
        matches!(self, Self::Disk(_))
    }
}
