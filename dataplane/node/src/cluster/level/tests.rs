use std::path::Path;

use tempfile::TempDir;
use tessera_cluster::{ClusterKey, Life, Link, LinkOptions, MemberFolder};
use tessera_shard::Role;
use tessera_tenancy::{ClusterId, Incarnation};
use tokio::net::TcpListener;

use super::super::member_info::tests::members;
use super::super::{ClusterOptions, first_member_info};
use super::*;

const OLD: ClusterLevel = ClusterLevel(ClusterLevel::FLOOR.0 - 1);
const NEXT: ClusterLevel = ClusterLevel(ClusterLevel::FLOOR.0 + 1);

/// A member without an engine.
struct Node {
    link: Link,
    membership: Membership,
    info: OwnMemberInfo,
}

impl Node {
    /// Its list of members is in `folder`.
    fn start(
        folder: &Path,
        node: u64,
        key: &Arc<ClusterKey>,
        address: &str,
        info: MemberInfo,
    ) -> Self {
        let link = Link::start(LinkOptions {
            node: NodeId(node),
            cluster: ClusterId::from_bytes([7; 16]),
            life: Life::new(Incarnation(1), node),
            keys: Arc::clone(key).into(),
        })
        .unwrap();
        let file = MemberFolder::new(folder).members().to_owned();
        let membership = Membership::start(&link, file, address, info.encode()).unwrap();
        let info = OwnMemberInfo::new(info, membership.clone());
        Self {
            link,
            membership,
            info,
        }
    }

    fn level(&self) -> ClusterLevel {
        level_of(&self.membership.members().borrow())
    }
}

fn info(level: ClusterLevel, level_max: ClusterLevel) -> MemberInfo {
    MemberInfo {
        version: "0.4.0".to_owned(),
        level,
        level_max,
        ..MemberInfo::default()
    }
}

fn new_key() -> Arc<ClusterKey> {
    Arc::new(ClusterKey::generate().unwrap())
}

/// A node with older data, and the only other member. That one has a new `level_max`, and its port answers nothing yet.
async fn upgrade_beside(level_max: ClusterLevel) -> (Node, Node, TcpListener, [TempDir; 2]) {
    let [theirs, own] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (key, address) = (new_key(), listener.local_addr().unwrap().to_string());
    let other = Node::start(theirs.path(), 1, &key, &address, info(OLD, OLD));
    let list_in = |folder: &Path| MemberFolder::new(folder).members().to_owned();
    std::fs::copy(list_in(theirs.path()), list_in(own.path())).unwrap();
    other.info.change(|info| info.level_max = level_max);
    let upgraded = info(OLD, ClusterLevel::LATEST);
    let new = Node::start(own.path(), 2, &key, "127.0.0.1:1", upgraded);
    (new, other, listener, [theirs, own])
}

#[tokio::test]
async fn older_data_takes_the_floor_unless_a_member_is_too_old_also_if_that_has_stalled() {
    for (level_max, is_raised) in [(OLD, false), (ClusterLevel::FLOOR, true)] {
        let (new, other, listener, _folders) = upgrade_beside(level_max).await;
        let raising = raise_to_floor(&new.membership, &new.info, MAJORITY_WAIT_MAX);
        let stalling = async {
            assert!(new.membership.compare_with_all().await.is_empty());
            other.link.listen(listener);
        };
        let (outcome, ()) = tokio::join!(raising, stalling);
        assert_eq!(new.level() == ClusterLevel::FLOOR, is_raised, "{outcome:?}");
        match outcome {
            Ok(()) => assert!(is_raised),
            Err(error) => assert!(error.to_string().contains("runs Tessera 0.4.0"), "{error}"),
        }
    }
}

#[tokio::test]
async fn a_lost_majority_holds_older_data_back_only_for_a_while() {
    let (new, _other, listener, _folders) = upgrade_beside(OLD).await;
    drop(listener);
    raise_to_floor(&new.membership, &new.info, Duration::ZERO)
        .await
        .unwrap();
    assert_eq!(new.level(), ClusterLevel::FLOOR);
}

#[test]
fn a_new_node_joins_no_cluster_that_a_member_holds_below_the_floor() {
    for (level, level_max, is_removed, may_join) in [
        (OLD, OLD, false, false),
        (OLD, OLD, true, true),
        (OLD, ClusterLevel::FLOOR, false, true),
        (ClusterLevel::FLOOR, OLD, false, true),
    ] {
        let mut members = members(&[true, true]);
        members[0].member.record.info = info(level, ClusterLevel::FLOOR).encode();
        members[1].member.record.info = info(OLD, level_max).encode();
        if is_removed {
            members[1].member.standing = Standing::Removed;
        }
        let members = Vec::from_iter(members.into_iter().map(|one| (one.node, one.member)));
        assert_eq!(check_may_join(&members).is_ok(), may_join);
    }
}

#[tokio::test(start_paused = true)]
async fn a_member_raises_the_level_when_its_hours_add_up_to_a_day() {
    let folder = tempfile::tempdir().unwrap();
    let upgraded = MemberInfo {
        hours_at_level_max: Some(HOURS_UNTIL_RAISED - 2),
        ..info(ClusterLevel::FLOOR, NEXT)
    };
    let member = Node::start(folder.path(), 1, &new_key(), "127.0.0.1:1", upgraded);
    let began = Instant::now();
    raise_when_due(member.membership.members(), member.info.clone()).await;
    assert_eq!(member.level(), NEXT);
    assert_eq!(began.elapsed().as_secs() / 3_600, 2);
}

#[tokio::test]
async fn the_hours_outlast_a_restart_but_not_another_highest_level() {
    let folder = tempfile::tempdir().unwrap();
    let upgraded = MemberInfo {
        hours_at_level_max: Some(9),
        ..info(ClusterLevel::FLOOR, NEXT)
    };
    let _member = Node::start(folder.path(), 1, &new_key(), "127.0.0.1:1", upgraded);
    let hours_with = |level_max| {
        let options = ClusterOptions {
            listen: ([127, 0, 0, 1], 1).into(),
            advertise: String::new(),
            join: None,
            join_secret_file: None,
            roles: Role::ALL.to_vec(),
            is_ephemeral: false,
            dedicated_to: None,
            zone: None,
            level_max,
            version: "",
        };
        let info = first_member_info(&MemberFolder::new(folder.path()), &options, NodeId(1));
        info.unwrap().hours_at_level_max
    };
    assert_eq!(hours_with(NEXT), Some(9));
    assert_eq!(hours_with(ClusterLevel::FLOOR), None);
}

#[test]
fn the_level_is_due_only_when_every_member_has_run_the_new_version_for_a_day() {
    let (day, held) = (Some(HOURS_UNTIL_RAISED), ClusterLevel::FLOOR);
    for (level_max, hours_at_level_max, is_up, is_ephemeral, expected) in [
        (NEXT, day, true, false, Some(NEXT)),
        (NEXT, Some(HOURS_UNTIL_RAISED - 1), true, false, None),
        (NEXT, day, false, false, None),
        (held, None, true, false, None),
        (held, day, true, false, None),
        (NEXT, None, true, true, Some(NEXT)),
        (held, None, true, true, None),
    ] {
        let waited = MemberInfo {
            hours_at_level_max: day,
            ..info(held, NEXT)
        };
        let other = MemberInfo {
            hours_at_level_max,
            is_ephemeral,
            ..info(held, level_max)
        };
        let mut members = members(&[true, is_up]);
        members[0].member.record.info = waited.encode();
        members[1].member.record.info = other.encode();
        assert_eq!(due_level(&members), expected, "{other:?}");
        members[1].member.standing = Standing::Removed;
        assert_eq!(due_level(&members), Some(NEXT));
    }
}
