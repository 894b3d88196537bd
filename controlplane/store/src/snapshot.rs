//! The whole configuration at one revision, read in pages from one database snapshot.

use std::collections::{BTreeMap, BTreeSet};

use tessera_tenancy::{
    Change, ChangeBody, CredentialId, CredentialRecord, LimitValues, ObjectId, OrganizationId,
    Policy, SettingValues, TenantId, TenantRecord,
};

use crate::changes::ConfigHeadRow;
use crate::convert::{from_json, id_bytes, parsed};
use crate::credentials::CredentialKeys;
use crate::error::StoreError;
use crate::quotas::{effective_limits, overrides_of};
use crate::sealing::read_object;
use crate::store::{Store, Tx, View};
use crate::tenants::{effective_status, status_of};

/// Sorts after every id, since ids have 16 bytes.
const AFTER_EVERY_ID: [u8; 17] = [u8::MAX; 17];

/// Reads the configuration as it was when it began.
#[derive(Debug)]
pub struct SnapshotReader {
    tx: Tx,
    head: ConfigHeadRow,
    /// Deleted tenants whose rows are not all purged yet. Nodes must not get these rows.
    deleted: BTreeSet<Vec<u8>>,
    /// Tenants that only a restore suspends.
    restoring: BTreeSet<Vec<u8>>,
    /// The limits of each plan and version that was needed so far.
    granted: BTreeMap<(String, i64), LimitValues>,
    stage: Stage,
}

/// ```text
/// Tenants ──> Objects ──> Credentials ──> FormerCredentials ──> Done
/// ```
#[derive(Debug)]
enum Stage {
    Tenants { after: Vec<u8> },
    Objects { after: (Vec<u8>, Vec<u8>) },
    Credentials { after: (Vec<u8>, Vec<u8>) },
    FormerCredentials { after: (Vec<u8>, Vec<u8>) },
    Done,
}

impl Store {
    /// Begins to read the configuration as it is now.
    pub async fn snapshot(&self) -> Result<SnapshotReader, StoreError> {
        let mut tx = self.begin_at_one_moment(View::Platform).await?;
        let head = tx.config_head().await?;
        let deleted = tx.unpurged_tenants().await?.into_iter().collect();
        let restoring = tx.all_resuming_after_restore().await?.into_iter().collect();
        Ok(SnapshotReader {
            tx,
            head,
            deleted,
            restoring,
            granted: BTreeMap::new(),
            stage: Stage::Tenants { after: Vec::new() },
        })
    }
}

impl SnapshotReader {
    /// The newest change that the snapshot contains.
    pub const fn head(&self) -> ConfigHeadRow {
        self.head
    }

    /// At most `limit` more entries; none at the end.
    pub async fn next_page(&mut self, limit: u32) -> Result<Vec<Change>, StoreError> {
        loop {
            let mut page = match &self.stage {
                Stage::Tenants { after } => {
                    let after = after.clone();
                    self.tenants(&after, limit).await?
                }
                Stage::Objects { after } => {
                    let (tenant, object) = after.clone();
                    self.objects(&tenant, &object, limit).await?
                }
                Stage::Credentials { after } => {
                    let (tenant, credential) = after.clone();
                    self.credentials(&tenant, &credential, limit).await?
                }
                Stage::FormerCredentials { after } => {
                    let (tenant, credential) = after.clone();
                    self.former_credentials(&tenant, &credential, limit).await?
                }
                Stage::Done => return Ok(Vec::new()),
            };
            page.retain(|change| !self.deleted.contains(change.tenant.as_bytes().as_slice()));
            if !page.is_empty() {
                let each = page.iter_mut().map(|one| (one.tenant, &mut one.body));
                self.tx.add_precedences(each.collect()).await?;
                return Ok(page);
            }
        }
    }

    async fn tenants(&mut self, after: &[u8], limit: u32) -> Result<Vec<Change>, StoreError> {
        let rows = sqlx::query!(
            r#"select tenant_id, slug, status, plan, plan_version, limits, caps, template_caps, settings,
                case when (select tessera_has_login_rules()) then organization_id end as "organization_id?",
                stopped_by_own_limit or stopped_by_organization as "is_stopped!",
                tenant_id = any(array(select c.tenant_id from tenant_conversions c where status_after = 'active')) as "is_converting!"
            from tenants where tenant_id > $1 order by tenant_id limit $2"#,
            after,
            i64::from(limit)
        )
        .fetch_all(&mut *self.tx.sql)
        .await?;
        self.stage = match rows.last() {
            Some(row) => Stage::Tenants {
                after: row.tenant_id.clone(),
            },
            None => Stage::Objects {
                after: (Vec::new(), Vec::new()),
            },
        };
        let mut page = Vec::with_capacity(rows.len());
        for row in rows {
            let granted = self.granted_by(&row.plan, row.plan_version).await?;
            let caps = [
                &from_json(row.caps, "caps")?,
                &from_json(row.template_caps, "caps")?,
            ];
            let organization = row.organization_id.as_deref().map(id_bytes).transpose()?;
            let record = TenantRecord {
                slug: parsed(&row.slug, "slug")?,
                status: effective_status(status_of(&row.status)?, row.is_stopped),
                limits: effective_limits(&granted, &overrides_of(row.limits)?, caps),
                plan: parsed(&row.plan, "plan")?,
                settings: from_json::<SettingValues>(row.settings, "settings")?.for_nodes(),
                is_converting: row.is_converting || self.restoring.contains(&row.tenant_id),
                organization: organization.map(OrganizationId::from_bytes),
            };
            page.push(self.change(&row.tenant_id, ChangeBody::Tenant(record))?);
        }
        Ok(page)
    }

    /// The limits of a version of a plan. They are most of a tenant's record, so each version is read only once.
    async fn granted_by(&mut self, plan: &str, version: i64) -> Result<LimitValues, StoreError> {
        let key = (plan.to_owned(), version);
        if let Some(known) = self.granted.get(&key) {
            return Ok(known.clone());
        }
        let limits = sqlx::query_scalar!(
            r#"select coalesce(f.limits, p.limits) as "granted!" from plans p
            left join former_plan_versions f on (f.plan, f.version) = (p.slug, $2) where p.slug = $1"#,
            plan,
            version
        )
        .fetch_one(&mut *self.tx.sql)
        .await?;
        let limits: LimitValues = from_json(limits, "limits of a plan")?;
        self.granted.insert(key, limits.clone());
        Ok(limits)
    }

    async fn objects(
        &mut self,
        tenant: &[u8],
        object: &[u8],
        limit: u32,
    ) -> Result<Vec<Change>, StoreError> {
        let rows = sqlx::query!(
            r#"select tenant_id, object_id, body
            from tenant_objects where (tenant_id, object_id) > ($1, $2)
            order by tenant_id, object_id limit $3"#,
            tenant,
            object,
            i64::from(limit)
        )
        .fetch_all(&mut *self.tx.sql)
        .await?;
        self.stage = match rows.last() {
            Some(row) => Stage::Objects {
                after: self.position_after(&row.tenant_id, &row.object_id),
            },
            None => Stage::Credentials {
                after: (Vec::new(), Vec::new()),
            },
        };
        rows.into_iter()
            .map(|row| {
                let body = ChangeBody::Object {
                    id: ObjectId::from_bytes(id_bytes(&row.object_id)?),
                    object: read_object(&self.tx.server_key, row.body)?,
                };
                self.change(&row.tenant_id, body)
            })
            .collect()
    }

    async fn credentials(
        &mut self,
        tenant: &[u8],
        credential: &[u8],
        limit: u32,
    ) -> Result<Vec<Change>, StoreError> {
        let found = sqlx::query!(
            r#"select tenant_id, credential_id from credentials
            where (tenant_id, credential_id) > ($1, $2)
            order by tenant_id, credential_id limit $3"#,
            tenant,
            credential,
            i64::from(limit)
        )
        .fetch_all(&mut *self.tx.sql)
        .await?;
        self.stage = match found.last() {
            Some(row) => Stage::Credentials {
                after: self.position_after(&row.tenant_id, &row.credential_id),
            },
            None => Stage::FormerCredentials {
                after: (Vec::new(), Vec::new()),
            },
        };
        let mut keys = CredentialKeys::default();
        for row in found {
            keys.tenants.push(row.tenant_id);
            keys.credentials.push(row.credential_id);
        }
        let rows = self.tx.credentials_at(&keys).await?;
        rows.into_iter()
            .map(|(tenant, row)| {
                let body = ChangeBody::Credential {
                    id: row.id,
                    record: row.record(),
                };
                self.change(tenant.as_bytes(), body)
            })
            .collect()
    }

    /// The last policies of deleted credentials: nodes check stored messages against them.
    async fn former_credentials(
        &mut self,
        tenant: &[u8],
        credential: &[u8],
        limit: u32,
    ) -> Result<Vec<Change>, StoreError> {
        let rows = sqlx::query!(
            r#"select tenant_id, credential_id, username, statements, labels
            from former_credentials where (tenant_id, credential_id) > ($1, $2)
            order by tenant_id, credential_id limit $3"#,
            tenant,
            credential,
            i64::from(limit)
        )
        .fetch_all(&mut *self.tx.sql)
        .await?;
        self.stage = match rows.last() {
            Some(row) => Stage::FormerCredentials {
                after: self.position_after(&row.tenant_id, &row.credential_id),
            },
            None => Stage::Done,
        };
        rows.into_iter()
            .map(|row| {
                let mut former = CredentialRecord::new(
                    parsed(&row.username, "user name")?,
                    Policy::Statements(from_json(row.statements, "policy")?),
                );
                former.labels = from_json(row.labels, "labels")?;
                let body = ChangeBody::CredentialRemoved {
                    id: CredentialId::from_bytes(id_bytes(&row.credential_id)?),
                    former: Some(former),
                };
                self.change(&row.tenant_id, body)
            })
            .collect()
    }

    /// Where the next page begins. The other rows of a deleted tenant are skipped without being read.
    fn position_after(&self, tenant: &[u8], id: &[u8]) -> (Vec<u8>, Vec<u8>) {
        let is_deleted = self.deleted.contains(tenant);
        let id = if is_deleted { &AFTER_EVERY_ID } else { id };
        (tenant.to_vec(), id.to_vec())
    }

    fn change(&self, tenant: &[u8], body: ChangeBody) -> Result<Change, StoreError> {
        let tenant = TenantId::from_bytes(id_bytes(tenant)?);
        Ok(Change {
            revision: self.head.newest.revision,
            tenant,
            body,
        })
    }
}
