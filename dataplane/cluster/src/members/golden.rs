//! The bytes with which nodes of release 3d58365 talk about members. They never change.

use std::time::Duration;

use rand::SeedableRng as _;
use rand::rngs::StdRng;
use tessera_tenancy::NodeId;

use super::detector::Detector;
use super::list::{Members, Versions, decode_members, decode_versions, encode};
use super::{COMPARE, DETECT, Member, Record, Standing, TELL};
use crate::life::Life;

const LIFE: Life = Life {
    disk_version: 2,
    start: 3,
};
const LEAVING: Standing = Standing::Member {
    changes: 5,
    is_leaving: true,
};

#[test]
fn the_kinds_of_requests_have_the_released_numbers() {
    assert_eq!([DETECT, TELL, COMPARE], [1, 2, 3]);
}

#[test]
fn lists_of_members_have_the_released_bytes() {
    let member = |standing| Member {
        record: Record {
            life: LIFE,
            changes: 4,
            address: "a:1".to_owned(),
            info: b"{}".to_vec(),
        },
        standing,
    };
    let members: Members = vec![
        (NodeId(1), member(LEAVING)),
        (NodeId(300), member(Standing::Removed)),
    ];
    let released = b"\x01\x02\
        \x01\x02\x03\x04\x03a:1\x02{}\x00\x05\x01\
        \xac\x02\x02\x03\x04\x03a:1\x02{}\x01";
    assert_eq!(encode(&members), released);
    assert_eq!(decode_members(released), Some(members));

    let versions: Versions = vec![(NodeId(1), (LIFE, 4), LEAVING)];
    let released = b"\x01\x01\x01\x02\x03\x04\x00\x05\x01";
    assert_eq!(encode(&versions), released);
    assert_eq!(decode_versions(released), Some(versions));
}

/// The library decides about these bytes, so an update of it could change them.
#[test]
fn detectors_greet_each_other_with_the_released_bytes() {
    // The sender and foca's count of its refuted suspicions, the receiver, the kind, and in an answer the number of further members.
    const ANNOUNCE: &[u8] = &[1, 2, 3, 0, 0, 9, 0, 0, 0, 6];
    const FEED: &[u8] = &[9, 2, 3, 0, 0, 1, 2, 3, 0, 7, 0, 0];
    let detector = |node| Detector::new(NodeId(node), LIFE, StdRng::seed_from_u64(0));
    let (mut new, mut member) = (detector(1), detector(9));
    new.announce(NodeId(9));
    assert_eq!(new.poll_message().unwrap().body.as_ref(), ANNOUNCE);
    member.handle_message(ANNOUNCE, Duration::ZERO);
    assert_eq!(member.poll_message().unwrap().body.as_ref(), FEED);
    new.handle_message(FEED, Duration::ZERO);
    assert!(new.reachable().contains(&NodeId(9)));
}
