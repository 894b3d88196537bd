//! Which node this is.

use tessera_cluster::MemberFolder;
use tessera_shard::{IdentityError, NodeIdentity};

use crate::cluster::{self, ClusterError};
use crate::control_plane::{ControlPlane, Endpoint};
use crate::error::NodeError;
use crate::newcomer::Newcomer;
use crate::options::NodeOptions;
use crate::repair::{note_predecessors, remove_predecessors};

/// Returns the identity, unless another process has it. The members that this machine was before are removed.
pub(crate) async fn open(options: &NodeOptions) -> Result<NodeIdentity, NodeError> {
    let identity = read_or_create(options).await?;
    if let Some(member) = &options.cluster {
        // Before this run is announced, which would end the original.
        if let Some(address) = MemberFolder::new(&options.data_dir)
            .running_original(identity.node)
            .await
        {
            return Err(ClusterError::RunsAlready(address).into());
        }
        remove_predecessors(options.data_dir.clone(), member.advertise.clone()).await;
    }
    Ok(identity)
}

/// With an empty data folder, founds a cluster or joins one.
async fn read_or_create(options: &NodeOptions) -> Result<NodeIdentity, NodeError> {
    let data_dir = &options.data_dir;
    match NodeIdentity::open(data_dir) {
        Err(IdentityError::Missing { .. }) => {}
        opened => return Ok(opened?),
    }
    let joined = if let Some(member) = &options.cluster
        && let Some(join) = &member.join
    {
        let cluster = match &member.join_secret_file {
            Some(secret_file) => {
                let newcomer = Newcomer {
                    data_dir,
                    member,
                    join,
                    secret_file,
                    control_plane: control_plane(options)?,
                };
                newcomer.join_or_begin().await?
            }
            None => Some(cluster::join(data_dir, join).await?),
        };
        if cluster.is_some() {
            cluster::check_may_join(data_dir)?;
        }
        if cluster.is_some() && !member.is_ephemeral {
            let noted = note_predecessors(data_dir, &member.advertise);
            noted.map_err(|error| NodeError::Setup(format!("{}: {error}", data_dir.display())))?;
        }
        cluster
    } else if options.init_cluster {
        cluster::forget_joining(data_dir)?;
        None
    } else {
        return Err(NodeError::NotInitialised(data_dir.clone()));
    };
    // Written last: until then the next start does all of this again.
    Ok(cluster::create_identity(data_dir, joined)?)
}

/// The control plane that this node belongs to.
pub(crate) fn control_plane(options: &NodeOptions) -> Result<ControlPlane, NodeError> {
    let endpoint = Endpoint::new(&options.control_url, options.control_ca_file.as_deref())?;
    ControlPlane::new(endpoint, options.push_key.clone())
        .map_err(|error| NodeError::Setup(error.to_string()))
}
