//! How a leader compares the replicas of its group. Encoded with postcard.

use serde::{Deserialize, Serialize};

/// Answered with an optional [`PartDigest`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum CompareRequest {
    /// Asks for the digest of one part of the rows that were pinned at this log index.
    Digest { index: u64, from: RowCursor },
    /// The receiver's digest at this index was not that of most voters.
    Differs { index: u64 },
}

/// A place among all rows of a group: a kind of rows, in the order in which they are read, and a key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum RowCursor {
    Engine(Vec<u8>),
    Machine(Vec<u8>),
    Tenants(Vec<u8>),
}

/// The digest of a bounded number of rows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PartDigest {
    pub(crate) digest: u64,
    /// Where the next part begins. `None` after the last row.
    pub(crate) next: Option<RowCursor>,
}
