//! Background jobs: ending overrides, deleting expired rows and those of deleted tenants, checking integrations, and billing.
//!
//! Every control plane offers to do every job, without a leader. The database lets one of them do each step
//! ([`tessera_store::jobs`]). A new job is a variant of [`Job`]; it needs no migration.

mod mail_delivery;
pub(crate) mod subscribing;

use std::sync::Arc;
use std::time::{Duration, Instant};

use tessera_outage::Outage;
use tessera_store::{Store, StoreError, Tx};
use tokio::time::sleep;

use crate::app::{App, FAILURES_TOLERATED};
use crate::billing::invoice_job::close_invoices;
use crate::billing::spend_events;
use crate::billing::spend_job::enforce_spend_limits;
use crate::converting;
use crate::input::list::unix_now;
use crate::integrations::{alert_events, alerts, recovery};
use crate::mail::smtp::SmtpServer;
use crate::people::second_factor;
use crate::request::audit::{Audit, Auditor};
use crate::templates::{self, rollout};
use crate::tenants::storage_mail::warn_of_full_storage;

/// How often a control plane asks whether a job is due.
const CLAIM_EVERY: Duration = Duration::from_secs(1);
/// How often the request rates of idle tenants are dropped.
const FORGET_EVERY: Duration = Duration::from_secs(60);

/// Work in bounded steps that is done once, however many control planes there are.
#[derive(Debug, Clone, Copy)]
enum Job {
    EndOverrides,
    PurgeDeletedTenants,
    Prune,
    ResealSecondFactors,
    ResealIntegrations,
    CheckIntegrations,
    WarnOfFullStorage,
    EnforceSpendLimits,
    CloseInvoices,
    FinishConversions,
    RollOutTemplates,
    ResealTemplates,
    ResealSecrets,
    PushLabels,
    PushDefaults,
}

impl Job {
    const ALL: [Self; 15] = [
        Self::EndOverrides,
        Self::PurgeDeletedTenants,
        Self::Prune,
        Self::ResealSecondFactors,
        Self::ResealIntegrations,
        Self::CheckIntegrations,
        Self::WarnOfFullStorage,
        Self::EnforceSpendLimits,
        Self::CloseInvoices,
        Self::FinishConversions,
        Self::RollOutTemplates,
        Self::ResealTemplates,
        Self::ResealSecrets,
        Self::PushLabels,
        Self::PushDefaults,
    ];

    /// The name of its row. Control planes of different versions must agree on it.
    const fn name(self) -> &'static str {
        match self {
            Self::EndOverrides => "end_overrides",
            Self::PurgeDeletedTenants => "purge_deleted_tenants",
            Self::Prune => "prune",
            Self::ResealSecondFactors => "reseal_second_factors",
            Self::ResealIntegrations => "reseal_integrations",
            Self::CheckIntegrations => "check_integrations",
            Self::WarnOfFullStorage => "warn_of_full_storage",
            Self::EnforceSpendLimits => "enforce_spend_limits",
            Self::CloseInvoices => "close_invoices",
            Self::FinishConversions => "finish_conversions",
            Self::RollOutTemplates => "roll_out_templates",
            Self::ResealTemplates => "reseal_templates",
            Self::ResealSecrets => "reseal_secrets",
            Self::PushLabels => "push_labels",
            Self::PushDefaults => "push_defaults",
        }
    }

    /// The pause after a step that has left nothing to do.
    const fn interval(self) -> Duration {
        match self {
            Self::EndOverrides
            | Self::PurgeDeletedTenants
            | Self::CheckIntegrations
            | Self::WarnOfFullStorage
            | Self::FinishConversions
            | Self::RollOutTemplates
            | Self::PushLabels
            | Self::PushDefaults
            | Self::EnforceSpendLimits => Duration::from_secs(1),
            Self::Prune
            | Self::ResealSecondFactors
            | Self::ResealIntegrations
            | Self::ResealTemplates
            | Self::ResealSecrets
            | Self::CloseInvoices => Duration::from_secs(60),
        }
    }

    /// The pause after a step that has left more to do. A long job leaves the database alone for half of the time, unless a
    /// customer waits for its end.
    fn pause_after(self, step: Duration) -> Duration {
        match matches!(self, Self::RollOutTemplates) {
            true => step / 4,
            false => step,
        }
    }

    /// Returns whether more may be left to do.
    async fn step(self, app: &App, tx: &mut Tx) -> Result<bool, StoreError> {
        match self {
            Self::EndOverrides => end_overrides(tx).await,
            Self::PurgeDeletedTenants => tx.purge_deleted_tenant().await,
            Self::Prune => tx.prune().await,
            Self::ResealSecondFactors => second_factor::reseal(tx, app).await,
            Self::ResealIntegrations => recovery::reseal(tx, app).await,
            Self::CheckIntegrations => alerts::check_integrations(tx, app).await,
            Self::WarnOfFullStorage => warn_of_full_storage(tx, app).await,
            Self::EnforceSpendLimits => enforce_spend_limits(tx, app).await,
            Self::CloseInvoices => close_invoices(tx, app).await,
            Self::FinishConversions => converting::finish_repeated(tx).await,
            Self::RollOutTemplates => rollout::step(tx, app).await,
            Self::ResealTemplates => templates::recovery::reseal(tx, app).await,
            Self::ResealSecrets => tx.reseal_secrets().await,
            Self::PushLabels => tx.push_some_labels().await,
            Self::PushDefaults => tx.push_some_defaults().await,
        }
    }
}

/// Ends the overrides of one tenant whose time is over. Returns whether there was such a tenant.
async fn end_overrides(tx: &mut Tx) -> Result<bool, StoreError> {
    let Some(ended) = tx.remove_ended_overrides(unix_now()).await? else {
        return Ok(false);
    };
    let audit = Audit::of_quotas(&ended.before, &ended.after).in_tenant(&ended.tenant);
    Auditor::system("end_overrides").record(tx, audit).await?;
    Ok(true)
}

/// Makes sure that the database has a row for each job.
pub(crate) async fn seed(store: &Store) -> Result<(), StoreError> {
    for job in Job::ALL {
        store.seed_job(job.name(), job.interval()).await?;
    }
    Ok(())
}

/// Starts the jobs; they end when the process stops.
pub(crate) fn start(app: &Arc<App>, smtp_server: Option<SmtpServer>) {
    if let Some(server) = smtp_server {
        spawn(app, mail_delivery::run(app.clone(), server));
    }
    spawn(app, spend_events::run(app.clone()));
    spawn(app, alert_events::run(app.clone()));
    spawn(app, subscribing::run(app.clone()));
    spawn(app, app.clone().watch_database());
    for job in Job::ALL {
        spawn(app, run(app.clone(), job));
    }
    spawn(app, forget_idle_tenants(app.clone()));
}

fn spawn(app: &Arc<App>, job: impl Future<Output = ()> + Send + 'static) {
    let stopping = app.stopping.clone();
    app.tasks
        .spawn(async move { stopping.run_until_cancelled(job).await });
}

async fn run(app: Arc<App>, job: Job) {
    let outage = Outage::after(FAILURES_TOLERATED);
    let work = format!("the job {}", job.name());
    loop {
        let outcome = step_if_due(&app, job).await;
        app.note_attempt(&outage, &work, &outcome);
        let next_in = outcome.unwrap_or(CLAIM_EVERY);
        sleep(next_in.min(CLAIM_EVERY)).await;
    }
}

/// Returns when to ask again.
async fn step_if_due(app: &App, job: Job) -> Result<Duration, StoreError> {
    let began = Instant::now();
    let Some(mut claimed) = app.store.claim_job(job.name()).await? else {
        return Ok(CLAIM_EVERY);
    };
    let has_more = job.step(app, &mut claimed.tx).await?;
    let next_in = if has_more {
        job.pause_after(began.elapsed())
    } else {
        job.interval()
    };
    if let Some(change) = claimed.finish(next_in).await? {
        app.hub.note_commit(change);
    }
    Ok(next_in)
}

/// This is about the memory of one process, so each does it.
async fn forget_idle_tenants(app: Arc<App>) {
    loop {
        sleep(FORGET_EVERY).await;
        app.request_rates.forget_idle(Instant::now());
    }
}
