//! When a message has room, given what its tenant and its queues hold.

use tessera_inbox::{QueueUse, TenantFigures};
use tessera_retain::RetainBounds;
use tessera_tenancy::{LimitCode, LimitValues};

use crate::store_bounds::RETAINED_BYTES_MIN;

/// One part in this many of `session_bytes` is divided among the queues, as their reserves. So a sleeping device gets its
/// commands while another queue has filled the storage.
const RESERVED_PARTS: u64 = 4;
/// The reserves of shared queues are divided among at least so many, because the figures do not count those of integrations.
const SHARED_QUEUES_MIN: u64 = 16;
/// The last part in this many of a limit is not for messages of QoS 0.
const PROMISED_PARTS: u64 = 16;
/// No queued message is shorter.
const MESSAGE_BYTES_MIN: u64 = 20;

/// Some messages.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Amount {
    pub(crate) messages: u64,
    pub(crate) bytes: u64,
}

/// Which reserve a queue has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum QueueKind {
    Session,
    /// Of a shared subscription, or of an integration.
    Shared,
}

/// The limits of a tenant's queues, and what all of them hold.
#[derive(Debug, Clone, Copy)]
pub(super) struct QueueRoom {
    session_bytes: u64,
    queue_bytes: u64,
    queue_messages: u64,
    figures: TenantFigures,
}

/// The same for its retained messages.
#[derive(Debug, Clone, Copy)]
pub(super) struct RetainedRoom {
    pub(super) bounds: RetainBounds,
    pub(super) held: Amount,
}

impl QueueRoom {
    pub(super) fn new(limits: &LimitValues, figures: TenantFigures) -> Self {
        let limit = |code| limits.get(code).unwrap_or(u64::MAX);
        Self {
            session_bytes: limit(LimitCode::SessionBytes),
            queue_bytes: limit(LimitCode::QueueBytes),
            queue_messages: limit(LimitCode::QueueMessages),
            figures,
        }
    }

    /// The bytes that can be added to any queue, after the messages `on_the_way`.
    pub(super) fn free_bytes(&self, on_the_way: Amount) -> u64 {
        let bytes = self.figures.queue_bytes + on_the_way.bytes;
        let messages = self.figures.queue_messages + on_the_way.messages;
        let free_messages = self.queue_messages.saturating_sub(messages);
        (self.session_bytes.min(self.queue_bytes))
            .saturating_sub(bytes)
            .min(free_messages.saturating_mul(MESSAGE_BYTES_MIN))
    }

    /// The limit that keeps messages out of this queue. Within a limit or a reserve, a message of any size has room, so none
    /// waits for ever.
    pub(super) fn limit_reached(
        &self,
        (kind, queue): (QueueKind, QueueUse),
        on_the_way: Amount,
    ) -> Option<LimitCode> {
        let is_full = self.figures.queue_bytes + on_the_way.bytes >= self.session_bytes;
        let queued_bytes = queue.bytes + on_the_way.bytes;
        if queue.messages + on_the_way.messages >= self.queue_messages {
            Some(LimitCode::QueueMessages)
        } else if queued_bytes >= self.queue_bytes {
            Some(LimitCode::QueueBytes)
        } else {
            (is_full && queued_bytes > self.reserve(kind)).then_some(LimitCode::SessionBytes)
        }
    }

    pub(super) const fn is_full(&self) -> bool {
        self.figures.queue_bytes >= self.session_bytes
    }

    /// What a queue may hold although its tenant is full.
    pub(super) fn reserve(&self, kind: QueueKind) -> u64 {
        let queues = match kind {
            QueueKind::Session => self.figures.sessions.max(1),
            QueueKind::Shared => self.figures.subscriptions.max(SHARED_QUEUES_MIN),
        };
        self.session_bytes / RESERVED_PARTS / queues
    }

    pub(super) const fn free_bytes_for_qos0(&self) -> u64 {
        for_qos0(self.session_bytes).saturating_sub(self.figures.queue_bytes)
    }

    /// The bytes by which the tenant is too full for messages of QoS 0.
    pub(super) const fn bytes_above_qos0(&self) -> u64 {
        self.figures
            .queue_bytes
            .saturating_sub(for_qos0(self.session_bytes))
    }

    /// The same for one queue and its own limits.
    pub(super) const fn queue_bytes_above_qos0(&self, queue: Amount) -> u64 {
        match queue.messages >= self.queue_messages {
            true => queue.bytes / PROMISED_PARTS,
            false => queue.bytes.saturating_sub(for_qos0(self.queue_bytes)),
        }
    }

    /// Whether half of the room behind the messages of QoS 0 is used. Then they begin to give way, so that nobody has to wait.
    pub(super) const fn is_nearly_full(&self) -> bool {
        self.bytes_above_qos0() > self.session_bytes / PROMISED_PARTS / 2
    }

    /// Whether the tenant holds twice its limit. Up to then, wills and events do not wait.
    pub(super) const fn is_far_above_limit(&self) -> bool {
        self.figures.queue_bytes / 2 >= self.session_bytes
    }
}

const fn for_qos0(limit: u64) -> u64 {
    limit - limit / PROMISED_PARTS
}

impl RetainedRoom {
    pub(super) fn free_bytes(&self, on_the_way: Amount) -> u64 {
        let RetainBounds {
            messages_max,
            bytes_max,
        } = self.bounds;
        let free_messages = messages_max.saturating_sub(self.held.messages + on_the_way.messages);
        bytes_max
            .saturating_sub(self.held.bytes + on_the_way.bytes)
            .min(free_messages.saturating_mul(MESSAGE_BYTES_MIN))
    }

    /// Whether a message of so many bytes may replace one of `before` bytes, although nothing is free.
    pub(super) fn lets_replace(&self, before: u64, bytes: u64) -> bool {
        let growth = bytes.saturating_sub(before.max(RETAINED_BYTES_MIN));
        growth == 0 || self.held.bytes + growth <= self.bounds.bytes_max + self.bounds.tolerance()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOTHING: Amount = Amount {
        messages: 0,
        bytes: 0,
    };

    fn holding(queue_bytes: u64) -> QueueRoom {
        QueueRoom {
            session_bytes: 64_000,
            queue_bytes: u64::MAX,
            queue_messages: u64::MAX,
            figures: TenantFigures {
                sessions: 4,
                queue_bytes,
                ..TenantFigures::default()
            },
        }
    }

    fn session(bytes: u64) -> (QueueKind, QueueUse) {
        (
            QueueKind::Session,
            QueueUse {
                bytes,
                ..QueueUse::default()
            },
        )
    }

    #[test]
    fn only_a_queue_above_its_reserve_is_closed_and_only_at_the_limit() {
        let full = Some(LimitCode::SessionBytes);
        // (the tenant holds, the queue holds, the limit)
        for (tenant, queue, reached) in [
            (63_999, 63_999, None),
            (64_000, 60_000, full),
            (64_000, 4_000, None),
            (64_000, 4_001, full),
            (64_000_000, 0, None),
        ] {
            assert_eq!(
                holding(tenant).limit_reached(session(queue), NOTHING),
                reached
            );
        }
        let on_the_way = Amount {
            messages: 1,
            bytes: 1,
        };
        assert_eq!(
            holding(63_999).limit_reached(session(63_999), on_the_way),
            full
        );
        assert_eq!(holding(0).reserve(QueueKind::Shared), 1_000);
    }

    #[test]
    fn qos_0_stops_and_then_gives_way_before_the_limit() {
        let states = [60_000, 62_000, 62_001].map(holding);
        assert_eq!(
            states.map(|room| room.bytes_above_qos0()),
            [0, 2_000, 2_001]
        );
        assert_eq!(
            states.map(|room| room.is_nearly_full()),
            [false, false, true]
        );
        assert_eq!(states[2].free_bytes(NOTHING), 1_999);
    }

    #[test]
    fn a_state_may_grow_a_little_above_the_limit_and_may_always_keep_its_size() {
        let holding = |bytes| RetainedRoom {
            bounds: RetainBounds {
                messages_max: 100,
                bytes_max: 8_000,
            },
            held: Amount {
                messages: 10,
                bytes,
            },
        };
        assert!(holding(8_000).lets_replace(500, 1_500));
        assert!(!holding(8_000).lets_replace(500, 1_501));
        assert!(holding(80_000).lets_replace(500, 500));
        assert!(holding(80_000).lets_replace(6, RETAINED_BYTES_MIN));
        assert!(!holding(80_000).lets_replace(500, 501));
    }
}
