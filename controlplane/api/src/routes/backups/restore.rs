//! The steps of a restore in the database. After the tenant is found, a transaction sees no other one.

use serde_json::json;
use tessera_api_types::ErrorCode;
use tessera_domain::backup::{BadConfig, CredentialPage, SavedTenant, successor_of};
use tessera_domain::backup_call::{Attempt, Restore, RestoreScope, RestoreTarget};
use tessera_domain::roster::ClusterOrder;
use tessera_store::billing::FormerTenant;
use tessera_store::{
    OrganizationRef, RestoreRow, RestoreStage, TenantNew, TenantRef, TenantRow, Tx, View,
};
use tessera_tenancy::{AttemptId, BackupId, NodeId, TenantId, TenantStatus};

use super::clusters;
use crate::app::App;
use crate::error::ApiError;
use crate::integrations::recovery;
use crate::jobs::subscribing::subscribe_restored;
use crate::random::random_bytes;
use crate::request::audit::{Audit, Auditor};
use crate::restoring::{commit, refuse_while_converting, refuse_while_restoring};
use crate::templates::recovery::{finish_restore, set_saved_tenant};
use crate::time_limits::WAIT_LIMIT;

/// The operation in the audit entry of a restore that begins.
pub(super) const BEGIN: &str = "begin_restore";

/// A locked tenant, and its restore.
pub(super) type Restoring<'a> = (&'a TenantRow, RestoreRow);

/// One `tessera restore`, and each that continues it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Command {
    pub(super) backup: BackupId,
    pub(super) scope: RestoreScope,
}

impl Command {
    const fn of(wanted: &Restore) -> Self {
        Self {
            backup: wanted.backup,
            scope: wanted.scope,
        }
    }

    fn has_begun(self, row: &RestoreRow) -> bool {
        (row.backup, row.scope) == (self.backup, self.scope)
    }
}

pub(super) async fn plan(app: &App, wanted: &Restore) -> Result<RestoreTarget, ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let Some(tenant) = target_of(&mut tx, wanted).await? else {
        return Ok(RestoreTarget::Missing);
    };
    let (begun, gone) = (tx.restore(tenant).await?, tx.gone_nodes().await?);
    tx.commit().await?;
    // What a node of a former cluster has loaded is lost with that cluster.
    let is_lost =
        |row: &RestoreRow| row.stage == RestoreStage::Finished && gone.contains(&row.node);
    let begun = begun.filter(|row| !is_lost(row));
    Ok(
        match begun.filter(|row| Command::of(wanted).has_begun(row)) {
            None => RestoreTarget::New(tenant),
            Some(row) if row.stage == RestoreStage::Finished => RestoreTarget::Finished(tenant),
            Some(row) => RestoreTarget::Begun(tenant, row.node),
        },
    )
}

pub(super) async fn begin(
    app: &App,
    auditor: &Auditor,
    wanted: &Restore,
    node: NodeId,
) -> Result<Attempt, ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let missing = || ApiError::no_such("tenant", wanted.tenant.slug.as_str());
    let id = target_of(&mut tx, wanted).await?.ok_or_else(missing)?;
    let (status, tenant) = match tx.lock_tenant(id).await? {
        Some(tenant) => (tenant.status, tenant),
        None => (
            wanted.tenant.status,
            create(&mut tx, id, &wanted.tenant).await?,
        ),
    };
    tx.set_view(View::Tenant(id)).await?;
    refuse_while_converting(&mut tx, id).await?;
    let (command, former) = (Command::of(wanted), tx.unfinished_restore(id).await?);
    let row = next_attempt(former, command, node, status)?;
    suspend(&mut tx, &[(&tenant, row)]).await?;
    if former.is_none_or(|former| !command.has_begun(&former)) {
        record(&mut tx, auditor, BEGIN, &[(&tenant, row)]).await?;
    }
    commit(app, tx).await?;
    Ok(Attempt {
        tenant: id,
        id: row.attempt,
    })
}

/// Begins or continues the restores of locked tenants.
pub(super) async fn suspend(tx: &mut Tx, restores: &[Restoring<'_>]) -> Result<(), ApiError> {
    store(tx, restores, |_| TenantStatus::Suspended).await?;
    for (tenant, row) in restores {
        tracing::info!(tenant = %tenant.id, backup = %row.backup, node = %row.node, "a restore begins or continues");
    }
    Ok(())
}

async fn store(
    tx: &mut Tx,
    restores: &[Restoring<'_>],
    status: fn(&RestoreRow) -> TenantStatus,
) -> Result<(), ApiError> {
    let rows = restores.iter().map(|(tenant, row)| (tenant.id, *row));
    tx.set_restores(&Vec::from_iter(rows)).await?;
    let statuses = restores.iter().map(|(tenant, row)| (*tenant, status(row)));
    Ok(tx.set_statuses(&Vec::from_iter(statuses)).await?)
}

/// Writes an audit entry for each restore.
pub(super) async fn record(
    tx: &mut Tx,
    auditor: &Auditor,
    operation: &str,
    restores: &[Restoring<'_>],
) -> Result<(), ApiError> {
    let audits = restores.iter().map(|(tenant, row)| {
        let audit = Audit::of("backups", row.backup).in_tenant(tenant);
        audit.after(&json!({"scope": row.scope}))
    });
    let auditor = auditor.for_operation(operation);
    Ok(auditor.record_all(tx, audits.collect()).await?)
}

pub(super) async fn clear(app: &App, attempt: Attempt) -> Result<bool, ApiError> {
    let (mut tx, _, row) = open(app, attempt).await?;
    let has_more =
        row.stage == RestoreStage::Clearing && tx.clear_credentials(attempt.tenant).await?;
    commit(app, tx).await?;
    Ok(has_more)
}

pub(super) async fn set_tenant(
    app: &App,
    attempt: Attempt,
    mut saved: SavedTenant,
) -> Result<(), ApiError> {
    app.store.open_saved_objects(&mut saved)?;
    saved.check()?;
    let (mut tx, tenant, row) = open(app, attempt).await?;
    if row.stage == RestoreStage::Clearing {
        let stage = RestoreStage::Loading;
        tx.set_restores(&[(tenant.id, RestoreRow { stage, ..row })])
            .await?;
        Box::pin(set_saved_tenant(&mut tx, &tenant, &saved)).await?;
    }
    commit(app, tx).await
}

pub(super) async fn add_credentials(
    app: &App,
    attempt: Attempt,
    page: &CredentialPage,
) -> Result<(), ApiError> {
    page.check()?;
    if let CredentialPage::Live(credentials) = page {
        let secrets = credentials.iter().flat_map(|one| &one.record.secrets);
        let key_ids: Vec<_> = secrets.map(|secret| secret.key_id).collect();
        app.store.purge_secrets(&key_ids).await?;
    }
    let (mut tx, tenant, row) = open(app, attempt).await?;
    if row.stage != RestoreStage::Loading {
        return Err(replaced());
    }
    tx.add_saved_credentials(tenant.id, page).await?;
    recovery::restore(app, &mut tx, &tenant, page).await?;
    commit(app, tx).await
}

/// Only the node of the present attempt may change the tenant's data.
pub(super) async fn check_load(
    app: &App,
    tenant: TenantId,
    node: NodeId,
    id: AttemptId,
) -> Result<(), ApiError> {
    let (tx, _, row) = open(app, Attempt { tenant, id }).await?;
    tx.commit().await?;
    let may_load = (row.node, row.stage) == (node, RestoreStage::Loading);
    may_load.then_some(()).ok_or_else(replaced)
}

pub(super) async fn finish(app: &App, auditor: &Auditor, attempt: Attempt) -> Result<(), ApiError> {
    let (tx, _, row) = open(app, attempt).await?;
    tx.commit().await?;
    if row.stage == RestoreStage::Loading && row.scope != RestoreScope::Tenant {
        subscribe_restored(app, attempt.tenant).await?;
    }
    let (mut tx, mut tenant, mut row) = open(app, attempt).await?;
    let is_whole =
        |row: &RestoreRow| (row.stage, row.scope) == (RestoreStage::Loading, RestoreScope::Tenant);
    if is_whole(&row) {
        tenant = Box::pin(finish_restore(app, &mut tx, tenant)).await?;
    }
    // A whole tenant gets the integrations of its data, but its template may have further filters by now.
    if is_whole(&row) && tx.has_part_of_template(tenant.id).await? {
        commit(app, tx).await?;
        subscribe_restored(app, attempt.tenant).await?;
        (tx, tenant, row) = open(app, attempt).await?;
        tenant = Box::pin(finish_restore(app, &mut tx, tenant)).await?;
    }
    resume(&mut tx, auditor, &[(&tenant, row)]).await?;
    commit(app, tx).await
}

/// Finishes the restores of locked tenants, unless they are finished.
pub(super) async fn resume(
    tx: &mut Tx,
    auditor: &Auditor,
    restores: &[Restoring<'_>],
) -> Result<(), ApiError> {
    let stage = RestoreStage::Finished;
    let loaded = restores
        .iter()
        .filter(|(_, row)| row.stage == RestoreStage::Loading);
    let finished =
        Vec::from_iter(loaded.map(|&(tenant, row)| (tenant, RestoreRow { stage, ..row })));
    store(tx, &finished, |row| row.status_after).await?;
    record(tx, auditor, "finish_restore", &finished).await?;
    for (tenant, row) in &finished {
        tracing::info!(tenant = %tenant.id, backup = %row.backup, "a restore is finished");
    }
    Ok(())
}

pub(super) async fn end(
    app: &App,
    auditor: &Auditor,
    backup: BackupId,
    scope: RestoreScope,
) -> Result<(), ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let (newest, accepted) = (
        tx.config_head().await?.newest,
        tx.clusters().await?.accepted,
    );
    tx.commit().await?;
    app.hub
        .wait_applied(&app.push_source(), newest, WAIT_LIMIT)
        .await;
    if let Some(accepted) = accepted.filter(|one| one.awaits_restore && scope == RestoreScope::Node)
    {
        let order = ClusterOrder {
            cluster: accepted.cluster,
            awaits_restore: false,
        };
        clusters::accept(app, auditor, order).await?;
    }
    // Last, because a command that is interrupted before this must find its tenants finished.
    let mut tx = app.store.begin(View::Platform).await?;
    tx.forget_restores(backup, scope).await?;
    Ok(tx.commit().await?)
}

/// The id of the tenant that the backup is for. `None`: there is none, and this restore creates none.
async fn target_of(tx: &mut Tx, wanted: &Restore) -> Result<Option<TenantId>, ApiError> {
    let SavedTenant { slug, plan, .. } = &wanted.tenant;
    let (id, former) = follow_deletions(tx, wanted.tenant.id).await?;
    let exists = tx.tenant(&TenantRef::Id(id)).await?.is_some();
    if wanted.scope != RestoreScope::Tenant {
        let begun = tx.unfinished_restore(id).await?;
        if begun.is_some_and(|row| row.scope == RestoreScope::Tenant) {
            // Data alone would leave half a configuration.
            refuse_while_restoring(tx, id).await?;
        }
        return Ok(exists.then_some(id));
    }
    if !exists && let Some(other) = tx.tenant(&TenantRef::Slug(slug.clone())).await? {
        let detail = format!(
            "the backup is of tenant {}, but {slug} is another tenant here, {}. To replace that one, delete it first",
            wanted.tenant.id, other.id
        );
        return Err(ApiError::new(ErrorCode::SlugTaken, detail));
    }
    if !exists && former.is_none() && tx.plan(plan).await?.is_none() {
        let detail = format!(
            "the tenant has the plan {plan}, which does not exist here: create it with `tessera plan set`"
        );
        return Err(ApiError::new(ErrorCode::NotFound, detail));
    }
    Ok(Some(id))
}

/// The id that a saved tenant has after its deletions, restores and conversion, and what it was at the last deletion.
async fn follow_deletions(
    tx: &mut Tx,
    mut id: TenantId,
) -> Result<(TenantId, Option<FormerTenant>), ApiError> {
    let mut former = None;
    while tx.was_deleted(id).await? {
        if let Some(spread) = tx.converted_tenant(id).await? {
            return Ok((spread.id, None));
        }
        former = tx.former_tenant(id).await?;
        id = successor_of(id);
    }
    Ok((id, former))
}

/// The backup decides the plan only of a tenant that this database has never billed.
async fn create(tx: &mut Tx, id: TenantId, saved: &SavedTenant) -> Result<TenantRow, ApiError> {
    if id.is_partition() {
        // It would share its keys with a spread tenant.
        return Err(ApiError::new(
            ErrorCode::Forbidden,
            format!("{id} is the id of a partition, not of a tenant"),
        ));
    }
    let (_, former) = follow_deletions(tx, saved.id).await?;
    let plan = former.as_ref().map_or(&saved.plan, |former| &former.plan);
    let organization = match saved.organization {
        Some(id) => tx.organization(&OrganizationRef::Id(id)).await?,
        None => None,
    };
    let new = TenantNew {
        id,
        slug: saved.slug.clone(),
        plan: plan.clone(),
        organization: organization.map(|row| row.id),
        labels: saved.labels.clone(),
        deletion_protection: saved.deletion_protection,
        is_recovered: true,
    };
    let tenant = tx.create_tenant(&new).await?;
    match &former {
        Some(former) => tx.resume_billing(&tenant, former).await?,
        None => tx.set_saved_plan_version(id, saved).await?,
    }
    // A tenant that exists keeps what its owner has imposed since the backup, so only a new one gets these.
    tx.set_caps(id, &saved.caps).await?;
    tx.set_owner_suspension(id, saved.suspended_by_owner)
        .await?;
    Ok(tenant)
}

/// `status`: what the tenant has if no restore has suspended it.
pub(super) fn next_attempt(
    former: Option<RestoreRow>,
    command: Command,
    node: NodeId,
    status: TenantStatus,
) -> Result<RestoreRow, ApiError> {
    let attempt = AttemptId::from_bytes(random_bytes()?);
    Ok(match former.filter(|row| command.has_begun(row)) {
        Some(row) if row.node == node => row,
        Some(row) => RestoreRow {
            node,
            attempt,
            ..row
        },
        None => RestoreRow {
            backup: command.backup,
            scope: command.scope,
            node,
            attempt,
            stage: match command.scope {
                RestoreScope::Tenant => RestoreStage::Clearing,
                RestoreScope::TenantData | RestoreScope::Node => RestoreStage::Loading,
            },
            status_after: former.map_or(status, |row| row.status_after),
        },
    })
}

/// Begins a step: locks the tenant, and refuses if another attempt has begun since.
async fn open(app: &App, attempt: Attempt) -> Result<(Tx, TenantRow, RestoreRow), ApiError> {
    let mut tx = app.store.begin(View::Tenant(attempt.tenant)).await?;
    let deleted = || ApiError::no_such("tenant", &attempt.tenant.to_string());
    let tenant = tx.lock_tenant(attempt.tenant).await?.ok_or_else(deleted)?;
    let row = tx.restore(attempt.tenant).await?;
    let row = row.filter(|row| row.attempt == attempt.id);
    Ok((tx, tenant, row.ok_or_else(replaced)?))
}

fn replaced() -> ApiError {
    let detail = "another command has taken over the restore of this tenant";
    ApiError::new(ErrorCode::RestoreInProgress, detail)
}

impl From<BadConfig> for ApiError {
    fn from(error: BadConfig) -> Self {
        Self::new(ErrorCode::ValidationFailed, error.to_string())
    }
}
