//! The members of shared subscriptions that are connected to this node. Some of them are notified
//! when their shared queue has messages.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use tessera_shard::Interest;
use tessera_tenancy::{Partition, TenantId};
use tokio::task::JoinSet;

use crate::owners::SessionKey;
use crate::session::Owner;

/// Members with room that are notified at a time. If they leave messages in the queue, others are
/// notified.
const NOTIFIED_MAX: usize = 2;

/// Members that are asked to find those with room.
const ASKED_MAX: usize = 64;

/// The members of every shared subscription, by the name of its queue.
#[derive(Default)]
pub(crate) struct SharedMembers {
    members: Mutex<BTreeMap<SessionKey, Group>>,
    next_number: AtomicU64,
}

/// The task that declares this node's interest in a shared queue. Its result keeps that interest until this is dropped.
pub(crate) type QueueWatch = JoinSet<Interest>;

struct Group {
    _watch: Option<QueueWatch>,
    ring: Ring,
    /// Of a spread tenant, the partitions whose queues may have messages and that no member here is looking at.
    unchecked: VecDeque<Partition>,
}

/// A partition whose shared queue a member is looking at. When this is dropped, members are notified of it again.
pub(crate) struct Checking<'a> {
    all: &'a SharedMembers,
    share: &'a SessionKey,
    pub(crate) partition: Partition,
    /// The queue was empty at some moment since this was made.
    pub(crate) was_empty: bool,
}

/// In the order in which they are notified.
type Ring = VecDeque<(u64, Arc<dyn Owner>)>;

/// A member of a shared subscription. The membership ends when this is dropped.
pub struct SharedMembership {
    all: Arc<SharedMembers>,
    share: SessionKey,
    number: u64,
}

impl SharedMembers {
    /// `watch` is called for the first member of a subscription.
    pub(crate) fn join(
        self: &Arc<Self>,
        share: SessionKey,
        owner: Arc<dyn Owner>,
        watch: impl FnOnce(&SessionKey) -> Option<QueueWatch>,
    ) -> SharedMembership {
        let number = self.next_number.fetch_add(1, Ordering::Relaxed);
        let mut members = self.members.lock();
        let group = members.entry(share.clone()).or_insert_with(|| {
            // A member that connects again and again must not always begin with the same partition.
            let mut unchecked = partitions_of(&share);
            let first = number.checked_rem(unchecked.len() as u64).unwrap_or(0);
            unchecked.rotate_left(usize::try_from(first).unwrap_or(0));
            Group {
                _watch: watch(&share),
                ring: Ring::new(),
                unchecked,
            }
        });
        group.ring.push_back((number, owner));
        SharedMembership {
            all: Arc::clone(self),
            share,
            number,
        }
    }

    /// The shared queue has messages, in this partition if its tenant is spread. Notifies the next members until some have room.
    pub(crate) fn notify(&self, share: &SessionKey, partition: Option<Partition>) {
        let mut members = self.members.lock();
        if let Some(group) = members.get_mut(share) {
            let new = partition.filter(|partition| !group.unchecked.contains(partition));
            group.unchecked.extend(new);
            notify_some(&mut group.ring);
        }
    }

    /// Any shared queue may have messages.
    pub(crate) fn notify_all(&self) {
        for (share, group) in &mut *self.members.lock() {
            group.unchecked = partitions_of(share);
            notify_some(&mut group.ring);
        }
    }

    /// Whether the shared queue of any partition may have messages.
    pub(crate) fn has_unchecked(&self, share: &SessionKey) -> bool {
        let members = self.members.lock();
        members
            .get(share)
            .is_some_and(|group| !group.unchecked.is_empty())
    }

    /// Those of them that have waited longest; at most `max`.
    pub(crate) fn check_next<'a>(&'a self, share: &'a SessionKey, max: usize) -> Vec<Checking<'a>> {
        let mut members = self.members.lock();
        let Some(Group { unchecked, .. }) = members.get_mut(share) else {
            return Vec::new();
        };
        let checking = |partition| Checking {
            all: self,
            share,
            partition,
            was_empty: false,
        };
        unchecked
            .drain(..max.min(unchecked.len()))
            .map(checking)
            .collect()
    }
}

impl Drop for Checking<'_> {
    fn drop(&mut self) {
        if !self.was_empty {
            self.all.notify(self.share, Some(self.partition));
        }
    }
}

fn partitions_of(share: &SessionKey) -> VecDeque<Partition> {
    share
        .tenant()
        .partitions()
        .filter_map(TenantId::partition)
        .collect()
}

fn notify_some(ring: &mut Ring) {
    let mut with_room = 0;
    for _ in 0..ring.len().min(ASKED_MAX) {
        ring.rotate_left(1);
        let has_room = ring.back().is_some_and(|(_, owner)| owner.notify_shared());
        with_room += usize::from(has_room);
        if with_room >= NOTIFIED_MAX {
            return;
        }
    }
}

impl Drop for SharedMembership {
    /// Notifies another member: this one may have been notified, and may not have taken anything.
    fn drop(&mut self) {
        let mut members = self.all.members.lock();
        let Some(Group { ring, .. }) = members.get_mut(&self.share) else {
            return;
        };
        ring.retain(|(number, _)| *number != self.number);
        if ring.is_empty() {
            members.remove(&self.share);
        } else {
            notify_some(ring);
        }
    }
}

impl fmt::Debug for SharedMembership {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SharedMembership").finish_non_exhaustive()
    }
}
