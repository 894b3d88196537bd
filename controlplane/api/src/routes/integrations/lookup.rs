//! Finds the integration that a path names, to read it or to change it.

use std::sync::Arc;

use axum::response::Response;
use futures_util::future::BoxFuture;
use tessera_domain::Scope;
use tessera_store::{TenantRow, Tx};
use tessera_tenancy::ObjectName;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::NoBody;
use crate::integrations::opened::Opened;
use crate::request::outcome::Audited;
use crate::request::read::Read;
use crate::request::write::Write;
use crate::restoring::refuse_while_restoring_logins;
use crate::templates::managed::refuse_order_of_tenant;

pub(super) struct Found {
    pub(super) tenant: TenantRow,
    pub(super) integration: Opened,
    pub(super) workers: Vec<u64>,
}

/// Ends its transaction, so that the connection is free while nodes or workers are asked.
pub(super) async fn find(
    read: &Read,
    scope: Scope,
    tenant: &str,
    name: &str,
) -> Result<Found, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(scope, tenant).await?;
    let row = tx.integration(tenant.id, &parse(name)?).await?;
    let workers = tx.worker_ids().await?;
    tx.commit().await?;
    let integration = Opened::new(&read.app, row.ok_or_else(|| no_such(name))?);
    Ok(Found {
        tenant,
        integration,
        workers,
    })
}

/// Runs a write on the locked integration.
pub(super) async fn change(
    write: Write,
    tenant: &str,
    name: String,
    body: NoBody,
    effect: impl for<'t> FnOnce(&'t App, &'t mut Tx, Opened) -> BoxFuture<'t, Result<Audited, ApiError>>
    + Send
    + 'static,
) -> Result<Response, ApiError> {
    let (app, precondition) = (Arc::clone(&write.app), write.precondition());
    let caller = write.caller.clone();
    write
        .in_tenant(&[Scope::TenantsWrite], tenant, &body.bytes, |tx, tenant| {
            Box::pin(async move {
                refuse_while_restoring_logins(tx, &tenant).await?;
                let row = tx.lock_integration(tenant.id, &parse(&name)?).await?;
                let row = row.ok_or_else(|| no_such(&name))?;
                refuse_order_of_tenant(&caller, &row)?;
                precondition.check(row.revision)?;
                effect(&app, tx, Opened::new(&app, row)).await
            })
        })
        .await
}

fn parse(name: &str) -> Result<ObjectName, ApiError> {
    name.parse().map_err(|_| no_such(name))
}

pub(super) fn no_such(name: &str) -> ApiError {
    ApiError::no_such("integration", name)
}
