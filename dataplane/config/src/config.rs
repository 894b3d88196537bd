//! The last good configuration: lookups, and the one writer.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, MutexGuard, RwLock};
use tessera_tenancy::{
    Change, ChangeBody, ChangeId, CredentialId, CredentialRecord, DeviceUsername, HistoryPoint,
    KeyId, Revision, TenantId, TenantRecord, TenantSlug, TimelineId,
};

use crate::cache::{Cached, CredentialCache, Found};
use crate::disk::{Disk, DiskError, RowWrites};
use crate::draft::{Draft, DraftError, Purpose};
use crate::keys::{self, Bank};
use crate::listener::{ConfigChange, Listener};
use crate::memory::{Memory, View};
use crate::options::{ConfigOptions, OpenError};
use crate::refused::PushRefused;
use crate::rows::{self, Position};
use crate::tenant_objects::{self, ObjectsCache};
use crate::unknown::UnknownNames;

/// The last good configuration. Clones share it.
#[derive(Clone)]
pub struct Config {
    shared: Arc<Shared>,
}

struct Shared {
    disk: Arc<dyn Disk>,
    options: ConfigOptions,
    /// Locked briefly: never while the disk is read or written.
    memory: RwLock<Memory>,
    /// Held while a push is applied, until the last listener has received it.
    writer: Mutex<Writer>,
    cache: CredentialCache,
    objects: ObjectsCache,
    failed_lookups: AtomicU64,
}

/// What only the one who applies a push may use.
#[derive(Default)]
pub(crate) struct Writer {
    listeners: Vec<Arc<dyn Listener>>,
    /// After a failure it is not known what is durable: nothing more is written.
    failed: Option<DiskError>,
    /// The snapshot that is being staged. A newer one takes its place: there is one bank for both.
    pub(crate) staging: Option<u64>,
    pub(crate) stagings: u64,
    pub(crate) unknown_names: UnknownNames,
}

/// Who wrote a message that is stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MessageWriter {
    /// A credential that there is.
    Present(Arc<CredentialRecord>),
    /// One that was deleted. Its messages are judged by the record, or all delivered if there is none.
    Deleted(Option<Arc<CredentialRecord>>),
}

/// Who a key id finds.
pub type KeyIdOwner = (TenantId, CredentialId, Arc<CredentialRecord>);

impl Config {
    /// Opens what a disk holds: the last good configuration, or an empty one. Costs a read of every
    /// tenant.
    pub fn open(disk: Arc<dyn Disk>) -> Result<Self, OpenError> {
        Self::open_with(disk, ConfigOptions::default())
    }

    /// Like [`open`](Self::open), with other bounds.
    pub fn open_with(disk: Arc<dyn Disk>, options: ConfigOptions) -> Result<Self, OpenError> {
        let memory = Memory::open(&*disk)?;
        let mut writer = Writer::default();
        writer.unknown_names.warn_of(&memory);
        let cache =
            CredentialCache::new(options.credentials_cached_max, options.absences_cached_max);
        Ok(Self {
            shared: Arc::new(Shared {
                disk,
                options,
                memory: RwLock::new(memory),
                writer: Mutex::new(writer),
                cache,
                objects: tenant_objects::cache(options.objects_cached_bytes_max),
                failed_lookups: AtomicU64::new(0),
            }),
        })
    }

    /// The history that is applied (`None` before the first change) and how far.
    pub fn position(&self) -> (Option<TimelineId>, Revision) {
        let memory = self.shared.memory.read();
        let timeline = memory.position().map(|at| at.timeline);
        (timeline, memory.revision())
    }

    /// How many snapshots came into force since it was opened.
    pub fn snapshots(&self) -> u64 {
        self.shared.memory.read().view().switches
    }

    /// The last change that is applied, as the control plane finds it in its history.
    pub fn history_point(&self) -> HistoryPoint {
        self.shared.memory.read().point()
    }

    /// The tenant that a slug names.
    pub fn tenant_by_slug(&self, slug: &TenantSlug) -> Option<(TenantId, Arc<TenantRecord>)> {
        let memory = self.shared.memory.read();
        let (id, tenant) = memory.tenant_by_slug(slug)?;
        Some((id, Arc::clone(&tenant.record)))
    }

    /// A tenant.
    pub fn tenant(&self, tenant: TenantId) -> Option<Arc<TenantRecord>> {
        let memory = self.shared.memory.read();
        Some(Arc::clone(&memory.tenant(tenant)?.record))
    }

    /// A number that changes with the tenant, its credentials and its objects, but with nothing of other tenants. What was
    /// read after this call is valid while the number stays. `None`: the tenant does not exist.
    pub fn epoch(&self, tenant: TenantId) -> Option<u64> {
        let memory = self.shared.memory.read();
        let known = memory.tenant(tenant)?;
        Some(known.epoch.max(known.objects_epoch))
    }

    /// How many tenants there are.
    pub fn tenant_count(&self) -> usize {
        self.shared.memory.read().tenant_count()
    }

    /// The credential of a user name in a tenant. If the disk cannot be read, it is not found, and
    /// [`failed_lookups`](Self::failed_lookups) counts it. May block for one read of the disk.
    pub fn credential(
        &self,
        tenant: TenantId,
        username: &DeviceUsername,
    ) -> Option<(CredentialId, Arc<CredentialRecord>)> {
        let epoch = self.shared.memory.read().tenant(tenant)?.epoch;
        let name = (tenant, username.clone());
        match self.shared.cache.get(&name, epoch) {
            Cached::Present(found) => return Some(found),
            Cached::Absent => return None,
            Cached::Unknown => {}
        }
        let read = self.read_stable(|bank| {
            let row = self.disk().get(&keys::username(tenant, bank, username))?;
            row.map(|value| rows::decode_named(&value)).transpose()
        });
        let found: Option<Found> = self
            .answered(read)?
            .map(|(id, record)| (id, Arc::new(record)));
        self.shared.cache.insert(name, epoch, found.clone());
        found
    }

    /// The credential that the public part of a secret finds, and whose it is. Like
    /// [`credential`](Self::credential), but never cached: two reads of the disk.
    pub fn credential_by_key_id(&self, key_id: KeyId) -> Option<KeyIdOwner> {
        let read = self.read_stable(|bank| self.read_by_key_id(bank, key_id));
        let (tenant, id, record) = self.answered(read)??;
        // A removed tenant's rows stay until they are swept.
        self.tenant(tenant)?;
        Some((tenant, id, Arc::new(record)))
    }

    /// Who wrote a stored message; `None` if the tenant does not exist or the disk cannot be read. Never
    /// cached: up to two reads of the disk.
    pub fn message_writer(&self, tenant: TenantId, id: CredentialId) -> Option<MessageWriter> {
        self.tenant(tenant)?;
        let read = self.read_stable(|bank| {
            let present = self.read_credential(&keys::credential(tenant, bank, id))?;
            if let Some(record) = present {
                return Ok(MessageWriter::Present(record));
            }
            let former = self.read_credential(&keys::former(tenant, bank, id))?;
            Ok(MessageWriter::Deleted(former))
        });
        self.answered(read)
    }

    /// Lookups that failed since it was opened, because the disk could not be read.
    pub fn failed_lookups(&self) -> u64 {
        self.shared.failed_lookups.load(Ordering::Relaxed)
    }

    /// Gives a listener every tenant, in the order of their ids, and from then on each applied change.
    /// It misses none and receives none twice.
    pub fn subscribe(&self, listener: Arc<dyn Listener>) {
        let mut writer = self.shared.writer.lock();
        let tenants = self.shared.memory.read().tenants();
        for (tenant, record) in &tenants {
            let tenant = *tenant;
            listener.applied(ConfigChange::TenantSet { tenant, record });
        }
        writer.listeners.push(listener);
    }

    /// Applies changes in ascending, dense revisions: all that are new, or none. `id` is that of the last
    /// one. Returns the revision that was reached, if it is a new one.
    pub(crate) fn apply(
        &self,
        timeline: TimelineId,
        changes: &[Change],
        id: Option<ChangeId>,
    ) -> Result<Option<Revision>, PushRefused> {
        let mut writer = self.writer()?;
        let (in_force, applied, bank, tenants) = {
            let memory = self.shared.memory.read();
            let bank = memory.view().bank;
            (
                memory.timeline_in_force(),
                memory.revision(),
                bank,
                memory.tenant_count(),
            )
        };
        expect_timeline(in_force, timeline)?;
        let changes = unapplied(changes, applied)?;
        let Some(last) = changes.last() else {
            return Ok(None);
        };
        let position = Position {
            timeline,
            at: HistoryPoint {
                revision: last.revision,
                change: id,
            },
            bank,
        };
        let tenants_max = self.options().tenants_max;
        let draft = Draft::new(self.disk(), bank, Purpose::Changes, tenants, tenants_max);
        let (mut writes, _tenants) = self.draft(&mut writer, draft, changes)?;
        writes.push((keys::position(), Some(rows::encode_position(&position))));
        writes.extend(removed(changes).map(|tenant| (keys::provided(tenant), None)));
        self.write(&mut writer, writes)?;
        let records = self.memory().write().apply(changes, position);
        writer.unknown_names.warn_of_records(&records);
        writer.notify_changes(changes, records);
        self.memory().write().note_notified();
        Ok(Some(position.at.revision))
    }

    /// The writes of changes, and how many tenants there are then.
    pub(crate) fn draft(
        &self,
        writer: &mut Writer,
        mut draft: Draft<'_>,
        changes: &[Change],
    ) -> Result<(RowWrites, usize), PushRefused> {
        for change in changes {
            match draft.add(change) {
                Ok(()) => {}
                Err(DraftError::Disk(error)) => return Err(writer.fail(error)),
                Err(DraftError::Invalid(cause)) => {
                    let (revision, tenant) = (change.revision, change.tenant);
                    return Err(PushRefused::Change {
                        revision,
                        tenant,
                        cause,
                    });
                }
            }
        }
        let tenants = draft.tenants();
        Ok((draft.into_writes(), tenants))
    }

    /// The only one who may write, unless the disk has failed.
    pub(crate) fn writer(&self) -> Result<MutexGuard<'_, Writer>, PushRefused> {
        let writer = self.shared.writer.lock();
        match &writer.failed {
            None => Ok(writer),
            Some(error) => Err(PushRefused::Disk(error.clone())),
        }
    }

    /// The same, also after a failure.
    pub(crate) fn writer_in_any_state(&self) -> MutexGuard<'_, Writer> {
        self.shared.writer.lock()
    }

    pub(crate) fn write(&self, writer: &mut Writer, writes: RowWrites) -> Result<(), PushRefused> {
        let len = |(key, value): &(Vec<u8>, Option<Vec<u8>>)| {
            value.as_ref().map_or(0, |value| key.len() + value.len())
        };
        let bytes = writes.iter().map(len).sum();
        match self.disk().has_room(bytes) {
            Ok(true) => {}
            // What only removes is written in any case.
            Ok(false) if bytes == 0 => {}
            Ok(false) => return Err(PushRefused::DiskFull { bytes }),
            Err(error) => return Err(writer.fail(error)),
        }
        self.disk()
            .write(writes)
            .map_err(|error| writer.fail(error))
    }

    pub(crate) fn disk(&self) -> &dyn Disk {
        &*self.shared.disk
    }

    pub(crate) fn memory(&self) -> &RwLock<Memory> {
        &self.shared.memory
    }

    pub(crate) fn objects_cache(&self) -> &ObjectsCache {
        &self.shared.objects
    }

    pub(crate) fn options(&self) -> &ConfigOptions {
        &self.shared.options
    }

    pub(crate) fn read_credential(
        &self,
        key: &[u8],
    ) -> Result<Option<Arc<CredentialRecord>>, DiskError> {
        let row = self.disk().get(key)?;
        let record = row
            .map(|value| rows::decode_credential(&value))
            .transpose()?;
        Ok(record.map(Arc::new))
    }

    fn read_by_key_id(
        &self,
        bank: Bank,
        key_id: KeyId,
    ) -> Result<Option<(TenantId, CredentialId, CredentialRecord)>, DiskError> {
        let Some(owner) = self.disk().get(&keys::key_id(bank, key_id))? else {
            return Ok(None);
        };
        let (tenant, id) = rows::decode_owner(&owner)?;
        let Some(row) = self.disk().get(&keys::credential(tenant, bank, id))? else {
            return Ok(None);
        };
        let record = rows::decode_credential(&row)?;
        // Between the two reads the secret may have been rotated away.
        let live = record.secrets.iter().any(|one| one.key_id == key_id);
        Ok(live.then_some((tenant, id, record)))
    }

    /// Reads rows of the bank in force. If the other bank came into force meanwhile, rows of the former one may
    /// already be removed: then it reads again. Each repetition needs another whole snapshot, so there are few.
    pub(crate) fn read_stable<T>(
        &self,
        read: impl Fn(Bank) -> Result<T, DiskError>,
    ) -> Result<T, DiskError> {
        let mut view = self.view();
        loop {
            let outcome = read(view.bank)?;
            let now = self.view();
            if now == view {
                return Ok(outcome);
            }
            view = now;
        }
    }

    fn view(&self) -> View {
        self.shared.memory.read().view()
    }

    pub(crate) fn answered<T>(&self, read: Result<T, DiskError>) -> Option<T> {
        read.inspect_err(|error| {
            self.shared.failed_lookups.fetch_add(1, Ordering::Relaxed);
            tracing::error!(%error, "credential lookup failed");
        })
        .ok()
    }
}

impl Writer {
    pub(crate) fn notify(&self, change: ConfigChange<'_>) {
        for listener in &self.listeners {
            listener.applied(change);
        }
    }

    /// `records` are those of the tenants that the changes set, in their order.
    fn notify_changes(&self, changes: &[Change], records: Vec<Arc<TenantRecord>>) {
        let mut records = records.iter();
        for change in changes {
            let tenant = change.tenant;
            match &change.body {
                ChangeBody::Tenant(_) => {
                    if let Some(record) = records.next() {
                        self.notify(ConfigChange::TenantSet { tenant, record });
                    }
                }
                ChangeBody::TenantRemoved => self.notify(ConfigChange::TenantRemoved { tenant }),
                ChangeBody::Credential { id, record } => {
                    let id = *id;
                    self.notify(ConfigChange::CredentialSet { tenant, id, record });
                }
                ChangeBody::CredentialRemoved { id, .. } => {
                    let id = *id;
                    self.notify(ConfigChange::CredentialRemoved { tenant, id });
                }
                ChangeBody::Object { .. } | ChangeBody::ObjectRemoved { .. } => {
                    self.notify(ConfigChange::ObjectsChanged { tenant });
                }
            }
        }
    }

    pub(crate) fn has_listeners(&self) -> bool {
        !self.listeners.is_empty()
    }

    /// Remembers that the disk failed.
    pub(crate) fn fail(&mut self, error: DiskError) -> PushRefused {
        self.failed = Some(error.clone());
        PushRefused::Disk(error)
    }
}

/// The tenants that changes remove.
fn removed(changes: &[Change]) -> impl Iterator<Item = TenantId> {
    let removals = changes
        .iter()
        .filter(|change| matches!(change.body, ChangeBody::TenantRemoved));
    removals.map(|change| change.tenant)
}

/// The changes after `applied`, if all are in ascending order and none is missing.
fn unapplied(changes: &[Change], applied: Revision) -> Result<&[Change], PushRefused> {
    for pair in changes.windows(2) {
        let (before, after) = (pair[0].revision, pair[1].revision);
        if after <= before {
            return Err(PushRefused::NotAscending { before, after });
        }
    }
    let known = changes.partition_point(|change| change.revision <= applied);
    let changes = &changes[known..];
    let mut last = applied;
    for change in changes {
        let (expected, found) = (last.next(), change.revision);
        if found != expected {
            return Err(PushRefused::Gap { expected, found });
        }
        last = found;
    }
    Ok(changes)
}

/// Changes may only follow those of their own history. A snapshot may replace any.
pub(crate) fn expect_timeline(
    in_force: Option<TimelineId>,
    found: TimelineId,
) -> Result<(), PushRefused> {
    match in_force {
        Some(ours) if ours != found => Err(PushRefused::ForeignTimeline {
            ours,
            theirs: found,
        }),
        Some(_) | None => Ok(()),
    }
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config")
            .field("position", &self.position())
            .field("tenants", &self.tenant_count())
            .finish_non_exhaustive()
    }
}
