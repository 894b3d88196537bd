//! Integrations, each with its managed credential.
//!
//! Workers change a row without locking its tenant. So whoever changes one must have locked the row itself, too.

use tessera_domain::integration::Definition;
use tessera_domain::labels::Labels;
use tessera_domain::template::Contents;
use tessera_tenancy::{
    CredentialId, CredentialRecord, ObjectId, ObjectName, Policy, Revision, TenantId, integration,
};
use time::OffsetDateTime;

use crate::convert::{id_bytes, parsed, revision, to_json_text, unsigned};
use crate::credential_writes::{CredentialNew, SecretNew};
use crate::error::StoreError;
use crate::store::Tx;

/// An integration.
#[derive(Debug, Clone)]
pub struct IntegrationRow {
    /// Unique in the installation.
    pub id: ObjectId,
    /// Whose it is.
    pub tenant: TenantId,
    /// Its managed credential.
    pub credential: CredentialId,
    /// The template that it is a copy from.
    pub template: Option<ManagedBy>,
    /// What it is.
    pub definition: Definition,
    /// Its secrets.
    pub sealed_secrets: Vec<u8>,
    /// What its consumers have reported.
    pub progress: serde_json::Value,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// The configuration revision of the last change of its credential.
    pub config_revision: Revision,
    /// When it was created.
    pub created_at: OffsetDateTime,
    /// When it was last changed.
    pub updated_at: OffsetDateTime,
}

/// The template of a copy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ManagedBy {
    /// Its id.
    pub id: ObjectId,
    /// Its name.
    pub name: ObjectName,
}

/// A new integration.
#[derive(Debug, Clone)]
pub struct IntegrationNew {
    /// Random.
    pub id: ObjectId,
    /// The id of its managed credential.
    pub credential: CredentialId,
    /// The id of the template that it is a copy from. Its tenant has that template when the transaction ends.
    pub template: Option<ObjectId>,
    /// What that may do.
    pub policy: Policy,
    /// What it is.
    pub definition: Definition,
    /// Its secrets.
    pub secrets: SecretsAtRest,
    /// When it was first created, if it comes from a backup.
    pub created_at: Option<OffsetDateTime>,
}

/// The secrets of an integration as they are stored.
#[derive(Debug, Clone)]
pub struct SecretsAtRest {
    /// All of them, encrypted.
    pub sealed: Vec<u8>,
    /// The fingerprint of the server key that opens them.
    pub sealed_under: String,
    /// What nodes need to verify the managed login.
    pub login: SecretNew,
    /// The fingerprint of the server key of its digest.
    pub login_under: String,
}

impl Tx {
    /// The integration of a tenant that has this name.
    pub async fn integration(
        &mut self,
        tenant: TenantId,
        name: &ObjectName,
    ) -> Result<Option<IntegrationRow>, StoreError> {
        let ids = sqlx::query_scalar!(
            "select integration_id from integrations where tenant_id = $1 and name = $2",
            tenant.as_bytes(),
            name.as_str()
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        Ok(self.integrations_at(&ids).await?.pop())
    }

    /// The same, held until the transaction ends.
    pub async fn lock_integration(
        &mut self,
        tenant: TenantId,
        name: &ObjectName,
    ) -> Result<Option<IntegrationRow>, StoreError> {
        let ids = sqlx::query_scalar!(
            "select integration_id from integrations where tenant_id = $1 and name = $2 for update",
            tenant.as_bytes(),
            name.as_str()
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        Ok(self.integrations_at(&ids).await?.pop())
    }

    /// The copies that a tenant has, and its own integrations with a name that these contents use, held until the transaction ends.
    pub async fn lock_copies(
        &mut self,
        tenant: TenantId,
        contents: &Contents,
    ) -> Result<Vec<IntegrationRow>, StoreError> {
        let names = Vec::from_iter(contents.integration_names().map(ToString::to_string));
        let ids = sqlx::query_scalar!(
            r#"select integration_id from integrations where tenant_id = $1 and (template_id is not null or name = any($2))
            order by integration_id for update"#,
            tenant.as_bytes(),
            &names
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        self.integrations_at(&ids).await
    }

    /// The ids of the copies among a tenant's integrations.
    pub async fn copy_ids(&mut self, tenant: TenantId) -> Result<Vec<ObjectId>, StoreError> {
        let ids = sqlx::query_scalar!(
            "select integration_id from integrations where tenant_id = $1 and template_id is not null",
            tenant.as_bytes()
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        let ids = ids.iter().map(|id| id_bytes(id));
        ids.map(|id| id.map(ObjectId::from_bytes)).collect()
    }

    /// The integration that has this id.
    pub async fn integration_with_id(
        &mut self,
        id: ObjectId,
    ) -> Result<Option<IntegrationRow>, StoreError> {
        Ok(self.integrations_at(&[id.as_bytes().to_vec()]).await?.pop())
    }

    /// Those of these integrations that exist, held until the transaction ends.
    pub async fn lock_integrations(
        &mut self,
        ids: &[ObjectId],
    ) -> Result<Vec<IntegrationRow>, StoreError> {
        let locked = self.lock_integration_ids(ids).await?;
        self.integrations_with_ids(&locked).await
    }

    /// The same without reading them. With their CA certificates, many may be too large to be read at once.
    pub async fn lock_integration_ids(
        &mut self,
        ids: &[ObjectId],
    ) -> Result<Vec<ObjectId>, StoreError> {
        let ids: Vec<Vec<u8>> = ids.iter().map(|id| id.as_bytes().to_vec()).collect();
        let locked = sqlx::query_scalar!(
            "select integration_id from integrations where integration_id = any($1) order by integration_id for update",
            &ids
        );
        let locked = locked.fetch_all(&mut *self.sql).await?;
        let locked = locked.iter().map(|id| id_bytes(id));
        locked.map(|id| id.map(ObjectId::from_bytes)).collect()
    }

    /// Those of these integrations that exist, in their order.
    pub async fn integrations_with_ids(
        &mut self,
        ids: &[ObjectId],
    ) -> Result<Vec<IntegrationRow>, StoreError> {
        let ids: Vec<Vec<u8>> = ids.iter().map(|id| id.as_bytes().to_vec()).collect();
        self.integrations_at(&ids).await
    }

    /// At most `limit` integrations of a tenant whose name comes after `after`, by name.
    pub async fn integrations(
        &mut self,
        tenant: TenantId,
        after: &str,
        limit: u32,
    ) -> Result<Vec<IntegrationRow>, StoreError> {
        let ids = sqlx::query_scalar!(
            "select integration_id from integrations where tenant_id = $1 and name > $2 order by name limit $3",
            tenant.as_bytes(),
            after,
            i64::from(limit)
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        self.integrations_at(&ids).await
    }

    /// An integration that needs one of these server keys. It is a random one, so that a damaged one holds up no other.
    pub async fn integration_under(
        &mut self,
        fingerprints: &[String],
    ) -> Result<Option<IntegrationRow>, StoreError> {
        let ids = sqlx::query_scalar!(
            r#"select integration_id as "integration_id!"
            from (select integration_id from integrations where sealed_under = any($1) or login_under = any($1) limit 1000) due
            order by random() limit 1"#,
            fingerprints
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        Ok(self.integrations_at(&ids).await?.pop())
    }

    /// The integrations with these ids, in their order.
    pub(crate) async fn integrations_at(
        &mut self,
        ids: &[Vec<u8>],
    ) -> Result<Vec<IntegrationRow>, StoreError> {
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        let rows = sqlx::query!(
            r#"select i.integration_id, i.tenant_id, i.credential_id, i.definition, i.sealed_secrets, i.progress, i.revision,
                i.created_at, i.updated_at, i.template_id,
                (select t.template_name from tenants t where t.tenant_id = i.tenant_id and i.template_id is not null) as template_name,
                coalesce((select c.config_revision from credentials c
                    where c.tenant_id = i.tenant_id and c.credential_id = i.credential_id), 0) as "config_revision!"
            from unnest($1::bytea[]) with ordinality as asked (integration_id, place)
            join integrations i on i.integration_id = asked.integration_id
            order by asked.place"#,
            ids
        );
        let rows = rows.fetch_all(&mut *self.sql).await?;
        rows.into_iter()
            .map(|row| {
                let definition = serde_json::from_str(&row.definition);
                let template = match row.template_id.zip(row.template_name) {
                    Some((id, name)) => Some(ManagedBy {
                        id: ObjectId::from_bytes(id_bytes(&id)?),
                        name: parsed(&name, "name of a template")?,
                    }),
                    None => None,
                };
                Ok(IntegrationRow {
                    id: ObjectId::from_bytes(id_bytes(&row.integration_id)?),
                    tenant: TenantId::from_bytes(id_bytes(&row.tenant_id)?),
                    credential: CredentialId::from_bytes(id_bytes(&row.credential_id)?),
                    template,
                    definition: definition.map_err(|_| StoreError::Corrupt("integration"))?,
                    sealed_secrets: row.sealed_secrets,
                    progress: row.progress,
                    revision: unsigned(row.revision)?,
                    config_revision: revision(row.config_revision)?,
                    created_at: row.created_at,
                    updated_at: row.updated_at,
                })
            })
            .collect()
    }

    /// The size of the definitions of a tenant's integrations.
    pub async fn integration_bytes(&mut self, tenant: TenantId) -> Result<u64, StoreError> {
        let bytes = sqlx::query_scalar!(
            r#"select coalesce(sum(octet_length(definition)), 0) as "bytes!" from integrations where tenant_id = $1"#,
            tenant.as_bytes()
        );
        unsigned(bytes.fetch_one(&mut *self.sql).await?)
    }

    /// How many integrations the transaction sees.
    pub async fn count_integrations(&mut self) -> Result<u64, StoreError> {
        let count = sqlx::query_scalar!(r#"select count(*) as "count!" from integrations"#);
        unsigned(count.fetch_one(&mut *self.sql).await?)
    }

    /// Creates an integration in a locked tenant, whatever its limits are. `false`: the user name of its credential is taken.
    pub async fn create_integration(
        &mut self,
        tenant: TenantId,
        new: &IntegrationNew,
    ) -> Result<bool, StoreError> {
        let credential = CredentialNew {
            id: new.credential,
            username: integration::username(&new.definition.name),
            policy: new.policy.clone(),
            secret: None,
            password: None,
            certificates: Vec::new(),
            labels: Labels::new(),
        };
        if self
            .insert_credentials(tenant, &[credential])
            .await?
            .is_empty()
        {
            return Ok(false);
        }
        self.run(sqlx::query!(
            r#"with managed as (update credentials set integration = true, created_at = coalesce($9, created_at)
                where tenant_id = $2 and credential_id = $4)
            insert into integrations
                (integration_id, tenant_id, name, credential_id, definition, sealed_secrets, sealed_under, login_under, created_at,
                template_id)
            values ($1, $2, $3, $4, $5, $6, $7, $8, coalesce($9, now()), $10)"#,
            new.id.as_bytes(),
            tenant.as_bytes(),
            new.definition.name.as_str(),
            new.credential.as_bytes(),
            to_json_text(&new.definition)?,
            new.secrets.sealed,
            new.secrets.sealed_under,
            new.secrets.login_under,
            new.created_at,
            new.template.as_ref().map(|id| id.as_bytes().as_slice())
        ))
        .await?;
        self.add_secrets(tenant, &[(new.credential, new.secrets.login)])
            .await?;
        self.announce_credentials(tenant, &[new.credential]).await?;
        self.renew_assignments(tenant).await?;
        Ok(true)
    }

    /// Replaces the secrets of an integration, and the login of its credential with them.
    pub async fn set_integration_secrets(
        &mut self,
        row: &IntegrationRow,
        secrets: &SecretsAtRest,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update integrations set sealed_secrets = $2, sealed_under = $3, login_under = $4 where integration_id = $1",
            row.id.as_bytes(),
            secrets.sealed,
            secrets.sealed_under,
            secrets.login_under
        ))
        .await?;
        self.keep_secrets(row.tenant, row.credential, &[]).await?;
        self.add_secrets(row.tenant, &[(row.credential, secrets.login)])
            .await?;
        self.announce_credentials(row.tenant, &[row.credential])
            .await?;
        Ok(())
    }

    /// The same if its login stays. Nodes then need no change.
    pub async fn set_sealed_secrets(
        &mut self,
        id: ObjectId,
        secrets: &SecretsAtRest,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update integrations set sealed_secrets = $2, sealed_under = $3 where integration_id = $1",
            id.as_bytes(),
            secrets.sealed,
            secrets.sealed_under
        ))
        .await?;
        Ok(())
    }

    /// Makes an integration a copy from this template. The caller gives it its next revision.
    pub async fn set_integration_template(
        &mut self,
        id: ObjectId,
        template: ObjectId,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update integrations set template_id = $2 where integration_id = $1",
            id.as_bytes(),
            template.as_bytes()
        ))
        .await?;
        Ok(())
    }

    /// Replaces the policy of its credential.
    pub async fn set_integration_policy(
        &mut self,
        row: &IntegrationRow,
        policy: &Policy,
    ) -> Result<(), StoreError> {
        self.set_policy(row.tenant, row.credential, policy).await?;
        self.announce_credentials(row.tenant, &[row.credential])
            .await?;
        Ok(())
    }

    /// Gives an integration a definition and its next revision. Call it after all changes for nodes.
    pub async fn revise_integration(
        &mut self,
        id: ObjectId,
        definition: &Definition,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update integrations set revision = nextval('resource_revisions'), updated_at = now() where integration_id = $1",
            id.as_bytes()
        ))
        .await?;
        self.order_checks(&[(id, 0)]).await?;
        self.set_integration_definition(id, definition).await
    }

    /// The same without a new revision, for a change that REST does not show.
    pub async fn set_integration_definition(
        &mut self,
        id: ObjectId,
        definition: &Definition,
    ) -> Result<(), StoreError> {
        let tenant = sqlx::query_scalar!(
            "update integrations set definition = $2 where integration_id = $1 returning tenant_id",
            id.as_bytes(),
            to_json_text(definition)?
        );
        let tenant = id_bytes(&tenant.fetch_one(&mut *self.sql).await?)?;
        self.renew_assignments(TenantId::from_bytes(tenant)).await
    }

    /// Stores the progress of each integration.
    pub async fn set_integration_progress(
        &mut self,
        all: Vec<(ObjectId, serde_json::Value)>,
    ) -> Result<(), StoreError> {
        let (ids, progress): (Vec<Vec<u8>>, Vec<serde_json::Value>) = all
            .into_iter()
            .map(|(id, progress)| (id.as_bytes().to_vec(), progress))
            .unzip();
        self.run(sqlx::query!(
            r#"update integrations i set progress = new.progress
            from unnest($1::bytea[], $2::jsonb[]) as new (integration_id, progress) where i.integration_id = new.integration_id"#,
            &ids,
            &progress
        ))
        .await?;
        Ok(())
    }

    /// Deletes an integration. Nodes end its sessions, and go on delivering what it has published.
    pub async fn delete_integration(
        &mut self,
        row: &IntegrationRow,
    ) -> Result<Revision, StoreError> {
        self.run(sqlx::query!(
            r#"with managed as (delete from credentials where tenant_id = $2 and credential_id = $3)
            delete from integrations where integration_id = $1"#,
            row.id.as_bytes(),
            row.tenant.as_bytes(),
            row.credential.as_bytes()
        ))
        .await?;
        let statements = integration::former_statements(&row.definition.filters)
            .map_err(|_| StoreError::Corrupt("filters of an integration"))?;
        let record = CredentialRecord::new(
            integration::username(&row.definition.name),
            Policy::Statements(statements.clone()),
        );
        let number = self
            .record_removal(row.tenant, row.credential, Some((statements, record)))
            .await?;
        self.renew_assignments(row.tenant).await?;
        Ok(number)
    }

    /// Deletes the integrations of a tenant, which has at most 1,000, and their credentials. Returns the ids of those.
    /// The caller tells the nodes and the workers.
    pub(crate) async fn delete_integrations(
        &mut self,
        tenant: TenantId,
    ) -> Result<Vec<CredentialId>, StoreError> {
        let ids = sqlx::query_scalar!(
            r#"with deleted as (delete from integrations where integration_id = any(array(
                    select integration_id from integrations where tenant_id = $1 order by integration_id for update))
                returning tenant_id, credential_id)
            delete from credentials where ctid = any(array(select
                (select c.ctid from credentials c where c.tenant_id = d.tenant_id and c.credential_id = d.credential_id)
                from deleted d))
            returning credential_id"#,
            tenant.as_bytes()
        );
        let ids = ids.fetch_all(&mut *self.sql).await?;
        ids.iter()
            .map(|id| id_bytes(id).map(CredentialId::from_bytes))
            .collect()
    }
}
