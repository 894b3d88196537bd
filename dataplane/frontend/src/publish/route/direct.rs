//! Messages of QoS 0 for persistent sessions. They go to the session's connection, and not through its queue.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use tessera_inbox::{LiveGrant, LiveOutcome, PublishOrigin, SharedTarget, WillNumber};

use super::Walk;
use crate::publish::targets::InboxTarget;
use crate::state::stamps::{PublisherNames, add_stamp};
use crate::tenant::deduplication::Receivers;

impl Walk<'_> {
    /// `false`: the client is not connected, or a member of a shared subscription cannot be reached now.
    #[inline]
    pub(super) fn direct(
        &mut self,
        target: &InboxTarget,
        retain: bool,
        share: Option<&SharedTarget>,
    ) -> bool {
        // The first attempt may have reached the queue, if the subscription had a higher QoS then. QoS 0 allows to leave
        // a message out, but not to deliver it twice.
        if self.fan_out.is_repeated {
            return true;
        }
        let origin = self.origin_of_copy(share);
        if origin
            .as_ref()
            .is_some_and(|origin| self.has_copy(target, origin))
        {
            return true;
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
        match outcome {
            LiveOutcome::Delivered => true,
            LiveOutcome::Offline if share.is_none() => self.owner_elsewhere(target, retain),
            LiveOutcome::Offline => self.member_elsewhere(target, retain, origin.as_ref()),
            LiveOutcome::NoSubscription => false,
        }
    }

    /// The same for an integration. Its copy differs, so it shares no item with others on the way to another node.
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
        add_stamp(&mut publication.message, &self.new_stamp(names));
        let mut walk = Walk {
            state: self.state,
            tenant: self.tenant,
            publication: &publication,
            publisher: self.publisher,
            stamped_as: None,
            now: self.now,
            may_share_command: false,
            deferred_wakeups: Vec::new(),
            fan_out: &mut *self.fan_out,
        };
        let is_sent = walk.direct(target, retain, share);
        walk.send_to_owners();
        is_sent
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
        let is_here = self
            .state
            .inbox
            .has_room(self.tenant.id, &target.client)
            .is_some();
        let to = Receivers::Owner(target.client.clone());
        is_here && !self.tenant.delivered_publishes.is_first(origin, to)
    }
}
