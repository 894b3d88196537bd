//! Metrics, in the text format of Prometheus.

use super::client::{Client, Request};
use super::error::Error;
use super::path::PathAndQuery;
use super::resources::TenantClient;

impl TenantClient {
    /// `GET …/metrics`
    pub async fn metrics(&self) -> Result<String, Error> {
        let request = Request::get(self.path(&["metrics"]));
        Ok(self.client.send(request).await?.text())
    }
}

impl Client {
    /// `GET /v1/platform/metrics`
    pub async fn platform_metrics(&self) -> Result<String, Error> {
        let request = Request::get(PathAndQuery::new(&["v1", "platform", "metrics"]));
        Ok(self.send(request).await?.text())
    }
}
