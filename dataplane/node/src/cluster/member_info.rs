//! What each member tells all others about itself, and the level of the cluster.

use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tessera_cluster::{Member, Membership};
use tessera_shard::{PlacementGroups, Reassignments, Role, Slots, StoreKind};
pub use tessera_tenancy::ClusterLevel;
use tessera_tenancy::{NodeId, TenantId, Zone};

/// Members that one member names as replaced.
pub(super) const REPLACED_MAX: usize = 8;

/// The level of a cluster: the highest that any member has heard of. `None`: there are no members.
pub(super) fn highest_level<'m>(members: impl Iterator<Item = &'m Member>) -> Option<ClusterLevel> {
    members.map(|member| MemberInfo::of(member).level).max()
}

/// The state of a member's disk.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Disk {
    #[default]
    Ok,
    NearlyFull,
    Full,
    Slow,
    Damaged,
}

/// What a member tells the others about itself. It travels as JSON, so that later versions can add fields. A member announces a
/// new behaviour with such a field. New values of an enum need a new level, because every member stores them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct MemberInfo {
    /// The version of its program.
    pub(super) version: String,
    /// The level of the cluster, as far as it knows.
    pub(super) level: ClusterLevel,
    /// The highest level at which it can work.
    pub(super) level_max: ClusterLevel,
    /// For how long it has run with this `level_max` while the cluster has a lower level.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) hours_at_level_max: Option<u8>,
    pub(super) roles: Vec<Role>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) zone: Option<Zone>,
    /// See [`Member::is_ephemeral`].
    #[serde(rename = "ephemeral", skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_ephemeral: bool,
    /// Always all stores. A replica of 0.5.0 keeps notices only for the nodes that name its store.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) remote_stores: Vec<StoreKind>,
    /// See [`NodePlacement::dedicated_to`](tessera_shard::NodePlacement::dedicated_to). It never changes.
    #[serde(rename = "tenant", skip_serializing_if = "Option::is_none")]
    pub(super) dedicated_to: Option<TenantId>,
    pub(super) disk: Disk,
    /// See [`Engine::is_slow`](tessera_shard::Engine::is_slow).
    #[serde(rename = "slow", skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_slow: bool,
    /// See [`NodePlacement::ready`](tessera_shard::NodePlacement::ready).
    pub(super) ready: Slots,
    /// The same for separated tenants, if it differs. Only 0.5.0 reads the second value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) separated: Option<[Slots; 2]>,
    /// See [`NodePlacement::reassignments`](tessera_shard::NodePlacement::reassignments).
    #[serde(skip_serializing_if = "Reassignments::is_empty")]
    pub(super) reassignments: Reassignments,
    /// Members that are down, and whose work others have got. So a member that starts agrees at once.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) replaced: Vec<NodeId>,
}

impl MemberInfo {
    /// A member whose info cannot be read has no roles, and so gets no work.
    pub(super) fn of(member: &Member) -> Self {
        serde_json::from_slice(&member.record.info).unwrap_or_default()
    }

    pub(super) fn is_of_last_release(&self) -> bool {
        !self.remote_stores.contains(&StoreKind::Dist)
    }

    pub(super) fn ready_groups(&self) -> PlacementGroups {
        PlacementGroups {
            slots: self.ready,
            separated: self.separated.map_or(self.ready, |[ready, _]| ready),
        }
    }

    pub(super) fn set_ready(&mut self, ready: PlacementGroups) {
        self.ready = ready.slots;
        self.separated = (ready.separated != ready.slots).then_some([ready.separated, Slots::NONE]);
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        // These types can always be encoded.
        serde_json::to_vec(self).unwrap_or_default()
    }
}

/// This node's own [`MemberInfo`]. Cheap to clone.
#[derive(Debug, Clone)]
pub(super) struct OwnMemberInfo {
    info: Arc<Mutex<MemberInfo>>,
    membership: Membership,
}

impl OwnMemberInfo {
    pub(super) fn new(info: MemberInfo, membership: Membership) -> Self {
        Self {
            info: Arc::new(Mutex::new(info)),
            membership,
        }
    }

    pub(super) fn get(&self) -> MemberInfo {
        self.info.lock().clone()
    }

    /// Changes the info, and tells the other members if it differs.
    pub(super) fn change(&self, change: impl FnOnce(&mut MemberInfo)) {
        let mut info = self.info.lock();
        change(&mut info);
        self.membership.set_info(info.encode());
    }
}

#[cfg(test)]
pub(super) mod tests {
    use tessera_cluster::{Life, MemberStatus, Record, Standing};

    use super::*;

    /// Members with all roles, numbered from 1.
    pub(in crate::cluster) fn members(reachable: &[bool]) -> Vec<MemberStatus> {
        let info = MemberInfo {
            level: ClusterLevel::FLOOR,
            level_max: ClusterLevel::LATEST,
            roles: Role::ALL.to_vec(),
            ..MemberInfo::default()
        };
        let record = Record {
            life: Life::default(),
            changes: 0,
            address: String::new(),
            info: info.encode(),
        };
        let member = Member {
            record,
            standing: Standing::Member {
                changes: 0,
                is_leaving: false,
            },
        };
        let members = (1..)
            .zip(reachable)
            .map(|(node, is_reachable)| MemberStatus {
                node: NodeId(node),
                member: member.clone(),
                is_reachable: *is_reachable,
            });
        members.collect()
    }

    #[test]
    fn the_longest_info_is_one_that_the_last_release_accepts() {
        let info = MemberInfo {
            version: "v".repeat(100),
            level: ClusterLevel(u16::MAX),
            level_max: ClusterLevel(u16::MAX),
            hours_at_level_max: Some(u8::MAX),
            roles: Role::ALL.to_vec(),
            zone: Some("z".repeat(63).parse().unwrap()),
            is_ephemeral: true,
            remote_stores: StoreKind::ALL.to_vec(),
            disk: Disk::NearlyFull,
            is_slow: true,
            ready: Slots::ALL,
            separated: Some([Slots::ALL; 2]),
            dedicated_to: Some(TenantId::from_bytes([7; 16])),
            reassignments: Reassignments::default(),
            replaced: Vec::new(),
        };
        let substitute = |slot: tessera_shard::Slot| {
            (slot.0 >= 224).then(|| NodeId(u64::MAX - u64::from(slot.0)))
        };
        let reassignments = Reassignments::from_fn(substitute).unwrap();
        assert_eq!(Reassignments::ENTRIES_MAX, 256 - 224);
        assert!(
            MemberInfo {
                reassignments,
                replaced: vec![NodeId(u64::MAX); REPLACED_MAX],
                ..info
            }
            .encode()
            .len()
                <= 2_048
        );
    }

    #[test]
    fn info_of_a_later_version_is_read_as_far_as_it_is_known() {
        let mut member = members(&[true]).remove(0).member;
        member.record.info =
            br#"{"level":2,"level_max":9,"roles":["inbox"],"disk":"slow","later":"a"}"#.to_vec();
        let expected = MemberInfo {
            level: ClusterLevel(2),
            level_max: ClusterLevel(9),
            roles: vec![Role::Inbox],
            disk: Disk::Slow,
            ..MemberInfo::default()
        };
        assert_eq!(MemberInfo::of(&member), expected);
    }
}
