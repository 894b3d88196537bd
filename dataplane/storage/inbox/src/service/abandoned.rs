//! Clients that may be online in the shard although they have no connection here: their attach was
//! cancelled, or their detach has failed. Background work sets them offline.
//!
//! Until the shard has the end of a connection, only this node knows what happens to its will. So
//! each command that may arrive instead of the detach asks [`Unreported::end_of`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;

use super::Inbox;
use crate::owners::SessionKey;
use crate::session::WillEnd;
use crate::will::WillNumber;

/// Abandoned clients that memory keeps. If there are more, a full scan finds them.
const ABANDONED_MAX: usize = 65_536;
/// Abandoned clients that one step sets offline.
const ABANDONED_PER_STEP: usize = 256;

/// The ends of connections that the shard may not have yet.
pub(super) struct Unreported {
    /// The wills of connections whose detach is not answered yet, and what happens to them.
    detaching: Mutex<BTreeMap<SessionKey, (WillNumber, WillEnd)>>,
    /// Clients that may be online in the shard although they have no connection here, and what
    /// happens to their wills.
    abandoned: Mutex<BTreeMap<SessionKey, WillEnd>>,
    /// Those of them that are being set offline now.
    going_offline: Mutex<BTreeMap<SessionKey, WillEnd>>,
    /// Set if there are too many of them.
    full_scan_due: Arc<AtomicBool>,
}

/// When dropped, notes that a client may be online in the shard without a connection here.
pub(super) struct Abandoned<'a> {
    pub(super) inbox: &'a Inbox,
    /// `None`: the client has a connection, or is offline.
    pub(super) key: Option<SessionKey>,
    /// What happens to the client's will. `None`: an attach has failed, which does not change how the connection before
    /// it has ended.
    pub(super) will: Option<WillEnd>,
    /// The caller holds the client's lock, so a takeover that was noted meanwhile is for the caller.
    pub(super) has_lock: bool,
}

impl Drop for Abandoned<'_> {
    fn drop(&mut self) {
        let Some(key) = self.key.take() else { return };
        if self.has_lock {
            self.inbox.inner.taken_elsewhere.lock().remove(&key);
        }
        self.inbox.inner.unreported.note_abandoned(key, self.will);
    }
}

/// While it exists, a detach that decides about a will is under way.
pub(super) struct Detaching<'a> {
    unreported: &'a Unreported,
    key: SessionKey,
    will: WillNumber,
}

impl Drop for Detaching<'_> {
    fn drop(&mut self) {
        let mut detaching = self.unreported.detaching.lock();
        // The client's next connection may be detaching already.
        if detaching
            .get(&self.key)
            .is_some_and(|(will, _)| *will == self.will)
        {
            detaching.remove(&self.key);
        }
    }
}

impl Unreported {
    pub(super) fn new(full_scan_due: Arc<AtomicBool>) -> Self {
        Self {
            detaching: Mutex::default(),
            abandoned: Mutex::default(),
            going_offline: Mutex::default(),
            full_scan_due,
        }
    }

    /// Notes how a connection with a will has ended.
    pub(super) fn note_detaching(
        &self,
        key: SessionKey,
        will: WillNumber,
        end: WillEnd,
    ) -> Detaching<'_> {
        self.detaching.lock().insert(key.clone(), (will, end));
        Detaching {
            unreported: self,
            key,
            will,
        }
    }

    /// How the client's last connection here has ended, if the shard may not know that yet.
    pub(super) fn end_of(&self, key: &SessionKey) -> Option<WillEnd> {
        // In the order in which a client passes through these maps, so that it is found while it moves.
        if let Some((_, end)) = self.detaching.lock().get(key) {
            return Some(*end);
        }
        let abandoned = self.abandoned.lock();
        let going_offline = self.going_offline.lock();
        abandoned
            .get(key)
            .or_else(|| going_offline.get(key))
            .copied()
    }

    pub(super) fn note_abandoned(&self, key: SessionKey, will: Option<WillEnd>) {
        let mut abandoned = self.abandoned.lock();
        if abandoned.len() >= ABANDONED_MAX {
            return self.full_scan_due.store(true, Ordering::Release);
        }
        let going_offline = self.going_offline.lock();
        let before = abandoned.get(&key).or_else(|| going_offline.get(&key));
        let will = will.or_else(|| before.copied());
        abandoned.insert(key, will.unwrap_or(WillEnd::PublishedUnlessBack));
    }

    /// The clients of the next step.
    pub(super) fn begin_step(&self) -> Vec<SessionKey> {
        let mut abandoned = self.abandoned.lock();
        let mut going_offline = self.going_offline.lock();
        // If a step was cancelled, its clients are still here.
        for (key, will) in std::mem::take(&mut *going_offline) {
            abandoned.entry(key).or_insert(will);
        }
        let step = std::iter::from_fn(|| abandoned.pop_first());
        going_offline.extend(step.take(ABANDONED_PER_STEP));
        going_offline.keys().cloned().collect()
    }

    /// Forgets the clients of the step, except those that are kept for a later one.
    pub(super) fn end_step(&self, kept: &[SessionKey]) {
        let mut abandoned = self.abandoned.lock();
        let mut taken = std::mem::take(&mut *self.going_offline.lock());
        for (key, will) in kept.iter().filter_map(|key| taken.remove_entry(key)) {
            abandoned.entry(key).or_insert(will);
        }
    }
}

#[cfg(test)]
mod tests;
