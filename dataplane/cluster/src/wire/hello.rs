//! The first frame in each direction: who speaks, and which versions of the protocol it knows.

use std::ops::RangeInclusive;

use bytes::{BufMut as _, Bytes, BytesMut};
use tessera_shard::Lane;
use tessera_tenancy::{ClusterId, NodeId};

use crate::life::Life;

/// The versions of the protocol that this program speaks.
pub(crate) const PROTOCOLS: RangeInclusive<u16> = 1..=1;

/// A later version may append fields: they are ignored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Hello {
    pub(crate) protocols: RangeInclusive<u16>,
    pub(crate) cluster: ClusterId,
    pub(crate) node: NodeId,
    /// The run of its process.
    pub(crate) life: Life,
    /// The newest run of the receiver that it has heard of.
    pub(crate) known_life: Life,
    /// What the connection is for. Whoever is called returns the same.
    pub(crate) lane: Lane,
}

/// Why two nodes do not talk to each other.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum HelloError {
    #[error("the first frame is no hello")]
    Malformed,
    #[error("the other node belongs to the cluster {0}")]
    OtherCluster(ClusterId),
    #[error(
        "the other node speaks the versions {theirs:?} of the protocol, this one {PROTOCOLS:?}"
    )]
    NoCommonProtocol { theirs: RangeInclusive<u16> },
    #[error(
        "the other node has a disk that was copied or restored, or was removed from the cluster"
    )]
    Outdated,
    #[error("this node has a disk that was copied or restored, or was removed from the cluster")]
    OutdatedHere,
}

pub(crate) const fn lane_code(lane: Lane) -> u8 {
    match lane {
        Lane::Urgent => 1,
        Lane::Log => 2,
        Lane::Messages => 3,
        Lane::Bulk => 4,
    }
}

pub(crate) fn read_lane(code: u8) -> Option<Lane> {
    let lanes = [Lane::Urgent, Lane::Log, Lane::Messages, Lane::Bulk];
    lanes.into_iter().find(|lane| lane_code(*lane) == code)
}

impl Hello {
    pub(crate) fn encode(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(64);
        out.put_u16_le(*self.protocols.start());
        out.put_u16_le(*self.protocols.end());
        out.put_slice(self.cluster.as_bytes());
        out.put_u64_le(self.node.0);
        for life in [self.life, self.known_life] {
            out.put_u64_le(life.disk_version);
            out.put_u64_le(life.start);
        }
        out.put_u8(lane_code(self.lane));
        out.freeze()
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, HelloError> {
        Self::read(bytes).ok_or(HelloError::Malformed)
    }

    fn read(mut bytes: &[u8]) -> Option<Self> {
        let bytes = &mut bytes;
        let first = u16::from_le_bytes(take(bytes)?);
        Some(Self {
            protocols: first..=u16::from_le_bytes(take(bytes)?),
            cluster: ClusterId::from_bytes(take(bytes)?),
            node: NodeId(u64::from_le_bytes(take(bytes)?)),
            life: read_life(bytes)?,
            known_life: read_life(bytes)?,
            lane: read_lane(take::<1>(bytes)?[0])?,
        })
    }

    /// The newest protocol that both know. Both ends call this, so both know why they part.
    pub(crate) fn common_protocol(&self, cluster: ClusterId) -> Result<u16, HelloError> {
        if self.cluster != cluster {
            return Err(HelloError::OtherCluster(self.cluster));
        }
        let newest = *self.protocols.end().min(PROTOCOLS.end());
        let is_common = self.protocols.contains(&newest) && PROTOCOLS.contains(&newest);
        is_common
            .then_some(newest)
            .ok_or_else(|| HelloError::NoCommonProtocol {
                theirs: self.protocols.clone(),
            })
    }
}

fn read_life(bytes: &mut &[u8]) -> Option<Life> {
    Some(Life {
        disk_version: u64::from_le_bytes(take(bytes)?),
        start: u64::from_le_bytes(take(bytes)?),
    })
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    let (field, rest) = bytes.split_first_chunk::<N>()?;
    *bytes = rest;
    Some(*field)
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLUSTER: ClusterId = ClusterId::from_bytes([5; 16]);

    const fn life(disk_version: u64) -> Life {
        Life {
            disk_version,
            start: 7,
        }
    }

    fn hello(protocols: RangeInclusive<u16>) -> Hello {
        Hello {
            protocols,
            cluster: CLUSTER,
            node: NodeId(0x0102),
            life: life(3),
            known_life: life(4),
            lane: Lane::Messages,
        }
    }

    #[test]
    fn a_hello_reads_back_also_with_fields_of_a_later_version() {
        let mut bytes = hello(1..=7).encode().to_vec();
        for len in 0..bytes.len() {
            assert_eq!(Hello::decode(&bytes[..len]), Err(HelloError::Malformed));
        }
        assert_eq!(Hello::decode(&bytes), Ok(hello(1..=7)));
        bytes.extend_from_slice(b"more");
        assert_eq!(Hello::decode(&bytes), Ok(hello(1..=7)));
    }

    #[test]
    fn two_nodes_use_the_newest_protocol_that_both_know() {
        let known = *PROTOCOLS.end();
        assert_eq!(hello(1..=known).common_protocol(CLUSTER), Ok(known));
        assert_eq!(hello(known..=known + 4).common_protocol(CLUSTER), Ok(known));
        for unknown in [known + 1..=known + 4, 0..=0] {
            let refused = hello(unknown).common_protocol(CLUSTER);
            let is_refused = matches!(refused, Err(HelloError::NoCommonProtocol { .. }));
            assert!(is_refused, "{refused:?}");
        }
        let other = ClusterId::from_bytes([6; 16]);
        let refused = hello(PROTOCOLS).common_protocol(other);
        assert_eq!(refused, Err(HelloError::OtherCluster(CLUSTER)));
    }
}
