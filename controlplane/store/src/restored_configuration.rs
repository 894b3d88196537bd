//! Replaces the configuration of a locked tenant with that of a backup.

use tessera_domain::PLANS;
use tessera_domain::backup::{
    CREDENTIALS_PER_PAGE, CredentialPage, DeletedCredential, SavedApiKey, SavedCredential,
    SavedTenant,
};
use tessera_tenancy::{ChangeBody, CredentialId, CredentialRecord, Policy, TenantId};

use crate::convert::to_json;
use crate::credential_writes::{CredentialNew, SecretNew, WriteCredentialError};
use crate::credentials::CredentialKeys;
use crate::error::StoreError;
use crate::objects::CreateObjectError;
use crate::store::Tx;
use crate::tenants::{TenantRow, TenantUpdate};

impl Tx {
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
