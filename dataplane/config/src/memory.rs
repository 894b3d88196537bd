//! What a configuration holds in memory: its position and its tenants.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_tenancy::{
    Change, ChangeBody, HistoryPoint, Revision, TenantId, TenantRecord, TenantSlug, TimelineId,
};

use crate::disk::{Disk, DiskError};
use crate::keys::{self, Bank, Kind, NOBODY};
use crate::options::OpenError;
use crate::provided::ProvidedValues;
use crate::rows::{self, Position};

/// Derived from the disk when it is opened, and changed after every durable write.
#[derive(Debug, Default)]
pub(crate) struct Memory {
    position: Option<Position>,
    /// The position whose changes all listeners have received.
    pub(crate) notified: Option<Position>,
    tenants: HashMap<TenantId, KnownTenant>,
    slugs: HashMap<TenantSlug, TenantId>,
    /// The newest epoch of any tenant. No epoch is used twice, so an outdated cache entry never becomes valid.
    epoch: u64,
    /// How often the other bank came into force.
    switches: u64,
    /// Deleted tenants whose data is still to be removed.
    pub(crate) erasures: BTreeSet<TenantId>,
    /// Tenants for which the node's provider of settings gives any.
    provided: BTreeMap<TenantId, ProvidedValues>,
}

/// One tenant.
#[derive(Debug, Clone)]
pub(crate) struct KnownTenant {
    /// What holds: the pushed record, with the values that the node's provider of settings gives instead.
    pub(crate) record: Arc<TenantRecord>,
    pushed: Arc<TenantRecord>,
    /// Changes with the tenant's objects only.
    pub(crate) objects_epoch: u64,
    /// Another one after every change of the tenant's or of its credentials.
    pub(crate) epoch: u64,
    /// No change of the tenant, its credentials or its objects has a later revision. The disk does not have the exact one.
    pub(crate) last_change: Revision,
}

/// Which rows a reader of the disk looks at.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct View {
    pub(crate) bank: Bank,
    pub(crate) switches: u64,
}

impl Memory {
    /// All that a disk holds.
    pub(crate) fn open(disk: &dyn Disk) -> Result<Self, OpenError> {
        let position = match disk.get(&keys::position())? {
            Some(row) => Some(rows::decode_position(&row)?),
            None => None,
        };
        let mut memory = Self::load(disk, position)?;
        memory.erasures = load_erasures(disk)?;
        memory.notified = position;
        Ok(memory)
    }

    /// What is in force at `position`, read from the disk.
    pub(crate) fn load(disk: &dyn Disk, position: Option<Position>) -> Result<Self, DiskError> {
        let mut memory = Self {
            position,
            provided: load_provided(disk)?,
            ..Self::default()
        };
        if let Some(position) = position {
            memory.load_tenants(disk, position.bank)?;
        }
        Ok(memory)
    }

    /// Exchanges everything with `next`, which the caller then drops outside the lock.
    pub(crate) fn switch_to(&mut self, next: &mut Self) {
        for tenant in next.tenants.values_mut() {
            self.epoch += 1;
            tenant.epoch = self.epoch;
            tenant.objects_epoch = self.epoch;
        }
        self.switches += 1;
        std::mem::swap(&mut self.position, &mut next.position);
        std::mem::swap(&mut self.tenants, &mut next.tenants);
        std::mem::swap(&mut self.slugs, &mut next.slugs);
    }

    /// Takes durable changes into account. Returns the records of the tenants that they set, in
    /// their order.
    pub(crate) fn apply(
        &mut self,
        changes: &[Change],
        position: Position,
    ) -> Vec<Arc<TenantRecord>> {
        let mut records = Vec::new();
        for change in changes {
            match &change.body {
                ChangeBody::Tenant(record) => {
                    records.push(self.set_tenant(change.tenant, Arc::new(record.clone())));
                }
                ChangeBody::TenantRemoved => {
                    self.erasures.insert(change.tenant);
                    self.provided.remove(&change.tenant);
                    if let Some(former) = self.tenants.remove(&change.tenant) {
                        self.slugs.remove(&former.record.slug);
                    }
                }
                ChangeBody::Credential { .. } | ChangeBody::CredentialRemoved { .. } => {
                    self.epoch += 1;
                    if let Some(tenant) = self.tenants.get_mut(&change.tenant) {
                        tenant.epoch = self.epoch;
                    }
                }
                ChangeBody::Object { .. } | ChangeBody::ObjectRemoved { .. } => {
                    self.epoch += 1;
                    if let Some(tenant) = self.tenants.get_mut(&change.tenant) {
                        tenant.objects_epoch = self.epoch;
                    }
                }
            }
            if let Some(tenant) = self.tenants.get_mut(&change.tenant) {
                tenant.last_change = change.revision;
            }
        }
        self.position = Some(position);
        records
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
        let empty = self.revision() == Revision::ZERO && self.tenants.is_empty();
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

    pub(crate) fn tenant(&self, tenant: TenantId) -> Option<&KnownTenant> {
        self.tenants.get(&tenant)
    }

    pub(crate) fn tenant_by_slug(&self, slug: &TenantSlug) -> Option<(TenantId, &KnownTenant)> {
        let tenant = *self.slugs.get(slug)?;
        Some((tenant, self.tenants.get(&tenant)?))
    }

    pub(crate) fn tenant_count(&self) -> usize {
        self.tenants.len()
    }

    /// Every tenant, in the order of their ids.
    pub(crate) fn tenants(&self) -> Vec<(TenantId, Arc<TenantRecord>)> {
        let mut tenants: Vec<_> = self
            .tenants
            .iter()
            .map(|(id, tenant)| (*id, Arc::clone(&tenant.record)))
            .collect();
        tenants.sort_unstable_by_key(|(id, _)| *id);
        tenants
    }

    fn load_tenants(&mut self, disk: &dyn Disk, bank: Bank) -> Result<(), DiskError> {
        let mut outcome = Ok(());
        disk.scan(
            &keys::kind(NOBODY, bank, Kind::Tenant),
            &mut |key, value| match decode(key, value) {
                Ok((tenant, record)) => {
                    self.set_tenant(tenant, Arc::new(record));
                    ControlFlow::Continue(())
                }
                Err(error) => {
                    outcome = Err(error);
                    ControlFlow::Break(())
                }
            },
        )?;
        outcome
    }

    /// What the node's provider of settings gives a tenant.
    pub(crate) fn provided(&self, tenant: TenantId) -> Option<&ProvidedValues> {
        self.provided.get(&tenant)
    }

    /// Every tenant for which it gives any.
    pub(crate) fn with_provided(&self) -> Vec<TenantId> {
        self.provided.keys().copied().collect()
    }

    /// Takes over what it gives now, which is durable. Returns what then holds for the tenant, if there is one.
    pub(crate) fn provide(
        &mut self,
        tenant: TenantId,
        values: ProvidedValues,
    ) -> Option<Arc<TenantRecord>> {
        if values.is_empty() {
            self.provided.remove(&tenant);
        } else {
            self.provided.insert(tenant, values);
        }
        let pushed = Arc::clone(&self.tenants.get(&tenant)?.pushed);
        let record = self.effective(tenant, &pushed);
        self.tenants.get_mut(&tenant)?.record = Arc::clone(&record);
        Some(record)
    }

    fn effective(&self, tenant: TenantId, pushed: &Arc<TenantRecord>) -> Arc<TenantRecord> {
        match self.provided.get(&tenant) {
            Some(values) => Arc::new(values.instead_of(pushed)),
            None => Arc::clone(pushed),
        }
    }

    /// Returns what holds for the tenant.
    fn set_tenant(&mut self, tenant: TenantId, pushed: Arc<TenantRecord>) -> Arc<TenantRecord> {
        self.epoch += 1;
        let epoch = self.epoch;
        let slug = pushed.slug.clone();
        let record = self.effective(tenant, &pushed);
        let former = self.tenants.get(&tenant);
        let known = KnownTenant {
            record: Arc::clone(&record),
            pushed,
            objects_epoch: former.map_or(epoch, |former| former.objects_epoch),
            epoch,
            last_change: self.revision(),
        };
        if let Some(former) = self.tenants.insert(tenant, known)
            && former.record.slug != slug
        {
            self.slugs.remove(&former.record.slug);
        }
        self.slugs.insert(slug, tenant);
        record
    }
}

fn load_provided(disk: &dyn Disk) -> Result<BTreeMap<TenantId, ProvidedValues>, DiskError> {
    let (mut provided, mut is_damaged) = (BTreeMap::new(), false);
    disk.scan(&keys::all_provided(), &mut |key, value| {
        match (keys::id_at_end(key), ProvidedValues::read(value)) {
            (Some(id), Ok(values)) => {
                provided.insert(TenantId::from_bytes(id), values);
            }
            (None, _) | (_, Err(_)) => is_damaged = true,
        }
        ControlFlow::Continue(())
    })?;
    if is_damaged {
        return Err(rows::damaged("provided settings"));
    }
    Ok(provided)
}

/// Every deleted tenant whose data is still to be removed.
fn load_erasures(disk: &dyn Disk) -> Result<BTreeSet<TenantId>, DiskError> {
    let (mut tenants, mut is_damaged) = (BTreeSet::new(), false);
    disk.scan(&keys::erasures(), &mut |key, _| {
        match keys::id_at_end(key) {
            Some(id) => tenants.insert(TenantId::from_bytes(id)),
            None => std::mem::replace(&mut is_damaged, true),
        };
        ControlFlow::Continue(())
    })?;
    if is_damaged {
        return Err(rows::damaged("erasure"));
    }
    Ok(tenants)
}

fn decode(key: &[u8], value: &[u8]) -> Result<(TenantId, TenantRecord), DiskError> {
    let id = keys::id_at_end(key).ok_or_else(|| rows::damaged("tenant"))?;
    Ok((TenantId::from_bytes(id), rows::decode_tenant(value)?))
}
