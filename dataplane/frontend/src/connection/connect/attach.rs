//! The part of CONNECT that waits for the inbox: the connection becomes the owner of its session.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use tessera_dist::RENEW_EVERY;
use tessera_inbox::{AttachError, AttachRequest, Attached, SessionKind};
use tessera_login::Identity;
use tessera_mqtt::{ClientId, ReasonCode};
use tessera_session::{ConnectRequest, Refusal};
use tessera_tenancy::{LimitCode, TenantId};

use super::Connecting;
use super::admit::at_limit;
use crate::outbox::Outbox;
use crate::publish::route::Transient;
use crate::state::FrontendState;
use crate::tenant::Tenant;

/// How long a client waits until its previous connection handles no more packets. Longer than any step of that one.
const PREVIOUS_WAIT_MAX: Duration = Duration::from_secs(60);

impl FrontendState {
    /// A credential always gets the client identifier that equals its name, so that no other login can keep its device out. The
    /// session of such a login ends, because its subscriptions and messages are not the device's.
    async fn attach_as(
        &self,
        identity: &Identity,
        request: &mut AttachRequest,
    ) -> Result<Attached, AttachError> {
        let may_take_over = |owner| self.login.may_take_over(identity, owner);
        let mut other = None;
        let noting = |owner| {
            other = Some(owner);
            may_take_over(owner)
        };
        let outcome = self.inbox.attach_or_take_over(request, noting).await;
        let is_taken = matches!(outcome, Err(AttachError::OtherPrincipal));
        let Some(other) = other.filter(|other| {
            is_taken && !may_take_over(*other) && identity.owns(request.client.as_bytes())
        }) else {
            return outcome;
        };
        // Boxed, because few connections get here, and all would need the memory.
        Box::pin(async {
            if let Err(error) = self.end_session(identity.tenant, &request.client, other).await {
                tracing::debug!(tenant = %identity.tenant, %error, "the session of another login was not ended");
            }
            self.inbox.attach_or_take_over(request, may_take_over).await
        })
        .await
    }
}

impl Connecting {
    pub(super) async fn attach(
        &mut self,
        request: &ConnectRequest,
        (tenant, identity): (&Tenant, &Identity),
        client: Arc<ClientId>,
        kind: SessionKind,
        outbox: &Arc<Outbox>,
        arrived_ms: u64,
    ) -> Result<Attached, Refusal> {
        let mut request = AttachRequest {
            tenant: tenant.id,
            log: self.attach_log(request, (tenant, identity), &client),
            client,
            principal: identity.principal,
            arrived_ms,
            clean_start: request.clean_start,
            kind,
            owner: Arc::<Outbox>::clone(outbox),
            will: self.link.inbound.take_will(),
        };
        let state = Arc::clone(&self.state);
        let attached = tokio::select! {
            biased;
            attached = state.attach_as(identity, &mut request) => attached,
            () = cut_off(&state, tenant.id) => return Err(unavailable(&Transient::NoLease)),
            () = self.closed_by_client() => {
                let text = "the client closed the connection before its session was open";
                // A client that has closed only its sending side still reads this. It may try again.
                return Err(Refusal::new(ReasonCode::ServerUnavailable, text));
            }
        };
        attached.map_err(|error| match error {
            AttachError::OtherPrincipal => {
                Refusal::new(ReasonCode::ClientIdentifierNotValid, error.to_string())
            }
            AttachError::TooManyConnections => {
                at_limit(&tenant.limits.refuse(LimitCode::Connections))
            }
            AttachError::TooManySessions => at_limit(&tenant.limits.refuse(LimitCode::Sessions)),
            AttachError::Contended { .. } => {
                Refusal::new(ReasonCode::ServerBusy, error.to_string())
            }
            AttachError::FormerOwner { .. }
            | AttachError::Propose(_)
            | AttachError::Read(_)
            | AttachError::UnexpectedReply => unavailable(&error),
        })
    }
}

/// Returns when the other nodes may have given this one up. They publish the wills of its clients then, so no connection
/// may stay open.
async fn cut_off(state: &FrontendState, tenant: TenantId) {
    while !state.dist.is_cut_off(tenant) {
        tokio::time::sleep(RENEW_EVERY).await;
    }
}

/// Waits until the client's previous connection on this node submits nothing more, so that all of it comes before the new
/// packets. Returns whether the new connection has to flush for it.
pub(super) async fn finish_previous(tenant: &Tenant, attached: &Attached) -> bool {
    let Some(previous) = &attached.former else {
        return false;
    };
    let closed = tokio::time::timeout(PREVIOUS_WAIT_MAX, previous.closed());
    if closed.await.is_err() {
        tracing::warn!(tenant = %tenant.id, "a client's previous connection still handles packets");
    }
    previous.flushed().now_or_never().is_none()
}

pub(super) fn unavailable(error: &dyn std::fmt::Display) -> Refusal {
    tracing::warn!(%error, "session not opened");
    Refusal::new(
        ReasonCode::ServerUnavailable,
        "the session's shard does not answer",
    )
}
