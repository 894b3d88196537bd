//! Removes the member that a machine was before it joined again. It would keep its votes for ever.
//!
//! Only a member that had this address when the node joined counts. Later, another one may have had it before all moved.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tessera_cluster::{MemberFolder, Standing};
use tessera_tenancy::{ClusterRequest, NodeId};
use tracing::warn;

use super::redundancy::{Obstacle, Redundancy};
use crate::cluster::request_cluster;

/// Has one id in each line, until those members are removed.
const FILE: &str = "predecessors";
const ASK_EVERY: Duration = Duration::from_secs(5);

/// Call it when a new node has got the list of members.
pub(crate) fn note_predecessors(data_dir: &Path, address: &str) -> io::Result<()> {
    let mut members = MemberFolder::new(data_dir)
        .stored_members()
        .map_err(io::Error::other)?;
    members.retain(|(_, one)| one.record.address == address && one.standing != Standing::Removed);
    if members.is_empty() {
        return Ok(());
    }
    let lines = Vec::from_iter(members.iter().map(|(node, _)| node.0.to_string()));
    std::fs::write(data_dir.join(FILE), lines.join("\n"))?;
    std::fs::File::open(data_dir.join(FILE))?.sync_all()
}

/// Tries it once before it returns, so that usually no ranges are placed on both members. Then it goes on in the background.
pub(crate) async fn remove_predecessors(data_dir: PathBuf, address: String) {
    if let Err(obstacle) = remove(&data_dir, &address).await {
        warn!(%obstacle, "a former member has this node's address, and cannot be removed now");
        tokio::spawn(async move {
            while remove(&data_dir, &address).await.is_err() {
                tokio::time::sleep(ASK_EVERY).await;
            }
        });
    }
}

async fn remove(data_dir: &Path, address: &str) -> Result<(), Obstacle> {
    let Ok(text) = std::fs::read_to_string(data_dir.join(FILE)) else {
        return Ok(());
    };
    for node in text.lines().flat_map(str::parse).map(NodeId) {
        match Redundancy::ask(data_dir).await?.may_replace(node, address) {
            Err(obstacle) if obstacle.is_final() => continue,
            checked => checked?,
        }
        let removed = request_cluster(data_dir, ClusterRequest::Remove { node }).await;
        removed.map_err(Obstacle::no_answer)?;
        warn!(%node, "this node replaces the former member with its address, which is removed");
    }
    std::fs::remove_file(data_dir.join(FILE)).map_err(Obstacle::files)
}
