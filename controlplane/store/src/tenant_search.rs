//! Finds the tenants that match a filter, with bounded work for each statement.

use tessera_domain::labels::LabelFilter;
use tessera_tenancy::{OrganizationId, TenantId, TenantStatus};

use crate::credential_search::EXAMINED_MAX;
use crate::error::StoreError;
use crate::organizations::id_list;
use crate::store::Tx;
use crate::tenants::{TenantRow, status_text};

/// Which tenants a list has: those that meet every condition that is given.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TenantFilter {
    /// It has this id.
    pub id: Option<TenantId>,
    /// It belongs to one of these.
    pub organizations: Option<Vec<OrganizationId>>,
    /// It has this effective status.
    pub status: Option<TenantStatus>,
    /// Its slug contains this text.
    pub slug_part: Option<String>,
    /// It has this label.
    pub label: Option<LabelFilter>,
}

/// A tenant that matches, or the last one that a step may examine.
struct Examined {
    tenant_id: Vec<u8>,
    slug: String,
    matches: bool,
    is_last: bool,
}

impl Tx {
    /// At most `limit` tenants whose slug comes after `after`, by slug, of those that pass the filter.
    pub async fn tenants(
        &mut self,
        after: &str,
        limit: u32,
        filter: &TenantFilter,
    ) -> Result<Vec<TenantRow>, StoreError> {
        self.plan_for_given_values().await?;
        self.prefer_index_scans().await?;
        let (mut found, mut next) = (Vec::new(), Some(after.to_owned()));
        while let Some(after) = next.filter(|_| found.len() < limit as usize) {
            let rows = self.examine_tenants(&after, limit, filter).await?;
            // It also goes on after a full step, because a tenant may be deleted before its row is read.
            let is_full = rows.len() >= limit as usize;
            let end = rows.last().filter(|row| is_full || row.is_last);
            next = end.map(|row| row.slug.clone());
            let matching = rows.into_iter().filter(|row| row.matches);
            let ids: Vec<_> = matching.map(|row| row.tenant_id).collect();
            if !ids.is_empty() {
                found.extend(self.tenants_with_ids(&ids).await?);
            }
        }
        found.truncate(limit as usize);
        Ok(found)
    }

    async fn examine_tenants(
        &mut self,
        after: &str,
        limit: u32,
        filter: &TenantFilter,
    ) -> Result<Vec<Examined>, StoreError> {
        let organizations = filter.organizations.as_deref().map(id_list);
        // An index gives the order of the slugs only for `=`, and not for `= any`.
        let rows = sqlx::query_as!(
            Examined,
            r#"select tenant_id as "tenant_id!", slug as "slug!", matches as "matches!", place = $9 as "is_last!"
            from (select tenant_id, slug, row_number() over (order by slug rows unbounded preceding) as place,
                    ($3::text is null or $3 = case when stopped_by_own_limit or stopped_by_organization then 'suspended' else status end)
                    and ($6::text is null or strpos(slug, $6) > 0)
                    and ($7::text is null or labels ? $7) and ($8::text is null or (labels ->> $7 = $8) is true) as matches
                from tenants where slug > $1 and ($4::bytea is null or tenant_id = $4)
                    and case when $5::bytea[] is null then true
                        when cardinality($5) = 1 then organization_id = $5[1] else organization_id = any($5) end
                order by slug limit $9) examined
            where matches or place = $9
            order by slug limit $2"#,
            after,
            i64::from(limit),
            filter.status.map(status_text),
            filter.id.as_ref().map(|id| id.as_bytes().as_slice()),
            organizations.as_deref(),
            filter.slug_part,
            filter.label.as_ref().map(|label| label.name.as_str()),
            filter.label.as_ref().and_then(|label| label.value.as_deref()),
            i64::from(EXAMINED_MAX)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        Ok(rows)
    }
}
