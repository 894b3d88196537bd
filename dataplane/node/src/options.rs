//! The options of a node.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use tessera_listeners::ListenerOptions;
use tessera_tenancy::{FrameKey, ServerKey};

use crate::cluster::ClusterOptions;
use crate::egress::EgressOptions;
use crate::tenant_settings::SettingsSource;

/// Options of one node process.
#[derive(Debug, Clone)]
pub struct NodeOptions {
    /// Where the node stores everything: identity, log, state, configuration.
    pub data_dir: PathBuf,
    /// Whether a power failure during a write leaves the rest of a physical sector intact.
    pub has_power_loss_protection: bool,
    /// The size of the cache of each state file of the inbox. Those of the other stores and of the log follow from it.
    pub cache_bytes: usize,
    /// Where devices connect.
    pub listeners: Vec<ListenerOptions>,
    /// Each tenant has a server name in this domain: `acme.mqtt.example.com` in `mqtt.example.com`.
    pub device_domain: Option<String>,
    /// What webhooks and the key addresses of token issuers may reach.
    pub egress: EgressOptions,
    /// Who gives tenants limits and settings.
    pub tenant_settings: SettingsSource,
    /// Where `/healthz`, `/readyz` and `/metrics` answer.
    pub admin_listen: SocketAddr,
    /// The control plane, `https://host:port` or `http://host:port`.
    pub control_url: String,
    /// The authorities that the control plane's certificate must come from (PEM). None: those of the system.
    pub control_ca_file: Option<PathBuf>,
    /// The key that pushed frames are signed with.
    pub push_key: FrameKey,
    /// The key under which device secrets are kept.
    pub server_key: ServerKey,
    /// The cluster of several nodes that this one belongs to. `None`: it is alone.
    pub cluster: Option<ClusterOptions>,
    /// Makes a new cluster if the data folder holds none. Without it an empty folder is refused.
    pub init_cluster: bool,
    /// Key ranges that a new cluster starts with, per store kind. Ignored afterwards.
    pub initial_ranges: usize,
    /// How often the node reports what tenants have used.
    pub usage_interval: Duration,
    /// Only tests shorten these.
    pub delays: PolicyDelays,
}

/// Delays on which no promise depends, and for which tests would otherwise wait.
///
/// Leases, elections and the detection of failed nodes are not among them: with shorter ones, a busy machine would fail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PolicyDelays {
    /// How long load balancers have to notice that a node that leaves is not ready.
    pub(crate) leave_notice: Duration,
    /// How often the use of limits is measured. A rate is the average over this time.
    pub(crate) measure_usage_every: Duration,
}

impl PolicyDelays {
    /// The delays of the product.
    pub const DEFAULT: Self = Self {
        leave_notice: Duration::from_secs(10),
        measure_usage_every: Duration::from_secs(5),
    };
    /// The delays of most tests.
    pub const SHORT: Self = Self {
        leave_notice: Duration::from_secs(1),
        measure_usage_every: Duration::from_secs(1),
    };
}

impl NodeOptions {
    /// The default of [`initial_ranges`](Self::initial_ranges): a few busy Raft groups cost less than many quiet
    /// ones.
    pub const INITIAL_RANGES_DEFAULT: usize = 2;

    pub(crate) fn is_ephemeral(&self) -> bool {
        self.cluster
            .as_ref()
            .is_some_and(|cluster| cluster.is_ephemeral)
    }
}
