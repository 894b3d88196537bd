//! The job that warns an organization's owners when the storage of a tenant fills up.
//!
//! This mail does not wait for that of integrations, which comes once an hour: a tenant can fill within minutes.

use std::time::Duration;

use tessera_domain::advice::Advice;
use tessera_store::{DueWarnings, StoreError, TenantRow, Tx};
use tessera_tenancy::findings::Fill;

use crate::app::App;
use crate::mail::Mail;

/// The time between two such mails to an organization. One dead target can fill all of its tenants.
const PAUSE: Duration = Duration::from_mins(1);
/// Warnings that one mail stands for, and those that it names.
const WARNINGS_MAX: u32 = 500;
const NAMED_MAX: usize = 20;

/// Queues the mails of one organization. Returns whether more may be left to do.
pub(crate) async fn warn_of_full_storage(tx: &mut Tx, app: &App) -> Result<bool, StoreError> {
    let Some(due) = tx.take_storage_warnings(PAUSE, WARNINGS_MAX).await? else {
        return Ok(false);
    };
    let warnings = still_true(tx, &due).await?;
    let Some(first) = warnings.first().filter(|_| app.mailer.is_on()) else {
        return Ok(true);
    };
    for owner in tx.owner_addresses(due.organization).await? {
        let mut mail = mail(owner.as_str(), first, &warnings);
        if let Some(url) = &app.public_url {
            let slug = &first.0.slug;
            mail = mail.button(
                format!("Open {slug}"),
                format!("{url}/console/tenants/{slug}"),
            );
        }
        app.mailer.queue(tx, mail).await?;
    }
    let mailed = warnings
        .into_iter()
        .map(|(tenant, fill)| (tenant.id, fill.limit));
    tx.note_storage_mailed(&Vec::from_iter(mailed)).await?;
    Ok(true)
}

/// The warnings with their present figures, the fullest first. A tenant may have made room, or have another owner now.
async fn still_true(tx: &mut Tx, due: &DueWarnings) -> Result<Vec<(TenantRow, Fill)>, StoreError> {
    let ids = Vec::from_iter(due.limits.iter().map(|(tenant, _)| *tenant));
    let mut warnings = Vec::new();
    for (tenant, reports) in tx.tenants_with_reports(&ids).await? {
        let is_due = |fill: &&Fill| due.limits.contains(&(tenant.id, fill.limit.clone()));
        if tenant.organization == Some(due.organization) {
            let fills = reports.fills().filter(is_due);
            warnings.extend(fills.map(|fill| (tenant.clone(), fill.clone())));
        }
    }
    warnings.sort_by_key(|(_, fill)| std::cmp::Reverse(fill.percent()));
    Ok(warnings)
}

fn mail(to: &str, (tenant, fill): &(TenantRow, Fill), all: &[(TenantRow, Fill)]) -> Mail {
    let (slug, percent) = (&tenant.slug, fill.percent().min(100));
    let subject = match (
        all.iter().all(|(of, _)| of.id == tenant.id),
        fill.is_of_retained(),
    ) {
        (true, false) => format!("The queues of the tenant {slug} are {percent}% full"),
        (true, true) => {
            format!("The storage for retained messages of the tenant {slug} is {percent}% full")
        }
        (false, _) => format!("The storage of {slug} and other tenants is nearly full"),
    };
    let mut mail = Mail::new(to, subject);
    for (tenant, fill) in all.iter().take(NAMED_MAX) {
        let Advice { detail, action, .. } = Advice::filling(&tenant.slug, fill);
        mail = mail
            .paragraph(format!("In the tenant {}, {detail}", tenant.slug))
            .paragraph(action);
    }
    if let others @ 1.. = all.len().saturating_sub(NAMED_MAX) {
        mail = mail.paragraph(format!(
            "Further warnings that this mail does not list: {others}. `tessera tenant health --problems` has them all."
        ));
    }
    mail.paragraph(
        "A plan with higher limits also makes room. You get this warning again only after usage has fallen.",
    )
}
