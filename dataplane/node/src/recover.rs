//! Lets one node go on when most nodes of its cluster are lost for ever.

use std::path::Path;

use tessera_cluster::{MemberFolder, MembersError};
use tessera_shard::{Lost, RecoverError, Recovered};
use tessera_tenancy::NodeId;

use crate::data_folder::shards_folder;

/// Why a node cannot go on alone.
#[derive(Debug, thiserror::Error)]
pub enum NotAlone {
    /// The node may not start at all. Nothing has changed.
    #[error(transparent)]
    Member(MembersError),
    /// Its data cannot be used. Nothing has changed.
    #[error(transparent)]
    Data(#[from] RecoverError),
    /// The other members were not removed.
    #[error("{0}. Repeat the command before you start the node")]
    Unfinished(MembersError),
}

/// Makes a stopped node the only member of the ranges that have lost their majority. Returns what these may
/// lack, and the lost members: they can never come back.
pub async fn recover_alone(
    data_dir: &Path,
    lost: Lost<'_>,
) -> Result<(Recovered, Vec<NodeId>), NotAlone> {
    let folder = MemberFolder::new(data_dir);
    folder.stored_members().map_err(NotAlone::Member)?;
    let recovered = tessera_shard::recover_alone(&shards_folder(data_dir), lost).await?;
    let removed = folder.remove_lost(|node| match lost {
        Lost::AllOthers => node != recovered.node,
        Lost::Nodes(lost) => node != recovered.node && lost.contains(&node),
    });
    Ok((recovered, removed.map_err(NotAlone::Unfinished)?))
}
