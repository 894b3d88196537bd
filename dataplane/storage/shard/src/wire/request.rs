//! Requests, their envelope, and answers.

use bytes::Bytes;
use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, VoteRequest};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tessera_tenancy::ClusterId;

use crate::bytes_io::{Reader, put_part};
use crate::commands::batch::EncodedBatch;
use crate::log::raft_formats::{WireSnapshotMeta, WireTransferRequest, WireVoteRequest};
use crate::log::raft_types::{BatchReply, LogId, Types, Vote, log_id};
use crate::log::{encode_vote, read_vote};
use crate::range::{RangeRecord, ShardId, StoreKind};
use crate::transport::Lane;
use crate::wire::append::{VOTE_LEN, put_append, read_append};
use crate::wire::compare::CompareRequest;
use crate::wire::remote::RemoteRequest;

/// The current form. Newer forms are refused.
const FORM: u8 = 1;
const DONE: u8 = 0;

/// The data before every request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Envelope {
    pub(crate) cluster: ClusterId,
    pub(crate) kind: StoreKind,
    pub(crate) shard: ShardId,
    /// The epoch of the range, as far as the sender knows.
    pub(crate) epoch: u64,
}

/// A request to another node.
#[derive(Debug, Clone)]
pub(crate) enum Request {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<Types>),
    PreVote(VoteRequest<Types>),
    TransferLeader(TransferLeaderRequest<Types>),
    /// Batches of a proposer on another node, in order.
    Forward(Vec<EncodedBatch>),
    /// Asks for the log index that a linearizable read on another node must wait for.
    ReadIndex,
    /// Asks the leader up to which index all replicas have the log.
    ReplicatedIndex,
    /// Create an empty replica of this range. The number is the log index of the membership that
    /// the sender knows.
    CreateReplica(RangeRecord, u64),
    /// Delete the replica: the receiver was removed from the group by the change at this log
    /// position.
    RemoveReplica(LogId),
    /// A part of a snapshot.
    Snapshot(SnapshotPart),
    /// A request for which its sender needs no replica.
    Remote(RemoteRequest),
    /// A step of a comparison of replicas.
    Compare(CompareRequest),
}

/// A part of a snapshot. Parts are sent in order. A first part without bytes asks whether the receiver is ready for them.
#[derive(Debug, Clone)]
pub(crate) struct SnapshotPart {
    /// The vote of the leader that sends the snapshot, and the number of the transfer.
    pub(crate) vote: Vote,
    pub(crate) transfer: u64,
    /// How many bytes were sent before this part.
    pub(crate) offset: u64,
    pub(crate) bytes: Bytes,
    pub(crate) last: Option<SnapshotEnd>,
}

/// Sent with the last part of a snapshot.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct SnapshotEnd {
    pub(crate) meta: WireSnapshotMeta,
    /// Checksum of the whole snapshot.
    pub(crate) check: u32,
}

/// The outcome of a forwarded batch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ForwardOutcome {
    Reply(BatchReply),
    /// The node did not accept the batch, or lost leadership before it was committed. Send it
    /// again, to this leader if it is known.
    NotLeader(Option<u64>),
    /// The node is shutting down or fenced.
    Ended,
}

/// Why a request was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// The request cannot be decoded, or has a newer form.
    Malformed,
    /// The sender belongs to another cluster.
    OtherCluster,
    /// The store is not open or is closing, or the node is fenced.
    Unavailable,
    /// This node has no replica of the shard.
    UnknownShard,
    /// The node has another replica with keys of this range, so it cannot create one.
    Overlap,
    /// This node was removed from the group, so it does not create the replica.
    Removed,
}

impl Refusal {
    const ALL: [Self; 6] = [
        Self::Malformed,
        Self::OtherCluster,
        Self::Unavailable,
        Self::UnknownShard,
        Self::Overlap,
        Self::Removed,
    ];

    const fn code(self) -> u8 {
        match self {
            Self::Malformed => 1,
            Self::OtherCluster => 2,
            Self::Unavailable => 3,
            Self::UnknownShard => 4,
            Self::Overlap => 5,
            Self::Removed => 6,
        }
    }
}

const TAG_APPEND: u8 = 1;
const TAG_VOTE: u8 = 2;
const TAG_PRE_VOTE: u8 = 3;
const TAG_TRANSFER: u8 = 4;
const TAG_FORWARD: u8 = 5;
const TAG_READ_INDEX: u8 = 6;
const TAG_CREATE_REPLICA: u8 = 7;
const TAG_SNAPSHOT: u8 = 8;
const TAG_REMOVE_REPLICA: u8 = 9;
const TAG_REMOTE: u8 = 10;
const TAG_REPLICATED_INDEX: u8 = 11;
const TAG_COMPARE: u8 = 12;

impl Request {
    /// `None` if it cannot be encoded.
    pub(crate) fn encode(&self, envelope: &Envelope) -> Option<Bytes> {
        let mut out = Vec::with_capacity(128 + self.bulk());
        out.push(FORM);
        out.extend_from_slice(envelope.cluster.as_bytes());
        out.push(envelope.kind.code());
        out.extend_from_slice(&envelope.shard.as_u64().to_le_bytes());
        out.extend_from_slice(&envelope.epoch.to_le_bytes());
        out.push(self.tag());
        match self {
            Self::Append(append) => put_append(&mut out, append)?,
            Self::Vote(vote) | Self::PreVote(vote) => {
                put_serde(&mut out, &WireVoteRequest::from(vote))?;
            }
            Self::TransferLeader(transfer) => {
                put_serde(&mut out, &WireTransferRequest::from(transfer))?;
            }
            Self::Forward(batches) => {
                for batch in batches {
                    put_part(&mut out, batch.as_bytes());
                }
            }
            Self::ReadIndex | Self::ReplicatedIndex => {}
            Self::CreateReplica(record, since) => {
                out.extend_from_slice(&since.to_le_bytes());
                out.extend_from_slice(&record.encode());
            }
            Self::RemoveReplica(since) => {
                out.extend_from_slice(&since.index.to_le_bytes());
                out.extend_from_slice(&since.leader_id.term.to_le_bytes());
            }
            Self::Snapshot(part) => put_snapshot(&mut out, part)?,
            Self::Compare(request) => put_serde(&mut out, request)?,
            Self::Remote(request) => put_serde(&mut out, request)?,
        }
        Some(out.into())
    }

    pub(crate) fn decode(bytes: &Bytes) -> Result<(Envelope, Self), Refusal> {
        let mut reader = Reader::new(bytes);
        let envelope = read_envelope(&mut reader).ok_or(Refusal::Malformed)?;
        let request = read_request(bytes, &envelope, reader).ok_or(Refusal::Malformed)?;
        Ok((envelope, request))
    }

    const fn tag(&self) -> u8 {
        match self {
            Self::Append(_) => TAG_APPEND,
            Self::Vote(_) => TAG_VOTE,
            Self::PreVote(_) => TAG_PRE_VOTE,
            Self::TransferLeader(_) => TAG_TRANSFER,
            Self::Forward(_) => TAG_FORWARD,
            Self::ReadIndex => TAG_READ_INDEX,
            Self::ReplicatedIndex => TAG_REPLICATED_INDEX,
            Self::CreateReplica(..) => TAG_CREATE_REPLICA,
            Self::RemoveReplica(_) => TAG_REMOVE_REPLICA,
            Self::Snapshot(_) => TAG_SNAPSHOT,
            Self::Remote(_) => TAG_REMOTE,
            Self::Compare(_) => TAG_COMPARE,
        }
    }

    pub(crate) fn lane(&self) -> Lane {
        match self {
            Self::Append(append) if append.entries.is_empty() => Lane::Urgent,
            // The keys of a new replica's range may be long.
            Self::Append(_) | Self::Forward(_) | Self::CreateReplica(..) => Lane::Log,
            Self::Vote(_)
            | Self::PreVote(_)
            | Self::TransferLeader(_)
            | Self::ReadIndex
            | Self::ReplicatedIndex
            | Self::Remote(RemoteRequest::Ping)
            | Self::RemoveReplica(_) => Lane::Urgent,
            Self::Snapshot(_) | Self::Compare(_) => Lane::Bulk,
            Self::Remote(
                RemoteRequest::Ranges | RemoteRequest::Propose(_) | RemoteRequest::ProposePaced(_),
            ) => Lane::Log,
            Self::Remote(
                RemoteRequest::Query { .. }
                | RemoteRequest::Watch { .. }
                | RemoteRequest::HasNotices { .. }
                | RemoteRequest::Freeze { .. }
                | RemoteRequest::Weights
                | RemoteRequest::ReadFrozen { .. },
            ) => Lane::Messages,
        }
    }

    /// Approximate length of the batches or snapshot data in the request.
    fn bulk(&self) -> usize {
        match self {
            Self::Append(append) => append.entries.iter().map(crate::log::payload_bytes).sum(),
            Self::Forward(batches) => batches.iter().map(EncodedBatch::len).sum(),
            Self::Snapshot(part) => part.bytes.len(),
            Self::Remote(
                RemoteRequest::Propose(batches) | RemoteRequest::ProposePaced(batches),
            ) => batches.iter().map(Bytes::len).sum(),
            Self::Remote(_)
            | Self::Compare(_)
            | Self::Vote(_)
            | Self::PreVote(_)
            | Self::TransferLeader(_)
            | Self::ReadIndex
            | Self::ReplicatedIndex
            | Self::CreateReplica(..)
            | Self::RemoveReplica(_) => 0,
        }
    }
}

/// The answer to a successful request.
pub(crate) fn answer(body: &impl Serialize) -> Bytes {
    let mut out = vec![FORM, DONE];
    match put_serde(&mut out, body) {
        Some(()) => out.into(),
        None => refuse(Refusal::Unavailable),
    }
}

/// The answer to a refused request.
pub(crate) fn refuse(why: Refusal) -> Bytes {
    vec![FORM, why.code()].into()
}

/// Reads an answer.
pub(crate) fn read_answer<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Refusal> {
    let mut reader = Reader::new(bytes);
    if reader.u8() != Some(FORM) {
        return Err(Refusal::Malformed);
    }
    match reader.u8() {
        Some(DONE) => postcard::from_bytes(reader.rest()).map_err(|_| Refusal::Malformed),
        Some(code) => {
            let known = Refusal::ALL.into_iter().find(|why| why.code() == code);
            Err(known.unwrap_or(Refusal::Malformed))
        }
        None => Err(Refusal::Malformed),
    }
}

fn read_envelope(reader: &mut Reader<'_>) -> Option<Envelope> {
    if reader.u8()? != FORM {
        return None;
    }
    Some(Envelope {
        cluster: ClusterId::from_bytes(reader.array()?),
        kind: StoreKind::from_code(reader.u8()?)?,
        shard: ShardId::from_u64(reader.u64()?),
        epoch: reader.u64()?,
    })
}

fn read_request(whole: &Bytes, envelope: &Envelope, mut reader: Reader<'_>) -> Option<Request> {
    Some(match reader.u8()? {
        TAG_APPEND => Request::Append(read_append(whole, &mut reader)?),
        TAG_VOTE => Request::Vote(read_serde::<WireVoteRequest>(reader)?.into()),
        TAG_PRE_VOTE => Request::PreVote(read_serde::<WireVoteRequest>(reader)?.into()),
        TAG_TRANSFER => Request::TransferLeader(read_serde::<WireTransferRequest>(reader)?.into()),
        TAG_FORWARD => {
            let mut batches = Vec::new();
            while !reader.is_empty() {
                let batch = whole.slice_ref(reader.part()?);
                batches.push(EncodedBatch::from_stored(batch));
            }
            Request::Forward(batches)
        }
        TAG_READ_INDEX => Request::ReadIndex,
        TAG_CREATE_REPLICA => {
            let since = reader.u64()?;
            Request::CreateReplica(RangeRecord::decode(envelope.shard, reader.rest())?, since)
        }
        TAG_REMOVE_REPLICA => {
            let index = reader.u64()?;
            Request::RemoveReplica(log_id(reader.u64()?, index))
        }
        TAG_SNAPSHOT => Request::Snapshot(read_snapshot(whole, reader)?),
        TAG_REMOTE => Request::Remote(read_serde(reader)?),
        TAG_COMPARE => Request::Compare(read_serde(reader)?),
        TAG_REPLICATED_INDEX => Request::ReplicatedIndex,
        0 | 12.. => return None,
    })
}

/// `vote [17] | transfer u64 | offset u64 | bytes part | is_last u8 | end?`
fn put_snapshot(out: &mut Vec<u8>, part: &SnapshotPart) -> Option<()> {
    out.extend_from_slice(&encode_vote(&part.vote));
    out.extend_from_slice(&part.transfer.to_le_bytes());
    out.extend_from_slice(&part.offset.to_le_bytes());
    put_part(out, &part.bytes);
    out.push(u8::from(part.last.is_some()));
    part.last
        .as_ref()
        .map_or(Some(()), |end| put_serde(out, end))
}

fn read_snapshot(whole: &Bytes, mut reader: Reader<'_>) -> Option<SnapshotPart> {
    let vote = read_vote(reader.take(VOTE_LEN)?)?;
    let (transfer, offset) = (reader.u64()?, reader.u64()?);
    let bytes = whole.slice_ref(reader.part()?);
    let last = match reader.u8()? {
        0 => None,
        1 => Some(read_serde(reader)?),
        2.. => return None,
    };
    Some(SnapshotPart {
        vote,
        transfer,
        offset,
        bytes,
        last,
    })
}

fn put_serde(out: &mut Vec<u8>, value: &impl Serialize) -> Option<()> {
    postcard::to_extend(value, out).ok()
}

fn read_serde<T: DeserializeOwned>(reader: Reader<'_>) -> Option<T> {
    postcard::from_bytes(reader.rest()).ok()
}
