//! Adds the nodes' reports of metered usage to its history, each report once.

use std::collections::BTreeMap;

use serde::Serialize;
use tessera_domain::usage::{METER_MAX, Period, Step, time_of};
use tessera_tenancy::{MeterReport, Meters, encode_hex};
use time::OffsetDateTime;

use crate::convert::{signed, to_json, unsigned};
use crate::error::StoreError;
use crate::store::{Store, Tx, View};

/// The usage of one tenant in a report, and what the tenant was at that time. Ids are hexadecimal.
#[derive(Debug, Serialize)]
struct Reported {
    tenant: String,
    organization: Option<String>,
    slug: String,
    plan: String,
    plan_version: i64,
    #[serde(flatten)]
    meters: Meters,
    /// By how much it raises the peak of the stored bytes on its day.
    stored_byte_days: u64,
}

/// The peaks in a tenant's row before the report.
#[derive(Debug)]
struct Peaks {
    organization: Option<String>,
    connections: u64,
    stored_bytes: u64,
}

/// What a report adds to the total of an organization or, without one, of the platform.
#[derive(Debug, Serialize)]
struct Total<'a> {
    organization: Option<&'a str>,
    #[serde(flatten)]
    meters: Meters,
}

impl Store {
    /// Adds a report to the history, unless it was added before. Tenants that this database never had are left out.
    pub async fn take_meter_report(
        &self,
        report: &MeterReport,
        now: OffsetDateTime,
    ) -> Result<(), StoreError> {
        let mut tx = self.begin(View::Platform).await?;
        let revision = tx.next_usage_revision().await?;
        if !tx.is_new_report(report).await? {
            return tx.rollback().await;
        }
        let time = time_of(report, now);
        let month = Step::Month.period_at(time);
        let ended_month = (month.end() <= now).then_some(month.start);
        let (ids, mut reported) = tx.reported_tenants(report, ended_month).await?;
        let mut periods = Step::ALL.map(|step| step.period_at(time)).to_vec();
        periods.retain(|period| !period.has_expired(now));
        for &period in periods.iter().filter(|period| period.step != Step::Month) {
            let peaks = tx.usage_peaks(period, &ids).await?;
            let peaks_of =
                |tenant: &Reported| peaks.get(&tenant.tenant).map_or(&[][..], Vec::as_slice);
            if period.step == Step::Day {
                let continued = tx.peaks_before_restores(period, &ids).await?;
                for tenant in &mut reported {
                    let before = peaks_of(tenant).iter().chain(continued.get(&tenant.tenant));
                    tenant.stored_byte_days = increase(tenant.meters, before).stored_bytes_peak;
                }
            }
            let tenants = reported.iter().map(|tenant| (tenant, peaks_of(tenant)));
            tx.add_usage_totals(period, &totals(tenants)).await?;
        }
        tx.set_usage_age(time, now).await?;
        tx.add_usage(&periods, &reported, revision).await?;
        tx.queue_spend_checks(&ids).await?;
        tx.commit().await
    }
}

impl Tx {
    /// Waits for the reports before this one. So no other one changes the peaks between their reading and their writing.
    async fn next_usage_revision(&mut self) -> Result<i64, StoreError> {
        let next = sqlx::query_scalar!(
            "update usage_revision set revision = revision + 1 returning revision"
        );
        Ok(next.fetch_one(&mut *self.sql).await?)
    }

    /// Records the report's number, if it is above the last one of its source.
    async fn is_new_report(&mut self, report: &MeterReport) -> Result<bool, StoreError> {
        let statement = sqlx::query!(
            r#"insert into usage_sources as old (source_id, number) values ($1, $2)
            on conflict (source_id) do update set number = excluded.number where old.number < excluded.number"#,
            report.source.as_bytes(),
            signed(report.number)?
        );
        Ok(self.run(statement).await? > 0)
    }

    /// The ids of a report's tenants, and each known tenant once. Usage of a month that has ended keeps the plan and the
    /// organization that the month ended with: otherwise a change on the first would apply to the bill of the month before. The
    /// month's last row has them, unless the tenant was moved later in that month and has not changed since the month ended.
    async fn reported_tenants(
        &mut self,
        report: &MeterReport,
        ended_month: Option<OffsetDateTime>,
    ) -> Result<(Vec<Vec<u8>>, Vec<Reported>), StoreError> {
        let mut meters = BTreeMap::<Vec<u8>, Meters>::new();
        for of in report.tenants.iter().filter(|of| !of.meters.is_zero()) {
            let id = of.tenant.as_bytes().to_vec();
            meters.entry(id).or_default().merge(of.meters);
        }
        let ids: Vec<_> = meters.keys().cloned().collect();
        let rows = sqlx::query!(
            r#"select distinct on (tenant_id) tenant_id as "tenant_id!", organization_id, slug as "slug!", plan as "plan!",
                plan_version as "plan_version!"
            from (select 1 as choice, revision, tenant_id, organization_id, slug, plan, plan_version from usage
                    where tenant_id = any($1) and step = '1mo' and start = (select $2::timestamptz)
                        and not exists (select from tenants t where t.tenant_id = usage.tenant_id
                            and t.organization_id is distinct from usage.organization_id
                            and date_trunc('month', t.updated_at, 'UTC') <= usage.start)
                union all select 2, 0, tenant_id, organization_id, slug, plan, plan_version from tenants
                    where tenant_id = any($1)
                union all select 3, 0, tenant_id, organization_id, slug, plan, plan_version from former_tenants
                    where tenant_id = any($1)) known
            order by tenant_id, choice, revision desc"#,
            &ids,
            ended_month
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let reported = rows.into_iter().map(|row| Reported {
            tenant: encode_hex(&row.tenant_id),
            organization: row.organization_id.map(|id| encode_hex(&id)),
            slug: row.slug,
            plan: row.plan,
            plan_version: row.plan_version,
            meters: bounded(meters.remove(&row.tenant_id).unwrap_or_default()),
            stored_byte_days: 0,
        });
        Ok((ids, reported.collect()))
    }

    /// By tenant. One that has changed its organization in this period has several.
    async fn usage_peaks(
        &mut self,
        period: Period,
        tenants: &[Vec<u8>],
    ) -> Result<BTreeMap<String, Vec<Peaks>>, StoreError> {
        // The statistics know no rows of a new period. Without `offset 0`, PostgreSQL would read all of them for each report.
        let rows = sqlx::query!(
            r#"select tenant_id as "tenant_id!", organization_id, connections_peak as "connections_peak!",
                stored_bytes_peak as "stored_bytes_peak!"
            from unnest($1::bytea[]) as reported (id),
                lateral (select * from usage where tenant_id = id and step = $2 and start = $3 offset 0) used"#,
            tenants,
            period.step.as_str(),
            period.start
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let mut peaks = BTreeMap::<_, Vec<_>>::new();
        for row in rows {
            peaks
                .entry(encode_hex(&row.tenant_id))
                .or_default()
                .push(Peaks {
                    organization: row.organization_id.map(|id| encode_hex(&id)),
                    connections: unsigned(row.connections_peak)?,
                    stored_bytes: unsigned(row.stored_bytes_peak)?,
                });
        }
        Ok(peaks)
    }

    /// By tenant, the stored bytes on this day of the deleted tenants that it continues under their slug. A restore brings the
    /// same bytes back, and the day is charged once.
    async fn peaks_before_restores(
        &mut self,
        day: Period,
        tenants: &[Vec<u8>],
    ) -> Result<BTreeMap<String, Peaks>, StoreError> {
        let rows = sqlx::query!(
            r#"select own.tenant_id, (select max((select max(stored_bytes_peak) from usage
                        where tenant_id = former.tenant_id and step = '1d' and start = (select $2::timestamptz)))
                    from plan_periods former
                    where former.lineage_id = own.lineage_id and former.ended_at >= $2 and former.slug = own.slug) as "stored_bytes?"
            from plan_periods own where own.tenant_id = any($1) and own.lineage_id <> own.tenant_id and own.began_at >= $2"#,
            tenants,
            day.start
        );
        let mut peaks = BTreeMap::new();
        for row in rows.fetch_all(&mut *self.sql).await? {
            let stored_bytes = unsigned(row.stored_bytes.unwrap_or(0))?;
            peaks.insert(
                encode_hex(&row.tenant_id),
                Peaks {
                    organization: None,
                    connections: 0,
                    stored_bytes,
                },
            );
        }
        Ok(peaks)
    }

    /// Tells the trigger that finds the plan in force how long ago the report's window has ended.
    async fn set_usage_age(
        &mut self,
        window: OffsetDateTime,
        now: OffsetDateTime,
    ) -> Result<(), StoreError> {
        let age = (now - window).whole_seconds() - signed(MeterReport::WINDOW_SECONDS)?;
        if age > 0 {
            let set = sqlx::query_scalar!(
                "select set_config('tessera.usage_age', $1, true)",
                age.to_string()
            );
            set.fetch_one(&mut *self.sql).await?;
        }
        Ok(())
    }

    async fn add_usage(
        &mut self,
        periods: &[Period],
        reported: &[Reported],
        revision: i64,
    ) -> Result<(), StoreError> {
        let (steps, starts) = columns_of(periods);
        self.run(sqlx::query!(
            r#"insert into usage as old (tenant_id, step, start, organization_id, slug, plan, plan_version, revision,
                messages_in, messages_out, messages_dropped, bytes_in, bytes_out, connection_seconds,
                connections_peak, stored_bytes_peak, stored_byte_days)
            select decode(tenant, 'hex'), step, start, decode(organization, 'hex'), slug, plan, plan_version, $4,
                messages_in, messages_out, messages_dropped, bytes_in, bytes_out, connection_seconds,
                connections_peak, stored_bytes_peak, case step when '1mo' then stored_byte_days else 0 end
            from unnest($1::text[], $2::timestamptz[]) as periods (step, start),
                jsonb_to_recordset($3) as reported (tenant text, organization text, slug text, plan text,
                    plan_version bigint, messages_in bigint, messages_out bigint, messages_dropped bigint,
                    bytes_in bigint, bytes_out bigint, connection_seconds bigint, connections_peak bigint,
                    stored_bytes_peak bigint, stored_byte_days bigint)
            order by step
            on conflict (tenant_id, step, start, coalesce(organization_id, '')) do update set
                plan = excluded.plan, plan_version = excluded.plan_version, revision = excluded.revision,
                messages_in = least(old.messages_in + excluded.messages_in, $5),
                messages_out = least(old.messages_out + excluded.messages_out, $5),
                messages_dropped = least(old.messages_dropped + excluded.messages_dropped, $5),
                bytes_in = least(old.bytes_in + excluded.bytes_in, $5),
                bytes_out = least(old.bytes_out + excluded.bytes_out, $5),
                connection_seconds = least(old.connection_seconds + excluded.connection_seconds, $5),
                connections_peak = greatest(old.connections_peak, excluded.connections_peak),
                stored_bytes_peak = greatest(old.stored_bytes_peak, excluded.stored_bytes_peak),
                stored_byte_days = least(old.stored_byte_days + excluded.stored_byte_days, $5)"#,
            &steps,
            &starts,
            to_json(&reported)?,
            revision,
            signed(METER_MAX)?
        ))
        .await?;
        Ok(())
    }

    async fn add_usage_totals(
        &mut self,
        period: Period,
        totals: &[Total<'_>],
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"insert into usage_totals as old (step, start, organization_id, messages_in, messages_out,
                messages_dropped, bytes_in, bytes_out, connection_seconds, connections_peak, stored_bytes_peak)
            select $1, $2, decode(coalesce(organization, ''), 'hex'), messages_in, messages_out,
                messages_dropped, bytes_in, bytes_out, connection_seconds, connections_peak, stored_bytes_peak
            from jsonb_to_recordset($3) as totals (organization text, messages_in bigint, messages_out bigint,
                messages_dropped bigint, bytes_in bigint, bytes_out bigint, connection_seconds bigint,
                connections_peak bigint, stored_bytes_peak bigint)
            on conflict (step, start, organization_id) do update set
                messages_in = least(old.messages_in + excluded.messages_in, $4),
                messages_out = least(old.messages_out + excluded.messages_out, $4),
                messages_dropped = least(old.messages_dropped + excluded.messages_dropped, $4),
                bytes_in = least(old.bytes_in + excluded.bytes_in, $4),
                bytes_out = least(old.bytes_out + excluded.bytes_out, $4),
                connection_seconds = least(old.connection_seconds + excluded.connection_seconds, $4),
                connections_peak = least(old.connections_peak + excluded.connections_peak, $4),
                stored_bytes_peak = least(old.stored_bytes_peak + excluded.stored_bytes_peak, $4)"#,
            period.step.as_str(),
            period.start,
            to_json(&totals)?,
            signed(METER_MAX)?
        ))
        .await?;
        Ok(())
    }
}

/// The steps and the starts of periods, as a statement takes them.
pub(crate) fn columns_of(periods: &[Period]) -> (Vec<String>, Vec<OffsetDateTime>) {
    let columns = |period: &Period| (period.step.as_str().to_owned(), period.start);
    periods.iter().map(columns).unzip()
}

/// What these tenants, each with its peaks before the report, add to the totals of one period.
fn totals<'a>(tenants: impl Iterator<Item = (&'a Reported, &'a [Peaks])>) -> Vec<Total<'a>> {
    let mut totals = BTreeMap::<Option<&str>, Meters>::new();
    for (tenant, before) in tenants {
        add(
            totals.entry(None).or_default(),
            increase(tenant.meters, before.iter()),
        );
        if let Some(organization) = &tenant.organization {
            let before = before
                .iter()
                .filter(|of| of.organization == tenant.organization);
            add(
                totals.entry(Some(organization)).or_default(),
                increase(tenant.meters, before),
            );
        }
    }
    let total = |(organization, meters)| Total {
        organization,
        meters: bounded(meters),
    };
    totals.into_iter().map(total).collect()
}

/// What a tenant's report adds to a sum over tenants: all its counts, and of its peaks only what is above those before.
fn increase<'a>(meters: Meters, before: impl Iterator<Item = &'a Peaks>) -> Meters {
    let (connections, stored_bytes) = before.fold((0, 0), |(connections, stored_bytes), of| {
        (
            of.connections.max(connections),
            of.stored_bytes.max(stored_bytes),
        )
    });
    Meters {
        connections_peak: meters.connections_peak.saturating_sub(connections),
        stored_bytes_peak: meters.stored_bytes_peak.saturating_sub(stored_bytes),
        ..meters
    }
}

/// The peaks of different tenants are summed like their counts.
fn add(total: &mut Meters, more: Meters) {
    total.merge(Meters {
        connections_peak: total.connections_peak.saturating_add(more.connections_peak),
        stored_bytes_peak: total
            .stored_bytes_peak
            .saturating_add(more.stored_bytes_peak),
        ..more
    });
}

/// No report may make a statement fail: its node would send it for ever.
fn bounded(meters: Meters) -> Meters {
    Meters {
        messages_in: meters.messages_in.min(METER_MAX),
        messages_out: meters.messages_out.min(METER_MAX),
        messages_dropped: meters.messages_dropped.min(METER_MAX),
        bytes_in: meters.bytes_in.min(METER_MAX),
        bytes_out: meters.bytes_out.min(METER_MAX),
        connection_seconds: meters.connection_seconds.min(METER_MAX),
        connections_peak: meters.connections_peak.min(METER_MAX),
        stored_bytes_peak: meters.stored_bytes_peak.min(METER_MAX),
    }
}
