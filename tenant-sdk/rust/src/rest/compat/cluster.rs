//! The cluster of the data nodes.

use tessera_api_types::{Cluster, ClusterLevelPut, MemberState, MemberStatePut, RangeLeaderPut};

use crate::rest::client::Client;
use crate::rest::error::Error;

/// Older methods. New programs use [`Client::api`].
impl Client {
    /// `GET /v1/platform/cluster`: its members and key ranges.
    pub async fn cluster(&self) -> Result<Cluster, Error> {
        self.api().get_cluster().await
    }

    /// `PUT /v1/platform/cluster/members/{node}/state`: lets a node leave or stay, or removes one that is gone.
    pub async fn set_member_state(&self, node: &str, state: MemberState) -> Result<(), Error> {
        self.api()
            .put_member_state(node, &MemberStatePut { state })
            .await
    }

    /// `PUT /v1/platform/cluster/ranges/{range}/leader`: lets another voter lead a range.
    pub async fn move_leader(&self, range: &str, node: &str) -> Result<(), Error> {
        let leader = RangeLeaderPut {
            node: node.to_owned(),
        };
        self.api().put_range_leader(range, &leader).await
    }

    /// `PUT /v1/platform/cluster/level`: versions that do not know this level cannot be started afterwards.
    pub async fn raise_cluster_level(&self, level: u16) -> Result<(), Error> {
        self.api()
            .put_cluster_level(&ClusterLevelPut { level })
            .await
    }

    /// `DELETE /v1/platform/cluster/key`: the members get a new key, and all join tokens end.
    pub async fn replace_cluster_key(&self) -> Result<(), Error> {
        self.api().replace_cluster_key().await
    }
}
