//! The requests from `engine_rounds` to the host, and the answers. Each is one line of JSON. Answers may come in any
//! order.
//!
//! The id of a write decides its tenant, its key and its text. So a check needs only the id to know what must be
//! stored.

use anyhow::{Context as _, ensure};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tessera_tenancy::TenantId;
use tokio::io::{AsyncBufRead, AsyncBufReadExt as _, AsyncReadExt as _};

/// Largest length of a line, with its line break.
const LINE_BYTES_MAX: u64 = 64 * 1024;
/// Largest number of rows in one answer. They need much less than [`LINE_BYTES_MAX`].
pub(crate) const ROWS_PER_ANSWER: usize = 256;
/// Number of tenants. They are distributed over all key ranges.
const TENANTS: u64 = 16;
/// Length of most texts: least number, and end of the range.
const TEXT_BYTES: (u64, u64) = (16, 400);
/// One text in this many is long.
const LONG_EVERY: u64 = 64;
/// Largest length of a long text.
const LONG_TEXT_BYTES_MAX: u64 = 12 * 1024;

/// The id of a write. Each is used once.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct WriteId(pub(crate) u64);

impl WriteId {
    /// The tenant that the row belongs to.
    pub(crate) fn tenant(self) -> TenantId {
        let spread = u8::try_from(self.place() % TENANTS).unwrap_or(0);
        TenantId::from_bytes([spread * 16 + 5; 16])
    }

    /// The part of the key after the tenant. It is different for each id.
    pub(crate) const fn place(self) -> u64 {
        mixed(self.0)
    }

    /// The text that is stored.
    pub(crate) fn text(self) -> String {
        let draw = mixed(self.place());
        let (least, most) = TEXT_BYTES;
        let bytes = if draw.is_multiple_of(LONG_EVERY) {
            draw / LONG_EVERY % LONG_TEXT_BYTES_MAX
        } else {
            least + draw / LONG_EVERY % (most - least)
        };
        let bytes = usize::try_from(bytes).unwrap_or(0);
        let mut text = format!("{draw:016x}").repeat(bytes / 16 + 1);
        text.truncate(bytes);
        text
    }
}

/// Maps each number to another one that looks random (the last step of splitmix64). No two results are equal.
pub(crate) const fn mixed(number: u64) -> u64 {
    let mut z = number.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

/// The FNV-1a hash of bytes, continued from the hash `from`.
pub(crate) fn fingerprint_from(from: u64, bytes: &[u8]) -> u64 {
    bytes.iter().fold(from, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

/// The FNV-1a hash of bytes.
pub(crate) fn fingerprint(bytes: &[u8]) -> u64 {
    fingerprint_from(0xcbf2_9ce4_8422_2325, bytes)
}

/// A request to the host.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum Request {
    /// Propose this write on a node.
    Write {
        node: u64,
        id: WriteId,
        text: String,
    },
    /// Split the range that contains the key of this write. Without `if_larger`, split it at this key. With it, split
    /// the range in the middle, but only if it has more bytes than this.
    Split { id: WriteId, if_larger: Option<u64> },
    /// List all replicas of all nodes, after a linearizable read of each.
    Replicas,
    /// List all rows of a node, after a linearizable read of each of its shards.
    Rows { node: u64 },
    /// Ask whether a node has a replica for the key of this write.
    IsOwned { node: u64, id: WriteId },
}

/// The host's response to a [`Request`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum HostResponse {
    /// The write is durable. `applied` says how often it was applied.
    Written {
        id: WriteId,
        applied: u32,
    },
    /// The write was not applied, and never will be.
    Refused {
        id: WriteId,
        why: String,
    },
    /// It is not known whether the write was applied, or will be.
    Unknown {
        id: WriteId,
        why: String,
    },
    /// The range was split. `child` is the new shard, with the upper half of the keys.
    Split {
        child: u64,
    },
    /// The split failed. It may have happened anyway, unless the reason excludes it.
    NotSplit {
        why: String,
    },
    /// The host cannot answer now, for example because a shard has no leader.
    NotReady {
        why: String,
    },
    Replicas(Vec<Replica>),
    /// A part of the rows. More follow.
    Rows(Vec<Row>),
    /// All rows were sent.
    RowsEnd,
    IsOwned(bool),
}

/// A replica of a shard on a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Replica {
    pub(crate) shard: u64,
    pub(crate) node: u64,
    pub(crate) index: u64,
    pub(crate) epoch: u64,
    pub(crate) digest: u64,
}

/// A write as it is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Row {
    pub(crate) id: WriteId,
    /// The part of the key after the tenant. It must be equal to [`WriteId::place`].
    pub(crate) place: u64,
    /// How often it was applied.
    pub(crate) applied: u32,
    /// The hash of its text.
    pub(crate) fingerprint: u64,
}

/// Appends a value as one line.
pub(crate) fn put_line(out: &mut Vec<u8>, value: &impl Serialize) -> anyhow::Result<()> {
    serde_json::to_writer(&mut *out, value)?;
    out.push(b'\n');
    Ok(())
}

/// Reads the next value. `None` if the connection has ended, even in the middle of a line.
pub(crate) async fn read_line<T: DeserializeOwned>(
    reader: &mut (impl AsyncBufRead + Unpin),
) -> anyhow::Result<Option<T>> {
    let mut line = Vec::new();
    let mut limited = reader.take(LINE_BYTES_MAX);
    let read = limited.read_until(b'\n', &mut line).await?;
    ensure!(
        line.ends_with(b"\n") || read < usize::try_from(LINE_BYTES_MAX)?,
        "a line is longer than {LINE_BYTES_MAX} bytes"
    );
    if !line.ends_with(b"\n") {
        return Ok(None);
    }
    serde_json::from_slice(&line)
        .map(Some)
        .context("a line is not a valid request or answer")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_id_has_its_own_key_and_text() {
        let ids: Vec<_> = (0..2_000).map(WriteId).collect();
        let places: BTreeSet<_> = ids.iter().map(|id| id.place()).collect();
        let tenants: BTreeSet<_> = ids.iter().map(|id| id.tenant()).collect();
        assert_eq!((places.len(), tenants.len()), (2_000, 16));
        assert_eq!(ids[7].text(), WriteId(7).text());
        let longest = ids.iter().map(|id| id.text().len()).max();
        assert!(longest > Some(4_096), "{longest:?}");
    }

    #[tokio::test]
    async fn an_incomplete_line_is_the_end_and_a_long_line_is_an_error() {
        let mut lines = Vec::new();
        put_line(&mut lines, &Request::Rows { node: 3 }).unwrap();
        lines.extend_from_slice(b"{\"Rows\":");
        let mut reader = lines.as_slice();
        let whole: Option<Request> = read_line(&mut reader).await.unwrap();
        assert!(matches!(whole, Some(Request::Rows { node: 3 })));
        let cut: Option<Request> = read_line(&mut reader).await.unwrap();
        assert!(cut.is_none());
        let long = vec![b'x'; 70_000];
        let refused = read_line::<Request>(&mut long.as_slice()).await;
        assert!(refused.is_err());
    }
}
