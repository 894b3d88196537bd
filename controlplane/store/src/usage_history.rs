//! Reads the history of usage, and deletes its expired rows. `metering` writes it.
//!
//! A parameter that may be null stands in a subquery if it turns a scan off. If the planner sees the null, it starts parallel workers
//! for a scan that row security keeps it from removing.

use std::cmp::Reverse;

use tessera_domain::usage::{METER_MAX, Period, Step, TimeRange};
use tessera_tenancy::{Meters, OrganizationId, TenantId};
use time::OffsetDateTime;

use crate::convert::{id_bytes, signed, unsigned};
use crate::error::StoreError;
use crate::metering::columns_of;
use crate::store::{STEP_ROWS_MAX, Tx};

/// Rows of usage that one statement sums, give or take one for each period.
const SUMMED_ROWS_MAX: usize = 20_000;

/// The meters of a row that has a column for each.
macro_rules! meters_of {
    ($row:ident) => {
        Meters {
            messages_in: unsigned($row.messages_in)?,
            messages_out: unsigned($row.messages_out)?,
            messages_dropped: unsigned($row.messages_dropped)?,
            bytes_in: unsigned($row.bytes_in)?,
            bytes_out: unsigned($row.bytes_out)?,
            connection_seconds: unsigned($row.connection_seconds)?,
            connections_peak: unsigned($row.connections_peak)?,
            stored_bytes_peak: unsigned($row.stored_bytes_peak)?,
        }
    };
}

/// Whose usage is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UsageOf {
    /// One tenant, whichever organizations it has belonged to.
    Tenant(TenantId),
    /// The tenants of an organization, while they belonged to it.
    Organization(OrganizationId),
    /// All tenants.
    Platform,
}

/// What one tenant has used in a range of time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TenantUsageRow {
    /// Which one. It may have been deleted since.
    pub tenant: TenantId,
    /// Its slug.
    pub slug: String,
    /// The value of the meter that the list is sorted by; 0 if there is none.
    pub rank: u64,
    /// What it has used.
    pub meters: Meters,
}

/// The rows of some periods, for a range of tenants. Both ends are included.
struct UsageRows {
    steps: Vec<String>,
    starts: Vec<OffsetDateTime>,
    organization: Option<Vec<u8>>,
    first_tenant: Vec<u8>,
    last_tenant: Vec<u8>,
}

impl UsageRows {
    fn new(of: UsageOf, periods: &[Period]) -> Self {
        let (steps, starts) = columns_of(periods);
        Self {
            steps,
            starts,
            organization: of.organization(),
            first_tenant: of.tenant().unwrap_or_default(),
            last_tenant: of.tenant().unwrap_or_else(|| vec![u8::MAX; 16]),
        }
    }

    fn begin_after(&mut self, tenant: &[u8]) {
        // One more byte sorts after the id, and before every later one.
        self.first_tenant = [tenant, &[0]].concat();
    }
}

impl UsageOf {
    fn tenant(self) -> Option<Vec<u8>> {
        match self {
            Self::Tenant(id) => Some(id.as_bytes().to_vec()),
            Self::Organization(_) | Self::Platform => None,
        }
    }

    fn organization(self) -> Option<Vec<u8>> {
        match self {
            Self::Organization(id) => Some(id.as_bytes().to_vec()),
            Self::Tenant(_) | Self::Platform => None,
        }
    }
}

impl Tx {
    /// The rows that [`TimeRange::series`] needs, each with its start.
    ///
    /// Most tenants have no row in most steps, although they store data. So a total has the stored bytes of its whole day.
    pub async fn usage_series(
        &mut self,
        of: UsageOf,
        range: &TimeRange,
    ) -> Result<Vec<(OffsetDateTime, Meters)>, StoreError> {
        let starts: Vec<_> = range.periods().map(|period| period.start).collect();
        let rows = sqlx::query!(
            r#"select start as "start!", messages_in as "messages_in!", messages_out as "messages_out!",
                messages_dropped as "messages_dropped!", bytes_in as "bytes_in!", bytes_out as "bytes_out!",
                connection_seconds as "connection_seconds!", connections_peak as "connections_peak!",
                stored_bytes_peak as "stored_bytes_peak!"
            from usage where tenant_id = (select $3::bytea) and step = $1 and start = any($2)
            union all
            select start, messages_in, messages_out, messages_dropped, bytes_in, bytes_out, connection_seconds,
                connections_peak, (select day.stored_bytes_peak from usage_totals day
                    where day.step = '1d' and day.start = date_trunc('day', point.start, 'UTC')
                        and day.organization_id = $4)
            from usage_totals point
            where (select $3 is null) and step = $1 and start = any($2) and organization_id = $4"#,
            range.step.as_str(),
            &starts,
            of.tenant(),
            of.organization().unwrap_or_default()
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| Ok((row.start, meters_of!(row))))
            .collect()
    }

    /// The sums over these periods of each tenant that has used anything. They are sorted by the meter with the name `sort`, the
    /// largest first, and then by id. `after` is the rank and the id of the last row of the page before.
    ///
    /// It sums a range of ids in each step. Without `sort` it stops when the page is full, and with it all tenants are read.
    pub async fn usage_by_tenant(
        &mut self,
        of: UsageOf,
        periods: &[Period],
        (sort, after): (Option<&str>, Option<(u64, TenantId)>),
        limit: u32,
    ) -> Result<Vec<TenantUsageRow>, StoreError> {
        self.plan_for_given_values().await?;
        self.prefer_index_scans().await?;
        let (mut rest, page_len) = (UsageRows::new(of, periods), limit as usize);
        let mut rows_per_period = SUMMED_ROWS_MAX / periods.len().max(1);
        if sort.is_none() {
            rows_per_period = rows_per_period.min(page_len);
            if let Some((_, tenant)) = after {
                rest.begin_after(tenant.as_bytes());
            }
        }
        let mut page = Vec::<TenantUsageRow>::new();
        loop {
            let end = self.end_of_usage_step(&rest, rows_per_period).await?;
            let last = end.as_ref().unwrap_or(&rest.last_tenant);
            page.extend(self.sum_usage(&rest, last, (sort, after), limit).await?);
            // The sort is stable, so equal ranks stay in the order of their ids.
            page.sort_by_key(|row| Reverse(row.rank));
            page.truncate(page_len);
            match end.filter(|_| sort.is_some() || page.len() < page_len) {
                Some(end) => rest.begin_after(&end),
                None => return Ok(page),
            }
        }
    }

    /// The first tenant at which a period has more than so many rows. `None`: no period has.
    async fn end_of_usage_step(
        &mut self,
        rest: &UsageRows,
        rows_per_period: usize,
    ) -> Result<Option<Vec<u8>>, StoreError> {
        let end = sqlx::query_scalar!(
            r#"select tenant_id as "tenant_id!"
            from unnest($1::text[], $2::timestamptz[]) as periods (period_step, period_start), lateral (
                select tenant_id from usage where step = period_step and start = period_start
                    and ($3::bytea is null or organization_id = $3) and tenant_id between $4 and $5
                order by tenant_id offset $6 limit 1) ends
            order by tenant_id limit 1"#,
            &rest.steps,
            &rest.starts,
            rest.organization.as_deref(),
            rest.first_tenant,
            rest.last_tenant,
            signed(rows_per_period as u64)?
        );
        Ok(end.fetch_optional(&mut *self.sql).await?)
    }

    /// One step of [`usage_by_tenant`](Self::usage_by_tenant), up to `last_tenant`.
    async fn sum_usage(
        &mut self,
        rest: &UsageRows,
        last_tenant: &[u8],
        (sort, after): (Option<&str>, Option<(u64, TenantId)>),
        limit: u32,
    ) -> Result<Vec<TenantUsageRow>, StoreError> {
        // Sums of float8 are exact up to METER_MAX, and need much less time and memory than those of bigint.
        // `offset 0` makes PostgreSQL look up each period in an index, whatever it estimates.
        let rows = sqlx::query!(
            r#"with sums as (
                select tenant_id, min(slug) as slug,
                    least(sum(messages_in::float8), $9::bigint)::bigint as messages_in,
                    least(sum(messages_out::float8), $9::bigint)::bigint as messages_out,
                    least(sum(messages_dropped::float8), $9::bigint)::bigint as messages_dropped,
                    least(sum(bytes_in::float8), $9::bigint)::bigint as bytes_in,
                    least(sum(bytes_out::float8), $9::bigint)::bigint as bytes_out,
                    least(sum(connection_seconds::float8), $9::bigint)::bigint as connection_seconds,
                    max(connections_peak) as connections_peak, max(stored_bytes_peak) as stored_bytes_peak
                from unnest($1::text[], $2::timestamptz[]) as periods (period_step, period_start), lateral (
                    select * from usage where step = period_step and start = period_start
                        and ($3::bytea is null or organization_id = $3) and tenant_id between $4 and $10
                    offset 0) used
                group by tenant_id
            ), ranked as (
                select *, case $5::text when 'messages_in' then messages_in when 'messages_out' then messages_out
                    when 'messages_dropped' then messages_dropped when 'bytes_in' then bytes_in
                    when 'bytes_out' then bytes_out when 'connection_seconds' then connection_seconds
                    when 'connections_peak' then connections_peak when 'stored_bytes_peak' then stored_bytes_peak
                    else 0 end as rank
                from sums
            )
            select tenant_id as "tenant_id!", slug as "slug!", rank as "rank!", messages_in as "messages_in!",
                messages_out as "messages_out!", messages_dropped as "messages_dropped!", bytes_in as "bytes_in!",
                bytes_out as "bytes_out!", connection_seconds as "connection_seconds!",
                connections_peak as "connections_peak!", stored_bytes_peak as "stored_bytes_peak!"
            from ranked where $6::bigint is null or rank < $6 or (rank = $6 and tenant_id > $7)
            order by rank desc, tenant_id limit $8"#,
            &rest.steps,
            &rest.starts,
            rest.organization.as_deref(),
            rest.first_tenant,
            sort,
            after.map(|(rank, _)| signed(rank)).transpose()?,
            after.map(|(_, tenant)| tenant.as_bytes().to_vec()),
            i64::from(limit),
            signed(METER_MAX)?,
            last_tenant
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let rows = rows.into_iter().map(|row| {
            Ok(TenantUsageRow {
                tenant: TenantId::from_bytes(id_bytes(&row.tenant_id)?),
                rank: unsigned(row.rank)?,
                meters: meters_of!(row),
                slug: row.slug,
            })
        });
        rows.collect()
    }

    /// Deletes some expired rows of each step. Returns the most that one statement has deleted.
    pub async fn prune_usage(&mut self) -> Result<u64, StoreError> {
        let (now, limit) = (OffsetDateTime::now_utc(), i64::from(STEP_ROWS_MAX));
        let mut most = 0;
        for step in Step::ALL {
            let Some(before) = step.expires_before(now) else {
                continue;
            };
            let of_tenants = sqlx::query!(
                r#"delete from usage where ctid = any(array(
                    select ctid from usage where step = $1 and start < $2 order by start limit $3))"#,
                step.as_str(),
                before,
                limit
            );
            let totals = sqlx::query!(
                r#"delete from usage_totals where ctid = any(array(
                    select ctid from usage_totals where step = $1 and start < $2 order by start limit $3))"#,
                step.as_str(),
                before,
                limit
            );
            most = most.max(self.run(of_tenants).await?);
            most = most.max(self.run(totals).await?);
        }
        Ok(most)
    }
}
