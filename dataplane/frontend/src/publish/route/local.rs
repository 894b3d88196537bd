//! Messages for the transient sessions of this node.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use tessera_limits::TenantLimits;
use tessera_mqtt::Message;
use tessera_session::{Delivery, Grant, delivered_qos, delivered_retain};

use super::{Publication, Walk};
use crate::outbox::{HeldCopy, HeldMessage, HeldOutcome, Outbox, join_held};
use crate::publish::targets::LocalTarget;
use crate::state::FrontendState;
use crate::tenant::store_future::{Refused, StoreFuture, StoreOutcome};

impl Walk<'_> {
    /// `false`: the session has ended.
    #[inline(always)]
    pub(super) fn local(&mut self, target: &LocalTarget) -> bool {
        let Publication {
            message,
            expires_at,
            ..
        } = self.publication;
        let delivery = match &mut self.deferred_wakeups {
            Some(wakeups) if target.loan.is_none() => {
                target.deliver_in_burst(message, *expires_at, self.now, wakeups)
            }
            _ => target.deliver(message, *expires_at, self.now),
        };
        match delivery {
            Delivery::WouldOverflow => {
                self.hold(target);
                true
            }
            Delivery::Closed => false,
            Delivery::Written
            | Delivery::Queued
            | Delivery::DroppedTooLarge
            | Delivery::DroppedFull
            | Delivery::Expired
            | Delivery::Known => true,
        }
    }

    /// The receiver's queue is full. If the publisher can be refused, it waits until the receiver has room.
    fn hold(&mut self, target: &LocalTarget) {
        let Publication {
            message,
            expires_at,
            refusable,
            ..
        } = self.publication;
        let limits = &self.tenant.limits;
        let copy = target.hold(self.state, limits, message, *expires_at, *refusable);
        if *refusable {
            self.fan_out.held.push(copy);
        }
    }

    /// Lets the publisher wait for the copies that are held, also for those of an earlier attempt.
    #[cold]
    pub(super) fn wait_for_held(&mut self) {
        let (
            Publication {
                message,
                expires_at,
                origin,
                refusable,
                ..
            },
            tenant,
        ) = (self.publication, self.tenant);
        let new = std::mem::take(&mut self.fan_out.held);
        let copies = match origin.as_ref().filter(|_| *refusable) {
            None => join_held(&new),
            Some(origin) => tenant.delivered_publishes.track_held(origin, new, |copy| {
                copy.retry(&self.state.tasks, &tenant.limits, message, *expires_at)
            }),
        };
        if let Some(copies) = copies {
            self.wait_for(StoreFuture::boxed(copies.map(answer_for)));
        }
    }
}

/// What the publisher of a held message is told.
pub(super) fn answer_for(outcome: HeldOutcome) -> StoreOutcome {
    match outcome {
        HeldOutcome::Queued => Ok(()),
        HeldOutcome::Refused(full) => Err(Refused::QueueFull(full, None).into()),
    }
}

impl LocalTarget {
    /// Delivers the message to the session.
    pub(crate) fn deliver(
        &self,
        message: &Message,
        expires_at: Option<Duration>,
        now: Duration,
    ) -> Delivery {
        let grant = self.grant(message, expires_at);
        self.outbox
            .deliver(message, &grant, self.loan.as_ref(), now)
    }

    /// The same if more messages follow at once. The caller must pass `deferred_wakeups` to
    /// [`DeferredWakeups::add`](crate::outbox::DeferredWakeups::add). Not for a shared subscription.
    #[inline]
    pub(crate) fn deliver_in_burst(
        &self,
        message: &Message,
        expires_at: Option<Duration>,
        now: Duration,
        deferred_wakeups: &mut Vec<Arc<Outbox>>,
    ) -> Delivery {
        let copy = (message, &self.grant(message, expires_at));
        self.outbox.deliver_in_burst(copy, now, deferred_wakeups)
    }

    /// Holds the message until the session's queue has room. The publisher may have to wait for the result.
    pub(crate) fn hold(
        &self,
        state: &FrontendState,
        limits: &Arc<TenantLimits>,
        message: &Message,
        expires_at: Option<Duration>,
        refusable: bool,
    ) -> HeldCopy {
        let copy = HeldMessage {
            message,
            grant: self.grant(message, expires_at),
            loan: self.loan.as_ref(),
        };
        self.outbox.hold(&state.tasks, limits, &copy, refusable)
    }

    fn grant(&self, message: &Message, expires_at: Option<Duration>) -> Grant<'_> {
        Grant {
            qos: delivered_qos(message.qos, self.terms.qos),
            retain: delivered_retain(message.retain, false, self.terms.retain_as_published),
            dup: false,
            sequence: None,
            subscription_ids: &self.terms.subscription_ids,
            expires_at,
        }
    }
}
