//! What this store writes while the cluster is held below the [floor](tessera_tenancy::ClusterLevel::FLOOR).

use tessera_shard::KnownLevel;
use tessera_tenancy::StoredForm;

use crate::command::Command;

/// Gives a command the form that the cluster may store.
pub(crate) fn make_storable(level: &KnownLevel, command: &mut Command<'_>) {
    if let Command::Timed { put, .. } = command {
        make_storable(level, put);
        if !level.may_store(StoredForm::Fences) {
            *command = Command::clone(put);
        }
    } else if let Command::Put { origin, .. } | Command::Clear { origin, .. } = command
        && let Some(origin) = origin
        && !level.may_store(StoredForm::CountedPublishers)
    {
        origin.counted_max = None;
    }
}
