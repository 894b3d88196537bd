//! The cluster of the data nodes.

use tessera_api_types::{Cluster, ClusterLevelPut, MemberState, MemberStatePut, RangeLeaderPut};

use super::client::{Client, Request};
use super::error::Error;
use super::path::PathAndQuery;

impl Client {
    /// `GET /v1/platform/cluster`: its members and key ranges.
    pub async fn cluster(&self) -> Result<Cluster, Error> {
        self.send(Request::get(path(&[]))).await?.json()
    }

    /// `PUT /v1/platform/cluster/members/{node}/state`: lets a node leave or stay, or removes one that is gone.
    pub async fn set_member_state(&self, node: &str, state: MemberState) -> Result<(), Error> {
        let request = Request::put(path(&["members", node, "state"]));
        self.send(request.json(&MemberStatePut { state })?)
            .await
            .map(drop)
    }

    /// `PUT /v1/platform/cluster/ranges/{range}/leader`: lets another voter lead a range.
    pub async fn move_leader(&self, range: &str, node: &str) -> Result<(), Error> {
        let (request, node) = (
            Request::put(path(&["ranges", range, "leader"])),
            node.to_owned(),
        );
        self.send(request.json(&RangeLeaderPut { node })?)
            .await
            .map(drop)
    }

    /// `PUT /v1/platform/cluster/level`: versions that do not know this level cannot be started afterwards.
    pub async fn raise_cluster_level(&self, level: u16) -> Result<(), Error> {
        let request = Request::put(path(&["level"]));
        self.send(request.json(&ClusterLevelPut { level })?)
            .await
            .map(drop)
    }

    /// `DELETE /v1/platform/cluster/key`: the members get a new key, and all join tokens end.
    pub async fn replace_cluster_key(&self) -> Result<(), Error> {
        self.send(Request::delete(path(&["key"]))).await.map(drop)
    }
}

fn path(rest: &[&str]) -> PathAndQuery {
    PathAndQuery::new(&[&["v1", "platform", "cluster"], rest].concat())
}
