//! Where the devices of a tenant connect.

use tessera_api_types::Endpoints;

use super::client::Request;
use super::error::Error;
use super::resources::TenantClient;

impl TenantClient {
    /// `GET …/endpoints`
    pub async fn endpoints(&self) -> Result<Endpoints, Error> {
        let request = Request::get(self.path(&["endpoints"]));
        self.client.send(request).await?.json()
    }
}
