//! The shard engine: Raft groups with a shared log, whose state is in redb files.
//!
//! A store (dist, inbox or retain) implements [`StateMachine`] over ordered rows. The engine
//! divides the store's keys into ranges and runs one Raft group for each range. A proposal is
//! answered only when its command is on disk and applied.
//!
//! ```text
//! submit ─> queue per tenant ─> numbered batch ─> Raft ─> log (fsync) ─> apply ─> answer
//!           `fair`              `batch`            │      `log`          `state`
//!           └───── `proposer` ────────┘            └── `peer` ─> `Transport` ─> `serve` ──┐
//!                                                      the replicas on other nodes       <┘
//! ```
//!
//! # Contents
//! The interface:
//! - `engine`, `store`: [`Engine`], [`Store`] and [`Shard`], for the service of a store. [`recover_alone`] lets one node go
//!   on when most others are lost for ever.
//! - `machine`: [`StateMachine`], [`Rows`] and [`RowsMut`], for a store's `apply` and its reads. A node without a replica
//!   reads with a [`Query`], and learns of commits as a [`Watcher`]. `frozen` has the rows of one moment ([`Frozen`]).
//! - `range`: key ranges and slots. `options`: what can be set. `figures`: what is counted for metrics.
//! - `error`: what can fail, the fence that stops a node, and the [`DamageMonitor`].
//!
//! From a command to the disk:
//! - `commands`, `proposer`: turn commands into log entries that are applied once and in order, also when the leader changes
//!   or a range is split. `clock` has their time ([`ClusterClock`]).
//! - `log`: the journal, the archive and the one writer for the logs of all groups, and the formats of Raft's values.
//! - `state`: the state files ("stripes") with their changes in memory; checkpoints and snapshots.
//! - `disk`: files, checksums, and how full the disk is. [`LocalStore`] and [`NodeIdentity`] are other files of a node.
//!
//! Groups and nodes:
//! - `replica`, `raft`: one group on this node, with its members, splits and [`Lag`]. `running`: all groups and stores.
//! - `transport`, `wire`, `network`: what carries requests between nodes, their format, and their senders.
//!   Followers that are not among the [`WaitingNodes`] get several commits in one request.
//! - `remote`: how the nodes of a cluster use a store, with or without a replica ([`Store::is_remote`]).
//! - `layout`: which nodes have replicas, vote and lead. `background` moves ranges there, and looks for damage.
//! - `runtime`: threads, random numbers, and long reads in small steps ([`Walks`]). With an [`Environment`], a simulation
//!   makes every run repeatable from a seed.
//!
//! # Invariants
//! - A vote, an append and a proposal are acknowledged only after the fsync that covers them. The
//!   operations of one group reach the disk in the order of their calls.
//! - On one node, every key has at most one replica. In one epoch, every key belongs to exactly one
//!   shard. A command writes only rows of its own tenant and shard; any other write fences the
//!   node.
//! - A batch that was sent for another epoch of its range is not applied, and its proposer is told.
//!   Commands submitted through [`Store::submit`] are then sent to the shard that has their key, in
//!   the order in which the tenant submitted them.
//! - The log is purged only up to the last durable commit of the state. A group is not opened if
//!   entries are missing between its state and its log.
//! - Each batch number is applied once, and only directly after the number before it. Two replicas
//!   that a node creates never use the same proposer id.
//! - The answer "not applied" is given only for a command that was never sent, or that the group
//!   has refused.
//! - A learner becomes a voter only when it has everything that was committed before the request.
//! - A node that was removed from a group and added again takes part in no election before its new
//!   log contains the removal. Until then it may know only former members.
//! - A node that was removed from a group does not create its replica again because of an older
//!   message. A new replica is always empty, and it never replaces a vote, a log or keys of another
//!   replica on the node.
//! - A replica that is created after a split starts from a snapshot, because it cannot apply log
//!   entries from before the split.
//! - Every stored value has a checksum over its table, key and value, so that damage is noticed
//!   when the value is read. (If a flipped bit changes a key, scans notice it, but a get of the old
//!   key only finds nothing.)
//! - After the first storage error, or a panic in `apply`, nothing is acknowledged any more.
//! - Every queue is bounded: commands by bytes per shard, batches in flight by bytes and number,
//!   the work of writers by what is in flight, messages and parts of snapshots by bytes.
//!
//! # Decisions
//! - *The log is a small journal in front of a redb file*, and no row of segments. Segments would need
//!   an index that a start has to rebuild, and rewriting for groups that keep old entries. The redb
//!   file has both, and is the log of earlier versions, so nothing is converted. The price: an entry
//!   that is kept for long, as by a follower, is written twice.
//! - *The archive uses one-phase commits of redb.* The checksums of redb's pages are not
//!   cryptographic: an attacker who controls both the payloads and the moment of a power failure
//!   could in theory forge a commit. Two phases would cost a second fsync, for which appends wait.
//!   State files do use two phases (quick-repair), because nothing waits for their commits.
//! - *The committed position is written with the next entry*, so saving it costs nothing.
//! - *Each state file has a thread that applies entries*, because reading redb may block, and a large
//!   batch takes long. Raft's task applies only a few commands itself. Another thread writes the
//!   checkpoints, so that no command waits for one.
//! - *A snapshot is a read transaction* at the last durable commit. It is created in O(1) and keeps
//!   no additional pages in use. To send it, the engine reads it in blocks of limited size, for as
//!   long as the transfer makes progress.
//! - *If the process ends while a snapshot is installed, the installation is finished when the file
//!   is opened*, before the replica may vote.
//! - *A leader that is [gone](GoneNodes) is replaced at once*, if a majority has the report. That may be wrong, so no read
//!   relies on a leader's lease.
//! - *A restarted leader must be elected again*, so that a term belongs to one leader in one run of
//!   its process. This makes a term usable as a fencing token.
//! - *A proposer keeps a batch until its outcome is known*, and sends it again with the same number
//!   to the current leader. The callers may get the answer "unknown" earlier. The number must still
//!   be used, because later numbers are not applied before it.
//! - *While a file is created, a marker file exists beside it.* Only with this marker is a file
//!   that cannot be opened created again. Without the marker such a file is treated as damaged.
//! - *If the caller or the leader of a membership change disappears, the current leader completes
//!   the change*, within about a second.
//! - *A batch for another epoch uses up its number*, because otherwise all later batches would wait
//!   for ever.
//! - *Each replica counts the bytes of its range* while it writes rows, which costs almost nothing.
//!   After a split the two parts are counted once. Ranges are split between tenants, unless the
//!   state machine allows other places, and only if both parts are large enough.
//! - *The disk is full when few blocks are free*, also if other programs use them. The engine keeps
//!   some blocks free and reserves others in a file: for commands that were accepted but are not
//!   written yet, for commands that free space, and for the next start.
//! - *The id of a shard that a split creates is computed from the parent's id and the log index*,
//!   so all replicas compute the same id.
//! - *A node that goes on alone begins with a much later term*, because the lost nodes may have
//!   reached terms that it has not heard of.
//! - *A leader cannot remove itself from its group*: leadership must be transferred first.
//! - *A follower keeps up to 64 mebibytes of its log*, because it may become the leader. It asks the leader
//!   what all replicas have, and purges that.
//! - *Group time is the largest time of any batch.* So one wrong time would expire everything for
//!   ever, and a member with a [`ClusterClock`] forms no batch before that clock is set.

#![warn(missing_docs)]

mod background;
mod bytes_io;
mod clock;
mod commands;
mod disk;
mod engine;
mod error;
mod figures;
mod frozen;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzzing;
mod layout;
mod log;
mod machine;
mod network;
mod options;
mod proposer;
mod raft;
mod range;
mod remote;
mod replica;
mod running;
mod runtime;
mod state;
mod store;
mod transport;
mod wire;

pub use clock::{Clock, ClockStatus, ClusterClock, SavedClock};
pub use commands::payers::Payers;
pub use commands::proposal::Proposal;
pub use commands::submission::{DiskUse, Submission};
pub use disk::folder::{check_log_exists, salvage_format};
pub use disk::freeing::{open_intact, remove_in_steps};
pub use disk::identity::{IDENTITY_RANDOM_LEN, IdentityError, NodeIdentity};
pub use disk::local::{LocalStore, LocalStoreError};
pub use disk::reserve::release_reserve;
pub use disk::space::{Capacity, DISK_FULL_PERCENT, DISK_HIGH_PERCENT, DiskState};
pub use disk::{Disk, DiskFile};
pub use engine::local_network::{Faults, LocalNetwork};
pub use engine::recover::{Lost, Missing, RecoverError, Recovered, RecoveredRange, recover_alone};
pub use engine::{Engine, WeakEngine};
pub use error::damage::DamageMonitor;
pub use error::fence::FenceCause;
pub use error::{ChangeError, OpenError, ProposeError, ReadError, RowError};
pub use figures::StoreFigures;
pub use figures::times::{Times, TimesSoFar};
pub use frozen::Frozen;
pub use layout::{
    Layout, NODES_PER_SLICE, NodePlacement, PlacementGroup, PlacementGroups, PlacementState,
    Reassignments, Role,
};
pub use log::{LogChecksum, LogPosition};
pub use log::{SalvagedJournal, salvage_identity, salvage_journal};
pub use machine::extract::{Extract, Freshness, Query};
pub use machine::interests::{Interest, Subject};
pub use machine::notices::{NewNotices, Watcher};
pub use machine::{ApplyContext, Rows, RowsMut, Scope, StateMachine, Visit, WaitingNodes};
pub use options::level::KnownLevel;
pub use options::{
    COMMAND_BYTES_MAX, EngineOptions, Environment, KEY_BYTES_MAX, RaftTiming, Rebalancing,
    VALUE_BYTES_MAX,
};
pub use range::slots::{Slot, Slots};
pub use range::{KeyRange, ShardId, StoreKind};
pub use replica::lag::{CAUGHT_UP_WITHIN, Lag};
pub use replica::members::Members;
pub use replica::status::{RangeStatus, ShardStatus};
pub use runtime::Random;
pub use runtime::walks::{StepBudget, Walks};
pub use runtime::workers::Workers;
pub use state::digest::StateDigest;
pub use state::{DamagedFile, LostRoutes, LostTenants, StateSalvage};
pub use store::handle::Shard;
pub use store::{SteppedRead, Store};
pub use transport::gone::{GoneNodes, GoneReports};
pub use transport::{Lane, MESSAGE_BYTES_MAX, Transport, TransportError};

#[cfg(test)]
mod tests;
