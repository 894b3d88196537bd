//! What a node knows of the messages that wait for absent members of a spread tenant's ordered groups.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tessera_mqtt::{ClientId, FilterSpec};

/// A shared subscription, and one of its members.
pub(crate) type GroupMember = (FilterSpec, ClientId);

/// The state of the shared queue in a member's partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Backlog {
    /// A task is finding out.
    Checking,
    /// It may have messages.
    Waiting,
    /// It was empty, and this node has added nothing for the member since.
    Empty,
}

/// Each entry belongs to the task that checks it, which also removes it.
#[derive(Debug, Default)]
pub(crate) struct Backlogs(Mutex<BTreeMap<GroupMember, Backlog>>);

impl Backlogs {
    /// `None`: nothing is known, and the caller must start the check.
    pub(crate) fn get_or_begin_check(&self, member: &GroupMember) -> Option<Backlog> {
        let mut all = self.0.lock();
        let known = all.get(member).copied();
        known.or_else(|| all.insert(member.clone(), Backlog::Checking))
    }

    /// [`Backlog::Waiting`] is final, because a check may have missed a message that was added while it ran.
    pub(crate) fn update(&self, member: &GroupMember, new: Backlog) {
        if let Some(backlog) = self.0.lock().get_mut(member)
            && *backlog != Backlog::Waiting
        {
            *backlog = new;
        }
    }

    pub(crate) fn forget(&self, member: &GroupMember) {
        self.0.lock().remove(member);
    }
}
