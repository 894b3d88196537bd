//! One process of the data plane: the front end on the stores dist, inbox and retain.
//!
//! # Contents
//! - [`run`]: starts all parts in order, serves until it is told to stop, and stops them in reverse order.
//! - [`NodeOptions`]: what a node is started with.
//! - [`ClusterOptions`]: how a node belongs to a cluster of several nodes.
//!   [`request_cluster`]: how operators see and change it.
//! - `control_plane`: receives the configuration from the control plane, sends it reports, and polls it for requests.
//!   `dispatch`: which part of the node carries out such a request. `event_requests` carries out those about events.
//! - `copies`: an ephemeral node copies the tenants that it needs from the permanent ones, and a permanent node that returns
//!   copies a newer configuration. `config_gate` keeps devices out until then.
//! - `newcomer`: how a node with a join secret joins, and when it may begin a cluster.
//! - `acceptance`: whether the node belongs to its installation, and so may serve devices.
//! - `events`: who gets the events of this node. [`SettingsSource`]: who gives tenants limits and settings.
//!   [`EgressOptions`]: what the webhooks of tenants may reach.
//! - `credential_uses`: reports when credentials were last used.
//! - `eraser`: removes the data of deleted tenants. `unused_data`: finds data of unknown tenants, and removes
//!   routes without a session.
//! - `metering`: keeps what tenants have used on disk until the control plane has it. `usage`: reports what they use of
//!   their limits.
//! - `backup`: writes the data of a tenant into a file for a backup, and loads it from one.
//! - `repair`: a member with damaged data sets it aside, and copies everything from the others.
//! - `disk`: where the configuration is stored. `clock`: where the time of the stores is saved.
//! - `resources`: what the node uses of its processors, memory and disk.
//! - `admin`: `/healthz`, `/readyz`, `/metrics`, `/tenants/{id}`. `figures`: what a tenant has here.
//!
//! # Invariants
//! - A node serves with its last good configuration, however long the control plane or its database is not
//!   available. Only a node that never had a configuration waits for one.
//! - A storage error ends the process: the next start verifies what is on disk.
//! - The node id, the cluster id and a growing incarnation are on disk before anything is served.

mod acceptance;
mod admin;
mod backup;
mod clock;
mod cluster;
mod config_gate;
mod control_plane;
mod copies;
mod credential_uses;
mod data_folder;
mod disk;
mod dispatch;
mod egress;
mod ephemeral;
mod eraser;
mod error;
mod event_requests;
mod events;
mod figures;
mod findings;
mod histogram;
mod identity;
mod load;
mod metering;
mod metrics;
mod newcomer;
mod options;
mod recover;
mod repair;
mod resources;
mod run;
mod salvage;
mod tenant_settings;
mod unused_data;
mod usage;

pub use acceptance::awaited_order;
pub use backup::check_backup_data;
#[cfg(any(test, feature = "fuzzing"))]
pub use backup::fuzzing;
pub use cluster::{
    ClusterError, ClusterLevel, ClusterOptions, JoinOptions, OperatorError, join_token,
    request_cluster,
};
pub use control_plane::ControlPlaneError;
pub use egress::EgressOptions;
pub use error::NodeError;
pub use options::{NodeOptions, PolicyDelays};
pub use recover::{NotAlone, recover_alone};
pub use run::run;
pub use salvage::{
    examine_rows, has_other_members, salvage_format, salvage_identity, salvage_journal,
};
pub use tenant_settings::SettingsSource;
pub use tessera_cluster::{FolderError, JoinToken, KeyError, MemberFolder};
pub use tessera_listeners::{
    Carrier, CertificateFiles, CertificateIssuer, ClientCertificates, IpNet, ListenOn,
    ListenerOptions, OpenError,
};
pub use tessera_settings::WebhookOptions;
pub use tessera_shard::{DamagedFile, Lost, Missing, Recovered, Role, SalvagedJournal, StoreKind};
