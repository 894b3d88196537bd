//! Changes of credentials, each recorded for the nodes.
//!
//! The transaction has locked the tenant, so nobody else changes its credentials meanwhile.

use std::collections::HashSet;

use tessera_domain::labels::Labels;
use tessera_domain::secrets::rotated;
use tessera_tenancy::{
    CertificateFingerprint, ChangeBody, CredentialId, CredentialRecord, DeviceUsername, KeyId,
    LimitCode, ObjectId, PasswordHash, Policy, Revision, ScramKeys, SecretDigest, Statements,
    TenantId, VariableSource, VariableValues,
};

use crate::convert::{id_bytes, signed, to_json, to_json_text};
use crate::credentials::{CredentialKeys, CredentialRow};
use crate::error::StoreError;
use crate::store::Tx;
use crate::tenants::ALLOW_ALL;

/// A new credential.
#[derive(Debug, Clone)]
pub struct CredentialNew {
    /// Random.
    pub id: CredentialId,
    /// Its name inside the tenant.
    pub username: DeviceUsername,
    /// What it may do.
    pub policy: Policy,
    /// Its first generated secret.
    pub secret: Option<SecretNew>,
    /// Its first password.
    pub password: Option<PasswordHash>,
    /// The client certificates that it accepts.
    pub certificates: Vec<CertificateFingerprint>,
    /// Its labels.
    pub labels: Labels,
}

/// A new secret.
#[derive(Debug, Clone, Copy)]
pub struct SecretNew {
    /// The public part.
    pub key_id: KeyId,
    /// The digest of the secret.
    pub digest: SecretDigest,
    /// For SCRAM-SHA-256.
    pub scram: Option<ScramKeys>,
}

/// What of a credential changes. What is `None` stays.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CredentialUpdate {
    /// What it may do.
    pub policy: Option<Policy>,
    /// Its passwords.
    pub passwords: Option<PasswordUpdate>,
    /// All client certificates that it accepts.
    pub certificates: Option<Vec<CertificateFingerprint>>,
    /// Ends its generated secrets.
    pub ends_secrets: bool,
    /// All its labels.
    pub labels: Option<Labels>,
}

impl CredentialUpdate {
    const fn concerns_nodes(&self) -> bool {
        self.policy.is_some()
            || self.labels.is_some()
            || self.passwords.is_some()
            || self.certificates.is_some()
            || self.ends_secrets
    }
}

/// How the passwords of a credential change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PasswordUpdate {
    /// Only this one is valid from now on.
    Replace(PasswordHash),
    /// None is valid any more.
    End,
}

/// What happens to the messages that the devices of a deleted credential left: retained ones, and those in
/// the queues of others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StoredMessages {
    /// They are delivered, but for those that its last policy denies.
    Kept,
    /// They are not delivered any more.
    Purged,
}

/// Why a credential was not created or changed.
#[derive(Debug, thiserror::Error)]
pub enum WriteCredentialError {
    /// Another of the tenant has the user name.
    #[error("the username is taken")]
    UsernameTaken,
    /// Another of the tenant accepts the certificate.
    #[error("the certificate {fingerprint} is taken")]
    CertificateTaken {
        /// Which one.
        fingerprint: CertificateFingerprint,
    },
    /// The tenant has the largest number that is allowed.
    #[error("the tenant may have {max} credentials")]
    TooMany {
        /// Its limit.
        max: u64,
    },
    /// The database failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl Tx {
    /// Creates a credential.
    pub async fn create_credential(
        &mut self,
        tenant: TenantId,
        new: &CredentialNew,
    ) -> Result<CredentialRow, WriteCredentialError> {
        let inserted = self.insert_credentials(tenant, std::slice::from_ref(new));
        if inserted.await?.is_empty() {
            return Err(WriteCredentialError::UsernameTaken);
        }
        self.count_credentials(tenant, 1).await?;
        if let Some(secret) = new.secret {
            self.add_secrets(tenant, &[(new.id, secret)]).await?;
        }
        if let Some(hash) = &new.password {
            self.add_passwords(tenant, &[(new.id, hash)]).await?;
        }
        if !new.certificates.is_empty() {
            self.set_certificates(tenant, new.id, &new.certificates)
                .await?;
        }
        Ok(only(self.announce_credentials(tenant, &[new.id]).await?)?)
    }

    /// Changes a credential.
    pub async fn update_credential(
        &mut self,
        tenant: TenantId,
        old: &CredentialRow,
        update: &CredentialUpdate,
    ) -> Result<CredentialRow, WriteCredentialError> {
        if let Some(policy) = &update.policy {
            self.set_policy(tenant, old.id, policy).await?;
        }
        match &update.passwords {
            Some(PasswordUpdate::Replace(hash)) => {
                self.add_passwords(tenant, &[(old.id, hash)]).await?;
                self.keep_passwords(tenant, old.id, 1).await?;
            }
            Some(PasswordUpdate::End) => self.keep_passwords(tenant, old.id, 0).await?,
            None => {}
        }
        if let Some(certificates) = &update.certificates {
            self.set_certificates(tenant, old.id, certificates).await?;
        }
        if update.ends_secrets {
            self.keep_secrets(tenant, old.id, &[]).await?;
        }
        let labels = update.labels.as_ref();
        self.touch_credential(tenant, old.id, labels).await?;
        let rows = if update.concerns_nodes() {
            self.announce_credentials(tenant, &[old.id]).await?
        } else {
            self.credentials_with_ids(tenant, &[old.id]).await?
        };
        Ok(only(rows)?)
    }

    /// Adds a secret to a credential, and removes those that are too many.
    pub async fn rotate_credential(
        &mut self,
        tenant: TenantId,
        old: &CredentialRow,
        new: &SecretNew,
    ) -> Result<CredentialRow, StoreError> {
        let kept = rotated(new.key_id, old.secrets.iter().map(|secret| secret.key_id));
        self.add_secrets(tenant, &[(old.id, *new)]).await?;
        self.keep_secrets(tenant, old.id, &kept).await?;
        self.touch_credential(tenant, old.id, None).await?;
        only(self.announce_credentials(tenant, &[old.id]).await?)
    }

    /// Removes one secret of a credential.
    pub async fn revoke_secret(
        &mut self,
        tenant: TenantId,
        old: &CredentialRow,
        key_id: KeyId,
    ) -> Result<CredentialRow, StoreError> {
        let all = old.secrets.iter().map(|secret| secret.key_id);
        let kept: Vec<KeyId> = all.filter(|other| *other != key_id).collect();
        self.keep_secrets(tenant, old.id, &kept).await?;
        self.touch_credential(tenant, old.id, None).await?;
        only(self.announce_credentials(tenant, &[old.id]).await?)
    }

    /// Deletes a credential.
    pub async fn delete_credential(
        &mut self,
        tenant: TenantId,
        old: &CredentialRow,
        messages: StoredMessages,
    ) -> Result<Revision, StoreError> {
        let id = old.id;
        self.run(sqlx::query!(
            "update tenants set credential_count = credential_count - 1 where tenant_id = $1",
            tenant.as_bytes()
        ))
        .await?;
        self.run(sqlx::query!(
            "delete from credentials where tenant_id = $1 and credential_id = $2",
            tenant.as_bytes(),
            id.as_bytes()
        ))
        .await?;
        self.record_removal(tenant, id, messages.judged_by(old))
            .await
    }

    /// Records for the nodes that a credential is deleted. `former` stays for ever, and so is in every later snapshot.
    pub(crate) async fn record_removal(
        &mut self,
        tenant: TenantId,
        id: CredentialId,
        former: Option<(Statements, CredentialRecord)>,
    ) -> Result<Revision, StoreError> {
        if let Some((statements, record)) = &former {
            self.run(sqlx::query!(
                r#"insert into former_credentials (tenant_id, credential_id, username, statements, labels)
                values ($1, $2, $3, $4, $5)"#,
                tenant.as_bytes(),
                id.as_bytes(),
                record.username.as_str(),
                to_json(statements)?,
                to_json(&record.labels)?
            ))
            .await?;
        }
        let former = former.map(|(_, record)| record);
        self.record(tenant, &ChangeBody::CredentialRemoved { id, former })
            .await
    }

    /// Those that were inserted.
    pub(crate) async fn insert_credentials(
        &mut self,
        tenant: TenantId,
        new: &[CredentialNew],
    ) -> Result<HashSet<CredentialId>, StoreError> {
        let ids: Vec<Vec<u8>> = new.iter().map(|one| one.id.as_bytes().to_vec()).collect();
        let usernames: Vec<String> = new.iter().map(|one| one.username.to_string()).collect();
        let policies: Result<Vec<_>, _> = new.iter().map(|one| columns_of(&one.policy)).collect();
        let (statements, shared): (Vec<_>, Vec<_>) = policies?.into_iter().unzip();
        let labels = new.iter().map(|one| to_json(&one.labels));
        let labels: Vec<serde_json::Value> = labels.collect::<Result<_, _>>()?;
        let inserted = sqlx::query_scalar!(
            r#"insert into credentials
                (tenant_id, credential_id, username, policy, statements, shared_policy_id, labels)
            select $1, new.id, new.username, $2, new.statements::jsonb, new.shared_policy_id, new.labels
            from unnest($3::bytea[], $4::text[], $5::text[], $6::bytea[], $7::jsonb[])
                as new (id, username, statements, shared_policy_id, labels)
            on conflict (tenant_id, username) do nothing returning credential_id"#,
            tenant.as_bytes(),
            ALLOW_ALL,
            &ids,
            &usernames,
            &statements as _,
            &shared as _,
            &labels
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let ids = inserted
            .iter()
            .map(|id| id_bytes(id).map(CredentialId::from_bytes));
        ids.collect()
    }

    /// Counts more credentials, up to the largest number that is allowed.
    pub(crate) async fn count_credentials(
        &mut self,
        tenant: TenantId,
        more: usize,
    ) -> Result<(), WriteCredentialError> {
        let max = self
            .quotas(tenant)
            .await?
            .effective()
            .at_most(LimitCode::Credentials);
        let statement = sqlx::query!(
            r#"update tenants set credential_count = credential_count + $2
            where tenant_id = $1 and credential_count + $2 <= $3"#,
            tenant.as_bytes(),
            i64::try_from(more).unwrap_or(i64::MAX),
            i64::try_from(max).unwrap_or(i64::MAX)
        );
        let counted = self.run(statement).await?;
        if counted == 0 {
            return Err(WriteCredentialError::TooMany { max });
        }
        Ok(())
    }

    pub(crate) async fn set_policy(
        &mut self,
        tenant: TenantId,
        id: CredentialId,
        policy: &Policy,
    ) -> Result<(), StoreError> {
        let (statements, shared) = columns_of(policy)?;
        self.run(sqlx::query!(
            r#"update credentials set statements = $3::text::jsonb, shared_policy_id = $4
            where tenant_id = $1 and credential_id = $2"#,
            tenant.as_bytes(),
            id.as_bytes(),
            statements,
            shared
        ))
        .await?;
        Ok(())
    }

    /// Gives a credential that was changed its next revision, and these labels if there are any.
    pub(crate) async fn touch_credential(
        &mut self,
        tenant: TenantId,
        id: CredentialId,
        labels: Option<&Labels>,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"update credentials
            set revision = nextval('resource_revisions'), updated_at = now(), labels = coalesce($3, labels)
            where tenant_id = $1 and credential_id = $2"#,
            tenant.as_bytes(),
            id.as_bytes(),
            labels.map(to_json).transpose()?
        ))
        .await?;
        Ok(())
    }

    /// Records credentials that this transaction wrote, as they are now. At least one.
    pub(crate) async fn announce_credentials(
        &mut self,
        tenant: TenantId,
        ids: &[CredentialId],
    ) -> Result<Vec<CredentialRow>, StoreError> {
        let ids = ids.iter().map(|id| id.as_bytes().to_vec()).collect();
        let keys = CredentialKeys::of_tenant(tenant, ids);
        let rows = self.credentials_at(&keys).await?;
        let mut rows: Vec<CredentialRow> = rows.into_iter().map(|(_, row)| row).collect();
        for row in &mut rows {
            row.has_pushed_labels = !row.labels.is_empty();
        }
        let pushed_labels = Vec::from_iter(rows.iter().map(|row| row.has_pushed_labels));
        let changes = rows.iter().map(|row| ChangeBody::Credential {
            id: row.id,
            record: row.record(),
        });
        let first = self
            .record_all(tenant, &changes.collect::<Vec<_>>())
            .await?;
        for (number, row) in (first.0..).zip(&mut rows) {
            row.config_revision = Revision(number);
        }
        self.run(sqlx::query!(
            r#"update credentials c set config_revision = $3 + written.place - 1, pushed_labels = written.pushed_labels
            from unnest($1::bytea[], $2::bytea[], $4::boolean[])
                with ordinality as written (tenant_id, credential_id, pushed_labels, place)
            where c.tenant_id = written.tenant_id and c.credential_id = written.credential_id"#,
            &keys.tenants,
            &keys.credentials,
            signed(first.0)?,
            &pushed_labels
        ))
        .await?;
        Ok(rows)
    }
}

impl StoredMessages {
    /// The statements by which nodes decide on the messages of a deleted credential, and the record that has them;
    /// `None` if all may be delivered.
    fn judged_by(self, old: &CredentialRow) -> Option<(Statements, CredentialRecord)> {
        let statements = match (self, old.resolved_policy()) {
            (Self::Purged, _) | (Self::Kept, Policy::Shared(_)) => Statements::default(),
            (Self::Kept, _) if old.revision == 1 => return None,
            (Self::Kept, Policy::AllowAll) => return None,
            (Self::Kept, Policy::Statements(statements)) => statements,
        };
        let policy = Policy::Statements(statements.clone());
        let record = CredentialRecord {
            labels: VariableValues::of_labels(&old.labels).used_by(&policy, VariableSource::Label),
            ..CredentialRecord::new(old.username.clone(), policy)
        };
        Some((statements, record))
    }
}

/// The one credential that this transaction has written.
fn only(mut rows: Vec<CredentialRow>) -> Result<CredentialRow, StoreError> {
    let missing = StoreError::Corrupt("credential that this transaction wrote");
    rows.pop().ok_or(missing)
}

/// A policy in its two columns: the statements of its own as JSON, and the id of the shared one. Both are null if it allows
/// everything.
pub(crate) fn columns_of(policy: &Policy) -> Result<(Option<String>, Option<Vec<u8>>), StoreError> {
    let shared = |id: &ObjectId| id.as_bytes().to_vec();
    Ok(match policy {
        Policy::AllowAll => (None, None),
        Policy::Statements(statements) => (Some(to_json_text(statements)?), None),
        Policy::Shared(id) => (None, Some(shared(id))),
    })
}
