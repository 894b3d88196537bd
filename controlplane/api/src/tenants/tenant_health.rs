//! The health of tenants as REST shows it. It reads only the database, because asking nodes would load idle tenants.

use std::fmt::Display;
use std::time::Instant;

use tessera_api_types::{
    HealthProblem, HealthProblemKind as Kind, HealthQueue, HealthQueueKind as QueueOf, HealthState,
    IntegrationState, TenantHealth,
};
use tessera_domain::Standing;
use tessera_domain::advice::Advice;
use tessera_domain::integration::fingerprint_of;
use tessera_domain::tenant_health::{CheckedState, Reporters, Reports, Severity};
use tessera_push::NodeView;
use tessera_push::nodes::LIVE_FOR;
use tessera_store::{CheckInRow, StoreError, TenantRow, Tx, View};
use tessera_tenancy::findings::NamedQueue;
use tessera_tenancy::{KeyFingerprint, TenantId, TenantSlug};

use crate::app::App;

/// Who reports at present. Call it before a request begins its own transaction, which may not see the workers.
pub(crate) async fn reporters(app: &App) -> Result<Reporters, StoreError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let (workers, check_ins) = (tx.worker_ids().await?, tx.check_ins().await?);
    tx.commit().await?;
    let (nodes, now) = (app.hub.nodes(), Instant::now());
    let keys = app.server_key.short_fingerprints();
    let live = nodes.iter().filter(|node| node.is_live(now));
    let latest = Vec::from_iter(live.map(|node| last_check_in(node, &check_ins)));
    Ok(Reporters {
        workers: (!workers.is_empty()).then(|| fingerprint_of(&workers)),
        // A node that has just started may not have checked in yet.
        has_nodes: latest
            .iter()
            .any(|row| row.is_none_or(|row| is_serving(row, &keys))),
        lacks_quorum: latest
            .iter()
            .flatten()
            .any(|row| row.silent_for < LIVE_FOR && row.profile.lacks_quorum),
    })
}

fn last_check_in<'a>(node: &NodeView, check_ins: &'a [CheckInRow]) -> Option<&'a CheckInRow> {
    let is_its =
        |row: &&CheckInRow| row.node == node.node && row.incarnation.0 >= node.incarnation.0;
    check_ins.iter().find(is_its)
}

/// Whether a check-in confirms that its node serves devices.
fn is_serving(row: &CheckInRow, own_keys: &[KeyFingerprint]) -> bool {
    let shares_key = own_keys
        .iter()
        .any(|key| row.profile.server_keys.contains(key));
    // A node that lacks only some of the keys names a problem too, and goes on serving.
    row.silent_for < LIVE_FOR && (row.profile.problem.is_none() || shares_key)
}

/// The health of those of these tenants that still exist, in their order.
pub(crate) async fn health_of(
    tx: &mut Tx,
    tenants: &[TenantId],
    reporters: Reporters,
) -> Result<Vec<TenantHealth>, StoreError> {
    let rows = tx.tenants_with_reports(tenants).await?.into_iter();
    let all = rows.map(|(tenant, reports)| shown(&tenant, &reports, reporters));
    Ok(all.collect())
}

/// The name under which the check of an integration stores its state.
pub(crate) const fn state_name(state: IntegrationState) -> &'static str {
    match state {
        IntegrationState::Active => "active",
        IntegrationState::Failing => "failing",
        IntegrationState::Paused => "paused",
        IntegrationState::NoWorker => "no_worker",
        IntegrationState::Starting | _ => "starting",
    }
}

fn shown(tenant: &TenantRow, reports: &Reports, reporters: Reporters) -> TenantHealth {
    let state = match reports.severity(reporters) {
        Severity::Failing => HealthState::Failing,
        Severity::Warning => HealthState::Warning,
        Severity::Healthy => HealthState::Healthy,
    };
    let mut health = TenantHealth::new(tenant.id, tenant.slug.clone(), state);
    health.connections = reporters.has_nodes.then_some(reports.connections);
    health.integrations = reports.integrations.len() as u64;
    // A suspension stops everything, so it is the only problem.
    match Standing::of(tenant.status, tenant.stop).lockout(tenant.slug.as_str()) {
        Some(lockout) => {
            health.problems = vec![HealthProblem::new(Kind::Suspended, lockout.cause.into())];
        }
        None => {
            health.active_integrations = reports.count(CheckedState::Active, reporters) as u64;
            health.problems = problems(&tenant.slug, reports, reporters);
        }
    }
    health
}

/// The problems of an active tenant, the worst first.
fn problems(slug: &TenantSlug, reports: &Reports, reporters: Reporters) -> Vec<HealthProblem> {
    let mut all = Problems::default();
    all.add_failures(slug, reports, reporters);
    all.add_warnings(slug, reports, reporters);
    all.0
}

#[derive(Default)]
struct Problems(Vec<HealthProblem>);

impl Problems {
    fn add_failures(&mut self, slug: &TenantSlug, reports: &Reports, reporters: Reporters) {
        let no_reports = "No working broker node is reporting, so messages may not arrive.";
        self.say(
            Kind::NoReports,
            (!reporters.has_nodes).then_some(no_reports),
        );
        let no_quorum = "A part of the broker cluster is down, so messages may not arrive.";
        self.say(Kind::NoQuorum, reporters.lacks_quorum.then_some(no_quorum));
        let kind = match reports.holds_publishers() {
            true => Kind::PublishersWaiting,
            false => Kind::StorageFilling,
        };
        self.advise(kind, reports.full().map(|fill| Advice::full(slug, fill)));
        let stopped = reports.count(CheckedState::NoWorker, reporters);
        let no_worker = "not running, because there is no worker";
        self.say(Kind::NoWorker, integrations(stopped, no_worker));
        let failing = reports.count(CheckedState::Failing, reporters);
        self.say(Kind::IntegrationFailing, integrations(failing, "failing"));
        self.say(Kind::Dropping, drops(reports));
        let expired = reports
            .expired()
            .map(|of| Advice::expired(of, reports.now_ms));
        self.advise(Kind::SessionExpired, expired);
        let error = reports.template_error.as_ref();
        let error = error.map(|error| format!("Its template cannot be applied: {error}"));
        self.say(Kind::TemplateError, error);
    }

    fn add_warnings(&mut self, slug: &TenantSlug, reports: &Reports, reporters: Reporters) {
        let filling = reports.filling().map(|fill| Advice::filling(slug, fill));
        self.advise(Kind::StorageFilling, filling);
        let expiring = reports
            .expiring()
            .map(|of| Advice::expiring(slug, of, reports.now_ms));
        self.advise(Kind::SessionExpiring, expiring);
        // What the problems above have said of a limit is not said again.
        let is_full = |name: &&String| reports.full().is_some_and(|fill| fill.limit == **name);
        let exceeded = listed(reports.exceeded_limits.keys().filter(|name| !is_full(name)));
        let exceeded =
            exceeded.map(|names| format!("A limit was exceeded in the last hour: {names}."));
        self.say(Kind::LimitExceeded, exceeded);
        let refused = listed(reports.refusals());
        let refused = refused
            .map(|why| format!("Invalid or denied messages were dropped in the last hour: {why}."));
        self.say(Kind::MessagesRefused, refused);
        let letters = reports
            .dead_letters()
            .map(|of| Advice::dead_letters(slug, of));
        self.advise(Kind::DeadLetters, letters);
        let old = reports
            .old_backlog()
            .map(|of| Advice::behind(slug, of, reports.now_ms));
        let is_unnamed = old.is_none() && reports.is_integration_behind(reporters);
        self.advise(Kind::IntegrationBehind, old);
        let behind = "An integration is more than a minute behind.";
        self.say(Kind::IntegrationBehind, is_unnamed.then_some(behind));
        let webhooks = reports.failing_webhooks();
        self.advise(
            Kind::WebhookFailing,
            webhooks.map(|name| Advice::failing_webhook(slug, name)),
        );
        let paused = reports.count(CheckedState::Paused, reporters);
        self.say(Kind::IntegrationPaused, integrations(paused, "paused"));
        let starting = reports.count(CheckedState::Starting, reporters);
        let unconfirmed = "starting, or not checked lately";
        self.say(
            Kind::IntegrationUnconfirmed,
            integrations(starting, unconfirmed),
        );
        let is_filling = |name: &&String| reports.filling().any(|fill| fill.limit == **name);
        let near = reports.near_limits.iter();
        let near = listed(near.filter(|name| !is_full(name) && !is_filling(name)));
        let near = near.map(|names| format!("At least 80% of a limit is used: {names}."));
        self.say(Kind::NearLimit, near);
    }

    fn say(&mut self, kind: Kind, detail: Option<impl Into<String>>) {
        self.0
            .extend(detail.map(|detail| HealthProblem::new(kind, detail.into())));
    }

    fn advise(&mut self, kind: Kind, all: impl IntoIterator<Item = Advice>) {
        for advice in all {
            let mut problem = HealthProblem::new(kind, advice.detail);
            problem.advice = Some(advice.action);
            problem.queue = advice.queue.map(|queue| match queue {
                NamedQueue::Session(name) => HealthQueue::new(QueueOf::Client, name),
                NamedQueue::Share(name) => HealthQueue::new(QueueOf::SharedSubscription, name),
                NamedQueue::Backlog(name) => HealthQueue::new(QueueOf::Backlog, name),
                NamedQueue::DeadLetters(name) => HealthQueue::new(QueueOf::DeadLetters, name),
            });
            self.0.push(problem);
        }
    }
}

fn integrations(count: usize, what: &str) -> Option<String> {
    match count {
        0 => None,
        1 => Some(format!("1 integration is {what}.")),
        several => Some(format!("{several} integrations are {what}.")),
    }
}

fn drops(reports: &Reports) -> Option<String> {
    let by_nodes = listed(reports.losses());
    let by_nodes =
        by_nodes.map(|reasons| format!("Messages were dropped in the last hour: {reasons}."));
    let lost = || "An integration has lost messages.".to_owned();
    by_nodes.or_else(|| reports.is_integration_dropping().then(lost))
}

fn listed(names: impl IntoIterator<Item: Display>) -> Option<String> {
    let mut names: Vec<String> = names.into_iter().map(|name| format!("`{name}`")).collect();
    names.sort_unstable();
    (!names.is_empty()).then(|| names.join(", "))
}
