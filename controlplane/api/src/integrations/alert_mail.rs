//! The mail that tells an organization's owners of alerts. Alerts are collected, so that it comes at most once an hour.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tessera_store::{OrganizationRef, StoreError, TenantRow, Tx};
use tessera_tenancy::event_request::{Alert, AlertKind};

use crate::app::App;
use crate::mail::Mail;

/// How long the first alert waits for others. One cause often stops many integrations.
const COLLECT_FOR: Duration = Duration::from_secs(30);
/// The time between two mails to an organization.
const PAUSE: Duration = Duration::from_hours(1);
/// Alerts that one mail names.
const NAMED_MAX: usize = 20;

/// The alerts of one mail. Its JSON is stored.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Digest {
    named: Vec<Entry>,
    /// Those beyond [`NAMED_MAX`].
    others: u64,
}

#[derive(Debug, Serialize, Deserialize)]
struct Entry {
    tenant: String,
    alert: Alert,
    has_recovered: bool,
}

/// Adds an alert to the next mail of the tenant's organization. A recovery causes no mail of its own.
pub(super) async fn add(tx: &mut Tx, tenant: &TenantRow, alert: Alert) -> Result<(), StoreError> {
    let Some(organization) = tenant.organization else {
        return Ok(());
    };
    let mut digest = Digest::read(tx.unmailed_alerts(organization).await?);
    digest.add(tenant.slug.as_str(), alert);
    if digest.named.is_empty() {
        return Ok(());
    }
    tx.set_unmailed_alerts(organization, json!(digest), COLLECT_FOR)
        .await
}

/// Queues the mails of one organization. Returns whether one was due.
pub(super) async fn send_due(tx: &mut Tx, app: &App) -> Result<bool, StoreError> {
    let Some((id, alerts)) = tx.take_unmailed_alerts(PAUSE).await? else {
        return Ok(false);
    };
    let digest = Digest::read(alerts);
    if let Some(first) = digest.named.first()
        && let Some(organization) = tx.organization(&OrganizationRef::Id(id)).await?
    {
        for owner in tx.owner_addresses(id).await? {
            let mut mail = digest.mail(owner.as_str(), &organization.slug);
            if let Some(url) = &app.public_url {
                let link = format!("{url}/console/tenants/{}/integrations", first.tenant);
                mail = mail.button(format!("View the integrations of {}", first.tenant), link);
            }
            app.mailer.queue(tx, mail).await?;
        }
    }
    Ok(true)
}

impl Digest {
    fn read(stored: Option<Value>) -> Self {
        let digest = stored.and_then(|stored| serde_json::from_value(stored).ok());
        digest.unwrap_or_default()
    }

    fn add(&mut self, tenant: &str, alert: Alert) {
        let (id, kind) = (alert.details.integration_id, alert.kind);
        let is_its = |entry: &Entry| entry.alert.details.integration_id == id;
        if kind == AlertKind::Recovered {
            for entry in self.named.iter_mut().filter(|entry| is_its(entry)) {
                entry.has_recovered = true;
            }
            return;
        }
        self.named
            .retain(|entry| !(is_its(entry) && entry.alert.kind == kind));
        if self.named.len() >= NAMED_MAX {
            self.others += 1;
            return;
        }
        self.named.push(Entry {
            tenant: tenant.to_owned(),
            alert,
            has_recovered: false,
        });
    }

    fn mail(&self, to: &str, organization: &str) -> Mail {
        let subject = match &self.named[..] {
            [only] => only.headline(),
            _ => format!("Integrations of the organization {organization} need attention"),
        };
        let mut mail = Mail::new(to, subject);
        for entry in &self.named {
            mail = mail.paragraph(entry.paragraph());
        }
        if self.others > 0 {
            let others = self.others;
            mail = mail.paragraph(format!(
                "Further alerts that this mail does not list: {others}."
            ));
        }
        mail.paragraph(
            "The status of each integration shows its backlog and its last error. Open it under Integrations in the console, \
             or run \"tessera integration get TENANT NAME\". You get at most one such mail an hour.",
        )
    }
}

impl Entry {
    fn headline(&self) -> String {
        let Alert { kind, details } = &self.alert;
        let trouble = match (kind, details.count, self.has_recovered) {
            (AlertKind::Dropping, Some(_), _) => "has dropped messages",
            (AlertKind::Dropping, None, _) => "may have lost messages",
            (AlertKind::Failing | AlertKind::Recovered, _, false) => "is failing",
            (AlertKind::Failing | AlertKind::Recovered, _, true) => "was failing",
        };
        let (name, tenant) = (&details.integration, &self.tenant);
        format!("The integration {name} of the tenant {tenant} {trouble}")
    }

    fn paragraph(&self) -> String {
        let explanation = self.alert.details.explanation.trim_end_matches('.');
        let since = if self.has_recovered {
            " It has recovered since."
        } else {
            ""
        };
        format!("{}: {explanation}.{since}", self.headline())
    }
}
