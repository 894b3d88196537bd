//! API keys: of tenants, of organizations and of the platform.

use tessera_domain::api_key::LAST_USE_PRECISION;
use tessera_domain::{Actor, KeyOwner, KeyTerms, Role, Scopes};
use tessera_tenancy::{
    ApiKeyId, ChangeBody, CredentialId, KeyId, OrganizationId, SecretDigest, TenantId, encode_hex,
};
use time::OffsetDateTime;

use crate::convert::{digest_bytes, id_bytes, parsed, unsigned};
use crate::error::StoreError;
use crate::store::{Store, Tx, View};

/// API keys of one owner.
pub const API_KEYS_MAX: u32 = 1_000;

/// The advisory lock under which platform keys are deleted.
const PLATFORM_KEYS_LOCK: i64 = 0x7465_7373_6b65_7973;

/// An API key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiKeyRow {
    /// Its id.
    pub id: ApiKeyId,
    /// Whom it belongs to.
    pub owner: KeyOwner,
    /// Its name for people.
    pub name: String,
    /// What it may do, and for how long.
    pub terms: KeyTerms,
    /// The public part of its text.
    pub key_id: KeyId,
    /// The digest of the secret.
    pub digest: SecretDigest,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// When it was created.
    pub created_at: OffsetDateTime,
    /// Who created it, if that is known.
    pub created_by: Option<Actor>,
    /// When it was last used, to [`LAST_USE_PRECISION`].
    pub last_used_at: Option<OffsetDateTime>,
}

/// A new API key.
#[derive(Debug, Clone)]
pub struct ApiKeyNew {
    /// Random.
    pub id: ApiKeyId,
    /// Whom it belongs to: the platform exactly if the role is the platform's.
    pub owner: KeyOwner,
    /// Its name for people.
    pub name: String,
    /// What it may do, and for how long.
    pub terms: KeyTerms,
    /// The public part of its text.
    pub key_id: KeyId,
    /// The digest of the secret.
    pub digest: SecretDigest,
    /// Who creates it; `None` for the first key of the platform.
    pub created_by: Option<Actor>,
}

/// Why an API key was not created.
#[derive(Debug, thiserror::Error)]
pub enum CreateApiKeyError {
    /// There is the largest number that is allowed.
    #[error("there are {API_KEYS_MAX} API keys already")]
    TooMany,
    /// The database failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Why an API key was not deleted.
#[derive(Debug, thiserror::Error)]
pub enum DeleteApiKeyError {
    /// Without it nobody could administer the platform.
    #[error("it is the last key with all rights and no expiry")]
    LastAdmin,
    /// The database failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

struct Row {
    api_key_id: Vec<u8>,
    tenant_id: Option<Vec<u8>>,
    organization_id: Option<Vec<u8>>,
    name: String,
    role: String,
    scopes: Option<Vec<String>>,
    expires_at: Option<OffsetDateTime>,
    key_id: String,
    digest: Vec<u8>,
    revision: i64,
    created_at: OffsetDateTime,
    created_by: Option<String>,
    last_used_at: Option<OffsetDateTime>,
}

impl Store {
    /// The key with this key id: to find out who is calling.
    pub async fn api_key_by_key_id(&self, key_id: KeyId) -> Result<Option<ApiKeyRow>, StoreError> {
        let mut tx = self.begin(View::Key(key_id)).await?;
        let row = sqlx::query_as!(
            Row,
            r#"select api_key_id, tenant_id, organization_id, name, role, scopes, expires_at, key_id, digest, revision,
                created_at, created_by, last_used_at
            from api_keys where key_id = $1"#,
            key_id.as_str()
        )
        .fetch_optional(&mut *tx.sql)
        .await?;
        tx.commit().await?;
        row.map(ApiKeyRow::try_from).transpose()
    }

    /// Stores that a key is used now, unless that was stored lately. It waits neither for a lock nor for the disk.
    pub async fn note_api_key_use(
        &self,
        key: &ApiKeyRow,
        now: OffsetDateTime,
    ) -> Result<(), StoreError> {
        let lately = now - LAST_USE_PRECISION;
        if key.last_used_at.is_some_and(|last| last > lately) {
            return Ok(());
        }
        let mut tx = self.begin(View::Key(key.key_id)).await?;
        tx.run(sqlx::query!(
            r#"update api_keys set last_used_at = $2
            where api_key_id = (select api_key_id from api_keys
                    where key_id = $1 and (last_used_at is null or last_used_at <= $3) for no key update skip locked)
                and set_config('synchronous_commit', 'off', true) is not null"#,
            key.key_id.as_str(),
            now,
            lately
        ))
        .await?;
        tx.commit().await
    }
}

impl Tx {
    /// Creates an API key.
    pub async fn create_api_key(
        &mut self,
        new: &ApiKeyNew,
    ) -> Result<ApiKeyRow, CreateApiKeyError> {
        let (tenant, organization) = (new.owner.tenant(), new.owner.organization());
        let scopes = new.terms.scopes.map(Scopes::names);
        let row = sqlx::query_as!(
            Row,
            r#"insert into api_keys
                (api_key_id, tenant_id, organization_id, name, role, scopes, expires_at, key_id, digest, created_by)
            select $1, $2, $3, $4, $5, $6, $7, $8, $9, $10
            where (select count(*) from api_keys where owner_id = $11) < $12
            returning api_key_id, tenant_id, organization_id, name, role, scopes, expires_at, key_id, digest, revision,
                created_at, created_by, last_used_at"#,
            new.id.as_bytes(),
            tenant.as_ref().map(|id| id.as_bytes().as_slice()),
            organization.as_ref().map(|id| id.as_bytes().as_slice()),
            new.name,
            new.terms.role.as_str(),
            scopes.as_deref(),
            new.terms.expires_at,
            new.key_id.as_str(),
            new.digest.as_bytes(),
            new.created_by.map(|actor| actor.to_string()),
            owner_id(&new.owner),
            i64::from(API_KEYS_MAX)
        )
        .fetch_optional(&mut *self.sql)
        .await
        .map_err(StoreError::from)?;
        let row = row.ok_or(CreateApiKeyError::TooMany)?;
        Ok(row.try_into()?)
    }

    /// The key that has been expired for longest, if its owner has no room for another one.
    pub async fn expired_api_key_to_evict(
        &mut self,
        owner: KeyOwner,
    ) -> Result<Option<ApiKeyRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select api_key_id, tenant_id, organization_id, name, role, scopes, expires_at, key_id, digest, revision,
                created_at, created_by, last_used_at
            from api_keys
            where owner_id = $1 and expires_at <= now() and (select count(*) from api_keys where owner_id = $1) >= $2
            order by expires_at limit 1"#,
            owner_id(&owner),
            i64::from(API_KEYS_MAX)
        );
        let row = row.fetch_optional(&mut *self.sql).await?;
        row.map(ApiKeyRow::try_from).transpose()
    }

    /// One key of this owner.
    pub async fn api_key(
        &mut self,
        owner: KeyOwner,
        id: ApiKeyId,
    ) -> Result<Option<ApiKeyRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select api_key_id, tenant_id, organization_id, name, role, scopes, expires_at, key_id, digest, revision,
                created_at, created_by, last_used_at
            from api_keys where owner_id = $1 and api_key_id = $2"#,
            owner_id(&owner),
            id.as_bytes()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(ApiKeyRow::try_from).transpose()
    }

    /// At most `limit` keys of this owner whose id comes after `after`, by id.
    pub async fn api_keys(
        &mut self,
        owner: KeyOwner,
        after: Option<ApiKeyId>,
        limit: u32,
    ) -> Result<Vec<ApiKeyRow>, StoreError> {
        let after = after.map_or_else(Vec::new, |id| id.as_bytes().to_vec());
        let rows = sqlx::query_as!(
            Row,
            r#"select api_key_id, tenant_id, organization_id, name, role, scopes, expires_at, key_id, digest, revision,
                created_at, created_by, last_used_at
            from api_keys where owner_id = $1 and api_key_id > $2 order by api_key_id limit $3"#,
            owner_id(&owner),
            after,
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(ApiKeyRow::try_from).collect()
    }

    /// Deletes an API key.
    pub async fn delete_api_key(&mut self, key: &ApiKeyRow) -> Result<(), DeleteApiKeyError> {
        if key.owner == KeyOwner::Platform {
            self.end_platform_key(key).await?;
        }
        self.run(sqlx::query!(
            "delete from api_keys where owner_id = $1 and api_key_id = $2",
            owner_id(&key.owner),
            key.id.as_bytes()
        ))
        .await?;
        Ok(())
    }

    /// Tells the nodes of a deleted key as if it was a credential. They do nothing with it but give it back to a restored database.
    /// A key without a tenant has its own id in that place.
    pub async fn announce_deleted_key(&mut self, key: &ApiKeyRow) -> Result<(), StoreError> {
        let (id, former) = (CredentialId::from_bytes(*key.id.as_bytes()), None);
        let removal = ChangeBody::CredentialRemoved { id, former };
        if let Some(tenant) = key.owner.tenant() {
            return self.record(tenant, &removal).await.map(drop);
        }
        // The view of an organization or the platform has no tenant, and only that of a tenant may record its changes.
        let view = |tenant: String| {
            sqlx::query!("select from set_config('tessera.tenant', $1, true)", tenant)
        };
        self.run(view(encode_hex(id.as_bytes()))).await?;
        self.record(TenantId::from_bytes(*id.as_bytes()), &removal)
            .await?;
        self.run(view(String::new())).await.map(drop)
    }

    /// Repeats the deletion of a key. Returns whether it existed. A platform that loses its last key gets one from its key file.
    pub(crate) async fn delete_key_again(&mut self, id: &[u8; 16]) -> Result<bool, StoreError> {
        let deleted = sqlx::query_scalar!(
            r#"with deleted as (delete from api_keys where api_key_id = $1 returning key_id, owner_id),
                ended as (insert into ended_platform_keys (key_id) select key_id from deleted where owner_id = '' on conflict do nothing)
            select exists (select from deleted) as "deleted!""#,
            id
        );
        Ok(deleted.fetch_one(&mut *self.sql).await?)
    }

    /// Records that a key of the platform is deleted for good: see [`Tx::is_ended_platform_key`].
    async fn end_platform_key(&mut self, key: &ApiKeyRow) -> Result<(), DeleteApiKeyError> {
        // One at a time: of two administrators that delete each other's key, one stays.
        self.run(sqlx::query!(
            "select pg_advisory_xact_lock($1)",
            PLATFORM_KEYS_LOCK
        ))
        .await?;
        if key.terms == KeyTerms::from(Role::PlatformAdmin) && !self.has_other_admin(key.id).await?
        {
            return Err(DeleteApiKeyError::LastAdmin);
        }
        self.run(sqlx::query!(
            "insert into ended_platform_keys (key_id) values ($1) on conflict do nothing",
            key.key_id.as_str()
        ))
        .await?;
        Ok(())
    }

    /// Whether there was a platform key with this key id, and it was deleted.
    pub async fn is_ended_platform_key(&mut self, key_id: KeyId) -> Result<bool, StoreError> {
        let ended = sqlx::query_scalar!(
            r#"select exists (select from ended_platform_keys where key_id = $1) as "ended!""#,
            key_id.as_str()
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(ended)
    }

    /// A key with scopes or an expiry does not count: it cannot create one without.
    async fn has_other_admin(&mut self, than: ApiKeyId) -> Result<bool, StoreError> {
        let other = sqlx::query_scalar!(
            r#"select exists (select from api_keys
                where owner_id = '' and role = $1 and scopes is null and expires_at is null and api_key_id <> $2) as "other!""#,
            Role::PlatformAdmin.as_str(),
            than.as_bytes()
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(other)
    }
}

/// The value of the column `owner_id`.
const fn owner_id(owner: &KeyOwner) -> &[u8] {
    match owner {
        KeyOwner::Platform => &[],
        KeyOwner::Organization(id) => id.as_bytes(),
        KeyOwner::Tenant(id) => id.as_bytes(),
    }
}

impl TryFrom<Row> for ApiKeyRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        let role: Role = parsed(&row.role, "role")?;
        let owner = match (row.tenant_id, row.organization_id, role.is_platform()) {
            (None, None, true) => KeyOwner::Platform,
            (None, Some(id), false) => {
                KeyOwner::Organization(OrganizationId::from_bytes(id_bytes(&id)?))
            }
            (Some(id), None, false) => KeyOwner::Tenant(TenantId::from_bytes(id_bytes(&id)?)),
            _ => return Err(StoreError::Corrupt("owner of an API key")),
        };
        Ok(Self {
            id: ApiKeyId::from_bytes(id_bytes(&row.api_key_id)?),
            owner,
            name: row.name,
            terms: KeyTerms {
                role,
                scopes: row.scopes.as_deref().map(Scopes::from_names),
                expires_at: row.expires_at,
            },
            key_id: parsed(&row.key_id, "key id")?,
            digest: SecretDigest::from_bytes(digest_bytes(&row.digest)?),
            revision: unsigned(row.revision)?,
            created_at: row.created_at,
            created_by: row.created_by.and_then(|actor| actor.parse().ok()),
            last_used_at: row.last_used_at,
        })
    }
}
