//! The mails to an organization's owners about its invoices and its credit limit.

use tessera_domain::billing::Money;
use tessera_store::billing::{InvoiceNotice, SpendNotice};
use tessera_store::{OrganizationRef, StoreError, Tx};
use tessera_tenancy::OrganizationId;

use crate::app::App;
use crate::mail::Mail;

/// What each owner is told.
struct Letter {
    subject: String,
    paragraphs: Vec<String>,
    button: &'static str,
    /// Below the organization's address in the console.
    page: String,
}

/// An invoice on which everything is free is not worth a mail.
pub(crate) async fn mail_invoice(
    tx: &mut Tx,
    app: &App,
    notice: &InvoiceNotice,
) -> Result<(), StoreError> {
    let InvoiceNotice {
        number,
        month,
        organization,
        charges,
        credit_left,
    } = *notice;
    if charges.subtotal() == Money::ZERO {
        return Ok(());
    }
    mail_owners(tx, app, organization, |slug, currency| {
        let (total, credit) = (charges.total(), charges.credit);
        let mut paragraphs = vec![format!("The {month} invoice for {slug} is ready. The total is {total} {currency}.")];
        if credit > Money::ZERO {
            paragraphs.push(format!("A credit of {credit} {currency} was applied. Your remaining credit is {credit_left} {currency}."));
        }
        Letter {
            subject: format!("Your invoice {number} for {month}"),
            paragraphs,
            button: "View invoice",
            page: format!("invoice?month={month}"),
        }
    })
    .await
}

pub(crate) async fn mail_credit_notice(
    tx: &mut Tx,
    app: &App,
    notice: &SpendNotice,
) -> Result<(), StoreError> {
    let SpendNotice { row, percent } = notice;
    let consequence = if row.is_stopping {
        "Its devices are being disconnected. Their sessions and messages are kept. \
         They can connect again when the limit is raised, or when the next month begins (UTC)."
    } else {
        "When the limit is reached, its devices will be disconnected."
    };
    mail_owners(tx, app, row.subject.organization(), |slug, currency| {
        let charges = format!(
            "In {}, the charges of the organization {slug} amount to {} {currency} so far. Its credit limit is {} {currency}.",
            row.month, row.state.spent, row.limit.amount
        );
        Letter {
            subject: format!("The organization {slug} has reached {percent}% of its credit limit"),
            paragraphs: vec![charges, format!("{consequence} Contact support for a higher limit.")],
            button: "View billing",
            page: "billing".to_owned(),
        }
    })
    .await
}

/// `write` is given the organization's slug and the currency. A deleted organization has nobody to tell.
async fn mail_owners(
    tx: &mut Tx,
    app: &App,
    organization: Option<OrganizationId>,
    write: impl FnOnce(&str, &str) -> Letter + Send,
) -> Result<(), StoreError> {
    let Some(id) = organization.filter(|_| app.mailer.is_on()) else {
        return Ok(());
    };
    let Some(found) = tx.organization(&OrganizationRef::Id(id)).await? else {
        return Ok(());
    };
    let currency = tx.currency().await?.unwrap_or_default();
    let letter = write(&found.slug, &currency);
    for owner in tx.owner_addresses(id).await? {
        let mut mail = Mail::new(owner.as_str(), &letter.subject);
        for paragraph in &letter.paragraphs {
            mail = mail.paragraph(paragraph);
        }
        if let Some(url) = &app.public_url {
            let link = format!("{url}/console/organizations/{}/{}", found.slug, letter.page);
            mail = mail.button(letter.button, link);
        }
        app.mailer.queue(tx, mail).await?;
    }
    Ok(())
}
