//! Messages of QoS 0 for persistent sessions. They go to the session's connection, and not through its queue.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use tessera_inbox::{LiveGrant, LiveOutcome, PublishOrigin, SharedTarget, WillNumber};

use super::Walk;
use crate::metrics::DropReason;
use crate::publish::targets::InboxTarget;
use crate::state::stamps::{PublisherNames, add_stamp};
use crate::tenant::deduplication::Receivers;

impl Walk<'_> {
    /// [`LiveOutcome::Offline`] also means that a member of a shared subscription cannot be reached now.
    #[inline]
    pub(super) fn direct(
        &mut self,
        target: &InboxTarget,
        retain: bool,
        share: Option<&SharedTarget>,
    ) -> LiveOutcome {
        // The first attempt may have reached the queue, if the subscription had a higher QoS then. QoS 0 allows to leave
        // a message out, but not to deliver it twice.
        if self.fan_out.terms.is_repeated {
            return LiveOutcome::Delivered;
        }
        let origin = self.origin_of_copy(share);
        if origin
            .as_ref()
            .is_some_and(|origin| self.has_copy(target, origin))
        {
            return LiveOutcome::Delivered;
        }
        let grant = LiveGrant {
            retain,
            subscription_ids: &target.terms.subscription_ids,
            expires_at: self.publication.expires_at,
            will: origin.as_ref().and_then(WillNumber::of),
        };
        let outcome = self.state.inbox.deliver_live(
            self.tenant.id,
            &target.client,
            target.incarnation,
            &self.publication.message,
            &grant,
        );
        let is_sent_elsewhere = outcome == LiveOutcome::Offline
            && match share {
                None => self.owner_elsewhere(target, retain),
                Some(_) => self.member_elsewhere(target, retain, origin.as_ref()),
            };
        match is_sent_elsewhere {
            true => LiveOutcome::Delivered,
            false => outcome,
        }
    }

    /// The same for an integration. Its copy differs, so it shares no item with others on the way to another node. `false`: the
    /// consumer does not get it.
    #[inline(never)]
    pub(super) fn direct_with_stamp(
        &mut self,
        names: &PublisherNames,
        target: &InboxTarget,
        retain: bool,
        share: Option<&SharedTarget>,
    ) -> bool {
        self.send_to_owners();
        let mut publication = self.publication.clone();
        add_stamp(&mut publication.message, &self.new_stamp(names, false));
        let mut walk = Walk {
            state: self.state,
            tenant: self.tenant,
            publication: &publication,
            publisher: self.publisher,
            stamped_as: None,
            queues_qos0: false,
            now: self.now,
            may_share_command: false,
            deferred_wakeups: None,
            fan_out: &mut *self.fan_out,
        };
        let outcome = walk.direct(target, retain, share);
        walk.send_to_owners();
        // A group has further members. An outdated route lies beside that of the session which has the message.
        if outcome == LiveOutcome::Offline && share.is_none() {
            self.count_offline(target);
        }
        outcome == LiveOutcome::Delivered
    }

    /// No consumer of this target's integration is connected.
    pub(super) fn count_offline(&self, target: &InboxTarget) {
        let (counts, topic) = (&self.tenant.counts, &self.publication.message.topic);
        counts.add_dropped_of_integration(DropReason::Offline, 1, &target.client, Some(topic));
    }

    /// What identifies the copy, if the publish may come again. A client gets one copy for its own subscriptions, and one
    /// for each shared subscription. So the copy of a will for a shared subscription has a number of its own.
    #[inline]
    fn origin_of_copy(&self, share: Option<&SharedTarget>) -> Option<PublishOrigin> {
        let origin = self.publication.origin.as_ref()?;
        let Some(share) = share else {
            return Some(origin.clone());
        };
        WillNumber::of(origin)?;
        let mut hasher = DefaultHasher::new();
        share.filter.hash(&mut hasher);
        Some(PublishOrigin {
            number: hasher.finish(),
            ..origin.clone()
        })
    }

    /// Whether a persistent session that is connected here has got this copy. If not, it counts as delivered from now on.
    fn has_copy(&self, target: &InboxTarget, origin: &PublishOrigin) -> bool {
        let shares = self.state.inbox.shares();
        let is_here = shares.has_room(self.tenant.id, &target.client).is_some();
        let to = Receivers::Owner(target.client.clone());
        is_here && !self.tenant.delivered_publishes.is_first(origin, to)
    }
}
