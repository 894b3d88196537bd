//! Why a request of a backup or a restore was not carried out.

use std::io;

use tessera_inbox::BadSessions;
use tessera_shard::{ReadError, RowError};
use tessera_tenancy::TenantId;
use tessera_tenancy::backup::BackupResponse;
use tracing::warn;

/// Why a step of a backup or a restore failed. Operators read these texts.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BackupError {
    #[error("the node does not have the tenant any more")]
    NoTenant,
    #[error("the node does not have the file")]
    NoFile,
    #[error("the node's disk is nearly full, and it needs room for one copy of the tenant's data")]
    NoRoom,
    #[error("the node cannot use its folder `backups`: {0}")]
    File(#[from] io::Error),
    #[error("a backup of a spread tenant can be restored only into a spread tenant")]
    OtherSpread,
    #[error("the data has not arrived as the backup has it")]
    Damaged,
    #[error("the data is not in a form that this version knows")]
    UnknownForm,
    #[error("the data cannot be loaded: {0}")]
    Sessions(#[from] BadSessions),
    #[error("the node does not know yet that the tenant is suspended")]
    NotSuspended,
    #[error("the tenant still has connections, wills or ended sessions")]
    NotQuiescent,
    #[error(
        "a device of the tenant has stored something meanwhile: check that all nodes reach the control plane"
    )]
    InUse,
    #[error("a store cannot do it now: {0}")]
    Store(String),
    #[error(transparent)]
    Rows(RowError),
}

impl BackupError {
    pub(super) fn of_store(error: impl std::fmt::Display) -> Self {
        Self::Store(error.to_string())
    }

    /// Whether the same step may work in a moment.
    pub(super) const fn may_pass(&self) -> bool {
        matches!(
            self,
            Self::NotSuspended | Self::NotQuiescent | Self::Store(_)
        )
    }

    pub(super) fn into_response(self, tenant: TenantId) -> BackupResponse {
        let reason = self.to_string();
        if matches!(self, Self::NoFile) {
            return BackupResponse::NoFile;
        }
        if self.may_pass() {
            return BackupResponse::Delayed { reason };
        }
        warn!(%tenant, reason, "a backup or a restore has failed");
        BackupResponse::Failed { reason }
    }
}

impl From<ReadError> for BackupError {
    fn from(error: ReadError) -> Self {
        if let ReadError::Rows(damage @ RowError::Corrupt { .. }) = error {
            return Self::Rows(damage);
        }
        Self::of_store(error)
    }
}
