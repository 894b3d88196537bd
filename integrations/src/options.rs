//! What the operator tells a worker.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use tessera_api_types::worker::IntegrationKey;
use tessera_egress::{AllowedNetworks, OutboundProxy};
use tessera_sdk::mqtt::{ConnectOptions, ServerUrl};

use crate::broker::Nodes;
use crate::egress::Egress;

/// The options of a worker.
#[derive(Debug)]
pub struct WorkerOptions {
    /// What the list of workers calls it.
    pub name: String,
    /// The control planes. One that responds is enough.
    pub control_urls: Vec<String>,
    /// The only authorities of their certificates. Without it, those of the system.
    pub control_ca_file: Option<PathBuf>,
    /// Shows the control plane that this is a worker.
    pub key: IntegrationKey,
    /// The nodes' ports for devices. One that responds is enough.
    pub mqtt_urls: Vec<ServerUrl>,
    /// The only authorities of their certificates. Without it, those of the system.
    pub mqtt_ca_file: Option<PathBuf>,
    /// The address for health and metrics.
    pub admin_listen: SocketAddr,
    /// The private networks in which targets may be.
    pub egress_networks: AllowedNetworks,
    /// Further authorities of the targets' certificates.
    pub egress_ca_file: Option<PathBuf>,
    /// The proxy through which public targets are reached.
    pub egress_proxy: Option<OutboundProxy>,
}

/// The certificates of a file.
#[derive(Debug, Default)]
pub(crate) struct Authorities {
    pem: Vec<u8>,
    pub(crate) der: Vec<Vec<u8>>,
}

impl Authorities {
    pub(crate) fn read(option: &str, path: Option<&Path>) -> anyhow::Result<Option<Self>> {
        let Some(path) = path else { return Ok(None) };
        let named = || format!("{option} {}", path.display());
        let pem = std::fs::read(path).with_context(named)?;
        let certificates = tessera_pem::certificates(&pem).with_context(named)?;
        let der = certificates.iter().map(|der| der.to_vec()).collect();
        Ok(Some(Self { pem, der }))
    }
}

impl WorkerOptions {
    pub(crate) fn egress(&self) -> anyhow::Result<Egress> {
        let authorities = Authorities::read("--egress-ca-file", self.egress_ca_file.as_deref())?;
        let (networks, proxy) = (self.egress_networks.clone(), self.egress_proxy.clone());
        Egress::new(networks, &authorities.unwrap_or_default().der, proxy)
            .context("--egress-ca-file")
    }

    pub(crate) fn nodes(&self) -> anyhow::Result<Nodes> {
        let authorities = Authorities::read("--mqtt-ca-file", self.mqtt_ca_file.as_deref())?;
        let nodes = self.mqtt_urls.iter().cloned().map(ConnectOptions::to);
        let nodes = nodes.map(|node| match &authorities {
            Some(authorities) => node.ca_certificate(&authorities.pem),
            None => node,
        });
        Ok(Nodes::new(nodes.collect()))
    }
}
