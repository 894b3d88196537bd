//! `tessera integrate`: reads its options and starts an integration worker.

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::Context as _;
use tessera_api::OutboundProxy;
use tessera_integrations::WorkerOptions;
use tessera_node::IpNet;
use tessera_sdk::mqtt::ServerUrl;

use crate::node_file::network;
use crate::process::{ProcessArgs, notify_ready, read_key};

/// Run an integration worker.
#[derive(Debug, clap::Args)]
pub struct IntegrateArgs {
    /// URL of a control plane. It needs https:// unless it is on this machine. Repeatable: one that responds is enough.
    #[arg(long, value_name = "URL", default_value = "http://127.0.0.1:7880")]
    control_url: Vec<String>,
    /// CA certificates to trust for an https:// control plane (PEM). Default: the system's.
    #[arg(long, value_name = "FILE")]
    control_ca_file: Option<PathBuf>,
    /// The control plane's integration.key: 64 hexadecimal digits. The first line is used.
    #[arg(long, value_name = "FILE")]
    key_file: PathBuf,
    /// A node's port for devices: mqtt://, mqtts://, ws:// or wss://, then a host and a port. Repeatable: one that responds
    /// is enough.
    #[arg(long, value_name = "URL", default_value = "mqtt://127.0.0.1:1883")]
    mqtt_url: Vec<ServerUrl>,
    /// CA certificates to trust for the nodes (PEM). Default: the system's.
    #[arg(long, value_name = "FILE")]
    mqtt_ca_file: Option<PathBuf>,
    /// The address for /healthz, /readyz and /metrics.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7883")]
    admin_listen: SocketAddr,
    /// Name in the list of workers. Default: the host name.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Allow targets in this private network, such as 10.1.0.0/16, on any port. Every tenant can then have connections
    /// opened there. Repeatable. The control plane needs the same list.
    #[arg(long, value_name = "NETWORK", value_parser = network)]
    egress_allow: Vec<IpNet>,
    /// Additional CA certificates to trust for targets (PEM). The system's stay trusted.
    #[arg(long, value_name = "FILE")]
    egress_ca_file: Option<PathBuf>,
    /// The outbound HTTP proxy through which public targets are reached: `http://HOST:PORT`. With `USER:PASSWORD@` before
    /// the host, use the variable, so that the process list does not show the password.
    #[arg(
        long,
        value_name = "URL",
        env = "TESSERA_EGRESS_PROXY",
        hide_env_values = true
    )]
    egress_proxy: Option<String>,
    #[command(flatten)]
    process: ProcessArgs,
}

impl IntegrateArgs {
    /// Works until a signal ends the process. `version` is that of the program.
    pub async fn run(self, version: &'static str) -> anyhow::Result<()> {
        let (_traces, shutdown) = self.process.begin("tessera-integrate", version)?;
        // clap would repeat a wrong value, with its password.
        let proxy = self
            .egress_proxy
            .as_deref()
            .map(str::parse::<OutboundProxy>);
        let options = WorkerOptions {
            name: self.name.unwrap_or_else(host_name),
            control_urls: self.control_url,
            control_ca_file: self.control_ca_file,
            key: read_key(&self.key_file)?,
            mqtt_urls: self.mqtt_url,
            mqtt_ca_file: self.mqtt_ca_file,
            admin_listen: self.admin_listen,
            egress_networks: self.egress_allow.into_iter().collect(),
            egress_ca_file: self.egress_ca_file,
            egress_proxy: proxy.transpose().context("--egress-proxy")?,
        };
        tessera_integrations::run(options, notify_ready, Box::pin(shutdown)).await
    }
}

fn host_name() -> String {
    let name = std::fs::read_to_string("/proc/sys/kernel/hostname");
    name.as_deref().unwrap_or("worker").trim().to_owned()
}
