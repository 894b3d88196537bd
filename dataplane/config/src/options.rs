//! The bounds of a configuration, and why one does not open.

use crate::disk::DiskError;
use crate::rows::{self, FORMAT, PositionError};

/// Bounds of a configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConfigOptions {
    /// Tenants that stay in memory although they are not in use. Fewer cost disk reads.
    pub idle_tenants_max: usize,
    /// Credentials cached in memory, at most 1,000 bytes each, and up to 5,000 more with a policy of
    /// statements. Fewer cost disk reads, nothing else.
    pub credentials_cached_max: u64,
    /// User names cached as naming no credential, at most 400 bytes each.
    pub absences_cached_max: u64,
    /// Bytes of JSON of the shared policies, token issuers, certificate authorities and webhooks that are cached.
    pub objects_cached_bytes_max: u64,
}

impl ConfigOptions {
    /// Idle tenants by default.
    pub const IDLE_TENANTS_MAX_DEFAULT: usize = 1_024;
    /// Cached credentials by default: at most 66 MB while they may do everything; 400 MB if each had the
    /// largest policy.
    pub const CREDENTIALS_CACHED_MAX_DEFAULT: u64 = 65_536;
    /// Cached absences by default: at most 7 MB.
    pub const ABSENCES_CACHED_MAX_DEFAULT: u64 = 16_384;
    /// Cached objects by default.
    pub const OBJECTS_CACHED_BYTES_MAX_DEFAULT: u64 = 64 << 20;
}

impl Default for ConfigOptions {
    fn default() -> Self {
        Self {
            idle_tenants_max: Self::IDLE_TENANTS_MAX_DEFAULT,
            credentials_cached_max: Self::CREDENTIALS_CACHED_MAX_DEFAULT,
            absences_cached_max: Self::ABSENCES_CACHED_MAX_DEFAULT,
            objects_cached_bytes_max: Self::OBJECTS_CACHED_BYTES_MAX_DEFAULT,
        }
    }
}

/// Why a configuration could not be opened.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    /// The disk failed, or what it holds is damaged.
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// Another version wrote it.
    #[error("configuration on disk: format {found}, this version reads {FORMAT}")]
    Format {
        /// What it was written in.
        found: u32,
    },
}

impl From<PositionError> for OpenError {
    fn from(error: PositionError) -> Self {
        match error {
            PositionError::OtherFormat(found) => Self::Format { found },
            PositionError::Damaged => Self::Disk(rows::damaged("position")),
        }
    }
}
