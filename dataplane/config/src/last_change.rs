//! Lets two nodes find out whether one of them lacks a change of a tenant that the other has.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{Revision, TenantId, TimelineId};

use crate::config::Config;

/// A revision that includes every change of one tenant that a node has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastChange {
    /// The database that the revision belongs to.
    pub timeline: TimelineId,
    /// That of the tenant's last change, or of a later snapshot or start of the node.
    pub revision: Revision,
}

impl Config {
    /// `None`: the tenant does not exist here.
    pub fn last_change(&self, tenant: TenantId) -> Option<LastChange> {
        let memory = self.memory().read();
        Some(LastChange {
            timeline: memory.position()?.timeline,
            revision: memory.tenant(tenant)?.last_change,
        })
    }

    /// Whether the change is in force, and all listeners have received it.
    pub fn includes(&self, change: LastChange) -> bool {
        let notified = self.memory().read().notified;
        notified.is_some_and(|position| {
            position.timeline == change.timeline && position.at.revision >= change.revision
        })
    }
}
