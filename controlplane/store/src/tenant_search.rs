//! Finds the tenants that match a filter, with bounded work for each statement.

use serde_json::json;
use tessera_domain::labels::LabelFilter;
use tessera_tenancy::{OrganizationId, TenantId, TenantStatus};

use crate::credential_search::EXAMINED_MAX;
use crate::error::StoreError;
use crate::organizations::id_list;
use crate::store::Tx;
use crate::tenants::{TenantRow, status_text};

/// Tenants that one statement reads by the index of search terms.
const CANDIDATES_MAX: u32 = 20_000;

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

impl TenantFilter {
    /// Whether the index of search terms can narrow the search. It has trigrams of slugs, labels and suspensions.
    fn has_search_terms(&self) -> bool {
        let has_trigram = |part: &String| part.chars().count() >= 3;
        self.slug_part.as_ref().is_some_and(has_trigram)
            || self.label.is_some()
            || self.status == Some(TenantStatus::Suspended)
    }
}

/// A tenant that matches, or the last one that a step may examine.
struct Examined {
    tenant_id: Vec<u8>,
    slug: String,
    matches: bool,
    is_last: bool,
}

/// What one statement of a search has found.
struct Step {
    /// The tenants that match.
    ids: Vec<Vec<u8>>,
    /// The slug after which the search goes on. `None`: there are no more.
    next: Option<String>,
}

impl Step {
    fn of(rows: Vec<Examined>, limit: u32) -> Self {
        // It also goes on after a full step, because a tenant may be deleted before its row is read.
        let is_full = rows.len() >= limit as usize;
        let end = rows.last().filter(|row| is_full || row.is_last);
        let next = end.map(|row| row.slug.clone());
        let matching = rows.into_iter().filter(|row| row.matches);
        let ids = matching.map(|row| row.tenant_id).collect();
        Self { ids, next }
    }
}

impl Tx {
    /// At most `limit` tenants whose slug comes after `after`, by slug, of those that pass the filter.
    ///
    /// It examines the next tenants by slug, which is fastest if there are few or if many match. If they do not fill the page,
    /// the index of search terms finds the rest.
    pub async fn tenants(
        &mut self,
        after: &str,
        limit: u32,
        filter: &TenantFilter,
    ) -> Result<Vec<TenantRow>, StoreError> {
        self.plan_for_given_values().await?;
        self.prefer_index_scans().await?;
        let (mut found, mut can_use_index) = (Vec::new(), filter.has_search_terms());
        let mut rows = self.examine_tenants(after, limit, filter).await?;
        loop {
            let Step { ids, next } = Step::of(rows, limit);
            if !ids.is_empty() {
                found.extend(self.tenants_with_ids(&ids).await?);
            }
            let Some(after) = next.filter(|_| found.len() < limit as usize) else {
                found.truncate(limit as usize);
                return Ok(found);
            };
            let indexed = match can_use_index {
                true => self.search_index(&after, limit, filter).await?,
                false => None,
            };
            can_use_index = indexed.is_some();
            rows = match indexed {
                Some(rows) => rows,
                None => self.examine_tenants(&after, limit, filter).await?,
            };
        }
    }

    /// `None` if more than [`CANDIDATES_MAX`] tenants have the terms of the filter.
    async fn search_index(
        &mut self,
        after: &str,
        limit: u32,
        filter: &TenantFilter,
    ) -> Result<Option<Vec<Examined>>, StoreError> {
        let organizations = filter.organizations.as_deref().map(id_list);
        let label = filter.label.as_ref();
        let is_suspended = |status| status == TenantStatus::Suspended;
        let rows = sqlx::query!(
            "select found_id, found_slug from tessera_search_tenants($1, $2, $3, $4, $5, $6, $7)",
            organizations.as_deref(),
            filter.slug_part,
            label.map(|label| json!({ &label.name: label.value })),
            filter.status.map(is_suspended),
            after,
            i64::from(limit),
            i64::from(CANDIDATES_MAX)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let rows = rows.into_iter().map(|row| {
            Some(Examined {
                tenant_id: row.found_id?,
                slug: row.found_slug?,
                matches: true,
                is_last: false,
            })
        });
        Ok(rows.collect())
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
