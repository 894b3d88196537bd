//! What nodes and workers have last reported of tenants. [`tessera_domain::tenant_health`] says what that means.

use std::collections::HashMap;

use tessera_domain::tenant_health::{COUNTS_FOR, NEAR_PERCENT, Reports};
use tessera_tenancy::{OrganizationId, TenantId};

use crate::convert::{from_json, id_bytes, unsigned};
use crate::error::StoreError;
use crate::store::Tx;
use crate::tenants::TenantRow;

/// The reports of one tenant.
#[derive(Debug, Clone)]
pub struct ReportedTenant {
    /// Its id.
    pub id: TenantId,
    /// Its slug.
    pub slug: String,
    /// What is known of it.
    pub reports: Reports,
}

/// The reports of some tenants of an organization.
#[derive(Debug, Clone)]
pub struct ReportsPage {
    /// By slug.
    pub tenants: Vec<ReportedTenant>,
    /// The last slug, if more may follow.
    pub next: Option<String>,
}

impl Tx {
    /// Those of these tenants that the transaction sees, in their order, with their reports.
    pub async fn tenants_with_reports(
        &mut self,
        tenants: &[TenantId],
    ) -> Result<Vec<(TenantRow, Reports)>, StoreError> {
        let ids: Vec<Vec<u8>> = tenants.iter().map(|id| id.as_bytes().to_vec()).collect();
        let reported = self.reports_of(&ids).await?.into_iter();
        let mut reports: HashMap<_, _> = reported.map(|one| (one.id, one.reports)).collect();
        let rows = self.tenants_with_ids(&ids).await?.into_iter();
        let mut rows: HashMap<_, _> = rows.map(|row| (row.id, row)).collect();
        // A tenant may have been deleted between the two statements.
        let found = tenants
            .iter()
            .filter_map(|id| rows.remove(id).zip(reports.remove(id)));
        Ok(found.collect())
    }

    /// The reports of the next `limit` tenants of an organization after a slug.
    pub async fn reports_in_organization(
        &mut self,
        organization: OrganizationId,
        after: &str,
        limit: u32,
    ) -> Result<ReportsPage, StoreError> {
        self.prefer_index_scans().await?;
        let rows = sqlx::query!(
            "select tenant_id, slug from tenants where organization_id = $1 and slug > $2 order by organization_id, slug limit $3",
            organization.as_bytes(),
            after,
            i64::from(limit)
        );
        let rows = rows.fetch_all(&mut *self.sql).await?;
        let last = rows.last().filter(|_| rows.len() == limit as usize);
        let next = last.map(|row| row.slug.clone());
        let ids = Vec::from_iter(rows.into_iter().map(|row| row.tenant_id));
        let mut tenants = self.reports_of(&ids).await?;
        tenants.sort_unstable_by(|one, other| one.slug.cmp(&other.slug));
        Ok(ReportsPage { tenants, next })
    }

    /// In any order.
    async fn reports_of(&mut self, ids: &[Vec<u8>]) -> Result<Vec<ReportedTenant>, StoreError> {
        let rows = sqlx::query!(
            r#"select found_id as "id!", found_slug as "slug!", is_stopped_by_operator as "is_stopped_by_operator!",
                is_suspended_by_owner as "is_suspended_by_owner!", is_at_own_limit as "is_at_own_limit!", rollout_error,
                connections as "connections!", near_limits as "near_limits!", exceeded_limits as "exceeded_limits!",
                drop_reasons as "drop_reasons!", checks as "checks!", used_limits as "used_limits!", findings as "findings!",
                read_at_ms as "read_at_ms!"
            from tessera_tenant_reports($1, $2, $3)"#,
            ids,
            NEAR_PERCENT,
            COUNTS_FOR.as_secs_f64()
        );
        let rows = rows.fetch_all(&mut *self.sql).await?.into_iter();
        rows.map(|row| {
            Ok(ReportedTenant {
                id: TenantId::from_bytes(id_bytes(&row.id)?),
                slug: row.slug,
                reports: Reports {
                    is_stopped_by_operator: row.is_stopped_by_operator,
                    is_suspended_by_owner: row.is_suspended_by_owner,
                    is_at_own_limit: row.is_at_own_limit,
                    template_error: row.rollout_error,
                    connections: unsigned(row.connections)?,
                    near_limits: row.near_limits,
                    exceeded_limits: from_json(row.exceeded_limits, "exceeded limits")?,
                    used_limits: row.used_limits,
                    findings: from_json(row.findings, "findings of nodes")?,
                    now_ms: unsigned(row.read_at_ms)?,
                    drop_reasons: row.drop_reasons,
                    integrations: from_json(row.checks, "checks of integrations")?,
                },
            })
        })
        .collect()
    }
}
