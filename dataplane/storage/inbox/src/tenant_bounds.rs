//! The limits of a tenant that this store enforces. A command carries them, so that every replica decides alike. A
//! shard applies one command after another, so no race and no crash lets one too many pass.

use tessera_store_base::{Reader, Writer};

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
}

impl TenantBounds {
    pub(crate) fn write(&self, out: &mut Writer) {
        out.optional_varint(self.connections)
            .optional_varint(self.sessions)
            .optional_varint(self.subscriptions)
            .optional_varint(self.share_members)
            .optional_varint(self.queue_bytes);
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self {
            connections: reader.optional_varint()?,
            sessions: reader.optional_varint()?,
            subscriptions: reader.optional_varint()?,
            share_members: reader.optional_varint()?,
            queue_bytes: reader.optional_varint()?,
        })
    }
}

/// Whether there is no room for one more.
pub(crate) fn is_full(count: u64, bound: Option<u64>) -> bool {
    bound.is_some_and(|bound| count >= bound)
}
