//! Snapshots: staged beside what is in force, then in force by one row.
//!
//! ```text
//!            stage, frame by frame          one write: position names the other bank
//! in force ─┬───────────────────────────────┬─> former: swept in bounded steps
//!           └─> other bank, nobody reads it ┴─> in force
//! ```
//! A crash or a refusal before that write leaves unused rows: they are removed too.

use std::collections::HashMap;
use std::ops::ControlFlow;

use tessera_tenancy::{
    Change, ChangeBody, ChangeId, CredentialId, HistoryPoint, Revision, TenantId, TimelineId,
};

use crate::config::{Config, Writer};
use crate::disk::{Disk, DiskError};
use crate::draft::{Draft, Purpose};
use crate::history::History;
use crate::keys::{self, Bank, Kind, NOBODY};
use crate::listener::ConfigChange;
use crate::lost_conversions::suspend_outdated;
use crate::memory::{Memory, TenantUpdate};
use crate::recent_changes::RecentChanges;
use crate::refused::PushRefused;
use crate::rows::{self, Position};
use crate::tenant_rows;

/// Tenants, or credentials of one tenant, that are compared at once. Bounds the memory that a snapshot takes.
const COMPARED_MAX: usize = 4_096;

/// A snapshot that is being received. Dropping it frees the bank.
pub(crate) struct Staging {
    config: Config,
    token: u64,
    position: Position,
    announced: Announced,
    tenants: usize,
}

/// What is known of a snapshot before it arrives.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Announced {
    pub(crate) timeline: TimelineId,
    pub(crate) revision: Revision,
    /// What is in force is not part of this history.
    pub(crate) other_history: bool,
    /// It may replace tenants by none, whatever its history.
    pub(crate) empty_allowed: bool,
    pub(crate) origin: Origin,
}

/// Who sends a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    ControlPlane,
    /// Another node, which has followed so many restores.
    Peer {
        restores: u64,
    },
}

impl Staging {
    /// Begins a snapshot. What another one has staged is removed.
    pub(crate) fn begin(config: &Config, announced: Announced) -> Result<Self, PushRefused> {
        let mut writer = config.writer()?;
        let bank = config.memory().read().view().bank.other();
        let position = Position {
            timeline: announced.timeline,
            at: HistoryPoint {
                revision: announced.revision,
                change: None,
            },
            bank,
        };
        config.clear(&mut writer, bank)?;
        writer.stagings += 1;
        writer.staging = Some(writer.stagings);
        Ok(Self {
            config: config.clone(),
            token: writer.stagings,
            position,
            announced,
            tenants: 0,
        })
    }

    pub(crate) const fn timeline(&self) -> TimelineId {
        self.position.timeline
    }

    pub(crate) const fn revision(&self) -> Revision {
        self.position.at.revision
    }

    /// Stores one frame in the bank that is not in force.
    pub(crate) fn stage(&mut self, changes: &[Change]) -> Result<(), PushRefused> {
        let config = self.config.clone();
        let mut writer = config.writer()?;
        self.expect_current(&writer)?;
        let draft = Draft::new(config.disk(), self.position.bank, Purpose::Snapshot);
        let filtered = config.memory().read().coverage.filter(changes);
        let filtered =
            suspend_outdated(config.disk(), filtered).map_err(|error| writer.fail(error))?;
        let writes = config.draft(&mut writer, draft, &filtered)?;
        if !writes.is_empty() {
            config.write(&mut writer, writes)?;
        }
        writer.unknown_names.warn_of(changes);
        let is_tenant = |change: &&Change| matches!(change.body, ChangeBody::Tenant(_));
        self.tenants += changes.iter().filter(is_tenant).count();
        Ok(())
    }

    /// Puts the snapshot in force. `id` is that of the last change that is part of it.
    pub(crate) fn finish(mut self, id: Option<ChangeId>) -> Result<(), PushRefused> {
        self.position.at.change = id;
        let config = self.config.clone();
        let mut writer = config.writer()?;
        self.expect_current(&writer)?;
        self.expect_no_orphan(&mut writer)?;
        let replaces = self.replaces_other_history(&config.memory().read());
        if replaces && !self.announced.empty_allowed {
            self.expect_right_database(&mut writer)?;
        }
        let former_revision = config.position().1;
        self.switch(&mut writer, replaces)?;
        *config.history().lock() = History::starting_at(Some(self.position));
        writer.recent_changes = RecentChanges::default();
        writer.staging = None;
        if replaces && self.announced.origin == Origin::ControlPlane {
            self.report(former_revision);
        }
        if writer.has_listeners() {
            self.notify_differences(&writer)
                .map_err(|error| writer.fail(error))?;
        }
        config.memory().write().note_notified();
        // Dropping `self` looks at the writer.
        drop(writer);
        Ok(())
    }

    /// A new installation would make the node forget its tenants, and their revocations.
    fn expect_right_database(&self, writer: &mut Writer) -> Result<(), PushRefused> {
        let in_force = self.config.memory().read().timeline_in_force();
        let is_other = in_force != Some(self.position.timeline)
            && self.announced.origin == Origin::ControlPlane;
        if self.tenants > 0 && !is_other {
            return Ok(());
        }
        let tenants = (self.config.tenant_count()).map_err(|error| writer.fail(error))?;
        // The tenants of a partial configuration may all be elsewhere.
        match (tenants > 0 || self.config.is_partial(), self.tenants) {
            (false, _) => Ok(()),
            (true, 0) => Err(PushRefused::EmptyDatabase { tenants }),
            (true, _) => Err(PushRefused::OtherDatabase { tenants }),
        }
    }

    /// The one write that puts the staged bank in force.
    fn switch(&self, writer: &mut Writer, replaces: bool) -> Result<(), PushRefused> {
        let former = self.config.memory().read().restores;
        let restores = match self.announced.origin {
            Origin::ControlPlane => former.saturating_add(replaces.into()),
            Origin::Peer { restores } => restores,
        };
        let position = rows::encode_position(&self.position);
        let mut writes = vec![(keys::position(), Some(position))];
        if restores != former {
            writes.push((keys::restores(), Some(rows::encode_restores(restores))));
        }
        self.config.write(writer, writes)?;
        let mut memory = self.config.memory().write();
        memory.switch_to(self.position, self.tenants > 0);
        memory.restores = restores;
        Ok(())
    }

    /// Whether changes are in force that the control plane's database does not have.
    fn replaces_other_history(&self, memory: &Memory) -> bool {
        let other = |timeline| timeline != self.position.timeline;
        memory.timeline_in_force().is_some_and(other)
            || self.position.at.revision < memory.revision()
            || self.announced.other_history
    }

    fn report(&self, former_revision: Revision) {
        tracing::warn!(
            %former_revision,
            revision = %self.position.at.revision,
            tenants = self.tenants,
            "the control plane's database has another history than this node: it was restored, a standby \
             took its place, or it is another database. The node took over its whole configuration. \
             Nothing that devices stored was deleted"
        );
    }

    fn expect_current(&self, writer: &Writer) -> Result<(), PushRefused> {
        match writer.staging {
            Some(token) if token == self.token => Ok(()),
            Some(_) | None => Err(PushRefused::Superseded),
        }
    }

    fn expect_no_orphan(&self, writer: &mut Writer) -> Result<(), PushRefused> {
        let mut orphan = None;
        let orphans = keys::kind(NOBODY, self.position.bank, Kind::Orphan);
        self.config
            .disk()
            .scan(&orphans, &mut |key, _| {
                orphan = keys::id_at_end(key).map(TenantId::from_bytes);
                ControlFlow::Break(())
            })
            .map_err(|error| writer.fail(error))?;
        match orphan {
            None => Ok(()),
            Some(tenant) => Err(PushRefused::SnapshotIncomplete { tenant }),
        }
    }

    /// Notifies listeners of the differences between the former configuration and the one in force. Idle tenants are
    /// compared too, because a suspension or a purge changes what happens to their stored data.
    fn notify_differences(&self, writer: &Writer) -> Result<(), DiskError> {
        let bank = self.position.bank;
        self.for_each_page(bank.other(), |tenants| {
            for &tenant in tenants {
                if !self.config.has_tenant(tenant)? {
                    writer.notify(ConfigChange::TenantUnknown { tenant });
                }
            }
            Ok(())
        })?;
        self.for_each_page(bank, |tenants| {
            let mut former_banks = Vec::new();
            for &tenant in tenants {
                former_banks.push(self.notify_tenant(writer, tenant)?);
            }
            for (&tenant, former) in tenants.iter().zip(former_banks) {
                self.notify_objects(writer, tenant, former)?;
                let credentials = Credentials {
                    tenant,
                    former,
                    next: bank,
                };
                credentials.notify_differences(self.config.disk(), writer, &[])?;
            }
            Ok(())
        })
    }

    fn for_each_page(
        &self,
        bank: Bank,
        visit: impl Fn(&[TenantId]) -> Result<(), DiskError>,
    ) -> Result<(), DiskError> {
        let mut after = None;
        loop {
            let tenants = tenant_rows::ids(self.config.disk(), bank, after, COMPARED_MAX)?;
            visit(&tenants)?;
            if tenants.len() < COMPARED_MAX {
                return Ok(());
            }
            after = tenants.last().copied();
        }
    }

    /// Notifies listeners if a tenant is new or differs. Returns the former bank, if that has the tenant.
    fn notify_tenant(&self, writer: &Writer, tenant: TenantId) -> Result<Option<Bank>, DiskError> {
        let (disk, bank) = (self.config.disk(), self.position.bank);
        let former_row = disk.get(&keys::tenant(bank.other(), tenant))?;
        if former_row != disk.get(&keys::tenant(bank, tenant))? {
            let former = tenant_rows::read(disk, bank.other(), tenant)?;
            let record = tenant_rows::read(disk, bank, tenant)?;
            if let Some(record) = record.filter(|record| former.as_ref() != Some(record)) {
                writer.notify_update(tenant, &TenantUpdate { former, record });
            }
        }
        Ok(former_row.map(|_| bank.other()))
    }

    /// Notifies listeners if a tenant's objects differ. A new tenant has no connections that would care.
    fn notify_objects(
        &self,
        writer: &Writer,
        tenant: TenantId,
        former: Option<Bank>,
    ) -> Result<(), DiskError> {
        let Some(former) = former else { return Ok(()) };
        let read = |bank| self.config.read_objects(tenant, bank);
        if read(former)? != read(self.position.bank)? {
            writer.notify(ConfigChange::ObjectsChanged { tenant });
        }
        Ok(())
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        let mut writer = self.config.writer_in_any_state();
        if writer.staging == Some(self.token) {
            writer.staging = None;
        }
    }
}

/// One tenant's credentials in two banks.
struct Credentials {
    tenant: TenantId,
    /// `None`: the tenant is new, so any rows in the former bank do not count.
    former: Option<Bank>,
    next: Bank,
}

impl Credentials {
    /// Compares the credentials whose ids start with `start`. Where they are too many at once, by
    /// their next byte: ids are random, so the parts are even.
    fn notify_differences(
        &self,
        disk: &dyn Disk,
        writer: &Writer,
        start: &[u8],
    ) -> Result<(), DiskError> {
        let former = self.former.map_or_else(
            || Ok(Some(HashMap::new())),
            |bank| self.rows(disk, bank, start),
        )?;
        let next = self.rows(disk, self.next, start)?;
        if let (Some(former), Some(next)) = (former, next) {
            return self.notify_rows(writer, former, next);
        }
        for byte in 0..=u8::MAX {
            let start = [start, &[byte]].concat();
            self.notify_differences(disk, writer, &start)?;
        }
        Ok(())
    }

    /// `None`: too many.
    fn rows(
        &self,
        disk: &dyn Disk,
        bank: Bank,
        start: &[u8],
    ) -> Result<Option<HashMap<CredentialId, Vec<u8>>>, DiskError> {
        let mut prefix = keys::kind(self.tenant, bank, Kind::Credential);
        prefix.extend_from_slice(start);
        let mut rows = HashMap::new();
        let mut more = false;
        disk.scan(&prefix, &mut |key, value| {
            more = rows.len() == COMPARED_MAX;
            match keys::id_at_end(key) {
                Some(id) if !more => {
                    rows.insert(CredentialId::from_bytes(id), value.to_vec());
                    ControlFlow::Continue(())
                }
                Some(_) | None => ControlFlow::Break(()),
            }
        })?;
        Ok((!more).then_some(rows))
    }

    fn notify_rows(
        &self,
        writer: &Writer,
        former: HashMap<CredentialId, Vec<u8>>,
        next: HashMap<CredentialId, Vec<u8>>,
    ) -> Result<(), DiskError> {
        let tenant = self.tenant;
        let mut gone: Vec<_> = former.keys().filter(|id| !next.contains_key(id)).collect();
        gone.sort_unstable();
        for id in gone {
            let id = *id;
            writer.notify(ConfigChange::CredentialRemoved { tenant, id });
        }
        let mut set: Vec<_> = next
            .iter()
            .filter(|(id, value)| former.get(*id) != Some(*value))
            .collect();
        set.sort_unstable_by_key(|(id, _)| **id);
        for (id, value) in set {
            let (id, record) = (*id, &rows::decode_credential(value)?);
            writer.notify(ConfigChange::CredentialSet { tenant, id, record });
        }
        Ok(())
    }
}
