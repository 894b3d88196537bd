//! The options of the engine, and its limits.

pub(crate) mod level;

use std::fmt;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tessera_tenancy::{ClusterId, ClusterLevel, Incarnation, NodeId};

use self::level::KnownLevel;
use crate::clock::{Clock, ClusterClock};
use crate::disk::space::Capacity;
use crate::disk::{Disk, Storage};
use crate::error::damage::DamageMonitor;
use crate::machine::notices::KEPT_BYTES_MAX;
use crate::range::{STRIPES_MAX, StoreKind};
use crate::runtime::Random;
use crate::runtime::workers::Workers;
use crate::transport::Transport;

/// The options of an engine. [`EngineOptions::new`] sets defaults for all fields that it does not
/// take.
#[derive(Clone)]
pub struct EngineOptions {
    /// The folder for all files of the engine. Created if it does not exist.
    pub folder: PathBuf,
    /// The id of this node. A folder always belongs to the same node.
    pub node: NodeId,
    /// The id of the cluster.
    pub cluster: ClusterId,
    /// Identifies this run of the process. Must be larger than in all earlier runs with the same
    /// folder.
    pub incarnation: Incarnation,
    /// The clock for the times of batches.
    pub clock: Clock,
    /// Set by [`with_cluster_clock`](Self::with_cluster_clock). Default: none, so `clock` is trusted as it is.
    pub(crate) cluster_clock: Option<ClusterClock>,
    /// How to reach the other nodes of the cluster. Default: none, so this node is alone. The stores
    /// and the front end ask the engine for it ([`Engine::transport`](crate::Engine::transport)).
    pub transport: Option<Arc<dyn Transport>>,
    /// The level of the cluster. Default: the highest that this version knows.
    pub level: KnownLevel,
    /// Timeouts of Raft.
    pub timing: RaftTiming,
    /// If a shard answers nothing for this time, waiting proposals fail with "unavailable".
    /// Default: 10 s.
    pub propose_timeout: Duration,
    /// Bytes of the commands that may wait in the queue of one shard. One tenant gets half of it at
    /// most, and one organization two thirds; more is refused as busy. Default: 64 mebibytes. Memory in the worst case: this value
    /// times the number of shards on the node.
    pub queue_bytes_max: usize,
    /// Bytes of the batches of one shard that may be in flight, if that does not delay new commands.
    /// Further commands wait in the fair queues of the tenants. Default: 4 mebibytes.
    pub in_flight_bytes_max: usize,
    /// How long applied changes may be stored in the log only. Limits how much log a restart has to
    /// replay. Default: 5 s.
    pub checkpoint_interval: Duration,
    /// How many bytes of applied commands, or of the rows that they have changed, make a checkpoint of a
    /// state file begin. Memory in the worst case: twice this value for each state file, and four times for the log.
    /// Default: 8 mebibytes.
    pub checkpoint_bytes: usize,
    /// How many bytes of its log a leader keeps for a replica that is behind. A replica that is
    /// further behind gets a snapshot. Counted from the start of the process. Default: 1 gibibyte.
    pub laggard_log_bytes_max: u64,
    /// If a range has more bytes of keys and values than this, its leader splits it, where the
    /// state machine allows it. Default: 4 gibibytes, so that a snapshot takes minutes, not hours.
    /// `None`: ranges are only split on request.
    pub range_bytes_max: Option<u64>,
    /// If this node has this many replicas of a store, it does not split ranges because of their
    /// size. Each replica needs half a mebibyte of memory and some CPU time even when it is idle.
    /// Default: 128.
    pub ranges_max: usize,
    /// Bytes of the notices that a replica keeps in a cluster. A node that is further behind reads again what they
    /// would have told it. Default: 8 mebibytes.
    pub notice_bytes_max: usize,
    /// When slots move by load and size.
    pub rebalancing: Rebalancing,
    /// Number of state files of a new store, 1 to 8. Default: one per core.
    pub stripes: usize,
    /// How much may be stored. Default: as much as the file system can hold.
    pub capacity: Capacity,
    /// Whether to reserve disk space in a file, so that the engine can continue, start and delete
    /// data when other programs have filled the disk. The journal then takes its space at once too. Default: no.
    pub has_reserve: bool,
    /// Whether the disk keeps the rest of a physical sector intact if the power fails while a part of it is written. Then records
    /// of the journal share sectors. Default: no.
    pub has_power_loss_protection: bool,
    /// Where the engine reports damaged data.
    pub damage: DamageMonitor,
    /// Size of the cache of each state file of the inbox. Other stores take a quarter of it. Default: 16 mebibytes, half of
    /// which redb uses for the pages that a checkpoint writes.
    pub state_cache_bytes: usize,
    /// Size of the cache of the log's archive. Default: 32 mebibytes.
    pub log_cache_bytes: usize,
    /// What a simulation replaces. Default: the real machine.
    pub environment: Environment,
}

impl EngineOptions {
    /// Options with default values for all other fields.
    pub fn new(
        folder: impl Into<PathBuf>,
        node: NodeId,
        cluster: ClusterId,
        incarnation: Incarnation,
        clock: Clock,
    ) -> Self {
        const MIB: usize = 1024 * 1024;
        let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        Self {
            folder: folder.into(),
            node,
            cluster,
            incarnation,
            clock,
            cluster_clock: None,
            transport: None,
            level: KnownLevel::new(ClusterLevel::LATEST),
            timing: RaftTiming::default(),
            propose_timeout: Duration::from_secs(10),
            queue_bytes_max: 64 * MIB,
            in_flight_bytes_max: 4 * MIB,
            checkpoint_interval: Duration::from_secs(5),
            checkpoint_bytes: 8 * MIB,
            laggard_log_bytes_max: 1024 * 1024 * 1024,
            range_bytes_max: Some(4 * 1024 * 1024 * 1024),
            ranges_max: 128,
            notice_bytes_max: KEPT_BYTES_MAX,
            rebalancing: Rebalancing::default(),
            stripes: cores.min(STRIPES_MAX),
            capacity: Capacity::Measured,
            has_reserve: false,
            has_power_loss_protection: false,
            damage: DamageMonitor::default(),
            state_cache_bytes: 16 * MIB,
            log_cache_bytes: 32 * MIB,
            environment: Environment::default(),
        }
    }

    /// The scrub fills every cache with the rows of idle tenants, which the kernel caches too. So only the inbox has a large one:
    /// its checkpoints are large, and redb reads a written page again if it did not fit.
    pub(crate) const fn cache_bytes_of(&self, store: StoreKind) -> usize {
        match store {
            StoreKind::Inbox => self.state_cache_bytes,
            StoreKind::Dist | StoreKind::Retain => self.state_cache_bytes / 4,
        }
    }

    /// Takes the times of batches from a clock that the engine sets together with the other members. Call
    /// [`Engine::keep_time`](crate::Engine::keep_time) when the stores are open.
    #[must_use]
    pub fn with_cluster_clock(self, clock: &ClusterClock) -> Self {
        Self {
            clock: clock.time(),
            cluster_clock: Some(clock.clone()),
            ..self
        }
    }
}

impl fmt::Debug for EngineOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EngineOptions")
            .field("folder", &self.folder)
            .field("node", &self.node)
            .field("cluster", &self.cluster)
            .field("incarnation", &self.incarnation)
            .finish_non_exhaustive()
    }
}

/// When [`Engine::rebalance`](crate::Engine::rebalance) moves slots.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rebalancing {
    /// The time over which load is averaged. One reassignment is made in this time at most. Default: one minute.
    pub window: Duration,
    /// The mean load of the nodes counts as at least this, so that nothing moves in a quiet cluster. Load is commands per
    /// second plus their kibibytes per second. Default: 500.
    pub load_min: u64,
    /// The same for their bytes of keys and values. Default: 256 mebibytes.
    pub bytes_min: u64,
}

impl Default for Rebalancing {
    fn default() -> Self {
        Self {
            window: Duration::from_mins(1),
            load_min: 500,
            bytes_min: 256 * 1024 * 1024,
        }
    }
}

/// An answer that waits for another node's disk may take this many heartbeats.
const DISK_HEARTBEATS: u32 = 20;

/// The timeouts of Raft. They have a resolution of one millisecond.
///
/// If a follower hears nothing from its leader, it asks for votes after
/// [`election_max`](Self::election_max) and a random time between
/// [`election_min`](Self::election_min) and `election_max`: by default after 1.8 s to 2.4 s.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RaftTiming {
    /// How often a leader sends a heartbeat. Twenty times this
    /// is how long an answer may take that waits for another node's disk. Default: 250 ms.
    pub heartbeat: Duration,
    /// The shortest random time. Default: 600 ms.
    pub election_min: Duration,
    /// The longest random time. Also how long followers vote for nobody else after each heartbeat,
    /// and how long a leader accepts commands without hearing from a majority. Default: 1.2 s.
    pub election_max: Duration,
}

impl Default for RaftTiming {
    fn default() -> Self {
        Self {
            heartbeat: Duration::from_millis(250),
            election_min: Duration::from_millis(600),
            election_max: Duration::from_millis(1_200),
        }
    }
}

impl RaftTiming {
    /// How long the answer to a heartbeat or a request for a vote may take. A later one would renew nothing.
    pub(crate) const fn answer_max(&self) -> Duration {
        self.election_max
    }

    /// How long another node may take to confirm that it leads. It waits for a majority itself.
    pub(crate) fn confirmation_max(&self) -> Duration {
        self.election_max * 2
    }

    /// How long an answer may take that waits for another node's disk.
    pub(crate) fn disk_answer_max(&self) -> Duration {
        self.heartbeat * DISK_HEARTBEATS
    }
}

/// The parts of the machine that a simulation replaces: threads, files and randomness. The default
/// is the real machine.
///
/// A simulation sets [`Workers::Tasks`], a [`Disk`] in memory, [`Random`] numbers from a seed and a
/// clock that follows tokio's, and uses a runtime with one thread and paused time. Then the seed
/// determines everything that an engine does.
#[derive(Clone, Default)]
pub struct Environment {
    /// How the engine's writers run.
    pub workers: Workers,
    /// The disk. Default: real files in the engine's folder.
    pub disk: Option<Arc<dyn Disk>>,
    /// The source of random election timeouts. Default: the thread's random numbers.
    pub random: Option<Random>,
    /// Whether the stores check all rows of a tenant after each of its commands, and panic if they do not fit together. Default: no.
    pub asserts_invariants: bool,
}

impl Environment {
    pub(crate) fn storage(&self) -> Storage {
        self.disk
            .clone()
            .map_or_else(Storage::files, Storage::Other)
    }
}

impl fmt::Debug for Environment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Environment")
            .field("workers", &self.workers)
            .field("disk", &self.disk)
            .finish_non_exhaustive()
    }
}

/// Largest key in bytes, including the tenant.
pub const KEY_BYTES_MAX: usize = 128 * 1024;

/// Largest value in bytes.
pub const VALUE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Largest command in bytes. The stores divide a large MQTT payload into several commands.
pub const COMMAND_BYTES_MAX: usize = 16 * 1024 * 1024;
