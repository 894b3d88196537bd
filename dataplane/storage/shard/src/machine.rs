//! What a store implements: a deterministic state machine over ordered rows.

pub(crate) mod extract;
pub(crate) mod interests;
pub(crate) mod notices;

use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_tenancy::{NodeId, TenantId};

use self::notices::NewNotices;
use crate::error::RowError;
use crate::range::ShardId;

/// Length of the tenant id at the beginning of every key.
const TENANT_LEN: usize = 16;

/// Which rows a command may change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Scope {
    /// Rows of one tenant. Every key that the command writes must start with the tenant's 16 bytes.
    Tenant(TenantId),
    /// Rows of the group itself and of any tenant in its range, for example for node sessions and
    /// background work.
    Group,
}

impl Scope {
    pub(crate) const fn tenant(self) -> Option<TenantId> {
        match self {
            Self::Tenant(tenant) => Some(tenant),
            Self::Group => None,
        }
    }

    /// Whose turns its commands use. All partitions of a tenant share theirs.
    pub(crate) fn turn_taker(self) -> Self {
        match self {
            Self::Tenant(tenant) => Self::Tenant(tenant.whole()),
            Self::Group => self,
        }
    }
}

/// Where and when a command is applied. Equal on all replicas.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ApplyContext {
    /// The shard that applies the command.
    pub shard: ShardId,
    /// The term of the leader that proposed the batch.
    pub term: u64,
    /// The log index of the batch that contains the command. It also increases for one key when
    /// ranges are split, so it can be used as an id for what is stored under the key.
    pub index: u64,
    /// The position of the command in its batch. `(index, ordinal)` identifies a command.
    pub ordinal: u32,
    /// Group time in Unix milliseconds: the largest time of any batch so far. It never goes back.
    pub time_ms: u64,
}

/// The nodes on which somebody may wait until the node's own replica has applied some commands.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WaitingNodes {
    /// Any node.
    All,
    /// No others than these.
    Only(Vec<NodeId>),
}

impl WaitingNodes {
    pub(crate) fn include(&self, node: NodeId) -> bool {
        match self {
            Self::All => true,
            Self::Only(nodes) => nodes.contains(&node),
        }
    }
}

/// The logic of one shard. Each shard has its own value, which the applying thread and readers
/// share.
pub trait StateMachine: Send + Sync + 'static {
    /// Applies a command to the rows, and returns its answer.
    ///
    /// Must be deterministic: it uses no clock, configuration, randomness or hash order. If a
    /// command cannot be carried out, the answer says so. Return an error only if the storage
    /// fails: the error fences the node. Later commands see the changes at once. Readers of
    /// [`Rows`] see them when [`committed`](Self::committed) is called.
    fn apply(
        &self,
        cx: &ApplyContext,
        rows: &mut dyn RowsMut,
        scope: Scope,
        command: &[u8],
    ) -> Result<Bytes, RowError>;

    /// Called when readers can see everything that was applied since the last call. Update what is
    /// kept in memory, and notify waiting tasks. Runs on the applying thread before the proposals
    /// are answered, so it must be short.
    fn committed(&self) {}

    /// Called directly before [`committed`](Self::committed), if nodes without a replica [watch](crate::Watcher) the store.
    /// Tell them what the same commands have changed. `rows` show these commands.
    fn leave_notices(&self, rows: &dyn Rows, notices: &mut NewNotices) -> Result<(), RowError> {
        let _ = (rows, notices);
        Ok(())
    }

    /// Called before [`committed`](Self::committed) on a leader with followers. The replicas of these nodes learn of the same
    /// commands at once, and the others up to 50 ms later. Answers to proposals and linearizable reads do not depend on it.
    fn waiting_nodes(&self, rows: &dyn Rows) -> Result<WaitingNodes, RowError> {
        let _ = rows;
        Ok(WaitingNodes::All)
    }

    /// What a [watcher](crate::Watcher::note_lost) needs in place of lost notices and cannot query, because it belongs to no
    /// tenant. It must be short, and show what [`committed`](Self::committed) and [`opened`](Self::opened) have shown.
    fn summary(&self) -> Option<Bytes> {
        None
    }

    /// Reads the rows that a [`Query::OfStore`](crate::Query::OfStore) names, a bounded number. They are sent to the node that
    /// asks. Which ones are read may depend only on the query and on the rows.
    fn query(&self, rows: &dyn Rows, tenant: TenantId, query: &[u8]) -> Result<(), RowError> {
        let _ = (rows, tenant, query);
        Err(RowError::undecodable("query"))
    }

    /// Removes the local rows about a node that has left the cluster long ago. It is applied like a command. `false`: some
    /// are still needed, so it is tried again later.
    fn forget_node(&self, rows: &mut dyn RowsMut, node: NodeId) -> Result<bool, RowError> {
        let _ = (rows, node);
        Ok(true)
    }

    /// Rebuilds what is kept in memory from the rows. Called after the store was opened (before the
    /// log is replayed), after a snapshot has replaced all rows, and after a split. The new shard
    /// of a split starts with a state machine of its own and a copy of the local rows. It is not called for a
    /// replica that waits for its first snapshot.
    fn opened(&self, rows: &dyn Rows) -> Result<(), RowError> {
        let _ = rows;
        Ok(())
    }

    /// Called when reads through the store may have begun to work: after this replica was started, and after a snapshot has
    /// replaced its rows. They fail before that, also during [`opened`](Self::opened). So this is the time to wake readers.
    fn became_readable(&self) {}

    /// If the range is split because of its size, it is split directly before a key that this
    /// function returned. For a given `key` it returns the last such place at or before it. By
    /// default that is the first key of the tenant, so that a tenant's rows stay in one shard.
    fn split_boundary<'k>(&self, key: &'k [u8]) -> &'k [u8] {
        key.get(..TENANT_LEN).unwrap_or(key)
    }
}

/// Called with each key and value of a scan, in key order. Return `Break` to end the scan.
pub type Visit<'a> = dyn FnMut(&[u8], &[u8]) -> ControlFlow<()> + 'a;

/// The rows of one shard at one moment. Keys start with the 16 bytes of the tenant. A scan returns
/// only keys in the shard's range.
///
/// Local rows are separate: they belong to the group itself, not to a tenant.
///
/// The checksum of every value is verified. If it is wrong, the error is [`RowError::Corrupt`].
pub trait Rows {
    /// Whether a key is in the shard's range. After a split, local rows may refer to keys that are
    /// not.
    fn covers(&self, key: &[u8]) -> bool;

    /// The value of `key`.
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowError>;

    /// Visits the rows with `from <= key < until` in key order. An empty `until` means the end of
    /// all keys.
    fn scan(&self, from: &[u8], until: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError>;

    /// The value of a local `key`.
    fn get_local(&self, key: &[u8]) -> Result<Option<Bytes>, RowError>;

    /// Visits the local rows with `from <= key < until` in key order. An empty `until` means the
    /// end of all keys.
    fn scan_local(&self, from: &[u8], until: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError>;
}

/// Rows that a command may change.
pub trait RowsMut: Rows {
    /// Sets `key`. Fails if the key is outside the shard's range or the command's scope.
    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowError>;

    /// Removes `key`. Returns `true` if it existed. Fails as [`put`](Self::put) does.
    fn delete(&mut self, key: &[u8]) -> Result<bool, RowError>;

    /// Sets a local `key`.
    fn put_local(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowError>;

    /// Removes a local `key`. Returns `true` if it existed.
    fn delete_local(&mut self, key: &[u8]) -> Result<bool, RowError>;
}
