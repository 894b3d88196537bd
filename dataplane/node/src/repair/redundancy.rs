//! Asks the cluster whether it can do without one member's data.

use std::ops::Deref;
use std::path::Path;

use serde::Deserialize;
pub(super) use tessera_cluster::Obstacle;
use tessera_tenancy::ClusterRequest;

use crate::cluster::request_cluster;

/// The answer of a running cluster.
#[derive(Debug, Deserialize)]
pub(super) struct Redundancy(tessera_cluster::Redundancy);

impl Redundancy {
    pub(super) async fn ask(data_dir: &Path) -> Result<Self, Obstacle> {
        let status = request_cluster(data_dir, ClusterRequest::Status).await;
        serde_json::from_value(status.map_err(Obstacle::no_answer)?).map_err(Obstacle::no_answer)
    }
}

impl Deref for Redundancy {
    type Target = tessera_cluster::Redundancy;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}
