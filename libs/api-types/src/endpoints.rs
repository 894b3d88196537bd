//! Where the devices of a tenant connect.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The addresses for the devices of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Endpoints {
    /// In the order in which the operator has named them. Empty if the operator has named none.
    pub data: Vec<Endpoint>,
}

/// One address for devices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Endpoint {
    /// The whole address, such as `mqtts://acme.mqtt.example.com:8883`.
    pub url: String,
    /// `mqtt`, `mqtts`, `ws` or `wss`.
    pub scheme: String,
    /// A name or an IP address.
    pub host: String,
    /// The TCP port.
    pub port: u16,
    /// With `ws` and `wss`: where messages are published over HTTP, such as `https://acme.mqtt.example.com:8084`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub http_url: Option<String>,
}

impl Endpoints {
    /// These addresses.
    pub const fn new(data: Vec<Endpoint>) -> Self {
        Self { data }
    }
}

impl Endpoint {
    /// With these fields.
    pub const fn new(url: String, scheme: String, host: String, port: u16) -> Self {
        Self {
            url,
            scheme,
            host,
            port,
            http_url: None,
        }
    }
}
