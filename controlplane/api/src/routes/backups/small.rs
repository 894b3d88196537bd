//! Backs up or restores several small tenants in one call. Their data passes through no file of a node, and they share the
//! commits, each of which costs more than such a tenant's data.
//!
//! A tenant for which anything is unusual is left out of the response. The command then takes it through the single steps, which
//! can continue interrupted work and explain a refusal.

use std::time::Duration;

use futures_util::future::join_all;
use tessera_api_types::ErrorCode;
use tessera_domain::backup_call::{
    QueueCursor, RestoreScope, SMALL_TENANTS_MAX, SmallData, SmallRestore, SmallTenant,
};
use tessera_store::{RestoreRow, View};
use tessera_tenancy::backup::{BackupRequest, BackupResponse, SMALL_BYTES_MAX};
use tessera_tenancy::{AttemptId, BackupId, NodeId, TenantId};

use super::forwarding::forward;
use super::restore::{self, Command};
use super::{clusters, queues};
use crate::app::App;
use crate::error::ApiError;
use crate::request::audit::{Audit, Auditor};
use crate::restoring::commit;

/// How long to wait until the nodes know that the tenants are suspended. A node that is later leaves them to the single steps.
const SUSPENSION_WAIT: Duration = Duration::from_secs(1);

/// The tenants that were small, in their order.
pub(super) async fn save(
    app: &App,
    auditor: &Auditor,
    (backup, node): (BackupId, NodeId),
    tenants: &[TenantId],
) -> Result<Vec<SmallTenant>, ApiError> {
    check_count(tenants.len())?;
    clusters::refuse_until_restored(app).await?;
    let whole = without_unfinished_restores(app, tenants).await?;
    let export = |tenant: &TenantId| forward(app, *tenant, node, BackupRequest::ExportSmall);
    let responses = join_all(whole.iter().map(export)).await;
    let (mut exported, mut files) = (Vec::new(), Vec::new());
    for (tenant, response) in whole.into_iter().zip(responses) {
        if let Ok(BackupResponse::Small { file, base64 }) = response {
            exported.push(tenant);
            files.push((file, base64));
        }
    }
    let (configs, mut saved) = (app.store.saved_small_configs(&exported).await?, Vec::new());
    for (config, (file, base64)) in configs.into_iter().zip(files) {
        if let Some(config) = config
            && serde_json::to_vec(&config).is_ok_and(|json| json.len() <= SMALL_BYTES_MAX)
        {
            saved.push(SmallTenant {
                config,
                file,
                base64,
            });
        }
    }
    record(app, auditor, backup, &saved).await?;
    Ok(saved)
}

/// The tenants that are restored.
pub(super) async fn restore(
    app: &App,
    auditor: &Auditor,
    wanted: &SmallRestore,
) -> Result<Vec<TenantId>, ApiError> {
    check_count(wanted.tenants.len())?;
    wanted.tenants.iter().try_for_each(check_size)?;
    let checks = wanted.tenants.iter().map(|data| {
        let (file, base64) = (data.file, data.base64.clone());
        (
            data,
            data.tenant,
            BackupRequest::CheckSmall { file, base64 },
        )
    });
    let checked = carry_out(app, wanted.node, checks).await;
    let suspended = suspend(app, auditor, wanted, checked).await?;
    let loads = suspended.into_iter().map(|(data, attempt)| {
        let base64 = data.base64.clone();
        (
            (data.tenant, attempt),
            data.tenant,
            BackupRequest::LoadSmall { base64, attempt },
        )
    });
    let loaded = carry_out(app, wanted.node, loads).await;
    if wanted.without_queues {
        for (tenant, _) in &loaded {
            let mut next = Some(QueueCursor::default());
            while let Some(from) = next {
                next = queues::empty_some(app, (*tenant, wanted.node), from).await?;
            }
        }
    }
    resume(app, auditor, &loaded).await
}

async fn without_unfinished_restores(
    app: &App,
    tenants: &[TenantId],
) -> Result<Vec<TenantId>, ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let restores = tx.restores(tenants).await?;
    tx.commit().await?;
    let is_whole = |tenant: &TenantId| restores.get(tenant).is_none_or(RestoreRow::is_finished);
    Ok(tenants.iter().copied().filter(is_whole).collect())
}

/// Writes the same entries as the single steps, before anything of the tenants leaves the control plane.
async fn record(
    app: &App,
    auditor: &Auditor,
    backup: BackupId,
    saved: &[SmallTenant],
) -> Result<(), ApiError> {
    let mut tx = app.store.begin(View::Platform).await?;
    let ids = Vec::from_iter(saved.iter().map(|saved| saved.config.tenant.id));
    let tenants = tx.tenants_by_id(&ids).await?;
    if let Some(deleted) = ids.iter().find(|id| !tenants.contains_key(id)) {
        return Err(ApiError::no_such("tenant", &deleted.to_string()));
    }
    for (operation, audit) in [
        ("back_up_data", Audit::of("backups", backup)),
        ("back_up_configuration", Audit::named("backups")),
    ] {
        let audits = tenants.values().map(|row| audit.clone().in_tenant(row));
        let auditor = auditor.for_operation(operation);
        auditor.record_all(&mut tx, audits.collect()).await?;
    }
    Ok(tx.commit().await?)
}

/// Sends all requests at once. Returns the items whose request is done.
async fn carry_out<T>(
    app: &App,
    node: NodeId,
    requests: impl Iterator<Item = (T, TenantId, BackupRequest)>,
) -> Vec<T> {
    let sending = requests.map(|(item, tenant, request)| async move {
        let response = forward(app, tenant, node, request).await;
        matches!(response, Ok(BackupResponse::Done)).then_some(item)
    });
    join_all(sending).await.into_iter().flatten().collect()
}

/// Begins the restore of the tenants that exist and have none yet. Only the single steps subscribe integrations.
async fn suspend<'a>(
    app: &App,
    auditor: &Auditor,
    wanted: &SmallRestore,
    checked: Vec<&'a SmallData>,
) -> Result<Vec<(&'a SmallData, AttemptId)>, ApiError> {
    let command = Command {
        backup: wanted.backup,
        scope: RestoreScope::Node,
    };
    let ids = Vec::from_iter(checked.iter().map(|data| data.tenant));
    let mut tx = app.store.begin(View::Platform).await?;
    let mut locked = tx.lock_tenants(&ids).await?;
    for unusual in tx.needing_single_steps(&ids).await? {
        locked.remove(&unusual);
    }
    let (mut restores, mut suspended) = (Vec::new(), Vec::new());
    for tenant in locked.values() {
        let row = restore::next_attempt(None, command, wanted.node, tenant.status)?;
        let data = checked.iter().find(|data| data.tenant == tenant.id);
        suspended.extend(data.map(|data| (*data, row.attempt)));
        restores.push((tenant, row));
    }
    restore::record(&mut tx, auditor, restore::BEGIN, &restores).await?;
    restore::suspend(&mut tx, &restores).await?;
    let change = tx.recorded();
    commit(app, tx).await?;
    if let Some(change) = change {
        app.hub
            .wait_applied(&app.push_source(), change, SUSPENSION_WAIT)
            .await;
    }
    Ok(suspended)
}

/// Finishes the attempts that no other has replaced.
async fn resume(
    app: &App,
    auditor: &Auditor,
    loaded: &[(TenantId, AttemptId)],
) -> Result<Vec<TenantId>, ApiError> {
    let ids = Vec::from_iter(loaded.iter().map(|(tenant, _)| *tenant));
    let mut tx = app.store.begin(View::Platform).await?;
    let (locked, rows) = (tx.lock_tenants(&ids).await?, tx.restores(&ids).await?);
    let current = Vec::from_iter(loaded.iter().filter_map(|(tenant, attempt)| {
        let row = rows.get(tenant).filter(|row| row.attempt == *attempt)?;
        Some((locked.get(tenant)?, *row))
    }));
    restore::resume(&mut tx, auditor, &current).await?;
    commit(app, tx).await?;
    Ok(current.iter().map(|(tenant, _)| tenant.id).collect())
}

fn check_count(tenants: usize) -> Result<(), ApiError> {
    if tenants > SMALL_TENANTS_MAX {
        let detail =
            format!("a call takes at most {SMALL_TENANTS_MAX} small tenants, not {tenants}");
        return Err(ApiError::new(ErrorCode::ValidationFailed, detail));
    }
    Ok(())
}

fn check_size(data: &SmallData) -> Result<(), ApiError> {
    if data.base64.len() > SMALL_BYTES_MAX.div_ceil(3) * 4 {
        let detail = format!(
            "tenant {} has more than the {SMALL_BYTES_MAX} bytes of a small one",
            data.tenant
        );
        return Err(ApiError::new(ErrorCode::BodyTooLarge, detail));
    }
    Ok(())
}
