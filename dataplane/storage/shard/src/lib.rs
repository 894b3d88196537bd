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
//! - [`Engine`], [`Store`], [`Shard`], [`Proposal`]: the interface for the service of a store.
//! - [`StateMachine`], [`Rows`], [`RowsMut`]: the interface for a store's `apply` and its queries.
//! - `proposer`, `fair`, `batch`, `dedupe`: turn commands into log entries that are applied once
//!   and in order, also when the leader changes. `rerouting` does the same when a range is split.
//!   `failing` lets callers keep their order when commands fail.
//! - `log`: the journal, the archive and the one writer for the logs of all groups of the node.
//! - `state`: the state files ("stripes") with their changes in memory; checkpoints and snapshots.
//! - `purge`: how much of the log is kept for other replicas. `writeback`: syncing a large write in steps.
//!   `bulk_write`: writing many rows to a table.
//! - `replica`, `replicas`: one group on this node; all groups of a store. `open_store`: their files and
//!   background tasks.
//! - `members`, `split`, `growth`, `snapshot`: changing the members of a group; splitting a range;
//!   finding ranges that are too large; sending snapshots to replicas that are far behind.
//! - [`Engine::keep_placed`], `layout`, `placement`: which nodes have replicas, vote and lead.
//!   [`Engine::rebalance`], `rebalance`, `work`: how ranges follow their load and size.
//! - [`Engine::open_remote_store`], `remote`, `remote_range`: using a store without a replica. [`Query`], [`Extract`]: how
//!   such a node reads rows. [`Watcher`], `notices`, `interests`: how it learns of commits.
//! - [`Transport`], `link`, `wire`, `peer`, `serve`, [`LocalNetwork`]: how nodes send requests to
//!   each other, the format of the messages, both ends, and a transport for engines in one process.
//! - `followers`, [`WaitingNodes`]: which followers need a commit at once. The others get several in one request.
//! - `raft_formats`: the formats in which Raft's values are sent and stored. [`Lag`]: whether a replica
//!   keeps up with its leader.
//! - [`ClusterClock`], `timekeeper`: the time of batches, and how the members agree on it.
//! - [`recover_alone`]: lets one node go on when most others are lost for ever.
//! - [`DamageMonitor`]: tells of damaged data. `scrub` looks for it in the background, `divergence` notices a leader that lacks
//!   committed entries, and [`salvage_journal`] and [`StateSalvage`] let a node go on without what its files have lost.
//! - [`Walks`], [`Store::walk`]: reading very many rows of a tenant in small steps. [`Frozen`]: the
//!   same for the rows of one moment.
//! - `space`, `digest`, `status`: how full the disk is; whether replicas are equal; the state of a
//!   replica. [`StoreFigures`], [`Times`]: what is counted for metrics.
//! - [`Environment`], [`Disk`], [`Workers`], `runtime`, `watched`: what a simulation replaces to make
//!   every run repeatable from a seed.
//! - [`LocalStore`], [`NodeIdentity`]: other files of a node.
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
//! - *A follower keeps up to 64 mebibytes of its log*, because it may become the leader. From level 4 on, it asks the leader
//!   what all replicas have, and purges that.
//! - *Group time is the largest time of any batch.* So one wrong time would expire everything for
//!   ever, and a member with a [`ClusterClock`] forms no batch before that clock is set.

#![warn(missing_docs)]

mod batch;
mod bulk_write;
mod bytes_io;
mod checksum;
mod clock;
mod damage;
mod database;
mod dedupe;
mod digest;
mod disk;
mod divergence;
mod engine;
mod error;
mod extract;
mod failing;
mod fair;
mod fence;
mod figures;
mod folder;
mod followers;
mod frozen;
mod frozen_views;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzzing;
mod growth;
mod handle;
mod identity;
mod interests;
mod lag;
mod layout;
mod level;
mod link;
mod local;
mod local_network;
mod log;
mod machine;
mod measure;
mod members;
mod notices;
mod open_engine;
mod open_store;
mod options;
mod peer;
mod placement;
mod proposal;
mod proposer;
mod purge;
mod raft;
mod raft_formats;
mod raft_types;
mod range;
mod rebalance;
mod recover;
mod remote;
mod remote_range;
mod replica;
mod replicas;
mod rerouting;
mod reserve;
mod runtime;
mod scrub;
mod serve;
mod slots;
mod snapshot;
mod space;
mod split;
mod spread;
mod state;
mod status;
mod store;
mod submission;
mod timekeeper;
mod times;
mod transport;
mod walks;
mod watched;
mod wire;
mod work;
mod workers;
mod writeback;

pub use clock::{Clock, ClockStatus, ClusterClock, SavedClock};
pub use damage::DamageMonitor;
pub use digest::StateDigest;
pub use disk::{Disk, DiskFile};
pub use engine::{Engine, WeakEngine};
pub use error::{ChangeError, OpenError, ProposeError, ReadError, RowError};
pub use extract::{Extract, Freshness, Query};
pub use fence::FenceCause;
pub use figures::StoreFigures;
pub use folder::check_log_exists;
pub use frozen::Frozen;
pub use handle::Shard;
pub use identity::{IDENTITY_RANDOM_LEN, IdentityError, NodeIdentity};
pub use interests::{Interest, Subject};
pub use lag::{CAUGHT_UP_WITHIN, Lag};
pub use layout::{
    Layout, NODES_PER_SLICE, NodePlacement, PlacementGroup, PlacementGroups, PlacementState,
    Reassignments, Replication, Role,
};
pub use level::KnownLevel;
pub use local::{LocalStore, LocalStoreError};
pub use local_network::{Faults, LocalNetwork};
pub use log::{LogChecksum, LogPosition};
pub use log::{SalvagedJournal, salvage_journal};
pub use machine::{ApplyContext, Rows, RowsMut, Scope, StateMachine, Visit, WaitingNodes};
pub use members::Members;
pub use notices::{NewNotices, Watcher};
pub use options::{
    COMMAND_BYTES_MAX, EngineOptions, Environment, KEY_BYTES_MAX, RaftTiming, Rebalancing,
    VALUE_BYTES_MAX,
};
pub use proposal::Proposal;
pub use range::{KeyRange, ShardId, StoreKind};
pub use recover::{Lost, Missing, RecoverError, Recovered, RecoveredRange, recover_alone};
pub use reserve::release_reserve;
pub use runtime::Random;
pub use slots::{Slot, Slots};
pub use space::{Capacity, DISK_FULL_PERCENT, DISK_HIGH_PERCENT, DiskState};
pub use state::{DamagedFile, LostTenants, StateSalvage};
pub use status::{RangeStatus, ShardStatus};
pub use store::{SteppedRead, Store};
pub use submission::{DiskUse, Submission};
pub use times::{Times, TimesSoFar};
pub use transport::{Lane, MESSAGE_BYTES_MAX, Transport, TransportError};
pub use walks::{StepBudget, Walks};
pub use workers::Workers;

#[cfg(test)]
mod tests;
