//! The sessions that this node has in the shards, and their leases.
//!
//! They are kept by key, not by shard. So the new shard of a split has the session and the lease of the old one at once.
//! That is safe, because its first leader gives every session a full lease before it ends any.

use std::time::Duration;

use parking_lot::RwLock;
use tessera_shard::KeyRange;
use tokio::time::Instant;

use crate::key_map::KeyMap;
use crate::lease::{CONTACT, LEASE};

/// A renewal is slow if it takes half of the lease. Two such in a row leave no time for the pause between them.
const SLOW_RENEWAL: Duration = Duration::from_millis(400);
/// A slow renewal adds one to a session's count, and a quick one takes one. From this count on it wants a long lease. A single
/// stall makes fewer.
const LONG_FROM: u8 = 6;
/// The count ends here, so the lease is short again after ten seconds of quick renewals.
const SLOW_COUNT_MAX: u8 = 40;

/// This node's session for some keys.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct OwnSession {
    /// 0: this process never had one.
    pub(crate) number: u64,
    /// When the contact with the leader ends, or has ended. The lease ends earlier. `None`: the session is lost, and no renewal brings it back.
    pub(crate) contact_until: Option<Instant>,
    pub(crate) length: LeaseLength,
    /// See [`LONG_FROM`].
    slow_count: u8,
    /// Whether the lease held after the last renewal.
    was_leased: bool,
}

/// How long the lease of a session is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum LeaseLength {
    #[default]
    Short,
    /// It is short, but the shard may have stored otherwise.
    Changing,
    /// It is long after the renewals that were sent from this time on.
    LongSince(Instant),
}

impl OwnSession {
    /// A session has been opened. It has no lease yet.
    pub(crate) fn open(&mut self, number: u64, now: Instant) {
        (self.number, self.contact_until, self.was_leased) = (number, Some(now), false);
        if self.length != LeaseLength::Short {
            self.length = LeaseLength::Changing;
        }
    }

    pub(crate) fn is_in_contact(&self, now: Instant) -> bool {
        self.contact_until.is_some_and(|until| now < until)
    }

    pub(crate) fn is_leased(&self, now: Instant) -> bool {
        self.contact_until.is_some_and(|until| match self.length {
            LeaseLength::LongSince(since) if since + CONTACT <= until => now < until,
            LeaseLength::Short | LeaseLength::Changing | LeaseLength::LongSince(_) => {
                now + CONTACT < until + LEASE
            }
        })
    }

    /// A renewal has ended. `granted`: when it was sent, if it was granted. Returns whether the lease has lapsed since the last one.
    pub(crate) fn note_renewal(&mut self, granted: Option<Instant>, now: Instant) -> bool {
        let has_lapsed = self.was_leased && !self.is_leased(now);
        if let Some(sent) = granted {
            self.contact_until = self.contact_until.map(|until| until.max(sent + CONTACT));
            self.slow_count = match now - sent >= SLOW_RENEWAL {
                true => SLOW_COUNT_MAX.min(self.slow_count + 1),
                false => self.slow_count.saturating_sub(1),
            };
        }
        self.was_leased = self.is_leased(now);
        has_lapsed
    }

    /// Whether the lease should be long, if the shard has to be told so.
    pub(crate) fn wanted_change(&self) -> Option<bool> {
        self.contact_until?;
        let is_slow = self.slow_count >= LONG_FROM;
        match self.length {
            LeaseLength::Short => is_slow.then_some(true),
            LeaseLength::Changing => Some(is_slow),
            LeaseLength::LongSince(_) => (self.slow_count == 0).then_some(false),
        }
    }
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
    pub(crate) fn change(&self, keys: &KeyRange, change: impl FnMut(&mut OwnSession)) {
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
    fn slow_renewals_ask_for_a_long_lease_which_holds_only_from_the_next_one_on() {
        let (mut own, mut sent) = (OwnSession::default(), Instant::now());
        own.open(1, sent);
        let mut renew = |own: &mut OwnSession, took| {
            sent += Duration::from_millis(250);
            (own.note_renewal(Some(sent), sent + took), sent + took)
        };
        assert!(!renew(&mut own, Duration::ZERO).0);
        let lapses = (0..LONG_FROM).filter(|_| renew(&mut own, LEASE).0).count();
        assert_eq!((lapses, own.wanted_change()), (1, Some(true)));

        let (_, now) = renew(&mut own, LEASE);
        own.length = LeaseLength::LongSince(now);
        assert!(own.is_in_contact(now) && !own.is_leased(now));
        own.note_renewal(Some(now), now + LEASE);
        assert!(own.is_leased(now + LEASE * 3) && !own.is_leased(now + CONTACT));
        own.length = LeaseLength::Changing;
        assert!(!own.is_leased(now + LEASE));
    }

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
