//! `…/credits` of organizations. They read them, and the platform grants them.

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{Credit, CreditCreate, ErrorCode, Page};
use tessera_domain::billing::Money;
use tessera_domain::{Scope, Violation};
use tessera_store::Tx;
use tessera_store::billing::CreditRow;
use tessera_tenancy::OrganizationId;
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::quote::shortened;
use crate::request::audit::Audit;
use crate::request::outcome::{Audited, Outcome};
use crate::request::read::Read;
use crate::request::write::Write;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, serial_schema};

/// Their name in the audit log.
const COLLECTION: &str = "credits";

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_credits))
        .routes(routes!(create_credit))
        .routes(routes!(delete_credit));
    Resource::new(operations).with_path_part("credit", serial_schema())
}

/// Lists the credits of an organization, the newest first.
///
/// What is left of them is `credit_left` in the invoice of the running month.
#[utoipa::path(get, path = "/v1/organizations/{organization}/credits", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug"), ListParams),
    responses((status = 200, body = Page<Credit>, description = "A page")))]
async fn list_credits(
    read: Read,
    At(name): At<String>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let (mut tx, organization) = read.begin_organization(Scope::BillingRead, &name).await?;
    let paging = Paging::new(&read.app, format!("credits of {}", organization.id), params)?;
    let before = paging.after.parse().unwrap_or(i64::MAX);
    let rows = tx.credits(organization.id, before, paging.rows()).await?;
    tx.commit().await?;
    Ok(Json(paging.page(rows, |row| row.id.to_string(), shown)).into_response())
}

/// Grants an organization a credit.
///
/// It pays the invoice of the running month, and what is left pays later ones.
#[utoipa::path(post, path = "/v1/platform/organizations/{organization}/credits", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug")),
    request_body = CreditCreate, responses((status = 200, body = Credit, description = "Granted")))]
async fn create_credit(
    write: Write,
    At(name): At<String>,
    body: Body<CreditCreate>,
) -> Result<Response, ApiError> {
    let amount = Money::check("/amount", body.value.amount)?;
    if amount == Money::ZERO {
        let detail = "must be at least 1 millionth; is 0";
        return Err(Violation::new("/amount", "invalid_value", detail).into());
    }
    let description = body.value.description;
    write
        .in_organization(
            &[Scope::BillingWrite],
            &name,
            &body.bytes,
            move |tx, organization| {
                Box::pin(async move {
                    let new = shown(
                        tx.grant_credit(organization.id, amount, &description)
                            .await?,
                    );
                    let audit = Audit::of(COLLECTION, &new.id).after(&new);
                    Ok(Outcome::shown(&new, tx.config_revision().await?).audited(audit))
                })
            },
        )
        .await
}

/// Withdraws a credit that was granted in the running month.
///
/// 409 `credit_final` once that month has ended.
#[utoipa::path(delete, path = "/v1/platform/organizations/{organization}/credits/{credit}", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("credit" = String, Path, description = "Its id")),
    responses((status = 204, description = "Gone")))]
async fn delete_credit(
    write: Write,
    At((name, credit)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    write
        .in_organization(&[Scope::BillingWrite], &name, &body.bytes, |tx, row| {
            Box::pin(withdraw(tx, row.id, credit))
        })
        .await
}

async fn withdraw(
    tx: &mut Tx,
    organization: OrganizationId,
    credit: String,
) -> Result<Audited, ApiError> {
    let unknown = || {
        let detail = format!("the organization has no credit {:?}", shortened(&credit));
        ApiError::new(ErrorCode::NotFound, detail)
    };
    let id: i64 = credit.parse().map_err(|_| unknown())?;
    let old = tx.credit(organization, id).await?.ok_or_else(unknown)?;
    if !tx.withdraw_credit(id).await? {
        let detail = format!("credit {id} was granted in {}, which has ended", old.month);
        return Err(ApiError::new(ErrorCode::CreditFinal, detail));
    }
    let audit = Audit::of(COLLECTION, id).before(&shown(old));
    Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
}

fn shown(row: CreditRow) -> Credit {
    Credit::new(
        row.id.to_string(),
        row.amount.millionths(),
        row.description,
        row.month.to_string(),
        row.created_at,
    )
}
