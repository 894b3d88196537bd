//! What a node does for a backup or a restore of one tenant.
//!
//! ```text
//! backup:   Export… ─> Read… ─> Remove
//! restore:  Write… ─> Check… ─> Load… ─> Remove
//! ```
//! In both, the tenant's data passes through a file on the node, which is named by its checksum. Each request takes a few
//! seconds at most and may be repeated. So nothing goes on when the one who sends the requests has stopped.
//!
//! The conversion into a spread tenant is `Quiesce`, a backup with `ExportForConversion`, and a restore under a new id with `LoadNew`.
//!
//! The data of a small tenant needs no file: `ExportSmall`, `CheckSmall` and `LoadSmall` carry all of it.

use std::fmt;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::hex::{decode_hex, encode_hex};
use crate::ids::{AttemptId, BackupId};

/// Bytes of a file that one request or response carries. As base64 they fit into a batch.
pub const CHUNK_BYTES_MAX: usize = 512 * 1024;
/// A tenant is small if its data has at most so many bytes, and so has its configuration.
pub const SMALL_BYTES_MAX: usize = 64 * 1024;
/// A whole batch of requests that each carry so much base64 still fits its bound.
const BATCHED_BASE64_MAX: usize = 8 * 1024;

/// One step of a backup or a restore, for the tenant that its [`NodeRequest`](crate::NodeRequest) names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "order", rename_all = "snake_case")]
pub enum BackupRequest {
    /// Say what the node can do: [`BackupResponse::Node`].
    Describe,
    /// Write the tenant's data into a file: [`BackupResponse::Exported`].
    Export {
        /// For which backup.
        backup: BackupId,
    },
    /// Send a part of a file: [`BackupResponse::Chunk`].
    Read {
        /// Which file.
        file: Checksum,
        /// From which byte on.
        offset: u64,
    },
    /// Take a part of a file, if it follows what the node has: [`BackupResponse::Received`].
    Write {
        /// Which file.
        file: Checksum,
        /// The offset of the first byte.
        offset: u64,
        /// The bytes. None, to ask how much the node has.
        base64: String,
    },
    /// Check that a file is whole and that this version can load it: [`BackupResponse::Done`].
    Check {
        /// Which file.
        file: Checksum,
    },
    /// Replace the data of the suspended tenant with a file that was checked: [`BackupResponse::Done`].
    Load {
        /// Which file.
        file: Checksum,
        /// The work of another attempt is not continued: other nodes may have changed the data since.
        attempt: AttemptId,
    },
    /// Remove a file: [`BackupResponse::Done`].
    Remove {
        /// Which file.
        file: Checksum,
    },
    /// Send all data of a small tenant: [`BackupResponse::Small`] or [`BackupResponse::Declined`].
    ExportSmall,
    /// Check data like a file: [`BackupResponse::Done`], or [`BackupResponse::Declined`] unless the tenant is small now.
    CheckSmall {
        /// Its checksum.
        file: Checksum,
        /// All its bytes.
        base64: String,
    },
    /// Load data that was checked like a file: [`BackupResponse::Done`].
    LoadSmall {
        /// All its bytes.
        base64: String,
        /// As for [`Load`](Self::Load).
        attempt: AttemptId,
    },
    /// Confirm that the tenant is suspended, and that this node stores no more messages of it: [`BackupResponse::Done`].
    Quiesce,
    /// Like [`Export`](Self::Export), with the event log. Only [`LoadNew`](Self::LoadNew) takes that file.
    ExportForConversion {
        /// For which conversion.
        backup: BackupId,
    },
    /// Load a checked file of a quiesced tenant under an id that is not in use yet: [`BackupResponse::Done`].
    LoadNew {
        /// Which file.
        file: Checksum,
    },
}

impl BackupRequest {
    /// Whether it is alone in its batch. Only requests about small tenants come many at a time.
    pub(crate) const fn is_large(&self) -> bool {
        match self {
            Self::ExportSmall => false,
            Self::CheckSmall { base64, .. } | Self::LoadSmall { base64, .. } => {
                base64.len() > BATCHED_BASE64_MAX
            }
            Self::Describe
            | Self::Export { .. }
            | Self::Read { .. }
            | Self::Write { .. }
            | Self::Check { .. }
            | Self::Load { .. }
            | Self::Quiesce
            | Self::ExportForConversion { .. }
            | Self::LoadNew { .. }
            | Self::Remove { .. } => true,
        }
    }
}

/// The response to a [`BackupRequest`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "snake_case")]
pub enum BackupResponse {
    /// What the node can do.
    Node(BackupNode),
    /// The file is ready.
    Exported(ExportedFile),
    /// A part of the file. It is empty at the file's end.
    Chunk {
        /// The bytes.
        base64: String,
    },
    /// How much of the file the node has.
    Received {
        /// Its length.
        bytes: u64,
    },
    /// All data of a small tenant.
    Small {
        /// What it has.
        file: ExportedFile,
        /// The bytes.
        base64: String,
    },
    /// The node does not have the tenant, or the tenant is not small.
    Declined,
    /// It is done.
    Done,
    /// It is not finished: send the same request again.
    Working,
    /// The node does not have this file.
    NoFile,
    /// It cannot go on now. The same request may work in a moment.
    Delayed {
        /// Why.
        reason: String,
    },
    /// It has failed.
    Failed {
        /// Why.
        reason: String,
    },
}

/// What a node can do for a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupNode {
    /// It has the tenant's replicas in all stores.
    pub has_tenant: bool,
    /// The fingerprints of the server keys that it accepts.
    pub server_keys: Vec<Checksum>,
    /// Always true. Only the command line of 0.5.0 reads it, which would otherwise back up each small tenant by itself.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub knows_small: bool,
}

/// A file with the data of a tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExportedFile {
    /// Its checksum.
    pub checksum: Checksum,
    /// Its length.
    pub bytes: u64,
    /// The moment whose data it has, in Unix milliseconds.
    pub taken_at_ms: u64,
    /// Stored sessions.
    pub sessions: u64,
    /// Messages in their queues.
    pub queued_messages: u64,
    /// Retained messages.
    pub retained_messages: u64,
}

/// SHA-256: 64 hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Checksum([u8; 32]);

/// Computes the [`Checksum`] of bytes that come in parts.
#[derive(Debug, Clone, Default)]
pub struct Checksummer(Sha256);

impl Checksum {
    /// The checksum of these bytes.
    pub fn of(bytes: &[u8]) -> Self {
        Self(Sha256::digest(bytes).into())
    }

    /// The 32 bytes.
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl Checksummer {
    /// Adds the next bytes.
    pub fn add(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    /// The checksum of all bytes so far.
    pub fn checksum(&self) -> Checksum {
        Checksum(self.0.clone().finalize().into())
    }
}

impl fmt::Display for Checksum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&encode_hex(&self.0))
    }
}

impl fmt::Debug for Checksum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for Checksum {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Checksum {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let bytes = decode_hex(&text).and_then(|bytes| bytes.try_into().ok());
        let wrong = || serde::de::Error::custom("a checksum is 64 hexadecimal digits");
        bytes.map(Self).ok_or_else(wrong)
    }
}
