//! Finds the template that a path names, to read it or to change it.

use axum::response::Response;
use futures_util::future::BoxFuture;
use tessera_domain::Scope;
use tessera_store::{TemplateRow, Tx};
use tessera_tenancy::ObjectName;

use super::saving::Saving;
use crate::error::ApiError;
use crate::input::extract::NoBody;
use crate::request::outcome::Audited;
use crate::request::read::Read;
use crate::request::write::Write;

/// Begins a transaction that sees the organization of the template.
pub(super) async fn begin(
    read: &Read,
    scope: Scope,
    organization: &str,
    name: &str,
) -> Result<(Tx, TemplateRow), ApiError> {
    let (mut tx, organization) = read.begin_organization(scope, organization).await?;
    let row = tx.template(organization.id, &parse(name)?).await?;
    Ok((tx, row.ok_or_else(|| no_such(name))?))
}

/// Runs a write on the locked template.
pub(super) async fn change(
    write: Write,
    organization: &str,
    name: String,
    body: NoBody,
    effect: impl for<'t> FnOnce(
        Saving,
        &'t mut Tx,
        TemplateRow,
    ) -> BoxFuture<'t, Result<Audited, ApiError>>
    + Send
    + 'static,
) -> Result<Response, ApiError> {
    let (saving, precondition) = (Saving::of(&write), write.precondition());
    let scopes = [Scope::TenantsWrite];
    let writing = write.in_organization(&scopes, organization, &body.bytes, |tx, organization| {
        Box::pin(async move {
            let row = tx.lock_template(organization.id, &parse(&name)?).await?;
            let row = row.ok_or_else(|| no_such(&name))?;
            precondition.check(row.revision)?;
            effect(saving, tx, row).await
        })
    });
    writing.await
}

fn parse(name: &str) -> Result<ObjectName, ApiError> {
    name.parse().map_err(|_| no_such(name))
}

pub(super) fn no_such(name: &str) -> ApiError {
    ApiError::no_such("template", name)
}
