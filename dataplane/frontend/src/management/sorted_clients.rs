//! Sorts, searches and counts a tenant's clients.
//!
//! No index has these orders, because it would cost every connection and every queued message something. So all clients are
//! read into a snapshot, window by window. That goes on in a task of its own if the request cannot wait for it.

use std::sync::Arc;
use std::time::Duration;

use tessera_shard::{ReadError, StepBudget};
use tessera_tenancy::client_list::{ClientListing, ClientQuery, NodeClients, SORTED_CLIENTS_MAX};
use tessera_tenancy::integration::owner_of;
use tessera_tenancy::{ClientState, NodeId, Presence, TenantId};
use tokio::sync::{OwnedSemaphorePermit, oneshot};
use tokio::time::{Instant, sleep, timeout};

use super::client_selection::Selection;
use super::clients::reader::ClientReader;
use super::error::RequestError;
use crate::diagnostics::client_snapshots::{ClientSnapshot, ClientSnapshots, free_in_steps};
use crate::frontend::Frontend;

/// A tenant with no more clients is read anew for each request.
const UNCACHED_CLIENTS_MAX: usize = 1_000;
/// How long a request waits for a new snapshot. The control plane waits about twice as long.
const WAIT_MAX: Duration = Duration::from_millis(700);
/// How long a snapshot is kept. It serves requests while the next one is being read.
const KEPT_FOR: Duration = Duration::from_secs(45);

type SnapshotResult = Result<Arc<ClientSnapshot>, RequestError>;

impl Frontend {
    pub(super) async fn sorted_clients(
        &self,
        tenant: TenantId,
        query: ClientQuery,
    ) -> Result<ClientListing, RequestError> {
        let state = &self.state;
        let has_none = !state.lists_stored_data(tenant) && state.connections.clients(tenant) == 0;
        if has_none || state.dist.has_lost_lease(tenant) {
            return Ok(ClientListing::Ready(NodeClients::default()));
        }
        // The configuration of a new tenant may not have arrived yet.
        let snapshots = state
            .limits
            .tenant(tenant)
            .map_or_else(Arc::default, |limits| {
                Arc::clone(&state.counts.ensure(&limits).diagnostics.snapshots)
            });
        let fresh = timeout(WAIT_MAX, self.fresh_snapshot(tenant, &snapshots)).await;
        let Some(snapshot) = fresh.ok().transpose()?.or_else(|| snapshots.latest()) else {
            return Ok(ClientListing::Pending);
        };
        let mut selection = Selection::default();
        let step = move |budget: &mut StepBudget| selection.step(&snapshot, &query, budget);
        let selected = state.dist.walks().run(tenant, step).await;
        Ok(selected.ok_or(ReadError::Closed)?)
    }

    async fn fresh_snapshot(
        &self,
        tenant: TenantId,
        snapshots: &Arc<ClientSnapshots>,
    ) -> SnapshotResult {
        let permit = Arc::clone(&snapshots.reading).acquire_owned().await;
        let permit = permit.map_err(|_| ReadError::Closed)?;
        if let Some(latest) = snapshots.latest().filter(|latest| latest.is_fresh()) {
            return Ok(latest);
        }
        let (reply, replied) = oneshot::channel();
        let (frontend, snapshots) = (self.clone(), Arc::clone(snapshots));
        self.state.detach(async move {
            let renewing = Box::pin(frontend.renew_snapshot(tenant, &snapshots, permit, reply));
            frontend.state.shutdown.run_until_cancelled(renewing).await;
        });
        replied.await.map_err(|_| ReadError::Closed)?
    }

    /// Reads a snapshot. It is kept if it is large, or comes too late for its request.
    async fn renew_snapshot(
        &self,
        tenant: TenantId,
        snapshots: &ClientSnapshots,
        permit: OwnedSemaphorePermit,
        reply: oneshot::Sender<SnapshotResult>,
    ) {
        let read = self.read_snapshot(tenant).await.map(Arc::new);
        let snapshot = read.as_ref().ok().cloned();
        let is_late = reply.send(read).is_err();
        let kept = snapshot.filter(|snapshot| is_late || snapshot.examined > UNCACHED_CLIENTS_MAX);
        let ended_at = kept.as_ref().map(|kept| kept.ended_at);
        snapshots.replace(kept).await;
        drop(permit);
        if let Some(ended_at) = ended_at {
            sleep(KEPT_FOR).await;
            snapshots.forget(ended_at).await;
        }
    }

    async fn read_snapshot(&self, tenant: TenantId) -> Result<ClientSnapshot, RequestError> {
        let (state, begun_at) = (&self.state, Instant::now());
        let mut has_offline = state.lists_stored_data(tenant);
        let mut reader = ClientReader::new(self, tenant, has_offline);
        let (mut parts, mut examined) = (Vec::new(), 0);
        let parts = loop {
            // Without its lease, a node may lack the latest sessions.
            has_offline &= state.dist.is_in_contact(tenant);
            let Some(mut window) = reader.next_window().await? else {
                break Some(parts);
            };
            examined += window.len();
            window.retain(|client| is_listed_by(state.dist.node(), client));
            parts.push(window);
            if examined > SORTED_CLIENTS_MAX {
                free_in_steps(parts).await;
                break None;
            }
            tokio::task::yield_now().await;
        };
        Ok(ClientSnapshot {
            parts,
            examined,
            has_offline,
            begun_at,
            ended_at: Instant::now(),
        })
    }
}

/// Other nodes list their own connections. The sessions of integrations are no clients, and must not count for the total.
fn is_listed_by(own: NodeId, client: &ClientState) -> bool {
    !matches!(client.presence, Presence::Elsewhere { node } if node != own)
        && owner_of(client.client_id.as_bytes()).is_none()
}
