//! The limits and settings of its tenant that a CONNECT has to pass. They come after the login, so that a stranger who
//! knows a tenant's name cannot use them up.

use std::sync::Arc;

use tessera_limits::{ConnectionPermit, TenantLimits};
use tessera_login::{Identity, LoggedIn};
use tessera_mqtt::{ClientId, ReasonCode};
use tessera_session::{ConnectRequest, Refusal, Violation};
use tessera_tenancy::integration::owner_of;
use tessera_tenancy::{LimitCode, PrincipalId, is_http_client};

use super::Connecting;
use crate::connection::session::completions::detail_of;
use crate::tenant::Tenant;
use crate::tenant::connection_limits::{for_integration, is_allowed};

/// An integration adds its own to those of a message: the note on a dead letter, or a count of hops.
const EXTRA_USER_PROPERTIES: usize = 2;

/// Counts a connection for the limit of its credential until the connection index has it.
#[derive(Debug)]
pub(super) struct CredentialCount<'a> {
    tenant: &'a Tenant,
    principal: PrincipalId,
}

impl Connecting {
    /// Checks the protocol version and the client identifier. Nothing of the tenant is loaded for a client that is refused here.
    pub(super) fn admit(
        &self,
        limits: &TenantLimits,
        identity: &Identity,
        request: &ConnectRequest,
    ) -> Result<(), Refusal> {
        let allowed = limits.settings().protocol_versions;
        let is_inner = self.is_inner();
        if !is_inner && !identity.is_integration && !is_allowed(request.connect.version, allowed) {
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
        identity: &Identity,
        request: &ConnectRequest,
    ) -> Result<(), Refusal> {
        let mut limits = tenant.connection_limits.current(&tenant.limits);
        if identity.is_integration {
            limits = Arc::new(for_integration(&limits));
            self.link.decoder.limits_mut().user_properties_max += EXTRA_USER_PROPERTIES;
        }
        let decoder = &mut self.link.decoder;
        decoder.set_packet_bytes_max(limits.packet_bytes_max);
        let checked = self
            .link
            .inbound
            .set_limits(limits, request.client_id.as_ref());
        let refused_will = checked.map_err(|violation| Refusal::from(&violation))?;
        if refused_will.or(request.refused_will).is_some() {
            self.state.metrics.publishes_refused.add(1);
        }
        Ok(())
    }

    /// Counts the connection for the tenant's limit. At the limit, a client can still replace its own connection.
    pub(crate) fn permit(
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
        let permit = match previous {
            Some(permit) => permit.take_over(),
            None if identity.is_integration => limits.connect_integration(),
            None if is_http_client(client.as_bytes()) => limits.try_connect_for_http(),
            None => limits.try_connect(),
        };
        permit.map_err(|refusal| at_limit(&refusal))
    }

    /// The same for the limit of its credential, if there is one.
    pub(super) fn count_for_credential<'a>(
        &self,
        tenant: &'a Tenant,
        identity: &Identity,
        client: &ClientId,
    ) -> Result<Option<CredentialCount<'a>>, Refusal> {
        const LIMIT: LimitCode = LimitCode::CredentialConnectionsMax;
        let principal = identity.principal;
        let Some(max) = tenant
            .limits
            .limit(LIMIT)
            .filter(|_| !identity.is_integration)
        else {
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
        Ok(Some(CredentialCount { tenant, principal }))
    }
}

impl Drop for CredentialCount<'_> {
    fn drop(&mut self) {
        let mut connecting = self.tenant.connecting.lock();
        if let Some(count @ 2..) = connecting.remove(&self.principal) {
            connecting.insert(self.principal, count - 1);
        }
    }
}

/// An integration connects only with its own client identifiers, and nobody else does.
pub(super) fn check_connect(device: &LoggedIn, request: &ConnectRequest) -> Result<(), Refusal> {
    let owner = request
        .client_id
        .as_ref()
        .map(ClientId::as_bytes)
        .and_then(owner_of);
    if owner != device.integration() {
        let text = "the client identifiers of an integration are reserved for its own credential";
        return Err(Refusal::new(ReasonCode::ClientIdentifierNotValid, text));
    }
    if owner.is_some() && !request.connect.version.is_v5() {
        let text = "an integration needs MQTT 5";
        return Err(Refusal::new(ReasonCode::UnsupportedProtocolVersion, text));
    }
    Ok(())
}

/// The answer to a CONNECT that a limit refuses.
pub(crate) fn at_limit(refusal: &tessera_limits::Refusal) -> Refusal {
    Refusal {
        detail: detail_of(refusal),
        ..Refusal::new(ReasonCode::QuotaExceeded, "")
    }
}
