//! Which cluster a backup is of, and the order that a new one takes the place of a lost one.

use anyhow::{Context as _, bail, ensure};
use serde::{Deserialize, Serialize};
use tessera_domain::backup_call::{BackupCall, BackupNodes};
use tessera_domain::roster::{ClusterOrder, Clusters, REPLACED_AFTER};
use tessera_sdk::rest::Client;
use tessera_tenancy::{ClusterId, TenantId, TimelineId};
use tokio::time::{Instant, sleep};

use super::calls::{Calls, PATIENCE, PAUSE, holder};
use crate::output::note;

pub(super) const NOT_ALLOWED: &str =
    "a backup needs the operator's key; customers get their data with `tessera tenant export`";

/// Where a backup is from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Origin {
    pub(super) database: TimelineId,
    /// `None`: the installation has had no node yet.
    pub(super) cluster: Option<ClusterId>,
}

/// Refuses while no cluster has the tenants' data. `None`: the control plane is of 0.5.0, and does not tell.
pub(super) async fn origin_of_backup(calls: &Calls) -> anyhow::Result<Option<Origin>> {
    let clusters = match calls.call_if_known::<Clusters>(BackupCall::Clusters).await {
        Err(error) if error.status() == Some(403) => return Err(error).context(NOT_ALLOWED),
        clusters => clusters?,
    };
    let Some(clusters) = clusters else {
        return Ok(None);
    };
    expect_serving(&clusters).context("no backup was made")?;
    Ok(Some(Origin {
        database: clusters.timeline,
        cluster: clusters.accepted.map(|accepted| accepted.cluster),
    }))
}

/// Refuses while a new cluster waits for an operator.
pub(super) fn expect_serving(clusters: &Clusters) -> anyhow::Result<()> {
    let awaits_restore = clusters.accepted.is_some_and(|one| one.awaits_restore);
    ensure!(
        !awaits_restore && !clusters.is_replaceable,
        "the cluster that had the data is gone, and a new one waits: run `tessera restore node`, or \
         `tessera platform accept-cluster` to go on without that data"
    );
    Ok(())
}

/// Returns when the accepted cluster has a node for this tenant. If that cluster is lost, the one that waits takes its place.
pub(super) async fn prepare_for_restore(calls: &Calls, tenant: TenantId) -> anyhow::Result<()> {
    let since = Instant::now();
    while let Some(clusters) = calls
        .call_if_known::<Clusters>(BackupCall::Clusters)
        .await?
    {
        if clusters.is_replaceable {
            let cluster = only_waiting(&clusters)?;
            let order = ClusterOrder {
                cluster,
                awaits_restore: true,
            };
            calls.call::<()>(BackupCall::AcceptCluster(order)).await?;
            note(&format!(
                "the cluster {cluster} takes the place of the lost one, and serves when the restore has ended"
            ));
        }
        let nodes = calls.call::<BackupNodes>(BackupCall::Nodes(tenant)).await;
        if nodes.is_ok_and(|nodes| holder(&nodes, None).is_some()) {
            break;
        }
        ensure!(
            since.elapsed() < PATIENCE,
            "no node can take the data, and nothing was changed. If the former cluster is lost, stop all its nodes, also \
             ephemeral ones, and start a new one. `tessera platform nodes` lists them"
        );
        sleep(PAUSE).await;
    }
    Ok(())
}

/// `tessera platform accept-cluster`
pub(crate) async fn accept_cluster(
    client: Client,
    named: Option<ClusterId>,
) -> anyhow::Result<ClusterId> {
    let (calls, since) = (Calls::new(client), Instant::now());
    loop {
        let clusters: Clusters = calls.call(BackupCall::Clusters).await?;
        let awaiting = clusters.accepted.filter(|one| one.awaits_restore);
        let awaiting = awaiting.map(|one| one.cluster);
        let cluster = named
            .or(awaiting)
            .map_or_else(|| only_waiting(&clusters), Ok)?;
        // Only time shows that the former cluster is silent.
        let is_decided = clusters.is_replaceable
            || !clusters.waiting.contains(&cluster)
            || awaiting == Some(cluster);
        if is_decided || since.elapsed() >= 2 * REPLACED_AFTER {
            let order = ClusterOrder {
                cluster,
                awaits_restore: false,
            };
            calls.call::<()>(BackupCall::AcceptCluster(order)).await?;
            return Ok(cluster);
        }
        sleep(PAUSE).await;
    }
}

fn only_waiting(clusters: &Clusters) -> anyhow::Result<ClusterId> {
    match Vec::from_iter(&clusters.waiting)[..] {
        [only] => Ok(*only),
        [] => bail!("no cluster waits to be accepted: `tessera platform nodes` lists the nodes"),
        ref several => {
            let names = Vec::from_iter(several.iter().map(ToString::to_string)).join(", ");
            bail!(
                "several clusters wait to be accepted, and nothing was changed: stop all but one of {names}"
            )
        }
    }
}
