//! `…/spend-limit` of tenants and of organizations.

use axum::response::Response;
use tessera_api_types::{ErrorCode, SpendAction, SpendLimit, SpendLimitPut, WriteAccepted};
use tessera_domain::Scope;
use tessera_domain::billing::{self, Money};
use tessera_store::billing::{BillingSubject, SpendLimitRow};
use tessera_store::{TenantRow, Tx};
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody};
use crate::input::precondition::Precondition;
use crate::request::audit::Audit;
use crate::request::outcome::{Audited, Outcome};
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

/// Its name in the audit log.
const RESOURCE: &str = "spend-limit";

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(
            get_tenant_spend_limit,
            put_tenant_spend_limit,
            delete_tenant_spend_limit
        ))
        .routes(routes!(
            get_organization_spend_limit,
            put_organization_spend_limit,
            delete_organization_spend_limit
        ));
    Resource::new(operations)
}

/// Gets the spend limit of a tenant.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/spend-limit", tag = "billing",
    params(("tenant" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = SpendLimit, description = "The limit")))]
async fn get_tenant_spend_limit(read: Read, At(name): At<String>) -> Result<Response, ApiError> {
    let (tx, tenant) = read.begin_tenant(Scope::BillingRead, &name).await?;
    get(tx, subject_of(&tenant)).await
}

/// Sets the spend limit of a tenant.
///
/// If the limit stops the tenant or ends its stop, that happens at once. A limit never lowers what the month has cost so far.
///
/// Each of 50, 80 and 100 percent is notified once a month, and again after the limit was raised. At most ten notices of a
/// limit are emailed in a day.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/spend-limit", tag = "billing",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read"),
        ("If-None-Match" = Option<String>, Header, description = "With `*`, it is only created: 412 if it exists")),
    request_body = SpendLimitPut, responses((status = 200, body = SpendLimit, description = "Set"),
    (status = 202, body = SpendLimit, description = "Set; some node has not applied it yet")))]
async fn put_tenant_spend_limit(
    write: Write,
    At(name): At<String>,
    body: Body<SpendLimitPut>,
) -> Result<Response, ApiError> {
    let (limit, precondition) = (checked(body.value)?, write.precondition());
    write
        .in_tenant(&[Scope::BillingWrite], &name, &body.bytes, |tx, tenant| {
            Box::pin(put(tx, subject_of(&tenant), limit, precondition))
        })
        .await
}

/// Removes the spend limit of a tenant.
///
/// That ends its stop, and all usage of the running month is charged.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/spend-limit", tag = "billing",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone"),
    (status = 202, body = WriteAccepted, description = "Gone; some node has not applied it yet")))]
async fn delete_tenant_spend_limit(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_tenant(&[Scope::BillingWrite], &name, &body.bytes, |tx, tenant| {
            Box::pin(delete(tx, subject_of(&tenant), precondition))
        })
        .await
}

/// Gets the spend limit of an organization.
#[utoipa::path(get, path = "/v1/organizations/{organization}/spend-limit", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug")),
    responses((status = 200, body = SpendLimit, description = "The limit")))]
async fn get_organization_spend_limit(
    read: Read,
    At(name): At<String>,
) -> Result<Response, ApiError> {
    let (tx, organization) = read.begin_organization(Scope::BillingRead, &name).await?;
    get(tx, BillingSubject::Organization(organization.id)).await
}

/// Sets the spend limit for all tenants of an organization together.
///
/// If the limit stops the tenants or ends their stop, that follows the response, in steps. A limit never lowers what the
/// month has cost so far.
///
/// It counts what the tenants are charged under their own limits. A stop also covers tenants that the organization gets
/// later.
#[utoipa::path(put, path = "/v1/organizations/{organization}/spend-limit", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read"),
        ("If-None-Match" = Option<String>, Header, description = "With `*`, it is only created: 412 if it exists")),
    request_body = SpendLimitPut, responses((status = 200, body = SpendLimit, description = "Set")))]
async fn put_organization_spend_limit(
    write: Write,
    At(name): At<String>,
    body: Body<SpendLimitPut>,
) -> Result<Response, ApiError> {
    let (limit, precondition) = (checked(body.value)?, write.precondition());
    write
        .in_organization(&[Scope::BillingWrite], &name, &body.bytes, |tx, row| {
            let subject = BillingSubject::Organization(row.id);
            Box::pin(put(tx, subject, limit, precondition))
        })
        .await
}

/// Removes the spend limit of an organization.
///
/// That ends its stop, and all usage of the running month is charged.
#[utoipa::path(delete, path = "/v1/organizations/{organization}/spend-limit", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone")))]
async fn delete_organization_spend_limit(
    write: Write,
    At(name): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_organization(&[Scope::BillingWrite], &name, &body.bytes, |tx, row| {
            let subject = BillingSubject::Organization(row.id);
            Box::pin(delete(tx, subject, precondition))
        })
        .await
}

async fn get(mut tx: Tx, subject: BillingSubject) -> Result<Response, ApiError> {
    let limit = find(&mut tx, subject).await?.ok_or_else(no_limit)?;
    tx.commit().await?;
    Ok(with_etag(limit.revision, limit))
}

async fn put(
    tx: &mut Tx,
    subject: BillingSubject,
    limit: billing::SpendLimit,
    precondition: Precondition,
) -> Result<Audited, ApiError> {
    let mut audit = Audit::named(RESOURCE);
    if let Some(old) = find(tx, subject).await? {
        precondition.check(old.revision)?;
        audit = audit.before(&old);
    } else if precondition.is_given() {
        return Err(no_limit());
    }
    let row = tx.set_spend_limit(subject, limit).await?;
    let mut new = shown(&row, tx.currency().await?);
    let (audit, config) = (audit.after(&new), tx.config_revision().await?);
    new.config_revision = Some(config.0);
    Ok(Outcome::ok(new.revision, &new, config).audited(audit))
}

async fn delete(
    tx: &mut Tx,
    subject: BillingSubject,
    precondition: Precondition,
) -> Result<Audited, ApiError> {
    let old = find(tx, subject).await?.ok_or_else(no_limit)?;
    precondition.check(old.revision)?;
    tx.delete_spend_limit(subject).await?;
    let audit = Audit::named(RESOURCE).before(&old);
    Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
}

async fn find(tx: &mut Tx, subject: BillingSubject) -> Result<Option<SpendLimit>, ApiError> {
    let Some(row) = tx.spend_limit(subject).await? else {
        return Ok(None);
    };
    Ok(Some(shown(&row, tx.currency().await?)))
}

fn no_limit() -> ApiError {
    ApiError::new(ErrorCode::NotFound, "no spend limit is set")
}

const fn subject_of(tenant: &TenantRow) -> BillingSubject {
    BillingSubject::Tenant(tenant.id, tenant.organization)
}

fn checked(given: SpendLimitPut) -> Result<billing::SpendLimit, ApiError> {
    Ok(billing::SpendLimit {
        amount: Money::check("/amount", given.amount)?,
        action: if given.action == SpendAction::Stop {
            billing::SpendAction::Stop
        } else {
            billing::SpendAction::Notify
        },
    })
}

fn shown(row: &SpendLimitRow, currency: Option<String>) -> SpendLimit {
    let mut shown = SpendLimit::default();
    shown.amount = row.limit.amount.millionths();
    shown.action = match row.limit.action {
        billing::SpendAction::Notify => SpendAction::Notify,
        billing::SpendAction::Stop => SpendAction::Stop,
    };
    shown.currency = currency;
    shown.month = row.month.to_string();
    shown.spent = row.state.spent.millionths();
    shown.reached = row.limit.percent_reached(row.state.spent) == 100;
    shown.cap = row.cap.map(Money::millionths);
    shown.revision = row.revision;
    shown
}
