//! The bytes of release 3d58365 for the values that `wire::golden` does not have: missing and large numbers, and stored members.

use std::collections::BTreeSet;
use std::fmt::Debug;

use openraft::raft::{TransferLeaderRequest, VoteRequest, VoteResponse};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tessera_tenancy::{decode_hex, encode_hex};

use super::{
    WireAppendResponse, WireSnapshotMeta, WireTransferRequest, WireVote, WireVoteRequest,
    WireVoteResponse, decode_membership, encode_membership,
};
use crate::log::raft_types::{Membership, SnapshotMeta, Types, Vote, log_id};

/// Checks that `wire` has these bytes, and that they are read as `value`.
#[track_caller]
fn assert_bytes<W, T>(wire: &W, value: &T, fields: &str)
where
    W: Serialize + DeserializeOwned + Into<T>,
    T: PartialEq + Debug,
{
    let released = fields.replace(' ', "");
    assert_eq!(encode_hex(&postcard::to_vec(wire).unwrap()), released);
    let read: W = postcard::from_bytes(&decode_hex(&released).unwrap()).unwrap();
    assert_eq!(&read.into(), value);
}

#[test]
fn members_have_the_released_bytes() {
    let joint = vec![BTreeSet::from([1, 2]), BTreeSet::from([2, 300])];
    for (members, fields) in [
        (Membership::default(), "00 00"),
        (
            Membership::new_with_defaults(joint, [4]),
            "02 020102 0202ac02 04 010204ac02",
        ),
    ] {
        let released = decode_hex(&fields.replace(' ', "")).unwrap();
        assert_eq!(encode_membership(&members).unwrap(), released);
        assert_eq!(decode_membership(&released), Some(members));
        assert_eq!(decode_membership(&released[..released.len() - 1]), None);
    }
}

#[test]
fn elections_have_the_released_bytes() {
    let vote = Vote::new(300, u64::MAX);
    let vote_bytes = "ac02 01 ffffffffffffffffff01 00";
    assert_bytes(&WireVote::from(vote), &vote, vote_bytes);

    let mut request = VoteRequest::<Types>::new(vote, None);
    request.leadership_transfer_from = Some(vote);
    let fields = format!("{vote_bytes} 00 01");
    assert_bytes(&WireVoteRequest::from(&request), &request, &fields);

    let granted = VoteResponse::<Types>::new(vote, Some(log_id(3, 300)), true);
    let fields = format!("{vote_bytes} 01 0103ac02");
    assert_bytes(&WireVoteResponse::from(granted.clone()), &granted, &fields);

    let transfer = TransferLeaderRequest::<Types>::new(vote, 300, None);
    let fields = format!("{vote_bytes} ac02 00");
    assert_bytes(&WireTransferRequest::from(&transfer), &transfer, &fields);
}

#[test]
fn missing_positions_have_the_released_bytes() {
    let partial = WireAppendResponse::PartialSuccess(None);
    assert_bytes(&partial, &partial, "01 00");
    let meta = SnapshotMeta::default();
    assert_bytes(&WireSnapshotMeta::from(&meta), &meta, "00 00 0000 00");
}

#[test]
fn a_vote_without_a_node_is_refused() {
    assert!(postcard::from_bytes::<WireVote>(&[4, 0, 1]).is_err());
}
