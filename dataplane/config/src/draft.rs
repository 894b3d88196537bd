//! What a push would write, checked against what is there. Nothing is written here.

mod objects;

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use tessera_tenancy::{
    CertificateFingerprint, Change, ChangeBody, CredentialId, CredentialRecord, DeviceUsername,
    KeyId, TenantId, TenantObject, TenantRecord, TenantSlug,
};

use crate::disk::{Disk, DiskError, RowWrites};
use crate::hint::LoginHint;
use crate::keys::{self, Bank, Kind, NOBODY};
use crate::rows;

/// Why a change cannot be part of any configuration, or not of this one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidChange {
    /// All zeros are no tenant's id.
    #[error("the tenant id is all zeros")]
    NoTenantId,
    /// A snapshot says what there is; it has nothing to remove.
    #[error("a removal inside a snapshot")]
    RemovalInSnapshot,
    /// A snapshot names the same twice.
    #[error("named twice in one snapshot")]
    Repeated,
    /// The slug names another tenant.
    #[error("slug {slug} is tenant {owner}'s")]
    SlugTaken {
        /// The slug.
        slug: TenantSlug,
        /// Whose it is.
        owner: TenantId,
    },
    /// A credential of a tenant that there is not.
    #[error("a credential of an unknown tenant")]
    UnknownTenant,
    /// More live secrets than a credential may have.
    #[error("{count} secrets, {} are allowed", CredentialRecord::SECRETS_MAX)]
    TooManySecrets {
        /// What was pushed.
        count: usize,
    },
    /// The user name is another credential's of the tenant.
    #[error("user name {username} is credential {owner}'s")]
    UsernameTaken {
        /// The user name.
        username: DeviceUsername,
        /// Whose it is.
        owner: CredentialId,
    },
    /// The key id finds another secret.
    #[error("key id {key_id} finds another secret")]
    KeyIdTaken {
        /// The key id.
        key_id: KeyId,
    },
    /// More passwords or certificates than a credential may have.
    #[error("{count} {what}, {max} are allowed")]
    TooManyProofs {
        /// Of which.
        what: &'static str,
        /// What was pushed.
        count: usize,
        /// The bound.
        max: usize,
    },
    /// The certificate is another credential's of the tenant.
    #[error("certificate {certificate} is another credential's")]
    CertificateTaken {
        /// Its fingerprint.
        certificate: CertificateFingerprint,
    },
    /// More objects than a tenant may have.
    #[error("more than {} objects", TenantObject::COUNT_MAX)]
    TooManyObjects,
    /// An object over its size.
    #[error(
        "an object of {bytes} bytes, {} are allowed",
        TenantObject::JSON_BYTES_MAX
    )]
    ObjectTooLarge {
        /// What was pushed.
        bytes: usize,
    },
}

/// Why a change was not taken into a draft.
#[derive(Debug)]
pub(crate) enum DraftError {
    Invalid(InvalidChange),
    Disk(DiskError),
}

impl From<InvalidChange> for DraftError {
    fn from(invalid: InvalidChange) -> Self {
        Self::Invalid(invalid)
    }
}

impl From<DiskError> for DraftError {
    fn from(error: DiskError) -> Self {
        Self::Disk(error)
    }
}

/// What the changes of a draft are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// They alter the rows in force.
    Changes,
    /// They name the rows of a snapshot, each once, in any order.
    Snapshot,
}

/// The writes of some changes on one bank, each checked against the disk and the ones before it.
pub(crate) struct Draft<'a> {
    disk: &'a dyn Disk,
    bank: Bank,
    purpose: Purpose,
    writes: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// The tenant of the last credential, which is known to exist. The credentials of an import follow each other.
    known_tenant: Option<TenantId>,
}

impl<'a> Draft<'a> {
    pub(crate) const fn new(disk: &'a dyn Disk, bank: Bank, purpose: Purpose) -> Self {
        Self {
            disk,
            bank,
            purpose,
            writes: BTreeMap::new(),
            known_tenant: None,
        }
    }

    /// Adds one change. After an error the draft is of no use.
    pub(crate) fn add(&mut self, change: &Change) -> Result<(), DraftError> {
        let tenant = change.tenant;
        if tenant == NOBODY {
            return Err(InvalidChange::NoTenantId.into());
        }
        match &change.body {
            ChangeBody::Tenant(record) => self.set_tenant(tenant, record),
            ChangeBody::TenantRemoved => self.remove_tenant(tenant),
            ChangeBody::Credential { id, record } => self.set_credential(tenant, *id, record),
            ChangeBody::CredentialRemoved { id, former } => {
                self.remove_credential(tenant, *id, former.as_ref())
            }
            ChangeBody::Object { id, object } => self.set_object(tenant, *id, object),
            ChangeBody::ObjectRemoved { id } => self.remove_object(tenant, *id),
        }
    }

    /// Adds the removal of a credential's rows, of a tenant that is gone.
    pub(crate) fn forget(
        &mut self,
        tenant: TenantId,
        id: CredentialId,
        record: &CredentialRecord,
    ) -> Result<(), DiskError> {
        self.delete(keys::credential(tenant, self.bank, id));
        self.delete(keys::username(tenant, self.bank, &record.username));
        for secret in &record.secrets {
            // A key id of a removed tenant's may have been given to another since.
            if self.key_id_owner(secret.key_id)? == Some((tenant, id)) {
                self.delete(keys::key_id(self.bank, secret.key_id));
            }
        }
        for key in keys::certificate_rows(self.bank, (tenant, id), record) {
            self.delete(key);
        }
        Ok(())
    }

    pub(crate) fn into_writes(self) -> RowWrites {
        self.writes.into_iter().collect()
    }

    fn set_tenant(&mut self, tenant: TenantId, record: &TenantRecord) -> Result<(), DraftError> {
        match (self.tenant(tenant)?, self.purpose) {
            (None, _) => self.admit(tenant)?,
            (Some(_), Purpose::Snapshot) => return Err(InvalidChange::Repeated.into()),
            (Some(former), Purpose::Changes) => self.delete(keys::slug(self.bank, &former.slug)),
        }
        let slug = keys::slug(self.bank, &record.slug);
        if let Some(owner) = self.get(&slug)? {
            return Err(DraftError::Invalid(InvalidChange::SlugTaken {
                slug: record.slug.clone(),
                owner: rows::decode_slug_owner(&owner)?,
            }));
        }
        self.put(slug, tenant.as_bytes().to_vec());
        if tenant.is_spread() {
            self.put(keys::spread(tenant.as_bytes()), record.slug.as_str().into());
        }
        self.put(keys::tenant(self.bank, tenant), rows::encode_tenant(record));
        Ok(())
    }

    /// Makes room for a tenant that there was not.
    fn admit(&mut self, tenant: TenantId) -> Result<(), DraftError> {
        let orphan = keys::orphan(self.bank, tenant);
        if self.get(&orphan)?.is_none() {
            return Ok(());
        }
        match self.purpose {
            // Its credentials came first.
            Purpose::Snapshot => {}
            // It was removed, is not yet swept and returns: without its former credentials.
            Purpose::Changes => self.forget_all(tenant)?,
        }
        self.delete(orphan);
        Ok(())
    }

    fn forget_all(&mut self, tenant: TenantId) -> Result<(), DiskError> {
        let rows = self.rows(&keys::kind(tenant, self.bank, Kind::Credential))?;
        for (key, value) in rows {
            let id = keys::id_at_end(&key).ok_or_else(|| rows::damaged("credential"))?;
            let record = rows::decode_credential(&value)?;
            self.forget(tenant, CredentialId::from_bytes(id), &record)?;
        }
        self.forget_objects(tenant)
    }

    fn remove_tenant(&mut self, tenant: TenantId) -> Result<(), DraftError> {
        self.refuse_in_snapshot()?;
        self.known_tenant = None;
        // Also of a tenant that is not known: the node may have data of it all the same.
        self.put(keys::erasure(tenant), Vec::new());
        if tenant.is_spread() {
            self.delete(keys::spread(tenant.as_bytes()));
        }
        Ok(self.orphan(tenant)?)
    }

    /// Adds the removal of a tenant's record, which leaves its other rows to the sweep.
    pub(crate) fn orphan(&mut self, tenant: TenantId) -> Result<(), DiskError> {
        if let Some(former) = self.tenant(tenant)? {
            self.delete(keys::slug(self.bank, &former.slug));
            self.delete(keys::tenant(self.bank, tenant));
            self.put(keys::orphan(self.bank, tenant), Vec::new());
        }
        Ok(())
    }

    fn set_credential(
        &mut self,
        tenant: TenantId,
        id: CredentialId,
        record: &CredentialRecord,
    ) -> Result<(), DraftError> {
        check_secrets(record)?;
        check_proofs(record)?;
        self.expect_tenant(tenant)?;
        match (self.credential(tenant, id)?, self.purpose) {
            (None, _) => {}
            (Some(_), Purpose::Snapshot) => return Err(InvalidChange::Repeated.into()),
            (Some(former), Purpose::Changes) => self.forget(tenant, id, &former)?,
        }
        let username = keys::username(tenant, self.bank, &record.username);
        if let Some(named) = self.get(&username)? {
            let (owner, _record) = rows::decode_named(&named)?;
            let username = record.username.clone();
            return Err(InvalidChange::UsernameTaken { username, owner }.into());
        }
        for secret in &record.secrets {
            self.expect_free(secret.key_id)?;
            self.put(
                keys::key_id(self.bank, secret.key_id),
                rows::encode_owner(tenant, id),
            );
        }
        for certificate in &record.certificates {
            let hint = LoginHint::of_certificate(certificate);
            for of_tenant in [keys::hints_of, keys::certificates_of] {
                if !self.rows(&of_tenant(self.bank, hint, tenant))?.is_empty() {
                    let certificate = *certificate;
                    return Err(InvalidChange::CertificateTaken { certificate }.into());
                }
            }
        }
        for key in keys::certificate_rows(self.bank, (tenant, id), record) {
            self.put(key, Vec::new());
        }
        let encoded = rows::encode_credential(record);
        self.put(username, rows::encode_named(id, &encoded));
        self.put(keys::credential(tenant, self.bank, id), encoded);
        Ok(())
    }

    /// `former`: what the messages of its devices are judged by from then on. A snapshot names it too.
    fn remove_credential(
        &mut self,
        tenant: TenantId,
        id: CredentialId,
        former: Option<&CredentialRecord>,
    ) -> Result<(), DraftError> {
        match (self.purpose, former) {
            (Purpose::Snapshot, None) => return Err(InvalidChange::RemovalInSnapshot.into()),
            (Purpose::Snapshot, Some(_)) => self.expect_tenant(tenant)?,
            (Purpose::Changes, _) if self.tenant(tenant)?.is_none() => return Ok(()),
            (Purpose::Changes, _) => {
                if let Some(known) = self.credential(tenant, id)? {
                    self.forget(tenant, id, &known)?;
                }
            }
        }
        let key = keys::former(tenant, self.bank, id);
        match former {
            Some(former) => self.put(key, rows::encode_credential(former)),
            // A restore may have brought the credential back after an earlier removal.
            None => self.delete(key),
        }
        Ok(())
    }

    fn refuse_in_snapshot(&self) -> Result<(), InvalidChange> {
        match self.purpose {
            Purpose::Snapshot => Err(InvalidChange::RemovalInSnapshot),
            Purpose::Changes => Ok(()),
        }
    }

    /// A snapshot may name the tenant later; until then it has an orphan row.
    fn expect_tenant(&mut self, tenant: TenantId) -> Result<(), DraftError> {
        let known = self.known_tenant == Some(tenant)
            || self.get(&keys::tenant(self.bank, tenant))?.is_some();
        self.known_tenant = known.then_some(tenant);
        match (known, self.purpose) {
            (true, _) => Ok(()),
            (false, Purpose::Changes) => Err(InvalidChange::UnknownTenant.into()),
            (false, Purpose::Snapshot) => {
                self.put(keys::orphan(self.bank, tenant), Vec::new());
                Ok(())
            }
        }
    }

    /// A key id is free if it finds nothing, or a credential of a removed tenant's.
    fn expect_free(&self, key_id: KeyId) -> Result<(), DraftError> {
        let Some((owner, _id)) = self.key_id_owner(key_id)? else {
            return Ok(());
        };
        let removed = match self.purpose {
            Purpose::Changes => self.get(&keys::tenant(self.bank, owner))?.is_none(),
            Purpose::Snapshot => false,
        };
        if !removed {
            return Err(InvalidChange::KeyIdTaken { key_id }.into());
        }
        Ok(())
    }

    fn tenant(&self, tenant: TenantId) -> Result<Option<TenantRecord>, DiskError> {
        let row = self.get(&keys::tenant(self.bank, tenant))?;
        row.map(|value| rows::decode_tenant(&value)).transpose()
    }

    fn credential(
        &self,
        tenant: TenantId,
        id: CredentialId,
    ) -> Result<Option<CredentialRecord>, DiskError> {
        let row = self.get(&keys::credential(tenant, self.bank, id))?;
        row.map(|value| rows::decode_credential(&value)).transpose()
    }

    fn key_id_owner(&self, key_id: KeyId) -> Result<Option<(TenantId, CredentialId)>, DiskError> {
        let row = self.get(&keys::key_id(self.bank, key_id))?;
        row.map(|value| rows::decode_owner(&value)).transpose()
    }

    /// The rows of a prefix as they will be.
    fn rows(&self, prefix: &[u8]) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, DiskError> {
        let mut rows = BTreeMap::new();
        self.disk.scan(prefix, &mut |key, value| {
            rows.insert(key.to_vec(), value.to_vec());
            ControlFlow::Continue(())
        })?;
        let drafted = self.writes.range(prefix.to_vec()..);
        for (key, value) in drafted.take_while(|(key, _)| key.starts_with(prefix)) {
            match value {
                Some(value) => rows.insert(key.clone(), value.clone()),
                None => rows.remove(key),
            };
        }
        Ok(rows)
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, DiskError> {
        match self.writes.get(key) {
            Some(drafted) => Ok(drafted.clone()),
            None => self.disk.get(key),
        }
    }

    fn put(&mut self, key: Vec<u8>, value: Vec<u8>) {
        self.writes.insert(key, Some(value));
    }

    fn delete(&mut self, key: Vec<u8>) {
        self.writes.insert(key, None);
    }
}

fn check_proofs(record: &CredentialRecord) -> Result<(), InvalidChange> {
    let (passwords, certificates) = (record.passwords.len(), record.certificates.len());
    for (what, count, max) in [
        ("passwords", passwords, CredentialRecord::PASSWORDS_MAX),
        (
            "certificates",
            certificates,
            CredentialRecord::CERTIFICATES_MAX,
        ),
    ] {
        if count > max {
            return Err(InvalidChange::TooManyProofs { what, count, max });
        }
    }
    Ok(())
}

fn check_secrets(record: &CredentialRecord) -> Result<(), InvalidChange> {
    let count = record.secrets.len();
    if count > CredentialRecord::SECRETS_MAX {
        return Err(InvalidChange::TooManySecrets { count });
    }
    for (at, secret) in record.secrets.iter().enumerate() {
        let key_id = secret.key_id;
        if record.secrets[..at].iter().any(|one| one.key_id == key_id) {
            return Err(InvalidChange::KeyIdTaken { key_id });
        }
    }
    Ok(())
}
