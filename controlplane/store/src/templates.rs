//! Templates of organizations. [`crate::template_rollouts`] has how far they have reached their tenants.

use tessera_domain::template::Contents;
use tessera_tenancy::{
    CredentialId, ObjectId, ObjectName, OrganizationId, Revision, TenantId, decode_hex,
};
use time::OffsetDateTime;

use crate::convert::{id_bytes, parsed, unsigned};
use crate::error::StoreError;
use crate::integrations::{IntegrationRow, ManagedBy};
use crate::sealing::read_contents;
use crate::store::Tx;

/// A template.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TemplateRow {
    /// Unique in the installation.
    pub id: ObjectId,
    /// Whose it is.
    pub organization: OrganizationId,
    /// Unique in its organization. It never changes.
    pub name: ObjectName,
    /// What its tenants get.
    pub contents: Contents,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// When it was created.
    pub created_at: OffsetDateTime,
    /// When it was last changed.
    pub updated_at: OffsetDateTime,
}

struct Row {
    template_id: Vec<u8>,
    organization_id: Vec<u8>,
    name: String,
    contents: String,
    revision: i64,
    created_at: OffsetDateTime,
    updated_at: OffsetDateTime,
}

impl TemplateRow {
    /// What takes the place of a tenant for the integrations of the template with this id: in their seals, and in their tests.
    pub const fn stand_in(id: ObjectId) -> TenantId {
        TenantId::from_bytes(*id.as_bytes())
    }

    /// One of its integrations in the form of a tenant's, so that the same code opens, shows and tests it.
    pub fn integration(&self, id: ObjectId) -> Option<IntegrationRow> {
        let entry = self.contents.integrations.get(&id)?;
        Some(IntegrationRow {
            id,
            tenant: Self::stand_in(self.id),
            credential: CredentialId::from_bytes(*id.as_bytes()),
            template: Some(ManagedBy {
                id: self.id,
                name: self.name.clone(),
            }),
            definition: entry.definition.clone(),
            sealed_secrets: decode_hex(&entry.sealed_secrets).unwrap_or_default(),
            progress: serde_json::Value::Null,
            revision: self.revision,
            config_revision: Revision(0),
            created_at: self.created_at,
            updated_at: self.updated_at,
        })
    }
}

impl Tx {
    /// The template of an organization that has this name.
    pub async fn template(
        &mut self,
        organization: OrganizationId,
        name: &ObjectName,
    ) -> Result<Option<TemplateRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select template_id, organization_id, name, contents, revision, created_at, updated_at
            from templates where organization_id = $1 and name = $2"#,
            organization.as_bytes(),
            name.as_str()
        );
        let row = row.fetch_optional(&mut *self.sql).await?;
        row.map(|row| self.template_row(row)).transpose()
    }

    /// The same, held to be changed.
    pub async fn lock_template(
        &mut self,
        organization: OrganizationId,
        name: &ObjectName,
    ) -> Result<Option<TemplateRow>, StoreError> {
        self.run(sqlx::query!(
            "select from templates where organization_id = $1 and name = $2 for no key update",
            organization.as_bytes(),
            name.as_str()
        ))
        .await?;
        self.template(organization, name).await
    }

    /// The same, held to be given to a tenant. A change of the template waits, so its rollout does not miss that tenant.
    pub async fn share_template(
        &mut self,
        organization: OrganizationId,
        name: &ObjectName,
    ) -> Result<Option<TemplateRow>, StoreError> {
        self.run(sqlx::query!(
            "select from templates where organization_id = $1 and name = $2 for share",
            organization.as_bytes(),
            name.as_str()
        ))
        .await?;
        self.template(organization, name).await
    }

    /// The template that has this id.
    pub async fn template_with_id(&mut self, id: &[u8]) -> Result<Option<TemplateRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select template_id, organization_id, name, contents, revision, created_at, updated_at
            from templates where template_id = $1"#,
            id
        );
        let row = row.fetch_optional(&mut *self.sql).await?;
        row.map(|row| self.template_row(row)).transpose()
    }

    /// At most `limit` templates of an organization whose name comes after `after`, by name.
    pub async fn templates(
        &mut self,
        organization: OrganizationId,
        after: &str,
        limit: u32,
    ) -> Result<Vec<TemplateRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select template_id, organization_id, name, contents, revision, created_at, updated_at
            from templates where organization_id = $1 and name > $2 order by name limit $3"#,
            organization.as_bytes(),
            after,
            i64::from(limit)
        );
        let rows = rows.fetch_all(&mut *self.sql).await?;
        rows.into_iter().map(|row| self.template_row(row)).collect()
    }

    /// How many templates an organization has.
    pub async fn count_templates(
        &mut self,
        organization: OrganizationId,
    ) -> Result<u64, StoreError> {
        let count = sqlx::query_scalar!(
            r#"select count(*) as "count!" from templates where organization_id = $1"#,
            organization.as_bytes()
        );
        unsigned(count.fetch_one(&mut *self.sql).await?)
    }

    /// Locks a template that needs one of these server keys. It is a random one, so that a damaged one holds up no other.
    pub async fn lock_template_under(
        &mut self,
        fingerprints: &[String],
    ) -> Result<Option<TemplateRow>, StoreError> {
        let id = sqlx::query_scalar!(
            r#"select template_id from templates
            where template_id = any(array(select template_id from templates where sealed_under && $1 limit 1000))
            order by random() limit 1 for no key update"#,
            fingerprints
        );
        match id.fetch_optional(&mut *self.sql).await? {
            Some(id) => self.template_with_id(&id).await,
            None => Ok(None),
        }
    }

    /// Creates a template in a locked organization, or gives the one with this id other contents and its next revision.
    pub async fn put_template(
        &mut self,
        (organization, name): (OrganizationId, &ObjectName),
        id: ObjectId,
        contents: &Contents,
    ) -> Result<TemplateRow, StoreError> {
        let (contents, sealed_under) = self.stored_contents(contents)?;
        let row = sqlx::query_as!(
            Row,
            r#"insert into templates (template_id, organization_id, name, contents, sealed_under) values ($1, $2, $3, $4, $5)
            on conflict (template_id) do update
                set contents = $4, sealed_under = $5, revision = excluded.revision, updated_at = now()
            returning template_id, organization_id, name, contents, revision, created_at, updated_at"#,
            id.as_bytes(),
            organization.as_bytes(),
            name.as_str(),
            contents,
            &sealed_under
        );
        let row = row.fetch_one(&mut *self.sql).await?;
        self.template_row(row)
    }

    /// Stores contents that differ only in their seals. The revision stays, because no tenant needs that change.
    pub async fn reseal_template(&mut self, row: &TemplateRow) -> Result<(), StoreError> {
        let (contents, sealed_under) = self.stored_contents(&row.contents)?;
        self.run(sqlx::query!(
            "update templates set contents = $2, sealed_under = $3 where template_id = $1",
            row.id.as_bytes(),
            contents,
            &sealed_under
        ))
        .await?;
        Ok(())
    }

    /// Deletes a locked template that no tenant has.
    pub async fn delete_template(&mut self, id: ObjectId) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "delete from templates where template_id = $1",
            id.as_bytes()
        ))
        .await?;
        Ok(())
    }

    fn template_row(&self, row: Row) -> Result<TemplateRow, StoreError> {
        Ok(TemplateRow {
            id: ObjectId::from_bytes(id_bytes(&row.template_id)?),
            organization: OrganizationId::from_bytes(id_bytes(&row.organization_id)?),
            name: parsed(&row.name, "name of a template")?,
            contents: read_contents(&self.server_key, &row.contents)?,
            revision: unsigned(row.revision)?,
            created_at: row.created_at,
            updated_at: row.updated_at,
        })
    }
}
