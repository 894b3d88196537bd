//! The sessions that this node has in the shards, and their leases.
//!
//! They are kept by key, not by shard. So the new shard of a split has the session and the lease of the old one at once.
//! That is safe, because its first leader gives every session a full lease before it ends any.

use parking_lot::RwLock;
use tessera_shard::KeyRange;
use tokio::time::Instant;

use crate::key_map::KeyMap;

/// This node's session for some keys.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct OwnSession {
    /// 0: this process never had one.
    pub(crate) number: u64,
    /// When the contact with the leader ends, or has ended. The lease ends earlier. `None`: the session is lost, and no renewal brings it back.
    pub(crate) contact_until: Option<Instant>,
}

/// This node's sessions for all keys.
#[derive(Debug, Default)]
pub(crate) struct OwnSessions(RwLock<KeyMap<OwnSession>>);

impl OwnSessions {
    /// The session for a key.
    pub(crate) fn get(&self, key: &[u8]) -> OwnSession {
        *self.0.read().get(key)
    }

    /// Changes the sessions for these keys.
    pub(crate) fn change(&self, keys: &KeyRange, change: impl Fn(&mut OwnSession)) {
        self.0.write().within(keys).for_each(change);
    }

    /// The sessions for these keys are lost.
    pub(crate) fn lose(&self, keys: &KeyRange) {
        self.change(keys, |session| session.contact_until = None);
    }

    /// All sessions are lost. Returns them as they were.
    pub(crate) fn lose_all(&self) -> Self {
        let mut sessions = self.0.write();
        let former = Self(RwLock::new(sessions.clone()));
        for session in sessions.within(&KeyRange::new(&[], None)) {
            session.contact_until = None;
        }
        former
    }

    /// Whether no key has a session.
    pub(crate) fn are_all_lost(&self) -> bool {
        self.0
            .read()
            .values()
            .all(|one| one.contact_until.is_none())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_concerns_only_its_own_keys() {
        let sessions = OwnSessions::default();
        let numbers = || [0, 1, 2, 3, 4].map(|key| sessions.get(&[key, 7]).number);
        sessions.change(&KeyRange::new(&[1], None), |session| session.number = 5);
        assert_eq!(numbers(), [0, 5, 5, 5, 5]);
        sessions.change(&KeyRange::new(&[2], Some(&[4])), |session| {
            session.number += 1;
        });
        assert_eq!(numbers(), [0, 5, 6, 6, 5]);
    }
}
