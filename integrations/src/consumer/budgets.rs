//! Bounds the bytes of received messages that wait in a worker for their targets.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use tessera_api_types::worker::Assignment;
use tessera_sdk::mqtt::{BytePool, ReceiveBudget};
use tessera_tenancy::{ObjectName, OrganizationId, TenantId};

use crate::broker::PACKET_BYTES_MAX;

/// Bytes that the consumers of one group share.
const GROUP_BYTES_MAX: u32 = 128 << 20;

/// The reserved bytes hold a window of small messages, whatever the targets of the tenant's other integrations do.
const HANDMADE: Share = Share {
    reserved_bytes: 256 << 10,
    bytes_max: 4 << 20,
};
/// Thousands of copies wait together when their target is down, and a few failing ones must not use up the group's bytes.
const COPY: Share = Share {
    reserved_bytes: 16 << 10,
    bytes_max: 1 << 20,
};

#[derive(Debug, Clone, Copy)]
struct Share {
    /// What a consumer has besides the group's bytes.
    reserved_bytes: u32,
    /// What it holds in all, unless a single message is larger.
    bytes_max: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum Group {
    Tenant(TenantId),
    Copies(Option<OrganizationId>, ObjectName),
}

#[derive(Debug, Default)]
pub(crate) struct Budgets(HashMap<Group, Weak<BytePool>>);

/// What one consumer may hold.
#[derive(Debug)]
pub(crate) struct Allowance {
    share: Share,
    group: Arc<BytePool>,
}

impl Budgets {
    pub(crate) fn allowance(&mut self, assignment: &Assignment) -> Allowance {
        let (group, share) = match assignment.sharing.filter(|sharing| sharing.is_copy) {
            Some(sharing) => (
                Group::Copies(sharing.organization, assignment.name.clone()),
                COPY,
            ),
            None => (Group::Tenant(assignment.tenant), HANDMADE),
        };
        let known = self.0.entry(group).or_default();
        let group = known.upgrade();
        let group = group.unwrap_or_else(|| Arc::new(BytePool::new(GROUP_BYTES_MAX)));
        *known = Arc::downgrade(&group);
        Allowance { share, group }
    }

    pub(crate) fn forget_unused(&mut self) {
        self.0.retain(|_, bytes| bytes.strong_count() > 0);
    }
}

impl Allowance {
    /// The budget of one connection.
    pub(super) fn budget(&self) -> ReceiveBudget {
        ReceiveBudget::new(self.share.reserved_bytes, self.share.bytes_max, &self.group)
            .truncating_above(PACKET_BYTES_MAX)
    }
}
