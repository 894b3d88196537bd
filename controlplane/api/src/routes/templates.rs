//! `/v1/organizations/{organization}/templates`

mod actions;
mod body;
mod lookup;
mod saving;
mod shown;
mod status;

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{ErrorCode, Page, Template, TemplatePut};
use tessera_domain::Scope;
use tessera_domain::template::TEMPLATES_MAX;
use tessera_store::{TemplateRow, Tx};
use tessera_tenancy::{ObjectId, OrganizationId};
use utoipa_axum::router::OpenApiRouter;

use self::saving::Saving;
use self::shown::{Showing, audit_of};
use super::integrations::PUT_LEN_MAX;
use super::objects::{checked_name, name_schema};
use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::random::random_bytes;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::templates::forced::{ForceParams, ForcedWrite};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_templates))
        .routes(routes!(get_template, put_template, delete_template))
        .merge(status::operations())
        .merge(actions::operations());
    Resource::new(operations).with_path_part("template", name_schema())
}

/// Lists the templates of an organization, by name.
///
/// It needs the scopes `tenants:read` and `credentials:read`.
#[utoipa::path(get, path = "/v1/organizations/{organization}/templates", tag = "templates",
    params(("organization" = String, Path, description = "Its id or slug"), ListParams),
    responses((status = 200, body = Page<Template>, description = "A page")))]
async fn list_templates(
    read: Read,
    At(organization): At<String>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let (mut tx, organization) = read
        .begin_organization(Scope::TenantsRead, &organization)
        .await?;
    let paging = Paging::new(
        &read.app,
        format!("templates of {}", organization.id),
        params,
    )?;
    let how = Showing::for_reader(&read, organization.id)?;
    let rows = tx
        .templates(organization.id, &paging.after, paging.rows())
        .await?;
    tx.commit().await?;
    let name_of = |row: &TemplateRow| row.name.to_string();
    Ok(Json(paging.page(rows, name_of, |row| how.show(&row))).into_response())
}

/// Gets a template, without its secrets.
///
/// It needs the scopes `tenants:read` and `credentials:read`.
#[utoipa::path(get, path = "/v1/organizations/{organization}/templates/{template}", tag = "templates",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("template" = String, Path, description = "Its name")),
    responses((status = 200, body = Template, description = "The template")))]
async fn get_template(
    read: Read,
    At((organization, name)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let (tx, row) = lookup::begin(&read, Scope::TenantsRead, &organization, &name).await?;
    let how = Showing::for_reader(&read, row.organization)?;
    tx.commit().await?;
    Ok(with_etag(row.revision, how.show(&row)))
}

/// Creates a template, or replaces it whole.
///
/// The change then reaches its tenants in the background, one after the other; the template's status tells how far. Writing it
/// unchanged tries the failed ones again. Secrets that are omitted are kept, as for a tenant's own objects. A new signing secret
/// is shown here only, and serves all copies.
///
/// It needs `tenants:write`, and the scopes for what it has or had: `credentials:write` for policies and token issuers,
/// `messages:read` for integrations, and `tenants:control` for caps. 409 `template_conflict`: it has tenants, and would lose an
/// integration without `force`. An organization has at most 32 templates.
#[utoipa::path(put, path = "/v1/organizations/{organization}/templates/{template}", tag = "templates",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("template" = String, Path, description = "Its name"), ForceParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read"),
        ("If-None-Match" = Option<String>, Header, description = "With `*`, it is only created: 412 if it exists")),
    request_body = TemplatePut,
    extensions(("x-repeatable" = json!(false))),
    responses((status = 200, body = Template, description = "Replaced"),
        (status = 201, body = Template, description = "Created")))]
async fn put_template(
    ForcedWrite { write, backlogs }: ForcedWrite,
    At((organization, name)): At<(String, String)>,
    Body { value, bytes }: Body<TemplatePut, PUT_LEN_MAX>,
) -> Result<Response, ApiError> {
    let (saving, precondition) = (Saving::of(&write), write.precondition());
    let scopes = [Scope::TenantsWrite];
    let writing = write.in_organization(&scopes, &organization, &bytes, move |tx, organization| {
        Box::pin(async move {
            let (app, name) = (&saving.app, checked_name(&name)?);
            let former = tx.lock_template(organization.id, &name).await?;
            let id = match &former {
                Some(former) => precondition.check(former.revision).map(|()| former.id)?,
                None if precondition.is_given() => return Err(lookup::no_such(name.as_str())),
                None => new_id(tx, organization.id).await?,
            };
            if let Some(former) = &former {
                saving.require_scopes(organization.id, &former.contents)?;
            }
            let contents = body::read(app, id, value, former.as_ref())?;
            saving.require_scopes(organization.id, &contents)?;
            match former {
                Some(former) => saving.replace(tx, former, contents, backlogs).await,
                None => {
                    saving
                        .create(tx, (organization.id, &name), id, contents)
                        .await
                }
            }
        })
    });
    writing.await
}

/// Deletes a template.
///
/// 409 `template_conflict` while a tenant has it. It needs the same scopes as a change.
#[utoipa::path(delete, path = "/v1/organizations/{organization}/templates/{template}", tag = "templates",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("template" = String, Path, description = "Its name"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone")))]
async fn delete_template(
    write: Write,
    At((organization, name)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    lookup::change(write, &organization, name, body, |saving, tx, row| {
        Box::pin(async move {
            saving.require_scopes(row.organization, &row.contents)?;
            let tenants = tx.rollout_counts(&row).await?.total();
            if tenants > 0 {
                let detail = format!(
                    "tenants that have the template {}: {tenants}; delete them, or set their `template` to another or to null",
                    row.name
                );
                return Err(ApiError::new(ErrorCode::TemplateConflict, detail));
            }
            tx.delete_template(row.id).await?;
            let audit = audit_of(&saving.app, &row.name, Some(&row), None);
            Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
        })
    })
    .await
}

/// The id for another template of a locked organization.
async fn new_id(tx: &mut Tx, organization: OrganizationId) -> Result<ObjectId, ApiError> {
    if tx.count_templates(organization).await? >= u64::from(TEMPLATES_MAX) {
        let detail =
            format!("an organization may have {TEMPLATES_MAX} templates; delete one first");
        return Err(ApiError::new(ErrorCode::QuotaExceeded, detail));
    }
    Ok(ObjectId::from_bytes(random_bytes()?))
}
