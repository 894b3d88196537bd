//! The requests and responses of [`Service::Relay`]. All numbers are little-endian:
//!
//! ```text
//! ping      1
//! call      2 | to u64 | lane u8 | service u8 | caller u64 | its life 16 | known life 16 | count u8 | relays u64 … | request
//! response  0 | response
//! failure   1
//! ```

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use tessera_shard::Lane;
use tessera_tenancy::NodeId;

use crate::life::Life;
use crate::wire::{Service, lane_code, read_lane};

/// The most relays that one call passes.
pub(crate) const RELAYS_MAX: usize = 8;

const PING: u8 = 1;
const CALL: u8 = 2;
const RESPONSE: u8 = 0;
const FAILURE: u8 = 1;
/// The bytes of a call before its request, with all relays.
const HEAD_BYTES_MAX: usize = 52 + 8 * RELAYS_MAX;

/// The node that has made a relayed call, with what its hello would say on a connection of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Caller {
    /// Its id.
    pub node: NodeId,
    /// The run of its process.
    pub life: Life,
    /// The newest run of the called node that it has heard of.
    pub known_life: Life,
}

/// A call of a service of another node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Call {
    pub(crate) to: NodeId,
    pub(crate) lane: Lane,
    pub(crate) service: Service,
    pub(crate) request: Bytes,
}

/// The nodes that a relayed call has come through.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Trail {
    pub(crate) caller: Caller,
    /// In order; at most [`RELAYS_MAX`].
    pub(crate) relays: Vec<NodeId>,
}

impl Trail {
    /// The node that has sent the call last.
    pub(super) fn sender(&self) -> NodeId {
        self.relays.last().copied().unwrap_or(self.caller.node)
    }

    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.caller.node == node || self.relays.contains(&node)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Request {
    Ping,
    Call(Call, Trail),
}

impl Request {
    pub(crate) fn encode(&self) -> Bytes {
        let Self::Call(call, Trail { caller, relays }) = self else {
            return Bytes::from_static(&[PING]);
        };
        let mut out = BytesMut::with_capacity(HEAD_BYTES_MAX + call.request.len());
        out.put_u8(CALL);
        out.put_u64_le(call.to.0);
        out.put_u8(lane_code(call.lane));
        out.put_u8(call.service.code());
        out.put_u64_le(caller.node.0);
        for life in [caller.life, caller.known_life] {
            out.put_u64_le(life.disk_version);
            out.put_u64_le(life.start);
        }
        out.put_u8(u8::try_from(relays.len()).unwrap_or(u8::MAX));
        relays.iter().for_each(|relay| out.put_u64_le(relay.0));
        out.put_slice(&call.request);
        out.freeze()
    }

    /// `None`: the bytes are no request.
    pub(crate) fn decode(mut bytes: Bytes) -> Option<Self> {
        match bytes.try_get_u8().ok()? {
            PING if bytes.is_empty() => Some(Self::Ping),
            CALL => read_call(bytes),
            _ => None,
        }
    }
}

fn read_call(mut bytes: Bytes) -> Option<Request> {
    let to = read_node(&mut bytes)?;
    let lane = read_lane(bytes.try_get_u8().ok()?)?;
    let service = Service::read(bytes.try_get_u8().ok()?).ok()?;
    let caller = Caller {
        node: read_node(&mut bytes)?,
        life: read_life(&mut bytes)?,
        known_life: read_life(&mut bytes)?,
    };
    let count = usize::from(bytes.try_get_u8().ok()?);
    if count > RELAYS_MAX {
        return None;
    }
    let relays = (0..count).map(|_| read_node(&mut bytes));
    let relays = relays.collect::<Option<_>>()?;
    let call = Call {
        to,
        lane,
        service,
        request: bytes,
    };
    Some(Request::Call(call, Trail { caller, relays }))
}

fn read_node(bytes: &mut Bytes) -> Option<NodeId> {
    bytes.try_get_u64_le().ok().map(NodeId)
}

fn read_life(bytes: &mut Bytes) -> Option<Life> {
    Some(Life {
        disk_version: bytes.try_get_u64_le().ok()?,
        start: bytes.try_get_u64_le().ok()?,
    })
}

/// `None`: the called node has not responded.
pub(super) fn encode_response(response: Option<Bytes>) -> Bytes {
    match response {
        Some(response) => [&[RESPONSE], &response[..]].concat().into(),
        None => Bytes::from_static(&[FAILURE]),
    }
}

pub(super) fn decode_response(mut bytes: Bytes) -> Option<Bytes> {
    (bytes.try_get_u8().ok()? == RESPONSE).then_some(bytes)
}

#[cfg(test)]
mod golden {
    use tessera_tenancy::{decode_hex, encode_hex};

    use super::*;

    fn call_through(relays: Vec<NodeId>) -> Request {
        let life = |disk_version, start| Life {
            disk_version,
            start,
        };
        let call = Call {
            to: NodeId(9),
            lane: Lane::Messages,
            service: Service::Frontend,
            request: Bytes::from_static(b"\xaa\xbb"),
        };
        let caller = Caller {
            node: NodeId(3),
            life: life(4, 5),
            known_life: life(6, 7),
        };
        Request::Call(call, Trail { caller, relays })
    }

    #[test]
    fn requests_and_responses_have_the_bytes_of_level_4() {
        let call = "02 0900000000000000 03 02 0300000000000000 0400000000000000 0500000000000000 \
                    0600000000000000 0700000000000000 01 0800000000000000 aabb";
        for (request, hex) in [(Request::Ping, "01"), (call_through(vec![NodeId(8)]), call)] {
            let hex = hex.replace(' ', "");
            assert_eq!(encode_hex(&request.encode()), hex);
            let bytes = decode_hex(&hex).unwrap();
            assert_eq!(Request::decode(bytes.into()), Some(request));
        }
        for (response, hex) in [(Some(Bytes::from_static(b"\xaa")), "00aa"), (None, "01")] {
            let bytes = encode_response(response.clone());
            assert_eq!(encode_hex(&bytes), hex);
            assert_eq!(decode_response(bytes), response);
        }
        assert_eq!(Service::Relay.code(), 5);
    }

    #[test]
    fn a_call_that_ends_early_or_has_too_many_relays_is_refused() {
        let longest = call_through(vec![NodeId(8); RELAYS_MAX]).encode();
        for len in 0..HEAD_BYTES_MAX {
            assert_eq!(Request::decode(longest.slice(..len)), None);
        }
        assert!(Request::decode(longest.slice(..HEAD_BYTES_MAX)).is_some());
        let too_long = call_through(vec![NodeId(8); RELAYS_MAX + 1]).encode();
        assert_eq!(Request::decode(too_long), None);
    }
}
