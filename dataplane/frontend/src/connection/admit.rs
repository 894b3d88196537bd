//! The limits and settings of its tenant that a CONNECT has to pass. They come after the login, so that a stranger who
//! knows a tenant's name cannot use them up.

use std::sync::Arc;
use std::time::Duration;

use tessera_limits::{ConnectionPermit, SHARE_EVERY, TenantLimits, TenantRate};
use tessera_login::Identity;
use tessera_mqtt::{ClientId, ReasonCode};
use tessera_session::{ConnectRequest, Refusal, Violation};
use tessera_tenancy::{ClusterLevel, LimitCode, PrincipalId, is_http_client};
use tokio::time::sleep;

use super::Connection;
use super::completions::detail_of;
use super::rate::debt_pause;
use crate::clock::Clock;
use crate::tenant::Tenant;
use crate::tenant::connection_limits::{is_allowed, without_large_messages};

/// How long a CONNECT may wait for this node to get a larger share of its tenant's rate.
const SHARE_WAIT_MAX: Duration = SHARE_EVERY.saturating_mul(4);

/// Counts a connection for the limit of its credential until the connection index has it.
#[derive(Debug)]
pub(super) struct Connecting<'a> {
    tenant: &'a Tenant,
    principal: PrincipalId,
}

impl Connection {
    /// Checks the protocol version and the client identifier. Nothing of the tenant is loaded for a client that is refused here.
    pub(super) fn admit(
        &self,
        limits: &TenantLimits,
        request: &ConnectRequest,
    ) -> Result<(), Refusal> {
        let allowed = limits.settings().protocol_versions;
        let is_inner = self.peer.http().is_some();
        if !is_inner && !is_allowed(request.connect.version, allowed) {
            let text = "the tenant does not allow this version of MQTT";
            let violation = Violation::new(ReasonCode::UnsupportedProtocolVersion, text);
            return Err(Refusal::from(
                &violation.of_limit("protocol_versions", allowed.as_str()),
            ));
        }
        let client_id = request.client_id.as_ref().map(ClientId::as_bytes);
        if !is_inner && client_id.is_some_and(is_http_client) {
            let text = "client identifiers that begin with $http- are reserved for the server";
            return Err(Refusal::new(ReasonCode::ClientIdentifierNotValid, text));
        }
        Ok(())
    }

    /// From here on the connection has the limits of its tenant.
    pub(super) fn take_limits(
        &mut self,
        tenant: &Tenant,
        request: &ConnectRequest,
    ) -> Result<(), Refusal> {
        let mut limits = tenant.connection_limits.current(&tenant.limits);
        if !self.state.level.allows(ClusterLevel::LARGE_MESSAGES) {
            limits = without_large_messages(limits);
        }
        // A decoder with limits of its own takes more memory.
        if limits.packet_bytes_max != self.state.decode_limits.packet_bytes_max {
            self.decoder.limits_mut().packet_bytes_max = limits.packet_bytes_max;
        }
        let checked = self.inbound.set_limits(limits, request.client_id.as_ref());
        let refused_will = checked.map_err(|violation| Refusal::from(&violation))?;
        if let Some(reason) = refused_will.or(request.refused_will) {
            self.note_refused(reason, None);
        }
        Ok(())
    }

    /// Counts the connection for the tenant's limit. At the limit, a client can still replace its own connection.
    pub(super) fn permit(
        &self,
        limits: &Arc<TenantLimits>,
        identity: &Identity,
        client: &ClientId,
    ) -> Result<ConnectionPermit, Refusal> {
        let is_own =
            |owner| owner == identity.principal || self.state.login.may_take_over(identity, owner);
        let previous = self
            .state
            .connections
            .permit_of(limits.tenant(), client, is_own);
        let permit = previous.map_or_else(|| limits.try_connect(), |permit| permit.take_over());
        permit.map_err(|refusal| at_limit(&refusal))
    }

    /// The same for the limit of its credential, if there is one.
    pub(super) fn count_for_credential<'a>(
        &self,
        tenant: &'a Tenant,
        principal: PrincipalId,
        client: &ClientId,
    ) -> Result<Option<Connecting<'a>>, Refusal> {
        const LIMIT: LimitCode = LimitCode::CredentialConnectionsMax;
        let Some(max) = tenant.limits.limit(LIMIT) else {
            return Ok(None);
        };
        let (max, connections) = (
            usize::try_from(max).unwrap_or(usize::MAX),
            &self.state.connections,
        );
        let mut connecting = tenant.connecting.lock();
        let others = connecting.get(&principal).copied().unwrap_or(0);
        if others + connections.count_of(tenant.id, principal, max) >= max
            && connections
                .permit_of(tenant.id, client, |owner| owner == principal)
                .is_none()
        {
            return Err(at_limit(&tenant.limits.refuse(LIMIT)));
        }
        connecting.insert(principal, others + 1);
        Ok(Some(Connecting { tenant, principal }))
    }
}

impl Drop for Connecting<'_> {
    fn drop(&mut self) {
        let mut connecting = self.tenant.connecting.lock();
        if let Some(count @ 2..) = connecting.remove(&self.principal) {
            connecting.insert(self.principal, count - 1);
        }
    }
}

/// Charges a CONNECT to the rates of its tenant and its client. In a cluster, this node's share may be used up while the tenant
/// is far below its limit. Then the CONNECT waits for a larger share, instead of being refused.
pub(super) async fn charge_connect(
    limits: &TenantLimits,
    clock: Clock,
    principal: PrincipalId,
    client_id: Option<&ClientId>,
) -> Result<(), Refusal> {
    // With the principal, so that no other credential can use up the connections of a client.
    let client = client_id.map(|id| (principal, id.as_bytes()));
    let give_up_at = clock.instant_at(clock.now()) + SHARE_WAIT_MAX;
    loop {
        let now = clock.instant_at(clock.now());
        let Err(refusal) = limits.admit_connect(client, now) else {
            return Ok(());
        };
        let may_wait = refusal.limit == LimitCode::ConnectsPerSecond
            && now < give_up_at
            && limits.should_wait_for_share(TenantRate::Connects, now);
        let Some(wait) = refusal.retry_after.filter(|_| may_wait) else {
            return Err(Refusal {
                reason: ReasonCode::ConnectionRateExceeded,
                ..at_limit(&refusal)
            });
        };
        sleep(debt_pause(wait)).await;
    }
}

/// The answer to a CONNECT that a limit refuses.
pub(super) fn at_limit(refusal: &tessera_limits::Refusal) -> Refusal {
    Refusal {
        detail: detail_of(refusal),
        ..Refusal::new(ReasonCode::QuotaExceeded, "")
    }
}
