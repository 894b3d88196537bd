//! The health of tenants as REST shows it. It reads only the database, because asking nodes would load idle tenants.

use std::fmt::Display;
use std::time::Instant;

use tessera_api_types::{
    HealthProblem, HealthProblemKind as Kind, HealthState, IntegrationState, TenantHealth,
};
use tessera_domain::Standing;
use tessera_domain::integration::fingerprint_of;
use tessera_domain::tenant_health::{CheckedState, Reporters, Reports, Severity};
use tessera_push::NodeView;
use tessera_push::nodes::LIVE_FOR;
use tessera_store::{CheckInRow, StoreError, TenantRow, Tx, View};
use tessera_tenancy::{KeyFingerprint, TenantId};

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
            health.problems = problems(reports, reporters);
        }
    }
    health
}

/// The problems of an active tenant, the worst first.
fn problems(reports: &Reports, reporters: Reporters) -> Vec<HealthProblem> {
    let integrations = |state, what: &str| match reports.count(state, reporters) {
        0 => None,
        1 => Some(format!("1 integration is {what}.")),
        several => Some(format!("{several} integrations are {what}.")),
    };
    let said = |is_so: bool, detail: &str| is_so.then(|| detail.to_owned());
    let no_reports = "No working broker node is reporting, so messages may not arrive.";
    let no_quorum = "A part of the broker cluster is down, so messages may not arrive.";
    let behind = "An integration is more than a minute behind.";
    let no_worker = "not running, because there is no worker";
    let unconfirmed = "starting, or not checked lately";
    let rejected = "An integration has made dead letters in the last hour.";
    let template = reports.template_error.as_ref();
    let (near, exceeded) = (
        listed(&reports.near_limits),
        listed(&reports.exceeded_limits),
    );
    let refused = listed(reports.refusals());
    let all = [
        (Kind::NoReports, said(!reporters.has_nodes, no_reports)),
        (Kind::NoQuorum, said(reporters.lacks_quorum, no_quorum)),
        (
            Kind::NoWorker,
            integrations(CheckedState::NoWorker, no_worker),
        ),
        (
            Kind::IntegrationFailing,
            integrations(CheckedState::Failing, "failing"),
        ),
        (Kind::Dropping, drops(reports)),
        (
            Kind::TemplateError,
            template.map(|error| format!("Its template cannot be applied: {error}")),
        ),
        (
            Kind::LimitExceeded,
            exceeded.map(|names| format!("A limit was exceeded in the last hour: {names}.")),
        ),
        (
            Kind::MessagesRefused,
            refused.map(|why| {
                format!("Invalid or denied messages were dropped in the last hour: {why}.")
            }),
        ),
        (
            Kind::DeadLetters,
            said(reports.has_dead_letters(), rejected),
        ),
        (
            Kind::IntegrationBehind,
            said(reports.is_integration_behind(reporters), behind),
        ),
        (
            Kind::IntegrationPaused,
            integrations(CheckedState::Paused, "paused"),
        ),
        (
            Kind::IntegrationUnconfirmed,
            integrations(CheckedState::Starting, unconfirmed),
        ),
        (
            Kind::NearLimit,
            near.map(|names| format!("At least 80% of a limit is used: {names}.")),
        ),
    ];
    let found = all.into_iter();
    found
        .filter_map(|(kind, detail)| Some(HealthProblem::new(kind, detail?)))
        .collect()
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
