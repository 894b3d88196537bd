//! The job that checks integrations, and raises their alerts.
//!
//! A check reads only the database. It is due when something has changed: the settings, a worker's report, the set of workers,
//! or the drops that nodes have counted. An alert's event and its part of a mail are queued in the transaction of its check.

use tessera_api_types::IntegrationState;
use tessera_api_types::worker::ConsumerError;
use tessera_domain::integration::{Pause, fingerprint_of};
use tessera_domain::integration_health::{Condition, Observation};
use tessera_store::{DueCheck, FinishedCheck, IntegrationRow, StoreError, TenantRef, Tx};
use tessera_tenancy::TenantStatus;
use tessera_tenancy::event_request::{Alert, AlertDetails, AlertKind};

use super::alert_mail;
use super::opened::Opened;
use super::quotes::WITHHELD_DETAILS;
use crate::app::App;
use crate::tenants::tenant_health::state_name;

/// Integrations that one step checks for each reason. The reports of their workers wait meanwhile.
const CHECKS_MAX: u32 = 50;

/// What is wrong with an integration, without its target's own words.
#[derive(Debug, Clone)]
struct Trouble {
    cause: &'static str,
    explanation: String,
}

/// Checks some integrations, and queues one mail. Returns whether more may be left to do.
pub(crate) async fn check_integrations(tx: &mut Tx, app: &App) -> Result<bool, StoreError> {
    let workers = tx.worker_ids().await?;
    let fingerprint = fingerprint_of(&workers);
    let due = tx.due_checks(fingerprint, CHECKS_MAX).await?;
    let has_more = due.len() >= CHECKS_MAX as usize;
    if !due.is_empty() {
        let rows: Vec<IntegrationRow> = due.iter().map(|one| one.row.clone()).collect();
        let active = tx.active_tenants(&rows).await?;
        let mut finished = Vec::new();
        for one in due {
            let tenant = match active.contains_key(&one.row.tenant) {
                true => TenantStatus::Active,
                false => TenantStatus::Suspended,
            };
            finished.push(check(tx, app, one, tenant, &workers).await?);
        }
        tx.finish_checks(fingerprint, &finished).await?;
    }
    Ok(alert_mail::send_due(tx, app).await? || has_more)
}

async fn check(
    tx: &mut Tx,
    app: &App,
    due: DueCheck,
    tenant: TenantStatus,
    workers: &[u64],
) -> Result<FinishedCheck, StoreError> {
    let (integration, mut health) = (Opened::new(app, due.row), due.health);
    let (state, notice) = integration.state(tenant, workers);
    let is_meant_to_pause = tenant == TenantStatus::Suspended
        || integration.row.definition.pause == Some(Pause::Requested);
    let possible_loss = integration.progress.possible_loss.as_ref();
    let found = Observation {
        elapsed: due.elapsed,
        condition: match (is_meant_to_pause, state == IntegrationState::Active) {
            (true, _) => Condition::Paused,
            (false, true) => Condition::Working,
            (false, false) => Condition::Failing,
        },
        dropped: due.dropped,
        possible_loss_ms: possible_loss.map(|loss| loss.at_ms),
    };
    for (kind, alert_number) in health.check(found) {
        let (cause, explanation) = match kind {
            AlertKind::Failing => failure(&integration, state, notice.as_deref()).into_parts(),
            AlertKind::Dropping => loss(due.dropped, possible_loss).into_parts(),
            AlertKind::Recovered => (None, "It works again.".to_owned()),
        };
        let details = AlertDetails {
            integration: integration.row.definition.name.to_string(),
            integration_id: integration.row.id,
            alert_number,
            cause,
            explanation,
            count: Some(due.dropped).filter(|count| *count > 0 && kind == AlertKind::Dropping),
        };
        raise(tx, app, &integration.row, Alert { kind, details }).await?;
    }
    let id = integration.row.id;
    let state = state_name(integration.state(TenantStatus::Active, workers).0);
    Ok(FinishedCheck { id, health, state })
}

async fn raise(
    tx: &mut Tx,
    app: &App,
    row: &IntegrationRow,
    alert: Alert,
) -> Result<(), StoreError> {
    // A key of the tenant can read its events. The mail goes to the organization.
    let mut event = alert.clone();
    if row.template.is_some() && alert.kind == AlertKind::Failing {
        WITHHELD_DETAILS.clone_into(&mut event.details.explanation);
    }
    tx.queue_alert_event(&event).await?;
    if app.mailer.is_on()
        && let Some(tenant) = tx.tenant(&TenantRef::Id(row.tenant)).await?
    {
        alert_mail::add(tx, &tenant, alert).await?;
    }
    Ok(())
}

/// Why an integration that is meant to deliver has this state.
fn failure(integration: &Opened, state: IntegrationState, notice: Option<&str>) -> Trouble {
    let error = integration.progress.last_error.as_ref();
    let summary = error.and_then(|error| error.summary.as_deref());
    let (cause, explanation) = if integration.secrets_advice().is_some() {
        ("secrets_missing", notice.unwrap_or_default())
    } else if state == IntegrationState::Paused {
        ("paused", notice.unwrap_or_default())
    } else if state == IntegrationState::NoWorker {
        let explanation = "No integration worker is running. Its messages wait until the operator of this service starts one.";
        ("no_worker", explanation)
    } else if state == IntegrationState::Starting {
        let explanation = notice.unwrap_or("Its worker has not subscribed to its topics.");
        ("not_started", explanation)
    } else {
        let explanation = summary.or(notice).unwrap_or("Its status has the error.");
        ("delivery_failed", explanation)
    };
    Trouble {
        cause,
        explanation: explanation.to_owned(),
    }
}

fn loss(dropped: u64, possible_loss: Option<&ConsumerError>) -> Trouble {
    if dropped > 0 {
        let were = if dropped == 1 {
            "message was"
        } else {
            "messages were"
        };
        return Trouble {
            cause: "dropped",
            explanation: format!(
                "{dropped} {were} dropped before delivery. The usual cause is a full backlog."
            ),
        };
    }
    let summary = possible_loss.and_then(|loss| loss.summary.clone());
    Trouble {
        cause: "possible_loss",
        explanation: summary
            .unwrap_or_else(|| "It may have missed messages at the other broker.".to_owned()),
    }
}

impl Trouble {
    fn into_parts(self) -> (Option<String>, String) {
        (Some(self.cause.to_owned()), self.explanation)
    }
}
