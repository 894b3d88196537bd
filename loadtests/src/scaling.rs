//! Gives clusters of several sizes the same load, and measures what it costs each node.
//!
//! Each command is a [`Load`] with its topologies:
//! - [`cluster_cost`]: many tenants on permanent nodes.
//! - [`steady_load`]: single messages at a fixed rate.
//! - [`spread_tenant`]: one spread tenant on permanent nodes.
//! - [`ephemeral_share`]: the devices of one tenant on ephemeral nodes.
//! - [`fleet`]: 100,000 devices, while nodes are killed.
//!
//! [`nodes`] starts a topology, and reads the figures of its processes.

pub(crate) mod cluster_cost;
pub(crate) mod ephemeral_share;
pub(crate) mod fleet;
mod nodes;
pub(crate) mod spread_tenant;
pub(crate) mod steady_load;

use std::time::Duration;

use serde::Serialize;

use self::nodes::Nodes;
use crate::compare::raise_open_files;
use crate::machines::{self, Machines, Topology};
use crate::report;

const PAYLOAD: &[u8] = &[0; 256];
/// How long an idle cluster is measured. Also long enough for all rows to be written to their files.
const IDLE: Duration = Duration::from_secs(6);

/// What clients do to a new cluster.
trait Load {
    type Figures: Serialize;

    /// `first` has the figures of the first topology, unless this is the first.
    async fn measure(
        &self,
        nodes: &mut Nodes<'_>,
        first: Option<&Self::Figures>,
    ) -> anyhow::Result<Self::Figures>;
}

/// Prints one line of JSON for each topology, and returns the same figures.
async fn run<L: Load>(
    topologies: impl Iterator<Item = Topology>,
    load: &L,
) -> anyhow::Result<Vec<L::Figures>> {
    machines::enter_namespaces().await?;
    raise_open_files()?;
    let mut all = Vec::new();
    for topology in topologies {
        let figures = Machines::with_new(async |machines| {
            let mut nodes = Nodes::start(machines, topology).await?;
            load.measure(&mut nodes, all.first()).await
        })
        .await?;
        report::print_json(&figures);
        all.push(figures);
    }
    Ok(all)
}
