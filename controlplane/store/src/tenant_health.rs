//! What nodes and workers have last reported of tenants, and the search for those in trouble.

use std::collections::HashMap;
use std::time::Duration;

use tessera_tenancy::{OrganizationId, TenantId};

use crate::convert::{from_json, id_bytes, unsigned};
use crate::error::StoreError;
use crate::store::Tx;
use crate::tenants::TenantRow;

/// How long dropped messages, dead letters and exceeded limits count as a problem.
const DROPS_COUNT_FOR: Duration = Duration::from_secs(60 * 60);
/// Tenants that one statement of a search examines.
const EXAMINED_MAX: i64 = 1_000;

/// Who reports at present.
#[derive(Debug, Clone, Copy)]
pub struct Reporters {
    /// The fingerprint of the integration workers that are alive, if any is.
    pub workers: Option<u64>,
    /// Whether any node reports, and can serve devices.
    pub has_nodes: bool,
    /// Whether a node reports a range without a quorum. Only nodes know which tenants have data there.
    pub lacks_quorum: bool,
}

impl Reporters {
    const fn is_serving(self) -> bool {
        self.has_nodes && !self.lacks_quorum
    }
}

/// How bad the problems of a tenant are. The numbers are those of `tessera_tenant_health`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Severity {
    /// Messages do not arrive.
    Failing = 2,
    /// Something needs attention.
    Warning = 1,
    /// There are none.
    Healthy = 0,
}

impl Severity {
    /// The worst first.
    pub const ALL: [Self; 3] = [Self::Failing, Self::Warning, Self::Healthy];
}

/// What is known of a tenant's health.
#[derive(Debug, Clone)]
pub struct HealthRow {
    /// The tenant.
    pub tenant: TenantRow,
    /// What the rest amounts to.
    pub severity: Severity,
    /// Its connections at the last report.
    pub connections: u64,
    /// The name of the state of each integration, as if the tenant were active.
    pub integration_states: Vec<String>,
    /// The limits of which it uses 80 percent or more.
    pub near_limits: Vec<String>,
    /// The limits that it has lately exceeded.
    pub exceeded_limits: Vec<String>,
    /// The reasons for which nodes have lately dropped messages, other than those of `refusal_reasons`.
    pub drop_reasons: Vec<String>,
    /// The reasons for which nodes have lately dropped messages that were invalid, or that its policies deny.
    pub refusal_reasons: Vec<String>,
    /// Whether an integration has lost messages, and has not recovered yet.
    pub is_integration_dropping: bool,
    /// Whether an integration has lately made a dead letter.
    pub has_dead_letters: bool,
    /// Whether an active integration has a message that has waited for more than a minute.
    pub is_integration_behind: bool,
    /// Why its template cannot be applied.
    pub template_error: Option<String>,
}

/// A tenant that a search has found.
#[derive(Debug, Clone)]
pub struct FoundTenant {
    /// Its id.
    pub id: TenantId,
    /// Its slug.
    pub slug: String,
    /// How bad its problems are.
    pub severity: Severity,
}

/// What one statement of a search has found.
#[derive(Debug, Clone)]
pub struct HealthStep {
    /// By slug.
    pub found: Vec<FoundTenant>,
    /// The last slug that it has examined, if more may follow.
    pub next: Option<String>,
}

impl Tx {
    /// The health of those of these tenants that the transaction sees, in their order.
    pub async fn tenant_health(
        &mut self,
        tenants: &[TenantId],
        reporters: Reporters,
    ) -> Result<Vec<HealthRow>, StoreError> {
        let ids: Vec<Vec<u8>> = tenants.iter().map(|id| id.as_bytes().to_vec()).collect();
        let rows = sqlx::query!(
            r#"select found_id as "id!", severity as "severity!", connections as "connections!",
                integration_states as "integration_states!", near_limits as "near_limits!", drop_reasons as "drop_reasons!",
                is_dropping as "is_dropping!", has_dead_letters as "has_dead_letters!", is_behind as "is_behind!", rollout_error
            from tessera_tenant_health($1, $2, $3, $4) order by array_position($1, found_id)"#,
            &ids,
            reporters.workers.map(u64::cast_signed),
            reporters.is_serving(),
            DROPS_COUNT_FOR.as_secs_f64()
        );
        let rows = rows.fetch_all(&mut *self.sql).await?;
        let tenants = self.tenants_with_ids(&ids).await?.into_iter();
        let mut tenants: HashMap<_, _> = tenants.map(|row| (row.id, row)).collect();
        let mut found = Vec::with_capacity(rows.len());
        for row in rows {
            // It may have been deleted between the two statements.
            let Some(tenant) = tenants.remove(&TenantId::from_bytes(id_bytes(&row.id)?)) else {
                continue;
            };
            let (near_limits, exceeded_limits) = divide(row.near_limits, "exceeded:");
            let (drop_reasons, refusal_reasons) = divide(row.drop_reasons, "refused:");
            found.push(HealthRow {
                tenant,
                severity: severity_of(row.severity)?,
                connections: unsigned(row.connections)?,
                integration_states: from_json(row.integration_states, "states of integrations")?,
                near_limits,
                exceeded_limits,
                drop_reasons,
                refusal_reasons,
                is_integration_dropping: row.is_dropping,
                has_dead_letters: row.has_dead_letters,
                is_integration_behind: row.is_behind,
                template_error: row.rollout_error,
            });
        }
        Ok(found)
    }

    /// Examines the next tenants of an organization after a slug, and finds the first `limit` of each severity.
    pub async fn search_health(
        &mut self,
        organization: OrganizationId,
        (after, limit): (&str, u32),
        reporters: Reporters,
    ) -> Result<HealthStep, StoreError> {
        self.prefer_index_scans().await?;
        // If more may follow, the last one is also returned without a severity, so that the search can go on from there.
        let rows = sqlx::query!(
            r#"with examined as materialized (
                select tenant_id, slug from tenants where organization_id = $1 and slug > $2 order by organization_id, slug limit $3)
            select found_id as "id!", slug as "slug!", severity
            from (select found_id, found_slug collate "C" as slug, severity,
                    row_number() over (partition by severity order by found_slug collate "C") as place
                from tessera_tenant_health(array(select tenant_id from examined), $4, $5, $6)) ranked
            where place <= $7
            union all (select tenant_id, slug, null from examined order by slug offset $3 - 1)
            order by 2"#,
            organization.as_bytes(),
            after,
            EXAMINED_MAX,
            reporters.workers.map(u64::cast_signed),
            reporters.is_serving(),
            DROPS_COUNT_FOR.as_secs_f64(),
            i64::from(limit)
        );
        let (mut found, mut next) = (Vec::new(), None);
        for row in rows.fetch_all(&mut *self.sql).await? {
            match row.severity {
                Some(severity) => found.push(FoundTenant {
                    id: TenantId::from_bytes(id_bytes(&row.id)?),
                    slug: row.slug,
                    severity: severity_of(severity)?,
                }),
                None => next = Some(row.slug),
            }
        }
        Ok(HealthStep { found, next })
    }
}

/// The names without this prefix, and what follows it in the others.
fn divide(mut names: Vec<String>, prefix: &str) -> (Vec<String>, Vec<String>) {
    let marked = names.iter().filter_map(|name| name.strip_prefix(prefix));
    let marked = marked.map(str::to_owned).collect();
    names.retain(|name| !name.starts_with(prefix));
    (names, marked)
}

fn severity_of(number: i32) -> Result<Severity, StoreError> {
    let found = Severity::ALL.into_iter().find(|one| *one as i32 == number);
    found.ok_or(StoreError::Corrupt("severity"))
}
