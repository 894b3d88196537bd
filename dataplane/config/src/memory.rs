//! What a configuration holds in memory: its position, and some of its tenants.

use std::collections::BTreeSet;
use std::sync::Arc;

use tessera_tenancy::{
    Change, ChangeBody, HistoryPoint, Revision, TenantId, TenantRecord, TimelineId,
};

use crate::copy::Coverage;
use crate::disk::Disk;
use crate::keys::{self, Bank};
use crate::options::OpenError;
use crate::rows::{self, Position};
use crate::tenant_cache::TenantCache;
use crate::tenant_rows;

/// Derived from the disk, and changed after every durable write.
#[derive(Debug)]
pub(crate) struct Memory {
    position: Option<Position>,
    /// The position whose changes all listeners have received.
    pub(crate) notified: Option<Position>,
    /// How often another history has replaced the one in force.
    pub(crate) restores: u64,
    pub(crate) tenants: TenantCache,
    pub(crate) coverage: Coverage,
    /// Whether the bank in force had a tenant when it was opened or came into force.
    had_tenants: bool,
    /// Grows with every write that may change a tenant.
    version: u64,
    /// How often the other bank came into force.
    switches: u64,
    /// Deleted tenants whose data is still to be removed.
    pub(crate) erasures: BTreeSet<TenantId>,
}

/// What holds for a tenant before and after a change that sets it.
#[derive(Debug)]
pub(crate) struct TenantUpdate {
    pub(crate) former: Option<Arc<TenantRecord>>,
    pub(crate) record: Arc<TenantRecord>,
}

/// Which rows a reader of the disk looks at.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct View {
    pub(crate) bank: Bank,
    pub(crate) switches: u64,
}

impl Memory {
    /// Loads no tenant.
    pub(crate) fn open(disk: &dyn Disk, idle_tenants_max: usize) -> Result<Self, OpenError> {
        let row = disk.get(&keys::position())?;
        let position = row.map(|row| rows::decode_position(&row)).transpose()?;
        let (bank, revision) = position.map_or((Bank::Left, Revision::ZERO), |position| {
            (position.bank, position.at.revision)
        });
        let erasures = tenant_rows::ids_under(disk, &keys::erasures(), None, usize::MAX)?;
        let restores = disk.get(&keys::restores())?;
        Ok(Self {
            position,
            restores: restores.map_or(Ok(0), |row| rows::decode_restores(&row))?,
            notified: position,
            tenants: TenantCache::new(idle_tenants_max, revision),
            had_tenants: !tenant_rows::ids(disk, bank, None, 1)?.is_empty(),
            coverage: Coverage::Whole,
            version: 0,
            switches: 0,
            erasures: erasures.into_iter().collect(),
        })
    }

    /// A snapshot has come into force.
    pub(crate) fn switch_to(&mut self, position: Position, has_tenants: bool) {
        self.version += 1;
        self.switches += 1;
        self.position = Some(position);
        self.had_tenants = has_tenants;
        self.tenants.forget_all(position.at.revision);
    }

    /// Takes durable changes into account. `updates` are those of the tenants that they set, in their order.
    pub(crate) fn apply(
        &mut self,
        changes: &[Change],
        updates: &[TenantUpdate],
        position: Position,
    ) {
        let mut updates = updates.iter();
        for change in changes {
            let tenant = change.tenant;
            match &change.body {
                ChangeBody::Tenant(_) => {
                    if let Some(update) = updates.next() {
                        self.set(tenant, Arc::clone(&update.record));
                    }
                }
                ChangeBody::TenantRemoved => {
                    self.erasures.insert(tenant);
                    self.forget(tenant);
                }
                ChangeBody::Credential { .. } | ChangeBody::CredentialRemoved { .. } => {
                    self.tenants.renew_epoch(tenant);
                }
                ChangeBody::Object { .. } | ChangeBody::ObjectRemoved { .. } => {
                    self.tenants.renew_objects_epoch(tenant);
                }
            }
            self.tenants.note_change(tenant, change.revision);
        }
        self.position = Some(position);
    }

    /// What holds for a tenant has changed on the disk.
    pub(crate) fn set(&mut self, tenant: TenantId, record: Arc<TenantRecord>) {
        self.version += 1;
        self.tenants.set(tenant, record);
    }

    /// The rows of a tenant have changed on the disk. Its next lookup loads it with a new epoch.
    pub(crate) fn forget(&mut self, tenant: TenantId) {
        self.version += 1;
        self.tenants.forget(tenant);
    }

    pub(crate) const fn version(&self) -> u64 {
        self.version
    }

    /// All listeners have received the changes that are in force.
    pub(crate) const fn note_notified(&mut self) {
        self.notified = self.position;
    }

    pub(crate) const fn position(&self) -> Option<Position> {
        self.position
    }

    pub(crate) fn revision(&self) -> Revision {
        self.point().revision
    }

    /// The last change that is applied.
    pub(crate) fn point(&self) -> HistoryPoint {
        self.position
            .map_or(HistoryPoint::START, |position| position.at)
    }

    /// The database that the configuration in force comes from. `None` while there is none: then any may follow.
    pub(crate) fn timeline_in_force(&self) -> Option<TimelineId> {
        let empty = self.revision() == Revision::ZERO && !self.had_tenants;
        self.position
            .filter(|_| !empty)
            .map(|position| position.timeline)
    }

    pub(crate) fn view(&self) -> View {
        View {
            bank: self.position.map_or(Bank::Left, |at| at.bank),
            switches: self.switches,
        }
    }
}
