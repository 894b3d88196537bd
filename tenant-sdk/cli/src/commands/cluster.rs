//! `tessera cluster`: shows a cluster of several data nodes, and gives it orders.

#[cfg(feature = "server")]
mod folder;
mod tables;

use std::num::ParseIntError;
use std::time::{Duration, Instant};

use anyhow::ensure;
use tessera_api_types::{
    Cluster, ClusterLevelPut, MemberState, MemberStatePut, RangeLeaderPut, TenantPlacement,
};
use tessera_sdk::rest::{Api, Call};
use tessera_tenancy::{ClusterRequest, NodeId};

use crate::access::ApiArgs;
use crate::output::{Format, note, print};

/// How often `wait` asks.
const ASK_EVERY: Duration = Duration::from_millis(500);

#[derive(Debug, clap::Args)]
pub(crate) struct ClusterArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Data directory of a cluster node. Talks to the nodes directly, without the control plane.
    #[cfg(feature = "server")]
    #[arg(long, global = true, value_name = "DIR")]
    data_dir: Option<std::path::PathBuf>,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Show node health and what needs attention.
    Status,
    /// List the key ranges, with their leaders and voters.
    Ranges,
    /// Show which nodes host a tenant, and its load on each.
    Placement {
        /// Tenant ID or slug. With `--data-dir`, the ID only.
        tenant: String,
    },
    /// Wait until all nodes respond and all data is in place.
    Wait {
        /// Fail after this time.
        #[arg(long, value_name = "SECONDS", default_value_t = 3_600)]
        timeout: u64,
    },
    /// Drain a node: move its data and devices away, then stop it.
    ///
    /// The node reports not ready at once, so load balancers send devices elsewhere. After 10 seconds it disconnects its
    /// devices, within one minute. It exits when other nodes have all its data. Follow the progress with `tessera cluster
    /// wait`.
    #[command(visible_alias = "drain")]
    Leave {
        /// Node ID.
        node: u64,
    },
    /// Cancel a drain, within 10 seconds.
    Stay {
        /// Node ID.
        node: u64,
    },
    /// Remove a permanently lost node, for example after a disk failure. It cannot rejoin.
    Remove {
        /// Node ID.
        node: u64,
        /// Confirm the command.
        #[arg(long, required = true)]
        yes: bool,
    },
    /// Transfer the leadership of a range to another voter.
    MoveLeader {
        /// Range ID.
        #[arg(value_parser = range_id)]
        range: u64,
        /// Node ID.
        node: u64,
    },
    /// Allow a new version's formats now, instead of a day after the upgrade. You cannot downgrade afterwards.
    RaiseLevel {
        /// The new level.
        level: u16,
        /// Confirm the command.
        #[arg(long, required = true)]
        yes: bool,
    },
    /// Rotate the cluster key and revoke all join tokens. Devices are not affected.
    RotateKey,
    #[cfg(feature = "server")]
    #[command(flatten)]
    InFolder(folder::FolderAction),
}

impl ClusterArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let format = self.api.output;
        match self.action {
            Action::Status => {
                let cluster = self.status().await?;
                print(format, &cluster, || tables::members(&cluster))?;
                if format == Format::Table {
                    tables::advice(&cluster)
                        .iter()
                        .for_each(|advice| note(advice));
                }
                Ok(())
            }
            Action::Ranges => {
                let ranges = self.status().await?.ranges;
                print(format, &ranges, || tables::ranges(&ranges))
            }
            Action::Placement { ref tenant } => {
                let placement = self.placement(tenant).await?;
                print(format, &placement, || tables::placement(&placement))
            }
            Action::Wait { timeout } => self.wait(Duration::from_secs(timeout)).await,
            Action::Leave { node } => self.set_state(NodeId(node), MemberState::Leaving).await,
            Action::Stay { node } => self.set_state(NodeId(node), MemberState::Active).await,
            Action::Remove { node, yes: _ } => {
                self.set_state(NodeId(node), MemberState::Removed).await?;
                note(&format!(
                    "node {node} is removed, and can never rejoin. To replace it, let a node with an empty data directory join. \
                     `tessera cluster wait` returns when the data is copied"
                ));
                Ok(())
            }
            Action::MoveLeader { range, node } => {
                let order = ClusterRequest::MoveLeader {
                    range,
                    node: NodeId(node),
                };
                let (range, node) = (format!("{range:016x}"), node.to_string());
                let leader = RangeLeaderPut { node };
                self.ask(order, |api| api.put_range_leader(&range, &leader))
                    .await
            }
            Action::RaiseLevel { level, yes: _ } => {
                self.ask(ClusterRequest::RaiseLevel { level }, |api| {
                    api.put_cluster_level(&ClusterLevelPut { level })
                })
                .await
            }
            Action::RotateKey => {
                self.ask(ClusterRequest::RotateKey, |api| api.replace_cluster_key())
                    .await
            }
            #[cfg(feature = "server")]
            Action::InFolder(action) => action.run(self.data_dir).await,
        }
    }

    async fn wait(&self, timeout: Duration) -> anyhow::Result<()> {
        let (begun, mut shown) = (Instant::now(), String::new());
        let cluster = loop {
            // An order that was given just before has to reach all members first.
            tokio::time::sleep(ASK_EVERY).await;
            let progress = match self.status().await {
                Ok(cluster) if cluster.is_settled => break cluster,
                Ok(cluster) => tables::progress(&cluster),
                Err(error) if shown.is_empty() => return Err(error),
                // The member that was asked may be the one that leaves.
                Err(error) => format!("{error:#}"),
            };
            ensure!(
                begun.elapsed() < timeout,
                "the cluster is not settled after {timeout:?}: {progress}"
            );
            if progress != shown {
                note(&progress);
                shown = progress;
            }
        };
        let nodes = match cluster.members.iter().any(|member| member.is_dispensable) {
            true => "all nodes with data",
            false => "all nodes",
        };
        note(&format!(
            "settled: {nodes} answer and have caught up, and all data is where it should be"
        ));
        tables::missing_nodes(&cluster).for_each(|advice| note(&advice));
        Ok(())
    }

    async fn status(&self) -> anyhow::Result<Cluster> {
        self.ask(ClusterRequest::Status, |api| api.get_cluster())
            .await
    }

    async fn placement(&self, tenant: &str) -> anyhow::Result<TenantPlacement> {
        #[cfg(feature = "server")]
        if let Some(data_dir) = &self.data_dir {
            let Ok(tenant) = tenant.parse() else {
                anyhow::bail!(
                    "with --data-dir, name the tenant by its id: only the control plane looks up slugs"
                );
            };
            let answer =
                tessera_node::request_cluster(data_dir, ClusterRequest::Placement { tenant })
                    .await?;
            return Ok(serde_json::from_value(answer)?);
        }
        Ok(self
            .api
            .client()?
            .api()
            .get_tenant_placement(tenant)
            .await?)
    }

    async fn set_state(&self, node: NodeId, state: MemberState) -> anyhow::Result<()> {
        self.ask(state.order_for(node), |api| {
            api.put_member_state(&node.to_string(), &MemberStatePut { state })
        })
        .await
    }

    /// Gives the order to the nodes directly if a data folder was named. Otherwise makes the same request of the API.
    async fn ask<T: serde::de::DeserializeOwned + 'static, O>(
        &self,
        #[cfg_attr(
            not(feature = "server"),
            expect(unused_variables, reason = "this request requires the API")
        )]
        order: ClusterRequest,
        by_api: impl FnOnce(Api<'_>) -> Call<T, O>,
    ) -> anyhow::Result<T> {
        #[cfg(feature = "server")]
        if let Some(data_dir) = &self.data_dir {
            return Ok(serde_json::from_value(
                tessera_node::request_cluster(data_dir, order).await?,
            )?);
        }
        Ok(by_api(self.api.client()?.api()).await?)
    }
}

fn range_id(text: &str) -> Result<u64, ParseIntError> {
    u64::from_str_radix(text, 16)
}
