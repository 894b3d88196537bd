//! Where the devices of a tenant connect.

use tessera_api_types::Endpoints;

use super::resources::TenantClient;
use crate::rest::error::Error;

impl TenantClient {
    /// `GET …/endpoints`
    pub async fn endpoints(&self) -> Result<Endpoints, Error> {
        self.api().get_endpoints(&self.name).await
    }
}
