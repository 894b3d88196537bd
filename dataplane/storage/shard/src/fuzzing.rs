//! What must hold for all requests and answers of another node's engine. The fuzz target `nodes` runs it.

#![allow(clippy::unwrap_used, reason = "a broken invariant must panic")]

use std::collections::BTreeSet;
use std::fmt::Debug;

use bytes::Bytes;
use openraft::EntryPayload;
use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, VoteRequest, VoteResponse};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tessera_tenancy::{ClusterId, Incarnation, NodeId, TenantId};

use crate::commands::batch::{BatchHeader, EncodedBatch, ProposerId};
use crate::log::raft_formats::{WireAppendResponse, WireTransferResponse, WireVoteResponse};
use crate::log::raft_types::{BatchReply, Entry, Membership, SnapshotMeta, Types, Vote, log_id};
use crate::machine::Scope;
use crate::range::{KeyRange, RangeRecord, ShardId, StoreKind};
use crate::wire::{
    Envelope, ForwardOutcome, Request, SnapshotEnd, SnapshotPart, answer, read_answer,
};

/// Reads the input as a request and as each kind of answer. Returns whether it is one of them.
pub fn check(input: &[u8]) -> bool {
    check_request(input)
        | check_answer::<WireAppendResponse>(input)
        | check_answer::<WireVoteResponse>(input)
        | check_answer::<WireTransferResponse>(input)
        | check_answer::<Vec<ForwardOutcome>>(input)
}

/// A number has several encodings, so the bytes need not come back. The request must.
fn check_request(input: &[u8]) -> bool {
    let Ok((envelope, request)) = Request::decode(&Bytes::copy_from_slice(input)) else {
        return false;
    };
    let encoded = request.encode(&envelope).unwrap();
    let (envelope_again, again) = Request::decode(&encoded).unwrap();
    assert_eq!(envelope_again, envelope);
    assert_eq!(format!("{again:?}"), format!("{request:?}"));
    assert_eq!(again.encode(&envelope).unwrap(), encoded);
    if let Request::Forward(batches) = &request {
        assert_eq!(encoded, input);
        batches.iter().for_each(check_batch);
    }
    if let Request::Append(append) = &request {
        for entry in &append.entries {
            if let EntryPayload::Normal(batch) = &entry.payload {
                check_batch(batch);
            }
        }
    }
    true
}

fn check_batch(batch: &EncodedBatch) {
    let Some((header, commands)) = batch.decode() else {
        return;
    };
    assert!(
        commands.clone().count() <= batch.len(),
        "a count alone makes no work"
    );
    let Some(commands) = commands.collect::<Option<Vec<_>>>() else {
        return;
    };
    let again = encode_batch(&header, &commands);
    let (header_again, commands_again) = again.decode().unwrap();
    assert_eq!(
        (header_again, commands_again.collect()),
        (header, Some(commands))
    );
    assert!(again.form() != batch.form() || again == *batch);
}

fn check_answer<T: Debug + Serialize + DeserializeOwned>(input: &[u8]) -> bool {
    let Ok(body) = read_answer::<T>(input) else {
        return false;
    };
    let again = read_answer::<T>(&answer(&body)).unwrap();
    assert_eq!(format!("{again:?}"), format!("{body:?}"));
    true
}

fn encode_batch(header: &BatchHeader, commands: &[(Scope, &[u8])]) -> EncodedBatch {
    let commands = commands
        .iter()
        .map(|(scope, command)| (*scope, *command, &[][..]));
    EncodedBatch::with_attachments(header, commands, 0)
}

/// Inputs that [`check`] accepts.
pub fn seeds() -> Vec<Vec<u8>> {
    let envelope = Envelope {
        cluster: ClusterId::from_bytes([5; 16]),
        kind: StoreKind::Inbox,
        shard: ShardId::from_u64(9),
        epoch: 1,
    };
    let outcomes = vec![
        ForwardOutcome::Reply(BatchReply::Answers(vec![Bytes::from_static(b"done")])),
        ForwardOutcome::NotLeader(Some(2)),
    ];
    let granted = VoteResponse::<Types>::new(Vote::new(3, 1), Some(log_id(2, 7)), true);
    let answers = [
        answer(&WireAppendResponse::HigherVote(Vote::new(3, 1).into())),
        answer(&WireVoteResponse::from(granted)),
        answer(&outcomes),
    ];
    let requests = requests(envelope.shard).map(|request| request.encode(&envelope).unwrap());
    requests.into_iter().chain(answers).map(Vec::from).collect()
}

/// One request of each kind.
fn requests(shard: ShardId) -> [Request; 10] {
    let (vote, last) = (Vote::new_committed(3, 1), log_id(2, 7));
    let proposer = ProposerId {
        node: NodeId(1),
        incarnation: Incarnation(2),
        generation: 0,
    };
    let header = BatchHeader {
        proposer,
        number: 3,
        time_ms: 4,
        epoch: 1,
    };
    let tenant = Scope::Tenant(TenantId::from_bytes([6; 16]));
    let batch = encode_batch(&header, &[(Scope::Group, b"group"), (tenant, b"tenant")]);
    let members = Membership::new_with_defaults(vec![BTreeSet::from([1, 2, 3])], [4]);
    let payloads = [
        EntryPayload::Blank,
        EntryPayload::Normal(batch.clone()),
        EntryPayload::Membership(members),
    ];
    let entries = payloads.into_iter().zip(8..).map(|(payload, index)| Entry {
        log_id: log_id(3, index),
        payload,
    });
    let (range, _) = KeyRange::default().split(&[7; 16]).unwrap();
    let record = RangeRecord {
        shard,
        epoch: 1,
        stripe: 0,
        range,
        initial_members: vec![NodeId(1)],
    };
    let end = SnapshotEnd {
        meta: (&SnapshotMeta::default()).into(),
        check: 1,
    };
    [
        Request::Append(AppendEntriesRequest {
            vote,
            prev_log_id: Some(last),
            entries: entries.collect(),
            leader_commit: None,
        }),
        Request::Vote(VoteRequest::new(vote, Some(last))),
        Request::PreVote(VoteRequest::new(vote, None)),
        Request::TransferLeader(TransferLeaderRequest::new(vote, 2, Some(last))),
        Request::Forward(vec![batch]),
        Request::ReadIndex,
        Request::ReplicatedIndex,
        Request::CreateReplica(record, 7),
        Request::RemoveReplica(last),
        Request::Snapshot(SnapshotPart {
            vote,
            transfer: 1,
            offset: 0,
            bytes: Bytes::from_static(b"rows"),
            last: Some(end),
        }),
    ]
}

#[cfg(test)]
#[path = "../../../../fuzz/seeded.rs"]
mod seeded;

#[test]
fn seeds_and_their_mutants_keep_the_invariants() {
    seeded::run(check, &seeds(), 5_000);
}
