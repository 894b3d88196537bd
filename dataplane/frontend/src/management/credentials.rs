//! What this node knows of credentials from their devices: which ones are connected, and when they were used.

use tessera_tenancy::{CredentialId, CredentialUse, NodeRequestKind, TenantId};

use crate::frontend::Frontend;

impl Frontend {
    /// Takes at most `max` uses of credentials that were not taken before. Each credential is among them once, and tenants
    /// take turns.
    pub fn take_credential_uses(&self, max: usize) -> Vec<CredentialUse> {
        self.state.credential_uses.take(max)
    }

    /// Notes a use for each connected device, because one may stay connected for months. It lets other tasks run in
    /// between.
    pub async fn note_connected_credentials(&self) {
        let state = &self.state;
        for tenant in self.connected_tenants() {
            let mut after = None;
            loop {
                let next = state.connections.clients_after(tenant, after.as_ref());
                let Some(last) = next.last() else { break };
                after = Some(last.listed_client().clone());
                let date_ms = state.environment.date_ms();
                for outbox in next {
                    state.credential_uses.note(&outbox.identity(), date_ms);
                }
                tokio::task::yield_now().await;
            }
        }
    }

    /// Those of the credentials that have a connection to this node.
    pub(crate) fn connected_credentials(
        &self,
        tenant: TenantId,
        mut credentials: Vec<CredentialId>,
    ) -> Vec<CredentialId> {
        let connections = &self.state.connections;
        credentials.truncate(NodeRequestKind::CREDENTIALS_MAX);
        credentials.retain(|id| connections.count_of(tenant, (*id).into(), 1) > 0);
        credentials
    }
}
