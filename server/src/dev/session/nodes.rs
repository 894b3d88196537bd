//! Starts the data nodes. The first one begins the cluster, and the others join it.

use std::fs;

use anyhow::Context as _;
use tessera_node::{JoinToken, MemberFolder};

use super::super::launch::{Ports, admin_url};
use super::super::private_file;
use super::super::process::Role;
use super::{Session, probe};

/// How long a new node may take to join.
const TOKEN_LASTS: std::time::Duration = std::time::Duration::from_mins(10);

impl Session<'_> {
    /// Starts the first node, and those that have joined it before: it may need them to become ready.
    pub(super) fn start_nodes(&mut self, ports: Ports) -> anyhow::Result<()> {
        let program = self.launch(ports).node(probe(&admin_url(ports.admin))?);
        self.supervise(program);
        self.start_further_nodes(ports)
    }

    /// Starts the nodes that have never joined, and waits until all are ready.
    pub(super) async fn join_nodes(&mut self, ports: Ports) -> anyhow::Result<()> {
        let node = self.folder.path(Role::Node.to_string());
        if let Some(keys) = MemberFolder::new(&node).keys()? {
            let token = JoinToken::new(keys.used(), TOKEN_LASTS)?;
            let file = self.launch(ports).join_token_file();
            private_file::replace(&file, token.to_string().as_bytes())
                .context("writing the join token")?;
            self.start_further_nodes(ports)?;
            for role in self.node_roles() {
                self.until_ready(role).await?;
            }
            fs::remove_file(file).context("removing the join token")?;
        }
        Ok(())
    }

    /// The nodes, the first one first.
    pub(super) fn node_roles(&self) -> impl Iterator<Item = Role> + use<> {
        let further = (2..).map(Role::FurtherNode);
        std::iter::once(Role::Node).chain(further.take(self.state.further_nodes.len()))
    }

    pub(super) fn admin_urls(&self, ports: Ports) -> Vec<String> {
        let further = self.state.further_nodes.iter().map(|ports| ports.admin);
        std::iter::once(ports.admin)
            .chain(further)
            .map(admin_url)
            .collect()
    }

    pub(super) fn further_mqtt_ports(&self) -> Vec<u16> {
        let further = &self.state.further_nodes;
        further.iter().map(|ports| ports.mqtt).collect()
    }

    /// The port for WebSocket of each node, the first node first.
    pub(super) fn ws_ports(&self) -> Vec<u16> {
        let further = self.state.further_nodes.iter().map(|ports| ports.ws);
        self.state.ws_port.into_iter().chain(further).collect()
    }

    /// Starts those that do not run yet. A new node needs the join token.
    fn start_further_nodes(&mut self, ports: Ports) -> anyhow::Result<()> {
        let has_token = self.launch(ports).join_token_file().exists();
        for (number, its_ports) in (2..).zip(self.state.further_nodes.clone()) {
            let role = Role::FurtherNode(number);
            let data = self.folder.path(role.to_string());
            if self.tasks.contains_key(&role) || !(has_token || data.join("identity").exists()) {
                continue;
            }
            let probe = probe(&admin_url(its_ports.admin))?;
            let program = self.launch(ports).further_node(number, its_ports, probe);
            self.supervise(program);
        }
        Ok(())
    }
}
