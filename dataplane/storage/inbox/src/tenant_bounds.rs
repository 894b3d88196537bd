//! The limits of a tenant that this store enforces. A command carries them, so that every replica decides alike. A
//! shard applies one command after another, so no race and no crash lets one too many pass.

use tessera_store_base::{Reader, Writer, excess_max};
use tessera_tenancy::PARTITIONS;

use crate::session::TenantFigures;

/// What a tenant may have. `None` is unlimited. What it has above a limit stays.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct TenantBounds {
    /// Clients that are registered with a node. A node that is alone registers none.
    pub connections: Option<u64>,
    /// Stored sessions.
    pub sessions: Option<u64>,
    /// Subscriptions of all stored sessions.
    pub subscriptions: Option<u64>,
    /// Members of one shared subscription.
    pub share_members: Option<u64>,
    /// Bytes in all queues.
    pub queue_bytes: Option<u64>,
    /// The backlogs of integrations overflow like other queues. In commands below level 7, they drop their oldest messages at half
    /// of the room. The inbox sets this itself.
    pub treats_backlogs_alike: bool,
}

impl TenantBounds {
    /// The limits of one partition, if it and the others had so much a moment ago.
    ///
    /// Clients come one by one and evenly, so it gets only its share of the free connections and sessions. Other nodes may
    /// have used that room meanwhile, so all shares together are no more than the excess that is tolerated.
    ///
    /// One command can need any part of the other limits, so it may use all that is free. The front end bounds that excess.
    /// Members of shared subscriptions are counted elsewhere.
    pub(crate) fn of_partition(self, own: TenantFigures, others: TenantFigures) -> Self {
        let rest = |bound: u64, of_others| bound.saturating_sub(of_others);
        let share = |bound: u64, own: u64, of_others: u64| {
            let rest = rest(bound, of_others);
            let of_free = rest.saturating_sub(own).div_ceil(PARTITIONS as u64);
            rest.min(own + of_free.min(excess_max(bound) / PARTITIONS as u64))
        };
        Self {
            connections: self
                .connections
                .map(|bound| share(bound, own.connections, others.connections)),
            sessions: self
                .sessions
                .map(|bound| share(bound, own.sessions, others.sessions)),
            subscriptions: self
                .subscriptions
                .map(|bound| rest(bound, others.subscriptions)),
            queue_bytes: self
                .queue_bytes
                .map(|bound| rest(bound, others.queue_bytes)),
            ..self
        }
    }

    pub(crate) fn write(&self, out: &mut Writer) {
        out.optional_varint(self.connections)
            .optional_varint(self.sessions)
            .optional_varint(self.subscriptions)
            .optional_varint(self.share_members)
            .optional_varint(self.queue_bytes);
    }

    pub(crate) fn read(reader: &mut Reader<'_>, treats_backlogs_alike: bool) -> Option<Self> {
        Some(Self {
            connections: reader.optional_varint()?,
            sessions: reader.optional_varint()?,
            subscriptions: reader.optional_varint()?,
            share_members: reader.optional_varint()?,
            queue_bytes: reader.optional_varint()?,
            treats_backlogs_alike,
        })
    }
}

/// Whether there is no room for one more.
pub(crate) fn is_full(count: u64, bound: Option<u64>) -> bool {
    bound.is_some_and(|bound| count >= bound)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_gets_its_share_of_free_sessions_and_all_free_subscriptions() {
        let bounds = TenantBounds {
            sessions: Some(1_000),
            subscriptions: Some(1_000),
            ..TenantBounds::default()
        };
        let with = |count| TenantFigures {
            sessions: count,
            subscriptions: count,
            ..TenantFigures::default()
        };
        for (others, sessions, subscriptions) in [
            (350, 13, 650),
            (940, 12, 60),
            (989, 11, 11),
            (990, 10, 10),
            (2_000, 0, 0),
        ] {
            let own = bounds.of_partition(with(10), with(others));
            assert_eq!(
                (own.sessions, own.subscriptions, own.connections),
                (Some(sessions), Some(subscriptions), None)
            );
        }
    }
}
