//! Reads the recorded history of tenants with their lineages, and has the domain price it.

use std::collections::BTreeMap;

use serde::Deserialize;
use tessera_domain::billing::{
    BilledUsage, Money, Month, PlanPeriod, Prices, TenantHistory, forecast_lineage, price_lineage,
};
use tessera_tenancy::{OrganizationId, PlanSlug, TenantId, TenantSlug};
use time::OffsetDateTime;

use super::previews::{BilledMonth, Pricing, TenantInvoiceRow};
use super::subject::BillingSubject;
use crate::convert::{from_json, id_bytes};
use crate::error::StoreError;
use crate::store::Tx;

/// A tenant of a lineage.
struct Member {
    tenant: TenantId,
    organization: Option<OrganizationId>,
    recorded: Recorded,
}

/// A history as `tessera_billing_histories` gives it.
#[derive(Deserialize)]
struct Recorded {
    slug: TenantSlug,
    /// At its last report.
    plan: PlanSlug,
    plan_version: u64,
    /// `None` if it was deleted or has another owner now.
    #[serde(with = "time::serde::timestamp::option")]
    created_at: Option<OffsetDateTime>,
    /// Of the whole month. `None`: no node has reported the tenant.
    usage: Option<BilledUsage>,
    cap: Option<Money>,
    periods: Vec<RecordedPeriod>,
}

#[derive(Deserialize)]
struct RecordedPeriod {
    id: u64,
    plan: PlanSlug,
    plan_version: u64,
    #[serde(with = "time::serde::timestamp")]
    began_at: OffsetDateTime,
    usage: Option<BilledUsage>,
    #[serde(with = "time::serde::timestamp::option")]
    first_used_at: Option<OffsetDateTime>,
    is_prorated: bool,
}

type PriceList = BTreeMap<(PlanSlug, u64), Prices>;

impl Tx {
    /// The previews of these tenants, in their order. That of a tenant without usage has no lines.
    pub(super) async fn price_tenants(
        &mut self,
        billed: &BilledMonth,
        tenants: &[BillingSubject],
    ) -> Result<Vec<TenantInvoiceRow>, StoreError> {
        let lineages = self.lineages(billed, tenants).await?;
        let rows = self.price_lineages(billed, lineages).await?.into_iter();
        let key = |subject: BillingSubject| (subject.payer().id(), subject.id());
        let mut rows: BTreeMap<_, _> = rows.map(|row| (key(row.subject()), row)).collect();
        Ok(tenants
            .iter()
            .filter_map(|tenant| rows.remove(&key(*tenant)))
            .collect())
    }

    /// The previews of these tenants and of all others in their lineages. `used` is priced also if it has no usage yet.
    pub(super) async fn price_with_lineages(
        &mut self,
        billed: &BilledMonth,
        tenants: &[BillingSubject],
        used: TenantId,
    ) -> Result<Vec<TenantInvoiceRow>, StoreError> {
        let mut lineages = self.lineages(billed, tenants).await?;
        let mut members = lineages.iter_mut().flatten();
        if let Some(member) = members.find(|member| member.tenant == used) {
            member.recorded.usage.get_or_insert_default();
        }
        self.price_lineages(billed, lineages).await
    }

    async fn price_lineages(
        &mut self,
        billed: &BilledMonth,
        lineages: Vec<Vec<Member>>,
    ) -> Result<Vec<TenantInvoiceRow>, StoreError> {
        let periods = lineages
            .iter()
            .flatten()
            .flat_map(|member| &member.recorded.periods);
        let versions = periods
            .map(|period| (period.plan.clone(), period.plan_version))
            .collect();
        let prices = self.prices_of(&versions).await?;
        Ok(lineages
            .into_iter()
            .flat_map(|lineage| priced(billed, lineage, &prices))
            .collect())
    }

    /// The lineages that have these tenants, each with its oldest tenant first.
    async fn lineages(
        &mut self,
        billed: &BilledMonth,
        tenants: &[BillingSubject],
    ) -> Result<Vec<Vec<Member>>, StoreError> {
        let (ids, payers): (Vec<_>, Vec<_>) = tenants
            .iter()
            .map(|tenant| (tenant.id().to_vec(), tenant.payer().id().to_vec()))
            .unzip();
        let rows = sqlx::query!(
            r#"select tenant_id as "tenant_id!", organization_id, lineage_id, history as "history!"
            from tessera_billing_histories($1, $2, $3)"#,
            billed.month.start(),
            &ids,
            &payers
        );
        let (mut lineages, mut alone) = (BTreeMap::<_, Vec<Member>>::new(), Vec::new());
        for row in rows.fetch_all(&mut *self.sql).await? {
            let organization = row.organization_id.as_deref().map(id_bytes).transpose()?;
            let recorded: Recorded = from_json(row.history, "history of a tenant")?;
            let member = Member {
                tenant: TenantId::from_bytes(id_bytes(&row.tenant_id)?),
                organization: organization.map(OrganizationId::from_bytes),
                recorded: recorded.prepared_for(billed),
            };
            match row.lineage_id {
                Some(lineage) => lineages
                    .entry((organization, lineage))
                    .or_default()
                    .push(member),
                None => alone.push(vec![member]),
            }
        }
        for members in lineages.values_mut() {
            members.sort_by_key(|member| member.recorded.periods.first().map(|period| period.id));
        }
        Ok(lineages.into_values().chain(alone).collect())
    }
}

impl Recorded {
    /// With at least one period, in order, and with the plan by which the month is to be priced.
    fn prepared_for(mut self, billed: &BilledMonth) -> Self {
        self.periods.sort_by_key(|period| period.id);
        if self.periods.is_empty() {
            // The month is older than the recording of periods.
            self.periods.push(RecordedPeriod {
                id: 0,
                plan: self.plan.clone(),
                plan_version: self.plan_version,
                began_at: billed.month.start(),
                usage: None,
                first_used_at: None,
                is_prorated: false,
            });
        }
        if let Pricing::Plan(plan, version) = &billed.pricing {
            self.cap = None;
            for period in &mut self.periods {
                (period.plan, period.plan_version) = (plan.clone(), *version);
            }
        }
        self
    }

    fn history(&self, month: Month, prices: &PriceList) -> TenantHistory {
        let with_prices = |period: &RecordedPeriod| PlanPeriod {
            plan: period.plan.clone(),
            plan_version: period.plan_version,
            prices: prices
                .get(&(period.plan.clone(), period.plan_version))
                .copied()
                .unwrap_or_default(),
            began_at: period.began_at,
            usage: period.usage.unwrap_or_default(),
        };
        let mut periods: Vec<_> = self.periods.iter().map(with_prices).collect();
        if let Some((total, (first, later))) = self.usage.zip(periods.split_first_mut()) {
            // It also has what was reported before periods were recorded.
            first.usage = later
                .iter()
                .map(|period| period.usage)
                .fold(total, BilledUsage::minus);
        } else {
            periods.clear();
        }
        TenantHistory {
            slug: self.slug.clone(),
            in_use_since: self.in_use_since(month),
            is_prorated: self.periods.first().is_some_and(|first| first.is_prorated),
            cap: self.cap,
            periods,
        }
    }

    fn in_use_since(&self, month: Month) -> Option<OffsetDateTime> {
        let recorded = self
            .periods
            .iter()
            .filter_map(|period| period.first_used_at);
        // Usage that is older than the recording of periods has no time.
        let since = recorded.min().unwrap_or_else(|| month.start());
        (self.created_at.is_some() && self.usage.is_some()).then_some(since)
    }
}

fn priced(billed: &BilledMonth, lineage: Vec<Member>, prices: &PriceList) -> Vec<TenantInvoiceRow> {
    let histories: Vec<_> = lineage
        .iter()
        .map(|member| member.recorded.history(billed.month, prices))
        .collect();
    let bills = price_lineage(billed.month, &histories);
    let forecasts = forecast_lineage(billed.month, &histories, billed.now);
    let rows = lineage
        .into_iter()
        .zip(bills)
        .zip(forecasts)
        .zip(&histories);
    rows.map(|(((member, bill), forecast), history)| TenantInvoiceRow {
        tenant: member.tenant,
        organization: member.organization,
        slug: member.recorded.slug,
        plan: member.recorded.plan,
        plan_version: member.recorded.plan_version,
        lines: bill.lines,
        charges: bill.charges,
        forecast,
        has_forecast: history.has_forecast(billed.now),
        counted: bill.counted,
        counted_under_cap: bill.counted_under_cap,
        organization_waived: Money::ZERO,
        organization_credit: Money::ZERO,
    })
    .collect()
}
