//! The pages for Prometheus: one for each tenant, and one for the platform. The platform's has no tenant as a label,
//! because it would grow with the number of tenants.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use prometheus::core::Collector;
use prometheus::{
    Error, Gauge, Histogram, HistogramOpts, HistogramVec, IntCounter, IntCounterVec, IntGaugeVec,
    Opts, Registry, TextEncoder,
};
use tessera_api_types::{IntegrationState, IntegrationStatus, TenantQuotas};
use tessera_push::{Hub, NodeView};
use tessera_store::MailBacklog;
use tessera_tenancy::{LimitCode, ObjectName, Revision, TenantSlug};
use time::OffsetDateTime;

/// Upper bounds in seconds. A write that waits for the nodes takes up to seven.
const REQUEST_BUCKETS: [f64; 9] = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 2.5, 10.0];
/// The same for changes. A node that was killed counts as live for ten more seconds.
const PROPAGATION_BUCKETS: [f64; 9] = [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 5.0, 15.0];

/// The limits whose usage the platform sees as a sum: with the name and the help of each metric.
const TOTALS: [(LimitCode, &str, &str); 4] = [
    (
        LimitCode::Sessions,
        "tessera_inbox_sessions",
        "stored sessions of all tenants",
    ),
    (
        LimitCode::SessionBytes,
        "tessera_inbox_bytes",
        "bytes in the queues of these sessions",
    ),
    (
        LimitCode::RetainedMessages,
        "tessera_retain_topics",
        "retained messages of all tenants",
    ),
    (
        LimitCode::RetainedBytes,
        "tessera_retain_bytes",
        "bytes of these messages",
    ),
];

/// The values of the label `state` of an integration.
const INTEGRATION_STATES: [(IntegrationState, &str); 5] = [
    (IntegrationState::Starting, "starting"),
    (IntegrationState::Active, "active"),
    (IntegrationState::Failing, "failing"),
    (IntegrationState::Paused, "paused"),
    (IntegrationState::NoWorker, "no_worker"),
];

/// Reads a figure of a status. `None`: it is not known.
type Figure = fn(&IntegrationStatus) -> Option<u64>;

/// The gauges of an integration, with the name and the help of each. `dropped` is no counter, because it can fall.
const INTEGRATION_GAUGES: [(&str, &str, Figure); 5] = [
    (
        "tessera_tenant_integration_backlog_messages",
        "messages that wait for the integration",
        |status| status.backlog_messages,
    ),
    (
        "tessera_tenant_integration_backlog_bytes",
        "bytes of these messages",
        |status| status.backlog_bytes,
    ),
    (
        "tessera_tenant_integration_backlog_age_seconds",
        "the age of the oldest of these messages",
        backlog_age_seconds,
    ),
    (
        "tessera_tenant_integration_dropped_messages",
        "messages that were dropped since the integration was created",
        |status| status.dropped,
    ),
    (
        "tessera_tenant_integration_dead_letters",
        "messages that are kept because the target has refused them",
        |status| status.dead_letters,
    ),
];

/// How long requests took since the process started. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct RequestTimes(HistogramVec);

impl RequestTimes {
    pub(crate) fn new() -> Result<Self, Error> {
        let help = "how long requests to the REST API took";
        let options = HistogramOpts::new("tessera_http_request_seconds", help);
        let options = options.buckets(REQUEST_BUCKETS.into());
        HistogramVec::new(options, &["route", "code"]).map(Self)
    }

    /// `route` is the pattern and not the path, so that callers cannot add series.
    pub(crate) fn note(&self, route: &str, status: u16, time: Duration) {
        let series = self.0.with_label_values(&[route, &status.to_string()]);
        series.observe(time.as_secs_f64());
    }
}

/// How long changes took to reach all nodes since the process started. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct PropagationTimes(Histogram);

impl PropagationTimes {
    pub(crate) fn new() -> Result<Self, Error> {
        let help = "from the commit of a change until all live nodes have applied it";
        let options = HistogramOpts::new("tessera_config_propagation_seconds", help);
        Histogram::with_opts(options.buckets(PROPAGATION_BUCKETS.into())).map(Self)
    }

    /// To be called when the hub has learned what a node has applied.
    pub(crate) fn take_from(&self, hub: &Hub) {
        for time in hub.take_propagation_times() {
            self.0.observe(time.as_secs_f64());
        }
    }
}

/// How attempts to send mail have ended since the process started. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct MailAttempts {
    all: IntCounterVec,
    pub(crate) sent: IntCounter,
    pub(crate) deferred: IntCounter,
    pub(crate) rejected: IntCounter,
    pub(crate) expired: IntCounter,
}

impl MailAttempts {
    /// Each series begins at zero, so that an alert sees its first increase.
    pub(crate) fn new() -> Result<Self, Error> {
        let help = "attempts of this control plane to send a mail";
        let all = IntCounterVec::new(Opts::new("tessera_mail_attempts_total", help), &["outcome"])?;
        Ok(Self {
            sent: all.with_label_values(&["sent"]),
            deferred: all.with_label_values(&["deferred"]),
            rejected: all.with_label_values(&["rejected"]),
            expired: all.with_label_values(&["expired"]),
            all,
        })
    }
}

/// What the platform's page shows.
#[derive(Debug)]
pub(crate) struct PlatformFigures {
    pub(crate) requests: RequestTimes,
    pub(crate) propagation: PropagationTimes,
    pub(crate) newest: Revision,
    pub(crate) nodes: Vec<NodeView>,
    /// By the name of the limit.
    pub(crate) usage: BTreeMap<String, f64>,
    /// In seconds. `None`: there was no backup of all nodes.
    pub(crate) backup_age: Option<f64>,
    /// In seconds.
    pub(crate) invoice_delay: f64,
    pub(crate) mail_attempts: MailAttempts,
    pub(crate) mail_backlog: MailBacklog,
    pub(crate) integrations: u64,
    pub(crate) integration_workers: usize,
}

impl PlatformFigures {
    pub(crate) fn page(self, now: Instant) -> Result<String, Error> {
        let page = Registry::new();
        add(&page, self.requests.0)?;
        add(&page, self.propagation.0)?;
        add(&page, self.mail_attempts.all)?;
        let gauge = |name, help, value| {
            Gauge::new(name, help)
                .and_then(|gauge| add(&page, gauge))
                .map(|gauge| gauge.set(value))
        };
        let help = "the newest revision of the configuration";
        gauge("tessera_config_newest_revision", help, self.newest.0 as f64)?;
        let live = self.nodes.iter().filter(|node| node.is_live(now)).count();
        let help = "nodes that this control plane has heard from in the last ten seconds";
        gauge("tessera_control_nodes_live", help, live as f64)?;
        if let Some(age) = self.backup_age {
            let help = "the age of the oldest data in the newest finished backup of all nodes, or else of the oldest tenant";
            gauge("tessera_backup_age_seconds", help, age)?;
        }
        let help = "the time since the end of the oldest month whose invoices are not closed";
        gauge("tessera_invoice_delay_seconds", help, self.invoice_delay)?;
        let mail = self.mail_backlog;
        let help = "mails that wait for the SMTP server";
        gauge("tessera_mail_waiting", help, mail.count as f64)?;
        let help = "how long the oldest waiting mail has waited";
        gauge("tessera_mail_delay_seconds", help, mail.oldest_seconds)?;
        let help = "integrations of all tenants";
        gauge("tessera_integrations", help, self.integrations as f64)?;
        let help = "workers that have asked for integrations in the last five seconds";
        gauge(
            "tessera_integration_workers",
            help,
            self.integration_workers as f64,
        )?;
        for (code, name, help) in TOTALS {
            gauge(
                name,
                help,
                self.usage.get(code.name()).copied().unwrap_or(0.0),
            )?;
        }
        TextEncoder::new().encode_to_string(&page.gather())
    }
}

/// A tenant's page. A quota has no series for what is unlimited, or is not measured.
pub(crate) fn tenant_page(
    tenant: &TenantSlug,
    quotas: &TenantQuotas,
    integrations: &[(ObjectName, IntegrationStatus)],
) -> Result<String, Error> {
    let page = Registry::new();
    let options = |name, help| Opts::new(name, help).const_label("tenant", tenant.as_str());
    let gauges = |name, help| add(&page, IntGaugeVec::new(options(name, help), &["quota"])?);
    let limits = gauges("tessera_tenant_quota_limit", "what the tenant may use")?;
    let usages = gauges(
        "tessera_tenant_quota_usage",
        "what the tenant uses; a rate is the average of five seconds",
    )?;
    let exceeded = options(
        "tessera_tenant_quota_exceeded_total",
        "times that the quota refused or delayed something, or would have",
    );
    let exceeded = add(&page, IntCounterVec::new(exceeded, &["quota"])?)?;
    for quota in &quotas.data {
        set(&limits, &quota.name, quota.limit);
        set(&usages, &quota.name, quota.usage);
        if let Some(count) = quota.exceeded {
            exceeded.with_label_values(&[&quota.name]).inc_by(count);
        }
    }
    add_integrations(&page, tenant, integrations)?;
    TextEncoder::new().encode_to_string(&page.gather())
}

fn add_integrations(
    page: &Registry,
    tenant: &TenantSlug,
    integrations: &[(ObjectName, IntegrationStatus)],
) -> Result<(), Error> {
    let options = |name, help| Opts::new(name, help).const_label("tenant", tenant.as_str());
    let states = options(
        "tessera_tenant_integration_state",
        "1 for the state that the integration has, and 0 for the others",
    );
    let states = add(page, IntGaugeVec::new(states, &["integration", "state"])?)?;
    let delivered = options(
        "tessera_tenant_integration_delivered_total",
        "messages that the integration has delivered",
    );
    let delivered = add(page, IntCounterVec::new(delivered, &["integration"])?)?;
    for (name, status) in integrations {
        for (state, label) in INTEGRATION_STATES {
            let gauge = states.with_label_values(&[name.as_str(), label]);
            gauge.set(i64::from(state == status.state));
        }
        let counter = delivered.with_label_values(&[name.as_str()]);
        counter.inc_by(status.delivered);
    }
    for (metric, help, figure) in INTEGRATION_GAUGES {
        let gauges = add(
            page,
            IntGaugeVec::new(options(metric, help), &["integration"])?,
        )?;
        for (name, status) in integrations {
            set(&gauges, name.as_str(), figure(status));
        }
    }
    Ok(())
}

/// Zero for an empty backlog.
fn backlog_age_seconds(status: &IntegrationStatus) -> Option<u64> {
    let now = OffsetDateTime::now_utc();
    let age = now - status.oldest_message_at.unwrap_or(now);
    let seconds = u64::try_from(age.whole_seconds()).unwrap_or(0);
    status.backlog_messages.and(Some(seconds))
}

fn set(gauges: &IntGaugeVec, label: &str, value: Option<u64>) {
    if let Some(value) = value {
        let gauge = gauges.with_label_values(&[label]);
        gauge.set(i64::try_from(value).unwrap_or(i64::MAX));
    }
}

fn add<C: Collector + Clone + 'static>(page: &Registry, metric: C) -> Result<C, Error> {
    page.register(Box::new(metric.clone()))?;
    Ok(metric)
}
