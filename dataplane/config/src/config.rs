//! The last good configuration: lookups, and the one writer.

use std::collections::{HashMap, HashSet};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, MutexGuard, RwLock};
use tessera_tenancy::{
    Change, ChangeBody, ChangeId, CredentialId, CredentialRecord, DeviceUsername, HistoryPoint,
    KeyId, Revision, TenantId, TenantRecord, TimelineId,
};

use crate::cache::{Cached, CredentialCache, Found};
use crate::change_log;
use crate::disk::{Disk, DiskError, RowWrites};
use crate::draft::{Draft, DraftError, Purpose};
use crate::history::{AppliedPoint, History};
use crate::keys::{self, Bank};
use crate::listener::{ConfigChange, Listener};
use crate::lost_conversions::suspend_outdated;
use crate::memory::{Memory, TenantUpdate, View};
use crate::options::{ConfigOptions, OpenError};
use crate::recent_changes::RecentChanges;
use crate::refused::PushRefused;
use crate::rows::{self, Position};
use crate::tenant_objects::{self, ObjectsCache};
use crate::tenant_rows;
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
    history: Mutex<History>,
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
    pub(crate) recent_changes: RecentChanges,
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
    /// Opens what a disk holds: the last good configuration, or an empty one. It loads no tenant.
    pub fn open(disk: Arc<dyn Disk>) -> Result<Self, OpenError> {
        Self::open_with(disk, ConfigOptions::default())
    }

    /// Like [`open`](Self::open), with other bounds.
    pub fn open_with(disk: Arc<dyn Disk>, options: ConfigOptions) -> Result<Self, OpenError> {
        let memory = Memory::open(&*disk, options.idle_tenants_max)?;
        let cache =
            CredentialCache::new(options.credentials_cached_max, options.absences_cached_max);
        Ok(Self {
            shared: Arc::new(Shared {
                disk,
                options,
                history: Mutex::new(History::starting_at(memory.position())),
                memory: RwLock::new(memory),
                writer: Mutex::default(),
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

    /// The credential of a user name in a tenant. If the disk cannot be read, it is not found, and
    /// [`failed_lookups`](Self::failed_lookups) counts it. May block for one read of the disk.
    pub fn credential(
        &self,
        tenant: TenantId,
        username: &DeviceUsername,
    ) -> Option<(CredentialId, Arc<CredentialRecord>)> {
        let epoch = self.known(tenant).ok()??.epoch;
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

    /// Gives a listener each change that is applied from now on.
    pub fn subscribe(&self, listener: Arc<dyn Listener>) {
        self.shared.writer.lock().listeners.push(listener);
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
        let (in_force, applied, bank) = {
            let memory = self.shared.memory.read();
            (
                memory.timeline_in_force(),
                memory.revision(),
                memory.view().bank,
            )
        };
        expect_timeline(in_force, timeline)?;
        let pushed = unapplied(changes, applied)?;
        let Some(last) = pushed.last() else {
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
        let filtered = self.memory().read().coverage.filter(pushed);
        let filtered =
            suspend_outdated(self.disk(), filtered).map_err(|error| writer.fail(error))?;
        let changes = &*filtered;
        let draft = Draft::new(self.disk(), bank, Purpose::Changes);
        let mut writes = self.draft(&mut writer, draft, changes)?;
        let updates =
            tenant_updates(self.disk(), bank, changes).map_err(|error| writer.fail(error))?;
        if !self.is_partial() {
            let logged = change_log::rows_for(self.disk(), bank, changes, position.at);
            writes.extend(logged.map_err(|error| writer.fail(error))?);
        }
        writes.push((keys::position(), Some(rows::encode_position(&position))));
        writes.extend(removed(changes).map(|tenant| (keys::provided(tenant), None)));
        self.write(&mut writer, writes)?;
        if let Some(former) = self.version() {
            let end = AppliedPoint::of(position);
            writer.recent_changes.record(former.point, pushed, end);
        }
        self.memory().write().apply(changes, &updates, position);
        self.history().lock().record(pushed, position);
        writer.unknown_names.warn_of(changes);
        writer.notify_changes(changes, &updates);
        self.memory().write().note_notified();
        Ok(Some(position.at.revision))
    }

    /// The writes of changes.
    pub(crate) fn draft(
        &self,
        writer: &mut Writer,
        mut draft: Draft<'_>,
        changes: &[Change],
    ) -> Result<RowWrites, PushRefused> {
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
        Ok(draft.into_writes())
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

    pub(crate) fn history(&self) -> &Mutex<History> {
        &self.shared.history
    }

    pub(crate) fn objects_cache(&self) -> &ObjectsCache {
        &self.shared.objects
    }

    /// The bounds that it was opened with.
    pub fn options(&self) -> &ConfigOptions {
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
        self.counting_failure(read).ok()
    }

    pub(crate) fn counting_failure<T>(&self, read: Result<T, DiskError>) -> Result<T, DiskError> {
        read.inspect_err(|error| {
            self.shared.failed_lookups.fetch_add(1, Ordering::Relaxed);
            tracing::error!(%error, "a lookup in the configuration failed");
        })
    }
}

impl Writer {
    pub(crate) fn notify(&self, change: ConfigChange<'_>) {
        for listener in &self.listeners {
            listener.applied(change);
        }
    }

    pub(crate) fn notify_update(&self, tenant: TenantId, update: &TenantUpdate) {
        self.notify(ConfigChange::TenantSet {
            tenant,
            former: update.former.as_ref(),
            record: &update.record,
        });
    }

    /// `updates` are those of the tenants that the changes set, in their order.
    fn notify_changes(&self, changes: &[Change], updates: &[TenantUpdate]) {
        let mut updates = updates.iter();
        for change in changes {
            let tenant = change.tenant;
            match &change.body {
                ChangeBody::Tenant(_) => {
                    if let Some(update) = updates.next() {
                        self.notify_update(tenant, update);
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

/// One update for each change that sets a tenant. Call it before the changes are written.
fn tenant_updates(
    disk: &dyn Disk,
    bank: Bank,
    changes: &[Change],
) -> Result<Vec<TenantUpdate>, DiskError> {
    // A removal takes the provided values with it.
    let without_provided: HashSet<TenantId> = removed(changes).collect();
    let mut latest = HashMap::<TenantId, Option<Arc<TenantRecord>>>::new();
    let mut updates = Vec::new();
    for Change { tenant, body, .. } in changes {
        if matches!(body, ChangeBody::TenantRemoved) {
            latest.insert(*tenant, None);
        } else if let ChangeBody::Tenant(pushed) = body {
            let record = match without_provided.contains(tenant) {
                true => Arc::new(pushed.clone()),
                false => tenant_rows::effective(disk, *tenant, pushed.clone())?,
            };
            let former = match latest.insert(*tenant, Some(Arc::clone(&record))) {
                Some(former) => former,
                None => tenant_rows::read(disk, bank, *tenant)?,
            };
            updates.push(TenantUpdate { former, record });
        }
    }
    Ok(updates)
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
            .finish_non_exhaustive()
    }
}
