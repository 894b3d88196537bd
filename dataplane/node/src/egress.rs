//! The client for the addresses that tenants enter: webhooks, and keys of token issuers.

use std::path::PathBuf;
use std::sync::Arc;

use tessera_egress::{AllowedNetworks, HttpsClient, SystemResolver};

use crate::error::NodeError;

/// What the addresses of tenants may reach besides the public internet. The default: nothing.
#[derive(Debug, Clone, Default)]
pub struct EgressOptions {
    /// Private networks that requests may go to.
    pub networks: AllowedNetworks,
    /// Certificate authorities that are trusted besides those of the system (PEM).
    pub ca_file: Option<PathBuf>,
}

impl EgressOptions {
    pub(crate) fn client(&self) -> Result<HttpsClient, NodeError> {
        let mut authorities = Vec::new();
        if let Some(path) = &self.ca_file {
            let file = std::fs::read(path).map_err(|error| self.unusable_ca_file(&error))?;
            authorities =
                tessera_pem::certificates(&file).map_err(|error| self.unusable_ca_file(&error))?;
        }
        let resolver = Arc::new(SystemResolver::default());
        HttpsClient::allowing(resolver, self.networks.clone(), &authorities)
            .map_err(|error| self.unusable_ca_file(&error))
    }

    fn unusable_ca_file(&self, error: &dyn std::error::Error) -> NodeError {
        let path = self.ca_file.clone().unwrap_or_default();
        NodeError::Setup(format!("egress-ca-file {}: {error}", path.display()))
    }
}
