//! What workers may be assigned, and whose assignments have changed since a worker read them.

use std::collections::HashMap;

use tessera_tenancy::{ObjectId, OrganizationId, TenantId, TenantStatus};

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::integrations::IntegrationRow;
use crate::store::{STEP_ROWS_MAX, Tx};
use crate::tenants::{effective_status, status_of};

/// A worker that has missed more changes reads all assignments again.
const CHANGES_MAX: i64 = 1_000;

/// A tenant whose integrations run.
#[derive(Debug, Clone)]
pub struct ActiveTenant {
    /// Its slug.
    pub slug: String,
    /// Its owner.
    pub organization: Option<OrganizationId>,
}

impl Tx {
    /// Has the workers read the assignments of a tenant again. Its lock comes after that of the revision counter.
    pub async fn renew_assignments(&mut self, tenant: TenantId) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"with renewed as (
                update assignment_version set former_version = version, version = gen_random_uuid(), changes = changes + 1
                returning changes, former_version, version)
            insert into assignment_changes select changes, former_version, version, $1 from renewed"#,
            tenant.as_bytes()
        ))
        .await?;
        Ok(())
    }

    /// The same for all tenants.
    pub(crate) async fn renew_all_assignments(&mut self) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "update assignment_version set version = gen_random_uuid()"
        ))
        .await?;
        Ok(())
    }

    /// Read it before what it stands for: then a change in between is sent twice, and not missed.
    pub async fn assignment_version(&mut self) -> Result<String, StoreError> {
        let version =
            sqlx::query_scalar!(r#"select version::text as "version!" from assignment_version"#);
        Ok(version.fetch_one(&mut *self.sql).await?)
    }

    /// The tenants whose assignments differ between two versions. `None`: those of any tenant may differ.
    pub async fn tenants_changed_between(
        &mut self,
        from: &str,
        to: &str,
    ) -> Result<Option<Vec<TenantId>>, StoreError> {
        let changes = sqlx::query!(
            r#"select former_version::text as "former!", version::text as "version!", changed_tenant from assignment_changes
            where number >= (select min(number) from assignment_changes
                where former_version = case when $1 ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' then $1::uuid end)
            order by number limit $2"#,
            from,
            CHANGES_MAX
        );
        let (mut reached, mut tenants) = (from.to_owned(), Vec::new());
        for change in changes.fetch_all(&mut *self.sql).await? {
            if reached == to || change.former != reached {
                break;
            }
            tenants.push(TenantId::from_bytes(id_bytes(&change.changed_tenant)?));
            reached = change.version;
        }
        tenants.sort_unstable();
        tenants.dedup();
        Ok((reached == to).then_some(tenants))
    }

    /// Deletes some changes that no worker can use any longer. Returns how many.
    pub(crate) async fn prune_assignment_changes(&mut self) -> Result<u64, StoreError> {
        self.run(sqlx::query!(
            r#"delete from assignment_changes where number = any(array(select number from assignment_changes
                where number <= (select changes from assignment_version) - $1 order by number limit $2))"#,
            CHANGES_MAX,
            i64::from(STEP_ROWS_MAX)
        ))
        .await
    }

    /// The integrations of these tenants, or of all, whose id comes after `after`, by id: at most `limit`, and none after the
    /// one that takes their definitions beyond `bytes`. If more may follow, it also returns the `after` for those.
    pub async fn assignable_integrations(
        &mut self,
        tenants: Option<&[TenantId]>,
        after: Option<ObjectId>,
        (limit, bytes): (u32, usize),
    ) -> Result<(Vec<IntegrationRow>, Option<ObjectId>), StoreError> {
        let tenants: Option<Vec<Vec<u8>>> =
            tenants.map(|ids| ids.iter().map(|id| id.as_bytes().to_vec()).collect());
        let sizes = sqlx::query!(
            r#"(select integration_id as "integration_id!", octet_length(definition) as "bytes!" from integrations
                where $3::bytea[] is null and integration_id > $1 order by integration_id limit $2)
            union all (select integration_id, octet_length(definition) from integrations
                where tenant_id = any($3) and integration_id > $1 order by integration_id limit $2)
            order by 1"#,
            after.as_ref().map_or(&[][..], |id| &id.as_bytes()[..]),
            i64::from(limit),
            tenants.as_deref()
        );
        let (mut ids, mut sum, mut next) = (Vec::new(), 0, None);
        for row in sizes.fetch_all(&mut *self.sql).await? {
            let id = ObjectId::from_bytes(id_bytes(&row.integration_id)?);
            ids.push(row.integration_id);
            sum += row.bytes.unsigned_abs() as usize;
            if sum > bytes || ids.len() == limit as usize {
                next = Some(id);
                break;
            }
        }
        Ok((self.integrations_at(&ids).await?, next))
    }

    /// The tenants of these integrations that are not suspended.
    pub async fn active_tenants(
        &mut self,
        integrations: &[IntegrationRow],
    ) -> Result<HashMap<TenantId, ActiveTenant>, StoreError> {
        let ids: Vec<Vec<u8>> = integrations
            .iter()
            .map(|row| row.tenant.as_bytes().to_vec())
            .collect();
        let rows = sqlx::query!(
            r#"select tenant_id, slug, organization_id, status, stopped_by_own_limit or stopped_by_organization as "is_stopped!"
            from tenants where tenant_id = any($1)"#,
            &ids
        );
        let mut active = HashMap::new();
        for row in rows.fetch_all(&mut *self.sql).await? {
            if effective_status(status_of(&row.status)?, row.is_stopped) == TenantStatus::Active {
                let organization = row.organization_id.as_deref().map(id_bytes).transpose()?;
                let tenant = ActiveTenant {
                    slug: row.slug,
                    organization: organization.map(OrganizationId::from_bytes),
                };
                active.insert(TenantId::from_bytes(id_bytes(&row.tenant_id)?), tenant);
            }
        }
        Ok(active)
    }
}
