//! The messages of QoS 0 that still waited when their connection was taken over. The client's next connection takes them, also
//! through another node, and handles them before its own packets (protocols/devices.md, Taking a session over).

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::{Bytes, BytesMut};
use parking_lot::Mutex;
use tessera_mqtt::{ClientId, Message, Packet, ProtocolVersion, Publish, encode};
use tessera_tenancy::PrincipalId;

use super::Tenant;

/// A part ends with the packet that reaches this size.
const PART_BYTES: usize = 64 * 1024;

/// Who may take the messages: they become its own packets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Heir {
    pub(crate) principal: PrincipalId,
    pub(crate) is_v5: bool,
}

/// The messages of one connection, as PUBLISH packets without topic aliases. They count as bytes that the tenant has read ahead.
#[derive(Debug)]
pub(crate) struct Leftovers {
    heir: Heir,
    parts: VecDeque<Part>,
    /// How many more bytes may be added.
    room: usize,
    tenant_bytes: Arc<AtomicUsize>,
    tenant_bytes_max: usize,
}

/// Whole packets, so that a part which gets lost between two nodes damages no other.
#[derive(Debug, Default)]
struct Part {
    packets: BytesMut,
    messages: u64,
}

/// The leftovers of a tenant's clients on this node.
#[derive(Debug, Default)]
pub(crate) struct OfferedLeftovers(Mutex<BTreeMap<ClientId, Offered>>);

type Offered = Arc<Mutex<Leftovers>>;

impl Leftovers {
    pub(crate) fn new(tenant: &Tenant, heir: Heir, bytes_max: usize) -> Self {
        Self {
            heir,
            parts: VecDeque::new(),
            room: bytes_max,
            tenant_bytes: Arc::clone(&tenant.read_ahead_bytes),
            tenant_bytes_max: tenant.read_ahead_bytes_max(),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    pub(crate) fn has_room(&self) -> bool {
        self.room > 0 && self.tenant_bytes.load(Ordering::Relaxed) < self.tenant_bytes_max
    }

    pub(crate) fn push(&mut self, message: Message) {
        let version = match self.heir.is_v5 {
            true => ProtocolVersion::V5,
            false => ProtocolVersion::V311,
        };
        let open = self
            .parts
            .pop_back_if(|last| last.packets.len() < PART_BYTES);
        let mut part = open.unwrap_or_default();
        let (before, packet) = (
            part.packets.len(),
            Packet::Publish(Publish::new(message, None)),
        );
        // A message that was decoded in this version can be encoded in it.
        part.messages += u64::from(encode(&packet, version, &mut part.packets).is_ok());
        let added = part.packets.len() - before;
        self.room = self.room.saturating_sub(added);
        self.tenant_bytes.fetch_add(added, Ordering::Relaxed);
        self.parts.push_back(part);
    }

    fn pop(&mut self) -> Option<Part> {
        let part = self.parts.pop_front()?;
        self.tenant_bytes
            .fetch_sub(part.packets.len(), Ordering::Relaxed);
        Some(part)
    }

    /// Returns how many messages there were.
    fn discard(&mut self) -> u64 {
        std::iter::from_fn(|| self.pop())
            .map(|part| part.messages)
            .sum()
    }
}

impl Drop for Leftovers {
    fn drop(&mut self) {
        self.discard();
    }
}

impl OfferedLeftovers {
    /// The caller must let them [expire](Self::expire).
    pub(crate) fn offer(&self, client: ClientId, leftovers: Leftovers) -> Offered {
        let offered = Arc::new(Mutex::new(leftovers));
        self.0.lock().insert(client, Arc::clone(&offered));
        offered
    }

    /// Removes the client's oldest packets. `None`: there are none for this heir.
    pub(crate) fn take_part(&self, client: &ClientId, heir: Heir) -> Option<Bytes> {
        let offered = Arc::clone(self.0.lock().get(client)?);
        let mut leftovers = offered.lock();
        let part = (leftovers.heir == heir).then(|| leftovers.pop())??;
        Some(part.packets.freeze())
    }

    /// Nobody gets the client's present leftovers any more, because they would follow newer messages.
    pub(crate) fn withdraw(&self, client: &ClientId) {
        self.0.lock().remove(client);
    }

    /// Returns how many messages were not taken.
    pub(crate) fn expire(&self, client: &ClientId, offered: &Offered) -> u64 {
        let mut all = self.0.lock();
        if all
            .get(client)
            .is_some_and(|present| Arc::ptr_eq(present, offered))
        {
            all.remove(client);
        }
        drop(all);
        offered.lock().discard()
    }
}
