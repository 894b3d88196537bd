//! `…/credit-limit` of organizations. They read it, and the platform sets it.

use axum::response::Response;
use tessera_api_types::{CreditLimit, CreditLimitPut, ErrorCode};
use tessera_domain::Scope;
use tessera_domain::billing::Money;
use tessera_store::billing::SpendLimitRow;
use tessera_store::{OrganizationRow, Tx};
use tessera_tenancy::OrganizationId;
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::Write;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

/// Its name in the audit log.
const RESOURCE: &str = "credit-limit";

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_credit_limit))
        .routes(routes!(put_credit_limit, delete_credit_limit));
    Resource::new(operations)
}

/// Gets the credit limit of an organization.
#[utoipa::path(get, path = "/v1/organizations/{organization}/credit-limit", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = CreditLimit, description = "The limit")))]
async fn get_credit_limit(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let (mut tx, organization) = read.begin_organization(Scope::BillingRead, &name).await?;
    let limit = find(&mut tx, organization.id).await?.ok_or_else(no_limit)?;
    tx.commit().await?;
    Ok(with_etag(limit.revision, limit))
}

/// Sets the credit limit of an organization.
///
/// If the limit stops the tenants or ends their stop, that follows the response, in steps. It waives nothing.
#[utoipa::path(put, path = "/v1/platform/organizations/{organization}/credit-limit", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read"),
        ("If-None-Match" = Option<String>, Header, description = "With `*`, it is only created: 412 if it exists")),
    request_body = CreditLimitPut, responses((status = 200, body = CreditLimit, description = "Set")))]
async fn put_credit_limit(
    write: Write,
    At(name): At<String>,
    body: Body<CreditLimitPut>,
) -> Result<Response, ApiError> {
    let amount = Money::check("/amount", body.value.amount)?;
    let precondition = write.precondition();
    write
        .in_organization(
            &[Scope::BillingWrite],
            &name,
            &body.bytes,
            move |tx, organization| {
                Box::pin(async move {
                    let mut audit = Audit::named(RESOURCE);
                    if let Some(old) = find(tx, organization.id).await? {
                        precondition.check(old.revision)?;
                        audit = audit.before(&old);
                    } else if precondition.is_given() {
                        return Err(no_limit());
                    }
                    let row = tx.set_credit_limit(organization.id, amount).await?;
                    let mut new = shown(&row, tx.currency().await?);
                    let (audit, config) = (audit.after(&new), tx.config_revision().await?);
                    new.config_revision = Some(config.0);
                    Ok(Outcome::ok(new.revision, &new, config).audited(audit))
                })
            },
        )
        .await
}

/// Removes the credit limit of an organization, and ends its stop.
#[utoipa::path(delete, path = "/v1/platform/organizations/{organization}/credit-limit", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone")))]
async fn delete_credit_limit(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_organization(
            &[Scope::BillingWrite],
            &name,
            &body.bytes,
            |tx, organization| {
                Box::pin(async move {
                    let old = find(tx, organization.id).await?.ok_or_else(no_limit)?;
                    precondition.check(old.revision)?;
                    tx.delete_credit_limit(organization.id).await?;
                    let audit = Audit::named(RESOURCE).before(&old);
                    Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
                })
            },
        )
        .await
}

/// Refuses a customer's deletion of its organization. Otherwise it could sign up again, without the limit.
pub(super) async fn refuse_under_credit_limit(
    tx: &mut Tx,
    organization: &OrganizationRow,
) -> Result<(), ApiError> {
    if tx.credit_limit(organization.id).await?.is_none() {
        return Ok(());
    }
    let detail = format!(
        "organization {} has a credit limit, so only the operator can delete it",
        organization.slug
    );
    Err(ApiError::new(ErrorCode::Forbidden, detail))
}

async fn find(tx: &mut Tx, organization: OrganizationId) -> Result<Option<CreditLimit>, ApiError> {
    let Some(row) = tx.credit_limit(organization).await? else {
        return Ok(None);
    };
    Ok(Some(shown(&row, tx.currency().await?)))
}

fn no_limit() -> ApiError {
    ApiError::new(ErrorCode::NotFound, "no credit limit is set")
}

fn shown(row: &SpendLimitRow, currency: Option<String>) -> CreditLimit {
    let mut shown = CreditLimit::default();
    shown.amount = row.limit.amount.millionths();
    shown.currency = currency;
    shown.month = row.month.to_string();
    shown.spent = row.state.spent.millionths();
    shown.reached = row.limit.is_stopping(row.state.spent);
    shown.revision = row.revision;
    shown
}
