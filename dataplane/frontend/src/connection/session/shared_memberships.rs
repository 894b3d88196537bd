//! The shared subscriptions of one connection for which messages can wait in the inbox.

use std::collections::BTreeMap;

use tessera_inbox::{NewSubscription, SharedMembership};
use tessera_mqtt::FilterSpec;

use crate::outbox::Signals;

/// One connection's memberships in the shared subscriptions whose messages wait in the inbox. The inbox notifies the
/// outbox while it holds the [`SharedMembership`]. It allocates nothing until there is one, or a signal: few clients
/// have shared subscriptions.
#[derive(Debug, Default)]
pub(crate) struct SharedMemberships(Option<Box<Memberships>>);

#[derive(Debug, Default)]
struct Memberships {
    /// Sorted, because a simulation needs the same order in each run.
    by_filter: BTreeMap<FilterSpec, SharedMembership>,
    /// Messages may wait for this connection to take them.
    may_have_messages: bool,
    /// The connection is taking some.
    is_taking: bool,
    /// How often it has begun to take some.
    takes: usize,
    /// A shared subscription of this transient session has a stored member now, so this session's membership must be
    /// stored too.
    must_store: bool,
    /// The subscriptions that the client keeps although its policy denies them.
    paused: BTreeMap<FilterSpec, NewSubscription>,
    /// The policy has changed since those were judged.
    must_judge_paused: bool,
    /// This connection has paused one, and was a member like any other until then.
    is_newly_paused: bool,
}

impl SharedMemberships {
    pub(crate) fn note(&mut self, signals: &Signals) {
        if signals.shared_available || signals.store_shared {
            let memberships = self.get_mut();
            memberships.may_have_messages |= signals.shared_available;
            memberships.must_store |= signals.store_shared;
        }
        if let Some(memberships) = self.0.as_mut().filter(|_| signals.credential_changed) {
            memberships.must_judge_paused = !memberships.paused.is_empty();
        }
    }

    /// The connection has stopped taking messages.
    pub(crate) fn note_taken(&mut self, may_have_more: bool) {
        let memberships = self.get_mut();
        memberships.is_taking = false;
        memberships.may_have_messages |= may_have_more;
    }

    pub(crate) fn join(&mut self, filter: FilterSpec, membership: SharedMembership) {
        let memberships = self.get_mut();
        memberships.by_filter.insert(filter, membership);
        memberships.may_have_messages = true;
    }

    pub(crate) fn leave(&mut self, filter: &FilterSpec) {
        if let Some(memberships) = &mut self.0 {
            memberships.by_filter.remove(filter);
            memberships.paused.remove(filter);
        }
    }

    pub(crate) fn pause(&mut self, subscriptions: &[&NewSubscription]) {
        for &subscription in subscriptions {
            let filter = subscription.filter.detached();
            let own = NewSubscription {
                filter: filter.clone(),
                ..*subscription
            };
            self.get_mut().paused.insert(filter, own);
        }
    }

    pub(crate) fn is_paused(&self, filter: &FilterSpec) -> bool {
        let memberships = self.0.as_deref();
        memberships.is_some_and(|memberships| memberships.paused.contains_key(filter))
    }

    pub(crate) fn note_newly_paused(&mut self) {
        self.get_mut().is_newly_paused = true;
    }

    pub(crate) fn is_newly_paused(&self) -> bool {
        let memberships = self.0.as_deref();
        memberships.is_some_and(|memberships| memberships.is_newly_paused)
    }

    pub(crate) fn must_judge_paused(&self) -> bool {
        let memberships = self.0.as_deref();
        memberships.is_some_and(|memberships| memberships.must_judge_paused)
    }

    /// The connection judges the paused subscriptions, which are returned.
    pub(crate) fn judge_paused(&mut self) -> Vec<NewSubscription> {
        let memberships = self.get_mut();
        memberships.must_judge_paused = false;
        memberships.paused.values().cloned().collect()
    }

    pub(crate) fn filters(&self) -> impl Iterator<Item = &FilterSpec> {
        let memberships = self.0.iter();
        memberships.flat_map(|memberships| memberships.by_filter.keys())
    }

    /// Whether the connection should look for messages now.
    pub(crate) fn should_take(&self) -> bool {
        let should =
            |memberships: &Memberships| memberships.may_have_messages && !memberships.is_taking;
        self.0.as_deref().is_some_and(should)
    }

    /// The connection looks for messages.
    pub(crate) fn begin_look(&mut self) {
        self.get_mut().may_have_messages = false;
    }

    /// The connection takes the messages that it found. Returns how often it has done so before.
    pub(crate) fn begin_take(&mut self) -> usize {
        let memberships = self.get_mut();
        memberships.is_taking = true;
        let earlier = memberships.takes;
        memberships.takes = earlier.wrapping_add(1);
        earlier
    }

    /// Whether what is stored of the memberships may have to change.
    pub(crate) fn must_store(&self) -> bool {
        let memberships = self.0.as_deref();
        memberships
            .is_some_and(|memberships| memberships.must_store || memberships.must_judge_paused)
    }

    pub(crate) fn note_stored(&mut self) {
        self.get_mut().must_store = false;
    }

    /// Makes it if there is none.
    fn get_mut(&mut self) -> &mut Memberships {
        self.0.get_or_insert_default()
    }
}
