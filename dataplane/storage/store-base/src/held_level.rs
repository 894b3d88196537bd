//! What the stores do without while the cluster is held below the [floor](tessera_tenancy::ClusterLevel::FLOOR).

use tessera_shard::KnownLevel;
use tessera_tenancy::StoredForm;

/// Otherwise commands have no stamps, and nothing refuses the late ones.
pub(crate) fn has_fences(level: &KnownLevel) -> bool {
    level.may_store(StoredForm::Fences)
}
