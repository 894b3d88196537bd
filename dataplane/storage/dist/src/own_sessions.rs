//! The sessions that this node has in the shards, and their leases.
//!
//! They are kept by key, not by shard. So the new shard of a split has the session and the lease of the old one at once.
//! That is safe, because its first leader gives every session a full lease before it ends any.

use std::collections::BTreeMap;
use std::ops::Bound;

use parking_lot::RwLock;
use tokio::time::Instant;

/// This node's session for some keys.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct OwnSession {
    /// 0: this process never had one.
    pub(crate) number: u64,
    /// When the lease ends, or has ended. `None`: the session is lost, and no renewal brings it back.
    pub(crate) lease_until: Option<Instant>,
}

/// Each entry holds from its key up to that of the next one.
#[derive(Debug, Default)]
pub(crate) struct OwnSessions(RwLock<Entries>);

type Entries = BTreeMap<Vec<u8>, OwnSession>;

impl OwnSessions {
    /// The session for a key.
    pub(crate) fn get(&self, key: &[u8]) -> OwnSession {
        session_at(&self.0.read(), key)
    }

    /// Changes the sessions for the keys `start..end`.
    pub(crate) fn change(
        &self,
        start: &[u8],
        end: Option<&[u8]>,
        change: impl Fn(&mut OwnSession),
    ) {
        let mut entries = self.0.write();
        for key in end.into_iter().chain([start]) {
            let session = session_at(&entries, key);
            entries.insert(key.to_vec(), session);
        }
        let keys = (
            Bound::Included(start),
            end.map_or(Bound::Unbounded, Bound::Excluded),
        );
        entries
            .range_mut::<[u8], _>(keys)
            .for_each(|(_, session)| change(session));
    }

    /// The sessions for the keys `start..end` are lost.
    pub(crate) fn lose(&self, start: &[u8], end: Option<&[u8]>) {
        self.change(start, end, |session| session.lease_until = None);
    }

    /// All sessions are lost. Returns them as they were.
    pub(crate) fn lose_all(&self) -> Self {
        let mut entries = self.0.write();
        let former = Self(RwLock::new(entries.clone()));
        for session in entries.values_mut() {
            session.lease_until = None;
        }
        former
    }

    /// Whether no key has a session.
    pub(crate) fn are_all_lost(&self) -> bool {
        let entries = self.0.read();
        entries.values().all(|one| one.lease_until.is_none())
    }
}

fn session_at(entries: &Entries, key: &[u8]) -> OwnSession {
    let mut up_to_key = entries.range::<[u8], _>((Bound::Unbounded, Bound::Included(key)));
    up_to_key
        .next_back()
        .map(|(_, session)| *session)
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_concerns_only_its_own_keys() {
        let sessions = OwnSessions::default();
        let numbers = || [0, 1, 2, 3, 4].map(|key| sessions.get(&[key, 7]).number);
        sessions.change(&[1], None, |session| session.number = 5);
        assert_eq!(numbers(), [0, 5, 5, 5, 5]);
        sessions.change(&[2], Some(&[4]), |session| session.number += 1);
        assert_eq!(numbers(), [0, 5, 6, 6, 5]);
    }
}
