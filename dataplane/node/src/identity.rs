//! Which node this is.

use tessera_cluster::MemberFolder;
use tessera_shard::{IDENTITY_RANDOM_LEN, IdentityError, NodeIdentity};

use crate::cluster::{self, ClusterError};
use crate::error::NodeError;
use crate::options::NodeOptions;
use crate::repair::{note_predecessors, remove_predecessors};

/// The bytes of a new identity that name the cluster are the last ones.
const CLUSTER_AT: usize = IDENTITY_RANDOM_LEN - 16;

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
    let mut random = [0; IDENTITY_RANDOM_LEN];
    getrandom::fill(&mut random).map_err(ClusterError::Random)?;
    if let Some(member) = &options.cluster
        && let Some(join) = &member.join
    {
        let cluster = cluster::join(data_dir, join).await?;
        if !member.is_ephemeral {
            let noted = note_predecessors(data_dir, &member.advertise);
            noted.map_err(|error| NodeError::Setup(format!("{}: {error}", data_dir.display())))?;
        }
        random[CLUSTER_AT..].copy_from_slice(cluster.as_bytes());
    } else if options.init_cluster {
        cluster::forget_joining(data_dir)?;
    } else {
        return Err(NodeError::NotInitialised(data_dir.clone()));
    }
    // Written last: until then the next start does all of this again.
    Ok(NodeIdentity::create(data_dir, random)?)
}
