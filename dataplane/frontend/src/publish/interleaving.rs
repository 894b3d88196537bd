//! Which messages of one publisher take turns at the same receivers.
//!
//! A message for many stored queues needs several commands, and its receivers are woken by each commit. If the next messages went
//! out only afterwards, each would cost a receiver its own rows, its own write and its own read. Instead, consecutive messages
//! of one topic go to a few queues with one command, then to the next few, and so on.

use tessera_inbox::SHARED_TARGETS_MAX;
use tessera_limits::TenantLimits;
use tessera_mqtt::{Message, Qos, TopicName};
use tessera_tenancy::LimitCode;

use super::targets::Targets;
use crate::store_bounds::STORED_BYTES_MIN;

/// Messages that are interleaved, at most. More would save little.
const MESSAGES_MAX: u64 = 8;
/// Bytes of their bodies, at most. Each command stores all of them, so larger ones would cost more than they save.
const BODY_BYTES_MAX: u64 = 4 * 1024;

/// Whether other messages may join this one. With fewer queues, messages share their commands anyway.
#[inline]
pub(crate) fn can_interleave(message: &Message, targets: &Targets) -> bool {
    targets.inboxes.len() > SHARED_TARGETS_MAX / 2
        && is_plain(message)
        && message.body_bytes() as u64 <= BODY_BYTES_MAX / 2
}

/// Adds up the messages that are interleaved.
#[derive(Debug)]
pub(crate) struct Interleaving<'a> {
    topic: &'a TopicName,
    /// Of each message.
    receivers: u64,
    messages: u64,
    body_bytes: u64,
    stored_bytes: u64,
}

impl<'a> Interleaving<'a> {
    pub(crate) fn new(first: &'a Message, receivers: usize) -> Self {
        let mut interleaving = Self {
            topic: &first.topic,
            receivers: receivers as u64,
            messages: 0,
            body_bytes: 0,
            stored_bytes: 0,
        };
        interleaving.count(first);
        interleaving
    }

    /// `false`: this message cannot join the others, and so no later one can.
    pub(crate) fn add(&mut self, next: &Message, limits: &TenantLimits) -> bool {
        self.count(next);
        next.topic == *self.topic
            && is_plain(next)
            && self.messages <= MESSAGES_MAX
            && self.body_bytes <= BODY_BYTES_MAX
            && self.is_within_rates(limits)
    }

    fn count(&mut self, message: &Message) {
        let bytes = message.body_bytes() as u64;
        self.messages += 1;
        self.body_bytes += bytes;
        self.stored_bytes += bytes.max(STORED_BYTES_MIN);
    }

    /// Receivers are charged after their messages are routed. So these may only need what one second allows.
    fn is_within_rates(&self, limits: &TenantLimits) -> bool {
        let for_each_receiver = [
            (LimitCode::DeliveriesPerSecond, self.messages),
            (LimitCode::OutboundBytesPerSecond, self.body_bytes),
            (LimitCode::StoredBytesPerSecond, self.stored_bytes),
        ];
        for_each_receiver.into_iter().all(|(rate, amount)| {
            let charge = amount.saturating_mul(self.receivers);
            limits.limit(rate).is_none_or(|limit| charge <= limit)
        })
    }
}

/// Receivers that so many messages reach in one turn each, so that all their copies fit into one command.
pub(crate) const fn receivers_per_command(messages: usize) -> usize {
    SHARED_TARGETS_MAX / messages
}

/// At QoS 2 a message may need commands of its own, and a retained one needs another store too.
fn is_plain(message: &Message) -> bool {
    message.qos == Qos::AtLeastOnce && !message.retain
}
