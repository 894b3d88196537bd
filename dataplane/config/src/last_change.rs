//! Lets two nodes find out whether one of them lacks a change of a tenant that the other has.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{Revision, TenantId, TimelineId};

use crate::config::Config;

/// A revision that includes every change of one tenant that a node has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastChange {
    /// The database that the revision belongs to.
    pub timeline: TimelineId,
    /// That of the tenant's last change, or a later one.
    pub revision: Revision,
}

impl Config {
    /// It loads no tenant: the revision of one that is not in memory may be that of another such tenant. `None`: there
    /// is no configuration yet.
    pub fn last_change(&self, tenant: TenantId) -> Option<LastChange> {
        let memory = self.memory().read();
        Some(LastChange {
            timeline: memory.position()?.timeline,
            revision: memory.tenants.last_change(tenant),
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
