//! One step of the job that enforces spend limits, with the notices that it sends.

use std::time::Duration;

use serde_json::json;
use tessera_domain::Allowance;
use tessera_domain::billing::{LimitKind, SpendAction};
use tessera_store::billing::{BillingSubject, SpendNotice};
use tessera_store::{OrganizationRef, StoreError, TenantRef, Tx};

use crate::app::App;
use crate::billing::billing_mail::mail_credit_notice;
use crate::mail::Mail;
use crate::request::audit::{Audit, Auditor};

/// Notices of one limit that are mailed. Each change of the limit can cause one, and all customers share the mail queue.
const MAILED_NOTICES: Allowance = Allowance {
    count: 10,
    within: Duration::from_hours(24),
};

/// Checks some limits, and stops or resumes some tenants. Returns whether more may be left to do.
pub(crate) async fn enforce_spend_limits(tx: &mut Tx, app: &App) -> Result<bool, StoreError> {
    let checks = tx.check_spend_limits().await?;
    for notice in &checks.notices {
        send(tx, app, notice).await?;
    }
    Ok(tx.apply_pending_stops().await? || checks.has_more)
}

/// Writes the notice to the audit log, and queues an event for each tenant and a mail for each owner.
async fn send(tx: &mut Tx, app: &App, notice: &SpendNotice) -> Result<(), StoreError> {
    let SpendNotice { row, percent } = notice;
    let currency = tx.currency().await?.unwrap_or_default();
    let (operation, resource, mail_kind) = match row.kind {
        LimitKind::Spend => ("spend_limit_reached", "spend-limit", "spend_mail"),
        LimitKind::Credit => ("credit_limit_reached", "credit-limit", "credit_mail"),
    };
    let audit = Audit::named(resource).after(&json!({
        "percent": percent,
        "month": row.month.to_string(),
        "amount": row.limit.amount,
        "spent": row.state.spent,
        "currency": currency,
        "stopped": row.is_stopping,
    }));
    // The limit is locked, so its subject cannot have been deleted.
    let gone = StoreError::Corrupt("subject of a spend limit");
    let (whose, area, audit) = match row.subject {
        BillingSubject::Tenant(id, _) => {
            let tenant = tx.tenant(&TenantRef::Id(id)).await?.ok_or(gone)?;
            let slug = &tenant.slug;
            (
                format!("tenant {slug}"),
                format!("tenants/{slug}"),
                audit.in_tenant(&tenant),
            )
        }
        BillingSubject::Organization(id) => {
            let found = tx.organization(&OrganizationRef::Id(id)).await?;
            let slug = found.ok_or(gone)?.slug;
            (
                format!("organization {slug}"),
                format!("organizations/{slug}"),
                audit.in_organization(id),
            )
        }
    };
    Auditor::system(operation).record(tx, audit).await?;
    tx.queue_spend_event(notice).await?;
    let Some(organization) = row.subject.organization() else {
        return Ok(());
    };
    let subject = row.subject.to_string();
    let counted = tx.count_attempt(mail_kind, subject.as_bytes(), MAILED_NOTICES);
    if counted.await?.is_err() {
        return Ok(());
    }
    if row.kind == LimitKind::Credit {
        return mail_credit_notice(tx, app, notice).await;
    }
    for owner in tx.owner_addresses(organization).await? {
        let mut mail = notice_mail(owner.as_str(), notice, &whose, &currency);
        if let Some(url) = &app.public_url {
            mail = mail.button(
                "Review spend limit",
                format!("{url}/console/{area}/billing"),
            );
        }
        app.mailer.queue(tx, mail).await?;
    }
    Ok(())
}

fn notice_mail(to: &str, notice: &SpendNotice, whose: &str, currency: &str) -> Mail {
    let SpendNotice { row, percent } = notice;
    let consequence = match (row.limit.action, row.is_stopping) {
        (SpendAction::Notify, _) => {
            "This limit only notifies you. Devices stay connected, and all usage is charged."
        }
        (SpendAction::Stop, false) => {
            "When the limit is reached, its devices will be disconnected."
        }
        (SpendAction::Stop, true) => {
            "Its devices are being disconnected. Their sessions and messages are kept. \
             They can connect again when you raise or remove the limit, or when the next month begins (UTC)."
        }
    };
    let usage = format!(
        "In {}, the usage of the {whose} amounts to {} {currency} so far. Its spend limit is {} {currency}.",
        row.month, row.state.spent, row.limit.amount
    );
    let subject = format!("The {whose} has reached {percent}% of its spend limit");
    Mail::new(to, subject)
        .paragraph(usage)
        .paragraph(consequence)
}
