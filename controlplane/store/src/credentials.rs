//! Credentials as they are stored: what lets their devices in, and what these may do.

use serde::{Deserialize, Deserializer};
use tessera_domain::labels::{self, Labels};
use tessera_tenancy::object::SharedPolicy;
use tessera_tenancy::{
    CertificateFingerprint, CredentialId, CredentialRecord, CredentialSecret, DeviceUsername,
    KeyId, ObjectId, PasswordHash, Policy, Revision, ScramKeys, SecretDigest, TenantId,
    TenantObject,
};
use time::{OffsetDateTime, UtcOffset};

use crate::convert::{from_json, id_bytes, parsed, revision, unsigned};
use crate::error::StoreError;
use crate::store::Tx;
use crate::tenants::ALLOW_ALL;

/// A credential with all that lets its devices in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CredentialRow {
    /// Its id.
    pub id: CredentialId,
    /// Its name inside the tenant.
    pub username: DeviceUsername,
    /// What it may do.
    pub policy: Policy,
    /// The shared policy that `policy` names.
    pub shared_policy: Option<SharedPolicy>,
    /// Its live secrets, the newest first.
    pub secrets: Vec<SecretRow>,
    /// Its passwords, the newest first.
    pub passwords: Vec<PasswordRow>,
    /// The client certificates that it accepts.
    pub certificates: Vec<CertificateRow>,
    /// Its labels.
    pub labels: Labels,
    /// Whether it has labels, and its last record for the nodes had them.
    pub has_pushed_labels: bool,
    /// Whether an integration manages it.
    pub integration: bool,
    /// When it was last used, as far as nodes have reported it.
    pub last_used_at: Option<OffsetDateTime>,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// The configuration revision of its last change.
    pub config_revision: Revision,
    /// When it was created.
    pub created_at: OffsetDateTime,
    /// When it was last changed.
    pub updated_at: OffsetDateTime,
}

/// A live secret.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct SecretRow {
    /// The public part.
    pub key_id: KeyId,
    /// The digest of the secret.
    pub digest: SecretDigest,
    /// For SCRAM-SHA-256.
    pub scram: Option<ScramKeys>,
    /// When it was generated.
    #[serde(deserialize_with = "utc")]
    pub created_at: OffsetDateTime,
}

/// A password that was chosen or imported.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct PasswordRow {
    /// Its hash.
    pub hash: PasswordHash,
    /// When it was set.
    #[serde(deserialize_with = "utc")]
    pub created_at: OffsetDateTime,
}

/// A client certificate that is accepted.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct CertificateRow {
    /// SHA-256 of it.
    pub fingerprint: CertificateFingerprint,
    /// When it was added.
    #[serde(deserialize_with = "utc")]
    pub created_at: OffsetDateTime,
}

/// How a caller names a credential of a tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CredentialRef {
    /// By id.
    Id(CredentialId),
    /// By user name.
    Username(DeviceUsername),
}

/// Which credentials a statement is about: the tenant and the id of each.
///
/// A join takes both from here. With `tenant_id = $1`, PostgreSQL may scan the whole tenant, because it plans for one
/// of average size.
#[derive(Debug, Default)]
pub(crate) struct CredentialKeys {
    pub(crate) tenants: Vec<Vec<u8>>,
    pub(crate) credentials: Vec<Vec<u8>>,
}

struct Row {
    tenant_id: Vec<u8>,
    credential_id: Vec<u8>,
    username: String,
    policy: String,
    statements: Option<serde_json::Value>,
    shared_policy_id: Option<Vec<u8>>,
    shared_policy: Option<serde_json::Value>,
    secrets: serde_json::Value,
    passwords: serde_json::Value,
    certificates: serde_json::Value,
    labels: serde_json::Value,
    pushed_labels: bool,
    integration: bool,
    last_used_at: Option<OffsetDateTime>,
    revision: i64,
    config_revision: i64,
    created_at: OffsetDateTime,
    updated_at: OffsetDateTime,
}

impl Tx {
    /// The credential of `tenant` that `reference` names, unless an integration manages it.
    pub async fn credential(
        &mut self,
        tenant: TenantId,
        reference: &CredentialRef,
    ) -> Result<Option<CredentialRow>, StoreError> {
        // One statement with `or` could be planned as a scan of all credentials of the tenant.
        let found = match reference {
            CredentialRef::Id(id) => Some(id.as_bytes().to_vec()),
            CredentialRef::Username(username) => {
                let found = sqlx::query_scalar!(
                    "select credential_id from credentials where tenant_id = $1 and username = $2",
                    tenant.as_bytes(),
                    username.as_str()
                );
                found.fetch_optional(&mut *self.sql).await?
            }
        };
        let keys = CredentialKeys::of_tenant(tenant, found.into_iter().collect());
        let found = self.credentials_at(&keys).await?.pop().map(|(_, row)| row);
        Ok(found.filter(|row| !row.integration))
    }

    /// At most `limit` credentials of `tenant` whose user name comes after `after`, by user name.
    pub async fn credentials(
        &mut self,
        tenant: TenantId,
        after: &str,
        limit: u32,
    ) -> Result<Vec<CredentialRow>, StoreError> {
        let found = sqlx::query_scalar!(
            r#"select credential_id from credentials where tenant_id = $1 and username > $2
            order by username limit $3"#,
            tenant.as_bytes(),
            after,
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let keys = CredentialKeys::of_tenant(tenant, found);
        let rows = self.credentials_at(&keys).await?;
        Ok(rows.into_iter().map(|(_, row)| row).collect())
    }

    /// Whether any credential of `tenant` has statements of its own, except those of integrations.
    pub async fn has_own_policy(&mut self, tenant: TenantId) -> Result<bool, StoreError> {
        self.prefer_index_scans().await?;
        // The test of query plans knows a bounded statement by its `limit $`.
        let found = sqlx::query_scalar!(
            "select tenant_id from credentials where tenant_id = $1 and statements is not null and not integration limit $2",
            tenant.as_bytes(),
            1_i64
        );
        Ok(found.fetch_optional(&mut *self.sql).await?.is_some())
    }

    /// The credentials of `tenant` with these ids, in their order, as far as they exist.
    pub async fn credentials_with_ids(
        &mut self,
        tenant: TenantId,
        ids: &[CredentialId],
    ) -> Result<Vec<CredentialRow>, StoreError> {
        let ids = ids.iter().map(|id| id.as_bytes().to_vec()).collect();
        let keys = CredentialKeys::of_tenant(tenant, ids);
        let rows = self.credentials_at(&keys).await?;
        Ok(rows.into_iter().map(|(_, row)| row).collect())
    }

    /// The credentials with these keys, in their order.
    pub(crate) async fn credentials_at(
        &mut self,
        keys: &CredentialKeys,
    ) -> Result<Vec<(TenantId, CredentialRow)>, StoreError> {
        if keys.credentials.is_empty() {
            return Ok(Vec::new());
        }
        let rows = sqlx::query_as!(
            Row,
            r#"select c.tenant_id, c.credential_id, c.username, c.policy, c.statements, c.shared_policy_id,
                (select o.body from tenant_objects o
                    where o.tenant_id = c.tenant_id and o.object_id = c.shared_policy_id) as shared_policy,
                (select coalesce(jsonb_agg(jsonb_build_object('key_id', s.key_id,
                        'digest', encode(s.digest, 'hex'), 'scram', s.scram, 'created_at', s.created_at)
                        order by s.generation desc), '[]') from credential_secrets s
                    where s.tenant_id = c.tenant_id and s.credential_id = c.credential_id) as "secrets!",
                (select coalesce(jsonb_agg(jsonb_build_object('hash', p.hash, 'created_at', p.created_at)
                        order by p.generation desc), '[]') from credential_passwords p
                    where p.tenant_id = c.tenant_id and p.credential_id = c.credential_id) as "passwords!",
                (select coalesce(jsonb_agg(jsonb_build_object('fingerprint', encode(f.fingerprint, 'hex'),
                        'created_at', f.created_at) order by f.fingerprint), '[]') from credential_certificates f
                    where f.tenant_id = c.tenant_id and f.credential_id = c.credential_id) as "certificates!",
                c.labels, c.pushed_labels, c.integration, c.last_used_at,
                c.revision, c.config_revision, c.created_at, c.updated_at
            from unnest($1::bytea[], $2::bytea[]) with ordinality as asked (tenant_id, credential_id, place)
            join credentials c on c.tenant_id = asked.tenant_id and c.credential_id = asked.credential_id
            order by asked.place"#,
            &keys.tenants,
            &keys.credentials
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| {
                let tenant = TenantId::from_bytes(id_bytes(&row.tenant_id)?);
                Ok((tenant, row.try_into()?))
            })
            .collect()
    }
}

impl CredentialKeys {
    pub(crate) fn of_tenant(tenant: TenantId, credentials: Vec<Vec<u8>>) -> Self {
        Self {
            tenants: vec![tenant.as_bytes().to_vec(); credentials.len()],
            credentials,
        }
    }
}

impl CredentialRow {
    /// The record that nodes get.
    pub fn record(&self) -> CredentialRecord {
        let secrets = self.secrets.iter().map(|secret| CredentialSecret {
            key_id: secret.key_id,
            digest: secret.digest,
            scram: secret.scram,
        });
        let passwords = self.passwords.iter();
        let certificates = self.certificates.iter();
        CredentialRecord {
            secrets: secrets.collect(),
            passwords: passwords.map(|password| password.hash.clone()).collect(),
            certificates: certificates.map(|one| one.fingerprint).collect(),
            integration: self.integration,
            labels: match self.has_pushed_labels {
                true => labels::for_nodes(&self.labels),
                false => Labels::new(),
            },
            ..CredentialRecord::new(self.username.clone(), self.policy.clone())
        }
    }

    /// What it may do, with the statements of its shared policy in their place.
    pub fn resolved_policy(&self) -> Policy {
        let shared = self.shared_policy.as_ref();
        self.policy
            .resolved(|_| shared.map(|policy| policy.statements.clone()))
    }
}

/// A policy as it is stored: its statements, the id of a shared one, or neither beside the name of the one that allows
/// everything.
fn policy_of(
    name: &str,
    statements: Option<serde_json::Value>,
    shared: Option<&[u8]>,
) -> Result<Policy, StoreError> {
    match (statements, shared) {
        (Some(statements), _) => from_json(statements, "policy").map(Policy::Statements),
        (None, Some(id)) => Ok(Policy::Shared(ObjectId::from_bytes(id_bytes(id)?))),
        (None, None) if name == ALLOW_ALL => Ok(Policy::AllowAll),
        (None, None) => Err(StoreError::Corrupt("policy")),
    }
}

fn shared_policy_of(body: serde_json::Value) -> Result<SharedPolicy, StoreError> {
    match from_json(body, "shared policy")? {
        TenantObject::Policy(policy) => Ok(policy),
        TenantObject::TokenIssuer(_)
        | TenantObject::CertificateAuthority(_)
        | TenantObject::LoginWebhook(_)
        | TenantObject::EventWebhook(_)
        | TenantObject::Ban(_)
        | TenantObject::CustomDomain(_) => Err(StoreError::Corrupt("shared policy")),
    }
}

impl TryFrom<Row> for CredentialRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        Ok(Self {
            id: CredentialId::from_bytes(id_bytes(&row.credential_id)?),
            username: parsed(&row.username, "user name")?,
            policy: policy_of(&row.policy, row.statements, row.shared_policy_id.as_deref())?,
            shared_policy: row.shared_policy.map(shared_policy_of).transpose()?,
            secrets: from_json(row.secrets, "secrets")?,
            passwords: from_json(row.passwords, "passwords")?,
            certificates: from_json(row.certificates, "certificates")?,
            labels: from_json(row.labels, "labels")?,
            has_pushed_labels: row.pushed_labels,
            integration: row.integration,
            last_used_at: row.last_used_at,
            revision: unsigned(row.revision)?,
            config_revision: revision(row.config_revision)?,
            created_at: row.created_at,
            updated_at: row.updated_at,
        })
    }
}

/// The database writes a time in JSON with the offset of its own time zone.
fn utc<'de, D: Deserializer<'de>>(from: D) -> Result<OffsetDateTime, D::Error> {
    let time = time::serde::rfc3339::deserialize(from)?;
    Ok(time.to_offset(UtcOffset::UTC))
}
