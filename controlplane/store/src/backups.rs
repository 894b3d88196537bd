//! Reads the configuration of a tenant for a backup.

use std::collections::BTreeMap;

use tessera_domain::backup::{
    CREDENTIALS_PER_PAGE, CredentialPage, CredentialsAfter, DeletedCredential, Moment, SavedApiKey,
    SavedCredential, SavedIntegration, SavedTenant, SmallConfig,
};
use tessera_domain::template::without_target;
use tessera_domain::{KeyOwner, Scopes};
use tessera_tenancy::integration::manager_of;
use tessera_tenancy::{CredentialId, TenantId, TenantObject};

use crate::api_keys::{API_KEYS_MAX, ApiKeyRow};
use crate::convert::{from_json, id_bytes, parsed};
use crate::credentials::CredentialRow;
use crate::error::StoreError;
use crate::store::{Store, Tx, View};
use crate::tenants::TenantRef;

impl Store {
    /// A tenant at one moment, without its credentials.
    pub async fn saved_tenant(&self, id: TenantId) -> Result<Option<SavedTenant>, StoreError> {
        let mut tx = self.begin_at_one_moment(View::Tenant(id)).await?;
        let saved = tx.saved_tenant(id).await?;
        tx.commit().await?;
        Ok(saved)
    }

    /// A page of a tenant's credentials at one moment.
    pub async fn saved_credentials(
        &self,
        tenant: TenantId,
        after: &CredentialsAfter,
    ) -> Result<CredentialPage, StoreError> {
        let mut tx = self.begin_at_one_moment(View::Tenant(tenant)).await?;
        let page = tx.saved_credentials(tenant, after).await?;
        tx.commit().await?;
        Ok(page)
    }

    /// Whole tenants at one moment, in their order. `None`: that one does not exist, is being restored, or its credentials fill a page.
    pub async fn saved_small_configs(
        &self,
        ids: &[TenantId],
    ) -> Result<Vec<Option<SmallConfig>>, StoreError> {
        let mut tx = self.begin_at_one_moment(View::Platform).await?;
        // Planning these statements costs more than running them.
        tx.plan_for_any_values().await?;
        tx.prefer_index_scans().await?;
        let (restores, mut configs) = (tx.restores(ids).await?, Vec::new());
        for id in ids {
            configs.push(match restores.get(id) {
                Some(row) if !row.is_finished() => None,
                Some(_) | None => tx.saved_small_config(*id).await?,
            });
        }
        tx.commit().await?;
        Ok(configs)
    }
}

impl Tx {
    async fn saved_small_config(
        &mut self,
        id: TenantId,
    ) -> Result<Option<SmallConfig>, StoreError> {
        self.set_view(View::Tenant(id)).await?;
        let pages = [
            self.saved_credentials(id, &CredentialsAfter::Live(None))
                .await?,
            self.saved_credentials(id, &CredentialsAfter::Deleted(None))
                .await?,
        ];
        if pages
            .iter()
            .any(|page| page.count() >= CREDENTIALS_PER_PAGE as usize)
        {
            return Ok(None);
        }
        let tenant = self.saved_tenant(id).await?;
        Ok(tenant.map(|tenant| SmallConfig { tenant, pages }))
    }

    pub(crate) async fn saved_tenant(
        &mut self,
        id: TenantId,
    ) -> Result<Option<SavedTenant>, StoreError> {
        let Some(tenant) = self.tenant(&TenantRef::Id(id)).await? else {
            return Ok(None);
        };
        let (quotas, objects) = (self.quotas(id).await?, self.all_objects(id).await?);
        let api_keys = self
            .api_keys(KeyOwner::Tenant(id), None, API_KEYS_MAX)
            .await?;
        let copies = Vec::from_iter(objects.iter().filter(|row| row.is_copy).map(|row| row.id));
        let mut saved = SavedTenant {
            id,
            slug: tenant.slug,
            status: tenant.status,
            plan: tenant.plan,
            plan_version: quotas.plan_version,
            plan_limits: quotas.granted,
            overrides: quotas.overrides,
            caps: quotas.caps,
            suspended_by_owner: tenant.suspended_by_owner,
            organization: tenant.organization,
            labels: tenant.labels,
            settings: tenant.settings,
            deletion_protection: tenant.deletion_protection,
            objects: objects
                .into_iter()
                .map(|row| (row.id, saved_object(row.object)))
                .collect(),
            sealed_objects: BTreeMap::new(),
            api_keys: api_keys.into_iter().map(saved_api_key).collect(),
            template: None,
        };
        if let Some(template) = tenant.template {
            saved.withhold_copies((template.id, template.name), &copies);
        }
        self.seal_saved_objects(&mut saved)?;
        Ok(Some(saved))
    }

    async fn saved_credentials(
        &mut self,
        tenant: TenantId,
        after: &CredentialsAfter,
    ) -> Result<CredentialPage, StoreError> {
        Ok(match after {
            CredentialsAfter::Live(after) => {
                let after = after.as_ref().map_or("", |name| name.as_str());
                let rows = self
                    .credentials(tenant, after, CREDENTIALS_PER_PAGE)
                    .await?;
                let mut page: Vec<SavedCredential> = rows.iter().map(saved_credential).collect();
                self.attach_integrations(&mut page).await?;
                CredentialPage::Live(page)
            }
            CredentialsAfter::Deleted(after) => {
                CredentialPage::Deleted(self.deleted_credentials(tenant, *after).await?)
            }
        })
    }

    /// Gives each managed credential its integration in place of its login, which a restore generates anew.
    async fn attach_integrations(
        &mut self,
        page: &mut [SavedCredential],
    ) -> Result<(), StoreError> {
        let ids = page
            .iter()
            .filter_map(|one| Some(manager_of(&one.record)?.as_bytes().to_vec()));
        let ids: Vec<Vec<u8>> = ids.collect();
        for row in self.integrations_at(&ids).await? {
            if let Some(managed) = page.iter_mut().find(|one| one.id == row.credential) {
                managed.record.secrets.clear();
                managed.secrets_created_at.clear();
                managed.integration = Some(SavedIntegration {
                    id: row.id,
                    is_copy: row.template.is_some(),
                    definition: match row.template {
                        Some(_) => without_target(row.definition),
                        None => row.definition,
                    },
                });
            }
        }
        Ok(())
    }

    pub(crate) async fn deleted_credentials(
        &mut self,
        tenant: TenantId,
        after: Option<CredentialId>,
    ) -> Result<Vec<DeletedCredential>, StoreError> {
        let rows = sqlx::query!(
            r#"select credential_id, username, statements, labels from former_credentials
            where tenant_id = $1 and credential_id > $2 order by credential_id limit $3"#,
            tenant.as_bytes(),
            after.as_ref().map_or(&[][..], |id| &id.as_bytes()[..]),
            i64::from(CREDENTIALS_PER_PAGE)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| {
                Ok(DeletedCredential {
                    id: CredentialId::from_bytes(id_bytes(&row.credential_id)?),
                    username: parsed(&row.username, "user name")?,
                    statements: from_json(row.statements, "policy")?,
                    labels: from_json(row.labels, "labels")?,
                })
            })
            .collect()
    }
}

/// The former secret of a webhook is left out: it expires soon, and not every node could read it after a restore.
fn saved_object(mut object: TenantObject) -> TenantObject {
    if let Some(secret) = object.webhook_secret_mut() {
        *secret = secret.without_former();
    }
    object
}

fn saved_api_key(row: ApiKeyRow) -> SavedApiKey {
    SavedApiKey {
        id: row.id,
        name: row.name,
        role: row.terms.role.as_str().to_owned(),
        key_id: row.key_id,
        digest: row.digest,
        created_at: Moment(row.created_at),
        scopes: row.terms.scopes.map(Scopes::names),
        expires_at: row.terms.expires_at.map(Moment),
        created_by: row.created_by.map(|actor| actor.to_string()),
        last_used_at: row.last_used_at.map(Moment),
    }
}

fn saved_credential(row: &CredentialRow) -> SavedCredential {
    let (secrets, mut record) = (row.secrets.iter(), row.record());
    // They stand beside the record, where every release reads them.
    record.labels.clear();
    SavedCredential {
        id: row.id,
        record,
        created_at: Moment(row.created_at),
        secrets_created_at: secrets.map(|secret| Moment(secret.created_at)).collect(),
        labels: row.labels.clone(),
        integration: None,
    }
}
