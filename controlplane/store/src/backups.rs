//! Reads the configuration of a tenant for a backup, and replaces it with that of one.
//!
//! Whoever replaces it has locked the tenant.

use std::collections::BTreeMap;

use tessera_domain::PLANS;
use tessera_domain::backup::{
    CREDENTIALS_PER_PAGE, CredentialPage, CredentialsAfter, DeletedCredential, Moment, SavedApiKey,
    SavedCredential, SavedIntegration, SavedTenant, SmallConfig,
};
use tessera_domain::template::without_target;
use tessera_domain::{KeyOwner, Scopes};
use tessera_tenancy::integration::manager_of;
use tessera_tenancy::{ChangeBody, CredentialId, CredentialRecord, Policy, TenantId, TenantObject};

use crate::api_keys::{API_KEYS_MAX, ApiKeyRow};
use crate::convert::{from_json, id_bytes, parsed, to_json};
use crate::credential_writes::{CredentialNew, SecretNew, WriteCredentialError};
use crate::credentials::{CredentialKeys, CredentialRow};
use crate::error::StoreError;
use crate::objects::CreateObjectError;
use crate::store::{Store, Tx, View};
use crate::tenants::{TenantRef, TenantRow, TenantUpdate};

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

    /// Deletes a tenant's API keys and integrations, and some of its stored answers and credentials. Returns whether there are more.
    pub async fn clear_credentials(&mut self, tenant: TenantId) -> Result<bool, StoreError> {
        self.prefer_index_scans().await?;
        self.run(sqlx::query!(
            "delete from api_keys where tenant_id = $1",
            tenant.as_bytes()
        ))
        .await?;
        // A stored answer would tell of a write that the restore undoes.
        if self.delete_some_answers(tenant).await? > 0 {
            return Ok(true);
        }
        let managed = self.delete_integrations(tenant).await?;
        if !managed.is_empty() {
            self.record_all(tenant, &removals_of(managed)).await?;
            return Ok(true);
        }
        // Nodes judge stored messages by these records, so they must learn that they are gone.
        let former = self
            .delete_some_former_credentials(tenant, CREDENTIALS_PER_PAGE)
            .await?;
        if !former.is_empty() {
            self.record_all(tenant, &removals_of(former)).await?;
            return Ok(true);
        }
        let deleted = self
            .delete_some_credentials(tenant, CREDENTIALS_PER_PAGE)
            .await?;
        let changes = removals_of(deleted);
        if changes.is_empty() {
            return Ok(false);
        }
        self.add_to_credential_count(tenant, -count(&changes))
            .await?;
        self.record_all(tenant, &changes).await?;
        Ok(true)
    }

    /// Gives a tenant that was [cleared](Self::clear_credentials) all that a backup has of it but its credentials. Its
    /// status, its plan and its organization stay, and so do its caps, its owner's suspension and its protection against deletion.
    pub async fn set_saved_tenant(
        &mut self,
        old: &TenantRow,
        saved: &SavedTenant,
    ) -> Result<(), CreateObjectError> {
        self.add_api_keys(old.id, &saved.api_keys).await?;
        let update = TenantUpdate {
            status: old.status,
            plan: old.plan.clone(),
            labels: saved.labels.clone(),
            settings: saved.settings.clone(),
            deletion_protection: old.deletion_protection || saved.deletion_protection,
        };
        let tenant = self.update_tenant(old, &update).await?;
        self.set_overrides(&tenant, &saved.overrides).await?;
        self.set_saved_objects(old.id, saved).await
    }

    /// Custom domains stay, because DNS still leads devices to them. A tenant without any gets those of the backup that are free.
    async fn set_saved_objects(
        &mut self,
        tenant: TenantId,
        saved: &SavedTenant,
    ) -> Result<(), CreateObjectError> {
        let mut has_domains = false;
        for row in self.all_objects(tenant).await? {
            if row.object.is_custom_domain() {
                has_domains = true;
            } else {
                self.delete_object(tenant, row.id).await?;
            }
        }
        for (id, object) in &saved.objects {
            if has_domains && object.is_custom_domain() {
                continue;
            }
            match self.create_object(tenant, *id, object).await {
                Ok(_) | Err(CreateObjectError::DomainTaken) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Gives a tenant that this transaction has created on a backup's plan also its version, if that grants the same here.
    pub async fn set_saved_plan_version(
        &mut self,
        tenant: TenantId,
        saved: &SavedTenant,
    ) -> Result<(), StoreError> {
        let versions = self
            .plan_versions(&saved.plan, saved.plan_version, 1)
            .await?;
        // An upgrade may have raised the limits of that version since the backup.
        let built_in = PLANS.iter().find(|plan| plan.slug == saved.plan.as_str());
        let raised = built_in.map(|plan| plan.raise(&saved.plan_limits));
        let is_same = |limits| limits == &saved.plan_limits || Some(limits) == raised.as_ref();
        if let Some(same) = versions.iter().find(|plan| is_same(&plan.limits)) {
            self.set_plan_version(tenant, same.version).await?;
        }
        Ok(())
    }

    /// Adds the credentials of a page that the tenant does not have yet, whatever its limits are.
    pub async fn add_saved_credentials(
        &mut self,
        tenant: TenantId,
        page: &CredentialPage,
    ) -> Result<(), WriteCredentialError> {
        match page {
            CredentialPage::Live(page) => self.add_live_credentials(tenant, page).await,
            CredentialPage::Deleted(page) => Ok(self.add_deleted_credentials(tenant, page).await?),
        }
    }

    /// A connection keeps the plan that checks a foreign key. If it has made that plan while `credentials` was small, each
    /// new secret would scan the table, until the statistics catch up.
    pub(crate) async fn plan_for_many_credentials(&mut self) -> Result<(), StoreError> {
        self.prefer_index_scans().await?;
        sqlx::Executor::execute(&mut *self.sql, "set local enable_sort = off; discard plans")
            .await?;
        Ok(())
    }

    async fn add_live_credentials(
        &mut self,
        tenant: TenantId,
        page: &[SavedCredential],
    ) -> Result<(), WriteCredentialError> {
        self.plan_for_many_credentials().await?;
        // A managed credential is created with its integration.
        let unmanaged = page.iter().filter(|one| one.integration.is_none());
        let new: Vec<CredentialNew> = unmanaged.map(without_proofs).collect();
        let inserted = self.insert_credentials(tenant, &new).await?;
        let page = page.iter().filter(|one| inserted.contains(&one.id));
        let page: Vec<&SavedCredential> = page.collect();
        if page.is_empty() {
            return Ok(());
        }
        self.add_to_credential_count(tenant, count(&page)).await?;
        self.add_saved_proofs(tenant, &page).await?;
        self.set_creation_times(tenant, &page).await?;
        let ids: Vec<CredentialId> = page.iter().map(|one| one.id).collect();
        self.announce_credentials(tenant, &ids).await?;
        Ok(())
    }

    /// The oldest secrets and passwords are added first, so that they keep their order.
    async fn add_saved_proofs(
        &mut self,
        tenant: TenantId,
        page: &[&SavedCredential],
    ) -> Result<(), WriteCredentialError> {
        for at in (0..CredentialRecord::SECRETS_MAX).rev() {
            let secrets = page.iter().filter_map(|one| {
                let secret = one.record.secrets.get(at)?;
                let (key_id, digest, scram) = (secret.key_id, secret.digest, secret.scram);
                Some((
                    one.id,
                    SecretNew {
                        key_id,
                        digest,
                        scram,
                    },
                ))
            });
            let secrets: Vec<_> = secrets.collect();
            self.add_secrets(tenant, &secrets).await?;
        }
        for at in (0..CredentialRecord::PASSWORDS_MAX).rev() {
            let passwords = page.iter();
            let passwords =
                passwords.filter_map(|one| Some((one.id, one.record.passwords.get(at)?)));
            let passwords: Vec<_> = passwords.collect();
            self.add_passwords(tenant, &passwords).await?;
        }
        for one in page {
            if !one.record.certificates.is_empty() {
                self.set_certificates(tenant, one.id, &one.record.certificates)
                    .await?;
            }
        }
        Ok(())
    }

    async fn set_creation_times(
        &mut self,
        tenant: TenantId,
        page: &[&SavedCredential],
    ) -> Result<(), StoreError> {
        let ids = page.iter().map(|one| one.id.as_bytes().to_vec()).collect();
        let keys = CredentialKeys::of_tenant(tenant, ids);
        let times: Vec<_> = page.iter().map(|one| one.created_at.0).collect();
        let (mut key_ids, mut secret_times) = (Vec::new(), Vec::new());
        for one in page {
            for (secret, time) in one.record.secrets.iter().zip(&one.secrets_created_at) {
                key_ids.push(secret.key_id.to_string());
                secret_times.push(time.0);
            }
        }
        self.run(sqlx::query!(
            r#"with of_secrets as (
                update credential_secrets s set created_at = saved.created_at
                from unnest($4::text[], $5::timestamptz[]) as saved (key_id, created_at)
                where s.key_id = saved.key_id)
            update credentials c set created_at = saved.created_at
            from unnest($1::bytea[], $2::bytea[], $3::timestamptz[]) as saved (tenant_id, credential_id, created_at)
            where c.tenant_id = saved.tenant_id and c.credential_id = saved.credential_id"#,
            &keys.tenants,
            &keys.credentials,
            &times,
            &key_ids,
            &secret_times
        ))
        .await?;
        Ok(())
    }

    /// A credential that was deleted while the backup was made may be in two pages. Then it exists.
    pub(crate) async fn add_deleted_credentials(
        &mut self,
        tenant: TenantId,
        page: &[DeletedCredential],
    ) -> Result<(), StoreError> {
        let ids: Vec<Vec<u8>> = page.iter().map(|one| one.id.as_bytes().to_vec()).collect();
        let usernames: Vec<String> = page.iter().map(|one| one.username.to_string()).collect();
        let statements = page.iter().map(|one| to_json(&one.statements));
        let statements: Vec<serde_json::Value> = statements.collect::<Result<_, _>>()?;
        let labels = page.iter().map(|one| to_json(&one.labels));
        let labels: Vec<serde_json::Value> = labels.collect::<Result<_, _>>()?;
        let inserted = sqlx::query_scalar!(
            r#"insert into former_credentials (tenant_id, credential_id, username, statements, labels)
            select $1, saved.id, saved.username, saved.statements, saved.labels
            from unnest($2::bytea[], $3::text[], $4::jsonb[], $5::jsonb[]) as saved (id, username, statements, labels)
            where (select true from credentials c where c.tenant_id = $1 and c.credential_id = saved.id) is null
            on conflict do nothing returning credential_id"#,
            tenant.as_bytes(),
            &ids,
            &usernames,
            &statements,
            &labels
        );
        let inserted = inserted.fetch_all(&mut *self.sql).await?;
        let is_inserted =
            |one: &&DeletedCredential| inserted.iter().any(|id| id == one.id.as_bytes());
        let changes: Vec<_> = page.iter().filter(is_inserted).map(removal_of).collect();
        if !changes.is_empty() {
            self.record_all(tenant, &changes).await?;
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

    pub(crate) async fn add_api_keys(
        &mut self,
        tenant: TenantId,
        keys: &[SavedApiKey],
    ) -> Result<(), StoreError> {
        let ids: Vec<Vec<u8>> = keys.iter().map(|key| key.id.as_bytes().to_vec()).collect();
        self.run(sqlx::query!(
            r#"insert into api_keys
                (api_key_id, tenant_id, name, role, key_id, digest, created_at, scopes, expires_at, created_by, last_used_at)
            select id, $1, name, role, key_id, decode(digest, 'hex'), created_at, scopes, expires_at, created_by, last_used_at
            from rows from (unnest($2::bytea[]), jsonb_to_recordset($3)
                as (name text, role text, key_id text, digest text, created_at timestamptz,
                    scopes text[], expires_at timestamptz, created_by text, last_used_at timestamptz))
                as saved (id, name, role, key_id, digest, created_at, scopes, expires_at, created_by, last_used_at)"#,
            tenant.as_bytes(),
            &ids,
            to_json(&keys)?
        ))
        .await?;
        Ok(())
    }

    async fn add_to_credential_count(
        &mut self,
        tenant: TenantId,
        more: i64,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update tenants set credential_count = credential_count + $2 where tenant_id = $1",
            tenant.as_bytes(),
            more
        ))
        .await?;
        Ok(())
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

fn without_proofs(saved: &SavedCredential) -> CredentialNew {
    CredentialNew {
        id: saved.id,
        username: saved.record.username.clone(),
        policy: saved.record.policy.clone(),
        labels: saved.labels.clone(),
        secret: None,
        password: None,
        certificates: Vec::new(),
    }
}

fn removal_of(deleted: &DeletedCredential) -> ChangeBody {
    let policy = Policy::Statements(deleted.statements.clone());
    ChangeBody::CredentialRemoved {
        id: deleted.id,
        former: Some(CredentialRecord {
            labels: deleted.labels.clone(),
            ..CredentialRecord::new(deleted.username.clone(), policy)
        }),
    }
}

fn count<T>(items: &[T]) -> i64 {
    i64::try_from(items.len()).unwrap_or(i64::MAX)
}

/// The changes that remove credentials from the nodes, and leave no record of them.
fn removals_of(ids: Vec<CredentialId>) -> Vec<ChangeBody> {
    let removal = |id| ChangeBody::CredentialRemoved { id, former: None };
    ids.into_iter().map(removal).collect()
}
