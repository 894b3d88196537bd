//! The operations with the tag `cluster`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::Call;
use crate::rest::client::Response;
use crate::rest::path::PathAndQuery;
use crate::types;

impl Api<'_> {
    /// Gets the members of the cluster and its key ranges, with leaders, lag and disks.
    ///
    /// This also shows how far an order is. 404 if the node of this installation is alone.
    ///
    /// `GET /v1/platform/cluster`
    pub fn get_cluster(self) -> Call<types::Cluster, GetCluster> {
        let path = PathAndQuery::new(&["v1", "platform", "cluster"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }

    /// Discards the key with which nodes prove that they belong to the cluster, and all join tokens.
    ///
    /// The members agree on a new key first, so devices notice nothing. All members must answer, except dispensable ones,
    /// which are removed.
    ///
    /// `DELETE /v1/platform/cluster/key`
    pub fn replace_cluster_key(self) -> Call<(), ReplaceClusterKey> {
        let path = PathAndQuery::new(&["v1", "platform", "cluster", "key"]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Raises the level of the cluster. Versions that do not know this level cannot be started any more.
    ///
    /// `PUT /v1/platform/cluster/level`
    pub fn put_cluster_level(self, body: &types::ClusterLevelPut) -> Call<(), PutClusterLevel> {
        let path = PathAndQuery::new(&["v1", "platform", "cluster", "level"]);
        Call::new(self.client, Method::PUT, path, |_| Ok(())).body(body)
    }

    /// Lets a node leave the cluster, takes that back, or removes a node that is gone for ever.
    ///
    /// `leaving` is refused if too few nodes would be left, and can be taken back with `active` for 10 seconds. `removed`
    /// is refused while the node answers.
    ///
    /// `PUT /v1/platform/cluster/members/{node}/state`
    ///
    /// - `node`: Its id.
    pub fn put_member_state(
        self,
        node: &str,
        body: &types::MemberStatePut,
    ) -> Call<(), PutMemberState> {
        let path = PathAndQuery::new(&["v1", "platform", "cluster", "members", node, "state"]);
        Call::new(self.client, Method::PUT, path, |_| Ok(())).body(body)
    }

    /// Lets another voter lead a range. It stays the leader while it runs and its disk is well.
    ///
    /// `PUT /v1/platform/cluster/ranges/{range}/leader`
    ///
    /// - `range`: Its id.
    pub fn put_range_leader(
        self,
        range: &str,
        body: &types::RangeLeaderPut,
    ) -> Call<(), PutRangeLeader> {
        let path = PathAndQuery::new(&["v1", "platform", "cluster", "ranges", range, "leader"]);
        Call::new(self.client, Method::PUT, path, |_| Ok(())).body(body)
    }

    /// Gets the nodes and ranges that have a tenant, and its load on each node.
    ///
    /// It takes a second, in which the nodes count the tenant's messages. 404 if the node of this installation is alone.
    ///
    /// `GET /v1/platform/tenants/{tenant}/placement`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_tenant_placement(
        self,
        tenant: &str,
    ) -> Call<types::TenantPlacement, GetTenantPlacement> {
        let path = PathAndQuery::new(&["v1", "platform", "tenants", tenant, "placement"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }
}

/// The operation [`Api::get_cluster`].
#[derive(Debug)]
pub enum GetCluster {}

/// The operation [`Api::replace_cluster_key`].
#[derive(Debug)]
pub enum ReplaceClusterKey {}

/// The operation [`Api::put_cluster_level`].
#[derive(Debug)]
pub enum PutClusterLevel {}

/// The operation [`Api::put_member_state`].
#[derive(Debug)]
pub enum PutMemberState {}

/// The operation [`Api::put_range_leader`].
#[derive(Debug)]
pub enum PutRangeLeader {}

/// The operation [`Api::get_tenant_placement`].
#[derive(Debug)]
pub enum GetTenantPlacement {}
