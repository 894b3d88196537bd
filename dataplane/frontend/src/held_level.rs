//! What the front end refuses, or does without, while the cluster is held below the [floor](tessera_tenancy::ClusterLevel::FLOOR).

use std::sync::Arc;

use tessera_mqtt::{DecodeLimits, ReasonCode};
use tessera_session::{Refusal, ServerLimits};
use tessera_shard::KnownLevel;
use tessera_tenancy::{StoredForm, TenantId};

/// The limits of a connection, without large messages if the stores may not have them.
pub(crate) fn storable_limits(
    level: &KnownLevel,
    mut limits: Arc<ServerLimits>,
) -> Arc<ServerLimits> {
    if !level.may_store(StoredForm::LargeMessages)
        && limits.packet_bytes_max > DecodeLimits::PACKET_BYTES_MAX
    {
        Arc::make_mut(&mut limits).packet_bytes_max = DecodeLimits::PACKET_BYTES_MAX;
    }
    limits
}

/// Refuses the CONNECT to a spread tenant that cannot have its partitions.
pub(crate) fn admit_tenant(level: &KnownLevel, tenant: TenantId) -> Result<(), Refusal> {
    if tenant.is_spread() && !level.may_store(StoredForm::SpreadTenants) {
        let text = "a spread tenant needs level 4 of the cluster";
        return Err(Refusal::new(ReasonCode::ServerUnavailable, text));
    }
    Ok(())
}

/// Refuses the CONNECT of an integration that cannot have its session.
pub(crate) fn admit_integration(level: &KnownLevel) -> Result<(), Refusal> {
    if !has_integrations(level) {
        let text = "integrations are not available until the cluster's upgrade is finished";
        return Err(Refusal::new(ReasonCode::ServerUnavailable, text));
    }
    Ok(())
}

/// Otherwise there is no backlog, and messages get no stamps.
pub(crate) fn has_integrations(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::Integrations)
}

/// Otherwise events go only to the collectors.
pub(crate) fn has_event_log(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::EventLog)
}

/// Otherwise neither a request nor an eviction drops queued messages.
pub(crate) fn drops_queued(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::DropQueued)
}

/// Otherwise the retained messages of a purged credential stay until the level is raised.
pub(crate) fn removes_purged(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::PurgedRetained)
}

/// Otherwise each will counts as a session of its own in the store of retained messages.
pub(crate) fn retains_wills_by_client(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::Wills)
}
