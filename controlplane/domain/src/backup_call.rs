//! What `tessera backup` and `tessera restore` ask of the control plane. Each call is short and may be repeated.
//!
//! ```text
//! restore:  Plan ─> (the node gets the data and checks it) ─> Begin ─> Clear… ─> SetTenant ─> AddCredentials…
//!                                                               └─ only the data ─> (the node loads it) <─┘
//!                                                                                          └─> Finish ─> End
//! ```
//! `SaveSmall` and `RestoreSmall` do all steps but the last for several small tenants at once.
//!
//! `tessera tenant spread` uses the same nodes' work for its **conversion**:
//! ```text
//! BeginConversion ─> (the nodes copy the data to a new id) ─> Switch ─> MoveCredentials…
//! ```

use serde::{Deserialize, Serialize};
use tessera_tenancy::backup::{BackupNode, BackupRequest, Checksum, ExportedFile};
use tessera_tenancy::{AttemptId, BackupId, NodeId, TenantId};

use crate::backup::{CredentialPage, CredentialsAfter, SavedTenant, SmallConfig};
use crate::roster::ClusterOrder;

/// Small tenants of one call. Other changes of the configuration wait while theirs are committed.
pub const SMALL_TENANTS_MAX: usize = 32;

/// One call. Those that name no answer are answered with null.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BackupCall {
    /// Reads the [`Clusters`](crate::roster::Clusters).
    Clusters,
    /// Makes a cluster the one that serves the tenants.
    AcceptCluster(ClusterOrder),
    /// What the nodes can do for a tenant, which need not exist: [`BackupNodes`].
    Nodes(TenantId),
    /// Forwards a request to a node, and its [`BackupResponse`](tessera_tenancy::backup::BackupResponse) back.
    #[serde(rename = "order")]
    Forward(TenantId, NodeId, BackupRequest),
    /// Reads a [`SavedTenant`]; null if there is no such tenant.
    ReadTenant(TenantId),
    /// Reads a [`CredentialPage`].
    ReadCredentials(TenantId, CredentialsAfter),
    /// Reads those of the tenants that are small and on this node: a list of [`SmallTenant`].
    SaveSmall(BackupId, NodeId, Vec<TenantId>),
    /// Restores the data of small tenants. The answer lists those that are finished.
    RestoreSmall(SmallRestore),
    /// A backup of all nodes is finished.
    Taken {
        /// The moment of its oldest data, in Unix milliseconds. `None`: it has no tenant.
        oldest_ms: Option<u64>,
    },
    /// Finds the [`RestoreTarget`], and changes nothing.
    Plan(Box<Restore>),
    /// Suspends the tenant, or creates it suspended. The answer is the [`Attempt`]: the former one, if backup and node
    /// are the same.
    Begin(Box<Restore>, NodeId),
    /// Deletes some of the tenant's credentials. The answer says whether there are more.
    Clear(Attempt),
    /// Replaces all of the tenant but its credentials.
    SetTenant(Attempt, Box<SavedTenant>),
    /// Adds credentials.
    AddCredentials(Attempt, CredentialPage),
    /// Empties the queues of the next clients, through this node. The answer is where to go on; null at the end.
    EmptyQueues(Attempt, NodeId, QueueCursor),
    /// Ends the suspension. Until `End`, the tenant is not restored from this backup again.
    Finish(Attempt),
    /// All tenants of the command are finished, so a cluster that has awaited this serves. Returns when the nodes know the tenants.
    End(BackupId, RestoreScope),
    /// Tries a login and reads a stored message of a tenant: a [`Trial`].
    Try(TenantId),
    /// Suspends an ordinary tenant, and deletes the copy of an earlier attempt. The answer is the [`Conversion`].
    BeginConversion(TenantId),
    /// The copy is complete: gives the tenant its id, and has the original data erased.
    Switch(Conversion),
    /// Moves some credentials to the tenant that has switched to this id, or ends its suspension if none is left. The answer
    /// says whether there is more to do.
    MoveCredentials(TenantId),
}

/// An attempt to convert an ordinary tenant into a spread one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conversion {
    /// The id of the ordinary tenant.
    pub from: TenantId,
    /// The id of the spread one. Each attempt has its own, so none can disturb another.
    pub to: TenantId,
    /// Names the export of the data. All attempts share it, because the tenant stays suspended between them.
    pub backup: BackupId,
}

/// A place among the queues of a tenant. By default, their beginning.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueCursor {
    /// As a node has named it.
    pub after: Option<String>,
}

/// What a node has made of a restored tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trial {
    /// The login of a credential that exists only for this.
    pub login: TrialLogin,
    /// Whether it has read a retained or queued message.
    pub has_read_message: bool,
}

/// The outcome of that login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TrialLogin {
    /// The node has accepted it.
    Accepted,
    /// The node has refused it, for this reason.
    Refused(String),
    /// The tenant is suspended, or can have no further credential.
    NotTried,
}

/// The nodes that have answered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupNodes {
    /// The fingerprints of the server keys that the control plane accepts.
    pub server_keys: Vec<Checksum>,
    /// By id.
    pub nodes: Vec<(NodeId, BackupNode)>,
    /// How many live nodes have not answered.
    pub nodes_missing: u32,
}

/// All that a backup has of a small tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SmallTenant {
    /// Its configuration, which was read after its data.
    pub config: SmallConfig,
    /// What its data has.
    pub file: ExportedFile,
    /// Its data.
    pub base64: String,
}

/// A part of a restore with [`RestoreScope::Node`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SmallRestore {
    /// From which backup.
    pub backup: BackupId,
    /// The node that loads the data.
    pub node: NodeId,
    /// At most [`SMALL_TENANTS_MAX`].
    pub tenants: Vec<SmallData>,
    /// The queues of their clients are emptied.
    #[serde(default)]
    pub without_queues: bool,
}

/// The data of a small tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SmallData {
    /// Whose it is.
    pub tenant: TenantId,
    /// Its checksum.
    pub file: Checksum,
    /// Its bytes.
    pub base64: String,
}

/// The restore of one tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restore {
    /// From which backup.
    pub backup: BackupId,
    /// By which command.
    pub scope: RestoreScope,
    /// The tenant as the backup has it.
    pub tenant: SavedTenant,
}

/// What a command restores.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RestoreScope {
    /// The configuration and the data of one tenant.
    Tenant,
    /// The data of one tenant.
    TenantData,
    /// The data of all tenants.
    Node,
}

impl RestoreScope {
    /// All of them.
    pub const ALL: [Self; 3] = [Self::Tenant, Self::TenantData, Self::Node];

    /// The name in the database.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Tenant => "tenant",
            Self::TenantData => "tenant_data",
            Self::Node => "node",
        }
    }
}

/// Which tenant of this installation a restore is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RestoreTarget {
    /// None: it does not exist, and data alone makes no tenant.
    Missing,
    /// This one, which is created if it does not exist.
    New(TenantId),
    /// This one. An interrupted command has begun it through this node.
    Begun(TenantId, NodeId),
    /// This one. An interrupted command has finished it.
    Finished(TenantId),
}

/// A restore that has begun.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    /// Which tenant.
    pub tenant: TenantId,
    /// Calls with the id of a former attempt are refused.
    pub id: AttemptId,
}
