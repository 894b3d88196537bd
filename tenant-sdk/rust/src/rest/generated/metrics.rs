//! The operations with the tag `metrics`.

// Written by tenant-sdk/generate. Do not edit.

use crate::rest::api::Api;
use crate::rest::download::Download;
use crate::rest::path::PathAndQuery;

impl Api<'_> {
    /// Gets the metrics of this control plane, and what all tenants have stored, in the text format of Prometheus.
    ///
    /// `GET /v1/platform/metrics`
    pub fn get_platform_metrics(self) -> Download<GetPlatformMetrics> {
        let path = PathAndQuery::new(&["v1", "platform", "metrics"]);
        Download::new(self.client, path)
    }

    /// Gets a tenant's metrics, in the text format of Prometheus.
    ///
    /// For each quota: its limit, what is used of it, and how often it was exceeded. Nodes report changes at least once a
    /// minute. With the scope `tenants:read`, also the state and the backlog of each integration.
    ///
    /// `GET /v1/tenants/{tenant}/metrics`
    ///
    /// - `tenant`: Its id or slug.
    pub fn get_tenant_metrics(self, tenant: &str) -> Download<GetTenantMetrics> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "metrics"]);
        Download::new(self.client, path)
    }
}

/// The operation [`Api::get_platform_metrics`].
#[derive(Debug)]
pub enum GetPlatformMetrics {}

/// The operation [`Api::get_tenant_metrics`].
#[derive(Debug)]
pub enum GetTenantMetrics {}
