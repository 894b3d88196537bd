//! A partial configuration follows the push stream like a whole one, but has only the tenants that it has copied.
//!
//! Each of its rows is that of the whole configuration at its own position. A page is stored only if the `history` proves this
//! of it. So no copy undoes a change that this node has applied.

use std::collections::{BTreeSet, HashMap};

use tessera_tenancy::{Change, HistoryPoint, TenantId};

use crate::config::Config;
use crate::copy::{CopyCursor, CopyError, CopyPage, Coverage, Resolved};
use crate::disk::DiskError;
use crate::draft::{Draft, Purpose};
use crate::history::{AppliedPoint, History, TenantName};
use crate::keys::{self, Bank};
use crate::memory::TenantUpdate;
use crate::refused::PushRefused;
use crate::rows::Position;

impl Config {
    /// Makes an empty configuration a partial one. The disk does not record that, so it must never be opened again.
    pub fn make_partial(&self) {
        self.memory().write().coverage = Coverage::Partial(HashMap::new());
    }

    /// Whether it has only the tenants that it has copied.
    pub fn is_partial(&self) -> bool {
        matches!(self.memory().read().coverage, Coverage::Partial(_))
    }

    /// Lets a new partial configuration begin at another node's point, so that its push stream needs no snapshot.
    pub fn start_at(&self, point: AppliedPoint) {
        let AppliedPoint {
            timeline,
            revision,
            change,
        } = point;
        let position = Position {
            timeline,
            at: HistoryPoint { revision, change },
            bank: Bank::Left,
        };
        *self.history().lock() = History::starting_at(Some(position));
        let mut memory = self.memory().write();
        memory.switch_to(position, false);
        memory.note_notified();
    }

    /// Whether a complete copy has this name. If so, it outlives the next sweep. `false` for every hint, because tenants
    /// that are not here may know it too.
    pub fn use_copy(&self, name: &TenantName) -> bool {
        let tenant = match name {
            TenantName::Id(tenant) => Some(*tenant),
            TenantName::Slug(slug) => self.tenant_by_slug(slug).map(|(tenant, _)| tenant),
            TenantName::KeyId(key_id) => self
                .credential_by_key_id(*key_id)
                .map(|(tenant, ..)| tenant),
            TenantName::Hint(_) => None,
        };
        tenant.is_some_and(|tenant| {
            let mut memory = self.memory().write();
            memory.coverage.note_use(tenant);
            memory.coverage.missing_page(tenant).is_none()
        })
    }

    /// All tenants that may have one of the names: those that another node has found, and those that it cannot know of yet.
    pub fn tenants_to_copy(
        &self,
        names: &[TenantName],
        resolved: Resolved,
    ) -> Result<BTreeSet<TenantId>, CopyError> {
        let Resolved { as_of, mut tenants } = resolved;
        let later = self.history().lock().named_since(as_of, names);
        tenants.extend(later.ok_or(CopyError::MayDiffer)?);
        Ok(tenants)
    }

    /// Where the next page of a tenant begins. `None`: it is complete.
    pub fn missing_page(&self, tenant: TenantId) -> Option<CopyCursor> {
        self.memory().read().coverage.missing_page(tenant)
    }

    /// Stores the next page of a tenant. With the last one, lookups and listeners get the tenant. Blocks for the disk.
    pub fn store_page(&self, page: CopyPage) -> Result<(), CopyError> {
        let CopyPage {
            tenant,
            as_of,
            start,
            bodies,
            next,
        } = page;
        let mut writer = self.writer()?;
        // A snapshot that is being staged may have skipped the tenant already.
        if writer.staging.is_some()
            || self.missing_page(tenant) != Some(start)
            || self.has_unswept_rows(tenant)?
        {
            return Err(CopyError::Interrupted);
        }
        if !self.history().lock().is_unchanged_since(as_of, tenant) {
            return Err(CopyError::MayDiffer);
        }
        let revision = as_of.revision;
        let changes = Vec::from_iter(bodies.into_iter().map(|body| Change {
            revision,
            tenant,
            body,
        }));
        let writes = self.draft(&mut writer, self.draft_in_force(), &changes)?;
        self.write(&mut writer, writes)?;
        writer.unknown_names.warn_of(&changes);
        {
            let mut memory = self.memory().write();
            // The page may have any change that this node has skipped. A node that lacks one must not drop what it allows.
            let applied = memory.revision();
            memory.tenants.note_change(tenant, applied);
            memory.coverage.note_page(tenant, next);
        }
        if let Some(record) = self.tenant(tenant) {
            writer.notify_update(
                tenant,
                &TenantUpdate {
                    former: None,
                    record,
                },
            );
        }
        Ok(())
    }

    /// Returns the copies that were not used since the last call.
    pub fn begin_sweep_of_copies(&self) -> Vec<TenantId> {
        self.memory().write().coverage.begin_sweep()
    }

    /// Removes such a copy, unless it is pinned or was used meanwhile. Blocks for the disk, in bounded steps.
    pub fn drop_unused_copy(&self, tenant: TenantId) -> Result<(), CopyError> {
        self.stop_following(tenant)?;
        while self.has_unswept_rows(tenant)? {
            self.sweep_step()?;
        }
        Ok(())
    }

    fn stop_following(&self, tenant: TenantId) -> Result<(), PushRefused> {
        let mut writer = self.writer()?;
        {
            let mut memory = self.memory().write();
            if writer.staging.is_some()
                || memory.tenants.is_pinned(tenant)
                || !memory.coverage.remove_if_unused(tenant)
            {
                return Ok(());
            }
            memory.forget(tenant);
        }
        // The rows would get out of date, and must never be part of the next copy. So a full disk is fatal here.
        let mut draft = self.draft_in_force();
        let written = draft
            .orphan(tenant)
            .and_then(|()| self.disk().write(draft.into_writes()));
        written.map_err(|error| writer.fail(error))
    }

    fn has_unswept_rows(&self, tenant: TenantId) -> Result<bool, DiskError> {
        self.read_stable(|bank| Ok(self.disk().get(&keys::orphan(bank, tenant))?.is_some()))
    }

    fn draft_in_force(&self) -> Draft<'_> {
        Draft::new(
            self.disk(),
            self.memory().read().view().bank,
            Purpose::Changes,
        )
    }
}
