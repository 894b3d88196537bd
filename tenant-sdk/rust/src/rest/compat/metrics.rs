//! Metrics, in the text format of Prometheus.

use super::resources::TenantClient;
use crate::rest::client::Client;
use crate::rest::error::Error;

impl TenantClient {
    /// `GET …/metrics`
    pub async fn metrics(&self) -> Result<String, Error> {
        self.api().get_tenant_metrics(&self.name).text().await
    }
}

/// Older methods. New programs use [`Client::api`].
impl Client {
    /// `GET /v1/platform/metrics`
    pub async fn platform_metrics(&self) -> Result<String, Error> {
        self.api().get_platform_metrics().text().await
    }
}
