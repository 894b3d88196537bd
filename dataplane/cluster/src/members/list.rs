//! The list of members. Every node has one, on its disk. Does no I/O.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tessera_tenancy::NodeId;

use super::member::{Member, MemberChange, Record, Standing};
use crate::life::{Life, Outdated};

/// For how long an ephemeral member stays in the list after its removal, so that all others hear of it.
const FORGOTTEN_AFTER: Duration = Duration::from_mins(15);
/// Members in a list, with those that were removed and are not forgotten.
const MEMBERS_MAX: usize = 1_000;
/// Longest address: a host name and a port.
const ADDRESS_BYTES_MAX: usize = 262;
/// Most bytes of what else a node says about itself. Release 3d58365 refuses a list in which one has more than 768.
const INFO_BYTES_MAX: usize = 2_048;
/// Members in one message, so that it fits the urgent lane. The others follow with the next one.
const NEWS_MAX: usize = 50;
/// The current form of an encoded list.
const FORM: u8 = 1;

/// Some or all members, as they are sent and stored.
pub(crate) type Members = Vec<(NodeId, Member)>;

/// Which version of each member somebody has.
pub(crate) type Versions = Vec<(NodeId, (Life, u64), Standing)>;

/// All members that a node knows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct MemberList {
    own: NodeId,
    members: BTreeMap<NodeId, Member>,
    /// Since when this node knows of the removal of each ephemeral member.
    removed_at: BTreeMap<NodeId, Duration>,
}

/// What a merge has changed.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct News {
    /// The members that others may not know yet.
    pub(crate) changed: Members,
    /// Others know a later run of this node, or have removed it.
    pub(crate) is_outdated: bool,
}

impl MemberList {
    pub(crate) fn new(own: NodeId, record: Record) -> Self {
        let standing = Standing::ACTIVE;
        let members = BTreeMap::from([(own, Member { record, standing })]);
        Self {
            own,
            members,
            removed_at: BTreeMap::new(),
        }
    }

    pub(crate) const fn members(&self) -> &BTreeMap<NodeId, Member> {
        &self.members
    }

    /// Takes over what is newer.
    pub(crate) fn merge(&mut self, others: Members) -> News {
        let mut news = News::default();
        for (node, member) in others {
            if node == self.own && self.is_later_than_own(member.record.life) {
                news.is_outdated = true;
                continue;
            }
            if self.take(node, member)
                && let Some(merged) = self.members.get(&node)
            {
                news.changed.push((node, merged.clone()));
            }
        }
        let own = self.members.get(&self.own);
        news.is_outdated |= own.is_some_and(|own| own.standing == Standing::Removed);
        news
    }

    /// Takes over the stored list at a start.
    ///
    /// Unlike a merge, it keeps the removed ephemeral members, while there is room. After a recovery only this list has their
    /// removal, and they may still run.
    pub(crate) fn load(&mut self, stored: Members) -> News {
        let (removed, others): (Members, Members) = stored
            .into_iter()
            .partition(|(node, member)| *node != self.own && member.is_removed_ephemeral());
        let news = self.merge(others);
        let room = MEMBERS_MAX.saturating_sub(self.members.len());
        self.members.extend(removed.into_iter().take(room));
        self.forget_removed(Duration::ZERO);
        news
    }

    fn is_later_than_own(&self, life: Life) -> bool {
        let own = self.members.get(&self.own);
        own.is_some_and(|own| !own.record.life.continues(life))
    }

    fn take(&mut self, node: NodeId, member: Member) -> bool {
        if let Some(known) = self.members.get_mut(&node) {
            return known.merge(member);
        }
        if member.is_removed_ephemeral() {
            return false;
        }
        let fits = self.members.len() < MEMBERS_MAX || self.forget_oldest_removed();
        if fits {
            self.members.insert(node, member);
        } else {
            tracing::error!(%node, "the list of members is full");
        }
        fits
    }

    /// Frees the place of a removed ephemeral member, if there is one. A node that fails at each start leaves many.
    fn forget_oldest_removed(&mut self) -> bool {
        let oldest = self.removed_at.iter().min_by_key(|(_, since)| **since);
        let Some((&node, _)) = oldest else {
            return false;
        };
        self.removed_at.remove(&node);
        self.members.remove(&node).is_some()
    }

    /// Drops the ephemeral members that were removed long ago. Returns whether there were any.
    ///
    /// Nobody tells of them any more. A node that has missed the removal may bring one back as a member, which does not
    /// answer and is removed again.
    pub(crate) fn forget_removed(&mut self, now: Duration) -> bool {
        let (before, former) = (self.members.len(), std::mem::take(&mut self.removed_at));
        self.members.retain(|node, member| {
            if *node == self.own || !member.is_removed_ephemeral() {
                return true;
            }
            let since = former.get(node).copied().unwrap_or(now);
            let is_kept = now.saturating_sub(since) < FORGOTTEN_AFTER;
            self.removed_at.extend(is_kept.then_some((*node, since)));
            is_kept
        });
        self.members.len() < before
    }

    /// Changes a member's standing. `None`: there is no such member.
    pub(crate) fn change(&mut self, node: NodeId, change: MemberChange) -> Option<Member> {
        let member = self.members.get_mut(&node)?;
        member.standing = member.standing.after(change);
        Some(member.clone())
    }

    /// Changes what this node says about itself. `None`: it has said that already.
    pub(crate) fn set_info(&mut self, info: Vec<u8>) -> Option<Member> {
        debug_assert!(info.len() <= INFO_BYTES_MAX);
        let own = self
            .members
            .get_mut(&self.own)
            .filter(|own| own.record.info != info)?;
        own.record.info = info;
        own.record.changes += 1;
        Some(own.clone())
    }

    /// Gives this node's record a later life.
    pub(crate) fn set_life(&mut self, life: Life) {
        if let Some(own) = self.members.get_mut(&self.own) {
            own.record.life = life;
        }
    }

    /// What a merge has found if it says that this node is outdated.
    pub(crate) fn why_outdated(&self) -> Outdated {
        match self.members.get(&self.own).map(|own| own.standing) {
            Some(Standing::Removed) | None => Outdated::Removed,
            Some(Standing::Member { .. }) => Outdated::Restored,
        }
    }

    /// The whole list.
    pub(crate) fn all(&self) -> Members {
        let members = self.members.iter();
        members.map(|(node, m)| (*node, m.clone())).collect()
    }

    /// Which versions it has.
    pub(crate) fn versions(&self) -> Versions {
        let members = self.members.iter();
        members
            .map(|(node, member)| (*node, member.record.version(), member.standing))
            .collect()
    }

    /// What somebody with the versions `theirs` does not know, or the first part of it.
    pub(crate) fn news_for(&self, theirs: &Versions) -> Members {
        let theirs = theirs
            .iter()
            .map(|(node, version, standing)| (node, (version, standing)));
        let theirs: BTreeMap<_, _> = theirs.collect();
        let news = self.members.iter().filter(|(node, member)| {
            let Some((version, standing)) = theirs.get(node) else {
                return !member.is_removed_ephemeral();
            };
            member.record.version() > **version || member.standing > **standing
        });
        let news = news.take(NEWS_MAX);
        news.map(|(node, m)| (*node, m.clone())).collect()
    }
}

/// The form, then members or versions.
pub(crate) fn encode(list: &impl Serialize) -> Vec<u8> {
    // Such lists have only types that can be encoded.
    postcard::to_vec(&(FORM, list)).unwrap_or_default()
}

fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<Vec<T>> {
    let (form, body) = bytes.split_first()?;
    let list: Vec<T> = postcard::from_bytes(body).ok().filter(|_| *form == FORM)?;
    (list.len() <= MEMBERS_MAX).then_some(list)
}

/// `None`: it is damaged, has a newer form, or exceeds a limit.
pub(crate) fn decode_versions(bytes: &[u8]) -> Option<Versions> {
    decode(bytes)
}

/// `None`: it is damaged, has a newer form, or exceeds a limit.
pub(crate) fn decode_members(bytes: &[u8]) -> Option<Members> {
    let members: Members = decode(bytes)?;
    let is_allowed = members.iter().all(|(_, member)| {
        member.record.address.len() <= ADDRESS_BYTES_MAX
            && member.record.info.len() <= INFO_BYTES_MAX
    });
    is_allowed.then_some(members)
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    const OWN: NodeId = NodeId(9);

    fn member() -> impl Strategy<Value = Member> {
        let standing = prop_oneof![
            8 => (0..3_u32, any::<bool>()).prop_map(|(changes, is_leaving)| Standing::Member {
                changes,
                is_leaving
            }),
            1 => Just(Standing::Removed),
        ];
        (0..3_u64, 0..2_u64, 0..2_u8, standing).prop_map(
            |(disk_version, start, changes, standing)| {
                let life = Life {
                    disk_version,
                    start,
                };
                // A node writes each version of its record once.
                let address = format!("host-{disk_version}-{start}:7882");
                Member {
                    record: Record {
                        life,
                        changes: changes.into(),
                        address,
                        info: vec![changes],
                    },
                    standing,
                }
            },
        )
    }

    fn members() -> impl Strategy<Value = Members> {
        vec((0..4_u64, member()), 0..6).prop_map(|members| {
            let members = members.into_iter();
            members.map(|(node, m)| (NodeId(node), m)).collect()
        })
    }

    fn list() -> MemberList {
        let life = Life::default();
        let address = "own:1".to_owned();
        MemberList::new(
            OWN,
            Record {
                life,
                changes: 0,
                address,
                info: Vec::new(),
            },
        )
    }

    fn merged(parts: &[&Members]) -> MemberList {
        let mut list = list();
        for part in parts {
            list.merge((*part).clone());
        }
        list
    }

    #[test]
    fn ephemeral_members_that_come_and_go_never_fill_the_list() {
        let with_info = |info: &str| Member {
            record: Record {
                info: info.into(),
                ..list().members[&OWN].record.clone()
            },
            standing: Standing::ACTIVE,
        };
        let (mut own, permanent) = (list(), NodeId(1));
        own.merge(vec![(permanent, with_info(r#"{"ephemeral":false}"#))]);
        own.change(permanent, MemberChange::Remove);
        for minute in 0..2 * MEMBERS_MAX as u64 {
            let node = NodeId(100 + minute);
            own.merge(vec![(node, with_info(r#"{"ephemeral":true}"#))]);
            assert!(own.change(node, MemberChange::Remove).is_some());
            own.forget_removed(Duration::from_mins(minute));
        }
        assert_eq!(own.members.len(), 2 + 15);
        assert!(own.members.contains_key(&permanent));
        // Otherwise two members would give them back to each other for ever.
        let mut other = list();
        assert_eq!(own.news_for(&other.versions()).len(), 1);
        other.merge(own.all());
        assert!(other.members.keys().eq([&permanent, &OWN]));
    }

    #[test]
    fn a_full_list_gives_a_new_member_the_place_of_a_removed_ephemeral_one() {
        let mut own = list();
        let mut ephemeral = own.members[&OWN].clone();
        ephemeral.record.info = br#"{"ephemeral":true}"#.into();
        let member = |number| (NodeId(number), ephemeral.clone());
        own.merge((100..).take(MEMBERS_MAX - 1).map(member).collect());
        assert!(own.merge(vec![member(1)]).changed.is_empty());
        for (second, node) in [(0, 101), (1, 100)] {
            own.change(NodeId(node), MemberChange::Remove);
            own.forget_removed(Duration::from_secs(second));
        }
        own.merge(vec![member(1)]);
        let is_listed = [1, 100, 101].map(|node| own.members.contains_key(&NodeId(node)));
        assert_eq!(is_listed, [true, true, false]);
    }

    #[test]
    fn a_loaded_list_keeps_removed_ephemeral_members_for_a_while_and_only_in_free_places() {
        let active = list().members[&OWN].clone();
        let mut removed = active.clone();
        removed.record.info = br#"{"ephemeral":true}"#.into();
        removed.standing = Standing::Removed;
        let stored = (100..).take(MEMBERS_MAX - 1);
        let stored = stored.map(|node| (NodeId(node), removed.clone()));
        let mut own = list();
        own.load(stored.chain([(NodeId(1), active.clone())]).collect());
        assert_eq!(own.members.len(), MEMBERS_MAX);
        own.merge(vec![(NodeId(2), active)]);
        assert!(own.forget_removed(FORGOTTEN_AFTER));
        assert!(own.members.keys().eq(&[NodeId(1), NodeId(2), OWN]));
    }

    proptest! {
        #[test]
        fn lists_become_equal_in_whatever_order_news_arrives(
            a in members(),
            b in members(),
            c in members(),
        ) {
            let expected = merged(&[&a, &b, &c]);
            prop_assert_eq!(&merged(&[&c, &a, &b]), &expected);
            prop_assert_eq!(&merged(&[&b, &a, &b, &c, &a]), &expected, "repeated");
            // One list tells another what it does not know.
            let mut other = merged(&[&c]);
            other.merge(merged(&[&a, &b]).news_for(&other.versions()));
            prop_assert_eq!(&other, &expected);
            prop_assert!(expected.news_for(&other.versions()).is_empty());
            prop_assert_eq!(other.merge(expected.all()), News::default());
        }

        #[test]
        fn a_list_reads_back(members in members(), cut in any::<prop::sample::Index>()) {
            let bytes = encode(&members);
            prop_assert_eq!(decode_members(&bytes), Some(members));
            prop_assert_eq!(decode_members(&bytes[..cut.index(bytes.len())]), None);
        }

        #[test]
        fn bytes_that_are_no_list_do_no_harm(bytes in vec(any::<u8>(), 0..200)) {
            let bytes = [&[FORM][..], &bytes].concat();
            let _any = (decode_members(&bytes), decode_versions(&bytes));
        }
    }

    #[test]
    fn the_longest_news_fit_the_urgent_lane() {
        let mut longest = list().members[&OWN].clone();
        longest.record.address = "a".repeat(ADDRESS_BYTES_MAX);
        longest.record.info = vec![0; INFO_BYTES_MAX];
        longest.record.life = Life::new(tessera_tenancy::Incarnation(u64::MAX), u64::MAX);
        let members = (0..200).map(|at| (NodeId(u64::MAX - at), longest.clone()));
        let news = encode(&merged(&[&members.collect()]).news_for(&Versions::new()));
        let lane = crate::limits::LaneLimits::of(tessera_shard::Lane::Urgent);
        assert!(news.len() < lane.body_bytes_max && decode_members(&news).is_some());
    }

    #[test]
    fn the_last_order_holds_but_removal_is_for_ever() {
        let mut list = list();
        let standing = |list: &MemberList| list.members()[&OWN].standing;
        list.change(OWN, MemberChange::Leave).unwrap();
        let leaving = list.all();
        list.change(OWN, MemberChange::Stay).unwrap();
        list.merge(leaving);
        let stays = Standing::Member {
            changes: 2,
            is_leaving: false,
        };
        assert_eq!(standing(&list), stays);
        list.change(OWN, MemberChange::Remove).unwrap();
        list.change(OWN, MemberChange::Stay).unwrap();
        assert_eq!(standing(&list), Standing::Removed);
        assert_eq!(list.change(NodeId(1), MemberChange::Leave), None);
    }

    #[test]
    fn a_node_learns_that_its_disk_was_restored() {
        let mut list = list();
        let mut own = list.all();
        own[0].1.record.life.start = 7;
        assert!(list.merge(own.clone()).is_outdated);
        own[0].1.record.life.disk_version = 1;
        assert!(list.merge(own).is_outdated);
        assert_eq!(list.members()[&OWN].record.life, Life::default());
    }

    #[test]
    fn the_stored_form_stays_as_it_is() {
        let record = Record {
            life: Life {
                disk_version: 3,
                start: 200,
            },
            changes: 4,
            address: "a:1".to_owned(),
            info: vec![9],
        };
        let standing = Standing::Member {
            changes: 2,
            is_leaving: true,
        };
        let members = vec![
            (
                NodeId(5),
                Member {
                    record: record.clone(),
                    standing,
                },
            ),
            (
                NodeId(6),
                Member {
                    record,
                    standing: Standing::Removed,
                },
            ),
        ];
        let expected = [
            &[1, 2, 5, 3, 200, 1, 4, 3][..],
            b"a:1",
            &[1, 9, 0, 2, 1, 6, 3, 200, 1, 4, 3],
            b"a:1",
            &[1, 9, 1],
        ];
        assert_eq!(encode(&members), expected.concat());
    }
}
