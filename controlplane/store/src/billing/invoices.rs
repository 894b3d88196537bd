//! Reads invoices: the stored ones of a closed month, or else previews.

use tessera_domain::billing::{Charges, Money, Month};
use tessera_tenancy::{OrganizationId, TenantId};

use super::parties::party_of;
use super::previews::{BilledMonth, InvoiceHead, InvoiceRow, Pricing, TenantInvoiceRow};
use super::subject::{BillingSubject, InvoiceRange};
use super::{OPEN_MONTHS_MAX, charges, money};
use crate::convert::{from_json, id_bytes, parsed, unsigned};
use crate::error::StoreError;
use crate::store::Tx;

/// A stored invoice of a payer.
struct Row {
    month: time::OffsetDateTime,
    tenant_id: Option<Vec<u8>>,
    organization_id: Option<Vec<u8>>,
    slug: Option<String>,
    base_charges: i64,
    usage_charges: i64,
    waived: i64,
    credit: i64,
    credit_left: i64,
    number: Option<i64>,
    closed_at: Option<time::OffsetDateTime>,
    seller: Option<serde_json::Value>,
    buyer: Option<serde_json::Value>,
}

impl Tx {
    /// A month with the pricing that holds for it now. `None` stands for the running one.
    pub async fn billed_month(&mut self, month: Option<Month>) -> Result<BilledMonth, StoreError> {
        let row = sqlx::query!(
            r#"select tessera_billing_time() as "now!", tessera_last_invoiced_month() as closed"#
        )
        .fetch_one(&mut *self.sql)
        .await?;
        let month = month.unwrap_or_else(|| Month::of(row.now));
        let is_closed = row.closed.is_some_and(|closed| month.start() <= closed);
        Ok(BilledMonth {
            month,
            now: row.now,
            pricing: if is_closed {
                Pricing::Closed
            } else {
                Pricing::OwnPlans
            },
        })
    }

    /// At most `limit` invoices of tenants.
    pub async fn tenant_invoices(
        &mut self,
        billed: &BilledMonth,
        range: &InvoiceRange,
        limit: u32,
    ) -> Result<Vec<TenantInvoiceRow>, StoreError> {
        if billed.pricing != Pricing::Closed {
            return self.tenant_previews(billed, range, limit).await;
        }
        self.prefer_index_order().await?;
        let rows = sqlx::query!(
            r#"select tenant_id, organization_id, slug, plan, plan_version, lines, base_charges, usage_charges, waived,
                organization_waived, organization_credit
            from tenant_invoices
            where month = $1 and (payer_id, tenant_id) >= ($2, $3) and payer_id <= $4 and tenant_id <= $5
            order by payer_id, tenant_id limit $6"#,
            billed.month.start(),
            range.first_payer,
            range.first_tenant,
            range.last_payer.as_slice(),
            range.last_tenant.as_slice(),
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| {
                let organization = row.organization_id.as_deref().map(id_bytes).transpose()?;
                let charges = charges(row.base_charges, row.usage_charges, row.waived)?;
                Ok(TenantInvoiceRow {
                    tenant: TenantId::from_bytes(id_bytes(&row.tenant_id)?),
                    organization: organization.map(OrganizationId::from_bytes),
                    slug: parsed(&row.slug, "slug")?,
                    plan: parsed(&row.plan, "plan")?,
                    plan_version: unsigned(row.plan_version)?,
                    lines: from_json(row.lines, "lines of an invoice")?,
                    charges,
                    forecast: charges,
                    has_forecast: false,
                    counted: Money::ZERO,
                    counted_under_cap: Money::ZERO,
                    organization_waived: money(row.organization_waived)?,
                    organization_credit: money(row.organization_credit)?,
                })
            })
            .collect()
    }

    /// At most `limit` invoices of payers. The range must begin at a payer's first tenant, or after its last one.
    pub async fn payer_invoices(
        &mut self,
        billed: &BilledMonth,
        range: &InvoiceRange,
        limit: u32,
    ) -> Result<Vec<InvoiceRow>, StoreError> {
        if billed.pricing != Pricing::Closed {
            let mut payers = self.payer_previews(billed, range, limit).await?;
            self.complete_payers(billed, &mut payers).await?;
            return Ok(payers);
        }
        self.prefer_index_order().await?;
        let rows = sqlx::query_as!(
            Row,
            r#"select month, tenant_id, organization_id, slug, base_charges, usage_charges, waived, credit, credit_left,
                number, closed_at, seller, buyer
            from invoices
            where month = $1 and payer_id between $2 and $3 and (payer_id > $2 or $4)
            order by payer_id limit $5"#,
            billed.month.start(),
            range.first_payer,
            range.last_payer.as_slice(),
            range.begins_with_payer(),
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(InvoiceRow::try_from).collect()
    }

    /// The preview of a subject that has used nothing.
    pub async fn empty_preview(
        &mut self,
        billed: &BilledMonth,
        subject: BillingSubject,
        slug: String,
    ) -> Result<InvoiceRow, StoreError> {
        let mut row = InvoiceRow {
            subject,
            slug: Some(slug),
            charges: Charges::default(),
            forecast: Charges::default(),
            has_forecast: false,
            credit_left: Money::ZERO,
            head: InvoiceHead::default(),
        };
        if subject.payer() == subject {
            self.complete_payers(billed, std::slice::from_mut(&mut row))
                .await?;
        }
        Ok(row)
    }

    /// Gives previews of payers their credits and their parties.
    pub(super) async fn complete_payers(
        &mut self,
        billed: &BilledMonth,
        payers: &mut [InvoiceRow],
    ) -> Result<(), StoreError> {
        self.apply_credits(billed, payers).await?;
        self.name_parties(payers).await
    }

    /// The invoice with this number, once its whole month is closed.
    pub async fn numbered_invoice(
        &mut self,
        number: i64,
    ) -> Result<Option<(BilledMonth, InvoiceRow)>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select month, tenant_id, organization_id, slug, base_charges, usage_charges, waived, credit, credit_left,
                number, closed_at, seller, buyer
            from invoices where number = $1 and month <= tessera_last_invoiced_month()"#,
            number
        );
        let Some(row) = row.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        let billed = self.billed_month(Some(Month::of(row.month))).await?;
        Ok(Some((billed, row.try_into()?)))
    }

    /// At most `limit` invoices of an organization, the newest first; only of months before `before`, if it is given.
    pub async fn organization_invoices(
        &mut self,
        organization: OrganizationId,
        before: Option<Month>,
        limit: u32,
    ) -> Result<Vec<(BilledMonth, InvoiceRow)>, StoreError> {
        let range = InvoiceRange::of(BillingSubject::Organization(organization));
        let mut billed = self.billed_month(before.map(Month::previous)).await?;
        let mut found = Vec::new();
        for _ in 0..OPEN_MONTHS_MAX {
            if billed.pricing == Pricing::Closed {
                break;
            }
            let preview = self.payer_invoices(&billed, &range, 1).await?.pop();
            found.extend(preview.map(|row| (billed.clone(), row)));
            billed = self.billed_month(Some(billed.month.previous())).await?;
        }
        let closed = sqlx::query_as!(
            Row,
            r#"select month, tenant_id, organization_id, slug, base_charges, usage_charges, waived, credit, credit_left,
                number, closed_at, seller, buyer
            from invoices
            where payer_id = $1 and month <= $2 order by month desc limit $3"#,
            organization.as_bytes(),
            billed.month.start(),
            i64::from(limit)
        );
        for row in closed.fetch_all(&mut *self.sql).await? {
            let closed = BilledMonth {
                month: Month::of(row.month),
                now: billed.now,
                pricing: Pricing::Closed,
            };
            found.push((closed, row.try_into()?));
        }
        found.truncate(limit as usize);
        Ok(found)
    }
}

impl TryFrom<Row> for InvoiceRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        let (tenant, organization) = (row.tenant_id.as_deref(), row.organization_id.as_deref());
        let charges = charges(row.base_charges, row.usage_charges, row.waived)?;
        let charges = charges.credited(money(row.credit)?);
        Ok(Self {
            subject: BillingSubject::from_columns(tenant, organization)?,
            slug: row.slug,
            charges,
            forecast: charges,
            has_forecast: false,
            credit_left: money(row.credit_left)?,
            head: InvoiceHead {
                number: row.number.map(unsigned).transpose()?,
                closed_at: row.closed_at,
                seller: row.seller.map(party_of).transpose()?,
                buyer: row.buyer.map(party_of).transpose()?,
            },
        })
    }
}
