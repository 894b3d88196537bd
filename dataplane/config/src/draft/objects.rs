//! A tenant's objects in a draft: shared policies, token issuers, certificate authorities, webhooks.

use tessera_tenancy::{ObjectId, Precedence, TenantId, TenantObject};

use super::{Draft, DraftError, InvalidChange, Purpose};
use crate::disk::DiskError;
use crate::hint::LoginHint;
use crate::keys::{self, Kind};
use crate::rows;

impl Draft<'_> {
    pub(super) fn set_object(
        &mut self,
        tenant: TenantId,
        id: ObjectId,
        object: &TenantObject,
    ) -> Result<(), DraftError> {
        let encoded = rows::encode_object(object);
        let added = object
            .precedence()
            .map_or(0, |_| Precedence::JSON_BYTES_MAX);
        if encoded.len() > TenantObject::JSON_BYTES_MAX + added {
            let bytes = encoded.len();
            return Err(InvalidChange::ObjectTooLarge { bytes }.into());
        }
        self.expect_tenant(tenant)?;
        match (self.object(tenant, id)?, self.purpose) {
            (None, _) => {
                let objects = keys::kind(tenant, self.bank, Kind::Object);
                if self.rows(&objects)?.len() >= TenantObject::COUNT_MAX {
                    return Err(InvalidChange::TooManyObjects.into());
                }
            }
            (Some(_), Purpose::Snapshot) => return Err(InvalidChange::Repeated.into()),
            (Some(former), Purpose::Changes) => self.forget_object(tenant, id, &former),
        }
        for hint in LoginHint::of_object(object) {
            let hint = (hint, object.precedence());
            let key = keys::indexed_hint(self.bank, hint, tenant, id.as_bytes());
            self.put(key, Vec::new());
        }
        self.put(keys::object(tenant, self.bank, id), encoded);
        Ok(())
    }

    pub(super) fn remove_object(
        &mut self,
        tenant: TenantId,
        id: ObjectId,
    ) -> Result<(), DraftError> {
        self.refuse_in_snapshot()?;
        if let Some(former) = self.object(tenant, id)? {
            self.forget_object(tenant, id, &former);
        }
        Ok(())
    }

    /// Adds the removal of all objects of a tenant.
    pub(crate) fn forget_objects(&mut self, tenant: TenantId) -> Result<(), DiskError> {
        for (key, value) in self.rows(&keys::kind(tenant, self.bank, Kind::Object))? {
            let id = keys::id_at_end(&key).ok_or_else(|| rows::damaged("object"))?;
            let object = rows::decode_object(&value)?;
            self.forget_object(tenant, ObjectId::from_bytes(id), &object);
        }
        Ok(())
    }

    fn forget_object(&mut self, tenant: TenantId, id: ObjectId, former: &TenantObject) {
        self.delete(keys::object(tenant, self.bank, id));
        for hint in LoginHint::of_object(former) {
            let hint = (hint, former.precedence());
            self.delete(keys::indexed_hint(self.bank, hint, tenant, id.as_bytes()));
        }
    }

    fn object(&self, tenant: TenantId, id: ObjectId) -> Result<Option<TenantObject>, DiskError> {
        let row = self.get(&keys::object(tenant, self.bank, id))?;
        row.map(|value| rows::decode_object(&value)).transpose()
    }
}
