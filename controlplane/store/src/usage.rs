//! What tenants use of their limits, as nodes have reported it.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use tessera_tenancy::{LimitCode, TenantId, TenantSlug, TenantUsage, encode_hex};
use time::OffsetDateTime;

use crate::convert::{parsed, to_json, unsigned};
use crate::error::StoreError;
use crate::store::Tx;

/// A reported number counts as at most this, so that sums of them fit into a column.
const REPORTED_MAX: u64 = 1 << 53;

/// Dropped messages are counted in the column `exceeded` of a row whose name is this, followed by their reason.
const DROPPED_PREFIX: &str = "dropped:";

/// How many messages were dropped for each reason, from the rows of [`Tx::usage`].
pub fn dropped_by_reason(usage: &BTreeMap<String, UsageRow>) -> BTreeMap<String, u64> {
    let dropped = usage.iter().filter_map(|(name, row)| {
        Some((name.strip_prefix(DROPPED_PREFIX)?.to_owned(), row.exceeded))
    });
    dropped.collect()
}

/// What a tenant uses of one limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UsageRow {
    /// The last reported value.
    pub usage: u64,
    /// The highest one.
    pub peak: u64,
    /// How often the limit was exceeded.
    pub exceeded: u64,
    /// When a node last reported of it.
    pub reported_at: OffsetDateTime,
}

/// A limit of which a tenant uses 80 percent or more.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NearLimitRow {
    /// Whose it is.
    pub tenant: TenantSlug,
    /// The name of the limit.
    pub name: String,
    /// What is used.
    pub usage: u64,
    /// How much of the limit that is.
    pub percent: u64,
}

/// One limit of one report.
#[derive(Serialize)]
struct Reported {
    tenant: String,
    name: String,
    usage: u64,
    percent: u16,
    exceeded: u64,
}

impl Tx {
    /// What a tenant uses, by the name of the limit.
    pub async fn usage(
        &mut self,
        tenant: TenantId,
    ) -> Result<BTreeMap<String, UsageRow>, StoreError> {
        let rows = sqlx::query!(
            "select name, usage, peak, exceeded, reported_at from quota_usage where tenant_id = $1",
            tenant.as_bytes()
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let rows = rows.into_iter().map(|row| {
            let usage = UsageRow {
                usage: unsigned(row.usage)?,
                peak: unsigned(row.peak)?,
                exceeded: unsigned(row.exceeded)?,
                reported_at: row.reported_at,
            };
            Ok((row.name, usage))
        });
        rows.collect()
    }

    /// At most `limit` of them after this slug and name, in that order.
    pub async fn near_limits(
        &mut self,
        (slug, name): (&str, &str),
        limit: u32,
    ) -> Result<Vec<NearLimitRow>, StoreError> {
        let rows = sqlx::query!(
            r#"select slug, name, usage, percent from quota_usage join tenants using (tenant_id)
            where percent >= 80 and (slug, name) > ($1, $2) order by slug, name limit $3"#,
            slug,
            name,
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let rows = rows.into_iter().map(|row| {
            Ok(NearLimitRow {
                tenant: parsed(&row.slug, "slug")?,
                name: row.name,
                usage: unsigned(row.usage)?,
                percent: unsigned(row.percent)?,
            })
        });
        rows.collect()
    }

    /// Takes a report. Tenants and limits that this control plane does not know are left out.
    pub(crate) async fn note_usage(&mut self, tenants: &[TenantUsage]) -> Result<(), StoreError> {
        // One statement cannot write a row twice.
        let tenants: BTreeMap<_, _> = tenants.iter().map(|of| (of.tenant, of)).collect();
        let measured = tenants.values().filter(|of| of.used.is_some());
        let measured: Vec<_> = measured.map(|of| of.tenant.as_bytes().to_vec()).collect();
        let reported: Vec<_> = tenants.into_values().flat_map(reported).collect();
        // Rows are written in their order, so that the reports of two nodes do not wait for each other in a circle.
        self.run(sqlx::query!(
            r#"insert into quota_usage as old (tenant_id, name, usage, percent, peak, exceeded)
            select tenant_id, name, max(usage), max(percent), max(usage), max(exceeded)
            from (select decode(tenant, 'hex') as tenant_id, name, usage, percent, exceeded
                    from jsonb_to_recordset($1)
                    as (tenant text, name text, usage bigint, percent bigint, exceeded bigint)
                union all select tenant_id, name, 0, 0, 0 from quota_usage
                    where tenant_id = any($2) and usage > 0) reported
            join tenants using (tenant_id) group by tenant_id, name order by tenant_id, name
            on conflict (tenant_id, name) do update set
                usage = case when old.tenant_id = any($2) then excluded.usage else old.usage end,
                percent = case when old.tenant_id = any($2) then excluded.percent else old.percent end,
                peak = greatest(old.peak, excluded.peak),
                exceeded = old.exceeded + excluded.exceeded, reported_at = now()"#,
            to_json(&reported)?,
            &measured
        ))
.await?;
        Ok(())
    }
}

fn reported(of: &TenantUsage) -> impl Iterator<Item = Reported> {
    let used = of.used.iter().flat_map(BTreeMap::keys);
    let names: BTreeSet<_> = used.chain(of.exceeded.keys()).collect();
    let known = names
        .into_iter()
        .filter(|name| LimitCode::named(name).is_some());
    let limits = known.map(|name| {
        let used = of.used.as_ref().and_then(|used| used.get(name));
        Reported {
            tenant: encode_hex(of.tenant.as_bytes()),
            name: name.clone(),
            usage: used.map_or(0, |used| used.usage.min(REPORTED_MAX)),
            percent: used.map_or(0, |used| used.percent),
            exceeded: of
                .exceeded
                .get(name)
                .map_or(0, |count| REPORTED_MAX.min(*count)),
        }
    });
    limits.chain(of.dropped.iter().map(|(reason, count)| Reported {
        tenant: encode_hex(of.tenant.as_bytes()),
        name: format!("{DROPPED_PREFIX}{reason}"),
        usage: 0,
        percent: 0,
        exceeded: REPORTED_MAX.min(*count),
    }))
}
