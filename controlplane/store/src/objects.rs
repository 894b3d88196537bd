//! What a tenant has besides its credentials: shared policies, token issuers, certificate authorities, webhooks.

use tessera_domain::object_counts::ObjectCounts;
use tessera_tenancy::{ChangeBody, ObjectId, ObjectType, Revision, TenantId, TenantObject};
use time::OffsetDateTime;

use crate::convert::{id_bytes, revision, signed, unsigned};
use crate::error::StoreError;
use crate::sealing::read_object;
use crate::store::Tx;

/// An object of a tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectRow {
    /// Its id.
    pub id: ObjectId,
    /// What it is.
    pub object: TenantObject,
    /// Whether it is a copy from the tenant's template.
    pub is_copy: bool,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// The configuration revision of its last change.
    pub config_revision: Revision,
    /// When it was created.
    pub created_at: OffsetDateTime,
    /// When it was last changed.
    pub updated_at: OffsetDateTime,
}

/// What uses a shared policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PolicyUsers {
    /// How many credentials, up to [`Self::COUNTED_MAX`].
    pub credentials: u64,
    /// How many other objects of the tenant.
    pub objects: u64,
}

impl PolicyUsers {
    /// Credentials are counted up to this number.
    pub const COUNTED_MAX: u32 = 1_000;
}

/// Why an object was not created.
#[derive(Debug, thiserror::Error)]
pub enum CreateObjectError {
    /// The tenant has the largest number that is allowed, of all types together.
    #[error(
        "the tenant has {} policies, token issuers, certificate authorities, webhooks and bans already",
        TenantObject::COUNT_MAX
    )]
    TooMany,
    /// A custom domain of any tenant has this host name.
    #[error("a custom domain with this host name exists already; delete that one first")]
    DomainTaken,
    /// The database failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

struct Row {
    object_id: Vec<u8>,
    body: serde_json::Value,
    is_copy: bool,
    revision: i64,
    config_revision: i64,
    created_at: OffsetDateTime,
    updated_at: OffsetDateTime,
}

impl Tx {
    /// The object of `tenant` with this type and name.
    pub async fn object(
        &mut self,
        tenant: TenantId,
        object_type: ObjectType,
        name: &str,
    ) -> Result<Option<ObjectRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select object_id, body, is_copy, revision, config_revision, created_at, updated_at
            from tenant_objects where tenant_id = $1 and type = $2 and name = $3"#,
            tenant.as_bytes(),
            object_type.as_str(),
            name
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(|row| self.object_row(row)).transpose()
    }

    /// At most `limit` objects of one type whose name comes after `after`, by name.
    pub async fn objects(
        &mut self,
        tenant: TenantId,
        object_type: ObjectType,
        after: &str,
        limit: u32,
    ) -> Result<Vec<ObjectRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select object_id, body, is_copy, revision, config_revision, created_at, updated_at
            from tenant_objects where tenant_id = $1 and type = $2 and name > $3
            order by name limit $4"#,
            tenant.as_bytes(),
            object_type.as_str(),
            after,
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(|row| self.object_row(row)).collect()
    }

    /// All objects of a tenant.
    pub async fn all_objects(&mut self, tenant: TenantId) -> Result<Vec<ObjectRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select object_id, body, is_copy, revision, config_revision, created_at, updated_at
            from tenant_objects where tenant_id = $1 limit $2"#,
            tenant.as_bytes(),
            i64::try_from(TenantObject::COUNT_MAX).unwrap_or(i64::MAX)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(|row| self.object_row(row)).collect()
    }

    /// How many objects of each type a tenant has.
    pub async fn object_counts(&mut self, tenant: TenantId) -> Result<ObjectCounts, StoreError> {
        let types = sqlx::query_scalar!(
            "select type from tenant_objects where tenant_id = $1",
            tenant.as_bytes()
        );
        let types = types.fetch_all(&mut *self.sql).await?;
        let count = |of: ObjectType| (of, types.iter().filter(|one| *one == of.as_str()).count());
        Ok(ObjectCounts(ObjectType::ALL.map(count).into()))
    }

    /// The ban of a tenant that has been expired for longest, if any is. `now` is in Unix seconds.
    pub async fn oldest_expired_ban(
        &mut self,
        tenant: TenantId,
        now: u64,
    ) -> Result<Option<ObjectRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select object_id, body, is_copy, revision, config_revision, created_at, updated_at from tenant_objects
            where tenant_id = $1 and type = 'ban' and (body ->> 'expires_at_seconds')::bigint <= $2
            order by (body ->> 'expires_at_seconds')::bigint, name limit 1"#,
            tenant.as_bytes(),
            signed(now)?
        );
        let row = row.fetch_optional(&mut *self.sql).await?;
        row.map(|row| self.object_row(row)).transpose()
    }

    /// Creates an object, and records the change for the nodes. The transaction has locked the tenant, and found no
    /// object of this type and name.
    pub async fn create_object(
        &mut self,
        tenant: TenantId,
        id: ObjectId,
        object: &TenantObject,
    ) -> Result<ObjectRow, CreateObjectError> {
        let count_max = i64::try_from(TenantObject::COUNT_MAX).unwrap_or(i64::MAX);
        let (body, sealed_under) = self.stored_object(object)?;
        let statement = sqlx::query!(
            r#"insert into tenant_objects (tenant_id, object_id, type, name, body, sealed_under)
            select $1, $2, $3, $4, $5, $7
            where (select count(*) from tenant_objects where tenant_id = $1) < $6
            on conflict ((body ->> 'host')) where type = 'custom_domain' do nothing"#,
            tenant.as_bytes(),
            id.as_bytes(),
            object.object_type().as_str(),
            object.name().as_str(),
            body,
            count_max,
            sealed_under
        );
        let inserted = self.run(statement).await?;
        if inserted == 0 {
            return Err(if object.is_custom_domain() {
                CreateObjectError::DomainTaken
            } else {
                CreateObjectError::TooMany
            });
        }
        Ok(self.announce_object(tenant, id, object).await?)
    }

    /// Gives an object another content, and records the change for the nodes. Its type stays. The transaction has
    /// locked the tenant and, if the name is new, found no other object of this type with it.
    pub async fn replace_object(
        &mut self,
        tenant: TenantId,
        id: ObjectId,
        object: &TenantObject,
    ) -> Result<ObjectRow, StoreError> {
        self.keep_or_renew_precedence(tenant, id, object).await?;
        let (body, sealed_under) = self.stored_object(object)?;
        self.run(sqlx::query!(
            r#"update tenant_objects
            set body = $3, name = $4, sealed_under = $5, revision = nextval('resource_revisions'), updated_at = now()
            where tenant_id = $1 and object_id = $2"#,
            tenant.as_bytes(),
            id.as_bytes(),
            body,
            object.name().as_str(),
            sealed_under
        ))
        .await?;
        self.announce_object(tenant, id, object).await
    }

    /// Deletes an object, and records the change for the nodes. The transaction has locked the tenant. A shared policy
    /// must have no users.
    pub async fn delete_object(
        &mut self,
        tenant: TenantId,
        id: ObjectId,
    ) -> Result<Revision, StoreError> {
        self.run(sqlx::query!(
            "delete from tenant_objects where tenant_id = $1 and object_id = $2",
            tenant.as_bytes(),
            id.as_bytes()
        ))
        .await?;
        self.record(tenant, &ChangeBody::ObjectRemoved { id }).await
    }

    /// What uses a shared policy.
    pub async fn policy_users(
        &mut self,
        tenant: TenantId,
        policy: ObjectId,
    ) -> Result<PolicyUsers, StoreError> {
        self.prefer_index_scans().await?;
        let row = sqlx::query!(
            r#"select
                (select count(*) from (select from credentials where tenant_id = $1 and shared_policy_id = $2 limit $4) counted) as "credentials!",
                (select count(*) from tenant_objects where tenant_id = $1 and body -> 'policy' ->> 'shared' = $3) as "objects!""#,
            tenant.as_bytes(),
            policy.as_bytes(),
            policy.to_string(),
            i64::from(PolicyUsers::COUNTED_MAX)
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(PolicyUsers {
            credentials: unsigned(row.credentials)?,
            objects: unsigned(row.objects)?,
        })
    }

    async fn announce_object(
        &mut self,
        tenant: TenantId,
        id: ObjectId,
        object: &TenantObject,
    ) -> Result<ObjectRow, StoreError> {
        let body = ChangeBody::Object {
            id,
            object: object.clone(),
        };
        let number = self.record(tenant, &body).await?;
        let row = sqlx::query_as!(
            Row,
            r#"update tenant_objects set config_revision = $3 where tenant_id = $1 and object_id = $2
            returning object_id, body, is_copy, revision, config_revision, created_at, updated_at"#,
            tenant.as_bytes(),
            id.as_bytes(),
            signed(number.0)?
        )
        .fetch_one(&mut *self.sql)
        .await?;
        self.object_row(row)
    }

    fn object_row(&self, row: Row) -> Result<ObjectRow, StoreError> {
        Ok(ObjectRow {
            id: ObjectId::from_bytes(id_bytes(&row.object_id)?),
            object: read_object(&self.server_key, row.body)?,
            is_copy: row.is_copy,
            revision: unsigned(row.revision)?,
            config_revision: revision(row.config_revision)?,
            created_at: row.created_at,
            updated_at: row.updated_at,
        })
    }
}
