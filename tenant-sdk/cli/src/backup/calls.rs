//! Calls the control plane, and through it the nodes. Waits while they cannot go on for a moment.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context as _, bail};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde::de::DeserializeOwned;
use tessera_api_types::{ClusterMember, ErrorCode};
use tessera_domain::backup_call::{BackupCall, BackupNodes};
use tessera_sdk::rest::{Client, Error};
use tessera_tenancy::backup::{BackupRequest, BackupResponse, Checksum};
use tessera_tenancy::{NodeId, TenantId};
use tokio::time::{Instant, sleep};

/// How long to wait for nodes: longer than an election or a restart takes.
pub(super) const PATIENCE: Duration = Duration::from_mins(1);
/// Pause before asking again.
pub(super) const PAUSE: Duration = Duration::from_millis(100);

/// Sends the requests of a backup or restore to the control plane, and repeats those that fail for a moment.
#[derive(Debug)]
pub(super) struct Calls {
    pub(super) client: Client,
    /// A wait has lasted for all of [`PATIENCE`]. Thousands of further tenants may be on the same nodes.
    has_waited_in_vain: AtomicBool,
}

/// The nodes cannot do it for this tenant. They may still do it for others.
#[derive(Debug)]
pub(super) struct TenantFailure(pub(super) String);

impl fmt::Display for TenantFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for TenantFailure {}

impl Calls {
    pub(super) const fn new(client: Client) -> Self {
        Self {
            client,
            has_waited_in_vain: AtomicBool::new(false),
        }
    }

    fn has_waited_enough(&self, since: Instant) -> bool {
        let is_over = since.elapsed() >= PATIENCE;
        self.has_waited_in_vain.fetch_or(is_over, Ordering::Relaxed) || is_over
    }

    pub(super) async fn call<T: DeserializeOwned>(&self, call: BackupCall) -> Result<T, Error> {
        self.client.backup_call(&call).await
    }

    /// `None`: the control plane is of the former release, and does not know the call.
    pub(super) async fn call_if_known<T: DeserializeOwned>(
        &self,
        call: BackupCall,
    ) -> Result<Option<T>, Error> {
        match self.call(call).await {
            Err(error) if error.code() == Some(ErrorCode::MalformedJson) => Ok(None),
            answer => answer.map(Some),
        }
    }

    /// The members of the cluster, with the removed ones. A node that is alone is none.
    pub(super) async fn members(&self) -> Result<Vec<ClusterMember>, Error> {
        match self.client.api().get_cluster().await {
            Err(error) if error.status() == Some(404) => Ok(Vec::new()),
            cluster => Ok(cluster?.members),
        }
    }

    /// What the nodes can do for a tenant, as soon as `choose` finds what it needs in that.
    pub(super) async fn nodes<T>(
        &self,
        tenant: TenantId,
        choose: impl Fn(&BackupNodes) -> Option<T>,
    ) -> anyhow::Result<(T, BackupNodes)> {
        let since = Instant::now();
        loop {
            match self.call::<BackupNodes>(BackupCall::Nodes(tenant)).await {
                Ok(nodes) => match choose(&nodes) {
                    Some(chosen) => return Ok((chosen, nodes)),
                    None if self.has_waited_enough(since) => {
                        let reason =
                            "a required node is not responding: see `tessera platform nodes`";
                        bail!(TenantFailure(reason.to_owned()));
                    }
                    None => {}
                },
                Err(error) if error.status() == Some(503) && since.elapsed() < PATIENCE => {}
                Err(error) => return Err(error.into()),
            }
            sleep(PAUSE).await;
        }
    }

    /// A node for small tenants whose ids follow each other, so that most have the same nodes, and the server keys of the control
    /// plane. `None`: no node that may be used has the first tenant and knows the requests.
    pub(super) async fn node_for_small(
        &self,
        tenants: &[TenantId],
        only: Option<NodeId>,
    ) -> Option<(NodeId, Vec<Checksum>)> {
        let found: BackupNodes = self.call(BackupCall::Nodes(*tenants.first()?)).await.ok()?;
        let mut able = found.nodes.iter().filter(|(_, node)| node.has_tenant);
        let (node, _) = able.find(|(id, _)| only.is_none_or(|only| only == *id))?;
        Some((*node, found.server_keys))
    }

    /// Forwards a request to a node, and repeats it until it is finished.
    pub(super) async fn forward(
        &self,
        (tenant, node): (TenantId, NodeId),
        request: BackupRequest,
    ) -> anyhow::Result<BackupResponse> {
        let mut delayed_since = None;
        loop {
            let response = self
                .call(BackupCall::Forward(tenant, node, request.clone()))
                .await;
            let response: BackupResponse =
                response.with_context(|| format!("asking node {node}"))?;
            if let BackupResponse::Failed { reason } = response {
                bail!(TenantFailure(format!("node {node}: {reason}")));
            } else if let BackupResponse::Delayed { reason } = response {
                if self.has_waited_enough(*delayed_since.get_or_insert_with(Instant::now)) {
                    bail!(TenantFailure(format!("node {node}: {reason}")));
                }
                sleep(PAUSE).await;
            } else if response == BackupResponse::Working {
                delayed_since = None;
            } else {
                return Ok(response);
            }
        }
    }

    /// Sends a chunk of a file, and returns how many of its bytes the node has.
    pub(super) async fn send(
        &self,
        through: (TenantId, NodeId),
        file: Checksum,
        offset: u64,
        chunk: &[u8],
    ) -> anyhow::Result<u64> {
        let base64 = BASE64.encode(chunk);
        let write = BackupRequest::Write {
            file,
            offset,
            base64,
        };
        let BackupResponse::Received { bytes } = self.forward(through, write).await? else {
            bail!(lost_file(through.1));
        };
        Ok(bytes)
    }

    /// Forwards a request whose response is `Done`.
    pub(super) async fn carry_out(
        &self,
        through: (TenantId, NodeId),
        request: BackupRequest,
    ) -> anyhow::Result<()> {
        let is_done = self.forward(through, request).await? == BackupResponse::Done;
        is_done.then_some(()).with_context(|| lost_file(through.1))
    }
}

/// The first node that has the tenant, or `preferred` if that one has it.
pub(super) fn holder(nodes: &BackupNodes, preferred: Option<NodeId>) -> Option<NodeId> {
    let holders = nodes.nodes.iter().filter(|(_, node)| node.has_tenant);
    holders
        .map(|(id, _)| *id)
        .min_by_key(|id| Some(*id) != preferred)
}

/// The error for a response that does not fit its request.
pub(super) fn lost_file(node: NodeId) -> String {
    format!("node {node} does not have the file with the tenant's data any more")
}
