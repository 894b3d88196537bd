//! Lookups of what tenants have besides their credentials, and of what a device's token or certificate finds.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::{Arc, LazyLock};

use tessera_tenancy::{
    CertificateFingerprint, CredentialId, CredentialRecord, ObjectId, TenantId, TenantObject,
};

use crate::config::Config;
use crate::disk::DiskError;
use crate::hint::LoginHint;
use crate::keys::{self, Bank, Kind};
use crate::rows;
use crate::tenant_objects::TenantObjects;

/// What most tenants have. They take no room in the cache.
static NO_OBJECTS: LazyLock<Arc<TenantObjects>> = LazyLock::new(Arc::default);

impl Config {
    /// What a tenant has besides its credentials. While that does not change, it is the same `Arc` if it is still in the
    /// cache. If the disk cannot be read, there is nothing. May block for a read of the disk.
    pub fn objects(&self, tenant: TenantId) -> Arc<TenantObjects> {
        self.try_objects(tenant).unwrap_or_default()
    }

    /// The same, but `None` if the disk cannot be read.
    pub fn try_objects(&self, tenant: TenantId) -> Option<Arc<TenantObjects>> {
        let known = self.known(tenant).ok()?;
        let known = known.filter(|known| !known.has_no_objects);
        let Some(epoch) = known.map(|known| known.objects_epoch) else {
            return Some(Arc::clone(&NO_OBJECTS));
        };
        if let Some((of, objects)) = self.objects_cache().get(&tenant)
            && of == epoch
        {
            return Some(objects);
        }
        let read = self.read_stable(|bank| self.read_objects(tenant, bank));
        let by_id = self.answered(read)?;
        if by_id.is_empty() {
            self.memory().write().tenants.note_no_objects(tenant, epoch);
            return Some(Arc::clone(&NO_OBJECTS));
        }
        let objects = Arc::new(TenantObjects::new(by_id));
        let entry = (epoch, Arc::clone(&objects));
        self.objects_cache().insert(tenant, entry);
        Some(objects)
    }

    /// At most `max` tenants that know any of these hints, the earliest first. Of each hint, only the first
    /// [`LoginHint::CANDIDATES_MAX`] count.
    pub fn tenants_by_hints(
        &self,
        hints: impl IntoIterator<Item = LoginHint>,
        max: usize,
    ) -> Vec<TenantId> {
        let each = max.min(LoginHint::CANDIDATES_MAX);
        let read = |hint| self.answered(self.try_tenants_by_hint(hint, each));
        let mut found = Vec::from_iter(hints.into_iter().filter_map(read).flatten());
        found.sort_unstable();
        let mut seen = BTreeSet::new();
        let tenants = found.into_iter().map(|(_, tenant)| tenant);
        tenants.filter(|one| seen.insert(*one)).take(max).collect()
    }

    /// The first `max` tenants that know a hint, and since when.
    pub(crate) fn try_tenants_by_hint(
        &self,
        hint: LoginHint,
        max: usize,
    ) -> Result<Vec<(u64, TenantId)>, DiskError> {
        let mut read_max = max.max(1);
        loop {
            let hinted = self.read_stable(|bank| self.read_hinted(bank, hint, read_max))?;
            // The rows of a removed tenant stay until they are swept. One that cannot be read counts, or another tenant
            // would seem to be the only one.
            let may_exist =
                |(_, tenant): &(u64, TenantId)| !matches!(self.known(*tenant), Ok(None));
            let found = Vec::from_iter(hinted.iter().copied().filter(may_exist).take(max));
            if found.len() == max || hinted.len() < read_max {
                return Ok(found);
            }
            read_max = read_max.saturating_mul(2);
        }
    }

    /// The first `max` tenants that have rows of a hint.
    fn read_hinted(
        &self,
        bank: Bank,
        hint: LoginHint,
        max: usize,
    ) -> Result<Vec<(u64, TenantId)>, DiskError> {
        let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
        for prefix in [keys::hints(bank, hint), keys::ordered_hints(bank, hint)] {
            let is_damaged = self.scan_hints(&prefix, |(since, tenant, _)| {
                if found.len() == max {
                    return ControlFlow::Break(());
                }
                if seen.insert(tenant) {
                    found.push((since, tenant));
                }
                ControlFlow::Continue(())
            })?;
            if is_damaged {
                return Err(rows::damaged("hint"));
            }
        }
        Ok(found)
    }

    /// The credential of a tenant that accepts a client certificate. It reads the disk.
    pub fn credential_by_certificate(
        &self,
        tenant: TenantId,
        certificate: &CertificateFingerprint,
    ) -> Option<(CredentialId, Arc<CredentialRecord>)> {
        self.tenant(tenant)?;
        let hint = LoginHint::of_certificate(certificate);
        let read = self.read_stable(|bank| {
            let mut id = None;
            for of_tenant in [keys::certificates_of, keys::hints_of] {
                if id.is_none() {
                    self.scan_hints(&of_tenant(bank, hint, tenant), |(.., found)| {
                        id = Some(CredentialId::from_bytes(found));
                        ControlFlow::Break(())
                    })?;
                }
            }
            let Some(id) = id else { return Ok(None) };
            let record = self.read_credential(&keys::credential(tenant, bank, id))?;
            // Between the two reads the certificate may have been removed.
            let accepts =
                |record: &Arc<CredentialRecord>| record.certificates.contains(certificate);
            Ok(record.filter(accepts).map(|record| (id, record)))
        });
        self.answered(read)?
    }

    /// `true`: a row is damaged.
    fn scan_hints(
        &self,
        prefix: &[u8],
        mut visit: impl FnMut((u64, TenantId, [u8; 16])) -> ControlFlow<()>,
    ) -> Result<bool, DiskError> {
        let mut is_damaged = false;
        self.disk().scan(prefix, &mut |key, _| {
            if let Some(found) = keys::found_by_hint(key) {
                return visit(found);
            }
            is_damaged = true;
            ControlFlow::Break(())
        })?;
        Ok(is_damaged)
    }

    pub(crate) fn read_objects(
        &self,
        tenant: TenantId,
        bank: Bank,
    ) -> Result<BTreeMap<ObjectId, TenantObject>, DiskError> {
        let (mut objects, mut outcome) = (BTreeMap::new(), Ok(()));
        let prefix = keys::kind(tenant, bank, Kind::Object);
        self.disk().scan(&prefix, &mut |key, value| {
            let id = keys::id_at_end(key).ok_or_else(|| rows::damaged("object"));
            match id.and_then(|id| Ok((id, rows::decode_object(value)?))) {
                Ok((id, object)) => {
                    objects.insert(ObjectId::from_bytes(id), object);
                    ControlFlow::Continue(())
                }
                Err(error) => {
                    outcome = Err(error);
                    ControlFlow::Break(())
                }
            }
        })?;
        outcome.map(|()| objects)
    }
}
