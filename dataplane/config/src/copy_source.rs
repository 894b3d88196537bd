//! How a whole configuration answers a partial one. All reads block for the disk.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use tessera_tenancy::{ChangeBody, CredentialId, ObjectId, TenantId};

use crate::config::Config;
use crate::copy::{CopyCursor, CopyError, CopyPage, Resolved, Section};
use crate::disk::DiskError;
use crate::hint::LoginHint;
use crate::history::{AppliedPoint, TenantName};
use crate::keys::{self, Bank, Kind};
use crate::rows;

/// A page ends with the row that reaches this size. Pushes wait while a page is read or stored.
pub(crate) const PAGE_BYTES: usize = 128 * 1_024;

impl Config {
    /// The last points at which this node has been, the newest first. It does not block.
    pub fn recent_points(&self, max: usize) -> Vec<AppliedPoint> {
        self.history().lock().points().take(max).collect()
    }

    /// Finds tenants for a node whose recent points are `theirs`.
    pub fn resolve(
        &self,
        names: &[TenantName],
        theirs: &[AppliedPoint],
    ) -> Result<Resolved, CopyError> {
        let as_of = {
            let history = self.history().lock();
            history
                .common_point(theirs)
                .or_else(|| history.points().next())
        };
        let as_of = as_of.ok_or(CopyError::NoConfiguration)?;
        let mut tenants = BTreeSet::new();
        for name in names {
            tenants.extend(self.tenants_named(name)?);
        }
        // The other node may have started after the deletion.
        tenants.retain(|tenant| !self.is_being_erased(*tenant));
        Ok(Resolved { as_of, tenants })
    }

    /// Reads a page for a node whose recent points are `theirs`. A tenant that does not exist has one empty page.
    pub fn read_page(
        &self,
        tenant: TenantId,
        start: CopyCursor,
        theirs: &[AppliedPoint],
    ) -> Result<CopyPage, CopyError> {
        let _no_push_meanwhile = self.writer()?;
        let as_of = {
            let history = self.history().lock();
            let common = history.common_point(theirs);
            common
                .filter(|point| history.is_unchanged_since(*point, tenant))
                .or_else(|| history.points().next())
        };
        let as_of = as_of.ok_or(CopyError::NoConfiguration)?;
        let (mut bodies, mut next) = (Vec::new(), None);
        let bank = self.memory().read().view().bank;
        if let Some(record) = self.disk().get(&keys::tenant(bank, tenant))? {
            if start == CopyCursor::FIRST {
                bodies.push(ChangeBody::Tenant(rows::decode_tenant(&record)?));
            }
            next = self.read_bodies(tenant, bank, start, &mut bodies, &mut 0)?;
        }
        Ok(CopyPage {
            tenant,
            as_of,
            start,
            bodies,
            next,
        })
    }

    /// Whether the tenant has more than `count` credentials. It reads no further ones.
    pub fn has_more_credentials_than(
        &self,
        tenant: TenantId,
        count: usize,
    ) -> Result<bool, DiskError> {
        self.read_stable(|bank| {
            let mut seen = 0;
            self.disk()
                .scan(&keys::kind(tenant, bank, Kind::Credential), &mut |_, _| {
                    seen += 1;
                    match seen > count {
                        true => ControlFlow::Break(()),
                        false => ControlFlow::Continue(()),
                    }
                })?;
            Ok(seen > count)
        })
    }

    /// The tenants that the rows on this node's disk have under a name.
    fn tenants_named(&self, name: &TenantName) -> Result<Vec<TenantId>, DiskError> {
        self.read_stable(|bank| match name {
            TenantName::Id(tenant) => Ok(vec![*tenant]),
            TenantName::Slug(slug) => {
                let row = self.disk().get(&keys::slug(bank, slug))?;
                row.iter().map(|row| rows::decode_slug_owner(row)).collect()
            }
            TenantName::KeyId(key_id) => {
                let row = self.disk().get(&keys::key_id(bank, *key_id))?;
                row.iter()
                    .map(|row| Ok(rows::decode_owner(row)?.0))
                    .collect()
            }
            TenantName::Hint(hint) => {
                let found = self.try_tenants_by_hint(*hint, LoginHint::CANDIDATES_MAX)?;
                Ok(found.into_iter().map(|(_, tenant)| tenant).collect())
            }
        })
    }

    /// Adds rows until the page is full, and returns where the next page begins. `bytes` is the size of the page.
    pub(crate) fn read_bodies(
        &self,
        tenant: TenantId,
        bank: Bank,
        start: CopyCursor,
        bodies: &mut Vec<ChangeBody>,
        bytes: &mut usize,
    ) -> Result<Option<CopyCursor>, DiskError> {
        let mut next = Some(start);
        while *bytes < PAGE_BYTES
            && let Some(CopyCursor { section, id }) = next
        {
            let prefix = keys::kind(tenant, bank, kind_of(section));
            let first = [&prefix[..], &id[..]].concat();
            let mut read = Vec::new();
            next = section.next().map(CopyCursor::start_of);
            self.disk().scan_from(&prefix, &first, &mut |key, value| {
                if *bytes >= PAGE_BYTES
                    && let Some(id) = keys::id_at_end(key)
                {
                    next = Some(CopyCursor { section, id });
                    return ControlFlow::Break(());
                }
                *bytes += value.len();
                read.push(decode(section, key, value));
                ControlFlow::Continue(())
            })?;
            for body in read {
                bodies.push(body?);
            }
        }
        Ok(next)
    }
}

const fn kind_of(section: Section) -> Kind {
    match section {
        Section::Objects => Kind::Object,
        Section::FormerCredentials => Kind::Former,
        Section::Credentials => Kind::Credential,
    }
}

/// The change that writes a row.
fn decode(section: Section, key: &[u8], value: &[u8]) -> Result<ChangeBody, DiskError> {
    let id = keys::id_at_end(key).ok_or_else(|| rows::damaged("credential or object"))?;
    Ok(match section {
        Section::Objects => ChangeBody::Object {
            id: ObjectId::from_bytes(id),
            object: rows::decode_object(value)?,
        },
        Section::FormerCredentials => ChangeBody::CredentialRemoved {
            id: CredentialId::from_bytes(id),
            former: Some(rows::decode_credential(value)?),
        },
        Section::Credentials => ChangeBody::Credential {
            id: CredentialId::from_bytes(id),
            record: rows::decode_credential(value)?,
        },
    })
}
