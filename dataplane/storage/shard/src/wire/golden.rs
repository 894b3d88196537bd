//! The bytes that engines of release 3d58365 exchange. Its nodes share a cluster with newer ones during an upgrade, so
//! these never change.

use std::collections::BTreeSet;
use std::fmt::Debug;

use bytes::Bytes;
use openraft::EntryPayload;
use openraft::raft::{
    AppendEntriesRequest, AppendError, TransferLeaderError, TransferLeaderRequest, VoteRequest,
    VoteResponse,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tessera_tenancy::{ClusterId, NodeId, decode_hex, encode_hex};

use super::{
    Envelope, Extracted, ForwardOutcome, NoticesAfter, Proposed, RangeReport, RangeReports,
    Refusal, RemoteRequest, Request, SnapshotEnd, SnapshotPart, Watched, answer, read_answer,
    refuse,
};
use crate::commands::batch::EncodedBatch;
use crate::disk::space::DiskRoom;
use crate::log::raft_formats::{
    AppendPositions, WireAppendResponse, WireTransferResponse, WireVote, WireVoteResponse,
};
use crate::log::raft_types::{
    BatchReply, Entry, Membership, SnapshotMeta, StoredMembership, Types, Vote, log_id,
};
use crate::machine::extract::{Extract, Query};
use crate::machine::interests::{Subject, SubjectFilter};
use crate::range::{KeyRange, RangeRecord, ShardId, StoreKind};
use crate::wire::WatchOptions;

const ENVELOPE: Envelope = Envelope {
    cluster: ClusterId::from_bytes([0xcc; 16]),
    kind: StoreKind::Inbox,
    shard: ShardId::from_u64(0x0102),
    epoch: 3,
};
const ENVELOPE_BYTES: &str =
    "01 cccccccccccccccccccccccccccccccc 02 0201000000000000 0300000000000000";
/// [`vote`] in appends and snapshots. Elsewhere it is `04010501`, with the node as an optional value.
const VOTE_BYTES: &str = "0400000000000000 0500000000000000 01";

fn vote() -> Vote {
    Vote::new_committed(4, 5)
}

fn batch() -> EncodedBatch {
    EncodedBatch::from_stored(Bytes::from_static(b"\xaa\xbb"))
}

/// Node 5 votes, and node 6 is a learner.
fn membership() -> Membership {
    Membership::new_with_defaults(vec![BTreeSet::from([5])], [6])
}

#[track_caller]
fn assert_request(request: &Request, fields: &[&str]) {
    let released = format!("{ENVELOPE_BYTES}{}", fields.concat()).replace(' ', "");
    assert_eq!(encode_hex(&request.encode(&ENVELOPE).unwrap()), released);
    let (envelope, read) = Request::decode(&decode_hex(&released).unwrap().into()).unwrap();
    assert_eq!(encode_hex(&read.encode(&envelope).unwrap()), released);
}

#[track_caller]
fn assert_answer<T: Serialize + DeserializeOwned + PartialEq + Debug>(body: T, fields: &str) {
    let released = format!("0100{fields}").replace(' ', "");
    assert_eq!(encode_hex(&answer(&body)), released);
    assert_eq!(read_answer(&decode_hex(&released).unwrap()), Ok(body));
}

/// For an answer of Raft that travels as a `W`.
#[track_caller]
fn assert_raft_answer<W, T>(body: T, fields: &str)
where
    W: Serialize + DeserializeOwned + PartialEq + Debug + Copy + From<T> + Into<T>,
    T: Debug,
{
    let shown = format!("{body:?}");
    let wire = W::from(body);
    assert_answer(wire, fields);
    let back: T = wire.into();
    assert_eq!(format!("{back:?}"), shown);
}

#[test]
fn appends_have_the_released_bytes() {
    let payloads = [
        EntryPayload::Blank,
        EntryPayload::Normal(batch()),
        EntryPayload::Membership(membership()),
    ];
    let entries = (7..).zip(payloads).map(|(index, payload)| Entry {
        log_id: log_id(4, index),
        payload,
    });
    let append = AppendEntriesRequest {
        vote: vote(),
        prev_log_id: Some(log_id(3, 6)),
        leader_commit: None,
        entries: entries.collect(),
    };
    let fields = [
        "01",
        VOTE_BYTES,
        "01 0300000000000000 0600000000000000 00 03000000",
        "0400000000000000 0700000000000000 00 00000000",
        "0400000000000000 0800000000000000 01 02000000 aabb",
        "0400000000000000 0900000000000000 02 06000000 010105 020506",
    ];
    let positions = AppendPositions::of(&append);
    assert_request(&Request::Append(append), &fields);
    let conflict = AppendError::Conflict {
        log_id: log_id(3, 6),
        hint: None,
    };
    for (result, fields) in [
        (Ok(Some(log_id(4, 9))), "00"),
        (Ok(Some(log_id(3, 6))), "01 010306"),
        (Err(conflict), "02"),
        (Err(AppendError::HigherVote(vote())), "03 04010501"),
    ] {
        let response = positions.response(result.clone());
        assert_raft_answer::<WireAppendResponse, _>(response, fields);
        assert_eq!(positions.result(response), Some(result));
    }
}

#[test]
fn elections_have_the_released_bytes() {
    let last = Some(log_id(3, 6));
    let request = || VoteRequest::new(Vote::new(4, 5), last);
    assert_request(&Request::Vote(request()), &["02 04010500 010306 00"]);
    assert_request(&Request::PreVote(request()), &["03 04010500 010306 00"]);
    assert_raft_answer::<WireVoteResponse, _>(
        VoteResponse::<Types>::new(vote(), last, false),
        "04010501 00 010306",
    );

    let transfer = TransferLeaderRequest::new(vote(), 7, last);
    assert_request(
        &Request::TransferLeader(transfer),
        &["04 04010501 07 010306"],
    );
    let changed = TransferLeaderError::<Types>::VoteChanged {
        expected: vote(),
        actual: Vote::new(8, 9),
    };
    let behind = TransferLeaderError::LogNotFlushed {
        expected: last,
        actual: None,
    };
    for (response, fields) in [
        (Ok(()), "00"),
        (Err(changed), "0100 04010501 08010900"),
        (Err(behind), "0101 010306 00"),
    ] {
        assert_raft_answer::<WireTransferResponse, _>(response, fields);
    }
}

#[test]
fn forwarded_batches_and_reads_have_the_released_bytes() {
    assert_request(
        &Request::Forward(vec![batch(), batch()]),
        &["05 02000000 aabb 02000000 aabb"],
    );
    let answers = BatchReply::Answers(vec![Bytes::from_static(b"\xaa"), Bytes::new()]);
    for (outcome, fields) in [
        (ForwardOutcome::Reply(answers), "0000 02 01aa 00"),
        (ForwardOutcome::Reply(BatchReply::Forgotten), "0001"),
        (
            ForwardOutcome::Reply(BatchReply::Gap { expected: 9 }),
            "0002 09",
        ),
        (ForwardOutcome::Reply(BatchReply::Stale), "0003"),
        (ForwardOutcome::Reply(BatchReply::Nothing), "0004"),
        (ForwardOutcome::Reply(BatchReply::Moved), "0005"),
        (ForwardOutcome::Reply(BatchReply::Split(9)), "0006 09"),
        (ForwardOutcome::Reply(BatchReply::NotSplit), "0007"),
        (ForwardOutcome::NotLeader(Some(9)), "01 0109"),
        (ForwardOutcome::Ended, "02"),
    ] {
        assert_answer(vec![outcome], &format!("01 {fields}"));
    }
    assert_request(&Request::ReadIndex, &["06"]);
    assert_answer(300_u64, "ac02");
}

#[test]
fn changes_of_replicas_have_the_released_bytes() {
    let (range, _rest) = KeyRange::default().split(&[0x80]).unwrap();
    let record = RangeRecord {
        shard: ENVELOPE.shard,
        epoch: 3,
        stripe: 1,
        range,
        initial_members: vec![NodeId(5)],
    };
    let fields = [
        "07 0900000000000000",
        "02 0300000000000000 01 00000000 01 01000000 80 0500000000000000",
    ];
    assert_request(&Request::CreateReplica(record, 9), &fields);
    assert_request(
        &Request::RemoveReplica(log_id(3, 6)),
        &["09 0600000000000000 0300000000000000"],
    );
    assert_answer((), "");
}

#[test]
fn parts_of_snapshots_have_the_released_bytes() {
    let meta = SnapshotMeta {
        last_log_id: Some(log_id(3, 6)),
        last_membership: StoredMembership::new(Some(log_id(1, 2)), membership()),
    };
    let end = SnapshotEnd {
        meta: (&meta).into(),
        check: 300,
    };
    for (last, fields) in [
        (None, "00"),
        // An empty snapshot id follows the membership.
        (Some(end), "01 010306 010102 010105 020506 00 ac02"),
    ] {
        let bytes = Bytes::from_static(b"\xaa\xbb");
        let part = SnapshotPart {
            vote: vote(),
            transfer: 7,
            offset: 8,
            bytes,
            last,
        };
        let common = "0700000000000000 0800000000000000 02000000 aabb";
        assert_request(
            &Request::Snapshot(part),
            &["08", VOTE_BYTES, common, fields],
        );
    }
    assert_raft_answer::<WireVote, _>(vote(), "04010501");
}

#[test]
fn refusals_and_kinds_of_stores_have_the_released_numbers() {
    let refusals = [
        Refusal::Malformed,
        Refusal::OtherCluster,
        Refusal::Unavailable,
        Refusal::UnknownShard,
        Refusal::Overlap,
        Refusal::Removed,
    ];
    for (code, refusal) in (1_u8..).zip(refusals) {
        assert_eq!(refuse(refusal).as_ref(), [1, code]);
        assert_eq!(read_answer::<()>(&[1, code]), Err(refusal));
    }
    let kinds = [StoreKind::Dist, StoreKind::Inbox, StoreKind::Retain];
    assert_eq!(kinds.map(StoreKind::code), [1, 2, 3]);
}

/// These are newer than that release. They must stay too, because nodes of two versions share a cluster in each upgrade.
#[test]
fn requests_of_nodes_without_replicas_keep_their_bytes() {
    let bytes = Bytes::from_static;
    let query = |at_least, query| RemoteRequest::Query {
        tenant: [0xaa; 16],
        at_least,
        query,
    };
    let tenant = "aa".repeat(16);
    for (request, fields) in [
        (RemoteRequest::Ranges, "00".to_owned()),
        (RemoteRequest::Weights, "06".to_owned()),
        (RemoteRequest::Ping, "09".to_owned()),
        (
            RemoteRequest::ProposePaced(vec![bytes(b"b")]),
            "08 01 0162".to_owned(),
        ),
        (
            RemoteRequest::Propose(vec![bytes(b"b")]),
            "01 01 0162".to_owned(),
        ),
        (
            query(Some(7), Query::Keys(vec![bytes(b"k")])),
            format!("02 {tenant} 0107 00 01 016b"),
        ),
        (
            query(None, Query::OfStore(bytes(b"q"))),
            format!("02 {tenant} 00 01 0171"),
        ),
        (
            RemoteRequest::HasNotices {
                node: 4,
                after: 5,
                at_least: Some(6),
            },
            "07 04 05 0106".to_owned(),
        ),
    ] {
        assert_request(&Request::Remote(request), &["0a", &fields]);
    }
    let range = RangeReport {
        shard: 1,
        epoch: 2,
        start: bytes(b"s"),
        end: None,
        term: 3,
        leader: Some(4),
        applied: 5,
    };
    let (ranges, disk) = (vec![range], DiskRoom::Serving);
    assert_answer(
        RangeReports { ranges, disk },
        "01 01 02 0173 00 03 0104 05 01",
    );
    let (outcomes, index) = (Vec::new(), 6);
    assert_answer(
        Proposed {
            outcomes,
            index,
            disk,
        },
        "00 06 01",
    );
    let extract = Extract::default();
    assert_answer(Extracted { extract, index }, "00 00 06");
    let notices = vec![bytes(b"n")];
    assert_answer(Watched::Notices { index, notices }, "00 06 01 016e");
    let lost = Watched::Lost {
        index,
        start: bytes(b"s"),
        end: Some(bytes(b"e")),
        summary: Some(bytes(b"n")),
    };
    assert_answer(lost, "01 06 0173 010165 01016e");
    assert_answer(NoticesAfter::NoneUpTo(index), "00 06");
    assert_answer(NoticesAfter::SomeUpTo(index), "01 06");
    assert_answer(NoticesAfter::Lost, "02");
}

#[test]
fn requests_of_watches_keep_their_bytes() {
    let subject = Subject::new(tessera_tenancy::TenantId::from_bytes([0xaa; 16]), b"c");
    let filtered = WatchOptions {
        interests: SubjectFilter::of([subject].into_iter()),
        waits: false,
    };
    for (options, fields) in [
        (WatchOptions::default(), ""),
        (filtered, "08 0000800000000000 00"),
    ] {
        let (node, after) = (4, Some(5));
        let watch = RemoteRequest::Watch {
            node,
            after,
            options,
        };
        assert_request(&Request::Remote(watch), &["0a 03 04 0105", fields]);
    }
}

#[test]
fn the_request_of_a_follower_before_a_purge_keeps_its_bytes() {
    assert_request(&Request::ReplicatedIndex, &["0b"]);
}
