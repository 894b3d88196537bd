//! The background work that waits while the cluster is held below the [floor](tessera_tenancy::ClusterLevel::FLOOR).

use tessera_tenancy::StoredForm;

use crate::options::level::KnownLevel;

/// Otherwise the ranges of spread tenants are placed like all others.
pub(crate) fn places_partitions(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::SpreadTenants)
}

/// Otherwise the groups keep what they know of a node that is no longer a member.
pub(crate) fn forgets_nodes(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::EphemeralNodes)
}

/// Otherwise no slot is reassigned.
pub(crate) fn rebalances(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::Placement)
}

/// Otherwise each replica checks only its own rows.
pub(crate) fn compares_replicas(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::ComparedReplicas)
}
