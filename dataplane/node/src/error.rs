//! Why a node does not serve.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use tessera_listeners::OpenError;
use tessera_shard::IdentityError;

use crate::cluster::ClusterError;
use crate::control_plane::ControlPlaneError;

/// Why a node did not start, or stopped.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    /// The data folder is empty, and nothing says which cluster the node belongs to.
    #[error(
        "{} holds no node; start with --init-cluster to begin a new cluster, or with --join to join one",
        .0.display()
    )]
    NotInitialised(PathBuf),
    /// The node could not become a member of its cluster, or is none any more.
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    /// The node's identity could not be made or read.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The shard engine or a store could not be opened.
    #[error("stores not opened: {0}")]
    Open(String),
    /// A port could not be opened.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// Which.
        address: SocketAddr,
        /// Why.
        source: io::Error,
    },
    /// Storage or Raft failed while the node served; the next start verifies what is on disk.
    #[error("the node failed and has to be started again: {during}: {error}")]
    Fenced {
        /// What was being done.
        during: &'static str,
        /// The error's text.
        error: String,
    },
    /// Stored data is damaged, and no other member has a copy.
    #[error(
        "{0}. No other node has a copy: see \"Damaged data\" in the troubleshooting guide, and `tessera salvage --help`"
    )]
    Damaged(String),
    /// A member with damaged data goes on with its repair at its next start, which needs a new process.
    #[error("the node has to be started again, to repair its data")]
    MustRestart,
    /// The configuration could not be written to disk. The next start reads the last one that was.
    #[error("the configuration's disk failed")]
    ConfigDisk,
    /// A port for devices could not be opened.
    #[error(transparent)]
    Listener(#[from] OpenError),
    /// The control plane's address cannot be used.
    #[error(transparent)]
    ControlPlane(#[from] ControlPlaneError),
    /// Something else that the node needs is not available.
    #[error("{0}")]
    Setup(String),
}
