//! The subscriptions of the transient sessions that are connected to this node (protocols/messages.md, Subscriptions).
//!
//! They are only in memory: such a session ends with its connection. Other nodes learn about them from routes in
//! `dist`: see [`crate::tenant::node_routes`].

use std::collections::HashMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, RwLock};
use smallvec::SmallVec;
use tessera_dist::FilterMap;
use tessera_limits::TenantLimits;
use tessera_mqtt::{
    FilterSpec, Share, SubscriptionId, SubscriptionOptions, TopicFilter, TopicName,
};
use tessera_tenancy::LimitCode;

use crate::outbox::{ConnectionId, Outbox};

/// One subscription of a connected client.
#[derive(Debug, Clone)]
pub(crate) struct Member {
    pub(crate) outbox: Arc<Outbox>,
    /// `None`: this is no shared subscription.
    pub(crate) shared_filter: Option<Arc<FilterSpec>>,
    pub(crate) options: SubscriptionOptions,
    pub(crate) subscription_id: Option<SubscriptionId>,
}

/// The members of all filters of one tenant on this node.
#[derive(Debug, Default)]
pub(crate) struct LocalMembers {
    members: RwLock<FilterMap<Member>>,
    /// How many members each shared subscription has. Locked after `members`.
    shares: Mutex<HashMap<Arc<FilterSpec>, u64>>,
    generation: AtomicU64,
}

impl LocalMembers {
    /// Changes after a member has joined, left or changed its options. Read it before the members.
    pub(crate) fn generation(&self) -> u64 {
        self.generation.load(Ordering::Acquire)
    }

    /// The number of members of all filters.
    pub(crate) fn len(&self) -> usize {
        self.members.read().len()
    }

    /// Adds members with their filters, or replaces their options. `refused` gets an entry for each: the limit that has
    /// no room for it, if any.
    pub(crate) fn insert<'a>(
        &self,
        members: impl Iterator<Item = (&'a FilterSpec, Member)>,
        limits: &TenantLimits,
        refused: &mut Vec<Option<LimitCode>>,
    ) {
        const LIMITS: [LimitCode; 2] = [
            LimitCode::TransientSubscriptions,
            LimitCode::ShareMembersMax,
        ];
        let [all_max, share_max] = limits.read(|values, _| LIMITS.map(|code| values.at_most(code)));
        let mut all = self.members.write();
        let mut shares = self.shares.lock();
        for (filter, member) in members {
            let name = name_of(filter.share.as_ref(), member.outbox.id());
            let share = member.shared_filter.clone();
            let full = if all.len() as u64 >= all_max {
                Some(LimitCode::TransientSubscriptions)
            } else if share.is_some() && shares.get(filter).copied().unwrap_or(0) >= share_max {
                Some(LimitCode::ShareMembersMax)
            } else {
                None
            };
            let full = full.filter(|_| all.get(&filter.filter, &name).is_none());
            refused.push(full);
            if full.is_none()
                && all.insert(&filter.filter, &name, member).is_none()
                && let Some(share) = share
            {
                *shares.entry(share).or_default() += 1;
            }
        }
        self.generation.fetch_add(1, Ordering::AcqRel);
    }

    /// Removes a connection from these filters.
    pub(crate) fn remove<'a>(
        &self,
        filters: impl Iterator<Item = &'a FilterSpec>,
        connection: ConnectionId,
    ) {
        let mut all = self.members.write();
        for filter in filters {
            let member = all.remove(&filter.filter, &name_of(filter.share.as_ref(), connection));
            if let Some(share) = member.and_then(|member| member.shared_filter) {
                let mut shares = self.shares.lock();
                if let Some(count @ 2..) = shares.remove(&share) {
                    shares.insert(share, count - 1);
                }
            }
        }
        self.generation.fetch_add(1, Ordering::AcqRel);
    }

    /// Whether anybody subscribes to a filter, other than with a shared subscription.
    pub(crate) fn has_members(&self, filter: &TopicFilter) -> bool {
        self.members.read().has_any(filter, &[NOT_SHARED])
    }

    /// The subscription of one connection to a filter.
    pub(crate) fn member(&self, filter: &FilterSpec, connection: ConnectionId) -> Option<Member> {
        let name = name_of(filter.share.as_ref(), connection);
        self.members.read().get(&filter.filter, &name).cloned()
    }

    /// Calls `visit` with each member whose filter matches the topic, until `visit` breaks. Changes do not wait for
    /// that.
    pub(crate) fn try_for_each_match(
        &self,
        topic: &TopicName,
        visit: &mut dyn FnMut(&Member) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        self.try_for_each_match_within(topic, usize::MAX, visit)
    }

    /// See [`FilterMap::try_for_each_match_within`].
    pub(crate) fn try_for_each_match_within(
        &self,
        topic: &TopicName,
        bytes_max: usize,
        visit: &mut dyn FnMut(&Member) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        let members = self.members.read().clone();
        members.try_for_each_match_within(topic, bytes_max, &mut |found| visit(found.value))
    }
}

const NOT_SHARED: u8 = 0;
const SHARED: u8 = 1;
const SHARED_ORDERED: u8 = 2;

/// Identifies a member of a topic filter: the name of the group that shares it, if any, and the connection.
fn name_of(share: Option<&Share>, connection: ConnectionId) -> SmallVec<u8, 48> {
    let mut name = SmallVec::new();
    match share {
        None => name.push(NOT_SHARED),
        Some(share) => {
            name.push(if share.ordered {
                SHARED_ORDERED
            } else {
                SHARED
            });
            let group = share.name.as_bytes();
            name.extend_from_slice_copy(&group.len().to_be_bytes());
            name.extend_from_slice_copy(group);
        }
    }
    name.extend_from_slice_copy(&connection.0.to_be_bytes());
    name
}
